//! Agents' answers.

use serde_json::{from_value, json};
use tertulia_wire::client::{ErrorCode, Push, Reply};

use super::stage::Stage;
use crate::fixtures::{
    answers::{APPROVAL, answer, claim, parts, post},
    commands::{about, once, set},
};

pub async fn members_stop_an_answer_decide_its_approval_and_retry_it(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let group = ana.create("g", "g", &[bea.user()]).await.conversation_id;
    ana.make(set(group, json!({ "disappear_after_s": 3600 }))).await;
    let question = json!(ana.send_in(group, "q", "A refund?").await.id);
    ana.make(set(group, json!({ "disappear_after_s": 0 }))).await;
    let write = async || post(stage.cluster, &format!("{group}/answers"), claim(&question, "Sí 😀")).await;
    assert_eq!(write().await["state"], "writing");
    let Reply::Streams(list) = bea.call(about("stream:list", group, json!({}))).await else { panic!("no list") };
    assert_eq!(list.streams[0].answer.as_ref().unwrap().parts, parts("Sí 😀"));
    if ana.transport().is_live() {
        let delta = ana.hear(|push| if let Push::StreamDelta(it) = push { it.answer.clone() } else { None }).await;
        assert_eq!(Some(delta), list.streams[0].answer);
    }
    assert_eq!(bea.call(about("answer:stop", group, json!({ "question_id": question }))).await, Reply::Ok);
    assert_eq!(write().await["state"], "stopping");

    let message = answer(&question, "Sí 😀", Some(&json!(bea.user())));
    assert_eq!(ana.refused(about("dm:send", group, message.clone())).await.code, ErrorCode::Forbidden);
    let id = post(stage.cluster, &format!("{group}/messages"), message).await["message"]["id"].take();
    let heard = ana.hear_event(from_value(id.clone()).unwrap()).await;
    assert_eq!(heard.timer.map(|it| it.after_s), Some(3600), "the answer disappears like its question");
    assert_eq!((heard.content, heard.parts, heard.markdown), (None, Some(parts("Sí 😀")), true));
    assert_eq!(write().await["state"], "taken");

    let decide =
        || once("answer:decide", group, json!({ "message_id": id, "approval_id": APPROVAL, "approved": true }));
    let retry = || once("answer:retry", group, json!({ "message_id": id }));
    for command in [decide(), retry()] {
        assert_eq!(ana.refused(command).await.code, ErrorCode::Forbidden);
    }
    let command = decide();
    let decision = bea.make(command.clone()).await;
    assert_eq!(bea.make(command).await.id, decision.id);
    assert_eq!(bea.refused(decide()).await.code, ErrorCode::Conflict);
    assert_eq!(ana.hear_event(decision.id).await.answer, decision.answer);
    ana.make(retry()).await;
    let stored = bea.history(group).await.swap_remove(4);
    assert_eq!(stored.parts, Some(parts("Sí 😀")));
    assert_eq!(Vec::from_iter(stored.answer.unwrap().responders()), [bea.user(), ana.user()]);
}
