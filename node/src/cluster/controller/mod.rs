//! The controller: observes which nodes are alive and which stores they reach, plans, and proposes changes of the map.
//!
//! It also raises the cluster's level once all processes support a higher one.
//!
//! It runs on every node and receives all heartbeats, so a new Raft leader starts with current knowledge. Only the
//! leader proposes. Wrongly declaring a node dead is safe because of the fence ([`crate::store`]), so `node_timeout`
//! only decides when to try. A proposal names each slot's epoch, which is checked again when it is applied.

mod heartbeat;
mod reach;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use futures_util::{FutureExt, future::BoxFuture};
use tertulia_shard_map::{
    Change, Level, MapVersion, NodeId, Outages, Plan, ShardMap, TopologyChange, plan_around, take_over,
};
use tertulia_wire::cluster::{Call, OLDEST};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

pub use self::heartbeat::{Heartbeat, Heartbeats};
use crate::{
    cluster::{
        arrival::Arrival,
        peer_versions::PeerVersions,
        raft::{Leadership, ProposeError, Raft},
        store_probe::StoreProbe,
    },
    errors, metrics as names,
};

/// How many heartbeats a node sends per `node_timeout`.
const BEATS_PER_TIMEOUT: u32 = 4;
/// How often per `node_timeout` the controller checks the heartbeats.
const CHECKS_PER_TIMEOUT: u32 = 12;
/// Slots are rebalanced only after no node has been absent for this long, so that a crash-looping node does not keep
/// getting them back.
const BALANCE_AFTER: Duration = Duration::from_secs(5);
/// The timeout for recording a shutdown in the map. It is short, because only the console needs the record.
const RECORD_STOP_TIMEOUT: Duration = Duration::from_millis(300);
/// Slots that change hands at once to restore the balance, and the pause before the next of them.
const BALANCE_SLOTS: usize = 16;
const BALANCE_PAUSE: Duration = Duration::from_millis(250);
/// How long a node that stops waits for others to take its slots. Without a quorum nobody will.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(2);
const HAND_OVER_POLL: Duration = Duration::from_millis(50);

/// The inputs for raising the cluster's level.
#[derive(Clone)]
pub struct Levels {
    pub peer_versions: PeerVersions,
    /// The configured cap, which keeps a rollback possible.
    pub max: Level,
}

/// The failure detector and slot planner. Cheap to clone; clones share their state.
#[derive(Clone)]
pub struct Controller {
    node: NodeId,
    raft: Raft,
    levels: Levels,
    node_timeout: Duration,
    store_probe: StoreProbe,
    arrival: Arrival,
    heartbeats: Heartbeats,
    absent: Arc<watch::Sender<BTreeSet<NodeId>>>,
    is_stopping: Arc<watch::Sender<bool>>,
}

impl Controller {
    pub fn new(
        node: NodeId,
        raft: Raft,
        node_timeout: Duration,
        levels: Levels,
        store_probe: StoreProbe,
        arrival: Arrival,
    ) -> Self {
        let is_stopping = Arc::new(watch::Sender::new(false));
        Self {
            node,
            raft,
            levels,
            node_timeout,
            store_probe,
            arrival,
            heartbeats: Heartbeats::default(),
            absent: Arc::default(),
            is_stopping,
        }
    }

    pub fn heartbeats(&self) -> Heartbeats {
        self.heartbeats.clone()
    }

    /// The nodes that are silent, stopping or not reached yet. Only voters know.
    pub fn absent(&self) -> watch::Receiver<BTreeSet<NodeId>> {
        self.absent.subscribe()
    }

    /// Whether this node is about to stop.
    pub fn is_stopping(&self) -> watch::Receiver<bool> {
        self.is_stopping.subscribe()
    }

