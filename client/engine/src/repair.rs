//! Fetches missing events: gaps, new conversations, and older history when the user scrolls to it.
//!
//! After a long absence, thousands of conversations are behind. Those in one slot are fetched together, which is
//! several times cheaper for the server.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use tertulia_shard_map::{ConversationId, Seq, Slot, SlotCount};
use tertulia_wire::{
    client::{Command, ErrorCode, HistoryBatch, HistoryFrom, HistoryPages, HistoryQuery, Reply},
    limits::{HISTORY_BATCH_MAX, HISTORY_PAGE_DEFAULT, HISTORY_PAGE_MAX},
};

use crate::{
    Moment,
    engine::{Engine, InFlight, Step, retry_delay_ms},
    window::Window,
};

/// The most history requests in flight. The server runs two per session at a time, and queues the rest in order.
const PAGES_MAX: usize = 16;
/// The most times that the size of a request is halved.
const HALVINGS_MAX: u32 = 5;
/// How long to wait before fetching a gap, which a reordered push or ack may still fill.
const REORDER_WAIT_MS: u64 = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Query {
    /// The events after the window, or the newest page if it is empty.
    Newer,
    /// The events before the window.
    Older { before: Seq },
}

/// The order of fetching: conversations on screen first, then the most recently active.
type Priority = (bool, Reverse<i64>, ConversationId);

#[derive(Debug, Clone, Default)]
pub struct Repair {
    due: BTreeSet<Priority>,
    priorities: BTreeMap<ConversationId, Priority>,
    /// The cluster's number of slots, if the server has sent it.
    slots: Option<SlotCount>,
    /// The due conversations that are not on screen, grouped for batch requests.
    by_slot: BTreeMap<Slot, BTreeSet<Priority>>,
    /// Conversations that the server left out of a batch reply. Each is requested separately.
    alone: BTreeSet<ConversationId>,
    /// Conversations that become due at the given time.
    later: BTreeSet<(Moment, ConversationId)>,
    in_flight: BTreeSet<ConversationId>,
    shown: BTreeSet<ConversationId>,
    older: BTreeSet<ConversationId>,
    attempts: BTreeMap<ConversationId, u32>,
    /// How many times the size of requests has been halved. On a slow network a large reply times out and costs the
    /// connection, and the same request would do so again.
    halvings: u32,
    /// The number of replies since the size last changed.
    answered: usize,
}

impl Repair {
    pub fn is_empty(&self) -> bool {
        self.due.is_empty() && self.later.is_empty() && self.in_flight.is_empty() && self.older.is_empty()
    }

    /// Whether a page is in flight or about to be. Requests that wait for a retry do not count.
    pub fn is_fetching(&self) -> bool {
        !self.due.is_empty() || !self.in_flight.is_empty()
    }

    pub fn due_at(&self) -> Option<Moment> {
        self.later.first().map(|(at, _)| *at)
    }

    /// Adds the conversation to those to fetch, or removes it.
    pub fn consider(&mut self, window: &Window) {
        let id = window.conversation;
        self.remove(id);
        if !window.is_behind() || self.in_flight.contains(&id) {
            return;
        }
        match window.not_before {
            Some(at) => {
                self.later.insert((at, id));
            }
            None => {
                let priority = (!self.shown.contains(&id), Reverse(window.last_at_ms), id);
                self.due.insert(priority);
                self.priorities.insert(id, priority);
                self.group(priority);
            }
        }
    }

    pub fn set_slots(&mut self, slots: Option<SlotCount>) {
        self.slots = slots;
        self.by_slot.clear();
        self.due.clone().into_iter().for_each(|priority| self.group(priority));
    }

    fn group(&mut self, priority: Priority) {
        let (is_hidden, _, id) = priority;
        if let Some(slots) = self.slots
            && is_hidden
            && !self.alone.contains(&id)
        {
            self.by_slot.entry(slots.of_conversation(id)).or_default().insert(priority);
        }
    }

    /// Returns the conversations to fetch in one request with this one, itself included.
    fn batch_with(&self, id: ConversationId) -> Vec<ConversationId> {
        let group = self.slots.and_then(|slots| self.by_slot.get(&slots.of_conversation(id)));
        match group.filter(|group| self.priorities.get(&id).is_some_and(|priority| group.contains(priority))) {
            Some(group) => group.iter().take(HISTORY_BATCH_MAX >> self.halvings).map(|(.., id)| *id).collect(),
            None => vec![id],
        }
    }

