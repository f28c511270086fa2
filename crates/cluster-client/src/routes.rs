//! The routing table. Sessions read it for every command, and only the follower writes it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
    time::Duration,
};

use arc_swap::{ArcSwap, Guard};
use tertulia_runtime::{
    rpc::{CallOptions, Client},
    telemetry::{Recurring, Trouble},
};
use tertulia_shard_map::{ConversationId, Epoch, Level, MapVersion, NodeId, ShardMap, Slot, SlotCount, UserId};
use tertulia_wire::{
    Trace,
    client::EncryptionPolicy,
    cluster::{Call, OLDEST},
};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout_at},
};

use super::{AttemptOutcome, HoldReason, StoredExternalIds, backoff, judge};
use crate::metrics::{HOLDS, RETRIES};

/// What a command's slot is derived from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Key {
    User(UserId),
    Conversation(ConversationId),
    Slot(Slot),
}

impl Key {
    pub fn slot(self, map: &ShardMap) -> Slot {
        match self {
            Self::User(user) => map.slot_of_user(user),
            Self::Conversation(conversation) => map.slot_of_conversation(conversation),
            Self::Slot(slot) => slot,
        }
    }
}

/// Identifies a session's attachment: one connection to one owner at one epoch. Any change needs a new attachment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attachment {
    pub node: NodeId,
    pub epoch: Epoch,
    /// The generation of the connection to the node.
    pub generation: u64,
}

/// Where to send a command now.
pub struct Target {
    pub client: Client,
    pub slot: Slot,
    pub attachment: Attachment,
}

/// Which nodes this process cannot reach.
#[derive(Debug, Default)]
pub struct Health {
    pub has_map: bool,
    /// Whether at least one node of the map is connected.
    pub reaches_a_node: bool,
    /// Nodes that own slots and are not connected.
    pub owners_away: Vec<NodeId>,
    pub slots_without_owner: usize,
}

pub(super) struct Table {
    map: Option<Arc<ShardMap>>,
    /// When this map was installed.
    since: Instant,
    pub clients: BTreeMap<NodeId, Client>,
}

impl Default for Table {
    fn default() -> Self {
        Self::new(None, BTreeMap::new())
    }
}

impl Table {
    pub fn new(map: Option<Arc<ShardMap>>, clients: BTreeMap<NodeId, Client>) -> Self {
        Self { map, since: Instant::now(), clients }
    }

    fn owner(&self, key: Key) -> Result<(&Client, Slot, Attachment), HoldReason> {
        let map = self.map.as_ref().ok_or(HoldReason::NoMap)?;
        let slot = key.slot(map);
        let owner = map.owner(slot).ok_or(HoldReason::NoOwner)?;
        let client = self.clients.get(&owner.node).ok_or(HoldReason::Unreachable)?;
        let generation = client.generation().ok_or(HoldReason::Unreachable)?;
        Ok((client, slot, Attachment { node: owner.node, epoch: owner.epoch, generation }))
    }

    fn target(&self, key: Key) -> Result<Target, HoldReason> {
        self.owner(key).map(|(client, slot, attachment)| Target { client: client.clone(), slot, attachment })
    }

    fn attachment(&self, key: Key) -> Option<Attachment> {
        self.owner(key).ok().map(|(_, _, attachment)| attachment)
    }
}

/// Readers' side of the routing table. Shared by all sessions.
pub struct Routes {
    table: ArcSwap<Table>,
    /// Incremented whenever a held command may now succeed: a newer map arrived, or a connection came up.
    changes: watch::Sender<u64>,
    /// The newest map version that a node has named in a refusal.
    newest_known: watch::Sender<MapVersion>,
    /// Limits the log lines about owners that are connected but fail requests.
    failing_owners: Recurring,
    stored_texts: Arc<StoredExternalIds>,
    encryption: OnceLock<EncryptionPolicy>,
}

impl Routes {
    pub fn new() -> Arc<Self> {
        Arc::new(Self {
            table: ArcSwap::default(),
            changes: watch::Sender::new(0),
            newest_known: watch::Sender::new(MapVersion::ZERO),
            failing_owners: Recurring::default(),
            stored_texts: Arc::default(),
            encryption: OnceLock::new(),
        })
    }

    /// Records the configured policy. Only the first call has an effect.
    pub fn set_encryption_policy(&self, policy: EncryptionPolicy) {
        self.encryption.get_or_init(|| policy);
    }

