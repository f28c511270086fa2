//! Remembers how statements have just failed: for checks, which only take samples, and to keep repeats out of the log.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use tertulia_runtime::telemetry::{Recurring, Trouble};
use tokio_postgres::error::SqlState;

use super::{STATEMENT_TIMEOUT, Store, StoreError};
use crate::errors;

/// Long enough for the retry of a write to time out too.
const REMEMBERED_FOR: Duration = STATEMENT_TIMEOUT.saturating_add(Duration::from_secs(3));
const LOGGED_MAX: usize = 64;

#[derive(Debug, Clone, Copy)]
pub enum WriteFailure {
    /// A probe cannot detect a full disk, because it needs no new page.
    Shortage(&'static str),
    TimedOut,
}

#[derive(Default)]
pub(super) struct RecentFailures {
    write: Option<(Instant, WriteFailure)>,
    logged: HashMap<(&'static str, String), Recurring>,
}

impl Store {
    pub fn recent_write_failure(&self) -> Option<WriteFailure> {
        self.failures.lock().write.filter(|(at, _)| at.elapsed() < REMEMBERED_FOR).map(|(_, failure)| failure)
    }

    pub(super) fn note_refusal(&self, error: &tokio_postgres::Error) {
        let failure = match error.code() {
            Some(&SqlState::DISK_FULL) => WriteFailure::Shortage("its disk is full"),
            Some(&SqlState::OUT_OF_MEMORY) => WriteFailure::Shortage("it is out of memory"),
            Some(&SqlState::IO_ERROR) => WriteFailure::Shortage("its disk fails"),
            Some(&SqlState::QUERY_CANCELED) => WriteFailure::TimedOut,
            _ => return,
        };
        self.failures.lock().write = Some((Instant::now(), failure));
    }

    /// Logs a warning, but one with the same message and kind of error only once a minute.
    pub fn warn(&self, message: &'static str, error: &StoreError) {
        let error = errors::chain(error);
        // Postgres's errors name files and partitions by number.
        let kind = error.replace(|it: char| it.is_ascii_digit(), "");
        let due = {
            let logged = &mut self.failures.lock().logged;
            if logged.len() >= LOGGED_MAX {
                logged.clear();
            }
            logged.entry((message, kind)).or_default().failed(Instant::now())
        };
        if let Some(Trouble { failures, .. }) = due {
            tracing::warn!(store = %self.id, error, failures, "{message}");
        }
    }
}
