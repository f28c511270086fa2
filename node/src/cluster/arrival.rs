//! Keeps slots from a node that has just started until it can open its home store, and the other processes have reached
//! it.
//!
//! A DNS name can resolve to the node's former address for half a minute. Until every process that the leader knows has
//! connected, the node counts as absent and is not ready, so a rolling restart waits too.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use tertulia_runtime::{PeerName, rpc::CallOptions};
use tertulia_shard_map::{NodeId, ShardMap};
use tertulia_wire::cluster::call;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use crate::{
    cluster::{
        peer_versions::PeerVersions,
        peers::Peers,
        raft::{Leadership, Raft},
    },
    store::Stores,
};

const LOOK_EVERY: Duration = Duration::from_millis(100);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// One process with a broken network must not keep a node idle for ever.
const WAIT_MAX: Duration = Duration::from_secs(90);

/// Tracks whether a newly started node is ready for slots. Cheap to clone; clones share their state.
#[derive(Clone)]
pub struct Arrival {
    node: NodeId,
    raft: Raft,
    stores: Stores,
    /// The processes that have not connected yet; empty until the leader has listed them, and `None` after the wait.
    awaited: Arc<watch::Sender<Option<Vec<String>>>>,
}

impl Arrival {
    pub fn new(node: NodeId, raft: Raft, stores: Stores) -> Self {
        Self { node, raft, stores, awaited: Arc::new(watch::Sender::new(Some(Vec::new()))) }
    }

    /// Why the node should get no slots yet. It keeps those that it has, as after a start of the whole cluster.
    pub fn obstacle(&self, map: &ShardMap) -> Option<String> {
        if map.owned_by(self.node).next().is_some() {
            return None;
        }
        if let Some(home) = map.node(self.node).map(|it| it.home_store).filter(|it| self.stores.get(it).is_none()) {
            return Some(format!("store {home} cannot be opened: see tertuliactl doctor"));
        }
        let awaited = self.awaited.borrow();
        let awaited = awaited.as_ref()?;
        Some(match awaited.is_empty() {
            true => "the node does not know yet whether the others reach it".to_owned(),
            false => format!("not reached yet by {}", awaited.join(", ")),
        })
    }

    /// Updates the list of awaited processes, and returns when all have connected or [`WAIT_MAX`] has passed.
    pub async fn watch(self, peers: Peers, here: PeerVersions) -> anyhow::Result<()> {
        let mut began = None;
        loop {
            let leadership = *self.raft.leadership().borrow();
            let awaited = match leadership {
                Leadership::Leading { .. } => Some(Vec::new()),
                Leadership::Following { leader, .. } => self.awaited_of(leader, &peers, &here).await,
                Leadership::Unknown => None,
            };
            if let Some(awaited) = awaited {
                let is_late = began.get_or_insert_with(Instant::now).elapsed() > WAIT_MAX;
                if is_late {
                    tracing::warn!(?awaited, "taking slots although some processes cannot reach this node");
                }
                if awaited.is_empty() || is_late {
                    self.awaited.send_replace(None);
                    return Ok(());
                }
                self.awaited.send_replace(Some(awaited));
            }
            sleep(LOOK_EVERY).await;
        }
    }

    async fn awaited_of(&self, leader: NodeId, peers: &Peers, here: &PeerVersions) -> Option<Vec<String>> {
        let status = peers.data(leader)?.ask(call::Status, CallOptions::within(ANSWER_TIMEOUT)).await.ok()?;
        let own = PeerName::Node(self.node).to_string();
        let connected: BTreeSet<String> = here.processes().into_iter().map(|it| it.name).chain([own]).collect();
        let known = status.levels.into_iter().flat_map(|levels| levels.processes);
        Some(known.map(|it| it.name).filter(|name| !connected.contains(name)).collect())
    }
}
