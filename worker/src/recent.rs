//! Remembers this worker's recent work, so that it is not repeated if Redis loses its record.

use std::{
    collections::HashSet,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

/// Longer than whoever offers a job takes to hear that it is final.
const KEPT: Duration = Duration::from_secs(600);
/// Beyond, the oldest are forgotten early.
const PARTS_MAX: usize = 100_000;

/// Recently finished parts of jobs, in two generations that each cover half the retention time.
#[derive(Default)]
pub struct Recent(Mutex<Generations>);

struct Generations {
    young: HashSet<String>,
    old: HashSet<String>,
    since: Instant,
}

impl Default for Generations {
    fn default() -> Self {
        Self { young: HashSet::new(), old: HashSet::new(), since: Instant::now() }
    }
}

impl Recent {
    pub fn add(&self, job: &str, part: &str) {
        let mut generations = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        generations.turn(Instant::now());
        generations.young.insert(key(job, part));
    }

    pub fn has(&self, job: &str, part: &str) -> bool {
        let key = key(job, part);
        let generations = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        generations.young.contains(&key) || generations.old.contains(&key)
    }
}

impl Generations {
    fn turn(&mut self, now: Instant) {
        if now.duration_since(self.since) >= KEPT || self.young.len() >= PARTS_MAX / 2 {
            self.old = std::mem::take(&mut self.young);
            self.since = now;
        }
    }
}

fn key(job: &str, part: &str) -> String {
    format!("{job} {part}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_done_is_known_for_a_while_and_never_takes_more_than_its_room() {
        let recent = Recent::default();
        recent.add("job", "phone");
        assert!(recent.has("job", "phone") && !recent.has("job", "tablet") && !recent.has("other", "phone"));
        for number in 0..PARTS_MAX {
            recent.add("other", &number.to_string());
        }
        let generations = recent.0.lock().expect("nobody panicked");
        assert!(generations.young.len() + generations.old.len() <= PARTS_MAX);
        drop(generations);
        assert!(!recent.has("job", "phone"));
    }

    #[test]
    fn time_turns_it_too() {
        let mut generations = Generations::default();
        let start = generations.since;
        generations.young.insert(key("a", "b"));
        generations.turn(start + KEPT);
        assert!(generations.young.is_empty() && generations.old.contains("a b"));
        generations.turn(start + 2 * KEPT);
        assert!(generations.old.is_empty());
    }
}
