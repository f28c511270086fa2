//! An inbox writer's request queue, and how the requests of one round are collected.
//!
//! With an interval of 200 ms, a delivery at 0 ms is folded at once. Those at 10 and 150 ms are folded at 200 ms, after
//! one query for their uncached rows. A sync at 50 ms takes its own slot's deliveries ahead of the others.

use std::{collections::HashSet, sync::Arc, time::Duration};

use tertulia_runtime::rpc::Responder;
use tertulia_shard_map::{ConversationId, Epoch, EventId, SessionId, Slot, UserId};
use tertulia_wire::{
    SignIn,
    cluster::{
        CallReply, DeliverStanding, Few, GrantChange, ImportProfile, Keep, Membership, MergedProfile, Refusal,
        SetProfile,
    },
    sanctions::SanctionChange,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot},
    time::{Instant, sleep_until},
};
use tokio_util::sync::CancellationToken;

use super::{
    super::{
        RETRY_AFTER_MS,
        delivery::{Budget, Ticket},
        fold::EventFacts,
        rewind::Remains,
    },
    memory::Memory,
    reads::ReadJob,
    sign_out::SignOutJob,
};

/// The most queued jobs. When full, deliveries must be resent and sessions get `Overloaded`. A [`Budget`] bounds the bytes.
const CHANNEL: usize = 16 * 1024;
/// A round with this many items starts without waiting for the interval. It holds its thread for a few milliseconds.
const ITEMS_MAX: usize = 1024;
/// The most queued peeks, so that they cannot fill the queue of a writer that is stuck.
const PEEKS_MAX: usize = 2048;
const IDLE_AFTER: Duration = Duration::from_secs(1);

pub enum Job {
    Fold(FoldJob),
    Person(PersonJob),
    Flush(FlushJob),
    Read(ReadJob),
    /// The next round is to write all rows, because a sender waits for its acknowledgement.
    WriteSoon,
}

pub struct FlushJob {
    pub slot: Slot,
    pub scope: FlushScope,
    pub done: oneshot::Sender<()>,
}

/// The rows that a reader needs in the store.
#[derive(Debug, Clone, Copy)]
pub enum FlushScope {
    Slot,
    User(UserId),
}

/// Opens and closes slots. Senders never wait, because changes of the map bound this queue.
pub enum Control {
    Open(Slot, Epoch),
    Close(Slot),
}

/// The deliveries of one stream.
pub struct FoldJob {
    pub from: Slot,
    pub slot: Slot,
    pub epoch: Epoch,
    pub start: Start,
    pub items: Few<FoldItem>,
    pub ticket: Arc<Ticket>,
    /// The index of this stream in `ticket`.
    pub stream: usize,
    /// The delivery's part of the budget, which is free once all its streams are folded.
    pub _bytes: Arc<OwnedSemaphorePermit>,
}

impl FoldJob {
    /// A stream without items still counts, so that it is answered.
    fn weight(&self) -> usize {
        self.items.len().max(1)
    }
}

/// Whether a job restarts its stream or continues it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// The sender has no earlier unacknowledged entries on this stream.
    Afresh,
    Following,
}

/// An entry of the log for one recipient.
pub struct FoldItem {
    pub user: UserId,
    pub membership: Membership,
    pub entry: Arc<FoldEntry>,
}

/// The part of a log entry that is the same for all its recipients.
pub enum FoldEntry {
    Event(EventFacts),
    Standing(DeliverStanding),
}

/// A user's request to their mailbox, answered after the commit.
pub struct PersonJob {
    pub slot: Slot,
    pub epoch: Epoch,
    pub user: UserId,
    pub what: PersonWork,
    pub reply: PersonReply,
}

/// Where to send the answer to a [`PersonJob`].
pub enum PersonReply {
    Router(Responder),
    Local(oneshot::Sender<CallReply>),
}

impl PersonReply {
    pub fn send(self, answer: CallReply) {
        match self {
            Self::Router(responder) => responder.send(answer),
            // The caller may have stopped waiting.
            Self::Local(sender) => drop(sender.send(answer)),
        }
    }

