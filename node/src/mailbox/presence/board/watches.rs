//! The bounded table of presence subscriptions, with the router connection of each.

use std::{
    collections::{HashMap, HashSet},
    hash::Hash,
};

use tertulia_shard_map::{SessionId, UserId};
use tertulia_wire::{
    cluster::{Refusal, UnwatchPresence, WatchPresence},
    limits::PRESENCE_USERS_MAX,
};

use super::{Board, Effect, Now, Pending, Ticket, Watch, Watched};
use crate::{mailbox::RETRY_AFTER_MS, store::WatchPair};

/// The most (session, watched user) pairs on a node. Further watches are refused.
const WATCHES_MAX: usize = 500_000;
/// The most watch requests that may wait for their answer.
const PENDING_MAX: usize = 16 * 1024;

impl<C: Copy + Eq + Hash> Board<C> {
    pub fn watch(
        &mut self,
        ticket: Ticket,
        watch: WatchPresence,
        connection: C,
        now: Now,
        effects: &mut Vec<Effect<C>>,
    ) {
        if let Err(refusal) = self.may_watch(&watch, connection) {
            effects.push(Effect::Refuse { ticket, refusal });
            return;
        }
        let mut users = watch.users.clone();
        users.sort();
        users.dedup();
        for &user in &users {
            let watch_pair = WatchPair { user, watcher: watch.watcher };
            let watch_pairs = self.by_connection.entry(connection).or_default().entry(watch.session).or_default();
            let watched =
                self.watched.entry(user).or_insert_with(|| Watched { slot: watch.slot, watchers: HashMap::new() });
            let found = watched.watchers.entry(watch.watcher).or_insert_with(Watch::new);
            if watch_pairs.insert(watch_pair) {
                found.sessions.push((connection, watch.session));
                self.watches += 1;
            }
            found.waiting.push(ticket);
            self.look_up(watch_pair);
        }
        self.pending.insert(ticket, Pending { unknown: users.len(), watch });
        if users.is_empty() {
            self.answer(ticket, now, effects);
        }
    }

    fn may_watch(&self, watch: &WatchPresence, connection: C) -> Result<(), Refusal> {
        if !self.slots.contains_key(&watch.slot) {
            return Err(Refusal::NotServing);
        }
        let known = self.by_connection.get(&connection).and_then(|sessions| sessions.get(&watch.session));
        let is_new = |user: &&UserId| {
            known.is_none_or(|known| !known.contains(&WatchPair { user: **user, watcher: watch.watcher }))
        };
        let new = watch.users.iter().filter(is_new).count();
        if known.map_or(0, HashSet::len) + new > PRESENCE_USERS_MAX {
            return Err(Refusal::LimitReached(format!("a session can watch at most {PRESENCE_USERS_MAX} users")));
        }
        if self.watches + new > WATCHES_MAX || self.pending.len() >= PENDING_MAX {
            return Err(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
        Ok(())
    }

    pub fn unwatch(&mut self, unwatch: &UnwatchPresence, connection: C) {
        let Some(watch_pairs) = self.by_connection.get(&connection).and_then(|sessions| sessions.get(&unwatch.session))
        else {
            return;
        };
        let wanted = |watch_pair: &&WatchPair| unwatch.users.contains(&watch_pair.user);
        let gone: Vec<WatchPair> = watch_pairs.iter().filter(wanted).copied().collect();
        for watch_pair in gone {
            self.remove(watch_pair, connection, unwatch.session);
            forget(&mut self.by_connection, connection, unwatch.session, watch_pair);
        }
    }

    pub fn connection_closed(&mut self, connection: C) {
        for (session, watch_pairs) in self.by_connection.remove(&connection).unwrap_or_default() {
            for watch_pair in watch_pairs {
                self.remove(watch_pair, connection, session);
            }
        }
    }

    fn remove(&mut self, watch_pair: WatchPair, connection: C, session: SessionId) {
        let Some(watched) = self.watched.get_mut(&watch_pair.user) else { return };
        let Some(watch) = watched.watchers.get_mut(&watch_pair.watcher) else { return };
        let before = watch.sessions.len();
        watch.sessions.retain(|it| *it != (connection, session));
        self.watches -= before - watch.sessions.len();
        self.sweep(watch_pair);
    }

    /// Removes a watch that has no sessions and no pending requests.
    pub(super) fn sweep(&mut self, watch_pair: WatchPair) {
        let Some(watched) = self.watched.get_mut(&watch_pair.user) else { return };
        if watched.watchers.get(&watch_pair.watcher).is_some_and(|it| it.sessions.is_empty() && it.waiting.is_empty()) {
            watched.watchers.remove(&watch_pair.watcher);
            if watched.watchers.is_empty() {
                self.watched.remove(&watch_pair.user);
            }
        }
    }
}

pub(super) fn forget<C: Eq + Hash>(
    by_connection: &mut HashMap<C, HashMap<SessionId, HashSet<WatchPair>>>,
    connection: C,
    session: SessionId,
    watch_pair: WatchPair,
) {
    let Some(sessions) = by_connection.get_mut(&connection) else { return };
    if let Some(watch_pairs) = sessions.get_mut(&session) {
        watch_pairs.remove(&watch_pair);
        if watch_pairs.is_empty() {
            sessions.remove(&session);
        }
    }
    if sessions.is_empty() {
        by_connection.remove(&connection);
    }
}
