//! A stand-in for Expo's push service, for a project with enhanced push security. As at Expo, a removed app and an
//! oversized message show only in the receipt. `GET /accepted` lists the messages, for tests in other languages.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use axum::{
    Json, Router,
    extract::State,
    http::{HeaderMap, StatusCode},
    routing::{get, post},
};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use tokio::{net::TcpListener, task::JoinSet};

use crate::eventually;

const ACCESS_TOKEN: &str = "expo-access-token-for-tests";
/// Apple's and Google's limit, less an allowance for what Expo adds.
const MESSAGE_BYTES_MAX: usize = 4096 - 512;

type Shared = Arc<Mutex<Book>>;
type Failure = (StatusCode, Json<Value>);

#[derive(Default)]
struct Book {
    accepted: Vec<Value>,
    receipts: HashMap<String, Value>,
    ticket_errors: HashMap<String, &'static str>,
    receipt_errors: HashMap<String, &'static str>,
    outage: Option<(u16, &'static str)>,
    holds_receipts: bool,
    receipts_asked: HashSet<String>,
}

/// Ends when it is dropped.
pub struct FakeExpo {
    url: String,
    book: Shared,
    _serving: JoinSet<()>,
}

impl FakeExpo {
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}", listener.local_addr().expect("a bound socket has an address"));
        let (book, mut serving) = (Shared::default(), JoinSet::new());
        let routes = Router::new()
            .route("/--/api/v2/push/send", post(send))
            .route("/--/api/v2/push/getReceipts", post(receipts))
            .route("/accepted", get(accepted))
            .with_state(book.clone());
        serving.spawn(async move { axum::serve(listener, routes).await.expect("it serves until it is aborted") });
        Self { url, book, _serving: serving }
    }

    pub fn token(number: u8) -> String {
        format!("ExponentPushToken[{number:022}]")
    }

    pub fn url(&self) -> String {
        self.url.clone()
    }

    /// The configuration that makes the default app send here, and ask for receipts soon.
    pub fn settings(&self) -> Vec<(String, String)> {
        let settings = [
            ("push.expo_endpoint", self.url.as_str()),
            ("push.expo_receipts_after_ms", "500"),
            ("push.expo.enabled", "true"),
            ("push.expo.access_token", ACCESS_TOKEN),
        ];
        settings.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec()
    }

    /// The messages that got a ticket.
    pub fn accepted(&self) -> Vec<Value> {
        self.book.lock().accepted.clone()
    }

    /// The messages to this device, once there are `count`.
    pub async fn wait_for(&self, token: &str, count: usize) -> Vec<Value> {
        eventually(&format!("{count} messages to {token} at Expo"), async || {
            let messages: Vec<_> = self.accepted().into_iter().filter(|it| it["to"] == token).collect();
            (messages.len() >= count).then_some(messages)
        })
        .await
    }

    pub fn unregister(&self, token: &str) {
        self.fail_receipts(token, "DeviceNotRegistered");
    }

    pub fn fail_receipts(&self, token: &str, error: &'static str) {
        self.book.lock().receipt_errors.insert(token.to_owned(), error);
    }

    pub fn fail_tickets(&self, token: &str, error: &'static str) {
        self.book.lock().ticket_errors.insert(token.to_owned(), error);
    }

    pub fn fail_requests(&self, status: u16, code: &'static str) {
        self.book.lock().outage = Some((status, code));
    }

    /// No receipt is ready until [`Self::recover`].
    pub fn hold_receipts(&self) {
        self.book.lock().holds_receipts = true;
    }

    pub fn recover(&self) {
        let mut book = self.book.lock();
        book.outage = None;
        book.holds_receipts = false;
    }

    /// How many different receipts were asked for.
    pub fn receipts_asked(&self) -> usize {
        self.book.lock().receipts_asked.len()
    }
}

async fn accepted(State(book): State<Shared>) -> Json<Vec<Value>> {
    Json(book.lock().accepted.clone())
}

async fn send(
    State(book): State<Shared>,
    headers: HeaderMap,
    Json(messages): Json<Vec<Value>>,
) -> Result<Json<Value>, Failure> {
    let mut book = book.lock();
    admit(&book, &headers)?;
    require(messages.len() <= 100, 400, "PUSH_TOO_MANY_NOTIFICATIONS")?;
    require(messages.iter().all(is_valid), 400, "VALIDATION_ERROR")?;
    let tickets: Vec<Value> = messages.into_iter().map(|message| ticket(&mut book, message)).collect();
    Ok(Json(json!({ "data": tickets })))
}

async fn receipts(
    State(book): State<Shared>,
    headers: HeaderMap,
    Json(mut body): Json<HashMap<String, Vec<String>>>,
) -> Result<Json<Value>, Failure> {
    let mut book = book.lock();
    admit(&book, &headers)?;
    let ids = body.remove("ids").unwrap_or_default();
    require(!ids.is_empty() && body.is_empty(), 400, "VALIDATION_ERROR")?;
    require(ids.len() <= 1000, 400, "PUSH_TOO_MANY_RECEIPTS")?;
    book.receipts_asked.extend(ids.iter().cloned());
    let ready = ids.iter().filter(|_| !book.holds_receipts);
    let found: Map<String, Value> = ready.filter_map(|id| Some((id.clone(), book.receipts.get(id)?.clone()))).collect();
    Ok(Json(json!({ "data": found })))
}

fn admit(book: &Book, headers: &HeaderMap) -> Result<(), Failure> {
    let token = headers.get("authorization").and_then(|it| it.to_str().ok()?.strip_prefix("Bearer "));
    require(token == Some(ACCESS_TOKEN), 401, "UNAUTHORIZED")?;
    book.outage.map_or(Ok(()), |(status, code)| require(false, status, code))
}

fn is_valid(message: &Value) -> bool {
    let fits = |(name, value): (&String, &Value)| match name.as_str() {
        "to" | "title" | "body" | "sound" | "channelId" | "collapseId" | "threadId" | "tag" => value.is_string(),
        "ttl" | "badge" => value.is_u64(),
        "mutableContent" | "contentAvailable" => value.is_boolean(),
        "priority" => matches!(value.as_str(), Some("default" | "normal" | "high")),
        "richContent" => value["image"].is_string(),
        "data" => value.is_object(),
        _ => false,
    };
    message.as_object().is_some_and(|fields| fields.contains_key("to") && fields.iter().all(fits))
}

fn ticket(book: &mut Book, message: Value) -> Value {
    let token = message["to"].as_str().unwrap_or_default().to_owned();
    let error =
        |code: &str| json!({"status": "error", "message": format!("{token} failed"), "details": {"error": code}});
    if !(token.starts_with("ExponentPushToken[") || token.starts_with("ExpoPushToken[")) || !token.ends_with(']') {
        return error("DeviceNotRegistered");
    }
    if let Some(&code) = book.ticket_errors.get(&token) {
        return error(code);
    }
    let too_big = (message.to_string().len() > MESSAGE_BYTES_MAX).then_some("MessageTooBig");
    let receipt = too_big.or(book.receipt_errors.get(&token).copied()).map_or(json!({"status": "ok"}), error);
    let id = format!("00000000-0000-4000-8000-{:012}", book.accepted.len());
    book.receipts.insert(id.clone(), receipt);
    book.accepted.push(message);
    json!({"status": "ok", "id": id})
}

fn require(holds: bool, status: u16, code: &str) -> Result<(), Failure> {
    let body = json!({"errors": [{"code": code, "message": "the request failed"}]});
    if holds { Ok(()) } else { Err((StatusCode::from_u16(status).expect("a status"), Json(body))) }
}
