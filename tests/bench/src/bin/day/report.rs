//! The results of a run, as text and as JSON.

use std::{collections::BTreeMap, fmt, time::Duration};

use serde::Serialize;
use tertulia_bench::processes::Kind;
use tertulia_shard_map::EventId;

use crate::{
    app::ClientKind,
    mix::{Load, Mix},
    tally::{Counts, Kinds},
};

pub type Cpu = BTreeMap<Kind, Duration>;

#[derive(Serialize)]
pub struct Report {
    pub client: ClientKind,
    pub users: u32,
    pub connected: usize,
    pub mix: Mix,
    pub memory: Memory,
    /// What went wrong while the apps arrived.
    pub faults: Kinds,
    pub restart: Option<Restart>,
    pub rates: Vec<Rate>,
}

impl Report {
    pub fn has_faults(&self) -> bool {
        !self.faults.is_empty()
            || self.rates.iter().any(|it| it.undelivered + it.unnotified + it.skipped > 0 || !it.faults.is_empty())
    }
}

/// The growth since the servers started, for each connected app. It includes their caches.
#[derive(Serialize)]
pub struct Memory {
    routers_kb: f64,
    nodes_kb: f64,
    kernel_kb: f64,
}

impl Memory {
    pub fn each(before_kib: [u64; 3], after_kib: [u64; 3], connected: usize) -> Self {
        let each = |part: usize| after_kib[part].saturating_sub(before_kib[part]) as f64 * 1.024 / connected as f64;
        // Both ends of each connection are on this machine.
        Self { routers_kb: each(0), nodes_kb: each(1), kernel_kb: each(2) / 2.0 }
    }
}

#[derive(Serialize)]
pub struct Restart {
    /// From the routers' end until the last app is current.
    pub seconds: u64,
    pub retries: Kinds,
}

/// CPU time and bytes are for one of what the load counts. In the mix, that is a message with its share of the other actions.
#[derive(Serialize)]
pub struct Rate {
    #[serde(flatten)]
    load: Load,
    /// Of all but the load generator.
    servers_cpu_us: f64,
    cpu_us: BTreeMap<String, f64>,
    bytes: f64,
    /// What Postgres's processes have for themselves at the end, without the shared buffers.
    postgres_private_mb: u64,
    delivery_p95_ms: u64,
    request_p95_ms: u64,
    notification_p95_ms: u64,
    undelivered: u64,
    unnotified: u64,
    skipped: u64,
    commands: Kinds,
    faults: Kinds,
}

impl Rate {
    /// `notifications` has a line for each that has reached the push service: its event's id, and the time. Those of events
    /// before `began_ms` do not count.
    pub fn new(
        load: Load,
        counts: Counts,
        (used, postgres_kib): (&Cpu, u64),
        (notifications, began_ms): (&str, u64),
    ) -> Self {
        let delay_ms = |line: &str| {
            let (event, at_ms) = line.split_once(' ')?;
            let created_ms = (event.parse::<EventId>().ok()?.to_u128() >> 80) as u64;
            (created_ms >= began_ms).then_some(at_ms.parse::<u64>().ok()?.saturating_sub(created_ms))
        };
        let notification_ms: Vec<u64> =
            notifications.lines().filter_map(delay_ms).chain(counts.notification_ms).collect();
        let count = f64::from(load.per_s) * load.seconds as f64;
        let each = |(kind, used): (&Kind, &Duration)| {
            (format!("{kind:?}").to_lowercase(), (used.as_micros() as f64 / count).round())
        };
        let cpu_us: BTreeMap<String, f64> = used.iter().map(each).collect();
        Self {
            load,
            servers_cpu_us: cpu_us.iter().filter(|(kind, _)| *kind != "bench").map(|(_, us)| us).sum(),
            cpu_us,
            postgres_private_mb: postgres_kib * 1024 / 1_000_000,
            bytes: (counts.bytes as f64 / count).round(),
            undelivered: counts.expected_deliveries.saturating_sub(counts.delivery_ms.len() as u64),
            unnotified: counts.expected_notifications.saturating_sub(notification_ms.len() as u64),
            delivery_p95_ms: p95(counts.delivery_ms),
            request_p95_ms: p95(counts.request_ms),
            notification_p95_ms: p95(notification_ms),
            skipped: counts.skipped,
            commands: counts.commands,
            faults: counts.faults,
        }
    }
}

fn p95(mut values: Vec<u64>) -> u64 {
    values.sort_unstable();
    values.get(values.len() * 95 / 100).copied().unwrap_or(0)
}

fn write_kinds(f: &mut fmt::Formatter<'_>, kinds: &Kinds) -> fmt::Result {
    kinds.iter().try_for_each(|(what, count)| writeln!(f, "  {count} times: {what}"))
}

/// Only what is known before the restart and the rates, which are printed as they end.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { users, connected, memory: Memory { routers_kb, nodes_kb, kernel_kb }, .. } = self;
        writeln!(f, "{connected} of {users} users are connected")?;
        writeln!(f, "  for each: {routers_kb:.1} KB in routers, {nodes_kb:.1} in nodes, {kernel_kb:.1} in the kernel")?;
        write_kinds(f, &self.faults)
    }
}

impl fmt::Display for Restart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "all apps are current {} s after the routers were killed", self.seconds)?;
        write_kinds(f, &self.retries)
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            load: Load { what, per_s, seconds, .. },
            servers_cpu_us,
            cpu_us,
            bytes,
            undelivered,
            unnotified,
            skipped,
            ..
        } = self;
        let Self { delivery_p95_ms, request_p95_ms, notification_p95_ms, commands, postgres_private_mb, .. } = self;
        writeln!(f, "{what}: {per_s} a second for {seconds} s")?;
        writeln!(f, "  for each: {servers_cpu_us} µs of the servers' CPU {cpu_us:?}, and {bytes} bytes to the apps")?;
        writeln!(
            f,
            "  p95: delivery {delivery_p95_ms} ms, requests {request_p95_ms} ms, notifications {notification_p95_ms} ms"
        )?;
        writeln!(f, "  Postgres's private memory: {postgres_private_mb} MB")?;
        writeln!(f, "  commands: {commands:?}")?;
        writeln!(f, "  {undelivered} messages not delivered, {unnotified} not notified, {skipped} actions skipped")?;
        write_kinds(f, &self.faults)
    }
}
