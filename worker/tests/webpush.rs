//! The client of Web Push against a push service of one route: what it sends, and what it makes of the answers.

use std::{assert_matches, net::SocketAddr, time::Duration};

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::{HeaderMap, StatusCode, header},
    routing::post,
};
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use serde_json::{Value, json};
use tertulia_runtime::config::Domain;
use tertulia_shard_map::{ConversationId, EventId, Seq};
use tertulia_test_support::DEADLINE;
use tertulia_worker::push::{
    Notification, Platform, PushOutcome, Target,
    webpush::{PrivateHosts, WebPush, WebPushError, WebPushSettings},
};
use tokio::{net::TcpListener, sync::mpsc};

/// A browser's keys, those of RFC 8291's example.
const BROWSER_KEY: &str = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
const AUTH: &str = "BTBZMqHH6r4Tts7J_aSIgg";

type Requests = mpsc::UnboundedReceiver<(HeaderMap, Bytes)>;

fn settings(private_hosts: PrivateHosts) -> WebPushSettings {
    WebPushSettings {
        vapid_private_key_pem: rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
            .expect("a key")
            .serialize_pem(),
        contact: "mailto:ops@tertulia.test".to_owned(),
        app_scheme: "tertulia".to_owned(),
        timeout: DEADLINE,
        private_hosts,
        services: ["127.0.0.1", "localhost", "push.test"].map(domain).to_vec(),
        at_once: 4,
    }
}

fn domain(host: &str) -> Domain {
    Domain::try_from(host.to_owned()).expect("a host")
}

fn client(private_hosts: PrivateHosts) -> WebPush {
    WebPush::new(settings(private_hosts)).expect("the settings are good")
}

/// Answers every request with this.
async fn service(status: StatusCode, retry_after: Option<&'static str>) -> (SocketAddr, Requests) {
    let (requests, received) = mpsc::unbounded_channel();
    let answer = move |State(requests): State<mpsc::UnboundedSender<_>>, headers: HeaderMap, body: Bytes| async move {
        requests.send((headers, body)).expect("the test waits for it");
        let mut headers = HeaderMap::new();
        headers.extend(retry_after.map(|value| (header::RETRY_AFTER, value.parse().expect("a value of a header"))));
        (status, headers)
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let address = listener.local_addr().expect("a bound socket has an address");
    let routes = Router::new().route("/send/1", post(answer)).with_state(requests);
    tokio::spawn(async { axum::serve(listener, routes).await });
    (address, received)
}

fn browser(endpoint: &str) -> Target {
    let token = json!({"endpoint": endpoint, "expirationTime": null, "keys": {"p256dh": BROWSER_KEY, "auth": AUTH}});
    Target {
        device: "browser-1".to_owned(),
        platform: Platform::Web,
        token: token.to_string(),
        route: Default::default(),
    }
}

fn notification() -> Notification {
    Notification {
        conversation: ConversationId::from_u128(1 << 100),
        event: EventId::from_u128(2 << 100),
        seq: Seq::new(41),
        title: "Ana".to_owned(),
        body: "hola".to_owned(),
        image: None,
        badge: 3,
        unread_here: 2,
        is_direct: true,
        user: "bea".to_owned(),
        carried: None,
        is_test: false,
        expires_in: None,
    }
}

async fn outcome(status: u16, retry_after: Option<&'static str>) -> PushOutcome {
    let status = StatusCode::from_u16(status).expect("a status");
    let (address, _requests) = service(status, retry_after).await;
    client(PrivateHosts::Allow).send(&browser(&format!("http://{address}/send/1")), &notification()).await
}

#[tokio::test]
async fn sends_return_busy_while_a_hanging_service_fills_the_concurrency_limit() {
    let silent = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let endpoint = format!("http://{}/send/1", silent.local_addr().expect("a bound socket has an address"));
    let client = WebPush::new(WebPushSettings { at_once: 1, ..settings(PrivateHosts::Allow) }).expect("they are good");
    let hanging = tokio::spawn({
        let client = client.clone();
        async move { client.send(&browser(&endpoint), &notification()).await }
    });
    let _asked = silent.accept().await.expect("it is asked");
    let (address, mut requests) = service(StatusCode::CREATED, None).await;
    let well = browser(&format!("http://{address}/send/1"));
    assert_eq!(client.send(&well, &notification()).await, PushOutcome::Busy);
    hanging.abort();
    let _aborted = hanging.await;
    assert_eq!(client.send(&well, &notification()).await, PushOutcome::Sent);
    assert!(requests.recv().await.is_some() && requests.try_recv().is_err(), "it was asked once");
}

#[tokio::test]
async fn a_push_request_has_a_vapid_signature_and_an_encrypted_body() {
    let (address, mut requests) = service(StatusCode::CREATED, None).await;
    let client = client(PrivateHosts::Allow);
    let endpoint = format!("http://{address}/send/1");
    assert_eq!(client.send(&browser(&endpoint), &notification()).await, PushOutcome::Sent);

    let (headers, body) = requests.recv().await.unwrap();
    let value = |name: &str| headers[name].to_str().unwrap();
    assert_eq!((value("ttl"), value("urgency"), value("content-encoding")), ("86400", "high", "aes128gcm"));
    assert_eq!(value("topic"), notification().conversation.to_string());
    assert!(body.len() > 86 && !body.windows(4).any(|bytes| bytes == b"hola"));

    let authorization = value("authorization").strip_prefix("vapid t=").unwrap();
    let (token, key) = authorization.split_once(", k=").unwrap();
    assert_eq!(key, client.public_key());
    let mut validation = Validation::new(Algorithm::ES256);
    validation.set_audience(&[format!("http://{address}")]);
    let claims = jsonwebtoken::decode::<Value>(token, &key_of(key), &validation).unwrap().claims;
    assert_eq!(claims["sub"], "mailto:ops@tertulia.test");
}

/// Parses an uncompressed point: 0x04, x, y.
fn key_of(base64: &str) -> DecodingKey {
    use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD as BASE64};
    let point = BASE64.decode(base64).expect("base64url");
    let (x, y) = point[1..].split_at(32);
    DecodingKey::from_ec_components(&BASE64.encode(x), &BASE64.encode(y)).expect("a point")
}

