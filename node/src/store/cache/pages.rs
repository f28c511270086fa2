//! Cached history pages.
//!
//! A page records the conversation's newest event at the time, and how often retention or erasure had emptied its
//! messages. Every change to a conversation changes one of the two, so the page is valid exactly as long as both match,
//! and needs no invalidation. Disappearing messages never go to Redis. One query returns, in one snapshot, the slot's
//! owner, what the reader may see, the newest event and the reader's own reactions. The shared page has nothing
//! specific to a reader.
//!
//! The page records the event's id, not its seq. Seqs repeat after a store loses commits, and in another cluster on the
//! same Redis; ids do not.

use std::{sync::Arc, time::Duration};

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{ConversationId, Epoch, EventId, Seq, Slot};
use tertulia_wire::{
    EventRecord,
    cluster::{HistoryEvents, HistoryRange, HistoryRead},
};

use super::{
    CacheLookup, count,
    flights::{Flights, Lead, Turn},
    remote::{CachedValue, RedisUnavailable, RemoteCache},
};
use crate::store::{FoundHistory, OwnReaction, ReaderView, Store, StoreError};

/// How long a reader waits for another reader's load of the same page. Longer than a normal load.
const FLIGHT_TIMEOUT: Duration = Duration::from_millis(250);
/// How often a reader waits for a load that turns out to be out of date.
const FLIGHTS_MAX: u32 = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct PageKey {
    conversation: ConversationId,
    range: HistoryRange,
    limit: u32,
}

/// A history page as seen by a reader with full access, without marking anybody's own reactions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Page {
    as_of: EventId,
    has_more: bool,
    /// In ascending order of seq.
    events: Vec<EventRecord>,
    #[serde(default, skip_serializing_if = "is_zero")]
    emptyings: u64,
}

const fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The result of checking a cached page for one reader.
enum PageCheck {
    Answer(HistoryEvents),
    MayNotRead,
    /// The conversation has changed since the page was cached.
    Stale,
    /// The reader's access is limited, so their page would start elsewhere.
    Unfit,
}

/// The target of a read, with the slot and epoch from this node's slot table.
#[derive(Clone, Copy)]
pub struct At<'a> {
    pub store: &'a Store,
    pub slot: Slot,
    pub epoch: Epoch,
}

pub struct Pages {
    remote: RemoteCache,
    flights: Flights<PageKey, Page>,
}

impl Pages {
    pub fn new(remote: RemoteCache) -> Self {
        Self { remote, flights: Flights::default() }
    }

    /// A cached [`Store::history`].
    pub async fn history(&self, at: At<'_>, read: &HistoryRead) -> Result<Option<HistoryEvents>, StoreError> {
        let key = PageKey { conversation: read.conversation, range: read.range, limit: read.limit };
        for _ in 0..FLIGHTS_MAX {
            let follow = match self.flights.join(&key) {
                Turn::Lead(lead) => return self.lead(lead, key, at, read).await,
                Turn::Follow(follow) => follow,
            };
            let Some(page) = follow.landed(FLIGHT_TIMEOUT).await else { break };
            match judge(at, read, &page).await? {
                PageCheck::Answer(answer) => {
                    count(CacheLookup::Shared);
                    return Ok(Some(answer));
                }
                PageCheck::MayNotRead => return Ok(None),
                PageCheck::Stale => {}
                PageCheck::Unfit => break,
            }
        }
        count(CacheLookup::Skipped);
        Ok(at.store.history(at.slot, at.epoch, read).await?.map(FoundHistory::readable))
    }

    async fn lead(
        &self,
        lead: Lead<'_, PageKey, Page>,
        key: PageKey,
        at: At<'_>,
        read: &HistoryRead,
    ) -> Result<Option<HistoryEvents>, StoreError> {
        let name = key.name();
        let (known, mut outcome) = self.look_up(&key, &name).await;
        if let Some(known) = known {
            match judge(at, read, &known).await? {
                PageCheck::Answer(answer) => {
                    lead.land(Arc::new(known));
                    count(CacheLookup::Hit);
                    return Ok(Some(answer));
                }
                // Still share the page: the waiting readers check their own access.
                PageCheck::MayNotRead => {
                    lead.land(Arc::new(known));
                    return Ok(None);
                }
                PageCheck::Stale => outcome = CacheLookup::Stale,
                PageCheck::Unfit => outcome = CacheLookup::Skipped,
            }
        }
        count(outcome);
        let Some(found) = at.store.history(at.slot, at.epoch, read).await? else { return Ok(None) };
        if let Some(page) = Page::of(&found, read.range) {
            let page = Arc::new(page);
            lead.land(page.clone());
            if page.events.iter().all(|event| event.timer().is_none()) {
                self.remote.put(name, &*page);
            }
        }
        Ok(Some(found.readable()))
    }

