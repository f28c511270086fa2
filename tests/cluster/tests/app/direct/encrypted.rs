//! The setting `encrypted`: `docs/build/encryption.md`.

use tertulia_client::{DecryptState, Reachability, SettingsChange};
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
async fn nothing_plain_of_a_user_is_stored_and_it_lasts_through_a_merge_a_deletion_and_an_import() {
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
async fn an_encrypted_group_is_limited_and_the_operator_can_keep_it_from_users() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(2).patient();
    let builder = builder.set("auth.api_keys.test", API_KEY_HASH).set("conversations.users_require_encryption", false);
    let cluster = &builder.start().await;
    cluster.wait_for_level().await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    assert_eq!(ana.ask("POST", "/conversations", group("mine", 1, true)).await.0, 403);
    assert_eq!(cluster.connect(1, "id:ana").await.welcome().users_require_encryption, Some(false));

    let create = async |body| app.ask("POST", "/conversations?as_user=ana", body).await.1;
    assert_eq!(create(group("above", ENCRYPTED_MEMBERS_MAX, true)).await["code"], "limit_reached");
    let full = path_of(&create(group("full", ENCRYPTED_MEMBERS_MAX - 1, true)).await["message"]);
    let one_more = json!({ "temp_id": "add", "user_ids": ["bea"] });
    assert_eq!(ana.ask("POST", &format!("{full}/members"), one_more).await.1["code"], "limit_reached");
    let large = path_of(&create(group("large", ENCRYPTED_MEMBERS_MAX, false)).await["message"]);
    assert_eq!(app.ask("PATCH", &format!("{large}/settings"), setting("on", true)).await.1["code"], "limit_reached");
}

#[tokio::test]
async fn the_rust_client_encrypts_by_itself_also_what_waited_in_the_outbox() {
    let builder = Cluster::builder().nodes(1).stores(1).slots(2).patient();
    let cluster = &builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    cluster.wait_for_level().await;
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
