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
    pub threads: Vec<ThreadSummary>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ThreadSummary {
    /// The thread's first message. If the user may not read it, a deleted message with only its `id`, `seq` and `replies`.
    pub message: Event,
    /// The number of replies after both the user's read mark and the user's own last reply.
    pub unread: u64,
}
