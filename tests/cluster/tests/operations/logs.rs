//! Logs: a message can be followed by its trace through all processes, and what people write is in none of them.

use std::{assert_matches, collections::BTreeSet, time::Duration};

use serde_json::{Value, json};
use tertulia_test_support::{Client, Cluster, FakeFcm, Login, Member, Receiver, client::message, eventually};
use tertulia_wire::client::{Command, EditMessage, Event, Format, Reply, SendMessage, encode_commands};

/// From a commit to a device, on a loaded machine.
const SOON: Duration = Duration::from_secs(20);
/// A log filter: everything from our own crates, and from other crates what an operator might enable to find a fault.
const EVERYTHING: &str = "debug,tertulia_node=trace,tertulia_router=trace,tertulia_cluster_client=trace,\
                          tertulia_runtime=trace,tertulia_worker=trace,tertulia_queue=trace";

struct Stage {
    cluster: Cluster,
    fcm: FakeFcm,
    receiver: Receiver,
}

impl Stage {
    async fn new(level: &str) -> Self {
        let (fcm, receiver) = (FakeFcm::start().await, Receiver::start().await);
        let cluster = Cluster::builder().long_timeouts().nodes(2).routers(2).workers(1).slots(16);
        let cluster = cluster
            .set("log.level", level)
            .set("push.push_after_ms", 100)
            .notifying_by(&fcm)
            .set("webhooks.url", receiver.url())
            .set("webhooks.secret", receiver.secret())
            .start()
            .await;
        Self { cluster, fcm, receiver }
    }

    async fn rest(&self, login: &Login, method: &str, path: &str, body: &Value) -> u16 {
        let body = body.to_string();
        let answer = self.cluster.ask_as(&login.token, Member::Router(1), method, path, Some(&body)).await;
        answer.unwrap().status
    }
}

/// A command that comes to nothing.
async fn refused(client: &mut Client, command: Command) {
    let reply = client.call(command).await;
    assert_matches!(reply, Reply::Error(_));
}

#[tokio::test]
async fn message_content_appears_in_no_log_or_metric() {
    let word = format!("canary{:032x}", rand::random::<u128>());
    let stage = Stage::new(EVERYTHING).await;
    let sql = stage.cluster.sql(1).await;
    for statement in ["ALTER SYSTEM SET log_min_duration_statement = 0", "SELECT pg_reload_conf()"] {
        sql.batch_execute(statement).await.unwrap();
    }
    let bea = stage.cluster.login_with_phone("bea").await;
    let mut ana = stage.cluster.connect(1, "ana").await;
    let mut carla = stage.cluster.connect_as(2, "carla", Format::MessagePack).await;

    // Sent, edited, answered to, with a file's name; by a socket and by a request.
    let first = ana.send(bea.user, "t1", &word).await;
    let (conversation_id, message_id) = (first.conversation_id, first.id);
    let edit: EditMessage = serde_json::from_value(json!({
        "conversation_id": conversation_id, "message_id": message_id, "temp_id": "t2", "content": format!("{word}!"),
    }))
    .unwrap();
    assert_matches!(ana.call(Command::Edit(edit.clone())).await, Reply::Ack(_));
    let group = json!({ "temp_id": "g", "name": word, "user_ids": [bea.user, carla.user()] });
    let created = ana.call(Command::Create(serde_json::from_value(group).unwrap())).await;
    let Reply::Ack(group) = created else { panic!("{created:?}") };
    let to_group = |temp_id: &str| SendMessage {
        conversation_id: Some(group.message.conversation_id),
        to: None,
        ..message(bea.user, temp_id, &word)
    };
    let second = ana.try_send(to_group("t3")).await.unwrap().message;
    eventually("the group's message", async || {
        carla.pushes_so_far().await.into_iter().find(|push| format!("{push:?}").contains(&word))
    })
    .await;
    let login = stage.cluster.login("ana").await;
    let path = format!("/v1/conversations/{conversation_id}/messages");
    assert_eq!(stage.rest(&login, "POST", &path, &json!({ "temp_id": "t4", "content": word })).await, 201);

    // Refused: another payload, nobody's conversation, one's own limits; and what nobody can read.
    refused(&mut ana, Command::Send(message(bea.user, "t1", &format!("{word}?")))).await;
    refused(&mut ana, Command::Edit(EditMessage { message_id: group.message.id, temp_id: "t5".into(), ..edit })).await;
    let strangers = SendMessage { conversation_id: Some(conversation_id), ..to_group("t6") };
    refused(&mut carla, Command::Send(strangers)).await;
    refused(&mut ana, Command::Send(message(bea.user, &word.repeat(2), &word))).await;
    assert!(stage.rest(&login, "POST", &path, &json!({ "temp_id": "t7", "content": [word] })).await >= 400);
    assert!(stage.rest(&login, "POST", &path, &json!({ word.as_str(): word })).await >= 400);
    for frame in [
        format!("{{\"type\":\"dm:send\",\"data\":{{\"content\":\"{word}\""),
        format!("{{\"id\":\"{word}\",\"type\":\"dm:send\"}}"),
    ] {
        ana.send_frame(frame.into_bytes()).await;
        assert_matches!(ana.stray_reply().await, Reply::Error(_));
    }
    let unknown_field = json!({ "temp_id": "t8", word.as_str(): 1 });
    for (id, envelope) in [
        (1_000, json!({ "id": 1_000, "type": word, "data": {} })),
        (1_001, json!({ "id": 1_001, "type": "dm:send", "trace": word, "data": unknown_field })),
    ] {
        ana.send_frame(envelope.to_string().into_bytes()).await;
        assert_matches!(ana.reply(id).await, Reply::Error(_));
    }

    // The text reaches a connected device, an offline one, and the app's back end.
    let sent = stage.fcm.wait_for(3, SOON).await;
    assert!(sent.iter().any(|it| it.body.contains(&word)), "it went all the way");
    stage.fcm.unregister("bea");
    ana.send(bea.user, "t9", &word).await;
    eventually("the device to be tried", async || (stage.fcm.attempts("bea") > sent.len()).then_some(())).await;
    let webhooks = [&first, &second].map(|event: &Event| format!("message_{}", event.id));
    stage.receiver.wait_for("message.created", &BTreeSet::from(webhooks), SOON).await;

    // Those of Postgres and Redis too. Postgres writes bytes as hexadecimal digits.
    let bytes: String = word.bytes().map(|byte| format!("{byte:02x}")).collect();
    assert!(stage.cluster.log(Member::Postgres).contains("SELECT commit_events("), "it logs every statement");
    let mut following = BTreeSet::new();
    for member in stage.cluster.members() {
        let log = stage.cluster.log(member);
        let said: Vec<&str> =
            log.lines().filter(|line| line.contains(&word) || line.contains(&bytes)).take(3).collect();
        assert!(said.is_empty(), "{member} has logged what somebody wrote: {said:#?}");
        if log.contains("\"trace_id\"") {
            following.insert(member.to_string().split('-').next().unwrap().to_owned());
        }
    }
    for member in [Member::Node(1), Member::Node(2), Member::Router(1), Member::Router(2), Member::Worker(1)] {
        let metrics = stage.cluster.metrics(member).await;
        assert!(metrics.contains("tertulia_build_info") && !metrics.contains(&word), "{member} counts it");
    }
    let all = ["node", "router", "worker"].map(str::to_owned);
    assert_eq!(following, BTreeSet::from(all), "it proves nothing where messages are not followed");
}

