//! Scheduled messages. One is named as its event will be: by its conversation and its `temp_id`.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, UserId};

use super::{
    ErrorCode, ErrorReply, MILLISECONDS_MIN, SendMessage,
    validate::{bad, check_temp_id},
};

/// A message for later, in place of the one of its conversation and `temp_id`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetSchedule {
    /// Milliseconds since 1970. What is in the past is sent at once.
    pub send_at_ms: i64,
    pub message: SendMessage,
}

impl SetSchedule {
    /// The message is validated as any.
    pub fn validate(&self) -> Result<(), ErrorReply> {
        match self.send_at_ms {
            MILLISECONDS_MIN.. => Ok(()),
            ms => Err(bad(format!("`data.send_at_ms`: want milliseconds since 1970, and {ms} are long ago"))),
        }
    }
}

/// Names a scheduled message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelSchedule {
    pub conversation_id: ConversationId,
    pub temp_id: String,
}

impl CancelSchedule {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}

/// `schedule:list`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
pub struct ListSchedule {
    /// Of all conversations if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
}

/// The messages of a user that wait or have failed, the earliest first.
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
    /// Why it was refused at its time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed: Option<ErrorCode>,
    /// As it can be scheduled again.
    pub message: SendMessage,
}
