//! One room's task. In each turn it pushes an update to those who have a page, and then a page to the others.
//!
//! Invariants:
//! - A viewer gets no event before rules have admitted them that are at least as new as that event.
//! - A page is read after the last update, so no event lies between a page and the next update.

use std::{collections::BTreeSet, mem, slice, sync::Arc, time::Duration};

use tertulia_cluster_client::Key;
use tertulia_shard_map::{Seq, UserId};
use tertulia_wire::{
    EventKind, EventRecord,
    client::{Push, RoomPage, RoomUpdate},
    cluster::{HistoryEvents, LivePush, Refusal, RoomRules, RoomTotals, call::rooms},
};
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use super::{
    Input, Room,
    broadcast::{Broadcast, Contents},
    extras,
    position::Position,
    subscriptions::{RENEW_EVERY, subscribe},
    viewers::{Viewer, Viewers},
    votes::{Folded, fold},
};
use crate::{
    commands::{Failure, Steps},
    session::Shared,
};

/// The time between turns grows with the viewers, because a write costs about the same for one event and for ten.
const TURN_PER_VIEWER: Duration = Duration::from_micros(30);
const TURN_MIN: Duration = Duration::from_millis(20);
const TURN_MAX: Duration = Duration::from_secs(2);
/// All who arrive in this time share one read of the store. In a crowd it is up to twice as long.
const PAGE_EVERY: Duration = Duration::from_millis(500);
/// How often the rules are read from the store. That also reveals a missed event that the owner does not have in
/// memory.
const RULES_EVERY: Duration = Duration::from_secs(60);
/// A viewer who does not support totals gets each vote. Above this many in one update, they get a new page, which is
/// smaller.
const UNFOLDED_VOTES_MAX: usize = 50;
const CALL_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct Driver {
    shared: Arc<Shared>,
    room: Arc<Room>,
    viewers: Viewers,
    position: Position,
    /// `None` before the first page.
    rules: Option<RoomRules>,
    /// The room's hosts. `None` if they must be read again.
    hosts: Option<Arc<BTreeSet<UserId>>>,
    totals: Option<RoomTotals>,
    /// The number of viewers in the last update.
    pushed_count: u64,
    /// The last event by which a member may have left.
    members_changed_at: Seq,
    page_due: Instant,
    rules_due: Instant,
    hearts_due: Instant,
}

impl Driver {
    pub fn new(shared: Arc<Shared>, room: Arc<Room>) -> Self {
        let now = Instant::now();
        Self {
            shared,
            room,
            viewers: Viewers::default(),
            position: Position::default(),
            rules: None,
            hosts: None,
            totals: None,
            pushed_count: 0,
            members_changed_at: Seq::ZERO,
            page_due: now,
            rules_due: now,
            hearts_due: now,
        }
    }

    /// Runs until the room has no viewers.
    pub async fn run(mut self) {
        subscribe(&self.shared.routes, slice::from_ref(&self.room)).await;
        loop {
            let began = Instant::now();
            match self.turn(began).await {
                Ok(()) => {}
                Err(Failure::Refused(Refusal::NotFound)) => {
                    self.viewers.end_all();
                    self.position = Position::default();
                }
                Err(failure) => {
                    tracing::debug!(room = %self.room.id, ?failure, "failed to read a room");
                    sleep(PAGE_EVERY).await;
                }
            }
            self.report_counts();
            if self.viewers.is_empty() && self.shared.rooms.try_close(&self.room) {
                return;
            }
            sleep_until(began + self.turn_time()).await;
            let latest = if self.viewers.want_page() { self.page_due } else { self.hearts_due };
            let _notified_or_due = timeout_at(latest, self.room.has_input.notified()).await;
        }
    }

    async fn turn(&mut self, now: Instant) -> Result<(), Failure> {
        let Input { arrivals, mut events, live, totals, .. } = mem::take(&mut *self.room.input.lock());
        self.viewers.arrive(arrivals);
        self.rules.iter().for_each(|rules| self.viewers.enforce(rules));
        events.retain(|event| self.position.advance(event.seq));
        self.position.check_timeout(now);
        let hearts = totals.map_or(0, |totals| self.take_totals(totals, now));
        let has_new_rules = events.iter().any(|it| it.kind.is_of_groups() || it.kind == EventKind::Updated);
        let mut pinned = None;
        if !self.position.is_lost() && (has_new_rules || self.rules_due <= now) {
            let read = self.read_rules(&events).await;
            if read.is_err() && !events.is_empty() {
                self.position = Position::default();
            }
            pinned = read?;
        }
        if self.position.is_lost() {
            self.viewers.reset_all();
        } else if !events.is_empty()
            || pinned.is_some()
            || !live.is_empty()
            || hearts > 0
            || self.count() != self.pushed_count
        {
            self.push_update((events, pinned), live, hearts).await;
        }
        if self.page_due <= Instant::now() && self.viewers.want_page() {
            self.push_page().await?;
        }
        Ok(())
    }

    /// Stores the owner's totals, and returns the number of hearts since the previous ones.
    fn take_totals(&mut self, totals: RoomTotals, now: Instant) -> u64 {
        self.position.expect(totals.last_seq, now);
        match self.totals.replace(totals) {
            Some(before) if before.period == totals.period => return totals.hearts.saturating_sub(before.hearts),
            // A new owner's store may have lost events that viewers have.
            Some(_) => self.position = Position::default(),
            // Only the store knows of the events before the subscription.
            None => self.rules_due = now,
        }
        0
    }

    /// The viewers on all routers.
    fn count(&self) -> u64 {
        self.totals.map_or(0, |it| it.viewers).max(self.viewers.count())
    }

