//! Scheduled messages. The owner of the sender's slot stores each as the append that it will make.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, UserId};

use super::Append;
use crate::client::ErrorCode;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ScheduleChange {
    Set { append: Append, send_at_ms: i64 },
    Cancel { user: UserId, conversation: ConversationId, temp_id: String },
}

impl ScheduleChange {
    pub const fn user(&self) -> UserId {
        match self {
            Self::Set { append, .. } => append.sender,
            Self::Cancel { user, .. } => *user,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduledAppend {
    pub append: Append,
    pub send_at_ms: i64,
    pub failed: Option<ErrorCode>,
}
