//! Reporting a message, a user or a conversation to the app's moderators.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, EventId, ReportId, UserId};

use super::ErrorReply;
use crate::{
    checks::{bad, check_lines, check_temp_id},
    franking::Disclosure,
    limits::REPORT_COMMENT_BYTES,
};

/// Reports a message (`conversation_id` and `message_id`), a user (`user_id`) or a conversation (`conversation_id` alone).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CreateReport {
    /// An idempotency key. A retry with the same one returns the same `report_id`.
    pub temp_id: String,
    pub reason: ReportReason,
    /// Alone: the reported conversation. With `user_id`: where that user was met; the default is the direct
    /// conversation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
    /// The reported message. Needs `conversation_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message_id: Option<EventId>,
    /// The reported user. Not with `message_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user_id: Option<UserId>,
    /// The reporter's own words, for the moderators: up to 2,000 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub comment: Option<String>,
    /// For an encrypted message: its content, its files, and the franking key that proves them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disclosure: Option<Box<Disclosure>>,
}

/// What a report is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum ReportTarget {
    Message { conversation: ConversationId, message: EventId },
    User { user: UserId, conversation: Option<ConversationId> },
    Conversation(ConversationId),
}

impl CreateReport {
    pub const fn new(temp_id: String, target: ReportTarget, reason: ReportReason) -> Self {
        let (conversation_id, message_id, user_id) = match target {
            ReportTarget::Message { conversation, message } => (Some(conversation), Some(message), None),
            ReportTarget::User { user, conversation } => (conversation, None, Some(user)),
            ReportTarget::Conversation(conversation) => (Some(conversation), None, None),
        };
        Self { temp_id, reason, conversation_id, message_id, user_id, comment: None, disclosure: None }
    }

    pub fn target(&self) -> Result<ReportTarget, ErrorReply> {
        match (self.conversation_id, self.message_id, self.user_id) {
            (Some(conversation), Some(message), None) => Ok(ReportTarget::Message { conversation, message }),
            (conversation, None, Some(user)) => Ok(ReportTarget::User { user, conversation }),
            (Some(conversation), None, None) => Ok(ReportTarget::Conversation(conversation)),
            _ => Err(bad(
                "`data`: expected `conversation_id` with `message_id`, or `user_id`, or `conversation_id` alone",
            )),
        }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        check_lines("comment", self.comment.as_deref().unwrap_or_default(), REPORT_COMMENT_BYTES)?;
        if let Some(disclosure) = &self.disclosure {
            self.message_id.ok_or_else(|| bad("`data.disclosure`: allowed only when reporting a message"))?;
            disclosure.validate().map_err(|error| bad(format!("`data.disclosure`: {error}")))?;
        }
        self.target().map(drop)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReportReason {
    Spam,
    Scam,
    Harassment,
    Hate,
    Violence,
    Sexual,
    ChildSafety,
    SelfHarm,
    Impersonation,
    Illegal,
    Other,
}

impl ReportReason {
    pub const ALL: [Self; 11] = [
        Self::Spam,
        Self::Scam,
        Self::Harassment,
        Self::Hate,
        Self::Violence,
        Self::Sexual,
        Self::ChildSafety,
        Self::SelfHarm,
        Self::Impersonation,
        Self::Illegal,
        Self::Other,
    ];

    /// The reason as it appears on the wire and in a store.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Spam => "spam",
            Self::Scam => "scam",
            Self::Harassment => "harassment",
            Self::Hate => "hate",
            Self::Violence => "violence",
            Self::Sexual => "sexual",
            Self::ChildSafety => "child_safety",
            Self::SelfHarm => "self_harm",
            Self::Impersonation => "impersonation",
            Self::Illegal => "illegal",
            Self::Other => "other",
        }
    }
}

/// The report is durably committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Reported {
    pub report_id: ReportId,
}
