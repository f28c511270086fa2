//! Webhooks to several receivers: `docs/build/webhooks.md`.

mod agents;
mod personal;
mod unread;

use std::{collections::BTreeSet, time::Duration};

use serde_json::{Value, json};
use tertulia_test_support::{Builder, Cluster, Member, Receiver, eventually_within, receiver::HookResponse};
use tertulia_wire::Topic;

use crate::messaging::cache::{API_KEY, API_KEY_HASH};

const LIMIT: Duration = Duration::from_secs(60);

fn small() -> Builder {
    let builder = Cluster::builder().nodes(1).routers(1).workers(1).stores(1).slots(4).long_timeouts();
    builder.set("auth.api_keys.test", API_KEY_HASH).set("queue.resweep_ms", 1_000)
}

fn with_receiver(builder: Builder, name: &str, receiver: &Receiver, events: &str) -> Builder {
    let key = |key: &str| format!("webhooks.receivers.{name}.{key}");
    builder.set(&key("url"), receiver.url()).set(&key("secret"), receiver.secret()).set(&key("events"), events)
}

/// Makes a request such as `POST /v1/…`, which must succeed.
async fn ask(cluster: &Cluster, token: &str, request: &str, body: Value) -> Value {
    let (method, path) = request.split_once(' ').unwrap();
    let body = (!body.is_null()).then(|| body.to_string());
    let answer = eventually_within(request, LIMIT, async || {
        let answer = cluster.ask_as(token, Member::Router(1), method, path, body.as_deref()).await;
        answer.ok().filter(|answer| answer.status != 503)
    })
    .await;
    assert!((200..300).contains(&answer.status), "{request}: {} {}", answer.status, answer.body);
    serde_json::from_str(&answer.body).unwrap_or_default()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

async fn until_no_row(cluster: &Cluster, rows: &str) {
    let (sql, query) = (cluster.sql(1).await, format!("SELECT 1 FROM {rows}"));
    eventually_within(rows, LIMIT, async || sql.query(&query, &[]).await.unwrap().is_empty().then_some(())).await;
}

/// Waits until a cursor has passed every event, so that nothing further can come of them.
pub async fn caught_up(cluster: &Cluster, consumer: &str) {
    let passed = format!("slot_cursor k WHERE k.slot = e.slot AND k.consumer = '{consumer}' AND k.event_id >= e.id");
    until_no_row(cluster, &format!("event e WHERE NOT EXISTS (SELECT 1 FROM {passed})")).await;
}

/// Waits for the only webhook of a type, and returns its id and its data.
async fn only(receiver: &Receiver, event: &str) -> (String, Value) {
    let mut taken =
        eventually_within(event, LIMIT, async || Some(receiver.taken(event)).filter(|it| !it.is_empty())).await;
    assert_eq!(taken.len(), 1, "{taken:?}");
    taken.pop_first().map(|(id, body)| (id, body["data"].clone())).unwrap()
}

/// Leaves nothing of pending webhooks but what the store has.
async fn lose_memory_and_redis(cluster: &Cluster, meanwhile: impl FnOnce()) {
    cluster.kill(Member::Worker(1));
    cluster.kill(Member::Node(1));
    cluster.flush_redis().await.unwrap();
    meanwhile();
    cluster.start(Member::Node(1));
    cluster.wait_ready(Member::Node(1)).await;
    cluster.start(Member::Worker(1));
}

#[tokio::test]
async fn each_receiver_gets_its_configured_events_and_one_that_hangs_does_not_delay_the_other() {
    let (copy, stuck) = (Receiver::start().await, Receiver::start().await);
    stuck.answer(HookResponse::Hang);
    let all = Topic::ALL.map(|topic| text(&json!(topic)).to_owned()).join(",");
    let builder = with_receiver(small().set("worker.jobs_at_once", 1), "copy", &copy, &all);
    let some = "message.created,message.edited,message.deleted,member.left,conversation.deleted";
    let cluster = with_receiver(builder, "stuck", &stuck, some).start().await;
    let (ana, bea) = (cluster.login("ana").await, cluster.login("bea").await.user);

    let act = async |topic: &str, request: &str, mut body: Value| {
        if body.is_object() {
            body["temp_id"] = json!(topic);
        }
        let event = ask(&cluster, &ana.token, request, body).await["message"].take();
        let prefix = if topic == "message.created" { "message" } else { "event" };
        let (id, data) = only(&copy, topic).await;
        assert_eq!(id, format!("{prefix}_{}", text(&event["id"])));
        let history = format!("GET /v1/app/conversations/{}/messages", text(&event["conversation_id"]));
        let history = ask(&cluster, API_KEY, &history, Value::Null).await;
        assert_eq!(Some(&data), history["events"].as_array().unwrap().last());
        data
    };
    let created = act("conversation.created", "POST /v1/conversations", json!({"name": "Lunch"})).await;
    let group = format!("/v1/conversations/{}", text(&created["conversation_id"]));
    act("conversation.updated", &format!("PATCH {group}"), json!({"name": "Dinner"})).await;
    act("member.joined", &format!("POST {group}/members"), json!({"user_ids": [bea]})).await;
    act("member.role_changed", &format!("PATCH {group}/members/{bea}"), json!({"role": "admin"})).await;
    let sent = act("message.created", &format!("POST {group}/messages"), json!({"content": "at 8"})).await;
    let message = format!("{group}/messages/{}", text(&sent["id"]));
    let edit = act("message.edited", &format!("PUT {message}"), json!({"content": "at 9"})).await;
    assert_eq!((&edit["message_id"], text(&edit["content"])), (&sent["id"], "at 9"));
    act("reaction.changed", &format!("POST {message}/reactions"), json!({"emoji": "+"})).await;
    act("message.deleted", &format!("DELETE {message}?temp_id=d"), Value::Null).await;
    act("member.left", &format!("POST {group}/members/remove"), json!({"user_ids": [bea]})).await;

    let direct = json!({"temp_id": "t", "content": "goes with its conversation"});
    let direct = ask(&cluster, &ana.token, &format!("POST /v1/users/{bea}/messages"), direct).await["message"].take();
    copy.wait_for("message.created", &BTreeSet::from([format!("message_{}", text(&direct["id"]))]), LIMIT).await;
    let deletion = format!("DELETE /v1/app/conversations/{}", text(&direct["conversation_id"]));
    ask(&cluster, API_KEY, &deletion, Value::Null).await;
    assert_eq!(only(&copy, "conversation.deleted").await.1["conversation_id"], direct["conversation_id"]);
    caught_up(&cluster, "webhook-copy").await;
    assert_eq!((copy.count(), stuck.count()), (11, 0));

    lose_memory_and_redis(&cluster, || stuck.answer(HookResponse::Take)).await;
    caught_up(&cluster, "webhook-stuck").await;
    for topic in ["message.deleted", "member.left", "conversation.deleted"] {
        assert_eq!(only(&stuck, topic).await, only(&copy, topic).await);
    }
    assert_eq!((copy.count(), stuck.count()), (11, 3), "nothing twice, and no deleted text");

    // The harness gives its settings only to the servers.
    let mut ctl = cluster.binary("tertuliactl");
    for (name, receiver) in [("COPY", &copy), ("STUCK", &stuck)] {
        let variable = |key: &str| format!("TERTULIA__WEBHOOKS__RECEIVERS__{name}__{key}");
        ctl.env(variable("URL"), receiver.url());
        ctl.env(variable("SECRET"), receiver.secret()).env(variable("EVENTS"), some);
    }
    let listed = ctl.args(["queue", "list", "--json"]).output().unwrap();
    let queues: Vec<Value> = serde_json::from_slice(&listed.stdout).unwrap();
    let dead: Vec<_> = queues.iter().map(|it| (text(&it["queue"]), it["dead"].as_u64().unwrap())).collect();
    assert_eq!(dead, [("push", 0), ("webhook", 0), ("webhook-copy", 0), ("webhook-stuck", 0)]);
    assert!(!cluster.ctl(&["queue", "list", "webhook-other"]).status.success());
    assert!(copy.violations().is_empty() && stuck.violations().is_empty());
    cluster.assert_no_errors();
}