#[tokio::test]
async fn the_http_status_determines_the_push_outcome() {
    let later = |after_s: Option<u64>, why: &str| PushOutcome::Retry {
        after: after_s.map(Duration::from_secs),
        why: why.to_owned(),
    };
    let refused = |why: &str| PushOutcome::Refused { why: why.to_owned() };
    for (status, retry_after, expected) in [
        (201, None, PushOutcome::Sent),
        (404, None, PushOutcome::InvalidToken),
        (410, None, PushOutcome::InvalidToken),
        (403, None, refused("403")),
        (406, Some("5"), later(Some(5), "406")),
        (413, None, refused("413")),
        (429, Some("5"), later(Some(5), "429")),
        (429, None, later(Some(60), "429")),
        (503, None, later(None, "503")),
        (307, None, later(None, "307")),
    ] {
        assert_eq!(outcome(status, retry_after).await, expected, "{status}");
    }
}

#[tokio::test]
async fn a_picture_whose_address_leaves_no_room_is_left_out() {
    let (address, mut requests) = service(StatusCode::CREATED, None).await;
    let browser = browser(&format!("http://{address}/send/1"));
    // Each quote takes two bytes in JSON.
    let image = Some(format!("https://{}", "\"".repeat(1_992)));
    let outcome = client(PrivateHosts::Allow).send(&browser, &Notification { image, ..notification() }).await;
    assert_eq!(outcome, PushOutcome::Sent);
    let (_, body) = requests.recv().await.unwrap();
    assert!(body.len() < 1024, "{} bytes", body.len());
}

#[tokio::test]
async fn private_hosts_get_no_request() {
    let (address, mut requests) = service(StatusCode::CREATED, None).await;
    let client = client(PrivateHosts::Refuse);
    let port = address.port();
    let by_port = format!("http://127.0.0.1:{port}");
    for origin in [by_port.as_str(), "https://127.0.0.1", "https://localhost"] {
        let outcome = client.send(&browser(&format!("{origin}/send/1")), &notification()).await;
        assert_eq!(outcome, PushOutcome::InvalidToken, "{origin}");
    }
    assert!(requests.try_recv().is_err());
}

#[tokio::test]
async fn a_host_outside_the_push_service_allowlist_gets_no_request() {
    let (address, mut requests) = service(StatusCode::CREATED, None).await;
    let services = vec![domain("push.test")];
    let client = WebPush::new(WebPushSettings { services, ..settings(PrivateHosts::Allow) }).expect("they are good");
    let outcome = client.send(&browser(&format!("http://{address}/send/1")), &notification()).await;
    assert_eq!(outcome, PushOutcome::InvalidToken);
    assert!(requests.try_recv().is_err());
}

#[tokio::test]
async fn a_malformed_subscription_is_an_invalid_token() {
    let client = client(PrivateHosts::Refuse);
    let off_curve = browser("https://push.test/1").token.replace(&BROWSER_KEY[1..40], &"A".repeat(39));
    for token in ["token-1", "{}", &off_curve] {
        let target = Target {
            device: "d".to_owned(),
            platform: Platform::Web,
            token: token.to_owned(),
            route: Default::default(),
        };
        assert_eq!(client.send(&target, &notification()).await, PushOutcome::InvalidToken, "{token}");
    }
}

#[tokio::test]
async fn settings_with_which_nothing_can_be_sent_are_refused() {
    let refused = |change: fn(&mut WebPushSettings)| {
        let mut settings = settings(PrivateHosts::Refuse);
        change(&mut settings);
        WebPush::new(settings).unwrap_err()
    };
    assert_matches!(refused(|settings| settings.contact.clear()), WebPushError::Contact);
    assert_matches!(refused(|settings| settings.app_scheme.clear()), WebPushError::Scheme);
    assert_matches!(refused(|settings| settings.vapid_private_key_pem.clear()), WebPushError::Key);
    let shown = format!("{:?}", settings(PrivateHosts::Refuse));
    assert!(!shown.contains("PRIVATE KEY"), "{shown}");
}
