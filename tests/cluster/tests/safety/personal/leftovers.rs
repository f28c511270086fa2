//! Words that are a user's, although they stand in others' events or below a conversation's floor.

use std::{fs::File, io::read_to_string};

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, eventually};
use zip::ZipArchive;

use super::{
    merge::{named, small},
    person::{conversation, in_bucket, message},
};
use crate::safety::moderation::API_KEY;

async fn as_app(cluster: &Cluster, method: &str, path: &str, body: Value) -> Value {
    super::granted(cluster, API_KEY, method, &path.replacen("/v1/", "/v1/app/", 1), Some(body)).await
}

async fn is_stored(cluster: &Cluster, text: &str) -> bool {
    let query = "SELECT 1 FROM event WHERE position(convert_to($1, 'UTF8') IN body) > 0 LIMIT 1";
    let mut rows = 0;
    for store in 1..=2 {
        rows += cluster.sql(store).await.query(query, &[&text]).await.unwrap().len();
    }
    rows > 0
}

#[tokio::test]
async fn an_erasure_removes_the_users_text_from_others_messages_and_from_replayed_acks() {
    let cluster = small().start().await;
    let (ana, bea) = tokio::join!(named(&cluster, "ana"), named(&cluster, "bea"));
    let (current, replaced) =
        (bea.send_to(&ana, json!({ "content": "1" })).await, bea.send_to(&ana, json!({ "content": "2" })).await);
    for (event, text) in [(&current, "secret one"), (&replaced, "secret two")] {
        as_app(
            &cluster,
            "PUT",
            &format!("{}?as_user=ana", message(event)),
            json!({ "temp_id": text, "content": text }),
        )
        .await;
    }
    bea.append("PUT", &message(&replaced), json!({ "content": "Bea's again" })).await;

    let group = bea.append("POST", "/v1/conversations", json!({ "name": "us", "user_ids": ["ana"] })).await;
    let settings = format!("{}/settings", conversation(&group));
    let change = |temp_id: &str, settings: Value| json!({ "temp_id": temp_id, "change": { "settings": settings } });
    as_app(
        &cluster,
        "PATCH",
        &format!("{settings}?as_user=ana"),
        change("a", json!({ "custom": { "address": "secret three" } })),
    )
    .await;
    let describe =
        async || bea.ask("PATCH", &settings, change("b", json!({ "description": "ours" }))).await.to_string();
    assert!(describe().await.contains("secret three"));

    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert!(!describe().await.contains("secret"));
    let history = bea.history(&current).await;
    assert!(history[0]["deleted_at_ms"].is_i64() && history[1]["content"] == "Bea's again", "{history:?}");
    assert!(!is_stored(&cluster, "secret").await);
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn an_export_omits_expired_messages_and_those_being_deleted() {
    let cluster = small().set("retention.interval_ms", 500).start().await;
    let (ana, _) = tokio::join!(named(&cluster, "ana"), named(&cluster, "bea"));
    let create =
        async |name: &str| ana.append("POST", "/v1/conversations", json!({ "name": name, "user_ids": ["bea"] })).await;
    let say = async |group: &Value, text: &str| {
        ana.append("POST", &format!("{}/messages", conversation(group)), json!({ "content": text })).await
    };
    let (expiring, deleted) = (create("expired name").await, create("other").await);
    let custom = json!({ "change": { "settings": { "custom": { "text": "Ana's address" } } } });
    ana.append("PATCH", &format!("{}/settings", conversation(&expiring)), custom).await;
    let change =
        json!({ "temp_id": "keep", "change": { "name": "new name", "settings": { "retention_messages": 1 } } });
    as_app(&cluster, "PATCH", &format!("{}/settings", conversation(&expiring)), change).await;
    for text in ["expired text", "kept"] {
        say(&expiring, text).await;
    }
    eventually("the name to be emptied", async || (!is_stored(&cluster, "expired").await).then_some(())).await;

    // As between a deletion's commit and the sweeper.
    let last = say(&deleted, "deleted text").await;
    say(&deleted, "newest").await;
    let id = last["conversation_id"].as_str().unwrap().parse::<tertulia_shard_map::ConversationId>().unwrap().to_u128();
    for store in 1..=2 {
        let raise = format!("UPDATE conversation SET floor_seq = {} WHERE id = '{id:032x}'", last["seq"]);
        cluster.sql(store).await.batch_execute(&raise).await.unwrap();
    }
    let folder = cluster.folder().join("export");
    let part = cluster.ctl_ok(&["user", "export", "ana", "--to", folder.to_str().unwrap()]);
    let mut zip = ZipArchive::new(File::open(part.trim()).unwrap()).unwrap();
    let data = read_to_string(zip.by_name("data-0001.jsonl").unwrap()).unwrap();
    assert!(data.contains("kept") && !data.contains("expired") && !data.contains("deleted text"), "{data}");

    // The setting has outlasted its event, and is still hers.
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert!(!is_stored(&cluster, "Ana's address").await);
}

#[tokio::test]
async fn a_file_that_the_merge_target_adds_to_a_guests_message_can_be_downloaded() {
    let cluster = small().start().await;
    let (guest, ana, bea) = tokio::join!(named(&cluster, "guest"), named(&cluster, "ana"), named(&cluster, "bea"));
    let group = guest.append("POST", "/v1/conversations", json!({ "name": "us", "user_ids": ["bea"] })).await;
    let sent = guest.append("POST", &format!("{}/messages", conversation(&group)), json!({ "content": "soon" })).await;
    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    let file = ana.upload("a.json", "Ana's").await;
    ana.append("PUT", &message(&sent), json!({ "content": "here", "attachments": [file] })).await;
    let link = bea.get(&format!("{}/messages/{}/attachments/0", conversation(&group), sent["seq"])).await;
    assert_eq!(in_bucket("GET", &link["url"], None).await, 200);
}
