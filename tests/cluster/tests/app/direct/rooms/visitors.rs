//! People without an account.

use std::assert_matches;

use super::*;
use crate::safety::retention::upload;

#[tokio::test]
async fn a_visitor_can_watch_only_its_own_room_and_is_not_stored_in_the_database() {
    let cluster = &small().start().await;
    let (room, other) = (
        Room::public(cluster).await,
        Room::create(cluster, "b", json!({ "audience": "users", "visitors": true })).await,
    );
    let token = room.visitor_token().await;
    let (mut one, mut two) = (room.watch(1, &token).await, room.watch(2, &token).await);
    two.until(|it| it.updates.last().is_some_and(|it| it.viewers == 2)).await;
    for _ in 0..3 {
        one.ask("room:heart").await.unwrap();
    }
    two.until(|it| it.updates.iter().map(|it| it.hearts).sum::<u64>() == 3).await;

    room.app.ok("POST", &room.at("signals"), json!({ "name": "private", "user_ids": [two.socket.user()] })).await;
    room.app.ok("POST", &room.at("signals"), json!({ "name": "goal" })).await;
    room.app.ok("POST", &room.at("streams"), json!({ "temp_id": "s", "offset": 0, "text": "And" })).await;
    two.until(|it| it.updates.iter().any(|it| !it.deltas.is_empty())).await;
    assert_eq!(Vec::from_iter(two.updates.iter().flat_map(|it| &it.signals).map(|it| it.name.as_str())), ["goal"]);

    assert_eq!(one.ask("history").await, Err(ErrorCode::Forbidden));
    assert_eq!(one.call(send(room.id, json!({ "content": "hi" }))).await, Err(ErrorCode::Forbidden));
    assert_eq!(other.connect(1, &token).await.watch().await, Err(ErrorCode::NotFound));
    for (token, result) in [(&token, Ok(())), (&other.visitor_token().await, Err(ErrorCode::Unauthorized))] {
        assert_eq!(one.call(command("session:renew", &json!({ "token": token }))).await, result);
    }
    assert_eq!(Caller { cluster, token, root: "/v1" }.status("/profile").await, 401);
    let rows =
        "SELECT FROM profile UNION ALL SELECT FROM member UNION ALL SELECT FROM inbox UNION ALL SELECT FROM user_text";
    assert!(cluster.sql(1).await.query(rows, &[]).await.unwrap().is_empty());

    one.ask("room:unwatch").await.unwrap();
    two.until(|it| it.updates.last().is_some_and(|it| it.viewers == 1)).await;
    room.app.code("DELETE", &room.path, Value::Null).await;
    two.is_ended().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn visitors_get_file_links_are_limited_in_number_and_are_disconnected_on_token_expiry() {
    let builder = small().set("router.sessions_max", 100).set("router.visitors_percent", 1);
    let cluster = &builder.with_bucket().start().await;
    let (room, ana) = (Room::public(cluster).await, Caller { cluster, token: cluster.token("ana").await, root: "/v1" });
    assert_eq!(ana.code("POST", &room.at("messages"), json!({ "attachments": [upload(cluster).await] })).await, "ok");
    assert_eq!(Caller::user(cluster, "bea").await.status(&room.at("messages/2/attachments/0")).await, 200);
    let token = room.visitor_token().await;
    let mut visitor = room.watch(1, &token).await;
    assert!(visitor.pages[0].files[0].url.starts_with(&cluster.bucket_url()));

    let hello = async || {
        Client::connect(&cluster.ws_url(1), Format::Json).await.call(Command::Hello(client::hello(&token))).await
    };
    assert_matches!(hello().await, Reply::Error(it) if it.code == ErrorCode::Overloaded);
    room.watch(1, &ana.token).await;
    let expiring = json!({ "sub": null, "tertulia_room": room.id, "exp": cluster.now_ms() / 1000 });
    let expiring = cluster.login_with_claims("any", expiring).await.token;
    visitor.call(command("session:renew", &json!({ "token": expiring }))).await.unwrap();
    visitor.socket.closed().await;
    eventually("the place to be free", async || matches!(hello().await, Reply::Welcome(_)).then_some(())).await;
}
