//! What a merge makes of scheduled messages and files.

use std::{fs::File, io::read_to_string};

use serde_json::{Value, json};
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{Cluster, eventually};
use zip::ZipArchive;

use super::{
    merge::{named, small},
    person::{Person, conversation, in_bucket},
};
use crate::fixtures::commands::{HOUR_MS, now_ms};

async fn schedule(person: &Person<'_>, mut message: Value) {
    message["temp_id"] = json!("later");
    person.ask("POST", "/v1/schedule", json!({ "send_at_ms": now_ms() + HOUR_MS, "message": message })).await;
}

/// Makes the person's scheduled messages due, and returns the codes of those that fail.
async fn send_scheduled(cluster: &Cluster, person: &Person<'_>) -> Vec<Value> {
    let user = person.login.user.to_u128();
    let due = format!("UPDATE schedule SET due_at_ms = 0 WHERE state = 'waiting' AND user_id = '{user:032x}'");
    for store in 1..=2 {
        cluster.sql(store).await.batch_execute(&due).await.unwrap();
    }
    // A note that is due makes the slot's owner look.
    let note = json!({ "to": person.id, "temp_id": "note", "content": "note" });
    person.ask("POST", "/v1/schedule", json!({ "send_at_ms": now_ms(), "message": note })).await;
    eventually("the scheduled messages to be settled", async || {
        let left = person.get("/v1/schedule").await;
        left["messages"].as_array().unwrap().iter().map(|it| it.get("failed").cloned()).collect()
    })
    .await
}

async fn between(one: &Person<'_>, other: &Person<'_>) -> Vec<Value> {
    let conversation = DirectPair::new(one.login.user, other.login.user).conversation_id();
    one.history(&json!({ "conversation_id": conversation })).await
}

fn contents(events: &[Value]) -> Vec<&str> {
    events.iter().filter_map(|event| event["content"].as_str()).collect()
}

#[tokio::test]
async fn scheduled_messages_and_files_survive_two_merges_and_the_targets_export_includes_the_merged_data() {
    let cluster = small().start().await;
    let (guest, _, zoe) = tokio::join!(named(&cluster, "guest"), named(&cluster, "ana"), named(&cluster, "zoe"));
    let (bea, cai, dan) = tokio::join!(named(&cluster, "bea"), named(&cluster, "cai"), named(&cluster, "dan"));
    let (theirs, own) = (guest.upload("a.json", "the guest's").await, zoe.upload("b.json", "Zoe's").await);
    let to_bea = guest.send_to(&bea, json!({ "content": "as a guest" })).await;
    schedule(&guest, json!({ "to": "bea", "content": "with a file", "attachments": [theirs] })).await;
    schedule(&zoe, json!({ "to": "bea", "content": "under the same temp_id" })).await;
    schedule(&bea, json!({ "conversation_id": to_bea["conversation_id"], "content": "from a peer" })).await;
    schedule(&cai, json!({ "to": "guest", "content": "from a stranger" })).await;
    schedule(&dan, json!({ "to": "guest", "content": "spam" })).await;
    guest.ask("PUT", "/v1/blocks/dan", Value::Null).await;

    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    cluster.ctl_ok(&["user", "merge", "ana", "--into", "zoe", "--yes"]);
    for person in [&zoe, &bea, &cai] {
        assert_eq!(json!(send_scheduled(&cluster, person).await), json!([]), "{}", person.id);
    }
    assert_eq!(send_scheduled(&cluster, &dan).await, ["blocked"]);
    assert_eq!(contents(&between(&zoe, &cai).await), ["from a stranger"]);
    let events = between(&bea, &zoe).await;
    assert_eq!(contents(&events), ["with a file", "under the same temp_id", "from a peer"]);
    let link = bea.get(&format!("{}/messages/1/attachments/0", conversation(&events[0]))).await;
    assert_eq!(in_bucket("GET", &link["url"], None).await, 200);

    let folder = cluster.folder().join("export");
    let part = cluster.ctl_ok(&["user", "export", "zoe", "--to", folder.to_str().unwrap()]);
    let mut zip = ZipArchive::new(File::open(part.trim()).unwrap()).unwrap();
    let mut read = |name: &str| read_to_string(zip.by_name(name).unwrap()).unwrap();
    assert_eq!([theirs, own].map(|file| read(file["key"].as_str().unwrap())), ["the guest's", "Zoe's"]);
    assert!(read("data-0001.jsonl").contains("as a guest"));
    cluster.assert_no_errors();
}
