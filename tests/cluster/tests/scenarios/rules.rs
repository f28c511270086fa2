//! Rules on when a member may write.

use serde_json::json;
use tertulia_wire::client::ErrorCode;

use super::stage::Stage;
use crate::fixtures::commands::{send, set};

pub async fn the_first_conditional_message_wins_and_its_retry_still_succeeds(stage: &Stage<'_>) {
    let (mut ana, mut bea, mut caro) = stage.three().await;
    let group = ana.create("g", "jobs", &[bea.user(), caro.user()]).await.conversation_id;
    let offer = ana.send_in(group, "offer", "who takes it?").await;
    let accept = send(group, json!({ "content": "me", "if_last_message_no": offer.message_no }));
    let (winner, won, lost) = match tokio::join!(bea.try_make(accept.clone()), caro.try_make(accept.clone())) {
        (Ok(won), Err(lost)) => (&mut bea, won, lost),
        (Err(lost), Ok(won)) => (&mut caro, won, lost),
        both => panic!("expected one winner: {both:?}"),
    };
    assert_eq!(lost.code, ErrorCode::Conflict);
    // More than the owner remembers, so that the store answers the retry.
    for temp_id in ["1", "2", "3", "4", "5"] {
        ana.send_in(group, temp_id, "later").await;
    }
    assert_eq!(winner.make(accept).await, won);
}

pub async fn slow_mode_holds_members_back_and_nobody_takes_the_apps_rights(stage: &Stage<'_>) {
    let (mut ana, mut bea) = stage.two().await;
    let group = ana.create("g", "busy", &[bea.user()]).await.conversation_id;
    bea.send_in(group, "1", "before").await;
    ana.make(set(group, json!({ "slow_mode_s": 3600 }))).await;
    let early = bea.refused(send(group, json!({ "content": "early" }))).await;
    assert_eq!(early.code, ErrorCode::RateLimited);
    assert!(matches!(early.retry_after_ms, Some(3_000_000..=3_600_000)), "{early:?}");
    ana.make(set(group, json!({ "slow_mode_s": 0 }))).await;
    bea.send_in(group, "2", "after").await;

    for command in [
        set(group, json!({ "closed": true })),
        set(group, json!({ "type": "official" })),
        send(group, json!({ "content": "unnoticed", "silent": true })),
    ] {
        assert_eq!(ana.refused(command).await.code, ErrorCode::Forbidden);
    }
}
