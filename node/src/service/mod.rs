//! Authorises and dispatches calls from routers, nodes, workers and operators.

mod admission;
mod audit;
mod calls;
mod checks;
mod conversations;
mod directory;
mod external_ids;
mod feed;
mod genesis;
mod import;
mod inspection;
mod keys;
mod large_groups;
mod lists;
mod lost_events;
mod mailboxes;
mod notifications;
mod own;
mod personal;
mod probes;
mod processes;
mod push_attempts;
mod reads;
mod recovery;
mod relayed;
mod reports;
mod retention;
mod rooms;
mod routine;
mod schedule;
mod sign_ins;
mod strangers;
mod unread;
mod users;

use std::{
    collections::HashMap,
    ops::Deref,
    sync::Arc,
    time::{self},
};

use futures_util::{FutureExt, future::BoxFuture};
use parking_lot::Mutex;
use tertulia_connect::RedisClient;
use tertulia_queue::QueueName;
use tertulia_runtime::{
    Holder, PeerName,
    config::Config,
    rpc::{Connection, ConnectionId, Endpoint, Responder, Service},
    setup::Setup,
    telemetry::{Recurring, Trouble, traces::Traces},
};
use tertulia_shard_map::{Level, NodeId, ShardMap, Slot};
use tertulia_wire::{
    Trace,
    cluster::{
        Call, Dismissal, Introduction, LEVEL, Levels, MoveProgress, NodeLoad, NodeStatus, Notice, ProcessLevel,
        Refusal, SlotLoad, join,
    },
};
use tokio::{
    sync::{Semaphore, watch},
    time::Instant,
};
use tokio_util::task::TaskTracker;
use tracing::Instrument;

use self::reads::Reads;
pub use self::{genesis::begin as begin_cluster, inspection::inspect_store, own::Own};
use crate::{
    cluster::{
        controller::Heartbeats,
        directory::Directory,
        identity::RaftGate,
        losses::Losses,
        moves::Progresses,
        peer_versions::{PeerVersions, dismissal},
        peers::Peers,
        raft::{Leadership, Raft},
        slots::{Serving, SlotTable},
        store_catalog::StoreCatalog,
        store_probe::StoreProbe,
    },
    errors,
    fanout::{Backlog, FanoutHandle},
    features::{
        audit::Audit, external_ids::ExternalIdsHandle, keys::KeysHandle, monitor::Monitor, personal::PersonalHandle,
        reports::ReportsHandle, retention::RetentionHandle, schedule::ScheduleHandle, search::Search,
    },
    jobs::notify::NotifyHandle,
    log::{lanes::Lanes, load::Meter},
    mailbox::MailboxHandle,
    store::{PerStore, StoreError, Stores, cache::Cache},
};

/// The limit for reads of conversations' heads, over all stores.
const HEAD_READS_MAX: usize = 1024;
const RETRY_AFTER_MS: u64 = 250;

/// The node's side of the cluster protocol.
pub struct NodeService {
    shared: Arc<Shared>,
    watchers: Arc<Mutex<HashMap<ConnectionId, Connection>>>,
    tasks: TaskTracker,
}

/// The service's dependencies ([`Parts`]) and its own state.
struct Shared {
    parts: Parts,
    map: watch::Receiver<Option<Arc<ShardMap>>>,
    reads: PerStore<Reads>,
    head_reads: Arc<Semaphore>,
    feed_waits: Arc<Semaphore>,
    failed_reads: Recurring,
}

impl Deref for Shared {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.parts
    }
}

