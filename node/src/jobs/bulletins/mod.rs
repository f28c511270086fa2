//! Tells mailboxes what their notifications need and no delivery brings: large groups' ordinary messages, and that messages are gone
//! (ADR 77).
//!
//! This task runs on the conversation's owner. [`pace`] (pure) lets a conversation's news out about once a minute, and [`send`]
//! brings it to the mailboxes' owners. Nothing is written: after a take-over, the end of the log says what may be unsent, and the
//! queue takes each job only once.

mod pace;
mod send;

use std::{collections::HashMap, ops::RangeInclusive, sync::Arc, time::Duration};

use futures_util::FutureExt;
use tertulia_runtime::{
    clock,
    tasks::{Supervisor, TaskSpec},
};
use tertulia_shard_map::{ConversationId, EventId, Seq, Slot, StoreId};
use tertulia_wire::{
    EventKind, Target,
    cluster::{DeliverEntry, GoneMessages},
};
use tokio::{
    sync::{Semaphore, mpsc},
    task::{AbortHandle, JoinSet},
    time::{sleep, timeout},
};

use self::pace::Pace;
use crate::{
    cluster::peers::Peers,
    log::append::Committed,
    store::{
        RecentEvent, Stores, TakenSlot,
        entry::{Reach, made_ms},
    },
};

/// The most queued inputs. Further ones are dropped, and a group's next message stands in for them.
const CHANNEL: usize = 16 * 1024;
/// How long a bulletin is repeated for new owners. The queue remembers a finished job for twice as long.
const LIFETIME: Duration = Duration::from_secs(300);
/// The most reads of the stores at once.
const READS_AT_ONCE: usize = 2;
/// The most deleted messages that a conversation's bulletin names, and the most conversations in one.
const DELETED_MAX: usize = 16;
const GONE_AT_ONCE: usize = 1000;
/// The most bulletins under way. Above this, those about messages that are gone are dropped.
const SENDS_MAX: usize = 10_000;

enum Input {
    Opened(TakenSlot, StoreId),
    Message { slot: Slot, conversation: ConversationId, seq: Seq },
    Gone { conversation: ConversationId, seq: Seq, deleted: Option<EventId> },
}

/// Never waits. Cheap to clone; the default is for a node without notifications.
#[derive(Clone, Default)]
pub struct BulletinsHandle(Option<mpsc::Sender<Input>>);

impl BulletinsHandle {
    pub fn open(&self, taken: TakenSlot, store: StoreId) {
        self.send(Input::Opened(taken, store));
    }

    pub fn committed(&self, groups: &[Committed]) {
        for Committed { slot, entries, .. } in groups {
            for entry in entries.iter().filter(|it| it.reach == Reach::Interested) {
                let DeliverEntry::Event(event) = &entry.entry else { continue };
                let (record, conversation) = (&event.record, event.record.conversation);
                if record.counts_as_message() && !record.is_imported() {
                    self.send(Input::Message { slot: *slot, conversation, seq: record.seq });
                } else if let Some(Target { id, seq }) = record.target.filter(|_| record.kind == EventKind::Delete) {
                    self.send(Input::Gone { conversation, seq, deleted: Some(id) });
                }
            }
        }
    }

    /// Retention has removed messages, of which this is the newest.
    pub fn expired(&self, conversation: ConversationId, seq: Seq) {
        self.send(Input::Gone { conversation, seq, deleted: None });
    }

    fn send(&self, input: Input) {
        if let Some(inputs) = &self.0 {
            let _dropped = inputs.try_send(input);
        }
    }
}

/// The dependencies of the task.
pub struct BulletinParts {
    pub stores: Stores,
    pub peers: Peers,
    pub interval_ms: i64,
}

pub fn start(parts: BulletinParts, supervisor: &Supervisor) -> BulletinsHandle {
    let (sender, inputs) = mpsc::channel(CHANNEL);
    let driver = Driver {
        handle: BulletinsHandle(Some(sender.clone())),
        messages: Pace::new(parts.interval_ms),
        gone: Pace::new(parts.interval_ms),
        parts,
        reads: Arc::new(Semaphore::new(READS_AT_ONCE)),
        tasks: JoinSet::new(),
        newest: HashMap::new(),
    };
    supervisor.spawn(TaskSpec::fatal("bulletins").abort_last(), driver.run(inputs));
    BulletinsHandle(Some(sender))
}

