//! Metrics of one store. Handles are looked up once, because some are used on every read and commit. All queries that
//! clients wait for go through [`Store::ask`], which measures them.

use std::{
    sync::OnceLock,
    time::{Duration, Instant},
};

use deadpool_postgres::Object;
use futures_util::FutureExt as _;
use metrics::{Counter, Histogram, counter, histogram};
use tertulia_shard_map::{StoreId, UserId};
use tokio::time::timeout;
use tokio_postgres::Row;

use crate::metrics as names;
use crate::store::{
    AppendBatch, REPLY_TIMEOUT, Store, StoreError,
    connections::keys::{Key, rows_of_each},
    connections::merged_reads::{KEYS_MAX, WaitingKeys},
    ownership::claim::Params,
};

/// The kinds of client queries, used as a metric label.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::store) enum Query {
    History,
    HistoryBatch,
    /// The check that a cached page is still valid.
    Sight,
    /// The check before an answer from memory.
    Epoch,
    Conversation,
    Members,
    Heads,
    Sync,
    Inbox,
    Blocks,
    Profiles,
    Notifications,
    Threads,
    Lists,
    Audit,
    Feed,
    Personal,
    Consent,
    Reports,
    Schedule,
    UserTexts,
    Keys,
}

impl Query {
    const COUNT: usize = Self::Keys as usize + 1;

    const fn as_str(self) -> &'static str {
        match self {
            Self::History => "history",
            Self::HistoryBatch => "history_batch",
            Self::Sight => "sight",
            Self::Epoch => "epoch",
            Self::Conversation => "conversation",
            Self::Members => "members",
            Self::Heads => "heads",
            Self::Sync => "sync",
            Self::Inbox => "inbox",
            Self::Blocks => "blocks",
            Self::Profiles => "profiles",
            Self::Notifications => "notifications",
            Self::Threads => "threads",
            Self::Lists => "lists",
            Self::Audit => "audit",
            Self::Feed => "feed",
            Self::Personal => "personal",
            Self::Consent => "consent",
            Self::Reports => "reports",
            Self::Schedule => "schedule",
            Self::UserTexts => "user_texts",
            Self::Keys => "keys",
        }
    }
}

struct QueryMeter {
    seconds: Histogram,
    failures: Counter,
}

pub struct StoreMeter {
    store: String,
    commit_seconds: Histogram,
    commit_events: Histogram,
    commit_marks: Histogram,
    mark_rows: Counter,
    fold_items: Histogram,
    fold_seconds: Histogram,
    fold_rows: Histogram,
    fenced: Counter,
    duplicates: Counter,
    unreachable: Counter,
    /// Indexed by [`Query`], and registered on first use.
    queries: [OnceLock<QueryMeter>; Query::COUNT],
}

impl StoreMeter {
    pub(in crate::store) fn new(store: StoreId) -> Self {
        let store = store.to_string();
        let counter = |name: &'static str| counter!(name, "store" => store.clone());
        let histogram = |name: &'static str| histogram!(name, "store" => store.clone());
        Self {
            commit_seconds: histogram(names::COMMIT_SECONDS),
            commit_events: histogram(names::COMMIT_EVENTS),
            commit_marks: histogram(names::COMMIT_MARKS),
            mark_rows: counter(names::MARK_ROWS_TOTAL),
            fold_items: histogram(names::FOLD_ITEMS),
            fold_seconds: histogram(names::FOLD_SECONDS),
            fold_rows: histogram(names::FOLD_ROWS),
            fenced: counter(names::FENCED_BATCHES_TOTAL),
            duplicates: counter(names::DUPLICATE_BATCHES_TOTAL),
            unreachable: counter(names::LANE_REOPEN_FAILURES_TOTAL),
            queries: [const { OnceLock::new() }; Query::COUNT],
            store,
        }
    }

    /// Records the duration and size of a commit, successful or not.
    pub fn appended(&self, batch: &AppendBatch, took: Duration) {
        self.commit_seconds.record(took.as_secs_f64());
        record_unless_zero(&self.commit_events, batch.events.len());
        record_unless_zero(&self.commit_marks, batch.standings.len());
        self.mark_rows.increment(batch.written_standings().len() as u64);
    }

    /// An inbox writer has collected a round of this many items.
    pub fn collected(&self, items: usize) {
        record_unless_zero(&self.fold_items, items);
    }

