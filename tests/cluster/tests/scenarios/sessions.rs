//! The list of sessions, signing out, and closing.

use std::assert_matches;

use serde_json::json;
use tertulia_wire::client::{ErrorCode, Push, Reply, SignOut, SignOutScope, SignedOut};

use super::stage::Stage;
use crate::{
    fixtures::commands::{about, command, send},
    safety::sign_outs::sessions,
};

const STAYS: Reply = Reply::SignedOut(SignedOut { current: false });
const LEAVES: Reply = Reply::SignedOut(SignedOut { current: true });

pub async fn a_user_sees_their_sessions_and_signs_out_one_and_then_this_device(stage: &Stage<'_>) {
    let mut phone = stage.device_with_claims("ana", 0, json!({ "sid": "phone" })).await;
    let mut laptop = stage.device_with_claims("ana", 1, json!({ "sid": "laptop" })).await;
    let own = sessions(&mut laptop).await.remove(0);
    assert!(own.current);
    assert_eq!((own.connected, own.platform.is_some()), (laptop.transport().is_live(), laptop.transport().is_live()));
    let seen = sessions(&mut phone).await;
    let others: Vec<_> = seen.iter().filter(|it| !it.current).map(|it| (it.sign_in_id, it.since_ms)).collect();
    assert_eq!(others, Vec::from_iter(own.connected.then_some((own.sign_in_id, own.since_ms))));

    for bad in [json!({}), json!({ "scope": "everywhere", "sign_in_id": own.sign_in_id })] {
        assert_eq!(phone.refused(command("session:sign_out", &bad)).await.code, ErrorCode::BadRequest);
    }
    for _ in 0..2 {
        assert_eq!(phone.call(SignOut::from(own.sign_in_id).into()).await, STAYS);
    }
    assert_eq!(sessions(&mut phone).await, seen[..1]);
    laptop.is_signed_out().await;

    assert_eq!(phone.call(SignOut::from(SignOutScope::This).into()).await, LEAVES);
    phone.is_signed_out().await;
}

pub async fn a_user_signs_out_all_others_and_then_everywhere(stage: &Stage<'_>) {
    let mut phone = stage.device_with_claims("ana", 0, json!({ "jti": "phone" })).await;
    let laptop = stage.device_with_claims("ana", 1, json!({ "jti": "laptop" })).await;
    let mut bea = stage.device("bea", 2).await;
    assert_eq!(phone.call(SignOut::from(SignOutScope::Others).into()).await, STAYS);
    laptop.is_signed_out().await;
    let sent = bea.send(phone.user(), "still", "still there?").await;
    phone.hear_event(sent.id).await;

    assert_eq!(phone.call(SignOut::from(SignOutScope::Everywhere).into()).await, LEAVES);
    phone.is_signed_out().await;
    assert_eq!(sessions(&mut bea).await.len(), 1);
}

pub async fn a_session_is_renewed_unless_the_token_is_signed_out(stage: &Stage<'_>) {
    let claims = |jti: &str| json!({ "jti": jti, "groups": vec!["00000000-0000-0000-0000-000000000000"; 200] });
    let mut phone = stage.device_with_claims("ana", 0, claims("first")).await;
    let mut laptop = stage.device_with_claims("ana", 1, claims("laptop")).await;
    let first = sessions(&mut phone).await[0].sign_in_id;
    let token = stage.token_with_claims("ana", claims("second")).await;
    let renew = command("session:renew", &json!({ "token": token }));
    let reply = phone.call(renew.clone()).await;
    assert_matches!(&reply, Reply::Renewed(it) if it.token_expires_in_ms > 3_000_000);
    let listed = sessions(&mut laptop).await;
    assert!(listed.len() == 2 && listed[1].connected && listed[1].sign_in_id == first, "{listed:?}");
    let sent = laptop.send(phone.user(), "still", "still there?").await;
    phone.hear_event(sent.id).await;

    assert_eq!(laptop.call(SignOut::from(listed[1].sign_in_id).into()).await, STAYS);
    phone.is_signed_out().await;
    // A round trip, so that the push of that sign-out has passed.
    assert_eq!(sessions(&mut laptop).await.len(), 1);
    assert_eq!(laptop.refused(renew).await.code, ErrorCode::Unauthorized);
    laptop.is_signed_out().await;
}

pub async fn commands_sent_just_before_a_close_are_executed(stage: &Stage<'_>) {
    let (mut ana, bea) = stage.two().await;
    let message = ana.send(bea.user(), "1", "hi").await;
    bea.close_after(&[about("dm:read", message.conversation_id, json!({ "seq": message.seq }))]).await;
    ana.hear(|push| matches!(push, Push::Receipt(it) if it.read_seq == message.seq).then_some(())).await;
    stage.device("bea", 1).await.close_after(&[send(message.conversation_id, json!({ "content": "bye" }))]).await;
    ana.hear(|push| matches!(push, Push::New(_)).then_some(())).await;
}
