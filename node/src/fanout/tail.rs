//! Fan-out of one slot's log, as a pure state machine: what to send where, what to read again, how far the cursor is.
//!
//! - The head moves along the log. It is fed from memory while there is no gap, and from the store otherwise.
//! - Each mailbox slot has an ordered stream. Only the ids of unacknowledged entries are kept. A stream that fails or
//!   cannot keep up falls *behind*, and is fed from the store page by page until it reaches the head. Nothing is
//!   buffered for it, and other streams do not wait.
//! - Streams usually fall behind together. They take turns reading, and a page feeds every stream that needs part of
//!   it.
//! - A mailbox acknowledges seconds late, unless the send is [urgent](Priority::Urgent).
//! - The cursor is the id up to which every stream has acknowledged everything.

use std::collections::{HashMap, VecDeque};

use tertulia_shard_map::{Epoch, EventId, Slot, SlotCount};
use tertulia_wire::cluster::Few;

use super::addressed::{Addressed, by_mailbox_slot};
use crate::{
    known_faults::KnownFault,
    log::append::Committed,
    store::{TakenSlot, entry::LogEntry},
};

/// The most unacknowledged entries on one stream. Above this, the stream falls behind and catches up from the store.
const STREAM_ENTRIES_MAX: usize = 2048;
/// A send is full once its event bodies reach this size.
pub const SEND_BYTES_MAX: usize = 1024 * 1024;
/// Entries in a page of the log. A shorter page is the end of the log.
pub const PAGE_ENTRIES: u32 = 500;

/// Identifies a send, so that its outcome can be matched to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct SendId {
    pub from: Slot,
    /// The epoch of `from`. Numbering restarts with each epoch.
    pub epoch: Epoch,
    pub to: Slot,
    pub number: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    Head,
    /// The page is read for the stream to this slot. Other lagging streams may use it too.
    Stream(Slot),
}

