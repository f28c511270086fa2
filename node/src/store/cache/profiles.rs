//! Cached user profiles.
//!
//! A cached profile is used if the store confirms that this node owns the slot, and its hash matches the committed one
//! ([`Versions`]). If no hash is known, Redis is not asked.

use std::{collections::HashMap, sync::Arc, time::Duration};

use futures_util::future::join_all;
use parking_lot::Mutex;
use tertulia_shard_map::{Epoch, Slot, UserId};
use tertulia_wire::cluster::ProfileRecord;

use super::{
    CacheLookup, Kind, count,
    flights::{Flights, Turn},
    pages::At,
    remote::{CachedValue, RedisUnavailable, RemoteCache},
    versions::{Ticket, Version, Versions},
};
use crate::store::{FoldBatch, StoreError};

/// How long a reader waits for another one's load.
const FLIGHT_TIMEOUT: Duration = Duration::from_millis(250);

pub struct Profiles {
    remote: RemoteCache,
    versions: Mutex<Versions>,
    flights: Flights<Vec<UserId>, Vec<ProfileRecord>>,
}

impl Profiles {
    pub fn new(remote: RemoteCache) -> Self {
        Self { remote, versions: Mutex::new(Versions::new()), flights: Flights::default() }
    }

    /// A cached [`Store::profiles`](crate::store::Store::profiles).
    pub async fn read(&self, at: At<'_>, users: &[UserId]) -> Result<Vec<ProfileRecord>, StoreError> {
        let mut users = users.to_vec();
        users.sort_unstable();
        users.dedup();
        match self.flights.join(&users) {
            Turn::Lead(lead) => {
                let kept = self.look_up(at, &users).await;
                let found = self.complete(at, &users, kept, CacheLookup::Hit).await?;
                lead.land(Arc::new(found.clone()));
                Ok(found)
            }
            Turn::Follow(follow) => {
                let landed = follow.landed(FLIGHT_TIMEOUT).await;
                let kept = landed.iter().flat_map(|landed| landed.iter()).map(|it| (it.user, it.clone())).collect();
                self.complete(at, &users, kept, CacheLookup::Shared).await
            }
        }
    }

    /// Fetches from Redis the profiles whose committed hash is known.
    async fn look_up(&self, at: At<'_>, users: &[UserId]) -> HashMap<UserId, ProfileRecord> {
        let asked: Vec<UserId> = {
            let mut versions = self.versions.lock();
            let is_known = |user: &UserId| versions.known(at.slot, at.epoch, *user).is_some();
            users.iter().copied().filter(is_known).collect()
        };
        (0..users.len() - asked.len()).for_each(|_| count(Kind::Profile, CacheLookup::Miss));
        let names: Vec<String> = asked.iter().map(|user| name(*user)).collect();
        let lying = join_all(names.iter().map(|name| self.remote.get::<ProfileRecord>(name))).await;
        let mut kept = HashMap::new();
        for (user, lying) in asked.into_iter().zip(lying) {
            let outcome = match lying {
                Ok(CachedValue::Value(record)) => {
                    kept.insert(user, record);
                    continue;
                }
                Ok(CachedValue::Foreign) => CacheLookup::Invalid,
                Ok(CachedValue::Nothing) => CacheLookup::Miss,
                Err(RedisUnavailable) => CacheLookup::Skipped,
            };
            count(Kind::Profile, outcome);
        }
        kept
    }

    /// Uses the profiles in `kept` that match their committed hash, and reads the rest from the store.
    async fn complete(
        &self,
        at: At<'_>,
        users: &[UserId],
        mut kept: HashMap<UserId, ProfileRecord>,
        outcome: CacheLookup,
    ) -> Result<Vec<ProfileRecord>, StoreError> {
        let missing: Vec<UserId> = users.iter().copied().filter(|user| !kept.contains_key(user)).collect();
        // Check ownership before comparing hashes: they are current only while this node owns the slot.
        let mut found = if missing.is_empty() {
            at.store.check_owner(at.slot, at.epoch).await?;
            Vec::new()
        } else {
            self.load(at, &missing).await?
        };
        let changed: Vec<UserId> = {
            let mut versions = self.versions.lock();
            let mut is_committed =
                |record: &ProfileRecord| versions.known(at.slot, at.epoch, record.user) == Some(Version::of(record));
            let stale: Vec<UserId> = kept.extract_if(|_, record| !is_committed(record)).map(|(user, _)| user).collect();
            stale
        };
        kept.iter().for_each(|_| count(Kind::Profile, outcome));
        changed.iter().for_each(|_| count(Kind::Profile, CacheLookup::Stale));
        if !changed.is_empty() {
            found.extend(self.load(at, &changed).await?);
        }
        found.extend(kept.into_values());
        Ok(found)
    }

    async fn load(&self, at: At<'_>, users: &[UserId]) -> Result<Vec<ProfileRecord>, StoreError> {
        let ticket: Ticket = self.versions.lock().begin();
        let loaded = at.store.profiles(at.slot, at.epoch, users).await?;
        {
            let mut versions = self.versions.lock();
            loaded.iter().for_each(|record| versions.learn(ticket, at.slot, at.epoch, record));
        }
        loaded.iter().for_each(|record| self.keep(record));
        Ok(loaded)
    }

    fn keep(&self, record: &ProfileRecord) {
        self.remote.put(name(record.user), record);
    }

    pub fn changing(&self, batch: &FoldBatch) {
        self.of_batch(batch, |versions, _, epoch, record| versions.changing(epoch, record.user));
    }

    pub fn changed(&self, batch: &FoldBatch) {
        self.of_batch(batch, Versions::changed);
        batch.profiles.iter().for_each(|(_, profile)| self.keep(&profile.record));
    }

    pub fn in_doubt(&self, batch: &FoldBatch) {
        self.of_batch(batch, |versions, slot, epoch, record| versions.in_doubt(slot, epoch, record.user));
    }

    fn of_batch(&self, batch: &FoldBatch, mut each: impl FnMut(&mut Versions, Slot, Epoch, &ProfileRecord)) {
        if batch.profiles.is_empty() {
            return;
        }
        let epochs: HashMap<Slot, Epoch> = batch.slots.iter().copied().collect();
        let mut versions = self.versions.lock();
        for (slot, profile) in &batch.profiles {
            if let Some(epoch) = epochs.get(slot) {
                each(&mut versions, *slot, *epoch, &profile.record);
            }
        }
    }
}

fn name(user: UserId) -> String {
    format!("tertulia:profile:{user}")
}
