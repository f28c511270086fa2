//! What the servers do for recovery: recovery devices, conditional writes to a backup, and room for a new device.

use std::sync::Arc;

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tertulia_shard_map::{KeyDeviceId, Seq};
use tertulia_test_support::{Cluster, eventually};
use tertulia_wire::limits::KEY_DEVICES_MAX;

use super::{keys::Phone, messages::Phone as Device};

const BACKUP: &str = "/v1/keys/backup";

pub async fn cluster() -> Arc<Cluster> {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    Arc::new(cluster)
}

/// Ana's recovery device for the backup with this header.
async fn recovery(cluster: &Arc<Cluster>, header: &str) -> Phone {
    Phone::new(cluster, "ana", 1, KeyDeviceId::of_recovery(&Sha256::digest(header)).to_u128()).await
}

async fn listed(by: &Phone, query: Value) -> Vec<String> {
    let found = by.ask("POST", "/v1/keys/query", Some(query)).await;
    found["devices"].as_array().unwrap().iter().map(|it| it["device_id"].as_str().unwrap().to_owned()).collect()
}

async fn refusal_of_put(phone: &Phone) -> String {
    phone.refused("PUT", &phone.path(), Some(phone.upload(&[], None))).await.1
}

#[tokio::test]
async fn a_recovery_device_lasts_as_long_as_its_backup_and_is_listed_only_on_request() {
    let cluster = cluster().await;
    let (first, second) = (recovery(&cluster, "first").await, recovery(&cluster, "second").await);
    let bea = Phone::new(&cluster, "bea", 1, 1).await;
    assert!(first.device.starts_with("0REC0VERY0"));
    assert_eq!(refusal_of_put(&first).await, "conflict", "there is no backup");
    first.ask("PUT", BACKUP, Some(json!({ "body": "first" }))).await;
    assert_eq!(refusal_of_put(&second).await, "conflict", "it is of another backup");
    first.put(&[], Some("f")).await;

    let users = [first.login.user];
    let with_recovery = async || listed(&bea, json!({ "user_ids": users, "recovery": true })).await;
    assert!(listed(&bea, json!({ "user_ids": users })).await.is_empty());
    assert_eq!(first.ask("GET", "/v1/keys/devices", None).await["devices"], json!([]));
    first.ask("DELETE", &first.path(), None).await;
    first.ask("PUT", BACKUP, Some(json!({ "body": "first" }))).await;
    assert_eq!(with_recovery().await, [first.device.as_str()]);

    assert_eq!(bea.send(&[bea.message(1, &first)]).await, ["ok"]);
    first.ask("PUT", BACKUP, Some(json!({ "body": "second" }))).await;
    assert_eq!(bea.send(&[bea.message(2, &first)]).await, ["not_found"]);
    second.put(&[], Some("f")).await;
    assert_eq!(bea.send(&[bea.message(3, &second)]).await, ["ok"]);
    second.ask("DELETE", BACKUP, None).await;
    assert!(with_recovery().await.is_empty());
    let left = cluster.sql(1).await.query("SELECT 1 FROM key_message WHERE body <> ''", &[]).await.unwrap();
    assert!(left.is_empty());
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_closed_recovery_device_gets_nothing_and_keeps_its_queue_until_a_header_is_put_without_keeping_it() {
    let cluster = cluster().await;
    let bea = Phone::new(&cluster, "bea", 1, 1).await;
    for (header, method, ending) in [("first", "PUT", Some(json!({ "body": "new" }))), ("second", "DELETE", None)] {
        let device = recovery(&cluster, header).await;
        device.ask("PUT", BACKUP, Some(json!({ "body": header }))).await;
        device.put(&[], Some("f")).await;
        assert_eq!(bea.send(&[bea.message(1, &device)]).await, ["ok"]);
        let unconditional = json!({ "body": "paused", "keeps_queue": true });
        assert_eq!(device.refused("PUT", BACKUP, Some(unconditional)).await.1, "bad_request");
        // The second is a retry.
        for _ in 0..2 {
            device
                .ask("PUT", BACKUP, Some(json!({ "body": "paused", "if_header": header, "keeps_queue": true })))
                .await;
        }
        assert!(listed(&bea, json!({ "user_ids": [device.login.user], "recovery": true })).await.is_empty());
        assert_eq!(bea.send(&[bea.message(2, &device)]).await, ["not_found"]);
        assert_eq!(refusal_of_put(&device).await, "conflict");
        device.ask("PUT", BACKUP, Some(json!({ "body": "next", "if_header": "paused", "keeps_queue": true }))).await;
        assert_eq!(device.waiting().await, [(1, "sealed 1".to_owned())]);

        device.ask(method, BACKUP, ending).await;
        let left = cluster.sql(1).await.query("SELECT 1 FROM key_message WHERE body <> ''", &[]).await.unwrap();
        assert!(left.is_empty(), "after {method}");
    }
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_user_keeps_only_the_last_nine_closed_recovery_devices() {
    let cluster = cluster().await;
    let (mut devices, mut replaced) = (Vec::new(), String::new());
    for number in 0..11 {
        let header = format!("header {number}");
        let device = recovery(&cluster, &header).await;
        device.ask("PUT", BACKUP, Some(json!({ "body": header, "if_header": replaced, "keeps_queue": true }))).await;
        device.put(&[], Some("f")).await;
        devices.push(device);
        replaced = header;
    }
    assert!(devices[1].waiting().await.is_empty());
    let oldest = format!("/v1/keys/messages/{}", devices[0].device);
    assert_eq!(devices[0].refused("GET", &oldest, None).await.1, "not_found");
}

#[tokio::test]
async fn across_a_block_only_the_recovery_device_gets_messages() {
    let cluster = cluster().await;
    let (device, phone) = (recovery(&cluster, "header").await, Phone::new(&cluster, "ana", 1, 1).await);
    let bea = Phone::new(&cluster, "bea", 1, 2).await;
    phone.ask("PUT", BACKUP, Some(json!({ "body": "header" }))).await;
    for it in [&device, &phone, &bea] {
        it.put(&[], Some("f")).await;
    }
    phone.ask("PUT", &format!("/v1/blocks/{}", bea.login.user), None).await;
    let mut id = 0;
    eventually("the block to reach Ana's mailbox", async || {
        id += 1;
        let before = phone.waiting().await;
        bea.send(&[bea.message(id, &phone)]).await;
        (phone.waiting().await == before).then_some(())
    })
    .await;
    assert_eq!(bea.send(&[bea.message(0, &device)]).await, ["ok"]);
    assert_eq!(device.waiting().await, [(1, "sealed 0".to_owned())]);
}

#[tokio::test]
async fn a_conditional_write_changes_only_the_backup_that_it_names() {
    let cluster = cluster().await;
    let ana = Phone::new(&cluster, "ana", 1, 1).await;
    let header = |body: &str, if_header: &str| Some(json!({ "body": body, "if_header": if_header }));
    let entry =
        |id: &str, if_header: &str| Some(json!({ "entries": [{ "id": id, "body": "b" }], "if_header": if_header }));
    let entries = "/v1/keys/backup/entries";
    // The second is a retry.
    for _ in 0..2 {
        ana.ask("PUT", BACKUP, header("first", "")).await;
    }
    assert_eq!(ana.refused("PUT", BACKUP, header("of another first device", "")).await, (409, "conflict".to_owned()));
    ana.ask("POST", entries, entry("in time", "first")).await;
    ana.ask("PUT", BACKUP, header("second", "first")).await;
    assert_eq!(ana.refused("POST", entries, entry("late", "first")).await.1, "conflict");
    assert_eq!(ana.ask("GET", BACKUP, None).await, json!({ "body": "second" }));
    assert_eq!(ana.ask("GET", entries, None).await["entries"], json!([{ "id": "in time", "body": "b" }]));

    cluster.sql(1).await.batch_execute("UPDATE key_backup SET entries = 100000 WHERE entry_id = ''").await.unwrap();
    assert_eq!(ana.refused("POST", entries, entry("no room", "second")).await.1, "limit_reached");
}

#[tokio::test]
async fn a_device_unused_for_30_days_is_evicted_at_the_limit_and_the_recovery_device_is_not_counted() {
    let cluster = cluster().await;
    let device = recovery(&cluster, "header").await;
    device.ask("PUT", BACKUP, Some(json!({ "body": "header" }))).await;
    device.put(&[], Some("f")).await;
    let mut phones = Vec::new();
    for number in 0..KEY_DEVICES_MAX as u128 + 2 {
        phones.push(Phone::new(&cluster, "ana", 1, number + 1).await);
    }
    let (full, [next, last]) = phones.split_at(KEY_DEVICES_MAX) else { panic!("two are left") };
    for phone in full {
        phone.put(&[], None).await;
    }
    let sql = cluster.sql(1).await;
    let pass_days = async |days: u32| {
        let pass = format!("UPDATE key_device SET used_at_ms = used_at_ms - {days} * 86400000::bigint");
        sql.batch_execute(&pass).await.unwrap();
    };
    // As after an upgrade: the days begin with the first refusal.
    sql.batch_execute("UPDATE key_device SET used_at_ms = NULL").await.unwrap();
    for days in [29, 1] {
        assert_eq!(refusal_of_put(next).await, "limit_reached");
        pass_days(days).await;
    }
    // One that stays connected publishes nothing.
    assert_eq!(full[2].send(&[full[2].message(1, &full[1])]).await, ["ok"]);
    full[1].ask("DELETE", &format!("/v1/keys/messages/{}?up_to=1", full[1].device), None).await;
    for phone in &full[2..] {
        phone.put(&[], None).await;
    }
    next.put(&[], None).await;
    assert_eq!(refusal_of_put(&full[0]).await, "conflict", "it was removed");
    assert_eq!(refusal_of_put(last).await, "limit_reached", "the others are in use");
    let all = listed(next, json!({ "user_ids": [next.login.user], "recovery": true })).await;
    assert!(all.len() == KEY_DEVICES_MAX + 1 && all.contains(&device.device));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_without_its_key_stays_unread_until_it_is_restored_or_skipped() {
    let cluster = cluster().await;
    let ana = Device::new(&cluster, "ana", "phone").await;
    for (name, has_backup) in [("bea", true), ("caro", false)] {
        let old = Device::new(&cluster, name, "old").await;
        let key = has_backup.then(|| old.client.create_backup().unwrap());
        let conversation = ana.client.set_encrypted_with(old.user(), true).unwrap();
        ana.client.send_to(old.user(), "for the old phone").unwrap();
        old.shows(conversation, &["for the old phone"]).await;
        let new = Device::new(&cluster, name, "new").await;
        new.client.show(conversation);
        eventually("the message", async || new.texts(conversation).pop()).await;
        let unread = || new.client.conversation(conversation).unwrap().unwrap().unread;
        new.client.see(conversation, Seq::new(1)).unwrap();
        assert_eq!((new.client.has_backup().unwrap(), unread()), (has_backup, 1));
        if let Some(key) = key {
            new.client.restore_backup(&key.to_string()).unwrap();
            new.shows(conversation, &["for the old phone"]).await;
            new.client.see(conversation, Seq::new(1)).unwrap();
        } else {
            new.client.mark_as_read(conversation).unwrap();
        }
        eventually("the message to be read", async || (unread() == 0).then_some(())).await;
    }
}
