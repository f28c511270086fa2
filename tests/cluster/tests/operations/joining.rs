//! Clusters whose processes join by address, each on a machine of its own.

mod backup;
mod doctor;
mod growth;
mod health;
mod identity;
mod machines;
mod managed;
mod outages;
mod point_in_time;
mod pooler;
mod recovery;
mod tokens;

use std::{fs, process::Output, time::Duration};

use serde_json::Value;
use tertulia_shard_map::UserId;
use tertulia_test_support::{Fleet, SLOTS_RETURN, eventually_within, fleet::STORE_ROLE};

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

/// Waits until the command ends with this code and prints the text. Returns all that it printed.
async fn says(fleet: &Fleet, command: &str, code: i32, text: &str) -> String {
    eventually_within(&format!("{command} to exit with {code} and print {text:?}"), SLOTS_RETURN, async || {
        let Output { status, stdout, .. } = fleet.try_ctl(&[command]).await;
        let printed = String::from_utf8_lossy(&stdout).into_owned();
        println!("{command}: {status}\n{printed}");
        (status.code() == Some(code) && printed.contains(text)).then_some(printed)
    })
    .await
}

async fn is_quiet(fleet: &Fleet) {
    says(fleet, "status", 0, "").await;
    says(fleet, "doctor", 0, "").await;
}

async fn add_store(fleet: &Fleet, dsn: &str, flags: &[&str]) {
    fleet
        .ctl_with(&[&["store", "add", "--dsn", dsn, "--password-secret", STORE_ROLE, "--rebalance"], flags].concat())
        .await;
}

/// Three voters, of which only the first has the issuer, and two stores that both have slots. Returns the flag with the nodes' token.
async fn three_nodes_and_two_stores(machines: u32) -> (Fleet, String) {
    let fleet = founded(machines, 2).await;
    let token = fleet.token("node").await;
    add_store(&fleet, &fleet.dsn(2), &[]).await;
    for (machine, nodes) in [(2, &[1, 2][..]), (3, &[1, 2, 3])] {
        fleet.join(machine, "tertulia-node", &token);
        nodes_serve(&fleet, nodes).await;
    }
    eventually_within("three voters", SLOTS_RETURN, async || {
        fleet.list("raft members").await.iter().all(|member| member["votes"] == true).then_some(())
    })
    .await;
    (fleet, token)
}

/// Sends the last of the texts in many conversations, which lie in all stores, and checks that each then has all of them.
async fn say_everywhere(fleet: &Fleet, machine: u32, texts: &[&str]) {
    let (mut ana, text) = (fleet.connect(machine, "ana").await, texts[texts.len() - 1]);
    for peer in 1..=24 {
        let event = ana.send(UserId::from_u128(peer), text, text).await;
        let history = ana.history(event.conversation_id).await;
        assert_eq!(Vec::from_iter(history.into_iter().filter_map(|event| event.content)), texts);
    }
}

fn lose_disk(fleet: &Fleet, machine: u32) {
    fleet.kill(machine);
    fs::remove_dir_all(fleet.folder_of(machine).join("data")).expect("it has a data folder");
}
