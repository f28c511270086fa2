//! Calls to the owner of a conversation's slot: appends, watermarks, blocks and reads.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, DirectPair, EventId, MessageNo, Seq, SessionId, Slot, UserId};

use crate::{EventRecord, Open, Role, client::ThreadMark, settings::ConversationSettings};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appended {
    pub id: EventId,
    pub seq: Seq,
    pub message_no: MessageNo,
    pub created_at_ms: i64,
    /// The event as it was committed; `None` for a message outside threads that has the body that the sender wrote.
    pub record: Option<Box<EventRecord>>,
}

/// Raises a user's watermarks in a conversation to at least these.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    pub conversation: ConversationId,
    pub user: UserId,
    /// The originating session, which gets no push.
    pub origin: Option<SessionId>,
    pub delivered: Seq,
    /// A value above `delivered` raises that too.
    pub read: Seq,
    /// The user no longer gets the events up to here. At most `read`.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub cleared: Seq,
}

fn is_zero(seq: &Seq) -> bool {
    *seq == Seq::ZERO
}

/// The committed watermarks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Marked {
    pub delivered: Seq,
    pub read: Seq,
}

/// `user` blocks or unblocks `peer`. It goes to the owner of their direct conversation, which is created if missing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Block {
    pub conversation: ConversationId,
    pub user: UserId,
    pub peer: UserId,
    pub origin: Option<SessionId>,
    pub change: BlockChange,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum BlockChange {
    Block,
    Unblock,
}

/// Who reads a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reader {
    /// A user, who must be a member now.
    Member(UserId),
    /// A user's mailbox. It may read what the user could read as a member, even after the user has left.
    Mailbox(UserId),
    /// The app's back end, or a node on behalf of all members: sees everything.
    App,
    /// A user whom the caller has found to be in the room's audience.
    Viewer(UserId),
}

impl Reader {
    pub fn user(self) -> Option<UserId> {
        match self {
            Self::Member(user) | Self::Mailbox(user) | Self::Viewer(user) => Some(user),
            Self::App => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationRead {
    pub conversation: ConversationId,
    pub reader: Reader,
}

/// What kind of conversation, as members' mailboxes need to know it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConversationView {
    /// `blocked` is set if one of the two users has blocked the other, or if a merge has closed the conversation.
    /// Neither user then sees the other's watermarks.
    Direct {
        pair: DirectPair,
        blocked: bool,
    },
    Group {
        name: String,
        size: GroupSize,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum GroupSize {
    /// Every event is delivered to every member's mailbox.
    Small,
    /// The group has exceeded `fanout_limit`. Mailboxes subscribe to its events instead.
    Large,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationRecord {
    pub view: ConversationView,
    pub created_by: UserId,
    pub created_at_ms: i64,
    pub members: u64,
    /// The reader's role; `Owner` for `App`.
    pub role: Role,
    pub last_seq: Seq,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub settings: Open<ConversationSettings>,
    /// Whether the reader only follows the room.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_follower: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MembersRead {
    pub conversation: ConversationId,
    pub reader: Reader,
    /// Return members with ids above this one, in order.
    pub after: Option<UserId>,
    pub limit: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MembersPage {
    pub members: Vec<MemberRecord>,
    pub has_more: bool,
}

/// A member. The watermarks of others are 0 in a large group and across a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberRecord {
    pub user: UserId,
    pub role: Role,
    pub joined_seq: Seq,
    pub delivered_seq: Seq,
    pub read_seq: Seq,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryRead {
    pub conversation: ConversationId,
    pub reader: Reader,
    pub range: HistoryRange,
    pub limit: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum HistoryRange {
    Latest,
    After(Seq),
    Before(Seq),
}

/// Reads new events of several conversations in one slot. The answer omits those that the reader may not read, or that
/// do not fit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryBatchRead {
    pub slot: Slot,
    pub reader: Reader,
    pub conversations: Vec<HistoryFrom>,
    /// The maximum number of events per conversation.
    pub limit: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryFrom {
    pub conversation: ConversationId,
    /// `None`: the newest events.
    pub after: Option<Seq>,
}

/// A page of [`HistoryBatchRead`]'s answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryOf {
    pub conversation: ConversationId,
    pub history: HistoryEvents,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryEvents {
    pub events: Vec<EventRecord>,
    pub has_more: bool,
    pub last_seq: Seq,
}

/// A page of one message and its replies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThreadRead {
    pub history: HistoryRead,
    pub message: EventId,
}

/// The threads in which a member has written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThreadsRead {
    pub conversation: ConversationId,
    pub user: UserId,
    /// The user's read marks, from the mailbox.
    pub marks: Vec<ThreadMark>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThreadRecord {
    pub first: EventRecord,
    pub unread: u64,
}