/// The service's dependencies.
pub struct Parts {
    pub node: NodeId,
    pub setup: Setup,
    /// Whether the node runs in a container without a disk. Its next start loses this map, and knows only one store.
    pub is_container: bool,
    pub config: Arc<Config>,
    pub endpoint: Endpoint,
    /// The queues to which this node offers jobs.
    pub queues: Vec<QueueName>,
    pub redis: RedisClient,
    pub gate: RaftGate,
    pub catalog: StoreCatalog,
    pub directory: Directory,
    pub raft: Raft,
    pub audit: Audit,
    pub table: SlotTable,
    pub lanes: Lanes,
    pub mailboxes: MailboxHandle,
    pub fanout: FanoutHandle,
    pub notify: NotifyHandle,
    pub keys: KeysHandle,
    pub monitor: Monitor,
    pub losses: Losses,
    pub reports: ReportsHandle,
    pub retention: RetentionHandle,
    pub personal: PersonalHandle,
    pub schedule: ScheduleHandle,
    pub external_ids: ExternalIdsHandle,
    pub search: Search,
    pub cache: Cache,
    pub peers: Peers,
    pub stores: Stores,
    pub store_probe: StoreProbe,
    pub heartbeats: Heartbeats,
    pub peer_versions: PeerVersions,
    pub load: Load,
    pub moves: Progresses,
    pub traces: Traces,
}

/// The sources of the node's load report.
#[derive(Clone)]
pub struct Load {
    pub meter: Meter,
    pub lanes: Lanes,
    pub backlog: Backlog,
}

impl NodeService {
    pub fn new(parts: Parts) -> Self {
        let shared = Shared {
            map: parts.raft.map(),
            reads: parts.stores.each(|_, _| Reads::default()),
            parts,
            head_reads: Arc::new(Semaphore::new(HEAD_READS_MAX)),
            feed_waits: Arc::new(Semaphore::new(feed::WAITS_MAX)),
            failed_reads: Recurring::default(),
        };
        let shared = Arc::new(shared);
        Self { shared, watchers: Arc::default(), tasks: TaskTracker::new() }
    }

    /// Sends each new shard map to the watching connections, until Raft stops.
    pub fn push_maps(&self) -> impl Future<Output = anyhow::Result<()>> + Send + 'static {
        let (mut map, watchers) = (self.shared.map.clone(), self.watchers.clone());
        let peer_versions = self.shared.peer_versions.clone();
        async move {
            while map.changed().await.is_ok() {
                let Some(current) = map.borrow_and_update().clone() else { continue };
                peer_versions.dismiss(&current);
                let watchers: Vec<Connection> = watchers.lock().values().cloned().collect();
                for watcher in watchers {
                    // A watcher that cannot take a map is cut off: it connects again and gets the newest.
                    if watcher.notify(Notice::Map(Box::new((*current).clone()))).is_err() {
                        watcher.close("failed to send a shard map update");
                    }
                }
            }
            Ok(())
        }
    }

    fn slot(&self, of: impl FnOnce(&ShardMap) -> Slot) -> Result<(Slot, Serving), Refusal> {
        let map = self.shared.map.borrow();
        let map = map.as_ref().ok_or(Refusal::NotInitialised)?;
        let slot = of(map);
        match self.shared.table.get(slot) {
            // The epochs must match: a slot that is open at an older one is about to be closed.
            Some(serving) if map.slot(slot).epoch == serving.epoch => Ok((slot, serving)),
            _ if map.owner(slot).is_some_and(|owner| owner.node == self.shared.node) => Err(Refusal::NotServing),
            _ => Err(Refusal::NotOwner { version: map.version() }),
        }
    }

    fn spawn(&self, trace: Option<Trace>, task: impl Future<Output = ()> + Send + 'static) {
        self.spawn_boxed(trace, Box::pin(task));
    }

    /// Not generic, because tokio compiles its whole task machinery for each type of future.
    fn spawn_boxed(&self, trace: Option<Trace>, task: BoxFuture<'static, ()>) {
        let span = tracing::info_span!("call", trace_id = trace.map(tracing::field::display));
        let step = self.shared.traces.step("read", trace);
        let task = async move {
            task.await;
            drop(step);
        };
        self.tasks.spawn(task.instrument(span));
    }
}

impl Service for NodeService {
    fn call(&self, from: &Connection, trace: Option<Trace>, call: Call, reply: Responder) {
        if !calls::is_among(from.peer(), call.callers()) {
            tracing::warn!(peer = %from.peer(), "refused a call: the peer is not authorised");
            return reply.refuse(Refusal::Forbidden);
        }
        self.dispatch(from, trace, call, reply);
    }

