//! Buckets that are down, refuse requests or send invalid responses.

use std::{
    assert_matches,
    time::{Duration, Instant},
};

use serde_json::json;
use tertulia_wire::client::{Format, Reply};
use tokio::net::TcpListener;

use super::cluster;
use crate::fake::{
    client::{TestClient, message, user},
    rest::RestClient,
};

/// Longer than the limit that `docs/reference/files.md` states.
const BOUNDED: Duration = Duration::from_secs(10);

const NONE: &str = "HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
const CHANGED: &str = "HTTP/1.1 412 Precondition Failed\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
const NO_CONDITIONS: &str = "HTTP/1.1 501 Not Implemented\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
const COPIED: &str =
    "HTTP/1.1 200 OK\r\ncontent-length: 39\r\nconnection: close\r\n\r\n<CopyObjectResult></CopyObjectResult>\r\n";
const OBJECT: &str =
    "HTTP/1.1 200 OK\r\ncontent-type: image/png\r\netag: \"e\"\r\ncontent-length: 5\r\nconnection: close\r\n\r\n";
/// S3's response to a copy that fails after it has begun: 200 with an error body.
const FAILED_COPY: &str = "HTTP/1.1 200 OK\r\ncontent-length: 15\r\nconnection: close\r\n\r\n<Error></Error>";

/// A fake bucket that answers each request with the next of `answers`, and then repeats the last. With no answers, it
/// hangs.
async fn instead_of_a_bucket(answers: &[&str]) -> String {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint = format!("http://{}", listener.local_addr().unwrap());
    let answers: Vec<String> = answers.iter().map(|it| (*it).to_owned()).collect();
    tokio::spawn(async move {
        let mut kept = Vec::new();
        for number in 0.. {
            let Ok((mut stream, _)) = listener.accept().await else { return };
            match answers.get(number).or(answers.last()) {
                Some(answer) => {
                    let mut request = [0; 4096];
                    let _ = stream.read(&mut request).await;
                    let _ = stream.write_all(answer.as_bytes()).await;
                }
                None => kept.push(stream),
            }
        }
    });
    endpoint
}

#[tokio::test]
async fn a_completion_that_loses_a_race_still_returns_the_file() {
    let cases = [
        // The completed file is missing, the upload is gone too, and then the completed file exists.
        [NONE, NONE, OBJECT, OBJECT],
        // The completed file is missing, the upload exists but cannot be copied, and then the completed file exists.
        [NONE, OBJECT, CHANGED, OBJECT],
        [NONE, OBJECT, NONE, OBJECT],
    ];
    for answers in cases {
        let cluster = cluster(&instead_of_a_bucket(&answers).await, &[]).await;
        let _node = cluster.node(1).await;
        let ana = RestClient::user(&cluster, "ana").await;
        let announced = ana.announce("a.png", "image/png", 5).await.success();
        let file = ana.complete(&announced, "a.png").await.success();
        assert_eq!((&file["content_type"], &file["size_bytes"]), (&json!("image/png"), &json!(5)));
        cluster.stop().await;
    }
}

#[tokio::test]
async fn completion_succeeds_on_a_store_without_conditional_copy() {
    let cluster = cluster(&instead_of_a_bucket(&[NONE, OBJECT, NO_CONDITIONS, COPIED]).await, &[]).await;
    let _node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    let announced = ana.announce("a.png", "image/png", 5).await.success();
    ana.complete(&announced, "a.png").await.success();
    cluster.stop().await;
}

#[tokio::test]
async fn a_faulty_object_store_causes_a_retryable_503_and_blocks_no_messages() {
    let nobody = {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        format!("http://{}", listener.local_addr().unwrap())
    };
    let no_head = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
    let failure = "HTTP/1.1 500 Internal Server Error\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
    let elsewhere = "HTTP/1.1 307 Temporary Redirect\r\nlocation: http://127.0.0.1:1/\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
    let cases = [
        ("down", nobody),
        ("hanging", instead_of_a_bucket(&[]).await),
        ("garbage", instead_of_a_bucket(&["garbage\r\n\r\n"]).await),
        ("no object", instead_of_a_bucket(&[no_head]).await),
        ("failing", instead_of_a_bucket(&[failure]).await),
        ("elsewhere", instead_of_a_bucket(&[elsewhere]).await),
        ("no copy", instead_of_a_bucket(&[NONE, OBJECT, FAILED_COPY]).await),
    ];
    for (what, endpoint) in cases {
        let cluster = cluster(&endpoint, &[]).await;
        let _node = cluster.node(1).await;
        let ana = RestClient::user(&cluster, "ana").await;
        let announced = ana.announce("a.png", "image/png", 5).await.success();
        let start = Instant::now();
        let (completed, ()) = tokio::join!(ana.complete(&announced, "a.png"), async {
            let (mut session, _) = TestClient::sign_in(cluster.router.address, "ana", Format::Json).await;
            let id = session.send(&message(user("bea"), "t", "hello")).await;
            assert_matches!(session.reply(id).await, Reply::Ack(_));
            assert!(start.elapsed() < Duration::from_secs(2), "{what}: a message waits for the store");
        });
        assert_eq!(completed.problem(503), "unavailable", "{what}");
        assert_eq!(completed.json()["retryable"], true);
        assert!(start.elapsed() < BOUNDED, "{what}: {:?}", start.elapsed());
        cluster.stop().await;
    }
}
