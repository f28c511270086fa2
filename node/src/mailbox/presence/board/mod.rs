//! Tracks who is online, who watches whom, and the last state sent to each watcher. Pure: time is an argument, and
//! loads and pushes are effects.
//!
//! [`watches`] holds the subscriptions. [`visibility`] checks visibility and notifies watchers.

#[cfg(test)]
mod tests;
mod visibility;
mod watches;

use std::{
    collections::{HashMap, HashSet, VecDeque},
    hash::Hash,
    time::Duration,
};

use tertulia_shard_map::{Epoch, Generations, SessionId, Slot, StoreId, UserId};
use tertulia_wire::cluster::{Presence, Refusal, WatchPresence};
use tokio::time::Instant;

use crate::store::WatchPair;

/// How long a user stays online after their last session ends.
pub const LINGER: Duration = Duration::from_secs(5);
/// After a take-over, sessions may still be re-attaching. No user is reported offline before this time has passed.
pub const GRACE: Duration = Duration::from_secs(5);
/// The capacity of each generation of the cache of last-seen times.
const LAST_SEEN: usize = 64 * 1024;

const _: () = assert!(GRACE.as_millis() <= LINGER.as_millis(), "who was seen here outlasts the grace of the slot");

#[derive(Debug, Clone, Copy)]
pub struct Now {
    pub at: Instant,
    pub unix_ms: i64,
}

/// Identifies a watch request that has not been answered yet.
pub type Ticket = u64;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect<C> {
    Push {
        connection: C,
        session: SessionId,
        presence: Presence,
    },
    Answer {
        ticket: Ticket,
        states: Vec<Presence>,
    },
    Refuse {
        ticket: Ticket,
        refusal: Refusal,
    },
    /// Publish to Redis that the user is online.
    Online(UserId),
    Offline(UserId),
    /// The user's mailbox went to another owner, who publishes from now on.
    Gone(UserId),
}

/// A visibility query for pairs of users in one slot. Pass the result to [`Board::loaded`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Load {
    pub slot: Slot,
    pub epoch: Epoch,
    pub store: StoreId,
    pub watch_pairs: Vec<WatchPair>,
}

struct OpenSlot {
    epoch: Epoch,
    store: StoreId,
    grace_until: Instant,
}

struct OnlineUser {
    slot: Slot,
    attachment: Attachment,
}

enum Attachment {
    Attached,
    /// The last session has ended, but the user counts as online until `until`.
    Lingering {
        until: Instant,
        seen_ms: i64,
    },
}

/// What a watcher sees of a user.
#[derive(Clone, Copy, PartialEq, Eq)]
struct State {
    online: bool,
    last_seen_ms: Option<i64>,
}

struct Watched<C> {
    slot: Slot,
    watchers: HashMap<UserId, Watch<C>>,
}

struct Watch<C> {
    sessions: Vec<(C, SessionId)>,
    /// Whether the watcher may see the user's presence. False until the store confirms it.
    allowed: bool,
    last_sent: Option<State>,
    /// Something changed since the last look-up began.
    stale: bool,
    loading: bool,
    waiting: Vec<Ticket>,
}

impl<C> Watch<C> {
    fn new() -> Self {
        Self {
            sessions: Vec::new(),
            allowed: false,
            last_sent: None,
            stale: false,
            loading: false,
            waiting: Vec::new(),
        }
    }
}

struct Pending {
    watch: WatchPresence,
    unknown: usize,
}

/// The presence state of a node. `C` identifies a router's connection.
pub struct Board<C> {
    slots: HashMap<Slot, OpenSlot>,
    /// When each slot's [`GRACE`] period ends, earliest first.
    graces: VecDeque<(Instant, Slot)>,
    here: HashMap<UserId, OnlineUser>,
    /// When each lingering user goes offline, earliest first.
    leaving: VecDeque<(Instant, UserId)>,
    last_seen: Generations<UserId, i64>,
    watched: HashMap<UserId, Watched<C>>,
    by_connection: HashMap<C, HashMap<SessionId, HashSet<WatchPair>>>,
    watches: usize,
    to_load: Vec<WatchPair>,
    /// Failed look-ups, to retry at the next tick.
    to_retry: Vec<WatchPair>,
    pending: HashMap<Ticket, Pending>,
    /// Watch requests that wait only for a grace period to end, because a watched user may still re-attach.
    in_grace: Vec<Ticket>,
}

