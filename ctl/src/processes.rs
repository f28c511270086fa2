//! Asks the nodes for every process of the cluster, and prints them.

use std::{
    io::{self, Write},
    time::Duration,
};

use futures_util::future::join_all;
use tertulia_runtime::diagnosis::{Process, list_processes};
use tertulia_wire::cluster::call::processes::Describe;

use crate::nodes::{Nodes, Statuses, reachable};

/// Longer than a node waits for the other processes.
const DESCRIBE_TIMEOUT: Duration = Duration::from_secs(5);

pub async fn list(nodes: &Nodes, statuses: &Statuses) -> Vec<Process> {
    let asked = reachable(statuses);
    let describe = |(index, node)| nodes.ask(node, Describe { with_others: index == 0 }, DESCRIBE_TIMEOUT);
    let entries = join_all(asked.into_iter().enumerate().map(describe)).await.into_iter().flatten().flatten();
    list_processes(statuses, entries)
}

/// Scripts read the first three columns.
pub fn write_table(out: &mut dyn Write, processes: &[Process]) -> io::Result<()> {
    let mut row = |[name, version, level, uptime, sessions, address, metrics]: [&str; 7]| {
        writeln!(out, "{name:<16} {version:<9} {level:>5} {uptime:>8} {sessions:>9}  {address:<22} {metrics}")
    };
    row(["process", "version", "level", "uptime", "sessions", "address", "metrics"])?;
    for it in processes {
        let known = [
            it.uptime_s.map(uptime),
            it.sessions.map(|count| count.to_string()),
            it.address.clone(),
            it.metrics_address.clone(),
        ];
        let [uptime, sessions, address, metrics] = known.each_ref().map(|text| text.as_deref().unwrap_or("-"));
        row([&it.process, &it.version, &it.level.to_string(), uptime, sessions, address, metrics])?;
    }
    Ok(())
}

fn uptime(seconds: u64) -> String {
    match seconds {
        ..60 => format!("{seconds}s"),
        60..3_600 => format!("{}m{}s", seconds / 60, seconds % 60),
        3_600..86_400 => format!("{}h{}m", seconds / 3_600, seconds / 60 % 60),
        _ => format!("{}d{}h", seconds / 86_400, seconds / 3_600 % 24),
    }
}
