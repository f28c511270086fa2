//! The app's queries: the conversation list and pages of messages.

use rusqlite::{OptionalExtension, Row};
use tertulia_client_engine::Order;
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{
    ReactionChange,
    client::{ConversationKind, ConversationSettings, Kept, Notify},
};

use crate::{
    FailedCommand, Message, MessageId, Reads, StoreError,
    apply::react,
    kept,
    message::{COLUMNS, Extra, kind_of},
    outbox::{PendingChange, from_text},
    sql::{Count, Id, Json, count},
};

/// The maximum page size.
pub const PAGE_MAX: u32 = 500;

/// A message that lost its content without a deletion. The server unpins it without an event.
const HAS_EXPIRED: &str = "SELECT 1 FROM messages WHERE conversation_id = ?1 AND seq = ?2 AND deleted_at_ms IS NOT NULL \
    AND NOT EXISTS (SELECT 1 FROM messages WHERE conversation_id = ?1 AND target_seq = ?2 AND kind = 3)";

/// A row of the conversation list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConversationSummary {
    pub id: ConversationId,
    pub kind: ConversationKind,
    pub peer: Option<UserId>,
    /// The group's name. In a direct conversation, the `title` that the back end has set, or else the other user's name, if known.
    pub title: Option<String>,
    pub is_member: bool,
    pub encrypts: bool,
    pub unread: u64,
    pub last_at_ms: i64,
    /// The newest known event. `held_seq` is the newest one that is held without a gap before it.
    pub last_seq: Seq,
    pub held_seq: Seq,
    pub first_seq: Seq,
    /// The first event that the user can fetch: the one of joining, or the oldest that is neither expired nor cleared.
    pub joined_seq: Seq,
    pub seen_seq: Seq,
    /// The newest stored message that is not deleted, if there is one.
    pub newest: Option<Message>,
    pub settings: ConversationSettings,
    /// The user's own state, including unsent changes. The list is in time order; the app places pinned, archived and
    /// hidden conversations.
    pub kept: Kept,
    /// Which messages notify the user: their own choice, or else the default. Never `Unset`.
    pub notify: Notify,
    /// `unread`, without the messages that were deleted, have disappeared or have expired, and in a group without
    /// those of blocked users.
    pub unread_visible: u64,
    /// How many of those mention the user, or all members.
    pub unread_mentions: u64,
    /// The newest known `message_no`.
    pub last_message_no: MessageNo,
}

pub(crate) const SUMMARY: &str = concat!(
    "SELECT c.conversation_id, c.kind, c.peer_id, coalesce(c.name, nullif(c.settings ->> 'title', ''), p.name) AS title, \
        c.left_seq IS NULL AS is_member, \
        c.encrypts OR ",
    crate::policy::refuses_plain_text!("c.settings"),
    " AS encrypts, max(c.last_message_no - c.read_message_no, 0) AS unread, c.last_at_ms, c.last_seq, c.held_seq, c.first_seq, \
        max(c.joined_seq, c.begins_at_seq, c.cleared_seq + (c.cleared_seq > 0)) AS joined_seq, \
        c.last_message_no, c.seen_seq, c.settings, c.kept, c.own_draft, c.follows, \
        (SELECT o.command FROM outbox o WHERE o.conversation_id = c.conversation_id AND o.temp_id = '') AS keeping \
    FROM conversations c LEFT JOIN profiles p ON p.user_id = c.peer_id"
);

/// Selects a page of the conversation list. A conversation with `hidden_until_message` appears once it has a message. A
/// deletion does not reset `message_no`, so after one, only an unread or a stored message counts.
const LISTED: &str = "WHERE c.listed = 1 AND (?1 IS NULL OR c.last_at_ms < ?1 OR (c.last_at_ms = ?1 AND c.conversation_id > ?2)) \
    AND (c.last_message_no > iif(c.deleted_seq > 0, c.read_message_no, 0) OR c.said_at_ms > 0 \
        OR c.settings ->> 'hidden_until_message' IS NOT 1 \
        OR EXISTS (SELECT 1 FROM messages m WHERE m.conversation_id = c.conversation_id AND m.kind = 1 AND NOT m.silent)) \
    ORDER BY c.last_at_ms DESC, c.conversation_id LIMIT ?3";

