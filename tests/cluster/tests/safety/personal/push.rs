//! A user's push options, preferences and attempts in an export, a merge and an erasure.

use std::{fs::File, io::read_to_string};

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, eventually};
use zip::ZipArchive;

use super::{SLOTS, person::Person, with_files};

/// A sum over the rows of `notice` in both stores.
async fn notices(cluster: &Cluster, each: &str) -> i64 {
    let (sql, mut sum) = (format!("SELECT coalesce(sum({each}), 0) FROM notice"), 0);
    for store in [1, 2] {
        sum += cluster.sql(store).await.query_one(&sql, &[]).await.unwrap().get::<_, i64>(0);
    }
    sum
}

#[tokio::test]
async fn push_attempts_are_bounded_and_are_exported_merged_and_erased_with_the_preferences() {
    let cluster = with_files().slots(SLOTS).workers(1).set("push.push_after_ms", 200).start().await;
    let (guest, ana) = (Person::new(&cluster, "guest").await, Person::new(&cluster, "ana").await);
    let bea = Person::new(&cluster, "bea").await;
    for person in [&guest, &ana] {
        person.ask("PATCH", "/v1/profile", json!({ "name": person.id })).await;
    }
    for token in 0..16 {
        let device = json!({ "token": token.to_string(), "platform": "ios", "app_version": "1", "language": "es" });
        guest.ask("POST", "/v1/devices/register", device).await;
    }
    // The cluster has no push service, so each device is one attempt that fails.
    for kept in [16, 30] {
        bea.send_to(&guest, json!({ "content": "hola" })).await;
        eventually("the attempts", async || (notices(&cluster, "cardinality(attempts)").await == kept).then_some(()))
            .await;
    }
    let quiet = json!({ "from_minute": 0, "to_minute": 60, "time_zone": "Asia/Tokyo" });
    guest.ask("PUT", "/v1/notifications/quiet-hours", quiet).await;
    guest.ask("PUT", "/v1/notifications/previews", json!({ "enabled": false })).await;
    let chosen = guest.get("/v1/notifications").await;

    let folder = tempfile::tempdir().unwrap();
    let printed = cluster.ctl_ok(&["user", "export", "guest", "--to", folder.path().to_str().unwrap()]);
    let mut zip = ZipArchive::new(File::open(printed.trim()).unwrap()).unwrap();
    let text = read_to_string(zip.by_name("data-0001.jsonl").unwrap()).unwrap();
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let count = |kind: &str, field: &str, value: Value| {
        lines.iter().filter(|it| it["type"] == kind && it["data"][field] == value).count()
    };
    assert_eq!(count("push_attempt", "outcome", json!("not_configured")), 30);
    assert_eq!(count("push_attempt", "seq", json!(2)), 16, "the oldest have made room");
    assert_eq!(count("device", "options", json!({ "language": "es" })), 16);
    assert_eq!(count("notifications", "time_zone", json!("Asia/Tokyo")), 1);
    assert_eq!(count("notifications", "previews", json!(false)), 1);

    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    assert_eq!(ana.get("/v1/notifications").await, chosen);
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert_eq!(notices(&cluster, "num_nonnulls(attempts, time_zone, previews)").await, 0);
    cluster.assert_no_errors();
}
