//! Requests to `/socket.io/`: Engine.IO 4's polling transport, and the choice between it and WebSocket. Refusals have the
//! reference server's codes and messages.

use std::mem::DropGuard;

use axum::{
    Json,
    body::Body,
    extract::Request,
    http::{Method, StatusCode, header},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use serde::Serialize;
use serde_json::{Map, Value, json};
use tertulia_wire::limits::CLIENT_FRAME_BYTES;
use tokio::time::timeout;

use super::{Dialect, Entry, Found, Polling, SEPARATOR, Sid, TooLarge, WAIT_MAX, messages, parameter, probe, read};
use crate::{
    handshake::{self, has_token},
    metrics::HANDSHAKES,
    pipe::{ClientFrames, Fetched, Pipe, PipeClosed},
    socketio,
};

/// Python's client refuses a response with more.
const RESPONSE_PACKETS_MAX: usize = 16;
/// More than `maxPayload`, which Python's client ignores when it sends what has queued up. No packet may exceed that.
const BODY_BYTES_MAX: usize = 4 * CLIENT_FRAME_BYTES;
const BODY_PACKETS_MAX: usize = 4096;
const NOOP: &str = "6";

/// An Engine.IO error response.
#[derive(Debug, Clone, Copy, Serialize)]
struct EngineIoError {
    code: u8,
    message: &'static str,
}

const UNKNOWN_TRANSPORT: EngineIoError = EngineIoError { code: 0, message: "Transport unknown" };
const UNKNOWN_SESSION: EngineIoError = EngineIoError { code: 1, message: "Session ID unknown" };
const BAD_HANDSHAKE_METHOD: EngineIoError = EngineIoError { code: 2, message: "Bad handshake method" };
const BAD_REQUEST: EngineIoError = EngineIoError { code: 3, message: "Bad request" };
const UNSUPPORTED_VERSION: EngineIoError = EngineIoError { code: 5, message: "Unsupported protocol version" };

impl IntoResponse for EngineIoError {
    fn into_response(self) -> Response {
        (StatusCode::BAD_REQUEST, Json(self)).into_response()
    }
}

pub(super) async fn answer(polling: &Polling, request: Request) -> Response {
    let uri = request.uri();
    let is_socket = match parameter(uri, "transport") {
        Some("websocket") => true,
        Some("polling") => false,
        _ => return refuse_handshake(UNKNOWN_TRANSPORT),
    };
    if parameter(uri, "EIO") != Some("4") {
        return refuse_handshake(UNSUPPORTED_VERSION);
    }
    // `j` asks for JSONP.
    if !is_socket && (parameter(uri, "j").is_some() || has_token(request.headers(), header::UPGRADE, "websocket")) {
        return refuse_handshake(BAD_REQUEST);
    }
    let found = parameter(uri, "sid").map(|sid| polling.find(sid, Dialect::EngineIo));
    let method = request.method().clone();
    let answered = match found {
        None if is_socket => {
            Ok(socketio::connect(&polling.transport, &polling.lifetime.tasks, &polling.lifetime.draining, request))
        }
        None if method == Method::GET => Ok(open(polling, request).await),
        None => Ok(refuse_handshake(BAD_HANDSHAKE_METHOD)),
        Some(Found::Here(entry)) if is_socket => Ok(probe::accept(entry, &polling.lifetime, request)),
        Some(Found::Here(entry)) if method == Method::GET => poll(polling, &entry).await,
        Some(Found::Here(entry)) if method == Method::POST => post(&entry, request.into_body()).await,
        Some(Found::Here(_)) => Err(BAD_REQUEST),
        // Engine.IO cannot repeat a request, so after any failure the session is lost to the client.
        Some(Found::Elsewhere(hops, router)) if is_socket => {
            hops.pass_upgrade(router, request).await.map_err(|_| UNKNOWN_SESSION)
        }
        Some(Found::Elsewhere(hops, router)) => {
            hops.pass(router, request, BODY_BYTES_MAX).await.map_err(|_| UNKNOWN_SESSION)
        }
        Some(Found::Nowhere) => Err(UNKNOWN_SESSION),
    };
    answered.into_response()
}

fn refuse_handshake(refused: EngineIoError) -> Response {
    metrics::counter!(HANDSHAKES, "outcome" => "socket_io").increment(1);
    refused.into_response()
}

async fn open(polling: &Polling, request: Request) -> Response {
    let bearer = match handshake::bearer(request.headers()) {
        Ok(bearer) => bearer,
        Err(refused) => return refused.into_response(),
    };
    let place = match polling.admit(&request) {
        Ok(place) => place,
        Err(refusal) => return *refusal,
    };
    let (sid, (pipe, end)) = (Sid::new(polling.router), Pipe::new());
    polling.table.insert(sid, Dialect::EngineIo, pipe.clone(), place);
    socketio::connect_piped(&polling.transport, end, bearer, &request);
    match pipe.fetch(1).await {
        Fetched::Messages(first) => first.first().and_then(|packet| open_packet(packet, sid)).map(text),
        Fetched::Upgrading | Fetched::Ended(_) => None,
    }
    .unwrap_or_else(|| UNKNOWN_SESSION.into_response())
}

/// The library believes that it is on a WebSocket: its first packet has neither our id nor the offer of an upgrade.
fn open_packet(packet: &[u8], sid: Sid) -> Option<String> {
    let mut fields: Map<String, Value> = serde_json::from_slice(packet.strip_prefix(b"0")?).ok()?;
    fields.insert("sid".to_owned(), json!(sid.to_string()));
    fields.insert("upgrades".to_owned(), json!(["websocket"]));
    Some(format!("0{}", Value::Object(fields)))
}

async fn poll(polling: &Polling, entry: &Entry) -> Result<Response, EngineIoError> {
    let Ok(_turn) = entry.fetching.try_lock() else { return Err(end(entry)) };
    entry.polled();
    // A cancelled poll ends the session. No client continues after that, and it is the only sign of a closed page.
    let waiting = DropGuard::new(&entry.pipe, |pipe| pipe.hang_up());
    let fetched = timeout(polling.wait(), entry.pipe.fetch(RESPONSE_PACKETS_MAX)).await;
    DropGuard::dismiss(waiting);
    Ok(match fetched {
        Ok(Fetched::Messages(packets)) => text(Bytes::from(packets.join(&SEPARATOR))),
        Ok(Fetched::Upgrading) | Err(_) => text(NOOP),
        Ok(Fetched::Ended(_)) => {
            // The next poll finds no session. After a close packet instead, Python's client would not reconnect.
            entry.pipe.hang_up();
            text(NOOP)
        }
    })
}

async fn post(entry: &Entry, body: Body) -> Result<Response, EngineIoError> {
    let Ok(_turn) = entry.sending.try_lock() else { return Err(end(entry)) };
    let inbound = match read(body, BODY_BYTES_MAX).await.and_then(|body| packets(&body)) {
        Ok(Some(inbound)) => inbound,
        Ok(None) => return Err(end(entry)),
        Err(too_large) => {
            entry.pipe.hang_up();
            return Ok(too_large.into_response());
        }
    };
    match timeout(WAIT_MAX, entry.pipe.send(inbound)).await {
        // A session that has ended may still have messages for a poll, which an error here would cancel.
        Ok(Ok(()) | Err(PipeClosed::Ended)) => Ok(text("ok")),
        Ok(Err(PipeClosed::Upgraded)) => Err(BAD_REQUEST),
        Err(_) => Err(end(entry)),
    }
}

/// Splits a POST body into packets. `None` if it has a packet that a client may not send.
fn packets(body: &[u8]) -> Result<Option<ClientFrames>, TooLarge> {
    let mut inbound = ClientFrames::default();
    for packet in messages(body, BODY_PACKETS_MAX)? {
        match packet {
            // Attachments are refused whatever they contain, so their base64 is not decoded.
            [b'b', attachment @ ..] => inbound.binary(attachment),
            // Close, ping, pong, message and noop.
            [b'1'..=b'4' | b'6', ..] if std::str::from_utf8(packet).is_ok() => inbound.text(packet),
            _ => return Ok(None),
        }
    }
    Ok(Some(inbound))
}

/// Ends a session whose packets can no longer be kept complete and in order.
fn end(entry: &Entry) -> EngineIoError {
    entry.pipe.hang_up();
    BAD_REQUEST
}

fn text(body: impl Into<Body>) -> Response {
    ([(header::CONTENT_TYPE, "text/plain; charset=UTF-8")], body.into()).into_response()
}
