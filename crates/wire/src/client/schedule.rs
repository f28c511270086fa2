//! Scheduled messages. Like its future event, each is identified by its conversation and `temp_id`.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, UserId};

use super::{ErrorCode, ErrorReply, SendMessage, UnixMs};
use crate::checks::check_temp_id;

/// A message to send later. It replaces a scheduled message with the same conversation and `temp_id`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetSchedule {
    /// At most 366 days ahead. A time in the past sends the message at once.
    #[cfg_attr(feature = "openapi", schema(value_type = UnixMs))]
    pub send_at_ms: i64,
    /// The `data` of a `dm:send`.
    pub message: SendMessage,
}

impl SetSchedule {
    /// Validates the message like any other send.
    pub fn validate(&self) -> Result<(), ErrorReply> {
        UnixMs::new(self.send_at_ms).checked("send_at_ms").map(drop)
    }
}

/// Identifies a scheduled message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelSchedule {
    pub conversation_id: ConversationId,
    /// The scheduled message's `temp_id`.
    pub temp_id: String,
}

impl CancelSchedule {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}

/// `schedule:list`: lists the user's scheduled messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams, utoipa::ToSchema), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
pub struct ListSchedule {
    /// If omitted, all conversations are included.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
}

/// A user's pending and failed scheduled messages, earliest first.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Schedule {
    pub sender_id: UserId,
    pub messages: Vec<ScheduledMessage>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ScheduledMessage {
    pub conversation_id: ConversationId,
    pub send_at_ms: i64,
    /// The error, if sending failed at the scheduled time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed: Option<ErrorCode>,
    /// The message, in a form that can be scheduled again.
    pub message: SendMessage,
    /// The message's `media`. Put it back into `message` to schedule the message again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub media: Vec<Option<super::Media>>,
    /// The message's `link`. Put it back into `message` to schedule the message again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<Box<super::Link>>,
}
