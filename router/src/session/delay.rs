//! On a busy router, receipts and the replies to marks and typing wait for the session's next write. Pure.
//!
//! They are five of the eight frames that a direct message causes, and a write costs more than all that a router does
//! for its frame. So do the events of a crowded room that follow each other closely. The order of envelopes never changes: any other
//! envelope takes the waiting ones along.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

/// A router is busy while such envelopes come closer together than this, on average.
const QUIET_GAP_US: u64 = 2_000;
/// How long it takes at most to notice that the load has changed.
const MEMORY_US: u64 = 1_000_000;
/// Client libraries keep four marks in flight, and send no further one before a reply.
const REPLIES_MAX: u8 = 4;
/// Far below the smallest `router.session_queue_bytes`, so that what waits never keeps a session from reading.
pub const DELAYED_BYTES_MAX: usize = 8 * 1024;
/// An event that one node sends to so many of this router's sessions is for a crowd.
pub const CROWD_SESSIONS: usize = 32;
/// A session gets one write of such events in this time.
const CROWD_INTERVAL: Duration = Duration::from_millis(100);

/// How soon a push must be written. Later variants are more urgent.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Urgency {
    #[default]
    Receipt,
    Crowd,
    Now,
}

/// Decides for a whole router how long an envelope may wait.
pub struct Pace {
    delay: Duration,
    started: Instant,
    /// When a quiet router would have written all envelopes so far, in microseconds since `started`.
    caught_up_us: AtomicU64,
}

impl Pace {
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

/// What a session has for its client, and how soon that must be written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Output {
    #[default]
    Nothing,
    Delayed {
        until: Instant,
        replies: u8,
        /// The most urgent of what waits.
        urgency: Urgency,
    },
    Due,
}

impl Output {
    /// Adds envelopes that may wait, of which so many are replies.
    pub fn add_delayable(&mut self, new_replies: u8, pace: &Pace, now: Instant) {
        *self = match (*self, pace.deadline(now)) {
            (Self::Nothing, Some(until)) => Self::Delayed { until, replies: new_replies, urgency: Urgency::Receipt },
            (Self::Delayed { until, replies, urgency }, _) if replies + new_replies < REPLIES_MAX => {
                Self::Delayed { until, replies: replies + new_replies, urgency }
            }
            _ => Self::Due,
        };
    }

    /// Adds events for a crowd. They are written at once, unless that was done just before. `next_turn` is the session's own, and is
    /// only for this.
    pub fn add_for_crowd(&mut self, next_turn: &mut Instant, pace: &Pace, now: Instant) {
        let turn = if pace.deadline(now).is_some() { now.max(*next_turn) } else { now };
        let (until, replies) = match *self {
            Self::Due | Self::Delayed { urgency: Urgency::Crowd, .. } => return,
            Self::Delayed { until, replies, .. } => (until.min(turn), replies),
            Self::Nothing => (turn, 0),
        };
        *next_turn = until + CROWD_INTERVAL.min(pace.delay);
        *self = if until > now { Self::Delayed { until, replies, urgency: Urgency::Crowd } } else { Self::Due };
    }

    /// The pushes that can stay in their queue until the delay is over: this one, and less urgent ones.
    pub const fn sleeps_through(self) -> Option<Urgency> {
        if let Self::Delayed { urgency, .. } = self { Some(urgency) } else { None }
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

    fn busy(delay: Duration, now: Instant) -> Pace {
        let pace = Pace::new(delay, now);
        (0..BURST).for_each(|_| assert_eq!(pace.deadline(now), None));
        pace
    }

    #[test]
    fn only_a_busy_router_delays_and_only_while_it_is_busy() {
        let start = Instant::now();
        let quiet = Pace::new(DELAY, start);
        (0..10 * BURST).for_each(|n| assert_eq!(quiet.deadline(start + Duration::from_micros(n * QUIET_GAP_US)), None));
        let pace = busy(DELAY, start);
        (0..10 * BURST).for_each(|_| assert_eq!(pace.deadline(start), Some(start + DELAY)));
        assert_eq!(pace.deadline(start + Duration::from_micros(MEMORY_US + 1)), None);
        assert_eq!(busy(Duration::ZERO, start).deadline(start), None, "turned off");
    }

    #[test]
    fn the_first_envelope_sets_the_deadline_and_the_fourth_reply_ends_the_wait() {
        let start = Instant::now();
        let (pace, mut output) = (busy(DELAY, start), Output::Nothing);
        for replies in [1, 0, 1, 0, 0, 1] {
            output.add_delayable(replies, &pace, output.delayed_until().map_or(start, |until| until - DELAY / 2));
            assert_eq!(output.delayed_until(), Some(start + DELAY));
        }
        output.add_delayable(1, &pace, start);
        assert_eq!(output, Output::Due);
        output.add_delayable(0, &pace, start);
        assert_eq!(output, Output::Due, "nothing holds back what is due");
    }

    #[test]
    fn a_crowds_first_event_is_written_at_once_and_later_ones_once_in_each_interval() {
        let start = Instant::now();
        let (pace, mut next_turn) = (busy(DELAY, start), start);
        let mut add = |mut output: Output, after: Duration| {
            output.add_for_crowd(&mut next_turn, &pace, start + after);
            output
        };
        let waits = |intervals| Output::Delayed {
            until: start + intervals * CROWD_INTERVAL,
            replies: 0,
            urgency: Urgency::Crowd,
        };
        // Keeps the router busy meanwhile.
        (0..BURST).for_each(|_| assert!(pace.deadline(start).is_some()));
        assert_eq!(add(Output::Nothing, Duration::ZERO), Output::Due);
        assert_eq!(add(Output::Nothing, CROWD_INTERVAL / 4), waits(1));
        assert_eq!(add(waits(1), CROWD_INTERVAL / 2), waits(1));
        let receipt = Output::Delayed { until: start + 2 * DELAY, replies: 0, urgency: Urgency::Receipt };
        assert_eq!(add(receipt, CROWD_INTERVAL), waits(2), "an event does not wait as long as a receipt");
        assert_eq!(add(Output::Nothing, 3 * CROWD_INTERVAL), Output::Due, "the room has calmed down");
    }

    #[test]
    fn a_quiet_router_writes_a_crowds_events_at_once() {
        let start = Instant::now();
        let (pace, mut next_turn) = (Pace::new(DELAY, start), start);
        for _ in 0..3 {
            let mut output = Output::Nothing;
            output.add_for_crowd(&mut next_turn, &pace, start);
            assert_eq!(output, Output::Due);
        }
    }
}
