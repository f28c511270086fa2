//! The state of one conversation: the window of held events, and events set aside above a gap.

use std::collections::BTreeMap;

use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::client::{ConversationKind, ConversationRow, Event, HistoryPage};

use crate::{Change, LoadedConversation, Moment, TakenEvents, WindowEnd};

/// The most events that a conversation buffers above a gap. Further ones are dropped and fetched later.
const ASIDE_MAX: usize = 128;

#[derive(Debug, Clone)]
pub struct Window {
    pub conversation: ConversationId,
    pub peer: Option<UserId>,
    joined: Seq,
    pub is_member: bool,
    /// Whether the last row showed a large group. Every sync includes the rows of large groups.
    pub is_large: bool,
    /// The newest event known to exist on the server.
    newest: Seq,
    pub last_at_ms: i64,
    first: Seq,
    last: Seq,
    /// The newest event according to the last row. Only this can confirm the window after a server restore: an event
    /// that was pushed since proves nothing about earlier ones.
    row_newest: Option<(Seq, EventId)>,
    /// The server was restored to an earlier state. The next row shows whether it still has the held events.
    pub is_unconfirmed: bool,
    aside: BTreeMap<Seq, Event>,
    /// No fetch before this time, to let reordered events arrive or to back off after a failure.
    pub not_before: Option<Moment>,
    /// The newest held event from other users; after a start, from any user.
    pub newest_incoming: Seq,
    pub delivered: Seq,
    pub read: Seq,
    pub seen: Seq,
    /// The user's newest own event that marks all earlier events as read.
    written: Seq,
    /// The floor: events up to here were cleared or deleted.
    cleared: Seq,
    /// The last event that deleted the conversation.
    pub deleted: Seq,
    /// Whether history was cleared since the last page, so that the next page may have only cleared events.
    is_newly_cleared: bool,
}

impl Window {
    pub const fn new(conversation: ConversationId) -> Self {
        Self {
            conversation,
            peer: None,
            joined: Seq::ZERO,
            is_member: true,
            is_large: false,
            newest: Seq::ZERO,
            last_at_ms: 0,
            first: Seq::ZERO,
            last: Seq::ZERO,
            row_newest: None,
            is_unconfirmed: false,
            aside: BTreeMap::new(),
            not_before: None,
            newest_incoming: Seq::ZERO,
            delivered: Seq::ZERO,
            read: Seq::ZERO,
            seen: Seq::ZERO,
            written: Seq::ZERO,
            cleared: Seq::ZERO,
            deleted: Seq::ZERO,
            is_newly_cleared: false,
        }
    }

    pub fn load(it: &LoadedConversation) -> Self {
        Self {
            peer: it.peer,
            joined: it.joined,
            is_member: it.is_member,
            newest: it.newest,
            last_at_ms: it.last_at_ms,
            first: it.first,
            last: it.last,
            row_newest: it.row_newest,
            is_unconfirmed: it.is_unconfirmed,
            newest_incoming: it.last,
            delivered: it.delivered,
            read: it.read,
            seen: it.seen,
            cleared: it.cleared,
            deleted: it.deleted,
            ..Self::new(it.conversation)
        }
    }

    pub const fn first(&self) -> Seq {
        self.first
    }

    pub const fn last(&self) -> Seq {
        self.last
    }

    pub fn is_empty(&self) -> bool {
        self.last == Seq::ZERO
    }

    /// The last event that the device has stored, or that the user has cleared.
    pub fn end(&self) -> Seq {
        self.last.max(self.cleared)
    }

    /// How far the user has read, on this device or another.
    pub fn read_by_user(&self) -> Seq {
        self.seen.max(self.read).max(self.written)
    }

    pub fn has_unread(&self) -> bool {
        self.newest > self.read_by_user()
    }

    /// Whether an event is known, after the last deletion if there was one.
    pub fn has_begun(&self) -> bool {
        self.newest > self.deleted
    }

    pub fn is_deleted(&self) -> bool {
        self.deleted > Seq::ZERO && !self.has_begun()
    }

