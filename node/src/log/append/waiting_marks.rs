//! Collects watermarks, so that many share one commit and one delivery. Pure.
//!
//! Marks get one commit of their own in each interval. With 100 ms, Ana's read at 0 ms is committed at once. Bea's at 10 ms
//! and Cai's at 60 ms share a commit at 100 ms, or that of a message from 75 ms on. Their replies follow it. They do not go
//! with earlier messages, which would all lose their cheaper statement.

use std::{mem, time::Duration};

use tokio::time::Instant;

pub(super) struct WaitingMarks<T> {
    marks: Vec<T>,
    interval: Duration,
    /// This many watermarks fill a batch, and are committed without delay.
    batch_max: usize,
    not_before: Instant,
}

impl<T> WaitingMarks<T> {
    pub fn new(interval: Duration, batch_max: usize, now: Instant) -> Self {
        Self { marks: Vec::new(), interval, batch_max, not_before: now }
    }

    pub fn push(&mut self, mark: T) {
        self.marks.push(mark);
    }

    /// When the waiting watermarks must be committed.
    pub fn due_at(&self) -> Option<Instant> {
        (!self.marks.is_empty()).then_some(self.not_before)
    }

    /// `has_company`: other commands are about to be committed.
    pub fn take_due(&mut self, now: Instant, has_company: bool) -> Vec<T> {
        let early = if has_company { self.interval / 4 } else { Duration::ZERO };
        if self.due_at().is_some_and(|at| at <= now + early) {
            self.not_before = now + self.interval;
        } else if self.marks.len() < self.batch_max {
            return Vec::new();
        }
        self.take_all()
    }

    pub fn take_all(&mut self) -> Vec<T> {
        mem::take(&mut self.marks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_millis(100);

    fn offer(marks: &mut WaitingMarks<u32>, mark: u32, now: Instant) -> Vec<u32> {
        marks.push(mark);
        marks.take_due(now, false)
    }

    #[test]
    fn marks_after_the_first_wait_for_the_interval_or_for_a_full_batch() {
        let start = Instant::now();
        let (mut marks, now) = (WaitingMarks::new(INTERVAL, 3, start), start + 1000 * INTERVAL);
        assert_eq!(offer(&mut marks, 0, now), [0]);
        assert_eq!([1, 2, 3, 4].map(|mark| offer(&mut marks, mark, now)), [vec![], vec![], vec![1, 2, 3], vec![]]);
        assert_eq!(marks.due_at(), Some(now + INTERVAL));
        assert_eq!(marks.take_due(now + INTERVAL, false), [4]);
        assert_eq!(marks.due_at(), None);
    }

    #[test]
    fn marks_that_are_nearly_due_go_with_other_commands() {
        let now = Instant::now();
        let mut marks = WaitingMarks::new(INTERVAL, 3, now);
        assert_eq!([0, 1].map(|mark| offer(&mut marks, mark, now)), [vec![0], vec![]]);
        let taken = [(2, true), (3, false), (3, true)]
            .map(|(quarters, has_company)| marks.take_due(now + quarters * INTERVAL / 4, has_company));
        assert_eq!(taken, [vec![], vec![], vec![1]]);
    }

    #[test]
    fn marks_are_released_at_once_if_the_interval_is_zero() {
        let now = Instant::now();
        let mut marks = WaitingMarks::new(Duration::ZERO, 3, now);
        (0..5).for_each(|mark| assert_eq!(offer(&mut marks, mark, now), [mark]));
    }
}
