//! Delivers the events of crowded rooms, a few sessions at a time, so that the router's other sessions are served in between.
//!
//! All batches that wait are queued before any session is woken. So a router that falls behind needs fewer writes.

use std::sync::Arc;

use tertulia_cluster_client::Routes;
use tertulia_wire::{client::Format, cluster::CrowdBatch};
use tokio::{sync::mpsc, task::yield_now};

use super::{delay::Urgency, push_items::LazyPush, push_queue::PushQueue, pushes::RouterInbox};

/// The queue's capacity. When it is full, the reader of the node's connection delivers batches itself.
const BATCHES_MAX: usize = 256;
const SESSIONS_AT_ONCE: usize = 32;
/// After queueing this many bytes, yield so that sessions whose queues are filling up can write.
const BYTES_AT_ONCE: usize = 16 * 1024;

/// The task that delivers the batches of crowded rooms.
pub struct CrowdPushes {
    waiting: mpsc::Receiver<CrowdBatch>,
}

impl CrowdPushes {
    pub(super) fn new() -> (mpsc::Sender<CrowdBatch>, Self) {
        let (sender, waiting) = mpsc::channel(BATCHES_MAX);
        (sender, Self { waiting })
    }

    pub async fn run(mut self, routes: Arc<Routes>, inbox: Arc<RouterInbox>) {
        let mut batches = Vec::new();
        while self.waiting.recv_many(&mut batches, BATCHES_MAX).await > 0 {
            let mut queues = Vec::new();
            for (batch, pushes) in batches.iter().zip(with_texts(&batches, &routes, &inbox).await) {
                queue(batch, pushes, &inbox, &mut queues).await;
            }
            batches.clear();
            for some in queues.chunks(SESSIONS_AT_ONCE) {
                some.iter().for_each(|it| it.wake());
                yield_now().await;
            }
        }
    }
}

/// Queues a batch's pushes, and adds their sessions to `filled`.
async fn queue(
    batch: &CrowdBatch,
    mut pushes: Vec<LazyPush<'_>>,
    inbox: &RouterInbox,
    filled: &mut Vec<Arc<PushQueue>>,
) {
    let sessions = batch.audiences.iter().map(|it| it.sessions.len()).sum();
    let _steps = Vec::from_iter(pushes.iter().filter_map(|push| inbox.follow(push, sessions)));
    let mut offered = 0;
    for audience in &batch.audiences {
        for sessions in audience.sessions.chunks(SESSIONS_AT_ONCE) {
            let queues = inbox.queues_of(sessions);
            for &index in &audience.items {
                let Some(push) = pushes.get_mut(index as usize) else { continue };
                inbox.offer(push, LazyPush::shared, &queues, Urgency::Crowd);
                offered += push.shared(Format::Json).len();
                if offered >= BYTES_AT_ONCE {
                    offered = 0;
                    yield_now().await;
                }
            }
            filled.extend(queues);
        }
    }
}

/// Each batch's pushes, after one attempt to fetch the texts of the user ids in them. A join often names a user who is
/// new to this router, and would otherwise be deferred once for each chunk of sessions.
async fn with_texts<'a>(batches: &'a [CrowdBatch], routes: &Routes, inbox: &'a RouterInbox) -> Vec<Vec<LazyPush<'a>>> {
    let of_batch = |batch: &'a CrowdBatch| {
        Vec::from_iter(batch.items.iter().zip(&batch.traces).map(|(item, trace)| inbox.lazy(item, *trace)))
    };
    let (mut pushes, mut missing) = (Vec::from_iter(batches.iter().map(of_batch)), Vec::new());
    for push in pushes.iter_mut().flatten() {
        push.shared(Format::Json);
        missing.extend(&push.missing);
    }
    missing.sort_unstable();
    missing.dedup();
    if !missing.is_empty() && routes.fetch_texts(&missing, None).await.is_ok() {
        pushes.iter_mut().flatten().for_each(LazyPush::texts_fetched);
    }
    pushes
}