    pub fn refuse(self, refusal: Refusal) {
        self.send(CallReply::Refused(refusal));
    }
}

pub enum PersonWork {
    /// Loads the mailbox for a new session. `name` is the display name in its token.
    Attach {
        session: SessionId,
        name: Option<String>,
        sign_in: Option<SignIn>,
        team: Option<String>,
    },
    SetProfile(SetProfile),
    ImportProfile(Box<ImportProfile>),
    Keep(Box<Keep>),
    /// Empties and disables the profile, and revokes all sign-ins up to `at_ms`.
    Erase {
        at_ms: i64,
    },
    /// Applies an account merge. If this account is the retired one, revokes all its sign-ins up to `at_ms`.
    Merge {
        change: Box<MergedProfile>,
        at_ms: i64,
    },
    SignOut(Box<SignOutJob>),
    Sanction(Box<SanctionChange>),
    Grant(Box<GrantChange>),
    Rewind(Vec<Rewind>),
}

/// An inbox row that is ahead of its log, because the log's store has lost commits.
pub struct Rewind {
    pub conversation: ConversationId,
    /// The row's newest event when the log was asked. If the row has another by now, it has gone back by itself.
    pub lost: EventId,
    pub remains: Option<Remains>,
}

#[derive(Clone)]
pub struct InboxWriterHandle {
    pub(super) jobs: mpsc::Sender<Job>,
    pub(super) peeks: Arc<Semaphore>,
    control: mpsc::UnboundedSender<Control>,
    budget: Budget,
}

/// The other end of a [`InboxWriterHandle`], for [`run`](super::run).
pub struct InboxWriterInputs {
    pub(super) jobs: mpsc::Receiver<Job>,
    pub(super) control: mpsc::UnboundedReceiver<Control>,
    /// How many deliveries were dropped, to be resent, while the store was unreachable.
    pub(super) given_back: u64,
}

impl InboxWriterHandle {
    pub fn new() -> (Self, InboxWriterInputs) {
        let (sender, jobs) = mpsc::channel(CHANNEL);
        let (control, control_rx) = mpsc::unbounded_channel();
        (
            Self { jobs: sender, peeks: Arc::new(Semaphore::new(PEEKS_MAX)), control, budget: Budget::new() },
            InboxWriterInputs { jobs, control: control_rx, given_back: 0 },
        )
    }

    /// Reserves bytes for a delivery to this store. `None` if the budget is exhausted.
    pub(in super::super) fn reserve(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        self.budget.take(bytes)
    }

    /// Acknowledges all that is queued with the next round. If the queue is full, that takes up to the configured delay.
    pub(in super::super) fn write_soon(&self) {
        let _ = self.jobs.try_send(Job::WriteSoon);
    }

    /// Queues a delivery. Returns false if the queue is full; its stream must then be resent.
    pub(in super::super) fn fold(&self, job: FoldJob) -> bool {
        self.jobs.try_send(Job::Fold(job)).is_ok()
    }

    pub(in super::super) fn person(&self, job: PersonJob) {
        if let Err(error) = self.jobs.try_send(Job::Person(job))
            && let Job::Person(PersonJob { reply, .. }) = error.into_inner()
        {
            reply.refuse(Refusal::Overloaded { retry_after_ms: RETRY_AFTER_MS });
        }
    }

    pub(in super::super) fn open(&self, slot: Slot, epoch: Epoch) {
        // The receiver is gone only during shutdown.
        let _ = self.control.send(Control::Open(slot, epoch));
    }

    pub(in super::super) fn close(&self, slot: Slot) {
        let _ = self.control.send(Control::Close(slot));
    }

    /// Waits until all earlier deliveries to these rows are committed or dropped. `None` if the store is unreachable.
    pub async fn flush(&self, slot: Slot, scope: FlushScope) -> Option<()> {
        let (done, flushed) = oneshot::channel();
        self.jobs.send(Job::Flush(FlushJob { slot, scope, done })).await.ok()?;
        flushed.await.ok()
    }
}

