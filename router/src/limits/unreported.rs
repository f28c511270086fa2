//! Sends that this router admits by itself and reports to Redis afterwards. Pure.
//!
//! Invariant: of one user's sends, at most a tenth of the limit were admitted here without an answer from Redis since.
//! So all routers together exceed a limit by at most that tenth each.

use std::{collections::HashMap, mem, time::Instant};

use super::{Deed, Limit};

/// The part of a limit that one router may admit by itself.
const SHARE: u32 = 10;
/// Further users wait for Redis.
const USERS_MAX: usize = 100_000;

#[derive(Default)]
pub struct Unreported {
    /// When each was admitted.
    waiting: HashMap<Deed, Vec<Instant>>,
    /// How many are in reports without an answer.
    in_flight: HashMap<Deed, usize>,
    /// Users who have used over half of their limit, and until when that counts.
    near_limit: HashMap<Deed, Instant>,
    sweep_at: Option<Instant>,
}

impl Unreported {
    /// False if Redis must decide.
    pub fn admit(&mut self, deed: Deed, limit: Limit, now: Instant) -> bool {
        if self.sweep_at.is_none_or(|at| at <= now) {
            self.near_limit.retain(|_, until| *until > now);
            self.sweep_at = Some(now + limit.window);
        }
        let unconfirmed = self.waiting.get(&deed).map_or(0, Vec::len) + self.in_flight.get(&deed).unwrap_or(&0);
        let admits = unconfirmed < (limit.count / SHARE) as usize
            && self.waiting.len() + self.near_limit.len() < USERS_MAX
            && self.near_limit.get(&deed).is_none_or(|until| *until <= now);
        if admits {
            self.waiting.entry(deed).or_default().push(now);
        }
        admits
    }

    /// One user's, to go with a request to Redis. They stay here too, in case that is cancelled.
    pub fn of(&self, deed: Deed) -> Vec<Instant> {
        self.waiting.get(&deed).cloned().unwrap_or_default()
    }

    /// Begins a report, which [`reported`](Self::reported) ends.
    pub fn take(&mut self) -> Vec<(Deed, Vec<Instant>)> {
        self.in_flight = self.waiting.iter().map(|(deed, times)| (*deed, times.len())).collect();
        mem::take(&mut self.waiting).into_iter().collect()
    }

    pub fn reported(&mut self) {
        self.in_flight.clear();
    }

    /// Notes how many of the user's sends Redis has in its window.
    pub fn counted(&mut self, deed: Deed, limit: Limit, used: u32, now: Instant) {
        if used > limit.count / 2 && (self.near_limit.len() < USERS_MAX || self.near_limit.contains_key(&deed)) {
            self.near_limit.insert(deed, now + limit.window);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tertulia_shard_map::UserId;

    use super::{super::Action, *};

    const LIMIT: Limit = Limit { count: 30, window: Duration::from_secs(60) };

    fn deed() -> Deed {
        Deed::of_user(UserId::from_u128(1), Action::Send)
    }

    fn admitted(unreported: &mut Unreported, limit: Limit, now: Instant) -> usize {
        (0..100).filter(|_| unreported.admit(deed(), limit, now)).count()
    }

    #[test]
    fn a_tenth_is_admitted_until_redis_has_answered() {
        let (mut unreported, now) = (Unreported::default(), Instant::now());
        assert_eq!(admitted(&mut unreported, Limit { count: 9, ..LIMIT }, now), 0);
        assert_eq!(admitted(&mut unreported, LIMIT, now), 3);
        assert_eq!(unreported.take(), [(deed(), vec![now; 3])]);
        assert_eq!(admitted(&mut unreported, LIMIT, now), 0);
        unreported.counted(deed(), LIMIT, 15, now);
        unreported.reported();
        assert_eq!(admitted(&mut unreported, LIMIT, now), 3);
    }

    #[test]
    fn above_half_of_the_limit_redis_decides_for_a_window() {
        let (mut unreported, now) = (Unreported::default(), Instant::now());
        unreported.counted(deed(), LIMIT, 16, now);
        assert_eq!(admitted(&mut unreported, LIMIT, now + LIMIT.window / 2), 0);
        assert_eq!(admitted(&mut unreported, LIMIT, now + 2 * LIMIT.window), 3);
        assert!(unreported.near_limit.is_empty());
    }
}
