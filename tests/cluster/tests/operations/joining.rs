//! Clusters whose processes join by address, each on a machine of its own.

mod backup;
mod doctor;
mod growth;
mod machines;
mod tokens;

use std::{process::Output, time::Duration};

use serde_json::Value;
use tertulia_test_support::{Fleet, SLOTS_RETURN, eventually_within};

/// Short, so that every test sees renewals.
const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(12);

async fn founded(machines: u32, stores: u32) -> Fleet {
    let fleet = Fleet::prepare(machines, stores, CERTIFICATE_LIFETIME).await;
    fleet.found().await;
    fleet
}

/// Waits until the cluster has just these nodes, and each answers and owns slots.
async fn nodes_serve(fleet: &Fleet, ids: &[u64]) -> Vec<Value> {
    eventually_within(&format!("nodes {ids:?} to serve"), 2 * SLOTS_RETURN, async || {
        let listed = fleet.try_ctl(&["nodes", "--json"]).await;
        let nodes: Vec<Value> = serde_json::from_slice(&listed.stdout).ok()?;
        let serves = |node: &Value| node["answers"] == true && node["slots_owned"].as_u64() > Some(0);
        (nodes.iter().map(|node| &node["node"]).eq(ids) && nodes.iter().all(serves)).then_some(nodes)
    })
    .await
}

/// Sends by this machine's router, and returns all texts of the conversation.
async fn say(fleet: &Fleet, machine: u32, text: &str) -> Vec<String> {
    let (mut ana, bea) = (fleet.connect(machine, "ana").await, fleet.login(machine, "bea").await);
    let event = ana.send(bea.user, &text.replace(' ', "-"), text).await;
    ana.history(event.conversation_id).await.into_iter().filter_map(|event| event.content).collect()
}

/// All that a command printed, which must have failed.
fn failure(output: &Output) -> String {
    let text = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes)).concat();
    assert!(!output.status.success(), "{text}");
    text
}
