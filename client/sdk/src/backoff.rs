//! The growing delay before a failed database or request is tried again. A full disk stays full until someone frees space.

use std::time::Duration;

use tertulia_backoff::Backoff;
use tokio::time::Instant;

const BACKOFF: Backoff = Backoff::from_millis(2_000, 30_000);
/// After this long without a failure, the delay is reset.
const RESET_AFTER: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub struct FailureBackoff {
    last: Option<(Instant, Backoff)>,
}

impl FailureBackoff {
    /// Records a failure, and returns the delay before the next attempt.
    pub fn failed(&mut self, now: Instant) -> Duration {
        let recent = self.last.filter(|(at, _)| now.saturating_duration_since(*at) < RESET_AFTER);
        let mut backoff = recent.map_or(BACKOFF, |(_, backoff)| backoff);
        let wait = backoff.next_delay();
        self.last = Some((now, backoff));
        wait
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delay_grows_and_resets_after_a_minute_without_failures() {
        let (mut backoff, mut now) = (FailureBackoff::default(), Instant::now());
        let mut waits = Vec::new();
        for _ in 0..6 {
            let wait = backoff.failed(now);
            waits.push(wait.as_secs());
            now += wait;
        }
        assert_eq!(waits, [2, 4, 8, 16, 30, 30]);
        assert_eq!(backoff.failed(now + RESET_AFTER).as_secs(), 2);
    }
}
