//! The committed state from which an engine starts.

use tertulia_shard_map::{ConversationId, EventId, Rev, Seq, UserId};

use crate::OutboxCommand;

#[derive(Debug, Clone, PartialEq)]
pub struct Loaded {
    pub user: UserId,
    pub rev: Rev,
    /// Whether the rows were stored by a release that ignored some of their fields.
    pub rereads: bool,
    pub conversations: Vec<LoadedConversation>,
    /// The outbox in order, without failed commands.
    pub outbox: Vec<LoadedEntry>,
    /// Users whose profile is stored.
    pub profiles: Vec<UserId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LoadedConversation {
    pub conversation: ConversationId,
    pub peer: Option<UserId>,
    pub joined: Seq,
    pub is_member: bool,
    /// The newest event known to exist on the server.
    pub newest: Seq,
    pub last_at_ms: i64,
    /// The range of stored events. `first` and `last` are 0 if there are none.
    pub first: Seq,
    pub last: Seq,
    /// The newest event according to the last row.
    pub row_newest: Option<(Seq, EventId)>,
    /// Whether the held events are unconfirmed since [`Change::ForgetRows`](crate::Change::ForgetRows).
    pub is_unconfirmed: bool,
    /// The user's delivery and read marks, as confirmed by the server.
    pub delivered: Seq,
    pub read: Seq,
    /// The user's local read mark, which may be ahead of `read`.
    pub seen: Seq,
    /// The `seq` of the stored settings. The next field is that of the server's settings, according to the last row.
    pub settings: Seq,
    pub row_settings: Seq,
    /// No event up to here is stored.
    pub cleared: Seq,
    /// The last event that deleted the conversation.
    pub deleted: Seq,
}

#[derive(Debug, Clone, PartialEq)]
pub struct LoadedEntry {
    pub command: OutboxCommand,
    pub attempts: u32,
}
