//! A user's list of sessions, and signing out.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::SignInId;

use super::ErrorReply;
use crate::checks::bad;

/// Lists the user's sessions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListSessions {}

impl ListSessions {
    pub const fn validate(&self) -> Result<(), ErrorReply> {
        Ok(())
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SessionList {
    /// The caller's own first, then the newest first.
    pub sessions: Vec<ListedSession>,
}

/// A sign-in that is connected, receives push notifications, or is the caller's own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ListedSession {
    /// Stays the same across connections, unlike the `session_id` of `welcome`.
    pub sign_in_id: SignInId,
    /// From `hello`, or from the push registration. Absent for a caller that only uses REST.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub platform: Option<String>,
    /// From the same source as `platform`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// When the user signed in, as the token says; if it does not, when the client connected or registered.
    pub since_ms: i64,
    /// Whether it has an open socket.
    pub connected: bool,
    /// Whether it is the caller's own.
    pub current: bool,
}

/// Refuses tokens from now on, closes their sockets and stops their notifications. Has one of the two fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SignOut {
    /// The caller's own sign-in, all others, or all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<SignOutScope>,
    /// One of the listed sessions. It may have disconnected since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sign_in_id: Option<SignInId>,
}

impl SignOut {
    pub fn validate(&self) -> Result<(), ErrorReply> {
        if self.scope.is_some() == self.sign_in_id.is_some() {
            return Err(bad("`data`: expected exactly one of `scope` and `sign_in_id`"));
        }
        Ok(())
    }
}

impl From<SignOutScope> for SignOut {
    fn from(scope: SignOutScope) -> Self {
        Self { scope: Some(scope), sign_in_id: None }
    }
}

impl From<SignInId> for SignOut {
    fn from(id: SignInId) -> Self {
        Self { scope: None, sign_in_id: Some(id) }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum SignOutScope {
    /// The caller's own sign-in.
    This,
    /// Every sign-in until now but the caller's.
    Others,
    /// Every sign-in until now.
    Everywhere,
}

/// The sign-out is durably committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignedOut {
    /// Whether the caller's own token is refused from now on.
    pub current: bool,
}
