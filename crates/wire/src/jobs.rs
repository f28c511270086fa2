//! The payloads of queue jobs: a version, then MessagePack with named fields, so that nodes and workers of different
//! releases understand each other.
//!
//! Payloads never contain message content; a worker fetches that from the owners.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tertulia_shard_map::{ConversationId, EventId, SanctionId, Seq, UserId};

use crate::{
    Topic, Trace,
    cluster::{JobProgress, PersonalJobKind},
    reports::{Removal, ReportKind, ReportSummary},
};

const VERSION: u8 = 1;

/// A job that notifies a user's devices of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PushJob {
    pub user: UserId,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub event: EventId,
    /// The message's trace. Absent if the job was rebuilt from the store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trace: Option<Trace>,
}

impl PushJob {
    /// The job's id, which is unique per message and user.
    pub fn id(&self) -> String {
        format!("{}:{}", self.user, self.event)
    }
}

/// The other jobs of the push queue. None decodes as a [`PushJob`], or the other way round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceJob {
    Withdraw(WithdrawalJob),
    Test { user: UserId, at_ms: i64 },
}

/// Withdraws the notification of the `deleted` message, or else all of the conversation up to `seq`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WithdrawalJob {
    pub user: UserId,
    pub conversation: ConversationId,
    pub seq: Seq,
    pub deleted: Option<EventId>,
}

impl WithdrawalJob {
    pub fn id(&self) -> String {
        match self.deleted {
            Some(event) => format!("{}:deleted:{event}", self.user),
            None => format!("{}:read:{}:{}", self.user, self.conversation, self.seq),
        }
    }
}

/// The events that cause webhooks. The configuration and the requests use the same names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum WebhookEvent {
    #[serde(rename = "message.created")]
    MessageCreated,
    #[serde(rename = "user.first_seen")]
    UserFirstSeen,
    #[serde(rename = "delivery.failed")]
    DeliveryFailed,
    #[serde(rename = "user.exported")]
    UserExported,
    #[serde(rename = "user.erased")]
    UserErased,
    #[serde(rename = "report.created")]
    ReportCreated,
    #[serde(rename = "report.resolved")]
    ReportResolved,
    #[serde(rename = "message.held")]
    MessageHeld,
    #[serde(rename = "messages.removed")]
    MessagesRemoved,
    #[serde(rename = "sanction.imposed")]
    SanctionImposed,
    #[serde(rename = "sanction.lifted")]
    SanctionLifted,
    #[serde(rename = "message.refused")]
    MessageRefused,
    #[serde(rename = "message.masked")]
    MessageMasked,
    #[serde(rename = "user.merged")]
    UserMerged,
    #[serde(rename = "message.edited")]
    MessageEdited,
    #[serde(rename = "message.deleted")]
    MessageDeleted,
    #[serde(rename = "reaction.changed")]
    ReactionChanged,
    #[serde(rename = "conversation.created")]
    ConversationCreated,
    #[serde(rename = "conversation.updated")]
    ConversationUpdated,
    #[serde(rename = "conversation.deleted")]
    ConversationDeleted,
    #[serde(rename = "member.joined")]
    MemberJoined,
    #[serde(rename = "member.left")]
    MemberLeft,
    #[serde(rename = "member.role_changed")]
    MemberRoleChanged,
    #[serde(rename = "message.unread")]
    MessageUnread,
    #[serde(rename = "user.updated")]
    UserUpdated,
}

impl From<Topic> for WebhookEvent {
    fn from(topic: Topic) -> Self {
        match topic {
            Topic::MessageCreated => Self::MessageCreated,
            Topic::MessageEdited => Self::MessageEdited,
            Topic::MessageDeleted => Self::MessageDeleted,
            Topic::ReactionChanged => Self::ReactionChanged,
            Topic::ConversationCreated => Self::ConversationCreated,
            Topic::ConversationUpdated => Self::ConversationUpdated,
            Topic::ConversationDeleted => Self::ConversationDeleted,
            Topic::MemberJoined => Self::MemberJoined,
            Topic::MemberLeft => Self::MemberLeft,
            Topic::MemberRoleChanged => Self::MemberRoleChanged,
        }
    }
}

impl WebhookEvent {
    /// The default of `webhooks.events`. A receiver that copies messages or users also learns when to delete them.
    pub const DEFAULT: [Self; 5] =
        [Self::MessageCreated, Self::MessageDeleted, Self::UserFirstSeen, Self::UserErased, Self::DeliveryFailed];
}

