//! A stand-in for APNs: production and sandbox on two loopback ports, HTTP/2 only, with Apple's checks and reasons.
//!
//! Not here: TLS, certificate authentication, and push types other than `alert` and `background`.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::{SystemTime, UNIX_EPOCH},
};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use axum::{
    Json, Router,
    body::Bytes,
    extract::{Path, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse, Response},
    routing::post,
};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use hyper::server::conn::http2;
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    service::TowerToHyperService,
};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tempfile::NamedTempFile;
use tokio::{net::TcpListener, task::JoinSet};

use crate::eventually;

pub const TOPIC: &str = "org.example.chat";
pub const KEY_ID: &str = "KEY1234567";
const TEAM_ID: &str = "TEAM123456";
const APS_KEYS: [&str; 6] = ["alert", "badge", "sound", "thread-id", "mutable-content", "content-available"];

/// A status and its reason.
type Refusal = (u16, &'static str);

#[derive(Debug, Clone)]
pub struct ApnsPush {
    pub token: String,
    pub sandbox: bool,
    pub headers: BTreeMap<String, String>,
    pub payload: Value,
}

#[derive(Default)]
struct Book {
    public_key: Vec<u8>,
    accepted: Vec<ApnsPush>,
    /// Those that only set the icon's number.
    badges: Vec<ApnsPush>,
    /// The last number that each device was sent for its icon, with a notification or alone.
    icons: HashMap<String, u64>,
    /// Since when a token is unregistered, in Unix milliseconds.
    unregistered_at_ms: HashMap<String, u128>,
    faults: HashMap<String, Refusal>,
    /// For each connection, its provider token and when that was issued.
    connections: Vec<Option<(String, u64)>>,
}

#[derive(Clone)]
struct Connection {
    book: Arc<Mutex<Book>>,
    number: usize,
    sandbox: bool,
}

/// Ends when it is dropped.
pub struct FakeApns {
    endpoints: Vec<String>,
    key: NamedTempFile,
    book: Arc<Mutex<Book>>,
    _serving: JoinSet<()>,
}

impl FakeApns {
    pub async fn start() -> Self {
        let (book, mut serving, mut endpoints) = (Arc::<Mutex<Book>>::default(), JoinSet::new(), Vec::new());
        for sandbox in [false, true] {
            let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
            endpoints.push(format!("http://{}", listener.local_addr().expect("a bound socket has an address")));
            serving.spawn(serve(listener, book.clone(), sandbox));
        }
        let apns = Self { endpoints, key: NamedTempFile::new().expect("a file"), book, _serving: serving };
        apns.replace_key();
        apns
    }

    pub fn token(number: u8) -> String {
        format!("aa{number:062x}")
    }

    pub fn sandbox_token(number: u8) -> String {
        format!("bb{number:062x}")
    }

    /// The configuration that makes the default app send here.
    pub fn settings(&self) -> Vec<(String, String)> {
        let file = self.key.path().display().to_string();
        let settings = [
            ("push.apns_endpoint", self.endpoints[0].as_str()),
            ("push.apns_sandbox_endpoint", self.endpoints[1].as_str()),
            ("push.apns.key_file", file.as_str()),
            ("push.apns.key_id", KEY_ID),
            ("push.apns.team_id", TEAM_ID),
            ("push.apns.topic", TOPIC),
        ];
        settings.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec()
    }

    pub fn key_file(&self) -> &std::path::Path {
        self.key.path()
    }

    /// Revokes the key, and writes a new one to its file.
    pub fn replace_key(&self) {
        let key = rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        self.book.lock().public_key = key.public_key_raw().to_vec();
        std::fs::write(self.key.path(), key.serialize_pem()).expect("the file can be written");
    }

    pub fn accepted(&self) -> Vec<ApnsPush> {
        self.book.lock().accepted.clone()
    }

    pub fn connections(&self) -> usize {
        self.book.lock().connections.len()
    }

    /// The pushes to this device, once there are `count`.
    pub async fn wait_for(&self, token: &str, count: usize) -> Vec<ApnsPush> {
        eventually(&format!("{count} pushes to {token} at APNs"), async || {
            let pushes: Vec<_> = self.accepted().into_iter().filter(|it| it.token == token).collect();
            (pushes.len() >= count).then_some(pushes)
        })
        .await
    }

    pub fn unregister(&self, token: &str) {
        let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
        self.book.lock().unregistered_at_ms.insert(token.to_owned(), now_ms);
        self.refuse(token, 410, "Unregistered");
    }

    /// The number that the last push without an alert has put on the icon.
    pub fn badge(&self, token: &str) -> Option<u64> {
        self.book.lock().badges.iter().rfind(|it| it.token == token)?.payload["aps"]["badge"].as_u64()
    }

    /// The number on the icon of an app that is closed.
    pub fn icon(&self, token: &str) -> u64 {
        self.book.lock().icons.get(token).copied().unwrap_or(0)
    }

    pub fn refuse(&self, token: &str, status: u16, reason: &'static str) {
        self.book.lock().faults.insert(token.to_owned(), (status, reason));
    }
}

async fn serve(listener: TcpListener, book: Arc<Mutex<Book>>, sandbox: bool) {
    let mut connections = JoinSet::new();
    while let Ok((stream, _)) = listener.accept().await {
        let number = {
            let mut book = book.lock();
            book.connections.push(None);
            book.connections.len() - 1
        };
        let state = Connection { book: book.clone(), number, sandbox };
        let routes: Router = Router::new().route("/3/device/{token}", post(receive)).with_state(state);
        let http = http2::Builder::new(TokioExecutor::new());
        connections.spawn(http.serve_connection(TokioIo::new(stream), TowerToHyperService::new(routes)));
    }
}

async fn receive(State(on): State<Connection>, Path(token): Path<String>, sent: HeaderMap, body: Bytes) -> Response {
    let headers = sent.iter().map(|(name, value)| (name.to_string(), value.to_str().unwrap_or_default().to_owned()));
    let payload = serde_json::from_slice(&body).unwrap_or_default();
    let push = ApnsPush { token, sandbox: on.sandbox, headers: headers.collect(), payload };
    let mut book = on.book.lock();
    let checked = require(sent.len() == sent.keys_len(), (400, "DuplicateHeaders"))
        .and_then(|()| authenticate(&mut book, on.number, &push))
        .and_then(|()| require(body.len() <= 4096, (413, "PayloadTooLarge")))
        .and_then(|()| check(&push));
    let Some((status, reason)) = checked.err().or(book.faults.get(&push.token).copied()) else {
        book.icons.extend(push.payload["aps"]["badge"].as_u64().map(|number| (push.token.clone(), number)));
        let is_badge = push.payload["aps"].as_object().is_some_and(|aps| aps.keys().eq(["badge"]));
        if is_badge {
            book.badges.push(push)
        } else {
            book.accepted.push(push)
        }
        return StatusCode::OK.into_response();
    };
    let mut body = json!({ "reason": reason });
    book.unregistered_at_ms.get(&push.token).into_iter().for_each(|at_ms| body["timestamp"] = json!(at_ms));
    (StatusCode::from_u16(status).expect("a status"), Json(body)).into_response()
}

fn authenticate(book: &mut Book, connection: usize, push: &ApnsPush) -> Result<(), Refusal> {
    let header = push.headers.get("authorization").and_then(|it| it.split_once(' '));
    let (_, token) = header.filter(|it| it.0.eq_ignore_ascii_case("bearer")).ok_or((403, "MissingProviderToken"))?;
    let issued_s = verify(token, &book.public_key).ok_or((403, "InvalidProviderToken"))?;
    let now_s = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
    require(now_s.abs_diff(issued_s) <= 3600, (403, "ExpiredProviderToken"))?;
    let last = book.connections[connection].replace((token.to_owned(), issued_s));
    let is_allowed = last.is_none_or(|(last, last_s)| last == token || issued_s >= last_s + 1200);
    require(is_allowed, (429, "TooManyProviderTokenUpdates"))
}

/// When a valid token was issued.
fn verify(token: &str, public_key: &[u8]) -> Option<u64> {
    let (signed, signature) = token.rsplit_once('.')?;
    let signature = BASE64_URL_SAFE_NO_PAD.decode(signature).ok()?;
    UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, public_key).verify(signed.as_bytes(), &signature).ok()?;
    let json = |part: &str| serde_json::from_slice::<Value>(&BASE64_URL_SAFE_NO_PAD.decode(part).ok()?).ok();
    let (header, claims) = signed.split_once('.')?;
    let (header, claims) = (json(header)?, json(claims)?);
    claims["iat"].as_u64().filter(|_| header["alg"] == "ES256" && header["kid"] == KEY_ID && claims["iss"] == TEAM_ID)
}

