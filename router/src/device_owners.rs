//! Records who holds a device: the user who registered it last, or several users who share it. The previous user gets
//! no more notifications on it, even if the app could not unregister it. One person's accounts in several teams hold it
//! together.
//!
//! The record is in Redis, because only a mailbox's owner knows that user's devices. If Redis has lost the previous
//! owner, a worker detects the change before it notifies. A registration fails unless Redis has recorded it.

use std::time::Duration;

use redis::RedisResult;
use tertulia_connect::{RedisClient, RedisLink};
use tertulia_shard_map::{DeviceId, UserId};
use tertulia_wire::device_owners::{SHARED, key};

use crate::auth::PersonId;

const REDIS_TIMEOUT: Duration = Duration::from_secs(1);
/// Longer than an app is expected to receive notifications without being opened.
const OWNERS_TTL: Duration = Duration::from_secs(180 * 24 * 60 * 60);

pub struct DeviceOwners(RedisLink);

impl DeviceOwners {
    pub fn new(client: RedisClient) -> Self {
        Self(RedisLink::required(client))
    }

    /// Makes the user the only owner, besides the same person's other accounts. Returns the owners that it has replaced.
    pub async fn take(&self, device: DeviceId, user: UserId, person: Option<PersonId>) -> RedisResult<Vec<UserId>> {
        if !self.accounts_of(device, person).await?.is_empty() {
            return self.add(device, vec![user.to_string()]).await.map(|()| Vec::new());
        }
        let (key, kept) = (key(device), OWNERS_TTL.as_secs().cast_signed());
        let members: Vec<String> = [user.to_string()].into_iter().chain(person.map(marker)).collect();
        let mut take = redis::pipe();
        take.atomic().smembers(&key).del(&key).ignore();
        take.sadd(&key, members).ignore().expire(&key, kept).ignore();
        let (owners,): (Vec<String>,) = self.0.pipeline(&take, REDIS_TIMEOUT).await?;
        Ok(owners.iter().filter_map(|owner| owner.parse().ok()).filter(|owner| *owner != user).collect())
    }

    /// Adds the user to the device's owners, keeping the others.
    pub async fn share(&self, device: DeviceId, user: UserId) -> RedisResult<()> {
        self.add(device, vec![user.to_string(), SHARED.to_owned()]).await
    }

    /// The device's owners, if they are all accounts of this person.
    pub async fn accounts_of(&self, device: DeviceId, person: Option<PersonId>) -> RedisResult<Vec<UserId>> {
        let Some(person) = person else { return Ok(Vec::new()) };
        let members: Vec<String> = self.0.command(redis::cmd("SMEMBERS").arg(key(device)), REDIS_TIMEOUT).await?;
        let is_theirs = members.contains(&marker(person)) && !members.iter().any(|it| it == SHARED);
        Ok(members.iter().filter(|_| is_theirs).filter_map(|it| it.parse().ok()).collect())
    }

    async fn add(&self, device: DeviceId, members: Vec<String>) -> RedisResult<()> {
        let (key, kept) = (key(device), OWNERS_TTL.as_secs().cast_signed());
        let mut add = redis::pipe();
        add.atomic().sadd(&key, members).ignore().expire(&key, kept).ignore();
        self.0.pipeline(&add, REDIS_TIMEOUT).await
    }
}

/// The member of a device's set that says whose accounts the owners are.
fn marker(person: PersonId) -> String {
    format!("person:{:032x}", u128::from_be_bytes(person.0))
}
