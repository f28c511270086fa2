//! The checks of `tertuliactl doctor` that a node runs, or gathers from the processes that are connected to it.

use std::{collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_connect::StoreUse;
use tertulia_runtime::{
    PeerName, clock,
    diagnosis::{ClockReading, check_clocks, some_of},
    issuer::Issuer,
    reload,
    report::check_expiry,
};
use tertulia_shard_map::{SlotCount, StoreId, StoreLocation};
use tertulia_wire::cluster::{Check, CheckScope, Severity, join::StoreRecord};
use tokio::time::timeout;

use super::{
    Shared,
    probes::{Depth, check_disk},
};
use crate::{
    cluster::directory::Lost,
    errors,
    store::{OpenReports, teams::UNDECIDED_MAX},
};

/// A slower reading of a store's clock is too inexact.
const CLOCK_TIMEOUT: Duration = Duration::from_secs(2);
/// A report or a held message that waits longer suggests that nobody reads the queue.
const REPORT_DAYS_MAX: i64 = 3;
const DAY_MS: i64 = 24 * 60 * 60 * 1_000;

impl Shared {
    pub(super) async fn check(&self, scope: CheckScope) -> Vec<Check> {
        match scope {
            CheckScope::Node => {
                let (stores, redis, machine, teams, retention, reports) = tokio::join!(
                    self.check_stores(self.serving()),
                    self.redis.check(),
                    self.check_machine(),
                    self.check_teams(),
                    self.check_retention(),
                    self.check_reports()
                );
                let (identity, network) = (vec![self.endpoint.identity().check()], self.endpoint.check_network());
                [stores, redis, machine, teams, retention, reports, identity, network, self.monitor.failing_urls()]
                    .concat()
            }
            CheckScope::Machine => self.check_machine().await,
            CheckScope::TestAlert => {
                // After a failed reload, the URLs in use are not those in the files.
                let stale = self.setup.facts(&self.config, &self.endpoint).troubles.into_iter();
                let stale = stale
                    .filter(|it| it.subject == reload::SUBJECT)
                    .map(|it| Check { severity: Severity::Problem, ..it });
                self.monitor.test_alert().await.into_iter().chain(stale).collect()
            }
            CheckScope::Processes => self.check_processes().await,
            CheckScope::Redis => vec![self.redis.check_presence().await],
            CheckScope::Serving => self.check_paths(Depth::Look).await,
            CheckScope::Probe => self.check_paths(Depth::Probe).await,
            CheckScope::MoveFrom(source) => self.check_store(source, StoreUse::MoveFrom).await,
            CheckScope::Move { source, target } => {
                let both = tokio::join!(
                    self.check_store(source, StoreUse::MoveFrom),
                    self.check_store(target, self.move_from([source]))
                );
                [both.0, both.1].concat()
            }
        }
    }

    /// Checks a store's new address. An existing store must have its data there. A new store must be empty, and able to
    /// receive slots.
    pub(super) async fn check_location(&self, id: StoreId, location: &StoreLocation) -> Vec<Check> {
        let subject = format!("store {id}");
        let store = match self.catalog.trial(id, location) {
            Ok(store) => store,
            Err(error) => return vec![unopened(subject, &errors::chain(&error).to_string())],
        };
        let map = self.map.borrow().clone();
        let is_known = map.as_ref().is_some_and(|map| map.store(id).is_some());
        let purpose = match &map {
            Some(map) if !is_known => self.move_from(map.stores().map(|(source, _)| source)),
            _ => self.serving(),
        };
        let mut checks = store.check(purpose, self.slots()).await;
        let Some(map) = map.filter(|_| checks.iter().all(|check| check.severity != Severity::Problem)) else {
            return checks;
        };
        let wrong = match store.former().await {
            Ok(Some(StoreRecord { cluster, store, .. })) if (cluster, store) != (map.cluster(), id.get().into()) => {
                format!("this database is store {store} of cluster {cluster}")
            }
            Ok(None) if map.held_by(id).next().is_some() => {
                "this database is empty, but the store has slots".to_owned()
            }
            Ok(_) => return checks,
            Err(error) => errors::chain(&error).to_string(),
        };
        checks.push(Check::problem(subject, wrong, "check the host and the database in --dsn"));
        checks
    }

    fn store_ids(&self) -> Vec<StoreId> {
        match &*self.map.borrow() {
            Some(map) => map.stores().map(|(id, _)| id).collect(),
            None => self.stores.all().keys().copied().collect(),
        }
    }

    fn serving(&self) -> StoreUse {
        if self.store_ids().len() > 1 { StoreUse::Serve } else { StoreUse::Sole }
    }

    pub(super) async fn check_stores(&self, purpose: StoreUse) -> Vec<Check> {
        join_all(self.store_ids().into_iter().map(|id| self.check_store(id, purpose))).await.concat()
    }

    /// The stores whose data this node checks: those whose first slot it owns.
    fn own_stores(&self) -> Vec<StoreId> {
        let Some(map) = self.map.borrow().clone() else { return Vec::new() };
        let is_own = |store: &StoreId| {
            let first = map.slot_count().slots().find(|slot| map.slot(*slot).store == *store);
            first.and_then(|slot| map.owner(slot)).is_some_and(|it| PeerName::Node(it.node) == self.setup.name())
        };
        self.store_ids().into_iter().filter(is_own).collect()
    }

    async fn check_retention(&self) -> Vec<Check> {
        let checks = self.own_stores().into_iter().map(async |id| {
            // A store that is down has a finding of its own.
            let (count, groups) = self.stores.get(&id)?.owned_groups_with_retention().await.ok()?;
            let listed = Vec::from_iter(groups.iter().map(ToString::to_string)).join(", ");
            let text = format!("groups in store {id} whose retention a user may have set: {count} ({listed})");
            let fix = "where your back end did not set them, set `retention_days` and `retention_messages` to 0";
            (count > 0).then(|| Check::warning("retention", text, fix))
        });
        join_all(checks).await.into_iter().flatten().collect()
    }

    async fn check_reports(&self) -> Vec<Check> {
        let now_ms = clock::unix_ms();
        let checks = self.own_stores().into_iter().map(async |id| {
            // A store that cannot be read has a finding of its own.
            let found = self.stores.get(&id)?.open_reports(now_ms - REPORT_DAYS_MAX * DAY_MS).await;
            let OpenReports { count, oldest_at_ms } = found.ok()??;
            let days = (now_ms - oldest_at_ms) / DAY_MS;
            let text =
                format!("open for more than {REPORT_DAYS_MAX} days in store {id}: {count}, the oldest for {days} days");
            Some(Check::warning("reports", text, "resolve them at the moderation desk, or with /v1/app/reports"))
        });
        join_all(checks).await.into_iter().flatten().collect()
    }

    async fn check_teams(&self) -> Vec<Check> {
        let stores = self.own_stores().into_iter().filter(|_| self.config.conversations.teams.are_on());
        let checks = stores.map(async |id| {
            let found = match self.stores.get(&id)?.undecided_conversations().await {
                Ok(found) => {
                    let (count, example) = found?;
                    let more = if count == UNDECIDED_MAX { " or more" } else { "" };
                    format!("conversations without a team in store {id}: {count}{more}, such as {example}")
                }
                Err(_) => format!("failed to count the conversations without a team in store {id}"),
            };
            Some(Check::warning("teams", found, "list all conversations, and give those a `team`, or `teamless`"))
        });
        join_all(checks).await.into_iter().flatten().collect()
    }

    pub(super) async fn check_machine(&self) -> Vec<Check> {
        let (disk, jobs) = tokio::join!(check_disk(self.setup.folder.clone()), self.check_setup_jobs());
        disk.into_iter().chain(jobs).chain(self.check_issuer()).collect()
    }

    async fn check_store(&self, id: StoreId, purpose: StoreUse) -> Vec<Check> {
        match (self.catalog.failures().remove(&id), self.stores.get(&id)) {
            (None, Some(store)) => store.check(purpose, self.slots()).await,
            (failure, _) => vec![unopened(format!("store {id}"), failure.as_deref().unwrap_or("its DSN is unknown"))],
        }
    }

    /// The requirements to check for a store that receives slots from `sources`.
    fn move_from(&self, sources: impl IntoIterator<Item = StoreId>) -> StoreUse {
        let mut sources = sources.into_iter().filter_map(|id| self.stores.get(&id));
        StoreUse::MoveTo { source_has_password: sources.all(|source| source.replicates_with_password()) }
    }

    fn check_issuer(&self) -> Vec<Check> {
        let fix = "run tertuliactl pki --issuer beside the CA's key, and copy issuer.pem and issuer.key to the nodes";
        match Issuer::load(&self.config.tls) {
            Ok(issuer) => issuer.map(|it| check_expiry(Check::ISSUER, it.expires_at(), fix)).into_iter().collect(),
            Err(error) => vec![Check::problem(Check::ISSUER, errors::chain(&error).to_string(), fix)],
        }
    }

    async fn check_processes(&self) -> Vec<Check> {
        let (answers, clocks) = tokio::join!(self.directory.ask_for_findings(), self.check_clocks());
        let mut found: BTreeMap<Check, Vec<String>> = BTreeMap::new();
        for (name, checks) in answers {
            let silent = || vec![Check::warning("processes", "did not finish their checks", "see their logs")];
            for check in checks.unwrap_or_else(silent) {
                found.entry(check).or_default().push(name.to_string());
            }
        }
        let named = |(check, names): (Check, Vec<String>)| match check.has_failed() {
            true => Check { text: format!("{} ({})", check.text, some_of(&names)), ..check },
            false => check,
        };
        found.into_iter().map(named).chain(clocks).chain(self.check_lost()).collect()
    }

    pub(super) async fn check_clocks(&self) -> Vec<Check> {
        let of_store = |id| async move {
            let ahead_ms = timeout(CLOCK_TIMEOUT, self.stores.get(&id)?.clock_ahead_ms()).await.ok()?.ok()?;
            Some(ClockReading { name: format!("store {id}"), ahead_ms })
        };
        let stores = join_all(self.store_ids().into_iter().map(of_store)).await;
        let processes = self.directory.listings().into_iter().map(|(name, listing)| (name, listing.clock_ahead_ms()));
        let processes = processes.chain([(self.setup.name(), 0)]);
        let processes = processes.map(|(name, ahead_ms)| ClockReading { name: name.to_string(), ahead_ms });
        check_clocks(processes.chain(stores.into_iter().flatten()).collect())
    }

    pub(super) fn check_lost(&self) -> Vec<Check> {
        let lost = |Lost { name, metrics_address, .. }| {
            let place = metrics_address.map(|address| format!(" at {address}")).unwrap_or_default();
            let text = format!("{name}{place} has stopped answering node-{}, without a shutdown", self.node);
            Check::warning(
                "processes",
                text,
                "start it again, and read the end of its log; if it runs, check UDP to the nodes",
            )
        };
        self.directory.lost().into_iter().map(lost).collect()
    }

    fn slots(&self) -> SlotCount {
        self.map.borrow().as_ref().map_or(self.config.cluster.slots, |map| map.slot_count())
    }
}

pub(super) fn unopened(subject: String, cause: &str) -> Check {
    let fix = "give every node the store's DSN (tertuliactl store set, or a section), and its password's file in cluster.secrets_dir";
    Check::problem(subject, cause, fix)
}
