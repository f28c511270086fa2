//! Turns what processes report into checks. Pure, and shared by `tertuliactl doctor` and the nodes' routine checks.

mod clocks;
mod nodes;
mod processes;

use std::{borrow::Borrow, fmt::Write as _};

use tertulia_wire::cluster::{Check, Severity};

pub use self::{
    clocks::{ClockReading, check_clocks},
    nodes::{
        Statuses, answering, cluster_faults, issuers, merge, missing_links, names, needs_issuer, reachable,
        unserved_slots,
    },
    processes::{Process, REDIS_DATABASE, differences, list_processes, troubles},
};

/// The most processes that one check names.
const NAMED_MAX: usize = 3;

pub const fn is_problem(check: &Check) -> bool {
    matches!(check.severity, Severity::Problem)
}

/// Formats as `node-1, node-2, node-3, 2 more`.
pub fn some_of(names: &[impl Borrow<str>]) -> String {
    match names.split_at_checked(NAMED_MAX) {
        Some((first, rest)) if !rest.is_empty() => format!("{}, {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

pub fn as_text(checks: &[Check]) -> String {
    let width = checks.iter().map(|check| check.subject.len()).max().unwrap_or_default();
    let mut text = String::new();
    for Check { severity, subject, text: what, fix } in checks {
        let severity = severity.as_str();
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{severity:<7}  {subject:<width$}  {what}");
        let _ = fix.iter().try_for_each(|fix| writeln!(text, "{:<7}  {:<width$}  fix: {fix}", "", ""));
    }
    text
}
