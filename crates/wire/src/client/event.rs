//! Events as clients see them.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};

use super::{ConversationSettings, MemberRole, Replies, Timer};
use crate::{
    BodyError, EventKind, EventRecord, MessageBody, ReactionChange,
    content::{HasContent, content_fields, payload},
    decode_group, decode_message, decode_reaction,
};

content_fields!(payload! {
    /// An event in a conversation. Its `kind` determines which fields are present.
    #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
    #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
    pub struct Event {
        /// Unique in the cluster.
        id: EventId,
        conversation_id: ConversationId,
        /// The position in the conversation, contiguous from 1.
        seq: Seq,
        /// The number of messages so far, including this one. Only the kind `message` counts, here and in `unread`.
        message_no: MessageNo,
        kind: ClientEventKind,
        /// 26 zeros for the app itself.
        sender_id: UserId,
        /// The server's clock at the commit, or the original time of an imported event.
        created_at_ms: i64,
        /// As chosen by the sender. It begins with U+0001 in an imported event, and with U+0002 in one of an erasure, a
        /// merge or a removal.
        temp_id: String,
        ..content,
        /// In `history`: when the message was last edited. It has its newest content.
        edited_at_ms: Option<i64>,
        /// In `history`: when the message was deleted, disappeared or expired. It has no content.
        deleted_at_ms: Option<i64>,
        /// In `history`: the message's reactions.
        reactions: Vec<Reactions>,
        /// The message that an edit, a deletion or a reaction refers to.
        message_id: Option<EventId>,
        /// The `seq` of the message in `message_id`.
        message_seq: Option<Seq>,
        /// The emoji of a reaction.
        emoji: Option<String>,
        /// Whether a reaction was added or removed.
        change: Option<ReactionChange>,
        /// The name of a group that was created or renamed.
        name: Option<String>,
        /// The users affected by a membership change.
        members: Vec<MemberRole>,
        /// Whether this event made the group a large one.
        became_large: bool,
        /// For a reply in a thread: the `id` of the thread's first message.
        thread: Option<EventId>,
        /// For a reply in a thread: the `seq` of the thread's first message.
        thread_seq: Option<Seq>,
        /// In `history`, on a thread's first message: its replies, including deleted ones.
        replies: Option<Box<Replies>>,
        /// For an update, and a creation with settings: all settings after the change.
        settings: Option<Box<ConversationSettings>>,
        /// For an update: the names of the changed settings, `name` if the name changed, and `opened` if the back end
        /// opens a direct conversation.
        changed: Vec<String>,
        /// For a disappearing message and its edits: when their content disappears.
        timer: Option<Timer>,
        /// For a change that a merge of two accounts has made.
        merged: Option<Box<Merged>>,
        /// Whether the server made the event in its sender's name: on schedule, after a review, or for the back end. It
        /// does not move the sender's `read_seq`.
        on_behalf: bool,
        /// Whether the message is silent: it has the `message_no` of the one before, and is never unread.
        silent: bool,
        /// For `joined`: the first event that the new members may read, if they may read the past.
        first_seq: Option<Seq>,
        /// For `left`: the conversation is deleted. All memberships end, and devices drop what they have of it.
        deleted: bool,
        /// Whether there were messages after the command's `seen_seq`. The event does not move its sender's `read_seq`.
        keeps_unread: bool,
        /// For a vote or a poll's close: the poll's state after it. In `history` also on a poll, from its first vote on.
        poll: Option<crate::poll::PollState>,
        /// With `poll`, for a reaction: the count of its emoji after it.
        count: Option<u32>,
    }
});

/// The user `into` takes the place of the user `from`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Merged {
    pub from: UserId,
    pub into: UserId,
    /// The first event that `into` may read.
    pub joined_seq: Seq,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ClientEventKind {
    Message,
    Edit,
    Delete,
    Reaction,
    Created,
    Renamed,
    Joined,
    Left,
    RoleChanged,
    Updated,
    /// A kind from a later version. The event has a `seq` like any other, and apps do not show it.
    #[serde(other)]
    Unknown,
}

impl From<EventKind> for ClientEventKind {
    fn from(kind: EventKind) -> Self {
        match kind {
            EventKind::Message => Self::Message,
            EventKind::Edit => Self::Edit,
            EventKind::Delete => Self::Delete,
            EventKind::Reaction => Self::Reaction,
            EventKind::Created => Self::Created,
            EventKind::Renamed => Self::Renamed,
            EventKind::Joined => Self::Joined,
            EventKind::Left => Self::Left,
            EventKind::RoleChanged => Self::RoleChanged,
            EventKind::Updated => Self::Updated,
            EventKind::Later(_) => Self::Unknown,
        }
    }
}

