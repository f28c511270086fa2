//! Files beside messages: a real router, a real S3 server, and nodes that do what the test says.

mod broken_store;
mod forwarding;
mod secrets;

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use reqwest::{Client, StatusCode};
use rusty_s3::{Credentials, S3Action, UrlStyle};
use serde_json::{Value, json};
use tertulia_shard_map::AttachmentId;
use tertulia_test_support::{HttpResponse, eventually};
use tertulia_wire::{
    EventKind, EventRecord, Since,
    client::{Command, ErrorCode, FileAttachment, Format, Reply, SendMessage},
    cluster::{Action, Append, Authority},
};

use crate::bucket::{self, Bucket};
use crate::fake::{
    Cluster,
    client::{TestClient, user},
    node::{FakeNode, event},
    rest::{GROUP, RestClient, api_key},
};

/// A router with a bucket, which may be anything that listens.
async fn cluster(endpoint: &str, more: &[&str]) -> Cluster {
    let settings = [
        api_key(),
        "attachments.enabled=true".into(),
        format!("attachments.endpoint={endpoint}"),
        format!("attachments.bucket={}", bucket::NAME),
        format!("attachments.access_key_id={}", bucket::KEY_ID),
        format!("attachments.secret_access_key={}", bucket::SECRET),
        "attachments.receipt_key=0123456789abcdef0123456789abcdef".into(),
        "attachments.max_bytes=1000".into(),
    ];
    let settings: Vec<&str> = settings.iter().map(String::as_str).chain(more.iter().copied()).collect();
    Cluster::start(&settings).await
}

/// What a client does with files.
impl RestClient {
    async fn announce(&self, filename: &str, content_type: &str, size: usize) -> HttpResponse {
        let body = json!({ "filename": filename, "content_type": content_type, "size_bytes": size });
        self.post("/v1/attachments", body).await
    }

    /// `PUT`s what was announced, with its headers, unless others replace them.
    async fn upload(&self, announced: &Value, bytes: &[u8], others: &[(&str, &str)]) -> StatusCode {
        put(announced["upload_url"].as_str().unwrap(), announced, bytes, others).await
    }

    async fn complete(&self, announced: &Value, filename: &str) -> HttpResponse {
        let path = format!("/v1/attachments/{}/complete", announced["attachment_id"].as_str().unwrap());
        self.post(&path, json!({ "filename": filename, "ticket": announced["ticket"] })).await
    }

    /// Announces, uploads and completes a file.
    async fn file(&self, filename: &str, content_type: &str, bytes: &[u8]) -> Value {
        let announced = self.announce(filename, content_type, bytes.len()).await.success();
        assert!(self.upload(&announced, bytes, &[]).await.is_success());
        self.complete(&announced, filename).await.success()
    }

    async fn send(&self, temp_id: &str, attachments: Value) -> HttpResponse {
        let body = json!({ "temp_id": temp_id, "attachments": attachments });
        self.post(&format!("/v1/conversations/{GROUP}/messages"), body).await
    }

    async fn link(&self, seq: u64, index: usize) -> HttpResponse {
        self.get(&format!("/v1/conversations/{GROUP}/messages/{seq}/attachments/{index}")).await
    }
}

async fn put(url: &str, announced: &Value, bytes: &[u8], others: &[(&str, &str)]) -> StatusCode {
    let mut request = Client::new().put(url).body(bytes.to_vec());
    for (name, value) in announced["headers"].as_object().unwrap() {
        let other = others.iter().find(|(it, _)| it == name).map(|(_, value)| *value);
        // The HTTP client sets `content-length` from the actual body.
        if name != "content-length" {
            request = request.header(name, other.unwrap_or(value.as_str().unwrap()));
        }
    }
    request.send().await.unwrap().status()
}

async fn read(link: &Value) -> (StatusCode, Vec<u8>) {
    let response = Client::new().get(link["url"].as_str().unwrap()).send().await.unwrap();
    (response.status(), response.bytes().await.unwrap().to_vec())
}

