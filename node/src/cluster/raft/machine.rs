//! The replicated state machine: changes in, shard maps out.
//!
//! The state lives in memory. At a start it is the last snapshot on disk, and openraft applies the committed rest of
//! the log again; so every snapshot is durable before openraft may forget the log behind it.

use std::{io, sync::Arc};

use futures_util::{Stream, TryStreamExt};
use openraft::{
    EntryPayload, OptionalSend, RaftSnapshotBuilder,
    storage::{EntryResponder, RaftStateMachine},
};
use tertulia_runtime::clock;
use tertulia_shard_map::{Change, NodeId, ShardMap, apply};
use tokio::sync::watch;

use super::{
    disk::{Disk, DiskError, StoredSnapshot},
    history::{AppliedChange, History},
    types::{EntryOutcome, LogId, Membership, Snapshot, SnapshotMeta, State, Types},
};
use crate::cluster::map_event::MapEvent;

/// What has been applied so far.
#[derive(Debug, Clone, Default)]
struct Applied {
    last: Option<LogId>,
    membership: Membership,
    state: State,
}

#[derive(Debug)]
pub(super) struct Machine {
    disk: Arc<Disk>,
    applied: Applied,
    published: watch::Sender<Option<Arc<ShardMap>>>,
    history: History,
    node: NodeId,
    /// Index of the last entry that was in the log when this node started.
    found: Option<u64>,
    /// False while replaying old entries, and true once this node's own start is applied. Only later changes get a
    /// timestamp.
    is_current: bool,
}

impl Machine {
    /// Restores the state from the last snapshot.
    pub(super) fn load(disk: Arc<Disk>, node: NodeId) -> Result<Self, DiskError> {
        let applied = match disk.snapshot()? {
            Some(StoredSnapshot { meta, state }) => {
                Applied { last: meta.last_log_id, membership: meta.last_membership, state }
            }
            None => Applied::default(),
        };
        // Save the level again, in case the node crashed between storing a snapshot and recording its level.
        disk.save_level(applied.state.map.as_ref().map(|map| map.level()).unwrap_or_default())?;
        let published = watch::Sender::new(applied.state.map.clone());
        let found = disk.log_ends()?.last.map(|last| last.index);
        Ok(Self { disk, applied, published, history: History::default(), node, found, is_current: false })
    }

    /// A handle to the list of applied changes.
    pub(super) fn history(&self) -> History {
        self.history.clone()
    }

    /// The applied map, as it changes.
    pub(super) fn map(&self) -> watch::Receiver<Option<Arc<ShardMap>>> {
        self.published.subscribe()
    }

    /// A sender that keeps the map's channel open after the state machine is dropped.
    pub(super) fn map_sender(&self) -> watch::Sender<Option<Arc<ShardMap>>> {
        self.published.clone()
    }

    fn apply_change(&mut self, index: u64, change: &Change) -> EntryOutcome {
        let before = self.applied.state.map.as_deref();
        let starts = matches!(change, Change::NodeStarted { node, .. } if *node == self.node);
        self.is_current |= starts && Some(index) > self.found;
        match apply(before, change) {
            Ok(map) => {
                let version = map.version();
                let at_ms = self.is_current.then(clock::unix_ms);
                let (description, event) = (change.describe(before), MapEvent::of(change, before));
                self.history.add(AppliedChange { version, at_ms, description, event });
                self.applied.state.map = Some(Arc::new(map));
                EntryOutcome::Applied(version)
            }
            Err(refused) => EntryOutcome::Refused(refused),
        }
    }

    /// Persists a raised level before the map is published, so that an older release cannot start on data written at
    /// that level.
    async fn save_level(&self) -> io::Result<()> {
        let level = |map: &Option<Arc<ShardMap>>| map.as_ref().map(|map| map.level()).unwrap_or_default();
        let (before, now) = (level(&self.published.borrow()), level(&self.applied.state.map));
        if now <= before {
            return Ok(());
        }
        Ok(self.disk.run(move |disk| disk.save_level(now)).await?)
    }

    fn publish(&self) {
        self.published.send_if_modified(|published| {
            let version = |map: &Option<Arc<ShardMap>>| map.as_ref().map(|map| map.version());
            let is_newer = version(published) != version(&self.applied.state.map);
            if is_newer {
                published.clone_from(&self.applied.state.map);
            }
            is_newer
        });
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = State;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        Ok((self.applied.last, self.applied.membership.clone()))
    }

    /// Answers the proposers last, so that each finds its change in the published map.
    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + OptionalSend,
    {
        let mut answers = Vec::new();
        while let Some((entry, proposer)) = entries.try_next().await? {
            self.applied.last = Some(entry.log_id);
            let outcome = match entry.payload {
                EntryPayload::Blank => EntryOutcome::NoChange,
                EntryPayload::Normal(change) => self.apply_change(entry.log_id.index, &change),
                EntryPayload::Membership(membership) => {
                    self.applied.membership = Membership::new(Some(entry.log_id), membership);
                    EntryOutcome::NoChange
                }
            };
            answers.extend(proposer.map(|proposer| (proposer, outcome)));
        }
        self.save_level().await?;
        self.publish();
        for (proposer, outcome) in answers {
            proposer.send(outcome);
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder { disk: Arc::clone(&self.disk), applied: self.applied.clone() }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, state: State) -> io::Result<()> {
        let StoredSnapshot { meta, state } = save(&self.disk, meta.clone(), state).await?;
        self.applied = Applied { last: meta.last_log_id, membership: meta.last_membership, state };
        self.save_level().await?;
        self.publish();
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let stored = self.disk.run(Disk::snapshot).await?;
        Ok(stored.map(|StoredSnapshot { meta, state }| Snapshot { meta, snapshot: state }))
    }
}

/// A view of the state at one moment; later changes do not reach it.
#[derive(Debug)]
pub(super) struct SnapshotBuilder {
    disk: Arc<Disk>,
    applied: Applied,
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    type SnapshotData = State;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let Applied { last, membership, state } = self.applied.clone();
        let meta = SnapshotMeta { last_log_id: last, last_membership: membership };
        let StoredSnapshot { meta, state } = save(&self.disk, meta, state).await?;
        Ok(Snapshot { meta, snapshot: state })
    }
}

async fn save(disk: &Arc<Disk>, meta: SnapshotMeta, state: State) -> io::Result<StoredSnapshot> {
    let snapshot = StoredSnapshot { meta, state };
    Ok(disk.run(move |disk| disk.save_snapshot(&snapshot).map(|()| snapshot)).await?)
}
