//! Tracks the slots that this node serves. It follows the map, takes newly assigned slots over in the stores, opens
//! them in every part of the node, and closes lost ones.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    future::pending,
    sync::Arc,
    time::Duration,
};

use futures_util::{StreamExt, stream::FuturesUnordered};
use tertulia_shard_map::{Epoch, ShardMap, Slot, StoreId};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    cluster::{
        slots::{Serving, SlotTable},
        store_catalog::StoreCatalog,
    },
    errors,
    fanout::FanoutHandle,
    jobs::webhooks::WebhooksHandle,
    log::lanes::Lanes,
    mailbox::MailboxHandle,
    metrics as names,
    store::{Stamp, Store, StoreError, StoredCursors, Stores, TakenSlot, Writer},
};

/// How many of a store's slots are taken over in one step. They serve while the next ones are taken, and each step fits
/// in [`TAKE_TIMEOUT`].
const TAKEN_AT_ONCE: usize = 128;
/// The timeout of one take-over step, including migrations and the creation of partitions.
const TAKE_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout for preparing a store when no slot waits for it.
const PREPARE_AHEAD_TIMEOUT: Duration = Duration::from_secs(2);
/// The retry delay after a failed take-over.
const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The parts of the node in which slots are opened.
pub struct Ownership {
    pub writer: Writer,
    pub stores: Stores,
    pub catalog: StoreCatalog,
    pub lanes: Lanes,
    pub fanout: FanoutHandle,
    pub mailboxes: MailboxHandle,
    pub webhooks: WebhooksHandle,
    pub table: SlotTable,
    pub teams: tertulia_runtime::config::Teams,
}

/// Runs until `stop`, or until a store turns out to belong to another cluster.
pub async fn run(
    ownership: Ownership,
    mut map: watch::Receiver<Option<Arc<ShardMap>>>,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let mut held = HashMap::new();
    let mut prepared = HashSet::new();
    loop {
        let current = map.borrow_and_update().clone();
        let complete = match current {
            Some(ref current) => {
                ownership.catalog.follow(current);
                ownership.follow(current, &mut held, &mut prepared).await?
            }
            None => true,
        };
        let prepare_ahead = async {
            if let Some(current) = current.as_ref().filter(|_| complete) {
                ownership.prepare_ahead(current, &mut prepared).await;
            }
            pending::<()>().await;
        };
        tokio::select! {
            () = stop.cancelled() => return Ok(()),
            changed = map.changed() => changed?,
            () = sleep(RETRY_PAUSE), if !complete => {}
            // A new map cancels the preparation, because following it is more urgent.
            () = prepare_ahead => {}
        }
    }
}

impl Ownership {
    async fn prepare(&self, store: &Store, map: &ShardMap) -> Result<(), StoreError> {
        let stamp = Stamp { cluster: map.cluster(), slots: map.slot_count() };
        store.prepare(stamp).await?;
        store.check_teams(self.teams).await
    }

    /// Migrates the map's other stores in advance, so that a take-over there is fast. Failures are retried when the
    /// store is needed.
    async fn prepare_ahead(&self, map: &ShardMap, prepared: &mut HashSet<StoreId>) {
        let stores = self.stores.all();
        for (&id, store) in stores.iter().filter(|(id, _)| map.store(**id).is_some()) {
            if prepared.contains(&id) {
                continue;
            }
            match timeout(PREPARE_AHEAD_TIMEOUT, self.prepare(store, map)).await {
                Ok(Ok(())) => drop(prepared.insert(id)),
                Ok(Err(error)) => {
                    tracing::debug!(store = %id, error = %errors::chain(&error), "failed to prepare the store in advance")
                }
                Err(_) => tracing::debug!(store = %id, "timed out preparing the store in advance"),
            }
        }
    }

