//! How a store's statement can fail, and what each failure says about its outcome.

use std::sync::Arc;

use deadpool_postgres::PoolError;
use tertulia_shard_map::Slot;
use tokio_postgres::error::{Severity, SqlState};

#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The lane was opened by a newer incarnation or token: this one never writes again.
    #[error("a newer writer has taken over the lane")]
    LaneFenced,
    /// These slots are not, or no longer, ours. Nothing of the batch was written.
    #[error("slots {0:?} are fenced")]
    SlotsFenced(Vec<Slot>),
    /// An event of the batch is a duplicate or its seq stale. Nothing of the batch was written.
    #[error("the batch contains a duplicate or a stale seq")]
    Duplicate,
    /// A move may not copy into these partitions: they belong to another move or attempt, are closed, or are being
    /// served.
    #[error("this move cannot copy into the partitions: {0}")]
    FillRefused(String),
    /// The reader is not the owner of the slot at this epoch.
    #[error("not the owner of the slot at this epoch")]
    NotOwner,
    /// The store belongs to another cluster, or is another store, or was made for another number of slots.
    #[error("the store was initialised for {0}; check the [stores] configuration")]
    Foreign(String),
    #[error(
        "the store has teams, and `conversations.teams` is not set: set it as before, or to \"off\" to join all teams"
    )]
    HasTeams,
    #[error("the upgrade needs a decision: {0}")]
    MissingKeys(String),
    #[error("the store has the old layout, and is not converted yet")]
    OldLayout,
    #[error("the store's address is a transaction pooler; use the direct address of Postgres")]
    TransactionPooler,
    /// No answer: a write may or may not be committed.
    #[error("the store does not answer")]
    Unavailable(#[source] Option<tokio_postgres::Error>),
    #[error("no free connection to the store")]
    Pool(#[source] PoolError),
    #[error("the migrations failed")]
    Migration(#[source] refinery_core::Error),
    #[error("a migration was interrupted, and will be tried again")]
    MigrationInterrupted(#[source] refinery_core::Error),
    /// The store refused a statement: a defect, or its disk is full.
    #[error("the store refused the statement")]
    Rejected(#[source] tokio_postgres::Error),
    #[error("unexpected data or state in the store: {0}")]
    Unreadable(&'static str),
    /// The failure of a statement that several reads shared.
    #[error(transparent)]
    Merged(Arc<Self>),
}

impl From<tokio_postgres::Error> for StoreError {
    fn from(error: tokio_postgres::Error) -> Self {
        let Some(db) = error.as_db_error() else { return Self::Unavailable(Some(error)) };
        // A fatal error ends the session with an unknown outcome: the commit may still appear after recovery.
        if matches!(db.parsed_severity(), Some(Severity::Fatal | Severity::Panic)) {
            return Self::Unavailable(Some(error));
        }
        match db.code().code() {
            "TT001" => Self::LaneFenced,
            "TT002" => Self::Duplicate,
            "TT003" => Self::SlotsFenced(
                db.detail().unwrap_or_default().split(',').filter_map(|s| s.parse().ok().map(Slot::new)).collect(),
            ),
            "TT004" => Self::FillRefused(db.message().to_owned()),
            // Shutdown, crash and recovery of Postgres, and a terminated backend: the outcome is unknown.
            code if code.starts_with("08") || code.starts_with("57P") || code == "40003" => {
                Self::Unavailable(Some(error))
            }
            _ => Self::Rejected(error),
        }
    }
}

impl From<refinery_core::Error> for StoreError {
    /// A migration gives way to a running cluster's locks, and its store can go down. Neither means that it cannot work.
    fn from(error: refinery_core::Error) -> Self {
        let causes = std::iter::successors(Some::<&dyn std::error::Error>(&error), |cause| cause.source());
        let is_passing = causes.filter_map(|cause| cause.downcast_ref::<tokio_postgres::Error>()).any(|cause| {
            // The classes are connections, deadlocks, cancelled statements and shutdowns.
            cause.code().is_none_or(|code| {
                *code == SqlState::LOCK_NOT_AVAILABLE || ["08", "40", "57"].contains(&&code.code()[..2])
            })
        });
        if is_passing { Self::MigrationInterrupted(error) } else { Self::Migration(error) }
    }
}

impl From<PoolError> for StoreError {
    fn from(error: PoolError) -> Self {
        match error {
            PoolError::Backend(error) => error.into(),
            other => Self::Pool(other),
        }
    }
}

impl StoreError {
    /// Whether Postgres has ended the statement, as it does at its timeout.
    pub fn is_cancelled(&self) -> bool {
        matches!(self, Self::Rejected(e) if e.code() == Some(&SqlState::QUERY_CANCELED))
    }

    pub(super) fn is_lock_timeout(&self) -> bool {
        matches!(self, Self::Rejected(e) if e.code() == Some(&SqlState::LOCK_NOT_AVAILABLE))
    }
}
