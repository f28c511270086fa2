//! Counts the responses of messages that were stored without counts, one slot after the other (ADR 69).

use std::time::Duration;

use tertulia_runtime::tasks::TaskSpec;
use tertulia_shard_map::{Epoch, Slot};
use tokio::time::{Instant, sleep};

use crate::{
    cluster::slots::SlotTable,
    errors,
    jobs::scheduler::TICK,
    store::{LaneConnection, LaneId, Recovery, StoreError, Stores, Superseded},
};

const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(5);

/// Starts a task for each store.
pub fn start(stores: &Stores, table: SlotTable) {
    stores.each(move |store, tasks| {
        let lane = LaneConnection::new(store.clone(), LaneId::BACKFILL);
        let spec = TaskSpec::fatal(format!("backfill of store {}", store.id())).abort_last();
        tasks.spawn(spec, run(lane, table.clone()));
    });
}

/// Safe to cancel at any point. It asks the store only when this node's slots have changed.
async fn run(mut lane: LaneConnection, table: SlotTable) -> anyhow::Result<()> {
    let (mut changes, mut done) = (table.changes(), Vec::new());
    loop {
        let served = table.of_store(lane.store_id());
        done.retain(|owned| served.contains(owned));
        let new = Vec::from_iter(served.into_iter().filter(|owned| !done.contains(owned)));
        let outcome = if new.is_empty() { Ok(()) } else { backfill(&mut lane, &new).await? };
        lane.close();
        if let Err(error) = outcome {
            tracing::warn!(store = %lane.store_id(), error = %errors::chain(&error), "failed to count older messages; will retry");
            sleep(PAUSE_AFTER_FAILURE).await;
            continue;
        }
        done.extend(new);
        if changes.changed().await.is_err() {
            return std::future::pending().await;
        }
        sleep(TICK).await;
    }
}

async fn backfill(lane: &mut LaneConnection, served: &[(Slot, Epoch)]) -> Result<Result<(), StoreError>, Superseded> {
    let store = lane.store().clone();
    let due = match store.slots_to_backfill(&Vec::from_iter(served.iter().map(|(slot, _)| *slot))).await {
        Ok(due) => due,
        Err(error) => return Ok(Err(error)),
    };
    for &owned in served.iter().filter(|(slot, _)| due.contains(slot)) {
        let items = match store.begin_backfill(owned.0).await {
            Ok(items) => items,
            Err(error) => return Ok(Err(error)),
        };
        'items: for item in items.into_iter().map(Some).chain([None]) {
            let started = Instant::now();
            while let Err(failure) = lane.backfill(owned, item).await {
                match lane.recover(failure).await? {
                    Recovery::Repeat => {}
                    Recovery::Deposed(_) => break 'items,
                    Recovery::Unreachable => return Ok(Err(StoreError::Unavailable(None))),
                    Recovery::Refused(error) => return Ok(Err(error)),
                }
            }
            // Pause as long as the item took, because it blocks the slot's reactions while it runs.
            sleep(started.elapsed()).await;
        }
    }
    Ok(Ok(()))
}
