//! The feed, and `examples/sql-copy`, which reads it.

use std::{fs, path::Path, time::Duration};

use serde_json::{Value, json};
use tertulia_test_support::{
    Builder, Cluster, Member,
    actor::{Actor, Transport},
    becomes, eventually, within,
};
use tokio::process::{Child, Command};

use crate::{
    fixtures::{
        back_end::keep_messages,
        commands::{HOUR_MS, now_ms},
    },
    messaging::cache::{API_KEY, API_KEY_HASH},
};

const ROUTER: Member = Member::Router(1);

async fn start(builder: Builder) -> Cluster {
    let builder = builder.long_timeouts().without_pings().set("auth.api_keys.test", API_KEY_HASH);
    builder.set("retention.interval_ms", 200).start().await
}

/// Repeats a request until it succeeds.
async fn app(cluster: &Cluster, method: &str, path: &str, body: Option<Value>) -> Value {
    let (path, body) = (format!("/v1/app/{path}"), body.map(|it| it.to_string()));
    let ask = async || cluster.ask_as(API_KEY, ROUTER, method, &path, body.as_deref()).await.unwrap();
    let response = eventually(&path, async || Some(ask().await).filter(|it| it.status != 503)).await;
    assert!(response.status < 300, "{path}: {}", response.body);
    response.json()
}

async fn feed(cluster: &Cluster, query: &str) -> Value {
    app(cluster, "GET", &format!("feed?{query}"), None).await
}

async fn after(cluster: &Cluster, page: &Value, options: &str) -> Value {
    feed(cluster, &format!("cursor={}{options}", page["cursor"].as_str().unwrap())).await
}

/// Each record's type and text.
fn told(page: &Value) -> Vec<String> {
    let line =
        |it: &Value| format!("{} {}", it["type"].as_str().unwrap(), it["data"]["content"].as_str().unwrap_or("-"));
    page["records"].as_array().unwrap().iter().map(line).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_consumer_can_page_and_long_poll_the_feed_and_is_reset_after_retention_or_a_restore() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(1);
    let cluster = &start(builder.set("retention.retry_window_ms", 1000)).await;
    for wrong in
        ["", "part=1", "cursor=x", "part=0&types=x", "part=0&wait_s=11", "part=0&limit=1001", "part=0&since_ms=5"]
    {
        let response = cluster.ask_as(API_KEY, ROUTER, "GET", &format!("/v1/app/feed?{wrong}"), None).await.unwrap();
        assert_eq!(response.status, 422, "{wrong}: {}", response.body);
    }
    let mut ana = Actor::connect(cluster, 1, "ana", Transport::NativeJson).await;
    let bea = cluster.login("bea").await.user;
    let group = ana.create("g", "Walks", &[bea]).await.conversation_id;
    ana.send_in(group, "1", "one").await;
    let first = feed(cluster, &format!("part=0&limit=1&since_ms={}", now_ms() - HOUR_MS)).await;
    assert_eq!(told(&first), ["conversation.created -"]);
    let page = after(cluster, &first, "").await;
    assert_eq!(told(&page), ["message.created one"]);
    assert_eq!([&first["has_more"], &page["has_more"]], [true, false]);

    let queries = r#"tertulia_node_query_seconds_count{store="1",query="feed"}"#;
    assert_eq!(after(cluster, &page, "&wait_s=1").await, after(cluster, &page, "").await);
    assert_eq!(cluster.metric(Member::Node(1), queries).await, 2.0, "one for each page with records");
    let since = format!("part=0&since_ms={}", now_ms());
    let (page, _) = tokio::join!(after(cluster, &page, "&wait_s=10"), ana.send_in(group, "2", "two"));
    assert_eq!(told(&page), ["message.created two"]);
    assert_eq!(told(&feed(cluster, &since).await), ["message.created two"]);
    becomes("the refusals, the starts and one more read to be audited", 7 + 2 + 1, async || {
        app(cluster, "GET", "audit?action=GET%20/v1/app/feed", None).await["entries"].as_array().unwrap().len()
    })
    .await;

    keep_messages(cluster, group, 1).await;
    let page = after(cluster, &page, "&wait_s=10&types=conversation.trimmed").await;
    assert_eq!(page["records"][0]["data"], json!({ "conversation_id": group, "floor_seq": 2 }));
    let reset =
        eventually("a reset", async || Some(after(cluster, &first, "").await).filter(|it| it["reset"] == true)).await;
    let rest = ["message.created two", "conversation.updated -", "conversation.trimmed -"];
    assert_eq!(told(&after(cluster, &reset, "").await), rest);
    assert_eq!(after(cluster, &page, "").await["reset"], false, "it had read what was deleted");

    let backup = cluster.copy_stores().await;
    let sanction = json!({ "temp_id": "s", "kind": "shadow", "reason": "Spam" });
    app(cluster, "POST", &format!("users/{bea}/sanctions"), Some(sanction)).await;
    Actor::connect(cluster, 1, "bea", Transport::NativeJson).await.send(ana.user(), "3", "spam").await;
    let lost = after(cluster, &page, "").await;
    assert_eq!(told(&lost), ["event.hidden spam"]);
    cluster.put_stores_back(backup).await;
    app(cluster, "POST", "users/carla/messages", Some(json!({ "temp_id": "4", "content": "anew" }))).await;
    becomes("an older cursor to be reset too", true, async || after(cluster, &page, "").await["reset"].clone()).await;
    let reset = after(cluster, &lost, "").await;
    assert_eq!(reset["reset"], true);
    assert_eq!(told(&after(cluster, &reset, "").await), [&rest[..], &["message.created anew"]].concat());
}

