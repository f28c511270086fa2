//! Folds deliveries into inbox rows, mirrors blocks and stores profiles. Each round takes the queued work, loads
//! missing state, folds, commits in one round trip and acknowledges.
//!
//! The cache holds only committed state. A round collects its results in [`Changes`], which enter the cache after the
//! commit. Rows whose positions alone have changed can wait in [`Unwritten`] for a later round, and so do all
//! acknowledgements. [`reads`] are answered from the cache. A caller that reads positions from the store must
//! [flush](InboxWriterHandle::flush) first.

mod changes;
mod commit;
mod events;
mod index;
mod kept;
mod mailbox;
mod memory;
mod people;
mod queue;
mod reads;
mod sign_out;
mod unwritten;

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use tertulia_runtime::clock;
use tertulia_shard_map::{DirectPair, Epoch, Rev, Seq, ShardMap, Slot, UserId};
use tertulia_wire::{
    Open,
    cluster::{BlockChange, Refusal},
};
use tokio::{
    sync::{mpsc, watch},
    task::yield_now,
    time::Instant,
};
use tokio_util::sync::CancellationToken;

use self::{
    changes::{Changes, ProfileOrigin},
    memory::Memory,
    queue::{Control, Next, Round},
    reads::{Confirmed, ReadJob},
    unwritten::{FoldedDelivery, Unwritten},
};
use super::{presence::PresenceHandle, updates::SessionUpdate};
use crate::{
    cluster::{losses::Losses, peers::Peers},
    jobs::{
        notify::{Fact, Item, NotifyHandle},
        webhooks::WebhooksHandle,
    },
    store::{LaneConnection, WatchPair},
};

pub use index::PageOrder;
pub use mailbox::Mailbox;
pub use queue::{FlushScope, InboxWriterHandle, InboxWriterInputs, Rewind};
pub(super) use queue::{FoldEntry, FoldItem, FoldJob, PersonJob, PersonReply, PersonWork, Start};
pub use reads::Part;
pub use sign_out::{SignOutJob, SignOutTarget};

#[derive(Debug, Clone, Copy)]
pub struct InboxWriterSettings {
    /// The shortest time between two rounds. It does not apply if a request is waiting or a block changes.
    pub interval: Duration,
    /// The longest that a folded row stays in memory.
    pub delay: Duration,
}

/// The dependencies of an inbox writer.
pub struct InboxWriterParts {
    pub lane: LaneConnection,
    pub peers: Peers,
    pub map: watch::Receiver<Option<Arc<ShardMap>>>,
    pub settings: InboxWriterSettings,
    pub presence: PresenceHandle,
    pub notify: NotifyHandle,
    pub webhooks: WebhooksHandle,
    pub losses: Losses,
    pub(super) updates: mpsc::Sender<SessionUpdate>,
}

struct InboxWriter {
    lane: LaneConnection,
    peers: Peers,
    map: watch::Receiver<Option<Arc<ShardMap>>>,
    presence: PresenceHandle,
    notify: NotifyHandle,
    webhooks: WebhooksHandle,
    losses: Losses,
    updates: mpsc::Sender<SessionUpdate>,
    slots: HashMap<Slot, Epoch>,
    /// For each open slot, the user and the rev of the last row that was committed.
    last_written: HashMap<Slot, (UserId, Rev)>,
    memory: Memory,
    unwritten: Unwritten,
    /// The streams, as (source, mailbox) slots, that have a gap because a job was dropped. Their jobs are refused until
    /// the sender restarts the stream.
    broken: HashSet<(Slot, Slot)>,
}

/// Runs the writer until `stop`. Fails if a newer incarnation of this node has replaced the process.
pub async fn run(
    parts: InboxWriterParts,
    mut inputs: InboxWriterInputs,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let InboxWriterParts { lane, peers, map, settings, presence, notify, webhooks, losses, updates } = parts;
    let mut inbox_writer = InboxWriter {
        lane,
        peers,
        map,
        presence,
        notify,
        webhooks,
        losses,
        updates,
        slots: HashMap::new(),
        last_written: HashMap::new(),
        memory: Memory::new(),
        unwritten: Unwritten::new(settings.delay),
        broken: HashSet::new(),
    };
    let mut not_before = Instant::now();
    let mut gathering = Round::default();
    loop {
        let write_at = inbox_writer.unwritten.due_at();
        match inputs.next(&mut gathering, &inbox_writer.memory, not_before, write_at, &stop).await {
            Next::Control(message) => inbox_writer.control(message),
            Next::Round(round) => {
                inbox_writer.cycle(round, &mut inputs, &stop).await?;
                not_before = Instant::now() + settings.interval;
                // A round that needs no store never waits, and the lanes may share this thread.
                yield_now().await;
            }
            Next::Urgent(round) => {
                let given_back = inputs.given_back;
                inbox_writer.cycle(round, &mut inputs, &stop).await?;
                // Newer jobs were dropped, so drop these too. One that restarts its stream would otherwise hide the gap
                // after it.
                if inputs.given_back != given_back {
                    inbox_writer
                        .broken
                        .extend(std::mem::take(&mut gathering).folds.iter().map(|it| (it.from, it.slot)));
                }
            }
            Next::Idle => drop(stop.run_until_cancelled(inbox_writer.check_connection()).await),
            Next::Stopped => break,
        }
    }
    inputs.refuse_all(gathering, &inbox_writer.memory).await;
    Ok(())
}

