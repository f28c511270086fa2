//! Records the cluster's level and topology in every store, so that a new cluster can adopt the stores.

use std::{sync::Arc, time::Duration};

use tertulia_runtime::tasks::TaskSpec;
use tertulia_shard_map::{Level, Rev, ShardMap, TopologyCopy};
use tertulia_wire::cluster::{LEVEL, MERGES, PROBES};
use tokio::{sync::watch, time::timeout};

use crate::{
    errors,
    store::{Store, Stores},
};

const RETRY_PAUSE: Duration = Duration::from_secs(2);
/// The level assumed for stores without a record: that of the last release that wrote none.
const UNRECORDED: Level = MERGES;

type Maps = watch::Receiver<Option<Arc<ShardMap>>>;

pub fn start(stores: &Stores, maps: Maps) {
    stores.each(move |store, tasks| {
        let spec = TaskSpec::log_and_end(format!("level of store {}", store.id())).abort_last();
        tasks.spawn(spec, record(store.clone(), maps.clone()));
    });
}

struct Record {
    level: Level,
    /// Changes when a store has lost commits, so that this record, which may be among them, is written again.
    revs_from: Rev,
    topology: TopologyCopy,
}

impl Record {
    fn of(map: &ShardMap) -> Self {
        Self { level: map.level(), revs_from: map.revs_from(), topology: TopologyCopy::of(map) }
    }

    fn has_content_of(&self, other: &Self) -> bool {
        (self.level, self.revs_from) == (other.level, other.revs_from) && self.topology.has_content_of(&other.topology)
    }
}

async fn record(store: Store, mut maps: Maps) -> anyhow::Result<()> {
    let mut recorded: Option<Record> = None;
    loop {
        let map = maps.borrow_and_update().clone().filter(|map| map.store(store.id()).is_some());
        let wanted = map.map(|map| Record::of(&map));
        if let Some(wanted) = wanted.filter(|wanted| recorded.as_ref().is_none_or(|it| !it.has_content_of(wanted))) {
            // Store the topology only from this level on. Older nodes could change it without updating the copy.
            let topology = (wanted.level >= PROBES).then_some(&wanted.topology);
            match store.record(wanted.topology.cluster, wanted.level, topology).await {
                Ok(true) => recorded = Some(wanted),
                Ok(false) => {}
                Err(error) => {
                    tracing::debug!(store = %store.id(), error = %errors::chain(&error), "failed to record the level");
                }
            }
        }
        if let Ok(Err(_stopped)) = timeout(RETRY_PAUSE, maps.changed()).await {
            return Ok(());
        }
    }
}

/// The level at which a cluster starts on adopted stores. `caps` limit only the guess for stores without a record: the
/// data of the others may need its level.
pub fn inherited(recorded: Option<Level>, caps: impl IntoIterator<Item = Level>) -> Result<Level, String> {
    match recorded {
        Some(level) if level > LEVEL => {
            Err(format!("the stores are at level {level}, but this release supports only level {LEVEL}: upgrade it"))
        }
        Some(level) => Ok(level),
        None => Ok(caps.into_iter().fold(UNRECORDED, Level::min)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adopted_stores_keep_their_level_and_those_of_older_releases_get_level_6() {
        assert_eq!(inherited(Some(LEVEL), [Level::ZERO]), Ok(LEVEL));
        assert_eq!(inherited(Some(Level::ZERO), [LEVEL]), Ok(Level::ZERO));
        assert_eq!(inherited(None, [LEVEL]), Ok(Level::new(6)));
        assert_eq!(inherited(None, [LEVEL, Level::ZERO]), Ok(Level::ZERO));
        assert!(inherited(Some(LEVEL.next()), []).is_err());
    }
}
