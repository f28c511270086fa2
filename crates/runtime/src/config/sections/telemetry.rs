//! The configuration of logs, metrics, traces and routine checks.

use serde::Deserialize;

use crate::config::Secret;

/// `[log]`: to stderr.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    pub level: String,
    pub format: LogFormat,
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { level: "info".to_owned(), format: LogFormat::Auto }
    }
}

/// `[metrics]`
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MetricsConfig {
    pub enabled: bool,
}

impl Default for MetricsConfig {
    fn default() -> Self {
        Self { enabled: true }
    }
}

/// `[monitor]`: the routine checks, and where their findings go.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MonitorConfig {
    pub webhook_url: Option<Secret>,
    pub heartbeat_url: Option<Secret>,
    pub name: String,
    pub ignore: Vec<String>,
    pub interval_ms: u64,
    pub stall_ms: u64,
    pub backup_age_max_hours: u64,
}

impl Default for MonitorConfig {
    fn default() -> Self {
        Self {
            webhook_url: None,
            heartbeat_url: None,
            name: "Tertulia".to_owned(),
            ignore: Vec::new(),
            interval_ms: 30_000,
            stall_ms: 300_000,
            backup_age_max_hours: 36,
        }
    }
}

/// `[traces]`: sampled traces for a collector.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TracesConfig {
    pub endpoint: Option<String>,
    pub sample_percent: f64,
    pub queue_spans: usize,
}

impl Default for TracesConfig {
    fn default() -> Self {
        Self { endpoint: None, sample_percent: 1.0, queue_spans: 4_096 }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Text on a terminal, JSON elsewhere.
    Auto,
    Json,
    Text,
}