    /// Delays fetching a gap after a live event, because the missing event may only be reordered.
    pub fn wait_for_reordered(&mut self, window: &mut Window, now: Moment) {
        if window.is_behind() && !self.priorities.contains_key(&window.conversation) {
            window.not_before.get_or_insert(now + REORDER_WAIT_MS);
        } else if !window.is_behind() {
            window.not_before = None;
        }
        self.consider(window);
    }

    pub fn on_screen(&self) -> impl Iterator<Item = ConversationId> {
        self.shown.iter().copied()
    }

    pub fn hide(&mut self, conversation: ConversationId) {
        self.shown.remove(&conversation);
    }

    fn remove(&mut self, id: ConversationId) {
        if let Some(priority) = self.priorities.remove(&id) {
            self.due.remove(&priority);
            if let Some(slot) = self.slots.map(|slots| slots.of_conversation(id))
                && let Some(group) = self.by_slot.get_mut(&slot)
            {
                group.remove(&priority);
                if group.is_empty() {
                    self.by_slot.remove(&slot);
                }
            }
        }
        self.later.retain(|(_, other)| *other != id);
    }

    const fn limit(&self, most: u32) -> u32 {
        most >> self.halvings
    }

    /// Shrinks requests after a lost connection, which their size may have caused.
    pub fn shrink_requests(&mut self) {
        if !self.in_flight.is_empty() {
            (self.halvings, self.answered) = ((self.halvings + 1).min(HALVINGS_MAX), 0);
        }
    }

    /// Counts an answered request. After a full round of them, requests grow again.
    pub fn answered(&mut self) {
        self.answered += 1;
        if self.answered >= PAGES_MAX {
            (self.halvings, self.answered) = (self.halvings.saturating_sub(1), 0);
        }
    }

    pub fn reset_in_flight(&mut self, windows: &BTreeMap<ConversationId, Window>) {
        for id in std::mem::take(&mut self.in_flight) {
            if let Some(window) = windows.get(&id) {
                self.consider(window);
            }
        }
    }
}

impl Engine {
    pub(crate) fn shown(&mut self, conversation: ConversationId) {
        self.repair.shown.insert(conversation);
        self.streams.want(conversation);
        let window = self.windows.entry(conversation).or_insert_with(|| Window::new(conversation));
        self.repair.consider(window);
        let peer = window.peer;
        self.people.refresh(peer);
    }

    pub(crate) fn wants_older(&mut self, conversation: ConversationId) {
        if self.windows.get(&conversation).is_some_and(|window| !window.is_empty() && window.has_older()) {
            self.repair.older.insert(conversation);
        }
    }

    pub(crate) fn fetch_due_history(&mut self, step: &mut Step<'_>) {
        while let Some(&(at, id)) = self.repair.later.first()
            && at <= step.now
        {
            self.repair.later.remove(&(at, id));
            if let Some(window) = self.windows.get_mut(&id) {
                window.not_before = None;
                self.repair.consider(window);
            }
        }
        while self.pages_in_flight() < PAGES_MAX && self.has_room() {
            if let Some(id) = self.next_older() {
                self.fetch_older(id, step);
            } else if let Some((is_hidden, _, id)) = self.repair.due.first().copied()
                && !(is_hidden && self.inbox.is_in_flight())
            {
                self.fetch_newer(id, step);
            } else {
                return;
            }
        }
    }

    pub(crate) fn pages_in_flight(&self) -> usize {
        self.in_flight
            .values()
            .filter(|in_flight| matches!(in_flight, InFlight::History(..) | InFlight::HistoryBatch(_)))
            .count()
    }

    fn next_older(&self) -> Option<ConversationId> {
        self.repair.older.iter().find(|id| !self.repair.in_flight.contains(id)).copied()
    }

    fn fetch_older(&mut self, id: ConversationId, step: &mut Step<'_>) {
        self.repair.older.remove(&id);
        let Some(before) = self.windows.get(&id).filter(|window| window.has_older()).map(Window::first) else { return };
        self.repair.remove(id);
        self.repair.in_flight.insert(id);
        let limit = Some(self.repair.limit(HISTORY_PAGE_DEFAULT));
        let query = HistoryQuery { conversation_id: id, after_seq: None, before_seq: Some(before), limit };
        self.send_command(Command::History(query), InFlight::History(id, Query::Older { before }), step);
    }