impl InboxWriter {
    fn control(&mut self, message: Control) {
        match message {
            Control::Open(slot, epoch) => {
                self.forget_slot(slot);
                self.slots.insert(slot, epoch);
            }
            Control::Close(slot) => self.forget_slot(slot),
        }
    }

    /// Drops the cached state of a closed slot.
    fn forget_slot(&mut self, slot: Slot) {
        if self.slots.remove(&slot).is_none() {
            return;
        }
        self.last_written.remove(&slot);
        self.memory.forget_slot(slot);
        self.unwritten.forget_slot(slot, Instant::now());
        self.broken.retain(|(_, to)| *to != slot);
    }

    async fn cycle(
        &mut self,
        mut round: Round,
        inputs: &mut InboxWriterInputs,
        stop: &CancellationToken,
    ) -> anyhow::Result<()> {
        let received = round.folds.len();
        self.drop_stale(&mut round);
        self.memory.make_room(self.lane.connection());
        if let Err(error) = self.memory.load(self.lane.store(), &round).await {
            self.lane.store().warn("failed to load mailboxes", &error);
            self.broken.extend(round.folds.iter().map(|fold| (fold.from, fold.slot)));
            self.unwritten.write_by(Instant::now());
            round.refuse(&Refusal::StoreUnavailable);
            return Ok(());
        }
        self.lane.store().meter().collected(round.folds.iter().map(|fold| fold.items.len()).sum());
        let mut changes = Changes::default();
        self.fold(&mut round, &mut changes).await;
        // If a stream was dropped, write everything now: its sender retries only once the whole call is answered.
        round.writes_all |= round.folds.len() < received;
        let deliveries = self.choose_rows(&mut round, &mut changes);
        if let Err(error) = self.memory.load_heads(self.lane.store(), &changes.rows).await {
            self.lane.store().warn("failed to load mailboxes", &error);
        }
        let first_seen_ms = clock::unix_ms();
        let decide = |person: &mut PersonJob| !people::decide(&self.memory, &mut changes, person, first_seen_ms);
        let refused: Vec<PersonJob> = round.people.extract_if(.., decide).collect();
        for person in refused {
            self.refuse(person).await;
        }
        // Requests and reads are answered from loaded state, so the commit must check their slots' fences too.
        let cached =
            round.reads.iter().flat_map(|read| &read.users).filter(|it| self.memory.mailbox(it.user).is_some());
        let answered = round.people.iter().map(|person| person.slot).chain(cached.map(|it| it.slot));
        let (batch, lost) =
            changes.batch(deliveries.iter().map(|it| it.slot).chain(answered), &self.memory, &self.slots);
        let checked = if round.reads.is_empty() { HashMap::new() } else { batch.slots.iter().copied().collect() };
        let mut failed = self.commit(batch, inputs, stop).await?;
        failed.extend(lost);

        self.acknowledge(deliveries, &failed);
        changes.drop_slots(&failed);
        self.memory.note_blocks(&changes);
        for person in round.people {
            self.answer(person, &changes, &failed).await;
        }
        self.publish(changes).await;
        for flush in round.flushes {
            let _ = flush.done.send(());
        }
        self.answer_reads(round.reads, checked, &failed);
        Ok(())
    }

    fn answer_reads(&self, reads: Vec<ReadJob>, mut checked: HashMap<Slot, Epoch>, failed: &HashSet<Slot>) {
        checked.retain(|slot, _| !failed.contains(slot) && self.memory.is_of(self.lane.connection()));
        reads.into_iter().for_each(|read| (read.answer)(Confirmed { memory: &self.memory, slots: &checked }));
    }