    fn introduced(&self, from: &Connection, introduction: &Introduction) -> Result<(), Dismissal> {
        self.shared.peer_versions.record_connection(from, introduction);
        let level = introduction.level;
        let Some(reason) = self.shared.map.borrow().as_ref().and_then(|map| dismissal(map, from, level)) else {
            return Ok(());
        };
        self.shared.peer_versions.forget(from);
        Err(reason)
    }

    fn join(&self, from: Option<Holder>, request: join::Request) -> BoxFuture<'static, join::JoinReply> {
        let shared = self.shared.clone();
        async move { admission::answer(&shared, from, request).await.unwrap_or_else(join::JoinReply::Refused) }.boxed()
    }

    fn closed(&self, from: &Connection) {
        self.shared.directory.went(from);
        self.shared.peer_versions.went(from, Instant::now());
        self.watchers.lock().remove(&from.id());
        if let PeerName::Router(_) = from.peer() {
            let (mailboxes, id) = (self.shared.mailboxes.clone(), from.id());
            self.tasks.spawn(async move { mailboxes.connection_closed(id).await });
        }
    }
}

impl Shared {
    fn refusal(&self, error: &StoreError) -> Refusal {
        match error {
            StoreError::NotOwner => {
                Refusal::NotOwner { version: self.map.borrow().as_ref().map(|map| map.version()).unwrap_or_default() }
            }
            StoreError::Unreadable(_) => {
                tracing::error!(error = %errors::chain(error), "a read failed");
                Refusal::Internal
            }
            other => {
                if let Some(Trouble { failures, .. }) = self.failed_reads.failed(time::Instant::now()) {
                    tracing::warn!(error = %errors::chain(other), failures, "store reads are failing");
                }
                Refusal::StoreUnavailable
            }
        }
    }

    fn status(&self) -> NodeStatus {
        let raft = self.raft.status();
        let map = self.map.borrow();
        NodeStatus {
            node: self.node,
            cluster: map.as_ref().map(|map| map.cluster()),
            raft_leader: raft.leader,
            raft_term: raft.term,
            raft_applied: raft.applied,
            raft_members: raft.members.into_iter().map(|(node, member)| member.of(node)).collect(),
            map_version: map.as_ref().map(|map| map.version()).unwrap_or_default(),
            slots_owned: map.as_ref().map_or(0, |map| map.owned_by(self.node).count() as u32),
            slots_serving: self.table.len() as u32,
            sessions: self.mailboxes.sessions(),
            levels: Some(self.levels(map.as_ref().map_or(Level::ZERO, |map| map.level()))),
            stores: self.store_probe.seen(map.as_deref()),
        }
    }

    fn levels(&self, cluster: Level) -> Levels {
        let version = env!("CARGO_PKG_VERSION").to_owned();
        let own = ProcessLevel { name: PeerName::Node(self.node).to_string(), version, level: LEVEL };
        let processes = std::iter::once(own).chain(self.peer_versions.processes());
        Levels { level: cluster, processes: processes.collect() }
    }

    fn moves(&self) -> Result<Vec<MoveProgress>, Refusal> {
        match *self.raft.leadership().borrow() {
            Leadership::Leading { .. } => Ok(self.moves.all()),
            Leadership::Following { leader, .. } => Err(Refusal::NotLeader { leader: Some(leader) }),
            Leadership::Unknown => Err(Refusal::NotLeader { leader: None }),
        }
    }

    fn load(&self) -> NodeLoad {
        let served: Vec<Slot> = {
            let map = self.map.borrow();
            let owned = map.iter().flat_map(|map| map.owned_by(self.node));
            owned.map(|(slot, _)| slot).filter(|slot| self.table.get(*slot).is_some()).collect()
        };
        let now = Instant::now();
        let rates = self.load.meter.events_per_s(served.iter().copied(), now);
        let slots = served.into_iter().zip(rates).map(|(slot, events_per_s)| SlotLoad { slot, events_per_s });
        let Load { meter, lanes, backlog } = &self.load;
        let delivery_lag_ms = backlog.lag().map(|lag| lag.as_millis() as u64);
        let open = self.stores.all();
        let stores = open.keys().map(|&store| meter.store(store, lanes.queued_bytes(store), now));
        NodeLoad { slots: slots.collect(), stores: stores.collect(), delivery_lag_ms }
    }
}
