//! Tails the committed log of every slot of this node and sends it to the mailboxes of the members. The committed events
//! are the outbox: there is no other.

pub mod addressed;
mod announce;
mod backlog;
mod interest;
mod outgoing;
mod rooms;
pub mod tail;
#[cfg(test)]
mod tail_tests;

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use futures_util::{FutureExt, StreamExt, future::BoxFuture, stream::FuturesUnordered};
use tertulia_backoff::Backoff;
use tertulia_runtime::{
    rpc::{CALLS_IN_FLIGHT_MAX, CallOptions},
    telemetry::traces::{Step, Traces},
};
use tertulia_shard_map::{ConversationId, Epoch, NodeId, ShardMap, Slot, StoreId};
use tertulia_wire::cluster::{Deliver, DeliverEntry, DeliverLive, DeliverTyping, StreamResult};
use tokio::{
    sync::{Semaphore, mpsc, watch},
    time::{MissedTickBehavior, interval, sleep},
};
use tokio_util::sync::CancellationToken;

use crate::{
    cluster::peers::Peers,
    errors,
    jobs::{bulletins::BulletinsHandle, webhooks::WebhooksHandle},
    log::{append::Committed, lanes::Lanes},
    mailbox::MailboxHandle,
    store::{Consumer, StoreError, Stores, TakenSlot, entry::LogEntry},
};
use announce::{AnnounceCall, Announcer};
pub use backlog::Backlog;
use outgoing::Outgoing;
use rooms::RoomSubscribers;
use tail::{Effect, PAGE_ENTRIES, Purpose, SEND_BYTES_MAX, SendId, SendOutcome, Tail};

/// Longest time from a send to the commit of the inbox rows at its receiver.
const DELIVER_DEADLINE: Duration = Duration::from_secs(10);
/// Above this many unanswered sends, new ones are marked urgent, so that they do not use up the connection's call
/// limit.
const WAITING_SENDS_MAX: usize = CALLS_IN_FLIGHT_MAX / 2;
/// The retry delay after a failed send or read.
const BACKOFF: Backoff = Backoff::from_millis(100, 1_600);
/// The most finished sends and reads that are handled before checking for new commits.
const DONE_AT_ONCE: usize = 256;
/// The capacity of the channel for committed batches. Lanes wait when it is full.
pub const COMMITTED_CHANNEL: usize = 1024;
const COMMITTED_AT_ONCE: usize = 256;
const DECLARED_AT_ONCE: usize = 16;
/// Pages of the log that are read from one store at the same time.
const PAGES_AT_ONCE: usize = 2;

/// How often the backlog is measured.
const MEASURE_EVERY: Duration = Duration::from_secs(1);

/// The most queued declarations of interest. Further ones are dropped; nodes renew them periodically.
const INTERESTS_WAITING_MAX: usize = 1024;
/// The most queued typing indicators. Further ones are dropped.
pub const TYPING_CHANNEL: usize = 256;
/// The most queued signals and stream deltas. Further ones are refused as `overloaded`.
pub const LIVE_CHANNEL: usize = 1024;
const LIVE_AT_ONCE: usize = 16;

enum Control {
    Open { taken: TakenSlot, store: StoreId },
    Close(Slot),
}

/// A node's request for announcements of these large groups.
struct Declared {
    node: NodeId,
    conversations: Vec<ConversationId>,
}

/// Reports slot changes and interest in large groups to fan-out. Reporting a slot never waits, because changes of the
/// map bound that queue.
#[derive(Clone)]
pub struct FanoutHandle {
    control: mpsc::UnboundedSender<Control>,
    interest: mpsc::Sender<Declared>,
    pub rooms: RoomSubscribers,
}

/// The receiving end of a [`FanoutHandle`], for [`run`].
pub struct FanoutInputs {
    control: mpsc::UnboundedReceiver<Control>,
    interest: mpsc::Receiver<Declared>,
    rooms: RoomSubscribers,
}

impl FanoutHandle {
    pub fn new() -> (Self, FanoutInputs) {
        let (control, sent) = mpsc::unbounded_channel();
        let (interest, declared) = mpsc::channel(INTERESTS_WAITING_MAX);
        let rooms = RoomSubscribers::default();
        (Self { control, interest, rooms: rooms.clone() }, FanoutInputs { control: sent, interest: declared, rooms })
    }

    pub fn open(&self, taken: TakenSlot, store: StoreId) {
        // The receiver is gone only during shutdown.
        let _ = self.control.send(Control::Open { taken, store });
    }

