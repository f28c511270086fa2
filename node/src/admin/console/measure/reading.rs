//! Picks the few series that the console shows out of a process's `/metrics`.
//!
//! This is no general parser: it reads what our own processes write, and the labels that it needs contain no quotes or commas.
//! The names of routers and workers are repeated here because servers do not depend on each other; the cluster test checks them.

use std::collections::BTreeMap;

use tertulia_runtime::metrics as process;
use tertulia_shard_map::{MAX_STORES, StoreId};

use super::histogram::Buckets;
use crate::metrics as node;

const SESSIONS: &str = "active_websocket_connections";
const SENDS: &str = "messages_sent_total";
const COMMAND_SECONDS: &str = "tertulia_router_command_latency_seconds";
const DELIVERY_SECONDS: &str = "message_delivery_latency_seconds";
const JOBS: &str = "tertulia_worker_jobs_total";
const JOBS_RUNNING: &str = "tertulia_worker_jobs_under_way";
/// Statuses of a send that are the cluster's fault, as the alert `TertuliaSendsFail` counts them.
const FAILURES: [&str; 3] = ["internal", "overloaded", "unavailable"];

/// One process at one moment. Counters that it does not show yet are 0.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Reading {
    /// `None` if `metrics.enabled` is off. The process then counts nothing.
    pub version: Option<String>,
    pub started_s: Option<f64>,
    /// `None` for a role that shares its process with another: only the first role shows the process.
    pub memory_bytes: Option<u64>,
    pub memory_limit_bytes: Option<u64>,
    pub cpu_seconds: Option<f64>,
    pub data_bytes: Option<u64>,
    pub disk_free_bytes: Option<u64>,
    pub disk_size_bytes: Option<u64>,
    /// The size of each store. Only the Raft leader reports them.
    pub store_bytes: BTreeMap<StoreId, u64>,
    pub sessions: u64,
    pub jobs_running: u64,
    pub sends: f64,
    pub failed_sends: f64,
    pub jobs: f64,
    pub ack: Buckets,
    pub delivery: Buckets,
    pub commits: BTreeMap<StoreId, Buckets>,
}

struct Line<'a> {
    name: &'a str,
    labels: &'a str,
    value: &'a str,
}

impl Reading {
    /// Skips what it does not know or cannot read.
    pub fn parse(text: &str) -> Self {
        let mut reading = Self::default();
        for line in text.lines().filter_map(Line::split) {
            match line.name.strip_suffix("_bucket") {
                Some(histogram) => reading.take_bucket(histogram, &line),
                None => reading.take(&line),
            };
        }
        reading
    }

    fn take(&mut self, line: &Line<'_>) -> Option<()> {
        let whole = || line.number().map(|value| value as u64);
        match line.name {
            process::BUILD_INFO => self.version = line.label("version").map(str::to_owned),
            process::PROCESS_START_TIME_SECONDS => self.started_s = line.number(),
            process::PROCESS_RESIDENT_MEMORY_BYTES => self.memory_bytes = whole(),
            process::MEMORY_LIMIT_BYTES => self.memory_limit_bytes = whole(),
            process::PROCESS_CPU_SECONDS_TOTAL => self.cpu_seconds = line.number(),
            node::DATA_BYTES => self.data_bytes = whole(),
            node::DISK_FREE_BYTES => self.disk_free_bytes = whole(),
            node::DISK_SIZE_BYTES => self.disk_size_bytes = whole(),
            node::STORE_SIZE_BYTES if self.store_bytes.len() < MAX_STORES => {
                self.store_bytes.insert(line.store()?, whole()?);
            }
            SESSIONS => self.sessions = whole()?,
            JOBS_RUNNING => self.jobs_running = self.jobs_running.saturating_add(whole()?),
            JOBS => self.jobs += line.number()?,
            SENDS => {
                self.sends += line.number()?;
                if FAILURES.contains(&line.label("status")?) {
                    self.failed_sends += line.number()?;
                }
            }
            _ => {}
        }
        Some(())
    }

    fn take_bucket(&mut self, histogram: &str, line: &Line<'_>) -> Option<()> {
        let buckets = match histogram {
            COMMAND_SECONDS if line.labels.contains("type=\"dm:send\"") => &mut self.ack,
            DELIVERY_SECONDS => &mut self.delivery,
            node::COMMIT_SECONDS => self.commits.entry(line.store()?).or_default(),
            _ => return None,
        };
        buckets.add(line.label("le")?, line.number()?);
        Some(())
    }
}

impl<'a> Line<'a> {
    /// `name{label="a",other="b"} 7`
    fn split(line: &'a str) -> Option<Self> {
        let (series, value) = line.rsplit_once(' ').filter(|_| !line.starts_with('#'))?;
        let (name, labels) = series.split_once('{').unwrap_or((series, ""));
        Some(Self { name, labels, value })
    }

    /// `NaN` means unknown.
    fn number(&self) -> Option<f64> {
        self.value.parse().ok().filter(|value: &f64| value.is_finite())
    }

    fn label(&self, name: &str) -> Option<&'a str> {
        let mut pairs = self.labels.trim_end_matches('}').split(',').filter_map(|pair| pair.split_once('='));
        pairs.find(|(key, _)| *key == name).map(|(_, value)| value.trim_matches('"'))
    }

    fn store(&self) -> Option<StoreId> {
        self.label("store")?.parse().ok().map(StoreId::new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn series_are_picked_by_name_and_label_and_added_up() {
        let reading = Reading::parse(
            "# TYPE messages_sent_total counter\n\
             messages_sent_total{status=\"ok\"} 90\n\
             messages_sent_total{status=\"blocked\"} 7\n\
             messages_sent_total{status=\"unavailable\"} 3\n\n\
             tertulia_build_info{version=\"0.1.0\"} 1\n\
             process_resident_memory_bytes 4.2e7\n\
             tertulia_node_store_size_bytes{store=\"1\"} NaN\n\
             tertulia_node_store_size_bytes{store=\"2\"} 8000\n\
             tertulia_router_command_latency_seconds_bucket{type=\"dm:send\",le=\"0.01\"} 4\n\
             tertulia_router_command_latency_seconds_bucket{type=\"sync\",le=\"0.01\"} 900\n",
        );
        assert_eq!((reading.sends, reading.failed_sends), (100.0, 3.0));
        assert_eq!((reading.version.as_deref(), reading.memory_bytes), (Some("0.1.0"), Some(42_000_000)));
        assert_eq!(reading.store_bytes, BTreeMap::from([(StoreId::new(2), 8_000)]));
        assert_eq!(reading.ack.since(&Buckets::default()).percentiles().unwrap().count, 4);
    }

    #[test]
    fn a_page_that_is_not_metrics_yields_nothing() {
        let text = "<!doctype html>\n{ 1\nmessages_sent_total{ x\ntertulia_node_commit_seconds_bucket{le=} 1\n ";
        assert_eq!(Reading::parse(text), Reading::default());
    }
}
