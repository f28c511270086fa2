//! What only the back end writes: `docs/reference/conversations.md`. `tests/model` has how a message's `app_data` meets other features.

use sha2::{Digest, Sha256};
use tertulia_runtime::config::Sha256Hash;
use tertulia_test_support::becomes;
use tertulia_wire::client::{Link, SendMessage};

use super::*;
use crate::fixtures::{
    commands::{HOUR_MS, now_ms},
    phone::Phone,
};

fn listing() -> Value {
    json!({ "key": "lamp", "settings": {
        "title": "Lamp", "picture_url": "https://example.org/lamp.jpg", "app_data": { "price": 120, "buyer": "canary" },
        "locked": true, "hidden_until_message": true,
    } })
}

fn change(temp_id: &str, change: &Value) -> Value {
    json!({ "temp_id": temp_id, "change": change })
}

#[tokio::test]
async fn app_owned_settings_of_a_direct_chat_are_enforced_and_survive_merge_and_import() {
    let cluster = &start(true).await;
    let (app, guest, bea) =
        (Caller::app(cluster), Caller::user(cluster, "guest").await, Caller::user(cluster, "bea").await);
    Caller::user(cluster, "ana").await;
    let opened = app.ok("PUT", "/direct/guest/bea", listing()).await;
    let chat = path_of(&opened);
    let preview = async || bea.get("/sync?rev=0&previews=true").await["conversations"][0]["preview"].take();
    becomes("the row", json!(true), async || preview().await["hidden_until_message"].take()).await;
    assert_eq!(bea.get("/conversations").await["conversations"], json!([]));
    assert_eq!(each(&app.get("/users/bea/conversations").await["conversations"], "peer_id"), ["guest"]);

    let first =
        guest.ok("POST", &format!("{chat}/messages"), json!({ "temp_id": "1", "content": "Still there?" })).await;
    becomes("Bea's list", ["guest"], async || each(&bea.get("/conversations").await["conversations"], "peer_id")).await;
    let shown = preview().await;
    assert_eq!([&shown["title"], &shown["picture_url"]], ["Lamp", "https://example.org/lamp.jpg"]);

    let settings = format!("{chat}/settings");
    let status = async |it: Value| guest.ask("PATCH", &settings, change("2", &json!({ "settings": it }))).await.0;
    assert_eq!(
        [status(json!({ "custom": { "a": 1 } })).await, status(json!({ "disappear_after_s": 300 })).await],
        [403; 2]
    );
    guest.ok("PATCH", &settings, change("pin", &json!({ "pin": first["message"]["id"] }))).await;
    app.ok("PATCH", &settings, change("unlock", &json!({ "settings": { "locked": false } }))).await;
    for (name, value) in listing()["settings"].as_object().unwrap() {
        assert_eq!(status(json!({ name: value })).await, 403, "{name}");
    }
    assert_eq!(status(json!({ "custom": { "a": 1 } })).await, 200);

    let group = |settings: Value| json!({ "temp_id": "g", "name": "us", "settings": settings });
    assert_eq!(app.ask("POST", "/conversations?as_user=bea", group(json!({ "title": "Lamp" }))).await.0, 422);
    assert_eq!(bea.ask("POST", "/conversations", group(json!({ "locked": true }))).await.0, 403);
    let locked = app.ok("POST", "/conversations?as_user=bea", group(json!({ "locked": true }))).await;
    assert_eq!(bea.ask("PATCH", &path_of(&locked["message"]), json!({ "temp_id": "n", "name": "mine" })).await.0, 403);

    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    let next = path_of(&app.get(&chat).await["settings"]["continued_in"]);
    let (lines, file, copy) = (cluster.ctl_ok(&["export"]), cluster.folder().join("all.jsonl"), &start(true).await);
    std::fs::write(&file, lines).unwrap();
    copy.ctl_ok(&["import", file.to_str().unwrap()]);
    for reader in [&app, &Caller::app(copy)] {
        let kept = reader.get(&next).await["settings"].take();
        for name in ["title", "picture_url", "app_data", "hidden_until_message"] {
            assert_eq!(kept[name], listing()["settings"][name], "{name}");
        }
    }

    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    for path in [&chat, &next] {
        let all = json!([app.get(path).await, app.get(&format!("{path}/messages")).await]).to_string();
        assert!(all.contains("Lamp") && !all.contains("canary"), "{all}");
    }
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn app_data_and_files_survive_an_edit_and_a_forwarded_copy_has_no_app_data() {
    let mut builder = Cluster::builder().nodes(1).stores(1).slots(2).with_bucket().long_timeouts();
    for (key, scopes) in
        [("old", "messages:read,messages:write,conversations:write"), ("data", "app-data:read,app-data:write")]
    {
        let hash = Sha256Hash::new(Sha256::digest(key).into()).to_string();
        builder =
            builder.set(&format!("auth.api_keys.{key}.hash"), hash).set(&format!("auth.api_keys.{key}.scopes"), scopes);
    }
    let cluster = &builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let [app, old, data] = [API_KEY, "old", "data"].map(|key| Caller { token: key.to_owned(), ..Caller::app(cluster) });
    let (ana, bea) = (Phone::new(cluster, "id:ana").await, Caller::user(cluster, "bea").await);
    let opened = app.ok("PUT", "/direct/ana/bea", listing()).await;
    let (chat, id) = (path_of(&opened), opened["conversation_id"].as_str().unwrap().parse().unwrap());
    let title = async || ana.client.conversation(id).unwrap().and_then(|it| it.title);
    becomes("the title", Some("Lamp".to_owned()), title).await;
    assert_eq!(ana.client.conversations(None, 9).unwrap(), []);

    let file = tertulia_client::NewFile {
        name: "lamp.jpg".into(),
        content_type: "image/jpg".into(),
        bytes: vec![1, 2, 3],
        ..Default::default()
    };
    let mut link = Box::new(Link::new("https://example.org".into(), "A lamp".into()));
    link.picture = Some(0);
    let offer = SendMessage { content: Some("95?".into()), link: Some(link.clone()), ..SendMessage::default() };
    let local = ana.client.queue_files(id, offer, vec![file]).unwrap();
    let event_id = eventually("the offer's id", async || ana.client.message(local).unwrap()?.event_id).await;
    let (message, messages) = (format!("{chat}/messages/{event_id}"), format!("{chat}/messages"));
    let sent = app.get(&message).await;
    assert_eq!([&sent["attachments"][0]["content_type"], &sent["link"]["title"]], ["image/jpeg", "A lamp"]);
    assert_eq!(ana.client.conversations(None, 9).unwrap().len(), 1);

    let (path, accepted) =
        (format!("{message}/app-data"), json!({ "temp_id": "a", "app_data": { "state": "accepted" } }));
    let edit = app.ok("PUT", &path, accepted.clone()).await["message"].take();
    assert_eq!(
        [&edit["attachments"][0]["key"], &edit["link"], &edit["content"]],
        [&sent["attachments"][0]["key"], &sent["link"], &sent["content"]]
    );
    let retry = data.ok("PUT", &path, accepted.clone()).await["message"].take();
    assert_eq!(
        (&retry["id"], &retry["app_data"], &retry["content"]),
        (&edit["id"], &accepted["app_data"], &Value::Null)
    );
    assert_eq!(data.get(&message).await["content"], Value::Null);
    assert_eq!(app.ask("PUT", &path, json!({ "temp_id": "a", "app_data": {} })).await.0, 409);
    assert_eq!(app.ask("GET", &format!("{messages}/{}", edit["id"].as_str().unwrap()), Value::Null).await.0, 404);

    let forged = json!({ "temp_id": "f", "content": "1?", "app_data": { "state": "accepted" } });
    let mut later = forged.clone();
    later["conversation_id"] = json!(id);
    let picture = json!({ "settings": { "picture_url": "" } });
    for (caller, method, path, body) in [
        (&bea, "POST", messages.as_str(), forged.clone()),
        (&bea, "POST", "/schedule", json!({ "send_at_ms": now_ms() + HOUR_MS, "message": later })),
        (&old, "POST", &messages, forged.clone()),
        (&old, "PUT", &message, forged.clone()),
        (&old, "PUT", "/direct/ana/bea", picture.clone()),
        (&old, "PATCH", &format!("{chat}/settings"), change("p", &picture)),
        (
            &old,
            "POST",
            "/conversations?as_user=bea",
            json!({ "temp_id": "g", "name": "g", "settings": { "locked": true } }),
        ),
    ] {
        assert_eq!(caller.ask(method, path, body).await.0, 403, "{method} {path}");
    }

    let app_data = async |local| json!(ana.client.content(local).unwrap().app_data);
    becomes("the app data on the phone", accepted["app_data"].clone(), async || app_data(local).await).await;
    ana.client.edit(local, "90?").unwrap();
    becomes("the edit", json!("90?"), async || app.get(&message).await["content"].take()).await;
    let edited = app.get(&message).await;
    assert_eq!([&edited["app_data"], &edited["link"]], [&accepted["app_data"], &sent["link"]]);
    let copy = ana.client.forward(local, id).unwrap();
    eventually("the copy's id", async || ana.client.message(copy).unwrap()?.event_id).await;
    assert_eq!((app_data(copy).await, ana.client.content(copy).unwrap().link), (Value::Null, Some(link)));
    assert_eq!(app_data(local).await, accepted["app_data"]);

    let card = json!({ "url": "https://example.org", "title": "Later" });
    let later = json!({ "conversation_id": id, "temp_id": "s", "content": "see", "link": card });
    bea.ok("POST", "/schedule", json!({ "send_at_ms": now_ms() + HOUR_MS, "message": later })).await;
    let listed = bea.get("/schedule").await["messages"][0].take();
    assert_eq!([&listed["link"], &listed["message"]["link"]], [&card, &Value::Null]);
    let found = async || {
        bea.ok("POST", "/search/messages", json!({ "text": "a lamp" })).await["hits"].as_array().unwrap().len()
    };
    becomes("the card's title to be found", 2, found).await;

    let session = cluster.connect(1, "id:bea").await;
    let uploads = session.welcome().uploads.as_ref().unwrap();
    assert!(uploads.max_bytes == 25 << 20 && uploads.content_types.iter().any(|it| it == "image/*"), "{uploads:?}");
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn retrying_an_app_data_change_does_not_return_the_text_of_a_message_deleted_meanwhile() {
    let cluster = &start(true).await;
    let (app, bea) = (Caller::app(cluster), Caller::user(cluster, "bea").await);
    let messages = format!("{}/messages", path_of(&app.ok("PUT", "/direct/ana/bea", json!({})).await));
    let sent = bea.ok("POST", &messages, json!({ "temp_id": "1", "content": "by mistake" })).await["message"].take();
    let message = format!("{messages}/{}", sent["id"].as_str().unwrap());
    let change = json!({ "temp_id": "2", "app_data": { "state": "seen" } });
    let set = async || app.ok("PUT", &format!("{message}/app-data"), change.clone()).await["message"].take();

    let edit = set().await;
    assert_eq!(edit["content"], "by mistake");
    bea.ok("DELETE", &format!("{message}?temp_id=3"), Value::Null).await;
    let retry = set().await;
    assert_eq!((&retry["id"], &retry["content"]), (&edit["id"], &Value::Null));
}
