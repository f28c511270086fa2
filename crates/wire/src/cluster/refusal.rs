//! Why a node refuses a call, and the error that the client gets.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{MapVersion, MessageNo, NodeId};

use crate::errors::ErrorCode;

/// Why a call was not carried out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// The node does not own the slot. Retry with a shard map of at least this version.
    #[error("not the owner of the slot (map version {version})")]
    NotOwner { version: MapVersion },
    /// The node owns the slot, but is still loading or re-fencing; retry shortly.
    #[error("the owner is not serving the slot yet")]
    NotServing,
    #[error("overloaded: a queue is full")]
    Overloaded { retry_after_ms: u64 },
    #[error("the store cannot be reached")]
    StoreUnavailable,
    #[error("no such conversation for this user")]
    NotFound,
    #[error("this temp_id was used with another payload")]
    Conflict,
    /// One of the two users of the direct conversation has blocked the other.
    #[error("blocked")]
    Blocked,
    /// The member's role does not allow this, or the user is disabled.
    #[error("not allowed: {0}")]
    NotAllowed(String),
    #[error("no change: {0}")]
    NoChange(String),
    #[error("limit reached: {0}")]
    LimitReached(String),
    #[error("invalid request: {0}")]
    Invalid(String),
    #[error("not the Raft leader")]
    NotLeader { leader: Option<NodeId> },
    #[error("the cluster is not initialised")]
    NotInitialised,
    #[error("this peer may not make this call")]
    Forbidden,
    #[error("internal error")]
    Internal,
    /// The answer to [`Treatment::Withheld`].
    #[error("withheld by moderation")]
    Withheld,
    /// The conversation's slow mode requires the sender to wait.
    #[error("the group is in slow mode")]
    SlowMode { retry_after_ms: u64 },
    #[error("`if_last_message_no` does not match: the newest `message_no` is {message_no}")]
    ConditionFailed { message_no: MessageNo },
    #[error("the stream lacks the text before this offset")]
    StreamGap,
    /// The decision depends on users' teams or grants. Repeat the append with `AppendFacts::people`.
    #[error("the profiles of the command's users are needed")]
    NeedsPeople,
    #[error("the approval is already decided")]
    AlreadyDecided,
    /// Like `NeedsPeople`, for members whom the command does not name. Add all of them, also those without a profile.
    #[error("the profiles of some members are needed")]
    NeedsMembers(Vec<tertulia_shard_map::UserId>),
}

impl Refusal {
    /// The refusal of plain content in a conversation that requires encryption.
    pub fn not_encrypted() -> Self {
        Self::NotAllowed("the conversation requires encryption: it takes no plain text, files or drafts".into())
    }

    /// The refusal of ciphertext, or of turning encryption on, under the policy `never`.
    pub fn never_encrypted() -> Self {
        Self::NotAllowed("the app does not allow encryption in this conversation".into())
    }

    /// The error code that clients get for this refusal.
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::NotFound => ErrorCode::NotFound,
            Self::Conflict | Self::ConditionFailed { .. } | Self::StreamGap | Self::AlreadyDecided => {
                ErrorCode::Conflict
            }
            Self::SlowMode { .. } => ErrorCode::RateLimited,
            Self::Blocked => ErrorCode::Blocked,
            Self::NotAllowed(_) | Self::Withheld => ErrorCode::Forbidden,
            Self::NoChange(_) => ErrorCode::NoChange,
            Self::LimitReached(_) => ErrorCode::LimitReached,
            Self::Invalid(_) => ErrorCode::BadRequest,
            Self::Overloaded { .. } => ErrorCode::Overloaded,
            Self::NotOwner { .. }
            | Self::NotServing
            | Self::StoreUnavailable
            | Self::NotLeader { .. }
            | Self::NotInitialised => ErrorCode::Unavailable,
            Self::Forbidden | Self::Internal | Self::NeedsPeople | Self::NeedsMembers(_) => ErrorCode::Internal,
        }
    }

    /// The [code](Self::code), unless the call should be retried.
    pub fn final_code(&self) -> Option<ErrorCode> {
        Some(self.code()).filter(|code| !code.retryable())
    }

    /// Whether the same call may succeed shortly, here or at another owner.
    pub const fn is_transient(&self) -> bool {
        matches!(self.code(), ErrorCode::Unavailable | ErrorCode::Overloaded)
    }
}