    /// Inbox rows were committed.
    pub fn folded(&self, rows: usize, took: Duration) {
        self.fold_seconds.record(took.as_secs_f64());
        self.fold_rows.record(rows as f64);
    }

    /// Counts a batch that the fence rejected.
    pub fn fenced(&self) {
        self.fenced.increment(1);
    }

    /// Counts a batch that failed on a duplicate.
    pub fn had_duplicates(&self) {
        self.duplicates.increment(1);
    }

    /// Records that a writer could not reach the store.
    pub fn could_not_reach(&self) {
        self.unreachable.increment(1);
    }

    /// Records a query that a standby answered.
    pub(in crate::store) fn answered(&self, query: Query, took: Duration) {
        self.asked(query, &Ok(()), took);
    }

    /// Records a query. Failures are counted but not timed, because fast failures would skew the latency.
    fn asked<T>(&self, query: Query, answer: &Result<T, StoreError>, took: Duration) {
        let meter = self.queries[query as usize].get_or_init(|| QueryMeter {
            seconds: histogram!(names::QUERY_SECONDS, "store" => self.store.clone(), "query" => query.as_str()),
            failures: counter!(names::QUERY_FAILURES_TOTAL, "store" => self.store.clone(), "query" => query.as_str()),
        });
        match answer {
            Ok(_) => meter.seconds.record(took.as_secs_f64()),
            Err(_) => meter.failures.increment(1),
        }
    }
}

fn record_unless_zero(sizes: &Histogram, size: usize) {
    if size > 0 {
        sizes.record(size as f64);
    }
}

/// How busy a pool of connections is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PoolUse {
    pub pool: &'static str,
    pub max: usize,
    pub busy: usize,
    /// Reads that wait for a connection.
    pub waiting: usize,
}

impl Store {
    /// The current use of both connection pools.
    pub fn pools(&self) -> [PoolUse; 2] {
        let in_line = self.turns.waiting();
        [("reads", &self.pool, in_line), ("loads", &self.loads, 0)].map(|(pool, connections, in_line)| {
            let status = connections.status();
            let busy = status.size.saturating_sub(status.available);
            PoolUse { pool, max: status.max_size, busy, waiting: status.waiting + in_line }
        })
    }

    /// Reads for a client. Its time includes the wait for a connection.
    pub(in crate::store) async fn ask(
        &self,
        query: Query,
        sql: &str,
        params: &Params<'_>,
    ) -> Result<Vec<Row>, StoreError> {
        self.ask_for(None, query, sql, params).await
    }

    /// Like [`ask`](Self::ask), but queued fairly per user when all connections are busy.
    pub(in crate::store) async fn ask_for(
        &self,
        user: Option<UserId>,
        query: Query,
        sql: &str,
        params: &Params<'_>,
    ) -> Result<Vec<Row>, StoreError> {
        let reading = async {
            let (_turn, client) = (self.turn(user).await?, self.reader().await?);
            let answered = timeout(REPLY_TIMEOUT, params.ask(&client, sql)).await;
            Ok(answered.map_err(|_| abandon(client))??)
        };
        self.measured(query, reading).await
    }

    /// Like [`ask_for`](Self::ask_for), for [each key](super::keys).
    pub(in crate::store) async fn ask_alone(
        &self,
        user: Option<UserId>,
        statement: (Query, &str),
        keys: Vec<Key>,
    ) -> Result<Vec<Vec<Row>>, StoreError> {
        if keys.is_empty() { Ok(Vec::new()) } else { self.ask_for_keys(user, statement, || keys).await }
    }