    pub fn close(&self, slot: Slot) {
        let _ = self.control.send(Control::Close(slot));
    }

    /// Announces new events of these groups to the node, until the declaration expires.
    pub fn declare_interest(&self, node: NodeId, conversations: Vec<ConversationId>) {
        // Dropped if the queue is full. The node renews its declaration periodically.
        let _ = self.interest.try_send(Declared { node, conversations });
    }
}

/// The dependencies of the fan-out task.
pub struct Fanout {
    pub node: NodeId,
    pub stores: Stores,
    pub lanes: Lanes,
    pub mailboxes: MailboxHandle,
    pub webhooks: WebhooksHandle,
    pub bulletins: BulletinsHandle,
    pub peers: Peers,
    pub traces: Traces,
    pub map: watch::Receiver<Option<Arc<ShardMap>>>,
    pub backlog: Backlog,
}

enum Done {
    Sent(Vec<(SendId, SendOutcome)>),
    Read {
        slot: Slot,
        epoch: Epoch,
        purpose: Purpose,
        page: Result<Vec<LogEntry>, StoreError>,
    },
    Paused {
        slot: Slot,
        epoch: Epoch,
        purpose: Purpose,
        number: u32,
    },
    /// An announcement was answered, or given up.
    Announced(AnnounceCall),
}

struct Driver {
    fanout: Fanout,
    current_map: Option<Arc<ShardMap>>,
    tails: HashMap<Slot, (StoreId, Tail)>,
    in_flight: FuturesUnordered<BoxFuture<'static, Done>>,
    announcer: Announcer,
    rooms: RoomSubscribers,
    /// Limits the concurrent log reads of each store.
    turns: HashMap<StoreId, Arc<Semaphore>>,
}

/// Runs until `stop`.
pub async fn run(
    fanout: Fanout,
    inputs: FanoutInputs,
    mut committed: mpsc::Receiver<Committed>,
    mut typing: mpsc::Receiver<DeliverTyping>,
    mut live: mpsc::Receiver<Box<DeliverLive>>,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let FanoutInputs { mut control, mut interest, rooms } = inputs;
    let mut map = fanout.map.clone();
    let current_map = map.borrow_and_update().clone();
    let (tails, in_flight) = (HashMap::new(), FuturesUnordered::new());
    let announcer = Announcer::new(fanout.node, fanout.mailboxes.clone(), fanout.peers.clone());
    let mut driver = Driver { fanout, current_map, tails, in_flight, announcer, rooms, turns: HashMap::new() };
    if let Some(map) = &driver.current_map {
        driver.fanout.peers.connect_all(map);
    }
    let mut groups = Vec::new();
    let mut effects = Vec::new();
    let mut looks = interval(MEASURE_EVERY);
    looks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return Ok(()),
            _ = looks.tick() => driver.fanout.backlog.look(driver.tails.values().map(|(_, tail)| tail)),
            Some(control) = control.recv() => driver.control(control, &mut effects),
            Ok(()) = map.changed() => {
                driver.current_map = map.borrow_and_update().clone();
                if let Some(map) = &driver.current_map {
                    driver.fanout.peers.connect_all(map);
                }
                for (_, tail) in driver.tails.values_mut() {
                    for to in tail.paused_streams() {
                        tail.resume_stream(to, &mut effects);
                    }
                }
            }
            received = committed.recv_many(&mut groups, COMMITTED_AT_ONCE) => {
                if received == 0 {
                    return Ok(());
                }
                driver.announce(&groups);
                driver.fanout.webhooks.committed(&groups);
                driver.fanout.bulletins.committed(&groups);
                for group in groups.drain(..) {
                    if let Some((_, tail)) = driver.tails.get_mut(&group.slot)
                        && tail.epoch() == group.epoch
                    {
                        tail.committed(group, &mut effects);
                    }
                }
            }
            Some(done) = driver.in_flight.next() => driver.done(done, &mut effects),
            Some(Declared { node, conversations }) = interest.recv() => driver.announcer.declare(node, &conversations),
            Some(typing) = typing.recv() => driver.send_typing(&typing),
            Some(live) = live.recv() => driver.deliver_live(&live),
        }
        // Poll the lower-priority channels too, so that a steady stream of commits cannot starve them.
        for _ in 0..DECLARED_AT_ONCE {
            let Ok(Declared { node, conversations }) = interest.try_recv() else { break };
            driver.announcer.declare(node, &conversations);
        }
        if let Ok(typing) = typing.try_recv() {
            driver.send_typing(&typing);
        }
        for _ in 0..LIVE_AT_ONCE {
            let Ok(live) = live.try_recv() else { break };
            driver.deliver_live(&live);
        }
        // Sends start only when polled, so poll them here even while commits keep arriving.
        for _ in 0..DONE_AT_ONCE {
            // An effect that fails produces a pause, which cannot fail, so this loop ends.
            while !effects.is_empty() {
                driver.perform(&mut effects);
            }
            match driver.in_flight.next().now_or_never() {
                Some(Some(done)) => driver.done(done, &mut effects),
                _ => break,
            }
        }
        while !effects.is_empty() {
            driver.perform(&mut effects);
        }
    }
}

