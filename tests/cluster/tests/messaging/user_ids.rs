//! User ids that are the app's own text come back as it wrote them, also from processes that have never read them. The test
//! clients fail on any stand-in, and the scenario suite plays with such ids too.

use std::{assert_matches, collections::BTreeSet, time::Duration};

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Builder, Cluster, Member, Receiver,
    actor::{Actor, Transport},
    client::message,
};
use tertulia_wire::client::{Command, ErrorCode, Reply, SendMessage};

use crate::{
    fixtures::{commands::about, phone::Phone},
    messaging::cache::{API_KEY, API_KEY_HASH},
};

const UUID: &str = "550e8400-e29b-41d4-a716-446655440000";

fn small() -> Builder {
    Cluster::builder().nodes(2).routers(2).slots(16).set("auth.api_keys.test", API_KEY_HASH).long_timeouts()
}

fn user(text: &str) -> UserId {
    UserId::of_text(text).expect("an id")
}

async fn as_app(cluster: &Cluster, router: u32, method: &str, path: &str, body: Option<Value>) -> Value {
    let body = body.map(|body| body.to_string());
    let answer =
        cluster.ask_as(API_KEY, Member::Router(router), method, path, body.as_deref()).await.expect("an answer");
    assert!((200..300).contains(&answer.status), "{path}: {}", answer.body);
    answer.json()
}

#[tokio::test]
async fn app_user_ids_are_resolved_in_pushes_webhooks_and_replies_with_a_cold_cache() {
    let receiver = Receiver::start().await;
    let cluster =
        small().workers(1).set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret()).start().await;

    // Pushes keep their order, although only some wait for a text. Nobody who is mentioned has ever signed in.
    let (mut ana, mut bea) = (cluster.connect(1, "id:42").await, cluster.connect(2, "id:bea@example.org").await);
    let mentioned = |number: usize| if number % 3 == 1 { vec![user(&format!("guest {number}"))] } else { Vec::new() };
    let mut pipelined = Vec::new();
    for number in 0..12 {
        let send = SendMessage { mentions: mentioned(number), ..message(bea.user(), &format!("t{number}"), "hello") };
        pipelined.push(ana.begin(&Command::Send(send)).await);
    }
    for id in pipelined {
        assert_matches!(ana.reply(id).await, Reply::Ack(_));
    }
    let mut pushed = Vec::new();
    for number in 0..12 {
        let event = bea.new_message().await;
        assert_eq!((&event.temp_id, event.sender_id), (&format!("t{number}"), user("42")));
        assert_eq!(event.mentions, mentioned(number));
        pushed.push(event);
    }

    let (conversation, hook) = (pushed[0].conversation_id, format!("message_{}", pushed[1].id));
    receiver.wait_for("message.created", &BTreeSet::from([hook.clone()]), Duration::from_secs(60)).await;
    let taken = &receiver.taken("message.created")[&hook]["data"];
    assert_eq!((&taken["sender_id"], &taken["mentions"]), (&json!("42"), &json!(["guest 1"])));

    // The texts outlive nodes, and each transport reads from a router that has just started.
    cluster.restart(Member::Node(1)).await;
    for transport in [Transport::NativeMessagePack, Transport::SocketIoJavaScript, Transport::Rest] {
        cluster.restart(Member::Router(2)).await;
        let mut bea = Actor::connect(&cluster, 2, "id:bea@example.org", transport).await;
        let Reply::HistoryPage(page) = bea.call(about("history", conversation, json!({}))).await else {
            panic!("{transport}")
        };
        let mentions: BTreeSet<String> = page.events.iter().flat_map(|it| &it.mentions).map(|it| it.text()).collect();
        assert_eq!(mentions, BTreeSet::from([1, 4, 7, 10].map(|number| format!("guest {number}"))), "{transport}");
    }

    // The back end names users who have never signed in, in paths, queries and bodies.
    let group = json!({ "temp_id": "g", "name": "team", "user_ids": [UUID, "a/b"] });
    let made = as_app(&cluster, 1, "POST", "/v1/app/conversations?as_user=jos%C3%A9", Some(group)).await;
    let path = format!("/v1/app/conversations/{}/members", made["message"]["conversation_id"].as_str().expect("an id"));
    let page = as_app(&cluster, 2, "GET", &path, None).await;
    let members = page["members"].as_array().expect("a list").iter().filter_map(|it| it["user_id"].as_str());
    assert_eq!(members.collect::<BTreeSet<_>>(), BTreeSet::from([UUID, "a/b", "josé"]));

    // A stand-in that no store has a text for brings nobody into being.
    let nobody = UserId::from_u128(u128::MAX - 1);
    let refused = ana.try_send(message(nobody, "n", "hello?")).await.expect_err("there is no such user");
    assert_eq!(refused.code, ErrorCode::NotFound);

    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn clients_with_app_user_ids_exchange_encrypted_messages() {
    let cluster = small().start().await;
    let (ana, bea) = (Phone::new(&cluster, "id:42").await, Phone::new(&cluster, "id:bea@example.org").await);
    let conversation = ana.client.set_encrypted_with(bea.user(), true).expect("it is set");
    ana.client.send_to(bea.user(), "between us").expect("it is kept");
    bea.shows(conversation, &["between us"]).await;
    cluster.assert_no_errors();
}
