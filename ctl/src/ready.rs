//! Brings freshly started processes to the point where people can chat, for `tertulia-server dev`.

use std::time::Duration;

use anyhow::Context as _;
use tertulia_runtime::{config::Config, health::Probe};
use tertulia_wire::cluster::{LEVEL, NodeStatus};
use tokio::time::{sleep, timeout};

use crate::{
    init::{self, RETRY_INTERVAL},
    membership::with_nodes,
};

/// Initialises the cluster if it is new. Returns once it serves all slots with all features, and its routers are ready.
pub async fn initialise_and_wait(config: &Config, limit: Duration) -> anyhow::Result<()> {
    init::create(config, &init::founding(config), limit).await?;
    timeout(limit, slots_are_served(config)).await.context("the node did not take over its slots")??;
    timeout(limit, routers_are_ready(config)).await.context("the router did not become ready")?
}

async fn slots_are_served(config: &Config) -> anyhow::Result<()> {
    let level = config.cluster.level_max.map_or(LEVEL, |max| max.min(LEVEL));
    let serves = |node: &NodeStatus| {
        node.slots_owned > 0
            && node.slots_serving == node.slots_owned
            && node.levels.as_ref().is_some_and(|levels| levels.level >= level)
    };
    with_nodes(config, async |nodes| {
        while !nodes.statuses().await.iter().all(|(_, status)| status.as_ref().is_ok_and(serves)) {
            sleep(RETRY_INTERVAL).await;
        }
        Ok(())
    })
    .await
}

async fn routers_are_ready(config: &Config) -> anyhow::Result<()> {
    // No certificates: a machine may have none, and these requests need none.
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build()?;
    for router in config.routers.values() {
        let url = format!("http://{}{}", router.client_address, Probe::Ready.path());
        while !http.get(&url).send().await.is_ok_and(|response| response.status().is_success()) {
            sleep(RETRY_INTERVAL).await;
        }
    }
    Ok(())
}
