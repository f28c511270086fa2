//! The queue's requests to Redis.

use std::time::Duration;

use redis::{Cmd, FromRedisValue};
use tertulia_connect::{RedisClient, RedisLink};

use crate::QueueError;

const TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Link(RedisLink);

impl Link {
    pub fn new(client: RedisClient) -> Self {
        Self(RedisLink::required(client))
    }

    pub async fn command<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, QueueError> {
        self.0.command(command, TIMEOUT).await.map_err(|error| {
            let is_full = error.code() == Some("OOM") || error.to_string().contains("OOM ");
            if is_full { QueueError::Full } else { QueueError::Away(error) }
        })
    }

    /// Runs a script, which Redis caches permanently by its text.
    pub async fn script<T: FromRedisValue>(
        &self,
        text: &'static str,
        keys: &[String],
        arguments: impl Fn(&mut Cmd),
    ) -> Result<T, QueueError> {
        let mut evaluate = redis::cmd("EVAL");
        evaluate.arg(text).arg(keys.len()).arg(keys);
        arguments(&mut evaluate);
        self.command(&evaluate).await
    }
}
