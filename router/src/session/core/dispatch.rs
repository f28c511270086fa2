//! Takes a session's commands from plan to reply, as ordered writes, watermarks or queries.

use std::time::Duration;

use tertulia_cluster_client::{Key, count_retry};
use tertulia_shard_map::{NamedTexts, UserId};
use tertulia_wire::{
    Trace,
    client::{Command, CommandId, ErrorReply, Reply, SignedOut},
    cluster::{Action, Call, Mark, Refusal, Typing},
};

use super::{Core, Effect, Job, Now, OVERLOADED_RETRY_AFTER_MS, PendingQuery, Phase, typing::Throttle};
use crate::{
    attachments::Attachments,
    commands::{
        Caller, Failure, Ordered, Outcome, Planned, Query, ReplyContext, Routed, Screened, Work, overloaded, plan,
        reserve_group_id,
    },
    metrics::EPHEMERAL_DROPPED,
    session::{
        marks::{MarkCall, MarkEnd, PendingMark},
        write_order::{End, Pending, State, Ticket},
    },
};

/// Queries of one session that are carried out at the same time; the others wait.
pub(super) const QUERIES_AT_ONCE: usize = 4;
/// The most concurrent queries whose answers may be megabytes long.
pub(super) const LARGE_QUERIES_AT_ONCE: usize = 2;
/// The most concurrent watermark calls of one session. Each may cost the owner a read from the store.
pub(super) const MARKS_AT_ONCE: usize = 16;
/// The minimum timeout of a watermark call, even if it was queued for long behind calls to an unresponsive node. In
/// total, a watermark is held at most twice as long as other commands.
const MARK_TIMEOUT: Duration = Duration::from_secs(1);
/// The estimated memory of a pending command, apart from its strings.
pub(super) const OVERHEAD_BYTES: usize = 512;

impl Core {
    pub(super) fn carry_out(
        &mut self,
        id: Option<CommandId>,
        caller: &Caller,
        mut command: Command,
        now: Now,
        effects: &mut Vec<Effect>,
    ) {
        let kind = command.type_name();
        if self.refuses_more(id, effects) {
            return;
        }
        reserve_group_id(&mut command, caller.user, self.shared.moderation.conversations().teams);
        let receipts = self.shared.attachments.as_ref().map(Attachments::receipts);
        let refused = match plan(caller, receipts, command) {
            Ok(Planned::Ordered(ordered)) => self.ordered(id, kind, ordered, now, effects),
            Ok(Planned::Mark(mark)) if self.is_idle && mark.read.get() == 0 => {
                self.query(
                    id,
                    kind,
                    ReplyContext::Mark(mark.conversation),
                    Job::Hold(Work::IdleDelivery(mark)),
                    now,
                    effects,
                );
                Ok(())
            }
            Ok(Planned::Mark(mark)) => {
                self.mark(id, kind, mark, now, effects);
                Ok(())
            }
            Ok(Planned::Typing(typing)) => {
                self.forward_typing(typing, now, effects);
                if self.no_reply {
                    self.shared.meter.answered(kind, &Reply::Ok, Duration::ZERO);
                } else {
                    self.answer(id, kind, Reply::Ok, effects);
                }
                Ok(())
            }
            Ok(Planned::Watch(users)) => {
                let asked = ReplyContext::Presence(users.clone());
                self.query(id, kind, asked, Job::Watch(users), now, effects);
                Ok(())
            }
            Ok(Planned::Unwatch(users)) => {
                self.query(id, kind, ReplyContext::NoPresence, Job::Unwatch(users), now, effects);
                Ok(())
            }
            Ok(Planned::Query(Query { work, asked })) => {
                let screen = self.shared.moderation.screen(&self.restrictions, now.unix_ms);
                let rooms = self.subscriptions.iter().filter(|it| it.is_in_use()).map(|it| it.room);
                let work = work.without_strangers(screen, rooms).screened(screen);
                self.query(id, kind, asked, Job::Hold(work), now, effects);
                Ok(())
            }
            Err(error) => Err(error),
        };
        if let Err(error) = refused {
            self.answer(id, kind, Reply::Error(error), effects);
        }
    }

    /// Refuses the command if too many are in flight.
    pub(super) fn refuses_more(&self, id: Option<CommandId>, effects: &mut Vec<Effect>) -> bool {
        let limit = self.shared.policy.commands_in_flight;
        let is_full = self.in_flight() >= limit;
        if is_full {
            let error = overloaded(
                &format!("too many commands in flight (limit {limit}); wait for replies, then retry"),
                OVERLOADED_RETRY_AFTER_MS,
            );
            // The client caused this. Counted as a failed command, it would look like a fault of the cluster.
            self.send_error(id, error, effects);
        }
        is_full
    }

