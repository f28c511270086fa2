//! The append path. A store's slots are divided among lanes. Each lane has one committer, so within a slot commit order
//! is log order.
//!
//! Commands wait in a [`backlog`], and are [`parked`] while what they need is looked up ([`found`]).
//! [`log`] (pure) decides each by the [`rules`], from its cache and from those [`details`], and
//! collects the writes in a [`draft`]. The [`driver`] reads and writes the store, answers, and passes the batch to
//! fan-out. Fan-out's progress ([`cursors`]) is written with later batches, and so are the marks in the lane's
//! [`journal`].

mod backlog;
mod cursors;
mod details;
mod draft;
mod driver;
mod fair_queue;
mod found;
mod handle;
mod hash;
mod import;
mod journal;
mod log;
mod pace;
mod parked;
mod rules;
mod settle;
#[cfg(test)]
mod tests;
mod waiting_marks;

use tertulia_shard_map::{Epoch, EventId, Slot};
use tertulia_wire::cluster::{DeliverLive, DeliverTyping};

pub use cursors::Cursors;
pub use details::{Details, Lookup};
pub use draft::Draft;
pub use driver::{LaneSettings, run};
pub use handle::{LaneHandle, LaneInputs, Request};
pub use hash::{check, payload_hash};
pub use journal::{Journal, JournalSettings};
pub use log::{Log, answer_duplicate, appended};
pub use rules::{
    context::{Decision, Due, Moment},
    reactions::in_name_of_its_user,
    rights::APP,
};

use crate::{
    cluster::losses::Losses,
    log::{expiring::Expiring, load::Meter},
    store::entry::LogEntry,
};

/// The destinations of committed entries and of ephemeral notices.
#[derive(Clone)]
pub struct LaneOutputs {
    pub committed: tokio::sync::mpsc::Sender<Committed>,
    /// Typing indicators are dropped if this channel is full.
    pub typing: tokio::sync::mpsc::Sender<DeliverTyping>,
    pub live: tokio::sync::mpsc::Sender<Box<DeliverLive>>,
    pub meter: Meter,
    pub losses: Losses,
    pub expiring: Expiring,
}

/// Entries of one slot that were committed together, in order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Committed {
    pub slot: Slot,
    pub epoch: Epoch,
    /// The slot's last entry before these. A receiver that has not seen it has missed something.
    pub previous: EventId,
    pub entries: Vec<LogEntry>,
}
