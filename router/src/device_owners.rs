//! Records who holds a device: the user who registered it last, or several users who share it. The previous user gets
//! no more notifications on it, even if the app could not unregister it.
//!
//! The record is in Redis, because only a mailbox's owner knows that user's devices. If Redis has lost the previous
//! owner, a worker detects the change before it notifies. A registration fails unless Redis has recorded it.

use std::time::Duration;

use redis::RedisResult;
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_shard_map::{DeviceId, UserId};
use tertulia_wire::device_owners::{SHARED, key};

const REDIS_TIMEOUT: Duration = Duration::from_secs(1);
/// Longer than an app is expected to receive notifications without being opened.
const OWNERS_TTL: Duration = Duration::from_secs(180 * 24 * 60 * 60);

pub struct DeviceOwners(RedisLink);

impl DeviceOwners {
    pub fn new(client: RedisClient) -> Self {
        Self(RedisLink::required(client))
    }

    /// Makes the user the only owner. Returns the other owners that Redis knew.
    pub async fn take(&self, device: DeviceId, user: UserId) -> RedisResult<Vec<UserId>> {
        let (key, kept) = (key(device), OWNERS_TTL.as_secs().cast_signed());
        let mut take = redis::pipe();
        take.atomic().smembers(&key).del(&key).ignore();
        take.sadd(&key, user.to_string()).ignore().expire(&key, kept).ignore();
        let (owners,): (Vec<String>,) = self.0.pipeline(&take, REDIS_TIMEOUT).await?;
        Ok(owners.iter().filter_map(|owner| owner.parse().ok()).filter(|owner| *owner != user).collect())
    }

    /// Adds the user to the device's owners, keeping the others.
    pub async fn share(&self, device: DeviceId, user: UserId) -> RedisResult<()> {
        let (key, kept) = (key(device), OWNERS_TTL.as_secs().cast_signed());
        let mut share = redis::pipe();
        share.atomic().sadd(&key, user.to_string()).ignore().sadd(&key, SHARED).ignore().expire(&key, kept).ignore();
        self.0.pipeline(&share, REDIS_TIMEOUT).await
    }
}
