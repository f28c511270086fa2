//! Retention and disappearing messages. See `docs/adr/0034-history-has-a-floor.md`.
//!
//! A slot's `expiry` table says what is due and when. The append path adds to it in its own commit, for conversations
//! with a timer or with rules of their own; the cluster-wide rules are applied by a cursor over the log. One
//! [`sweeper`] per store carries out what is due, in fenced steps of a bounded size. [`files`] tells routers which
//! files have no message left.
//!
//! No state exists only in memory. While nothing applies, a slot costs one read after its take-over.

mod files;
mod sweeper;

use std::sync::Arc;

use tertulia_runtime::{config::Config, tasks::TaskSpec};
use tertulia_shard_map::ShardMap;
use tertulia_wire::cluster::FilePage;
use tokio::sync::{Semaphore, broadcast, mpsc, watch};

use self::sweeper::{FileWrite, Sweeper};
use crate::{
    cluster::{peers::Peers, slots::SlotTable},
    jobs::{bulletins::BulletinsHandle, webhooks},
    log::expiring::Expiring,
    store::{Consumer, LaneConnection, LaneId, PerStore, RetentionRules, Stores},
};

/// The most [`FileWrite`]s queued for one store's sweeper. Further ones are refused as `Overloaded`.
const CHANNEL: usize = 256;
/// The most pages of the bucket that wait to be read. An operator whose page is dropped asks again.
const LISTINGS_MAX: usize = 4;

/// The dependencies of the retention tasks.
#[derive(Clone)]
pub struct RetentionParts {
    pub stores: Stores,
    pub table: SlotTable,
    pub map: watch::Receiver<Option<Arc<ShardMap>>>,
    pub expiring: Expiring,
    pub bulletins: BulletinsHandle,
    pub peers: Peers,
}

/// Where a page of the bucket begins, and the page or the router's error.
type Listing = (Option<String>, Result<FilePage, String>);

/// Serves the calls about unused files. Cheap to clone.
#[derive(Clone)]
pub struct RetentionHandle {
    parts: RetentionParts,
    sweepers: PerStore<mpsc::Sender<FileWrite>>,
    file_grace_ms: i64,
    /// One router at a time asks for files.
    looking: Arc<Semaphore>,
    listings: broadcast::Sender<Listing>,
}

/// Starts the tasks.
pub fn start(config: &Config, parts: RetentionParts) -> RetentionHandle {
    let ms = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
    let rules = RetentionRules {
        keep_ms: config.retention.keep_ms(),
        keep_messages: config.retention.keep_messages(),
        retry_window_ms: ms(config.retention.retry_window_ms),
        interval_ms: ms(config.retention.interval_ms),
        consumers: [Consumer::Mailbox].into_iter().chain(webhooks::event_consumers(config)).collect(),
    };
    let shared = parts.clone();
    let sweepers = parts.stores.each(move |store, tasks| {
        let (sender, writes) = mpsc::channel(CHANNEL);
        let sweeper =
            Sweeper::new(LaneConnection::new(store.clone(), LaneId::RETENTION), rules.clone(), shared.clone());
        tasks.spawn(TaskSpec::fatal(format!("retention of store {}", store.id())).abort_last(), sweeper.run(writes));
        sender
    });
    let file_grace_ms = ms(config.retention.file_grace_ms);
    RetentionHandle {
        parts,
        sweepers,
        file_grace_ms,
        looking: Arc::new(Semaphore::new(1)),
        listings: broadcast::Sender::new(LISTINGS_MAX),
    }
}
