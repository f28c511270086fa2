//! What the app owns: names and pictures, groups, messages and bans.

use std::{assert_matches, time::Duration};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tertulia_runtime::config::Sha256Hash;
use tertulia_shard_map::{UserId, derived_group_id};
use tertulia_test_support::{Cluster, Member, Receiver, eventually};
use tertulia_wire::client::{Push, Reply};

use super::{API_KEY_HASH, Caller, contacts, each, path_of, start};
use crate::fixtures::commands::{command, now_ms};

async fn restart_router(cluster: &Cluster, settings: &[(&str, &str)]) {
    cluster.terminate(Member::Router(1)).await;
    cluster.start_with(Member::Router(1), settings);
    cluster.wait_ready(Member::Router(1)).await;
}

fn merge(cluster: &Cluster, from: &str, into: &str) {
    cluster.ctl_ok(&["user", "merge", from, "--into", into, "--yes"]);
}

#[tokio::test]
async fn users_pictures_are_shown_only_on_listed_hosts_and_the_back_ends_always() {
    const OF_USER: &str = "https://example.org/a.png";
    const OF_APP: &str = "https://app.test/a.png";
    let cluster = &start(true).await;
    let (app, ana, bea) =
        (Caller::app(cluster), Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let group = app.group("g", &["ana", "bea"], json!({ "app_owned": false })).await;
    let settings = format!("{group}/settings");
    let set = async |caller: &Caller<'_>, change| {
        caller.code("PATCH", &settings, json!({ "change": { "settings": change } })).await
    };
    let reads =
        ["/users/ana", &group, &format!("{group}/messages"), "/conversations?previews=true", "/sync?previews=true"];
    let shows = async |path, url| bea.get(path).await.to_string().contains(url);
    ana.ok("PATCH", "/profile", json!({ "avatar_url": OF_USER })).await;
    assert_eq!(set(&ana, json!({ "picture_url": OF_USER })).await, "ok");
    for path in reads {
        eventually(path, async || shows(path, OF_USER).await.then_some(())).await;
    }

    restart_router(cluster, &[("profiles.picture_hosts", "")]).await;
    for path in reads {
        assert!(!shows(path, OF_USER).await, "{path}");
    }
    let mut socket = cluster.connect(1, "id:ana").await;
    assert_eq!(socket.welcome().locked_profile_fields, ["avatar_url"]);
    assert_eq!(socket.welcome().user.avatar_url, None);
    assert_eq!(set(&ana, json!({ "description": "new" })).await, "ok");
    assert_matches!(socket.push().await, Push::ConversationChanged(it) if !json!(it).to_string().contains(OF_USER));
    assert_eq!(set(&ana, json!({ "picture_url": OF_APP })).await, "forbidden");
    assert_eq!(ana.ask("PATCH", "/profile", json!({ "avatar_url": OF_APP })).await.0, 403);

    app.ok("PATCH", "/users/ana", json!({ "avatar_url": OF_APP })).await;
    assert_eq!(set(&app, json!({ "picture_url": OF_APP })).await, "ok");
    for path in reads {
        eventually(path, async || shows(path, OF_APP).await.then_some(())).await;
    }
}

#[tokio::test]
async fn a_user_changes_only_a_name_that_the_app_has_not_given_unless_the_operator_decides_otherwise() {
    let cluster = &contacts::builder().start().await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let rename = async |user: &Caller<'_>, name| user.ask("PATCH", "/profile", json!({ "name": name })).await.0;
    assert_eq!(rename(&ana, "Support").await, 403);
    let mut socket = cluster.connect(1, "id:ana").await;
    assert_eq!(socket.welcome().locked_profile_fields, ["name", "avatar_url"]);
    assert_matches!(socket.call(command("profile:set", &json!({ "name": "Support" }))).await, Reply::Error(_));

    let bea = Caller { cluster, token: cluster.token_without_name("bea"), root: "/v1" };
    assert_eq!([rename(&bea, "Bea").await, rename(&bea, "Beatriz").await], [200, 200]);
    app.ok("PATCH", "/users/bea", json!({ "name": "Bea Silva" })).await;
    assert_eq!(rename(&bea, "Support").await, 403);

    restart_router(cluster, &[("profiles.users_edit", "")]).await;
    assert_eq!(ana.ask("PATCH", "/profile", json!({ "custom": { "a": 1 } })).await.0, 403);
    restart_router(cluster, &[("profiles.users_edit", "name")]).await;
    assert_eq!(rename(&ana, "Ana María").await, 200);
    assert_eq!(cluster.connect(1, "id:ana").await.welcome().locked_profile_fields, ["avatar_url", "custom"]);
}