    fn ordered(
        &mut self,
        id: Option<CommandId>,
        kind: &'static str,
        mut ordered: Ordered,
        now: Now,
        effects: &mut Vec<Effect>,
    ) -> Result<(), ErrorReply> {
        let held = self.hold(ordered.bytes() + OVERHEAD_BYTES)?;
        if let Ordered::Event { append, .. } = &mut ordered {
            self.add_viewer(append);
        }
        let (ticket, deadline) = (self.ticket(), now.instant + self.shared.policy.hold);
        let objection = match &ordered {
            Ordered::Event { append, .. } => {
                self.shared.moderation.screen(&self.restrictions, now.unix_ms).examine(append)
            }
            Ordered::Block(_) | Ordered::Keep(_) => None,
        };
        let (joins, may_begin) = match &ordered {
            Ordered::Event { append, .. } if self.shared.moderation.conversations().teams.are_on() => {
                (matches!(append.action, Action::Join { .. }), append.direct_peer.is_some())
            }
            _ => (false, false),
        };
        let has_steps = objection.is_some()
            || joins
            || self.subscription(ordered.conversation()).is_some()
            || ordered.has_steps()
            || !self.shared.stored_texts.lacking(ordered.mapped_users()).is_empty();
        let state = self.write_order.accept(Pending {
            ticket,
            id,
            kind,
            ordered,
            has_steps,
            may_begin,
            objection,
            received: now.instant,
            deadline,
            attempts: 0,
            state: State::InFlight,
            trace: self.trace,
            named: self.named.clone(),
            held,
        });
        if state == State::InFlight {
            self.attempt(ticket, 0, effects);
        }
        Ok(())
    }

    /// Starts an attempt of an ordered write. Attempt 0 has no backoff.
    fn attempt(&self, ticket: Ticket, attempt: u32, effects: &mut Vec<Effect>) {
        if let Some(pending) = self.write_order.get(ticket) {
            let job = match (&pending.objection, &pending.ordered) {
                (Some(objection), Ordered::Event { append, .. }) => {
                    let screened = Screened { append: append.clone(), send_at_ms: None, objection: objection.clone() };
                    Job::Hold(Work::Screened(Box::new(screened)))
                }
                (_, ordered) if pending.has_steps => Job::Hold(Work::Call(ordered.routed())),
                (_, ordered) => Job::Attempt { routed: ordered.routed(), attempt },
            };
            effects.push(Effect::Start { ticket, job, deadline: pending.deadline, trace: pending.trace });
        }
    }

    fn mark(&mut self, id: Option<CommandId>, kind: &'static str, mark: Mark, now: Now, effects: &mut Vec<Effect>) {
        let (ticket, deadline) = (self.ticket(), now.instant + self.shared.policy.hold);
        let pending = PendingMark { id, kind, mark, no_reply: self.no_reply, received: now.instant, deadline };
        let flight = self.marks.accept(ticket, pending);
        self.start_marks(flight.map(|flight| (ticket, flight)), now, effects);
    }

    fn start_marks(&mut self, next: Option<(Ticket, MarkCall)>, now: Now, effects: &mut Vec<Effect>) {
        let calls = self.mark_calls.get_or_insert_default();
        calls.waiting.extend(next);
        while calls.under_way < MARKS_AT_ONCE
            && let Some((ticket, MarkCall { mark, deadline })) = calls.waiting.pop_front()
        {
            calls.under_way += 1;
            let latest = deadline + self.shared.policy.hold;
            let deadline = deadline.max(latest.min(now.instant + MARK_TIMEOUT));
            let routed = routed_mark(mark);
            // The call may merge several commands, so it belongs to none of their traces.
            effects.push(Effect::Start { ticket, job: Job::Hold(Work::Call(routed)), deadline, trace: None });
        }
    }

    /// The calls for the marks that have no outcome yet. An app may close its connection right after a read.
    pub fn last_calls(&self) -> impl Iterator<Item = Routed> {
        self.marks.pending().cloned().map(routed_mark)
    }

