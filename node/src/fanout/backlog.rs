//! Measures how far the mailboxes lag behind the log.

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use tertulia_runtime::clock;

use super::tail::{Priority, Tail};

use crate::store::entry::made_ms;

/// The backlog as fan-out last measured it. Cheap to clone.
#[derive(Clone)]
pub struct Backlog(Arc<Counts>);

#[derive(Default)]
struct Counts {
    /// How long a mailbox may delay the acknowledgement of a non-urgent send.
    allowed_ms: i64,
    /// Since when an acknowledgement is overdue, in Unix milliseconds; 0 if none is.
    oldest_ms: AtomicI64,
    /// The age of `oldest_ms` at the last measurement.
    measured_lag_ms: AtomicI64,
    streams_behind: AtomicUsize,
}

impl Backlog {
    /// `allowed` is how long a mailbox may delay the acknowledgement of a non-urgent send. It does not count as lag.
    pub fn new(allowed: Duration) -> Self {
        Self(Arc::new(Counts { allowed_ms: allowed.as_millis() as i64, ..Counts::default() }))
    }

    pub(super) fn look<'a>(&self, tails: impl Iterator<Item = &'a Tail>) {
        let (now_ms, mut oldest_ms, mut behind) = (clock::unix_ms(), None, 0);
        for tail in tails {
            let urgent = tail.oldest_unacknowledged(Priority::Urgent).map(made_ms);
            let waiting = tail.oldest_unacknowledged(Priority::MayWait).map(|it| made_ms(it) + self.0.allowed_ms);
            oldest_ms = [oldest_ms, urgent, waiting.filter(|due_ms| *due_ms < now_ms)].into_iter().flatten().min();
            behind += tail.streams_behind();
        }
        self.0.oldest_ms.store(oldest_ms.unwrap_or_default(), Ordering::Relaxed);
        self.0.measured_lag_ms.store(oldest_ms.map_or(0, |oldest_ms| now_ms - oldest_ms), Ordering::Relaxed);
        self.0.streams_behind.store(behind, Ordering::Relaxed);
    }

    /// How late the oldest missing acknowledgement of a mailbox is. `None` if none is late.
    pub fn lag(&self) -> Option<Duration> {
        let oldest_ms = self.0.oldest_ms.load(Ordering::Relaxed);
        let lag_ms = u64::try_from(clock::unix_ms() - oldest_ms).unwrap_or_default();
        (oldest_ms > 0).then(|| Duration::from_millis(lag_ms))
    }

    /// The [`lag`](Self::lag) when it was measured, without the time since.
    pub fn measured_lag(&self) -> Duration {
        Duration::from_millis(u64::try_from(self.0.measured_lag_ms.load(Ordering::Relaxed)).unwrap_or_default())
    }

    /// The number of streams that are catching up from the stored log.
    pub fn streams_behind(&self) -> usize {
        self.0.streams_behind.load(Ordering::Relaxed)
    }
}
