//! End-to-end encryption on a device.
//!
//! It uses Olm between devices and Megolm in conversations, both from vodozemac. All operations are synchronous and use
//! this crate's tables in the client's SQLite file. A driver does the networking: [`Encryption::needs`] and similar
//! methods say what to request, and the driver passes in the responses.
//!
//! Invariants:
//! - Only the device's identity is kept in memory. Each operation reads its state and writes the new state with its
//!   output in one transaction. A ratchet's advance is on disk before its output is sent, and a failed transaction does
//!   not advance it.
//! - A device is trusted on first use. If its keys change, it is rejected from then on.
//! - Decrypted content is accepted only if it names the event that carried it: sender, device, conversation, `temp_id`
//!   and, for an edit, the message. So a server can neither forge nor move an event.
//! - Each index of a session belongs to one event.
//! - A session is shared with those who may read the conversation when its messages are encrypted, from that point on.
//!   A later request gets no more than that.
//! - A message is encrypted only once the server has its session for every reader ([`Encryption::share`]).
//! - A device whose removal is signed never gets a key again, whatever the server lists.
//! - A device is verified only through compared numbers and signatures, never through what the server says.
//!
//! Not here: networking, tokens, the clock, and making thumbnails.

mod account;
mod additions;
mod backup;
mod body;
mod decrypt;
mod devices;
mod disclose;
mod exchange;
mod file_cipher;
mod files;
mod inbound;
mod missing;
mod olm;
mod outbound;
mod pairs;
mod pickle;
mod queue;
mod receive;
mod recipients;
mod recovery;
mod removals;
mod rollback;
mod safety;
mod schema;
mod sign;
mod sql;
mod statement_sync;
mod statements;
#[cfg(test)]
mod tests;
mod trust;
mod unreadable;

use tertulia_client_store::StoreError;
use tertulia_shard_map::{KeyDeviceId, UserId};

pub use additions::Authorship;
pub use backup::{BackupHeader, EntryKey, NewBackup, RecoveryKey, RecoveryKeyError};
pub use body::ALGORITHM;
pub use decrypt::DECRYPT_BATCH;
pub use devices::{Changes, DeviceState, KnownDevice, SMALL_MEMBERS_MAX};
pub use exchange::{
    BackupEntry, ClaimedKey, DeviceIds, DeviceKeys, DeviceMessage, DeviceUpload, SendResult, SendStatus, SignedKey,
    WaitingMessage,
};
pub use file_cipher::{FilePart, NewFile, NewThumbnail, Tampered, decrypt_file, encrypt_file};
pub use missing::Request;
pub use outbound::SealError;
pub use pickle::PickleKey;
pub use receive::Received;
pub use recipients::Recipients;
pub use recovery::RecoveryDevice;
pub use removals::Removal;
pub use safety::{NotTheSame, SafetyNumber, Verification};

#[derive(Debug, thiserror::Error)]
pub enum EncryptionError {
    #[error("database error")]
    Sqlite(#[from] rusqlite::Error),
    #[error("local store error")]
    Store(#[from] StoreError),
    #[error("the keys have version {found}, but this library supports up to {known}: update the app")]
    TooNew { found: i64, known: i64 },
    /// The stored keys were encrypted with a different key than the one that the app supplied.
    #[error("the keys on this device cannot be decrypted with this key")]
    WrongKey,
    /// The database has a value that this library never writes.
    #[error("invalid data in the database: {0}")]
    Unreadable(&'static str),
}

impl EncryptionError {
    /// The error of an operation that needs this device's keys after [`Encryption::erase`]. It is a constant, because a
    /// new variant would break apps that match exhaustively.
    pub const ERASED: Self = Self::Unreadable(Self::NO_KEYS);
    const NO_KEYS: &str = "this device's keys are erased";

    pub fn is_erased(&self) -> bool {
        matches!(self, Self::Unreadable(Self::NO_KEYS))
    }
}

/// A device of a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DeviceAddress {
    pub user: UserId,
    pub device: KeyDeviceId,
}

/// A request to the server that must come before an operation can continue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Need {
    /// Fetch these users' devices, and pass the response to [`Encryption::store_device_lists`].
    Devices(Vec<UserId>),
    /// Claim a key from each of these devices, and pass the response to [`Encryption::begin_sessions`].
    Keys(Vec<DeviceAddress>),
    Nothing,
}

/// A handle to this device's encryption. It is cheap, and holds no state that a failed transaction could leave stale.
#[derive(Debug, Clone)]
pub struct Encryption {
    address: DeviceAddress,
    key: PickleKey,
}

impl Encryption {
    pub const fn user(&self) -> UserId {
        self.address.user
    }

    pub const fn device(&self) -> KeyDeviceId {
        self.address.device
    }

    pub const fn address(&self) -> DeviceAddress {
        self.address
    }
}
