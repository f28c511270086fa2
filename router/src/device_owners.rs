//! Records who holds a device: the user who registered it last, or several users who share it. The previous user gets
//! no more notifications on it, even if the app could not unregister it.
//!
//! The record is in Redis, because only a mailbox's owner knows that user's devices. If Redis has lost the previous
//! owner, a worker detects the change before it notifies. If Redis is down during a registration, the previous user
//! keeps the device until the next registration; apps register at every start.

use std::time::Duration;

use redis::{FromRedisValue, Pipeline, RedisError, aio::MultiplexedConnection};
use tertulia_connect::RedisClient;
use tertulia_shard_map::{DeviceId, UserId};
use tertulia_wire::device_owners::{SHARED, key};
use tokio::{
    sync::Mutex,
    time::{Instant, timeout},
};

const PATIENCE: Duration = Duration::from_millis(500);
/// After one without an answer.
const REST: Duration = Duration::from_secs(1);
/// Longer than an app is not started that is notified still.
const KEPT: Duration = Duration::from_secs(180 * 24 * 60 * 60);

pub struct DeviceOwners {
    client: RedisClient,
    link: Mutex<Link>,
}

#[derive(Default)]
struct Link {
    connection: Option<MultiplexedConnection>,
    /// Redis is away, and nobody else is to wait for it.
    rests_until: Option<Instant>,
}

impl DeviceOwners {
    pub fn new(client: RedisClient) -> Self {
        Self { client, link: Mutex::default() }
    }

    /// The user alone has it from now on. Who else had it, as far as is known.
    pub async fn take(&self, device: DeviceId, user: UserId) -> Vec<UserId> {
        let (key, kept) = (key(device), KEPT.as_secs().cast_signed());
        let mut take = redis::pipe();
        take.atomic().smembers(&key).del(&key).ignore();
        take.sadd(&key, user.to_string()).ignore().expire(&key, kept).ignore();
        let (owners,): (Vec<String>,) = self.ask(&take).await.unwrap_or_default();
        owners.iter().filter_map(|owner| owner.parse().ok()).filter(|owner| *owner != user).collect()
    }

    /// Adds the user to the device's owners, keeping the others.
    pub async fn share(&self, device: DeviceId, user: UserId) {
        let (key, kept) = (key(device), KEPT.as_secs().cast_signed());
        let mut share = redis::pipe();
        share.atomic().sadd(&key, user.to_string()).ignore().sadd(&key, SHARED).ignore().expire(&key, kept).ignore();
        self.ask::<()>(&share).await;
    }

    /// `None` where Redis is away, slow or full.
    async fn ask<T: FromRedisValue>(&self, commands: &Pipeline) -> Option<T> {
        let asking = async {
            match self.connection().await? {
                Some(mut connection) => commands.query_async(&mut connection).await.map(Some),
                None => Ok(None),
            }
        };
        let failure = match timeout(PATIENCE, asking).await {
            Ok(Ok(answer)) => return answer,
            Ok(Err(error)) => error.to_string(),
            Err(_) => "timed out".to_owned(),
        };
        tracing::debug!(failure, "failed to read or update a device's owner in Redis");
        *self.link.lock().await = Link { connection: None, rests_until: Some(Instant::now() + REST) };
        None
    }

    /// `None` where Redis was away just now.
    async fn connection(&self) -> Result<Option<MultiplexedConnection>, RedisError> {
        let mut link = self.link.lock().await;
        if link.rests_until.is_some_and(|until| Instant::now() < until) {
            return Ok(None);
        }
        if link.connection.is_none() {
            link.connection = Some(self.client.connect().await?);
        }
        Ok(link.connection.clone())
    }
}