impl Driver {
    fn control(&mut self, control: Control, effects: &mut Vec<Effect>) {
        match control {
            Control::Open { taken, store } => {
                // `current_map` may not be set yet. The watch has a map, because a map caused this slot to open.
                let Some(slots) = self.fanout.map.borrow().as_ref().map(|map| map.slot_count()) else { return };
                let tail = Tail::new(&taken, slots, effects);
                self.tails.insert(taken.slot, (store, tail));
                self.fanout.bulletins.open(taken, store);
            }
            Control::Close(slot) => {
                self.tails.remove(&slot);
            }
        }
    }

    /// Announces large groups' new events to the nodes that have declared interest, and rooms' to their routers.
    fn announce(&mut self, groups: &[Committed]) {
        let entries = groups.iter().flat_map(|group| &group.entries);
        self.rooms.send_events(entries.clone());
        let sent = self.announcer.announce(entries);
        self.in_flight.extend(sent.into_iter().map(|sent| sent.map(Done::Announced).boxed()));
    }

    fn send_typing(&self, typing: &DeliverTyping) {
        if let Some(map) = &self.current_map {
            self.announcer.typing(typing, map);
        }
    }

    fn deliver_live(&mut self, live: &DeliverLive) {
        self.rooms.send_live(live);
        let Some(map) = &self.current_map else { return };
        let sent = self.announcer.live(live, map);
        self.in_flight.extend(sent.into_iter().map(|sent| sent.map(Done::Announced).boxed()));
    }

    fn done(&mut self, done: Done, effects: &mut Vec<Effect>) {
        match done {
            Done::Sent(results) => {
                for of_tail in results.chunk_by(|(a, _), (b, _)| (a.from, a.epoch) == (b.from, b.epoch)) {
                    let (id, _) = of_tail[0];
                    if let Some((_, tail)) = self.tails.get_mut(&id.from)
                        && tail.epoch() == id.epoch
                    {
                        tail.settled(of_tail, effects);
                    }
                }
            }
            Done::Read { slot, epoch, purpose, page } => {
                let Some((store, tail)) = self.tails.get_mut(&slot).filter(|(_, tail)| tail.epoch() == epoch) else {
                    return;
                };
                match page {
                    Ok(entries) => tail.page(purpose, entries, effects),
                    Err(error) => {
                        tracing::warn!(%slot, %store, error = %errors::chain(&error), "failed to read the event log");
                        tail.read_failed(purpose, effects);
                    }
                }
            }
            Done::Announced(sent) => self.announcer.finished(sent),
            Done::Paused { slot, epoch, purpose, number } => {
                if let Some((_, tail)) = self.tails.get_mut(&slot).filter(|(_, tail)| tail.epoch() == epoch) {
                    tail.resume(purpose, number, effects);
                }
            }
        }
    }

