//! Feeds the [`desk`](super::desk) and performs the work that is due.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use tertulia_queue::JobStatus;
use tertulia_shard_map::{Epoch, Slot, StoreId, UserId};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::sleep,
};
use tokio_util::sync::CancellationToken;

use super::{
    desk::{Desk, DeskSettings, Due, Fact, Item, Wish},
    keeper::{KeeperHandle, Work},
    load::{Loaded, load},
};
use crate::{
    clock, metrics as names,
    offers::{AT_ONCE, Ended, OfferOutcome, Offers},
    peers::Peers,
    store::Store,
};

/// Lots of facts that are taken together.
const LOTS_AT_ONCE: usize = 64;
/// Slots that are loaded at the same time.
const LOADS_AT_ONCE: usize = 2;
/// After a load that failed.
const PAUSE_MS: i64 = 1_000;
/// Marks that a store is given together, and how often.
const MARKS_AT_ONCE: usize = 512;
const TICK: Duration = Duration::from_millis(200);

pub(super) enum Told {
    Open {
        slot: Slot,
        epoch: Epoch,
        store: StoreId,
    },
    Close(Slot),
    Attached {
        slot: Slot,
        user: UserId,
    },
    Left {
        slot: Slot,
        user: UserId,
    },
    /// Committed: the user has a device.
    Registered {
        slot: Slot,
        user: UserId,
    },
    /// There was no room for these.
    Missed(Vec<Fact>),
    Wants {
        item: Item,
        reply: oneshot::Sender<Option<Wish>>,
    },
}

pub(super) struct DeskParts {
    pub settings: DeskSettings,
    pub facts: mpsc::Receiver<Vec<Fact>>,
    pub told: mpsc::UnboundedReceiver<Told>,
    pub offers: Offers<Due>,
    pub outcomes: mpsc::Receiver<OfferOutcome<Due>>,
    pub stores: Arc<BTreeMap<StoreId, Store>>,
    pub peers: Peers,
    pub keepers: Arc<BTreeMap<StoreId, KeeperHandle>>,
}

struct Driver {
    desk: Desk,
    settings: DeskSettings,
    offers: Offers<Due>,
    stores: Arc<BTreeMap<StoreId, Store>>,
    peers: Peers,
    keepers: Arc<BTreeMap<StoreId, KeeperHandle>>,
    loads: JoinSet<(Slot, Epoch, Option<Loaded>)>,
    /// Slots that are being loaded, or not to be loaded before then.
    loading: HashMap<Slot, (Epoch, i64)>,
}

/// Runs until `stop`.
pub(super) async fn run(parts: DeskParts, stop: CancellationToken) -> anyhow::Result<()> {
    let DeskParts { settings, mut facts, mut told, offers, mut outcomes, stores, peers, keepers } = parts;
    let mut driver = Driver {
        desk: Desk::new(settings),
        settings,
        offers,
        stores,
        peers,
        keepers,
        loads: JoinSet::new(),
        loading: HashMap::new(),
    };
    let mut lots = Vec::new();
    loop {
        tokio::select! {
            biased;
            () = stop.cancelled() => return Ok(()),
            Some(told) = told.recv() => driver.told(told),
            Some(outcome) = outcomes.recv() => driver.outcome(outcome),
            Some(loaded) = driver.loads.join_next() => driver.loaded(loaded?),
            _ = facts.recv_many(&mut lots, LOTS_AT_ONCE) => {
                let now_ms = clock::unix_ms();
                for fact in lots.drain(..).flatten() {
                    driver.desk.fact(fact, now_ms);
                }
            }
            () = sleep(TICK) => {}
        }
        driver.proceed();
    }
}

impl Driver {
    fn told(&mut self, told: Told) {
        let now_ms = clock::unix_ms();
        match told {
            Told::Open { slot, epoch, store } => {
                self.loading.remove(&slot);
                self.desk.open(slot, epoch, store, now_ms);
            }
            Told::Close(slot) => self.desk.close(slot),
            Told::Attached { slot, user } => self.desk.attached(slot, user),
            Told::Left { slot, user } => self.desk.left(slot, user),
            Told::Registered { slot, user } => self.desk.registered(slot, user),
            Told::Missed(facts) => self.desk.missed(&facts),
            Told::Wants { item, reply } => {
                // Who asked may have gone.
                let _ = reply.send(self.desk.wants(&item));
            }
        }
    }

    fn outcome(&mut self, outcome: OfferOutcome<Due>) {
        match self.offers.ended(outcome, clock::unix_ms()) {
            Ended::Queued(statuses) => {
                for (due, _) in statuses.iter().filter(|(_, status)| *status == JobStatus::Final) {
                    self.desk.is_final(&due.item);
                }
            }
            Ended::NotTaken { offered, again_ms } => self.desk.not_taken(&offered, again_ms),
        }
    }

    fn loaded(&mut self, (slot, epoch, loaded): (Slot, Epoch, Option<Loaded>)) {
        let now_ms = clock::unix_ms();
        match loaded {
            Some(Loaded { users, untold, is_whole }) => {
                self.loading.remove(&slot);
                if !is_whole {
                    self.desk.not_loaded(slot, epoch);
                }
                self.desk.loaded(slot, epoch, users, untold, now_ms);
            }
            None => {
                self.loading.insert(slot, (epoch, now_ms + PAUSE_MS));
                self.desk.not_loaded(slot, epoch);
            }
        }
    }

    /// Whatever may be done now.
    fn proceed(&mut self) {
        let now_ms = clock::unix_ms();
        self.offers.offer(now_ms, || self.desk.due(now_ms, AT_ONCE));
        for handled in self.desk.take_handled(MARKS_AT_ONCE) {
            if let Some(keeper) = self.keepers.get(&handled.store)
                && keeper.try_send(Work::Handled(handled)).is_some()
            {
                self.desk.not_noted(handled);
            }
        }
        self.loading.retain(|_, (_, from_ms)| *from_ms > now_ms);
        for (slot, epoch, store) in self.desk.to_load() {
            if self.loads.len() >= LOADS_AT_ONCE {
                break;
            }
            if self.loading.contains_key(&slot) {
                continue;
            }
            let Some(store) = self.stores.get(&store).cloned() else { continue };
            self.loading.insert(slot, (epoch, i64::MAX));
            self.desk.loads(slot);
            let DeskSettings { expires_ms, items_max, .. } = self.settings;
            let (peers, since_ms) = (self.peers.clone(), now_ms - expires_ms);
            self.loads.spawn(async move {
                let loaded = load(&store, &peers, slot, since_ms, items_max).await;
                if let Err(error) = &loaded {
                    tracing::debug!(%slot, error = %clock::chain(&**error), "what is to be told of is not known yet");
                }
                (slot, epoch, loaded.ok())
            });
        }
        metrics::gauge!(names::NOTIFICATIONS_WAITING).set(self.desk.len() as f64);
    }
}
