//! Checks the paths that messages and jobs take, not only that their servers answer.

use std::time::Duration;

use futures_util::future::join_all;
use tertulia_queue::{Prober, QueueError, QueueName};
use tertulia_runtime::PeerName;
use tertulia_shard_map::StoreId;
use tertulia_wire::cluster::{Check, Severity};
use tokio::time::timeout;

use super::Shared;
use crate::{
    clock,
    store::{Store, StoreError},
};

const STORE_WITHIN: Duration = Duration::from_secs(8);
const WORKER_WITHIN: Duration = Duration::from_secs(5);
const START_A_WORKER: &str = "start a worker, with the same [redis] and [webhooks] as the nodes";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    /// Writes nothing.
    Look,
    Probe,
}

impl Shared {
    pub(super) async fn check_paths(&self, depth: Depth) -> Vec<Check> {
        let Some(map) = self.map.borrow().clone() else { return Vec::new() };
        // Those that do not answer are reported anyway.
        let answering = self.store_probe.seen(Some(&map)).into_iter().filter(|seen| seen.copies.is_some());
        let in_use = answering.filter(|seen| map.held_by(seen.store).next().is_some());
        let stores: Vec<_> = in_use.filter_map(|seen| self.stores.get(&seen.store)).collect();
        let (stores, queues) = tokio::join!(
            join_all(stores.iter().map(|store| check_writes(store, depth))),
            join_all(self.queues.iter().map(|queue| self.check_queue(*queue, depth))),
        );
        stores.into_iter().chain(queues).flatten().collect()
    }

    async fn check_queue(&self, queue: QueueName, depth: Depth) -> Option<Check> {
        let (subject, prober) = (format!("queue {queue}"), Prober::new(self.redis.clone(), queue));
        let has_worker = self.directory.listings().keys().any(|name| matches!(name, PeerName::Worker(_)));
        let checking = async {
            let waiting = prober.waiting().await?;
            Ok::<_, QueueError>(match (has_worker, depth) {
                // The queue of notifications exists also where no device was ever registered.
                (false, _) if queue == QueueName::Push && waiting == 0 => {
                    Some(Check::warning(&subject, "no worker runs, so no device is notified", START_A_WORKER))
                }
                (false, _) => {
                    Some(Check::problem(&subject, format!("no worker runs, and {waiting} jobs wait"), START_A_WORKER))
                }
                (true, Depth::Look) => None,
                (true, Depth::Probe) if prober.probe(WORKER_WITHIN).await? => {
                    Some(Check::ok(&subject, "a worker has taken a probe"))
                }
                (true, Depth::Probe) => {
                    let text = format!(
                        "no worker has taken a probe within {} s, and {waiting} jobs wait",
                        WORKER_WITHIN.as_secs()
                    );
                    Some(Check::problem(
                        &subject,
                        text,
                        "see tertuliactl queue list; check the workers' [redis] and [webhooks], or add workers",
                    ))
                }
            })
        };
        let check = checking.await.unwrap_or_else(|error| {
            let fix = "bring Redis back, or the shard that has this queue, and see that it has free memory";
            Some(Check::problem(&subject, clock::chain(&error).to_string(), fix))
        })?;
        // People can chat without the queues.
        Some(if depth == Depth::Look { Check { severity: Severity::Warning, ..check } } else { check })
    }
}

async fn check_writes(store: &Store, depth: Depth) -> Option<Check> {
    let checking = async {
        let blockage = store.blockage().await?;
        if blockage.is_none() && depth == Depth::Probe {
            store.commit_probe().await?;
        }
        Ok(blockage)
    };
    let outcome = timeout(STORE_WITHIN, checking).await.unwrap_or(Err(StoreError::Unavailable(None)));
    let cause = outcome.unwrap_or_else(|error| Some(clock::chain(&error).to_string()))?;
    Some(takes_no_writes(store.id(), &cause))
}

fn takes_no_writes(store: StoreId, cause: &str) -> Check {
    let fix = "wait for that work or end it; check Postgres's disk and its synchronous standbys";
    Check::problem(format!("store {store}"), format!("takes no writes: {cause}"), fix)
}