    /// Forwards a typing indicator without retries, or drops it.
    fn forward_typing(&mut self, typing: Typing, now: Now, effects: &mut Vec<Effect>) {
        let Phase::Active { shares_presence, .. } = self.phase else { return };
        let busy = self.in_flight() > self.shared.policy.commands_in_flight / 2;
        let screen = self.shared.moderation.screen(&self.restrictions, now.unix_ms);
        if !shares_presence || busy || !screen.lets_type(typing.conversation) {
            return;
        }
        let throttle = self.typing.get_or_insert_with(Box::<Throttle>::default);
        if !throttle.admit(typing.conversation, typing.typing, now.instant) {
            metrics::counter!(EPHEMERAL_DROPPED, "what" => "said_typing").increment(1);
            return;
        }
        let routed = Routed { key: Key::Conversation(typing.conversation), call: Call::Typing(typing) };
        effects.push(Effect::OneWay(routed));
    }

    pub(super) fn query(
        &mut self,
        id: Option<CommandId>,
        kind: &'static str,
        asked: ReplyContext,
        job: Job,
        now: Now,
        effects: &mut Vec<Effect>,
    ) {
        let (ticket, received, trace) = (self.ticket(), now.instant, self.trace);
        let waiting = if self.may_start(&asked) {
            effects.push(Effect::Start { ticket, job, deadline: received + self.shared.policy.hold, trace });
            None
        } else {
            Some(Box::new(job))
        };
        self.queries.push(PendingQuery {
            ticket,
            id,
            kind,
            asked,
            received,
            trace,
            named: self.named.clone(),
            waiting,
        });
    }

    /// Takes back a reply that names users whose texts this router lacks. Returns the job that fetches them; the reply
    /// follows as [`Effect::FetchedReply`]. Meanwhile it counts as a large query, which bounds such replies.
    pub fn fetch_texts(
        &mut self,
        id: Option<CommandId>,
        reply: Reply,
        missing: Vec<UserId>,
        named: NamedTexts,
        now: Now,
    ) -> Effect {
        let (ticket, kind, received) = (self.ticket(), reply.type_name(), now.instant);
        let asked = ReplyContext::Texts(Box::new(reply));
        self.queries.push(PendingQuery { ticket, id, kind, asked, received, trace: None, named, waiting: None });
        let (job, deadline) = (Job::Hold(Work::Texts(missing)), received + self.shared.policy.hold);
        Effect::Start { ticket, job, deadline, trace: None }
    }

    /// Whether one more query may be carried out now.
    fn may_start(&self, asked: &ReplyContext) -> bool {
        let weight = Weight::of(asked);
        let (mut running, mut alike) = (0, 0);
        for query in self.queries.iter().filter(|it| it.waiting.is_none()) {
            running += 1;
            alike += usize::from(Weight::of(&query.asked) == weight);
        }
        running < QUERIES_AT_ONCE && alike < weight.at_once()
    }

    /// Records the trace of a started job, so that its retries share it.
    pub fn started(&mut self, ticket: Ticket, trace: Trace) {
        self.write_order.trace(ticket, trace);
    }

    /// Handles the outcome of a job.
    pub fn done(&mut self, ticket: Ticket, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        match &self.phase {
            Phase::Closed => {}
            Phase::Attaching { ticket: attach, .. } if *attach == ticket => self.attached(outcome, now, effects),
            Phase::Active { renewals: Some(it), .. } if it.waits_for(ticket) => self.renewed(outcome, now, effects),
            _ if self.write_order.get(ticket).is_some() => self.attempted(ticket, outcome, now, effects),
            _ if self.marks.has(ticket) => self.marked(ticket, outcome, now, effects),
            _ => self.answered(ticket, outcome, now, effects),
        }
    }

    fn attempted(&mut self, ticket: Ticket, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        let end = match &outcome {
            Outcome::Failed(Failure::Hold(reason)) => {
                let pending = self.write_order.get(ticket).filter(|it| it.deadline > now.instant);
                if let Some(pending) = pending {
                    count_retry(*reason, pending.attempts);
                    if let Some(attempts) = self.write_order.hold(ticket).map(|it| it.attempts) {
                        self.attempt(ticket, attempts, effects);
                    }
                    return;
                }
                End::GivenUp
            }
            Outcome::Failed(Failure::Refused(Refusal::NeedsPeople | Refusal::NeedsMembers(_))) => {
                self.write_order.add_steps(ticket);
                if let Some(&Pending { ordered: Ordered::Event { ref append, .. }, deadline, trace, .. }) =
                    self.write_order.hold(ticket)
                {
                    let job = Job::Hold(Work::WithPeople(Box::new(append.clone())));
                    effects.push(Effect::Start { ticket, job, deadline, trace });
                }
                return;
            }
            Outcome::Answered(_) => {
                self.write_order.succeeded(ticket);
                End::Answered
            }
            Outcome::Failed(_) => End::Answered,
        };
        let mut release = Vec::new();
        let Some(done) = self.write_order.finish(ticket, end, &mut release) else { return };
        self.end(done, outcome, now, effects);
        for ticket in release {
            self.attempt(ticket, 0, effects);
        }
    }

