//! The bounded table of presence subscriptions, with the router connection of each.

use std::{collections::hash_map::Entry, hash::Hash, ops::RangeInclusive};

use tertulia_shard_map::{SessionId, Slot, UserId};
use tertulia_wire::{
    cluster::{Refusal, UnwatchPresence},
    limits::PRESENCE_USERS_MAX,
};

use super::{Board, Effect, Now, Pending, Ticket, Watch, WatchKey, WatchRequest};
use crate::{mailbox::RETRY_AFTER_MS, store::WatchPair};

/// The most watch requests that may wait for their answer.
const PENDING_MAX: usize = 16 * 1024;

const FIRST_USER: UserId = UserId::from_u128(0);
const LAST_USER: UserId = UserId::from_u128(u128::MAX);

impl WatchKey {
    pub(super) const ALL: RangeInclusive<Self> = Self::between(
        WatchPair { user: FIRST_USER, watcher: FIRST_USER },
        WatchPair { user: LAST_USER, watcher: LAST_USER },
    );

    pub(super) const fn of_user(user: UserId) -> RangeInclusive<Self> {
        Self::between(WatchPair { user, watcher: FIRST_USER }, WatchPair { user, watcher: LAST_USER })
    }

    pub(super) const fn of_pair(pair: WatchPair) -> RangeInclusive<Self> {
        Self::between(pair, pair)
    }

    const fn between(first: WatchPair, last: WatchPair) -> RangeInclusive<Self> {
        Self { pair: first, session: SessionId::from_u128(0) }..=Self {
            pair: last,
            session: SessionId::from_u128(u128::MAX),
        }
    }
}

impl WatchRequest {
    pub(super) const fn key(&self, user: UserId) -> WatchKey {
        WatchKey { pair: WatchPair { user, watcher: self.watcher }, session: self.session }
    }
}

impl<C: Copy + Eq + Hash> Board<C> {
    /// Watches the users for whom there is room. The answer leaves out the others.
    pub fn watch(
        &mut self,
        ticket: Ticket,
        mut request: WatchRequest,
        connection: C,
        now: Now,
        effects: &mut Vec<Effect<C>>,
    ) {
        if let Err(refusal) = self.may_watch(&request, connection) {
            effects.push(Effect::Refuse { ticket, refusal });
            return;
        }
        let mut left_out = 0;
        for (slot, user) in std::mem::take(&mut request.users) {
            if self.add(slot, request.key(user), connection) {
                self.look_up(slot, request.key(user).pair, Some(ticket));
                request.users.push((slot, user));
            } else {
                left_out += 1;
            }
        }
        if let Some(session) = self.sessions.get_mut(&(connection, request.session)) {
            session.users.shrink_to_fit();
        }
        effects.extend((left_out > 0).then_some(Effect::NoRoom { users: left_out }));
        let unknown = request.users.len();
        self.pending.insert(ticket, Pending { request, unknown });
        if unknown == 0 {
            self.answer(ticket, now, effects);
        }
    }

    fn may_watch(&self, request: &WatchRequest, connection: C) -> Result<(), Refusal> {
        if request.users.iter().any(|(slot, _)| !self.slots.contains_key(slot)) {
            return Err(Refusal::NotServing);
        }
        let known = self.sessions.get(&(connection, request.session)).map_or(&[][..], |it| &it.users);
        if known.len() + request.users.iter().filter(|it| !known.contains(it)).count() > PRESENCE_USERS_MAX {
            return Err(Refusal::LimitReached(format!("a session can watch at most {PRESENCE_USERS_MAX} users")));
        }
        if self.pending.len() >= PENDING_MAX {
            return Err(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
        Ok(())
    }

    /// Returns false if the watch is new and there is no room for it.
    fn add(&mut self, slot: Slot, key: WatchKey, connection: C) -> bool {
        let Some(open) = self.slots.get_mut(&slot) else { return false };
        match open.watches.get_mut(&key) {
            Some(watch) if watch.connection == connection => return true,
            // The router has reconnected, and its old connection is not known to be closed yet.
            Some(watch) => watch.connection = connection,
            None if self.watches >= self.watches_max => return false,
            None => {
                open.watches.insert(key, Watch { connection, allowed: false, last_sent: None });
                self.watches += 1;
            }
        }
        let WatchKey { pair: WatchPair { user, watcher }, session } = key;
        let new = || WatchRequest { watcher, session, users: Vec::new() };
        self.sessions.entry((connection, session)).or_insert_with(new).users.push((slot, user));
        true
    }

    pub fn unwatch(&mut self, unwatch: &UnwatchPresence, connection: C) {
        if let Some(ended) = self.take_from_session(connection, unwatch.session, |user| unwatch.users.contains(&user)) {
            self.remove(&ended, connection);
        }
    }

    pub fn connection_closed(&mut self, connection: C) {
        let ended: Vec<_> = self.sessions.extract_if(|(of, _), _| *of == connection).collect();
        for (_, session) in ended {
            self.remove(&session, connection);
        }
    }

    /// Takes users off a session's list, and returns them.
    pub(super) fn take_from_session(
        &mut self,
        connection: C,
        session: SessionId,
        is_taken: impl Fn(UserId) -> bool,
    ) -> Option<WatchRequest> {
        let Entry::Occupied(mut entry) = self.sessions.entry((connection, session)) else { return None };
        let users = entry.get_mut().users.extract_if(.., |(_, user)| is_taken(*user)).collect();
        let taken = WatchRequest { users, ..*entry.get() };
        if entry.get().users.is_empty() {
            entry.remove();
        }
        Some(taken)
    }

    fn remove(&mut self, ended: &WatchRequest, connection: C) {
        for &(slot, user) in &ended.users {
            let key = ended.key(user);
            if let Some(open) = self.slots.get_mut(&slot)
                && open.watches.get(&key).is_some_and(|watch| watch.connection == connection)
            {
                open.watches.remove(&key);
                self.watches -= 1;
            }
        }
    }
}
