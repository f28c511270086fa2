//! On a busy router, receipts and the replies to marks and typing wait for the session's next write. Pure.
//!
//! They are five of the eight frames that a direct message causes, and a write costs more than all that a router does
//! for its frame. The order of envelopes never changes: any other envelope flushes the delayed ones.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

/// A router counts as busy while the average gap between delayable envelopes is below this.
const QUIET_GAP_US: u64 = 2_000;
/// How long it takes at most to notice that the load has changed.
const MEMORY_US: u64 = 1_000_000;
/// Client libraries keep four marks in flight, and send no further one before a reply.
const REPLIES_MAX: u8 = 4;
/// Far below the smallest `router.session_queue_bytes`, so that delayed output never keeps a session from reading.
pub const DELAYED_BYTES_MAX: usize = 8 * 1024;

/// How soon a push must be written. Later variants are more urgent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    #[default]
    Receipt,
    /// Written when the task for [crowded rooms](super::crowds) wakes the session.
    Crowd,
    Now,
}

/// Decides for a whole router how long an envelope may wait.
pub struct DelayPolicy {
    delay: Duration,
    started: Instant,
    /// When a quiet router would have written all envelopes so far, in microseconds since `started`.
    caught_up_us: AtomicU64,
}

impl DelayPolicy {
    pub fn new(delay: Duration, now: Instant) -> Self {
        Self { delay, started: now, caught_up_us: AtomicU64::new(0) }
    }

    /// Counts an envelope. Returns until when it may wait, if at all.
    fn deadline(&self, now: Instant) -> Option<Instant> {
        let now_us = u64::try_from(now.saturating_duration_since(self.started).as_micros()).ok()?;
        // A count that is lost between two threads does not matter.
        let behind_us = self.caught_up_us.load(Ordering::Relaxed).saturating_sub(now_us);
        self.caught_up_us.store(now_us + (behind_us + QUIET_GAP_US).min(2 * MEMORY_US), Ordering::Relaxed);
        (behind_us >= MEMORY_US && !self.delay.is_zero()).then(|| now + self.delay)
    }
}

/// Whether a session has pending output, and how soon it must be written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Output {
    #[default]
    Nothing,
    Delayed {
        until: Instant,
        replies: u8,
    },
    Due,
}

impl Output {
    /// Records new delayable envelopes, of which `new_replies` are replies.
    pub fn add_delayable(&mut self, new_replies: u8, delay_policy: &DelayPolicy, now: Instant) {
        *self = match (*self, delay_policy.deadline(now)) {
            (Self::Nothing, Some(until)) => Self::Delayed { until, replies: new_replies },
            (Self::Delayed { until, replies }, _) if replies + new_replies < REPLIES_MAX => {
                Self::Delayed { until, replies: replies + new_replies }
            }
            _ => Self::Due,
        };
    }

    pub const fn delayed_until(self) -> Option<Instant> {
        if let Self::Delayed { until, .. } = self { Some(until) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DELAY: Duration = Duration::from_millis(250);
    const BURST: u64 = MEMORY_US / QUIET_GAP_US;

    fn busy(delay: Duration, now: Instant) -> DelayPolicy {
        let delay_policy = DelayPolicy::new(delay, now);
        (0..BURST).for_each(|_| assert_eq!(delay_policy.deadline(now), None));
        delay_policy
    }

    #[test]
    fn only_a_busy_router_delays_and_only_while_it_is_busy() {
        let start = Instant::now();
        let quiet = DelayPolicy::new(DELAY, start);
        (0..10 * BURST).for_each(|n| assert_eq!(quiet.deadline(start + Duration::from_micros(n * QUIET_GAP_US)), None));
        let delay_policy = busy(DELAY, start);
        (0..10 * BURST).for_each(|_| assert_eq!(delay_policy.deadline(start), Some(start + DELAY)));
        assert_eq!(delay_policy.deadline(start + Duration::from_micros(MEMORY_US + 1)), None);
        assert_eq!(busy(Duration::ZERO, start).deadline(start), None, "turned off");
    }

    #[test]
    fn the_first_envelope_sets_the_deadline_and_the_fourth_reply_ends_the_wait() {
        let start = Instant::now();
        let (delay_policy, mut output) = (busy(DELAY, start), Output::Nothing);
        for replies in [1, 0, 1, 0, 0, 1] {
            output.add_delayable(
                replies,
                &delay_policy,
                output.delayed_until().map_or(start, |until| until - DELAY / 2),
            );
            assert_eq!(output.delayed_until(), Some(start + DELAY));
        }
        output.add_delayable(1, &delay_policy, start);
        assert_eq!(output, Output::Due);
        output.add_delayable(0, &delay_policy, start);
        assert_eq!(output, Output::Due, "nothing holds back what is due");
    }
}
