//! Sends delivery and read receipts, only the highest of each. Read receipts go out once the list is up to date, and
//! delivery receipts once nothing is being fetched. Each conversation pauses between its receipts, because each costs the server
//! about as much as a message.

use std::collections::{BTreeMap, BTreeSet};

use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{Command, ErrorCode, ErrorReply, Mark, Receipt, Reply, SetIdle};

use crate::{
    Change, Moment,
    engine::{Engine, InFlight, Step, retry_delay_ms},
    window::Window,
};

const MARKS_MAX: usize = 4;
const INTERVAL_MS: u64 = 400;
/// Only the user's other devices see a large group's receipts.
const LARGE_GROUP_INTERVAL_MS: u64 = 5_000;
/// The pause after the server has deferred a delivery receipt. It doubles, up to about a minute.
const HELD_PAUSE_MS: u64 = 1_000;
const HELD_DOUBLINGS_MAX: u32 = 6;

#[derive(Debug, Clone, Default)]
pub struct Marks {
    read: BTreeSet<ConversationId>,
    arrived: BTreeSet<ConversationId>,
    in_flight: BTreeSet<ConversationId>,
    /// For each paused conversation, the earliest time of its next receipt.
    paused: BTreeMap<ConversationId, Moment>,
    not_before: Option<Moment>,
    attempt: u32,
    is_idle: bool,
    /// The idle state that was last sent to the server.
    is_session_idle: bool,
    /// How many delivery receipts in a row the server has deferred because their notifications were pending.
    held: u32,
}

impl Marks {
    pub fn is_empty(&self) -> bool {
        self.read.is_empty() && self.arrived.is_empty() && self.in_flight.is_empty()
    }

    pub fn due_at(&self) -> Option<Moment> {
        if self.read.is_empty() && self.arrived.is_empty() {
            return None;
        }
        let waiting = self.paused.iter().filter(|(id, _)| self.read.contains(id) || self.arrived.contains(id));
        self.not_before.or_else(|| waiting.map(|(_, until)| *until).min())
    }

    /// Delays the delivery receipt for an event that has arrived on screen. Its read receipt is about to follow, and
    /// implies delivery.
    pub fn expect_read(&mut self, id: ConversationId, now: Moment) {
        self.paused.entry(id).or_insert(now + INTERVAL_MS);
    }

    /// Ends a conversation's pause, because the user has left its screen.
    pub fn resume(&mut self, id: ConversationId) {
        self.paused.remove(&id);
    }

    /// Ends all pauses, so that receipts go out before the app is suspended.
    pub fn resume_all(&mut self) {
        self.paused.clear();
    }

    /// Checks whether this conversation needs a receipt.
    pub fn consider(&mut self, window: &Window) {
        let id = window.conversation;
        self.read.remove(&id);
        self.arrived.remove(&id);
        if self.in_flight.contains(&id) {
            return;
        }
        match window.next_mark() {
            Some(Command::Read(_)) => self.read.insert(id),
            Some(_) => self.arrived.insert(id),
            None => false,
        };
    }

    pub fn set_idle(&mut self, is_idle: bool) {
        self.is_idle = is_idle;
        if !is_idle && std::mem::take(&mut self.held) > 0 {
            self.not_before = None;
        }
    }

    /// Queues the receipts in flight again after a lost connection.
    pub fn reset_in_flight(&mut self, windows: &BTreeMap<ConversationId, Window>) {
        self.is_session_idle = false;
        self.resume_all();
        for id in std::mem::take(&mut self.in_flight) {
            if let Some(window) = windows.get(&id) {
                self.consider(window);
            }
        }
    }
}

impl Window {
    /// The next receipt for this conversation. A read receipt implies delivery, and a large group shows no deliveries.
    fn next_mark(&self) -> Option<Command> {
        let mark = |seq| Mark { conversation_id: self.conversation, seq };
        if !self.is_member {
            None
        } else if self.seen > self.read {
            Some(Command::Read(mark(self.seen)))
        } else if self.newest_incoming > self.delivered.max(self.read) && !self.is_large {
            Some(Command::Delivered(mark(self.last())))
        } else {
            None
        }
    }
}

impl Engine {
    /// The highest [`Input::Seen`](crate::Input::Seen) of a conversation that is known.
    pub fn seen_in(&self, conversation: ConversationId) -> Option<Seq> {
        self.windows.get(&conversation).map(|it| it.seen)
    }

