//! Requests to `/v1/poll`: the native protocol in JSON, for clients that cannot open a WebSocket.
//!
//! Both directions are numbered, so a request whose response was lost can be repeated without a loss or a duplicate.

use axum::{
    Json,
    body::Body,
    extract::Request,
    http::{Method, StatusCode, header},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use serde_json::json;
use tertulia_wire::{client::Format, limits::CLIENT_FRAME_BYTES};
use tokio::time::{Instant, timeout, timeout_at};

use super::{Dialect, Entry, Found, Polling, Sid, WAIT_MAX, hop::HopError, messages, parameter, read};
use crate::{
    handshake,
    pipe::{Carrier, ClientFrames, Fetched, Pipe},
    session::Client,
};

const BODY_FRAMES_MAX: usize = 64;
/// WebSocket's code for a connection that ended without a close frame.
const ABNORMAL_CLOSE: u16 = 1006;

type PollRefusal = (StatusCode, &'static str);

const UNKNOWN_SESSION: PollRefusal = (StatusCode::NOT_FOUND, "unknown session; open a new one");
const TRY_AGAIN: PollRefusal = (StatusCode::SERVICE_UNAVAILABLE, "the request timed out; retry it");
const OUT_OF_ORDER: PollRefusal =
    (StatusCode::CONFLICT, "ack or seq is out of order: expected the last number or the next");
const NO_NUMBER: PollRefusal = (StatusCode::BAD_REQUEST, "expected a numeric ack with GET, or a numeric seq with POST");
const WRONG_METHOD: PollRefusal =
    (StatusCode::METHOD_NOT_ALLOWED, "expected POST to open a session, or GET, POST or DELETE with its sid");

pub(super) async fn answer(polling: &Polling, request: Request) -> Response {
    let (method, uri) = (request.method().clone(), request.uri());
    let number = |name| parameter(uri, name).and_then(|text| text.parse::<u64>().ok()).ok_or(NO_NUMBER);
    let (ack, seq) = (number("ack"), number("seq"));
    let answered = match (parameter(uri, "sid").map(|sid| polling.find(sid, Dialect::Native)), method) {
        (None, Method::POST) => Ok(open(polling, &request)),
        (Some(Found::Here(entry)), Method::GET) => async { poll(polling, &entry, ack?).await }.await,
        (Some(Found::Here(entry)), Method::POST) => async { post(&entry, seq?, request.into_body()).await }.await,
        (Some(Found::Here(entry)), Method::DELETE) => {
            entry.pipe.hang_up();
            Ok(StatusCode::NO_CONTENT.into_response())
        }
        (Some(Found::Elsewhere(hops, router)), _) => {
            hops.pass(router, request, CLIENT_FRAME_BYTES).await.map_err(|error| match error {
                HopError::Gone => UNKNOWN_SESSION,
                HopError::Interrupted => TRY_AGAIN,
            })
        }
        (Some(Found::Nowhere), _) => Err(UNKNOWN_SESSION),
        (None | Some(Found::Here(_)), _) => Err(WRONG_METHOD),
    };
    answered.into_response()
}

fn open(polling: &Polling, request: &Request) -> Response {
    let client = match handshake::bearer(request.headers()) {
        Ok(bearer) => Client {
            format: Format::Json,
            bearer,
            trace: handshake::trace(request.headers()),
            origin: handshake::origin(request),
        },
        Err(refused) => return refused.into_response(),
    };
    let place = match polling.admit(request) {
        Ok(place) => place,
        Err(refusal) => return *refusal,
    };
    let (sid, (pipe, end)) = (Sid::new(polling.router), Pipe::new());
    polling.table.insert(sid, Dialect::Native, pipe, place);
    let sessions = polling.sessions.clone();
    polling.lifetime.tasks.spawn(async move {
        let socket = handshake::websocket(Carrier::Right(end), Bytes::new(), CLIENT_FRAME_BYTES).await;
        sessions.run(socket, client).await;
    });
    Json(json!({ "sid": sid.to_string() })).into_response()
}

async fn poll(polling: &Polling, entry: &Entry, ack: u64) -> Result<Response, PollRefusal> {
    let deadline = Instant::now() + polling.wait();
    entry.polled();
    entry.pipe.pong();
    // An abandoned poll may still hold the lock. Any messages that it takes are repeated in this response.
    let Ok(mut sent) = timeout_at(deadline, entry.fetching.lock()).await else { return Ok(nothing(ack)) };
    match &sent.body {
        Some(body) if ack == sent.number - 1 => return Ok(json_text(body.clone())),
        _ if ack == sent.number => sent.body = None,
        _ => return Err(OUT_OF_ORDER),
    }
    Ok(match timeout_at(deadline, entry.pipe.fetch(usize::MAX)).await {
        Ok(Fetched::Messages(frames)) => {
            sent.number += 1;
            let start = format!(r#"{{"ack":{},"frames":["#, sent.number);
            let body = Bytes::from([start.as_bytes(), &frames.join(&b','), b"]}"].concat());
            sent.body = Some(body.clone());
            json_text(body)
        }
        Ok(Fetched::Ended(code)) => {
            entry.pipe.hang_up();
            Json(json!({ "ack": ack, "frames": [], "close": code.unwrap_or(ABNORMAL_CLOSE) })).into_response()
        }
        Ok(Fetched::Upgrading) | Err(_) => nothing(ack),
    })
}

async fn post(entry: &Entry, seq: u64, body: Body) -> Result<Response, PollRefusal> {
    let carried = async {
        let mut last = entry.sending.lock().await;
        if seq == 0 || !(*last..=*last + 1).contains(&seq) {
            return Err(OUT_OF_ORDER);
        }
        let body = read(body, CLIENT_FRAME_BYTES).await;
        let mut inbound = ClientFrames::default();
        match body.as_ref().ok().and_then(|body| messages(body, BODY_FRAMES_MAX).ok()) {
            Some(frames) => frames.into_iter().for_each(|frame| inbound.text(frame)),
            None => return Ok(super::TooLarge.into_response()),
        }
        if seq > *last {
            // Ignore a closed pipe: the next poll reports why the session ended.
            let _ = entry.pipe.send(inbound).await;
            *last = seq;
        }
        Ok(StatusCode::NO_CONTENT.into_response())
    };
    timeout(WAIT_MAX, carried).await.unwrap_or(Err(TRY_AGAIN))
}

fn nothing(ack: u64) -> Response {
    Json(json!({ "ack": ack, "frames": [] })).into_response()
}

fn json_text(body: Bytes) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], body).into_response()
}
