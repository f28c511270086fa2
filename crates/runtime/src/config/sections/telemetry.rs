//! The configuration of logs, metrics and traces.

use serde::Deserialize;

/// `[log]`: to stderr.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// Level, or directives of `tracing`: `info,tertulia_node=debug`.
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
    /// Whether metrics are collected.
    pub enabled: bool,
}

impl Default for MetricsConfig {
    fn default() -> Self {
        Self { enabled: true }
    }
}

/// `[traces]`: sampled traces for a collector.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct TracesConfig {
    /// The collector's URL for OTLP over HTTP, without `/v1/traces`. Without it, nothing is recorded.
    pub endpoint: Option<String>,
    /// The percentage of commands that are recorded.
    pub sample_percent: f64,
    /// The most spans that wait for the collector. Further ones are dropped.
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
