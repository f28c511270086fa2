//! The lists of all conversations and of all users.

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, Member, eventually};

use crate::safety::moderation::{API_KEY, API_KEY_HASH};

async fn ask(cluster: &Cluster, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
    let (path, body) = (format!("/v1/app/{path}"), body.map(|it| it.to_string()));
    let response = eventually(&path, async || {
        let response = cluster.ask_as(API_KEY, Member::Router(1), method, &path, body.as_deref()).await;
        response.ok().filter(|it| it.status != 503)
    })
    .await;
    (response.status, serde_json::from_str(&response.body).unwrap_or_default())
}

async fn granted(cluster: &Cluster, method: &str, path: &str, body: Option<Value>) -> Value {
    let (status, answer) = ask(cluster, method, path, body).await;
    assert!(status < 300, "{method} {path}: {answer}");
    answer
}

/// The sorted names in a list, read in pages of two. `between` runs after the first page.
async fn names(cluster: &Cluster, list: &str, filter: &str, between: impl FnOnce()) -> Vec<String> {
    let (mut names, mut cursor, mut between) = (Vec::new(), String::new(), Some(between));
    loop {
        let page = granted(cluster, "GET", &format!("directory/{list}?limit=2{filter}{cursor}"), None).await;
        let items = page[list].as_array().unwrap();
        assert!(items.len() <= 2, "{page}");
        names.extend(items.iter().map(|it| it["name"].as_str().or(it["key"].as_str()).unwrap().to_owned()));
        let Some(next) = page["next_cursor"].as_str() else { break };
        cursor = format!("&cursor={next}");
        between.take().into_iter().for_each(|run| run());
    }
    names.sort();
    names
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_directory_lists_each_entry_once_and_filters_by_type_across_slot_moves() {
    let cluster = Cluster::builder().nodes(2).routers(1).slots(4).long_timeouts().long_timeouts_for_moves();
    let cluster = &cluster.set("auth.api_keys.test", API_KEY_HASH).start().await;
    for user in ["ana", "bea", "cai", "dan", "eva", "erased"] {
        granted(cluster, "PATCH", &format!("users/{user}"), Some(json!({ "name": user }))).await;
    }
    cluster.ctl_ok(&["user", "erase", "erased", "--yes"]);
    let long = "a type that is longer than 31 bytes";
    let mut ids = Vec::new();
    for (name, settings) in [
        ("deleted", json!({ "type": "order" })),
        ("retyped", json!({ "type": "order" })),
        ("custom", json!({ "custom": { "type": "order" } })),
        ("long", json!({ "type": long })),
        ("order-1", json!({ "type": "order", "description": "Prototype", "custom": { "type": "other" } })),
        ("order-2", json!({ "type": "order" })),
        ("plain", Value::Null),
    ] {
        let group = json!({ "temp_id": name, "name": name, "user_ids": ["ana"], "settings": settings });
        let ack = granted(cluster, "POST", "conversations", Some(group)).await;
        ids.push(format!("conversations/{}", ack["message"]["conversation_id"].as_str().unwrap()));
    }
    granted(cluster, "DELETE", &ids[0], None).await;
    let retype = json!({ "temp_id": "retype", "change": { "settings": { "type": "match" } } });
    granted(cluster, "PATCH", &format!("{}/settings", ids[1]), Some(retype)).await;
    granted(cluster, "PUT", "direct/ana/bea", Some(json!({ "key": "order-3", "settings": { "type": "order" } }))).await;
    // A block is stored with the pair's conversation, which has not begun.
    granted(cluster, "PUT", "users/cai/blocks/dan", None).await;

    let orders = ["order-1", "order-2", "order-3"];
    assert_eq!(names(cluster, "users", "", || {}).await, ["ana", "bea", "cai", "dan", "eva"]);
    assert_eq!(names(cluster, "conversations", "&type=order", || {}).await, orders);
    assert_eq!(names(cluster, "conversations", &format!("&type={}", long.replace(' ', "%20")), || {}).await, ["long"]);
    let all = names(cluster, "conversations", "", || drop(cluster.ctl_ok(&["move", "0,1,2,3", "--to", "2"]))).await;
    assert_eq!(all, ["custom", "long", "order-1", "order-2", "order-3", "plain", "retyped"]);
    // The moved slots are indexed anew.
    assert_eq!(names(cluster, "conversations", "&type=order", || {}).await, orders);
    assert_eq!(names(cluster, "conversations", "&type=match", || {}).await, ["retyped"]);

    let users = granted(cluster, "GET", "directory/users?limit=1", None).await;
    let of_users = format!("cursor={}", users["next_cursor"].as_str().unwrap());
    for query in ["cursor=x", &format!("cursor=c1ffff{:032}", 0), &of_users, "limit=0", "type="] {
        assert_eq!(ask(cluster, "GET", &format!("directory/conversations?{query}"), None).await.0, 422, "{query}");
    }
    cluster.assert_no_errors();
}