fn python(cluster: &Cluster, router: u32, program: &str) -> Command {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut command = Command::new(root.join("target/backend-tools/venv/bin/python3"));
    command.arg("-B").arg(root.join("examples/sql-copy").join(program));
    command.env("PYTHONPATH", root.join("backend/python/src")).current_dir(cluster.folder()).kill_on_drop(true);
    command.env("TERTULIA_URL", cluster.router_url(router)).env("TERTULIA_API_KEY", API_KEY);
    command
}

async fn story(cluster: &Cluster, steps: &[&str]) {
    let mut command = python(cluster, 1, "tests/story.py");
    let status = within("the story's steps", Duration::from_secs(200), command.args(steps).status()).await;
    assert!(status.expect("scripts/test installs it").success(), "{steps:?}: {}", copy_log(cluster));
}

fn start_copy(cluster: &Cluster) -> Child {
    let log = fs::File::options().create(true).append(true).open(cluster.folder().join("copy.log")).unwrap();
    python(cluster, 2, "sql_copy.py").arg("copy.db").stderr(log).spawn().expect("scripts/test installs it")
}

fn copy_log(cluster: &Cluster) -> String {
    fs::read_to_string(cluster.folder().join("copy.log")).unwrap()
}

/// The store, slot and owner of a group.
async fn place(cluster: &Cluster, name: &str) -> (u32, i32, Member) {
    let query = "SELECT c.slot, f.node FROM conversation c JOIN slot_fence f USING (slot) \
         WHERE c.name = $1 AND f.node <> 0 AND NOT f.sealed";
    eventually("the group to have an owner", async || {
        for store in [1, 2] {
            if let Ok(row) = cluster.sql(store).await.query_one(query, &[&name]).await {
                return Some((store, row.get(0), Member::Node(row.get::<_, i64>(1) as u32)));
            }
        }
        None
    })
    .await
}

async fn move_group(cluster: &Cluster, name: &str) {
    let (store, slot, _) = place(cluster, name).await;
    let mut command = Command::from(cluster.binary("tertuliactl"));
    let output = command.args(["move", &slot.to_string(), "--to", &(3 - store).to_string()]).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_sql_copy_stays_equal_through_kills_a_take_over_moves_and_a_restore() {
    let cluster = &start(Cluster::builder().nodes(3).routers(2).stores(2).slots(16).long_timeouts_for_moves()).await;
    let mut copy = start_copy(cluster);
    story(cluster, &["begin", "compare"]).await;

    let (.., owner) = place(cluster, "plain").await;
    let kills = async {
        let delivered = async || cluster.metric(Member::Router(2), "tertulia_router_feed_records_total").await;
        let before = delivered().await;
        eventually("the copy to be busy", async || (delivered().await > before + 5.0).then_some(())).await;
        copy.kill().await.unwrap();
        cluster.kill(owner);
        copy = start_copy(cluster);
        eventually("a take-over", async || (place(cluster, "plain").await.2 != owner).then_some(())).await;
        cluster.kill(Member::Router(2));
        for member in [owner, Member::Router(2)] {
            cluster.start(member);
            cluster.wait_ready(member).await;
        }
    };
    tokio::join!(story(cluster, &["talk", "talk", "compare"]), kills);
    tokio::join!(story(cluster, &["talk", "talk", "compare"]), move_group(cluster, "plain"));
    assert!(!copy_log(cluster).contains("was reset"), "{}", copy_log(cluster));

    let backup = cluster.copy_stores().await;
    story(cluster, &["talk", "compare"]).await;
    cluster.put_stores_back(backup).await;
    story(cluster, &["talk", "compare", "start_timer"]).await;
    copy.kill().await.unwrap();
    let resets = copy_log(cluster).matches("was reset").count();
    assert!(resets > 0);

    // The copy reads of the timer only in the slot's new store.
    story(cluster, &["remove"]).await;
    move_group(cluster, "timed").await;
    let _copy = start_copy(cluster);
    story(cluster, &["compare", "check_removals"]).await;
    assert_eq!(copy_log(cluster).matches("was reset").count(), resets);
    cluster.assert_no_errors_but(&[
        "has lost messages that were acknowledged",
        "has lost a slot's take-over",
        "has lost changes",
    ]);
}
