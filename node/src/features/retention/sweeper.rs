//! A node's only writer for retention in one store. It makes no queries while nothing is due.

use std::collections::HashMap;

use futures_util::future::join_all;
use tertulia_runtime::clock;
use tertulia_shard_map::{ConversationId, Slot};
use tertulia_wire::cluster::{FollowAction, FollowChange, Refusal, ReleasedFile};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, sleep_until},
};

use super::RetentionParts;
use crate::{
    errors,
    jobs::scheduler::{Owned, TICK, wake_at},
    metrics as names,
    store::{EXPIRY_SLOTS_AT_ONCE, ExpiryStep, LaneConnection, Recovery, RetentionRules, StoreError, Superseded},
};

/// The retry delay after a failed step.
const AGAIN_AFTER_MS: i64 = 1_000;

#[derive(Debug, Clone, Copy)]
pub(super) enum FileChange {
    Release,
    Settle,
}

/// A request to add or delete the records of one slot's released files.
pub(super) struct FileWrite {
    pub change: FileChange,
    pub owned: Owned,
    pub files: Vec<ReleasedFile>,
    pub done: oneshot::Sender<Result<(), Refusal>>,
}

pub(super) struct Sweeper {
    lane: LaneConnection,
    rules: RetentionRules,
    parts: RetentionParts,
    /// When each served slot needs a step.
    next: HashMap<Owned, i64>,
    /// The slots whose due time must be reread, because it may be earlier than in `next`.
    unread: Vec<Owned>,
    looked_at: Instant,
}

impl Sweeper {
    pub fn new(lane: LaneConnection, rules: RetentionRules, parts: RetentionParts) -> Self {
        Self { lane, rules, parts, next: HashMap::new(), unread: Vec::new(), looked_at: Instant::now() }
    }

    /// Runs the sweeper. Safe to cancel at any point.
    pub async fn run(mut self, mut writes: mpsc::Receiver<FileWrite>) -> anyhow::Result<()> {
        let mut resume = Instant::now();
        let (mut slot_changes, mut notes) = (self.parts.table.changes(), self.parts.expiring.changes());
        loop {
            tokio::select! {
                Some(FileWrite { change, owned, files, done }) = writes.recv() => {
                    let _ = done.send(self.write_files(change, owned, &files).await?);
                }
                Ok(()) = slot_changes.changed() => resume = resume.min(Instant::now() + TICK),
                Ok(()) = notes.changed() => resume = resume.min(Instant::now() + TICK),
                () = sleep_until(resume) => resume = self.work().await?,
            }
        }
    }

    /// Runs one step in the most overdue slot. Returns when to continue: the pause is as long as the step took.
    async fn work(&mut self) -> Result<Instant, Superseded> {
        let looks = self.looked_at.elapsed() >= TICK;
        if looks {
            self.follow_slots().await;
        }
        let now_ms = clock::unix_ms();
        let due = self.next.iter().map(|(owned, ms)| (*ms, *owned)).min().filter(|(ms, _)| *ms <= now_ms);
        let late_ms = due.map_or(0, |(ms, _)| now_ms - ms);
        metrics::gauge!(names::RETENTION_LAG_SECONDS, "store" => self.lane.store_id().to_string())
            .set(late_ms as f64 / 1000.0);
        let Some((_, owned)) = due else {
            let knows_all = looks && self.unread.is_empty();
            return Ok(if knows_all { wake_at(self.next.values().copied()) } else { Instant::now() + TICK });
        };
        let started = Instant::now();
        let outcome = self.lane.expire(owned, now_ms, &self.rules).await;
        self.lane.store().feed_ends().written(owned.0);
        match outcome {
            Ok(step) => {
                count(&step);
                step.newest_gone
                    .iter()
                    .for_each(|&(conversation, seq)| self.parts.bulletins.expired(conversation, seq));
                self.end_expired_grants(owned.0, &step.rooms).await;
                // With cluster-wide rules, the log must be polled for new events.
                let looks_again = self.rules.are_on().then_some(now_ms + self.rules.interval_ms);
                let next_ms = step.next_ms.into_iter().chain(looks_again).min().unwrap_or(i64::MAX);
                // Schedule the next step no earlier than now, so that overdue slots go first.
                self.next.insert(owned, next_ms.max(now_ms));
            }
            Err(failure) => {
                if self.recover(failure).await?.is_some() {
                    self.next.insert(owned, now_ms + AGAIN_AFTER_MS);
                    return Ok(Instant::now() + TICK);
                }
            }
        }
        Ok(Instant::now() + started.elapsed().min(TICK))
    }

