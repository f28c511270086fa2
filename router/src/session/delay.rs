//! Receipts, presence, and the replies to marks and typing wait for the session's next write. Pure.
//!
//! Receipts and those replies are five of the eight frames that a direct message causes, and a write costs more than all that a router does
//! for its frame. The order of envelopes never changes: any other envelope flushes the delayed ones.
//!
//! The delay grows with the load: each envelope adds 2 ms to a virtual queue that the whole router shares. A single
//! receipt is written at once. Of 50 together, the last waits 98 ms, or leaves earlier with a message to its session.
//! Above 500 a second the queue grows, and all wait for up to `router.receipt_delay_ms`. Presence waits four times as long.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

const TURN_US: u64 = 2_000;
/// The longest virtual queue, and so the longest time for the delay to return to zero. It is at least the highest
/// `router.receipt_delay_ms`.
const LINE_MAX_US: u64 = 1_000_000;
const PRESENCE_DELAYS: u32 = 4;
/// Client libraries keep four marks in flight, and send no further one before a reply.
const REPLIES_MAX: u8 = 4;
/// Far below the smallest `router.session_queue_bytes`, so that delayed output never keeps a session from reading.
pub const DELAYED_BYTES_MAX: usize = 8 * 1024;

/// How soon a push must be written. Later variants are more urgent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    /// Somebody has come or gone.
    #[default]
    Presence,
    Receipt,
    /// Written when the task for [crowded rooms](super::crowds) wakes the session.
    Crowd,
    Now,
}

/// Decides for a whole router how long an envelope may wait.
pub struct DelayPolicy {
    delay: Duration,
    started: Instant,
    /// When the last envelope's turn ends, in microseconds since `started`.
    caught_up_us: AtomicU64,
}

impl DelayPolicy {
    pub fn new(delay: Duration, now: Instant) -> Self {
        Self { delay, started: now, caught_up_us: AtomicU64::new(0) }
    }

    /// Counts an envelope. Returns until when it may wait.
    fn deadline(&self, urgency: Urgency, now: Instant) -> Instant {
        let now_us = now.saturating_duration_since(self.started).as_micros() as u64;
        // A count that is lost between two threads does not matter.
        let line_us = self.caught_up_us.load(Ordering::Relaxed).saturating_sub(now_us);
        self.caught_up_us.store(now_us + (line_us + TURN_US).min(LINE_MAX_US), Ordering::Relaxed);
        let longest = if urgency == Urgency::Presence { PRESENCE_DELAYS * self.delay } else { self.delay };
        now + longest.min(Duration::from_micros(line_us))
    }

    /// The most urgent pushes that can wait for a write at `until`.
    pub fn can_wait_for(&self, until: Instant, now: Instant) -> Urgency {
        if until <= now + self.delay { Urgency::Receipt } else { Urgency::Presence }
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
    pub fn add_delayable(&mut self, urgency: Urgency, new_replies: u8, delay_policy: &DelayPolicy, now: Instant) {
        *self = match (*self, delay_policy.deadline(urgency, now)) {
            (Self::Nothing, until) if until > now => Self::Delayed { until, replies: new_replies },
            (Self::Delayed { until: earlier, replies }, until) if replies + new_replies < REPLIES_MAX => {
                Self::Delayed { until: until.min(earlier), replies: replies + new_replies }
            }
            _ => Self::Due,
        };
    }

    /// Records a new envelope that may wait until then.
    pub fn wait_until(&mut self, until: Instant) {
        *self = match *self {
            Self::Nothing => Self::Delayed { until, replies: 0 },
            Self::Delayed { until: earlier, replies } => Self::Delayed { until: until.min(earlier), replies },
            Self::Due => Self::Due,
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

    fn busy(delay: Duration, now: Instant) -> DelayPolicy {
        let delay_policy = DelayPolicy::new(delay, now);
        for turn in 0..5000 {
            assert_eq!(
                delay_policy.deadline(Urgency::Receipt, now),
                now + delay.min(Duration::from_micros(turn * TURN_US))
            );
        }
        delay_policy
    }

    #[test]
    fn output_is_not_delayed_once_the_load_ends_or_if_the_delay_is_zero() {
        let start = Instant::now();
        let delay_policy = busy(DELAY, start);
        for turn in 0..5000 {
            let mut output = Output::Nothing;
            output.add_delayable(
                Urgency::Receipt,
                1,
                &delay_policy,
                start + Duration::from_micros(LINE_MAX_US + turn * TURN_US),
            );
            assert_eq!(output, Output::Due);
        }
        assert_eq!(busy(Duration::ZERO, start).deadline(Urgency::Presence, start), start, "turned off");
    }

    #[test]
    fn presence_waits_longer_than_a_receipt_but_does_not_hold_one_back() {
        let start = Instant::now();
        let (delay_policy, mut output) = (busy(DELAY, start), Output::Nothing);
        for (urgency, delay) in [(Urgency::Presence, 4 * DELAY), (Urgency::Receipt, DELAY)] {
            output.add_delayable(urgency, 0, &delay_policy, start);
            assert_eq!(output.delayed_until(), Some(start + delay));
            assert_eq!(delay_policy.can_wait_for(start + delay, start), urgency);
        }
    }

    #[test]
    fn delayed_output_is_flushed_at_the_first_envelopes_deadline_or_on_the_fourth_reply() {
        let start = Instant::now();
        let (delay_policy, mut output) = (busy(DELAY, start), Output::Nothing);
        for replies in [1, 0, 1, 0, 0, 1] {
            output.add_delayable(
                Urgency::Receipt,
                replies,
                &delay_policy,
                output.delayed_until().map_or(start, |until| until - DELAY / 2),
            );
            assert_eq!(output.delayed_until(), Some(start + DELAY));
        }
        output.add_delayable(Urgency::Receipt, 1, &delay_policy, start);
        assert_eq!(output, Output::Due);
        output.add_delayable(Urgency::Receipt, 0, &delay_policy, start);
        assert_eq!(output, Output::Due, "nothing holds back what is due");
    }
}