/// These conditions select a conversation's newest unsent message, and its newest stored one.
const NEWEST_UNSENT: &str = "m.seq IS NULL ORDER BY m.message_id DESC LIMIT 1";
const NEWEST_HELD: &str = "m.seq IS NOT NULL AND m.kind = 1 AND m.deleted_at_ms IS NULL ORDER BY m.seq DESC LIMIT 1";

impl Reads<'_> {
    /// The user whose data this is.
    pub const fn user(self) -> UserId {
        self.user
    }

    /// A page of conversations, newest first. Pass the last one of a page as `before` to continue. One with
    /// `hidden_until_message` is left out while it has no message.
    ///
    /// # Errors
    /// If the database fails.
    pub fn conversations(
        self,
        before: Option<(i64, ConversationId)>,
        limit: u32,
    ) -> Result<Vec<ConversationSummary>, StoreError> {
        let mut statement = self.connection.prepare_cached(&format!("{SUMMARY} {LISTED}"))?;
        let (at, id) = before.map_or((None, None), |(at, id)| (Some(at), Some(Id(id))));
        let rows = statement.query_map((at, id, limit.min(PAGE_MAX)), summary)?.collect::<Result<Vec<_>, _>>()?;
        rows.into_iter().map(|row| self.with_newest(row)).collect()
    }

    /// One conversation, if it is stored.
    ///
    /// # Errors
    /// If the database fails.
    pub fn conversation(self, id: ConversationId) -> Result<Option<ConversationSummary>, StoreError> {
        let sql = format!("{SUMMARY} WHERE c.conversation_id = ?1 AND (c.listed OR c.deleted_seq = 0)");
        let mut statement = self.connection.prepare_cached(&sql)?;
        let row = statement.query_row([Id(id)], summary).optional()?;
        row.map(|row| self.with_newest(row)).transpose()
    }

    /// Whether new messages in the conversation are encrypted.
    ///
    /// # Errors
    /// If the database fails.
    pub fn encrypts(self, id: ConversationId) -> Result<bool, StoreError> {
        Ok(crate::policy::encrypts(self.connection, id)?)
    }

    /// The newest known event, or 0.
    ///
    /// # Errors
    /// If the database fails.
    pub fn newest_seq(self, id: ConversationId) -> Result<Seq, StoreError> {
        Ok(crate::removal::newest(self.connection, id)?)
    }

    /// Whether this event is stored, sent or not.
    ///
    /// # Errors
    /// If the database fails.
    pub fn has_event(self, id: ConversationId, sender: UserId, temp_id: &str) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM messages WHERE conversation_id = ?1 AND temp_id = ?2 AND sender_id = ?3";
        Ok(self.connection.prepare_cached(sql)?.exists((Id(id), temp_id, Id(sender)))?)
    }

    fn with_newest(self, mut row: ConversationSummary) -> Result<ConversationSummary, StoreError> {
        self.count_unread(&mut row)?;
        for pin in std::mem::take(&mut row.settings.pinned) {
            if !self.connection.prepare_cached(HAS_EXPIRED)?.exists((Id(row.id), count(pin.message_seq)))? {
                row.settings.pinned.push(pin);
            }
        }
        for newest in [NEWEST_UNSENT, NEWEST_HELD] {
            let sql = messages_where(&format!("m.conversation_id = ?1 AND {newest}"));
            let found = self.connection.prepare_cached(&sql)?.query_row([Id(row.id)], Message::read).optional()?;
            if let Some(message) = found {
                row.newest = Some(message);
                break;
            }
        }
        Ok(row)
    }

    /// A conversation's events before `before`, oldest first; without `before`, the newest events and unsent messages.
    /// All kinds of events are included, and messages already reflect edits, deletions and reactions.
    ///
    /// # Errors
    /// If the database fails.
    pub fn messages(self, id: ConversationId, before: Option<Seq>, limit: u32) -> Result<Vec<Message>, StoreError> {
        self.page(id, ["true"; 2], before, limit)
    }

    /// The replies in a message's thread, paged like [`messages`](Self::messages). If the first message is stored, so
    /// are all its replies. If it is not, pass any reply instead.
    ///
    /// # Errors
    /// If the database fails.
    pub fn replies(self, first: MessageId, before: Option<Seq>, limit: u32) -> Result<Vec<Message>, StoreError> {
        let Some((message, seq)) = self.message(first)?.zip(self.thread_seq(first)?) else { return Ok(Vec::new()) };
        let id = if message.seq == Some(seq) { message.event_id } else { message.thread };
        let (conversation, Some(id)) = (message.conversation, id) else { return Ok(Vec::new()) };
        let (held, unsent) = (format!("m.target_seq = {seq} AND m.kind = 1"), format!("m.extra ->> 'thread' = '{id}'"));
        self.page(conversation, [&held, &unsent], before, limit)
    }

    /// The `seq` that identifies this message's thread. It is the message's own, except for a reply whose first message
    /// is not stored: then it is that first message's.
    ///
    /// # Errors
    /// If the database fails.
    pub fn thread_seq(self, MessageId(id): MessageId) -> Result<Option<Seq>, StoreError> {
        let sql = "SELECT CASE WHEN f.seq IS NULL THEN coalesce(m.target_seq, m.seq) ELSE m.seq END FROM messages m \
                   LEFT JOIN messages f ON f.conversation_id = m.conversation_id AND f.seq = m.target_seq \
                   WHERE m.message_id = ?1 AND m.kind = 1 AND m.seq IS NOT NULL";
        Ok(self
            .connection
            .prepare_cached(sql)?
            .query_row([id], |row| row.get::<_, Count>(0))
            .optional()?
            .map(Seq::from))
    }

    /// A page of the messages that meet a condition: one for events, and one for unsent messages.
    fn page(
        self,
        id: ConversationId,
        [held, unsent]: [&str; 2],
        before: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<Message>, StoreError> {
        let limit = limit.min(PAGE_MAX);
        let sql =
            messages_where(&format!("m.conversation_id = ?1 AND m.seq < ?2 AND {held} ORDER BY m.seq DESC LIMIT ?3"));
        let before_seq = before.map_or(Count(i64::MAX as u64), count);
        let mut statement = self.connection.prepare_cached(&sql)?;
        let mut messages =
            statement.query_map((Id(id), before_seq, limit), Message::read)?.collect::<Result<Vec<_>, _>>()?;
        messages.reverse();
        if before.is_none() {
            let sql =
                messages_where(&format!("m.conversation_id = ?1 AND m.seq IS NULL AND {unsent} ORDER BY m.message_id"));
            let mut statement = self.connection.prepare_cached(&sql)?;
            for message in statement.query_map([Id(id)], Message::read)? {
                messages.push(message?);
            }
        }
        self.overlay(id, &mut messages)?;
        Ok(messages)
    }

    /// One message by its local id.
    ///
    /// # Errors
    /// If the database fails.
    pub fn message(self, MessageId(id): MessageId) -> Result<Option<Message>, StoreError> {
        let sql = messages_where("m.message_id = ?1");
        let found = self.connection.prepare_cached(&sql)?.query_row([id], Message::read).optional()?;
        let mut messages: Vec<Message> = found.into_iter().collect();
        if let Some(conversation) = messages.first().map(|message| message.conversation) {
            self.overlay(conversation, &mut messages)?;
        }
        Ok(messages.pop())
    }

    /// One message by its seq.
    ///
    /// # Errors
    /// If the database fails.
    pub fn message_at(self, conversation: ConversationId, seq: Seq) -> Result<Option<Message>, StoreError> {
        let sql = messages_where("m.conversation_id = ?1 AND m.seq = ?2");
        Ok(self.connection.prepare_cached(&sql)?.query_row((Id(conversation), count(seq)), Message::read).optional()?)
    }

    /// Applies the user's pending edits, deletions and reactions to these messages.
    fn overlay(self, conversation: ConversationId, messages: &mut [Message]) -> Result<(), StoreError> {
        let sql = "SELECT target_id, command FROM outbox WHERE conversation_id = ?1 AND target_id IS NOT NULL AND NOT failed ORDER BY place";
        let mut statement = self.connection.prepare_cached(sql)?;
        let mut pending_changes = self.acked_above_gap(conversation)?;
        let waiting = statement
            .query_map([Id(conversation)], |row| Ok((row.get::<_, Id<EventId>>(0)?.0, row.get::<_, String>(1)?)))?;
        for pending in waiting {
            let (target, text) = pending?;
            pending_changes.push((target, PendingChange::of(&from_text(&text)?)));
        }
        for (target, pending) in pending_changes {
            let message = messages.iter_mut().find(|message| message.event_id == Some(target));
            if let Some((pending, message)) = pending.zip(message) {
                message.is_changing = true;
                match pending {
                    PendingChange::Text(text) => message.content.text = text,
                    PendingChange::Gone => message.content = crate::Content::default(),
                    PendingChange::Reaction { emoji, change } => {
                        let has_reacted = message.reactions.iter().any(|it| it.mine && it.emoji == emoji);
                        if has_reacted != (change == ReactionChange::Add) {
                            react(&mut message.reactions, &emoji, Some(change), true);
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// The user's acknowledged changes that cannot be applied yet, because earlier events are missing.
    fn acked_above_gap(
        self,
        conversation: ConversationId,
    ) -> Result<Vec<(EventId, Option<PendingChange>)>, StoreError> {
        let sql = "SELECT m.target_id, m.kind, m.content, m.extra FROM messages m JOIN conversations c USING (conversation_id) \
                   WHERE m.conversation_id = ?1 AND m.seq > c.held_seq AND m.target_id IS NOT NULL ORDER BY m.seq";
        let mut statement = self.connection.prepare_cached(sql)?;
        let changes = statement.query_map([Id(conversation)], |row| {
            let extra = Extra::from_column(row.get_ref(3)?.as_str_or_null()?)?;
            let pending = PendingChange::of_event(kind_of(row.get(1)?)?, row.get(2)?, extra);
            Ok((row.get::<_, Id<EventId>>(0)?.0, pending))
        })?;
        Ok(changes.collect::<Result<_, _>>()?)
    }

    /// A user's name, if known.
    ///
    /// # Errors
    /// If the database fails.
    pub fn name_of(self, user: UserId) -> Result<Option<String>, StoreError> {
        let mut statement = self.connection.prepare_cached("SELECT name FROM profiles WHERE user_id = ?1")?;
        Ok(statement.query_row([Id(user)], |row| row.get(0)).optional()?.flatten())
    }

    /// The known users with this name, ignoring case.
    ///
    /// # Errors
    /// If the database fails.
    pub fn users_named(self, name: &str) -> Result<Vec<UserId>, StoreError> {
        // Compare in Rust, because SQLite folds the case of ASCII letters only.
        let name = name.to_lowercase();
        let mut statement =
            self.connection.prepare_cached("SELECT user_id, name FROM profiles WHERE name IS NOT NULL")?;
        let known = statement.query_map([], |row| Ok((row.get::<_, Id<UserId>>(0)?.0, row.get::<_, String>(1)?)))?;
        let mut users = Vec::new();
        for user in known {
            let (user, known) = user?;
            if known.to_lowercase() == name {
                users.push(user);
            }
        }
        Ok(users)
    }

    /// The number of commands waiting to be sent.
    ///
    /// # Errors
    /// If the database fails.
    pub fn waiting(self) -> Result<u64, StoreError> {
        let sql = "SELECT count(*) FROM outbox WHERE NOT failed";
        Ok(self.connection.prepare_cached(sql)?.query_row([], |row| row.get::<_, Count>(0))?.0)
    }

    /// The permanently refused commands that are neither retried nor withdrawn.
    ///
    /// # Errors
    /// If the database fails.
    pub fn failed(self) -> Result<Vec<FailedCommand>, StoreError> {
        let sql = "SELECT place, conversation_id, command, coalesce(error_code, ''), coalesce(error, '') FROM outbox WHERE failed ORDER BY place";
        let mut statement = self.connection.prepare_cached(sql)?;
        let rows = statement.query_map([], |row| {
            let (place, Id(conversation)) = (row.get::<_, i64>(0)?, row.get::<_, Id<ConversationId>>(1)?);
            Ok((
                Order(place),
                conversation,
                row.get::<_, String>(2)?,
                row.get::<_, String>(3)?,
                row.get::<_, String>(4)?,
            ))
        })?;
        let failed = |row: rusqlite::Result<_>| {
            let (order, conversation, command, code, reason): (_, _, String, _, _) = row?;
            let command = from_text(&command)?;
            let (what, target) = (command.type_name(), command.target());
            Ok(FailedCommand { order, conversation, what, target, code, reason })
        };
        rows.map(failed).collect()
    }

    /// The outbox entry of an unsent message.
    ///
    /// # Errors
    /// If the database fails.
    pub fn order_of(self, MessageId(id): MessageId) -> Result<Option<Order>, StoreError> {
        let sql = "SELECT o.place FROM messages m JOIN outbox o USING (conversation_id, temp_id) WHERE m.message_id = ?1 AND m.seq IS NULL";
        Ok(self.connection.prepare_cached(sql)?.query_row([id], |row| row.get(0).map(Order)).optional()?)
    }
}

/// The query for messages with their displayed fields.
pub(crate) fn messages_where(condition: &str) -> String {
    format!(
        "SELECT {COLUMNS} FROM messages m LEFT JOIN conversations c ON c.conversation_id = m.conversation_id \
         LEFT JOIN outbox o ON m.seq IS NULL AND o.conversation_id = m.conversation_id AND o.temp_id = m.temp_id \
         WHERE {condition}"
    )
}

pub(crate) fn summary(row: &Row<'_>) -> rusqlite::Result<ConversationSummary> {
    let seq = |column| row.get::<_, Count>(column).map(Seq::from);
    let kind = match row.get("kind")? {
        1 => ConversationKind::Direct,
        3 => ConversationKind::LargeGroup,
        _ => ConversationKind::Group,
    };
    let kept = kept::shown(row)?;
    Ok(ConversationSummary {
        id: row.get::<_, Id<ConversationId>>("conversation_id")?.0,
        kind,
        peer: row.get::<_, Option<Id<UserId>>>("peer_id")?.map(|Id(id)| id),
        title: row.get("title")?,
        is_member: row.get("is_member")?,
        encrypts: row.get("encrypts")?,
        unread: row.get::<_, Count>("unread")?.0,
        last_at_ms: row.get("last_at_ms")?,
        last_seq: seq("last_seq")?,
        held_seq: seq("held_seq")?,
        first_seq: seq("first_seq")?,
        joined_seq: seq("joined_seq")?,
        seen_seq: seq("seen_seq")?,
        newest: None,
        settings: row.get::<_, Json<_>>("settings")?.0,
        notify: kept.notify_in_effect(kind == ConversationKind::LargeGroup, row.get("follows")?),
        kept,
        unread_visible: 0,
        unread_mentions: 0,
        last_message_no: row.get::<_, Count>("last_message_no")?.into(),
    })
}

#[cfg(test)]
mod tests {
    use rusqlite::{OptionalExtension, StatementStatus};
    use tertulia_client_engine::Change;
    use tertulia_shard_map::{ConversationId, UserId};
    use tertulia_wire::client::Profile;

    use super::{Id, LISTED, Message, NEWEST_HELD, SUMMARY, messages_where};
    use crate::Store;

    #[test]
    fn the_newest_message_query_is_not_reprepared_for_new_parameters() {
        let store = Store::in_memory(UserId::from_u128(1)).expect("there is memory");
        let sql = messages_where(&format!("m.conversation_id = ?1 AND {NEWEST_HELD}"));
        let mut statement = store.connection.prepare(&sql).expect("it is a statement");
        for conversation in 1..=3 {
            let id = Id(ConversationId::from_u128(conversation));
            assert!(statement.query_row([id], Message::read).optional().expect("it is read").is_none());
        }
        assert_eq!(statement.get_status(StatementStatus::RePrepare), 0);
    }

    #[test]
    fn the_conversation_list_query_uses_an_index_instead_of_sorting() {
        let store = Store::in_memory(UserId::from_u128(1)).expect("there is memory");
        let plan = format!("EXPLAIN QUERY PLAN {SUMMARY} {LISTED}");
        let mut statement = store.connection.prepare(&plan).expect("it is a statement");
        let values = (None::<i64>, None::<i64>, 50);
        let steps = statement.query_map(values, |row| row.get::<_, String>("detail")).expect("it is planned");
        let steps = steps.collect::<Result<Vec<_>, _>>().expect("it is read").join("\n");
        assert!(steps.contains("conversations_newest") && !steps.contains("TEMP B-TREE"), "{steps}");
    }

    #[test]
    fn users_are_found_by_name_whatever_its_case() {
        let mut store = Store::in_memory(UserId::from_u128(1)).expect("there is memory");
        let names = [(2, Some("Íñigo")), (3, Some("íñigo")), (4, Some("Carla")), (5, None)];
        let profile = |(user, name): (u128, Option<&str>)| Profile {
            name: name.map(str::to_owned),
            ..Profile::bare(UserId::from_u128(user))
        };
        store.commit(&[Change::Profiles(names.map(profile).into())]).expect("it is kept");
        let found = |name: &str| {
            let mut users = store.reads().users_named(name).expect("it is read");
            users.sort();
            users.into_iter().map(UserId::to_u128).collect::<Vec<_>>()
        };
        assert_eq!(found("ÍÑIGO"), [2, 3]);
        assert_eq!(found("carla"), [4]);
        assert!(found("nobody").is_empty());
    }
}
