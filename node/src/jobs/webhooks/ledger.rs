//! Tracks the pending webhooks of each slot's log. Pure: it takes the time and events, and returns what is due.
//!
//! An item is *open* from when it is seen in the log until the queue reports its job as final. An open item is
//! offered repeatedly: soon at first, so that the cursor follows closely, then at growing intervals.
//!
//! Invariant: every item in a slot's log up to `read_to` is open or has a final job. Later items are reported as
//! they commit, unless [`SlotState::is_behind`] says that the log must be read.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use tertulia_shard_map::{Epoch, EventId, Slot, StoreId};

use crate::store::{PageReach, WebhookItem, WebhookPage, WebhookSubject};

/// The longest pause between reads of a busy log, for a ledger with a `delay_ms`.
const READ_EVERY_MS_MAX: i64 = 10_000;

type Key = (EventId, WebhookSubject);

/// Times in milliseconds.
#[derive(Debug, Clone, Copy)]
pub struct LedgerSettings {
    /// The delay before a job is enqueued a second time, which also reveals whether it has finished. It doubles each
    /// time.
    pub ask_after_ms: i64,
    /// The longest delay before an unfinished job is enqueued again.
    pub offer_every_ms: i64,
    /// The most pending webhooks per slot.
    pub slot_max: usize,
    /// The most pending webhooks over all slots.
    pub items_max: usize,
    /// If above zero, items come only from reading the log, once their events are this old.
    pub delay_ms: i64,
}

/// The webhooks of one commit in one slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommittedBatch {
    pub slot: Slot,
    pub epoch: Epoch,
    /// The slot's last log entry before this batch.
    pub previous: EventId,
    /// The batch's last log entry, whether or not it causes a webhook.
    pub last: EventId,
    /// In log order.
    pub items: Vec<WebhookItem>,
}

/// A webhook to offer to the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Due {
    pub slot: Slot,
    pub item: WebhookItem,
}

/// A part of a slot's log that is to be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reading {
    pub slot: Slot,
    pub epoch: Epoch,
    pub store: StoreId,
    pub after: EventId,
}

/// A position to store: all webhooks of the slot's log up to `event` are finished.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cursor {
    pub slot: Slot,
    pub epoch: Epoch,
    pub store: StoreId,
    pub event: EventId,
}

struct SlotState {
    epoch: Epoch,
    store: StoreId,
    read_to: EventId,
    /// Whether entries after `read_to` must be read from the store.
    is_behind: bool,
    is_reading: bool,
    /// The earliest time for the next read.
    read_from_ms: i64,
    /// The last cursor that was passed to the lane for writing.
    reported: EventId,
    open: BTreeMap<Key, Open>,
}

struct Open {
    item: WebhookItem,
    /// How far the cursor may advance while this webhook is pending: a log position just before its event.
    before: EventId,
    due_ms: i64,
    wait_ms: i64,
}

impl SlotState {
    /// The log position up to which all webhooks are finished.
    fn cursor(&self) -> EventId {
        self.open.first_key_value().map_or(self.read_to, |(_, open)| open.before)
    }
}

pub struct Ledger {
    settings: LedgerSettings,
    slots: HashMap<Slot, SlotState>,
    timers: BTreeSet<(i64, Slot, Key)>,
    behind: BTreeSet<Slot>,
    /// Slots of which the cursor may have moved.
    moved: BTreeSet<Slot>,
}

impl Ledger {
    pub fn new(settings: LedgerSettings) -> Self {
        Self {
            settings,
            slots: HashMap::new(),
            timers: BTreeSet::new(),
            behind: BTreeSet::new(),
            moved: BTreeSet::new(),
        }
    }

    /// The number of pending webhooks: those seen in a log whose jobs have not finished.
    pub fn len(&self) -> usize {
        self.timers.len()
    }

