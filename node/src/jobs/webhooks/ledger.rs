//! Tracks the pending webhooks of each slot's log. Pure: it takes the time and events, and returns what is due.
//!
//! A message is *open* from when it is seen in the log until the queue reports its job as final. An open message is
//! offered repeatedly: soon at first, so that the cursor follows closely, then at growing intervals.
//!
//! Invariant: every message in a slot's log up to `read_to` is open or has a final job. Later messages are reported as
//! they commit, unless [`Slate::is_behind`] says that the log must be read.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use tertulia_shard_map::{Epoch, EventId, Slot, StoreId, UserId};

use crate::store::{LoggedMessage, MessagePage, PageReach};

/// Times in milliseconds.
#[derive(Debug, Clone, Copy)]
pub struct LedgerSettings {
    /// The delay between a job's first and second offer. It doubles with each offer.
    pub ask_after_ms: i64,
    /// The longest time between two offers.
    pub offer_every_ms: i64,
    /// Open messages of one slot.
    pub slot_max: usize,
    /// Open messages of all slots together.
    pub messages_max: usize,
    pub users_max: usize,
}

/// What was committed together in a slot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lot {
    pub slot: Slot,
    pub epoch: Epoch,
    /// The newest entry of the log before these.
    pub previous: EventId,
    /// The newest of these, whether it is a message or not.
    pub last: EventId,
    /// In order.
    pub messages: Vec<LoggedMessage>,
}

/// A webhook to offer to the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Due {
    Message(Slot, LoggedMessage),
    User(UserId),
}

/// A part of a slot's log that is to be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reading {
    pub slot: Slot,
    pub epoch: Epoch,
    pub store: StoreId,
    pub after: EventId,
}

/// Everything of the slot's log up to this entry is handled: for the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cursor {
    pub slot: Slot,
    pub epoch: Epoch,
    pub store: StoreId,
    pub event: EventId,
}

struct Slate {
    epoch: Epoch,
    store: StoreId,
    read_to: EventId,
    /// The log goes on after `read_to`.
    is_behind: bool,
    is_reading: bool,
    /// Not to be read before then.
    read_from_ms: i64,
    /// What the lane was told last.
    told: EventId,
    open: BTreeMap<EventId, Open>,
}

struct Open {
    message: LoggedMessage,
    /// Nothing between this place in the log and the message is a message.
    before: EventId,
    due_ms: i64,
    wait_ms: i64,
}

impl Slate {
    /// Everything up to here is handled.
    fn cursor(&self) -> EventId {
        self.open.first_key_value().map_or(self.read_to, |(_, open)| open.before)
    }
}

pub struct Ledger {
    settings: LedgerSettings,
    slots: HashMap<Slot, Slate>,
    timers: BTreeSet<(i64, Slot, EventId)>,
    behind: BTreeSet<Slot>,
    /// Slots of which the cursor may have moved.
    moved: BTreeSet<Slot>,
    users: VecDeque<UserId>,
    users_from_ms: i64,
}

impl Ledger {
    pub fn new(settings: LedgerSettings) -> Self {
        Self {
            settings,
            slots: HashMap::new(),
            timers: BTreeSet::new(),
            behind: BTreeSet::new(),
            moved: BTreeSet::new(),
            users: VecDeque::new(),
            users_from_ms: 0,
        }
    }

    /// How many messages are open.
    pub fn len(&self) -> usize {
        self.timers.len()
    }

    /// The number of pending user webhooks.
    pub fn users(&self) -> usize {
        self.users.len()
    }

    /// The log goes to `last`, and everything up to `from` is handled.
    pub fn open(&mut self, slot: Slot, epoch: Epoch, store: StoreId, from: EventId, last: EventId) {
        self.close(slot);
        let slate = Slate {
            epoch,
            store,
            read_to: from,
            is_behind: from < last,
            is_reading: false,
            read_from_ms: 0,
            told: from,
            open: BTreeMap::new(),
        };
        if slate.is_behind {
            self.behind.insert(slot);
        }
        self.slots.insert(slot, slate);
    }

    pub fn close(&mut self, slot: Slot) {
        let Some(slate) = self.slots.remove(&slot) else { return };
        for (event, open) in slate.open {
            self.timers.remove(&(open.due_ms, slot, event));
        }
        self.behind.remove(&slot);
        self.moved.remove(&slot);
    }

    pub fn committed(&mut self, lot: Lot, now_ms: i64) {
        let Some(slate) = self.slots.get(&lot.slot).filter(|slate| slate.epoch == lot.epoch) else { return };
        if slate.is_behind || lot.previous > slate.read_to {
            return self.fall_behind(lot.slot);
        }
        if self.take(lot.slot, lot.messages, now_ms) {
            self.advance(lot.slot, lot.last);
        }
    }

    /// Records that a commit in the slot did not fit, and must be read from the log.
    pub fn missed(&mut self, slot: Slot, epoch: Epoch) {
        if self.slots.get(&slot).is_some_and(|slate| slate.epoch == epoch) {
            self.fall_behind(slot);
        }
    }

