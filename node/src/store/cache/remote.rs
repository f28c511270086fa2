//! The cache's access to Redis, with short timeouts. A Redis that is down or slow is skipped for a while, and callers
//! read the store.

use std::{sync::Arc, time::Duration};

use redis::{Pipeline, RedisError};
use serde::{Serialize, de::DeserializeOwned};
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_runtime::telemetry::Recurring;
use tokio::{sync::mpsc, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{
    budget::Budget,
    codec::{Codec, VALUE_MAX_BYTES},
};
use crate::metrics as names;

/// How long a reader waits for Redis.
const READ_TIMEOUT: Duration = Duration::from_millis(20);
/// The timeout of a background write to Redis.
const WRITE_TIMEOUT: Duration = Duration::from_millis(250);
/// The most queued writes. Further ones are dropped.
const WRITES_MAX: usize = 128;
const WRITES_PER_PIPELINE: usize = 16;

struct Write {
    key: String,
    value: Vec<u8>,
}

/// The result of reading a key.
pub enum CachedValue<T> {
    Value(T),
    Nothing,
    /// The key holds data that this cache did not write.
    Foreign,
}

/// Redis was not asked, or did not answer in time.
pub struct RedisUnavailable;

#[derive(Clone)]
pub struct RemoteCache(Arc<Inner>);

struct Inner {
    link: RedisLink,
    codec: Codec,
    failures: Recurring,
    writes: mpsc::Sender<Write>,
    ttl: Duration,
    bytes_max: usize,
}

/// The other end of a [`RemoteCache`], for [`RemoteCache::run`].
pub struct RemoteCacheInputs(mpsc::Receiver<Write>);

impl RemoteCache {
    pub fn new(client: RedisClient, ttl: Duration, bytes_max: usize) -> (Self, RemoteCacheInputs) {
        let (writes, inputs) = mpsc::channel(WRITES_MAX);
        let (link, codec) = (RedisLink::optional(client), Codec::random());
        let inner = Inner { link, codec, failures: Recurring::default(), writes, ttl, bytes_max };
        (Self(Arc::new(inner)), RemoteCacheInputs(inputs))
    }

    pub async fn get<T: DeserializeOwned>(&self, key: &str) -> Result<CachedValue<T>, RedisUnavailable> {
        if !self.0.link.is_connected() {
            return Err(RedisUnavailable);
        }
        // GETRANGE bounds the reply's size, whatever is stored under the key.
        let mut command = redis::cmd("GETRANGE");
        command.arg(key).arg(0).arg(VALUE_MAX_BYTES);
        match self.0.link.command::<Vec<u8>>(&command, READ_TIMEOUT).await {
            Ok(value) if value.is_empty() => Ok(CachedValue::Nothing),
            Ok(value) => Ok(self.0.codec.decode(key, value).map_or(CachedValue::Foreign, CachedValue::Value)),
            Err(error) if error.code() == Some("WRONGTYPE") => Ok(CachedValue::Foreign),
            Err(error) => {
                self.failed("read", &error);
                Err(RedisUnavailable)
            }
        }
    }

    /// Queues a best-effort write.
    pub fn put(&self, key: String, value: &impl Serialize) {
        if self.0.link.is_connected()
            && let Some(value) = self.0.codec.encode(&key, value)
            && self.0.writes.try_send(Write { key, value }).is_err()
        {
            count_failure("dropped");
        }
    }

    /// Writes, connects, and connects again after a failure; until `stop`.
    pub async fn run(self, inputs: RemoteCacheInputs, stop: CancellationToken) -> anyhow::Result<()> {
        let mut writes = inputs.0;
        tokio::select! {
            () = stop.cancelled() => {}
            () = self.0.link.keep_connected() => {}
            () = self.write_all(&mut writes) => {}
        }
        Ok(())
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
            if pipeline.is_empty() || !self.0.link.is_connected() {
                continue;
            }
            if let Err(error) = self.0.link.pipeline::<()>(&pipeline, WRITE_TIMEOUT).await {
                self.failed("write", &error);
            }
        }
    }

    fn failed(&self, what: &'static str, error: &RedisError) {
        count_failure(what);
        // A full Redis stays connected, and can still be read.
        if !self.0.link.is_connected() && self.0.failures.failed(std::time::Instant::now()).is_some() {
            tracing::warn!(%error, "cache disabled until Redis recovers");
        }
    }
}

fn count_failure(what: &'static str) {
    metrics::counter!(names::CACHE_FAILURES_TOTAL, "operation" => what).increment(1);
}
