//! Starts and ends a session's presence subscriptions, at the owner of each watched user's mailbox.
//!
//! Invariant: a session's presence commands run one at a time (see [`core`](super::core)). So a late unsubscribe cannot
//! undo a newer subscribe, and a failed command cannot roll back another's work.

use tertulia_cluster_client::{Attachment, HoldReason, Key, Routes, Unanswered, UsersOfOwner};
use tertulia_shard_map::{SessionId, UserId};
use tertulia_wire::{
    Trace,
    client::{Push, encode_push},
    cluster::{CallReply, Presence, Refusal, UnwatchPresence, WatchPresence},
    limits::PRESENCE_USERS_MAX,
};
use tokio::time::Instant;

use super::{PushQueue, watches::TooManyWatched};
use crate::commands::{Failure, Outcome, presence_state};

/// Subscribes the session to those of these users whose owners have room. If an owner fails, it subscribes to none.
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
    let subscription = Subscription { routes, push_queue, deadline, trace };
    match subscription.make(users, deadline, &|change| push_queue.record_sent(change)).await {
        // The reply includes the changes that were pushed during the calls.
        Ok(()) => Outcome::Answered(CallReply::WatchPresence(push_queue.last_sent(users))),
        Err(unanswered) => {
            push_queue.unwatch(&new);
            end(routes, push_queue.id, &new, deadline, trace).await;
            Outcome::Failed(unanswered.into())
        }
    }
}

/// Renews the subscriptions to users whose owner has changed, with one attempt, and pushes any changes.
pub async fn renew(
    routes: &Routes,
    push_queue: &PushQueue,
    users: &[UserId],
    deadline: Instant,
) -> Result<(), Unanswered> {
    push_queue.ask_watches(users);
    let push = |presence: &Presence| {
        let mut envelope = Vec::new();
        encode_push(push_queue.format, &Push::Presence(presence_state(*presence)), &mut envelope);
        push_queue.push_presence(presence, envelope.into());
    };
    Subscription { routes, push_queue, deadline, trace: None }.make(users, Instant::now(), &push).await
}

/// Takes a state that is new to the client.
type OnChange<'a> = &'a (dyn Fn(&Presence) + Sync);

#[derive(Clone, Copy)]
struct Subscription<'a> {
    routes: &'a Routes,
    push_queue: &'a PushQueue,
    deadline: Instant,
    trace: Option<Trace>,
}

impl Subscription<'_> {
    /// Subscribes at the owners of these users. Waits for all of them, then returns the first failure, if any.
    async fn make(&self, users: &[UserId], retry_until: Instant, on_change: OnChange<'_>) -> Result<(), Unanswered> {
        let watcher = self.push_queue.signed_in().ok_or(Unanswered::Hold(HoldReason::NoMap))?.user;
        let attempt = |call| self.attempt(watcher, call, on_change);
        self.routes.with_owners(users, PRESENCE_USERS_MAX, retry_until, attempt).await.into_iter().collect()
    }

    async fn attempt(&self, watcher: UserId, call: UsersOfOwner, on_change: OnChange<'_>) -> Result<(), Unanswered> {
        let (Self { routes, push_queue, deadline, trace }, UsersOfOwner { slot, users }) = (*self, call);
        let target = |user: UserId| routes.target(Key::User(user)).map(|target| target.attachment);
        // Taken before the call, so that a slot that moves during it counts as misplaced.
        let placed: Result<Vec<(UserId, Attachment)>, _> =
            users.iter().map(|&user| Ok((user, target(user)?))).collect();
        let placed = placed.map_err(Unanswered::Hold)?;
        let watch = WatchPresence { slot, watcher, session: push_queue.id, users: users.clone() };
        let states = routes.ask_once(Key::Slot(slot), watch, deadline, trace).await?;
        push_queue.watched(&placed, &states).iter().for_each(on_change);
        // If a user's owner changed during the call, wake `reattach` to subscribe at the new one. It skips users whose
        // call is in flight, so it has missed this change.
        if placed.iter().any(|&(user, at)| target(user).is_ok_and(|now| now != at)) {
            routes.changed();
        }
        let unsubscribed = push_queue.not_watched(&users);
        if !unsubscribed.is_empty() {
            end(routes, push_queue.id, &unsubscribed, deadline, trace).await;
        }
        self.drop_omitted(users, &states, on_change);
        Ok(())
    }

    /// Ends the subscriptions for which the owner had no room. No update will come, so nobody may stay online.
    fn drop_omitted(&self, mut users: Vec<UserId>, states: &[Presence], on_change: OnChange<'_>) {
        users.retain(|user| states.iter().all(|it| it.user != *user));
        for last in self.push_queue.last_sent(&users).into_iter().filter(|it| it.online) {
            on_change(&Presence { online: false, ..last });
        }
        self.push_queue.unwatch(&users);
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
    Outcome::Answered(CallReply::UnwatchPresence)
}

/// Ends the subscriptions with one attempt. Later updates are dropped here, and an owner forgets the session when the
/// link closes.
pub async fn end(routes: &Routes, session: SessionId, users: &[UserId], deadline: Instant, trace: Option<Trace>) {
    let unwatch = |UsersOfOwner { slot, users }| {
        routes.ask_once(Key::Slot(slot), UnwatchPresence { slot, session, users }, deadline, trace)
    };
    routes.with_owners(users, PRESENCE_USERS_MAX, Instant::now(), unwatch).await;
}
