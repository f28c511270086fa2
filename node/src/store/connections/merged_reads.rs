//! Merges reads that have the same statement and are due together. So a batch of notifications, or many apps that connect
//! at once, cost a few round trips to Postgres.
//!
//! A read joins only a statement that has not been sent, so it sees everything that was committed before it.

use std::{collections::HashMap, sync::Arc, time::Duration};

use futures_util::future::{BoxFuture, FutureExt as _, Shared, WeakShared};
use parking_lot::Mutex;
use tokio::{task::yield_now, time::timeout};
use tokio_postgres::Row;

use super::keys::Key;
use crate::store::StoreError;

/// The most keys of a merged statement.
pub(in crate::store) const KEYS_MAX: usize = 1024;
/// How long a statement waits for the previous one of its kind, while further reads join it.
const PATIENCE: Duration = Duration::from_millis(3);

type Rows = Vec<Vec<Row>>;
type Reading = BoxFuture<'static, Result<Arc<Mutex<Rows>>, Arc<StoreError>>>;

/// The keys of a statement, until it is sent.
#[derive(Clone)]
pub(in crate::store) struct WaitingKeys(Arc<Mutex<Option<Vec<Key>>>>);

impl WaitingKeys {
    /// No further read can join after this.
    pub fn take(self) -> Vec<Key> {
        self.0.lock().take().unwrap_or_default()
    }

    /// Moves the keys here, and returns the index of the first.
    fn add(&self, keys: &mut Vec<Key>, keys_max: usize) -> Option<usize> {
        let mut waiting = self.0.lock();
        let all = waiting.as_mut().filter(|all| all.len() + keys.len() <= keys_max)?;
        let first = all.len();
        all.append(keys);
        Some(first)
    }
}

/// The newest read of each statement. Each of its callers drives it, so it ends only when all have cancelled.
#[derive(Clone, Default)]
pub(in crate::store) struct MergedReads(Arc<Mutex<HashMap<&'static str, NewestRead>>>);
type NewestRead = (WaitingKeys, WeakShared<Reading>);

impl MergedReads {
    /// The rows of each key. `start` is called if there is no read to join.
    pub async fn read(
        &self,
        sql: &'static str,
        keys: Vec<Key>,
        keys_max: usize,
        start: impl FnOnce(WaitingKeys) -> BoxFuture<'static, Result<Rows, StoreError>>,
    ) -> Result<Rows, StoreError> {
        let count = keys.len();
        let (first, reading) = self.join(sql, keys, keys_max, start);
        let rows = reading.await.map_err(StoreError::Merged)?;
        Ok(rows.lock()[first..first + count].iter_mut().map(std::mem::take).collect())
    }

    fn join(
        &self,
        sql: &'static str,
        mut keys: Vec<Key>,
        keys_max: usize,
        start: impl FnOnce(WaitingKeys) -> BoxFuture<'static, Result<Rows, StoreError>>,
    ) -> (usize, Shared<Reading>) {
        let mut newest = self.0.lock();
        let running = newest.get(sql).and_then(|(waiting, reading)| Some((waiting, reading.upgrade()?)));
        let previous = match running.filter(|(_, reading)| reading.peek().is_none()) {
            Some((waiting, reading)) => match waiting.add(&mut keys, keys_max) {
                Some(first) => return (first, reading),
                None => Some(reading),
            },
            None => None,
        };
        let waiting = WaitingKeys(Arc::new(Mutex::new(Some(keys))));
        let own = start(waiting.clone());
        let reading = async move {
            if let Some(previous) = previous {
                let _still_running = timeout(PATIENCE, previous).await;
            }
            // Let the other calls of the same packet join. Each of them polls this future, which would end a plain yield.
            let _ = tokio::spawn(yield_now()).await;
            own.await.map(|rows| Arc::new(Mutex::new(rows))).map_err(Arc::new)
        };
        let reading = reading.boxed().shared();
        newest.extend(reading.downgrade().map(|reading| (sql, (waiting, reading))));
        (0, reading)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::{join_all, pending};

    use super::*;
    use crate::store::connections::keys::Value;

    /// Reads so many keys, and notes the size of the statement that it starts, if any.
    async fn read(reads: &MergedReads, count: usize, sent: &Arc<Mutex<Vec<usize>>>) -> usize {
        let sent = sent.clone();
        let start = |waiting: WaitingKeys| {
            async move {
                let keys = waiting.take();
                sent.lock().push(keys.len());
                Ok(vec![Vec::new(); keys.len()])
            }
            .boxed()
        };
        reads.read("it", vec![vec![Value::Int(0)]; count], KEYS_MAX, start).await.unwrap().len()
    }

    #[tokio::test]
    async fn reads_that_are_due_together_share_a_statement_up_to_its_bound() {
        let (reads, sent) = (MergedReads::default(), Arc::default());
        let counts = [1, 2, KEYS_MAX - 3, 4];
        assert_eq!(join_all(counts.map(|count| read(&reads, count, &sent))).await, counts);
        assert_eq!(*sent.lock(), [KEYS_MAX, 4]);
    }

    #[tokio::test]
    async fn a_read_neither_joins_a_statement_that_was_sent_nor_waits_long_for_it() {
        let (reads, sent) = (MergedReads::default(), Arc::default());
        let hanging = reads
            .read("it", vec![Vec::new()], KEYS_MAX, |waiting| async { (waiting.take(), pending().await).1 }.boxed());
        let later = async {
            tokio::time::sleep(PATIENCE).await;
            read(&reads, 1, &sent).await
        };
        tokio::select! {
            _ = hanging => unreachable!(),
            found = later => assert_eq!((found, &sent.lock()[..]), (1, &[1][..])),
        }
    }
}
