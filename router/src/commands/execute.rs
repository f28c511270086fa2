//! Executes work with holds and retries: jobs that a session starts, and whole commands for transports without sessions.

use std::sync::Arc;

use futures_util::{StreamExt, stream};
use tertulia_cluster_client::{HoldReason, Key, Routes};
use tertulia_wire::{
    Trace,
    client::{Command, Reply},
    cluster::{Call, CallReply, HistoryBatchRead, HistoryFrom, Reader},
    limits::HISTORY_PAGE_BYTES,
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

/// The concurrent slots of one `history:batch`, whose answers may be half a megabyte each.
const HISTORY_SLOTS_AT_ONCE: usize = 4;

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
        Some(screen) => work.screened(screen),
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
        Planned::Query(Query { work, mut asked }) => {
            let work = work.without_strangers(&mut asked, screen, []);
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
    match work {
        Work::Call(Routed { key, call }) => {
            let left = match admit(limits, limits.limit_key(call)).await {
                Ok(left) => left,
                Err(limited) => return (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            };
            (steps.take(*key, call).await, left)
        }
        Work::Screened(screened) => {
            let left = match Box::pin(limits.admit_all(&screened.limit_keys().collect::<Vec<_>>())).await {
                Ok(left) => left,
                Err(limited) => return (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            };
            (Box::pin(screened.carry_out(&steps)).await, left)
        }
        Work::ScreenedProfile(screened) => {
            match admit(limits, limits.limit_key(&Call::SetProfile(screened.change.clone()))).await {
                Ok(left) => (Box::pin(screened.carry_out(&steps)).await, left),
                Err(limited) => (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            }
        }
        Work::WithPeople(append) => {
            let appended = Box::pin(steps.append_with_people((**append).clone())).await;
            (appended.map(CallReply::Append).into(), None)
        }
        Work::Profiles(users) => (steps.profiles(users).await.map(CallReply::Profiles).into(), None),
        Work::IdleDelivery(mark) => {
            match admit(limits, LimitKey::read(Reader::Member(mark.user)).filter(|limit_key| limits.counts(*limit_key)))
                .await
            {
                Ok(left) => (Box::pin(steps.deliver_to_idle(mark.clone())).await, left),
                Err(limited) => (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            }
        }
        Work::Barred(error) => (Outcome::Failed(Failure::Stopped(error.clone())), None),
        Work::List { reader, work } => {
            match admit(limits, LimitKey::read(*reader).filter(|limit_key| limits.counts(*limit_key))).await {
                Ok(left) => (Box::pin(steps.list(*reader, work)).await, left),
                Err(limited) => (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            }
        }
        Work::KnownProfiles { read, config } => {
            match admit(limits, LimitKey::read(Reader::Member(read.user)).filter(|it| limits.counts(*it))).await {
                Ok(left) => (Box::pin(steps.known_profiles(*config, read)).await.map(CallReply::Profiles).into(), left),
                Err(limited) => (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            }
        }
        Work::Texts(users) => {
            let fetched = Box::pin(routes.fetch_texts(users, trace)).await;
            (fetched.map(|()| CallReply::UserTexts(Vec::new())).into(), None)
        }
        Work::HistoryBatch { reader, conversations, limit } => {
            let limit_key = LimitKey::read(*reader).filter(|limit_key| limits.counts(*limit_key));
            let left = match admit(limits, limit_key).await {
                Ok(left) => left,
                Err(limited) => return (Outcome::Failed(Failure::Limited(limited)), Some(limited.allowance)),
            };
            (history_batch(routes, (*reader, *limit), conversations, deadline, trace).await, left)
        }
    }
}

async fn admit(limits: &Limits, limit_key: Option<LimitKey>) -> Result<Option<Allowance>, Limited> {
    match limit_key {
        Some(limit_key) => limits.admit(limit_key).await,
        None => Ok(None),
    }
}

/// Reads the history of several conversations. Omits those whose owner does not answer or that would make the reply too
/// large, and fails only if no owner answers.
async fn history_batch(
    routes: &Routes,
    (reader, limit): (Reader, u32),
    conversations: &[HistoryFrom],
    deadline: Instant,
    trace: Option<Trace>,
) -> Outcome {
    routes.wait_for_map(deadline).await;
    let Some(by_slot) = routes.by_slot(conversations, |slots, it| slots.of_conversation(it.conversation)) else {
        return Outcome::Failed(Failure::Hold(HoldReason::NoMap));
    };
    let mut answers = stream::iter(by_slot)
        .map(|(slot, conversations)| async move {
            routes.ask(Key::Slot(slot), HistoryBatchRead { slot, reader, conversations, limit }, deadline, trace).await
        })
        .buffer_unordered(HISTORY_SLOTS_AT_ONCE);
    let (mut pages, mut bytes, mut failed) = (Vec::new(), 0, None);
    while bytes < HISTORY_PAGE_BYTES
        && let Some(answer) = answers.next().await
    {
        match answer {
            Ok(found) => {
                for mut page in found {
                    page.history.events.iter_mut().for_each(|event| event.reveal(reader));
                    bytes += page.history.events.iter().map(|event| event.body.len()).sum::<usize>();
                    if bytes < HISTORY_PAGE_BYTES || pages.is_empty() {
                        pages.push(page);
                    }
                }
            }
            Err(unanswered) => failed = Some(unanswered),
        }
    }
    match failed {
        Some(failed) if pages.is_empty() => Outcome::Failed(failed.into()),
        _ => Outcome::Answered(CallReply::HistoryBatch(pages)),
    }
}
