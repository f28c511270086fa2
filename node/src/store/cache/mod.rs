//! A Redis cache for the [`pages`] of groups.
//!
//! - A cached page is never returned unchecked. Each read also asks the store, in one snapshot, whether this node still
//!   owns the slot, who may read the conversation, and what its newest event is. So a Redis that is stale, slow, full,
//!   flushed, down or corrupt costs bounded time and never changes an answer.
//! - Correctness needs no invalidation, so no invalidation can be lost.

mod budget;
mod codec;
mod flights;
mod pages;
mod remote;

use std::{sync::Arc, time::Duration};

use tertulia_connect::RedisClient;
use tertulia_runtime::{
    config::CacheConfig,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_wire::cluster::{HistoryEvents, HistoryRead};

use self::{pages::Pages, remote::RemoteCache};
use crate::{metrics as names, store::StoreError};

pub use pages::At;

/// The read cache, or `None` if it is off. Cheap to clone.
#[derive(Clone)]
pub struct Cache(Option<Arc<Pages>>);

/// Creates the cache, and starts its Redis task if it is on.
pub fn start(config: CacheConfig, client: RedisClient, supervisor: &Supervisor) -> Cache {
    if !(config.enabled && config.pages) {
        return Cache(None);
    }
    let (remote, inputs) = RemoteCache::new(client, Duration::from_millis(config.ttl_ms), config.bytes_max);
    supervisor.spawn(TaskSpec::fatal("cache"), remote.clone().run(inputs, supervisor.token()));
    Cache(Some(Arc::new(Pages::new(remote))))
}

impl Cache {
    /// A cached [`Store::history`](crate::store::Store::history). The page of a direct conversation is seldom read twice,
    /// and a single event costs the store no more than the check of a cached one, so those are not cached.
    pub async fn history(&self, at: At<'_>, read: &HistoryRead) -> Result<Option<HistoryEvents>, StoreError> {
        if let Some(page) = at.store.history_from_tail((at.slot, at.epoch), read).await? {
            return Ok(Some(page));
        }
        match self.0.as_ref().filter(|_| !read.conversation.is_direct() && read.limit > 1) {
            Some(pages) => pages.history(at, read).await,
            None => Ok(at.store.history(at.slot, at.epoch, read).await?.map(super::FoundHistory::readable)),
        }
    }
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

fn count(outcome: CacheLookup) {
    let outcome = match outcome {
        CacheLookup::Hit => "hit",
        CacheLookup::Shared => "shared",
        CacheLookup::Miss => "miss",
        CacheLookup::Stale => "stale",
        CacheLookup::Invalid => "invalid",
        CacheLookup::Skipped => "skipped",
    };
    metrics::counter!(names::CACHE_REQUESTS_TOTAL, "kind" => "page", "outcome" => outcome).increment(1);
}
