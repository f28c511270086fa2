//! What processes report to nodes about themselves, and the checks behind `tertuliactl doctor`.
//!
//! Routers and workers are not in the shard map. A node knows them, in memory, for as long as they are connected.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{RouterId, ShardMap, StoreId};

use super::ProcessCall;

/// The most checks that one process reports, and the most bytes of each text that it sends.
const CHECKS_MAX: usize = 64;
const TEXT_BYTES_MAX: usize = 1_024;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProcessReply {
    Report,
    Routers(Vec<(RouterId, String)>),
    Checks(Vec<Check>),
    Processes(Vec<ProcessEntry>),
    Map(Box<ShardMap>),
    Monitor(MonitorState),
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessReport {
    /// `host:port` of a node's cluster port or a router's client port, as other machines reach it.
    pub address: Option<String>,
    /// `host:port` of the process's metrics.
    pub metrics_address: Option<String>,
    /// Its Unix time when it sent the report.
    pub clock_ms: i64,
}

/// The status that a process reports about itself. Collecting it has no side effects.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessFacts {
    pub uptime_s: u64,
    /// The number of sessions. `None` for a worker.
    pub sessions: Option<u64>,
    /// Settings that must be the same in all processes that report them. None is secret.
    pub settings: BTreeMap<String, String>,
    /// Faults that the process has met in its normal work. One with the severity `Problem` keeps people from chatting or sending files.
    pub troubles: Vec<Check>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessEntry {
    /// Such as `router-2`.
    pub name: String,
    pub report: ProcessReport,
    /// `None` if the process has not answered in time.
    pub facts: Option<ProcessFacts>,
}

/// The state with which the remaining nodes continue after the loss of a majority. All of them get the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveredState {
    pub map: ShardMap,
    /// The highest Raft term and log index among the remaining nodes.
    pub term: u64,
    pub index: u64,
}

impl ProcessCall {
    /// A node keeps reports and findings in memory, so it refuses large ones.
    pub fn is_within_limits(&self) -> bool {
        let fits = |text: &String| text.len() <= TEXT_BYTES_MAX;
        let all_fit = |checks: &[Check]| {
            let mut texts = checks.iter().flat_map(|it| [&it.subject, &it.text].into_iter().chain(&it.fix));
            checks.len() <= CHECKS_MAX && texts.all(fits)
        };
        match self {
            Self::Report(report) => report.address.iter().chain(&report.metrics_address).all(fits),
            Self::Findings(checks) => all_fit(checks),
            Self::Facts(ProcessFacts { settings, troubles, .. }) => {
                all_fit(troubles) && settings.len() <= CHECKS_MAX && settings.keys().chain(settings.values()).all(fits)
            }
            Self::Routers
            | Self::Check(_)
            | Self::CheckLocation { .. }
            | Self::Describe { .. }
            | Self::PlanRecovery { .. }
            | Self::Recover(_)
            | Self::Monitor => true,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckScope {
    /// The node's stores, Redis and certificates.
    Node,
    /// The clocks of the connected processes, and what only routers and workers can check.
    Processes,
    /// Whether Redis answers. Writes nothing.
    Redis,
    Move {
        source: StoreId,
        target: StoreId,
    },
    /// Whether anything blocks a store's writes, which is a problem, or a queue, which is a warning. Writes nothing.
    Serving,
    /// Commits in each store, and sends a probe through each queue to a worker.
    Probe,
    /// Whether slots can leave this store.
    MoveFrom(StoreId),
    /// The node's disk and issuer.
    Machine,
    /// Posts a test message to the monitor's webhook, and calls its heartbeat URL.
    TestAlert,
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Check {
    pub severity: Severity,
    /// Such as `store 2`, `Redis` or `bucket`.
    pub subject: String,
    pub text: String,
    /// The command or step that fixes the problem. Together with `subject` it identifies the fault, so it must not
    /// contain a number that changes between checks.
    pub fix: Option<String>,
}

/// What the routine checks have found. All nodes have a copy, so that any can take the checks over.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MonitorState {
    /// The worst first.
    pub open: Vec<OpenFinding>,
    /// The findings that were sent to the webhook, and not yet reported as resolved.
    pub announced: Vec<Check>,
}

/// A check that keeps failing.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct OpenFinding {
    pub check: Check,
    pub since_ms: i64,
}

/// Ordered from worst to best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Something does not work.
    Problem,
    /// Something will stop working, or works only until the next failure.
    Warning,
    Ok,
}

impl Severity {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Problem => "problem",
            Self::Warning => "warning",
            Self::Ok => "ok",
        }
    }
}

impl Check {
    /// The subject of a check that only nodes with an issuer have.
    pub const ISSUER: &str = "issuer";

    pub fn ok(subject: impl Into<String>, text: impl Into<String>) -> Self {
        Self { severity: Severity::Ok, subject: subject.into(), text: bounded(text.into()), fix: None }
    }

    pub fn warning(subject: impl Into<String>, text: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { severity: Severity::Warning, fix: Some(bounded(fix.into())), ..Self::ok(subject, text) }
    }

    pub fn problem(subject: impl Into<String>, text: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { severity: Severity::Problem, ..Self::warning(subject, text, fix) }
    }

    pub fn has_failed(&self) -> bool {
        self.severity != Severity::Ok
    }

    pub fn is_same_fault(&self, other: &Self) -> bool {
        self.subject == other.subject && self.fix == other.fix
    }

    /// Adds another case of the same fault.
    pub fn absorb(&mut self, other: &Self) {
        self.severity = self.severity.min(other.severity);
        self.text = bounded(format!("{}; {}", self.text, other.text));
    }

    /// Sorts checks, worst first, and removes duplicates. A subject keeps one passing check, and only if none of its
    /// checks failed.
    pub fn tidy(mut checks: Vec<Self>) -> Vec<Self> {
        checks.sort();
        checks.dedup_by(|later, kept| later.subject == kept.subject && later.text.starts_with(&kept.text));
        let mut subjects = BTreeSet::new();
        checks.retain(|check| subjects.insert(check.subject.clone()) || check.severity != Severity::Ok);
        checks
    }
}

fn bounded(mut text: String) -> String {
    text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
    text
}
