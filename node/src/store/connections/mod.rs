//! How statements share a store's connections: pools, standbys, fair turns, merged reads and their metrics.

pub(super) mod failures;
pub(super) mod idle;
pub(super) mod keys;
pub(super) mod look_up;
pub(super) mod merged_reads;
pub(super) mod meter;
pub(super) mod of_users;
pub(super) mod open;
pub(super) mod planned;
pub(super) mod standby;
pub(super) mod turns;
