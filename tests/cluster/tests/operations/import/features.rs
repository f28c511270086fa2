//! Retention, timers, sanctions, merges and erasures survive a round trip, and the export names the rest.

use std::sync::atomic::{AtomicU64, Ordering};

use serde_json::{Value, json};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    becomes,
};

use super::{assert_sound, count, export, import, small, succeed};
use crate::{
    fixtures::commands::{HOUR_MS, command, now_ms, set},
    messaging::cache::{API_KEY, API_KEY_HASH},
};

const GROUP: &str = "01HWT0D7G0AAAAAAAAAAAAAAAA";
const GONE: &str = r#""timer":{"after_s":1,"from":"sending"}"#;
/// The group keeps five messages. The first two of the direct conversation disappear, and so does one in the group.
const HISTORY: &str = r#"{"type":"user","id":"guest"}
{"type":"user","id":"heir"}
{"type":"conversation","id":"GROUP","kind":"group","name":"Old","members":["ana","bea","guest","eve"],AT}
{"type":"member",IN,"user":"guest","role":"admin","change":"role"}
{"type":"member",IN,"user":"dan","role":"admin"}
{"type":"message",IN,"id":"1","sender":"ana","content":"lost"}
{"type":"update",IN,"settings":{"description":"Kept","who_adds":"member"},"pin":"1"}
{"type":"message",IN,"id":"2","sender":"ana","content":"lost"}
{"type":"message",IN,"id":"3","sender":"bea","content":"reply","thread":"1","reply_to":"2"}
{"type":"edit",IN,"message":"2","sender":"ana","content":"lost"}
{"type":"edit",IN,"message":"3","sender":"bea","content":"reply","mentions":["only-here"]}
{"type":"edit",IN,"message":"3","sender":"bea","content":"reply"}
{"type":"reaction",IN,"message":"1","sender":"bea","emoji":"lost"}
{"type":"message",IN,"id":"4","sender":"ana","content":"lost",GONE}
{"type":"message",IN,"id":"5","sender":"bea","content":"other reply","thread":"4"}
{"type":"update",IN,"pin":"4"}
{"type":"update",IN,"pin":"5","name":"New"}
{"type":"message",IN,"id":"6","sender":"eve","content":"lost"}
{"type":"member",IN,"user":"ana","change":"leave"}
{"type":"update",IN,"settings":{"retention_messages":5}}
{"type":"conversation","id":"d","kind":"direct","members":["bea","guest"]}
{"type":"message","conversation":"d",AT,"id":"1","sender":"bea","content":"lost",GONE}
{"type":"update","conversation":"d",AT,"settings":{"disappear_after_s":3600}}
{"type":"message","conversation":"d",AT,"id":"2","sender":"bea","content":"lost",GONE}
{"type":"message","conversation":"d",AT,"id":"3","sender":"bea","erased":true}
"#;

/// As a user, or as the `app`. A body gets a `temp_id`, unless it has a message.
async fn ask(cluster: &Cluster, who: &str, request: &str, mut body: Value) -> Value {
    static NEXT: AtomicU64 = AtomicU64::new(0);
    if body.is_object() && body["message"].is_null() {
        body["temp_id"] = json!(format!("t{}", NEXT.fetch_add(1, Ordering::Relaxed)));
    }
    let token = if who == "app" { API_KEY.to_owned() } else { cluster.login(&format!("id:{who}")).await.token };
    let (request, body) = (request.replace("GROUP", GROUP), body.is_object().then(|| body.to_string()));
    let (method, path) = request.split_once(' ').unwrap();
    let response = cluster.ask_as(&token, Member::Router(1), method, path, body.as_deref()).await.unwrap();
    assert!(response.status < 300, "{request}: {}", response.body);
    if response.body.is_empty() { Value::Null } else { response.json() }
}

/// What the merge target reads in a conversation, without the ids and positions that each cluster assigns.
async fn seen(cluster: &Cluster, conversation: &str) -> Vec<Value> {
    let page =
        ask(cluster, "heir", &format!("GET /v1/conversations/{conversation}/messages?after_seq=0"), Value::Null).await;
    let events = page["events"].as_array().unwrap().iter();
    let messages = events.filter(|it| it["kind"] == "message" && it["deleted_at_ms"].is_null());
    messages
        .map(|it| json!([it["content"], !it["thread"].is_null(), it["timer"]["after_s"], it["on_behalf"]]))
        .collect()
}

