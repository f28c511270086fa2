//! The reports of connected processes about themselves. This is the only record of routers and workers.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    mem,
    sync::Arc,
    time::Duration,
};

use parking_lot::{Mutex, MutexGuard};
use tertulia_runtime::{
    PeerName, clock,
    rpc::{Connection, ConnectionId},
};
use tertulia_wire::cluster::{Check, Notice, ProcessFacts, ProcessReport};
use tokio::time::{Instant, sleep};

/// How long to wait for a process's check results. Longer than the timeouts of its own checks.
const FINDINGS_TIMEOUT: Duration = Duration::from_secs(12);
/// How long to wait for a process's description. Longer than its Redis timeout.
const FACTS_TIMEOUT: Duration = Duration::from_secs(3);
const ANSWER_POLL: Duration = Duration::from_millis(50);
const LEFT_MAX: usize = 4_096;
/// How long a lost process stays listed, unless it is replaced.
const LOST_FOR: Duration = Duration::from_secs(3_600);
const LOST_MAX: usize = 64;

/// The connected and recently lost processes. Cheap to clone; clones share their state.
#[derive(Clone, Default)]
pub struct Directory {
    entries: Arc<Mutex<HashMap<ConnectionId, Entry>>>,
    left: Arc<Mutex<BTreeSet<PeerName>>>,
    /// The oldest first.
    lost: Arc<Mutex<Vec<Lost>>>,
}

/// A router or worker that has fallen silent without shutting down.
#[derive(Debug, Clone)]
pub struct Lost {
    pub name: PeerName,
    pub metrics_address: Option<String>,
    since: Instant,
}

impl Lost {
    /// Whether this is the same process. One that joins by address is renamed at each start, so addresses are compared
    /// too.
    fn is(&self, name: PeerName, report: &ProcessReport) -> bool {
        self.name == name
            || self.has_role_of(name)
                && self.metrics_address.is_some()
                && self.metrics_address == report.metrics_address
    }

    fn has_role_of(&self, name: PeerName) -> bool {
        mem::discriminant(&self.name) == mem::discriminant(&name)
    }
}

struct Entry {
    connection: Connection,
    listing: Listing,
    findings: Answered<Vec<Check>>,
    facts: Answered<ProcessFacts>,
}

/// The last answer, and when it came.
type Answered<T> = Option<(Instant, T)>;

#[derive(Debug, Clone)]
pub struct Listing {
    pub report: ProcessReport,
    received: Instant,
}

impl Listing {
    /// How far its clock is ahead of this node's, less the time that the report took.
    pub fn clock_ahead_ms(&self) -> i64 {
        self.report.clock_ms.saturating_sub(clock::unix_ms() - self.received.elapsed().as_millis() as i64)
    }
}

impl Directory {
    pub fn reported(&self, connection: &Connection, report: ProcessReport) {
        let listing = Listing { report, received: Instant::now() };
        let mut entries = self.entries.lock();
        if !entries.contains_key(&connection.id()) {
            // Remove this process from the lost ones, or else the oldest lost one of its role, which it replaces.
            let (name, mut lost) = (connection.peer(), self.lost_mut());
            let same = lost.iter().position(|it| it.is(name, &listing.report));
            same.or_else(|| lost.iter().position(|it| it.has_role_of(name))).map(|index| lost.remove(index));
        }
        let (findings, facts) = entries.remove(&connection.id()).map(|it| (it.findings, it.facts)).unwrap_or_default();
        entries.insert(connection.id(), Entry { connection: connection.clone(), listing, findings, facts });
    }

    pub fn found(&self, connection: &Connection, checks: Vec<Check>) {
        if let Some(entry) = self.entries.lock().get_mut(&connection.id()) {
            entry.findings = Some((Instant::now(), checks));
        }
    }

    pub fn described(&self, connection: &Connection, facts: ProcessFacts) {
        if let Some(entry) = self.entries.lock().get_mut(&connection.id()) {
            entry.facts = Some((Instant::now(), facts));
        }
    }