/// The jobs of one commit.
#[derive(Default)]
pub(super) struct Round {
    pub folds: Vec<FoldJob>,
    pub people: Vec<PersonJob>,
    pub flushes: Vec<FlushJob>,
    pub reads: Vec<ReadJob>,
    pub writes_all: bool,
    items: usize,
    /// The slots that need a commit now, because a request is waiting or a block changes.
    urgent: HashSet<Slot>,
}

impl Round {
    fn add(&mut self, job: Job, memory: &Memory) {
        match job {
            Job::Fold(fold) => {
                if fold.items.iter().any(|item| memory.would_change_block(fold.slot, item)) {
                    self.urgent.insert(fold.slot);
                }
                self.items += fold.weight();
                self.folds.push(fold);
            }
            Job::Person(person) => {
                self.items += 1;
                self.urgent.insert(person.slot);
                self.people.push(person);
            }
            Job::Flush(flush) => {
                self.urgent.insert(flush.slot);
                self.flushes.push(flush);
            }
            Job::Read(read) => {
                self.items += read.users.len();
                self.urgent.extend(read.users.iter().filter(|_| read.part.is_some()).map(|it| it.slot));
                self.reads.push(read);
            }
            Job::WriteSoon => self.writes_all = true,
        }
    }

    /// Fails all jobs: users' requests are refused, and deliveries are dropped, so that they are resent.
    pub fn refuse(self, refusal: &Refusal) {
        self.people.into_iter().for_each(|person| person.reply.refuse(refusal.clone()));
    }

    /// Takes the jobs of the urgent slots. A stream leads to one slot, so each stays in order.
    fn take_urgent(&mut self) -> Self {
        let mut taken = std::mem::take(self);
        self.folds = std::mem::take(&mut taken.folds);
        taken.folds = self.folds.extract_if(.., |fold| taken.urgent.contains(&fold.slot)).collect();
        self.items = self.folds.iter().map(FoldJob::weight).sum();
        self.writes_all = std::mem::take(&mut taken.writes_all);
        taken
    }
}

pub(super) enum Next {
    Round(Round),
    /// The urgent slots' jobs, to commit before the rest of the round. Empty if only delayed rows are due.
    Urgent(Round),
    Control(Control),
    /// No job has come for [`IDLE_AFTER`].
    Idle,
    Stopped,
}

impl InboxWriterInputs {
    /// Collects jobs until the interval has passed, a job is urgent, or the round is full. Control messages come first.
    pub(super) async fn next(
        &mut self,
        round: &mut Round,
        memory: &Memory,
        not_before: Instant,
        write_at: Option<Instant>,
        stop: &CancellationToken,
    ) -> Next {
        loop {
            tokio::select! {
                biased;
                () = stop.cancelled() => return Next::Stopped,
                Some(message) = self.control.recv() => return Next::Control(message),
                job = self.jobs.recv() => {
                    let Some(job) = job else { return Next::Stopped };
                    round.add(job, memory);
                    while round.items < ITEMS_MAX && let Ok(job) = self.jobs.try_recv() {
                        round.add(job, memory);
                    }
                    if round.items >= ITEMS_MAX || not_before <= Instant::now() {
                        return Next::Round(std::mem::take(round));
                    }
                    if !round.urgent.is_empty() || !round.reads.is_empty() {
                        return Next::Urgent(round.take_urgent());
                    }
                }
                () = sleep_until(not_before), if round.items > 0 || round.writes_all => return Next::Round(std::mem::take(round)),
                () = sleep_until(write_at.unwrap_or_else(|| Instant::now() + IDLE_AFTER)) => {
                    return if write_at.is_some() { Next::Urgent(Round::default()) } else { Next::Idle };
                }
            }
        }
    }

