//! The back end acts for a user, whose blocks, bans and sanctions apply.

use serde_json::json;

use super::{Caller, path_of, start};

/// What the back end gets for each way in which `user` could reach the others, and for a message of the app's own.
async fn attempts(app: &Caller<'_>, chat: &str, message: &str, user: &str) -> [String; 5] {
    let post = async |route: &str, body| app.code("POST", &format!("{chat}/{route}?as_user={user}"), body).await;
    let signal = app.ask("POST", &format!("{chat}/signals?as_user={user}"), json!({ "name": "ring" })).await.1;
    [
        post("messages", json!({ "content": "An offer" })).await,
        post(&format!("messages/{message}/reactions"), json!({ "emoji": "👍" })).await,
        post("streams", json!({ "offset": 0, "text": "An" })).await,
        signal["code"].as_str().unwrap_or("ok").to_owned(),
        app.write(chat, "From the app").await,
    ]
}

async fn first_message(app: &Caller<'_>, chat: &str) -> String {
    let sent = app.ok("POST", &format!("{chat}/messages"), json!({ "temp_id": "first", "content": "Hello" })).await;
    sent["message"]["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_block_holds_when_the_back_end_acts_for_the_blocked_user() {
    let cluster = &start(false).await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let chat = path_of(&app.ok("PUT", "/direct/ana/eve", json!({})).await);
    let message = first_message(&app, &chat).await;
    ana.ok("PUT", "/blocks/eve", json!(null)).await;
    assert_eq!(attempts(&app, &chat, &message, "eve").await, ["blocked", "blocked", "blocked", "blocked", "ok"]);
    assert_eq!(attempts(&app, &chat, &message, "staff").await, ["ok"; 5]);
    ana.ok("DELETE", "/blocks/eve", json!(null)).await;
    assert_eq!(attempts(&app, &chat, &message, "eve").await, ["ok"; 5]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn bans_and_sanctions_hold_when_the_back_end_acts_for_the_user() {
    let cluster = &start(false).await;
    let (app, ana) = (Caller::app(cluster), Caller::user(cluster, "ana").await);
    let group = app.group("club", &["ana", "banned", "barred", "shadowed"], json!({})).await;
    let message = first_message(&app, &group).await;
    assert_eq!(app.code("POST", &format!("{group}/bans"), json!({ "user_ids": ["banned"] })).await, "ok");
    for (user, kind) in [("barred", "write"), ("shadowed", "shadow")] {
        let sanction = json!({ "kind": kind, "reason": "Spam." });
        assert_eq!(app.code("POST", &format!("/users/{user}/sanctions"), sanction).await, "ok");
    }
    for user in ["banned", "barred"] {
        let expected = ["forbidden", "forbidden", "forbidden", "forbidden", "ok"];
        assert_eq!(attempts(&app, &group, &message, user).await, expected, "{user}");
    }
    assert_eq!(attempts(&app, &group, &message, "shadowed").await, ["ok"; 5]);
    assert!(!ana.get(&format!("{group}/messages")).await.to_string().contains("An offer"));
    assert_eq!(ana.get(&format!("{group}/streams")).await["streams"], json!([]));

    assert_eq!(attempts(&app, &group, &message, "agent").await, ["ok"; 5]);
    assert!(ana.get(&format!("{group}/messages")).await.to_string().contains("An offer"));
    cluster.assert_no_errors();
}
