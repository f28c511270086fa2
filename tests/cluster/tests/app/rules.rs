//! What devices and sessions get of silent messages, of the app's typing, and of a closed conversation; and rules where features meet.

use std::{assert_matches, time::Duration};

use serde_json::{Value, json};
use tertulia_test_support::{
    Cluster, FakeFcm, Member,
    actor::{Actor, Transport},
};
use tertulia_wire::client::{ErrorCode, Push, Reply};

use crate::{
    fixtures::commands::{about, command, keep, once},
    safety::moderation::{API_KEY, API_KEY_HASH},
};

#[tokio::test]
async fn a_silent_message_notifies_nobody_and_typing_is_not_delivered_in_a_closed_conversation() {
    let fcm = FakeFcm::start().await;
    let builder =
        Cluster::builder().nodes(1).routers(1).workers(1).stores(1).slots(4).long_timeouts().notifying_by(&fcm);
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).set("push.push_after_ms", 200).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let away = cluster.login_with_phone("away").await.user;
    let group = ana.create("g", "us", &[bea.user(), away]).await.conversation_id;
    let app = async |method: &str, route: &str, body: Value| {
        let (path, body) = (format!("/v1/app/conversations/{group}/{route}"), body.to_string());
        let response = cluster.ask_as(API_KEY, Member::Router(1), method, &path, Some(&body)).await.unwrap();
        assert!(response.status < 300, "{path}: {}", response.body);
    };

    // A notification names the newest message, so it would name the silent one.
    cluster.kill(Member::Worker(1));
    let loud = ana.send_in(group, "loud", "loud").await;
    app("POST", "messages", json!({ "temp_id": "quiet", "content": "quiet", "silent": true, "mentions": [away] }))
        .await;
    cluster.start(Member::Worker(1));
    fcm.wait_for(1, Duration::from_secs(40)).await;

    let close = async |closed: bool| {
        let change = json!({ "settings": { "closed": closed } });
        app("PATCH", "settings", json!({ "temp_id": closed.to_string(), "change": change })).await;
    };
    close(true).await;
    ana.call(about("dm:typing", group, json!({ "typing": true }))).await;
    // Its answer comes from the lane, after the typing was decided.
    ana.read(group, loud.seq).await;
    close(false).await;
    app("PUT", "typing", json!({ "typing": true })).await;
    let typist = bea.hear(|push| if let Push::Typing(it) = push { Some(it.user_id) } else { None }).await;
    assert_eq!(typist.to_u128(), 0);

    let notified: Vec<String> = fcm.sent().into_iter().map(|sent| sent.data["event_id"].clone()).collect();
    assert_eq!(notified, [loud.id.to_string()]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn reactions_ignore_emoji_variants_create_no_contact_and_are_refused_on_cleared_messages() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts().start().await;
    let connect = |name| Actor::connect(&cluster, 1, name, Transport::NativeJson);
    let (mut ana, mut bea) = tokio::join!(connect("ana"), connect("bea"));
    bea.call(command("profile:set", &json!({ "who_adds_me": "contacts", "shares_presence": false }))).await;
    let hello = ana.send(bea.user(), "1", "hello").await;
    let direct = hello.conversation_id;
    bea.make(once("dm:react", direct, json!({ "message_id": hello.id, "emoji": "❤\u{fe0f}" }))).await;

    let listed = ana.call(about("reaction:list", direct, json!({ "message_id": hello.id, "emoji": "❤" }))).await;
    assert_matches!(&listed, Reply::ReactionPage(page) if page.users.len() == 1);
    let online = bea.call(about("conversation:online", direct, json!({}))).await;
    assert_matches!(&online, Reply::Online(it) if it.user_ids.contains(&bea.user()));

    let (group, newcomer) = (ana.create("g", "us", &[]).await.conversation_id, json!({ "user_ids": [bea.user()] }));
    let refusal = ana.refused(once("conversation:add", group, newcomer.clone())).await;
    assert_eq!(refusal.code, ErrorCode::Forbidden, "a reaction makes no contact");
    let answer = bea.send(ana.user(), "2", "hi").await;
    ana.make(once("conversation:add", group, newcomer)).await;

    bea.call(keep(direct, json!({ "cleared_seq": answer.seq }))).await;
    assert_eq!(
        bea.refused(once("dm:react", direct, json!({ "message_id": answer.id, "emoji": "👍" }))).await.code,
        ErrorCode::NotFound
    );
    bea.make(once("dm:delete", direct, json!({ "message_id": answer.id }))).await;
}
