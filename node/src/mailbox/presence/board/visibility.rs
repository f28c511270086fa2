//! Looks up in the store who may see whose presence, and sends watchers what they may see.

use std::{collections::BTreeMap, hash::Hash, mem};

use tertulia_shard_map::{SessionId, Slot, UserId};
use tertulia_wire::cluster::{Presence, Refusal};

use super::{Board, Effect, Load, Now, State, Ticket, Watch};
use crate::store::WatchPair;

/// What a watcher sees of a user whom it may not see.
const HIDDEN: State = State { online: false, last_seen_ms: None };

impl<C: Copy + Eq + Hash> Board<C> {
    /// Schedules a new look-up of whether the watcher may see the user.
    pub fn visibility_changed(&mut self, watch_pair: WatchPair) {
        self.look_up(watch_pair);
    }

    pub fn user_changed(&mut self, user: UserId) {
        let Some(watched) = self.watched.get(&user) else { return };
        let watchers: Vec<UserId> = watched.watchers.keys().copied().collect();
        for watcher in watchers {
            self.look_up(WatchPair { user, watcher });
        }
    }

    fn find(&mut self, watch_pair: WatchPair) -> Option<&mut Watch<C>> {
        self.watched.get_mut(&watch_pair.user)?.watchers.get_mut(&watch_pair.watcher)
    }

    pub(super) fn look_up(&mut self, watch_pair: WatchPair) {
        if let Some(watch) = self.find(watch_pair)
            && !mem::replace(&mut watch.stale, true)
            && !watch.loading
        {
            self.to_load.push(watch_pair);
        }
    }

    /// Takes the pending visibility look-ups, grouped by slot.
    pub fn take_loads(&mut self) -> Vec<Load> {
        let mut loads: BTreeMap<Slot, Load> = BTreeMap::new();
        for watch_pair in mem::take(&mut self.to_load) {
            let Some(watched) = self.watched.get_mut(&watch_pair.user) else { continue };
            let Some(open) = self.slots.get(&watched.slot) else { continue };
            let Some(watch) = watched.watchers.get_mut(&watch_pair.watcher) else { continue };
            if watch.loading || !watch.stale {
                continue;
            }
            (watch.loading, watch.stale) = (true, false);
            let (slot, epoch, store) = (watched.slot, open.epoch, open.store);
            loads
                .entry(slot)
                .or_insert(Load { slot, epoch, store, watch_pairs: Vec::new() })
                .watch_pairs
                .push(watch_pair);
        }
        loads.into_values().collect()
    }

    /// Applies a look-up's result, which says for each pair whether the watcher may see the user.
    pub fn loaded(&mut self, load: Load, found: Result<Vec<bool>, Refusal>, now: Now, effects: &mut Vec<Effect<C>>) {
        if self.slots.get(&load.slot).is_none_or(|open| open.epoch != load.epoch) {
            return;
        }
        match found {
            Ok(allowed) => {
                for (watch_pair, allowed) in load.watch_pairs.into_iter().zip(allowed) {
                    self.found(watch_pair, allowed, now, effects);
                }
            }
            Err(refusal) => {
                for watch_pair in load.watch_pairs {
                    let Some(watch) = self.find(watch_pair) else { continue };
                    (watch.loading, watch.stale) = (false, false);
                    let waiting = mem::take(&mut watch.waiting);
                    self.to_retry.push(watch_pair);
                    for ticket in waiting {
                        if self.pending.remove(&ticket).is_some() {
                            effects.push(Effect::Refuse { ticket, refusal: refusal.clone() });
                        }
                    }
                    self.sweep(watch_pair);
                }
            }
        }
    }

