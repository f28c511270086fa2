//! What users can do with each other by default.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{Builder, Cluster, Member, eventually};
use tertulia_wire::client::{ErrorCode, Reply};

use super::{API_KEY_HASH, Caller, each, next_presence, watch};
use crate::fixtures::commands::{command, now_ms};

pub(super) fn builder() -> Builder {
    let builder = Cluster::builder().with_default_privacy().nodes(1).routers(1).stores(2).slots(4).long_timeouts();
    builder.set("auth.api_keys.test", API_KEY_HASH)
}

fn id(name: &str) -> UserId {
    UserId::of_text(name).unwrap()
}

/// Those besides the caller who get into a new group of theirs.
async fn added(caller: &Caller<'_>, users: &[&str]) -> Vec<String> {
    let group = caller.group(&format!("{:x}", rand::random::<u64>()), users, json!({})).await;
    let mut members = each(&caller.get(&format!("{group}/members")).await["members"], "user_id");
    members.retain(|member| users.contains(&member.as_str()));
    members
}

async fn put_device(user: &Caller<'_>) {
    let device = json!({ "name": "Phone", "identity_key": "i", "signing_key": "s", "signature": "x" });
    user.ok("PUT", "/keys/devices/01ARZ3NDEKTSV4RRFFQ69G5FAV", device).await;
}

