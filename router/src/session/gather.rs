//! A busy router starts its clients' commands together, at fixed moments. Pure.
//!
//! They then share packets to the nodes, statements and commits, and each thread on their way wakes once for all of them.
//!
//! A router is busy if many users act. A frame is an action if its session was quiet before, so a few clients that each wait for
//! a reply before they send again never make it busy.

use std::{
    sync::atomic::{AtomicU64, Ordering::Relaxed},
    time::{Duration, Instant},
};

use super::Now;

const QUIET: Duration = Duration::from_millis(100);
/// So many actions within one window make the router busy, until the end of the next.
const BUSY_ACTIONS: u64 = 50;
const WINDOW: Duration = Duration::from_millis(500);

/// Decides for a whole router when a frame is handled. A count that is lost between two threads does not matter.
pub struct Gathering {
    interval: Duration,
    /// A multiple of the interval on the wall clock, so that all routers choose the same moments.
    origin: Instant,
    window: AtomicU64,
    actions: AtomicU64,
    first_calm_window: AtomicU64,
}

impl Gathering {
    pub fn new(interval_ms: u64, now: Now) -> Self {
        let past = Duration::from_millis(now.unix_ms.unsigned_abs().checked_rem(interval_ms).unwrap_or(0));
        let (window, actions, first_calm_window) = Default::default();
        let origin = now.instant.checked_sub(past).unwrap_or(now.instant);
        Self { interval: Duration::from_millis(interval_ms), origin, window, actions, first_calm_window }
    }

    /// Counts a frame, whose session had its last one at `previous`. Returns until when it waits, if at all.
    pub fn holds_until(&self, previous: Option<Instant>, now: Instant) -> Option<Instant> {
        let elapsed = now.saturating_duration_since(self.origin);
        let window = (elapsed.as_millis() / WINDOW.as_millis()) as u64;
        if previous.is_none_or(|at| at + QUIET <= now) {
            let earlier = if self.window.swap(window, Relaxed) == window { self.actions.load(Relaxed) } else { 0 };
            self.actions.store(earlier + 1, Relaxed);
            if earlier + 1 >= BUSY_ACTIONS {
                self.first_calm_window.store(window + 2, Relaxed);
            }
        }
        let waited = Duration::from_nanos(elapsed.as_nanos().checked_rem(self.interval.as_nanos())? as u64);
        (window < self.first_calm_window.load(Relaxed)).then(|| now + (self.interval - waited))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// For a second, each session sends a frame every `every_ms`. Returns what `holds_until` said of the last frame.
    fn last_of(gathering: &Gathering, start: Instant, sessions: u32, every_ms: u32) -> Option<Instant> {
        let times = (0..1000 * sessions / every_ms).map(|frame| start + MS * frame * every_ms / sessions);
        times.map(|at| gathering.holds_until(at.checked_sub(MS * every_ms), at)).fold(None, |_, last| last)
    }

    #[test]
    fn frames_wait_only_while_many_users_act() {
        let start = Instant::now();
        let gathering = Gathering::new(20, Now { instant: start, unix_ms: 0 });
        assert_eq!(last_of(&gathering, start, 10, 1), None, "a few fast senders");
        assert_eq!(last_of(&gathering, start + MS * 1000, 80, 1000), None, "a light load");
        assert_eq!(last_of(&gathering, start + MS * 2000, 200, 1000), Some(start + MS * 3000));
        assert_eq!(gathering.holds_until(None, start + MS * 3500), None, "the load has ended");
        assert_eq!(last_of(&Gathering::new(0, Now::read()), start, 200, 1000), None, "turned off");
    }

    #[test]
    fn routers_that_started_at_different_times_choose_the_same_moments() {
        let start = Instant::now();
        for later_ms in [0, 7, 33] {
            let gathering = Gathering::new(20, Now { instant: start + MS * later_ms, unix_ms: later_ms.into() });
            assert_eq!(last_of(&gathering, start + MS * 50, 200, 1000), Some(start + MS * 1060));
        }
    }
}