    async fn look_up(&self, key: &PageKey, name: &str) -> (Option<Page>, CacheLookup) {
        match self.remote.get::<Page>(name).await {
            Ok(CachedValue::Value(page)) if page.is_sound(key) => (Some(page), CacheLookup::Hit),
            Ok(CachedValue::Value(_) | CachedValue::Foreign) => (None, CacheLookup::Invalid),
            Ok(CachedValue::Nothing) => (None, CacheLookup::Miss),
            Err(RedisUnavailable) => (None, CacheLookup::Skipped),
        }
    }
}

async fn judge(at: At<'_>, read: &HistoryRead, page: &Page) -> Result<PageCheck, StoreError> {
    Ok(match at.store.view(at.slot, at.epoch, read, &page.reacted()).await? {
        Some((view, own)) => page.seen(read.range, view, &own),
        None => PageCheck::MayNotRead,
    })
}

impl PageKey {
    fn name(&self) -> String {
        let Self { conversation, range, limit } = self;
        match range {
            HistoryRange::Latest => format!("tertulia:page:{conversation}:latest:{limit}"),
            HistoryRange::After(seq) => format!("tertulia:page:{conversation}:after.{seq}:{limit}"),
            HistoryRange::Before(seq) => format!("tertulia:page:{conversation}:before.{seq}:{limit}"),
        }
    }
}

/// Whether this reader's page starts at the same event as the shared page. If so, the shared page only needs trimming
/// at its far end.
fn begins_alike(range: HistoryRange, view: ReaderView) -> bool {
    let begins = match range {
        HistoryRange::After(seq) => seq.get().saturating_add(1) >= view.first_seq.get(),
        HistoryRange::Before(_) | HistoryRange::Latest => true,
    };
    begins && view.last_seq == view.log_seq
}

impl Page {
    /// Makes a shared page from a reader's result. `None` if the reader's limited access has shaped it.
    fn of(found: &FoundHistory, range: HistoryRange) -> Option<Self> {
        let FoundHistory { page, view } = found;
        let ends_alike = match range {
            HistoryRange::After(_) => true,
            HistoryRange::Before(_) | HistoryRange::Latest => page.has_more || view.first_seq.get() <= 1,
        };
        if !begins_alike(range, *view) || !ends_alike {
            return None;
        }
        let mut events = page.events.clone();
        for reaction in events.iter_mut().flat_map(|event| &mut event.since).flat_map(|since| &mut since.reactions) {
            reaction.mine = false;
        }
        Some(Self { as_of: view.log_id, has_more: page.has_more, events, emptyings: view.emptyings })
    }

    /// Whether a page from Redis is consistent with the key's range and limit.
    fn is_sound(&self, key: &PageKey) -> bool {
        let is_within = |seq: Seq| match key.range {
            HistoryRange::Latest => true,
            HistoryRange::After(after) => seq > after,
            HistoryRange::Before(before) => seq < before,
        };
        self.events.len() <= key.limit as usize
            && self.events.iter().all(|event| event.conversation == key.conversation && is_within(event.seq))
            && self.events.windows(2).all(|pair| pair[0].seq.get().checked_add(1) == Some(pair[1].seq.get()))
    }

    /// The seqs of the messages that have reactions.
    fn reacted(&self) -> Vec<Seq> {
        let has_some = |event: &&EventRecord| event.since.as_ref().is_some_and(|since| !since.reactions.is_empty());
        self.events.iter().filter(has_some).map(|event| event.seq).collect()
    }

    /// Checks the page against the reader's view, and trims it to what the reader may see.
    fn seen(&self, range: HistoryRange, view: ReaderView, own: &[OwnReaction]) -> PageCheck {
        if (self.as_of, self.emptyings) != (view.log_id, view.emptyings) {
            return PageCheck::Stale;
        }
        if !begins_alike(range, view) {
            return PageCheck::Unfit;
        }
        let mut events: Vec<EventRecord> =
            self.events.iter().filter(|event| event.seq >= view.first_seq).cloned().collect();
        let has_more = match range {
            HistoryRange::After(_) => self.has_more,
            // Seqs are contiguous, so an older visible event exists if the page starts after `first_seq`.
            HistoryRange::Before(_) | HistoryRange::Latest => {
                self.has_more && events.first().is_some_and(|event| event.seq > view.first_seq)
            }
        };
        for event in &mut events {
            let seq = event.seq;
            for reaction in event.since.iter_mut().flat_map(|since| &mut since.reactions) {
                reaction.mine = own.iter().any(|(to, emoji)| *to == seq && *emoji == reaction.emoji);
            }
        }
        let page = HistoryEvents { events, has_more, last_seq: view.last_seq };
        PageCheck::Answer(FoundHistory { page, view }.readable())
    }
}

#[cfg(test)]
mod tests;
