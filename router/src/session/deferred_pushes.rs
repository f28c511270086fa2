//! Pushes that name a user whose id's text this router has yet to fetch, and the later pushes of the same sessions.
//!
//! Invariants: a session's pushes keep their order; sessions that have no push here do not wait; a push that is dropped
//! here, because the queue is full or an owner does not answer, causes a `resync`. An owner that does not answer delays
//! all deferred pushes.

use std::sync::Arc;

use tertulia_cluster_client::Routes;
use tertulia_shard_map::UserId;
use tertulia_wire::cluster::PushItem;
use tokio::sync::mpsc;

use super::{push_queue::PushQueue, pushes::RouterInbox};

/// The most deferred pushes. One push counts once for all its sessions, and has at most 64 KiB.
const WAITING_MAX: usize = 4096;
const AT_ONCE: usize = 1024;

/// One push, and the sessions that are [behind](PushQueue::fall_behind) until it is handed to them or dropped.
pub(super) struct DeferredPush {
    pub item: PushItem,
    pub trace: Option<tertulia_wire::Trace>,
    pub missing: Vec<UserId>,
    pub sessions: Vec<Arc<PushQueue>>,
}

/// The task that fetches the texts and hands the pushes over.
pub struct DeferredPushes {
    waiting: mpsc::Receiver<DeferredPush>,
}

impl DeferredPushes {
    pub(super) fn new() -> (mpsc::Sender<DeferredPush>, Self) {
        let (sender, waiting) = mpsc::channel(WAITING_MAX);
        (sender, Self { waiting })
    }

    pub async fn run(mut self, routes: Arc<Routes>, inbox: Arc<RouterInbox>) {
        let mut pushes = Vec::new();
        while self.waiting.recv_many(&mut pushes, AT_ONCE).await > 0 {
            let missing = pushes.iter().flat_map(|push| &push.missing).copied();
            let mut missing: Vec<UserId> = missing.filter(|user| !user.has_confirmed_text()).collect();
            missing.sort_unstable();
            missing.dedup();
            let all_answered = routes.fetch_texts(&missing, None).await.is_ok();
            for mut push in pushes.drain(..) {
                if let PushItem::Blocked { user, .. } = &mut push.item
                    && let Some(blocker) = push.sessions.first().and_then(|it| it.signed_in())
                    && routes.alias_erased(blocker.user, std::slice::from_mut(user), None).await.is_err()
                {
                    inbox.give_up(push);
                    continue;
                }
                // If the owners answered and a user id's text is still missing, waiting will not help: send the id's
                // stand-in.
                if all_answered || push.missing.iter().all(|user| user.has_confirmed_text()) {
                    inbox.resume(push);
                } else {
                    inbox.give_up(push);
                }
            }
        }
    }
}
