//! A Redis connection that replaces itself.
//!
//! A connection can die unnoticed while it is idle, so a request that fails on it is sent once more, on a new one.
//! Requests must therefore be safe to repeat.

use std::{io, sync::Arc, time::Duration};

use redis::{Cmd, FromRedisValue, Pipeline, RedisError, RedisResult};
use tokio::{
    sync::{Mutex, watch},
    time::{self, Instant, sleep},
};

use super::{RedisClient, connection::Connection, servers::CONNECT_TIMEOUT};

const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

/// Concurrent requests share the connection.
pub struct RedisLink {
    client: RedisClient,
    is_optional: bool,
    open: watch::Sender<Option<Arc<Connection>>>,
    connecting: Mutex<()>,
}

#[derive(Clone, Copy)]
enum Request<'a> {
    Command(&'a Cmd),
    Pipeline(&'a Pipeline),
}

impl RedisLink {
    /// For callers that need Redis. A request connects if necessary, and its `timeout` applies to each attempt.
    pub fn required(client: RedisClient) -> Self {
        Self { client, is_optional: false, open: watch::Sender::new(None), connecting: Mutex::new(()) }
    }

    /// For callers that can do without Redis. A request takes at most its `timeout`, and fails at once while there is
    /// no connection. Run [`keep_connected`](Self::keep_connected) beside it.
    pub fn optional(client: RedisClient) -> Self {
        Self { is_optional: true, ..Self::required(client) }
    }

    pub fn is_connected(&self) -> bool {
        self.open.borrow().is_some()
    }

    /// Connects, and reconnects a second after each failure. Never returns.
    pub async fn keep_connected(&self) {
        let mut open = self.open.subscribe();
        loop {
            if let Err(error) = self.connect().await {
                tracing::debug!(%error, "failed to connect to Redis");
            }
            drop(open.wait_for(Option::is_none).await);
            sleep(RECONNECT_PAUSE).await;
        }
    }

    pub async fn command<T: FromRedisValue>(&self, command: &Cmd, timeout: Duration) -> RedisResult<T> {
        self.send(Request::Command(command), timeout).await
    }

    /// Commands of one key run in order. A transaction must keep to one hash tag.
    pub async fn pipeline<T: FromRedisValue>(&self, pipeline: &Pipeline, timeout: Duration) -> RedisResult<T> {
        self.send(Request::Pipeline(pipeline), timeout).await
    }

    async fn send<T: FromRedisValue>(&self, request: Request<'_>, timeout: Duration) -> RedisResult<T> {
        let started = Instant::now();
        match self.kept() {
            Some(kept) => match self.attempt(&kept, request, timeout).await {
                Err(error) if self.is_optional && error.is_timeout() => return Err(error),
                Err(error) if needs_new_connection(&error) => {}
                outcome => return outcome,
            },
            None if self.is_optional => return Err(io::Error::from(io::ErrorKind::NotConnected).into()),
            None => {}
        }
        // Boxed: connecting is rare, and its future is large.
        let reconnected = Box::pin(async { self.attempt(&self.connect().await?, request, timeout).await });
        if self.is_optional {
            within(timeout.saturating_sub(started.elapsed()), reconnected).await
        } else {
            reconnected.await
        }
    }

    async fn attempt<T: FromRedisValue>(
        &self,
        used: &Arc<Connection>,
        request: Request<'_>,
        timeout: Duration,
    ) -> RedisResult<T> {
        let mut connection = Connection::clone(used);
        let outcome: RedisResult<T> = match request {
            Request::Command(command) => within(timeout, command.query_async(&mut connection)).await,
            Request::Pipeline(pipeline) => within(timeout, pipeline.query_async(&mut connection)).await,
        };
        if outcome.as_ref().is_err_and(needs_new_connection) {
            // Another request may have replaced the connection already.
            self.open.send_if_modified(|open| open.take_if(|open| Arc::ptr_eq(open, used)).is_some());
        }
        outcome
    }

    async fn connect(&self) -> RedisResult<Arc<Connection>> {
        let _turn = within(CONNECT_TIMEOUT, async { Ok(self.connecting.lock().await) }).await?;
        if let Some(kept) = self.kept() {
            return Ok(kept);
        }
        let connection = Arc::new(self.client.0.get().connect().await?);
        self.open.send_replace(Some(connection.clone()));
        Ok(connection)
    }

    fn kept(&self) -> Option<Arc<Connection>> {
        self.open.borrow().clone()
    }
}

/// After a fail-over, an open connection can lead to a replica while the address, or Sentinel, leads to the new primary.
fn needs_new_connection(error: &RedisError) -> bool {
    error.is_io_error() || error.is_unrecoverable_error() || error.to_string().contains("read only replica")
}

pub(super) async fn within<T>(limit: Duration, work: impl Future<Output = RedisResult<T>>) -> RedisResult<T> {
    time::timeout(limit, work).await.unwrap_or_else(|_| Err(io::Error::from(io::ErrorKind::TimedOut).into()))
}