/// A job that sends a webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum WebhookJob {
    MessageCreated {
        conversation: ConversationId,
        seq: Seq,
        event: EventId,
        /// The event's trace. Absent if the job was rebuilt from the store.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trace: Option<Trace>,
    },
    UserFirstSeen {
        user: UserId,
    },
    /// An export is done, or has failed.
    UserExported {
        user: UserId,
        started_at_ms: i64,
    },
    UserErased {
        user: UserId,
        started_at_ms: i64,
    },
    /// The message's notification reached none of the user's devices.
    DeliveryFailed {
        user: UserId,
        conversation: ConversationId,
        event: EventId,
        reason: String,
        /// The event's trace. Absent if the job was rebuilt from the store.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trace: Option<Trace>,
    },
    /// A report was filed, or a message held.
    ReportFiled(Box<ReportSummary>),
    ReportResolved(Box<ReportSummary>),
    MessagesRemoved(Box<Removal>),
    SanctionImposed {
        user: UserId,
        sanction: SanctionId,
    },
    SanctionLifted {
        user: UserId,
        sanction: SanctionId,
    },
    MessageRefused(ScreenedMessage),
    MessageMasked(ScreenedMessage),
    UserMerged {
        user: UserId,
        into: UserId,
        started_at_ms: i64,
    },
    /// Any event but a new message.
    Event {
        topic: Topic,
        conversation: ConversationId,
        seq: Seq,
        event: EventId,
        /// The event's trace. Absent if the job was rebuilt from the store.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trace: Option<Trace>,
    },
    MessageUnread {
        user: UserId,
        conversation: ConversationId,
        seq: Seq,
        event: EventId,
    },
    /// What others see of a profile has changed.
    UserUpdated {
        user: UserId,
        /// Random, to tell the changes apart.
        change: u64,
    },
}

/// A message or an edit that a router has refused or masked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScreenedMessage {
    /// Identifies the message across the sender's retries.
    pub key: String,
    pub user: UserId,
    pub conversation: ConversationId,
    /// The message's event, if it was committed.
    pub event: Option<EventId>,
    /// The rule that applied: `list:` and a name, `new_user` or `hook`.
    pub rule: String,
}

impl WebhookJob {
    /// The webhook for the end of an export, erasure or merge. A merge that has failed has none.
    pub fn of_personal_job(
        user: UserId,
        kind: PersonalJobKind,
        started_at_ms: i64,
        progress: &JobProgress,
    ) -> Option<Self> {
        Some(match kind {
            PersonalJobKind::Erasure => Self::UserErased { user, started_at_ms },
            PersonalJobKind::Export => Self::UserExported { user, started_at_ms },
            PersonalJobKind::Merge => {
                let into = progress.merge.as_ref().filter(|merge| merge.is_committed)?.into;
                Self::UserMerged { user, into, started_at_ms }
            }
        })
    }

    /// The id by which a receiver detects duplicates. It has no dot, which separates the parts of the signed text.
    pub fn id(&self) -> String {
        match self {
            Self::MessageCreated { event, .. } => format!("message_{event}"),
            Self::Event { event, .. } => format!("event_{event}"),
            Self::MessageUnread { user, event, .. } => format!("unread_{user}_{event}"),
            Self::UserFirstSeen { user } => format!("user_{user}"),
            Self::UserUpdated { user, change } => format!("updated_{user}_{change:016x}"),
            Self::UserExported { user, started_at_ms } => format!("exported_{user}_{started_at_ms}"),
            Self::UserErased { user, started_at_ms } => format!("erased_{user}_{started_at_ms}"),
            Self::DeliveryFailed { user, event, .. } => format!("failed_{user}_{event}"),
            Self::ReportFiled(report) => format!("report_{}", report.report_id),
            Self::ReportResolved(report) => format!("resolved_{}", report.report_id),
            Self::MessagesRemoved(removal) => format!("removed_{}", removal.removal_id),
            Self::SanctionImposed { sanction, .. } => format!("imposed_{sanction}"),
            Self::SanctionLifted { sanction, .. } => format!("lifted_{sanction}"),
            Self::MessageRefused(message) => format!("refused_{}", message.key),
            Self::MessageMasked(message) => format!("masked_{}", message.key),
            Self::UserMerged { user, started_at_ms, .. } => format!("merged_{user}_{started_at_ms}"),
        }
    }

    pub const fn trace(&self) -> Option<Trace> {
        match self {
            Self::MessageCreated { trace, .. } | Self::DeliveryFailed { trace, .. } | Self::Event { trace, .. } => {
                *trace
            }
            Self::UserFirstSeen { .. } | Self::UserExported { .. } | Self::UserErased { .. } => None,
            Self::ReportFiled(_) | Self::ReportResolved(_) | Self::MessagesRemoved(_) => None,
            Self::SanctionImposed { .. } | Self::SanctionLifted { .. } | Self::MessageUnread { .. } => None,
            Self::MessageRefused(_) | Self::MessageMasked(_) | Self::UserMerged { .. } | Self::UserUpdated { .. } => {
                None
            }
        }
    }