    pub fn went(&self, connection: &Connection) {
        let (name, mut entries) = (connection.peer(), self.entries.lock());
        if let Some(entry) = entries.remove(&connection.id())
            && connection.is_lost()
            && !matches!(name, PeerName::Node(_))
        {
            let gone = Lost { name, metrics_address: entry.listing.report.metrics_address, since: Instant::now() };
            let is_back = entries.values().any(|it| gone.is(it.connection.peer(), &it.listing.report));
            let mut lost = self.lost_mut();
            if !is_back && lost.len() < LOST_MAX {
                lost.push(gone);
            }
        }
        let mut left = self.left.lock();
        if connection.has_left() && left.len() < LEFT_MAX {
            left.insert(connection.peer());
        }
    }

    /// The routers and workers that were lost in the last hour, and that no other has replaced.
    pub fn lost(&self) -> Vec<Lost> {
        self.lost_mut().clone()
    }

    fn lost_mut(&self) -> MutexGuard<'_, Vec<Lost>> {
        let mut lost = self.lost.lock();
        lost.retain(|it| it.since.elapsed() < LOST_FOR);
        lost
    }

    /// The processes that have disconnected gracefully since the last call.
    pub fn take_left(&self) -> BTreeSet<PeerName> {
        mem::take(&mut self.left.lock())
    }

    /// Each process's report. If it has restarted, the newer connection wins.
    pub fn listings(&self) -> BTreeMap<PeerName, Listing> {
        let entries = self.entries.lock();
        let in_order: BTreeMap<_, _> = entries.iter().collect();
        in_order.into_values().map(|entry| (entry.connection.peer(), entry.listing.clone())).collect()
    }

    /// One of the process's [settings](ProcessFacts::settings). If they are not known yet, this asks for them.
    pub fn setting(&self, connection: &Connection, key: &str) -> Option<String> {
        let entries = self.entries.lock();
        let Some((_, facts)) = &entries.get(&connection.id())?.facts else {
            let _sent_or_gone = connection.notify(Notice::Describe);
            return None;
        };
        facts.settings.get(key).cloned()
    }

    /// Returns whether a router is connected.
    pub fn notify_a_router(&self, notice: &Notice) -> bool {
        let is_router = |entry: &&Entry| matches!(entry.connection.peer(), PeerName::Router(_));
        self.entries.lock().values().filter(is_router).any(|entry| entry.connection.notify(notice.clone()).is_ok())
    }

    /// Has every router and worker run its checks. `None` for one that has not answered in time.
    pub async fn ask_for_findings(&self) -> BTreeMap<PeerName, Option<Vec<Check>>> {
        self.ask(&Notice::Check, FINDINGS_TIMEOUT, |entry| &entry.findings).await
    }

    /// Asks every router and worker to describe itself. `None` for one that has not answered in time.
    pub async fn ask_for_facts(&self) -> BTreeMap<PeerName, Option<ProcessFacts>> {
        self.ask(&Notice::Describe, FACTS_TIMEOUT, |entry| &entry.facts).await
    }

    async fn ask<T: Clone>(
        &self,
        notice: &Notice,
        within: Duration,
        answer_in: fn(&Entry) -> &Answered<T>,
    ) -> BTreeMap<PeerName, Option<T>> {
        let is_asked = |entry: &&Entry| {
            !matches!(entry.connection.peer(), PeerName::Node(_)) && entry.connection.notify(notice.clone()).is_ok()
        };
        let began = Instant::now();
        let asked: Vec<ConnectionId> =
            self.entries.lock().values().filter(is_asked).map(|it| it.connection.id()).collect();
        let answers = || {
            let entries = self.entries.lock();
            let answer =
                |entry: &Entry| answer_in(entry).clone().filter(|(at, _)| *at >= began).map(|(_, answer)| answer);
            asked.iter().filter_map(|id| entries.get(id)).map(|it| (it.connection.peer(), answer(it))).collect()
        };
        loop {
            let answers: BTreeMap<_, _> = answers();
            if answers.values().all(Option::is_some) || began.elapsed() > within {
                return answers;
            }
            sleep(ANSWER_POLL).await;
        }
    }
}