    pub(crate) fn seen(&mut self, conversation: ConversationId, seq: Seq) {
        if let Some(window) = self.windows.get_mut(&conversation) {
            window.seen = window.seen.max(seq);
            self.marks.consider(window);
        }
    }

    pub(crate) fn send_due_receipts(&mut self, step: &mut Step<'_>) {
        if std::mem::replace(&mut self.marks.is_session_idle, self.marks.is_idle) != self.marks.is_idle {
            self.send_command(Command::Idle(SetIdle::new(self.marks.is_idle)), InFlight::Ephemeral, step);
        }
        self.marks.not_before = self.marks.not_before.filter(|at| *at > step.now);
        self.marks.paused.retain(|_, until| *until > step.now);
        // Syncing the conversation list comes first, because the user waits for it.
        if self.marks.not_before.is_some() || !self.inbox.is_settled() {
            return;
        }
        while self.marks.in_flight.len() < MARKS_MAX
            && self.has_room()
            && let Some(id) = self.next_to_mark()
        {
            if let Some(window) = self.windows.get(&id)
                && let Some(command) = window.next_mark()
            {
                let interval_ms = if window.is_large { LARGE_GROUP_INTERVAL_MS } else { INTERVAL_MS };
                self.marks.paused.insert(id, step.now + interval_ms);
                self.marks.in_flight.insert(id);
                self.send_command(command, InFlight::Mark(id), step);
            }
        }
    }

    fn next_to_mark(&mut self) -> Option<ConversationId> {
        let Marks { read, arrived, paused, .. } = &mut self.marks;
        let first = |due: &mut BTreeSet<_>| due.extract_if(.., |id| !paused.contains_key(id)).next();
        if let Some(read) = first(read) {
            return Some(read);
        }
        // Delivery receipts wait until history is fetched. After a long absence there is one for each page, and each
        // costs as much as a page.
        if self.repair.is_fetching() { None } else { first(arrived) }
    }

    pub(crate) fn marked(&mut self, id: ConversationId, reply: Reply, step: &mut Step<'_>) {
        self.marks.in_flight.remove(&id);
        let Some(window) = self.windows.get_mut(&id) else { return };
        match reply {
            Reply::Marked(marked) => {
                self.marks.attempt = 0;
                window.delivered = window.delivered.max(marked.delivered_seq);
                window.read = window.read.max(marked.read_seq);
                let (delivered, read) = (window.delivered, window.read);
                step.changes.push(Change::Marked { conversation: id, delivered, read });
                if self.marks.is_idle && window.newest_incoming > delivered {
                    self.marks.not_before = Some(step.now + (HELD_PAUSE_MS << self.marks.held.min(HELD_DOUBLINGS_MAX)));
                    self.marks.held += 1;
                } else {
                    self.marks.held = 0;
                }
            }
            Reply::Error(error) if !error.retryable => {
                // Do not retry: the user is no longer a member, or the server has lost the marked event.
                window.delivered = window.delivered.max(window.last());
                window.seen = window.seen.min(window.read);
            }
            Reply::Error(error) => self.marks_wait(&error, step),
            other => {
                let message = format!("unexpected response: {}", other.type_name());
                self.marks_wait(&ErrorReply::new(ErrorCode::Internal, message), step);
            }
        }
        if let Some(window) = self.windows.get(&id) {
            self.marks.consider(window);
        }
    }

    fn marks_wait(&mut self, error: &ErrorReply, step: &mut Step<'_>) {
        let pause = retry_delay_ms(error, &mut self.rng, self.marks.attempt);
        self.marks.attempt += 1;
        self.marks.not_before = Some(step.now + pause);
    }

    /// Handles a receipt from another member, or from another device of this user.
    pub(crate) fn receipt(&mut self, receipt: Receipt, step: &mut Step<'_>) {
        if !self.windows.contains_key(&receipt.conversation_id) {
            return self.inbox.hold_receipt(receipt);
        }
        if receipt.user_id == self.user
            && let Some(window) = self.windows.get_mut(&receipt.conversation_id)
        {
            window.delivered = window.delivered.max(receipt.delivered_seq);
            window.read = window.read.max(receipt.read_seq);
            self.marks.consider(window);
        }
        step.changes.push(Change::Receipt(receipt));
    }
}
