//! Brings freshly started processes to the point where people can chat: for `tertulia-server dev`, and after a recovery.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tertulia_runtime::{config::Config, diagnosis::unserved_slots, health::Probe};
use tertulia_wire::cluster::NodeStatus;
use tokio::time::{sleep, timeout};

use crate::{
    discover::{Passwords, complete},
    init::{self, RETRY_INTERVAL},
    membership::with_nodes,
    progress::Progress,
};

/// Initialises the cluster if it is new. Returns once it serves all slots, and its routers are ready.
pub async fn initialise_and_wait(config: &Config, limit: Duration) -> anyhow::Result<()> {
    init::create(config, &init::founding(config), limit).await?;
    timeout(limit, slots_are_served(config)).await.context("the node did not take over its slots")??;
    timeout(limit, routers_are_ready(config)).await.context("the router did not become ready")?
}

/// Also follows nodes that join meanwhile.
pub async fn until_all_slots_are_served(config: &Config, limit: Duration) -> anyhow::Result<()> {
    let (began, mut progress) = (Instant::now(), Progress::new());
    loop {
        let config = complete(config.clone(), Passwords::Unneeded).await?;
        let (map, statuses) =
            with_nodes(&config, async |nodes| Ok(tokio::join!(nodes.newest_map(), nodes.statuses()))).await?;
        let map = map?;
        let (slots, unserved) = (map.slots().len(), unserved_slots(&map, &statuses));
        if unserved == 0 {
            return Ok(progress.clear()?);
        }
        ensure!(began.elapsed() < limit, "{unserved} of {slots} slots are not served after {} s", limit.as_secs());
        progress.show([format!("{} of {slots} slots are served", slots - unserved)].into_iter())?;
        sleep(RETRY_INTERVAL).await;
    }
}

async fn slots_are_served(config: &Config) -> anyhow::Result<()> {
    let serves = |node: &NodeStatus| node.slots_owned > 0 && node.slots_serving == node.slots_owned;
    with_nodes(config, async |nodes| {
        while !nodes.statuses().await.iter().all(|(_, status)| status.as_ref().is_ok_and(serves)) {
            sleep(RETRY_INTERVAL).await;
        }
        Ok(())
    })
    .await
}

async fn routers_are_ready(config: &Config) -> anyhow::Result<()> {
    // Load no CA certificates: the machine may have none, and these requests are plain HTTP.
    let http = reqwest::Client::builder().no_proxy().tls_certs_only([]).build()?;
    for router in config.routers.values() {
        let url = format!("http://{}{}", router.client_address, Probe::Ready.path());
        while !http.get(&url).send().await.is_ok_and(|response| response.status().is_success()) {
            sleep(RETRY_INTERVAL).await;
        }
    }
    Ok(())
}
