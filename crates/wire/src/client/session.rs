//! The start, limits and end of a session.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{Level, Rev, SessionId, SlotCount};

use super::Profile;

/// The request id that the client chooses and the reply echoes. It should be unique, but need not be.
pub type CommandId = u64;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Hello {
    /// A JWT. It may be omitted if the handshake had `Authorization: Bearer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    pub client: ClientInfo,
    /// The last `rev` the client has synced to; absent on a first start.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rev: Option<Rev>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ClientInfo {
    /// `ios`, `android`, `web`, `bot`, …: free text.
    pub platform: String,
    pub version: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Welcome {
    pub user: Profile,
    pub session_id: SessionId,
    /// The mailbox's current `rev`. If it equals the client's, nothing was missed, except in large groups.
    pub rev: Rev,
    /// Whether the user is in a large group. Its messages do not change `rev`, so call `sync` even if `rev` is
    /// unchanged.
    pub in_large_group: bool,
    /// The server pings at this interval and closes a session that is silent for twice as long.
    pub ping_interval_ms: u64,
    /// The number of slots, for grouping conversations with [`SlotCount::of_conversation`]: see
    /// [`HistoryBatch`](super::HistoryBatch).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slots: Option<SlotCount>,
    pub limits: SessionLimits,
    /// The time until the token expires. A server without [`RenewSession`] omits it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_expires_in_ms: Option<u64>,
    /// `false` if only the back end opens direct conversations; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users_open_direct: Option<bool>,
    /// `false` if only the back end creates groups; otherwise absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub users_create_groups: Option<bool>,
    /// The cluster's level, which says what commands and fields it accepts. Servers up to 0.2.0 omit it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<Level>,
}

/// Replaces the session's token with another of the same user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RenewSession {
    pub token: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Renewed {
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
    /// The owner of this user's mailbox changed, and pushes may have been missed. Treat unknown reasons like this one.
    #[serde(other)]
    OwnerChanged,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct GoAway {
    pub retry_after_ms: u64,
}
