//! Decides which reads of the feed the audit log gets. A consumer polls without end, and would fill it.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use tertulia_wire::audit::Act;

const RECORD_INTERVAL: Duration = Duration::from_secs(60);
/// The most readers tracked. For any further reader, every read goes into the audit log.
const READERS_MAX: usize = 1024;

/// When a read was last recorded, by key and address.
#[derive(Default)]
pub struct FeedReaders(Mutex<HashMap<(String, Option<String>), Instant>>);

impl FeedReaders {
    /// Whether a recent entry stands for this act too. If not, the caller must record it.
    pub fn is_recorded(&self, act: &Act, now: Instant) -> bool {
        let mut readers = self.0.lock();
        readers.retain(|_, at| now.duration_since(*at) < RECORD_INTERVAL);
        let reader = (act.actor.to_string(), act.from.clone());
        let is_recorded = readers.contains_key(&reader);
        if readers.len() < READERS_MAX {
            readers.entry(reader).or_insert(now);
        }
        is_recorded
    }
}

#[cfg(test)]
mod tests {
    use tertulia_wire::audit::{Actor, Outcome};

    use super::*;

    #[test]
    fn each_key_and_address_is_recorded_once_a_minute() {
        let (readers, start) = (FeedReaders::default(), Instant::now());
        let reads = [("a", "x", 0), ("a", "x", 59), ("b", "x", 59), ("a", "y", 59), ("a", "x", 60), ("a", "x", 61)];
        let skipped = reads.map(|(key, from, seconds)| {
            let act = Act { from: Some(from.into()), ..Act::new(Actor::ApiKey(key.into()), "read", Outcome::Ok) };
            readers.is_recorded(&act, start + Duration::from_secs(seconds))
        });
        assert_eq!(skipped, [false, true, false, false, false, true]);
    }
}
