//! Compatibility between processes that are one release apart.
//!
//! The cluster's level, in the shard map, determines what frames may contain. A new field, kind or call goes at the end, and is
//! omitted while the cluster is below [`LEVEL`](super::LEVEL).

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{JoinTokenId, Level, NodeId};

/// The first thing that a process sends on each connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Introduction {
    /// The release, such as `1.2.0`.
    pub version: String,
    pub level: Level,
}

/// A process that is too old for its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the cluster is at level {cluster}, but this process supports only level {process}: start a newer release")]
pub struct Outdated {
    pub cluster: Level,
    pub process: Level,
}

/// Why a process must stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Dismissal {
    #[error(transparent)]
    Outdated(#[from] Outdated),
    #[error("join token {0} was revoked")]
    Revoked(JoinTokenId),
    #[error("node-{0} was removed from the cluster")]
    Removed(NodeId),
}

/// The ALPN name of the cluster protocol. Its number is that of the framing.
pub const ALPN: &[u8] = b"tertulia-cluster/4";
