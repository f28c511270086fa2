//! A line for each node, router and worker, and the latencies of the whole cluster.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use tertulia_runtime::PeerName;
use tertulia_shard_map::{Level, ShardMap, StoreId};
use tertulia_wire::cluster::ProcessLevel;

use super::rounded;
use crate::admin::console::{
    look::{NodeReport, connected},
    measure::{Activity, Distribution, Measured, Percentiles, Targets},
};

/// One row of the console's process table. A field is `None` if it is unknown or does not apply to the role.
#[derive(Debug, Serialize)]
pub struct ProcessLine {
    pub name: String,
    role: &'static str,
    /// A node answers calls; a router or worker is connected to a node that does.
    answers: bool,
    /// Where its metrics are read.
    http_address: Option<String>,
    /// Whether its metrics could be read; `None` before the first attempt.
    has_metrics: Option<bool>,
    not_ready: Vec<String>,
    version: Option<String>,
    level: Option<Level>,
    started_ms: Option<i64>,
    pub memory_bytes: Option<u64>,
    memory_limit_bytes: Option<u64>,
    pub cpu_percent: Option<f64>,
    data_bytes: Option<u64>,
    disk_free_bytes: Option<u64>,
    disk_size_bytes: Option<u64>,
    pub sessions: Option<u64>,
    pub sends_per_s: Option<f64>,
    pub failed_sends_per_s: Option<f64>,
    ack: Option<Percentiles>,
    pub jobs_per_s: Option<f64>,
    jobs_running: Option<u64>,
}

/// Over all processes. `None` without observations.
#[derive(Debug, Serialize)]
pub struct Latency {
    /// At the router, from a send to its acknowledgement.
    pub ack: Option<Percentiles>,
    /// From the sender's router to the recipient's socket.
    pub delivery: Option<Percentiles>,
    pub commit: Option<Percentiles>,
}

/// The known processes and their metrics.
pub struct Processes<'a> {
    targets: &'a Targets,
    measured: &'a BTreeMap<PeerName, Option<Measured>>,
    all: BTreeSet<PeerName>,
    answering: BTreeSet<PeerName>,
    introduced: BTreeMap<PeerName, &'a ProcessLevel>,
}

impl<'a> Processes<'a> {
    /// Nodes are those of the map. Routers and workers are those of the configuration, and any others that are connected.
    pub fn new(
        map: Option<&ShardMap>,
        nodes: &'a [NodeReport],
        targets: &'a Targets,
        measured: &'a BTreeMap<PeerName, Option<Measured>>,
    ) -> Self {
        let is_edge = |name: &PeerName| matches!(name, PeerName::Router(_) | PeerName::Worker(_));
        let statuses = || nodes.iter().filter_map(|reported| reported.status.as_ref());
        let introduced: BTreeMap<_, _> = statuses().flat_map(connected).collect();
        let mut answering: BTreeSet<PeerName> = introduced.keys().copied().filter(is_edge).collect();
        let in_map = map.into_iter().flat_map(ShardMap::nodes).map(|(node, _)| PeerName::Node(node));
        let all = in_map.chain(targets.names().filter(is_edge)).chain(answering.iter().copied()).collect();
        answering.extend(statuses().map(|status| PeerName::Node(status.node)));
        Self { targets, measured, all, answering, introduced }
    }

    /// Nodes, routers, workers, each in order of id.
    pub fn lines(&self) -> Vec<ProcessLine> {
        self.all.iter().map(|name| self.line(*name)).collect()
    }

    pub fn latency(&self) -> Latency {
        Latency {
            ack: Distribution::merged(self.activities().map(|it| &it.ack)).percentiles(),
            delivery: Distribution::merged(self.activities().map(|it| &it.delivery)).percentiles(),
            commit: Distribution::merged(self.activities().flat_map(|it| it.commits.values())).percentiles(),
        }
    }

    pub fn commits_to(&self, store: StoreId) -> Option<Percentiles> {
        Distribution::merged(self.activities().filter_map(|it| it.commits.get(&store))).percentiles()
    }

    pub fn size_of(&self, store: StoreId) -> Option<u64> {
        self.present().find_map(|it| it.reading.store_bytes.get(&store).copied())
    }

    /// The last figures of a process that has gone are not shown as current.
    fn of(&self, name: PeerName) -> Option<&'a Measured> {
        self.measured.get(&name)?.as_ref().filter(|_| self.answering.contains(&name))
    }

    fn present(&self) -> impl Iterator<Item = &'a Measured> {
        self.all.iter().filter_map(|name| self.of(*name))
    }

    fn activities(&self) -> impl Iterator<Item = &'a Activity> {
        self.present().filter_map(|it| it.activity.as_ref())
    }

    fn line(&self, name: PeerName) -> ProcessLine {
        let role = match name {
            PeerName::Router(_) => "router",
            PeerName::Worker(_) => "worker",
            PeerName::Node(_) | PeerName::Operator => "node",
        };
        let (answers, measured) = (self.answering.contains(&name), self.of(name));
        let introduced = self.introduced.get(&name).filter(|_| answers);
        let reading = measured.map(|it| &it.reading);
        let counting = |wanted| measured.filter(|it| role == wanted && it.reading.version.is_some());
        let (router, worker) = (counting("router"), counting("worker"));
        let routing = router.and_then(|it| it.activity.as_ref());
        ProcessLine {
            name: name.to_string(),
            role,
            answers,
            http_address: self.targets.address(name).map(str::to_owned),
            has_metrics: self.measured.get(&name).map(|_| measured.is_some()),
            not_ready: measured.map(|it| it.not_ready.clone()).unwrap_or_default(),
            version: introduced.map(|it| it.version.clone()).or_else(|| reading?.version.clone()),
            level: introduced.map(|it| it.level),
            started_ms: reading.and_then(|it| it.started_s).map(|seconds| (seconds * 1_000.0) as i64),
            memory_bytes: reading.and_then(|it| it.memory_bytes),
            memory_limit_bytes: reading.and_then(|it| it.memory_limit_bytes),
            cpu_percent: measured.and_then(|it| it.activity.as_ref()?.cpu_percent).map(rounded),
            data_bytes: reading.and_then(|it| it.data_bytes),
            disk_free_bytes: reading.and_then(|it| it.disk_free_bytes),
            disk_size_bytes: reading.and_then(|it| it.disk_size_bytes),
            sessions: router.map(|it| it.reading.sessions),
            sends_per_s: routing.map(|it| rounded(it.sends_per_s)),
            failed_sends_per_s: routing.map(|it| rounded(it.failed_sends_per_s)),
            ack: routing.and_then(|it| it.ack.percentiles()),
            jobs_per_s: worker.and_then(|it| it.activity.as_ref()).map(|it| rounded(it.jobs_per_s)),
            jobs_running: worker.map(|it| it.reading.jobs_running),
        }
    }
}