    /// The cluster's policy, for conversations that have none of their own.
    pub fn encryption_policy(&self) -> EncryptionPolicy {
        self.encryption.get().copied().unwrap_or_default()
    }

    pub fn stored_texts(&self) -> &Arc<StoredExternalIds> {
        &self.stored_texts
    }

    pub fn map(&self) -> Option<Arc<ShardMap>> {
        self.table.load().map.clone()
    }

    /// Groups items by slot. Returns `None` if there is no map yet.
    pub fn by_slot<T: Clone>(
        &self,
        all: &[T],
        slot_of: impl Fn(SlotCount, &T) -> Slot,
    ) -> Option<BTreeMap<Slot, Vec<T>>> {
        let table = self.table.load();
        let slots = table.map.as_ref()?.slot_count();
        let mut by_slot: BTreeMap<Slot, Vec<T>> = BTreeMap::new();
        for it in all {
            by_slot.entry(slot_of(slots, it)).or_default().push(it.clone());
        }
        Some(by_slot)
    }

    /// The cluster's level. It is never below [`OLDEST`], because the map of such a cluster is not installed.
    pub fn level(&self) -> Level {
        self.table.load().map.as_ref().map_or(OLDEST, |map| map.level())
    }

    pub fn version(&self) -> MapVersion {
        self.table.load().map.as_ref().map_or(MapVersion::ZERO, |map| map.version())
    }

    /// What can be served now, as far as this router can tell.
    pub fn health(&self) -> Health {
        let table = self.table.load();
        let Some(map) = &table.map else { return Health::default() };
        let mut owners = BTreeSet::new();
        let mut slots_without_owner = 0;
        for (_, entry) in map.slots() {
            match entry.owner {
                Some(node) => drop(owners.insert(node)),
                None => slots_without_owner += 1,
            }
        }
        let is_up = |client: &Client| client.generation().is_some();
        let reaches_a_node = table.clients.values().any(is_up);
        let owners_away = owners.into_iter().filter(|node| !table.clients.get(node).is_some_and(is_up)).collect();
        Health { has_map: true, reaches_a_node, owners_away, slots_without_owner }
    }

    pub fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    /// Wakes the tasks that wait for a change.
    pub fn changed(&self) {
        self.changes.send_modify(|count| *count = count.wrapping_add(1));
    }

    pub(super) fn publish(&self, table: Table) {
        self.table.store(Arc::new(table));
        self.changed();
    }

    pub(super) fn table(&self) -> Guard<Arc<Table>> {
        self.table.load()
    }

    /// Empty until there is a map.
    pub(super) fn connected_nodes(&self) -> Vec<Client> {
        let table = self.table.load();
        table.clients.values().filter(|node| table.map.is_some() && node.generation().is_some()).cloned().collect()
    }

    pub(super) fn newest_known(&self) -> watch::Receiver<MapVersion> {
        self.newest_known.subscribe()
    }

    /// The owner of the key's slot, if it is known and connected. Never waits, so that callers keep their order.
    pub fn target(&self, key: Key) -> Result<Target, HoldReason> {
        self.table.load().target(key)
    }

    /// Sends the current owner a call that may be lost, and that gets no answer.
    pub fn send_one_way(&self, key: Key, call: Call) {
        if let Ok((client, ..)) = self.table.load().owner(key) {
            let _dropped = client.send_one_way(call);
        }
    }

    /// Waits until the key's target differs from `known`.
    async fn moves(&self, key: Key, known: Option<Attachment>) {
        let mut changes = self.changes();
        // `changed` cannot fail, because `self` holds the sender.
        while self.table.load().attachment(key) == known && changes.changed().await.is_ok() {}
    }

    /// Waits for the first map, and not past `deadline`.
    pub async fn wait_for_map(&self, deadline: Instant) {
        let mut changes = self.changes();
        let known = async { while self.table.load().map.is_none() && changes.changed().await.is_ok() {} };
        let _late = timeout_at(deadline, known).await;
    }

