//! Signals and streams under moderation, from the back end, and through a take-over.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, SlotCount};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    becomes, eventually,
};
use tertulia_wire::client::{Command, ErrorCode, Push, Reply};

use crate::{
    fixtures::{back_end::make_bot, commands::about},
    safety::moderation::{API_KEY, API_KEY_HASH},
};

/// The first status that is not 503.
async fn post(cluster: &Cluster, path: &str, body: Value) -> u16 {
    let (path, body) = (format!("/v1/app/{path}"), body.to_string());
    eventually(&path, async || {
        let answer = cluster.ask_as(API_KEY, Member::Router(1), "POST", &path, Some(&body)).await.ok()?;
        (answer.status != 503).then_some(answer.status)
    })
    .await
}

fn delta(offset: u32, text: &str) -> Value {
    json!({ "temp_id": "t", "offset": offset, "text": text })
}

fn signal_and_delta(group: ConversationId) -> [Command; 2] {
    [about("signal:send", group, json!({ "name": "ring" })), about("stream:append", group, delta(0, "psst"))]
}

/// The names and texts that reach `reader` before a signal of the back end, which takes the same way.
async fn shown(cluster: &Cluster, reader: &mut Actor, group: ConversationId) -> Vec<String> {
    assert_eq!(post(cluster, &format!("conversations/{group}/signals"), json!({ "name": "end" })).await, 204);
    let mut shown = Vec::new();
    loop {
        match reader.push().await {
            Push::Signal(it) if it.name == "end" => return shown,
            Push::Signal(it) => shown.push(it.name),
            Push::StreamDelta(it) => shown.push(it.text),
            _ => {}
        }
    }
}

async fn sanctions_apply(cluster: &Cluster, reader: &mut Actor) {
    for kind in ["shadow", "write"] {
        let mut writer = Actor::connect(cluster, 2, kind, Transport::NativeJson).await;
        let group = reader.create(kind, "g", &[writer.user()]).await.conversation_id;
        let sanction = json!({ "temp_id": "s", "kind": kind, "reason": "Spam." });
        assert_eq!(post(cluster, &format!("users/{}/sanctions", writer.user()), sanction).await, 201);
        writer.hear(|push| matches!(push, Push::ProfileChanged(_)).then_some(())).await;
        for actor in [&mut writer, &mut Actor::connect(cluster, 2, kind, Transport::Rest).await] {
            for command in signal_and_delta(group) {
                if kind == "shadow" {
                    assert_eq!(actor.call(command).await, Reply::Ok);
                } else {
                    assert_eq!(actor.refused(command).await.code, ErrorCode::Forbidden);
                }
            }
        }
        assert_eq!(shown(cluster, reader, group).await, Vec::<String>::new());
    }
}

/// The last rule stays in force.
async fn each_rule_hides_a_users_stream(cluster: &Cluster, reader: &mut Actor) {
    let mut writer = Actor::connect(cluster, 2, "writer", Transport::NativeJson).await;
    let path = cluster.config_path();
    let base = std::fs::read_to_string(&path).unwrap();
    let hook = format!(
        "hook = {{ url = 'http://{}/', secret = 'whsec_{}' }}",
        cluster.address(Member::Router(1)),
        "A".repeat(32)
    );
    let list = "lists.l = { action = 'mask', words = ['darn'] }";
    let reloads = async || {
        let log = cluster.log(Member::Router(2));
        log.lines().filter(|line| line.contains("reloaded") && line.contains("[moderation]")).count()
    };
    let group = reader.create("no bot", "g", &[writer.user()]).await.conversation_id;
    for command in signal_and_delta(group) {
        assert_eq!(writer.call(command).await, Reply::Ok);
    }
    assert_eq!(shown(cluster, reader, group).await, ["ring"]);

    make_bot(cluster, &mut writer).await;
    for (number, rule) in ["", "new_users.period_ms = 3600000", &hook, list].iter().enumerate() {
        let draft = path.with_extension("new");
        std::fs::write(&draft, format!("{base}\n[moderation]\n{rule}\n")).unwrap();
        std::fs::rename(draft, &path).unwrap();
        becomes("the reloads", number, &reloads).await;
        let group = reader.create(&number.to_string(), "g", &[writer.user()]).await.conversation_id;
        for command in signal_and_delta(group) {
            assert_eq!(writer.call(command).await, Reply::Ok);
        }
        let expected = if rule.is_empty() { "ring psst" } else { "ring" };
        assert_eq!(shown(cluster, reader, group).await.join(" "), expected, "{rule}");
    }
}

async fn a_bots_stream_goes_on_after_a_take_over(cluster: &Cluster, reader: &mut Actor) {
    let group = reader.create("bot", "g", &[]).await.conversation_id;
    let streams = format!("conversations/{group}/streams?as_user=help-bot");
    assert_eq!(post(cluster, &streams, delta(0, "darn")).await, 204);
    let heard = reader.hear(|push| if let Push::StreamDelta(it) = push { Some(json!(it)) } else { None }).await;
    assert_eq!([&heard["sender_id"], &heard["text"]], ["help-bot", "darn"]);

    let map: Value = serde_json::from_slice(&cluster.ctl(&["map", "--json"]).stdout).unwrap();
    let slot = SlotCount::try_from(4).unwrap().of_conversation(group).get();
    let owner = &map["slots"].as_array().unwrap().iter().find(|it| it["slot"] == slot).unwrap()["owner"];
    cluster.kill(Member::Node(owner.as_u64().unwrap() as u32));
    assert_eq!(post(cluster, &streams, delta(4, " it")).await, 409);
    assert_eq!(post(cluster, &streams, delta(0, "darn it")).await, 204);
    let reply = reader.call(about("stream:list", group, json!({}))).await;
    assert_matches!(&reply, Reply::Streams(list) if list.streams[0].text == "darn it");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn streams_are_moderated_and_survive_a_take_over() {
    let cluster =
        Cluster::builder().stores(1).slots(4).long_timeouts().set("auth.api_keys.test", API_KEY_HASH).start().await;
    let mut reader = Actor::connect(&cluster, 2, "reader", Transport::NativeJson).await;
    sanctions_apply(&cluster, &mut reader).await;
    each_rule_hides_a_users_stream(&cluster, &mut reader).await;
    cluster.assert_no_errors();
    a_bots_stream_goes_on_after_a_take_over(&cluster, &mut reader).await;
}