/// The message that a node has just been asked to append, as history would have it.
fn record(append: &Append, seq: u64) -> EventRecord {
    let Action::Message { body } = &append.action else { panic!("{append:?}") };
    EventRecord { sender: append.sender, ..event(seq, EventKind::Message, body.clone()) }
}

/// The file as an event has it, with a receipt that names this event.
fn as_received(file: &Value, event: &Value) -> Value {
    let (receipt, conversation) = (file["receipt"].as_str().unwrap(), event["conversation_id"].as_str().unwrap());
    let mut received = file.clone();
    received["receipt"] = format!("{receipt}.{conversation}.{}", event["seq"]).into();
    received
}

fn remember(node: &FakeNode) {
    let mut memory = node.memory();
    let record = record(memory.appends.last().unwrap(), 1);
    memory.history = vec![record];
}

fn now_ms() -> u128 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis()
}

#[tokio::test]
async fn a_file_is_uploaded_attached_and_downloaded_by_a_recipient() {
    let (bucket, name) = (Bucket::start().await, "el café 🐈.PNG");
    let cluster = cluster(&bucket.endpoint(), &["attachments.server_side_encryption=AES256"]).await;
    let node = cluster.node(1).await;
    let (ana, bea) = (RestClient::user(&cluster, "ana").await, RestClient::user(&cluster, "bea").await);

    let announced = ana.announce(name, "Application/Octet-Stream; x=y", 5).await.success();
    let (url, id) = (announced["upload_url"].as_str().unwrap(), announced["attachment_id"].as_str().unwrap());
    assert!(url.contains("X-Amz-Expires=300&"), "{url}");
    assert!(url.contains("X-Amz-SignedHeaders=content-length%3Bcontent-type%3Bhost%3Bx-amz-server-side-encryption"));
    let expires_in = announced["expires_at_ms"].as_u64().unwrap() as i128 - now_ms() as i128;
    assert!((290_000..=300_000).contains(&expires_in), "{expires_in}");
    let headers =
        json!({ "content-length": "5", "content-type": "image/png", "x-amz-server-side-encryption": "AES256" });
    assert_eq!(announced["headers"], headers);

    assert_eq!(ana.complete(&announced, name).await.problem(404), "not_found", "nothing is there yet");
    assert_eq!(ana.upload(&announced, b"bytes", &[]).await, StatusCode::OK);
    assert_eq!(bea.complete(&announced, name).await.problem(422), "bad_request", "it is ana's");
    let upload = format!("uploads/{}/{id}/el_caf___.PNG", ana.user);
    assert!(bucket.has(&upload));
    let file = ana.complete(&announced, name).await.success();
    let key = format!("attachments/{}/{id}/el_caf___.PNG", ana.user);
    let receipt = file["receipt"].clone();
    let expected =
        json!({ "key": key, "name": name, "content_type": "image/png", "size_bytes": 5, "receipt": receipt });
    assert_eq!(file, expected);
    assert!(bucket.has(&key) && !bucket.has(&upload));
    assert_eq!(ana.complete(&announced, name).await.success(), file, "once more");
    let path = format!("/v1/attachments/{id}/complete");
    assert_eq!(ana.post(&path, json!({ "filename": name })).await.success(), file, "without the ticket, from then on");

    let ack = ana.send("t", json!([file])).await.success();
    assert_eq!(ack["message"]["attachments"], json!([as_received(&file, &ack["message"])]));
    remember(&node);
    let link = bea.link(1, 0).await.success();
    assert!(link["url"].as_str().unwrap().contains("X-Amz-Expires=300&"), "{link}");
    assert!(link["expires_at_ms"].is_u64());
    let response = Client::new().get(link["url"].as_str().unwrap()).send().await.unwrap();
    assert_eq!(response.headers()["content-type"], "image/png");
    let saved_as = "inline; filename=\"el_caf___.PNG\"; filename*=UTF-8''el%20caf%C3%A9%20%F0%9F%90%88.PNG";
    assert_eq!(response.headers()["content-disposition"], saved_as);
    assert_eq!(response.bytes().await.unwrap(), "bytes");

    // An edit keeps the file by repeating the attachment from the message.
    let path = format!("/v1/conversations/{GROUP}/messages/{}", ack["message"]["id"].as_str().unwrap());
    let edit = json!({ "temp_id": "e", "content": "a cat", "attachments": ack["message"]["attachments"] });
    let edit = ana.ask("PUT", &path, Some(edit)).await.success()["message"].take();
    assert_eq!(edit["attachments"], json!([as_received(&file, &edit)]));
    cluster.stop().await;
}

