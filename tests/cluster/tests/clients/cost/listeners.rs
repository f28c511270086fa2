//! A large group's notifications cost by its listeners, of whom it has at most 10,000.

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{Cluster, FakeFcm, Login, Member, SLOTS_RETURN, becomes};

use super::stage::Stage;
use crate::messaging::cache::{API_KEY, API_KEY_HASH};

const LISTENERS: usize = 50;
const MESSAGES: usize = 4;

async fn ask(cluster: &Cluster, token: &str, (method, path): (&str, &str), body: Value) -> Value {
    cluster.ask_as(token, Member::Router(1), method, path, Some(&body.to_string())).await.unwrap().json()
}

async fn choose(cluster: &Cluster, login: &Login, group: &str, change: Value) -> Value {
    ask(cluster, &login.token, ("PATCH", &format!("/v1/conversations/{group}/kept")), json!({ "change": change })).await
}

async fn add(cluster: &Cluster, group: &str, users: &[UserId]) {
    let body = json!({ "temp_id": users[0], "user_ids": users });
    let added = ask(cluster, API_KEY, ("POST", &format!("/v1/app/conversations/{group}/members")), body).await;
    assert!(added["message"].is_object(), "{added}");
}

async fn set_default(cluster: &Cluster, group: &str, notify: &str) {
    let body = json!({ "temp_id": notify, "change": { "settings": { "notify": notify } } });
    let changed = ask(cluster, API_KEY, ("PATCH", &format!("/v1/app/conversations/{group}/settings")), body).await;
    assert!(changed["message"].is_object(), "{changed}");
}

/// A group of this size whose default is `mentions`, and the logins of its listeners.
async fn group_of(cluster: &Cluster, owner: &Login, size: usize) -> (String, Vec<Login>) {
    let mut listeners = Vec::new();
    for number in 0..LISTENERS {
        listeners.push(cluster.login_with_phone(&format!("of{size}-{number}")).await);
    }
    let body = json!({ "temp_id": size.to_string(), "name": "Town", "user_ids": Vec::from_iter(listeners.iter().map(|it| it.user)) });
    let created = ask(cluster, &owner.token, ("POST", "/v1/conversations"), body).await;
    let group = created["message"]["conversation_id"].as_str().unwrap().to_owned();
    set_default(cluster, &group, "mentions").await;
    for absent in
        Vec::from_iter((LISTENERS + 1..size).map(|number| UserId::from_u128((1 << 100) + number as u128))).chunks(1_000)
    {
        add(cluster, &group, absent).await;
    }
    for login in &listeners {
        becomes("the choice", json!("all"), async || {
            choose(cluster, login, &group, json!({ "notify": "all" })).await["kept"]["notify"].take()
        })
        .await;
    }
    (group, listeners)
}

#[tokio::test]
async fn ten_thousand_members_cost_no_more_statements_than_six_hundred_and_limit_the_listeners() {
    let fcm = FakeFcm::start().await;
    let builder = Cluster::builder().nodes(1).workers(1).notifying_by(&fcm).set("limits.enabled", false);
    let stage =
        Stage::start(builder.set("auth.api_keys.test", API_KEY_HASH).set("push.large_group_interval_ms", 500)).await;
    let (cluster, owner) = (&stage.cluster, stage.cluster.login("owner").await);
    let ((small, _), (large, listeners)) =
        (group_of(cluster, &owner, 600).await, group_of(cluster, &owner, 10_000).await);
    let periodic = stage.periodic_statements().await;

    let (mut work, mut notified) = (Vec::new(), 0);
    for group in [&small, &large] {
        stage.reset().await;
        for number in 0..MESSAGES {
            let message = json!({ "temp_id": format!("m{number}"), "content": "hello" });
            ask(cluster, &owner.token, ("POST", &format!("/v1/conversations/{group}/messages")), message).await;
            notified += LISTENERS;
            assert_eq!(fcm.wait_for(notified, SLOTS_RETURN).await.len(), notified);
        }
        stage.wait_for_background_work().await;
        work.push(stage.work(&periodic).await);
    }
    println!("statements: {} with 600 members, {} with 10,000", work[0].statements, work[1].statements);
    assert!(work[1].statements * 5 <= work[0].statements * 6, "{work:#?}");

    set_default(cluster, &large, "all").await;
    let newcomer = cluster.login("newcomer").await;
    add(cluster, &large, &[newcomer.user]).await;
    becomes("the newcomer's start", json!("mentions"), async || {
        choose(cluster, &newcomer, &large, json!({})).await["kept"]["notify"].take()
    })
    .await;
    for notify in ["all", "unset"] {
        assert_eq!(choose(cluster, &newcomer, &large, json!({ "notify": notify })).await["code"], "limit_reached");
    }
    choose(cluster, &listeners[0], &large, json!({ "notify": "nothing" })).await;
    assert_eq!(choose(cluster, &newcomer, &large, json!({ "notify": "all" })).await["kept"]["notify"], "all");
    cluster.assert_no_errors();
}
