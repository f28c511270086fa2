//! What an app knows of one conversation. Pure.

use std::ops::RangeInclusive;

use tertulia_shard_map::{EventId, UserId};
use tertulia_wire::client::{ClientEventKind, ConversationRow, Event};

#[derive(Debug, Clone)]
pub struct Chat {
    me: UserId,
    /// `None` in a group.
    pub peer: Option<UserId>,
    pub last_at_ms: i64,
    /// The newest event that the app has heard of.
    pub known_seq: u64,
    pub read_seq: u64,
    pub is_unread: bool,
    /// The events that the app holds.
    pub window: Option<RangeInclusive<u64>>,
    /// The newest message in the window.
    pub message: Option<EventId>,
    /// The read mark and the end of the log at the last preview.
    pub previewed: Option<(u64, u64)>,
    /// The marks that are due, and those that were sent.
    pub wanted: Marks,
    pub sent: Marks,
    /// The user's newest event.
    own_seq: u64,
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Marks {
    pub delivered: u64,
    pub read: u64,
}

impl Chat {
    pub fn new(me: UserId, peer: Option<UserId>) -> Self {
        let (wanted, sent) = Default::default();
        Self {
            me,
            peer,
            last_at_ms: 0,
            known_seq: 0,
            read_seq: 0,
            is_unread: false,
            window: None,
            message: None,
            previewed: None,
            wanted,
            sent,
            own_seq: 0,
        }
    }

    pub fn apply_row(&mut self, row: &ConversationRow) {
        if row.last_seq.get() >= self.known_seq && row.read_seq.get() >= self.read_seq {
            self.is_unread = row.unread > 0;
        }
        self.last_at_ms = self.last_at_ms.max(row.last_at_ms);
        self.known_seq = self.known_seq.max(row.last_seq.get());
        self.read_seq = self.read_seq.max(row.read_seq.get());
        if let Some(preview) = &row.preview {
            self.previewed = Some((row.read_seq.get(), row.last_seq.get()));
            preview.last_message.iter().for_each(|message| self.received(message));
        }
    }

    /// Adds an event to the window, unless that would leave a gap.
    pub fn add(&mut self, event: &Event) {
        let (seq, is_message) = (event.seq.get(), event.kind == ClientEventKind::Message);
        self.known_seq = self.known_seq.max(seq);
        let (first, last) = self.window.clone().map_or((seq, seq - 1), RangeInclusive::into_inner);
        if seq + 1 == first {
            self.window = Some(seq..=last);
            self.message = self.message.or(is_message.then_some(event.id));
        }
        if seq != last + 1 {
            return;
        }
        self.window = Some(first..=seq);
        if is_message {
            (self.message, self.last_at_ms) = (Some(event.id), self.last_at_ms.max(event.created_at_ms));
            self.received(event);
        }
        if event.sender_id == self.me && event.is_reading() {
            // The peer has had no receipt for what this message answers.
            if is_message && seq > self.own_seq.max(self.sent.read) + 1 {
                self.wanted.read = seq;
            }
            if is_message {
                self.own_seq = seq;
            }
            self.is_unread &= seq < self.known_seq;
            self.read_seq = self.read_seq.max(seq);
        }
    }

    fn received(&mut self, message: &Event) {
        if message.sender_id != self.me && message.seq.get() > self.read_seq {
            (self.is_unread, self.wanted.delivered) = (true, self.wanted.delivered.max(message.seq.get()));
        }
    }

    /// The end of the window, if later events are missing.
    pub fn gap_after(&self) -> Option<u64> {
        self.window.as_ref().map(|window| *window.end()).filter(|last| *last < self.known_seq)
    }

    /// The start of the window, if there are earlier events.
    pub fn older_before(&self) -> Option<u64> {
        self.window.as_ref().map(|window| *window.start()).filter(|first| *first > 1)
    }

    /// The rule of `previews.js` in the TypeScript client.
    pub fn lacks_preview(&self, is_on_screen: bool) -> bool {
        let counted = self.previewed.filter(|(read, _)| *read == self.read_seq).map_or(self.read_seq, |(_, last)| last);
        let is_counted = counted >= self.known_seq || self.window.as_ref().is_some_and(|it| *it.start() <= counted + 1);
        let is_outdated = self.previewed.map_or(is_on_screen, |(_, last)| last < self.known_seq);
        self.is_unread && !is_counted || self.window.is_none() && is_outdated
    }
}