#[tokio::test]
async fn word_lists_the_moderation_hook_and_sanctions_apply_to_names() {
    let hook = Receiver::start().await;
    hook.decide(|it| {
        (Duration::ZERO, json!({ "action": if it["data"]["name"] == "Boss" { "refuse" } else { "allow" } }))
    });
    let builder = Cluster::builder()
        .nodes(1)
        .routers(1)
        .stores(1)
        .slots(2)
        .long_timeouts()
        .set("auth.api_keys.test", API_KEY_HASH);
    let builder = builder.set("moderation.lists.l.words", "support").set("moderation.lists.l.action", "mask");
    let builder = builder.set("moderation.hook.url", hook.url()).set("moderation.hook.secret", hook.secret());
    let cluster = &builder.set("moderation.hook.names", true).start().await;
    let ana = Caller::user(cluster, "ana").await;
    for (name, is_taken) in [("Ｓupport", false), ("Sup\u{202e}trop", false), ("Boss", false), ("Ana", true)] {
        assert_eq!(ana.ask("PATCH", "/profile", json!({ "name": name })).await.0 == 200, is_taken, "{name}");
        assert_eq!(ana.code("POST", "/conversations", json!({ "name": name })).await == "ok", is_taken, "{name}");
    }
    assert!(Caller::user(cluster, "support").await.get("/profile").await["name"].is_null(), "a token's name");
    let device = json!({ "name": "Support", "identity_key": "i", "signing_key": "s", "signature": "x" });
    ana.ok("PUT", "/keys/devices/01ARZ3NDEKTSV4RRFFQ69G5FAV", device).await;
    assert!(each(&ana.get("/keys/devices").await["devices"], "name").is_empty());
    let sanction = json!({ "kind": "write", "reason": "spam" });
    assert_eq!(Caller::app(cluster).code("POST", "/users/ana/sanctions", sanction).await, "ok");
    assert_eq!(ana.ask("PATCH", "/profile", json!({ "name": "Buy now" })).await.0, 403);
    ana.ok("PATCH", "/profile", json!({ "shares_presence": false })).await;
}