    /// Replies to a finished ordered write.
    pub(super) fn end(&self, done: Pending, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        let after = now.instant.saturating_duration_since(done.received);
        repeat(done.named, effects);
        self.answer_after(after, done.id, done.kind, done.ordered.reply(outcome), effects);
    }

    fn marked(&mut self, ticket: Ticket, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        let end = match &outcome {
            Outcome::Failed(Failure::Refused(Refusal::Invalid(_))) => MarkEnd::Refused,
            Outcome::Failed(Failure::Hold(_)) => MarkEnd::Late(now.instant),
            _ => MarkEnd::Settled,
        };
        let (next, mut answered) = (self.ticket(), Vec::new());
        let flight = self.marks.finish(ticket, end, next, &mut answered);
        for done in answered {
            let reply = ReplyContext::Mark(done.mark.conversation).reply(outcome.clone());
            let after = now.instant.saturating_duration_since(done.received);
            if done.no_reply && matches!(reply, Reply::Marked(_)) {
                self.shared.meter.answered(done.kind, &reply, after);
            } else {
                self.answer_after(after, done.id, done.kind, reply, effects);
            }
        }
        if let Some(calls) = &mut self.mark_calls {
            calls.under_way -= 1;
        }
        self.start_marks(flight.map(|flight| (next, flight)), now, effects);
    }

    fn answered(&mut self, ticket: Ticket, outcome: Outcome, now: Now, effects: &mut Vec<Effect>) {
        let Some(at) = self.queries.iter().position(|it| it.ticket == ticket) else { return };
        let done = self.queries.remove(at);
        let was_answered = matches!(done.asked, ReplyContext::Texts(_));
        let reply = done.asked.reply(outcome);
        if let (Reply::Profile(profile), Phase::Active { shares_presence, .. }) = (&reply, &mut self.phase) {
            *shares_presence = profile.shares_presence.unwrap_or(*shares_presence);
        }
        let ends =
            matches!(reply, Reply::SignedOut(SignedOut { current: true })) || matches!(self.phase, Phase::SignedOut);
        repeat(done.named, effects);
        if was_answered {
            effects.push(Effect::FetchedReply { id: done.id, reply });
        } else {
            let after = now.instant.saturating_duration_since(done.received);
            self.answer_after(after, done.id, done.kind, reply, effects);
        }
        if ends {
            return self.signed_out(effects);
        }
        while let Some(at) = self.queries.iter().position(|it| it.waiting.is_some() && self.may_start(&it.asked)) {
            let PendingQuery { ticket, received, trace, waiting, .. } = &mut self.queries[at];
            let deadline = *received + self.shared.policy.hold;
            if let Some(job) = waiting.take() {
                effects.push(Effect::Start { ticket: *ticket, job: *job, deadline, trace: *trace });
            }
        }
    }
}

fn repeat(named: NamedTexts, effects: &mut Vec<Effect>) {
    if !named.is_empty() {
        effects.push(Effect::Repeat(named));
    }
}

/// The class of a query. Each class has its own concurrency limit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Weight {
    Small,
    /// The answer may be a page of megabytes.
    Large,
    /// Runs one at a time, so that a late unsubscribe cannot undo a newer subscribe.
    InTurn,
    /// Signals and deltas keep their order, without waiting for other queries.
    Live,
}

impl Weight {
    const fn of(asked: &ReplyContext) -> Self {
        match asked {
            ReplyContext::Read { is_large: true }
            | ReplyContext::Streams
            | ReplyContext::Texts(_)
            | ReplyContext::Relayed => Self::Large,
            ReplyContext::Presence(_) | ReplyContext::NoPresence | ReplyContext::ScheduleChange => Self::InTurn,
            ReplyContext::Live => Self::Live,
            ReplyContext::Mark(_)
            | ReplyContext::Read { is_large: false }
            | ReplyContext::WatchRoom
            | ReplyContext::OwnProfile
            | ReplyContext::SignOut => Self::Small,
        }
    }

    const fn at_once(self) -> usize {
        match self {
            Self::Small => QUERIES_AT_ONCE,
            Self::Large => LARGE_QUERIES_AT_ONCE,
            Self::InTurn | Self::Live => 1,
        }
    }
}

const fn routed_mark(mark: Mark) -> Routed {
    Routed { key: Key::Conversation(mark.conversation), call: Call::Mark(mark) }
}
