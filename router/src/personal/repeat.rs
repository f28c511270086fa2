//! Starts erasures again that a restore, or a fail-over to a standby that was behind, has undone.
//!
//! The bucket has the list, and is not restored with the stores. Every router compares the two when it starts, whenever
//! the map records a loss, and once a day.

use std::time::Duration;

use tertulia_cluster_client::Key;
use tertulia_shard_map::{Rev, ShardMap};
use tertulia_wire::cluster::{ERASURES_PAGE_MAX, call};
use tokio::time::{Instant, sleep};

use super::calls::Calls;
use crate::{attachments::Attachments, metrics::ERASURES_REPEATED};

const POLL_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_AFTER: Duration = Duration::from_secs(10);
const COMPARE_INTERVAL: Duration = Duration::from_secs(24 * 3600);

pub(super) async fn run(calls: Calls, bucket: Attachments) {
    let mut compared: Option<(Rev, Instant)> = None;
    loop {
        sleep(POLL_INTERVAL).await;
        let Some(map) = calls.0.map() else { continue };
        if compared.is_some_and(|(loss, at)| loss == map.revs_from() && at.elapsed() < COMPARE_INTERVAL) {
            continue;
        }
        match compare(&calls, &bucket, &map).await {
            Ok(()) => compared = Some((map.revs_from(), Instant::now())),
            Err(error) => {
                tracing::warn!(
                    error = format!("{error:#}"),
                    "failed to check the list of erasures against the stores; will retry"
                );
                sleep(RETRY_AFTER).await;
            }
        }
    }
}

async fn compare(calls: &Calls, bucket: &Attachments, map: &ShardMap) -> anyhow::Result<()> {
    // `revs_from` is the time of the last loss of data, in microseconds.
    let lost_at_ms = (map.revs_from().get() / 1_000).cast_signed();
    let mut from = None;
    loop {
        let (listed, next) = bucket.listed_erasures(from).await?;
        for (slot, erasures) in calls.0.by_slot(&listed, |slots, it| slots.of_user(it.user)).unwrap_or_default() {
            for erasures in erasures.chunks(ERASURES_PAGE_MAX) {
                let repeat = call::personal::Repeat { slot, erasures: erasures.to_vec(), lost_at_ms };
                for job in calls.ask(Key::Slot(slot), repeat).await? {
                    tracing::info!(user = %job.user, "repeating an erasure because the stores lost data");
                    metrics::counter!(ERASURES_REPEATED).increment(1);
                }
            }
        }
        from = next;
        if from.is_none() {
            return Ok(());
        }
    }
}
