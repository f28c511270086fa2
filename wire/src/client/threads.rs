//! Threads: messages of a conversation's log that belong under an earlier one.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};

use super::{ErrorReply, Event, HistoryQuery, ValidHistory};

/// What the first message of a thread says of it. Deleted replies keep their places, and count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Replies {
    pub count: u64,
    pub last_id: EventId,
    pub last_seq: Seq,
    pub last_sender_id: UserId,
    pub last_at_ms: i64,
}

/// `thread:get`: as `history`, of one message and its replies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ThreadQuery {
    pub conversation_id: ConversationId,
    pub message_id: EventId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_seq: Option<Seq>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_seq: Option<Seq>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

impl ThreadQuery {
    pub fn validate(&self) -> Result<ValidHistory, ErrorReply> {
        let Self { conversation_id, after_seq, before_seq, limit, .. } = *self;
        HistoryQuery { conversation_id, after_seq, before_seq, limit }.validate()
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ThreadPage {
    pub conversation_id: ConversationId,
    /// In ascending order of `seq`. The oldest page begins with the thread's first message.
    pub messages: Vec<Event>,
    /// Whether there are more in the direction asked.
    pub has_more: bool,
}

/// The threads in which the user has written, the one with the newest reply first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ThreadList {
    pub conversation_id: ConversationId,
    pub threads: Vec<ThreadSummary>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ThreadSummary {
    /// Its first.
    pub message: Event,
    /// Replies after the user's mark, and after the user's own last one.
    pub unread: u64,
}
