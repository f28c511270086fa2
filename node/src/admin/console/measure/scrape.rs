//! Fetches `/metrics` and `/health/ready` of other processes, and reads this node's own metrics in memory.

use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use reqwest::{Client, Response, redirect::Policy};
use serde::Deserialize;
use tertulia_runtime::{PeerName, health::Probe, telemetry::Metrics};
use tokio::time::Instant;

use super::{Targets, reading::Reading};

const ANSWER_TIMEOUT: Duration = Duration::from_millis(1_500);
const AT_ONCE: usize = 32;
/// A router's metrics are about 100 KiB.
const BODY_BYTES_MAX: usize = 4 * 1024 * 1024;

#[derive(Debug, Clone)]
pub struct Scrape {
    pub at: Instant,
    pub reading: Reading,
    /// Why a router or worker is not ready. The console knows more about nodes from their status.
    pub not_ready: Vec<String>,
}

pub struct Scraper {
    own: PeerName,
    metrics: Metrics,
    http: Client,
}

#[derive(Deserialize)]
struct Readiness {
    reasons: Vec<String>,
}

impl Scraper {
    pub fn new(own: PeerName, metrics: Metrics) -> reqwest::Result<Self> {
        // Plain HTTP, straight to the process's address. No connection stays open.
        let http = Client::builder().no_proxy().redirect(Policy::none()).tls_certs_only([]).pool_max_idle_per_host(0);
        Ok(Self { own, metrics, http: http.timeout(ANSWER_TIMEOUT).build()? })
    }

    /// `None` for a process that has no known address or does not answer in time.
    pub async fn all(&self, names: Vec<PeerName>, targets: &Targets) -> Vec<(PeerName, Option<Scrape>)> {
        let scrapes: Vec<_> =
            names.into_iter().map(|name| async move { (name, self.one(name, targets).await) }).collect();
        stream::iter(scrapes).buffer_unordered(AT_ONCE).collect().await
    }

    async fn one(&self, name: PeerName, targets: &Targets) -> Option<Scrape> {
        let scrape = |text: &str, not_ready| Scrape { at: Instant::now(), reading: Reading::parse(text), not_ready };
        if name == self.own {
            return Some(scrape(&self.metrics.render(), Vec::new()));
        }
        let address = targets.address(name)?;
        let not_ready = if matches!(name, PeerName::Node(_)) { None } else { self.not_ready(address).await };
        let text = body(self.get(address, "/metrics").await?.error_for_status().ok()?).await?;
        Some(scrape(&text, not_ready.unwrap_or_default()))
    }

    async fn not_ready(&self, address: &str) -> Option<Vec<String>> {
        let text = body(self.get(address, Probe::Ready.path()).await?).await?;
        serde_json::from_str(&text).ok().map(|readiness: Readiness| readiness.reasons)
    }

    async fn get(&self, address: &str, path: &str) -> Option<Response> {
        self.http.get(format!("http://{address}{path}")).send().await.ok()
    }
}

async fn body(mut response: Response) -> Option<String> {
    let mut bytes = Vec::new();
    while let Some(chunk) = response.chunk().await.ok()? {
        if bytes.len() + chunk.len() > BODY_BYTES_MAX {
            return None;
        }
        bytes.extend_from_slice(&chunk);
    }
    String::from_utf8(bytes).ok()
}
