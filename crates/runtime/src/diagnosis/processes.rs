//! Lists every process of the cluster, and compares the settings in which they must agree.

use std::collections::BTreeMap;

use serde::Serialize;
use tertulia_shard_map::Level;
use tertulia_wire::cluster::{Check, ProcessEntry, ProcessLevel};

use super::{Statuses, answering, some_of};

/// The name under which processes report the number of their Redis database.
pub const REDIS_DATABASE: &str = "the database in redis.url";

/// A process that has not described itself has only the first three fields.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub struct Process {
    pub process: String,
    pub version: String,
    pub level: Level,
    /// A node's cluster port, or a router's client port.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metrics_address: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uptime_s: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sessions: Option<u64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, String>,
    #[serde(skip)]
    troubles: Vec<Check>,
}

pub fn list_processes(statuses: &Statuses, entries: impl Iterator<Item = ProcessEntry>) -> Vec<Process> {
    let seen =
        answering(statuses).filter_map(|status| status.levels.as_ref()).flat_map(|it| it.processes.iter().cloned());
    merge(seen, entries)
}

/// Merges the nodes' lists, in which each process appears once per node.
fn merge(seen: impl Iterator<Item = ProcessLevel>, entries: impl Iterator<Item = ProcessEntry>) -> Vec<Process> {
    let process = |ProcessLevel { name, version, level }| {
        (name.clone(), Process { process: name, version, level, ..Process::default() })
    };
    let mut by_name: BTreeMap<String, Process> = seen.map(process).collect();
    for ProcessEntry { name, report, facts } in entries {
        let Some(process) = by_name.get_mut(&name) else { continue };
        (process.address, process.metrics_address) = (report.address, report.metrics_address);
        if let Some(facts) = facts {
            (process.uptime_s, process.sessions) = (Some(facts.uptime_s), facts.sessions);
            (process.settings, process.troubles) = (facts.settings, facts.troubles);
        }
    }
    by_name.into_values().collect()
}

/// Collects the problems that the processes report: those that prevent chatting, or soon may.
pub fn troubles(processes: &[Process]) -> Vec<Check> {
    let mut found: BTreeMap<&Check, Vec<&str>> = BTreeMap::new();
    for process in processes {
        process.troubles.iter().for_each(|check| found.entry(check).or_default().push(&process.process));
    }
    let named = |(check, names): (&Check, Vec<&str>)| Check {
        text: format!("{} ({})", check.text, some_of(&names)),
        ..check.clone()
    };
    let has_no_router = !processes.is_empty() && !processes.iter().any(|it| it.process.starts_with("router-"));
    let no_router =
        has_no_router.then(|| Check::problem("routers", "none is connected, so nobody can chat", "start a router"));
    found.into_iter().map(named).chain(no_router).collect()
}

/// The settings that are not the same everywhere. Only another Redis database is certain to be a mistake.
pub fn differences(processes: &[Process]) -> Vec<Check> {
    let mut settings: BTreeMap<&str, BTreeMap<&str, Vec<&str>>> = BTreeMap::new();
    for process in processes {
        for (key, value) in &process.settings {
            settings.entry(key).or_default().entry(value).or_default().push(&process.process);
        }
    }
    let check = |(key, values): (&str, BTreeMap<&str, Vec<&str>>)| {
        let values: Vec<String> = values.iter().map(|(value, names)| format!("{value} ({})", some_of(names))).collect();
        let (text, fix) = (
            format!("{key} differs: {}", values.join("; ")),
            "give all processes the same, and restart those that change",
        );
        if key == REDIS_DATABASE {
            Check::problem("settings", text, fix)
        } else {
            Check::warning("settings", text, fix)
        }
    };
    settings.into_iter().filter(|(_, values)| values.len() > 1).map(check).collect()
}

#[cfg(test)]
mod tests {
    use tertulia_wire::cluster::{ProcessFacts, ProcessReport, Severity};

    use super::*;

    fn processes(databases: &[(&str, &str)]) -> Vec<Process> {
        let seen = |(name, _): &(&str, &str)| ProcessLevel {
            name: (*name).to_owned(),
            version: "1.2.0".to_owned(),
            level: Level::ZERO,
        };
        let entry = |(name, database): &(&str, &str)| {
            let settings = [(REDIS_DATABASE.to_owned(), (*database).to_owned())].into();
            let facts = (!database.is_empty()).then(|| ProcessFacts { settings, ..ProcessFacts::default() });
            ProcessEntry { name: (*name).to_owned(), report: ProcessReport::default(), facts }
        };
        merge(databases.iter().chain(databases).map(seen), databases.iter().map(entry))
    }

    #[test]
    fn each_process_is_listed_once_however_many_nodes_see_it() {
        let found = processes(&[("node-1", "0"), ("router-1", "")]);
        assert_eq!(found.len(), 2);
        assert_eq!(serde_json::to_string(&found[1]).unwrap(), r#"{"process":"router-1","version":"1.2.0","level":0}"#);
        assert_eq!((troubles(&found), differences(&found)), (vec![], vec![]));
        assert_eq!(troubles(&found[..1])[0].subject, "routers");
    }

    #[test]
    fn a_setting_mismatch_lists_the_processes_by_value() {
        let all = [("node-1", "0"), ("node-2", "0"), ("node-3", "0"), ("router-1", "5"), ("worker-1", "0")];
        let [Check { severity: Severity::Problem, text, .. }] = &differences(&processes(&all))[..] else { panic!() };
        assert_eq!(text, "the database in redis.url differs: 0 (node-1, node-2, node-3, 1 more); 5 (router-1)");
    }
}
