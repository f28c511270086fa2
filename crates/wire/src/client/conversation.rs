//! Conversations and their members.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Seq, UserId};

use crate::{
    checks::check_temp_id,
    errors::ErrorReply,
    role::RoleName,
    settings::{ConversationChange, ConversationSettings, SettingsChange, check_code},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ConversationKind {
    Direct,
    Group,
    /// A group with more members than the cluster's `fanout_limit`. It has no receipts from others and no typing
    /// indicators, and its messages do not change `rev`.
    LargeGroup,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MemberRole {
    pub user_id: UserId,
    pub role: RoleName,
}

/// `conversation:create`: creates a group. The creator becomes its owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CreateConversation {
    /// A new ULID that starts with `0` to `3`, the same in every retry. If omitted, the id is derived from the user and
    /// `temp_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conversation_id: Option<ConversationId>,
    pub temp_id: String,
    /// 1 to 128 bytes.
    pub name: String,
    /// Up to 1,000 other members. Duplicates and the creator are skipped, as are users who refuse to be added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub user_ids: Vec<UserId>,
    /// The settings that it begins with, as in `conversation:update`. Omitted ones have their defaults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<SettingsChange>,
}

/// `conversation:rename`: renames a group. By default only admins may.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RenameConversation {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    /// 1 to 128 bytes.
    pub name: String,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
}

impl RenameConversation {
    pub const fn new(conversation_id: ConversationId, temp_id: String, name: String) -> Self {
        Self { conversation_id, temp_id, name, seen_seq: None }
    }
}

/// `conversation:add`, `conversation:remove`, `conversation:ban` and `conversation:unban`: change a group's members or
/// bans. By default only admins may.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct MembersChange {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    /// 1 to 1,000 users. Those for whom nothing would change are skipped.
    pub user_ids: Vec<UserId>,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
    /// Only in `conversation:ban`, for one user: also deletes their messages and reactions in this group, in the
    /// background. It does so also if they are banned already, and the reply is `no_change`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub remove_messages: bool,
}

impl MembersChange {
    pub const fn new(conversation_id: ConversationId, temp_id: String, user_ids: Vec<UserId>) -> Self {
        Self { conversation_id, temp_id, user_ids, seen_seq: None, remove_messages: false }
    }
}

/// `conversation:role`: sets a member's role. Only an owner may.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RoleChange {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    pub user_id: UserId,
    pub role: RoleName,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
}

impl RoleChange {
    pub const fn new(conversation_id: ConversationId, temp_id: String, user_id: UserId, role: RoleName) -> Self {
        Self { conversation_id, temp_id, user_id, role, seen_seq: None }
    }
}

/// `conversation:leave`: leaves a group. If the last owner leaves, the longest-standing admin becomes the owner, or
/// else the longest-standing member, but never a guest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct LeaveConversation {
    pub conversation_id: ConversationId,
    pub temp_id: String,
}

/// `conversation:get`: returns one conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ConversationQuery {
    pub conversation_id: ConversationId,
}

/// A conversation as one of its members sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ConversationInfo {
    pub conversation_id: ConversationId,
    pub kind: ConversationKind,
    /// The other user of a direct conversation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peer_id: Option<UserId>,
    /// The group's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    pub created_by: UserId,
    pub created_at_ms: i64,
    /// The number of members.
    pub members: u64,
    /// The user's own role.
    pub role: RoleName,
    /// The `seq` of the newest event.
    pub last_seq: Seq,
    /// All settings. Absent until they are first changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<ConversationSettings>,
}

/// `conversation:members` and `conversation:bans`: list the members or the bans, ordered by user id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct MembersQuery {
    pub conversation_id: ConversationId,
    /// Return only user ids above this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<UserId>,
    /// 1 to 500; the default is 100.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limit: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MemberPage {
    pub conversation_id: ConversationId,
    pub members: Vec<Member>,
    pub has_more: bool,
}

/// A member and their watermarks. Others' watermarks are 0 in a large group, and between users with a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Member {
    pub user_id: UserId,
    pub role: RoleName,
    /// The event with which this member joined.
    pub joined_seq: Seq,
    /// A watermark. It can lag behind `dm:receipt`: keep the maximum. Other members' are 0 in a large group and across
    /// a block.
    pub delivered_seq: Seq,
    /// A watermark, with the same rules as `delivered_seq`.
    pub read_seq: Seq,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct BanPage {
    pub bans: Vec<Ban>,
    pub has_more: bool,
}

impl BanPage {
    pub const fn new(bans: Vec<Ban>, has_more: bool) -> Self {
        Self { bans, has_more }
    }
}

/// A user who can neither join a group nor be added to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Ban {
    pub user_id: UserId,
    /// An id of 26 zeros means the app.
    pub created_by: UserId,
    pub created_at_ms: i64,
    /// Whether only the back end can lift it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub locked: bool,
}

impl Ban {
    pub const fn new(user_id: UserId, created_by: UserId, created_at_ms: i64) -> Self {
        Self { user_id, created_by, created_at_ms, locked: false }
    }
}

/// `conversation:update`: changes a conversation's name, settings, pins or invitations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct UpdateConversation {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    pub change: ConversationChange,
    /// As in `dm:send`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_seq: Option<Seq>,
}

impl UpdateConversation {
    pub const fn new(conversation_id: ConversationId, temp_id: String, change: ConversationChange) -> Self {
        Self { conversation_id, temp_id, change, seen_seq: None }
    }

    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        self.change.validate()
    }
}

/// `conversation:join`: joins an open group, or any group with an invitation's code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct JoinConversation {
    pub conversation_id: ConversationId,
    pub temp_id: String,
    /// The code of an invitation. An app's invitation link carries the group's id and this code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
}

impl JoinConversation {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        check_temp_id(&self.temp_id)?;
        self.code.iter().try_for_each(|code| check_code("code", code))
    }
}
