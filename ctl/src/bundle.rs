//! `tertuliactl doctor --bundle`: one file of JSON with what a bug report needs.
//!
//! It has addresses and figures. It has no configuration file, connection string, token, log line or user's id.

use std::{collections::BTreeMap, fs, path::Path, time::Duration};

use anyhow::Context as _;
use futures_util::future::join_all;
use serde_json::{Value, json};
use tertulia_runtime::diagnosis::Process;
use tertulia_shard_map::ShardMap;

use crate::doctor::Examination;

const METRICS_TIMEOUT: Duration = Duration::from_secs(3);

pub async fn write(file: &Path, found: &Examination) -> anyhow::Result<()> {
    // Load no CA certificates: the machine may have none, and these requests are plain HTTP.
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).timeout(METRICS_TIMEOUT).build()?;
    let scrape = async |process: &Process| {
        let url = format!("http://{}/metrics", process.metrics_address.as_ref()?);
        let text = async { http.get(url).send().await?.error_for_status()?.text().await }.await;
        let lines =
            text.map(|text| json!(Vec::from_iter(text.lines().filter(|it| !it.is_empty() && !it.starts_with('#')))));
        Some((process.process.clone(), lines.unwrap_or_else(|error| json!({ "error": error.to_string() }))))
    };
    let metrics: BTreeMap<String, Value> =
        join_all(found.processes.iter().map(scrape)).await.into_iter().flatten().collect();
    let bundle = json!({
        "tertuliactl": env!("CARGO_PKG_VERSION"),
        "time": jiff::Timestamp::now().to_string(),
        "checks": found.checks,
        "processes": found.processes,
        "nodes": found.statuses,
        "map": found.map.as_deref().map(without_topology),
        "metrics": metrics,
    });
    fs::write(file, format!("{bundle:#}\n")).with_context(|| format!("failed to write {}", file.display()))?;
    eprintln!("wrote {}: it has your machines' addresses, but no secrets or messages", file.display());
    Ok(())
}

fn without_topology(map: &ShardMap) -> Value {
    json!({
        "version": map.version(),
        "level": map.level(),
        "nodes": BTreeMap::from_iter(map.nodes()),
        "zones": map.topology().zones,
        "stores": BTreeMap::from_iter(map.stores()),
        "moves": BTreeMap::from_iter(map.moves()),
        "slots": Vec::from_iter(map.slots().map(|(_, entry)| entry)),
    })
}
