//! The other members' clients, one per node for the life of the process.

use std::{collections::HashMap, sync::Arc};

use parking_lot::Mutex;
use tertulia_runtime::rpc::Client;
use tertulia_shard_map::{NodeId, ShardMap};
use tokio::sync::watch;

/// Makes the client of class Raft to a node, by its id and cluster address. Called once per node; must not wait for a
/// connection.
pub type MakeClient = Arc<dyn Fn(NodeId, &str) -> Client + Send + Sync>;

/// Caches a client per member, because openraft requests a new one for every vote and linearizable read.
pub(super) struct Peers {
    make: MakeClient,
    /// One entry per cluster member.
    known: Mutex<HashMap<NodeId, Known>>,
}

#[derive(Default)]
struct Known {
    client: Option<Client>,
    /// The node's current address. It overrides Raft's membership, which keeps the address that the node joined with.
    moved_to: Option<String>,
}

impl Peers {
    pub(super) fn new(make: MakeClient) -> Self {
        Self { make, known: Mutex::default() }
    }

    pub(super) fn client(&self, node: NodeId, joined_at: &str) -> Client {
        let mut known = self.known.lock();
        let Known { client, moved_to } = known.entry(node).or_default();
        let address = moved_to.as_deref().unwrap_or(joined_at);
        let client = client.get_or_insert_with(|| (self.make)(node, address));
        client.set_address(address.to_owned());
        client.clone()
    }

    pub(super) fn moved(&self, node: NodeId, address: &str) {
        let mut known = self.known.lock();
        let Known { client, moved_to } = known.entry(node).or_default();
        client.iter().for_each(|client| client.set_address(address.to_owned()));
        *moved_to = Some(address.to_owned());
    }

    pub(super) fn moved_to(&self, node: NodeId) -> Option<String> {
        self.known.lock().get(&node)?.moved_to.clone()
    }

    /// Stops connecting to nodes that are gone for good.
    pub(super) fn retain(&self, is_there: impl Fn(NodeId) -> bool) {
        self.known.lock().retain(|node, _| is_there(*node));
    }
}

/// Updates the clients whenever a node's address changes in the map.
pub(super) async fn follow_addresses(
    peers: Arc<Peers>,
    mut maps: watch::Receiver<Option<Arc<ShardMap>>>,
) -> anyhow::Result<()> {
    let mut before: Option<Arc<ShardMap>> = None;
    loop {
        let now = maps.borrow_and_update().clone();
        if let Some(map) = &now {
            let was = |node| before.as_ref().and_then(|map| map.node(node)).map(|entry| &entry.address);
            for (node, entry) in map.nodes().filter(|(node, entry)| was(*node) != Some(&entry.address)) {
                peers.moved(node, &entry.address);
            }
            peers.retain(|node| !map.was_node_removed(node));
        }
        before = now;
        maps.changed().await?;
    }
}
