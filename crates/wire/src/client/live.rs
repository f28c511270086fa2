//! Signals and streamed messages. They reach the members who are online, and are not stored.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, MessageNo, UserId};

use crate::{
    Custom,
    checks::{bad, check_bytes, check_temp_id, check_text},
    errors::ErrorReply,
    limits::{CONTENT_BYTES, CUSTOM_DEPTH_MAX, SIGNAL_DATA_BYTES, SIGNAL_NAME_BYTES, SIGNAL_USERS_MAX},
};

/// `signal:send`: sends an event of the app's own to the members who are online.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SendSignal {
    pub conversation_id: ConversationId,
    /// Chosen by the app: 1 to 64 bytes.
    pub name: String,
    /// The app's own JSON: up to 16,384 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<Custom>,
    /// Only these members receive it: 1 to 50. Required in a large group.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_ids: Option<Vec<UserId>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Signal {
    pub conversation_id: ConversationId,
    pub sender_id: UserId,
    /// Chosen by the app.
    pub name: String,
    /// The app's own JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<Custom>,
}

/// `stream:append`: shows more of a message that is being written. A `dm:send` with the same `temp_id` commits it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AppendStream {
    pub conversation_id: ConversationId,
    /// The `temp_id` that the finished message will have.
    pub temp_id: String,
    /// The number of Unicode code points before `text`.
    pub offset: u32,
    /// May repeat earlier text, but not change it. A stream expires after 15 s without an append; empty text renews it.
    pub text: String,
    /// As in `dm:send`. The append that opens the stream sets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<EventId>,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub if_last_message_no: Option<MessageNo>,
    /// As in `dm:send`. The append that opens the stream sets it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub markdown: bool,
}

/// `stream:cancel`: ends a stream without a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelStream {
    pub conversation_id: ConversationId,
    pub temp_id: String,
}

/// A part of a message that is being written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StreamDelta {
    pub conversation_id: ConversationId,
    pub sender_id: UserId,
    /// The `temp_id` that the message will have.
    pub temp_id: String,
    /// The number of Unicode code points before `text`.
    pub offset: u32,
    pub text: String,
    /// The stream expires after this time unless another delta follows. 0 if it was cancelled.
    pub expires_in_ms: u64,
    /// The first message of the thread that the message will reply in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<EventId>,
    /// As in the message.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub markdown: bool,
    /// Set in an agent's answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub answer: Option<Box<super::AnswerDelta>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct StreamList {
    /// The text so far of each open stream, oldest first.
    pub streams: Vec<StreamDelta>,
}

impl SendSignal {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_text("name", &self.name, SIGNAL_NAME_BYTES)?;
        if let Some(data) = &self.data {
            check_bytes("data", data.as_json(), SIGNAL_DATA_BYTES)?;
            let depth = data.depth();
            if depth > CUSTOM_DEPTH_MAX {
                return Err(bad(format!(
                    "`data.data`: nested {depth} levels deep, at most {CUSTOM_DEPTH_MAX} are allowed"
                )));
            }
        }
        match self.user_ids.as_ref().map(Vec::len) {
            None | Some(1..=SIGNAL_USERS_MAX) => Ok(()),
            Some(users) => Err(bad(format!("`data.user_ids`: expected 1 to {SIGNAL_USERS_MAX} users, got {users}"))),
        }
    }
}

impl AppendStream {
    pub const fn new(conversation_id: ConversationId, temp_id: String, offset: u32, text: String) -> Self {
        Self { conversation_id, temp_id, offset, text, thread: None, if_last_message_no: None, markdown: false }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        if self.offset as usize > CONTENT_BYTES {
            return Err(bad(format!("`data.offset`: expected 0 to {CONTENT_BYTES}, got {}", self.offset)));
        }
        if self.text.is_empty() { Ok(()) } else { check_bytes("text", &self.text, CONTENT_BYTES) }
    }
}

impl CancelStream {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}