#[tokio::test]
async fn an_upload_url_accepts_only_the_request_it_was_signed_for() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &["attachments.server_side_encryption=AES256"]).await;
    let _node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    let announced = ana.announce("a.png", "image/png", 5).await.success();
    let url = announced["upload_url"].as_str().unwrap();
    assert_eq!(ana.upload(&announced, b"bytes", &[("content-type", "text/html")]).await, StatusCode::FORBIDDEN);
    assert_eq!(ana.upload(&announced, b"more bytes", &[]).await, StatusCode::FORBIDDEN);
    assert_eq!(ana.upload(&announced, b"", &[]).await, StatusCode::LENGTH_REQUIRED);
    let not_encrypted = [("x-amz-server-side-encryption", "none")];
    assert_eq!(ana.upload(&announced, b"bytes", &not_encrypted).await, StatusCode::FORBIDDEN);
    for other in [
        url.replace("a.png", "b.png"),
        url.replace("uploads/", "attachments/"),
        url.replace("X-Amz-Expires=300", "X-Amz-Expires=3000"),
        url.replace("X-Amz-Signature=", "X-Amz-Signature=0"),
    ] {
        assert!(put(&other, &announced, b"bytes", &[]).await.is_client_error(), "{other}");
    }
    assert!(Client::new().get(url).send().await.unwrap().status().is_client_error(), "it is no way to read");
    assert!(Client::new().delete(url).send().await.unwrap().status().is_client_error());
    assert_eq!(ana.complete(&announced, "a.png").await.problem(404), "not_found");
    assert_eq!(ana.upload(&announced, b"bytes", &[]).await, StatusCode::OK);
    assert_eq!(ana.complete(&announced, "b.png").await.problem(422), "bad_request", "the ticket is for a.png");
    ana.complete(&announced, "a.png").await.success();

    // An upload URL like the router's, but valid for only a second.
    let endpoint = bucket.endpoint().parse().unwrap();
    let files = rusty_s3::Bucket::new(endpoint, UrlStyle::Path, bucket::NAME, "us-east-1").unwrap();
    let credentials = Credentials::new(bucket::KEY_ID, bucket::SECRET);
    let expires = files.put_object(Some(&credentials), "uploads/x").sign(Duration::from_secs(1));
    eventually("the URL to expire", async || {
        let answer = Client::new().put(expires.clone()).body("x").send().await.unwrap();
        (answer.status() == StatusCode::FORBIDDEN).then_some(())
    })
    .await;
    cluster.stop().await;
}

#[tokio::test]
async fn completion_rejects_an_object_of_the_wrong_size_or_content_type() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let _node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    let announced = ana.announce("a.png", "image/png", 5).await.success();
    let upload = format!("uploads/{}/{}/a.png", ana.user, announced["attachment_id"].as_str().unwrap());
    bucket.put(&upload, b"more bytes");
    let refused = ana.complete(&announced, "a.png").await;
    assert_eq!(refused.problem(422), "bad_request");
    assert!(refused.json()["detail"].as_str().unwrap().contains("10 bytes"), "{refused:?}");
    bucket.put(&upload, b"bytes");
    let refused = ana.complete(&announced, "a.png").await;
    assert_eq!(refused.problem(422), "bad_request");
    assert!(refused.json()["detail"].as_str().unwrap().contains("wrong content type"), "{refused:?}");
    cluster.stop().await;
}

