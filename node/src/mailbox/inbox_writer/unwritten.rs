//! Inbox rows that are folded and not yet written, and the deliveries that wait for them. Pure.
//!
//! Ana's message changes Bea's row at 0 s, and Bea's read changes it again at 1 s. At 5 s the row is written once, and
//! the first delivery is acknowledged; the second follows at 6 s. If Bea syncs at 2 s, her rows are written then. If
//! the node dies at 3 s, the sender repeats both deliveries to the next owner.

use std::{collections::VecDeque, mem, sync::Arc, time::Duration};

use tertulia_shard_map::{ConversationId, Slot, UserId};
use tertulia_wire::cluster::InboxRow;
use tokio::time::Instant;

use super::{
    changes::{RowKey, Rows},
    queue::FoldJob,
};
use crate::mailbox::delivery::Ticket;

/// Above either limit, the oldest period is due at once.
const ROWS_MAX: usize = 32 * 1024;
const DELIVERIES_MAX: usize = 256 * 1024;
/// The delay is divided into this many periods. The rows of a period share a commit.
const PERIODS: u32 = 10;
/// A commit takes no further period once it has this many rows, because syncs and new sessions wait behind it.
const COMMIT_ROWS: usize = 4096;

/// One stream of a delivery, folded and not yet acknowledged.
pub(super) struct FoldedDelivery {
    pub from: Slot,
    pub slot: Slot,
    ticket: Arc<Ticket>,
    stream: usize,
}

impl FoldedDelivery {
    pub fn acknowledge(self) {
        self.ticket.commit(self.stream);
    }
}

/// Its deliveries are complete once its own rows and those of all earlier periods are written.
struct Period {
    due_at: Instant,
    /// The rows whose first unwritten change was in this period.
    keys: Vec<RowKey>,
    deliveries: Vec<FoldedDelivery>,
}

pub(super) struct Unwritten {
    rows: Rows,
    periods: VecDeque<Period>,
    delay: Duration,
}

impl Unwritten {
    pub const fn new(delay: Duration) -> Self {
        Self { rows: Rows::new(), periods: VecDeque::new(), delay }
    }

    pub fn row(&self, key: &RowKey) -> Option<&(Slot, InboxRow)> {
        self.rows.get(key)
    }

    /// When the oldest rows must be written.
    pub fn due_at(&self) -> Option<Instant> {
        self.periods.front().map(|period| period.due_at)
    }

    /// Buffers the folded jobs, and moves the rows whose write can wait out of `changed`.
    pub fn add(
        &mut self,
        jobs: Vec<FoldJob>,
        changed: &mut Rows,
        mut can_wait: impl FnMut(&RowKey, &InboxRow) -> bool,
        now: Instant,
    ) {
        let due_at = now + self.delay;
        let current = self.periods.pop_back_if(|last| due_at <= last.due_at + self.delay / PERIODS);
        let mut period = current.unwrap_or(Period { due_at, keys: Vec::new(), deliveries: Vec::new() });
        for (key, (slot, row)) in mem::take(changed) {
            if !can_wait(&key, &row) {
                self.rows.remove(&key);
                changed.insert(key, (slot, row));
            } else if self.rows.insert(key, (slot, row)).is_none() {
                period.keys.push(key);
            }
        }
        let folded = |FoldJob { from, slot, ticket, stream, .. }| FoldedDelivery { from, slot, ticket, stream };
        period.deliveries.extend(jobs.into_iter().map(folded));
        self.periods.extend(Some(period).filter(|it| !it.keys.is_empty() || !it.deliveries.is_empty()));
    }

    /// Makes the buffered rows and deliveries due no later than `at`.
    pub fn write_by(&mut self, at: Instant) {
        self.periods.iter_mut().for_each(|period| period.due_at = period.due_at.min(at));
    }

    /// Moves due rows to `changed`. Returns the deliveries that its commit completes.
    pub fn take_due(&mut self, changed: &mut Rows, now: Instant) -> Vec<FoldedDelivery> {
        let (mut deliveries, rows_max) = (Vec::new(), changed.len() + COMMIT_ROWS);
        while (self.is_full() || changed.len() < rows_max && self.due_at().is_some_and(|at| at <= now))
            && let Some(mut period) = self.periods.pop_front()
        {
            changed.extend(period.keys.iter().filter_map(|key| self.rows.remove_entry(key)));
            deliveries.append(&mut period.deliveries);
        }
        deliveries
    }

    fn is_full(&self) -> bool {
        self.rows.len() > ROWS_MAX || self.periods.iter().map(|it| it.deliveries.len()).sum::<usize>() > DELIVERIES_MAX
    }

    pub fn take_user(&mut self, user: UserId, changed: &mut Rows) {
        let all = (user, ConversationId::from_u128(0))..=(user, ConversationId::from_u128(u128::MAX));
        changed.extend(self.rows.extract_if(all, |_, _| true));
    }

    pub fn take_slot(&mut self, slot: Slot, changed: &mut Rows) {
        changed.extend(self.rows.extract_if(.., |_, (of, _)| *of == slot));
    }

    /// Drops a slot's rows, and returns its deliveries. The other slots become due now, because senders retry only once
    /// their whole call is answered.
    pub fn forget_slot(&mut self, slot: Slot, now: Instant) -> Vec<FoldedDelivery> {
        self.rows.retain(|_, (of, _)| *of != slot);
        let dropped: Vec<_> =
            self.periods.iter_mut().flat_map(|it| it.deliveries.extract_if(.., |it| it.slot == slot)).collect();
        if !dropped.is_empty() {
            self.write_by(now);
        }
        dropped
    }
}

#[cfg(test)]
mod tests;
