//! What a user learns by blocking addresses.

use serde_json::{Value, json};
use tertulia_test_support::{Client, Cluster, Member, becomes, client::hello};
use tertulia_wire::client::{Format, Push};

use super::merge::{named, small};

const ERASED: &str = "erased@example.org";
const UNKNOWN: &str = "unknown@example.org";

/// The router that takes a block remembers its text, so this reads from the other one.
async fn read(cluster: &Cluster, token: &str, path: &str) -> Value {
    let answer = cluster.ask_as(token, Member::Router(2), "GET", path, None).await.unwrap();
    serde_json::from_str(&answer.body).unwrap()
}

#[tokio::test]
async fn blocking_an_erased_user_id_looks_the_same_as_blocking_an_unknown_one() {
    let cluster = &small().nodes(1).routers(2).start().await;
    let (eve, sam, erased) = tokio::join!(named(cluster, "eve"), named(cluster, "sam"), named(cluster, ERASED));
    let message = erased.send_to(&sam, json!({ "content": "Hello" })).await;
    cluster.ctl_ok(&["user", "erase", ERASED, "--yes"]);
    let mut phone = Client::connect(&cluster.ws_url(2), Format::Json).await;
    phone.hello(hello(&eve.login.token)).await;
    phone.sync(None).await;

    // From now on this process knows the text only if a frame has it.
    erased.login.user.forget_text();
    for address in [ERASED, UNKNOWN] {
        eve.ask("PUT", &format!("/v1/blocks/{address}"), Value::Null).await;
        let blocked = loop {
            if let Push::BlockChanged(it) = phone.push().await {
                break it.user_id;
            }
        };
        assert_eq!(blocked.known_text().as_deref(), Some(address));
    }
    let blocks = async || {
        let page = read(cluster, &eve.login.token, "/v1/blocks").await;
        let mut ids: Vec<String> = serde_json::from_value(page["user_ids"].clone()).unwrap_or_default();
        ids.sort();
        ids
    };
    becomes("the list", [ERASED, UNKNOWN].map(String::from).to_vec(), blocks).await;

    let history = format!("{}/messages", super::person::conversation(&message));
    assert_eq!(
        read(cluster, &sam.login.token, &history).await["events"][0]["sender_id"],
        erased.login.user.pseudonym()
    );
    eve.ask("DELETE", &format!("/v1/blocks/{ERASED}"), Value::Null).await;
    becomes("the list", vec![UNKNOWN.to_owned()], blocks).await;
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}