    /// Calls the current owner once. It gives up at `deadline` or when the owner changes, because a deposed owner may
    /// never answer. It also returns the owner that was called.
    pub async fn attempt(
        &self,
        key: Key,
        call: Call,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> (AttemptOutcome, Option<Attachment>) {
        let target = match self.target(key) {
            Ok(target) => target,
            Err(reason) => return (AttemptOutcome::Hold { reason, newer: None }, None),
        };
        if call.level() > self.level() {
            return (AttemptOutcome::Hold { reason: HoldReason::Level, newer: None }, None);
        }
        let left = deadline.saturating_duration_since(Instant::now());
        let options = CallOptions::within(left).traced(trace);
        let attempt_outcome = tokio::select! {
            // Poll the call first: its first poll sends it, and callers rely on that order.
            biased;
            outcome = target.client.call(call, options) => judge(outcome, target.attachment.epoch),
            () = self.moves(key, Some(target.attachment)) => AttemptOutcome::Hold { reason: HoldReason::Moved, newer: None },
        };
        self.log_attempt(&attempt_outcome, target.attachment.node);
        if let AttemptOutcome::Hold { newer: Some(version), .. } = attempt_outcome {
            self.newest_known.send_if_modified(|newest| {
                let newer = version > *newest;
                *newest = (*newest).max(version);
                newer
            });
        }
        (attempt_outcome, Some(target.attachment))
    }

    /// Logs when requests to owners start failing, and when they recover.
    fn log_attempt(&self, attempt_outcome: &AttemptOutcome, node: NodeId) {
        let now = std::time::Instant::now();
        match attempt_outcome {
            AttemptOutcome::Hold { reason: reason @ (HoldReason::StoreUnavailable | HoldReason::NoAnswer), .. } => {
                if let Some(Trouble { failures, .. }) = self.failing_owners.failed(now) {
                    tracing::warn!(%node, reason = reason.as_str(), failures, "requests to a node are failing");
                }
            }
            AttemptOutcome::Hold { .. } => {}
            AttemptOutcome::Answered(_) | AttemptOutcome::Refused(_) => {
                if let Some(Trouble { failures, seconds }) = self.failing_owners.worked(now) {
                    tracing::info!(failures, seconds, "nodes have recovered");
                }
            }
        }
    }

    /// Retries until the outcome is final. At `deadline` it returns the last `Hold`. Unlike [`attempt`](Self::attempt),
    /// it first stores the texts of the user ids that the call names.
    pub async fn hold(
        &self,
        key: Key,
        call: &Call,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> (AttemptOutcome, Option<Attachment>) {
        let lacking = self.stored_texts.lacking(call.mapped_users());
        // Boxed, so that this rare path does not enlarge the future of every read.
        if !lacking.is_empty()
            && let Err(unanswered) = Box::pin(self.store_texts(&lacking, deadline, trace)).await
        {
            return (unanswered.into(), None);
        }
        self.retry(key, call, deadline, trace).await
    }

    /// As [`hold`](Self::hold), without storing external user ids.
    pub async fn retry(
        &self,
        key: Key,
        call: &Call,
        deadline: Instant,
        trace: Option<Trace>,
    ) -> (AttemptOutcome, Option<Attachment>) {
        let mut failures = 0;
        loop {
            let (attempt_outcome, attachment) = self.attempt(key, call.clone(), deadline, trace).await;
            match attempt_outcome {
                AttemptOutcome::Hold { reason, .. } if Instant::now() < deadline => {
                    count_retry(reason, failures);
                    failures += 1;
                    self.wait_to_retry(key, failures, deadline).await;
                }
                attempt_outcome => return (attempt_outcome, attachment),
            }
        }
    }

    /// Waits out the backoff after `failures` attempts, ending early at `deadline` or when the key's target changes. A
    /// new map resets the backoff, because its owner may be ready at once.
    pub async fn wait_to_retry(&self, key: Key, failures: u32, deadline: Instant) {
        let (known, since) = {
            let table = self.table.load();
            (table.attachment(key), table.since)
        };
        let wait: Duration = backoff(failures, rand::random()).min(since.elapsed().max(backoff(1, rand::random())));
        let left = deadline.saturating_duration_since(Instant::now());
        tokio::select! {
            () = sleep(wait.min(left)) => {}
            () = self.moves(key, known) => {}
        }
    }
}

/// Counts a retry of a call that has failed so many times before.
pub fn count_retry(reason: HoldReason, failures: u32) {
    if failures == 0 {
        metrics::counter!(HOLDS, "reason" => reason.as_str()).increment(1);
    }
    metrics::counter!(RETRIES, "reason" => reason.as_str()).increment(1);
}