    /// Sends heartbeats to the voters and records them locally, until `stop`.
    pub async fn beat(self, stop: CancellationToken) -> anyhow::Result<()> {
        let mut ticks = interval(self.node_timeout / BEATS_PER_TIMEOUT);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut is_stopping = self.is_stopping.subscribe();
        loop {
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                _ = ticks.tick() => {}
                changed = is_stopping.changed() => changed?,
            }
            let map = self.raft.map().borrow().clone();
            let stores_away = self.store_probe.away(map.as_deref());
            // A node that is not ready yet reports itself as stopping: both mean that it is alive but wants no slots.
            let is_arriving = map.is_some_and(|map| self.arrival.obstacle(&map).is_some());
            let heartbeat = Heartbeat { is_stopping: *is_stopping.borrow_and_update() || is_arriving, stores_away };
            self.heartbeats.received(self.node, &heartbeat, Instant::now());
            let Heartbeat { is_stopping, stores_away } = heartbeat;
            self.raft.beat(&Call::Heartbeat { is_stopping, stores_away }, self.node_timeout);
        }
    }

    /// Observes, plans and proposes, until `stop`.
    pub async fn run(self, stop: CancellationToken) -> anyhow::Result<()> {
        let mut ticks = interval(self.node_timeout / CHECKS_PER_TIMEOUT);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut known = Outages::default();
        let mut stable_since = Instant::now();
        let mut proposal: Option<BoxFuture<'static, ()>> = None;
        let mut balanced = None;
        let mut started = 0;
        metrics::gauge!(names::NODES_ABSENT).set(0.0);
        loop {
            tokio::select! {
                () = stop.cancelled() => return Ok(()),
                () = async { proposal.as_mut().expect("checked").await }, if proposal.is_some() => proposal = None,
                _ = ticks.tick() => {
                    let Some(map) = self.raft.map().borrow().clone() else { continue };
                    let outages = self.outages(&map);
                    if outages != known {
                        log_outages(&outages, &known);
                        self.absent.send_replace(outages.absent.clone());
                        (known, balanced) = (outages, None);
                        stable_since = Instant::now();
                    }
                    // Delay rebalancing when a node joins: its first heartbeat may report that it wants no slots yet.
                    let started_before = std::mem::replace(&mut started, heartbeat::started(&map).count());
                    if started > started_before {
                        stable_since = Instant::now();
                    }
                    if proposal.is_none() && matches!(*self.raft.leadership().borrow(), Leadership::Leading { .. }) {
                        proposal = self.next(&map, &known, stable_since, &mut balanced);
                    }
                }
            }
        }
    }

    /// Announces this node's shutdown, and waits until other nodes own its slots, if any can take them.
    pub async fn hand_over(&self) {
        if self.raft.map().borrow().as_ref().is_some_and(|map| map.level() >= OLDEST) {
            let stopping = TopologyChange::NodeStopping { node: self.node };
            let _recorded_or_not = self.raft.propose_anywhere(stopping.into(), RECORD_STOP_TIMEOUT).await;
        }
        self.heartbeats.received(self.node, &Heartbeat { is_stopping: true, ..Heartbeat::default() }, Instant::now());
        self.is_stopping.send_replace(true);
        let is_done = async {
            let mut map = self.raft.map();
            loop {
                let current = map.borrow_and_update().clone();
                let Some(current) = current else { return };
                let mut outages = self.outages(&current);
                outages.absent.insert(self.node);
                if take_over(&current, &outages).owner_changes.is_empty() {
                    return;
                }
                // Poll too, because the nodes that could take over may stop without a change of the map.
                let _changed_or_not = timeout(HAND_OVER_POLL, map.changed()).await;
            }
        };
        match timeout(HAND_OVER_TIMEOUT, is_done).await {
            Ok(()) => tracing::info!(
                "slot handover finished: other nodes own this node's slots, or none is available to take them"
            ),
            Err(_) => tracing::warn!("timed out waiting for other nodes to take over this node's slots"),
        }
    }

    fn outages(&self, map: &ShardMap) -> Outages {
        if !self.raft.votes() {
            self.heartbeats.forget();
            return Outages::default();
        }
        self.heartbeats.outages(map, self.node, self.node_timeout, Instant::now())
    }

    /// Decides the controller's next step, if any. `balanced` identifies a map that is already known to need no
    /// rebalancing under these outages.
    fn next(
        &self,
        map: &ShardMap,
        outages: &Outages,
        stable_since: Instant,
        balanced: &mut Option<MapVersion>,
    ) -> Option<BoxFuture<'static, ()>> {
        let (raft, outages) = (self.raft.clone(), outages.clone());
        let needs_plan = *balanced != Some(map.version());
        if needs_plan && !take_over(map, &outages).owner_changes.is_empty() {
            return Some(async move { propose(&raft, "take-over", |map| take_over(map, &outages)).await }.boxed());
        }
        let is_stable = outages.absent.is_empty() && stable_since.elapsed() >= BALANCE_AFTER;
        if needs_plan && is_stable && !plan_around(map, &outages).owner_changes.is_empty() {
            let balancing = async move {
                let balance = |map: &ShardMap| {
                    let mut plan = plan_around(map, &outages);
                    plan.owner_changes.truncate(BALANCE_SLOTS);
                    plan
                };
                propose(&raft, "balance", balance).await;
                sleep(BALANCE_PAUSE).await;
            };
            return Some(balancing.boxed());
        }
        *balanced = is_stable.then(|| map.version());
        let supported = self.levels.peer_versions.supported_by_all(map, self.node, Instant::now());
        let to = supported
            .map(|level| level.min(self.levels.max))
            .filter(|level| is_stable && *level > map.level() && *level >= OLDEST)?;
        Some(async move { raise_level(&raft, to).await }.boxed())
    }
}