    /// Only a room's lane can change its followers. After a failure the room is due again.
    async fn end_expired_grants(&self, slot: Slot, rooms: &[ConversationId]) {
        let change = |room| FollowChange { room, action: FollowAction::Recheck, people: Vec::new() };
        join_all(rooms.iter().map(|room| self.parts.peers.ask_owner(move |_| slot, change(*room)))).await;
    }

    async fn follow_slots(&mut self) {
        self.looked_at = Instant::now();
        let (store, table) = (self.lane.store_id(), &self.parts.table);
        let served = table.of_store(store);
        let noted = self.parts.expiring.take(|slot| table.get(*slot).is_some_and(|it| it.store == store));
        self.next.retain(|owned, _| served.contains(owned));
        self.unread.retain(|owned| served.contains(owned) && !noted.contains(&owned.0));
        let first_ms = if self.rules.are_on() { clock::unix_ms() } else { i64::MAX };
        for owned in served {
            if noted.contains(&owned.0) || !self.next.contains_key(&owned) {
                self.next.entry(owned).or_insert(first_ms);
                self.unread.push(owned);
            }
        }
        while !self.unread.is_empty() {
            let first = self.unread.len().saturating_sub(EXPIRY_SLOTS_AT_ONCE);
            let slots: Vec<Slot> = self.unread[first..].iter().map(|(slot, _)| *slot).collect();
            let times = match self.lane.store().next_expiry(&slots).await {
                Ok(times) => times,
                Err(error) => {
                    return tracing::debug!(error = %errors::chain(&error), "failed to read expiry times; will retry");
                }
            };
            let now_ms = clock::unix_ms();
            for (owned, ms) in self.unread.drain(first..).zip(times) {
                self.next.entry(owned).and_modify(|next| *next = ms.unwrap_or(i64::MAX).max(now_ms).min(*next));
            }
        }
    }

    async fn write_files(
        &mut self,
        change: FileChange,
        owned: Owned,
        files: &[ReleasedFile],
    ) -> Result<Result<(), Refusal>, Superseded> {
        loop {
            let written = match change {
                FileChange::Release => self.lane.release_files(owned, files).await,
                FileChange::Settle => self.lane.settle_files(owned, files).await,
            };
            let Err(failure) = written else { return Ok(Ok(())) };
            if let Some(refusal) = self.recover(failure).await? {
                return Ok(Err(refusal));
            }
        }
    }

    /// Recovers from a failed write. Returns the refusal for the caller, or `None` if the write can be retried now.
    async fn recover(&mut self, failure: StoreError) -> Result<Option<Refusal>, Superseded> {
        Ok(match self.lane.recover(failure).await? {
            Recovery::Repeat => None,
            Recovery::Deposed(_) => Some(Refusal::NotServing),
            Recovery::Unreachable => Some(Refusal::StoreUnavailable),
            Recovery::Refused(error) => {
                tracing::warn!(store = %self.lane.store_id(), error = %errors::chain(&error), "a retention step failed; will retry");
                Some(Refusal::StoreUnavailable)
            }
        })
    }
}

fn count(step: &ExpiryStep) {
    for (what, events) in [("disappeared", step.disappeared), ("expired", step.expired), ("removed", step.removed)] {
        metrics::counter!(names::RETENTION_EVENTS_TOTAL, "what" => what).increment(events);
    }
}