#[tokio::test]
async fn a_completed_attachment_cannot_be_overwritten() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    let announced = ana.announce("a.txt", "text/plain", 5).await.success();
    assert_eq!(ana.upload(&announced, b"first", &[]).await, StatusCode::OK);
    let file = ana.complete(&announced, "a.txt").await.success();
    assert_eq!(ana.upload(&announced, b"later", &[]).await, StatusCode::OK, "the URL is still good");
    assert_eq!(ana.complete(&announced, "a.txt").await.success(), file);
    ana.send("t", json!([file])).await.success();
    remember(&node);
    let link = ana.link(1, 0).await.success();
    assert_eq!(read(&link).await, (StatusCode::OK, b"first".to_vec()));
    assert!(put(link["url"].as_str().unwrap(), &announced, b"later", &[]).await.is_client_error());
    cluster.stop().await;
}

#[tokio::test]
async fn a_message_can_attach_only_files_that_its_sender_uploaded() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let node = cluster.node(1).await;
    let (ana, bea) = (RestClient::user(&cluster, "ana").await, RestClient::user(&cluster, "bea").await);
    let file = ana.file("a.txt", "text/plain", b"bytes").await;
    let with = |field: &str, value: Value| {
        let mut file = file.clone();
        file[field] = value;
        file
    };
    assert_eq!(bea.send("t", json!([file])).await.problem(422), "bad_request");
    let wrong = [
        with("key", json!(format!("attachments/{}/x/b.txt", ana.user))),
        with("size_bytes", json!(6)),
        with("content_type", json!("image/png")),
        with("receipt", json!("0".repeat(64))),
        with("receipt", json!("0".repeat(300))),
        with("receipt", json!("")),
        with("receipt", Value::Null),
    ];
    for wrong in wrong {
        let refused = ana.send("t", json!([file, wrong])).await;
        assert_eq!(refused.problem(422), "bad_request");
        assert!(refused.json()["detail"].as_str().unwrap().contains("`attachments.receipt`"), "{refused:?}");
    }
    let edit = json!({ "temp_id": "e", "attachments": [with("size_bytes", json!(6))] });
    let path = format!("/v1/conversations/{GROUP}/messages/{}", AttachmentId::from_u128(1));
    assert_eq!(ana.ask("PUT", &path, Some(edit)).await.problem(422), "bad_request");
    let app = RestClient::app(&cluster);
    let path = format!("/v1/app/conversations/{GROUP}/messages");
    let body = json!({ "temp_id": "a", "attachments": [file] });
    assert_eq!(app.post(&path, body.clone()).await.problem(422), "bad_request", "the app is not ana");

    // The same checks apply over a WebSocket.
    let shown: FileAttachment = serde_json::from_value(file.clone()).unwrap();
    for format in [Format::Json, Format::MessagePack] {
        let (mut session, _) = TestClient::sign_in(cluster.router.address, "bea", format).await;
        let send = |temp_id: &str, attachments| {
            let (to, temp_id) = (Some(user("ana")), temp_id.to_owned());
            Command::Send(SendMessage { to, temp_id, attachments, ..SendMessage::default() })
        };
        let id = session.send(&send("x", vec![shown.clone()])).await;
        let Reply::Error(error) = session.reply(id).await else { panic!("sent") };
        assert_eq!((error.code, error.retryable), (ErrorCode::BadRequest, false));
        let own = bea.file("b.txt", "text/plain", b"bytes").await;
        let id = session.send(&send("y", vec![serde_json::from_value(own).unwrap()])).await;
        let Reply::Ack(ack) = session.reply(id).await else { panic!("not sent") };
        assert!(ack.message.attachments[0].receipt.is_some(), "for edits");
        node.memory().committed.clear();
    }
    assert!(node.memory().appends.iter().all(|append| append.sender == bea.user), "nothing else came through");

    ana.send("t", json!([file, file])).await.success();
    app.post(&format!("{path}?as_user={}", ana.user), body).await.success();
    assert_eq!(node.memory().appends.last().unwrap().authority, Authority::App);
    cluster.stop().await;
}

