//! The events that notify the app of changes.

use tertulia_client::{ClientEvent, Connection};

/// The state of the connection. In a `Stopped` state, only `foreground` or `background` tries again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, uniffi::Enum)]
pub enum ConnectionState {
    Offline,
    Connecting,
    Online,
    /// The cluster requires a newer version of the app.
    StoppedOutdated,
    /// The user is disabled.
    StoppedDisabled,
    /// The token belongs to another user.
    StoppedWrongUser,
    /// Another device or the back end has signed this device out.
    StoppedSignedOut,
}

impl From<Connection> for ConnectionState {
    fn from(connection: Connection) -> Self {
        use tertulia_client::StopReason;
        match connection {
            Connection::Offline => Self::Offline,
            Connection::Connecting => Self::Connecting,
            Connection::Online => Self::Online,
            Connection::Stopped(StopReason::Outdated) => Self::StoppedOutdated,
            Connection::Stopped(StopReason::Disabled) => Self::StoppedDisabled,
            Connection::Stopped(StopReason::WrongUser) => Self::StoppedWrongUser,
            Connection::Stopped(StopReason::SignedOut) => Self::StoppedSignedOut,
        }
    }
}

/// Reports what has changed. Read the new state from the client.
#[derive(Debug, Clone, uniffi::Enum)]
pub enum ChangeEvent {
    /// The list has changed: its order, a name or an unread count.
    ConversationList,
    /// Messages or `streams` of this conversation have changed, or it was deleted.
    Conversation { conversation_id: String },
    /// The connection state has changed.
    Connection { state: ConnectionState },
    /// A user started or stopped typing. Hide the indicator after `expires_ms`.
    Typing { conversation_id: String, user_id: String, is_typing: bool, expires_ms: u64 },
    /// A watched user went online or offline.
    Presence { user_id: String, online: bool, last_seen_ms: Option<i64> },
    /// Another device changed the user's profile.
    OwnProfile { name: Option<String>, avatar_url: Option<String> },
    /// Another device blocked or unblocked a user.
    Block { user_id: String, blocked: bool },
    /// `background` has finished. `settled` is false if it ran out of time.
    Flushed { settled: bool },
    /// A user's devices have changed, or one was refused.
    Devices { user_id: String },
    /// A verified user's safety number has changed.
    Unverified { user_id: String },
    /// This device was removed from the user's devices. It encrypts and decrypts nothing new.
    DeviceRemoved,
    /// Another device started a new key backup. Call `restore_backup` with its recovery key to use it.
    BackupReplaced,
    /// The backup is full. New keys exist only on this device.
    BackupFull,
    /// The user has created a group or added members, and these users were not added. They may be members already.
    /// Otherwise they need an invitation.
    LeftOut { conversation_id: String, user_ids: Vec<String> },
    /// The disk is full or failing. The client retries.
    StorageFailed { reason: String },
    /// The subscriber fell behind and events were dropped. Reload everything on screen.
    Missed,
}

impl From<ClientEvent> for ChangeEvent {
    fn from(event: ClientEvent) -> Self {
        match event {
            ClientEvent::List => Self::ConversationList,
            ClientEvent::Conversation(id) => Self::Conversation { conversation_id: id.to_string() },
            ClientEvent::Connection(connection) => Self::Connection { state: connection.into() },
            ClientEvent::Typing { conversation, user, is_typing, expires_ms } => {
                Self::Typing { conversation_id: conversation.to_string(), user_id: user.text(), is_typing, expires_ms }
            }
            ClientEvent::Presence(it) => {
                Self::Presence { user_id: it.user_id.text(), online: it.online, last_seen_ms: it.last_seen_ms }
            }
            ClientEvent::OwnProfile(it) => Self::OwnProfile { name: it.name, avatar_url: it.avatar_url },
            ClientEvent::Block(it) => Self::Block { user_id: it.user_id.text(), blocked: it.blocked },
            ClientEvent::Flushed { settled } => Self::Flushed { settled },
            ClientEvent::Devices(user) => Self::Devices { user_id: user.text() },
            ClientEvent::Unverified(user) => Self::Unverified { user_id: user.text() },
            ClientEvent::DeviceRemoved => Self::DeviceRemoved,
            ClientEvent::BackupReplaced => Self::BackupReplaced,
            ClientEvent::BackupFull => Self::BackupFull,
            ClientEvent::StorageFailed { reason } => Self::StorageFailed { reason },
            ClientEvent::LeftOut { conversation, users } => Self::LeftOut {
                conversation_id: conversation.to_string(),
                user_ids: users.iter().map(|it| it.text()).collect(),
            },
            ClientEvent::Missed => Self::Missed,
        }
    }
}
