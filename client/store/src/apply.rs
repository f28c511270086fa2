//! Applies edits, deletions, reactions and thread replies to their messages.
//!
//! A history page plus later live events gives the same result as a newer page. A change at or below the page's
//! `last_seq` is already included, and is not applied again.

use rusqlite::Transaction;
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::{
    ReactionChange,
    client::{ClientEventKind, Event, Reactions, Replies},
    poll::is_vote,
};

use crate::{
    StoreError,
    message::{Changing, DecryptState, Extra, Sealed},
    sql::{Count, Id, count},
};

/// Erases the content of a message's edits (kind 2) and reactions (kind 4). As on the server, an erased reaction gets
/// the kind `unknown` (10).
const ERASE_CHANGES: &str = "UPDATE messages SET content = NULL, ciphertext = NULL, nonce = NULL, tag = NULL, key_version = NULL, \
    algorithm = NULL, decrypt_state = 0, reply_to = NULL, extra = NULL, kind = CASE kind WHEN 4 THEN 10 ELSE kind END \
    WHERE conversation_id = ?1 AND target_seq = ?2 AND kind IN (2, 4)";

/// Finds the stored changes to a range of messages. When older history is fetched, changes arrive before their
/// messages.
const LATER_CHANGES: &str = "SELECT seq, kind, sender_id, created_at_ms, content, ciphertext, nonce, tag, key_version, algorithm, \
        reply_to, extra, target_seq, event_id \
    FROM messages WHERE conversation_id = ?1 AND target_seq BETWEEN ?2 AND ?3 AND seq > ?4 AND seq <= ?5 ORDER BY seq";

/// An event that changes a message: an edit, a deletion, a reaction or a thread reply.
#[derive(Debug)]
pub struct Alteration {
    pub id: EventId,
    pub sender: UserId,
    pub seq: Seq,
    pub target: Seq,
    pub kind: ClientEventKind,
    pub is_mine: bool,
    pub at_ms: i64,
    pub content: Option<String>,
    pub sealed: Sealed,
    pub reply_to: Option<EventId>,
    pub extra: Extra,
}

impl Alteration {
    /// Returns `None` for an event that changes no message.
    pub fn of(event: &Event, user: UserId) -> Option<Self> {
        let target = event.message_seq.or(event.thread_seq)?;
        Some(Self {
            id: event.id,
            sender: event.sender_id,
            seq: event.seq,
            target,
            kind: event.kind,
            is_mine: event.sender_id == user,
            at_ms: event.created_at_ms,
            content: event.content.clone(),
            sealed: Sealed::of(event),
            reply_to: event.reply_to,
            extra: Extra::of(event),
        })
    }

    /// Applies the change to its message, if that is held and does not include it yet.
    pub fn apply(self, transaction: &Transaction<'_>, conversation: ConversationId) -> Result<(), StoreError> {
        let (kind, target, seq) = (self.kind, self.target, self.seq);
        let mut erases = kind == ClientEventKind::Delete;
        if let Some(mut message) = Changing::find(transaction, conversation, target)?
            && message.as_of < seq
        {
            self.change(&mut message);
            erases |= message.deleted_at_ms.is_some();
            message.as_of = seq;
            message.write(transaction)?;
        }
        if erases {
            transaction.prepare_cached(ERASE_CHANGES)?.execute((Id(conversation), count(target)))?;
        }
        Ok(())
    }

