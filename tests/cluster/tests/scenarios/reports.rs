//! Reporting messages, users and conversations.

use serde_json::{Value, json};
use tertulia_shard_map::{ReportId, UserId};
use tertulia_test_support::actor::Actor;
use tertulia_wire::client::{Command, ErrorCode, Reply};

use super::stage::Stage;
use crate::fixtures::commands::{command, once};

fn report(temp_id: &str, mut about: Value) -> Command {
    (about["temp_id"], about["reason"]) = (json!(temp_id), json!("harassment"));
    command("report:create", &about)
}

async fn filed(actor: &mut Actor, report: Command) -> ReportId {
    match actor.call(report).await {
        Reply::Reported(reported) => reported.report_id,
        other => panic!("no report, but {other:?}"),
    }
}

pub async fn members_report_what_they_could_read_once_each(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let group = ana.create("group", "Us", &[bea.user()]).await.conversation_id;
    let rude = ana.send_in(group, "rude", "something rude").await;
    let message = json!({ "conversation_id": group, "message_id": rude.id, "comment": "again\nand again" });
    let (user, conversation) = (json!({ "user_id": ana.user() }), json!({ "conversation_id": group }));

    let first = filed(&mut bea, report("one", message.clone())).await;
    assert_eq!(filed(&mut bea, report("one", message.clone())).await, first, "a retry");
    assert_eq!(bea.refused(report("one", user.clone())).await.code, ErrorCode::Conflict);
    assert_ne!(filed(&mut bea, report("two", user.clone())).await, first);
    assert_ne!(filed(&mut caro, report("one", user.clone())).await, first, "a stranger, with the same key");

    // A refusal would show who has an account.
    filed(&mut caro, report("nobody", json!({ "user_id": UserId::from_u128(77) }))).await;
    for closed in [message.clone(), conversation.clone()] {
        assert_eq!(caro.refused(report("closed", closed)).await.code, ErrorCode::NotFound);
    }
    ana.make(once("conversation:add", group, json!({ "user_ids": [caro.user()] }))).await;
    assert_eq!(caro.refused(report("earlier", message.clone())).await.code, ErrorCode::NotFound);
    bea.make(once("conversation:leave", group, json!({}))).await;
    filed(&mut bea, report("after leaving", conversation)).await;
    let later = ana.send_in(group, "later", "not for Bea").await;
    let unseen = json!({ "conversation_id": group, "message_id": later.id });
    assert_eq!(bea.refused(report("later", unseen)).await.code, ErrorCode::NotFound);

    let too_long = json!({ "conversation_id": group, "comment": "x".repeat(2_001) });
    for bad in [message, user, json!({}), json!({ "message_id": rude.id }), too_long] {
        assert_eq!(ana.refused(report("bad", bad)).await.code, ErrorCode::BadRequest);
    }
}
