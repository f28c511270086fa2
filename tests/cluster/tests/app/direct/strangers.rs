//! What strangers, matches and former matches can do with a user.

use tertulia_shard_map::KeyDeviceId;
use tertulia_test_support::{becomes, client::message};
use tertulia_wire::client::{ErrorCode, ProfileQuery};

use super::*;
use crate::fixtures::commands::now_ms;

const DEVICE: KeyDeviceId = KeyDeviceId::from_u128(7);
const NOTHING: [bool; 4] = [false; 4];
const LOOKS_UP: [bool; 4] = [true, true, false, false];
const ALL: [bool; 4] = [true; 4];

/// Whether the user gets Ana's profile, her devices and a key of hers, and can write to her device.
async fn access_to_ana(user: &Caller<'_>) -> [bool; 4] {
    let claim = json!({ "devices": [{ "user_id": "ana", "device_id": DEVICE }] });
    let message =
        json!({ "id": DEVICE, "user_id": "ana", "device_id": DEVICE, "sender_device_id": DEVICE, "body": "x" });
    let query = json!({ "user_ids": ["ana"] });
    let has_devices = user.ok("POST", "/keys/query", query.clone()).await != json!({ "devices": [] });
    assert_eq!(user.ok("POST", "/keys/device-ids", query).await != json!({ "users": [] }), has_devices);
    [
        user.ask("GET", "/users/ana", Value::Null).await.0 != 404,
        has_devices,
        user.ok("POST", "/keys/claim", claim).await != json!({ "keys": [], "unavailable": [] }),
        user.ok("POST", "/keys/messages", json!({ "messages": [message] })).await["results"][0]["status"]
            != "not_found",
    ]
}

#[tokio::test]
async fn only_a_shared_conversation_lets_a_user_reach_or_look_up_another() {
    let cluster = &start(true).await;
    let (app, ana, bea) =
        (Caller::app(cluster), Caller::user(cluster, "ana").await, Caller::user(cluster, "bea").await);
    let fallback = json!({ "key_id": "f", "key": "k", "signature": "s" });
    let keys = json!({ "identity_key": "i", "signing_key": "s", "signature": "s", "fallback_key": fallback });
    ana.ok("PUT", &format!("/keys/devices/{DEVICE}"), keys).await;
    let (mut anas, mut beas) = (cluster.connect(1, "id:ana").await, cluster.connect(1, "id:bea").await);
    assert_eq!((beas.welcome().users_open_direct, beas.welcome().users_create_groups), (Some(false), None));

    // A stranger. Blocking makes a conversation without events, which must not count.
    for method in ["PUT", "DELETE"] {
        bea.ok(method, "/blocks/ana", Value::Null).await;
    }
    assert_eq!([access_to_ana(&bea).await, access_to_ana(&ana).await], [NOTHING, ALL]);
    assert_eq!(beas.try_send(message(anas.user(), "t", "hi")).await.unwrap_err().code, ErrorCode::Forbidden);
    let both = Command::Profiles(ProfileQuery { user_ids: vec![anas.user(), beas.user()] });
    let Reply::Profiles(found) = beas.call(both).await else { panic!("no profiles") };
    assert_eq!(Vec::from_iter(found.users.iter().map(|it| it.user_id)), [beas.user()]);
    assert!(!watch(&mut beas, anas.user()).await);
    assert_eq!(bea.ask("POST", "/search/people", json!({ "text": "ana" })).await.0, 403);
    let group =
        bea.ok("POST", "/conversations", json!({ "temp_id": "g", "name": "Call me", "user_ids": ["ana"] })).await;
    let members = format!("{}/members", path_of(&group["message"]));
    assert_eq!(each(&bea.get(&members).await["members"], "user_id"), ["bea"]);
    let add_ana = async || bea.ask("POST", &members, json!({ "temp_id": "add", "user_ids": ["ana"] })).await.0;
    assert_eq!(add_ana().await, 403);
    let later = json!({ "to": "ana", "temp_id": "later", "content": "hi" });
    bea.ok("POST", "/schedule", json!({ "send_at_ms": now_ms(), "message": later })).await;
    becomes("the scheduled one", ["forbidden"], async || each(&bea.get("/schedule").await["messages"], "failed")).await;
    for user in ["ana", "nobody"] {
        bea.ok("POST", "/report/create", json!({ "temp_id": user, "user_id": user, "reason": "spam" })).await;
    }
    assert_eq!(anas.sync(None).await.0, []);

    // A match, which is closed, deleted, and made again.
    let chat = path_of(&app.ok("PUT", "/direct/ana/bea", Value::Null).await);
    assert_eq!((access_to_ana(&bea).await, next_presence(&mut beas).await), (ALL, true));
    assert_eq!(bea.write("/users/ana", "hi").await, "ok");
    app.ok("PUT", "/direct/ana/bea", json!({ "settings": { "closed": true } })).await;
    assert_eq!((access_to_ana(&bea).await, next_presence(&mut beas).await, add_ana().await), (LOOKS_UP, false, 403));
    app.ok("DELETE", &chat, Value::Null).await;
    becomes("a deleted match", NOTHING, async || access_to_ana(&bea).await).await;
    assert_eq!(bea.write("/users/ana", "hi").await, "forbidden");
    assert_eq!(app.ok("PUT", "/direct/bea/ana", Value::Null).await["last_seq"], 6);
    assert_eq!((next_presence(&mut beas).await, add_ana().await), (true, 200));
    app.ok("DELETE", &chat, Value::Null).await;
    assert!(!next_presence(&mut beas).await);

    // Only the group is left.
    assert_eq!(access_to_ana(&bea).await, ALL);
    assert_eq!(bea.write("/users/ana", "hi").await, "forbidden");
    app.ok("DELETE", &format!("{members}/ana?temp_id=out"), Value::Null).await;
    assert_eq!(access_to_ana(&bea).await, LOOKS_UP);
    assert_eq!(ana.ask("GET", "/users/bea", Value::Null).await.0, 404);
    assert_eq!(each(&app.get("/users?user_ids=ana").await["users"], "user_id"), ["ana"]);
    cluster.assert_no_errors();
}
