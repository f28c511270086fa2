//! The conversations' logs: [`append`] decides commands and commits their events in batches.

pub mod append;
pub mod expiring;
pub mod lanes;
pub(crate) mod load;
