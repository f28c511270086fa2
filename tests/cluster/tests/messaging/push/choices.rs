//! All messages, mentions or nothing: users' choices, groups' defaults, and the pace of large groups.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tertulia_test_support::{Login, Member, becomes};
use tokio::time::sleep;

use super::stage::{AT_ONCE, Stage, events, temp_id};
use crate::messaging::cache::API_KEY_HASH;

/// The time between two notifications of a large group. A few requests fit into it on a loaded machine.
const INTERVAL: Duration = Duration::from_secs(8);
const ORDINARY: fn() -> Value = || json!({});

#[tokio::test]
async fn choices_and_defaults_decide_who_is_notified_in_groups_of_any_size() {
    let stage = Stage::new(AT_ONCE, |builder| {
        let builder = builder.nodes(1).routers(1).set("auth.api_keys.test", API_KEY_HASH);
        builder.set("node.fanout_limit", 4).set("push.large_group_interval_ms", INTERVAL.as_millis())
    })
    .await;
    stage.settle().await;
    tokio::join!(
        a_choice_overrides_the_default_and_nothing_holds_against_all(&stage),
        a_group_that_grows_large_keeps_the_choices_and_notifies_at_a_pace(&stage),
        a_device_that_draws_gets_data_messages(&stage),
        a_silent_push_is_spent_only_on_a_lower_number(&stage),
    );
    a_message_that_waits_for_its_turn_outlasts_a_crash(&stage).await;
    stage.no_violations();
    stage.cluster.assert_no_errors();
}

async fn phones<const N: usize>(stage: &Stage, names: [&str; N]) -> [Login; N] {
    let mut logins = Vec::new();
    for name in names {
        logins.push(stage.cluster.login_with_phone(name).await);
    }
    logins.try_into().ok().unwrap()
}

/// Waits until a user's phone has been notified of exactly these messages, in this order.
async fn is_notified(stage: &Stage, login: &Login, messages: &[&Value]) {
    let sent = stage.wait_for(&[&login.name], messages.len()).await;
    let ids = Vec::from_iter(events(&sent).into_iter().map(|(_, event)| json!(event)));
    assert_eq!(ids, Vec::from_iter(messages.iter().map(|it| it["id"].clone())), "{}", login.name);
}

async fn a_choice_overrides_the_default_and_nothing_holds_against_all(stage: &Stage) {
    let [ana, bea, caro, dani] = &phones(stage, ["ana", "bea", "caro", "dani"]).await;
    let group = stage.group(ana, &[bea, caro, dani]).await;
    stage.keep(bea, &group, json!({ "notify": "nothing" })).await;
    stage.keep(caro, &group, json!({ "notify": "mentions" })).await;
    let ordinary = stage.say(ana, &group, ORDINARY()).await;
    is_notified(stage, dani, &[&ordinary]).await;
    let to_all = stage.say(ana, &group, json!({ "mentions_all": true, "mentions": [bea.user] })).await;
    is_notified(stage, caro, &[&to_all]).await;
    is_notified(stage, dani, &[&ordinary, &to_all]).await;
    stage.nothing_more(&["bea"], 0).await;
    assert_eq!([stage.badge(bea).await, stage.badge(caro).await, stage.badge(dani).await], [0, 1, 2]);
    assert_eq!(stage.sent(&["caro"])[0].data["badge"], "1");

    stage.set(&group, json!({ "notify": "mentions" })).await;
    becomes("the badge under the new default", 1, async || stage.badge(dani).await).await;
    assert_eq!(stage.keep(bea, &group, json!({ "notify": "all" })).await["default_notify"], "mentions");
    let later = stage.say(ana, &group, ORDINARY()).await;
    is_notified(stage, bea, &[&later]).await;
    stage.nothing_more(&["caro", "dani"], 3).await;
}

