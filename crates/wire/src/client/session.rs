//! The start, limits and end of a session.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{InstallationId, Level, Rev, SessionId, SlotCount};

use super::{EncryptionPolicy, Profile};

/// The request id that the client chooses and the reply echoes. It should be unique, but need not be.
pub type CommandId = u64;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Hello {
    /// A JWT. Required unless the handshake had an `Authorization` header, which it overrides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    pub client: ClientInfo,
    /// The `rev` that the client has synced to; omit it on first start. The reply does not depend on it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rev: Option<Rev>,
    /// Makes refreshed tokens without `sid` or `auth_time` one sign-in. Keep it on the device, and send it to the REST
    /// API too, in the header `Tertulia-Installation`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub installation: Option<InstallationId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ClientInfo {
    /// 1 to 64 bytes of any text, such as `ios`, `android`, `web` or `bot`.
    pub platform: String,
    /// 1 to 64 bytes: dotted numbers (`2.10.3`), optionally followed by `-`, `+` or a space and any text.
    pub version: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Welcome {
    /// The signed-in user.
    pub user: Profile,
    pub session_id: SessionId,
    /// The mailbox's current `rev`. If it differs from the client's, call `sync`. If not, nothing was missed outside
    /// large groups.
    pub rev: Rev,
    /// Whether the user is in a large group. Its messages do not change `rev`, so call `sync` even if `rev` is
    /// unchanged.
    pub in_large_group: bool,
    /// The server sends a WebSocket ping this often, and closes a session that is silent for twice as long.
    pub ping_interval_ms: u64,
    /// The number of slots, for `history:batch`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slots: Option<SlotCount>,
    pub limits: SessionLimits,
    /// The time until the token expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_expires_in_ms: Option<u64>,
    /// `false` if only the back end opens direct conversations; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users_open_direct: Option<bool>,
    /// `false` if only the back end creates groups; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users_create_groups: Option<bool>,
    /// The cluster's level when the session began. A server refuses fields and commands of a higher level.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<Level>,
    /// What the server accepts as attachments. Absent if it stores none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uploads: Option<UploadRules>,
    /// `false` if the cluster's policy for encryption is `never`; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users_require_encryption: Option<bool>,
    /// The policy of conversations that have none of their own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encryption: Option<EncryptionPolicy>,
    /// The fields of their profile that this user cannot change: any of `name`, `avatar_url` and `custom`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub locked_profile_fields: Vec<String>,
    /// The server's time. Run the timers of disappearing messages by it, because a device's clock can be wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now_ms: Option<i64>,
}

impl Welcome {
    /// The cluster's policy.
    pub const fn encryption_policy(&self) -> EncryptionPolicy {
        if let Some(policy) = self.encryption {
            return policy;
        }
        EncryptionPolicy::Unset
    }
}

/// What the server accepts as attachments.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct UploadRules {
    /// The largest file.
    pub max_bytes: u64,
    /// Media types, and patterns such as `image/*`.
    pub content_types: Vec<String>,
}

impl UploadRules {
    pub const fn new(max_bytes: u64, content_types: Vec<String>) -> Self {
        Self { max_bytes, content_types }
    }
}

/// Replaces the session's token with another of the same user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RenewSession {
    /// The new token.
    pub token: String,
}

/// `session:idle`: whether anybody is using this session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SetIdle {
    /// `true` while the app is hidden, or has had no input for some minutes. A session begins with `false`.
    pub idle: bool,
}

impl SetIdle {
    pub const fn new(idle: bool) -> Self {
        Self { idle }
    }
}

/// `session:receipts`: whether this session is notified of other members' watermarks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SetReceipts {
    /// `false` stops the `dm:receipt` pushes of other users. A session begins with `true`.
    pub enabled: bool,
}

impl SetReceipts {
    pub const fn new(enabled: bool) -> Self {
        Self { enabled }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Renewed {
    /// The time until the new token expires.
    pub token_expires_in_ms: u64,
}

/// The limits that a client must observe. The names include the units.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SessionLimits {
    pub frame_bytes: u64,
    pub frame_envelopes: u64,
    pub content_bytes: u64,
    pub ciphertext_bytes: u64,
    pub temp_id_bytes: u64,
    /// The maximum number of unanswered commands. Further ones get `overloaded`.
    pub commands_in_flight: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Resync {
    pub reason: ResyncReason,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ResyncReason {
    /// This session's queue was full and pushes were dropped.
    Overflow,
    /// The user has started or stopped following a room.
    Following,
    /// The owner of this user's mailbox changed, and pushes may have been missed. Treat unknown reasons like this one.
    #[serde(other)]
    OwnerChanged,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct GoAway {
    /// Reconnect after a random wait of up to this time.
    pub retry_after_ms: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Upgraded {
    /// Replaces the `level` of the `welcome`.
    pub level: Level,
}

impl Upgraded {
    pub const fn new(level: Level) -> Self {
        Self { level }
    }
}
