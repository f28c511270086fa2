//! Starts and ends a session's presence subscriptions, at the owner of each watched user's mailbox.
//!
//! Invariant: a session's presence commands run one at a time (see [`core`](super::core)). So a late unsubscribe cannot
//! undo a newer subscribe, and a failed command cannot roll back another's work.

use futures_util::{StreamExt, stream};
use tertulia_cluster_client::{Attachment, HoldReason, Key, Routes};
use tertulia_shard_map::{SessionId, UserId};
use tertulia_wire::{
    Trace,
    client::{Push, encode_push},
    cluster::{Answer, Presence, Refusal, UnwatchPresence, WatchPresence, call::Request},
    limits::PRESENCE_USERS_MAX,
};
use tokio::time::Instant;

use super::{PushQueue, watches::TooManyWatched};
use crate::commands::{Failure, Outcome, presence_state};

/// Owners that one command calls at the same time.
const CALLS_AT_ONCE: usize = 16;

/// Subscribes the session to all of these users, or to none.
pub async fn watch(
    routes: &Routes,
    push_queue: &PushQueue,
    users: &[UserId],
    deadline: Instant,
    trace: Option<Trace>,
) -> Outcome {
    let new = match push_queue.watch(users) {
        Ok(new) => new,
        Err(TooManyWatched) => {
            let limit = format!("a session can subscribe to at most {PRESENCE_USERS_MAX} users");
            return Outcome::Failed(Failure::Refused(Refusal::LimitReached(limit)));
        }
    };
    match subscribe(routes, push_queue, users, RetryMode::Hold, deadline, trace, |changes| {
        push_queue.record_sent(changes)
    })
    .await
    {
        // The reply includes the changes that were pushed during the calls.
        Ok(()) => Outcome::Answered(Answer::WatchPresence(push_queue.last_sent(users))),
        Err(failure) => {
            push_queue.unwatch(&new);
            end(routes, push_queue.id, &new, deadline, trace).await;
            failure
        }
    }
}

#[derive(Clone, Copy)]
enum RetryMode {
    /// Retry until the deadline.
    Hold,
    /// Make one attempt. The caller retries later.
    Once,
}

/// Subscribes at the owners of these users, and calls `record_sent` with each state that is new to the client. Waits
/// for all owners, then returns the first failure, if any.
async fn subscribe(
    routes: &Routes,
    push_queue: &PushQueue,
    users: &[UserId],
    retry_mode: RetryMode,
    deadline: Instant,
    trace: Option<Trace>,
    mut record_sent: impl FnMut(&Presence),
) -> Result<(), Outcome> {
    let (Some(signed_in), Some(by_slot)) = (push_queue.signed_in(), routes.users_by_slot(users)) else {
        return Err(Outcome::Failed(Failure::Hold(HoldReason::NoMap)));
    };
    let (watcher, session) = (signed_in.user, push_queue.id);
    let mut answers = stream::iter(by_slot)
        .map(|(slot, users)| async move {
            let key = Key::Slot(slot);
            let call = WatchPresence { slot, watcher, session, users: users.clone() }.into_call();
            let answer = match retry_mode {
                RetryMode::Hold => routes.hold(key, &call, deadline, trace).await,
                RetryMode::Once => routes.attempt(key, call, deadline, trace).await,
            };
            (users, answer)
        })
        .buffer_unordered(CALLS_AT_ONCE);
    let mut result = Ok(());
    while let Some((users, (verdict, at))) = answers.next().await {
        match (verdict.answer_to::<WatchPresence>(), at) {
            (Ok(states), Some(at)) => {
                push_queue.watched(&users, &states, at).iter().for_each(&mut record_sent);
                settle(routes, push_queue, &users, at, deadline, trace).await;
            }
            (other, _) => result = result.and(Err(other.map(Answer::WatchPresence).into())),
        }
    }
    result
}

/// Renews the subscriptions to users whose owner has changed, and pushes any changes.
pub async fn renew(
    routes: &Routes,
    push_queue: &PushQueue,
    users: &[UserId],
    deadline: Instant,
) -> Result<(), Outcome> {
    push_queue.ask_watches(users);
    let push = |presence: &Presence| {
        let mut envelope = Vec::new();
        encode_push(push_queue.format, &Push::Presence(presence_state(*presence)), &mut envelope);
        push_queue.push_presence(presence, envelope.into());
    };
    subscribe(routes, push_queue, users, RetryMode::Once, deadline, None, push).await
}

/// Handles what changed during a subscribe call: the slot may have moved, or the session may have unsubscribed.
async fn settle(
    routes: &Routes,
    push_queue: &PushQueue,
    users: &[UserId],
    at: Attachment,
    deadline: Instant,
    trace: Option<Trace>,
) {
    // The users share one slot. If it moved during the call, `reattach` has missed that and must run again.
    let key = users.first().map(|user| Key::User(*user));
    if key.is_some_and(|key| routes.target(key).is_ok_and(|target| target.attachment != at)) {
        routes.changed();
    }
    let gone = push_queue.not_watched(users);
    if !gone.is_empty() {
        end(routes, push_queue.id, &gone, deadline, trace).await;
    }
}

/// Unsubscribes the session from these users, even if an owner cannot be reached.
pub async fn unwatch(
    routes: &Routes,
    push_queue: &PushQueue,
    users: &[UserId],
    deadline: Instant,
    trace: Option<Trace>,
) -> Outcome {
    push_queue.unwatch(users);
    end(routes, push_queue.id, users, deadline, trace).await;
    Outcome::Answered(Answer::UnwatchPresence)
}

/// Ends the subscriptions with one attempt. Later updates are dropped here, and an owner forgets the session when the
/// link closes.
pub async fn end(routes: &Routes, session: SessionId, users: &[UserId], deadline: Instant, trace: Option<Trace>) {
    let Some(by_slot) = routes.users_by_slot(users) else { return };
    let calls = stream::iter(by_slot)
        .map(|(slot, users)| async move {
            let call = UnwatchPresence { slot, session, users }.into_call();
            routes.attempt(Key::Slot(slot), call, deadline, trace).await;
        })
        .buffer_unordered(CALLS_AT_ONCE);
    calls.collect::<()>().await;
}
