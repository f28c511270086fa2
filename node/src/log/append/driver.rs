//! Drains a lane: takes whatever queued during the last commit, decides it, commits it in one round trip, answers.

mod failures;
mod look_up;

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicUsize, Ordering},
    time::{Duration, SystemTime},
};

use rand::RngExt;
use tertulia_runtime::clock;
use tertulia_shard_map::{EventId, Slot};
use tertulia_wire::cluster::{CallReply, DeliverTyping, Refusal};
use tokio::{
    task::JoinSet,
    time::{Instant, sleep, sleep_until},
};
use tokio_util::sync::CancellationToken;

use self::look_up::{LookedUp, Ready, conversations_of};
use super::{
    Committed, Decision, Details, Due, LaneInputs, LaneOutputs, Moment, Request,
    backlog::{Backlog, Command},
    cursors::Cursors,
    draft::Draft,
    handle::{Control, Queued, RETRY_AFTER_MS},
    journal::{Intake, Journal, JournalSettings},
    log::{Log, appended},
    pace::Pace,
    parked::Parked,
    settle::{RefusedCommand, Settler, answer_known},
    waiting_marks::WaitingMarks,
};
use crate::{
    cluster::peers::Peers,
    known_faults::KnownFault,
    store::{AppendBatch, LaneConnection, StoreError},
};

/// How often cursors are written, with a batch if there is one. After a take-over, entries past the stored cursor are
/// delivered again, and mailboxes ignore the duplicates.
const CURSOR_INTERVAL: Duration = Duration::from_millis(500);
/// How long to expect retries after a take-over, or after the last one seen.
const RETRY_WINDOW: Duration = Duration::from_secs(5);
const LOSS_CHECK_RETRY_DELAY: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, Copy)]
pub struct LaneSettings {
    /// Most events in one commit.
    pub batch_max: usize,
    /// How long a watermark may wait to share a commit with others.
    pub mark_interval: Duration,
    /// How long a watermark may stay in the journal before it is written to the member's row.
    pub journal_delay: Duration,
    /// A group with more members than this becomes large, permanently.
    pub fanout_limit: u64,
    pub conversations: tertulia_runtime::config::ConversationsConfig,
}

/// A decided command whose reply is valid only once the batch is committed.
struct Awaiting {
    command: Command,
    pending: PendingReply,
}

enum PendingReply {
    Due(Due),
    Known(CallReply),
    Refused(Refusal),
}

fn with_nothing(commands: Vec<Command>) -> Vec<(Command, ())> {
    commands.into_iter().map(|command| (command, ())).collect()
}

fn without(commands: Vec<(Command, ())>) -> Vec<Command> {
    commands.into_iter().map(|(command, ())| command).collect()
}

/// Adds a `commit` span to the trace of each sampled command.
fn record_commit(awaiting: &[Awaiting], events: usize, took: Duration) {
    for Awaiting { command, .. } in awaiting.iter().filter(|it| it.command.step.is_recorded()) {
        let mut commit = command.step.part_since("commit", SystemTime::now() - took);
        commit.count("events", events as u64);
    }
}

struct Committer {
    lane: LaneConnection,
    log: Log,
    backlog: Backlog,
    parked: Parked<Command>,
    look_ups: JoinSet<LookedUp>,
    details: Details,
    marks: WaitingMarks<Command>,
    pace: Pace,
    cursors: Cursors,
    journal: Journal,
    /// The origin of the times that are passed to the journal.
    started: Instant,
    /// Used to read the cluster's level, and whether slots are moving out of this store.
    peers: Peers,
    settler: Settler,
    cursors_due: Instant,
    outputs: LaneOutputs,
    /// Until this time, commands are checked for duplicates before they are decided. A duplicate that reaches the
    /// commit fails the whole batch, and all its conversations must be reloaded.
    retries_until: Instant,
}

