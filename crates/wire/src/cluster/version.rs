//! Compatibility between processes that are one release apart.
//!
//! A connection's [`Version`] is the newest that both ends support, and determines the framing. The cluster's level, in
//! the shard map, determines what frames may contain. A new field, kind or call belongs to the level that its release
//! adds to `level.rs`. It goes at the end, and is omitted while the cluster is below that level.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{JoinTokenId, Level, NodeId};

use super::{Announcement, Answer, Call, Deliver, DeliverEntry, DeliverEvent, Frame, Notice, PushBatch};

/// The first thing that a process sends on each connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Introduction {
    /// The release: `0.2.0`.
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

/// Protocol versions that this build speaks, the newest first, as ALPN names.
pub const ALPN: &[&[u8]] = &[b"tertulia-cluster/3", b"tertulia-cluster/2", b"tertulia-cluster/1"];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Version {
    V1,
    /// Events carry traces with their sampling decision, and nodes report their delivery lag.
    V2,
    /// Processes introduce themselves, the map has a level, and nodes report unreachable stores.
    V3,
}

impl Version {
    /// What was negotiated. `None` for what this build has not offered.
    pub fn from_alpn(name: &[u8]) -> Option<Self> {
        match name {
            b"tertulia-cluster/1" => Some(Self::V1),
            b"tertulia-cluster/2" => Some(Self::V2),
            b"tertulia-cluster/3" => Some(Self::V3),
            _ => None,
        }
    }
}

impl Frame {
    /// The frame without what a peer of this version could not read.
    #[must_use]
    pub fn for_version(&self, version: Version) -> Self {
        let mut frame = self.clone();
        if version < Version::V3 {
            match &mut frame {
                Self::Answer { answer: Answer::WatchMap(Some(map)), .. } | Self::Notice(Notice::Map(map)) => {
                    **map = map.without_level();
                }
                Self::Answer { answer: Answer::Status(status), .. } => {
                    status.levels = None;
                    status.stores.clear();
                }
                Self::Call { call: Call::Heartbeat { stores_away, .. }, .. } => *stores_away = None,
                _ => {}
            }
        }
        if version < Version::V2 {
            frame.forget_traces();
        }
        frame
    }

    fn forget_traces(&mut self) {
        match self {
            Self::Call { trace, call, .. } => {
                *trace = trace.map(|trace| trace.id.into());
                match call {
                    Call::Deliver(Deliver { entries, .. }) => entries.iter_mut().for_each(|entry| match entry {
                        DeliverEntry::Event(event) => event.trace = None,
                        DeliverEntry::Standing(_) => {}
                    }),
                    Call::Announce(announcements) => {
                        for Announcement { event: DeliverEvent { trace, .. }, .. } in announcements {
                            *trace = None;
                        }
                    }
                    _ => {}
                }
            }
            Self::Notice(Notice::Push(PushBatch { traces, .. })) => traces.clear(),
            Self::Answer { answer: Answer::Load(load), .. } => load.delivery_lag_ms = None,
            Self::Answer { .. } | Self::Notice(Notice::Map(_) | Notice::Check | Notice::Describe) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_version_that_is_offered_is_known_and_the_newest_comes_first() {
        let known: Vec<Option<Version>> = ALPN.iter().map(|name| Version::from_alpn(name)).collect();
        assert_eq!(known, [Some(Version::V3), Some(Version::V2), Some(Version::V1)]);
        assert_eq!(Version::from_alpn(b"h3"), None);
    }
}