#[tokio::test]
async fn a_message_is_followed_by_its_trace_from_router_to_node_to_worker() {
    const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
    let stage = Stage::new("info,tertulia_node=debug,tertulia_router=debug,tertulia_worker=debug").await;
    let bea = stage.cluster.login_with_phone("bea").await;
    let mut ana = stage.cluster.connect(1, "ana").await;
    ana.send(bea.user, "another", "hello").await;
    let frame = encode_commands(Format::Json, &[(1_000, &Command::Send(message(bea.user, "t1", "hello")))]);
    ana.send_frame([format!("{{\"trace\":\"{TRACE}\",").as_bytes(), &frame[1..]].concat()).await;
    let Reply::Ack(ack) = ana.reply(1_000).await else { panic!("no ack") };
    stage.fcm.wait_for(2, SOON).await;
    let webhook = BTreeSet::from([format!("message_{}", ack.message.id)]);
    stage.receiver.wait_for("message.created", &webhook, SOON).await;

    let steps = [
        ("router-1", "command received"),
        ("node", "event acknowledged"),
        ("node", "sending event to mailboxes"),
        ("node", "event reached mailboxes"),
        ("router-1", "command completed"),
        ("node", "enqueueing notification"),
        ("node", "enqueueing webhook"),
        ("worker-1", "job attempt finished"),
    ];
    // The worker writes its line after the device has the notification.
    let lines = eventually("a line for each step", async || {
        let found = stage.cluster.ctl(&["trace", TRACE, "--json"]);
        let lines: Vec<Value> = serde_json::from_slice(&found.stdout).ok()?;
        let has = |(process, message): &(&str, &str)| {
            lines.iter().any(|it| it["process"].as_str().unwrap().starts_with(process) && it["message"] == *message)
        };
        steps.iter().all(has).then_some(lines)
    })
    .await;
    let times: Vec<&str> = lines.iter().map(|line| line["timestamp"].as_str().unwrap()).collect();
    assert!(times.is_sorted(), "{times:?}");
    let acknowledged = lines.iter().filter(|line| line["message"] == "event acknowledged").count();
    assert_eq!(acknowledged, 1, "nothing of another message");

    let shown = String::from_utf8(stage.cluster.ctl(&["trace", TRACE]).stdout).unwrap();
    assert!(shown.lines().count() >= steps.len() && shown.contains("event acknowledged"), "{shown}");
    let unknown = stage.cluster.ctl(&["trace", &"7".repeat(32)]);
    assert!(!unknown.status.success() && unknown.stdout.is_empty());
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn delivery_latency_includes_the_way_to_the_owner() {
    const FROZEN: Duration = Duration::from_millis(700);
    let cluster = Cluster::builder().nodes(1).stores(1).start().await;
    let (mut ana, mut bea) = (cluster.connect(1, "ana").await, cluster.connect(2, "bea").await);
    cluster.pause(Member::Node(1));
    ana.begin(&Command::Send(message(bea.user(), "late", "hello"))).await;
    // Commands start in order, so the router has the message by now.
    ana.call(Command::Ping).await;
    tokio::time::sleep(FROZEN).await;
    cluster.resume(Member::Node(1));
    bea.new_message().await;
    let measured = async || {
        let seconds = cluster.try_metric(Member::Router(2), "message_delivery_latency_seconds_sum").await.ok()?;
        (seconds > 0.0).then_some(seconds)
    };
    assert!(eventually("a measurement", measured).await >= FROZEN.as_secs_f64());
}
