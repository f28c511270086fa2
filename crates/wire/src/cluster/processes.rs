//! What processes tell nodes about themselves, and the checks behind `tertuliactl doctor`.
//!
//! Routers and workers are not in the shard map. A node knows them, in memory, for as long as they are connected.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tertulia_shard_map::{RouterId, StoreId};

use super::ProcessCall;

/// The most checks that one process reports, and the most bytes of each text that it sends.
const CHECKS_MAX: usize = 64;
const TEXT_BYTES_MAX: usize = 1_024;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProcessAnswer {
    Report,
    Routers(Vec<(RouterId, String)>),
    Checks(Vec<Check>),
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessReport {
    /// `host:port` of a node's cluster port or a router's client port, as other machines reach it.
    pub address: Option<String>,
    /// The same of the port with its metrics.
    pub metrics_address: Option<String>,
    /// Its Unix time when it sent the report.
    pub clock_ms: i64,
}

impl ProcessCall {
    /// A node keeps reports and findings in memory, so it refuses large ones.
    pub fn is_within_limits(&self) -> bool {
        let fits = |text: &String| text.len() <= TEXT_BYTES_MAX;
        match self {
            Self::Report(report) => report.address.iter().chain(&report.metrics_address).all(fits),
            Self::Findings(checks) => {
                let mut texts = checks.iter().flat_map(|it| [&it.subject, &it.text].into_iter().chain(&it.fix));
                checks.len() <= CHECKS_MAX && texts.all(fits)
            }
            Self::Routers | Self::Check(_) | Self::CheckLocation { .. } => true,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CheckScope {
    /// The node's stores, Redis and certificates.
    Node,
    /// The clocks of the connected processes, and what only routers and workers can check.
    Processes,
    Redis,
    Move {
        source: StoreId,
        target: StoreId,
    },
}

/// The result of one check.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Check {
    pub severity: Severity,
    /// Such as `store 2`, `Redis` or `bucket`.
    pub subject: String,
    pub text: String,
    /// The command or the step that mends it.
    pub fix: Option<String>,
}

/// The worst comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Something does not work.
    Problem,
    /// Something will stop working, or works only until the next failure.
    Warning,
    Ok,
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

    /// The worst comes first. A subject is called sound once, and only if nothing is wrong with it. What a router has found
    /// beside the nodes is not repeated.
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