/// How many members reacted to a message with one emoji.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Reactions {
    pub emoji: String,
    pub count: u32,
    /// Whether the reader is one of them.
    pub mine: bool,
}

/// The fields that every [`Event`] has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventHead {
    pub id: EventId,
    pub conversation_id: ConversationId,
    pub seq: Seq,
    pub message_no: MessageNo,
    pub kind: ClientEventKind,
    pub sender_id: UserId,
    pub created_at_ms: i64,
    pub temp_id: String,
}

impl Event {
    /// Converts a stored event to the client's view. An event whose body this release cannot read gets the unknown
    /// kind, so that clients see no gap in the log.
    pub fn of_record(record: &EventRecord) -> (Self, Option<BodyError>) {
        match Self::from_record(record) {
            Ok(event) => (event, None),
            Err(error) => (Self { kind: ClientEventKind::Unknown, ..Self::bare(record) }, Some(error)),
        }
    }

    /// Converts a stored event, and fails if this release cannot read its body.
    pub fn from_record(record: &EventRecord) -> Result<Self, BodyError> {
        let mut event = Self::bare(record);
        if let Some(since) = &record.since {
            event.edited_at_ms = since.edited_at_ms;
            event.deleted_at_ms = since.deleted_at_ms;
            event.replies = since.replies.map(Box::new);
            {
                event.poll = since.poll;
            }
            let reactions = since.reactions.iter();
            event.reactions =
                reactions.map(|r| Reactions { emoji: r.emoji.clone(), count: r.count, mine: r.mine }).collect();
        }
        match record.kind {
            // The content was erased.
            EventKind::Message | EventKind::Edit if record.body.is_empty() => {}
            EventKind::Message | EventKind::Edit => event.set_content(decode_message(&record.body)?),
            EventKind::Delete | EventKind::Later(_) => {}
            // The reaction was erased, so clients have nothing to apply.
            EventKind::Reaction if record.body.is_empty() => event.kind = ClientEventKind::Unknown,
            EventKind::Reaction => {
                let reaction = decode_reaction(&record.body)?;
                (event.emoji, event.change) = (Some(reaction.emoji), Some(reaction.change));
                if let Some(tally) = crate::poll::Tally::of(&record.body) {
                    (event.poll, event.count) = (Some(tally.poll), Some(tally.count));
                }
            }
            EventKind::Created
            | EventKind::Renamed
            | EventKind::Joined
            | EventKind::Left
            | EventKind::RoleChanged
            | EventKind::Updated => {
                let group = decode_group(&record.body)?;
                event.name = group.name;
                event.members =
                    group.members.iter().map(|m| MemberRole { user_id: m.user, role: m.role.into() }).collect();
                event.became_large = group.became_large;
                event.settings = group.settings.get().cloned().map(Box::new);
                event.changed = group.changed;
                (event.first_seq, event.deleted) = (group.first_seq, group.deleted);
                event.merged = group
                    .replacement
                    .map(|it| Box::new(Merged { from: it.from, into: it.into, joined_seq: it.joined_seq }));
            }
        }
        Ok(event)
    }

    /// Converts a stored event without reading its body.
    pub fn bare(record: &EventRecord) -> Self {
        let head = EventHead {
            id: record.id,
            conversation_id: record.conversation,
            seq: record.seq,
            message_no: record.message_no,
            kind: record.kind.into(),
            sender_id: record.sender,
            created_at_ms: record.created_at_ms,
            temp_id: record.temp_id.clone(),
        };
        let mut event = Self::new(head);
        event.timer = record.timer();
        event.on_behalf = record.is_on_behalf();
        event.silent = record.is_silent();
        {
            event.keeps_unread = record.keeps_unread();
        }
        if let Some(target) = record.target {
            let target = (Some(target.id), Some(target.seq));
            match record.kind {
                EventKind::Message => (event.thread, event.thread_seq) = target,
                _ => (event.message_id, event.message_seq) = target,
            }
        }
        event
    }

    /// Creates an event without any kind-specific fields.
    pub fn new(head: EventHead) -> Self {
        let EventHead { id, conversation_id, seq, message_no, kind, sender_id, created_at_ms, temp_id } = head;
        Self::from_parts(id, conversation_id, seq, message_no, kind, sender_id, created_at_ms, temp_id)
    }

    /// Whether it marks the events before it as read by its sender.
    pub const fn is_reading(&self) -> bool {
        if self.keeps_unread {
            return false;
        }
        !self.on_behalf
    }

    /// Sets the content of a message or an edit.
    pub fn set_content(&mut self, body: MessageBody) {
        self.swap_content(&mut body.into());
        // The stored author is only the forwarder's claim, and may be unknown to this conversation.
        self.forwarded_from.iter_mut().for_each(|from| from.sender_id = self.sender_id);
    }
}
