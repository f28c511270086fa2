//! The rest of the router's handle to a session: a bounded push queue and a few control signals.
//!
//! Writers never wait. A push that does not fit is dropped, and the session gets a `resync` once there is room. Pushes
//! stay in order, and the `resync` follows every push queued before the drop. Ephemeral pushes are dropped much
//! earlier, without a `resync`.

use std::{
    collections::VecDeque,
    num::NonZeroI64,
    sync::atomic::{AtomicU32, Ordering},
    task::Waker,
};

use bytes::Bytes;
use futures_util::task::AtomicWaker;
use parking_lot::Mutex;
use tertulia_cluster_client::Attachment;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{SessionId, UserId};
use tertulia_wire::{
    SignIn,
    client::{Format, ResyncReason, SetReceipts},
    cluster::{Presence, ProfileRecord, SessionDetails},
};

use super::{
    core::ProfileFlags,
    delay::{DELAYED_BYTES_MAX, Urgency},
    drain::LeaveSchedule,
    watches::{TooManyWatched, Watches},
};
use crate::moderation::Restrictions;

/// The bytes charged for each queued push on top of its size, so that many small pushes are bounded too.
const PUSH_OVERHEAD_BYTES: usize = 64;
/// Typing and presence are dropped once more than 1/`EPHEMERAL_SHARE` of the queue is used.
const EPHEMERAL_SHARE: usize = 4;

/// One session, as the registry holds it.
pub struct PushQueue {
    pub id: SessionId,
    pub format: Format,
    queue_bytes_max: usize,
    /// The number of this session's pushes that are [deferred](super::deferred_pushes).
    behind: AtomicU32,
    waker: AtomicWaker,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    pushes: VecDeque<Queued>,
    queued_bytes: usize,
    /// The urgency of the most urgent queued push.
    urgency: Urgency,
    /// Pushes up to this urgency do not wake the session's task: its timer will.
    sleeps_through: Option<Urgency>,
    /// The client wants only its own user's receipts.
    omits_receipts: bool,
    resync: Option<ResyncReason>,
    /// The drain schedule, until the session's task takes it.
    leave: Option<Box<LeaveSchedule>>,
    /// Whether `leave` was ever set.
    is_leaving: bool,
    flags: Option<Box<ProfileFlags>>,
    user: Option<SignedIn>,
    /// The client's details from its `hello`, which are sent with every attach.
    details: Option<Box<Details>>,
    /// Presence subscriptions. Boxed, because few sessions have any.
    watches: Option<Box<Watches>>,
    /// Whether flags were pushed since the last attach began. The flags in its answer are then stale.
    flags_pushed: bool,
}

impl State {
    fn lets_wait(&self, urgency: Urgency) -> bool {
        Some(urgency) <= self.sleeps_through && self.queued_bytes < DELAYED_BYTES_MAX
    }
}

struct Details {
    current: SessionDetails,
    /// The new token's sign-in, while the owner checks a renewal.
    next: Option<Box<SignIn>>,
}

/// A session whose user is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SignedIn {
    pub user: UserId,
    /// The session's attachment to its mailbox's owner; `None` until the first attach is answered.
    pub attached: Option<Attachment>,
    /// Whether the owner is known to have the session's current details.
    pub is_listed: bool,
}

/// An envelope on its way to the client.
#[derive(Debug, Default)]
pub struct Queued {
    pub envelope: Bytes,
    /// For an event, the Unix time from which its delivery latency counts.
    pub since_ms: Option<NonZeroI64>,
}