/// Whether a send needs its acknowledgement soon.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    MayWait,
    /// Its stream is catching up or nearly full, or an import waits for it.
    Urgent,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    Send {
        id: SendId,
        previous: Option<EventId>,
        items: Few<Addressed>,
        priority: Priority,
    },
    Read {
        slot: Slot,
        purpose: Purpose,
        after: EventId,
    },
    /// Wait, then call [`Tail::resume`] with `number`. The delay grows with `number`.
    Pause {
        slot: Slot,
        purpose: Purpose,
        number: u32,
    },
    Cursor {
        slot: Slot,
        epoch: Epoch,
        event: EventId,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SendOutcome {
    Acknowledged,
    Failed,
}

pub struct Tail {
    slot: Slot,
    epoch: Epoch,
    slots: SlotCount,
    head: EventId,
    reading: Reading,
    /// An entry past the head that is known to be committed, while the head catches up from the store.
    unread: Option<EventId>,
    streams: HashMap<Slot, Stream>,
    /// The streams that wait for a page of the log, in order of arrival.
    awaiting_page: VecDeque<Slot>,
    /// The read in progress for the first stream of `awaiting_page`.
    ordered: Option<OrderedPage>,
    cursor: EventId,
    sends: u64,
    head_pauses: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Reading {
    No,
    Once,
    /// More was committed since the read was asked for.
    Again,
}

#[derive(Clone, Copy)]
struct OrderedPage {
    after: EventId,
    /// The head when the read was requested. The read sees all entries up to it.
    head: EventId,
}

#[derive(Default)]
struct Stream {
    unacked: VecDeque<Sent>,
    entries: usize,
    behind: Option<Behind>,
}

impl Stream {
    /// The id just before the stream's first unacknowledged entry, if there is one.
    fn acknowledged_up_to(&self) -> Option<EventId> {
        let sent = self.unacked.front().map(|sent| sent_before(sent.first));
        let behind = self.behind.as_ref().map(|behind| behind.after);
        sent.into_iter().chain(behind).min()
    }
}

struct Sent {
    number: u64,
    first: EventId,
    last: EventId,
    entries: usize,
    priority: Priority,
    acknowledged: Ack,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Ack {
    Open,
    Done,
}

struct Behind {
    /// All of the stream's entries up to this id are acknowledged or in flight.
    after: EventId,
    /// The log has been scanned for this stream's entries up to this id.
    scanned: EventId,
    state: CatchUpState,
    /// How often it has paused since it fell behind.
    pauses: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum CatchUpState {
    Paused,
    /// Waiting for the outcomes of the sends in flight.
    Waiting,
    /// Queued in [`Tail::awaiting_page`] for a page of the log.
    AwaitingPage,
}

impl Tail {
    pub fn new(taken: &TakenSlot, slots: SlotCount, effects: &mut Vec<Effect>) -> Self {
        let mut tail = Self {
            slot: taken.slot,
            epoch: taken.epoch,
            slots,
            head: taken.mailbox_cursor,
            reading: Reading::No,
            unread: None,
            streams: HashMap::new(),
            awaiting_page: VecDeque::new(),
            ordered: None,
            cursor: taken.mailbox_cursor,
            sends: 0,
            head_pauses: 0,
        };
        if taken.last_entry > taken.mailbox_cursor {
            tail.unread = Some(taken.last_entry);
            tail.read_head(effects);
        }
        tail
    }

    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Handles newly committed entries: sends them if they follow the head, and otherwise reads the log.
    pub fn committed(&mut self, committed: Committed, effects: &mut Vec<Effect>) {
        if self.reading == Reading::No && committed.previous == self.head {
            return self.dispatch(committed.entries, effects);
        }
        self.unread = self.unread.or_else(|| committed.entries.first().map(LogEntry::id));
        if self.reading == Reading::No {
            self.read_head(effects);
        } else {
            self.reading = Reading::Again;
        }
    }

    pub fn page(&mut self, purpose: Purpose, entries: Vec<LogEntry>, effects: &mut Vec<Effect>) {
        match purpose {
            Purpose::Head => self.head_page(entries, effects),
            Purpose::Stream(_) => self.stream_page(entries, effects),
        }
    }

    pub fn read_failed(&mut self, purpose: Purpose, effects: &mut Vec<Effect>) {
        match purpose {
            Purpose::Head => {
                self.head_pauses += 1;
                effects.push(Effect::Pause { slot: self.slot, purpose, number: self.head_pauses });
            }
            Purpose::Stream(to) => {
                self.ordered = None;
                self.awaiting_page.retain(|other| *other != to);
                self.pause(to, effects);
                self.order_page(effects);
            }
        }
    }

    fn behind(&mut self, to: Slot) -> Option<&mut Behind> {
        self.streams.get_mut(&to)?.behind.as_mut()
    }

    fn pause(&mut self, to: Slot, effects: &mut Vec<Effect>) {
        let slot = self.slot;
        if let Some(behind) = self.behind(to) {
            behind.state = CatchUpState::Paused;
            behind.pauses += 1;
            effects.push(Effect::Pause { slot, purpose: Purpose::Stream(to), number: behind.pauses });
        }
    }

    /// Continues after an [`Effect::Pause`].
    pub fn resume(&mut self, purpose: Purpose, number: u32, effects: &mut Vec<Effect>) {
        match purpose {
            Purpose::Head if self.reading != Reading::No && number == self.head_pauses => {
                effects.push(Effect::Read { slot: self.slot, purpose, after: self.head });
            }
            Purpose::Head => {}
            // A different number means that the timer belongs to an earlier pause, so it is ignored.
            Purpose::Stream(to) => {
                if self.behind(to).is_some_and(|behind| behind.pauses == number) {
                    self.resume_stream(to, effects);
                }
            }
        }
    }

    /// Ends the pause of the stream to `to`, for example because that slot has a new owner.
    pub fn resume_stream(&mut self, to: Slot, effects: &mut Vec<Effect>) {
        if self.behind(to).is_some_and(|behind| behind.state == CatchUpState::Paused) {
            self.read_stream(to, effects);
        }
    }

    /// Every stream that is behind and pausing.
    pub fn paused_streams(&self) -> Vec<Slot> {
        let paused = |stream: &Stream| stream.behind.as_ref().is_some_and(|b| b.state == CatchUpState::Paused);
        self.streams.iter().filter(|(_, stream)| paused(stream)).map(|(&to, _)| to).collect()
    }

    /// Just before the oldest unacknowledged entry of this priority, if any. What is still to be read from the log is urgent.
    pub fn oldest_unacknowledged(&self, priority: Priority) -> Option<EventId> {
        let is_open = |sent: &&Sent| sent.priority == priority && sent.acknowledged == Ack::Open;
        let sent = self.streams.values().filter_map(|stream| stream.unacked.iter().find(is_open));
        let unsent = self.streams.values().filter_map(|stream| Some(stream.behind.as_ref()?.after)).chain(self.unread);
        sent.map(|sent| sent_before(sent.first)).chain(unsent.filter(|_| priority == Priority::Urgent)).min()
    }

    /// The number of streams that are catching up from the stored log.
    pub fn streams_behind(&self) -> usize {
        self.streams.values().filter(|stream| stream.behind.is_some()).count()
    }

    /// The outcomes of one call. They come together, because finding the cursor looks at every stream.
    pub fn settled(&mut self, outcomes: &[(SendId, SendOutcome)], effects: &mut Vec<Effect>) {
        for &(id, outcome) in outcomes {
            self.settle(id, outcome, effects);
        }
        self.advance_cursor(effects);
    }

    fn settle(&mut self, id: SendId, outcome: SendOutcome, effects: &mut Vec<Effect>) {
        let Some(stream) = self.streams.get_mut(&id.to) else { return };
        // The send is unknown if it was abandoned when an earlier one failed.
        let Some(sent) = stream.unacked.iter_mut().find(|sent| sent.number == id.number) else { return };
        match outcome {
            SendOutcome::Acknowledged => {
                sent.acknowledged = Ack::Done;
                while stream.unacked.front().is_some_and(|sent| sent.acknowledged == Ack::Done) {
                    stream.entries -= stream.unacked.pop_front().map_or(0, |sent| sent.entries);
                }
                if stream.unacked.is_empty() {
                    match &mut stream.behind {
                        // The stream has caught up with the head.
                        Some(behind) if behind.state == CatchUpState::Waiting && behind.scanned >= self.head => {
                            self.streams.remove(&id.to);
                        }
                        Some(behind) if behind.state == CatchUpState::Waiting => {
                            behind.after = behind.scanned;
                            self.read_stream(id.to, effects);
                        }
                        Some(_) => {}
                        None => {
                            self.streams.remove(&id.to);
                        }
                    }
                }
            }
            SendOutcome::Failed => {
                let first = stream.unacked.front().map_or(sent_before(self.head), |sent| sent_before(sent.first));
                stream.unacked.clear();
                stream.entries = 0;
                let pauses = stream.behind.as_ref().map_or(0, |behind| behind.pauses);
                stream.behind = Some(Behind { after: first, scanned: first, state: CatchUpState::Paused, pauses });
                self.pause(id.to, effects);
            }
        }
    }

    fn read_head(&mut self, effects: &mut Vec<Effect>) {
        self.reading = Reading::Once;
        effects.push(Effect::Read { slot: self.slot, purpose: Purpose::Head, after: self.head });
    }

    fn head_page(&mut self, entries: Vec<LogEntry>, effects: &mut Vec<Effect>) {
        let last_page = entries.len() < PAGE_ENTRIES as usize;
        let again = self.reading == Reading::Again;
        self.dispatch(entries, effects);
        if last_page && !again {
            (self.reading, self.unread) = (Reading::No, None);
        } else {
            self.read_head(effects);
        }
        self.advance_cursor(effects);
    }

    fn dispatch(&mut self, entries: Vec<LogEntry>, effects: &mut Vec<Effect>) {
        let Some(last) = entries.last().map(LogEntry::id) else { return };
        for (to, items) in by_mailbox_slot(entries, self.slots) {
            self.send(to, items, effects);
        }
        self.head = last;
    }

    /// Sends new entries on a stream, unless it is behind or they would overfill it.
    fn send(&mut self, to: Slot, items: Few<Addressed>, effects: &mut Vec<Effect>) {
        let head = self.head;
        let stream = self.streams.entry(to).or_default();
        if stream.behind.is_some() {
            return;
        }
        if stream.entries + items.len() > STREAM_ENTRIES_MAX {
            let idle = stream.unacked.is_empty();
            stream.behind = Some(Behind { after: head, scanned: head, state: CatchUpState::Waiting, pauses: 0 });
            if idle {
                self.pause(to, effects);
            }
            return;
        }
        self.send_now(to, items, effects);
    }

    fn send_now(&mut self, to: Slot, items: Few<Addressed>, effects: &mut Vec<Effect>) {
        let (mut chunk, mut bytes) = (Few::new(), 0);
        for item in items {
            if bytes > SEND_BYTES_MAX {
                self.send_chunk(to, std::mem::take(&mut chunk), effects);
                bytes = 0;
            }
            bytes += item.bytes();
            chunk.push(item);
        }
        self.send_chunk(to, chunk, effects);
    }

    fn send_chunk(&mut self, to: Slot, items: Few<Addressed>, effects: &mut Vec<Effect>) {
        let (Some(first), Some(last)) = (items.first(), items.last()) else { return };
        let (first, last) = (first.entry.id(), last.entry.id());
        self.sends += 1;
        let stream = self.streams.entry(to).or_default();
        let previous = stream.unacked.back().map(|sent| sent.last);
        stream.entries += items.len();
        let is_urgent = stream.behind.is_some()
            || stream.entries > STREAM_ENTRIES_MAX / 2
            || items.iter().any(Addressed::is_imported);
        let priority = if is_urgent { Priority::Urgent } else { Priority::MayWait };
        stream.unacked.push_back(Sent {
            number: self.sends,
            first,
            last,
            entries: items.len(),
            priority,
            acknowledged: Ack::Open,
        });
        let id = SendId { from: self.slot, epoch: self.epoch, to, number: self.sends };
        effects.push(Effect::Send { id, previous, items, priority });
    }

    fn read_stream(&mut self, to: Slot, effects: &mut Vec<Effect>) {
        if let Some(behind) = self.behind(to) {
            behind.state = CatchUpState::AwaitingPage;
            self.awaiting_page.push_back(to);
            self.order_page(effects);
        }
    }

    fn order_page(&mut self, effects: &mut Vec<Effect>) {
        if self.ordered.is_none()
            && let Some(&to) = self.awaiting_page.front()
            && let Some(&mut Behind { after, .. }) = self.behind(to)
        {
            self.ordered = Some(OrderedPage { after, head: self.head });
            effects.push(Effect::Read { slot: self.slot, purpose: Purpose::Stream(to), after });
        }
    }

    fn stream_page(&mut self, entries: Vec<LogEntry>, effects: &mut Vec<Effect>) {
        let Some(page) = self.ordered.take() else { return };
        let last = entries.last().map_or(page.after, LogEntry::id);
        let scanned = if entries.len() < PAGE_ENTRIES as usize { last.max(page.head) } else { last };
        let mut addressed = by_mailbox_slot(entries, self.slots);
        let mut still_hungry = Vec::new();
        for to in std::mem::take(&mut self.awaiting_page) {
            let Some(behind) = self.behind(to) else { continue };
            if !(page.after..=scanned).contains(&behind.after) {
                self.awaiting_page.push_back(to);
                continue;
            }
            behind.scanned = scanned;
            let mut items = addressed.remove(&to).unwrap_or_default();
            items.retain(|item| item.entry.id() > behind.after);
            if !items.is_empty() {
                behind.state = CatchUpState::Waiting;
                self.send_now(to, items, effects);
                continue;
            }
            behind.after = scanned;
            if scanned >= self.head {
                self.streams.remove(&to);
            } else {
                still_hungry.push(to);
            }
        }
        self.awaiting_page.extend(still_hungry);
        self.order_page(effects);
        self.advance_cursor(effects);
    }

    fn advance_cursor(&mut self, effects: &mut Vec<Effect>) {
        // Cap the cursor at the head: a stream that is catching up may have read entries that the others have not been
        // sent.
        let streams = self.streams.values().filter(|_| !KnownFault::CursorBeforeDelivery.is_on());
        let cursor =
            streams.filter_map(Stream::acknowledged_up_to).min().map_or(self.head, |least| least.min(self.head));
        if cursor > self.cursor {
            self.cursor = cursor;
            effects.push(Effect::Cursor { slot: self.slot, epoch: self.epoch, event: cursor });
        }
    }
}

/// The greatest id below `event`: whether an entry has it does not matter to a cursor.
fn sent_before(event: EventId) -> EventId {
    EventId::from_u128(event.to_u128().saturating_sub(1))
}
