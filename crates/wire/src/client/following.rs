//! The commands by which a user follows a room.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::ConversationId;

use super::ErrorReply;
use crate::checks::bad;

/// Gives the user a row, unread counts and notifications for a room. It changes nothing for a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FollowRoom {
    pub conversation_id: ConversationId,
}

impl FollowRoom {
    pub const fn new(conversation_id: ConversationId) -> Self {
        Self { conversation_id }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_group(self.conversation_id)
    }
}

/// Stops following a room. It succeeds also if the user does not follow it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct UnfollowRoom {
    pub conversation_id: ConversationId,
}

impl UnfollowRoom {
    pub const fn new(conversation_id: ConversationId) -> Self {
        Self { conversation_id }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_group(self.conversation_id)
    }
}

/// The change is stored. The user's sessions get `resync` when their row has changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RoomFollowing {
    pub conversation_id: ConversationId,
}

impl RoomFollowing {
    pub const fn new(conversation_id: ConversationId) -> Self {
        Self { conversation_id }
    }
}

fn check_group(id: ConversationId) -> Result<(), ErrorReply> {
    if id.is_direct() { Err(bad("`data.conversation_id`: expected a room, got a direct conversation")) } else { Ok(()) }
}
