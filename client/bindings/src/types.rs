//! The exported records, enums and errors.

mod conversation;
mod event;
mod message;
mod settings;
mod thread;

use std::io::ErrorKind;

use tertulia_client::{ClientError, EncryptionError, RecoveryKeyError};

pub use conversation::{Conversation, FailedCommand, Member, MemberRole, Profile, SearchHit, WhoAddsMe};
pub use event::{ChangeEvent, ConnectionState};
pub use message::{Attachment, Message, MessageDraft, MessageKind, MessageStatus, ReactionCount};
pub use settings::{ConversationChange, ConversationSettings, Invitation, Kept, KeptChange, Notify, PinnedMessage};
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
    /// The call was rejected. `code` is an error code of the protocol, or `tampered` for a download, `mismatch` for a
    /// safety number, `location_not_erased` for a damaged video, `wrong_recovery_key` or `unreadable_backup`. `internal`
    /// is also a failure of the client itself.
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
    /// The database or the key file cannot be read or written.
    #[error("database error: {reason}")]
    Storage { reason: String },
    /// The client was closed.
    #[error("the client is closed")]
    Closed,
    /// The `pickle_key` or its file is missing or wrong. See `forget_keys`.
    #[error("the keys on this device cannot be decrypted")]
    KeysLost,
}

impl TertuliaError {
    fn refused(code: &str, error: &dyn std::error::Error) -> Self {
        Self::Refused { code: code.to_owned(), reason: explain(error) }
    }
}

/// Has no catch-all arm, so that a new error fails to compile until it has its place. The variants of `TertuliaError`
/// are fixed, because apps match them exhaustively: a new kind of error is a new code.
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
            ClientError::Tampered(_) => Self::refused("tampered", &error),
            ClientError::LocationNotErased(_) => Self::refused("location_not_erased", &error),
            ClientError::NotTheSame(_) => Self::refused("mismatch", &error),
            ClientError::RecoveryKey(RecoveryKeyError::NotOne | RecoveryKeyError::OfAnother) => {
                Self::refused("wrong_recovery_key", &error)
            }
            ClientError::RecoveryKey(RecoveryKeyError::Unreadable) => Self::refused("unreadable_backup", &error),
            // The HTTP client or the thread could not be set up. A request that fails is `Offline`.
            ClientError::Http(_) | ClientError::Thread(_) => Self::refused("internal", &error),
            ClientError::Tls(error) => Self::NotHere { reason: format!("invalid trusted certificates: {error}") },
            ClientError::Encryption(EncryptionError::WrongKey) => Self::KeysLost,
            ClientError::KeyFile(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::UnexpectedEof) => {
                Self::KeysLost
            }
            ClientError::Store(_)
            | ClientError::KeyFile(_)
            | ClientError::Encryption(
                EncryptionError::Sqlite(_)
                | EncryptionError::Store(_)
                | EncryptionError::TooNew { .. }
                | EncryptionError::Unreadable(_),
            ) => Self::Storage { reason: explain(&error) },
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
