//! The TypeScript client (`client/typescript`) on Node, on a real cluster: it talks to others, and what happens to phones
//! happens to it.

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, DirectPair};
use tertulia_test_support::{
    Client, Cluster, Member,
    app::{App, Start},
    eventually,
};
use tertulia_wire::client::{ClientEventKind, Event, Push};

use crate::{
    clients::backend::app_login,
    fixtures::commands::{FAR_MS, HOUR_MS, now_ms},
};

fn contents(events: &[Event]) -> Vec<&str> {
    events.iter().filter_map(|event| event.content.as_deref()).collect()
}

/// The next message that is pushed; receipts come between.
async fn message(client: &mut Client) -> Event {
    loop {
        if let Push::New(new) = client.push().await {
            return new.message;
        }
    }
}

/// The next change of a message that is pushed.
async fn change(client: &mut Client) -> Event {
    loop {
        if let Push::Edited(it) | Push::Deleted(it) | Push::Reacted(it) = client.push().await {
            return it.event;
        }
    }
}

async fn states(app: &mut App, conversation: ConversationId) -> Vec<String> {
    let outgoing = app.call("outgoing", json!({ "conversation_id": conversation })).await;
    let items = outgoing.as_array().expect("a list");
    items.iter().map(|item| item["state"].as_str().expect("a state").to_owned()).collect()
}

#[tokio::test]
async fn the_typescript_client_sends_receives_edits_reacts_and_deletes() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let login = cluster.login("ana").await;
    let mut bruno = cluster.connect(2, "bruno").await;
    let folder = cluster.folder().join("ana");
    let mut ana = App::typescript(&cluster.router_url(1), &login, &folder, Start::Online).await;
    let conversation = DirectPair::new(login.user, bruno.user()).conversation_id();

    ana.call("send", json!({ "to": bruno.user(), "content": "hola" })).await;
    assert_eq!(message(&mut bruno).await.content.as_deref(), Some("hola"));
    bruno.send(login.user, "t1", "buenas").await;
    assert_eq!(ana.told("message").await["content"], "buenas");
    ana.wait_for_log("both messages", conversation, |log| contents(log) == ["hola", "buenas"]).await;

    // What is encrypted passes through as it is.
    let sealed = json!({ "to": bruno.user(), "ciphertext": "c2VjcmV0", "nonce": "n", "tag": "t", "key_version": "7", "algorithm": "x" });
    ana.call("send", sealed).await;
    ana.wait_for_log("what is encrypted", conversation, |log| log.len() == 3).await;
    let heard = message(&mut bruno).await;
    assert_eq!((heard.ciphertext.as_deref(), heard.key_version.as_deref()), (Some("c2VjcmV0"), Some("7")));

    ana.call("edit", json!({ "conversation_id": conversation, "seq": 1, "content": "hola, Bruno" })).await;
    ana.call("react", json!({ "conversation_id": conversation, "seq": 2, "emoji": "👍" })).await;
    ana.call("erase", json!({ "conversation_id": conversation, "seq": 3 })).await;
    let log = ana.wait_for_log("all six events", conversation, |log| log.len() == 6).await;
    assert_eq!(contents(&log[..1]), ["hola, Bruno"]);
    assert_eq!(log[1].reactions[0].emoji, "👍");
    assert!(log[2].deleted_at_ms.is_some() && log[2].ciphertext.is_none());
    assert_eq!(log, ana_as_the_server_has_it(&cluster, conversation).await, "what is held is what the server has");
    for kind in [ClientEventKind::Edit, ClientEventKind::Reaction, ClientEventKind::Delete] {
        assert_eq!(change(&mut bruno).await.kind, kind);
    }

    // A group can be written to before it is there.
    let group = ana.call("group", json!({ "name": "Libros", "user_ids": [bruno.user()] })).await;
    ana.call("send", json!({ "conversation_id": group["conversation_id"], "content": "bienvenido" })).await;
    assert_eq!(message(&mut bruno).await.content.as_deref(), Some("bienvenido"));
    ana.close().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn apps_on_the_typescript_client_use_their_own_user_ids_across_two_routers() {
    const JOSE: &str = "José Ñ/1,2";
    let cluster = Cluster::builder().nodes(1).stores(1).long_timeouts().start().await;
    let logins = [app_login(&cluster, "42", "Ana").await, app_login(&cluster, JOSE, "José").await];
    // One storage, as on a shared device.
    let folder = cluster.folder().join("device");
    let mut ana = App::typescript(&cluster.router_url(1), &logins[0], &folder, Start::Online).await;
    let mut jose = App::typescript(&cluster.router_url(2), &logins[1], &folder, Start::Online).await;
    ana.wait_for("online").await;
    jose.wait_for("online").await;

    let direct = DirectPair::new(logins[0].user, logins[1].user).conversation_id();
    let sent = ana.call("send", json!({ "to": JOSE, "content": "hola" })).await;
    assert_eq!(sent["conversation_id"], json!(direct));
    assert_eq!(jose.told("message").await["sender_id"], "42");
    jose.call("send", json!({ "to": 42, "content": "buenas" })).await;
    assert_eq!(ana.told("message").await["sender_id"], JOSE);

    let group = ana.call("group", json!({ "name": "Odd", "user_ids": [JOSE, "__proto__", 7] })).await;
    let mentions = json!([JOSE, "__proto__", "7"]);
    ana.call("send", json!({ "conversation_id": group["conversation_id"], "content": "all", "mentions": mentions }))
        .await;
    assert_eq!(jose.told("message").await["mentions"], mentions);

    // What waits in the outbox is found again.
    ana.call("cut", json!({})).await;
    ana.call("send", json!({ "to": JOSE, "content": "later" })).await;
    ana.kill().await;
    let mut ana = App::typescript(&cluster.router_url(2), &logins[0], &folder, Start::Online).await;
    for (app, peer) in [(&mut ana, JOSE), (&mut jose, "42")] {
        app.call("show", json!({ "conversation_id": direct })).await;
        app.wait_for_log("all three", direct, |log| contents(log) == ["hola", "buenas", "later"]).await;
        let list = app.call("list", json!({})).await;
        let peers: Vec<_> = list.as_array().unwrap().iter().filter_map(|it| it["peer_id"].as_str()).collect();
        assert_eq!(peers, [peer]);
    }
    tokio::join!(ana.close(), jose.close());
    cluster.assert_no_errors();
}

