//! Requests about keys of many users, at a real router, whose nodes answer for some of them only.

use std::collections::BTreeSet;

use crate::fake::{Cluster, rest::RestClient};
use serde_json::{Value, json};
use tertulia_shard_map::{KeyDeviceId, UserId};
use tertulia_wire::cluster::{Call, KeysRead, KeysWrite};

const USERS: u128 = 40;

async fn ask(cluster: &Cluster, path: &str, body: &Value) -> (u16, Value) {
    let answer = RestClient::user(cluster, "ana").await.post(path, body.clone()).await;
    (answer.status, answer.json())
}

fn user(number: u128) -> UserId {
    UserId::from_u128(1_000 + number)
}

fn device(number: u128) -> Value {
    json!({ "user_id": user(number), "device_id": KeyDeviceId::from_u128(1).to_string() })
}

/// Counts the calls that `of` matches.
fn count<T>(calls: &[Call], of: impl Fn(&Call) -> Option<T>) -> usize {
    calls.iter().filter_map(of).count()
}

#[tokio::test]
async fn key_requests_are_batched_and_report_unavailable_devices() {
    let cluster = Cluster::start(&["router.hold_ms=2000"]).await;
    let node = cluster.node(1).await;
    let devices: Vec<Value> = (0..USERS).map(device).collect();
    let users: Vec<UserId> = (0..USERS).map(user).collect();
    let messages: Vec<Value> = (0..USERS)
        .map(|number| {
            let mut message = device(number);
            message["id"] = json!(KeyDeviceId::from_u128(number).to_string());
            message["sender_device_id"] = json!(KeyDeviceId::from_u128(2).to_string());
            message["body"] = json!("sealed");
            message
        })
        .collect();
    let of_slots: BTreeSet<_> = users.iter().map(|user| cluster.map.slot_of_user(*user)).collect();

    let (status, found) = ask(&cluster, "/v1/keys/query", &json!({ "user_ids": users })).await;
    assert_eq!((status, found["devices"].as_array().unwrap().len()), (200, users.len()));
    let (status, claimed) = ask(&cluster, "/v1/keys/claim", &json!({ "devices": devices })).await;
    assert_eq!((status, claimed["keys"].as_array().unwrap().len()), (200, users.len()));
    assert_eq!(claimed["unavailable"], json!([]));
    let (status, sent) = ask(&cluster, "/v1/keys/messages", &json!({ "messages": messages })).await;
    assert_eq!((status, sent["results"].as_array().unwrap().len()), (200, users.len()));
    {
        let memory = node.memory();
        let read = |call: &Call| matches!(call, Call::ReadKeys(KeysRead::Devices { .. })).then_some(());
        assert_eq!(count(&memory.keys, read), 1, "one read for the node that owns all slots");
        let write = |call: &Call| match call {
            Call::WriteKeys(write) => matches!(**write, KeysWrite::Send { .. }).then_some(()),
            _ => None,
        };
        assert_eq!(count(&memory.keys, write), of_slots.len(), "one write for each slot");
    }

    node.memory().keyless.push(user(3));
    let away = |number: u128| cluster.map.slot_of_user(user(number)) == cluster.map.slot_of_user(user(3));
    let (status, problem) = ask(&cluster, "/v1/keys/query", &json!({ "user_ids": users })).await;
    assert_eq!((status, &problem["code"]), (503, &json!("unavailable")), "all or nothing");
    let (_, claimed) = ask(&cluster, "/v1/keys/claim", &json!({ "devices": devices })).await;
    let expected: Vec<Value> = (0..USERS).filter(|it| away(*it)).map(device).collect();
    assert_eq!(claimed["unavailable"], json!(expected));
    assert_eq!(claimed["keys"].as_array().unwrap().len() + expected.len(), users.len());
    let (_, sent) = ask(&cluster, "/v1/keys/messages", &json!({ "messages": messages })).await;
    for (number, result) in (0..USERS).zip(sent["results"].as_array().unwrap()) {
        assert_eq!(result["id"], messages[number as usize]["id"], "in the order of the request");
        assert_eq!(result["status"], if away(number) { "unavailable" } else { "ok" });
    }
}

#[tokio::test]
async fn requests_about_keys_have_a_limit_of_their_own() {
    let cluster = Cluster::start(&["limits.enabled=true", "limits.keys=2"]).await;
    let _node = cluster.node(1).await;
    let query = json!({ "user_ids": [user(1)] });
    for expected in [200, 200, 429] {
        assert_eq!(ask(&cluster, "/v1/keys/query", &query).await.0, expected);
    }
}
