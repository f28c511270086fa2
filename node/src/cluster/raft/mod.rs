//! Agreement on the shard map: a replicated log of [`Change`]s, by openraft on redb.
//!
//! This module is the only one that knows openraft: its types appear nowhere in the public interface, so that it can be
//! replaced or upgraded here alone.
//!
//! Invariants
//! - What a node promised (its vote, its log) is fsynced before it answers.
//! - The applied state is a function of the log: [`tertulia_shard_map::apply`] decides, identically on every node, and a
//!   change it refuses is an ordinary outcome.
//! - A node answers Raft requests only for the peer that its certificate names.
//! - When openraft stops for a reason other than [`Raft::shutdown`], the process ends.
//!
//! Deliberately absent: what should change and when (the controller), who may ask (the service), and leases: decisions
//! read through [`Raft::read_linearizable`].

mod codec;
mod disk;
mod history;
mod inbound;
mod incarnation;
mod initialise;
mod log;
mod machine;
mod membership;
mod network;
mod peers;
mod propose;
mod recover;
mod rpc;
mod status;
mod types;

#[cfg(test)]
mod cluster_tests;
#[cfg(test)]
mod disk_tests;
#[cfg(test)]
pub(crate) mod fixtures;
#[cfg(test)]
mod fuzz;
#[cfg(test)]
mod test_cluster;

use std::{
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    time::Duration,
};

