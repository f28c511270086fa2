//! The policy for encryption, and the setting `encrypted`: `docs/reference/conversations.md`.

use sha2::{Digest, Sha256};
use tertulia_client::{DecryptState, EncryptionPolicy, Reachability, SettingsChange};
use tertulia_runtime::config::Sha256Hash;
use tertulia_test_support::{becomes, terminal};
use tertulia_wire::{ENCRYPTED_FILE_TYPE, limits::ENCRYPTED_MEMBERS_MAX};

use super::*;
use crate::fixtures::{
    commands::{HOUR_MS, now_ms},
    phone::Phone,
    tables::tables_with,
};

const CANARY: &str = "nightjar";

fn sealed(temp_id: &str) -> Value {
    json!({ "temp_id": temp_id, "ciphertext": "c", "nonce": "n", "tag": "t", "key_version": "1", "algorithm": "a" })
}

fn plain(temp_id: &str) -> Value {
    json!({ "temp_id": temp_id, "content": CANARY })
}

fn with(mut message: Value, field: &str, value: Value) -> Value {
    message[field] = value;
    message
}

fn setting(temp_id: &str, encrypted: bool) -> Value {
    json!({ "temp_id": temp_id, "change": { "settings": { "encrypted": encrypted } } })
}

fn group(temp_id: &str, others: u64, encrypted: bool) -> Value {
    let user_ids = Vec::from_iter((0..others).map(|number| format!("member-{number}")));
    json!({ "temp_id": temp_id, "name": "us", "user_ids": user_ids, "settings": { "encrypted": encrypted } })
}

#[tokio::test]
async fn required_encryption_rejects_user_plaintext_even_after_merge_deletion_and_import() {
    let cluster = &start(true).await;
    let (app, guest) = (Caller::app(cluster), Caller::user(cluster, "guest").await);
    let (ana, _) = (Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let opened = app.ok("PUT", "/direct/guest/bea", json!({})).await;
    let (chat, id) = (path_of(&opened), &opened["conversation_id"]);
    let [messages, settings, kept, streams] =
        ["messages", "settings", "kept", "streams"].map(|it| format!("{chat}/{it}"));
    let before = json!({ "temp_id": "before", "content": "Hello" });
    let first = guest.ok("POST", &messages, before.clone()).await;
    let edit = format!("{messages}/{}", first["message"]["id"].as_str().unwrap());
    assert_eq!(guest.ask("PATCH", &settings, setting("mine", true)).await.0, 403);
    app.ok("PATCH", &settings, setting("on", true)).await;
    assert_eq!(app.ask("PATCH", &settings, setting("off", false)).await.0, 403);

    let file = |kind: &str| json!([{ "key": "k", "name": "encrypted", "content_type": kind, "size_bytes": 1 }]);
    let later = |message: Value| json!({ "send_at_ms": now_ms() + HOUR_MS, "message": message });
    let (as_guest, stream) = (format!("{messages}?as_user=guest"), json!({ "temp_id": "s", "text": CANARY }));
    for (caller, method, path, body) in [
        (&guest, "POST", messages.as_str(), plain("1")),
        (&guest, "POST", "/users/bea/messages", plain("2")),
        (&guest, "POST", &messages, json!({ "temp_id": "3", "attachments": file(ENCRYPTED_FILE_TYPE) })),
        (&guest, "POST", &messages, with(sealed("4"), "attachments", file("image/png"))),
        (&guest, "PUT", &edit, plain("5")),
        (&guest, "PATCH", &kept, json!({ "change": { "draft": CANARY } })),
        (&guest, "POST", "/schedule", later(with(plain("6"), "conversation_id", id.clone()))),
        (&guest, "POST", "/schedule", later(with(plain("7"), "to", json!("bea")))),
        (&guest, "POST", &streams, with(stream, "offset", json!(0))),
        (&app, "POST", &as_guest, plain("8")),
        (&app, "PUT", &edit, plain("9")),
    ] {
        let (status, error) = caller.ask(method, path, body.clone()).await;
        assert!(status == 403 && error.to_string().contains("requires encryption"), "{path} {body}: {error}");
    }
    for store in [1, 2] {
        assert_eq!(tables_with(cluster, store, CANARY).await, [""; 0]);
    }

    assert_eq!(guest.ok("POST", &messages, before).await["message"]["id"], first["message"]["id"], "a retry");
    guest.ok("POST", &messages, with(sealed("10"), "attachments", file(ENCRYPTED_FILE_TYPE))).await;
    guest.ok("POST", "/schedule", later(with(sealed("11"), "conversation_id", id.clone()))).await;
    guest.ok("PATCH", &kept, json!({ "change": { "draft": "", "pinned": true } })).await;
    assert_eq!(app.write(&chat, "Your order has shipped").await, "ok");
    assert_eq!(guest.get("/sync?rev=0&previews=true").await["conversations"][0]["preview"]["encrypted"], true);

    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    let next = path_of(&app.get(&chat).await["settings"]["continued_in"]);
    assert_eq!(ana.write(&next, CANARY).await, "forbidden");
    app.ok("DELETE", &next, Value::Null).await;
    app.ok("PUT", "/direct/ana/bea", json!({})).await;
    assert_eq!(ana.write(&next, CANARY).await, "forbidden");

    let (lines, file, copy) = (cluster.ctl_ok(&["export"]), cluster.folder().join("all.jsonl"), &start(true).await);
    std::fs::write(&file, lines).unwrap();
    copy.ctl_ok(&["import", file.to_str().unwrap()]);
    let history = Caller::app(copy).get(&messages).await;
    assert_eq!(each(&history["events"], "content"), ["Hello", "Your order has shipped"]);
    assert_eq!(Caller::user(copy, "ana").await.write(&next, CANARY).await, "forbidden");
    cluster.assert_no_errors();
}

#[tokio::test]
async fn an_encrypted_group_has_a_member_limit() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(2).long_timeouts();
    let builder = builder.set("auth.api_keys.test", API_KEY_HASH);
    let cluster = &builder.start().await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);

    let create = async |body| app.ask("POST", "/conversations?as_user=ana", body).await.1;
    assert_eq!(create(group("above", ENCRYPTED_MEMBERS_MAX, true)).await["code"], "limit_reached");
    let full = path_of(&create(group("full", ENCRYPTED_MEMBERS_MAX - 1, true)).await["message"]);
    let one_more = json!({ "temp_id": "add", "user_ids": ["bea"] });
    assert_eq!(ana.ask("POST", &format!("{full}/members"), one_more).await.1["code"], "limit_reached");
    let large = path_of(&create(group("large", ENCRYPTED_MEMBERS_MAX, false)).await["message"]);
    assert_eq!(app.ask("PATCH", &format!("{large}/settings"), setting("on", true)).await.1["code"], "limit_reached");
}

