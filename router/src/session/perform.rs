//! Runs one job of a session: finds the owner, calls it and returns the outcome.

use std::sync::Arc;

use tertulia_cluster_client::{AttemptOutcome, Key, Routes};
use tertulia_runtime::telemetry::traces::{Step, Traces};
use tertulia_shard_map::{SessionId, UserId};
use tertulia_wire::{
    Trace,
    cluster::{Attach, Call, CallKind, CallReply},
};
use tokio::time::Instant;

use super::{Job, PushQueue, Ticket, presence};
use crate::{
    commands::{Failure, Outcome, Routed, Steps, Work, carry_out},
    limits::SessionLimiter,
};

/// Starts a job's span. Returns the span, to be passed to [`perform`], and the trace for the job's retries.
pub fn begin(traces: &Traces, trace: Trace, session: SessionId, job: &Job) -> (Step, Trace) {
    let is_again = matches!(job, Job::Attempt { attempt: 1.., .. });
    let mut step = if is_again { traces.begin_again(name(job), trace) } else { traces.begin(name(job), trace) };
    step.note("session", session);
    tracing::debug!(trace_id = step.id(), %session, command = name(job), "command received");
    let decided = step.decided(trace);
    (step, decided)
}

/// Runs a job. A [`Job::Attempt`] is tried once, because the session orders and retries those. Other jobs are retried
/// here until `deadline`.
///
/// In the common case, a first attempt, the call reaches the owner's stream during the first poll.
pub async fn perform(
    routes: Arc<Routes>,
    limiter: SessionLimiter,
    push_queue: Arc<PushQueue>,
    ticket: Ticket,
    job: Job,
    deadline: Instant,
    step: Step,
) -> (Ticket, Outcome) {
    let trace = step.trace();
    let outcome = match job {
        Job::Attempt { routed: Routed { key, call }, attempt } => {
            // Rare paths are boxed, because every message pays for the size of this future.
            if attempt > 0 {
                Box::pin(routes.wait_to_retry(key, attempt, deadline)).await;
            }
            // Only the first attempt counts against the rate limit.
            let limit_key = limiter.limits().limit_key(&call).filter(|_| attempt == 0);
            match limit_key {
                Some(limit_key) => {
                    let attempt = async { routes.attempt(key, call, deadline, trace).await.0 };
                    let passed = Box::pin(limiter.pass(limit_key, attempt)).await;
                    passed.map_or_else(|limited| Outcome::Failed(Failure::Limited(limited)), Outcome::from)
                }
                None => routes.attempt(key, call, deadline, trace).await.0.into(),
            }
        }
        // Watermarks are as frequent as messages, so they are not boxed. They have no rate limit and need only one
        // call.
        Job::Hold(Work::Call(Routed { key, call: call @ Call::Mark(_) })) => {
            routes.retry(key, &call, deadline, trace).await.0.into()
        }
        other => Box::pin(held(routes, limiter, push_queue, other, deadline, trace)).await,
    };
    end(step, &outcome);
    (ticket, outcome)
}

fn end(mut step: Step, outcome: &Outcome) {
    match outcome {
        Outcome::Answered(CallReply::Append(appended)) => step.note("event", appended.id),
        Outcome::Answered(_) => {}
        Outcome::Failed(_) => step.fail(outcome.as_str()),
    }
    tracing::debug!(trace_id = step.id(), outcome = outcome.as_str(), "command completed");
}

/// The name of a job's span: the client command's name, or else the cluster call's.
fn name(job: &Job) -> &'static str {
    match job {
        Job::Attach { .. } => "hello",
        Job::Renew { .. } => "session:renew",
        Job::WatchRoom(_) => "room:watch",
        Job::Watch(_) => "presence:subscribe",
        Job::Unwatch(_) => "presence:unsubscribe",
        Job::Hold(Work::Screened(screened)) => screened.append.action.command(),
        Job::Hold(Work::ScreenedProfile(_)) => CallKind::SetProfile.as_str(),
        Job::Hold(Work::WithPeople(append)) => append.action.command(),
        Job::Hold(Work::IdleDelivery(_)) => "dm:delivered",
        Job::Hold(Work::Barred(_)) => CallKind::Live.as_str(),
        Job::Hold(Work::Read { read, .. }) => read.command(),
        Job::Hold(Work::Texts(_)) => CallKind::UserTexts.as_str(),
        Job::Attempt { routed: Routed { call, .. }, .. } | Job::Hold(Work::Call(Routed { call, .. })) => match call {
            Call::Append(append) => append.action.command(),
            call => call.kind().as_str(),
        },
    }
}

async fn held(
    routes: Arc<Routes>,
    limiter: SessionLimiter,
    push_queue: Arc<PushQueue>,
    job: Job,
    deadline: Instant,
    trace: Option<Trace>,
) -> Outcome {
    match job {
        Job::Attach { user, name, team, details } => {
            match team.look_up_refusal(&routes, user, deadline, trace).await {
                Ok(None) => {}
                Ok(Some(refusal)) => return Outcome::Failed(Failure::Stopped(Box::new(refusal))),
                Err(unanswered) => return Outcome::Failed(unanswered.into()),
            }
            push_queue.describe(*details);
            attach(&routes, &push_queue, user, name, deadline, trace).await
        }
        Job::Renew { user, name, sign_in } => {
            push_queue.begin_renewal(sign_in.clone());
            let attach = Attach { user, session: push_queue.id, name, details: push_queue.details() };
            // The attachment is not recorded: if the owner has changed, `reattach` must still send `resync`.
            let (verdict, _) = routes.hold(Key::User(user), &Call::Attach(attach), deadline, trace).await;
            let is_answered = matches!(verdict, AttemptOutcome::Answered(CallReply::Attach(_)));
            push_queue.end_renewal(is_answered.then_some(*sign_in));
            if !is_answered {
                routes.changed();
            }
            verdict.into()
        }
        Job::Hold(work) => carry_out(&routes, limiter.limits(), &work, deadline, trace).await.0,
        Job::WatchRoom(watch) => {
            let steps = Steps { routes: &routes, limits: limiter.limits(), deadline, trace };
            watch.begin(&steps, limiter.limits(), push_queue).await.map(|()| CallReply::Live).into()
        }
        Job::Watch(users) => presence::watch(&routes, &push_queue, &users, deadline, trace).await,
        Job::Unwatch(users) => presence::unwatch(&routes, &push_queue, &users, deadline, trace).await,
        Job::Attempt { routed: Routed { key, call }, .. } => routes.attempt(key, call, deadline, trace).await.0.into(),
    }
}

async fn attach(
    routes: &Routes,
    push_queue: &PushQueue,
    user: UserId,
    name: Option<String>,
    deadline: Instant,
    trace: Option<Trace>,
) -> Outcome {
    let session = push_queue.id;
    let call = Call::Attach(Attach { user, session, name, details: push_queue.details() });
    let (verdict, attachment) = routes.hold(Key::User(user), &call, deadline, trace).await;
    if let (AttemptOutcome::Answered(CallReply::Attach(_)), Some(attachment)) = (&verdict, attachment) {
        push_queue.set_attached(attachment);
        // The owner may have changed between the call and now, while `reattach` still skipped this session.
        if routes.target(Key::User(user)).is_ok_and(|target| target.attachment != attachment) {
            routes.changed();
        }
    }
    verdict.into()
}