/// Also refuses what Apple documents as wrong and may drop silently.
fn check(push: &ApnsPush) -> Result<(), Refusal> {
    let header = |name: &str| push.headers.get(name).map(String::as_str);
    let prefix = if push.sandbox { "bb" } else { "aa" };
    require(push.token.len() == 64 && push.token.starts_with(prefix), (400, "BadDeviceToken"))?;
    require(header("apns-topic").is_some(), (400, "MissingTopic"))?;
    require(header("apns-topic") == Some(TOPIC), (400, "DeviceTokenNotForTopic"))?;
    require(header("apns-collapse-id").is_none_or(|it| it.len() <= 64), (400, "BadCollapseId"))?;
    require(header("apns-expiration").is_none_or(|it| it.parse::<u32>().is_ok()), (400, "BadExpirationDate"))?;
    let aps = &push.payload["aps"];
    let is_known = aps.as_object().is_some_and(|aps| aps.keys().all(|key| APS_KEYS.contains(&key.as_str())));
    require(is_known && aps.get("badge").is_none_or(Value::is_u64), (400, "PayloadEmpty"))?;
    let priority = header("apns-priority").unwrap_or("10");
    let is_allowed = match header("apns-push-type") {
        Some("alert") if aps["alert"].is_object() || aps["badge"].is_u64() => matches!(priority, "1" | "5" | "10"),
        Some("background") if *aps == json!({"content-available": 1}) => priority == "5",
        _ => return Err((400, "InvalidPushType")),
    };
    require(is_allowed, (400, "BadPriority"))
}

fn require(holds: bool, refusal: Refusal) -> Result<(), Refusal> {
    if holds { Ok(()) } else { Err(refusal) }
}
