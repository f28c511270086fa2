//! Delivers the events of crowded rooms in short steps, so that the router's other work is done in between.
//!
//! A step is bounded in bytes. The links to nodes read only a few packets each time that they run, so long steps would
//! starve them, and with them every session of this router.

mod backlog;

use std::{pin::pin, sync::Arc};

use tertulia_cluster_client::Routes;
use tertulia_runtime::PeerName;
use tertulia_shard_map::ConversationId;
use tertulia_wire::{
    client::Format,
    cluster::{CrowdBatch, PushItem},
};
use tokio::{sync::mpsc, task::yield_now, time::Instant};

use self::backlog::Backlog;
use super::{delay::Urgency, push_items::LazyPush, push_queue::PushQueue, pushes::RouterInbox};

/// The batches that can arrive during one step. Further ones are dropped.
const ARRIVALS_MAX: usize = 16_384;
/// A step queues about this much, for all its sessions together.
const STEP_BYTES: usize = 32 * 1024;
/// The fixed cost of one socket write, counted against a step's byte budget in addition to the bytes written.
const WRITE_COST_BYTES: usize = 4 * 1024;

/// A batch, and the node that sent it.
pub(super) type Arrival = (PeerName, CrowdBatch);

/// The task that delivers the batches of crowded rooms.
pub struct CrowdPushes {
    arrivals: mpsc::Receiver<Arrival>,
    /// Each node's batches for a room name other sessions, so they must not displace each other.
    backlog: Backlog<(PeerName, ConversationId)>,
}

impl CrowdPushes {
    pub(super) fn new() -> (mpsc::Sender<Arrival>, Self) {
        let (sender, arrivals) = mpsc::channel(ARRIVALS_MAX);
        (sender, Self { arrivals, backlog: Backlog::new() })
    }

    pub async fn run(mut self, routes: Arc<Routes>, inbox: Arc<RouterInbox>) {
        while let Some(arrival) = self.arrivals.recv().await {
            self.accept(arrival, &inbox);
            while let Some(batches) = self.backlog.take_turn() {
                let mut delivery = pin!(deliver(&batches, &routes, &inbox));
                loop {
                    tokio::select! {
                        biased;
                        Some(arrival) = self.arrivals.recv() => self.accept(arrival, &inbox),
                        () = &mut delivery => break,
                    }
                }
            }
        }
    }

    fn accept(&mut self, (node, batch): Arrival, inbox: &RouterInbox) {
        let Some(PushItem::Event(first)) = batch.items.first() else { return };
        let room = (node, first.conversation);
        self.backlog.push(room, batch, Instant::now()).iter().for_each(|late| inbox.count_dropped(late));
    }
}

/// Wakes a session only after the last batch, so that it needs one write for all of them.
async fn deliver(batches: &[CrowdBatch], routes: &Routes, inbox: &RouterInbox) {
    let (mut step, mut not_woken) = (Step::default(), Vec::new());
    for (number, (batch, mut pushes)) in (1..).zip(batches.iter().zip(with_texts(batches, routes, inbox).await)) {
        let sessions = batch.audiences.iter().map(|it| it.sessions.len()).sum();
        let _spans = Vec::from_iter(pushes.iter().filter_map(|push| inbox.follow(push, sessions)));
        let sizes = Vec::from_iter(pushes.iter_mut().map(|push| push.shared(Format::Json).len()));
        let sessions_at_once = STEP_BYTES.div_ceil(WRITE_COST_BYTES + sizes.iter().sum::<usize>());
        for audience in &batch.audiences {
            for sessions in audience.sessions.chunks(sessions_at_once) {
                let queues = inbox.queues_of(sessions);
                for index in audience.items.iter().map(|&index| index as usize).filter(|&index| index < sizes.len()) {
                    inbox.offer(&mut pushes[index], LazyPush::shared, &queues, Urgency::Crowd);
                    step.add(sizes[index] * queues.len()).await;
                }
                if number < batches.len() {
                    not_woken.extend(queues);
                } else {
                    step.wake(&queues).await;
                }
            }
        }
    }
    // The last batch need not name every session of the earlier ones.
    step.wake(&not_woken).await;
}

/// Counts the work since the task last yielded.
#[derive(Default)]
pub(super) struct Step {
    bytes: usize,
}

impl Step {
    async fn add(&mut self, bytes: usize) {
        self.bytes += bytes;
        if self.bytes >= STEP_BYTES {
            self.bytes = 0;
            yield_now().await;
        }
    }

    pub async fn wake(&mut self, queues: &[Arc<PushQueue>]) {
        for queue in queues {
            if let bytes @ 1.. = queue.wake() {
                self.add(WRITE_COST_BYTES + bytes).await;
            }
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
