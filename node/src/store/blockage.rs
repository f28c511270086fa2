//! Finds out whether a store that answers also takes writes.

use std::time::{Duration, Instant};

use tertulia_shard_map::ClusterId;
use tokio::time::timeout;
use tokio_postgres::error::SqlState;
use uuid::Uuid;

use super::{Store, StoreError};

const COMMIT_TIMEOUT: Duration = Duration::from_secs(4);
const SHORTAGE_COUNTS: Duration = Duration::from_secs(10);
/// Finds what a lane's write has been waiting on for over 3 s. A batch normally takes milliseconds.
const STUCK_WRITE: &str = "SELECT coalesce(wait_event_type || ' ' || wait_event, 'the CPU') FROM pg_stat_activity \
     WHERE datname = current_database() AND application_name LIKE 'tertulia node-% lane %' \
         AND state = 'active' AND query_start < now() - interval '3 seconds' LIMIT 1";
/// Takes and releases the locks of an ordinary write. The timeout is longer than a backup pauses writes.
const TRY_LOCKS: &str = "BEGIN; SET LOCAL lock_timeout = '2s'; \
     LOCK TABLE ONLY lane, ONLY conversation, ONLY event, ONLY inbox IN ROW EXCLUSIVE MODE; ROLLBACK";
const LOCK_HOLDER: &str = "SELECT format('%s (pid %s)', coalesce(nullif(a.application_name, ''), 'a session'), l.pid) \
     FROM pg_locks l LEFT JOIN pg_stat_activity a USING (pid) \
     WHERE l.granted AND l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock') \
         AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database()) \
         AND l.relation IN ('lane'::regclass, 'conversation'::regclass, 'event'::regclass, 'inbox'::regclass) LIMIT 1";
const CLUSTER: &str = "SELECT cluster_id FROM store_identity";
/// A probe write that changes no value, but is logged, synced and replicated like a message.
const WRITE: &str = "UPDATE store_identity SET only_row = true";

impl Store {
    /// The cluster whose data the database has; `None` if it is empty.
    pub async fn cluster(&self) -> Result<Option<ClusterId>, StoreError> {
        match self.connect("check").await?.query_opt(CLUSTER, &[]).await {
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_TABLE) => Ok(None),
            row => {
                Ok(row?.map(|row| row.try_get(0)).transpose()?.map(|id: Uuid| ClusterId::from_bytes(id.into_bytes())))
            }
        }
    }

    /// Why writes cannot finish, if they cannot. Writes nothing.
    pub async fn blockage(&self) -> Result<Option<String>, StoreError> {
        let client = self.connect("check").await?;
        match client.batch_execute(TRY_LOCKS).await {
            Err(error) if error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => {
                client.batch_execute("ROLLBACK").await?;
                let holder: Option<String> =
                    client.query_opt(LOCK_HOLDER, &[]).await?.map(|row| row.try_get(0)).transpose()?;
                return Ok(Some(format!(
                    "its tables are locked by {}",
                    holder.as_deref().unwrap_or("another session")
                )));
            }
            outcome => outcome?,
        }
        let awaited: Option<String> =
            client.query_opt(STUCK_WRITE, &[]).await?.map(|row| row.try_get(0)).transpose()?;
        Ok(awaited.map(|awaited| format!("a write has waited for over 3 s, for {awaited}")))
    }

    /// Commits a write that nobody can see, and returns how long that took.
    pub async fn commit_probe(&self) -> Result<Duration, StoreError> {
        let (client, began) = (self.connect("check").await?, Instant::now());
        timeout(COMMIT_TIMEOUT, client.batch_execute(WRITE)).await.map_err(|_| StoreError::Unavailable(None))??;
        Ok(began.elapsed())
    }

    /// The resource whose shortage has failed a write in the last seconds, if any. A probe cannot detect a full disk,
    /// because it needs no new page.
    pub fn shortage(&self) -> Option<String> {
        let last = self.last_shortage.lock();
        last.as_ref().filter(|(at, _)| at.elapsed() < SHORTAGE_COUNTS).map(|(_, cause)| (*cause).to_owned())
    }

    pub(super) fn note_refusal(&self, error: &tokio_postgres::Error) {
        let cause = match error.code() {
            Some(&SqlState::DISK_FULL) => "its disk is full",
            Some(&SqlState::OUT_OF_MEMORY) => "it is out of memory",
            Some(&SqlState::IO_ERROR) => "its disk fails",
            _ => return,
        };
        *self.last_shortage.lock() = Some((Instant::now(), cause));
    }
}
