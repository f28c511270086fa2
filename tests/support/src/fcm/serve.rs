//! The socket: connections, routes, answers in Google's format.

use std::{io, net::Shutdown, sync::Arc, time::Instant};

use axum::{
    Json, Router,
    body::{Body, Bytes},
    extract::{Extension, Path, Request, State},
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
    routing::post,
};
use futures_util::stream;
use hyper::{body::Incoming, service::service_fn};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
};
use tower::ServiceExt;

use super::{Behaviour, PROJECT, Sent, Shared, TokenFault, grants::Grant, schema};

const FCM_ERROR: &str = "type.googleapis.com/google.firebase.fcm.v1.FcmError";
const BAD_REQUEST: &str = "type.googleapis.com/google.rpc.BadRequest";
const CHUNK: [u8; 8192] = [b'x'; 8192];

/// A second handle on a connection's socket, past HTTP.
type Socket = Arc<std::net::TcpStream>;

/// Until the task is aborted; its connections end with it.
pub async fn serve(listener: TcpListener, shared: Arc<Shared>) {
    let routes = Router::new()
        .route("/token", post(grant))
        .route("/v1/projects/{project}/messages:send", post(send))
        .with_state(shared.clone());
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let (stream, _) = accepted.expect("a file for one more connection");
                connections.spawn(connection(stream, routes.clone(), shared.clone()));
            }
            Some(_) = connections.join_next() => {}
        }
    }
}

async fn connection(stream: TcpStream, routes: Router, shared: Arc<Shared>) {
    let mut behaviour = shared.sending.subscribe();
    let Ok((stream, socket)) = second_handle(stream) else { return };
    let service = service_fn(move |request: hyper::Request<Incoming>| {
        let mut request: Request = request.map(Body::new);
        request.extensions_mut().insert(socket.clone());
        let routes = routes.clone();
        async move { routes.oneshot(request).await }
    });
    let serving = hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service);
    tokio::select! {
        _ = serving => {}
        _ = behaviour.wait_for(|&behaviour| behaviour == Behaviour::Down) => {}
    }
}

fn second_handle(stream: TcpStream) -> io::Result<(TcpStream, Socket)> {
    let stream = stream.into_std()?;
    let socket = Arc::new(stream.try_clone()?);
    Ok((TcpStream::from_std(stream)?, socket))
}

/// `None` where the request is to be served as usual.
async fn misbehave(behaviour: Behaviour, socket: &std::net::TcpStream) -> Option<Response> {
    match behaviour {
        Behaviour::Well => None,
        Behaviour::Slow(by) => {
            tokio::time::sleep(by).await;
            None
        }
        Behaviour::TooMany { retry_after } => {
            let mut response = refusal(StatusCode::TOO_MANY_REQUESTS, "RESOURCE_EXHAUSTED", fcm("QUOTA_EXCEEDED"));
            response.headers_mut().insert(header::RETRY_AFTER, retry_after.as_secs().into());
            Some(response)
        }
        Behaviour::Unavailable => Some(refusal(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE", fcm("UNAVAILABLE"))),
        Behaviour::Internal => Some(refusal(StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL", fcm("INTERNAL"))),
        Behaviour::Garbage => Some("<html>Welcome to this hotel</html>".into_response()),
        Behaviour::Endless => {
            let chunks = stream::repeat_with(|| Ok::<_, !>(Bytes::from_static(&CHUNK)));
            Some(Body::from_stream(chunks).into_response())
        }
        Behaviour::Hang => std::future::pending().await,
        Behaviour::HalfClose | Behaviour::Down => {
            // Fails where the client was faster.
            let _ = socket.shutdown(Shutdown::Write);
            std::future::pending().await
        }
    }
}

async fn grant(State(shared): State<Arc<Shared>>, Extension(socket): Extension<Socket>, form: String) -> Response {
    shared.book.lock().access_attempts += 1;
    let behaviour = *shared.granting.borrow();
    if let Some(response) = misbehave(behaviour, &socket).await {
        return response;
    }
    match shared.grants.grant(&form) {
        Ok(Grant { access_token, expires_in_s }) => {
            Json(json!({"access_token": access_token, "expires_in": expires_in_s, "token_type": "Bearer"}))
                .into_response()
        }
        Err(why) => {
            let answer = json!({"error": "invalid_grant", "error_description": why});
            shared.book.lock().refusals.push(why);
            (StatusCode::BAD_REQUEST, Json(answer)).into_response()
        }
    }
}

async fn send(
    State(shared): State<Arc<Shared>>,
    Extension(socket): Extension<Socket>,
    Path(project): Path<String>,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let received_at = Instant::now();
    count_attempt(&shared, &body);
    let behaviour = *shared.sending.borrow();
    if let Some(response) = misbehave(behaviour, &socket).await {
        return response;
    }
    let bearer = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
    if !bearer.is_some_and(|token| shared.grants.is_good(token)) {
        return refusal(StatusCode::UNAUTHORIZED, "UNAUTHENTICATED", json!([]));
    }
    if project != PROJECT {
        return refusal(StatusCode::FORBIDDEN, "PERMISSION_DENIED", json!([]));
    }
    let (message, whole) = match schema::parse(&body) {
        Ok(parsed) => parsed,
        Err(violation) => {
            shared.book.lock().refusals.push(format!("{}: {}", violation.field, violation.description));
            return invalid_argument(&violation.field, &violation.description);
        }
    };
    let fault = shared.book.lock().faults.get(&message.token).copied();
    match fault {
        None => {}
        Some(TokenFault::Unregistered) => return refusal(StatusCode::NOT_FOUND, "NOT_FOUND", fcm("UNREGISTERED")),
        Some(TokenFault::Malformed) => return invalid_argument("message.token", "Invalid registration token"),
        Some(TokenFault::OtherSender) => {
            return refusal(StatusCode::FORBIDDEN, "PERMISSION_DENIED", fcm("SENDER_ID_MISMATCH"));
        }
    }
    let badge = message.badge();
    let (title, text, image) = message
        .notification
        .map_or_else(Default::default, |notification| (notification.title, notification.body, notification.image));
    let sent =
        Sent { token: message.token, title, body: text, image, badge, data: message.data, message: whole, received_at };
    let number = shared.accept(sent);
    Json(json!({"name": format!("projects/{project}/messages/{number}")})).into_response()
}

/// Before anything else is asked of the request.
fn count_attempt(shared: &Shared, body: &[u8]) {
    let request: Value = serde_json::from_slice(body).unwrap_or_default();
    if let Some(token) = request["message"]["token"].as_str() {
        *shared.book.lock().attempts.entry(token.to_owned()).or_default() += 1;
    }
}

fn fcm(code: &str) -> Value {
    json!([{"@type": FCM_ERROR, "errorCode": code}])
}

fn invalid_argument(field: &str, description: &str) -> Response {
    let details = json!([
        {"@type": FCM_ERROR, "errorCode": "INVALID_ARGUMENT"},
        {"@type": BAD_REQUEST, "fieldViolations": [{"field": field, "description": description}]},
    ]);
    refusal(StatusCode::BAD_REQUEST, "INVALID_ARGUMENT", details)
}

fn refusal(status: StatusCode, general: &str, details: Value) -> Response {
    let message = format!("Refused by the test's FCM: {general}");
    let error = json!({"code": status.as_u16(), "message": message, "status": general, "details": details});
    (status, Json(json!({ "error": error }))).into_response()
}
