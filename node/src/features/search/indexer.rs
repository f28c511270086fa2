//! Background work on a store's search index. Failed work is left to the next search or the next round.

use std::{sync::Arc, time::Duration};

use tertulia_runtime::config::SearchConfig;
use tertulia_shard_map::{ShardMap, UserId};
use tertulia_wire::cluster::OLDEST;
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep},
};

use super::text;
use crate::{
    errors,
    store::{Searchable, Store, StoreError},
};

pub struct Unfinished {
    pub user: UserId,
    pub behind: Vec<Searchable>,
}

/// Continues the indexing that searches left unfinished, one step each in turn. It pauses as long as each step took.
pub async fn finish(
    store: Store,
    again: mpsc::Sender<Unfinished>,
    mut inputs: mpsc::Receiver<Unfinished>,
) -> anyhow::Result<()> {
    while let Some(mut next) = inputs.recv().await {
        let began = Instant::now();
        match store.index_messages(next.user, &mut next.behind, text::indexed).await {
            Ok(()) if next.behind.is_empty() => {}
            Ok(()) => drop(again.try_send(next)),
            Err(error) => {
                tracing::warn!(store = %store.id(), error = %errors::chain(&error), "indexing for a search failed")
            }
        }
        sleep(began.elapsed()).await;
    }
    Ok(())
}

pub async fn tidy(
    store: Store,
    config: SearchConfig,
    map: watch::Receiver<Option<Arc<ShardMap>>>,
) -> anyhow::Result<()> {
    loop {
        sleep(Duration::from_millis(config.tidy_ms)).await;
        if map.borrow().as_ref().is_none_or(|map| map.level() < OLDEST || map.store(store.id()).is_none()) {
            continue;
        }
        let round = async {
            store.tidy_search(&config).await?;
            while config.people && !store.index_names(None, text::endings).await? {}
            Ok::<_, StoreError>(())
        };
        if let Err(error) = round.await {
            tracing::warn!(store = %store.id(), error = %errors::chain(&error), "failed to clean up the search index");
        }
    }
}