impl From<Bytes> for Queued {
    fn from(envelope: Bytes) -> Self {
        Self { envelope, since_ms: None }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pushed {
    Queued,
    Dropped,
}

/// The control signals that [`PushQueue::take`] returns to the session's task.
#[derive(Default)]
pub struct Taken {
    pub urgency: Urgency,
    pub resync: Option<ResyncReason>,
    pub leave: Option<Box<LeaveSchedule>>,
    pub flags: Option<ProfileFlags>,
}

impl PushQueue {
    pub fn new(id: SessionId, format: Format, queue_bytes_max: usize) -> Self {
        Self {
            id,
            format,
            queue_bytes_max,
            behind: AtomicU32::new(0),
            waker: AtomicWaker::new(),
            state: Mutex::default(),
        }
    }

    pub fn push(&self, push: impl Into<Queued>) -> Pushed {
        self.push_with(push, Urgency::Now)
    }

    /// A receipt may [wait for the next write](super::delay). A push for a crowd waits for [`wake`](Self::wake).
    pub fn push_with(&self, push: impl Into<Queued>, urgency: Urgency) -> Pushed {
        let push = push.into();
        let cost = push.envelope.len() + PUSH_OVERHEAD_BYTES;
        let outcome = {
            let mut state = self.state.lock();
            // After a drop, queue nothing until the `resync` is sent: the client has a gap to fill anyway.
            if state.resync == Some(ResyncReason::Overflow) || state.queued_bytes + cost > self.queue_bytes_max {
                state.resync = Some(ResyncReason::Overflow);
                Pushed::Dropped
            } else {
                state.queued_bytes += cost;
                state.urgency = state.urgency.max(urgency);
                state.pushes.push_back(push);
                let may_wait = match urgency {
                    Urgency::Presence | Urgency::Receipt => state.lets_wait(urgency),
                    Urgency::Crowd => state.queued_bytes < self.queue_bytes_max / 2,
                    Urgency::Now => false,
                };
                if may_wait {
                    return Pushed::Queued;
                }
                Pushed::Queued
            }
        };
        self.waker.wake();
        outcome
    }

    /// Whether the client keeps up. If not, rooms send it nothing, so that they do not displace the user's own pushes.
    pub fn takes_rooms(&self) -> bool {
        self.state.lock().queued_bytes <= self.queue_bytes_max / EPHEMERAL_SHARE
    }

    /// Queues a room's push whatever its size, to wait for [`wake`](Self::wake). Ask [`takes_rooms`](Self::takes_rooms) first.
    pub fn push_of_room(&self, envelope: Bytes) {
        let mut state = self.state.lock();
        state.queued_bytes += envelope.len() + PUSH_OVERHEAD_BYTES;
        state.urgency = state.urgency.max(Urgency::Crowd);
        state.pushes.push_back(envelope.into());
    }

    /// Wakes the session's task, unless it has taken its pushes already. Returns the queued bytes.
    pub fn wake(&self) -> usize {
        let bytes = self.state.lock().queued_bytes;
        if bytes > 0 {
            self.waker.wake();
        }
        bytes
    }

    pub fn set_receipts(&self, setting: &SetReceipts) {
        self.state.lock().omits_receipts = !setting.enabled;
    }

    pub fn wants_receipts_of(&self, user: UserId) -> bool {
        let state = self.state.lock();
        !state.omits_receipts || state.user.is_some_and(|it| it.user == user)
    }

    /// Whether an earlier push has yet to be queued, so that a new one must wait behind it.
    pub fn is_behind(&self) -> bool {
        self.behind.load(Ordering::Acquire) > 0
    }

    pub fn fall_behind(&self) {
        self.behind.fetch_add(1, Ordering::AcqRel);
    }

    /// Call once for each [`fall_behind`](Self::fall_behind), after its push is queued or dropped.
    pub fn catch_up(&self) {
        self.behind.fetch_sub(1, Ordering::AcqRel);
    }

    /// Queues a push such as typing, which is dropped without a `resync` if the client is behind.
    pub fn push_ephemeral(&self, envelope: Bytes) -> Pushed {
        let mut state = self.state.lock();
        let outcome = self.queue_ephemeral(&mut state, envelope, Urgency::Now);
        drop(state);
        self.wake_after(outcome)
    }

    /// Queues a presence push as ephemeral, and records the state as sent if it fits.
    pub fn push_presence(&self, presence: &Presence, envelope: Bytes) -> Pushed {
        // A user who hides their presence, as by a block, appears offline without a time. That must not wait.
        let urgency = if presence.online || presence.last_seen_ms.is_some() { Urgency::Presence } else { Urgency::Now };
        let mut state = self.state.lock();
        let outcome = self.queue_ephemeral(&mut state, envelope, urgency);
        if let (Pushed::Queued, Some(watches)) = (outcome, &mut state.watches) {
            watches.record_sent(presence);
        }
        if state.lets_wait(urgency) {
            return outcome;
        }
        drop(state);
        self.wake_after(outcome)
    }

    fn queue_ephemeral(&self, state: &mut State, envelope: Bytes, urgency: Urgency) -> Pushed {
        let cost = envelope.len() + PUSH_OVERHEAD_BYTES;
        if state.resync.is_some() || state.queued_bytes + cost > self.queue_bytes_max / EPHEMERAL_SHARE {
            return Pushed::Dropped;
        }
        state.queued_bytes += cost;
        state.urgency = state.urgency.max(urgency);
        state.pushes.push_back(envelope.into());
        Pushed::Queued
    }

    fn wake_after(&self, outcome: Pushed) -> Pushed {
        if outcome == Pushed::Queued {
            self.waker.wake();
        }
        outcome
    }

    /// Adds all of these users to the watched ones, or none. Returns those that were not watched before.
    pub fn watch(&self, users: &[UserId]) -> Result<Vec<UserId>, TooManyWatched> {
        self.state.lock().watches.get_or_insert_default().add(users)
    }

    pub fn unwatch(&self, users: &[UserId]) {
        let mut state = self.state.lock();
        if let Some(watches) = &mut state.watches {
            watches.remove(users);
            if watches.is_empty() {
                state.watches = None;
            }
        }
    }

    /// Records an owner's answer to a subscription. Returns the states that are new to the client.
    pub fn watched(&self, users: &[(UserId, Attachment)], states: &[Presence]) -> Vec<Presence> {
        self.state.lock().watches.as_mut().map_or_else(Vec::new, |it| it.answered(users, states))
    }

    /// Whether the session watches the user, and its client does not know this yet.
    pub fn is_change(&self, presence: &Presence) -> bool {
        self.state.lock().watches.as_ref().is_some_and(|it| it.is_change(presence))
    }

    /// Records presence that the caller is sending to the client.
    pub fn record_sent(&self, presence: &Presence) {
        if let Some(watches) = &mut self.state.lock().watches {
            watches.record_sent(presence);
        }
    }

    /// The presence last sent to the client for these users.
    pub fn last_sent(&self, users: &[UserId]) -> Vec<Presence> {
        self.state.lock().watches.as_ref().map_or_else(Vec::new, |it| it.last_sent(users))
    }

    /// Those of the users that the session does not watch.
    pub fn not_watched(&self, users: &[UserId]) -> Vec<UserId> {
        let state = self.state.lock();
        users.iter().copied().filter(|user| !state.watches.as_ref().is_some_and(|it| it.has(*user))).collect()
    }

    pub fn watches_anybody(&self) -> bool {
        self.state.lock().watches.is_some()
    }

    /// The users whose subscription is not at the owner that `target` returns; see [`Watches::misplaced`].
    pub fn misplaced_watches(&self, target: impl Fn(UserId) -> Option<Attachment>) -> Vec<UserId> {
        self.state.lock().watches.as_ref().map_or_else(Vec::new, |it| it.misplaced(target))
    }

    /// Call before subscribing to these users, so that a push during the call takes precedence over its answer.
    pub fn ask_watches(&self, users: &[UserId]) {
        if let Some(watches) = &mut self.state.lock().watches {
            watches.asked(users);
        }
    }

    /// Removes and returns all watched users.
    pub fn take_watches(&self) -> Vec<UserId> {
        self.state.lock().watches.take().map_or_else(Vec::new, |it| it.users().collect())
    }

    /// What the user's profile means for this session.
    pub fn flags_of(&self, profile: &ProfileRecord) -> ProfileFlags {
        let signed_out = self.state.lock().details.as_ref().is_some_and(|it| {
            profile.has_signed_out(&it.current.sign_in)
                || it.next.as_deref().is_some_and(|it| profile.has_signed_out(it))
        });
        let restrictions = Restrictions::of(profile, unix_ms());
        ProfileFlags { shares_presence: profile.shares_presence, disabled: profile.disabled, signed_out, restrictions }
    }

    /// The profile of the session's user changed elsewhere.
    pub fn set_flags(&self, flags: ProfileFlags) {
        {
            let mut state = self.state.lock();
            // A late update from a former owner must not undo a sign-out.
            if !state.flags.as_ref().is_some_and(|it| it.signed_out) {
                state.flags = Some(Box::new(flags));
            }
            state.flags_pushed = true;
        }
        self.waker.wake();
    }

    /// Call before an attach, so that flags pushed during the call take precedence over its answer.
    pub fn ask_flags(&self) {
        self.state.lock().flags_pushed = false;
    }

    /// Stores the flags from the owner's answer, unless it has pushed newer ones since.
    pub fn answer_flags(&self, flags: ProfileFlags) {
        if flags.signed_out || !self.state.lock().flags_pushed {
            self.set_flags(flags);
        }
    }

    /// Queues a `resync` for the client.
    pub fn resync(&self, reason: ResyncReason) {
        self.state.lock().resync.get_or_insert(reason);
        self.waker.wake();
    }

    /// Notifies the client that the router is stopping, and schedules the close. Only the first call counts.
    pub fn go_away(&self, leave: LeaveSchedule) {
        {
            let mut state = self.state.lock();
            if !std::mem::replace(&mut state.is_leaving, true) {
                state.leave = Some(Box::new(leave));
            }
        }
        self.waker.wake();
    }

    /// Whether [`go_away`](Self::go_away) was called.
    pub fn is_leaving(&self) -> bool {
        self.state.lock().is_leaving
    }

    pub fn signed_in(&self) -> Option<SignedIn> {
        self.state.lock().user
    }

    pub fn sign_in(&self, user: UserId) {
        self.state.lock().user = Some(SignedIn { user, attached: None, is_listed: false });
    }

    pub fn describe(&self, current: SessionDetails) {
        self.state.lock().details = Some(Box::new(Details { current, next: None }));
    }

    /// Starts a token renewal. Attaches use the new sign-in from now on, and signing it out also ends the session.
    pub fn begin_renewal(&self, sign_in: Box<SignIn>) {
        if let Some(details) = &mut self.state.lock().details {
            details.next = Some(sign_in);
        }
    }

    /// Ends a token renewal. If it was not accepted, the owner may have the old or the new sign-in, so the session must
    /// attach again.
    pub fn end_renewal(&self, accepted: Option<SignIn>) {
        if let State { details: Some(details), user: Some(user), .. } = &mut *self.state.lock() {
            details.next = None;
            details.current.sign_in = accepted.unwrap_or(details.current.sign_in);
            user.is_listed &= accepted.is_some();
        }
    }

    /// The details for an attach.
    pub fn details(&self) -> Option<Box<SessionDetails>> {
        let state = self.state.lock();
        let Details { current, next } = state.details.as_deref()?;
        Some(Box::new(SessionDetails { sign_in: *next.as_deref().unwrap_or(&current.sign_in), ..current.clone() }))
    }

    /// Records an answered attach, with which the owner also got the session's details.
    pub fn set_attached(&self, attachment: Attachment) {
        if let Some(user) = &mut self.state.lock().user {
            user.attached = Some(attachment);
            user.is_listed = true;
        }
    }

    /// Wakes `waker` at the next change.
    pub fn register(&self, waker: &Waker) {
        self.waker.register(waker);
    }

    /// Stops pushes up to this urgency from waking the session's task until the next [`take`](Self::take), because its delay timer will.
    pub fn sleep_through(&self, urgency: Urgency) {
        self.state.lock().sleeps_through = Some(urgency);
    }

    /// Moves up to `bytes_max` of pushes into `into`, and at least one unless `bytes_max` is 0. A `resync` is returned
    /// only after all earlier pushes, and if there is room. Other signals are always returned.
    pub fn take(&self, bytes_max: usize, into: &mut VecDeque<Queued>) -> Taken {
        let mut state = self.state.lock();
        let mut taken_bytes = 0;
        while taken_bytes < bytes_max {
            let Some(push) = state.pushes.pop_front() else { break };
            state.queued_bytes -= push.envelope.len() + PUSH_OVERHEAD_BYTES;
            taken_bytes += push.envelope.len();
            into.push_back(push);
        }
        let urgency = if state.pushes.is_empty() { std::mem::take(&mut state.urgency) } else { state.urgency };
        state.sleeps_through = None;
        let resync = if bytes_max > 0 && state.pushes.is_empty() {
            // A burst must not hold its memory for as long as the session lives.
            state.pushes.shrink_to(IDLE_CAPACITY);
            state.resync.take()
        } else {
            None
        };
        Taken { urgency, resync, leave: state.leave.take(), flags: state.flags.take().map(|it| *it) }
    }
}

/// The queue capacity that an idle session keeps.
const IDLE_CAPACITY: usize = 8;

#[cfg(test)]
mod tests;
