//! What members can do with an agent's answer, and what they see of it while it is written.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};

use crate::{
    checks::{check_temp_id, check_text},
    errors::ErrorReply,
    limits::APPROVAL_ID_BYTES,
};

/// `answer:stop`: asks the writer to end its answer. It is not stored: repeat it while the stream is open.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct StopAnswer {
    pub conversation_id: ConversationId,
    pub question_id: EventId,
    /// Stops only this sender's answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sender_id: Option<UserId>,
}

/// `answer:decide`: approves or denies what an answer waits for. The first decision wins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DecideApproval {
    pub conversation_id: ConversationId,
    /// The message that has the approval.
    pub message_id: EventId,
    pub temp_id: String,
    pub approval_id: String,
    pub approved: bool,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
}

/// `answer:retry`: asks the back end for another attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RetryAnswer {
    pub conversation_id: ConversationId,
    /// The answer's last message.
    pub message_id: EventId,
    pub temp_id: String,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
}

/// More of an answer's parts, and the place that its message will have.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AnswerDelta {
    pub question_id: EventId,
    /// As in the message's `answer`.
    pub index: u16,
    /// As in the message's `answer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<u16>,
    /// The number of Unicode code points before `parts`.
    pub parts_offset: u32,
    pub parts: String,
}

impl DecideApproval {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        check_text("approval_id", &self.approval_id, APPROVAL_ID_BYTES)
    }
}

impl RetryAnswer {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)
    }
}