    fn turn_time(&self) -> Duration {
        TURN_PER_VIEWER.mul_f64(self.count() as f64).clamp(TURN_MIN, TURN_MAX)
    }

    fn report_counts(&mut self) {
        let mut counts = self.room.counts.lock();
        counts.viewers = self.viewers.count();
        if self.hearts_due <= Instant::now() {
            self.hearts_due = Instant::now() + RENEW_EVERY;
            counts.hearts += self.viewers.take_hearts();
        }
    }

    /// Returns the messages that these events have pinned.
    async fn read_rules(&mut self, events: &[EventRecord]) -> Result<Option<HistoryEvents>, Failure> {
        let room = self.room.id;
        let rules = steps(&self.shared).ask(Key::Conversation(room), rooms::Rules { room }).await?;
        self.position.ends_at(rules.last_seq, Instant::now());
        for event in events {
            if event.kind == EventKind::Left && event.seq > self.members_changed_at {
                self.viewers.keep_other_members(self.members_changed_at, event);
                self.members_changed_at = event.seq;
            }
        }
        self.hosts.take_if(|_| events.iter().any(|it| it.kind.is_of_groups()));
        self.enforce(rules, Seq::ZERO).await?;
        extras::messages(&steps(&self.shared), room, extras::pinned_by(events)).await
    }

    /// Removes the viewers who must not get the next update, or a page that ends at `page_seq`.
    async fn enforce(&mut self, rules: RoomRules, page_seq: Seq) -> Result<(), Failure> {
        let (rules, changed_at) = (self.rules.insert(rules), self.members_changed_at);
        let as_of = |viewer: &Viewer| if viewer.has_page { changed_at } else { page_seq };
        self.viewers.check_members(&steps(&self.shared), self.room.id, as_of).await?;
        self.viewers.enforce(rules);
        if self.hosts.is_none() {
            self.hosts = Some(Arc::new(extras::hosts(&steps(&self.shared), self.room.id).await?));
        }
        self.rules_due = Instant::now() + RULES_EVERY;
        Ok(())
    }

    async fn push_update(
        &mut self,
        (events, pinned): (Vec<EventRecord>, Option<HistoryEvents>),
        live: Vec<LivePush>,
        hearts: u64,
    ) {
        let Some(rules) = &self.rules else { return };
        self.pushed_count = self.count();
        let mut update = RoomUpdate::new(self.room.id, self.pushed_count, hearts);
        for push in live {
            match push {
                LivePush::Signal(signal) => update.signals.push(signal),
                LivePush::Delta(delta) | LivePush::NamedDelta(delta) => update.deltas.push(delta),
            }
        }
        let Folded { votes, others, totals } = fold(&events);
        let has_votes = !votes.is_empty();
        let gets_each = |viewer: &Viewer| has_votes && !viewer.wants_totals;
        if votes.len() > UNFOLDED_VOTES_MAX {
            self.viewers.reset("votes", gets_each);
        } else if self.viewers.any(gets_each) {
            let contents = Contents {
                events,
                pinned: pinned.clone(),
                votes: Vec::new(),
                hosts: self.hosts.clone().unwrap_or_default(),
            };
            let each = Broadcast::new(&self.shared, rules, Push::RoomUpdate(update.clone()), contents).await;
            self.viewers.push_update(each, gets_each).await;
        }
        update.totals = totals;
        let folded = Broadcast::new(
            &self.shared,
            rules,
            Push::RoomUpdate(update),
            Contents { events: others, pinned, votes, hosts: self.hosts.clone().unwrap_or_default() },
        )
        .await;
        self.viewers.push_update(folded, |viewer| !gets_each(viewer)).await;
    }

    async fn push_page(&mut self) -> Result<(), Failure> {
        let room = self.room.id;
        self.page_due = Instant::now() + self.turn_time().mul_f64(1.5).clamp(PAGE_EVERY, 2 * PAGE_EVERY);
        let (rules, read) = steps(&self.shared).ask(Key::Conversation(room), rooms::Page { room }).await?;
        self.position.ends_at(read.last_seq, Instant::now());
        if self.position.is_lost() {
            self.viewers.reset_all();
            self.hosts = None;
            (self.position, self.members_changed_at) = (Position::at(read.last_seq), read.last_seq);
        }
        self.viewers.admit_arrivals(&rules);
        self.enforce(rules, read.last_seq).await?;
        let Some(rules) = self.rules.as_ref().filter(|_| self.viewers.want_page()) else { return Ok(()) };
        let mut page = RoomPage::new(room, rules.name.clone(), rules.settings.value(), read.last_seq);
        (page.has_more, page.viewers) = (read.has_more, self.count());
        let (steps, mut pins) = (steps(&self.shared), extras::pins(rules));
        pins.retain(|seq| read.events.iter().all(|it| it.seq != *seq));
        let pinned = extras::messages(&steps, room, pins).await?;
        let polls = extras::polls(pinned.iter().flat_map(|it| &it.events).chain(read.events.iter().rev()));
        let empty = RoomUpdate::new(room, page.viewers, 0);
        let own_votes = extras::own_votes(&steps, &empty, &polls, self.viewers.voters_without_page()).await?;
        let contents =
            Contents { events: read.events, pinned, votes: Vec::new(), hosts: self.hosts.clone().unwrap_or_default() };
        self.viewers
            .push_page(Broadcast::new(&self.shared, rules, Push::RoomPage(page), contents).await, &own_votes)
            .await;
        Ok(())
    }
}

fn steps(shared: &Shared) -> Steps<'_> {
    Steps {
        routes: &shared.routes,
        limits: &crate::limits::UNLIMITED,
        deadline: Instant::now() + CALL_TIMEOUT,
        trace: None,
    }
}