#[tokio::test]
async fn the_app_api_uploads_attaches_and_downloads_a_file() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let node = cluster.node(1).await;
    let app = RestClient::app(&cluster);
    let body = json!({ "filename": "plan.pdf", "content_type": "application/pdf", "size_bytes": 5 });
    let announced = app.post("/v1/app/attachments", body).await.success();
    assert_eq!(app.upload(&announced, b"bytes", &[]).await, StatusCode::OK);
    let path = format!("/v1/app/attachments/{}/complete", announced["attachment_id"].as_str().unwrap());
    let file = app.post(&path, json!({ "filename": "plan.pdf", "ticket": announced["ticket"] })).await.success();
    let path = format!("/v1/app/conversations/{GROUP}/messages");
    app.post(&path, json!({ "temp_id": "a", "attachments": [file] })).await.success();
    remember(&node);
    let link = app.get(&format!("{path}/1/attachments/0")).await.success();
    let response = Client::new().get(link["url"].as_str().unwrap()).send().await.unwrap();
    assert_eq!(response.headers()["content-disposition"], "attachment; filename=\"plan.pdf\"");
    assert_eq!(response.bytes().await.unwrap(), "bytes");
    cluster.stop().await;
}

#[tokio::test]
async fn file_names_are_sanitized_against_path_traversal() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let _node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    let long = format!("{}.txt", "x".repeat(250));
    let names = [
        ("../../../etc/passwd", "passwd"),
        ("..", "file"),
        ("..\\..\\boot.ini", "boot.ini"),
        ("/", "file"),
        ("%2e%2e%2fx?y#z", "_2e_2e_2fx_y_z"),
        ("日本.txt", "__.txt"),
        ("a\u{202e}txt.exe", "a_txt.exe"),
        (&long[1..], &format!("{}.txt", "x".repeat(92))),
    ];
    for (name, safe) in names {
        let announced = ana.announce(name, "text/plain", 5).await.success();
        assert_eq!(ana.upload(&announced, b"bytes", &[]).await, StatusCode::OK, "{name}");
        let file = ana.complete(&announced, name).await.success();
        let id = announced["attachment_id"].as_str().unwrap();
        assert_eq!(file["key"], format!("attachments/{}/{id}/{safe}", ana.user));
        assert!(bucket.has(file["key"].as_str().unwrap()));
        ana.send(id, json!([file])).await.success();
    }
    for name in ["", "a\0b", "a\nb.txt", "\u{7f}", &"x".repeat(256)] {
        assert_eq!(ana.announce(name, "text/plain", 5).await.problem(422), "bad_request", "{name:?}");
    }
    cluster.stop().await;
}

#[tokio::test]
async fn only_files_of_the_configured_types_and_sizes_are_taken() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &["attachments.content_types=image/*,text/plain"]).await;
    let _node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    for (content_type, size) in [
        ("text/html", 5),
        ("application/pdf", 5),
        ("image/*", 5),
        ("image", 5),
        ("text/html; charset=utf-8", 5),
        ("text/plain", 0),
        ("text/plain", 1001),
    ] {
        let refused = ana.announce("a.txt", content_type, size).await;
        assert_eq!(refused.problem(422), "bad_request", "{content_type} {size}");
    }
    ana.announce("a.txt", "text/plain", 1000).await.success();
    cluster.stop().await;
}

#[tokio::test]
async fn a_download_link_requires_read_access_to_the_message() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &[]).await;
    let node = cluster.node(1).await;
    let (ana, bea) = (RestClient::user(&cluster, "ana").await, RestClient::user(&cluster, "bea").await);
    let file = ana.file("a.txt", "text/plain", b"bytes").await;
    ana.send("t", json!([file])).await.success();
    remember(&node);
    bea.link(1, 0).await.success();
    for (seq, index) in [(1, 1), (2, 0), (0, 0)] {
        assert_eq!(bea.link(seq, index).await.problem(404), "not_found", "{seq} {index}");
    }
    assert_eq!(
        bea.get(&format!("/v1/conversations/{GROUP}/messages/x/attachments/0")).await.problem(400),
        "bad_request"
    );
    node.memory().strangers = vec![bea.user];
    assert_eq!(bea.link(1, 0).await.problem(404), "not_found", "no member");
    ana.link(1, 0).await.success();

    // Simulate another user's message that was sent while attachments were unchecked.
    node.memory().history[0].sender = bea.user;
    assert_eq!(ana.link(1, 0).await.problem(404), "not_found", "bea cannot lead to what is ana's");
    {
        let deleted = &mut node.memory().history[0];
        deleted.sender = ana.user;
        deleted.body = bytes::Bytes::new();
        deleted.since = Some(Box::new(Since { deleted_at_ms: Some(1), ..Since::default() }));
    }
    assert_eq!(ana.link(1, 0).await.problem(404), "not_found", "deleted");
    cluster.stop().await;
}