    fn change(self, message: &mut Changing) {
        let Extra { thread, replies, is_counted_poll, .. } = message.extra;
        let is_empty = self.content.is_none()
            && self.sealed.ciphertext.is_none()
            && self.extra.content.attachments.is_empty()
            && self.extra.content.answer.is_none();
        match self.kind {
            // The server has erased the edit's content, or the user may not read it.
            ClientEventKind::Edit if is_empty => {}
            // The message has disappeared on this device, but not yet on the sender's.
            ClientEventKind::Edit | ClientEventKind::Reaction if message.deleted_at_ms.is_some() => {}
            ClientEventKind::Edit => {
                message.decrypt_state =
                    if self.sealed.ciphertext.is_some() { DecryptState::Waiting } else { DecryptState::NotEncrypted };
                (message.content, message.sealed, message.reply_to) = (self.content, self.sealed, self.reply_to);
                let mut reactions = std::mem::take(&mut message.extra.reactions);
                reactions.retain(|it| !(is_counted_poll && is_vote(&it.emoji)));
                let app_data = message.extra.content.app_data.take();
                let forwarded_from = message.extra.content.forwarded_from;
                message.extra = Extra { reactions, thread, replies, is_counted_poll, ..self.extra };
                message.extra.content.app_data = message.extra.content.app_data.take().or(app_data);
                // The edit names its own sender, who can be the back end.
                message.extra.content.forwarded_from =
                    message.extra.content.forwarded_from.map(|edited| forwarded_from.unwrap_or(edited));
                message.edited_at_ms = Some(self.at_ms);
            }
            ClientEventKind::Delete => {
                (message.content, message.sealed, message.reply_to) = (None, Sealed::default(), None);
                (message.decrypt_state, message.extra) =
                    (DecryptState::NotEncrypted, Extra { thread, replies, ..Extra::default() });
                message.deleted_at_ms = Some(self.at_ms);
            }
            ClientEventKind::Reaction => {
                if let Some(emoji) = &self.extra.emoji {
                    react(&mut message.extra.reactions, emoji, self.extra.change, self.is_mine);
                    message.extra.is_counted_poll = self.extra.is_counted_poll || is_counted_poll && !is_vote(emoji);
                }
            }
            ClientEventKind::Message => {
                message.extra.replies = Some(Replies {
                    count: replies.map_or(0, |it| it.count) + 1,
                    last_id: self.id,
                    last_seq: self.seq,
                    last_sender_id: self.sender,
                    last_at_ms: self.at_ms,
                });
            }
            _ => {}
        }
    }
}

/// Adds a reaction, or takes one back.
pub fn react(reactions: &mut Vec<Reactions>, emoji: &str, change: Option<ReactionChange>, is_mine: bool) {
    let place = reactions.iter().position(|it| it.emoji == emoji);
    match (change, place) {
        (Some(ReactionChange::Add), None) => {
            reactions.push(Reactions { emoji: emoji.to_owned(), count: 1, mine: is_mine });
            reactions.sort_by(|a, b| a.emoji.cmp(&b.emoji));
        }
        (Some(ReactionChange::Add), Some(place)) => {
            reactions[place].count += 1;
            reactions[place].mine |= is_mine;
        }
        (_, Some(place)) => {
            let it = &mut reactions[place];
            it.count = it.count.saturating_sub(1);
            it.mine &= !is_mine;
            reactions.retain(|it| it.count > 0);
        }
        (_, None) => {}
    }
}

/// Applies the held changes after `as_of`, up to `held`, to the messages from `first` to `last`.
pub fn catch_up(
    transaction: &Transaction<'_>,
    user: UserId,
    conversation: ConversationId,
    (first, last): (Seq, Seq),
    as_of: Seq,
    held: Seq,
) -> Result<(), StoreError> {
    let mut statement = transaction.prepare_cached(LATER_CHANGES)?;
    let values = (Id(conversation), count(first), count(last), count(as_of), count(held));
    let read = |row: &rusqlite::Row<'_>| {
        Ok(Alteration {
            id: row.get::<_, Id<EventId>>(13)?.0,
            sender: row.get::<_, Id<UserId>>(2)?.0,
            seq: row.get::<_, Count>(0)?.into(),
            kind: crate::message::kind_of(row.get(1)?)?,
            is_mine: row.get::<_, Id<UserId>>(2)?.0 == user,
            at_ms: row.get(3)?,
            content: row.get(4)?,
            sealed: Sealed {
                ciphertext: row.get(5)?,
                nonce: row.get(6)?,
                tag: row.get(7)?,
                key_version: row.get(8)?,
                algorithm: row.get(9)?,
            },
            reply_to: row.get::<_, Option<Id<_>>>(10)?.map(|Id(id)| id),
            extra: Extra::from_column(row.get_ref(11)?.as_str_or_null()?)?,
            target: row.get::<_, Count>(12)?.into(),
        })
    };
    let later = statement.query_map(values, read)?.collect::<Result<Vec<_>, _>>()?;
    later.into_iter().try_for_each(|alteration| alteration.apply(transaction, conversation))
}