    pub fn event(&self) -> WebhookEvent {
        match self {
            Self::MessageCreated { .. } => WebhookEvent::MessageCreated,
            Self::Event { topic, .. } => WebhookEvent::from(*topic),
            Self::MessageUnread { .. } => WebhookEvent::MessageUnread,
            Self::UserFirstSeen { .. } => WebhookEvent::UserFirstSeen,
            Self::UserUpdated { .. } => WebhookEvent::UserUpdated,
            Self::UserExported { .. } => WebhookEvent::UserExported,
            Self::UserErased { .. } => WebhookEvent::UserErased,
            Self::UserMerged { .. } => WebhookEvent::UserMerged,
            Self::DeliveryFailed { .. } => WebhookEvent::DeliveryFailed,
            Self::ReportFiled(report) if matches!(report.kind, ReportKind::Held) => WebhookEvent::MessageHeld,
            Self::ReportFiled(_) => WebhookEvent::ReportCreated,
            Self::ReportResolved(_) => WebhookEvent::ReportResolved,
            Self::MessagesRemoved(_) => WebhookEvent::MessagesRemoved,
            Self::SanctionImposed { .. } => WebhookEvent::SanctionImposed,
            Self::SanctionLifted { .. } => WebhookEvent::SanctionLifted,
            Self::MessageRefused(_) => WebhookEvent::MessageRefused,
            Self::MessageMasked(_) => WebhookEvent::MessageMasked,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JobError {
    #[error("unsupported job version {0}: upgrade this process")]
    Version(u8),
    #[error("malformed job")]
    Malformed,
}

pub fn encode_job<T: Serialize>(job: &T) -> Vec<u8> {
    let mut bytes = vec![VERSION];
    rmp_serde::encode::write_named(&mut bytes, job).expect("ids and numbers always encode, and a Vec takes them");
    bytes
}

pub fn decode_job<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, JobError> {
    match bytes.split_first() {
        Some((&VERSION, rest)) => crate::msgpack::read(rest).map(|it| it.value).map_err(|_| JobError::Malformed),
        Some((&version, _)) => Err(JobError::Version(version)),
        None => Err(JobError::Malformed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TraceId;

    #[test]
    fn a_push_job_round_trips_and_malformed_bytes_are_rejected() {
        let job = PushJob {
            user: UserId::from_u128(1),
            conversation: ConversationId::from_u128(2),
            seq: Seq::new(3),
            event: EventId::from_u128(4),
            trace: TraceId::new(5).map(Trace::from),
        };
        let bytes = encode_job(&job);
        assert_eq!(decode_job(&bytes), Ok(job));
        assert_eq!(job.id(), "00000000000000000000000001:00000000000000000000000004");
        assert_eq!(decode_job::<PushJob>(&[]), Err(JobError::Malformed));
        assert_eq!(decode_job::<PushJob>(&[9, 1]), Err(JobError::Version(9)));
        for end in 1..bytes.len() {
            assert_eq!(decode_job::<PushJob>(&bytes[..end]), Err(JobError::Malformed));
        }
    }

    /// Jobs stay queued during an upgrade, so their encoding must not change.
    #[test]
    fn a_push_job_keeps_its_version_1_encoding() {
        let zero = PushJob {
            user: UserId::from_u128(0),
            conversation: ConversationId::from_u128(0),
            seq: Seq::new(3),
            event: EventId::from_u128(0),
            trace: None,
        };
        let bytes = encode_job(&zero);
        assert_eq!(&bytes[..8], b"\x01\x84\xa4user\xc4");
        assert!(bytes.windows(5).any(|it| it == b"\xa3seq\x03"));
        assert_eq!(decode_job(&bytes), Ok(zero), "one without a trace is a job too");
    }

    #[test]
    fn a_feed_topic_serializes_to_the_same_name_as_its_webhook_event() {
        for topic in Topic::ALL {
            assert_eq!(serde_json::json!(topic), serde_json::json!(WebhookEvent::from(topic)));
        }
    }

    #[test]
    fn a_webhook_job_round_trips_and_its_id_names_its_subject() {
        let (user, conversation) = (UserId::from_u128(1), ConversationId::from_u128(2));
        let (seq, event) = (Seq::new(3), EventId::from_u128(4));
        let jobs = [
            WebhookJob::MessageCreated { conversation, seq, event, trace: TraceId::new(5).map(Trace::from) },
            WebhookJob::UserFirstSeen { user },
            WebhookJob::DeliveryFailed {
                user,
                conversation,
                event,
                reason: "it took too long".to_owned(),
                trace: None,
            },
        ];
        for job in &jobs {
            assert_eq!(decode_job(&encode_job(job)).as_ref(), Ok(job));
        }
        assert_eq!(
            jobs.each_ref().map(WebhookJob::id),
            [
                "message_00000000000000000000000004",
                "user_00000000000000000000000001",
                "failed_00000000000000000000000001_00000000000000000000000004",
            ]
        );
        assert_eq!(&encode_job(&jobs[1])[..16], b"\x01\x81\xadUserFirstSeen");
    }
}
