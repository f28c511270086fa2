//! HTTP long polling, for Socket.IO ([`engine_io`]) and for the native protocol ([`native`]).
//!
//! A polling session is an ordinary session on a [pipe](crate::pipe). Its [id](sid) names the router that has it, and any
//! other router passes its requests on to that one ([`hop`]).
//!
//! Invariants: a polling session is admitted and counted like a socket; every request is answered within 15 s; a
//! session ends after two ping intervals without a poll; a request is passed on at most once.
//!
//! Deliberately absent: JSONP, MessagePack, and moving a session to another router.

mod engine_io;
mod hop;
mod native;
mod probe;
mod sid;
mod table;

use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    http::{HeaderValue, StatusCode, Uri, header},
    middleware::map_response,
    response::{IntoResponse, Response},
    routing::any,
};
use bytes::Bytes;
use tertulia_shard_map::RouterId;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub(crate) use self::hop::Hops;
use self::{
    sid::Sid,
    table::{Entry, Table},
};
use crate::{
    admission::{Arrival, Moment, Permit},
    handshake::refuse_if_draining,
    metrics::HANDSHAKES,
    session::Sessions,
    socketio,
};

/// The longest that a request waits. Balancers and proxies cut off requests that are silent for much longer.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// Between the messages in a body, as in Engine.IO. JSON cannot contain it.
const SEPARATOR: u8 = 0x1e;

const NATIVE_PATH: &str = "/v1/poll";
const ENGINE_IO_PATHS: [&str; 2] = ["/socket.io/", "/socket.io"];

/// What the polling routes need. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Polling {
    router: RouterId,
    sessions: Sessions,
    transport: socketio::Transport,
    table: Table,
    /// `None` for requests that another router has passed on.
    hops: Option<Hops>,
    lifetime: Lifetime,
}

/// The shutdown signals and task tracker for polling's tasks.
#[derive(Clone)]
pub(crate) struct Lifetime {
    pub(crate) tasks: TaskTracker,
    /// Cancelled when the router begins to stop, which then takes at most `drain`.
    pub(crate) draining: CancellationToken,
    pub(crate) drain: Duration,
    /// Cancelled when the router's sessions have ended.
    pub(crate) closed: CancellationToken,
}

/// Which protocol a session speaks. Its id is good for no other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Dialect {
    EngineIo,
    Native,
}

/// Where a request's session is.
enum Found<'a> {
    Here(Arc<Entry>),
    Elsewhere(&'a Hops, RouterId),
    Nowhere,
}

impl Polling {
    pub(crate) fn new(router: RouterId, sessions: Sessions, hops: Hops, lifetime: Lifetime) -> Self {
        let transport = socketio::Transport::new(sessions.clone(), lifetime.tasks.clone());
        let table = Table::new(2 * sessions.shared.policy.ping_interval, lifetime.clone());
        Self { router, sessions, transport, table, hops: Some(hops), lifetime }
    }

    /// The routes for clients: all of Socket.IO, and the native protocol's fallback.
    pub(crate) fn routes(&self) -> Router {
        let engine_io =
            any(async |State(polling): State<Self>, request: Request| engine_io::answer(&polling, request).await);
        let native = any(async |State(polling): State<Self>, request: Request| native::answer(&polling, request).await);
        let routes = ENGINE_IO_PATHS.iter().fold(Router::new(), |routes, path| routes.route(path, engine_io.clone()));
        routes.route(NATIVE_PATH, native).layer(map_response(never_cached)).with_state(self.clone())
    }

    /// The routes for other routers. They pass nothing on.
    pub(crate) fn routes_for_routers(&self) -> Router {
        Self { hops: None, ..self.clone() }.routes()
    }

    /// Waits until the clients of all polling sessions have fetched their last messages, or have gone.
    pub(crate) async fn emptied(&self) {
        self.table.emptied().await;
    }

    fn find(&self, sid: &str, dialect: Dialect) -> Found<'_> {
        let Some(sid) = Sid::parse(sid) else { return Found::Nowhere };
        if sid.router() == self.router {
            return self.table.get(sid).filter(|entry| entry.dialect == dialect).map_or(Found::Nowhere, Found::Here);
        }
        self.hops.as_ref().map_or(Found::Nowhere, |hops| Found::Elsewhere(hops, sid.router()))
    }

    /// Admits a new session, like a WebSocket handshake.
    fn admit(&self, request: &Request) -> Result<Permit, Box<Response>> {
        refuse_if_draining(&self.lifetime.draining).map_err(IntoResponse::into_response)?;
        // Other routers pass on only requests of sessions that exist.
        let arrival = request.extensions().get::<Arrival>().ok_or_else(|| StatusCode::BAD_REQUEST.into_response())?;
        let session_permit = arrival.polling_session(request.headers(), Moment::read()).map_err(|refused| {
            metrics::counter!(HANDSHAKES, "outcome" => refused.reason.as_str()).increment(1);
            refused.into_response()
        })?;
        metrics::counter!(HANDSHAKES, "outcome" => "ok").increment(1);
        Ok(session_permit)
    }

    /// How long a poll waits for messages: the next one must come before the session counts as silent.
    fn wait(&self) -> Duration {
        self.sessions.shared.policy.ping_interval.min(WAIT_MAX)
    }
}

/// Whether requests for this path belong to a session, as a WebSocket's frames do.
pub(crate) fn is_session_path(path: &str) -> bool {
    path == NATIVE_PATH || ENGINE_IO_PATHS.contains(&path)
}

/// Whether a request continues a polling session.
pub(crate) fn continues_session(uri: &Uri) -> bool {
    is_session_path(uri.path()) && parameter(uri, "sid").is_some()
}

/// Reads a query parameter without percent-decoding, which none of the values used here needs.
fn parameter<'a>(uri: &'a Uri, name: &str) -> Option<&'a str> {
    uri.query()?.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
}

async fn never_cached(mut response: Response) -> Response {
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response
}

/// A body that is too large, or did not arrive whole.
struct TooLarge;

impl IntoResponse for TooLarge {
    fn into_response(self) -> Response {
        (StatusCode::PAYLOAD_TOO_LARGE, "the body is too large, or has too many messages").into_response()
    }
}

async fn read(body: Body, bytes_max: usize) -> Result<Bytes, TooLarge> {
    to_bytes(body, bytes_max).await.map_err(|_| TooLarge)
}

fn messages(body: &[u8], count_max: usize) -> Result<Vec<&[u8]>, TooLarge> {
    let messages: Vec<&[u8]> = body.split(|byte| *byte == SEPARATOR).take(count_max + 1).collect();
    if messages.len() > count_max { Err(TooLarge) } else { Ok(messages) }
}
