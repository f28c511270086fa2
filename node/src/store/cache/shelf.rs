//! The cache's access to Redis, with short timeouts. A Redis that is down or slow is skipped for a while, and callers
//! read the store.

use std::{sync::Arc, time::Duration};

use redis::{AsyncConnectionConfig, Pipeline, RedisError, aio::MultiplexedConnection};
use tertulia_connect::RedisClient;
use tokio::{
    sync::{Notify, mpsc, watch},
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{budget::Budget, codec::VALUE_MAX_BYTES};
use crate::metrics as names;

/// How long a reader waits for Redis.
const PATIENCE: Duration = Duration::from_millis(20);
/// How long a write may take, which nobody waits for.
const WRITE_PATIENCE: Duration = Duration::from_millis(250);
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);
/// For so long a Redis that has failed is not asked again.
const PAUSE: Duration = Duration::from_secs(1);
/// Writes that wait; beyond, they are dropped.
const WRITES_MAX: usize = 128;
const WRITES_PER_PIPELINE: usize = 16;

struct Write {
    key: String,
    value: Vec<u8>,
}

/// What lies under a key.
pub enum Lying {
    Value(Vec<u8>),
    Nothing,
    /// What is none of ours.
    Foreign,
}

/// Redis was not asked, or did not answer in time.
pub struct Away;

#[derive(Clone)]
pub struct Shelf(Arc<Inner>);

struct Inner {
    client: RedisClient,
    ready: watch::Sender<Option<MultiplexedConnection>>,
    broken: Notify,
    writes: mpsc::Sender<Write>,
    ttl: Duration,
    bytes_max: usize,
}

/// The other end of a [`Shelf`], for [`Shelf::run`].
pub struct ShelfInputs(mpsc::Receiver<Write>);

impl Shelf {
    pub fn new(client: RedisClient, ttl: Duration, bytes_max: usize) -> (Self, ShelfInputs) {
        let (writes, inputs) = mpsc::channel(WRITES_MAX);
        let inner = Inner { client, ready: watch::Sender::new(None), broken: Notify::new(), writes, ttl, bytes_max };
        (Self(Arc::new(inner)), ShelfInputs(inputs))
    }

    pub async fn get(&self, key: &str) -> Result<Lying, Away> {
        let mut connection = self.0.ready.borrow().clone().ok_or(Away)?;
        // Never more than a value can have, whatever lies there.
        let mut command = redis::cmd("GETRANGE");
        command.arg(key).arg(0).arg(VALUE_MAX_BYTES);
        match timeout(PATIENCE, command.query_async::<Vec<u8>>(&mut connection)).await {
            Ok(Ok(value)) if value.is_empty() => Ok(Lying::Nothing),
            Ok(Ok(value)) => Ok(Lying::Value(value)),
            Ok(Err(error)) if error.code() == Some("WRONGTYPE") => Ok(Lying::Foreign),
            Ok(Err(error)) => {
                self.failed("read", Some(&error));
                Err(Away)
            }
            Err(_) => {
                self.failed("read", None);
                Err(Away)
            }
        }
    }

    /// Soon, or never. Nobody waits for it.
    pub fn put(&self, key: String, value: Vec<u8>) {
        if self.0.ready.borrow().is_some() && self.0.writes.try_send(Write { key, value }).is_err() {
            count_failure("dropped");
        }
    }

    /// Writes, connects, and connects again after a failure; until `stop`.
    pub async fn run(self, inputs: ShelfInputs, stop: CancellationToken) -> anyhow::Result<()> {
        let mut writes = inputs.0;
        tokio::select! {
            () = stop.cancelled() => {}
            () = self.keep_connected() => {}
            () = self.write_all(&mut writes) => {}
        }
        Ok(())
    }

    async fn keep_connected(&self) {
        loop {
            match timeout(2 * CONNECT_TIMEOUT, self.connect()).await {
                Ok(Ok(connection)) => {
                    self.0.ready.send_replace(Some(connection));
                    self.0.broken.notified().await;
                }
                Ok(Err(error)) => tracing::debug!(%error, "cache disabled: failed to connect to Redis"),
                Err(_) => tracing::debug!("cache disabled: connecting to Redis timed out"),
            }
            sleep(PAUSE).await;
        }
    }

    async fn connect(&self) -> Result<MultiplexedConnection, RedisError> {
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(CONNECT_TIMEOUT))
            .set_response_timeout(Some(WRITE_PATIENCE));
        let mut connection = self.0.client.connect_with(&config).await?;
        redis::cmd("PING").query_async::<()>(&mut connection).await?;
        Ok(connection)
    }

    async fn write_all(&self, writes: &mut mpsc::Receiver<Write>) {
        let ttl_ms = self.0.ttl.as_millis() as u64;
        let mut budget = Budget::new(self.0.bytes_max, self.0.ttl, Instant::now());
        let mut taken = Vec::new();
        while writes.recv_many(&mut taken, WRITES_PER_PIPELINE).await > 0 {
            let mut pipeline = Pipeline::with_capacity(taken.len());
            for Write { key, value } in taken.drain(..) {
                if !budget.take(key.len() + value.len(), Instant::now()) {
                    count_failure("full");
                    continue;
                }
                pipeline.cmd("SET").arg(key).arg(value).arg("PX").arg(ttl_ms).ignore();
            }
            if pipeline.is_empty() {
                continue;
            }
            let Some(mut connection) = self.0.ready.borrow().clone() else { continue };
            match timeout(WRITE_PATIENCE, pipeline.query_async::<()>(&mut connection)).await {
                Ok(Ok(())) => {}
                Ok(Err(error)) if error.is_io_error() || error.is_timeout() => self.failed("write", Some(&error)),
                // It is there, but takes nothing: it is full, or a replica. What lies there can be read still.
                Ok(Err(_)) => count_failure("write"),
                Err(_) => self.failed("write", None),
            }
        }
    }

    fn failed(&self, what: &'static str, error: Option<&RedisError>) {
        count_failure(what);
        let is_first = self.0.ready.send_if_modified(|ready| ready.take().is_some());
        if is_first {
            match error {
                Some(error) => tracing::warn!(%error, "cache disabled until Redis recovers"),
                None => tracing::warn!("cache disabled until Redis recovers: a request timed out"),
            }
            self.0.broken.notify_one();
        }
    }
}

fn count_failure(what: &'static str) {
    metrics::counter!(names::CACHE_FAILURES_TOTAL, "operation" => what).increment(1);
}
