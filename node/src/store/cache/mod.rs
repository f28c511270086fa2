//! A Redis cache for frequent reads: history pages ([`pages`]) and profiles ([`profiles`]).
//!
//! - A cached value is never returned unchecked. Each read also asks the store, in one snapshot, whether this node
//!   still owns the slot and, for a conversation, who may read it and what its newest event is. The value is checked
//!   against that, or against what this owner knows to be committed. So a Redis that is stale, slow, full, flushed,
//!   down or corrupt costs bounded time and never changes an answer.
//! - Correctness needs no invalidation, so no invalidation can be lost.
//!
//! Not here: message writes, and rows that change with every message (inboxes) or that decide permissions (members,
//! blocks, devices).

mod budget;
mod codec;
mod flights;
mod pages;
mod profiles;
mod remote;
mod versions;

use std::{sync::Arc, time::Duration};

use tertulia_connect::RedisClient;
use tertulia_runtime::{
    config::CacheConfig,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::UserId;
use tertulia_wire::cluster::{HistoryEvents, HistoryRead, ProfileRecord};

use self::{pages::Pages, profiles::Profiles, remote::RemoteCache};
use crate::{
    metrics as names,
    store::{FoldBatch, StoreError},
};

pub use pages::At;

/// The read cache. Cheap to clone. A disabled part is `None`, and its reads go straight to the store.
#[derive(Clone)]
pub struct Cache {
    pages: Option<Arc<Pages>>,
    profiles: Option<Arc<Profiles>>,
}

/// Creates the cache, and starts its Redis task if any part is enabled.
pub fn start(config: CacheConfig, client: RedisClient, supervisor: &Supervisor) -> Cache {
    let has_pages = config.enabled && config.pages;
    let has_profiles = config.enabled && config.profiles;
    if !has_pages && !has_profiles {
        return Cache { pages: None, profiles: None };
    }
    let (remote, inputs) = RemoteCache::new(client, Duration::from_millis(config.ttl_ms), config.bytes_max);
    supervisor.spawn(TaskSpec::fatal("cache"), remote.clone().run(inputs, supervisor.token()));
    Cache {
        pages: has_pages.then(|| Arc::new(Pages::new(remote.clone()))),
        profiles: has_profiles.then(|| Arc::new(Profiles::new(remote))),
    }
}

impl Cache {
    /// A cached [`Store::history`](crate::store::Store::history).
    pub async fn history(&self, at: At<'_>, read: &HistoryRead) -> Result<Option<HistoryEvents>, StoreError> {
        match &self.pages {
            Some(pages) => pages.history(at, read).await,
            None => Ok(at.store.history(at.slot, at.epoch, read).await?.map(super::FoundHistory::readable)),
        }
    }

    /// A cached [`Store::profiles`](crate::store::Store::profiles).
    pub async fn profiles(&self, at: At<'_>, users: &[UserId]) -> Result<Vec<ProfileRecord>, StoreError> {
        match &self.profiles {
            Some(profiles) => profiles.read(at, users).await,
            None => at.store.profiles(at.slot, at.epoch, users).await,
        }
    }

    /// Call before committing a batch. Its profiles bypass the cache until the outcome is known.
    pub fn profiles_changing(&self, batch: &FoldBatch) {
        if let Some(profiles) = &self.profiles {
            profiles.changing(batch);
        }
    }

    /// Records that the whole batch is committed.
    pub fn profiles_changed(&self, batch: &FoldBatch) {
        if let Some(profiles) = &self.profiles {
            profiles.changed(batch);
        }
    }

    /// Records that the batch is not known to be committed. Its slots' profiles bypass the cache for the rest of the
    /// epoch.
    pub fn profiles_in_doubt(&self, batch: &FoldBatch) {
        if let Some(profiles) = &self.profiles {
            profiles.in_doubt(batch);
        }
    }
}

#[derive(Clone, Copy)]
enum Kind {
    Page,
    Profile,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CacheLookup {
    Hit,
    Shared,
    Miss,
    Stale,
    Invalid,
    Skipped,
}

fn count(kind: Kind, outcome: CacheLookup) {
    let kind = match kind {
        Kind::Page => "page",
        Kind::Profile => "profile",
    };
    let outcome = match outcome {
        CacheLookup::Hit => "hit",
        CacheLookup::Shared => "shared",
        CacheLookup::Miss => "miss",
        CacheLookup::Stale => "stale",
        CacheLookup::Invalid => "invalid",
        CacheLookup::Skipped => "skipped",
    };
    metrics::counter!(names::CACHE_REQUESTS_TOTAL, "kind" => kind, "outcome" => outcome).increment(1);
}
