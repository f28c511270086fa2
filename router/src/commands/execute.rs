//! Executes work with holds and retries: jobs that a session starts, and whole commands for transports without sessions.

use std::sync::Arc;

use tertulia_cluster_client::{Key, Routes};
use tertulia_wire::{
    Trace,
    client::{Command, Reply},
    cluster::{Call, CallReply, FramedReply, Reader},
};
use tokio::time::Instant;

use super::{
    Caller, Failure, Outcome, Planned, Query, ReplyContext, Routed, TYPING_DEADLINE, Work, plan, plan::not_expected,
    reserve_group_id, steps::Steps,
};
use crate::{
    attachments::Receipts,
    limits::{Allowance, LimitKey, Limited, Limits},
    metrics::count_command,
    moderation::Screen,
};

/// The checks that a command must pass, besides validation and rate limits.
#[derive(Clone, Copy, Default)]
pub struct Checks<'a> {
    /// Verifies attached files; see [`plan`].
    pub receipts: Option<&'a Receipts>,
    /// `None` for the app's back end.
    pub screen: Option<Screen<'a>>,
}

/// Carries one command out, from validation to reply, holding and retrying until `deadline`. For transports without a
/// session: nothing is ordered here.
///
/// Returns the reply, and the remaining allowance of the rate limit that the command counted against.
pub async fn execute(
    routes: &Arc<Routes>,
    limits: &Limits,
    Checks { receipts, screen }: Checks<'_>,
    caller: &Caller,
    mut command: Command,
    deadline: Instant,
    trace: Option<Trace>,
) -> (Reply, Option<Allowance>) {
    let kind = command.type_name();
    if let Some(screen) = screen {
        reserve_group_id(&mut command, caller.user, screen.moderation.conversations().teams);
    }
    let (mut reply, left) = match command {
        Command::Ping => (Reply::Pong, None),
        command => match plan(caller, receipts, command) {
            Ok(planned) => run(routes, limits, screen, planned, deadline, trace).await,
            Err(error) => (Reply::Error(error), None),
        },
    };
    count_command(kind, &reply);
    if let Some(receipts) = receipts {
        receipts.add_to_reply(&mut reply);
    }
    if let Some(screen) = screen {
        screen.moderation.pictures().hide_in_reply(&mut reply);
    }
    (reply, left)
}

async fn run(
    routes: &Routes,
    limits: &Limits,
    screen: Option<Screen<'_>>,
    planned: Planned,
    deadline: Instant,
    trace: Option<Trace>,
) -> (Reply, Option<Allowance>) {
    let screened = |work: Work| match screen {
        Some(screen) => work.without_strangers(screen, []).screened(screen),
        None => work,
    };
    match planned {
        Planned::Ordered(ordered) => {
            let work = screened(Work::Call(ordered.routed()));
            let (outcome, left) = carry_out(routes, limits, &work, deadline, trace).await;
            (ordered.reply(outcome), left)
        }
        Planned::Mark(mark) => {
            let asked = ReplyContext::Mark(mark.conversation);
            let work = Work::Call(Routed { key: Key::Conversation(mark.conversation), call: Call::Mark(mark) });
            let (outcome, left) = carry_out(routes, limits, &work, deadline, trace).await;
            (asked.reply(outcome), left)
        }
        Planned::Typing(typing) if screen.is_some_and(|it| !it.lets_type(typing.conversation)) => (Reply::Ok, None),
        Planned::Typing(typing) => {
            // Typing is best effort: one attempt, whose outcome is ignored.
            let key = Key::Conversation(typing.conversation);
            let deadline = deadline.min(Instant::now() + TYPING_DEADLINE);
            routes.attempt(key, Call::Typing(typing), deadline, trace).await;
            (Reply::Ok, None)
        }
        Planned::Query(Query { work, asked }) => {
            let (outcome, left) = carry_out(routes, limits, &screened(work), deadline, trace).await;
            (asked.reply(outcome), left)
        }
        // Subscriptions need a session.
        Planned::Watch(_) | Planned::Unwatch(_) => {
            (Reply::Error(not_expected("subscriptions require a session")), None)
        }
    }
}

/// Checks the rate limit, then runs the work, retrying until `deadline`.
pub async fn carry_out(
    routes: &Routes,
    limits: &Limits,
    work: &Work,
    deadline: Instant,
    trace: Option<Trace>,
) -> (Outcome, Option<Allowance>) {
    let steps = Steps { routes, limits, deadline, trace };
    let of_read = |reader| LimitKey::read(reader).filter(|limit_key| limits.counts(*limit_key));
    let admitted = match work {
        Work::Call(Routed { call, .. }) => admit(limits, limits.limit_key(call)).await,
        Work::Screened(screened) => Box::pin(limits.admit_all(&screened.limit_keys().collect::<Vec<_>>())).await,
        Work::ScreenedProfile(screened) => {
            admit(limits, limits.limit_key(&Call::SetProfile(screened.change.clone()))).await
        }
        Work::IdleDelivery(mark) => admit(limits, of_read(Reader::Member(mark.user))).await,
        Work::Read { reader, .. } => admit(limits, of_read(*reader)).await,
        Work::WithPeople(_) | Work::Barred(_) | Work::Texts(_) => Ok(None),
    };
    let left = match admitted {
        Ok(left) => left,
        Err(limited) => return (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
    };
    let outcome = match work {
        Work::Call(Routed { key, call }) => steps.take(*key, call).await,
        Work::Screened(screened) => Box::pin(screened.carry_out(&steps)).await,
        Work::ScreenedProfile(screened) => Box::pin(screened.carry_out(&steps)).await,
        Work::WithPeople(append) => {
            Box::pin(steps.append_with_people((**append).clone())).await.map(CallReply::Append).into()
        }
        Work::IdleDelivery(mark) => Box::pin(steps.deliver_to_idle(mark.clone())).await,
        Work::Barred(error) => Outcome::Failed(Failure::Stopped(error.clone())),
        Work::Read { user, reader, read } => {
            let reply = Box::pin(steps.read(*user, *reader, (**read).clone())).await;
            reply.map(|reply| CallReply::Relay(FramedReply(Box::new(reply)))).into()
        }
        Work::Texts(users) => {
            Box::pin(routes.fetch_texts(users, trace)).await.map(|()| CallReply::UserTexts(Vec::new())).into()
        }
    };
    (outcome, left)
}

async fn admit(limits: &Limits, limit_key: Option<LimitKey>) -> Result<Option<Allowance>, Limited> {
    match limit_key {
        Some(limit_key) => limits.admit(limit_key).await,
        None => Ok(None),
    }
}
