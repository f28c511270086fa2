//! Tracks the connected processes and the levels that they support. The leader uses this to raise the cluster's level.
//!
//! Every node, router and worker connects to every node and announces its level, so any leader knows all of them. A
//! disconnected process still counts for [`DISCONNECT_GRACE`], because it may come back at the same level.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use parking_lot::Mutex;
use tertulia_runtime::{
    PeerName,
    rpc::{Connection, ConnectionId},
};
use tertulia_shard_map::{JoinTokenId, Level, NodeId, ShardMap};
use tertulia_wire::cluster::{Dismissal, Introduction, LEVEL, Outdated, ProcessLevel};
use tokio::time::Instant;

/// How long a process that has gone still counts: long enough for a restart by a service manager.
const DISCONNECT_GRACE: Duration = Duration::from_secs(10);

/// The levels of connected and recently disconnected processes. Cheap to clone; clones share their state.
#[derive(Clone, Default)]
pub struct PeerVersions {
    inner: Arc<Mutex<Seen>>,
}

#[derive(Default)]
struct Seen {
    here: HashMap<ConnectionId, InboundPeer>,
    /// Disconnected processes, with their level and the time of the disconnect.
    away: BTreeMap<PeerName, (Level, Instant)>,
}

struct InboundPeer {
    connection: Connection,
    introduction: Introduction,
}

impl PeerVersions {
    /// Records a new connection. `tertuliactl` is ignored: it is not part of the cluster, and may be of any release.
    pub fn record_connection(&self, connection: &Connection, introduction: &Introduction) {
        if connection.peer() == PeerName::Operator {
            return;
        }
        let inbound = InboundPeer { connection: connection.clone(), introduction: introduction.clone() };
        self.inner.lock().here.insert(connection.id(), inbound);
    }

    pub fn went(&self, connection: &Connection, now: Instant) {
        let mut seen = self.inner.lock();
        if let Some(inbound) = seen.here.remove(&connection.id()) {
            seen.away.insert(connection.peer(), (inbound.introduction.level, now));
        }
    }

    /// Forgets a rejected process, so that it does not count for the level.
    pub fn forget(&self, connection: &Connection) {
        self.inner.lock().here.remove(&connection.id());
    }

    /// Disconnects processes that are too old, revoked or removed. They get the reason when they reconnect.
    pub fn dismiss(&self, map: &ShardMap) {
        for inbound in self
            .inner
            .lock()
            .here
            .values()
            .filter(|inbound| dismissal(map, &inbound.connection, inbound.introduction.level).is_some())
        {
            inbound.connection.close("the process is too old, revoked or removed");
        }
    }

    /// Whether this process has a connection by a certificate of this token.
    pub fn is_connected(&self, name: PeerName, token: JoinTokenId) -> bool {
        self.inner.lock().here.values().any(|it| (it.connection.peer(), it.connection.token()) == (name, Some(token)))
    }

    pub fn has_older_node(&self) -> bool {
        let is_older =
            |it: &InboundPeer| matches!(it.connection.peer(), PeerName::Node(_)) && it.introduction.level < LEVEL;
        self.inner.lock().here.values().any(is_older)
    }

    /// The connected processes, ordered by name.
    pub fn processes(&self) -> Vec<ProcessLevel> {
        let seen = self.inner.lock();
        let mut by_name = BTreeMap::new();
        for inbound in seen.here.values() {
            let version = inbound.introduction.version.clone();
            let name = inbound.connection.peer();
            by_name.insert(name, ProcessLevel { name: name.to_string(), version, level: inbound.introduction.level });
        }
        by_name.into_values().collect()
    }

    /// The highest level that all processes support. `None` if a node's level is unknown.
    pub fn supported_by_all(&self, map: &ShardMap, own: NodeId, now: Instant) -> Option<Level> {
        let mut seen = self.inner.lock();
        seen.away.retain(|_, (_, since)| now.saturating_duration_since(*since) < DISCONNECT_GRACE);
        let mut levels: BTreeMap<PeerName, Level> = BTreeMap::new();
        for inbound in seen.here.values() {
            let level = levels.entry(inbound.connection.peer()).or_insert(inbound.introduction.level);
            *level = inbound.introduction.level.min(*level);
        }
        for (name, (level, _)) in &seen.away {
            levels.entry(*name).or_insert(*level);
        }
        drop(seen);
        levels.insert(PeerName::Node(own), LEVEL);
        lowest(map, &levels)
    }
}

/// The reason why a peer that supports the level `process` must stop, if any. Always `None` for `tertuliactl`.
pub fn dismissal(map: &ShardMap, peer: &Connection, process: Level) -> Option<Dismissal> {
    match (peer.peer(), peer.token()) {
        (PeerName::Operator, _) => None,
        _ if process < map.level() => Some(Outdated { cluster: map.level(), process }.into()),
        (PeerName::Node(node), _) if map.was_node_removed(node) => Some(Dismissal::Removed(node)),
        (_, token) => token.filter(|token| map.topology().is_revoked(*token)).map(Dismissal::Revoked),
    }
}

fn lowest(map: &ShardMap, levels: &BTreeMap<PeerName, Level>) -> Option<Level> {
    let is_there = |node| levels.contains_key(&PeerName::Node(node));
    let everybody = map.nodes().all(|(node, _)| is_there(node));
    levels.values().min().copied().filter(|_| everybody)
}

#[cfg(test)]
mod tests {
    use tertulia_shard_map::{RouterId, apply};

    use super::*;
    use crate::cluster::raft::fixtures::genesis;

    #[test]
    fn the_level_is_the_lowest_of_all_peers_and_unknown_if_a_node_is_missing() {
        let map = apply(None, &genesis(7)).unwrap();
        let node = |id| PeerName::Node(NodeId::new(id));
        let mut levels = BTreeMap::from([(node(1), Level::new(3)), (node(2), Level::new(2))]);
        assert_eq!(lowest(&map, &levels), None);
        levels.insert(node(3), Level::new(2));
        assert_eq!(lowest(&map, &levels), Some(Level::new(2)));
        levels.insert(PeerName::Router(RouterId::new(1)), Level::ZERO);
        assert_eq!(lowest(&map, &levels), Some(Level::ZERO));
    }
}
