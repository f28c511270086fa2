//! Records the cluster's level and topology in every store, so that a new cluster can adopt the stores.

use std::{sync::Arc, time::Duration};

use tertulia_runtime::tasks::TaskSpec;
use tertulia_shard_map::{Level, Rev, ShardMap, TopologyCopy};
use tertulia_wire::cluster::{LEVEL, OLDEST};
use tokio::{sync::watch, time::timeout};

use crate::{
    errors,
    store::{Store, Stores},
};

const RETRY_PAUSE: Duration = Duration::from_secs(2);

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
        let map =
            maps.borrow_and_update().clone().filter(|map| map.level() >= OLDEST && map.store(store.id()).is_some());
        let wanted = map.map(|map| Record::of(&map));
        if let Some(wanted) = wanted.filter(|wanted| recorded.as_ref().is_none_or(|it| !it.has_content_of(wanted))) {
            match store.record(wanted.topology.cluster, wanted.level, &wanted.topology).await {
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

/// The level at which a cluster begins: the highest that `caps` allow. The data of adopted stores may need their `recorded` one.
pub fn first(recorded: Option<Level>, caps: impl IntoIterator<Item = Level>) -> Result<Level, String> {
    let recorded = recorded.unwrap_or_default();
    if recorded > LEVEL {
        return Err(format!(
            "the stores are at level {recorded}, but this release supports only level {LEVEL}: upgrade it"
        ));
    }
    Ok(caps.into_iter().fold(LEVEL, Level::min).max(OLDEST).max(recorded))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_begins_at_the_highest_allowed_level_and_never_below_that_of_its_stores() {
        assert_eq!(first(None, []), Ok(LEVEL));
        assert_eq!(first(Some(Level::new(6)), [LEVEL.next()]), Ok(LEVEL));
        assert_eq!(first(None, [LEVEL, OLDEST]), Ok(OLDEST));
        assert_eq!(first(None, [Level::ZERO]), Ok(OLDEST));
        assert_eq!(first(Some(LEVEL), [OLDEST]), Ok(LEVEL));
        assert!(first(Some(LEVEL.next()), []).is_err());
    }
}
