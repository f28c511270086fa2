//! Keeps every session attached to the current owner of its mailbox.
//!
//! It is level-triggered: after any change of the map or a connection, it compares where each session is attached with
//! where it should be, and re-attaches until they match. Pushes may be lost during an owner change, so a re-attached
//! session gets a `resync`. Presence subscriptions are handled in the same way, at each watched user's owner.
//!
//! Each node has its own rounds, one at a time, so a hanging node does not delay sessions of other owners.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use futures_util::{
    StreamExt,
    stream::{self, FuturesUnordered},
};
use tertulia_backoff::Backoff;
use tertulia_cluster_client::{Key, Routes, Unanswered};
use tertulia_shard_map::{NodeId, UserId};
use tertulia_wire::{
    client::ResyncReason,
    cluster::{Attach, Refusal, call::Request},
};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::{Detacher, EndedSession, ProfileFlags, PushQueue, Registry, presence};
use crate::{
    metrics::{REATTACHED, WATCHES_RENEWED},
    moderation::Restrictions,
};

/// The most concurrent attach calls in one round.
const ATTACHES_AT_ONCE: usize = 64;
const ATTACH_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay before a node's next round, if some sessions could not be attached.
const ROUND_BACKOFF: Backoff = Backoff::from_millis(50, 1_000);

/// Re-attaches sessions after each change of owner or connection, until shutdown.
pub async fn reattach(routes: Arc<Routes>, registry: Registry, detacher: Detacher, shutdown: CancellationToken) {
    let reattachment = Reattachment { routes, registry, detacher };
    let mut changes = reattachment.routes.changes();
    let mut rounds = FuturesUnordered::new();
    // The nodes whose round is running, each with the backoff to use if it fails.
    let mut under_way: BTreeMap<NodeId, Backoff> = BTreeMap::new();
    // Nodes whose last round failed.
    let mut backoffs: BTreeMap<NodeId, Backoff> = BTreeMap::new();
    loop {
        changes.mark_unchanged();
        for (node, misplaced) in reattachment.misplaced(&under_way.keys().copied().collect()) {
            let mut backoff = backoffs.remove(&node).unwrap_or(ROUND_BACKOFF);
            let wait = backoff.next_delay();
            under_way.insert(node, backoff);
            rounds.push(reattachment.round(node, misplaced, wait));
        }
        tokio::select! {
            Some((node, end)) = rounds.next() => {
                let backoff = under_way.remove(&node);
                if let (RoundEnd::Failed, Some(backoff)) = (end, backoff) {
                    backoffs.insert(node, backoff);
                }
            }
            _ = changes.changed() => {}
            () = shutdown.cancelled() => return,
        }
    }
}

/// The sessions and presence subscriptions that must move to one node.
#[derive(Default)]
struct Misplaced {
    /// Sessions whose mailbox the node owns.
    sessions: Vec<(Arc<PushQueue>, UserId)>,
    /// Sessions that watch users whose mailbox the node owns.
    watchers: Vec<Arc<PushQueue>>,
}

enum RoundEnd {
    Done,
    /// At least one session must be retried.
    Failed,
}

struct RetryLater;

struct Reattachment {
    routes: Arc<Routes>,
    registry: Registry,
    detacher: Detacher,
}

impl Reattachment {
    /// Finds the sessions and subscriptions whose owner or connection has changed, grouped by the new owner.
    /// Unreachable nodes are skipped until the next change.
    fn misplaced(&self, except: &BTreeSet<NodeId>) -> BTreeMap<NodeId, Misplaced> {
        let mut misplaced: BTreeMap<NodeId, Misplaced> = BTreeMap::new();
        self.registry.for_each(|push_queue| {
            // A session without an attachment is skipped: its first attach is still in flight.
            if let Some(signed_in) = push_queue.signed_in()
                && let Some(attached) = signed_in.attached
                && let Ok(target) = self.routes.target(Key::User(signed_in.user))
                && (target.attachment != attached || !signed_in.is_listed)
            {
                let node = misplaced.entry(target.attachment.node).or_default();
                node.sessions.push((push_queue.clone(), signed_in.user));
            }
            if push_queue.watches_anybody() {
                let target = |user| self.routes.target(Key::User(user)).ok().map(|target| target.attachment);
                let users = push_queue.misplaced_watches(target);
                let nodes: BTreeSet<NodeId> = users.into_iter().filter_map(target).map(|it| it.node).collect();
                for node in nodes {
                    misplaced.entry(node).or_default().watchers.push(push_queue.clone());
                }
            }
        });
        misplaced.retain(|node, _| !except.contains(node));
        misplaced
    }

