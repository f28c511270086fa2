//! Performs the board's effects: looks up visibility, answers routers and pushes.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use futures_util::{FutureExt, StreamExt, future::BoxFuture, stream::FuturesUnordered};
use tertulia_runtime::{
    clock,
    rpc::{Connection, ConnectionId, Responder},
};
use tertulia_shard_map::{SessionId, ShardMap, UserId};
use tertulia_wire::cluster::{CallReply, PushItem, Refusal};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{
    super::{InboxWriterHandle, notify_ephemeral, pushes::Pushes},
    Fact, PresenceInputs, RedisHandle, Request,
    board::{Board, Effect, Load, Now, Ticket},
    loads::Loads,
};
use crate::{
    metrics as names,
    store::{PerStore, ServedPair, ServedUser, Sharing, Store, StoreError, Stores},
};

const TICK: Duration = Duration::from_millis(250);
const FACTS_AT_ONCE: usize = 1024;
const REQUESTS_AT_ONCE: usize = 256;
/// The most dropped pushes that are retried at the next tick. Further ones are lost.
const MISSED_MAX: usize = 64 * 1024;
const LOAD_TIMEOUT: Duration = Duration::from_secs(3);

pub struct PresenceParts {
    pub(in super::super) inputs: PresenceInputs,
    pub(in super::super) inbox_writers: PerStore<InboxWriterHandle>,
    pub(in super::super) stores: Stores,
    pub(in super::super) map: watch::Receiver<Option<Arc<ShardMap>>>,
    pub(in super::super) redis: RedisHandle,
    pub(in super::super) watches_max: usize,
}

struct Driver {
    board: Board<ConnectionId>,
    connections: HashMap<ConnectionId, Connection>,
    replies: HashMap<Ticket, Responder>,
    next_ticket: Ticket,
    redis: RedisHandle,
    /// The sessions that missed a push of this user's presence.
    missed: HashSet<(ConnectionId, SessionId, UserId)>,
}

type Loaded = (Load, Vec<Result<bool, Refusal>>);

/// Runs until `stop`.
pub async fn run(parts: PresenceParts, stop: CancellationToken) -> anyhow::Result<()> {
    let PresenceParts { mut inputs, inbox_writers, stores, map, redis, watches_max } = parts;
    let mut driver = Driver {
        board: Board::new(watches_max),
        connections: HashMap::new(),
        replies: HashMap::new(),
        next_ticket: 0,
        redis,
        missed: HashSet::new(),
    };
    let mut loads = Loads::default();
    let mut in_flight: FuturesUnordered<BoxFuture<'static, Loaded>> = FuturesUnordered::new();
    let (mut facts, mut requests) = (Vec::new(), Vec::new());
    let mut tick = interval(TICK);
    tick.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        let mut effects = Vec::new();
        tokio::select! {
            () = stop.cancelled() => break,
            _ = inputs.facts.recv_many(&mut facts, FACTS_AT_ONCE) => {}
            _ = inputs.requests.recv_many(&mut requests, REQUESTS_AT_ONCE) => {}
            Some((load, found)) = in_flight.next() => {
                loads.done(load.store);
                driver.board.loaded(load, found, now(), &mut effects);
            }
            _ = tick.tick() => {
                driver.board.tick(now(), &mut effects);
                metrics::gauge!(names::PRESENCE_WATCHES).set(driver.board.watches() as f64);
                for (connection, session, user) in driver.missed.drain() {
                    driver.board.resend(connection, session, user, &mut effects);
                }
            }
        }
        for fact in facts.drain(..) {
            driver.fact(fact, &mut effects);
        }
        for request in requests.drain(..) {
            driver.request(request, &mut effects);
        }
        driver.perform(effects);
        driver.board.take_loads().into_iter().for_each(|load| loads.add(load));
        while let Some(load) = loads.start() {
            let (map, mailboxes) = (map.borrow().clone(), inbox_writers.get(&load.store));
            in_flight.push(look_up(stores.clone(), mailboxes, map, load).boxed());
        }
    }
    // Refuse the waiting requests now, so that their routers retry with the new owner.
    for (_, reply) in driver.replies {
        reply.refuse(Refusal::NotServing);
    }
    inputs.requests.close();
    while let Some(request) = inputs.requests.recv().await {
        if let Request::Watch { reply, .. } = request {
            reply.refuse(Refusal::NotServing);
        }
    }
    Ok(())
}

fn now() -> Now {
    Now { at: Instant::now(), unix_ms: clock::unix_ms() }
}

async fn look_up(
    stores: Stores,
    mailboxes: Option<Arc<InboxWriterHandle>>,
    map: Option<Arc<ShardMap>>,
    load: Load,
) -> Loaded {
    let all = |refusal| vec![Err(refusal); load.pairs.len()];
    let found = match stores.get(&load.store).zip(mailboxes).zip(map) {
        None => all(Refusal::Internal),
        Some(((store, mailboxes), map)) => {
            match timeout(LOAD_TIMEOUT, are_shared(&store, &mailboxes, &stores, &map, &load.pairs)).await {
                Ok(Ok(found)) => found,
                Ok(Err(error)) => {
                    store.warn("failed to look up presence permissions", &error);
                    all(Refusal::StoreUnavailable)
                }
                Err(_) => all(Refusal::StoreUnavailable),
            }
        }
    };
    (load, found)
}

