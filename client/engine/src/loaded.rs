//! The committed state from which an engine starts.

use tertulia_shard_map::{ConversationId, EventId, InstallationId, Rev, Seq, UserId};

use crate::{OutboxCommand, SendingRules};

#[derive(Debug, Clone, PartialEq)]
pub struct Loaded {
    pub user: UserId,
    /// Random, and known only to this device and the server.
    pub installation: InstallationId,
    pub rev: Rev,
    /// Whether the inbox must be synced again, because the release that stored it ignored some of its fields.
    pub rereads: bool,
    pub conversations: Vec<LoadedConversation>,
    /// The outbox in order, without failed commands.
    pub outbox: Vec<LoadedEntry>,
    /// Users whose profile is stored.
    pub profiles: Vec<UserId>,
    pub blocked: Vec<UserId>,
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
    /// The newest event, according to the inbox row last received from the server.
    pub row_newest: Option<(Seq, EventId)>,
    /// Whether the stored events have yet to be checked against a server that was restored to an earlier state. See
    /// [`Change::ForgetRows`](crate::Change::ForgetRows).
    pub is_unconfirmed: bool,
    /// The user's delivery and read marks, as confirmed by the server.
    pub delivered: Seq,
    pub read: Seq,
    /// The user's local read mark, which may be ahead of `read`.
    pub seen: Seq,
    /// The version (`seq`) of the conversation's settings that this device has stored.
    pub settings: Seq,
    pub rules: SendingRules,
    /// The version of the settings on the server, according to the inbox row last received.
    pub row_settings: Seq,
    /// The history is cleared up to this `seq`: none of those events is stored.
    pub cleared: Seq,
    /// The last event that deleted the conversation.
    pub deleted: Seq,
}

#[derive(Debug, Clone, PartialEq)]
pub struct LoadedEntry {
    pub command: OutboxCommand,
    pub attempts: u32,
}