    /// Starts tracking a slot whose stored cursor is `from`, and whose log ends at `last`.
    pub fn open(&mut self, slot: Slot, epoch: Epoch, store: StoreId, from: EventId, last: EventId) {
        self.close(slot);
        let state = SlotState {
            epoch,
            store,
            read_to: from,
            is_behind: from < last,
            is_reading: false,
            read_from_ms: 0,
            reported: from,
            open: BTreeMap::new(),
        };
        if state.is_behind {
            self.behind.insert(slot);
        }
        self.slots.insert(slot, state);
    }

    pub fn close(&mut self, slot: Slot) {
        let Some(state) = self.slots.remove(&slot) else { return };
        for (key, open) in state.open {
            self.timers.remove(&(open.due_ms, slot, key));
        }
        self.behind.remove(&slot);
        self.moved.remove(&slot);
    }

    pub fn committed(&mut self, batch: CommittedBatch, now_ms: i64) {
        let Some(state) = self.slots.get(&batch.slot).filter(|state| state.epoch == batch.epoch) else { return };
        if self.settings.delay_ms > 0 || state.is_behind || batch.previous > state.read_to {
            return self.fall_behind(batch.slot);
        }
        if self.take(batch.slot, batch.items, now_ms) {
            self.advance(batch.slot, batch.last);
        }
    }

    /// Records that a committed batch was dropped because the channel was full, so it must be read from the slot's log.
    pub fn missed(&mut self, slot: Slot, epoch: Epoch) {
        if self.slots.get(&slot).is_some_and(|state| state.epoch == epoch) {
            self.fall_behind(slot);
        }
    }

    /// Returns the log reads to start now. Each must end with [`Ledger::page`] or [`Ledger::not_read`].
    pub fn readings(&mut self, now_ms: i64, limit: usize) -> Vec<Reading> {
        if self.timers.len() > self.settings.items_max / 2 {
            return Vec::new();
        }
        let mut readings = Vec::new();
        for &slot in &self.behind {
            let Some(state) = self.slots.get_mut(&slot) else { continue };
            let has_room = state.open.len() <= self.settings.slot_max / 2;
            if readings.len() < limit && has_room && !state.is_reading && state.read_from_ms <= now_ms {
                state.is_reading = true;
                // Reset before the read, so that a commit that is missed during it causes another read.
                state.is_behind = false;
                readings.push(Reading { slot, epoch: state.epoch, store: state.store, after: state.read_to });
            }
        }
        for reading in &readings {
            self.behind.remove(&reading.slot);
        }
        readings
    }

    pub fn page(&mut self, slot: Slot, epoch: Epoch, page: WebhookPage, now_ms: i64) {
        let Some(state) = self.slots.get_mut(&slot).filter(|state| state.epoch == epoch) else { return };
        state.is_reading = false;
        let is_whole = self.take(slot, page.items, now_ms);
        if is_whole {
            self.advance(slot, page.read_to);
            self.pause(slot, page.reach, now_ms);
        }
        if !is_whole || page.reach != PageReach::End || self.slots.get(&slot).is_some_and(|state| state.is_behind) {
            self.fall_behind(slot);
        }
    }

    pub fn not_read(&mut self, slot: Slot, epoch: Epoch, again_ms: i64) {
        let Some(state) = self.slots.get_mut(&slot).filter(|state| state.epoch == epoch) else { return };
        state.is_reading = false;
        state.read_from_ms = again_ms;
        self.fall_behind(slot);
    }

    /// Returns up to `limit` items to offer to the queue now, and schedules their next offer.
    pub fn due(&mut self, now_ms: i64, limit: usize) -> Vec<Due> {
        let mut due = Vec::new();
        while due.len() < limit && self.timers.first().is_some_and(|(at_ms, ..)| *at_ms <= now_ms) {
            let Some((_, slot, key)) = self.timers.pop_first() else { break };
            let Some(open) = self.slots.get_mut(&slot).and_then(|state| state.open.get_mut(&key)) else { continue };
            open.due_ms = now_ms + open.wait_ms;
            open.wait_ms = (2 * open.wait_ms).min(self.settings.offer_every_ms);
            self.timers.insert((open.due_ms, slot, key));
            due.push(Due { slot, item: open.item });
        }
        due
    }

