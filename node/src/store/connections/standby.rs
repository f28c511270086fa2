//! Reads from standbys: old history pages, which are most of the data read.
//!
//! A standby may lag, and does not know the slot's current owner. So a small query asks the primary at the same time
//! for the owner, the reader's access and the newest change. Every change has its own id, so if both report the
//! same one, the standby is current. Otherwise the primary serves the whole read. A standby whose history diverged
//! after a loss has the slots at older epochs.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

use deadpool_postgres::{Object, Pool, PoolError, TimeoutType, Timeouts};
use metrics::{Counter, counter};
use tertulia_connect::Dsn;
use tertulia_shard_map::StoreId;
use tokio::time::{sleep, timeout};
use tokio_postgres::Row;

use crate::metrics::STANDBY_READS_TOTAL;
use crate::store::{
    Store, StoreError,
    connections::keys::{Key, rows_of_each},
    connections::meter::Query,
    make_pool,
};

/// A standby that takes longer is not worth waiting for.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(500);
/// The interval between checks for an available standby.
const PAUSE: Duration = Duration::from_secs(1);
/// Pool timeouts that fail at once if no connection is free.
const AT_ONCE: Timeouts =
    Timeouts { wait: Some(Duration::ZERO), create: Some(ANSWER_TIMEOUT), recycle: Some(ANSWER_TIMEOUT) };

/// The standbys of one store.
pub(in crate::store) struct Standbys {
    pool: Pool,
    /// Whether a standby answered the last check or query.
    answers: AtomicBool,
    answered: Counter,
    behind: Counter,
    away: Counter,
}

impl Standbys {
    pub fn new(store: StoreId, dsn: &Dsn, pool_size: usize) -> Self {
        let outcome = |outcome| counter!(STANDBY_READS_TOTAL, "store" => store.to_string(), "outcome" => outcome);
        Self {
            pool: make_pool(dsn, pool_size),
            answers: AtomicBool::new(false),
            answered: outcome("answered"),
            behind: outcome("behind"),
            away: outcome("away"),
        }
    }

    /// Checks periodically whether a standby is available. Runs until dropped.
    pub async fn look(&self) {
        let is_standby = async || -> Option<bool> {
            self.pool.get().await.ok()?.query_one("SELECT pg_is_in_recovery()", &[]).await.ok()?.try_get(0).ok()
        };
        loop {
            let found = timeout(2 * ANSWER_TIMEOUT, is_standby()).await.ok().flatten();
            self.answers.store(found == Some(true), Ordering::Relaxed);
            if found == Some(false) {
                // This standby was promoted. Drop the connections, so that new ones go to a current standby.
                self.pool.retain(|_, _| false);
            }
            sleep(PAUSE).await;
        }
    }

    /// Runs a query on a standby. `None` if it fails or times out.
    pub async fn ask(&self, sql: &str, key: &Key) -> Option<Vec<Row>> {
        let mut asked = None;
        let answer = timeout(ANSWER_TIMEOUT, async {
            let client = asked.insert(self.pool.timeout_get(&AT_ONCE).await?);
            Ok::<_, StoreError>(rows_of_each(client, sql, std::slice::from_ref(key)).await?.swap_remove(0))
        });
        match answer.await {
            Ok(Ok(rows)) => return Some(rows),
            // The standby is still usable: the pool is busy, or the query conflicted with WAL replay.
            Ok(Err(StoreError::Pool(PoolError::Timeout(TimeoutType::Wait)) | StoreError::Rejected(_))) => {}
            Ok(Err(_)) => self.answers.store(false, Ordering::Relaxed),
            Err(_) => {
                self.answers.store(false, Ordering::Relaxed);
                // The query is still running, so remove the connection from the pool.
                drop(asked.map(Object::take));
            }
        }
        None
    }
}

impl Store {
    /// Runs the query on a standby while `of_primary` reads the current version from the primary. Returns the standby's
    /// result if `same` accepts it; `None` if it is stale or unavailable.
    pub(in crate::store) async fn by_standby<P, T>(
        &self,
        (query, sql): (Query, &str),
        key: &Key,
        of_primary: impl Future<Output = Result<P, StoreError>>,
        same: impl FnOnce(&[Row], &P) -> Option<T>,
    ) -> Result<Option<T>, StoreError> {
        let Some(standbys) = self.standbys.as_deref() else { return Ok(None) };
        if !standbys.answers.load(Ordering::Relaxed) {
            standbys.away.increment(1);
            return Ok(None);
        }
        let started = Instant::now();
        let (rows, of_primary) = tokio::join!(standbys.ask(sql, key), of_primary);
        let of_primary = of_primary?;
        let Some(rows) = rows else {
            standbys.away.increment(1);
            return Ok(None);
        };
        let found = same(&rows, &of_primary);
        match &found {
            Some(_) => {
                standbys.answered.increment(1);
                self.meter.answered(query, started.elapsed());
            }
            None => standbys.behind.increment(1),
        }
        Ok(found)
    }
}
