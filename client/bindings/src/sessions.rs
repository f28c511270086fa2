//! The user's sessions, and signing out. Each call waits for the server.

use tertulia_client::protocol::{ListedSession, SignOut, SignOutScope};

use crate::{
    TertuliaClient,
    client::{Fallible, id},
};

/// One of the user's sign-ins: it is connected, receives push notifications, or is this client's.
#[derive(Debug, Clone, uniffi::Record)]
pub struct Session {
    pub sign_in_id: String,
    pub platform: Option<String>,
    pub version: Option<String>,
    /// When the user signed in.
    pub since_ms: i64,
    pub connected: bool,
    /// This client's own session.
    pub current: bool,
}

impl From<ListedSession> for Session {
    fn from(ListedSession { sign_in_id, platform, version, since_ms, connected, current }: ListedSession) -> Self {
        Self { sign_in_id: sign_in_id.to_string(), platform, version, since_ms, connected, current }
    }
}

impl TertuliaClient {
    fn end_sessions(&self, which: impl Into<SignOut>) -> Fallible<()> {
        self.0.sign_out(which)?;
        Ok(())
    }
}

#[uniffi::export]
impl TertuliaClient {
    // --- Sessions ---

    /// Lists the user's sessions, this one first. Needs a connection.
    pub fn sessions(&self) -> Fallible<Vec<Session>> {
        Ok(self.0.sessions()?.into_iter().map(Session::from).collect())
    }

    /// Signs out this device and goes offline. The database stays. Needs a connection.
    pub fn sign_out(&self) -> Fallible<()> {
        self.end_sessions(SignOutScope::This)
    }

    /// Signs out one of the listed sessions. Needs a connection.
    pub fn sign_out_session(&self, sign_in_id: String) -> Fallible<()> {
        self.end_sessions(SignOut { scope: None, sign_in_id: Some(id(&sign_in_id)?) })
    }

    /// Signs out all of the user's other devices, listed or not. Needs a connection.
    pub fn sign_out_others(&self) -> Fallible<()> {
        self.end_sessions(SignOutScope::Others)
    }

    /// Signs out all of the user's devices and goes offline. Needs a connection.
    pub fn sign_out_everywhere(&self) -> Fallible<()> {
        self.end_sessions(SignOutScope::Everywhere)
    }
}
