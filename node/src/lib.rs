//! The slot owner: commits conversations' events into its slots' partitions, keeps its users' mailboxes, and agrees with
//! the other nodes on the shard map by Raft.
//!
//! Each module uses only those below it in this list; `scripts/check-deps` refuses a cycle.
//!
//! - [`process`] assembles a node, and [`ownership`] opens and closes slots in all its parts as the map changes.
//! - [`admin`] serves health, metrics and the console.
//! - [`service`] authorises a call and dispatches it.
//! - [`features`] has search, scheduled messages, retention, reports, keys and the audit log.
//! - [`fanout`] tails the committed log and sends it to the members' mailboxes.
//! - [`mailbox`] pushes to attached sessions and writes inbox rows.
//! - [`jobs`] queues notifications and webhooks, and runs background work.
//! - [`log`] commits events in batches.
//! - [`cluster`] has the shard map, with all use of openraft.
//! - [`store`] has all SQL.

pub mod admin;
pub mod cluster;
mod errors;
pub mod fanout;
pub mod features;
mod jobs;
mod known_faults;
pub mod log;
pub mod mailbox;
pub mod metrics;
mod ownership;
pub mod process;
pub mod service;
pub mod store;
mod time_zones;