#[tokio::test]
async fn a_user_cannot_take_the_id_of_an_app_group_or_become_its_owner() {
    let cluster = &start(true).await;
    let (app, ana, bea) =
        (Caller::app(cluster), Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let take =
        async |id: String| ana.code("POST", "/conversations", json!({ "name": "mine", "conversation_id": id })).await;
    assert_eq!(take(derived_group_id(UserId::from_u128(0), "room").to_string()).await, "ok");
    let create = async || app.group("room", &["bea"], json!({})).await;
    assert_eq!(create().await, create().await);
    let room = app.group("empty", &[], json!({ "open": true, "app_owned": true })).await;
    assert_eq!(take(room.replace("/conversations/", "")).await, "bad_request");
    assert_eq!(ana.code("POST", &format!("{room}/join"), json!({})).await, "ok");
    assert_eq!(app.code("PATCH", &format!("{room}/members/ana"), json!({ "role": "owner" })).await, "forbidden");

    let later = app.group("later", &["ana", "bea"], json!({ "app_owned": false })).await;
    for (app_owned, code) in [(true, "ok"), (false, "forbidden")] {
        let change = json!({ "change": { "settings": { "app_owned": app_owned } } });
        assert_eq!(app.code("PATCH", &format!("{later}/settings"), change).await, code);
    }
    assert_eq!(ana.code("POST", &format!("{later}/leave"), json!({})).await, "ok");
    assert_eq!(bea.get(&later).await["role"], "member");

    // Text that looks like a stored type is none.
    ana.group("junk", &[], json!({ "description": "ätypeـab".repeat(50), "custom": { "type": "x" } })).await;
    for store in [1, 2] {
        assert!(cluster.sql(store).await.query("SELECT FROM typed_conversation", &[]).await.unwrap().is_empty());
    }
    cluster.ctl_ok(&["verify"]);
}

#[tokio::test]
async fn users_cannot_edit_or_delete_a_locked_message_and_a_write_only_key_reads_no_content() {
    let cluster = &start(false).await;
    let hash = Sha256Hash::new(Sha256::digest("writer").into()).to_string();
    let scopes = "messages:write,bans:write,users:write,conversations:write";
    restart_router(cluster, &[("auth.api_keys.w.hash", &hash), ("auth.api_keys.w.scopes", scopes)]).await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let (writer, secret) = (Caller { token: "writer".to_owned(), ..Caller::app(cluster) }, json!({ "a": "secret" }));
    let group = app.group("g", &["ana"], json!({ "app_data": secret, "disappear_after_s": 600 })).await;
    let offer = async |locked: bool| {
        let body = json!({ "temp_id": locked.to_string(), "content": "offer", "app_data": secret, "locked": locked });
        let ack = app.ok("POST", &format!("{group}/messages?as_user=ana"), body).await;
        assert_eq!(ack["message"]["timer"].is_null(), locked);
        format!("{group}/messages/{}", ack["message"]["id"].as_str().unwrap())
    };
    let (locked, open) = (offer(true).await, offer(false).await);
    app.ok("PATCH", "/users/ana", json!({ "custom": secret })).await;
    app.ok("PUT", "/direct/ana/bea", json!({ "settings": { "app_data": secret } })).await;
    for (method, path, body) in [
        ("PUT", &*locked, json!({ "temp_id": "e", "content": "edited" })),
        ("POST", &format!("{group}/bans"), json!({ "temp_id": "b", "user_ids": ["x"] })),
        ("PATCH", "/users/ana", json!({ "name": "Ana" })),
        ("PUT", "/direct/ana/bea", json!({})),
    ] {
        assert!(!writer.ok(method, path, body).await.to_string().contains("secret"), "{path}");
    }
    for caller in [&writer, &ana] {
        assert_eq!(
            caller.code("POST", &format!("{group}/messages"), json!({ "content": "x", "locked": true })).await,
            "forbidden"
        );
    }
    assert_eq!(ana.code("PUT", &locked, json!({ "content": "less" })).await, "forbidden");
    assert_eq!(ana.code("DELETE", &locked, Value::Null).await, "forbidden");
    let sealed = json!({ "ciphertext": "AAAA", "nonce": "n", "tag": "t", "key_version": "1", "algorithm": "x" });
    assert_eq!(ana.code("PUT", &open, sealed).await, "forbidden");
    assert_eq!(ana.code("DELETE", &open, Value::Null).await, "ok");

    for title in ["first", "second"] {
        let message = json!({ "temp_id": "l", "content": "see", "link": { "url": "https://a.test", "title": title } });
        assert_eq!(ana.ok("POST", &format!("{group}/messages"), message).await["message"]["link"]["title"], "first");
    }
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert!(app.get(&locked).await["content"].is_null());
}

#[tokio::test]
async fn a_ban_follows_a_merged_user_without_revealing_the_merge() {
    let cluster = &start(true).await;
    let (app, eve, ana) =
        (Caller::app(cluster), Caller::user(cluster, "eve").await, Caller::user(cluster, "ana").await);
    tokio::join!(Caller::user(cluster, "guest"), Caller::user(cluster, "second"));
    let room = app.group("room", &["eve", "second"], json!({ "open": true, "app_owned": false })).await;
    let ban = async || {
        app.ok("POST", &format!("{room}/bans?locked=true"), json!({ "temp_id": "b", "user_ids": ["guest"] })).await
    };
    let first = ban().await;
    merge(cluster, "guest", "ana");
    assert_eq!(ban().await, first);
    assert_eq!(eve.get(&format!("{room}/bans")).await["bans"][0]["locked"], true);
    assert_eq!(eve.code("DELETE", &format!("{room}/bans/guest"), Value::Null).await, "forbidden");
    merge(cluster, "second", "ana");
    assert_eq!(ana.code("POST", &format!("{room}/join"), json!({})).await, "forbidden");

    let probe = format!("{}/bans", eve.group("probe", &[], json!({})).await);
    for id in ["guest", "ana"] {
        assert_eq!(eve.code("POST", &probe, json!({ "user_ids": [id] })).await, "ok");
    }
    assert_eq!(eve.code("DELETE", &format!("{probe}/ana"), Value::Null).await, "ok");
    assert_eq!(each(&eve.get(&probe).await["bans"], "user_id"), ["guest"]);

    assert_eq!(app.code("DELETE", &format!("{room}/bans/ana"), Value::Null).await, "ok");
    assert_eq!(ana.code("POST", &format!("{room}/join"), json!({})).await, "ok");
}

#[tokio::test]
async fn a_support_conversation_reveals_its_bots_profile_and_stays_hidden_when_reopened() {
    let cluster = &start(false).await;
    let (app, ana, guest) =
        (Caller::app(cluster), Caller::user(cluster, "ana").await, Caller::user(cluster, "guest").await);
    let opening = json!({ "key": "17", "settings": { "hidden_until_message": true } });
    let ticket = app.ok("PUT", "/direct/guest/shop", opening.clone()).await;
    app.ok("PATCH", "/users/bot", json!({ "name": "Bot" })).await;
    assert_eq!(guest.status("/users/bot").await, 404);
    assert_eq!(
        app.code("POST", &format!("{}/messages?as_user=bot", path_of(&ticket)), json!({ "content": "hi" })).await,
        "ok"
    );
    eventually("the bot's name", async || (guest.status("/users/bot").await == 200).then_some(())).await;
    app.ok("DELETE", &path_of(&ticket), Value::Null).await;
    let last_seq = app.ok("PUT", "/direct/guest/shop", opening).await["last_seq"].clone();
    eventually("the row", async || {
        (guest.get("/sync").await["conversations"][0]["last_seq"] == last_seq).then_some(())
    })
    .await;
    assert_eq!(guest.get("/conversations").await["conversations"], json!([]));

    let message = json!({ "conversation_id": ticket["conversation_id"], "temp_id": "s", "content": "later" });
    guest.ok("POST", "/schedule", json!({ "send_at_ms": now_ms() + 3_600_000, "message": message })).await;
    app.ok("DELETE", &path_of(&ticket), Value::Null).await;
    merge(cluster, "guest", "ana");
    assert_eq!(ana.get("/schedule").await["messages"][0]["conversation_id"], ticket["conversation_id"]);
}

#[tokio::test]
async fn users_cannot_edit_delete_or_expire_messages_when_keeps_record_is_set() {
    let cluster = &super::start(true).await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let group = app.group("audited", &["ana", "bea"], json!({ "disappear_after_s": 60, "app_owned": false })).await;
    let set = async |by: &Caller<'_>, settings: Value| {
        by.code("PATCH", &format!("{group}/settings"), json!({ "change": { "settings": settings } })).await
    };
    assert_eq!(set(&app, json!({ "keeps_record": true })).await, "ok");
    let sent = ana.ok("POST", &format!("{group}/messages"), json!({ "temp_id": "first", "content": "deal" })).await;
    assert_eq!(sent["message"]["timer"], Value::Null);
    let message = format!("{group}/messages/{}", sent["message"]["id"].as_str().unwrap());
    let refused = [
        ana.code("PUT", &message, json!({ "content": "no deal" })).await,
        ana.code("DELETE", &message, Value::Null).await,
        ana.code("POST", &format!("{group}/bans"), json!({ "user_ids": ["bea"], "remove_messages": true })).await,
        set(&ana, json!({ "disappear_after_s": 5 })).await,
        set(&ana, json!({ "keeps_record": false })).await,
        set(&app, json!({ "disappear_after_s": 5 })).await,
    ];
    assert_eq!(refused, ["forbidden"; 6]);
    assert_eq!(set(&ana, json!({ "description": "ours" })).await, "ok");
    assert_eq!(app.code("DELETE", &message, Value::Null).await, "ok");
}

