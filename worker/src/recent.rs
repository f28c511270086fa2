//! Remembers this worker's recent work, so that it is not repeated if Redis loses its record.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tertulia_shard_map::Generations;

/// Longer than the node that offers a job takes to learn that the job is final.
const TTL: Duration = Duration::from_secs(1200);
/// Above this number, the oldest parts are evicted before they expire.
const PARTS_MAX: usize = 100_000;

/// Recently finished parts of jobs, each with the time when it expires.
pub struct Recent(Mutex<Generations<String, Instant>>);

impl Default for Recent {
    fn default() -> Self {
        Self(Mutex::new(Generations::new(PARTS_MAX / 2)))
    }
}

impl Recent {
    pub fn add(&self, job: &str, part: &str, now: Instant) {
        self.0.lock().insert(key(job, part), now + TTL);
    }

    pub fn has(&self, job: &str, part: &str, now: Instant) -> bool {
        let parts = self.0.lock();
        parts.peek(&key(job, part)).is_some_and(|expires_at| now < *expires_at)
    }
}

fn key(job: &str, part: &str) -> String {
    format!("{job} {part}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_finished_part_is_remembered_until_it_expires() {
        let (recent, now) = (Recent::default(), Instant::now());
        recent.add("job", "phone", now);
        assert!(recent.has("job", "phone", now + TTL / 2));
        assert!(!recent.has("job", "tablet", now) && !recent.has("other", "phone", now));
        assert!(!recent.has("job", "phone", now + TTL));
    }

    #[test]
    fn the_oldest_parts_are_evicted_at_the_limit() {
        let (recent, now) = (Recent::default(), Instant::now());
        for number in 0..=PARTS_MAX {
            recent.add("job", &number.to_string(), now);
        }
        assert!(!recent.has("job", "0", now));
        assert!(recent.has("job", &(PARTS_MAX / 2).to_string(), now));
    }
}
