//! Hands a store from one container without a disk to the next (ADR 72).
//!
//! Invariants: a start that is refused has not changed the store. Taking the lease fences off every earlier holder,
//! which alone guarantees one committer per slot (I5 in `ARCHITECTURE.md`). The rest of this module only decides which
//! container serves, and whether clients must reload their conversation lists.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use tertulia_runtime::{
    config::{Config, Teams, Unusable},
    telemetry::Recurring,
};
use tertulia_shard_map::{
    Change, ClusterId, Epoch, HeldSlot, Incarnation, Inherited, Level, NodeId, Rev, SlotCount, StoreId,
};
use tertulia_wire::cluster::{LEVEL, OLDEST};
use tokio::time::{Instant, sleep, timeout};

use crate::{
    cluster::{losses, raft::Raft, upgrade::Obstacle},
    errors,
    store::{LeaseRequest, LeaseSession, Store, StoreError, StoredLease, UnsetKeys, Writer},
};

const NODE: NodeId = NodeId::new(1);
const STORE: StoreId = StoreId::new(1);
const POLL_INTERVAL: Duration = Duration::from_millis(500);
const CONFIRMATION_POLL: Duration = Duration::from_millis(25);
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a holder must be missing before a displaced container serves again.
const GONE_AFTER: Duration = Duration::from_secs(2);
/// Replaces [`GONE_AFTER`] after an outage of Postgres, because the holder may need several attempts to reconnect.
const GONE_AFTER_OUTAGE: Duration = Duration::from_secs(15);

/// The fewest Postgres connections that a container needs. With fewer, its node gets ready but cannot open its lanes.
const CONNECTIONS_MIN: i64 = 16;

/// A container's store, before the container has its lease.
pub struct Applicant {
    store: Store,
    slots: SlotCount,
    teams: Teams,
    supported: Level,
}

/// What a node starts with in place of its folder's state.
#[derive(Clone)]
pub struct LeasedStart {
    pub cluster: ClusterId,
    pub incarnation: Incarnation,
    pub level: Level,
    pub inherited: Inherited,
    /// The node sets this, for the lease to read its map and raise its level.
    pub raft: Arc<OnceLock<Raft>>,
}

/// The lease, while this container holds it.
pub struct Lease {
    applicant: Applicant,
    leased_start: LeasedStart,
    /// The store's record just after the lease was taken.
    taken: StoredLease,
    session: Option<LeaseSession>,
    /// Whether the session has lasted since then. A fail-over or a restart, which can lose commits, would have ended it.
    is_unbroken: bool,
}