async fn a_group_that_grows_large_keeps_the_choices_and_notifies_at_a_pace(stage: &Stage) {
    let [emil, fay, gala, hugo, ines] = &phones(stage, ["emil", "fay", "gala", "hugo", "ines"]).await;
    let group = stage.group(emil, &[fay, gala, hugo]).await;
    stage.keep(gala, &group, json!({ "notify": "mentions" })).await;
    let newcomer = json!({ "temp_id": temp_id(), "user_ids": [ines.user] });
    let joined = stage.ask(&emil.token, "POST", &format!("{group}/members"), newcomer).await;
    assert_eq!(joined["message"]["became_large"], true);

    let started = Instant::now();
    let first = stage.say(emil, &group, ORDINARY()).await;
    is_notified(stage, fay, &[&first]).await;
    assert!(started.elapsed() < INTERVAL, "the first goes at once");
    stage.say(emil, &group, ORDINARY()).await;
    let mention = stage.say(emil, &group, json!({ "mentions": [gala.user] })).await;
    let newest = stage.say(emil, &group, ORDINARY()).await;
    is_notified(stage, gala, &[&mention]).await;
    for listener in [fay, hugo, ines] {
        is_notified(stage, listener, &[&first, &newest]).await;
    }
    let second = stage.sent(&["fay"]).remove(1);
    assert!(second.received_at - started >= INTERVAL && stage.sent(&["gala"])[0].received_at < second.received_at);
    assert_eq!(second.data["badge"], "4");
    assert_eq!([stage.badge(fay).await, stage.badge(gala).await], [4, 1]);
    stage.nothing_more(&["emil", "fay", "gala"], 3).await;
}

async fn a_device_that_draws_gets_data_messages(stage: &Stage) {
    let [jana, karl] = &phones(stage, ["jana", "karl"]).await;
    let device = json!({ "token": "drawing", "platform": "android", "app_version": "1", "draws": true });
    stage.ask(&karl.token, "POST", "/v1/devices/register", device).await;
    stage.say(jana, &format!("/v1/users/{}", karl.user), ORDINARY()).await;
    let (drawing, other) =
        (stage.wait_for(&["drawing"], 1).await.remove(0), stage.wait_for(&["karl"], 1).await.remove(0));
    assert_eq!((drawing.message.get("notification"), &*drawing.data["body"]), (None, "hello"));
    assert_eq!(other.message["notification"]["body"], "hello");
}

async fn a_silent_push_is_spent_only_on_a_lower_number(stage: &Stage) {
    let [quim, rosa] = &phones(stage, ["quim", "rosa"]).await;
    let device = json!({ "token": "rosa", "platform": "android", "app_version": "1", "withdraw": true });
    stage.ask(&rosa.token, "POST", "/v1/devices/register", device).await;
    let group = stage.group(quim, &[rosa]).await;
    stage.keep(rosa, &group, json!({ "notify": "mentions" })).await;
    let ordinary = stage.say(quim, &group, ORDINARY()).await;
    is_notified(stage, rosa, &[&stage.say(quim, &group, json!({ "mentions": [rosa.user] })).await]).await;
    stage.delete(quim, &ordinary).await;
    sleep(Duration::from_secs(4)).await;
    assert_eq!(stage.sent(&["rosa"]).len(), 1);
    stage.keep(rosa, &group, json!({ "notify": "nothing" })).await;
    assert_eq!(stage.wait_for(&["rosa"], 2).await[1].data["badge"], "0");
}

async fn a_message_that_waits_for_its_turn_outlasts_a_crash(stage: &Stage) {
    let [luis, mia, nora, omar, pia] = &phones(stage, ["luis", "mia", "nora", "omar", "pia"]).await;
    let group = stage.group(luis, &[mia, nora, omar, pia]).await;
    let first = stage.say(luis, &group, ORDINARY()).await;
    is_notified(stage, mia, &[&first]).await;
    let waiting = stage.say(luis, &group, ORDINARY()).await;
    stage.delete(luis, &stage.say(luis, &group, ORDINARY()).await).await;
    stage.cluster.kill(Member::Node(1));
    stage.cluster.start(Member::Node(1));
    stage.cluster.wait_ready(Member::Node(1)).await;
    is_notified(stage, mia, &[&first, &waiting]).await;
    stage.nothing_more(&["mia", "fay"], 4).await;
}