#[tokio::test]
async fn the_back_ends_group_has_no_owner_and_no_user_sets_retention() {
    let cluster = &start(true).await;
    let (app, buyer) = (Caller::app(cluster), Caller::user(cluster, "buyer").await);
    let order = app.group("order", &["buyer", "seller", "staff"], json!({})).await;
    assert_eq!(each(&app.get(&format!("{order}/members")).await["members"], "role"), ["member"; 3]);
    assert_eq!(buyer.code("DELETE", &format!("{order}/members/staff"), Value::Null).await, "forbidden");

    let own = json!({ "temp_id": "own", "name": "own", "user_ids": ["seller"] });
    let own = path_of(&app.ok("POST", "/conversations?as_user=buyer", own).await["message"]);
    assert_eq!(each(&app.get(&format!("{own}/members")).await["members"], "role"), ["member", "owner"]);
    for rule in ["retention_days", "retention_messages"] {
        let (settings, change) = (format!("{own}/settings"), json!({ "change": { "settings": { rule: 1 } } }));
        assert_eq!(buyer.code("PATCH", &settings, change.clone()).await, "forbidden");
        assert_eq!(app.code("PATCH", &settings, change).await, "ok");
    }
}

#[tokio::test]
async fn doctor_lists_the_older_groups_whose_owner_may_have_set_their_retention() {
    let cluster = &start(true).await;
    let app = Caller::app(cluster);
    let group = async |name, app_owned: bool, days: u32| {
        app.group(name, &["ana"], json!({ "app_owned": app_owned, "retention_days": days })).await
    };
    let (owned, of_app, kept) = (group("a", false, 30).await, group("b", true, 30).await, group("c", false, 0).await);
    for store in cluster.stores() {
        let age = "UPDATE conversation SET created_at_ms = created_at_ms - 86400000";
        cluster.sql(store).await.batch_execute(age).await.unwrap();
    }
    let new = group("d", false, 30).await;
    let listed = || {
        let found = String::from_utf8(cluster.ctl(&["doctor"]).stdout).unwrap();
        [&owned, &of_app, &kept, &new].map(|path| found.contains(path.trim_start_matches("/conversations/")))
    };
    assert_eq!(listed(), [true, false, false, false]);
    let unset = json!({ "change": { "settings": { "retention_days": 0 } } });
    assert_eq!(app.code("PATCH", &format!("{owned}/settings"), unset).await, "ok");
    assert_eq!(listed(), [false; 4]);
}
