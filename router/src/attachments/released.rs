//! Deletes the released files that no message names. Every router asks every node now and then, without coordination.

use std::{collections::BTreeMap, error::Error, sync::Arc, time::Duration};

use futures_util::{StreamExt, stream};
use tertulia_cluster_client::{Key, Routes};
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::Slot;
use tertulia_wire::cluster::{
    RELEASED_FILES_MAX, ReleasedFile, RetentionReply,
    call::{self, Request},
};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::{Attachments, path::uploader, unused::pending_release};
use crate::metrics::RELEASED_FILES;

/// The time between rounds, unless the interval of the upload sweep is shorter.
const INTERVAL: Duration = Duration::from_secs(5 * 60);
/// The time between rounds while a node has more files to delete.
const PAUSE: Duration = Duration::from_secs(1);
const CALL_TIMEOUT: Duration = Duration::from_secs(30);
const DELETIONS_AT_ONCE: usize = 8;

impl Attachments {
    /// Runs until `stop`.
    pub async fn delete_released(self, routes: Arc<Routes>, stop: CancellationToken) {
        let deleting = async {
            let mut has_more = false;
            loop {
                let wait = self.inner.sweep_interval.min(INTERVAL).mul_f64(rand::random_range(0.5..1.5));
                sleep(if has_more { wait.min(PAUSE) } else { wait }).await;
                has_more = false;
                for slot in a_slot_of_each_node(&routes) {
                    has_more |= self.delete_some(&routes, slot).await;
                }
            }
        };
        stop.run_until_cancelled(deleting).await;
    }

    /// Deletes one batch of files, and returns whether the slot's owner has more. Failed deletions are retried in a
    /// later round.
    async fn delete_some(&self, routes: &Routes, slot: Slot) -> bool {
        let files = match ask(routes, slot, call::retention::ReleasedFiles).await {
            Some(RetentionReply::ReleasedFiles(files)) => files,
            other => return other.is_some(),
        };
        let deletions = stream::iter(files).map(|file| self.delete(file)).buffer_unordered(DELETIONS_AT_ONCE);
        let settled: Vec<ReleasedFile> = deletions.collect::<Vec<_>>().await.into_iter().flatten().collect();
        forget_uploads(routes, &settled).await;
        let count = settled.len();
        count > 0
            && ask(routes, slot, call::retention::SettleFiles(settled)).await.is_some()
            && count == RELEASED_FILES_MAX
    }

    /// Deletes a file unless it is in use. Returns it if it needs no retry.
    async fn delete(&self, file: ReleasedFile) -> Option<ReleasedFile> {
        let (outcome, settled) = if file.is_in_use || uploader(&file.key).is_none() {
            ("kept", Some(file))
        } else if let Err(error) = self.inner.storage.delete(&file.key).await {
            tracing::debug!(%error, cause = ?error.source(), "failed to delete an unreferenced file");
            ("failed", None)
        } else {
            ("deleted", Some(file))
        };
        metrics::counter!(RELEASED_FILES, "outcome" => outcome).increment(1);
        settled
    }
}

/// A key has its file's name, so the record of an upload must not outlast the file.
async fn forget_uploads(routes: &Routes, settled: &[ReleasedFile]) {
    let mut by_slot: BTreeMap<Slot, Vec<ReleasedFile>> = BTreeMap::new();
    let deleted = settled.iter().filter(|file| !file.is_in_use);
    for record in deleted.filter_map(|file| pending_release(routes, &file.key, unix_ms())) {
        by_slot.entry(record.slot).or_default().push(record);
    }
    let calls = stream::iter(by_slot).map(|(slot, records)| ask(routes, slot, call::retention::SettleFiles(records)));
    // After a failure a record goes when it is due.
    calls.buffer_unordered(DELETIONS_AT_ONCE).count().await;
}

fn a_slot_of_each_node(routes: &Routes) -> Vec<Slot> {
    let Some(map) = routes.map() else { return Vec::new() };
    let owners = map.slot_count().slots().filter_map(|slot| Some((map.owner(slot)?.node, slot)));
    BTreeMap::from_iter(owners).into_values().collect()
}

async fn ask<R: Request>(routes: &Routes, slot: Slot, request: R) -> Option<R::Reply> {
    routes.ask_once(Key::Slot(slot), request, Instant::now() + CALL_TIMEOUT, None).await.ok()
}
