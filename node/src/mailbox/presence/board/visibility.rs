//! Looks up in the store who may see whose presence, and sends watchers what they may see.

use std::{
    collections::{BTreeMap, hash_map::Entry},
    hash::Hash,
    mem,
    ops::RangeInclusive,
};

use tertulia_shard_map::{SessionId, Slot, StoreId, UserId};
use tertulia_wire::cluster::Refusal;

use super::{Board, Effect, Load, LookUp, Now, State, Ticket, Watch, WatchKey};
use crate::store::{ServedPair, WatchPair};

/// What a watcher sees of a user whom it may not see.
const HIDDEN: State = State::Offline { last_seen_ms: None };

impl<C: Copy + Eq + Hash> Board<C> {
    /// Schedules a new look-up of whether the watcher may see the user, if a session watches.
    pub fn visibility_changed(&mut self, slot: Slot, watch_pair: WatchPair) {
        for key in self.keys(slot, WatchKey::of_pair(watch_pair)) {
            self.look_up(slot, key.pair, None);
        }
    }

    pub fn user_changed(&mut self, slot: Slot, user: UserId) {
        for key in self.keys(slot, WatchKey::of_user(user)) {
            self.look_up(slot, key.pair, None);
        }
    }

    fn keys(&self, slot: Slot, range: RangeInclusive<WatchKey>) -> Vec<WatchKey> {
        self.slots.get(&slot).map_or_else(Vec::new, |open| open.watches.range(range).map(|(key, _)| *key).collect())
    }

    fn find(&mut self, slot: Slot, key: WatchKey) -> Option<&mut Watch<C>> {
        self.slots.get_mut(&slot)?.watches.get_mut(&key)
    }

    /// Schedules a look-up, for which the request with this ticket waits.
    pub(super) fn look_up(&mut self, slot: Slot, watch_pair: WatchPair, ticket: Option<Ticket>) {
        let Some(open) = self.slots.get_mut(&slot) else { return };
        let look_up = open.look_ups.entry(watch_pair).or_insert_with(|| {
            self.to_load.push((slot, watch_pair));
            LookUp::default()
        });
        look_up.stale = look_up.loading;
        look_up.waiting.extend(ticket);
    }

    /// Takes the pending visibility look-ups, grouped by store.
    pub fn take_loads(&mut self) -> Vec<Load> {
        let mut loads: BTreeMap<StoreId, Vec<ServedPair>> = BTreeMap::new();
        for (slot, pair) in mem::take(&mut self.to_load) {
            if let Some(open) = self.slots.get_mut(&slot)
                && let Some(look_up) = open.look_ups.get_mut(&pair)
                && !mem::replace(&mut look_up.loading, true)
            {
                loads.entry(open.store).or_default().push(ServedPair { slot, epoch: open.epoch, pair });
            }
        }
        loads.into_iter().map(|(store, pairs)| Load { store, pairs }).collect()
    }

    /// Applies a look-up's result, which says for each pair whether the watcher may see the user.
    pub fn loaded(&mut self, load: Load, found: Vec<Result<bool, Refusal>>, now: Now, effects: &mut Vec<Effect<C>>) {
        for (ServedPair { slot, epoch, pair }, found) in load.pairs.into_iter().zip(found) {
            let Some(open) = self.slots.get_mut(&slot).filter(|open| open.epoch == epoch) else { continue };
            let Entry::Occupied(mut look_up) = open.look_ups.entry(pair) else { continue };
            match found {
                // Visibility changed during the look-up, so repeat it.
                Ok(_) if look_up.get().stale => {
                    (look_up.get_mut().loading, look_up.get_mut().stale) = (false, false);
                    self.to_load.push((slot, pair));
                }
                Ok(allowed) => {
                    let waiting = look_up.remove().waiting;
                    open.watches.range_mut(WatchKey::of_pair(pair)).for_each(|(_, watch)| watch.allowed = allowed);
                    self.publish(slot, WatchKey::of_pair(pair), now, effects);
                    waiting.into_iter().for_each(|ticket| self.count_known(ticket, now, effects));
                }
                Err(refusal) => {
                    self.to_retry.push((slot, pair));
                    for ticket in look_up.remove().waiting {
                        if self.pending.remove(&ticket).is_some() {
                            effects.push(Effect::Refuse { ticket, refusal: refusal.clone() });
                        }
                    }
                }
            }
        }
    }

    fn count_known(&mut self, ticket: Ticket, now: Now, effects: &mut Vec<Effect<C>>) {
        if let Some(pending) = self.pending.get_mut(&ticket) {
            pending.unknown -= 1;
            if pending.unknown == 0 {
                self.answer(ticket, now, effects);
            }
        }
    }

    pub(super) fn answer(&mut self, ticket: Ticket, now: Now, effects: &mut Vec<Effect<C>>) {
        let Some(pending) = self.pending.remove(&ticket) else { return };
        let request = &pending.request;
        let seen: Option<Vec<State>> =
            request.users.iter().map(|&(slot, user)| self.seen(slot, request.key(user), now)).collect();
        let Some(seen) = seen else {
            self.pending.insert(ticket, pending);
            return self.in_grace.push(ticket);
        };
        let mut states = Vec::with_capacity(seen.len());
        for (&(slot, user), state) in request.users.iter().zip(seen) {
            if let Some(watch) = self.find(slot, request.key(user)) {
                watch.last_sent = Some(state);
            }
            states.push(state.of(user));
        }
        effects.push(Effect::Answer { ticket, states });
    }

    /// What the watcher sees now. `None` if that is not known yet, shortly after a take-over.
    fn seen(&mut self, slot: Slot, key: WatchKey, now: Now) -> Option<State> {
        let is_allowed = |open: &&super::OpenSlot<C>| open.watches.get(&key).is_some_and(|watch| watch.allowed);
        let Some(open) = self.slots.get(&slot).filter(is_allowed) else { return Some(HIDDEN) };
        if self.here.contains_key(&key.pair.user) {
            return Some(State::Online);
        }
        (now.at >= open.grace_until)
            .then(|| State::Offline { last_seen_ms: self.last_seen.get_mut(&key.pair.user).copied() })
    }

    /// Pushes the states that have changed for these watches.
    pub(super) fn publish(
        &mut self,
        slot: Slot,
        range: RangeInclusive<WatchKey>,
        now: Now,
        effects: &mut Vec<Effect<C>>,
    ) {
        for key in self.keys(slot, range) {
            // A watcher without `last_sent` needs no push: the pending answer will have the current state.
            if let Some(state) = self.seen(slot, key, now)
                && let Some(watch) = self.find(slot, key)
                && watch.last_sent.is_some_and(|last_sent| last_sent != state)
            {
                watch.last_sent = Some(state);
                let (connection, presence) = (watch.connection, state.of(key.pair.user));
                effects.push(Effect::Push { connection, session: key.session, presence });
            }
        }
    }

    /// Resends a user's presence that did not reach the session.
    pub fn resend(&self, connection: C, session: SessionId, user: UserId, effects: &mut Vec<Effect<C>>) {
        let last_sent = || {
            let watched = self.sessions.get(&(connection, session))?;
            let (slot, _) = watched.users.iter().find(|(_, it)| *it == user)?;
            self.slots.get(slot)?.watches.get(&watched.key(user))?.last_sent
        };
        effects.extend(last_sent().map(|state| Effect::Push { connection, session, presence: state.of(user) }));
    }
}