    /// Tries once to attach each session and subscription to the node. After a failure, waits until the retry is due.
    async fn round(&self, node: NodeId, misplaced: Misplaced, wait: Duration) -> (NodeId, RoundEnd) {
        let mut changes = self.routes.changes();
        let (sessions, mut failed) = (misplaced.sessions.len(), 0_usize);
        let mut attached = stream::iter(misplaced.sessions)
            .map(|(push_queue, user)| async move { self.attach(&push_queue, user).await })
            .buffer_unordered(ATTACHES_AT_ONCE);
        while let Some(outcome) = attached.next().await {
            failed += usize::from(outcome.is_err());
        }
        if failed < sessions {
            tracing::info!(%node, sessions = sessions - failed, failed, "reattached sessions");
        }
        failed += self.renew(node, misplaced.watchers).await;
        if failed == 0 {
            return (node, RoundEnd::Done);
        }
        tokio::select! {
            () = sleep(wait) => {}
            _ = changes.changed() => {}
        }
        (node, RoundEnd::Failed)
    }

    /// Moves these sessions' presence subscriptions to the node. Returns how many sessions must be retried.
    async fn renew(&self, node: NodeId, watchers: Vec<Arc<PushQueue>>) -> usize {
        let target = |user| {
            let target = self.routes.target(Key::User(user)).ok()?.attachment;
            (target.node == node).then_some(target)
        };
        let renewals = stream::iter(watchers).map(|push_queue| async move {
            let users = push_queue.misplaced_watches(target);
            if users.is_empty() {
                return false;
            }
            let deadline = Instant::now() + ATTACH_TIMEOUT;
            let renewed = presence::renew(&self.routes, &push_queue, &users, deadline).await;
            metrics::counter!(WATCHES_RENEWED).increment(if renewed.is_ok() { users.len() as u64 } else { 0 });
            renewed.is_err()
        });
        renewals.buffer_unordered(ATTACHES_AT_ONCE).filter(|failed| std::future::ready(*failed)).count().await
    }

    async fn attach(&self, push_queue: &PushQueue, user: UserId) -> Result<(), RetryLater> {
        let before = push_queue.signed_in().and_then(|it| it.attached);
        let attach = Attach { user, session: push_queue.id, name: None, details: push_queue.details() };
        let deadline = Instant::now() + ATTACH_TIMEOUT;
        push_queue.ask_flags();
        let (verdict, attachment) = self.routes.attempt(Key::User(user), attach.into_call(), deadline, None).await;
        match (verdict.answer_to::<Attach>(), attachment) {
            (Ok(attached), Some(attachment)) => {
                push_queue.answer_flags(push_queue.flags_of(&attached.profile));
                push_queue.set_attached(attachment);
                if before != Some(attachment) {
                    metrics::counter!(REATTACHED).increment(1);
                    push_queue.resync(ResyncReason::OwnerChanged);
                }
                self.detach_if_ended(push_queue);
                Ok(())
            }
            // The user was disabled, and this flag closes the session.
            (Err(Unanswered::Refused(Refusal::NotAllowed(_))), Some(attachment)) => {
                push_queue.set_flags(ProfileFlags {
                    shares_presence: false,
                    disabled: true,
                    signed_out: false,
                    restrictions: Restrictions::NONE,
                });
                push_queue.set_attached(attachment);
                Ok(())
            }
            _ => Err(RetryLater),
        }
    }

    fn detach_if_ended(&self, push_queue: &PushQueue) {
        // The session may have ended during the call, in which case its detach went to the old owner.
        if self.registry.get(push_queue.id).is_none()
            && let Some(signed_in) = push_queue.signed_in()
        {
            let watched = push_queue.take_watches();
            self.detacher.ended(EndedSession { user: signed_in.user, session: push_queue.id, watched });
        }
    }
}