    /// Schedules another attempt at `at_ms` for webhooks that could not be enqueued.
    pub fn not_taken(&mut self, due: &[Due], at_ms: i64) {
        for &Due { slot, item } in due {
            let key = (item.event, item.subject);
            let Some(open) = self.slots.get_mut(&slot).and_then(|state| state.open.get_mut(&key)) else { continue };
            self.timers.remove(&(open.due_ms, slot, key));
            (open.due_ms, open.wait_ms) = (at_ms, self.settings.ask_after_ms);
            self.timers.insert((at_ms, slot, key));
        }
    }

    /// Removes an item whose job the queue reports as finished.
    pub fn is_final(&mut self, slot: Slot, item: WebhookItem) {
        let key = (item.event, item.subject);
        if let Some(open) = self.slots.get_mut(&slot).and_then(|state| state.open.remove(&key)) {
            self.timers.remove(&(open.due_ms, slot, key));
            self.moved.insert(slot);
        }
    }

    /// Takes the cursors that have advanced, for the lanes to write.
    pub fn take_cursors(&mut self) -> Vec<Cursor> {
        let mut cursors = Vec::new();
        for slot in std::mem::take(&mut self.moved) {
            let Some(state) = self.slots.get_mut(&slot) else { continue };
            let event = state.cursor();
            if event > state.reported {
                state.reported = event;
                cursors.push(Cursor { slot, epoch: state.epoch, store: state.store, event });
            }
        }
        cursors
    }

    /// Adds new webhooks as pending. Returns false if a limit is reached; the rest must then be read from the log.
    fn take(&mut self, slot: Slot, items: Vec<WebhookItem>, now_ms: i64) -> bool {
        let LedgerSettings { ask_after_ms, slot_max, items_max, .. } = self.settings;
        let Some(state) = self.slots.get_mut(&slot) else { return false };
        // All webhooks of one event are added together, even if that exceeds the limits.
        for of_event in items.chunk_by(|one, next| one.event == next.event) {
            let event = of_event[0].event;
            if event <= state.read_to {
                continue;
            }
            if state.open.len() >= slot_max || self.timers.len() >= items_max {
                self.fall_behind(slot);
                return false;
            }
            for &item in of_event {
                let open = Open { item, before: state.read_to, due_ms: now_ms, wait_ms: ask_after_ms };
                state.open.insert((event, item.subject), open);
                self.timers.insert((now_ms, slot, (event, item.subject)));
            }
            state.read_to = event;
        }
        true
    }

    /// Postpones the next read of the slot's log until its next event can be `delay_ms` old.
    fn pause(&mut self, slot: Slot, reach: PageReach, now_ms: i64) {
        let delay_ms = self.settings.delay_ms;
        let next_ms = match reach {
            PageReach::Part => return,
            PageReach::End => now_ms,
            PageReach::Before { created_at_ms } => created_at_ms,
        };
        if let Some(state) = self.slots.get_mut(&slot) {
            state.read_from_ms = (next_ms + delay_ms).max(now_ms + (delay_ms / 10).min(READ_EVERY_MS_MAX));
        }
    }

    fn advance(&mut self, slot: Slot, to: EventId) {
        if let Some(state) = self.slots.get_mut(&slot)
            && state.read_to < to
        {
            state.read_to = to;
            self.moved.insert(slot);
        }
    }

    fn fall_behind(&mut self, slot: Slot) {
        if let Some(state) = self.slots.get_mut(&slot) {
            state.is_behind = true;
            if !state.is_reading {
                self.behind.insert(slot);
            }
        }
    }
}

#[cfg(test)]
mod tests;
