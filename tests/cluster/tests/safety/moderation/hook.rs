//! The app's back end decides on each message.

use std::{assert_matches, time::Duration};

use serde_json::{Value, json};
use tertulia_test_support::{
    Member, Receiver,
    actor::{Transport, message_in},
    client::message,
    receiver::HookResponse,
};
use tertulia_wire::client::{Command, ErrorCode, ModerationKind, Reply};

use super::{Stage, file_beside_ciphertext, told};
use crate::fixtures::commands::{once, send};

/// A card's title, the content, or else a file's name says what to answer.
fn decide(request: &Value) -> (Duration, Value) {
    let data = &request["data"];
    let verdict =
        match data["link"]["title"].as_str().or(data["content"].as_str()).or(data["attachments"][0]["name"].as_str()) {
            Some("slow") => return (Duration::from_millis(200), json!({ "action": "allow" })),
            Some("refuse") => json!({ "action": "refuse", "reason": "Not here." }),
            Some("hold") => json!({ "action": "hold" }),
            Some("mask") => json!({ "action": "mask", "content": "m**k" }),
            Some("nonsense") => json!({ "action": "dance" }),
            _ => json!({ "action": "allow" }),
        };
    (Duration::ZERO, verdict)
}

pub async fn play(stage: &Stage) {
    let hook = Receiver::start().await;
    hook.decide(decide);
    let configure = async |rest: &str| {
        stage
            .configure(&format!("[moderation.hook]\nurl = '{}'\nsecret = '{}'\n{rest}", hook.url(), hook.secret()))
            .await;
    };
    configure("timeout_ms = 2500\nunanswered = 'retry'").await;
    let (mut ana, bea) =
        (stage.actor("id:ana@example.org", Transport::NativeJson).await, stage.cluster.login("bea").await.user);
    let first = ana.send(bea, "first", "hello").await;
    let direct = first.conversation_id;
    let asked = hook.taken("message.check").into_values().next().unwrap();
    let data = json!({
        "conversation_id": direct, "sender_id": "ana@example.org", "to": bea, "temp_id": "first", "content": "hello", "new_user": false,
    });
    assert_eq!(asked["data"], data);

    let say = |content| send(direct, json!({ "content": content }));
    let masked = ana.send_in(direct, "masked", "mask").await;
    assert_eq!(masked.content.as_deref(), Some("m**k"));
    assert_eq!(told(ana.refused(say("refuse")).await, ModerationKind::Refused).reason.as_deref(), Some("Not here."));
    let edit = once("dm:edit", direct, json!({ "message_id": first.id, "content": "refuse" }));
    told(stage.actor("id:ana@example.org", Transport::Rest).await.refused(edit).await, ModerationKind::Refused);
    told(ana.refused(send(direct, file_beside_ciphertext("refuse"))).await, ModerationKind::Refused);
    let card = json!({ "content": "see", "link": { "url": "https://a.test", "title": "refuse" } });
    told(ana.refused(send(direct, card)).await, ModerationKind::Refused);
    told(ana.refused(say("hold")).await, ModerationKind::Held);
    assert_eq!(ana.refused(say("nonsense")).await.code, ErrorCode::Unavailable);
    stage.webhook("message.refused", json!({ "user_id": "ana@example.org", "rule": "hook" })).await;

    // Neither a quick answer, nor a write that the hook does not see, overtakes a slow one.
    let mut bea = stage.cluster.connect(2, "bea").await;
    let reaction = once("dm:react", direct, json!({ "message_id": first.id, "emoji": "x", "change": "add" }));
    let mut ids = Vec::new();
    for write in [say("slow"), say("quick"), say("slow"), reaction] {
        ids.push(bea.begin(&write).await);
    }
    for (id, seq) in ids.into_iter().zip(3..) {
        assert_matches!(bea.reply(id).await, Reply::Ack(ack) if ack.message.seq.get() == seq);
    }

    hook.answer(HookResponse::Fail);
    assert_eq!(ana.refused(say("hello")).await.code, ErrorCode::Unavailable);
    assert_eq!(ana.send_in(direct, "masked", "mask").await, masked, "a retry");
    assert_eq!(ana.make(Command::Send(message_in(direct, "first", "hello"))).await, first, "a retry");

    // A hook that hangs, and has too few places.
    hook.answer(HookResponse::Hang);
    configure("timeout_ms = 300\ncalls_max = 1\nunanswered = 'allow'").await;
    let (to, router) = (ana.user(), Member::Router(2));
    let calls = stage.cluster.metric(router, "tertulia_router_hook_calls_total").await;
    let (one, other) = tokio::join!(ana.try_make(say("refuse")), bea.try_send(message(to, "at once", "refuse")));
    assert!(one.is_ok() && other.is_ok(), "{one:?}, {other:?}");
    assert_eq!(stage.cluster.metric(router, "tertulia_router_hook_calls_total").await, calls + 2.0);
    assert_eq!(hook.violations(), Vec::<String>::new());
    assert!(!stage.cluster.log(router).contains(&hook.secret()[10..]));
}
