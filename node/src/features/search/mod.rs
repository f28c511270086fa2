//! Search for messages and people. The owner of the user's slot queries the stores directly, whichever nodes own their
//! slots.
//!
//! A search first updates the index from the log, and leaves what takes too long to the [`indexer`]. The index only
//! yields candidates: each hit is read from the log with a membership check, and matched again.
//!
//! A conversation that nobody searches is never indexed, nor is the history from before its searchers joined.

mod indexer;
mod messages;
mod people;
mod text;

use std::time::Duration;

use tertulia_runtime::{config::SearchConfig, tasks::TaskSpec};
use tokio::sync::{Semaphore, mpsc};

use self::indexer::Unfinished;
use crate::{
    cluster::raft::Raft,
    store::{PerStore, Store, Stores},
};

/// How long a search indexes before it answers with what there is.
const INDEXING_TIMEOUT: Duration = Duration::from_secs(1);
/// The most searches per store whose indexing continues in the background. Others continue when they are repeated.
const UNFINISHED_MAX: usize = 256;

pub struct Search {
    indexes: PerStore<Index>,
    /// Limits the building of excerpts to one thread.
    excerpt_permit: Semaphore,
}

struct Index {
    store: Store,
    unfinished: mpsc::Sender<Unfinished>,
}

/// Starts the tasks.
pub fn start(config: SearchConfig, stores: &Stores, raft: &Raft) -> Search {
    let map = raft.map();
    let indexes = stores.each(move |store, tasks| {
        let (unfinished, inputs) = mpsc::channel(UNFINISHED_MAX);
        let task = |what| TaskSpec::fatal(format!("{what} of store {}", store.id())).abort_last();
        tasks.spawn(task("search index"), indexer::finish(store.clone(), unfinished.clone(), inputs));
        tasks.spawn(task("search index cleanup"), indexer::tidy(store.clone(), config, map.clone()));
        Index { store: store.clone(), unfinished }
    });
    Search { indexes, excerpt_permit: Semaphore::new(1) }
}