struct Driver {
    parts: BulletinParts,
    handle: BulletinsHandle,
    messages: Pace<(Slot, RangeInclusive<Seq>)>,
    gone: Pace<GoneMessages>,
    reads: Arc<Semaphore>,
    /// Each ends with the group whose message it has sent, if any.
    tasks: JoinSet<Option<ConversationId>>,
    /// The task of each group's newest message, which the next one replaces.
    newest: HashMap<ConversationId, AbortHandle>,
}

impl Driver {
    async fn run(mut self, mut inputs: mpsc::Receiver<Input>) -> anyhow::Result<()> {
        let mut received = Vec::new();
        loop {
            let next_ms = self.messages.next_ms().into_iter().chain(self.gone.next_ms()).min();
            let wait_ms = next_ms.map_or(0, |at_ms| (at_ms - clock::unix_ms()).clamp(0, self.parts.interval_ms));
            tokio::select! {
                _ = inputs.recv_many(&mut received, CHANNEL) => received.drain(..).for_each(|input| self.take(input)),
                Some(ended) = self.tasks.join_next() => {
                    if let Ok(Some(group)) = ended && self.newest.get(&group).is_some_and(AbortHandle::is_finished) {
                        self.newest.remove(&group);
                    }
                }
                () = sleep(Duration::from_millis(wait_ms.unsigned_abs())), if next_ms.is_some() => {}
            }
            self.send_due();
        }
    }

    fn take(&mut self, input: Input) {
        if !self.parts.peers.is_at_level() {
            return;
        }
        let now_ms = clock::unix_ms();
        match input {
            Input::Opened(taken, store) => self.resume(taken, store, now_ms),
            Input::Message { slot, conversation, seq } => self.messages.add(conversation, now_ms, |earlier| {
                (slot, earlier.map_or(seq..=seq, |(_, it)| seq.min(*it.start())..=seq.max(*it.end())))
            }),
            Input::Gone { conversation, seq, deleted } => self.gone.add(conversation, now_ms, |earlier| {
                let mut gone = earlier.unwrap_or(GoneMessages { conversation, newest: seq, deleted: Vec::new() });
                gone.newest = gone.newest.max(seq);
                gone.deleted.extend(deleted.filter(|_| gone.deleted.len() < DELETED_MAX).map(|id| Target { id, seq }));
                gone
            }),
        }
    }

    /// Finds the news that the slot's former owner may have left unsent.
    fn resume(&mut self, TakenSlot { slot, last_entry, .. }: TakenSlot, store: StoreId, now_ms: i64) {
        let oldest_ms = now_ms - LIFETIME.as_millis() as i64;
        let Some(store) = self.parts.stores.get(&store).filter(|_| made_ms(last_entry) > oldest_ms) else { return };
        let since_ms = oldest_ms.max(made_ms(last_entry) - 2 * self.parts.interval_ms);
        let after = EventId::from_u128(u128::from(since_ms.unsigned_abs()) << 80);
        let (reads, handle) = (self.reads.clone(), self.handle.clone());
        let reading = async move {
            let recent = loop {
                let turn = reads.acquire().await;
                if let Ok(recent) = store.recent_in_large_groups(slot, after).await {
                    break recent;
                }
                drop(turn);
                sleep(send::PAUSE).await;
            };
            for RecentEvent { conversation, seq, deletes } in recent {
                let gone = |seq| Input::Gone { conversation, seq, deleted: None };
                handle.send(deletes.map_or(Input::Message { slot, conversation, seq }, gone));
            }
        };
        self.tasks.spawn(timeout(LIFETIME, reading).map(|_| None));
    }

    fn send_due(&mut self) {
        let now_ms = clock::unix_ms();
        for (group, (slot, among)) in self.messages.due(now_ms) {
            let store = self.parts.peers.map().borrow().as_ref().map(|map| map.slot(slot).store);
            let Some(store) = store.and_then(|store| self.parts.stores.get(&store)) else { continue };
            let (peers, reads) = (self.parts.peers.clone(), self.reads.clone());
            let sending = async move { send::message(&peers, (&store, &reads), (slot, group), among).await };
            let task = self.tasks.spawn(timeout(LIFETIME, sending).map(move |_| Some(group)));
            self.newest.insert(group, task).inspect(AbortHandle::abort);
        }
        let gone = Vec::from_iter(self.gone.due(now_ms).into_iter().map(|(_, gone)| gone));
        for gone in gone.chunks(GONE_AT_ONCE).take(SENDS_MAX.saturating_sub(self.tasks.len())) {
            let (peers, gone) = (self.parts.peers.clone(), gone.to_vec());
            self.tasks.spawn(timeout(LIFETIME, async move { send::gone(&peers, gone).await }).map(|_| None));
        }
    }
}
