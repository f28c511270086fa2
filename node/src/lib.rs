//! The slot owner: commits conversations' events into its slots' partitions, keeps its users' mailboxes, and agrees with
//! the other nodes on the shard map by Raft.
//!
//! A request's way through the modules: [`service`] takes a call off the wire and finds the slot in [`slots`];
//! [`append`] commits events in groups; [`fanout`] tails the committed log and sends it to the mailboxes of the members;
//! [`mailbox`] pushes to attached sessions and folds inbox rows; [`notify`] has workers tell the devices of those who do not
//! acknowledge, [`webhooks`] the app's back end; [`keys`] has what users' devices need to encrypt among themselves; [`schedule`] sends messages at their time; [`search`] finds them. [`controller`] watches who is alive and gives slots to others; [`moves`] takes slots from one store to another. All SQL
//! is in [`store`]; all of openraft in [`raft`].

pub mod admin;
pub mod append;
mod attendance;
pub mod cache;
mod clock;
pub mod console;
pub mod controller;
mod disk_usage;
pub mod entry;
pub mod fanout;
mod gauges;
mod generations;
mod keys;
mod known_faults;
mod load;
mod lookout;
mod losses;
pub mod mailbox;
mod map_event;
pub mod metrics;
mod moves;
mod notify;
mod offers;
pub mod peers;
pub mod process;
pub mod raft;
mod schedule;
mod search;
pub mod service;
pub mod slots;
pub mod store;
mod webhooks;
