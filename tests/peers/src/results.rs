//! What one run has measured: a line of a file.

use std::fmt;

use anyhow::Context as _;
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};

use crate::peers::Peer;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Measured {
    pub peer: Peer,
    /// `None` for pairs.
    pub profile: Option<String>,
    /// `None` where each pair wrote as fast as it could.
    pub rate: Option<u32>,
    pub pairs: u32,
    pub messages: u64,
    pub per_second: f64,
    /// In a profile the same as `arrival`, because not every server has acks.
    pub ack: Latency,
    pub arrival: Latency,
    /// For each message.
    pub cpu_us: Cpu,
}

/// In milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    pub p50: f64,
    pub p95: f64,
    pub p99: f64,
}

/// Microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Cpu {
    /// All that the server needs beside Postgres: its processes, and Redis.
    pub servers: f64,
    pub postgres: f64,
    pub driver: f64,
}

impl Latency {
    pub fn of(histogram: &Histogram<u64>) -> Self {
        let ms = |quantile| histogram.value_at_quantile(quantile) as f64 / 1000.0;
        Self { p50: ms(0.5), p95: ms(0.95), p99: ms(0.99) }
    }
}

impl fmt::Display for Measured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { per_second, ack, cpu_us, .. } = self;
        write!(
            f,
            "{:<16}{per_second:>8.0}/s   p50 / p95 / p99 {:.1} / {:.1} / {:.1} ms",
            self.peer.title(),
            ack.p50,
            ack.p95,
            ack.p99
        )?;
        write!(
            f,
            "   µs a message: servers {:.0}, Postgres {:.0}, driver {:.0}",
            cpu_us.servers, cpu_us.postgres, cpu_us.driver
        )
    }
}

pub fn read(text: &str) -> anyhow::Result<Vec<Measured>> {
    let lines = text.lines().filter(|line| !line.trim().is_empty()).zip(1..);
    lines.map(|(line, number)| serde_json::from_str(line).with_context(|| format!("line {number}"))).collect()
}
