//! The client's local database of conversations, messages and unsent commands: one SQLite file per user.
//!
//! An app reads everything that it shows from here; the network only fills the database. [`Store::commit`] applies the
//! engine's changes atomically, and the other writing methods are the user's actions. All are synchronous and short.
//!
//! Invariants:
//! - A conversation has every event from `first_seq` to `held_seq`, with all changes up to `held_seq` applied. The
//!   user's own events that were acknowledged above a gap are stored too, but do not count as held.
//! - One transaction puts a user's message in `messages` and `outbox` before anything is sent. The transaction that
//!   makes it an event removes it from `outbox`.
//!
//! Not here: encryption keys and sessions (`client/encryption` has its own tables in the same file), and encryption of
//! the file, which is left to the device.

mod apply;
mod badge;
mod commit;
mod disappear;
mod files;
mod kept;
mod late_readers;
mod load;
mod membership;
mod message;
mod outbox;
mod policy;
mod push;
mod query;
mod reading;
mod removal;
mod schema;
mod search;
mod sql;
#[cfg(test)]
mod tests;
mod unread;
mod unreadable;

use std::{path::Path, time::Duration};

use rusqlite::{Connection, OpenFlags};
use tertulia_shard_map::UserId;

pub use commit::Touched;
pub use disappear::StoredClock;
pub use files::{NewFile, NewThumbnail, OUTBOX_FILE_BYTES_MAX, QueuedFile, Uploaded, Uploading};
pub use membership::{membership, merge_targets};
pub use message::{Content, DecryptState, Message, MessageId, MessageStatus};
pub use outbox::{Draft, EnqueueError, FailedCommand, OUTBOX_MAX, is_encrypted_file, keep_sealed, remember_encrypted};
pub use policy::TurningOn;
pub use push::{PushChange, PushStatus};
pub use query::{ConversationSummary, PAGE_MAX};
pub use reading::{MissingKeys, Shown};
pub use search::Hit;
pub use sql::Id;
pub use tertulia_wire::ENCRYPTED_FILE_TYPE;
pub use unreadable::{HeldMark, QueuedReport, ranges_over};

/// How long a statement waits for another process's, or another connection's, lock.
const BUSY_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    #[error("database error")]
    Sqlite(#[from] rusqlite::Error),
    #[error("the database has version {found}, but this library supports up to {known}: update the app")]
    TooNew { found: i64, known: i64 },
    #[error("the database belongs to another user: {found}")]
    OtherUser { found: UserId },
    /// The server has a different event at the `seq` of a stored one, so it was restored to an earlier state.
    #[error("the server has lost events that are stored on this device")]
    Contradicted,
    /// The database has a value that this library never writes.
    #[error("invalid data in the database: {what}")]
    Unreadable { what: String },
}

impl StoreError {
    pub(crate) fn unreadable(what: impl std::fmt::Display) -> Self {
        Self::Unreadable { what: what.to_string() }
    }
}

/// A connection that writes. One per file.
#[derive(Debug)]
pub struct Store {
    connection: Connection,
    user: UserId,
}

/// A read-only connection, which can be used alongside the writer. Each query sees the latest commit.
#[derive(Debug)]
pub struct Reader {
    connection: Connection,
    user: UserId,
}

impl Store {
    /// Opens or creates the file, and migrates its tables.
    ///
    /// # Errors
    /// If it cannot be read or written, has a newer version, or belongs to another user.
    pub fn open(path: &Path, user: UserId) -> Result<Self, StoreError> {
        Self::with(Connection::open(path)?, user)
    }

    /// Opens a temporary store in memory.
    ///
    /// # Errors
    /// If memory runs out.
    pub fn in_memory(user: UserId) -> Result<Self, StoreError> {
        Self::with(Connection::open_in_memory()?, user)
    }

    fn with(mut connection: Connection, user: UserId) -> Result<Self, StoreError> {
        schema::prepare(&connection)?;
        schema::migrate(&mut connection, user)?;
        schema::recall_external_ids(&connection)?;
        Ok(Self { connection, user })
    }

    pub const fn user(&self) -> UserId {
        self.user
    }

    /// The raw connection, for other crates that keep their tables in the same file.
    pub const fn connection(&mut self) -> &mut Connection {
        &mut self.connection
    }

    /// Runs queries on this connection.
    pub const fn reads(&self) -> Reads<'_> {
        Reads { connection: &self.connection, user: self.user }
    }
}

impl Reader {
    /// Opens an existing file for reading.
    ///
    /// # Errors
    /// If it is missing or unreadable.
    pub fn open(path: &Path, user: UserId) -> Result<Self, StoreError> {
        let connection =
            Connection::open_with_flags(path, OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX)?;
        schema::configure(&connection)?;
        Ok(Self { connection, user })
    }

    pub const fn reads(&self) -> Reads<'_> {
        Reads { connection: &self.connection, user: self.user }
    }

    /// Runs queries that all see the same commit. Most reads have several statements: a page without a snapshot would
    /// lack a message that is acknowledged between the one for sent messages and the one for unsent ones.
    ///
    /// # Errors
    /// If `read` or the database fails.
    pub fn snapshot<T>(&self, read: impl FnOnce(Reads<'_>) -> Result<T, StoreError>) -> Result<T, StoreError> {
        let _until_dropped = self.connection.unchecked_transaction()?;
        read(self.reads())
    }
}

/// The store's queries.
#[derive(Debug, Clone, Copy)]
pub struct Reads<'a> {
    connection: &'a Connection,
    user: UserId,
}
