//! One Redis connection, opened on demand and reopened after any error.

use std::time::Duration;

use redis::{AsyncConnectionConfig, Cmd, FromRedisValue, RedisError, ServerErrorKind, aio::MultiplexedConnection};
use tertulia_connect::RedisClient;
use tokio::{sync::Mutex, time::timeout};

use crate::QueueError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Calls may run beside each other; they share the connection.
pub(crate) struct Link {
    client: RedisClient,
    connection: Mutex<Option<MultiplexedConnection>>,
}

impl Link {
    pub fn new(client: RedisClient) -> Self {
        Self { client, connection: Mutex::new(None) }
    }

    async fn connection(&self) -> Result<MultiplexedConnection, QueueError> {
        let mut slot = self.connection.lock().await;
        if let Some(connection) = &*slot {
            return Ok(connection.clone());
        }
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(CONNECT_TIMEOUT))
            .set_response_timeout(Some(RESPONSE_TIMEOUT));
        let connecting = self.client.connect_with(&config);
        let connection = timeout(2 * CONNECT_TIMEOUT, connecting).await.map_err(|_| QueueError::Silent)?;
        let connection = connection.map_err(QueueError::Away)?;
        *slot = Some(connection.clone());
        Ok(connection)
    }

    pub async fn command<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, QueueError> {
        let mut connection = self.connection().await?;
        match command.query_async(&mut connection).await {
            Ok(answer) => Ok(answer),
            Err(error) => Err(self.failed(error).await),
        }
    }

    /// Runs a script, which Redis caches permanently by its text.
    pub async fn script<T: FromRedisValue>(
        &self,
        text: &'static str,
        keys: &[String],
        arguments: impl Fn(&mut Cmd),
    ) -> Result<T, QueueError> {
        let mut connection = self.connection().await?;
        let mut evaluate = redis::cmd("EVAL");
        evaluate.arg(text).arg(keys.len()).arg(keys);
        arguments(&mut evaluate);
        match evaluate.query_async(&mut connection).await {
            Ok(answer) => Ok(answer),
            Err(error) => Err(self.failed(error).await),
        }
    }

    async fn failed(&self, error: RedisError) -> QueueError {
        if error.code() == Some("OOM") || error.to_string().contains("OOM ") {
            return QueueError::Full;
        }
        if !matches!(error.kind(), redis::ErrorKind::Server(ServerErrorKind::ResponseError)) {
            // Whatever is wrong with it, the next call has another.
            *self.connection.lock().await = None;
        }
        QueueError::Away(error)
    }
}