    /// What of the logs is to be read now. Each is then to be answered by [`Ledger::page`] or [`Ledger::not_read`].
    pub fn readings(&mut self, now_ms: i64, limit: usize) -> Vec<Reading> {
        if self.timers.len() > self.settings.messages_max / 2 {
            return Vec::new();
        }
        let mut readings = Vec::new();
        for &slot in &self.behind {
            let Some(slate) = self.slots.get_mut(&slot) else { continue };
            let has_room = slate.open.len() <= self.settings.slot_max / 2;
            if readings.len() < limit && has_room && !slate.is_reading && slate.read_from_ms <= now_ms {
                slate.is_reading = true;
                // What falls behind from now on may not be in the page.
                slate.is_behind = false;
                readings.push(Reading { slot, epoch: slate.epoch, store: slate.store, after: slate.read_to });
            }
        }
        for reading in &readings {
            self.behind.remove(&reading.slot);
        }
        readings
    }

    pub fn page(&mut self, slot: Slot, epoch: Epoch, page: MessagePage, now_ms: i64) {
        let Some(slate) = self.slots.get_mut(&slot).filter(|slate| slate.epoch == epoch) else { return };
        slate.is_reading = false;
        let is_whole = self.take(slot, page.messages, now_ms);
        if is_whole {
            self.advance(slot, page.read_to);
        }
        if !is_whole || page.reach == PageReach::Part || self.slots.get(&slot).is_some_and(|slate| slate.is_behind) {
            self.fall_behind(slot);
        }
    }

    pub fn not_read(&mut self, slot: Slot, epoch: Epoch, again_ms: i64) {
        let Some(slate) = self.slots.get_mut(&slot).filter(|slate| slate.epoch == epoch) else { return };
        slate.is_reading = false;
        slate.read_from_ms = again_ms;
        self.fall_behind(slot);
    }

    /// False where there is no room: then there is no user less than before.
    pub fn first_seen(&mut self, user: UserId) -> bool {
        let has_room = self.users.len() < self.settings.users_max;
        if has_room {
            self.users.push_back(user);
        }
        has_room
    }

    /// What is to be offered now, at most `limit`; messages each again after a while.
    pub fn due(&mut self, now_ms: i64, limit: usize) -> Vec<Due> {
        let users = if self.users_from_ms <= now_ms { self.users.len().min(limit / 2) } else { 0 };
        let mut due: Vec<Due> = self.users.drain(..users).map(Due::User).collect();
        while due.len() < limit && self.timers.first().is_some_and(|(at_ms, ..)| *at_ms <= now_ms) {
            let Some((_, slot, event)) = self.timers.pop_first() else { break };
            let Some(open) = self.slots.get_mut(&slot).and_then(|slate| slate.open.get_mut(&event)) else { continue };
            open.due_ms = now_ms + open.wait_ms;
            open.wait_ms = (2 * open.wait_ms).min(self.settings.offer_every_ms);
            self.timers.insert((open.due_ms, slot, event));
            due.push(Due::Message(slot, open.message));
        }
        due
    }

    /// The offer was not taken: once more, a little later.
    pub fn not_taken(&mut self, due: &[Due], at_ms: i64) {
        for due in due.iter().rev() {
            match *due {
                Due::User(user) => {
                    self.users.push_front(user);
                    self.users_from_ms = at_ms;
                }
                Due::Message(slot, LoggedMessage { event, .. }) => {
                    let open = self.slots.get_mut(&slot).and_then(|slate| slate.open.get_mut(&event));
                    let Some(open) = open else { continue };
                    self.timers.remove(&(open.due_ms, slot, event));
                    (open.due_ms, open.wait_ms) = (at_ms, self.settings.ask_after_ms);
                    self.timers.insert((at_ms, slot, event));
                }
            }
        }
    }

    /// The queue says that the message's job is final.
    pub fn is_final(&mut self, slot: Slot, event: EventId) {
        let Some(slate) = self.slots.get_mut(&slot) else { return };
        if let Some(open) = slate.open.remove(&event) {
            self.timers.remove(&(open.due_ms, slot, event));
            self.moved.insert(slot);
        }
    }

    /// What lanes are to write down now.
    pub fn take_cursors(&mut self) -> Vec<Cursor> {
        let mut cursors = Vec::new();
        for slot in std::mem::take(&mut self.moved) {
            let Some(slate) = self.slots.get_mut(&slot) else { continue };
            let event = slate.cursor();
            if event > slate.told {
                slate.told = event;
                cursors.push(Cursor { slot, epoch: slate.epoch, store: slate.store, event });
            }
        }
        cursors
    }

    /// Opens these messages, as far as they are new. False where there is no room for one: the log is not seen any farther then.
    fn take(&mut self, slot: Slot, messages: Vec<LoggedMessage>, now_ms: i64) -> bool {
        let LedgerSettings { ask_after_ms, slot_max, messages_max, .. } = self.settings;
        let Some(slate) = self.slots.get_mut(&slot) else { return false };
        for message in messages {
            if message.event <= slate.read_to {
                continue;
            }
            if slate.open.len() >= slot_max || self.timers.len() >= messages_max {
                self.fall_behind(slot);
                return false;
            }
            let open = Open { message, before: slate.read_to, due_ms: now_ms, wait_ms: ask_after_ms };
            slate.read_to = message.event;
            slate.open.insert(message.event, open);
            self.timers.insert((now_ms, slot, message.event));
        }
        true
    }

    fn advance(&mut self, slot: Slot, to: EventId) {
        if let Some(slate) = self.slots.get_mut(&slot)
            && slate.read_to < to
        {
            slate.read_to = to;
            self.moved.insert(slot);
        }
    }

    fn fall_behind(&mut self, slot: Slot) {
        if let Some(slate) = self.slots.get_mut(&slot) {
            slate.is_behind = true;
            if !slate.is_reading {
                self.behind.insert(slot);
            }
        }
    }
}

#[cfg(test)]
mod tests;