    fn perform(&mut self, effects: &mut Vec<Effect>) {
        // One call per node and store, so that a store that is down does not delay the others' acknowledgements.
        let mut outgoing: BTreeMap<Option<(NodeId, StoreId)>, Outgoing> = BTreeMap::new();
        let mut unreachable = Vec::new();
        for effect in effects.drain(..) {
            match effect {
                Effect::Send { id, previous, items, priority } => {
                    let owner = self.current_map.as_ref().and_then(|map| map.owner(id.to));
                    let to = owner.map(|owner| (owner.node, owner.store));
                    let of_store = outgoing.entry(to).or_default();
                    of_store.add(id, previous, items, priority);
                    if of_store.bytes > SEND_BYTES_MAX {
                        let full = std::mem::take(of_store);
                        self.in_flight.push(self.send(to.map(|(node, _)| node), full));
                    }
                }
                Effect::Read { slot, purpose, after } => {
                    if let Purpose::Stream(to) = purpose
                        && !self.is_reachable(to)
                    {
                        unreachable.push((slot, purpose));
                        continue;
                    }
                    let Some((store, tail)) = self.tails.get(&slot) else { continue };
                    let Some(store) = self.fanout.stores.get(store) else { continue };
                    let epoch = tail.epoch();
                    let turn = self.turns.entry(store.id()).or_insert_with(|| Arc::new(Semaphore::new(PAGES_AT_ONCE)));
                    let turn = turn.clone();
                    let read = async move {
                        // The semaphore is never closed, so the error can be ignored.
                        let _turn = turn.acquire().await;
                        let page = store.log_page(slot, epoch, after, PAGE_ENTRIES).await;
                        Done::Read { slot, epoch, purpose, page }
                    };
                    self.in_flight.push(read.boxed());
                }
                Effect::Pause { slot, purpose, number } => {
                    let Some((_, tail)) = self.tails.get(&slot) else { continue };
                    let epoch = tail.epoch();
                    let pause = BACKOFF.delay(number.saturating_sub(1));
                    let paused = move |()| Done::Paused { slot, epoch, purpose, number };
                    self.in_flight.push(sleep(pause).map(paused).boxed());
                }
                Effect::Cursor { slot, epoch, event } => {
                    let Some((store, _)) = self.tails.get(&slot) else { continue };
                    if let Some(lane) = self.fanout.lanes.of(*store, slot) {
                        lane.advance_cursor(slot, epoch, Consumer::Mailbox, event);
                    }
                }
            }
        }
        for (to, of_store) in outgoing {
            if !of_store.sends.is_empty() {
                self.in_flight.push(self.send(to.map(|(node, _)| node), of_store));
            }
        }
        for (slot, purpose) in unreachable {
            if let Some((_, tail)) = self.tails.get_mut(&slot) {
                tail.read_failed(purpose, effects);
            }
        }
    }

    /// Whether the owner of this mailbox slot is connected. If not, reading the log for it is pointless.
    fn is_reachable(&self, to: Slot) -> bool {
        match self.current_map.as_ref().and_then(|map| map.owner(to)) {
            Some(owner) if owner.node == self.fanout.node => true,
            Some(owner) => self.fanout.peers.data(owner.node).is_some_and(|client| client.generation().is_some()),
            None => false,
        }
    }

    /// Starts a trace step for each traced event. The steps last until the mailboxes acknowledge the delivery.
    fn follow(&self, owner: NodeId, deliver: &mut Deliver) -> Vec<Step> {
        let mut steps = Vec::new();
        for entry in &mut deliver.entries {
            let DeliverEntry::Event(event) = entry else { continue };
            if event.trace.is_none() {
                continue;
            }
            let mut step = self.fanout.traces.step("fan-out", event.trace);
            step.note("to", owner);
            tracing::debug!(trace_id = step.id(), event = %event.record.id, to = %owner, "sending event to mailboxes");
            event.trace = step.trace();
            if step.is_recorded() {
                steps.push(step);
            }
        }
        steps
    }

    fn send(&self, owner: Option<NodeId>, outgoing: Outgoing) -> BoxFuture<'static, Done> {
        let Outgoing { sends, mut deliver, .. } = outgoing;
        deliver.may_wait &= self.in_flight.len() < WAITING_SENDS_MAX;
        let mut steps = owner.map_or_else(Vec::new, |owner| self.follow(owner, &mut deliver));
        let answer: BoxFuture<'static, Option<Vec<StreamResult>>> = match owner {
            Some(node) if node == self.fanout.node => self.fanout.mailboxes.deliver_locally(deliver).boxed(),
            // Send only if connected. Calls that wait for a connection can be reordered, and would then have to be
            // resent.
            Some(node) => match self.fanout.peers.data(node).filter(|client| client.generation().is_some()) {
                Some(client) => {
                    async move { client.ask(deliver, CallOptions::within(DELIVER_DEADLINE)).await.ok() }.boxed()
                }
                None => std::future::ready(None).boxed(),
            },
            None => std::future::ready(None).boxed(),
        };
        answer
            .map(move |results| {
                if results.is_none() {
                    steps.iter_mut().for_each(|step| step.fail("not acknowledged"));
                }
                drop(steps);
                let result = |index| match results.as_ref().and_then(|results| results.get(index)) {
                    Some(StreamResult::Committed) => SendOutcome::Acknowledged,
                    Some(StreamResult::Retry) | None => SendOutcome::Failed,
                };
                Done::Sent(sends.into_iter().enumerate().map(|(index, id)| (id, result(index))).collect())
            })
            .boxed()
    }
}