    fn found(&mut self, watch_pair: WatchPair, allowed: bool, now: Now, effects: &mut Vec<Effect<C>>) {
        let Some(watch) = self.find(watch_pair) else { return };
        watch.loading = false;
        if watch.stale {
            // Visibility changed during the look-up, so repeat it.
            self.to_load.push(watch_pair);
            return;
        }
        watch.allowed = allowed;
        let waiting = mem::take(&mut watch.waiting);
        self.publish_to(watch_pair, now, effects);
        for ticket in waiting {
            if let Some(pending) = self.pending.get_mut(&ticket) {
                pending.unknown -= 1;
                if pending.unknown == 0 {
                    self.answer(ticket, now, effects);
                }
            }
        }
        self.sweep(watch_pair);
    }

    pub(super) fn answer(&mut self, ticket: Ticket, now: Now, effects: &mut Vec<Effect<C>>) {
        let Some(pending) = self.pending.get(&ticket) else { return };
        let (watcher, users) = (pending.watch.watcher, pending.watch.users.clone());
        let mut states = Vec::with_capacity(users.len());
        for &user in &users {
            match self.seen(WatchPair { user, watcher }, now) {
                Some(State { online, last_seen_ms }) => states.push(Presence { user, online, last_seen_ms }),
                None => {
                    self.in_grace.push(ticket);
                    return;
                }
            }
        }
        for presence in &states {
            let state = State { online: presence.online, last_seen_ms: presence.last_seen_ms };
            if let Some(watch) = self.find(WatchPair { user: presence.user, watcher }) {
                watch.last_sent = Some(state);
            }
        }
        self.pending.remove(&ticket);
        effects.push(Effect::Answer { ticket, states });
    }

    /// What the watcher sees now. `None` if that is not known yet, shortly after a take-over.
    fn seen(&mut self, watch_pair: WatchPair, now: Now) -> Option<State> {
        let Some(watched) = self.watched.get(&watch_pair.user) else { return Some(HIDDEN) };
        if !watched.watchers.get(&watch_pair.watcher).is_some_and(|watch| watch.allowed) {
            return Some(HIDDEN);
        }
        if self.here.contains_key(&watch_pair.user) {
            return Some(State { online: true, last_seen_ms: None });
        }
        if self.slots.get(&watched.slot).is_some_and(|open| now.at < open.grace_until) {
            return None;
        }
        Some(State { online: false, last_seen_ms: self.last_seen.get_mut(&watch_pair.user).copied() })
    }

    pub(super) fn publish(&mut self, user: UserId, now: Now, effects: &mut Vec<Effect<C>>) {
        let Some(watched) = self.watched.get(&user) else { return };
        let watchers: Vec<UserId> = watched.watchers.keys().copied().collect();
        for watcher in watchers {
            self.publish_to(WatchPair { user, watcher }, now, effects);
        }
    }

    fn publish_to(&mut self, watch_pair: WatchPair, now: Now, effects: &mut Vec<Effect<C>>) {
        let Some(state) = self.seen(watch_pair, now) else { return };
        let Some(watch) = self.find(watch_pair) else { return };
        // A watcher without `last_sent` needs no push: the pending answer will have the current state.
        if watch.last_sent.is_none_or(|last_sent| last_sent == state) {
            return;
        }
        watch.last_sent = Some(state);
        let presence = Presence { user: watch_pair.user, online: state.online, last_seen_ms: state.last_seen_ms };
        for &(connection, session) in &watch.sessions {
            effects.push(Effect::Push { connection, session, presence });
        }
    }

    /// Resends a user's presence that did not reach the session.
    pub fn resend(&self, connection: C, session: SessionId, user: UserId, effects: &mut Vec<Effect<C>>) {
        let watch_pairs = self.by_connection.get(&connection).and_then(|sessions| sessions.get(&session));
        let Some(watch_pair) =
            watch_pairs.and_then(|watch_pairs| watch_pairs.iter().find(|watch_pair| watch_pair.user == user))
        else {
            return;
        };
        let watch = self.watched.get(&user).and_then(|watched| watched.watchers.get(&watch_pair.watcher));
        if let Some(State { online, last_seen_ms }) = watch.and_then(|watch| watch.last_sent) {
            effects.push(Effect::Push { connection, session, presence: Presence { user, online, last_seen_ms } });
        }
    }
}