impl<C: Copy + Eq + Hash> Board<C> {
    pub fn new() -> Self {
        Self {
            slots: HashMap::new(),
            graces: VecDeque::new(),
            here: HashMap::new(),
            leaving: VecDeque::new(),
            last_seen: Generations::new(LAST_SEEN),
            watched: HashMap::new(),
            by_connection: HashMap::new(),
            watches: 0,
            to_load: Vec::new(),
            to_retry: Vec::new(),
            pending: HashMap::new(),
            in_grace: Vec::new(),
        }
    }

    pub fn open(&mut self, slot: Slot, epoch: Epoch, store: StoreId, now: Now, effects: &mut Vec<Effect<C>>) {
        self.close(slot, effects);
        let grace_until = now.at + GRACE;
        self.slots.insert(slot, OpenSlot { epoch, store, grace_until });
        self.graces.push_back((grace_until, slot));
    }

    pub fn close(&mut self, slot: Slot, effects: &mut Vec<Effect<C>>) {
        if self.slots.remove(&slot).is_none() {
            return;
        }
        for (user, _) in self.here.extract_if(|_, here| here.slot == slot) {
            effects.push(Effect::Gone(user));
        }
        for (user, watched) in self.watched.extract_if(|_, watched| watched.slot == slot) {
            for (watcher, watch) in watched.watchers {
                for (connection, session) in watch.sessions {
                    watches::forget(&mut self.by_connection, connection, session, WatchPair { user, watcher });
                    self.watches -= 1;
                }
            }
        }
        for (ticket, _) in self.pending.extract_if(|_, pending| pending.watch.slot == slot) {
            effects.push(Effect::Refuse { ticket, refusal: Refusal::NotServing });
        }
    }

    pub fn attached(&mut self, slot: Slot, user: UserId, now: Now, effects: &mut Vec<Effect<C>>) {
        if !self.slots.contains_key(&slot) {
            return;
        }
        let before = self.here.insert(user, OnlineUser { slot, attachment: Attachment::Attached });
        if before.is_none() {
            effects.push(Effect::Online(user));
            self.publish(user, now, effects);
        }
    }

    pub fn left(&mut self, slot: Slot, user: UserId, now: Now) {
        if let Some(here) = self.here.get_mut(&user)
            && here.slot == slot
            && matches!(here.attachment, Attachment::Attached)
        {
            let until = now.at + LINGER;
            here.attachment = Attachment::Lingering { until, seen_ms: now.unix_ms };
            self.leaving.push_back((until, user));
        }
    }

    pub fn is_online(&self, user: UserId) -> bool {
        self.here.contains_key(&user)
    }

    /// Handles the deadlines that have passed.
    pub fn tick(&mut self, now: Now, effects: &mut Vec<Effect<C>>) {
        while let Some(&(until, user)) = self.leaving.front()
            && until <= now.at
        {
            self.leaving.pop_front();
            // Ignore the deadline if the user has reconnected since it was set.
            if let Some(OnlineUser { attachment: Attachment::Lingering { until: really, seen_ms }, .. }) =
                self.here.get(&user)
                && *really == until
            {
                self.last_seen.insert(user, *seen_ms);
                self.here.remove(&user);
                effects.push(Effect::Offline(user));
                self.publish(user, now, effects);
            }
        }
        self.end_graces(now, effects);
        for ticket in std::mem::take(&mut self.in_grace) {
            self.answer(ticket, now, effects);
        }
        for watch_pair in std::mem::take(&mut self.to_retry) {
            self.look_up(watch_pair);
        }
    }

    /// Ends expired grace periods, and reports users who have not re-attached as offline.
    fn end_graces(&mut self, now: Now, effects: &mut Vec<Effect<C>>) {
        let mut over = HashSet::new();
        while let Some(&(until, slot)) = self.graces.front()
            && until <= now.at
        {
            self.graces.pop_front();
            if self.slots.get(&slot).is_some_and(|open| open.grace_until == until) {
                over.insert(slot);
            }
        }
        if over.is_empty() {
            return;
        }
        let of_them = self.watched.iter().filter(|(_, watched)| over.contains(&watched.slot));
        let users: Vec<UserId> = of_them.map(|(user, _)| *user).collect();
        for user in users {
            self.publish(user, now, effects);
        }
    }
}
