//! This router's sessions by id. Every push looks one up, so the table is sharded, with a lock per shard.

use std::{
    collections::HashMap,
    hash::{BuildHasherDefault, Hasher},
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

use parking_lot::{Mutex, MutexGuard};
use tertulia_shard_map::SessionId;

use super::push_queue::PushQueue;

const SHARDS: usize = 64;

/// Cheap to clone; all clones are one registry.
#[derive(Clone)]
pub struct Registry {
    inner: Arc<Inner>,
}

struct Inner {
    shards: [Mutex<Shard>; SHARDS],
    sessions: AtomicUsize,
}

type Shard = HashMap<SessionId, Arc<PushQueue>, BuildHasherDefault<IdHasher>>;

/// Removes the session when dropped.
pub struct Registration {
    registry: Registry,
    push_queue: Arc<PushQueue>,
}

impl Registry {
    pub fn new() -> Self {
        let inner = Inner { shards: std::array::from_fn(|_| Mutex::default()), sessions: AtomicUsize::new(0) };
        Self { inner: Arc::new(inner) }
    }

    pub fn register(&self, push_queue: Arc<PushQueue>) -> Registration {
        self.shard(push_queue.id).insert(push_queue.id, push_queue.clone());
        self.inner.sessions.fetch_add(1, Ordering::Relaxed);
        Registration { registry: self.clone(), push_queue }
    }

    pub fn get(&self, id: SessionId) -> Option<Arc<PushQueue>> {
        self.shard(id).get(&id).cloned()
    }

    pub fn len(&self) -> usize {
        self.inner.sessions.load(Ordering::Relaxed)
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Visits every session, one shard locked at a time: `visit` must be short and must not call back.
    pub fn for_each(&self, mut visit: impl FnMut(&Arc<PushQueue>)) {
        for shard in &self.inner.shards {
            shard.lock().values().for_each(&mut visit);
        }
    }

    fn shard(&self, id: SessionId) -> MutexGuard<'_, Shard> {
        self.inner.shards[id.to_u128() as usize % SHARDS].lock()
    }
}

impl Default for Registry {
    fn default() -> Self {
        Self::new()
    }
}

impl Registration {
    pub(super) fn push_queue(&self) -> &Arc<PushQueue> {
        &self.push_queue
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        let removed = self.registry.shard(self.push_queue.id).remove(&self.push_queue.id);
        if removed.is_some() {
            self.registry.inner.sessions.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

/// Session ids are made here and end in 80 random bits: some of those are as good as any hash of them.
#[derive(Default)]
struct IdHasher(u64);

impl Hasher for IdHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = self.0.rotate_left(8) ^ u64::from(*byte);
        }
    }

    fn write_u128(&mut self, id: u128) {
        // The low bits choose the shard.
        self.0 = (id >> 8) as u64;
    }
}

#[cfg(test)]
mod tests {
    use tertulia_wire::client::Format;

    use super::*;

    fn push_queue(id: u128) -> Arc<PushQueue> {
        Arc::new(PushQueue::new(SessionId::from_u128(id), Format::Json, 1000))
    }

    #[test]
    fn a_session_is_found_until_its_registration_is_dropped() {
        let registry = Registry::new();
        let registrations: Vec<_> = (0..1000).map(|id| registry.register(push_queue(id))).collect();
        assert_eq!(registry.len(), 1000);
        assert!((0..1000).all(|id| registry.get(SessionId::from_u128(id)).is_some()));
        drop(registrations);
        assert!(registry.is_empty());
        assert!(registry.get(SessionId::from_u128(1)).is_none());
    }
}
