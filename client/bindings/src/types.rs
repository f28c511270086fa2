//! Plain values: what apps in other languages see.

mod conversation;
mod event;
mod message;
mod settings;
mod thread;

use std::io::ErrorKind;

use tertulia_client::{ClientError, EncryptionError};

pub use conversation::{Conversation, FailedCommand, Member, MemberRole, Profile, SearchHit, WhoAddsMe};
pub use event::{ChangeEvent, ConnectionState};
pub use message::{Attachment, Message, MessageDraft, MessageKind, MessageStatus, ReactionCount};
pub use settings::{ConversationChange, ConversationSettings, Invitation, Kept, KeptChange, PinnedMessage};
pub use thread::{Replies, ThreadSummary};

/// How a client is opened.
#[derive(Clone, uniffi::Record)]
pub struct ClientOptions {
    /// The path of the user's database; made where there is none.
    pub database: String,
    pub user_id: String,
    /// `wss://HOST/v1/ws`, one or more.
    pub routers: Vec<String>,
    /// `ios`, `android`, …
    pub platform: String,
    /// Of the app: numbers with dots between them.
    pub version: String,
    /// 32 bytes from the device's safe (Keychain, Keystore), the same ones each time: what keys are encrypted with on this device. Without them, they are
    /// made and kept in a file beside the database, and a copy of both is a copy of the device.
    #[uniffi(default = None)]
    pub pickle_key: Option<Vec<u8>>,
    /// What the user's other devices and those of others see this one as.
    #[uniffi(default = None)]
    pub device_name: Option<String>,
    /// Certificates in PEM, of the authorities that vouch for routers of `wss://`: these and no others. Without them, it is those that browsers trust.
    #[uniffi(default = None)]
    pub trusted_pem: Option<String>,
    /// Texts are encrypted in every conversation, also before anything encrypted was seen there.
    #[uniffi(default = false)]
    pub always_encrypt: bool,
}

#[derive(Debug, thiserror::Error, uniffi::Error)]
pub enum TertuliaError {
    /// The server would refuse it, or has.
    #[error("{code}: {reason}")]
    Refused { code: String, reason: String },
    /// Only the server knows, and there is no connection.
    #[error("not connected")]
    Offline,
    #[error("too much waits to be sent")]
    OutboxFull,
    /// No such message or conversation on this device; or an id, a key or a certificate that is none.
    #[error("{reason}")]
    NotHere { reason: String },
    /// The database cannot be read or written.
    #[error("the database: {reason}")]
    Storage { reason: String },
    #[error("the client is closed")]
    Closed,
    /// What the keys in the database are encrypted with is lost, or is not what was given: `forget_keys` is the way on.
    #[error("the keys on this device cannot be opened")]
    KeysLost,
}

impl From<ClientError> for TertuliaError {
    fn from(error: ClientError) -> Self {
        match error {
            ClientError::Refused(error) => {
                Self::Refused { code: error.code.as_str().to_owned(), reason: error.message }
            }
            ClientError::Offline => Self::Offline,
            ClientError::OutboxFull => Self::OutboxFull,
            ClientError::NotHere(reason) => Self::NotHere { reason: reason.to_owned() },
            ClientError::Closed => Self::Closed,
            ClientError::Tls(error) => Self::NotHere { reason: format!("the certificates to be trusted: {error}") },
            ClientError::Encryption(EncryptionError::WrongKey) => Self::KeysLost,
            ClientError::KeyFile(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::UnexpectedEof) => {
                Self::KeysLost
            }
            other => Self::Storage { reason: explain(&other) },
        }
    }
}

fn explain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(error) = source {
        text = format!("{text}: {error}");
        source = error.source();
    }
    text
}