    /// Removes jobs of old epochs and broken streams. Dropped deliveries are resent automatically, but users' requests
    /// need an explicit refusal.
    fn drop_stale(&mut self, round: &mut Round) {
        round.folds.retain(|fold| {
            let stream = (fold.from, fold.slot);
            if fold.start == Start::Afresh {
                self.broken.remove(&stream);
            }
            self.slots.get(&fold.slot) == Some(&fold.epoch) && !self.broken.contains(&stream)
        });
        for stale in round.people.extract_if(.., |person| self.slots.get(&person.slot) != Some(&person.epoch)) {
            stale.reply.refuse(Refusal::NotServing);
        }
        // Nothing may be loaded for a slot that another owner can still write to.
        for read in &mut round.reads {
            read.users.retain(|it| self.slots.get(&it.slot) == Some(&it.epoch));
        }
    }

    /// Leaves in `changes` the rows to write now. Returns the deliveries that their commit completes.
    fn choose_rows(&mut self, round: &mut Round, changes: &mut Changes) -> Vec<FoldedDelivery> {
        let (now, rows, jobs) = (Instant::now(), &mut changes.rows, std::mem::take(&mut round.folds));
        self.unwritten.add(jobs, rows, |key, row| self.memory.only_advances(key, row), now);
        if round.writes_all {
            self.unwritten.write_by(now);
        }
        for person in &round.people {
            self.unwritten.take_user(person.user, rows);
        }
        for flush in &round.flushes {
            match flush.scope {
                FlushScope::Slot => self.unwritten.take_slot(flush.slot, rows),
                FlushScope::User(user) => self.unwritten.take_user(user, rows),
            }
        }
        for reader in round.reads.iter().filter(|read| read.part.is_some()).flat_map(|read| &read.users) {
            self.unwritten.take_user(reader.user, rows);
        }
        self.unwritten.take_due(rows, now)
    }

    /// A failed slot may have lost rows that earlier deliveries wait for, so all of its streams are sent again.
    fn acknowledge(&mut self, mut deliveries: Vec<FoldedDelivery>, failed: &HashSet<Slot>) {
        for slot in failed {
            deliveries.extend(self.unwritten.forget_slot(*slot, Instant::now()));
        }
        for delivery in deliveries {
            if failed.contains(&delivery.slot) {
                self.broken.insert((delivery.from, delivery.slot));
            } else {
                delivery.acknowledge();
            }
        }
    }

    /// Publishes the round's results. Waiting for the sessions task cannot deadlock, because it never waits for a
    /// writer.
    async fn publish(&mut self, mut changes: Changes) {
        for (key, _) in changes.blocks.iter().filter(|(_, it)| it.now.by_user && !it.before.by_user) {
            let conversation = DirectPair::new(key.user, key.other).conversation_id();
            changes.facts.push(Fact::Blocked(Item { slot: key.slot, user: key.user, conversation, seq: Seq::ZERO }));
        }
        self.notify.facts(changes.facts);
        for (slot, key @ (user, conversation)) in changes.defaults {
            let Some(kept) = self.memory.row(&key).flatten().and_then(|row| row.fields.value().kept) else { continue };
            self.send(SessionUpdate::Kept { slot, user, conversation, kept: Open::new(kept), origin: None }).await;
        }
        for (slot, watch_pair) in changes.begun {
            self.presence.visibility_changed(slot, watch_pair);
        }
        for (key, change) in changes.blocks {
            if change.now == change.before {
                continue;
            }
            self.presence.visibility_changed(key.slot, WatchPair { user: key.user, watcher: key.other });
            if change.now.by_user != change.before.by_user {
                let block_change = if change.now.by_user { BlockChange::Block } else { BlockChange::Unblock };
                let (slot, user, other) = (key.slot, key.user, key.other);
                self.send(SessionUpdate::Blocked { slot, user, other, change: block_change, origin: change.origin })
                    .await;
            }
        }
        for (_, (slot, changed)) in changes.profiles {
            match changed.standing {
                ProfileOrigin::New => self.webhooks.first_seen(changed.profile.record.user),
                ProfileOrigin::Updated => self.webhooks.updated(changed.profile.record.user),
                ProfileOrigin::Known => {}
            }
            if changed.before_shared != changed.profile.record.shares_presence {
                self.presence.user_changed(slot, changed.profile.record.user);
            }
            self.send(SessionUpdate::Profile { slot, record: changed.profile.record, origin: changed.origin }).await;
        }
    }

    async fn send(&self, update: SessionUpdate) {
        // The receiver is gone only during shutdown.
        let _ = self.updates.send(update).await;
    }
}