    fn fetch_newer(&mut self, id: ConversationId, step: &mut Step<'_>) {
        let together = self.repair.batch_with(id);
        if together.len() > 1 {
            return self.fetch_batch(together, step);
        }
        self.repair.remove(id);
        let Some(window) = self.windows.get(&id) else { return };
        let (after_seq, limit) =
            if window.is_empty() { (None, HISTORY_PAGE_DEFAULT) } else { (Some(window.last()), HISTORY_PAGE_MAX) };
        self.repair.in_flight.insert(id);
        let query =
            HistoryQuery { conversation_id: id, after_seq, before_seq: None, limit: Some(self.repair.limit(limit)) };
        self.send_command(Command::History(query), InFlight::History(id, Query::Newer), step);
    }

    fn fetch_batch(&mut self, ids: Vec<ConversationId>, step: &mut Step<'_>) {
        let mut conversations = Vec::with_capacity(ids.len());
        for &id in &ids {
            self.repair.remove(id);
            self.repair.in_flight.insert(id);
            let after_seq = self.windows.get(&id).filter(|window| !window.is_empty()).map(Window::last);
            conversations.push(HistoryFrom { conversation_id: id, after_seq });
        }
        let batch = HistoryBatch { conversations, limit: Some(self.repair.limit(HISTORY_PAGE_DEFAULT)) };
        self.send_command(Command::HistoryBatch(batch), InFlight::HistoryBatch(ids), step);
    }

    pub(crate) fn fetched_batch(&mut self, ids: Vec<ConversationId>, reply: Reply, step: &mut Step<'_>) {
        let mut left_out = BTreeSet::from_iter(ids);
        match reply {
            Reply::HistoryPages(HistoryPages { pages }) => {
                for page in pages {
                    if left_out.remove(&page.conversation_id) {
                        self.fetched(page.conversation_id, Query::Newer, Reply::HistoryPage(page), step);
                    }
                }
                for id in left_out {
                    self.repair.in_flight.remove(&id);
                    self.repair.alone.insert(id);
                    if let Some(window) = self.windows.get(&id) {
                        self.repair.consider(window);
                    }
                }
            }
            reply => left_out.into_iter().for_each(|id| self.fetched(id, Query::Newer, reply.clone(), step)),
        }
    }

    pub(crate) fn fetched(&mut self, id: ConversationId, query: Query, reply: Reply, step: &mut Step<'_>) {
        self.repair.in_flight.remove(&id);
        if let Reply::HistoryPage(page) = &reply
            && self.windows.contains_key(&id)
        {
            for event in &page.events {
                self.people.need_profiles_of(event);
                self.acknowledge(event, step);
            }
        }
        let Some(window) = self.windows.get_mut(&id) else { return };
        match reply {
            Reply::HistoryPage(page) => {
                self.repair.attempts.remove(&id);
                self.repair.alone.remove(&id);
                match query {
                    Query::Newer => window.take_page(page, self.user, &mut step.changes),
                    Query::Older { before } => window.take_older(before, page, &mut step.changes),
                }
            }
            // The user is no longer a member. Stop fetching, and let the next sync confirm it.
            Reply::Error(error) if error.code == ErrorCode::NotFound => {
                window.is_member = false;
                self.inbox.sync_soon(step.now);
            }
            reply => {
                let attempt = self.repair.attempts.entry(id).or_default();
                let pause = match &reply {
                    Reply::Error(error) => retry_delay_ms(error, &mut self.rng, *attempt),
                    _ => self.rng.backoff(1_000, 60_000, *attempt),
                };
                *attempt += 1;
                window.not_before = Some(step.now + pause);
            }
        }
        self.repair.consider(window);
        self.marks.consider(window);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reduced_page_limit_grows_back_after_successful_replies() {
        let mut repair = Repair::default();
        repair.shrink_requests();
        assert_eq!(repair.limit(50), 50, "nothing was lost with it");
        repair.in_flight.insert(ConversationId::from_u128(1));
        repair.shrink_requests();
        repair.shrink_requests();
        assert_eq!(repair.limit(50), 12);
        for limit in [25, 50, 50] {
            (0..PAGES_MAX).for_each(|_| repair.answered());
            assert_eq!(repair.limit(50), limit);
        }
    }
}
