//! The names under which webhooks and the feed give a conversation's events to the app's back end.

use serde::{Deserialize, Serialize};

use crate::{EventKind, EventRecord, decode_group};

/// What an event means to the app's back end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum Topic {
    #[serde(rename = "message.created")]
    MessageCreated,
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
}

impl Topic {
    pub const ALL: [Self; 10] = [
        Self::MessageCreated,
        Self::MessageEdited,
        Self::MessageDeleted,
        Self::ReactionChanged,
        Self::ConversationCreated,
        Self::ConversationUpdated,
        Self::ConversationDeleted,
        Self::MemberJoined,
        Self::MemberLeft,
        Self::MemberRoleChanged,
    ];

    /// `None` for a kind from a later release, and for a shadowed event that was not [revealed](EventRecord::reveal).
    pub fn of(record: &EventRecord) -> Option<Self> {
        Self::of_stored(record.kind, &record.body)
    }

    /// As [`Topic::of`]. Only the body of a [`EventKind::Left`] is read.
    pub fn of_stored(kind: EventKind, body: &[u8]) -> Option<Self> {
        Some(match kind {
            EventKind::Message => Self::MessageCreated,
            EventKind::Edit => Self::MessageEdited,
            EventKind::Delete => Self::MessageDeleted,
            EventKind::Reaction => Self::ReactionChanged,
            EventKind::Created => Self::ConversationCreated,
            EventKind::Renamed | EventKind::Updated => Self::ConversationUpdated,
            EventKind::Joined => Self::MemberJoined,
            EventKind::Left if decode_group(body).is_ok_and(|body| body.deleted) => Self::ConversationDeleted,
            EventKind::Left => Self::MemberLeft,
            EventKind::RoleChanged => Self::MemberRoleChanged,
            EventKind::Later(_) => return None,
        })
    }
}
