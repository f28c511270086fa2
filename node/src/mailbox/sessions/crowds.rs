//! Batches the events of crowded rooms, so that each session gets one push for many events. Pure.
//!
//! The first event in a quiet room is pushed at once. Later ones wait for an interval that grows with the number of
//! attached members, which bounds the CPU time that one room can take.

#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    mem,
    time::Duration,
};

use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    EventKind, Trace,
    cluster::{Announcement, PushItem},
};
use tokio::time::Instant;

use super::super::{delivery::announcement_bytes, pushes::emptied};

/// A room is crowded if at least this many of its members are attached to this node.
const MEMBERS_MIN: usize = 100;
const INTERVAL_PER_MEMBER: Duration = Duration::from_micros(100);
const INTERVAL_MAX: Duration = Duration::from_secs(1);
/// A room's events are pushed at once when they reach this size. It is a quarter of the default of
/// `router.session_queue_bytes`.
const WAITING_BYTES_MAX: usize = 64 * 1024;

#[derive(Default)]
pub(super) struct Crowds {
    /// The rooms whose interval since the last push has not ended.
    rooms: HashMap<ConversationId, Room>,
    due: BTreeSet<(Instant, ConversationId)>,
}

struct Room {
    due: Instant,
    members: usize,
    waiting: Vec<Announcement>,
    bytes: usize,
}

impl Crowds {
    /// Buffers the event if its room is, or has just been, crowded. Otherwise returns it, to be pushed now.
    pub fn offer(&mut self, announcement: Announcement, members: usize, now: Instant) -> Option<Announcement> {
        let id = announcement.event.record.conversation;
        if members < MEMBERS_MIN && !self.rooms.contains_key(&id) {
            return Some(announcement);
        }
        let room = self.rooms.entry(id).or_insert_with(|| {
            self.due.insert((now, id));
            Room { due: now, members, waiting: Vec::new(), bytes: 0 }
        });
        room.members = members;
        room.bytes += announcement_bytes(std::slice::from_ref(&announcement));
        room.waiting.push(announcement);
        if room.bytes >= WAITING_BYTES_MAX {
            self.due.remove(&(mem::replace(&mut room.due, now), id));
            self.due.insert((now, id));
        }
        None
    }

    pub fn waiting(&self, conversation: ConversationId) -> &[Announcement] {
        self.rooms.get(&conversation).map_or(&[], |room| &room.waiting)
    }

    pub fn due_at(&self) -> Option<Instant> {
        self.due.first().map(|(at, _)| *at)
    }

    /// The events of one room that is due.
    pub fn take_due(&mut self, now: Instant) -> Option<Run> {
        while self.due_at()? <= now {
            let (_, id) = self.due.pop_first()?;
            let Some(room) = self.rooms.get_mut(&id).filter(|room| !room.waiting.is_empty()) else {
                self.rooms.remove(&id);
                continue;
            };
            let members = u32::try_from(room.members).unwrap_or(u32::MAX);
            (room.due, room.bytes) = (now + INTERVAL_MAX.min(INTERVAL_PER_MEMBER * members), 0);
            self.due.insert((room.due, id));
            return Some(Run::new(id, mem::take(&mut room.waiting)));
        }
        None
    }
}

/// Events of one room that are pushed together.
pub(super) struct Run {
    pub conversation: ConversationId,
    announcements: Vec<Announcement>,
    first_seq: Option<Seq>,
    /// The indexes of the edits in `announcements`.
    edits: Vec<usize>,
    /// The users who get at least one of the events [by their own stream](with_own_stream) instead.
    named: HashSet<UserId>,
}

/// Which of a run's [items](Run::items) a member receives.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Selection {
    EveryEvent,
    Items(Vec<u32>),
}

impl Run {
    fn new(conversation: ConversationId, announcements: Vec<Announcement>) -> Self {
        let records = || announcements.iter().map(|it| &it.event.record);
        let first_seq = records().map(|it| it.seq).min();
        let edits =
            records().enumerate().filter(|(_, it)| it.kind == EventKind::Edit).map(|(index, _)| index).collect();
        let named = announcements.iter().flat_map(with_own_stream).collect();
        Self { conversation, announcements, first_seq, edits, named }
    }

    /// Every event, and then every edit again without its content.
    pub fn items(&self) -> impl Iterator<Item = (PushItem, Option<Trace>)> {
        let whole = self.announcements.iter().map(|it| (PushItem::Event(it.event.record.clone()), it.event.trace));
        let edits = self.edits.iter().map(|&index| &self.announcements[index].event);
        whole.chain(edits.map(|event| (emptied(&event.record), event.trace)))
    }

    /// Selects the items for a member whose pushes start at `since`, and whose history starts at `joined_seq`.
    pub fn select(&self, user: UserId, since: Seq, joined_seq: impl FnOnce() -> Option<Seq>) -> Selection {
        let joined_seq = if self.edits.is_empty() { None } else { joined_seq() };
        let is_withheld =
            |index: usize| joined_seq.is_some_and(|seq| self.announcements[index].event.record.edits_before(seq));
        if Some(since) <= self.first_seq && !self.named.contains(&user) && !self.edits.iter().any(|it| is_withheld(*it))
        {
            return Selection::EveryEvent;
        }
        let is_for_user = |it: &Announcement| since <= it.event.record.seq && with_own_stream(it).all(|it| it != user);
        let item = |index| match self.edits.binary_search(&index) {
            Ok(nth) if is_withheld(index) => self.announcements.len() + nth,
            _ => index,
        };
        let indexes = (0..self.announcements.len()).filter(|&index| is_for_user(&self.announcements[index]));
        Selection::Items(indexes.map(|index| item(index) as u32).collect())
    }

    pub fn indexes(&self, selection: Selection) -> Vec<u32> {
        match selection {
            Selection::EveryEvent => (0..self.announcements.len() as u32).collect(),
            Selection::Items(indexes) => indexes,
        }
    }
}

/// The users who get this event by their mailboxes' streams, and so not by its announcement.
pub(super) fn with_own_stream(announcement: &Announcement) -> impl Iterator<Item = UserId> {
    let Announcement { event, joining, leaving } = announcement;
    joining.iter().chain(leaving).copied().chain([event.record.sender])
}