impl Applicant {
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let dsn = config.stores.get(&STORE).context("the configuration has no store 1")?.dsn.expose();
        let store = Store::new(STORE, dsn, Writer { node: NODE, incarnation: Incarnation::ZERO }, 1)
            .map_err(|error| Unusable::value("DATABASE_URL", error))?
            .with_unset_keys(UnsetKeys::of(config));
        let supported = config.cluster.level_max.map_or(LEVEL, |max| max.min(LEVEL));
        Ok(Self { store, slots: config.cluster.slots, teams: config.conversations.teams, supported })
    }

    /// Takes the lease from whoever holds it, or creates the cluster.
    pub async fn displace(self) -> anyhow::Result<Lease> {
        let failures = Recurring::default();
        loop {
            let attempt = async {
                let session = self.store.lease_session().await?;
                let available = session.connections_available().await?;
                ensure!(
                    available >= CONNECTIONS_MIN,
                    "the server of DATABASE_URL leaves {available} connections, and a container needs {CONNECTIONS_MIN}: raise its limit"
                );
                self.try_take(session.read().await?).await
            };
            if let Some(taken) = retriable(attempt.await, &failures)?.flatten() {
                return Ok(self.into_lease(taken).await);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Whether another container serves, and so would go on if this one refused to start.
    pub async fn has_running_holder(&self) -> bool {
        let asked = async {
            let session = self.store.lease_session().await?;
            let Some(stored) = session.read().await? else { return Ok(false) };
            session.is_running(stored.holder).await
        };
        asked.await.unwrap_or(false)
    }

    /// Takes the lease once its holder is gone.
    pub async fn wait_for_turn(self) -> anyhow::Result<Lease> {
        let (failures, mut gone_after) = (Recurring::default(), GONE_AFTER);
        loop {
            let attempt = async { self.try_take(Some(self.until_holder_is_gone(&mut gone_after).await?)).await };
            match retriable(attempt.await, &failures)? {
                Some(Some(taken)) => return Ok(self.into_lease(taken).await),
                Some(None) => {}
                None => gone_after = GONE_AFTER_OUTAGE,
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Asks the lease's holder to raise the cluster's level now instead of at the scheduled time. Returns the new level
    /// once it is raised.
    pub async fn raise_level(&self) -> anyhow::Result<Level> {
        let session = self.store.lease_session().await?;
        let level = session.make_level_due().await?.context("the database has no container's cluster")?;
        while let Some(stored) = session.read_again().await?.filter(|it| it.level < level) {
            ensure!(session.is_running(stored.holder).await?, "no container runs: the next one raises the level");
            sleep(POLL_INTERVAL).await;
        }
        Ok(level)
    }

    async fn until_holder_is_gone(&self, gone_after: &mut Duration) -> Result<StoredLease, StoreError> {
        let (session, mut seen_at) = (self.store.lease_session().await?, Instant::now());
        loop {
            // Without a record, a restore is under way.
            let stored = session.read().await?.ok_or(StoreError::Unreadable("the cluster's record is missing"))?;
            if session.is_running(stored.holder).await? {
                (seen_at, *gone_after) = (Instant::now(), GONE_AFTER);
            } else if seen_at.elapsed() >= *gone_after {
                return Ok(stored);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn check(&self, stored: &StoredLease) -> anyhow::Result<()> {
        let Self { supported, .. } = self;
        let StoredLease { cluster, slots, level, .. } = stored;
        ensure!(
            stored.is_of_containers,
            "DATABASE_URL names a store of cluster {cluster}, which no container has set up: give this one its own database"
        );
        if level > supported {
            let cause = if *level > LEVEL { "this image supports" } else { "TERTULIA__CLUSTER__LEVEL_MAX allows" };
            bail!(
                "the cluster is at level {level}, but {cause} only level {supported}: a rollback is no longer possible"
            );
        }
        ensure!(
            *slots == i32::from(self.slots.get()),
            "the cluster was created with {slots} slots: set TERTULIA__CLUSTER__SLOTS={slots}"
        );
        ensure!(
            !stored.has_teams || self.teams != Teams::Unset,
            "the cluster has teams: set TERTULIA__CONVERSATIONS__TEAMS as before, or to off to join all teams"
        );
        Ok(())
    }

    /// Refuses to take over from a running container whose data needs [a stop](super::upgrade).
    async fn convert_if_stopped(&self, stored: &StoredLease) -> anyhow::Result<()> {
        let obstacle = match stored.level {
            level if level < OLDEST => Obstacle::LevelTooLow(level),
            _ if self.store.has_old_layout().await? => Obstacle::OldLayout(STORE),
            _ => return Ok(()),
        };
        ensure!(!self.store.lease_session().await?.is_running(stored.holder).await?, obstacle);
        Ok(self.store.convert(stored.cluster).await?)
    }

    /// `None` if the store is no longer as `seen`.
    async fn try_take(&self, seen: Option<StoredLease>) -> anyhow::Result<Option<Taken>> {
        let (slots, supported) = (self.slots, self.supported);
        let mut request =
            LeaseRequest { cluster: new_cluster_id(), slots, level: supported, holder: Incarnation::ZERO, supported };
        if let Some(seen) = seen {
            self.check(&seen)?;
            if !self.store.lease_session().await?.is_whole().await? {
                return Err(StoreError::Unreadable("indexes are missing, as while a dump is restored").into());
            }
            self.convert_if_stopped(&seen).await?;
            request = LeaseRequest { cluster: seen.cluster, level: seen.level, holder: seen.holder, ..request };
        }
        drop(self.store.migrated().await?);
        let session = self.store.lease_session().await?;
        let Some((incarnation, epoch)) = session.take(request).await? else { return Ok(None) };
        // If another start has followed at once, this one is displaced at its first poll.
        let stored = session.read_again().await?.ok_or(StoreError::Unreadable("lease"))?;
        let level = request.level.max(OLDEST);
        if level > request.level {
            session.raise_level(incarnation, level).await?;
        }
        let record = StoredLease { holder: incarnation, level, ..stored };
        Ok(Some(Taken { session, record, epoch, predecessor: request.holder }))
    }

    async fn into_lease(self, taken: Taken) -> Lease {
        let confirmed = timeout(CONFIRMATION_TIMEOUT, taken.confirmation()).await.ok().and_then(Result::ok).flatten();
        let Taken { session, record, epoch, predecessor } = taken;
        let StoredLease { cluster, holder: incarnation, level, .. } = record;
        let message = match (predecessor, confirmed) {
            (Incarnation::ZERO, _) => "created the cluster",
            (_, Some(_)) => "took over from the running container",
            (_, None) => "took over without a running predecessor: clients will reload their lists",
        };
        tracing::info!(%cluster, %incarnation, "{message}");
        let inherited = Inherited {
            slots: self.slots.slots().map(|slot| HeldSlot { slot, store: STORE, epoch }).collect(),
            revs_from: confirmed.unwrap_or_else(losses::new_revs),
            level: Some(level),
            topology: None,
        };
        let leased_start = LeasedStart { cluster, incarnation, level, inherited, raft: Arc::default() };
        Lease { applicant: self, leased_start, taken: record, session: Some(session), is_unbroken: true }
    }
}

struct Taken {
    session: LeaseSession,
    record: StoredLease,
    epoch: Epoch,
    predecessor: Incarnation,
}

impl Taken {
    /// Waits for the previous holder to confirm the hand-over by storing its `revs_from`, with which clients' revs stay
    /// valid. `None` if that holder ends without confirming.
    async fn confirmation(&self) -> Result<Option<Rev>, StoreError> {
        loop {
            // Check that it runs before reading the record. It confirms before it exits, so no confirmation is missed.
            let is_running = self.session.is_running(self.predecessor).await?;
            let stored = self.session.read_again().await?.filter(|it| it.holder == self.record.holder);
            match stored.map(|it| it.revs_from) {
                Some(None) if is_running => sleep(CONFIRMATION_POLL).await,
                revs_from => return Ok(revs_from.flatten()),
            }
        }
    }
}

impl Lease {
    pub fn leased_start(&self) -> LeasedStart {
        self.leased_start.clone()
    }

    /// Returns once another container has taken the lease. While the store does not answer, this container assumes that
    /// it still holds the lease.
    pub async fn hold(&mut self) {
        while self.is_held().await {
            sleep(POLL_INTERVAL).await;
        }
    }

    pub async fn is_held(&mut self) -> bool {
        // A second attempt, because a frozen container finds its session closed.
        for _ in 0..2 {
            match self.poll().await {
                Ok(is_held) => return is_held,
                Err(error) => {
                    tracing::debug!(error = %errors::chain(&error), "failed to read the lease");
                    (self.session, self.is_unbroken) = (None, false);
                }
            }
        }
        true
    }

    async fn poll(&mut self) -> Result<bool, StoreError> {
        let (own, supported) = (self.taken.holder, self.applicant.supported);
        let session = match &mut self.session {
            Some(session) => session,
            none => {
                let session = self.applicant.store.lease_session().await?;
                session.show_running(own).await?;
                none.insert(session)
            }
        };
        let stored = if self.is_unbroken { session.read_again().await? } else { session.read().await? };
        let raft = self.leased_start.raft.get();
        let map = raft.and_then(|raft| raft.map().borrow().clone());
        let is_own = |it: &StoredLease| {
            it.is_of_containers && it.table == self.taken.table && it.holder == own && it.newest_owner <= own
        };
        let Some(stored) = stored.filter(is_own) else {
            if let Some(map) = map.filter(|_| self.is_unbroken) {
                session.confirm(own, map.revs_from(), self.taken.table).await?;
            }
            return Ok(false);
        };
        // The store's level rises first, so that no older image starts on what the new level writes.
        if stored.level < supported && stored.is_level_due {
            session.raise_level(own, supported).await?;
        } else if let Some((raft, map)) = raft.zip(map)
            && map.level() < stored.level
            && let Ok(Ok(_)) = timeout(POLL_INTERVAL, raft.propose(Change::RaiseLevel { to: stored.level })).await
        {
            tracing::info!(cluster_level = %stored.level, "raised the cluster level: older images are refused from now on");
        }
        Ok(true)
    }
}

pub fn new_cluster_id() -> ClusterId {
    let now_ms = tertulia_runtime::clock::unix_ms().unsigned_abs();
    ClusterId::from_u128((u128::from(now_ms) << 80) | (rand::random::<u128>() >> 48))
}

/// Logs a store's failure that may pass, and returns `None` for it.
fn retriable<T>(outcome: anyhow::Result<T>, failures: &Recurring) -> anyhow::Result<Option<T>> {
    let Err(error) = outcome else { return outcome.map(Some) };
    if matches!(
        error.downcast_ref(),
        None | Some(StoreError::Migration(_) | StoreError::MissingKeys(_) | StoreError::TransactionPooler)
    ) {
        return Err(error);
    }
    if failures.failed(std::time::Instant::now()).is_some() {
        tracing::warn!(error = %format_args!("{error:#}"), "cannot take the store's lease yet");
    }
    Ok(None)
}
