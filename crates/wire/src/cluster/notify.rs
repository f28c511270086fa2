//! Calls for a notification's texts and badge, for withdrawals and tests, and about past attempts.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, DeviceId, Seq, Slot, UserId};

use super::{DeviceRecord, NotificationDevice};
use crate::{Open, Target};

/// How many attempts are kept for a user. A test of all devices fits.
pub const PUSH_ATTEMPTS_KEPT: usize = 30;
const _: () = assert!(crate::limits::DEVICES_MAX <= PUSH_ATTEMPTS_KEPT);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NotifyReply {
    Heading(ConversationHeading),
    /// The user's devices. `connected` lists those whose sign-in has an open session.
    Targets {
        devices: Vec<NotificationDevice>,
        connected: Vec<DeviceId>,
    },
    Recorded,
    /// The newest first.
    Attempts(Vec<PushAttempt>),
    Explained(PushExplanation),
    FirstPending(Option<Seq>),
    Taken(Vec<Slot>),
}

/// What mailboxes need to know for notifications, and get by no delivery (ADR 77).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum News {
    /// A large group's message, for those of its listeners who have not received it.
    Message {
        conversation: ConversationId,
        message: Target,
        created_at_ms: i64,
        users: Vec<UserId>,
    },
    Gone(Vec<GoneMessages>),
}

/// Messages that have expired, or were deleted in a large group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GoneMessages {
    pub conversation: ConversationId,
    pub newest: Seq,
    /// The first few that were deleted.
    pub deleted: Vec<Target>,
}

/// The details of a conversation that notification templates can use.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationHeading {
    /// `None` for a direct conversation.
    pub group: Option<String>,
    pub r#type: String,
    #[serde(default, skip_serializing_if = "Open::is_empty")]
    pub subject: Open<ConversationSubject>,
}

/// What a direct conversation is about, as set by the back end. Each field may be empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConversationSubject {
    pub title: String,
    pub picture_url: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PushExplanation {
    pub devices: Vec<DeviceRecord>,
    pub recorded: Vec<PushAttempt>,
    /// Recent messages for which no worker has recorded an attempt. The reason for each is inferred from the current
    /// state.
    pub inferred: Vec<PushAttempt>,
}

/// What became of one push. It has no content and no token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PushAttempt {
    pub at_ms: i64,
    pub subject: PushSubject,
    /// `None` if the attempt ended before a device was chosen.
    pub device: Option<DeviceId>,
    /// One of the outcomes listed in `docs/reference/notifications.md`.
    pub outcome: String,
    /// The error, if there was one.
    pub detail: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum PushSubject {
    Message(ConversationId, Seq),
    Withdrawal(ConversationId, Seq),
    /// A test notification, identified by the time of the operator's request.
    Test(i64),
}

impl PushSubject {
    pub const fn kind(self) -> &'static str {
        match self {
            Self::Message(..) => "message",
            Self::Withdrawal(..) => "withdrawal",
            Self::Test(_) => "test",
        }
    }

    pub const fn position(self) -> Option<(ConversationId, Seq)> {
        match self {
            Self::Message(conversation, seq) | Self::Withdrawal(conversation, seq) => Some((conversation, seq)),
            Self::Test(_) => None,
        }
    }
}

impl PushAttempt {
    const TEXT_CHARS_MAX: usize = 200;

    /// Shortens the texts, and makes them safe to print on a terminal.
    #[must_use]
    pub fn bounded(self) -> Self {
        let cut = |text: String| -> String {
            text.chars().take(Self::TEXT_CHARS_MAX).map(|it| if it.is_control() { ' ' } else { it }).collect()
        };
        Self { outcome: cut(self.outcome), detail: self.detail.map(cut), ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_push_attempt_matches_its_golden_bytes_and_its_detail_is_truncated() {
        let attempt =
            PushAttempt { at_ms: 1, subject: PushSubject::Test(2), device: None, outcome: "sent".into(), detail: None };
        let stored = b"\x01\x85\xa5at_ms\x01\xa7subject\x81\xa4Test\x02\xa6device\xc0\xa7outcome\xa4sent\xa6detail\xc0";
        assert_eq!(Open::new(Some(attempt.clone())).bytes(), Some(&stored[..]));
        let long = PushAttempt { detail: Some("\x1bé".repeat(500)), ..attempt };
        assert_eq!(long.bounded().detail, Some(" é".repeat(100)));
    }
}
