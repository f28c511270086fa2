//! The exported records, enums and errors.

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

/// The options of `open`.
#[derive(Clone, uniffi::Record)]
pub struct ClientOptions {
    /// The path of the user's database file.
    pub database: String,
    /// The user's id, as the token has it.
    pub user_id: String,
    /// One or more URLs: `wss://HOST/v1/ws`. Each connection attempt uses the next one.
    pub routers: Vec<String>,
    /// `ios`, `android`, `bot`, …
    pub platform: String,
    /// The app's version, such as `2.10.3`.
    pub version: String,
    /// 32 bytes from the Keychain or Keystore, the same at each start. They encrypt this device's keys. By default they
    /// are generated and stored in a file next to the database, so a copy of both files clones the device.
    #[uniffi(default = None)]
    pub pickle_key: Option<Vec<u8>>,
    /// The name shown in device lists, also to other users.
    #[uniffi(default = None)]
    pub device_name: Option<String>,
    /// The only certificate authorities to trust for `wss://`, in PEM. By default, those that browsers trust.
    #[uniffi(default = None)]
    pub trusted_pem: Option<String>,
    /// Encrypts text in every conversation, from the first message on.
    #[uniffi(default = false)]
    pub always_encrypt: bool,
}

/// The error of every call that can fail. In Kotlin: `TertuliaException`.
#[derive(Debug, thiserror::Error, uniffi::Error)]
pub enum TertuliaError {
    /// The server has rejected the command, or would. `code` is an error code of the protocol, or `tampered` for a download.
    #[error("{code}: {reason}")]
    Refused { code: String, reason: String },
    /// The call needs the server, and there is no connection or no answer in time.
    #[error("not connected")]
    Offline,
    /// The outbox is full. Nothing was stored.
    #[error("the outbox is full: retry after pending messages are sent")]
    OutboxFull,
    /// The message or conversation is not on this device, or an id, key, address or certificate is malformed.
    #[error("{reason}")]
    NotHere { reason: String },
    /// The database cannot be read or written.
    #[error("database error: {reason}")]
    Storage { reason: String },
    /// The client was closed.
    #[error("the client is closed")]
    Closed,
    /// The `pickle_key` or its file is missing or wrong. See `forget_keys`.
    #[error("the keys on this device cannot be decrypted")]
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
            ClientError::Tampered(error) => Self::Refused { code: "tampered".to_owned(), reason: error.to_string() },
            ClientError::Tls(error) => Self::NotHere { reason: format!("invalid trusted certificates: {error}") },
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