    /// Discards the events up to `seq`, and keeps them from being stored again.
    pub fn clear(&mut self, seq: Seq, changes: &mut Vec<Change>) {
        if seq <= self.cleared {
            return;
        }
        (self.cleared, self.is_newly_cleared, self.read) = (seq, true, self.read.max(seq));
        if self.last <= seq {
            (self.first, self.last) = (Seq::ZERO, Seq::ZERO);
        } else {
            self.first = self.first.max(seq.next());
        }
        self.aside.retain(|aside, _| *aside > seq);
        changes.push(Change::Cleared { conversation: self.conversation, seq });
    }

    /// Whether the server has events that are not held.
    pub fn is_behind(&self) -> bool {
        self.is_member && self.newest > self.end()
    }

    /// Whether there are readable events before the window.
    pub fn has_older(&self) -> bool {
        self.is_member && self.first > self.joined.max(self.cleared.next())
    }

    pub fn knows_of(&mut self, seq: Seq) {
        self.newest = self.newest.max(seq);
    }

    /// Applies the server's row for this conversation.
    pub fn take_row(&mut self, row: &ConversationRow, changes: &mut Vec<Change>) {
        self.peer = row.peer_id;
        self.is_member = row.left_seq.is_none();
        self.is_large = row.kind == ConversationKind::LargeGroup;
        self.last_at_ms = row.last_at_ms;
        self.not_before = None;
        self.check_order(row.last_seq, row.last_event_id);
        if self.is_unconfirmed && !self.is_confirmed_by(row) {
            self.reset(changes);
        }
        (self.is_unconfirmed, self.row_newest) = (false, Some((row.last_seq, row.last_event_id)));
        if !self.is_member {
            // A former member cannot fetch history, so the gap below these events will never be filled.
            self.aside.clear();
            return;
        }
        self.joined = row.joined_seq;
        self.newest = row.last_seq.max(self.last);
        if row.joined_seq > self.last.next() {
            self.drop_window(changes);
        }
    }

    /// Marks the held events as unconfirmed if this event shows that the server has lost some. Ids grow with `seq`, so
    /// a newer id at no later `seq` than the row's has taken the place of a lost event.
    pub fn check_order(&mut self, seq: Seq, id: EventId) {
        if self.is_member && self.row_newest.is_some_and(|(row_seq, row_id)| seq <= row_seq && id > row_id) {
            self.mark_unconfirmed();
        }
    }

    /// Marks the row as invalid, and the held events as unconfirmed.
    pub fn mark_unconfirmed(&mut self) {
        self.newest = self.last;
        self.aside.clear();
        self.is_unconfirmed = true;
        // A restored server may reuse these positions for new events. If they are still valid, the next row sets them
        // again.
        (self.cleared, self.deleted) = (Seq::ZERO, Seq::ZERO);
    }

    /// Whether the row confirms the stored events: it names the same newest event as the previous row, and none beyond
    /// it is stored. A former member keeps the events even if that event differs, being unable to fetch them again.
    fn is_confirmed_by(&self, row: &ConversationRow) -> bool {
        let is_same = self.row_newest == Some((row.last_seq, row.last_event_id));
        self.last <= row.last_seq && (is_same || !self.is_member)
    }

    /// Discards the held events and their receipts.
    fn reset(&mut self, changes: &mut Vec<Change>) {
        *self = Self {
            peer: self.peer,
            joined: self.joined,
            is_member: self.is_member,
            is_large: self.is_large,
            last_at_ms: self.last_at_ms,
            cleared: self.cleared,
            deleted: self.deleted,
            ..Self::new(self.conversation)
        };
        changes.push(Change::DropWindow(self.conversation));
    }

    /// Discards unconfirmed events if a new event arrives before the row, because it may not follow them.
    pub fn reset_if_unconfirmed(&mut self, changes: &mut Vec<Change>) {
        if self.is_unconfirmed {
            self.reset(changes);
        }
    }

    /// Handles the event by which this user joined.
    pub fn joined_at(&mut self, event: &Event, changes: &mut Vec<Change>) {
        let seq = event.seq;
        if seq <= self.end() {
            return;
        }
        (self.is_member, self.joined) = (true, event.first_seq.unwrap_or(seq));
        if seq > self.last.next() {
            self.drop_window(changes);
        }
        if self.is_empty() {
            // The window begins here.
            self.last = Seq::new(seq.get().saturating_sub(1));
        }
    }