    /// Awaits `waiting`, and from `refuse_after` on refuses incoming jobs, so that they do not pile up behind an
    /// unreachable store. The streams of refused deliveries are added to `broken`.
    pub(super) async fn give_back_during<T>(
        &mut self,
        waiting: impl Future<Output = T>,
        refuse_after: Instant,
        broken: &mut HashSet<(Slot, Slot)>,
    ) -> T {
        tokio::pin!(waiting);
        tokio::select! {
            biased;
            done = &mut waiting => return done,
            () = sleep_until(refuse_after) => {}
        }
        loop {
            tokio::select! {
                biased;
                done = &mut waiting => return done,
                Some(job) = self.jobs.recv() => match job {
                    Job::Fold(fold) => {
                        self.given_back += 1;
                        broken.insert((fold.from, fold.slot));
                    }
                    Job::Person(person) => person.reply.refuse(Refusal::StoreUnavailable),
                    Job::Flush(_) | Job::Read(_) | Job::WriteSoon => {}
                },
            }
        }
    }

    /// Refuses all queued jobs at shutdown, so that their senders retry with the new owner.
    pub(super) async fn refuse_all(mut self, mut rest: Round, memory: &Memory) {
        self.jobs.close();
        while let Some(job) = self.jobs.recv().await {
            rest.add(job, memory);
        }
        rest.refuse(&Refusal::NotServing);
    }
}

#[cfg(test)]
mod tests {
    use tertulia_wire::cluster::StreamResult;

    use super::*;
    use crate::mailbox::delivery::DeliverReply;

    #[tokio::test]
    async fn a_read_commits_only_its_own_slot_early() {
        let (handle, mut inputs) = InboxWriterHandle::new();
        let ticket = Ticket::new(3, DeliverReply::Local(oneshot::channel().0), Vec::new());
        for (stream, slot) in [1, 2, 1].map(Slot::new).into_iter().enumerate() {
            let (epoch, start, ticket) = (Epoch::new(1), Start::Following, ticket.clone());
            let _bytes = handle.reserve(1).unwrap().into();
            assert!(handle.fold(FoldJob { from: slot, slot, epoch, start, items: Few::new(), ticket, stream, _bytes }));
        }
        let flush = FlushJob { slot: Slot::new(1), scope: FlushScope::Slot, done: oneshot::channel().0 };
        handle.write_soon();
        assert!(handle.jobs.try_send(Job::Flush(flush)).is_ok());
        let (mut round, memory, stop) = (Round::default(), Memory::new(), CancellationToken::new());
        let streams = |round: &Round| Vec::from_iter(round.folds.iter().map(|fold| fold.stream));
        let early = inputs.next(&mut round, &memory, Instant::now() + Duration::from_secs(3600), None, &stop).await;
        assert!(matches!(early, Next::Urgent(it) if streams(&it) == [0, 2] && it.flushes.len() == 1));
        let rest = inputs.next(&mut round, &memory, Instant::now(), None, &stop).await;
        assert!(matches!(rest, Next::Round(it) if streams(&it) == [1] && it.writes_all));
    }

    #[tokio::test]
    async fn jobs_queued_for_an_unavailable_store_are_returned_for_retry() {
        let (handle, mut inputs) = InboxWriterHandle::new();
        let (reply, given_back) = oneshot::channel();
        let _bytes = handle.reserve(100).expect("nothing else is under way").into();
        let ticket = Ticket::new(1, DeliverReply::Local(reply), Vec::new());
        let (from, slot) = (Slot::new(1), Slot::new(2));
        let (epoch, start) = (Epoch::new(1), Start::Following);
        assert!(handle.fold(FoldJob { from, slot, epoch, start, items: Few::new(), ticket, stream: 0, _bytes }));
        let flushing = tokio::spawn(async move { handle.flush(slot, FlushScope::Slot).await.is_some() });

        let mut broken = HashSet::new();
        let soon = Instant::now() + Duration::from_millis(20);
        inputs.give_back_during(sleep_until(soon), soon, &mut broken).await;
        assert!(broken.is_empty(), "a lane that opens at once is waited for");
        let asked = inputs.give_back_during(given_back, soon, &mut broken).await;
        assert_eq!(asked.expect("it is answered"), [StreamResult::Retry]);
        assert!(broken.contains(&(from, slot)));
        assert!(!inputs.give_back_during(flushing, soon, &mut broken).await.expect("no panic"));
    }
}