/// Runs the lane until `stop`. Fails if a newer incarnation of this node has replaced the process.
pub async fn run(
    lane: LaneConnection,
    settings: LaneSettings,
    inputs: LaneInputs,
    outputs: LaneOutputs,
    peers: Peers,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let LaneInputs { mut queue, mut control, cursors_waiting, queued_bytes, max_bytes } = inputs;
    let settler = Settler::new(lane.store().clone(), queued_bytes);
    let journal = JournalSettings::new(settings.journal_delay, settings.batch_max);
    let mut committer = Committer {
        journal: Journal::new(journal, lane.store().unwritten_marks().clone()),
        started: Instant::now(),
        peers,
        lane,
        log: Log::new(settings.fanout_limit).configured(settings.conversations),
        backlog: Backlog::new(settings.batch_max, max_bytes),
        parked: Parked::new(settings.batch_max),
        look_ups: JoinSet::new(),
        details: Details::default(),
        marks: WaitingMarks::new(settings.mark_interval, settings.batch_max, Instant::now()),
        pace: Pace::new(Instant::now()),
        cursors: Cursors::default(),
        settler,
        cursors_due: Instant::now() + CURSOR_INTERVAL,
        outputs,
        retries_until: Instant::now(),
    };
    let mut received = Vec::new();
    let ended = loop {
        if stop.is_cancelled() {
            break Ok(());
        }
        let (mut only_cursors, mut is_idle) = (false, false);
        if committer.backlog.is_empty() {
            if let Some(at) = committer.pace.next_at(Instant::now()).filter(|_| queue.len() < settings.batch_max) {
                sleep_until(at).await;
            }
            let marks_due = committer.marks.due_at().into_iter().chain(committer.journal_due()).min();
            tokio::select! {
                // Control messages come first, so that a slot is open before its first command is taken.
                biased;
                () = stop.cancelled() => break Ok(()),
                Some(message) = control.recv() => committer.on_control(message, &cursors_waiting),
                Some(looked_up) = committer.look_ups.join_next() => committer.release(looked_up?),
                count = queue.recv_many(&mut received, settings.batch_max) => if count == 0 { break Ok(()) },
                () = sleep_until(marks_due.unwrap_or(committer.cursors_due)), if marks_due.is_some() => {}
                () = sleep_until(committer.cursors_due) => {
                    only_cursors = !committer.cursors.is_empty();
                    is_idle = !only_cursors;
                    if !only_cursors {
                        committer.cursors_due = Instant::now() + CURSOR_INTERVAL;
                    }
                }
            }
        }
        while !committer.backlog.is_retrying()
            && let Some(looked_up) = committer.look_ups.try_join_next()
        {
            committer.release(looked_up?);
        }
        while let Ok(message) = control.try_recv() {
            committer.on_control(message, &cursors_waiting);
        }
        // Without this, a quiet lane would notice only at its next write that its store has gone back in time.
        if (committer.lane.is_new() || is_idle && committer.lane.is_closed())
            && !committer.log.open_slots().is_empty()
            && stop.run_until_cancelled(committer.open_ahead(&mut control, &cursors_waiting)).await.is_none()
        {
            committer.lane.close();
        }
        // Drain the whole channel into the fair queue. In the channel, a busy conversation delays all others.
        let waiting = (0..queue.len()).map_while(|_| queue.try_recv().ok());
        let mut has_events = false;
        for queued in received.drain(..).chain(waiting) {
            has_events |= matches!(queued.request, Request::Append(_));
            committer.accept(queued);
        }
        for command in committer.marks.take_due(Instant::now(), has_events) {
            committer.enqueue(command);
        }
        for (slot, append) in committer.log.abandoned_answers(clock::unix_ms()) {
            committer.enqueue(Command::without_caller(slot, append));
        }
        committer.journal.set_intake(committer.journal_intake());
        let is_journal_due = committer.journal_due().is_some_and(|at| at <= Instant::now());
        if (!committer.backlog.is_empty() || only_cursors || is_journal_due)
            && let Err(deposed) = committer.cycle(&stop).await
        {
            break Err(deposed);
        }
    };
    // Refuse the waiting commands now, so that their routers retry with the new owner.
    queue.close();
    while let Some(queued) = queue.recv().await {
        committer.accept(queued);
    }
    committer.unpark(|_| true);
    for command in committer.backlog.take_all().into_iter().chain(committer.marks.take_all()) {
        committer.answer(command, Err(Refusal::NotServing));
    }
    committer.settler.finish().await;
    ended
}

