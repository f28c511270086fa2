//! What the nodes do for a room, by their metrics.

use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

use anyhow::Context as _;
use serde::Serialize;

const SCRAPE_LIMIT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy)]
pub struct Node {
    id: u32,
    admin: SocketAddr,
}

pub fn parse(text: &str) -> anyhow::Result<Node> {
    let (id, admin) = text.split_once('=').context("expected ID=HOST:PORT")?;
    Ok(Node { id: id.parse()?, admin: admin.parse()? })
}

pub struct Nodes {
    all: Vec<Node>,
    http: reqwest::Client,
}

#[derive(Debug, Clone, Copy, Default, Serialize)]
pub struct Work {
    /// Subscriptions, and reads of a room's rules or page.
    pub room_calls: u64,
    /// Queries for messages.
    pub page_reads: u64,
}

/// The counters of the nodes that are up.
pub struct Counters(BTreeMap<u32, Work>);

impl Nodes {
    pub fn new(all: Vec<Node>) -> anyhow::Result<Self> {
        Ok(Self { all, http: reqwest::Client::builder().no_proxy().timeout(SCRAPE_LIMIT).build()? })
    }

    pub async fn work(&self) -> Counters {
        let mut counters = BTreeMap::new();
        for Node { id, admin } in &self.all {
            let scrape = async { self.http.get(format!("http://{admin}/metrics")).send().await?.text().await };
            if let Ok(text) = scrape.await {
                let room_calls = sum(&text, "tertulia_rpc_calls_total", r#"kind="rooms""#);
                let page_reads = sum(&text, "tertulia_node_query_seconds_count", r#"query="history""#);
                counters.insert(*id, Work { room_calls, page_reads });
            }
        }
        Counters(counters)
    }

    /// The node at which routers renew their subscriptions.
    pub async fn owner(&self) -> anyhow::Result<u32> {
        let before = self.work().await;
        tokio::time::sleep(Duration::from_secs(2)).await;
        let after = self.work().await;
        let calls = |id: &u32| after.0[id].room_calls - before.0.get(id).map_or(0, |it| it.room_calls);
        after.0.keys().copied().filter(|id| calls(id) > 0).max_by_key(calls).context("no node serves the room")
    }
}

impl Counters {
    pub fn since(&self, before: &Self) -> Work {
        self.0.iter().fold(Work::default(), |all, (id, now)| {
            let before = before.0.get(id).copied().unwrap_or_default();
            Work {
                room_calls: all.room_calls + now.room_calls.saturating_sub(before.room_calls),
                page_reads: all.page_reads + now.page_reads.saturating_sub(before.page_reads),
            }
        })
    }
}

fn sum(metrics: &str, name: &str, label: &str) -> u64 {
    let series = metrics.lines().filter(|line| line.starts_with(name) && line.contains(label));
    series.filter_map(|line| line.rsplit(' ').next()?.parse::<u64>().ok()).sum()
}
