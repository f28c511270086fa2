//! Threads: messages in a conversation's log that are grouped under an earlier message.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq};

use super::{ErrorReply, Event, HistoryQuery, ValidHistory};

/// `thread:get`: returns a message and its replies, paged like `history`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ThreadQuery {
    pub conversation_id: ConversationId,
    /// The thread's first message.
    pub message_id: EventId,
    /// As in `history`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after_seq: Option<Seq>,
    /// As in `history`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before_seq: Option<Seq>,
    /// As in `history`.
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
    /// The messages in ascending `seq` order. The oldest page starts with the thread's first message, if the user may read it.
    pub messages: Vec<Event>,
    /// Whether there are more messages in the requested direction.
    pub has_more: bool,
}

/// The threads in which the user has written, ordered by newest reply first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ThreadList {
    pub conversation_id: ConversationId,
    /// The most recent reply first.
    pub threads: Vec<ThreadSummary>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ThreadSummary {
    /// The thread's first message. If the user may not read it: a deleted message with its `id`, `seq` and `replies`,
    /// and no sender (26 zeros).
    pub message: Event,
    /// The replies after both the user's read mark and the user's own last reply. An imported reply is also read once
    /// the conversation is marked read up to it.
    pub unread: u64,
}