async fn comes_to(app: &mut App, conversation: ConversationId, field: &str, wanted: Value) {
    eventually(&format!("{field} to be {wanted}"), async || {
        let fields = app.call("fields", json!({ "conversation_id": conversation })).await;
        (fields.pointer(field) == Some(&wanted)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn apps_on_the_typescript_client_share_settings_threads_and_drafts() {
    let cluster = Cluster::builder().set("search.people", true).nodes(1).stores(1).long_timeouts().start().await;
    let open = async |name: &str, device: &str| {
        let (login, folder) = (cluster.login(name).await, cluster.folder().join(device));
        App::typescript(&cluster.router_url(1), &login, &folder, Start::Online).await
    };
    let (mut ana, mut bea) = (open("ana", "phone").await, open("bea", "hers").await);
    let made = ana.call("group", json!({ "name": "Libros", "user_ids": [] })).await;
    let group: ConversationId = serde_json::from_value(made["conversation_id"].clone()).unwrap();
    let code = ana.call("invite", json!({ "conversation_id": group, "expires_at_ms": FAR_MS })).await;
    ana.call("update", json!({ "conversation_id": group, "change": { "settings": { "description": "novels" } } }))
        .await;
    comes_to(&mut ana, group, "/settings/description", json!("novels")).await;
    bea.call("join", json!({ "conversation_id": group, "code": code })).await;
    comes_to(&mut bea, group, "/settings/description", json!("novels")).await;

    ana.call("send", json!({ "conversation_id": group, "content": "which?", "custom": { "poll": [1, 2] } })).await;
    let first = ana.wait_for_log("the question", group, |log| log.len() == 5).await.remove(4);
    bea.call("send", json!({ "conversation_id": group, "content": "this", "thread": first.id })).await;
    let log = ana.wait_for_log("the reply", group, |log| log.len() == 6).await;
    assert_eq!(log, ana_as_the_server_has_it(&cluster, group).await);
    let of_first = json!({ "conversation_id": group, "seq": first.seq });
    assert_eq!(ana.call("threads", of_first.clone()).await[0]["unread"], 1);
    assert_eq!(ana.call("thread", of_first.clone()).await["messages"], json!(log[4..]));
    let is_read = async || (ana.call("threads", of_first.clone()).await[0]["unread"] == 0).then_some(());
    eventually("the thread to be read", is_read).await;

    let mut caro = cluster.connect(2, "caro").await;
    ana.call("forward", json!({ "conversation_id": group, "seq": first.seq, "to": caro.user() })).await;
    let forwarded = message(&mut caro).await;
    assert_eq!((forwarded.custom, forwarded.forwarded_from.unwrap().sender_id), (first.custom, forwarded.sender_id));

    let later = |message, ms| json!({ "conversation_id": group, "message": message, "send_at_ms": now_ms() + ms });
    let temp_id = ana.call("schedule", later(json!("never"), HOUR_MS)).await;
    ana.call("schedule", later(json!("sooner"), 2 * HOUR_MS)).await;
    ana.call("cancel", json!({ "conversation_id": group, "temp_id": temp_id })).await;
    let waiting = ana.call("scheduled", json!({})).await[0]["message"].take();
    ana.call("schedule", later(waiting, 0)).await;
    bea.wait_for_log("what was scheduled", group, |log| contents(log).ends_with(&["sooner"])).await;
    for (text, place, wanted) in
        [("OONE", "/hits/0/excerpt/0/text", json!("sooner")), ("car", "/users/0/user_id", json!(caro.user()))]
    {
        eventually(text, async || {
            (bea.call("search", json!({ "text": text })).await.pointer(place) == Some(&wanted)).then_some(())
        })
        .await;
    }

    let mut tablet = open("ana", "tablet").await;
    comes_to(&mut tablet, group, "/kept/version", json!(1)).await;
    ana.call("cut", json!({})).await;
    ana.call("keep", json!({ "conversation_id": group, "change": { "draft": "in the tunnel" } })).await;
    ana.kill().await;
    let ana = open("ana", "phone").await;
    comes_to(&mut tablet, group, "/kept/draft", json!("in the tunnel")).await;
    tokio::join!(ana.close(), bea.close(), tablet.close());
    cluster.assert_no_errors();
}

/// The history as another session of Ana's is shown it.
async fn ana_as_the_server_has_it(cluster: &Cluster, conversation: ConversationId) -> Vec<Event> {
    cluster.connect(2, "ana").await.history(conversation).await
}

#[tokio::test]
async fn the_typescript_client_loses_no_message_to_router_network_or_app_failures() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let login = cluster.login("ana").await;
    let mut bruno = cluster.connect(2, "bruno").await;
    let folder = cluster.folder().join("ana");
    let mut ana = App::typescript(&cluster.router_url(1), &login, &folder, Start::Online).await;
    let conversation = DirectPair::new(login.user, bruno.user()).conversation_id();
    let to_bruno = |content: &str| json!({ "to": bruno.user(), "content": content });
    let messages = ["first", "second", "third", "fourth", "fifth"].map(to_bruno);
    ana.call("send", messages[0].clone()).await;
    assert_eq!(message(&mut bruno).await.content.as_deref(), Some("first"));

    // Its router dies; it comes back by another, with what it missed.
    ana.call("route", json!({ "url": cluster.router_url(2) })).await;
    cluster.kill(Member::Router(1));
    bruno.send(login.user, "t1", "missed").await;
    ana.call("send", messages[1].clone()).await;
    assert_eq!(message(&mut bruno).await.content.as_deref(), Some("second"));
    let wanted = ["first", "missed", "second"];
    ana.wait_for_log("what it missed", conversation, |log| contents(log) == wanted).await;

    // Its network goes. What it writes waits, also where the app is killed.
    ana.call("cut", json!({})).await;
    for message in &messages[2..4] {
        ana.call("send", message.clone()).await;
    }
    assert_eq!(states(&mut ana, conversation).await, ["pending", "pending"]);
    // The outbox is stored at once, but rows only a moment after they arrive. Wait for that before the kill.
    let row = folder.join(format!("tertulia.cache1.{}.{conversation}", login.user));
    eventually("the row to be kept", async || std::fs::read_to_string(&row).ok()?.contains("second").then_some(()))
        .await;
    ana.kill().await;
    bruno.send(login.user, "t2", "while it was dead").await;

    // It starts without a network, and shows its last state.
    let mut ana = App::typescript(&cluster.router_url(2), &login, &folder, Start::WithoutNetwork).await;
    assert_eq!(contents(&ana.log(conversation).await), wanted);
    assert_eq!(states(&mut ana, conversation).await, ["pending", "pending"]);
    ana.call("send", messages[4].clone()).await;

    // The network is back: all of it arrives, in order, once.
    ana.call("restore", json!({})).await;
    ana.wait_for("online").await;
    for content in ["third", "fourth", "fifth"] {
        assert_eq!(message(&mut bruno).await.content.as_deref(), Some(content));
    }
    let log = ana.wait_for_log("all seven", conversation, |log| log.len() == 7).await;
    assert_eq!(contents(&log), ["first", "missed", "second", "while it was dead", "third", "fourth", "fifth"]);
    assert_eq!(log, ana_as_the_server_has_it(&cluster, conversation).await);
    assert!(states(&mut ana, conversation).await.is_empty());
    let list = ana.call("list", json!({})).await;
    assert_eq!(list[0]["unread"], 2, "writing reads nothing that was not shown: {list}");
    ana.close().await;
    cluster.assert_no_errors();
}