async fn are_shared(
    store: &Store,
    mailboxes: &InboxWriterHandle,
    stores: &Stores,
    map: &ShardMap,
    pairs: &[ServedPair],
) -> Result<Vec<Result<bool, Refusal>>, StoreError> {
    let users =
        Vec::from_iter(pairs.iter().map(|it| ServedUser { slot: it.slot, epoch: it.epoch, user: it.pair.user }));
    let asked = pairs.to_vec();
    let known = mailboxes.peek(&users, move |mailbox, index| mailbox.sharing(asked[index].pair)).await;
    let unknown = Vec::from_iter(pairs.iter().zip(&known).filter(|(_, it)| it.is_none()).map(|(pair, _)| *pair));
    let mut stored = store.presence_is_shared(&unknown).await?.into_iter();
    let found = Vec::from_iter(known.into_iter().map(|known| known.or_else(|| stored.next().flatten())));
    let undecided = pairs.iter().zip(&found).filter(|(_, sharing)| **sharing == Some(Sharing::IfAccepted));
    let undecided = Vec::from_iter(undecided.map(|(it, _)| (it.pair.user, it.pair.watcher)));
    // Those logs can be in other stores, whose failure must not affect the other pairs.
    let mut accepted = stores.have_accepted(map, &undecided).await.unwrap_or_default().into_iter();
    let decide = |sharing: Option<Sharing>| match sharing.ok_or(Refusal::NotServing)? {
        Sharing::IfAccepted => accepted.next().ok_or(Refusal::StoreUnavailable),
        decided => Ok(decided == Sharing::Yes),
    };
    Ok(found.into_iter().map(decide).collect())
}

impl Driver {
    fn fact(&mut self, fact: Fact, effects: &mut Vec<Effect<ConnectionId>>) {
        match fact {
            Fact::Open { slot, epoch, store } => self.board.open(slot, epoch, store, now(), effects),
            Fact::Close(slot) => self.board.close(slot, effects),
            Fact::Attached { slot, user } => self.board.attached(slot, user, now(), effects),
            Fact::Left { slot, user } => self.board.left(slot, user, now()),
            Fact::VisibilityChanged(slot, watch_pair) => self.board.visibility_changed(slot, watch_pair),
            Fact::UserChanged(slot, user) => self.board.user_changed(slot, user),
        }
    }

    fn request(&mut self, request: Request, effects: &mut Vec<Effect<ConnectionId>>) {
        match request {
            Request::Watch { watch, connection, reply, .. } => {
                if connection.is_closed() {
                    return reply.refuse(Refusal::NotServing);
                }
                let ticket = self.next_ticket;
                self.next_ticket += 1;
                let id = connection.id();
                self.connections.entry(id).or_insert(connection);
                self.replies.insert(ticket, reply);
                self.board.watch(ticket, watch, id, now(), effects);
            }
            Request::Unwatch { unwatch, connection } => self.board.unwatch(&unwatch, connection),
            Request::Online { mut users, reply } => {
                users.retain(|user| self.board.is_online(*user));
                let _ = reply.send(users);
            }
            Request::ConnectionClosed(connection) => {
                self.board.connection_closed(connection);
                self.connections.remove(&connection);
            }
        }
    }

    fn perform(&mut self, effects: Vec<Effect<ConnectionId>>) {
        let mut pushes = Pushes::default();
        let mut sent: HashMap<ConnectionId, Vec<(SessionId, UserId)>> = HashMap::new();
        for effect in effects {
            match effect {
                Effect::Push { connection, session, presence } => {
                    sent.entry(connection).or_default().push((session, presence.user));
                    pushes.add(connection, [session].into(), PushItem::Presence(presence));
                }
                Effect::Answer { ticket, states } => {
                    if let Some(reply) = self.replies.remove(&ticket) {
                        reply.send(CallReply::WatchPresence(states));
                    }
                }
                Effect::Refuse { ticket, refusal } => {
                    if let Some(reply) = self.replies.remove(&ticket) {
                        reply.refuse(refusal);
                    }
                }
                Effect::NoRoom { users } => {
                    metrics::counter!(names::PRESENCE_WATCHES_REFUSED_TOTAL).increment(users as u64)
                }
                Effect::Online(user) => self.redis.online(user),
                Effect::Offline(user) => self.redis.offline(user),
                Effect::Gone(user) => self.redis.gone(user),
            }
        }
        for (id, batch) in pushes.into_batches() {
            let Some(connection) = self.connections.get(&id) else { continue };
            if !notify_ephemeral(connection, batch) {
                let missed = sent.remove(&id).unwrap_or_default();
                let room = MISSED_MAX.saturating_sub(self.missed.len());
                self.missed.extend(missed.into_iter().take(room).map(|(session, user)| (id, session, user)));
            }
        }
    }
}