fn log_outages(now: &Outages, before: &Outages) {
    let Outages { absent, cut_off } = now;
    if *absent != before.absent {
        tracing::info!(?absent, "the set of unreachable or stopping nodes changed");
        metrics::gauge!(names::NODES_ABSENT).set(absent.len() as f64);
    }
    for (node, store) in cut_off.difference(&before.cut_off) {
        tracing::warn!(%node, %store, "a node cannot reach a store that other nodes can; reassigning its slots in that store");
    }
    for (node, store) in before.cut_off.difference(cut_off) {
        tracing::info!(%node, %store, "the node is eligible for slots of this store again");
    }
}

async fn raise_level(raft: &Raft, to: Level) {
    match raft.propose(Change::RaiseLevel { to }).await {
        Ok(version) => {
            tracing::info!(cluster_level = %to, %version, "raised the cluster level: all processes support it")
        }
        // The next check retries.
        Err(error) => {
            tracing::info!(cluster_level = %to, error = %errors::chain(&error), "failed to raise the cluster level")
        }
    }
}

/// Plans again on a linearizable read of the map, and proposes the result.
async fn propose(raft: &Raft, what: &'static str, plan: impl Fn(&ShardMap) -> Plan) {
    let proposed = async {
        let map: Option<Arc<ShardMap>> = raft.read_linearizable().await?;
        let planned = map.map(|map| plan(&map));
        let Some((planned, change)) = planned.and_then(|plan| plan.reassign().map(|change| (plan, change))) else {
            return Ok(());
        };
        tracing::info!(what, %planned, "proposing");
        let version = raft.propose(change).await?;
        metrics::counter!(names::SLOTS_REASSIGNED_TOTAL, "why" => what).increment(planned.owner_changes.len() as u64);
        tracing::info!(what, %version, slots = planned.owner_changes.len(), "slots have new owners");
        Ok::<_, ProposeError>(())
    };
    // No retry is needed: the next check plans again on the current map.
    if let Err(error) = proposed.await {
        tracing::info!(what, error = %errors::chain(&error), "a controller proposal failed");
    }
}
