//! Signals and streamed messages.

use serde_json::{Value, json};
use tertulia_shard_map::ConversationId;
use tertulia_test_support::actor::Actor;
use tertulia_wire::client::{ErrorCode, Push, Reply};

use super::stage::Stage;
use crate::fixtures::{back_end::make_bot, commands::about};

/// The next signal or delta has these fields. REST has no pushes.
async fn hears(actor: &mut Actor, fields: Value) {
    if !actor.transport().is_live() {
        return;
    }
    let live = |push: &Push| match push {
        Push::Signal(it) => Some(json!(it)),
        Push::StreamDelta(it) => Some(json!(it)),
        _ => None,
    };
    let heard = actor.hear(live).await;
    assert!(fields.as_object().unwrap().iter().all(|(name, value)| heard[name] == *value), "{heard}, not {fields}");
}

async fn texts(actor: &mut Actor, conversation: ConversationId) -> Vec<String> {
    match actor.call(about("stream:list", conversation, json!({}))).await {
        Reply::Streams(list) => list.streams.into_iter().map(|it| it.text).collect(),
        other => panic!("no list, but {other:?}"),
    }
}

pub async fn signals_reach_all_members_or_the_named_ones(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut eve) = stage.three().await;
    let group = ana.create("g", "g", &[bea.user(), eve.user()]).await.conversation_id;
    let data = json!({ "sdp": "v=0\r\n".repeat(1000), "at": [40.5, null] });
    for signal in [json!({ "name": "offer", "data": data, "user_ids": [bea.user()] }), json!({ "name": "end" })] {
        assert_eq!(ana.call(about("signal:send", group, signal)).await, Reply::Ok);
    }
    hears(&mut bea, json!({ "conversation_id": group, "sender_id": ana.user(), "name": "offer", "data": data })).await;
    for actor in [&mut bea, &mut eve] {
        hears(actor, json!({ "name": "end", "data": null })).await;
    }
    let to_nobody = about("signal:send", group, json!({ "name": "end", "user_ids": [] }));
    assert_eq!(ana.refused(to_nobody).await.code, ErrorCode::BadRequest);
    assert_eq!(bea.history(group).await.len(), 1);
}

pub async fn a_stream_is_shown_until_it_is_committed_or_cancelled(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    make_bot(stage.cluster, &mut ana).await;
    let question = bea.send(ana.user(), "q", "well?").await;
    let chat = question.conversation_id;
    for (temp_id, offset, text) in [("a", 0, "Sí 😀"), ("a", 4, "!"), ("b/c", 0, "No")] {
        let delta = json!({ "temp_id": temp_id, "offset": offset, "text": text, "thread": question.id });
        assert_eq!(ana.call(about("stream:append", chat, delta.clone())).await, Reply::Ok);
        hears(&mut bea, delta).await;
    }
    for (offset, message_no) in [(6, 1), (5, 0)] {
        let delta = json!({ "temp_id": "a", "offset": offset, "text": "x", "if_last_message_no": message_no });
        assert_eq!(ana.refused(about("stream:append", chat, delta)).await.code, ErrorCode::Conflict);
    }
    assert_eq!(texts(&mut bea, chat).await, ["Sí 😀!", "No"]);

    assert_eq!(ana.call(about("stream:cancel", chat, json!({ "temp_id": "b/c" }))).await, Reply::Ok);
    hears(&mut bea, json!({ "sender_id": ana.user(), "temp_id": "b/c", "text": "", "expires_in_ms": 0 })).await;
    assert_eq!(ana.send_in(chat, "a", "Sí 😀!").await.seq.get(), 2);
    assert!(texts(&mut bea, chat).await.is_empty());
}
