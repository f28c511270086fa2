//! Inbox rows that are folded and not yet written, and the deliveries that wait for them. Pure.
//!
//! A message and its marks change the same rows several times within seconds, so a busy writer keeps them here and writes each
//! once. Nothing is at risk meanwhile: the deliveries are not acknowledged, so their senders repeat them to the next owner.

use std::{mem, sync::Arc, time::Duration};

use tertulia_shard_map::{ConversationId, Slot, UserId};
use tertulia_wire::cluster::InboxRow;
use tokio::time::Instant;

use super::{
    changes::{RowKey, Rows},
    queue::FoldJob,
};
use crate::mailbox::delivery::Ticket;

/// At either limit, all rows are written at once.
const ROWS_MAX: usize = 16 * 1024;
const DELIVERIES_MAX: usize = 64 * 1024;
/// With at most this many items in the last one or two delay periods, batching saves little, so rows are written
/// without delay.
const QUIET_ITEMS_MAX: usize = 128;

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

pub(super) struct Unwritten {
    rows: Rows,
    deliveries: Vec<FoldedDelivery>,
    delay: Duration,
    due_at: Option<Instant>,
    /// The items since `counted_from`, and those of the period before.
    items: [usize; 2],
    counted_from: Instant,
}

impl Unwritten {
    pub fn new(delay: Duration, now: Instant) -> Self {
        Self { rows: Rows::new(), deliveries: Vec::new(), delay, due_at: None, items: [0; 2], counted_from: now }
    }

    pub fn row(&self, key: &RowKey) -> Option<&(Slot, InboxRow)> {
        self.rows.get(key)
    }

    /// When the buffered rows must be written.
    pub const fn due_at(&self) -> Option<Instant> {
        self.due_at
    }

    /// Buffers the folded jobs, and moves the rows whose write can wait out of `changed`.
    pub fn add(
        &mut self,
        jobs: Vec<FoldJob>,
        changed: &mut Rows,
        mut can_wait: impl FnMut(&RowKey, &InboxRow) -> bool,
        now: Instant,
    ) {
        for (key, (slot, row)) in mem::take(changed) {
            if can_wait(&key, &row) {
                self.rows.insert(key, (slot, row));
            } else {
                self.rows.remove(&key);
                changed.insert(key, (slot, row));
            }
        }
        let is_quiet = self.count(jobs.iter().map(|job| job.items.len()).sum(), now) <= QUIET_ITEMS_MAX;
        let folded = |FoldJob { from, slot, ticket, stream, .. }| FoldedDelivery { from, slot, ticket, stream };
        self.deliveries.extend(jobs.into_iter().map(folded));
        if is_quiet || self.rows.len() >= ROWS_MAX || self.deliveries.len() >= DELIVERIES_MAX {
            self.write_by(now);
        } else {
            self.write_by(now + self.delay);
        }
    }

    fn count(&mut self, items: usize, now: Instant) -> usize {
        let elapsed = now - self.counted_from;
        if elapsed >= self.delay {
            self.items = [0, if elapsed < 2 * self.delay { self.items[0] } else { 0 }];
            self.counted_from = now;
        }
        self.items[0] += items;
        self.items.iter().sum()
    }

    /// Makes the buffered rows and deliveries due no later than `at`.
    pub fn write_by(&mut self, at: Instant) {
        let is_empty = self.rows.is_empty() && self.deliveries.is_empty();
        self.due_at = (!is_empty).then(|| self.due_at.map_or(at, |due_at| due_at.min(at)));
    }

    /// If they are due, moves all rows to `changed`. Returns the deliveries that its commit completes.
    pub fn take_due(&mut self, changed: &mut Rows, now: Instant) -> Vec<FoldedDelivery> {
        if self.due_at.take_if(|due_at| *due_at <= now).is_none() {
            return Vec::new();
        }
        changed.append(&mut self.rows);
        mem::take(&mut self.deliveries)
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
        let dropped: Vec<_> = self.deliveries.extract_if(.., |it| it.slot == slot).collect();
        if !dropped.is_empty() {
            self.write_by(now);
        }
        dropped
    }
}

#[cfg(test)]
mod tests;
