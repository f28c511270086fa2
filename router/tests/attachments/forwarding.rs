//! A forwarded message names files that somebody else has uploaded.

use reqwest::StatusCode;
use serde_json::{Value, json};

use super::{as_received, cluster, read, remember};
use crate::{
    bucket::Bucket,
    fake::rest::{GROUP, RestClient},
};

#[tokio::test]
async fn forwarding_a_file_requires_its_receipt() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let node = cluster.node(1).await;
    let (ana, bea) = (RestClient::user(&cluster, "ana").await, RestClient::user(&cluster, "bea").await);
    let file = ana.file("a.txt", "text/plain", b"bytes").await;
    let path = format!("/v1/conversations/{GROUP}/messages");
    let from = json!({ "sender_id": ana.user, "created_at_ms": 5 });
    let forward = |file: &Value| json!({ "temp_id": "f", "attachments": [file], "forwarded_from": from });
    for receipt in [Value::Null, json!("0".repeat(64))] {
        let mut guessed = file.clone();
        guessed["receipt"] = receipt;
        assert_eq!(bea.post(&path, forward(&guessed)).await.problem(422), "bad_request");
    }
    bea.post(&path, forward(&file)).await.success();
    remember(&node);
    assert_eq!(read(&bea.link(1, 0).await.success()).await, (StatusCode::OK, b"bytes".to_vec()));
    let event = bea.get(&path).await.success()["events"][0].take();
    assert_eq!(event["attachments"][0], as_received(&file, &event), "it can be forwarded again");
    cluster.stop().await;
}
