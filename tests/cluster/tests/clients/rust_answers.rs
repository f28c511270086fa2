//! Agents' answers in the Rust client.

use std::assert_matches;

use serde_json::json;
use tertulia_client::{ClientError, ErrorCode};
use tertulia_test_support::{Cluster, becomes, eventually};

use crate::{
    fixtures::{
        answers::{APPROVAL, answer, claim, parts, post},
        phone::Phone,
    },
    messaging::cache::API_KEY_HASH,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rust_client_can_stop_approve_retry_edit_and_forward_an_agent_answer() {
    let builder = Cluster::builder().nodes(1).stores(1).slots(2).long_timeouts();
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let phone = Phone::new(&cluster, "ana").await;
    let (ana, client) = (phone.user(), &phone.client);
    let group = client.create_group("Help", Vec::new()).unwrap();
    let asked = client.send(group, "A refund?").unwrap();
    let question = json!(eventually("the question's id", async || client.message(asked).unwrap()?.event_id).await);

    // In her own name, so that she can edit it.
    let (answers, messages) = (format!("{group}/answers?as_user={ana}"), format!("{group}/messages?as_user={ana}"));
    post(&cluster, &answers, claim(&question, "order")).await;
    let stream = eventually("the stream", async || client.streams(group).unwrap().pop()).await;
    client.stop_answer(group, stream.question().unwrap()).unwrap();
    assert_eq!(post(&cluster, &answers, claim(&question, "order")).await["state"], "stopping");

    let sent = post(&cluster, &messages, answer(&question, "order", Some(&json!(ana)))).await["message"].take();
    phone.shows(group, &["A refund?", "-"]).await;
    let newest = || client.messages(group, None, 1).unwrap()[0].id;
    let id = newest();
    assert_eq!(client.content(id).unwrap().parts, Some(parts("order")));
    let stored = || client.content(id).unwrap().answer;
    client.approve(id, APPROVAL).unwrap();
    becomes("the decision", Some(true), async || Some(stored()?.approvals[0].decision?.approved)).await;
    assert_matches!(client.deny(id, APPROVAL), Err(ClientError::Refused(it)) if it.code == ErrorCode::Conflict);
    client.retry_answer(id).unwrap();
    becomes("the retry", Some(ana), async || stored()?.retried_by).await;
    client.edit(id, "Edited").unwrap();
    becomes("the answer", None, async || stored()).await;

    let mut second = answer(&sent["id"], "order", None);
    second["content"] = json!("Done");
    second["attachments"] = json!([{ "key": "k", "name": "result", "content_type": "text/plain", "size_bytes": 1 }]);
    post(&cluster, &messages, second).await;
    phone.shows(group, &["A refund?", "Edited", "Done"]).await;
    let copy = client.forward(newest(), group).unwrap();
    eventually("the forward's id", async || client.message(copy).unwrap()?.event_id).await;
    let copy = client.content(copy).unwrap();
    assert_eq!((copy.content.as_deref(), copy.parts, copy.attachments.len()), (Some("Done"), None, 0));
    cluster.assert_no_errors();
}
