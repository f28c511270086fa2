//! The errors that an app can receive.

use tertulia_client_encryption::{EncryptionError, NotTheSame, RecoveryKeyError, Tampered};
use tertulia_client_store::{EnqueueError, StoreError};
use tertulia_wire::client::ErrorReply;

use crate::{changes::Closed, encryption::RestError, location::LocationNotErased};

#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error("database error")]
    Store(#[from] StoreError),
    /// The server refused the request, or would refuse it.
    #[error("{}: {}", .0.code.as_str(), .0.message)]
    Refused(ErrorReply),
    #[error("the outbox is full: retry after pending messages are sent")]
    OutboxFull,
    /// The request needs the server, and there is no connection.
    #[error("not connected")]
    Offline,
    /// The message or conversation is not on this device, or the operation does not apply to it.
    #[error("{0}")]
    NotHere(&'static str),
    #[error("keys")]
    Encryption(#[source] EncryptionError),
    #[error(transparent)]
    RecoveryKey(#[from] RecoveryKeyError),
    #[error(transparent)]
    NotTheSame(#[from] NotTheSame),
    #[error(transparent)]
    Tampered(#[from] Tampered),
    #[error(transparent)]
    LocationNotErased(#[from] LocationNotErased),
    #[error("HTTP request failed")]
    Http(#[from] reqwest::Error),
    #[error("cannot access the key file")]
    KeyFile(#[source] std::io::Error),
    #[error("TLS")]
    Tls(#[from] rustls::Error),
    #[error("a thread could not be started")]
    Thread(#[from] std::io::Error),
    #[error("the client is closed")]
    Closed,
}

impl From<EnqueueError> for ClientError {
    fn from(error: EnqueueError) -> Self {
        match error {
            EnqueueError::Invalid(error) => Self::Refused(error),
            EnqueueError::NotAnEvent(_) => Self::NotHere("the command does not create an event"),
            EnqueueError::Full => Self::OutboxFull,
            EnqueueError::Store(error) => Self::Store(error),
        }
    }
}

impl From<EncryptionError> for ClientError {
    fn from(error: EncryptionError) -> Self {
        match error {
            error if error.is_erased() => {
                Self::NotHere("this device's keys are erased: open the client again for new ones")
            }
            error => Self::Encryption(error),
        }
    }
}

impl From<RestError> for ClientError {
    fn from(error: RestError) -> Self {
        match error {
            RestError::NoAnswer(_) => Self::Offline,
            RestError::Refused(error) => Self::Refused(error),
        }
    }
}

impl From<Closed> for ClientError {
    fn from(_: Closed) -> Self {
        Self::Closed
    }
}