    /// Like [`ask_alone`](Self::ask_alone), but [merged](super::merged_reads) with other reads. Each key must take little time.
    pub(in crate::store) async fn ask_merged(
        &self,
        statement: (Query, &'static str),
        keys: Vec<Key>,
    ) -> Result<Vec<Vec<Row>>, StoreError> {
        self.merge(None, statement, keys, KEYS_MAX).await
    }

    /// For a read of up to `limit` events. It is merged only while a connection is free, so that one user's pages cannot
    /// take the others' turns.
    pub(in crate::store) async fn ask_page(
        &self,
        user: Option<UserId>,
        statement: (Query, &'static str),
        key: Key,
        limit: u32,
    ) -> Result<Vec<Row>, StoreError> {
        let mut found = match limit {
            ..=1 => self.ask_merged(statement, vec![key]).await?,
            _ if self.turns.is_contended() => self.ask_alone(user, statement, vec![key]).await?,
            _ => self.merge(user, statement, vec![key], KEYS_MAX / limit as usize).await?,
        };
        Ok(found.pop().unwrap_or_default())
    }

    /// Joins a statement if that then has at most `keys_max`, or else starts one in the user's turn.
    async fn merge(
        &self,
        user: Option<UserId>,
        statement: (Query, &'static str),
        keys: Vec<Key>,
        keys_max: usize,
    ) -> Result<Vec<Vec<Row>>, StoreError> {
        let start = |waiting: WaitingKeys| {
            let store = self.clone();
            async move { store.ask_for_keys(user, statement, || waiting.take()).await }.boxed()
        };
        if keys.is_empty() { Ok(Vec::new()) } else { self.merged_reads.read(statement.1, keys, keys_max, start).await }
    }

    /// [`ask_merged`](Self::ask_merged) for one key.
    pub(in crate::store) async fn ask_one(
        &self,
        statement: (Query, &'static str),
        key: Key,
    ) -> Result<Vec<Row>, StoreError> {
        Ok(self.ask_merged(statement, vec![key]).await?.pop().unwrap_or_default())
    }

    /// Calls `keys` once it has a connection.
    async fn ask_for_keys(
        &self,
        user: Option<UserId>,
        (query, sql): (Query, &str),
        keys: impl FnOnce() -> Vec<Key>,
    ) -> Result<Vec<Vec<Row>>, StoreError> {
        let reading = async {
            let (_turn, client) = (self.turn(user).await?, self.reader().await?);
            let answered = timeout(REPLY_TIMEOUT, rows_of_each(&client, sql, &keys())).await;
            answered.map_err(|_| abandon(client))?
        };
        self.measured(query, reading).await
    }

    async fn measured<T>(
        &self,
        query: Query,
        reading: impl Future<Output = Result<T, StoreError>>,
    ) -> Result<T, StoreError> {
        let started = Instant::now();
        let found = reading.await;
        self.meter.asked(query, &found, started.elapsed());
        found
    }
}

/// Removes a connection whose query is still running from its pool.
fn abandon(client: Object) -> StoreError {
    drop(Object::take(client));
    StoreError::Unavailable(None)
}

#[cfg(test)]
mod tests {
    use std::{
        collections::BTreeMap,
        sync::{
            Arc, Mutex,
            atomic::{AtomicU64, Ordering},
        },
    };

    use metrics::{Gauge, HistogramFn, Key, KeyName, Metadata, Recorder, SharedString, Unit, with_local_recorder};

    use super::*;

    /// How often each metric was touched.
    #[derive(Default)]
    struct Tally(Mutex<BTreeMap<String, Arc<AtomicU64>>>);

    struct Recorded(Arc<AtomicU64>);

    impl HistogramFn for Recorded {
        fn record(&self, _: f64) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    impl Tally {
        fn of(&self, name: &str) -> Arc<AtomicU64> {
            Arc::clone(self.0.lock().unwrap().entry(name.to_owned()).or_default())
        }
    }

    impl Recorder for Tally {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
            Counter::from_arc(self.of(key.name()))
        }

        fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
            Gauge::noop()
        }

        fn register_histogram(&self, key: &Key, _: &Metadata<'_>) -> Histogram {
            Histogram::from_arc(Arc::new(Recorded(self.of(key.name()))))
        }
    }

    #[test]
    fn a_failed_read_is_counted_but_records_no_latency() {
        let tally = Tally::default();
        with_local_recorder(&tally, || {
            let meter = StoreMeter::new(StoreId::new(1));
            meter.asked(Query::History, &Ok(()), Duration::from_millis(2));
            meter.asked(Query::History, &Err::<(), _>(StoreError::Unavailable(None)), Duration::ZERO);
            meter.asked(Query::Sync, &Err::<(), _>(StoreError::Unavailable(None)), Duration::ZERO);
        });
        let touched = |name| tally.of(name).load(Ordering::Relaxed);
        assert_eq!((touched(names::QUERY_SECONDS), touched(names::QUERY_FAILURES_TOTAL)), (1, 2));
    }
}
