//! `session:renew`: replaces the token of an open session.
//!
//! A later token of the same sign-in only moves the expiry, because the owner of the user's mailbox pushes every
//! sign-out and ban that concerns it. Any other token goes to that owner, which checks it and lists the session under it.

use std::time::{Duration, Instant};

use tertulia_wire::{
    client::{CloseCode, CommandId, ErrorCode, ErrorReply, Renewed, Reply},
    cluster::{CallReply, ProfileRecord, Refusal},
};

use super::{Core, DISABLED, Effect, Job, Now, OVERLOADED_RETRY_AFTER_MS, Phase, Ticket, hello::another_user};
use crate::{
    auth::Identity,
    commands::{Failure, Outcome, error_of, internal},
    moderation::Restrictions,
};

const RENEW: &str = "session:renew";
/// The most renewals in one [`WINDOW`]. Each costs a signature check.
const RENEWALS_MAX: u32 = 10;
const WINDOW: Duration = Duration::from_secs(10);

/// A session's recent renewals.
pub(super) struct Renewals {
    window_end: Instant,
    count: u32,
    pending: Option<Box<PendingRenewal>>,
}

struct PendingRenewal {
    ticket: Ticket,
    id: Option<CommandId>,
    next: Identity,
}

impl Renewals {
    pub(super) const fn new(now: Instant) -> Self {
        Self { window_end: now, count: 0, pending: None }
    }

    pub(super) fn waits_for(&self, ticket: Ticket) -> bool {
        self.pending.as_ref().is_some_and(|it| it.ticket == ticket)
    }

    pub(super) fn admit(&mut self, now: Instant) -> Result<(), ErrorReply> {
        let limited = |message: &str, wait_ms: u64| {
            Err(ErrorReply::new(ErrorCode::RateLimited, message).with_retry_after_ms(wait_ms))
        };
        if self.pending.is_some() {
            return limited("another renewal is in flight; wait for its reply", OVERLOADED_RETRY_AFTER_MS);
        }
        if self.window_end <= now {
            (self.window_end, self.count) = (now + WINDOW, 0);
        }
        if self.count == RENEWALS_MAX {
            let message = format!("too many renewals (limit {RENEWALS_MAX} in {WINDOW:?})");
            return limited(&message, (self.window_end - now).as_millis() as u64);
        }
        self.count += 1;
        Ok(())
    }
}

impl Core {
    pub(super) fn renew(&mut self, id: Option<CommandId>, token: &str, now: Now, effects: &mut Vec<Effect>) {
        let ticket = self.ticket();
        let Phase::Active { identity, renewals, .. } = &mut self.phase else { return };
        let renewals = renewals.get_or_insert_with(|| Box::new(Renewals::new(now.instant)));
        let verify = |()| {
            let mut next = self.shared.identify(token, now.unix_ms)?;
            next.follow(identity, self.shared.routes.level());
            Ok(next)
        };
        let result = match renewals.admit(now.instant).and_then(verify) {
            Ok(next) if next.user != identity.user => Err(another_user()),
            Ok(next) if next.team != identity.team => {
                Err(ErrorReply::new(ErrorCode::Unauthorized, "the token's team is not the session's"))
            }
            Ok(next) if continues(identity, &next) => Ok(next),
            Ok(next) => {
                let job = Job::Renew { user: next.user, name: next.name.clone(), sign_in: Box::new(next.sign_in) };
                renewals.pending = Some(Box::new(PendingRenewal { ticket, id, next }));
                let deadline = now.instant + self.shared.policy.hold;
                return effects.push(Effect::Start { ticket, job, deadline, trace: self.trace });
            }
            Err(error) => Err(error),
        };
        self.end_renewal(id, result, now, effects);
    }

    /// Handles the owner's answer.
    pub(super) fn renewed(&mut self, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        let Phase::Active { identity, renewals: Some(renewals), .. } = &mut self.phase else { return };
        let Some(PendingRenewal { id, next, .. }) = renewals.pending.take().map(|it| *it) else { return };
        let error = match outcome {
            // A sign-out of the old token counts too: its push may still be on its way.
            Outcome::Answered(CallReply::Attach(attached)) => {
                refusal(&attached.profile, identity, now).or_else(|| refusal(&attached.profile, &next, now))
            }
            Outcome::Answered(_) => Some(internal()),
            Outcome::Failed(Failure::Refused(Refusal::NotAllowed(_))) => {
                Some(ErrorReply::new(ErrorCode::Forbidden, DISABLED))
            }
            Outcome::Failed(failure) => Some(error_of(failure)),
        };
        self.end_renewal(id, error.map_or(Ok(next), Err), now, effects);
    }

    fn end_renewal(
        &mut self,
        id: Option<CommandId>,
        result: Result<Identity, ErrorReply>,
        now: Now,
        effects: &mut Vec<Effect>,
    ) {
        let Phase::Active { identity, .. } = &mut self.phase else { return };
        match result {
            Ok(next) => {
                let renewed = Renewed { token_expires_in_ms: next.expires_in_ms(now.unix_ms) };
                **identity = next;
                self.answer(id, RENEW, Reply::Renewed(renewed), effects);
            }
            Err(error) if error.retryable => self.answer(id, RENEW, Reply::Error(error), effects),
            Err(error) => {
                self.answer(id, RENEW, Reply::Error(error.clone()), effects);
                // Clients read why a session ends from an error without an id.
                self.send_error(None, error, effects);
                self.close(CloseCode::Unauthorized, effects);
            }
        }
    }
}

/// Whether `next` can replace `current` without a call to the mailbox's owner: it has the same sign-in and name, and
/// any sign-out that covers `next` also covers `current`.
fn continues(current: &Identity, next: &Identity) -> bool {
    next.sign_in.id == current.sign_in.id
        && next.sign_in.began_at_ms >= current.sign_in.began_at_ms
        && next.name == current.name
}

fn refusal(profile: &ProfileRecord, identity: &Identity, now: Now) -> Option<ErrorReply> {
    if profile.disabled {
        Some(ErrorReply::new(ErrorCode::Forbidden, DISABLED))
    } else if profile.has_signed_out(&identity.sign_in) {
        Some(ErrorReply::signed_out())
    } else {
        Restrictions::of(profile, now.unix_ms).ban()
    }
}
