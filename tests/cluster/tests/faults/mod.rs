//! Processes, stores, disks and networks that fail.

pub mod chaos;
pub mod disks;
pub mod failover;
pub mod fencing;
pub mod losses;
pub mod lost_nodes;
pub mod memory;
pub mod recovery;
pub mod redis;
pub mod restart;
pub mod soak;
pub mod stores;
pub mod take_over;