    pub fn take(&mut self, event: &Event, user: UserId, changes: &mut Vec<Change>) {
        self.knows_of(event.seq);
        if event.seq <= self.end() {
            return;
        }
        if self.aside.len() < ASIDE_MAX || event.seq == self.end().next() {
            self.aside.insert(event.seq, event.clone());
        }
        self.append_aside(user, changes);
    }

    /// Appends a page that was requested with `after_seq` at the window's end, or the newest page if the window is
    /// empty.
    pub fn take_page(&mut self, page: HistoryPage, user: UserId, changes: &mut Vec<Change>) {
        let HistoryPage { events, last_seq, has_more, .. } = page;
        self.knows_of(last_seq);
        let events: Vec<Event> = events.into_iter().filter(|event| event.seq > self.end()).collect();
        if std::mem::take(&mut self.is_newly_cleared) && events.is_empty() {
            return;
        }
        let Some((first, last)) = events.first().zip(events.last()) else {
            // The server has no newer events.
            self.newest = self.end().max(self.newest_aside());
            return;
        };
        let begins_history = if self.is_empty() { !has_more } else { first.seq > self.last.next() };
        if first.seq > self.last.next() {
            self.drop_window(changes);
        }
        if self.first == Seq::ZERO {
            self.first = first.seq;
        }
        self.last = last.seq;
        self.note_senders(&events, user);
        changes.push(Change::Take(TakenEvents {
            conversation: self.conversation,
            events,
            as_of: Some(last_seq),
            place: WindowEnd::After,
        }));
        if begins_history && self.has_older() {
            self.joined = self.first;
            changes.push(Change::BeginsAt { conversation: self.conversation, seq: self.first });
        }
        self.append_aside(user, changes);
    }

    /// Prepends a page that was requested with `before_seq` at the window's start.
    pub fn take_older(&mut self, before: Seq, page: HistoryPage, changes: &mut Vec<Change>) {
        // The window's start has moved since the request.
        if self.first != before {
            return;
        }
        let HistoryPage { mut events, last_seq, .. } = page;
        events.retain(|event| event.seq > self.cleared);
        let Some(first) = events.first().map(|event| event.seq) else {
            self.joined = self.first;
            changes.push(Change::BeginsAt { conversation: self.conversation, seq: before });
            return;
        };
        self.first = first;
        changes.push(Change::Take(TakenEvents {
            conversation: self.conversation,
            events,
            as_of: Some(last_seq),
            place: WindowEnd::Before,
        }));
    }

    fn append_aside(&mut self, user: UserId, changes: &mut Vec<Change>) {
        self.aside.retain(|seq, _| *seq > self.last);
        let mut events = Vec::new();
        while let Some(event) = self.aside.remove(&self.end().next()) {
            self.last = event.seq;
            if self.first == Seq::ZERO {
                self.first = event.seq;
            }
            events.push(event);
        }
        if !events.is_empty() {
            self.note_senders(&events, user);
            let conversation = self.conversation;
            changes.push(Change::Take(TakenEvents { conversation, events, as_of: None, place: WindowEnd::After }));
        }
    }

    fn note_senders(&mut self, events: &[Event], user: UserId) {
        let others = events.iter().filter(|event| event.sender_id != user).map(|event| event.seq);
        self.newest_incoming = others.max().map_or(self.newest_incoming, |seq| self.newest_incoming.max(seq));
        let own = events.iter().rfind(|event| event.sender_id == user && event.is_reading());
        self.written = own.map_or(self.written, |event| self.written.max(event.seq));
    }

    fn newest_aside(&self) -> Seq {
        self.aside.keys().next_back().copied().unwrap_or_default()
    }

    fn drop_window(&mut self, changes: &mut Vec<Change>) {
        if !self.is_empty() {
            (self.first, self.last) = (Seq::ZERO, Seq::ZERO);
            changes.push(Change::DropWindow(self.conversation));
        }
    }
}