#[tokio::test]
async fn a_stranger_is_hidden_until_written_to_and_shows_more_once_they_answer() {
    let cluster = &builder().start().await;
    let (app, ana, eve) =
        (Caller::app(cluster), Caller::user(cluster, "ana").await, Caller::user(cluster, "eve").await);
    app.ok("PATCH", "/users/ana", json!({ "name": "Ana", "app_data": { "plan": "gold" }, "custom": { "a": 1 } })).await;
    put_device(&ana).await;
    let (_online, mut eves) = (cluster.connect(1, "id:ana").await, cluster.connect(1, "id:eve").await);
    let device = async || eve.ok("POST", "/keys/query", json!({ "user_ids": ["ana"] })).await["devices"][0].take();
    let report = async |user| eve.code("POST", "/report/create", json!({ "user_id": user, "reason": "spam" })).await;

    assert_eq!([eve.status("/users/ana").await, eve.status("/users/nobody").await], [404, 404]);
    assert_eq!([report("ana").await, report("nobody").await], ["ok", "ok"]);
    assert_eq!((&device().await["identity_key"], &device().await["name"]), (&json!("i"), &Value::Null));

    assert_eq!(eve.write("/users/ana", ".").await, "ok");
    assert_eq!(eve.get("/users/ana").await, json!({ "user_id": "ana", "name": "Ana" }));
    assert!(!watch(&mut eves, id("ana")).await);
    assert_eq!(added(&eve, &["ana", "nobody"]).await, [""; 0]);

    assert_eq!(ana.write("/users/eve", "Who is this?").await, "ok");
    assert!(next_presence(&mut eves).await);
    assert_eq!(eve.get("/users/ana").await["app_data"], json!({ "plan": "gold" }));
    assert_eq!(device().await["name"], "Phone");
    assert_eq!(added(&eve, &["ana", "nobody"]).await, ["ana"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_back_end_makes_contacts_by_a_direct_conversation_and_acquaintances_by_a_group() {
    let cluster = &builder().start().await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let others = ["bea", "carl", "dora", "finn"];
    for user in others {
        app.ok("PATCH", &format!("/users/{user}"), json!({ "app_data": { "a": 1 } })).await;
    }
    app.ok("PUT", "/direct/ana/bea", json!({})).await;
    app.ok("PUT", "/direct/ana/carl", json!({ "key": "order-1" })).await;
    app.group("g", &["ana", "dora"], json!({})).await;
    let known = async || each(&ana.get("/users?user_ids=bea,carl,dora,finn").await["users"], "user_id");
    eventually("the rows", async || (known().await == ["bea", "carl", "dora"]).then_some(())).await;
    assert_eq!(ana.get("/users/dora").await["app_data"], json!({ "a": 1 }));
    assert_eq!(added(&ana, &others).await, ["bea", "carl"]);
    let (_online, mut anas) = (cluster.connect(1, "id:bea").await, cluster.connect(1, "id:ana").await);
    assert!(watch(&mut anas, id("bea")).await);

    assert_eq!(ana.write("/users/gus", "hi").await, "ok");
    assert_eq!(added(&ana, &["gus"]).await, [""; 0]);
    let open = async || app.ok("PUT", "/direct/ana/gus", json!({})).await["last_seq"].take();
    let (one, twin) = tokio::join!(open(), open());
    assert_eq!([one, twin, open().await], [2; 3], "opened once, though a user wrote first");
    assert_eq!(added(&ana, &["gus"]).await, ["gus"]);

    let finn = Caller::user(cluster, "finn").await;
    assert_eq!(finn.get("/profile").await["who_adds_me"], "contacts");
    assert_eq!(finn.ok("PATCH", "/profile", json!({ "who_adds_me": "everybody" })).await["who_adds_me"], "everybody");
    assert_eq!(added(&ana, &["finn"]).await, ["finn"]);
}

#[tokio::test]
async fn rows_that_do_not_say_who_has_answered_are_decided_by_the_log() {
    let cluster = &builder().start().await;
    let app = Caller::app(cluster);
    let (ana, bea) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    assert_eq!([bea.write("/users/ana", "hi").await, ana.write("/users/carl", "hi").await], ["ok", "ok"]);
    app.ok("PUT", "/direct/ana/dora", json!({})).await;
    let rows = async || ana.get("/conversations").await["conversations"].as_array().unwrap().len();
    eventually("the rows", async || (rows().await == 3).then_some(())).await;
    cluster.terminate(Member::Node(1)).await;
    for store in cluster.stores() {
        cluster.sql(store).await.batch_execute("UPDATE inbox SET fields = NULL").await.unwrap();
    }
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;

    assert_eq!(added(&ana, &["bea", "carl", "dora"]).await, ["bea", "dora"]);
    let mut anas = cluster.connect(1, "id:ana").await;
    for (user, is_shown) in [("bea", true), ("carl", false), ("dora", true)] {
        let _online = cluster.connect(1, &format!("id:{user}")).await;
        assert_eq!(watch(&mut anas, id(user)).await, is_shown, "{user}");
    }
}

#[tokio::test]
async fn an_erased_account_is_hidden_and_joins_no_group_also_where_users_are_public() {
    let cluster = &builder().set("search.people", true).start().await;
    let (_ana, eve) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "eve").await);
    assert_eq!(eve.status("/users/ana").await, 200);
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert_eq!(eve.status("/users/ana").await, 404);
    eve.write("/users/ana", "Are you there?").await;
    assert_eq!(eve.status("/users/ana").await, 404);

    let app = Caller::app(cluster);
    assert_eq!([added(&eve, &["ana", "bea"]).await, added(&app, &["ana", "bea"]).await], [["bea"], ["bea"]]);
    assert_eq!(app.ask("PATCH", "/users/ana", json!({ "name": "Ana" })).await.0, 403, "a nightly sync of names");
    app.ok("PATCH", "/users/ana", json!({ "name": "Ana", "disabled": false })).await;
    assert_eq!(added(&app, &["ana"]).await, ["ana"]);
}

#[tokio::test]
async fn somebody_who_has_left_returns_only_by_choice_and_a_removed_member_needs_a_new_invitation() {
    let cluster = &builder().set("search.people", true).start().await;
    let (app, ana, bea) =
        (Caller::app(cluster), Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let group = ana.group("g", &["bea"], json!({})).await;
    let members = format!("{group}/members");
    let add = async |caller: &Caller<'_>| caller.code("POST", &members, json!({ "user_ids": ["bea"] })).await;
    let invite = async |code: &str| {
        let change = json!({ "change": { "invite": { "code": code, "expires_at_ms": now_ms() + 600_000 } } });
        assert_eq!(ana.code("PATCH", &format!("{group}/settings"), change).await, "ok");
    };
    let join = async |code: &str| bea.code("POST", &format!("{group}/join"), json!({ "code": code })).await;
    let leave = async || assert_eq!(bea.code("POST", &format!("{group}/leave"), json!({})).await, "ok");
    let remove = async || assert_eq!(ana.code("DELETE", &format!("{members}/bea"), json!({})).await, "ok");
    let [first, second] = ["the-first-invitation", "the-second-invitation"];

    invite(first).await;
    leave().await;
    assert_eq!([add(&ana).await, add(&app).await], ["forbidden", "ok"]);
    leave().await;
    assert_eq!(join(first).await, "ok");
    remove().await;
    assert_eq!([join(first).await, add(&ana).await], ["not_found", "ok"]);
    remove().await;
    invite(second).await;
    assert_eq!([join(first).await, join(second).await], ["not_found", "ok"]);
    assert_eq!(ana.code("POST", &format!("{group}/bans"), json!({ "user_ids": ["bea"] })).await, "ok");
    assert_eq!(join(second).await, "forbidden");
}

#[tokio::test]
async fn people_and_uploads_have_daily_limits_with_and_without_redis() {
    for has_redis in [true, false] {
        let limited = builder().with_bucket().set("limits.enabled", true).set("limits.redis_patience_ms", 2000);
        let limited = limited.set("limits.people_per_day", 5).set("limits.upload_mib_per_day", 3);
        let cluster = &if has_redis { limited } else { limited.set("redis.url", "none") }.start().await;
        let (ana, eve) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "eve").await);
        let keys = async |user| eve.ask("POST", "/keys/query", json!({ "user_ids": [user] })).await.0;
        let create =
            async |users: &[&str]| eve.code("POST", "/conversations", json!({ "name": "g", "user_ids": users })).await;

        assert_eq!(keys("a").await, 200);
        assert_eq!([eve.write("/users/a", "1").await, eve.write("/users/b", "1").await], ["ok", "ok"]);
        assert_eq!([create(&["c", "d", "e", "f"]).await, create(&["c", "d", "e"]).await], ["rate_limited", "ok"]);
        assert_eq!([keys("a").await, keys("ana").await, keys("g").await], [200, 429, 429]);
        assert_eq!([eve.write("/users/g", "1").await, eve.write("/users/a", "2").await], ["rate_limited", "ok"]);
        let later =
            json!({ "send_at_ms": now_ms() + 600_000, "message": { "to": "g", "temp_id": "t", "content": "1" } });
        let scheduled = cluster.connect(1, "id:eve").await.call(command("schedule:set", &later)).await;
        assert_matches!(scheduled, Reply::Error(it) if it.code == ErrorCode::RateLimited);
        assert_eq!([ana.write("/users/eve", "hi").await, eve.write("/users/ana", "hi").await], ["ok", "ok"]);

        let upload = async |mib: u64| {
            let file = json!({ "filename": "a.png", "content_type": "image/png", "size_bytes": mib << 20 });
            eve.ask("POST", "/attachments", file).await.0
        };
        assert_eq!([upload(2).await, upload(2).await, upload(1).await, upload(1).await], [201, 429, 201, 429]);
        if has_redis {
            cluster.kill(Member::Redis);
            assert_eq!([keys("a").await, keys("g").await, upload(1).await], [200, 429, 429], "the day goes on");
        }
    }
}

#[tokio::test]
async fn a_reaction_is_one_emoji_unless_the_back_end_allows_text() {
    let cluster = &builder().start().await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let group = ana.group("g", &["bea"], json!({})).await;
    let sent = ana.ok("POST", &format!("{group}/messages"), json!({ "temp_id": "first", "content": "hi" })).await;
    let reactions = format!("{group}/messages/{}/reactions", sent["message"]["id"].as_str().unwrap());
    let react = async |emoji| ana.code("POST", &reactions, json!({ "emoji": emoji })).await;
    let allow = async |caller: &Caller<'_>| {
        caller
            .code("PATCH", &format!("{group}/settings"), json!({ "change": { "settings": { "reactions": "any" } } }))
            .await
    };
    assert_eq!([react("👍").await, react("Win money").await, allow(&ana).await], ["ok", "forbidden", "forbidden"]);
    assert_eq!([allow(&app).await, react(":shipit:").await], ["ok", "ok"]);
}
