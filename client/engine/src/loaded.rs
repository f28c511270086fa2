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
    /// Users whose profile is held.
    pub profiles: Vec<UserId>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LoadedConversation {
    pub conversation: ConversationId,
    pub peer: Option<UserId>,
    pub joined: Seq,
    pub is_member: bool,
    /// The newest event known to be there.
    pub newest: Seq,
    pub last_at_ms: i64,
    /// The window; both 0 where nothing is held.
    pub first: Seq,
    pub last: Seq,
    /// The newest event according to the last row.
    pub told: Option<(Seq, EventId)>,
    /// Whether the held events are unconfirmed since [`Change::ForgetRows`](crate::Change::ForgetRows).
    pub is_doubted: bool,
    /// What the server knows this user to have received and read.
    pub delivered: Seq,
    pub read: Seq,
    /// What the user has seen.
    pub seen: Seq,
    /// `seq` of the settings that are held, and of those that a row has named last.
    pub settings: Seq,
    pub told_settings: Seq,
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
