//! The slot owner: commits conversations' events into its slots' partitions, keeps its users' mailboxes, and agrees with
//! the other nodes on the shard map by Raft.
//!
//! - [`service`] receives a call and finds its slot in [`slots`].
//! - [`append`] commits events in batches.
//! - [`fanout`] tails the committed log and sends it to the members' mailboxes.
//! - [`mailbox`] pushes to attached sessions and folds inbox rows.
//! - [`notify`] queues notifications for users who do not acknowledge, and [`webhooks`] queues calls to the app's back
//!   end.
//! - [`keys`] stores what devices need for end-to-end encryption, and [`external_ids`] the ids that apps gave their users.
//! - [`schedule`] sends scheduled messages, and [`search`] finds messages and people.
//! - [`reports`] keeps the moderators' queue, and removes messages in bulk.
//! - [`retention`] empties and deletes what has expired.
//! - [`controller`] reassigns the slots of dead nodes, and [`moves`] moves slots between stores.
//!
//! All SQL is in [`store`], and all use of openraft is in [`raft`].

pub mod admin;
pub mod append;
mod attendance;
mod audit;
pub mod cache;
mod clock;
pub mod console;
pub mod controller;
mod disk_usage;
pub mod entry;
mod external_ids;
pub mod fanout;
mod gauges;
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
mod personal;
pub mod process;
pub mod raft;
mod reports;
pub mod retention;
mod rounds;
mod sanctions;
mod schedule;
mod search;
pub mod service;
pub mod slots;
pub mod store;
mod timetable;
mod webhooks;
