//! Tokens of other issuers on every transport: key sets at a URL, rotation, and secrets in files.

mod issuer;

use std::{assert_matches, fs, time::Duration};

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use futures_util::future::join_all;
use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{HttpResponse, eventually};
use tertulia_wire::client::{ErrorCode, Format, Reply};

use self::issuer::FakeIssuer;
use crate::fake::{
    Cluster,
    client::{TestClient, hello},
    node::FakeNode,
    rest::RestClient,
    socketio::{Packet, SocketIoClient},
};

const FIREBASE_USER: &str = "kZ3vQ8mYt1XbN5cR7sLd2WfHj9A4";

/// Keys and tokens of PyJWT and Flask-JWT-Extended. `record.py`, beside the file, makes them.
fn recorded() -> Value {
    serde_json::from_str(include_str!("tokens/recorded.json")).unwrap()
}

/// With the claims of a Firebase ID token.
fn token(kid: &str) -> String {
    recorded()[kid]["token"].as_str().unwrap().to_owned()
}

async fn start(settings: &[&str]) -> (Cluster, FakeNode) {
    let cluster = Cluster::start(settings).await;
    let node = cluster.node(1).await;
    (cluster, node)
}

async fn trusting(issuer: &FakeIssuer) -> (Cluster, FakeNode) {
    start(&[
        "auth.issuers.firebase.issuer=https://securetoken.google.com/my-project",
        "auth.issuers.firebase.audience=my-project",
        &format!("auth.issuers.firebase.jwks_url=http://{}/keys", issuer.address),
    ])
    .await
}

async fn ask(cluster: &Cluster, token: String) -> HttpResponse {
    RestClient { token, ..RestClient::app(cluster) }.get("/v1/blocks").await
}

#[tokio::test]
async fn tokens_sign_in_with_published_keys_which_are_fetched_once() {
    let kids = ["rsa", "p256", "ed25519"];
    let issuer = FakeIssuer::start(&kids).await;
    let (cluster, _node) = trusting(&issuer).await;
    ask(&cluster, token("rsa")).await.good(200);
    for kid in kids {
        let mut client = TestClient::connect(cluster.router.address, Format::Json).await;
        let id = client.send(&hello(Some(token(kid)))).await;
        let Reply::Welcome(welcome) = client.reply(id).await else { panic!("{kid} is refused") };
        assert_eq!(welcome.user.user_id, UserId::of_text(FIREBASE_USER).unwrap());
    }
    // The first token may have come during the first fetch, and triggered another.
    assert!(issuer.served().fetches.len() <= 2 && issuer.served().mistakes.is_empty());
    cluster.stop().await;
}

#[tokio::test]
async fn a_token_of_a_newly_published_key_is_accepted_and_one_of_a_withdrawn_key_is_rejected() {
    let issuer = FakeIssuer::start(&["rsa"]).await;
    let (cluster, _node) = trusting(&issuer).await;
    let address = cluster.router.address;
    ask(&cluster, token("rsa")).await.good(200);
    // The issuer is slow to publish, so that each transport meets the key while it is unknown.
    issuer.respond("503 Service Unavailable", "");
    let mut native = TestClient::connect(address, Format::Json).await;
    native.send(&hello(Some(token("rsa-next")))).await;
    let error = native.error().await;
    assert!(error.code == ErrorCode::Unavailable && error.retryable && error.retry_after_ms.is_some(), "{error:?}");
    let (mut socket_io, connected) = SocketIoClient::connect(address, json!({"token": token("rsa-next")})).await;
    assert_matches!(connected, Packet::Connected(_));

    issuer.publish(&["rsa-next"]);
    ask(&cluster, token("rsa-next")).await.good(200);
    assert_eq!(socket_io.event().await.0, "welcome");
    let id = native.send(&hello(Some(token("rsa-next")))).await;
    assert_matches!(native.reply(id).await, Reply::Welcome(_));
    assert_eq!(ask(&cluster, token("rsa")).await.problem(401), "unauthorized");
    cluster.stop().await;
}

#[tokio::test]
async fn unknown_kids_cause_few_fetches_and_only_of_the_configured_url() {
    let issuer = FakeIssuer::start(&["rsa"]).await;
    let (cluster, _node) = trusting(&issuer).await;
    let (elsewhere, good) = (format!("http://{}/elsewhere", issuer.address), token("rsa"));
    let answers = (0..40).map(|kid| {
        let header = json!({"alg": "RS256", "kid": kid.to_string(), "jku": elsewhere, "x5u": elsewhere});
        ask(&cluster, format!("{}.{}", URL_SAFE_NO_PAD.encode(header.to_string()), good.split_once('.').unwrap().1))
    });
    for answer in join_all(answers).await {
        assert!(matches!(answer.status, 401 | 503), "{answer:?}");
    }
    let fetches = issuer.served().fetches.clone();
    assert!(fetches.len() >= 2 && fetches.windows(2).all(|two| two[1] - two[0] >= Duration::from_secs(3)));
    assert_eq!(issuer.served().mistakes, [""; 0]);
    cluster.stop().await;
}

#[tokio::test]
async fn cached_keys_stay_valid_while_jwks_fetches_fail() {
    let next = FakeIssuer::key_set(&["rsa-next"]);
    let troubles = [
        ("500 Internal Server Error", next.clone()),
        ("302 Found\r\nlocation: /elsewhere", next.clone()),
        ("200 OK", "<html>".to_owned()),
        ("200 OK", format!("{next}{}", " ".repeat(300_000))),
    ];
    let cases = troubles.map(async |(head, body)| {
        let issuer = FakeIssuer::start(&["rsa"]).await;
        let (cluster, _node) = trusting(&issuer).await;
        ask(&cluster, token("rsa")).await.good(200);
        issuer.respond(head, &body);
        let before = issuer.served().fetches.len();
        // A reload must not lose the keys either.
        cluster.edit_config("[auth]", "[auth]\nissuer = 'another'");
        assert_eq!(ask(&cluster, token("rsa-next")).await.problem(503), "unavailable", "{head}");
        assert!(issuer.served().fetches.len() > before && issuer.served().mistakes.is_empty(), "{head}");
        ask(&cluster, token("rsa")).await.good(200);
        cluster.stop().await;
    });
    join_all(cases).await;
}

#[tokio::test]
async fn a_secret_in_a_file_is_replaced_without_a_restart() {
    let flask = |name: &str| recorded()["flask"][name].as_str().unwrap().to_owned();
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, "another secret, with which nothing was signed").unwrap();
    let (cluster, _node) = start(&[&format!("auth.issuers.flask.secret_file={}", file.path().display())]).await;
    ask(&cluster, flask("access")).await.problem(401);
    fs::write(&file, format!("\u{feff}{}\r\n", flask("secret"))).unwrap();
    eventually("the new secret", async || (ask(&cluster, flask("access")).await.status == 200).then_some(())).await;
    let refused = ask(&cluster, flask("refresh")).await;
    assert!(refused.problem(401) == "unauthorized" && refused.body.contains("expected an access token"), "{refused:?}");
    cluster.stop().await;
}
