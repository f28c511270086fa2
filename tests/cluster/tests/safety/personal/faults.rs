//! An erasure ends although processes die and slots move, and a restore does not undo it.

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, Member, eventually, eventually_within};

use super::{JOB_LIMIT, SLOTS, granted, is_stored, job_when, move_interrupted_job, person::Person, with_files};
use crate::messaging::cache::API_KEY;

const CANARY: &str = "canary2342";

async fn an_export_expires(cluster: &Cluster, bea: &Person<'_>) {
    let path = format!("/v1/app/users/{}/exports", bea.id);
    granted(cluster, API_KEY, "POST", &path, None).await;
    let expired = job_when(cluster, &format!("{path}/latest"), |it| it["state"] == "expired").await;
    assert_eq!(expired["parts"], json!([]));
    let folder = cluster.folder().join(format!("bucket/objects/files/exports/{}", bea.login.user));
    let is_empty = async || (std::fs::read_dir(&folder).expect("a part was written").count() == 0).then_some(());
    eventually("the sweep to delete it", is_empty).await;
}

#[tokio::test]
async fn an_erasure_completes_despite_router_and_node_failures_and_a_move_and_is_repeatable_after_a_restore() {
    let builder = with_files().nodes(3).routers(1).slots(SLOTS);
    let cluster =
        builder.set("attachments.export_ttl_ms", 1_000).set("attachments.sweep_interval_ms", 1_000).start().await;
    let (ana, bea) = (Person::new(&cluster, CANARY).await, Person::new(&cluster, "bea").await);
    let first = ana.send_to(&bea, json!({ "content": CANARY })).await;
    bea.send_to(&ana, json!({ "content": "mine" })).await;
    let backup = cluster.copy_stores().await;

    let path = format!("/v1/app/users/{CANARY}/erasure");
    cluster.ctl_ok(&["user", "erase", CANARY, "--yes", "--no-wait"]);
    // It is claimed, and waits for commands under way.
    job_when(&cluster, &path, |it| it["survives_restore"] == true).await;
    cluster.kill(Member::Router(1));
    move_interrupted_job(&cluster, &ana).await;
    for node in 1..=3 {
        cluster.kill(Member::Node(node));
    }
    (1..=3).for_each(|node| cluster.start(Member::Node(node)));
    cluster.restart(Member::Router(1)).await;
    an_export_expires(&cluster, &bea).await;
    let report = job_when(&cluster, &path, |it| it["state"] == "done").await;
    assert_eq!((&report["removed"]["messages"], &report["removed"]["user_text"]), (&json!(1), &json!(1)), "{report}");
    assert!(!is_stored(&cluster, CANARY).await);

    // As docs/operate/backups.md restores: the stores go back, and new nodes adopt them.
    let ours: Vec<Member> = cluster.members().into_iter().filter(|member| member.is_ours()).collect();
    ours.iter().for_each(|member| cluster.kill(*member));
    cluster.put_stores_back(backup).await;
    assert!(is_stored(&cluster, CANARY).await);
    std::fs::remove_dir_all(cluster.folder().join("data")).unwrap();
    ours.iter().for_each(|member| cluster.start(*member));
    cluster.ctl_ok(&["init", "--adopt"]);
    let repeated = job_when(&cluster, &path, |it| it["state"] == "done").await;
    assert_eq!(repeated["started_at_ms"], report["started_at_ms"]);
    assert!(!is_stored(&cluster, CANARY).await);
    let contents: Vec<Value> = bea.history(&first).await.iter().map(|event| event["content"].clone()).collect();
    assert_eq!(contents, [Value::Null, json!("mine"), Value::Null]);
    let holds = async || cluster.ctl(&["verify", "--no-rest"]).status.success().then_some(());
    eventually_within("the invariants to hold", JOB_LIMIT, holds).await;
}