impl Committer {
    fn journal_due(&self) -> Option<Instant> {
        self.journal.due_at().map(|at| self.started + at)
    }

    /// The journal is off while slots move out of the store: sealing a slot applies this node's whole journal, which
    /// would pause writes for too long.
    fn journal_intake(&self) -> Intake {
        if self.peers.is_moving_out_of(self.lane.store_id()) { Intake::Closed } else { Intake::Open }
    }

    fn accept(&mut self, queued: Queued) {
        match &queued.request {
            request if request.is_plain_mark() => self.marks.push(queued.into()),
            Request::Typing(_) if self.backlog.is_congested() => self.answer(queued.into(), Ok(CallReply::Typing)),
            _ => self.enqueue(queued.into()),
        }
    }

    fn enqueue(&mut self, command: Command) {
        if self.log.epoch(command.slot).is_none() {
            self.answer(command, Err(Refusal::NotServing));
        } else if self.backlog.has_room_for(&command) {
            self.backlog.push(command);
        } else {
            self.answer(command, Err(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS }));
        }
    }

    fn on_control(&mut self, message: Control, cursors_waiting: &AtomicUsize) {
        match message {
            Control::Open { taken, new_consumers } => {
                self.retries_until = Instant::now() + RETRY_WINDOW;
                self.log.open_slot(&taken);
                self.journal.close(taken.slot);
                self.unpark(|slot| slot == taken.slot);
                for consumer in new_consumers {
                    self.cursors.begin(taken.slot, taken.epoch, consumer, taken.last_entry);
                }
            }
            Control::Close(slot) => self.close_slot(slot),
            Control::Cursor { slot, epoch, consumer, event } => {
                cursors_waiting.fetch_sub(1, Ordering::Relaxed);
                if self.log.epoch(slot) == Some(epoch) {
                    self.cursors.advance(slot, epoch, consumer, event);
                }
            }
        }
    }

    fn close_slot(&mut self, slot: Slot) {
        self.log.close_slot(slot);
        self.cursors.close(slot);
        self.journal.close(slot);
        self.unpark(|it| it == slot);
        for command in self.backlog.take_slot(slot) {
            self.answer(command, Err(Refusal::NotServing));
        }
    }

    fn answer(&self, command: Command, result: Result<CallReply, Refusal>) {
        self.settler.answer(command, result);
    }

    /// Takes the next batch of commands, and starts the look-ups that others need.
    async fn cycle(&mut self, stop: &CancellationToken) -> anyhow::Result<()> {
        let ready = self.take_ready();
        self.start_look_ups();
        let conversations = conversations_of(&ready.commands);
        self.pace.begin(conversations.iter().copied(), Instant::now());
        self.decide(ready, stop).await?;
        self.outdate(&conversations);
        Ok(())
    }

    /// Decides the commands, and commits the result.
    async fn decide(
        &mut self,
        Ready { mut commands, may_lack }: Ready,
        stop: &CancellationToken,
    ) -> anyhow::Result<()> {
        let cursors_go = self.cursors.is_urgent() || Instant::now() >= self.cursors_due;
        if cursors_go {
            self.cursors_due = Instant::now() + CURSOR_INTERVAL;
        }
        if Instant::now() < self.retries_until {
            let (store, answer) = (self.lane.store(), |command, result| self.answer(command, result));
            let asked = commands.len();
            commands = match answer_known(store, with_nothing(commands), answer).await {
                Ok(open) | Err((open, _)) => without(open),
            };
            if commands.len() < asked {
                self.retries_until = Instant::now() + RETRY_WINDOW;
            }
        }
        if may_lack && let Err(error) = self.look_up(&commands).await {
            self.lane.store().warn("failed to load conversations", &error);
            commands.into_iter().for_each(|command| self.answer(command, Err(Refusal::StoreUnavailable)));
            return Ok(());
        }
        let pairs: Vec<(Slot, &Request)> = commands.iter().map(|c| (c.slot, &c.request)).collect();
        let mut entropy = || rand::rng().random::<u128>();
        let previous = self.positions(&pairs);
        let moment = Moment { now_ms: clock::unix_ms(), entropy: &mut entropy };
        let (decisions, mut draft) = self.log.assign(&pairs, &mut self.details, moment);
        if cursors_go {
            self.cursors.go_with(&mut draft.batch);
        }
        self.journal.go_with(&mut draft.batch, self.started.elapsed(), |slot| self.log.epoch(slot));

        // Answer the commands that do not depend on the commit now, and requeue those that need a later batch.
        let mut awaiting = Vec::with_capacity(commands.len());
        let mut later = Vec::new();
        for (command, decision) in commands.drain(..).zip(decisions) {
            let pending = match decision {
                Decision::Reject(refusal) => {
                    self.answer(command, Err(refusal));
                    continue;
                }
                Decision::Typing(typing) => {
                    self.forward_typing(command, typing);
                    continue;
                }
                Decision::Deliver(live) => {
                    let passed = self.outputs.live.try_send(live).map(|()| CallReply::Live);
                    self.answer(command, passed.map_err(|_| Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS }));
                    continue;
                }
                Decision::Later => {
                    later.push(command);
                    continue;
                }
                Decision::Known(answer) => PendingReply::Known(answer),
                Decision::Refuse(refusal) => PendingReply::Refused(refusal),
                Decision::Commit(due) => {
                    if let (Due::Event(index), Some(trace)) = (&due, command.step.trace()) {
                        draft.trace(*index, trace);
                    }
                    PendingReply::Due(due)
                }
            };
            awaiting.push(Awaiting { command, pending });
        }
        self.backlog.back(later);
        if draft.batch.is_empty() {
            self.hand_over(draft, &previous, awaiting).await;
            return Ok(());
        }
        self.commit(draft, previous, awaiting, stop).await
    }

    /// Passes a typing indicator to fan-out, or drops it if the channel is full.
    fn forward_typing(&self, command: Command, typing: DeliverTyping) {
        let _ = self.outputs.typing.try_send(typing);
        self.answer(command, Ok(CallReply::Typing));
    }

    fn positions(&self, commands: &[(Slot, &Request)]) -> BTreeMap<Slot, EventId> {
        commands.iter().filter_map(|&(slot, _)| Some((slot, self.log.last_entry(slot)?))).collect()
    }

    async fn commit(
        &mut self,
        draft: Draft,
        previous: BTreeMap<Slot, EventId>,
        awaiting: Vec<Awaiting>,
        stop: &CancellationToken,
    ) -> anyhow::Result<()> {
        let started = Instant::now();
        let batch = &draft.batch;
        let awaiting = match KnownFault::AckBeforeCommit.is_on() {
            true => {
                self.answer_committed(batch, awaiting);
                Vec::new()
            }
            false => awaiting,
        };
        let tails = self.lane.store().take_tails(batch);
        let mut outcome = self.lane.append(batch).await;
        let was_known = !matches!(outcome, Err(StoreError::Unavailable(_) | StoreError::LaneFenced));
        while let Err(StoreError::Unavailable(_) | StoreError::LaneFenced) = outcome {
            // The outcome is unknown. Nothing else of this lane may commit before that is settled: the old connection
            // is fenced off, and the very same batch is tried again. If it was committed, the retry fails as a
            // duplicate.
            if !self.reopen(stop).await? {
                for Awaiting { command, .. } in awaiting {
                    self.answer(command, Err(Refusal::NotServing));
                }
                return Ok(());
            }
            match self.find_loss().await {
                Ok(None) | Err(StoreError::Rejected(_)) => outcome = self.lane.append(batch).await,
                Ok(Some(lost)) => {
                    self.report_loss(lost);
                    for Awaiting { command, .. } in awaiting {
                        self.answer(command, Err(Refusal::NotServing));
                    }
                    return Ok(());
                }
                // Write nothing until it is known whether the store has lost commits.
                Err(_) => sleep(LOSS_CHECK_RETRY_DELAY).await,
            }
        }
        self.lane.store().meter().appended(batch, started.elapsed());
        // Do this even after an error, because an earlier attempt may have been committed.
        batch.events.iter().for_each(|event| self.lane.store().feed_ends().written(event.slot));
        batch.expiries.iter().for_each(|expiry| self.outputs.expiring.note(expiry.slot));
        batch.followers().for_each(|it| self.outputs.expiring.note(it.slot));
        batch.deletions().for_each(|it| self.outputs.expiring.note(it.slot));
        let error = match outcome {
            Ok(()) => {
                record_commit(&awaiting, batch.events.len(), started.elapsed());
                self.log.confirm(batch);
                self.lane.store().extend_tails(tails, batch, |id, first| self.log.audience(id, first));
                self.journal.confirm(batch, self.started.elapsed());
                let slots = batch.events.iter().map(|event| event.slot);
                self.outputs.meter.committed(self.lane.store_id(), slots, started.elapsed());
                self.hand_over(draft, &previous, awaiting).await;
                return Ok(());
            }
            Err(error) => error,
        };
        // The commit failed, so all decisions are void, including refusals: they may depend on the batch's writes.
        let commands = awaiting.into_iter().map(|it| it.command).collect();
        if was_known {
            if !KnownFault::StaleSeq.is_on() {
                self.log.take_back(batch, &previous);
            }
        } else {
            self.log.forget(batch);
            self.journal.doubt(batch);
            self.have_log_read(batch).await;
        }
        self.cursors.take_back(batch);
        match error {
            StoreError::SlotsFenced(slots) => {
                tracing::info!(?slots, "lost ownership of slots: they have another owner or epoch");
                self.lane.store().meter().fenced();
                self.backlog.back(commands);
                for slot in slots {
                    self.close_slot(slot);
                }
            }
            StoreError::Duplicate => self.settle_duplicates(commands).await,
            error => self.refused(commands, &error),
        }
        Ok(())
    }

    /// Answers the commands of a committed or empty batch, and passes its entries to fan-out.
    async fn hand_over(&mut self, draft: Draft, previous: &BTreeMap<Slot, EventId>, awaiting: Vec<Awaiting>) {
        let refused = self.answer_committed(&draft.batch, awaiting);
        let Draft { batch, mut entries, .. } = draft;
        for &(slot, epoch) in &batch.slots {
            if let (Some(entries), Some(&previous)) = (entries.remove(&slot), previous.get(&slot)) {
                let _ = self.outputs.committed.send(Committed { slot, epoch, previous, entries }).await;
            }
        }
        self.settler.settle(refused).await;
    }

    /// Answers the successful commands. Returns the refused ones, which may still be retries of committed events.
    fn answer_committed(&self, batch: &AppendBatch, awaiting: Vec<Awaiting>) -> Vec<RefusedCommand> {
        let mut refused = Vec::new();
        for Awaiting { command, pending } in awaiting {
            match pending {
                PendingReply::Due(Due::Event(index)) => {
                    let answer = batch.events.get(index).map(|event| CallReply::Append(appended(&event.record)));
                    self.answer(command, answer.ok_or(Refusal::Internal));
                }
                PendingReply::Due(Due::Answer(answer)) | PendingReply::Known(answer) => {
                    self.answer(command, Ok(answer))
                }
                PendingReply::Refused(refusal) => match self.log.epoch(command.slot) {
                    Some(epoch) => refused.push(RefusedCommand { command, epoch, refusal }),
                    None => self.answer(command, Err(Refusal::NotServing)),
                },
            }
        }
        refused
    }
}
