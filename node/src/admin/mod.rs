//! What operators see of a node: the admin port, its console, and gauges.

pub mod console;
pub(crate) mod disk_usage;
pub(crate) mod gauges;
pub mod port;