    /// Opens and closes slots to match the map. Returns false if a take-over has to be retried.
    async fn follow(
        &self,
        map: &ShardMap,
        held: &mut HashMap<Slot, Serving>,
        prepared: &mut HashSet<StoreId>,
    ) -> anyhow::Result<bool> {
        let mut wanted = HashMap::new();
        // Skip sealed slots: they take no writes in either store, and the move's driver controls their fence.
        for (slot, _) in map.owned_by(self.writer.node).filter(|(_, entry)| entry.sealed_by.is_none()) {
            if let Some(owner) = map.owner(slot)
                && owner.incarnation == self.writer.incarnation
            {
                wanted.insert(slot, Serving { store: owner.store, epoch: owner.epoch });
            }
        }
        metrics::gauge!(names::SLOTS_OWNED).set(wanted.len() as f64);

        let lost: Vec<(Slot, Serving)> = held.extract_if(|slot, serving| wanted.get(slot) != Some(serving)).collect();
        self.table.set(held);
        for (slot, serving) in &lost {
            if let Some(lane) = self.lanes.of(serving.store, *slot) {
                lane.close(*slot);
            }
            self.fanout.close(*slot);
            self.mailboxes.close(*slot);
            self.webhooks.close(*slot);
        }

        let mut missing: BTreeMap<StoreId, Vec<(Slot, Epoch)>> = BTreeMap::new();
        for (slot, serving) in &wanted {
            if !held.contains_key(slot) {
                missing.entry(serving.store).or_default().push((*slot, serving.epoch));
            }
        }
        let started = Instant::now();
        missing.values_mut().for_each(|slots| slots.sort_unstable());
        // Take the stores concurrently, so that a slow one does not delay the others' slots.
        let mut takes: FuturesUnordered<_> = missing
            .iter()
            .map(|(&store, slots)| self.take_some(store, slots, (!prepared.contains(&store)).then_some(map)))
            .collect();
        let mut complete = true;
        while let Some(TakeOverStep { store, wanted, taken, rest }) = takes.next().await {
            let (taken, cursors) = match taken {
                Ok(taken) => taken,
                Err(
                    error @ (StoreError::Foreign(_)
                    | StoreError::HasTeams
                    | StoreError::MissingKeys(_)
                    | StoreError::Migration(_)),
                ) => {
                    return Err(anyhow::Error::new(error).context(format!("store {store} cannot be used")));
                }
                // `cluster::upgrade` converts the store, or says why it does not.
                Err(StoreError::OldLayout) => {
                    complete = false;
                    continue;
                }
                Err(error) => {
                    tracing::warn!(%store, error = %errors::chain(&error), "slots cannot be taken over yet");
                    if let Some(store) = self.stores.get(&store) {
                        store.meter().could_not_reach();
                    }
                    complete = false;
                    continue;
                }
            };
            prepared.insert(store);
            tracing::info!(%store, slots = taken.len(), wanted, left = rest.len(), took = ?started.elapsed(), "took slots over");
            for taken in taken {
                self.mailboxes.open(taken.slot, taken.epoch, store);
                self.fanout.open(taken, store);
                let new_consumers = self.webhooks.open(&taken, store, &cursors);
                if let Some(lane) = self.lanes.of(store, taken.slot) {
                    lane.open(taken, new_consumers);
                }
                held.insert(taken.slot, Serving { store, epoch: taken.epoch });
            }
            self.table.set(held);
            if !rest.is_empty() {
                takes.push(self.take_some(store, rest, None));
            }
        }
        Ok(complete)
    }

    /// Takes over up to [`TAKEN_AT_ONCE`] of `slots`. If `map` is given, the store is migrated first.
    async fn take_some<'a>(&self, id: StoreId, slots: &'a [(Slot, Epoch)], map: Option<&ShardMap>) -> TakeOverStep<'a> {
        let (now, rest) = slots.split_at(slots.len().min(TAKEN_AT_ONCE));
        let taking = async {
            let store = self
                .stores
                .get(&id)
                .ok_or(StoreError::Unreadable("this node cannot open the store: see tertuliactl doctor"))?;
            if let Some(map) = map {
                self.prepare(&store, map).await?;
            }
            let taken = store.take_slots(now).await?;
            let cursors = self.webhooks.cursors(&store, &taken).await?;
            Ok((taken, cursors))
        };
        // A store that hangs must not keep the others' slots closed for ever.
        let taken = timeout(TAKE_TIMEOUT, taking).await.unwrap_or(Err(StoreError::Unavailable(None)));
        TakeOverStep { store: id, wanted: now.len(), taken, rest }
    }
}

/// One step of a take-over in a store.
struct TakeOverStep<'a> {
    store: StoreId,
    wanted: usize,
    taken: Result<(Vec<TakenSlot>, StoredCursors), StoreError>,
    rest: &'a [(Slot, Epoch)],
}