#[tokio::test]
async fn download_links_use_the_cdn_base_url_when_configured() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &["attachments.cdn_base_url=https://files.example.org/x/"]).await;
    let node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    let file = ana.file("a.txt", "text/plain", b"bytes").await;
    ana.send("t", json!([file])).await.success();
    remember(&node);
    let link = ana.link(1, 0).await.success();
    assert_eq!(link, json!({ "url": format!("https://files.example.org/x/{}", file["key"].as_str().unwrap()) }));
    cluster.stop().await;
}

#[tokio::test]
async fn the_sweep_deletes_only_incomplete_uploads_older_than_a_day() {
    let bucket = Bucket::start().await;
    let (ana, day) = (user("ana"), 24 * 60 * 60 * 1000);
    let key = |prefix: &str, age_ms: u128, number: u128| {
        let id = AttachmentId::from_u128(((now_ms() - age_ms) << 80) | number);
        format!("{prefix}/{ana}/{id}/a.txt")
    };
    let old: Vec<String> = (0..520).map(|number| key("uploads", day + 60_000, number)).collect();
    let kept = [
        key("uploads", day - 60_000, 1),
        key("uploads", 0, 2),
        key("attachments", 9 * day, 3),
        "uploads/notes.txt".to_owned(),
    ];
    old.iter().chain(&kept).for_each(|key| bucket.put(key, b"bytes"));
    let cluster = cluster(&bucket.endpoint(), &["attachments.sweep_interval_ms=1000"]).await;
    eventually("them to be swept", async || old.iter().all(|key| !bucket.has(key)).then_some(())).await;
    // Wait for one more complete sweep before checking what was kept.
    let last = key("uploads", day + 60_000, u128::from(u64::MAX));
    bucket.put(&last, b"bytes");
    eventually("it to be swept", async || (!bucket.has(&last)).then_some(())).await;
    for key in kept {
        assert!(bucket.has(&key), "{key}");
    }
    cluster.stop().await;
}

#[tokio::test]
async fn uploads_are_rate_limited_per_user() {
    let bucket = Bucket::start().await;
    let cluster = cluster(&bucket.endpoint(), &["limits.enabled=true", "limits.uploads=2"]).await;
    let _node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    for _ in 0..2 {
        ana.announce("a.png", "image/png", 5).await.success();
    }
    assert_eq!(ana.announce("a.png", "image/png", 5).await.problem(429), "rate_limited");
    RestClient::user(&cluster, "bea").await.announce("a.png", "image/png", 5).await.success();
    cluster.stop().await;
}

#[tokio::test]
async fn without_a_bucket_uploads_get_404_and_attachment_fields_are_relayed_unchanged() {
    let cluster = Cluster::start(&[]).await;
    let node = cluster.node(1).await;
    let ana = RestClient::user(&cluster, "ana").await;
    assert_eq!(ana.announce("a.png", "image/png", 5).await.problem(404), "unknown_type");
    let path = format!("/v1/attachments/{}/complete", AttachmentId::from_u128(1));
    assert_eq!(ana.post(&path, json!({ "filename": "a.png" })).await.problem(404), "unknown_type");
    let file = json!({ "key": "anywhere", "name": "a.png", "content_type": "image/png", "size_bytes": 5 });
    let ack = ana.send("t", json!([file])).await.success();
    assert_eq!(ack["message"]["attachments"], json!([file]));
    remember(&node);
    assert_eq!(ana.link(1, 0).await.problem(404), "unknown_type");
    cluster.stop().await;
}