use anyhow::Context;
use openraft::{Instant as _, SnapshotPolicy, rt::WatchReceiver, type_config::TypeConfigExt};
use tertulia_runtime::{
    rpc::CallOptions,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::Call;
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::task::TaskTracker;

use self::{disk::Disk, log::LogStore, machine::Machine, network::Network, peers::Peers, types::Types};
pub use self::{
    history::{AppliedChange, History},
    incarnation::{last_incarnation, next_incarnation},
    peers::MakeClient,
    propose::ProposeError,
    status::{Leadership, Member, RaftStatus, Role, Voting},
};

/// A snapshot is taken after this many log entries.
const SNAPSHOT_EVERY_ENTRIES: u64 = 1000;
/// This many entries before a snapshot are kept, for followers that lag a little.
const ENTRIES_KEPT_BEHIND_SNAPSHOT: u64 = 500;
/// Most entries in one request to a follower.
const REQUEST_ENTRIES_MAX: u64 = 256;
/// The timeout for sending, storing and installing a snapshot.
const SNAPSHOT_TIMEOUT_MS: u64 = 5000;
/// After this many election timeouts without a leader, a node assumes that it cannot reach a majority. Up to two of
/// them pass before an election begins.
const LEADERLESS_ELECTIONS: u32 = 6;
const LED_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How long [`Raft::shutdown`] waits for openraft's tasks to let go of the disk.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);
const CLOSE_POLL_INTERVAL: Duration = Duration::from_millis(2);

#[derive(Debug, Clone)]
pub struct RaftConfig {
    pub node: NodeId,
    /// The node's data folder; made where it is missing.
    pub dir: PathBuf,
    pub heartbeat: Duration,
    /// A follower that hears nothing stands for election after a random time between these two.
    pub election_min: Duration,
    pub election_max: Duration,
}

/// This node's part in Raft. Cheap to clone; clones share their state.
#[derive(Clone)]
pub struct Raft {
    inner: Arc<Inner>,
}

struct Inner {
    raft: openraft::Raft<Types, Machine>,
    map: watch::Receiver<Option<Arc<ShardMap>>>,
    leadership: watch::Receiver<Leadership>,
    /// When there last was a leader with a majority behind it.
    led: watch::Receiver<status::LedAt>,
    leaderless_max: Duration,
    /// Keeps both channels open, so that a Raft failure is reported by Raft's own task, not by each task that watches
    /// them.
    _kept_open: (watch::Sender<Option<Arc<ShardMap>>>, watch::Sender<Leadership>),
    peers: Arc<Peers>,
    /// Requests of other members that are being answered.
    inbound: TaskTracker,
    disk: Weak<Disk>,
    history: History,
    began_empty: bool,
    changing_members: tokio::sync::Mutex<()>,
}

impl Raft {
    /// Opens the node's log, and takes part again in the cluster that it knows of. A new node waits for a leader to
    /// add it, or for [`Raft::initialise`].
    pub async fn start(config: RaftConfig, make_client: MakeClient, supervisor: &Supervisor) -> anyhow::Result<Self> {
        let RaftConfig { node, dir, .. } = config.clone();
        let file = dir.join(disk::FILE_NAME);
        let opened = tokio::task::spawn_blocking(move || {
            std::fs::create_dir_all(&dir)?;
            let disk = Arc::new(Disk::open(&dir, node)?);
            let machine = Machine::load(Arc::clone(&disk), node)?;
            anyhow::Ok((disk.log_ends()?.last.is_none(), disk, machine))
        });
        let cannot_open = || format!("cannot open the Raft log {}", file.display());
        let (began_empty, disk, machine) = opened.await.with_context(cannot_open)?.with_context(cannot_open)?;

        let map = machine.map();
        let map_sender = machine.map_sender();
        let history = machine.history();
        let peers = Arc::new(Peers::new(make_client));
        let weak_disk = Arc::downgrade(&disk);
        let raft = openraft::Raft::new(
            node.get().into(),
            Arc::new(settings(&config)?),
            Network::new(node, Arc::clone(&peers)),
            LogStore::new(disk),
            machine,
        );
        let raft = raft.await.with_context(|| format!("cannot resume Raft from {}", file.display()))?;

        let (leadership_sender, leadership) = watch::channel(Leadership::default());
        let (led_sender, led) = watch::channel(None);
        // Others may need the map while they drain.
        let follow = status::follow(raft.metrics(), leadership_sender.clone(), led_sender);
        supervisor.spawn(TaskSpec::fatal("raft").abort_last(), follow);
        supervisor
            .spawn(TaskSpec::fatal("raft addresses").abort_last(), peers::follow_addresses(peers.clone(), map.clone()));
        let inbound = TaskTracker::new();
        let _kept_open = (map_sender, leadership_sender);
        let inner = Inner {
            raft,
            map,
            leadership,
            led,
            leaderless_max: config.election_max * LEADERLESS_ELECTIONS,
            _kept_open,
            peers,
            inbound,
            disk: weak_disk,
            history,
            began_empty,
            changing_members: tokio::sync::Mutex::default(),
        };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// The applied map, as it changes; `None` until the cluster is initialised. It may lag behind the leader's: for a
    /// decision use [`Raft::read_linearizable`].
    pub fn map(&self) -> watch::Receiver<Option<Arc<ShardMap>>> {
        self.inner.map.clone()
    }

    /// Whether the log had no entry when this process started, and there is no map yet.
    pub fn is_empty(&self) -> bool {
        self.inner.began_empty && self.inner.map.borrow().is_none()
    }

    /// What has changed in the map since this node started.
    pub fn history(&self) -> History {
        self.inner.history.clone()
    }

    /// The leader, as far as this node knows.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Whether there is a leader with a majority behind it, as far as this node knows. It stays true during a normal
    /// election.
    pub fn is_led(&self) -> bool {
        self.led_at().is_some_and(|at| at.elapsed() < self.inner.leaderless_max)
    }

    /// Like [`Raft::is_led`], but only a heartbeat after this call counts. If the majority has just died, this waits
    /// until `is_led` turns false.
    pub async fn is_still_led(&self) -> bool {
        let called_at = Some(Types::now());
        while self.is_led() {
            if self.led_at() >= called_at {
                return true;
            }
            sleep(LED_POLL_INTERVAL).await;
        }
        false
    }

    fn led_at(&self) -> status::LedAt {
        let latest = status::led_at(&self.inner.raft.metrics().borrow_watched());
        latest.max(*self.inner.led.borrow())
    }

    /// Sends a heartbeat to the other voters in the background, with `within` as its timeout.
    pub fn beat(&self, heartbeat: &Call, within: Duration) {
        let own = NodeId::new(self.inner.raft.metrics().borrow_watched().id as u32);
        for (node, member) in self.status().members {
            if node != own && member.voting == Voting::Voter {
                let (client, heartbeat) = (self.inner.peers.client(node, &member.address), heartbeat.clone());
                // Errors are ignored, because the next heartbeat follows soon.
                tokio::spawn(async move { client.call(heartbeat, CallOptions::within(within)).await });
            }
        }
    }

    pub fn status(&self) -> RaftStatus {
        let mut status = RaftStatus::of(&self.inner.raft.metrics().borrow_watched());
        for (node, member) in &mut status.members {
            if let Some(address) = self.inner.peers.moved_to(*node) {
                member.address = address;
            }
        }
        status
    }

    /// Whether this node votes, and so hears the others' heartbeats.
    pub fn votes(&self) -> bool {
        let metrics = self.inner.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.membership().voter_ids().any(|id| id == metrics.id)
    }

    /// Uses the address that a node has reported directly. It cannot update the map until the leader reaches it there.
    pub fn found_at(&self, node: NodeId, address: &str) {
        self.inner.peers.moved(node, address);
    }

    /// Stops taking part, answers nothing more, and closes the log.
    pub async fn shutdown(&self) {
        self.inner.inbound.close();
        if let Err(error) = self.inner.raft.shutdown().await {
            tracing::warn!(%error, "raft did not shut down cleanly");
        }
        if timeout(CLOSE_TIMEOUT, self.inner.inbound.wait()).await.is_err() {
            tracing::warn!("timed out waiting for raft requests to finish during shutdown");
        }
        // openraft's tasks end on their own once its core has; it offers nothing to wait for.
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        while self.inner.disk.strong_count() > 0 {
            if Instant::now() > deadline {
                tracing::warn!("timed out waiting for the raft log to close");
                return;
            }
            sleep(CLOSE_POLL_INTERVAL).await;
        }
    }
}

/// Whether the folder has Raft's file.
pub fn has_file(dir: &Path) -> bool {
    std::fs::metadata(dir.join(disk::FILE_NAME)).is_ok_and(|file| file.len() > 0)
}

/// Opens Raft's file, or creates it, and closes it again. Fails if another process has it open.
pub fn touch_file(dir: &Path, node: NodeId) -> anyhow::Result<()> {
    std::fs::create_dir_all(dir).with_context(|| format!("cannot create {}", dir.display()))?;
    let opened = Disk::open(dir, node).map(drop);
    opened.with_context(|| format!("cannot open the Raft log {}", dir.join(disk::FILE_NAME).display()))
}

fn settings(config: &RaftConfig) -> anyhow::Result<openraft::Config> {
    let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
    let settings = openraft::Config {
        cluster_name: "tertulia".to_owned(),
        heartbeat_interval: millis(config.heartbeat),
        election_timeout_min: millis(config.election_min),
        election_timeout_max: millis(config.election_max),
        install_snapshot_timeout: SNAPSHOT_TIMEOUT_MS,
        max_payload_entries: REQUEST_ENTRIES_MAX,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(SNAPSHOT_EVERY_ENTRIES),
        max_in_snapshot_log_to_keep: ENTRIES_KEPT_BEHIND_SNAPSHOT,
        // Otherwise a restarted leader stands for election at once, which can unseat its healthy successor.
        enable_leader_restore: Some(false),
        // A node that was started from a copy of its folder lacks entries that the leader has seen it store. Otherwise
        // the leader would never send them again.
        allow_log_reversion: Some(true),
        ..openraft::Config::default()
    };
    settings.validate().context("invalid Raft timing settings")
}
