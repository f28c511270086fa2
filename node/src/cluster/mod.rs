//! This node's part in the cluster: the shard map, its peers, and the slots that it serves.
//!
//! [`raft`] replicates the map. On the leader, [`controller`] reassigns the slots of dead nodes, and [`moves`] moves slots
//! between stores.

pub mod announce;
pub mod arrival;
pub mod controller;
pub mod directory;
#[cfg(test)]
pub(crate) mod fixtures;
pub(crate) mod identity;
pub mod lease;
pub(crate) mod losses;
pub(crate) mod map_event;
pub(crate) mod moves;
pub(crate) mod peer_versions;
pub mod peers;
pub mod raft;
pub mod slots;
pub(crate) mod store_catalog;
pub(crate) mod store_probe;
pub(crate) mod stored_level;
pub(crate) mod upgrade;
pub(crate) mod upkeep;
