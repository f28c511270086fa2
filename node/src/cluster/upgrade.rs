//! Keeps a node away from data that it may not share with the nodes of an earlier release.
//!
//! That is a cluster below [`OLDEST`], and a store in the old layout. Both need a stop of the whole cluster. So a node that finds
//! one, and a running node of an earlier release, exits without having touched a store. Otherwise it takes part in Raft until the
//! leader has raised the level, and then converts the stores.

use std::{sync::Arc, time::Duration};

use futures_util::future::join_all;
use tertulia_runtime::{config::Unusable, tasks::TaskSpec, telemetry::Recurring};
use tertulia_shard_map::{Level, ShardMap, StoreId};
use tertulia_wire::cluster::{LEVEL, OLDEST};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    cluster::peer_versions::PeerVersions,
    errors,
    store::{Store, StoreError, Stores, Writer},
};

const LOOK_EVERY: Duration = Duration::from_secs(1);
const LAYOUT_TIMEOUT: Duration = Duration::from_secs(1);
/// Longer than a cluster that was stopped as a whole takes to raise its level.
const WARN_AFTER: Duration = Duration::from_secs(10);
const CONVERSION_RETRY_PAUSE: Duration = Duration::from_secs(2);

type Maps = watch::Receiver<Option<Arc<ShardMap>>>;

/// Why the node does not use the stores yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    #[error(
        "the cluster is at level {0}, and this release runs only beside one at level {OLDEST}: stop every process, \
         then start all of them with this release"
    )]
    LevelTooLow(Level),
    #[error(
        "store {0} has the old layout: run `tertuliactl store convert {0}` with release 0.6.0 first. Or stop every process, \
         then start all of them with this release and without cluster.level_max"
    )]
    OldLayout(StoreId),
}

#[derive(Clone, Copy)]
enum Verdict {
    Unknown,
    Closed(Obstacle),
    /// A store does not answer. It must not keep the node from the others, and is asked again.
    OpenForNow,
    Open,
}

/// Opens once the node may use the stores. Cheap to clone; clones share their state.
#[derive(Clone, Default)]
pub struct UpgradeGate {
    opened: CancellationToken,
    obstacle: watch::Sender<Option<Obstacle>>,
}

impl UpgradeGate {
    pub fn obstacle(&self) -> Option<Obstacle> {
        *self.obstacle.borrow()
    }

    /// Runs the task once the gate is open, unless `stop` comes first.
    pub async fn then(
        self,
        stop: CancellationToken,
        task: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        if stop.run_until_cancelled(self.opened.cancelled()).await.is_some() { task.await } else { Ok(()) }
    }

    /// Opens the gate and never returns, or fails with the reason why the node must stop.
    pub async fn run(self, writer: Writer, mut maps: Maps, stores: Stores, peers: PeerVersions) -> anyhow::Result<()> {
        let (began, warnings) = (Instant::now(), Recurring::default());
        loop {
            let map = maps.wait_for(Option::is_some).await?.clone().expect("it is there");
            // Before the node's own start, the map may be one that the replay of Raft's log only passes through.
            let is_current = map.node(writer.node).is_some_and(|it| it.incarnation == writer.incarnation);
            let verdict = match map.level() {
                level if level < OLDEST => Verdict::Closed(Obstacle::LevelTooLow(level)),
                level if level >= LEVEL => Verdict::Open,
                _ if is_current => of_layouts(&map, &stores).await,
                _ => Verdict::Unknown,
            };
            self.obstacle.send_replace(if let Verdict::Closed(obstacle) = verdict { Some(obstacle) } else { None });
            match verdict {
                Verdict::Open => break,
                Verdict::OpenForNow => self.opened.cancel(),
                Verdict::Closed(obstacle) if is_current && peers.has_older_node() => {
                    return Err(Unusable::value("a rolling upgrade", obstacle).into());
                }
                Verdict::Closed(obstacle)
                    if began.elapsed() > WARN_AFTER && warnings.failed(std::time::Instant::now()).is_some() =>
                {
                    tracing::warn!(%obstacle, "the node does not serve");
                }
                Verdict::Closed(_) | Verdict::Unknown => {}
            }
            let _changed_or_due = timeout(LOOK_EVERY, maps.changed()).await;
        }
        self.opened.cancel();
        std::future::pending().await
    }
}

async fn of_layouts(map: &ShardMap, stores: &Stores) -> Verdict {
    let is_old = async |id: StoreId| timeout(LAYOUT_TIMEOUT, stores.get(&id)?.has_old_layout()).await.ok()?.ok();
    let ids = Vec::from_iter(map.stores().map(|(id, _)| id));
    let answers = join_all(Vec::from_iter(ids.iter().copied().map(is_old))).await;
    match answers.iter().position(|answer| *answer == Some(true)) {
        Some(place) => Verdict::Closed(Obstacle::OldLayout(ids[place])),
        None if answers.contains(&None) => Verdict::OpenForNow,
        None => Verdict::Open,
    }
}

/// Converts the stores that have the old layout, once no node of an earlier release can join.
pub fn start_conversions(stores: &Stores, maps: Maps) {
    stores.each(move |store, tasks| {
        let spec = TaskSpec::log_and_end(format!("conversion of store {}", store.id())).abort_last();
        tasks.spawn(spec, convert(store.clone(), maps.clone()));
    });
}

async fn convert(store: Store, mut maps: Maps) -> anyhow::Result<()> {
    let is_due = |map: &Arc<ShardMap>| map.level() >= LEVEL && map.store(store.id()).is_some();
    let Ok(Some(map)) = maps.wait_for(|map| map.as_ref().is_some_and(is_due)).await.map(|map| map.clone()) else {
        return Ok(());
    };
    let attempt = async || {
        if store.has_old_layout().await? {
            let began = Instant::now();
            tracing::info!(store = %store.id(), "converting the store's layout: its slots serve afterwards");
            store.convert(map.cluster()).await?;
            tracing::info!(store = %store.id(), took = ?began.elapsed(), "the store is converted");
        }
        Ok(())
    };
    loop {
        let began = Instant::now();
        match attempt().await {
            Ok(()) => return Ok(()),
            // The store's probe reports that.
            Err(StoreError::Unavailable(_)) => {}
            Err(error) => {
                tracing::warn!(store = %store.id(), error = %errors::chain(&error), "failed to convert the store; will retry");
            }
        }
        // An attempt may have copied most of the store, so the pause grows with it.
        sleep(CONVERSION_RETRY_PAUSE + began.elapsed()).await;
    }
}