#[tokio::test]
async fn a_deleted_conversation_stays_encrypted_through_a_merge() {
    let cluster = &start(true).await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let _ = (Caller::user(cluster, "guest").await, Caller::user(cluster, "bea").await);
    let opened = app.ok("PUT", "/direct/guest/bea", json!({ "settings": { "encrypted": true } })).await;
    app.ok("DELETE", &path_of(&opened), Value::Null).await;
    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    assert_eq!(ana.write("/users/bea", "hello").await, "forbidden", "the merge has opened nothing");

    let next = app.ok("PUT", "/direct/ana/bea", json!({})).await;
    assert_eq!([&next["settings"]["encrypted"], &next["settings"]["closed"]], [&json!(true), &json!(false)]);
    assert_eq!(ana.write(&path_of(&next), CANARY).await, "forbidden");
    ana.ok("POST", &format!("{}/messages", path_of(&next)), sealed("1")).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn encryption_is_forbidden_by_default_and_only_a_key_with_the_scope_makes_an_exception() {
    let mut builder = Cluster::builder().with_default_privacy().nodes(1).routers(1).stores(1).slots(2).long_timeouts();
    for (key, scopes) in [("old", "conversations:write"), ("new", "conversations:write,encryption:write")] {
        let hash = Sha256Hash::new(Sha256::digest(key).into()).to_string();
        builder =
            builder.set(&format!("auth.api_keys.{key}.hash"), hash).set(&format!("auth.api_keys.{key}.scopes"), scopes);
    }
    let cluster = &builder.start().await;
    let [old, new] = ["old", "new"].map(|key| Caller { token: key.to_owned(), ..Caller::app(cluster) });
    let ana = Caller::user(cluster, "ana").await;
    assert_eq!(cluster.connect(1, "id:ana").await.welcome().encryption, Some(EncryptionPolicy::Never));
    assert_eq!(ana.ask("POST", "/conversations", group("required", 1, true)).await.0, 403);
    let chat = path_of(&ana.ok("POST", "/conversations", group("team", 1, false)).await["message"]);
    let [messages, settings] = ["messages", "settings"].map(|it| format!("{chat}/{it}"));
    let change = |temp_id: &str, settings: Value| json!({ "temp_id": temp_id, "change": { "settings": settings } });
    assert_eq!(ana.ask("POST", &messages, sealed("1")).await.0, 403);
    assert_eq!(ana.ask("PATCH", &settings, change("on", json!({ "encryption_on": true }))).await.0, 403);

    for wanted in [json!({ "encrypted": true }), json!({ "encryption": "allowed" }), json!({ "encryption_on": true })] {
        let updated = old.ask("PATCH", &settings, change("old", wanted.clone())).await;
        let opened = old.ask("PUT", "/direct/ana/bea", json!({ "settings": wanted })).await;
        for (status, error) in [updated, opened] {
            assert!(status == 403 && error.to_string().contains("encryption:write"), "{error}");
        }
    }
    new.ok("PATCH", &settings, change("allow", json!({ "encryption": "allowed" }))).await;
    assert_eq!(ana.ask("POST", &messages, sealed("1")).await.0, 403);
    let line = ana.ok("PATCH", &settings, change("on", json!({ "encryption_on": true }))).await;
    assert_eq!(line["message"]["changed"], json!(["encryption_on"]));
    assert_eq!(ana.write(&chat, CANARY).await, "forbidden");
    assert_eq!(ana.ask("PATCH", &format!("{chat}/kept"), json!({ "change": { "draft": CANARY } })).await.0, 403);
    ana.ok("POST", &messages, sealed("1")).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_cluster_can_require_encryption_and_a_later_policy_does_not_downgrade_a_device() {
    let builder = Cluster::builder().nodes(1).stores(1).slots(2).long_timeouts();
    let builder = builder.set("auth.api_keys.test", API_KEY_HASH).set("conversations.encryption", "required");
    let cluster = &builder.start().await;
    let (ana, bea) = (Phone::new(cluster, "id:ana").await, Phone::new(cluster, "id:bea").await);
    for phone in [&ana, &bea] {
        eventually("the keys", async || phone.client.keys_published().ok()).await;
    }
    let chat = ana.client.direct(bea.user());
    ana.client.send_to(bea.user(), CANARY).unwrap();
    bea.shows(chat, &[CANARY]).await;
    let (path, by_rest) = (format!("/conversations/{chat}"), Caller::user(cluster, "ana").await);
    assert_eq!(by_rest.write(&path, CANARY).await, "forbidden");
    assert_eq!(by_rest.ask("PATCH", &format!("{path}/kept"), json!({ "change": { "draft": CANARY } })).await.0, 403);

    let never = json!({ "temp_id": "never", "change": { "settings": { "encryption": "never" } } });
    Caller::app(cluster).ok("PATCH", &format!("{path}/settings"), never).await;
    becomes("the policy", EncryptionPolicy::Never, async || ana.client.encryption_policy(chat).unwrap()).await;
    let refused = ana.client.send(chat, CANARY).unwrap();
    let status = async || ana.client.message(refused).unwrap().map(|it| it.status);
    becomes("the message", Some(tertulia_client::MessageStatus::Failed), status).await;
    assert_eq!(tables_with(cluster, 1, CANARY).await, [""; 0]);

    ana.client.set_encrypted(chat, false).unwrap();
    ana.client.send(chat, "in plain text").unwrap();
    bea.shows(chat, &[CANARY, "in plain text"]).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_rust_client_encrypts_automatically_when_required_including_queued_messages() {
    let builder = Cluster::builder().nodes(1).stores(1).slots(2).long_timeouts();
    let cluster = &builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let (ana, bea) = (Phone::new(cluster, "id:ana").await, Phone::new(cluster, "id:bea").await);
    for phone in [&ana, &bea] {
        eventually("the keys", async || phone.client.keys_published().ok()).await;
    }
    let required = SettingsChange { encrypted: Some(true), ..SettingsChange::default() };
    let group = ana.client.create_group_with("us", vec![bea.user()], required).unwrap();
    ana.client.send(group, CANARY).unwrap();
    bea.shows(group, &[CANARY]).await;
    bea.client.set_encrypted(group, false).unwrap();
    bea.client.send(group, "reply").unwrap();
    ana.shows(group, &[CANARY, "reply"]).await;

    // The setting comes while a phone is away, and its owner writes before it learns of that.
    let app = Caller::app(cluster);
    let opened = app.ok("PUT", "/direct/ana/bea", json!({})).await;
    let chat = opened["conversation_id"].as_str().unwrap().parse().unwrap();
    eventually("the row", async || ana.client.conversation(chat).unwrap()).await;
    ana.client.network_changed(Reachability::Down);
    let updated = app.ok("PATCH", &format!("{}/settings", path_of(&opened)), setting("on", true)).await;
    let seq = updated["message"]["seq"].as_u64().unwrap();
    let other_device = Caller::user(cluster, "ana").await;
    eventually("the setting in her row", async || {
        let rows = other_device.get("/sync?rev=0").await["conversations"].take();
        let is_updated = |row: &&Value| row["conversation_id"] == opened["conversation_id"] && row["last_seq"] == seq;
        rows.as_array()?.iter().find(is_updated).map(drop)
    })
    .await;
    ana.client.send(chat, CANARY).unwrap();
    ana.client.network_changed(Reachability::Up);
    bea.shows(chat, &[CANARY]).await;
    ana.has_sent_all(chat).await;
    let sent = ana.client.messages(chat, None, 9).unwrap().into_iter().find(|it| it.content.text.is_some()).unwrap();
    assert_eq!(sent.decrypt_state, DecryptState::Decrypted);

    // A terminal that has never connected finds the group, and encrypts.
    let carla = cluster.login("carla").await.user;
    ana.client.add_members(group, vec![carla]).unwrap();
    let members = format!("/conversations/{group}/members");
    becomes("the members", 3, async || each(&app.get(&members).await["members"], "user_id").len()).await;
    let sent = terminal::run(terminal::script(cluster, "carla", &["send", "--in", &group.to_string(), "hello"])).await;
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
    bea.shows(group, &[CANARY, "reply", "hello"]).await;
    assert_eq!(tables_with(cluster, 1, CANARY).await, [""; 0]);
    cluster.assert_no_errors();
}