#[tokio::test]
async fn an_export_includes_each_features_data_or_reports_it_as_left_out() {
    let start = || {
        small()
            .set("auth.api_keys.test", API_KEY_HASH)
            .set("retention.interval_ms", 200)
            .set("router.hold_ms", 1000)
            .start()
    };
    let (first, second) = tokio::join!(start(), start());
    let history = HISTORY.replace("IN", r#""conversation":"GROUP",AT"#).replace("AT", r#""at":1714557600"#);
    import(&first, &history.replace("GONE", GONE).replace("GROUP", GROUP)).await;
    let timed = ask(&first, "bea", "POST /v1/users/guest/messages", json!({"content": "timed"})).await;
    let for_dan = json!({"content": "for Dan"});
    ask(&first, "app", "POST /v1/app/conversations/GROUP/messages?as_user=dan", for_dan).await;
    let later =
        json!({"send_at_ms": now_ms() + HOUR_MS, "message": {"to": "dan", "temp_id": "later", "content": "lost"}});
    ask(&first, "bea", "POST /v1/schedule", later).await;
    ask(&first, "app", "POST /v1/app/users/spammer/sanctions", json!({"kind": "shadow", "reason": "Spam"})).await;
    tokio::join!(
        succeed(&first, &["user", "merge", "guest", "--into", "heir", "--yes"]),
        succeed(&first, &["user", "erase", "eve", "--yes"])
    );
    ask(&first, "spammer", "POST /v1/users/bea/messages", json!({"content": "lost"})).await;
    ask(&first, "app", "POST /v1/app/users/bea/messages", json!({"content": "from the app"})).await;
    let expired = "conversation WHERE floor_seq = CASE kind WHEN 1 THEN 3 ELSE 7 END";
    becomes("both starts to expire", 2, async || count(&first, expired).await).await;

    let output = first.ctl(&["export"]);
    let [lines, said] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    for named in ["scheduled messages", "shadowed events", "messages that have disappeared"] {
        assert!(said.contains(&format!("left out: {named}: 1\n")), "{named} in {said}");
    }
    assert!(!lines.contains("lost") && !lines.contains(r#""eve""#), "{lines}");
    for kept in [r#""disappear_after_s":3600"#, r#""description":"Kept""#, r#""retention_messages":5"#, r#""pin":"5""#]
    {
        assert!(lines.contains(kept), "{kept} in {lines}");
    }
    assert_eq!(import(&first, &lines).await, 0);
    import(&second, &lines).await;
    assert_eq!(export(&second).await, lines);
    becomes("the placeholders to expire", 2, async || count(&second, "conversation WHERE floor_seq > 0").await).await;
    assert_eq!(import(&second, &lines).await, 0);
    assert_eq!(export(&second).await, lines);

    for cluster in [&first, &second] {
        let group =
            json!([["reply", true, null, null], ["other reply", true, null, null], ["for Dan", false, null, true]]);
        assert_eq!(json!(seen(cluster, GROUP).await), group);
        let direct = timed["message"]["conversation_id"].as_str().unwrap();
        assert_eq!(seen(cluster, direct).await, [json!(["timed", false, 3600, null])]);
        let members = ask(cluster, "heir", "GET /v1/conversations/GROUP/members", Value::Null).await;
        let roles = members["members"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| (it["user_id"].as_str().unwrap(), it["role"].clone()));
        assert_eq!(Value::from_iter(roles), json!({"heir": "owner", "dan": "admin", "bea": "member"}));
        let sanctions = ask(cluster, "app", "GET /v1/app/users/spammer/sanctions", Value::Null).await;
        assert_eq!(sanctions["sanctions"][0]["active"], true);
        assert_sound(cluster).await;
    }
}

#[tokio::test]
async fn an_export_leaves_out_the_users_pictures_that_routers_hide() {
    let cluster = small().set("auth.api_keys.test", API_KEY_HASH).start().await;
    for (name, host) in [("ana", "example.com"), ("eve", "example.org")] {
        let mut user = Actor::connect(&cluster, 1, name, Transport::NativeJson).await;
        user.call(command("profile:set", &json!({ "avatar_url": format!("https://{host}/user.png") }))).await;
        let group = user.create("g", "group", &[]).await.conversation_id;
        user.make(set(group, json!({ "picture_url": format!("https://{host}/group.png") }))).await;
    }
    let of_app = json!({ "avatar_url": "https://example.org/app.png" }).to_string();
    cluster.ask_as(API_KEY, Member::Router(1), "PATCH", "/v1/app/users/bea", Some(&of_app)).await.unwrap();

    let output = cluster.ctl(&["export", "--set=profiles.picture_hosts=example.com"]);
    let [lines, said] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    let exported = ["com/user", "com/group", "org/app", "org/user", "org/group"].map(|it| lines.contains(it));
    assert_eq!(exported, [true, true, true, false, false], "{lines}");
    assert!(said.contains("left out: pictures on hosts that are not listed: 2\n"), "{said}");
}
