//! An erasure reads all pages of conversations and of logs, needs no bucket, and waits for Redis.

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, Member};

use super::job_when;
use crate::{fixtures::tables::tables_with, messaging::cache::API_KEY_HASH};

const CANARY: &str = "canary1312";
/// More than one call looks at.
const CONVERSATIONS: usize = 1_020;
const EVENTS: usize = 4_200;

fn history() -> Vec<Value> {
    let message = |conversation: &str, id: usize, sender: &str, content: &str| {
        let at = "2026-01-01T00:00:00Z";
        json!({ "type": "message", "conversation": conversation, "id": id, "at": at, "sender": sender, "content": content })
    };
    let direct = |id: &str| json!({ "type": "conversation", "id": id, "kind": "direct", "at": "2026-01-01T00:00:00Z", "members": ["ana", id] });
    let mut lines = vec![direct("bea")];
    lines.extend((0..EVENTS).map(|id| message("bea", id, "bea", "mine")));
    lines.push(message("bea", EVENTS, "ana", CANARY));
    for peer in (0..CONVERSATIONS).map(|number| format!("peer{number}")) {
        lines.extend([direct(&peer), message(&peer, 0, "ana", CANARY)]);
    }
    lines
}

#[tokio::test]
async fn an_erasure_covers_a_long_history_and_finishes_only_once_redis_is_back() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(1).long_timeouts();
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let file = cluster.folder().join("history.jsonl");
    std::fs::write(&file, history().iter().map(|line| format!("{line}\n")).collect::<String>()).unwrap();
    cluster.ctl_ok(&["import", file.to_str().unwrap()]);
    assert!(!tables_with(&cluster, 1, CANARY).await.is_empty());

    cluster.kill(Member::Redis);
    cluster.ctl_ok(&["user", "erase", "ana", "--yes", "--no-wait"]);
    let delayed = job_when(&cluster, "/v1/app/users/ana/erasure", |it| it["problem"].is_string()).await;
    assert_eq!((&delayed["state"], &delayed["removed"]["messages"]), (&json!("running"), &json!(CONVERSATIONS + 1)));
    assert_eq!(tables_with(&cluster, 1, CANARY).await, Vec::<String>::new());
    cluster.restart(Member::Redis).await;
    let report: Value = serde_json::from_str(&cluster.ctl_ok(&["user", "erase", "ana", "--yes", "--json"])).unwrap();
    assert_eq!((&report["state"], &report["survives_restore"]), (&json!("done"), &json!(false)), "{report}");
    cluster.ctl_ok(&["verify", "--no-rest"]);
}
