//! The accept loop and the HTTP/1 connections. [admission](crate::admission) runs before any other work, and everything
//! that a peer can delay has a deadline.

use std::{
    io::{Read, Write},
    net::{IpAddr, Shutdown},
    sync::Arc,
    time::Duration,
};

use axum::{
    Router,
    body::Body,
    extract::Request,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse, Response},
};
use futures_util::FutureExt;
use hyper::{body::Incoming, service::service_fn};
use hyper_util::rt::TokioIo;
use tertulia_http::Acceptor;
use tertulia_runtime::PeerName;
use tertulia_wire::client::ErrorCode;
use tokio::{
    net::{TcpListener, TcpStream},
    time::timeout,
};
use tokio_rustls::{LazyConfigAcceptor, StartHandshake, rustls};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tower::ServiceExt;

use super::{ClientTls, Cors};
use crate::{
    admission::{Admission, AdmissionRefusal, Arrival, ConnectionPermit, Moment, Permit},
    auth::ApiKeys,
    handshake::has_token,
    limits::{LimitKey, Limits},
    metrics::{ACCEPT_ERRORS, CONNECTIONS_REFUSED, HANDSHAKES},
    pipe::ClientSocket,
    polling::{Hops, continues_session, is_session_path},
    rest::{self, Problem},
};

/// The timeout of a whole request, from its body to the response. It does not apply to upgraded connections.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// The timeout for a connection's first byte.
const FIRST_BYTE_TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout for the TLS handshake, from the first byte.
const TLS_TIMEOUT: Duration = Duration::from_secs(10);
/// The first byte of a TLS connection. No HTTP request begins with it.
const TLS_HANDSHAKE: u8 = 0x16;

/// What the client port serves.
pub struct Port {
    app: Router,
    cors: Cors,
    /// The routes for other routers, and how those are recognised.
    routers: Option<(Router, Hops)>,
    tls: Option<ClientTls>,
    keys: ApiKeys,
}

impl Port {
    pub fn new(app: Router, cors: Cors) -> Self {
        Self { app, cors, routers: None, tls: None, keys: ApiKeys::default() }
    }

    pub(crate) fn with_keys(self, keys: ApiKeys) -> Self {
        Self { keys, ..self }
    }

    pub(crate) fn with_tls(self, tls: Option<ClientTls>) -> Self {
        Self { tls, ..self }
    }

    pub(crate) fn with_routers(self, app: Router, hops: Hops) -> Self {
        Self { routers: Some((app, hops)), ..self }
    }
}

/// The two steps in which a port is closed.
#[derive(Clone, Default)]
pub struct Closing {
    /// Cancelled when the router drains. The handlers then refuse handshakes.
    pub draining: CancellationToken,
    /// Cancelled to stop accepting. Open connections close after their current request.
    pub closed: CancellationToken,
}

/// Accepts connections until `closing.closed` is cancelled.
pub async fn serve(
    listener: TcpListener,
    port: Port,
    (admission, limits): (Admission, Limits),
    closing: Closing,
    tasks: TaskTracker,
) {
    let edge = Arc::new(Edge { port, admission: admission.clone(), limits, closing: closing.clone() });
    let mut acceptor = Acceptor::new(listener, || metrics::counter!(ACCEPT_ERRORS).increment(1));
    loop {
        let (stream, peer) = tokio::select! {
            accepted = acceptor.accept() => accepted,
            () = closing.closed.cancelled() => return,
        };
        let peer = peer.ip();
        match admission.connection(peer, Moment::read()) {
            Ok(permit) => {
                tasks.spawn(connection(stream, peer, edge.clone(), permit));
            }
            Err(refused) => {
                metrics::counter!(CONNECTIONS_REFUSED, "reason" => refused.reason.as_str()).increment(1);
                reject_connection(stream, &refused);
            }
        }
    }
}

/// Writes a refusal without parsing the request and closes, without spawning or waiting. The client and the load
/// balancer learn of the overload sooner than from a full backlog.
fn reject_connection(stream: TcpStream, refused: &AdmissionRefusal) {
    let text = refused.reason.text();
    let answer = format!(
        "HTTP/1.1 503 Service Unavailable\r\nretry-after: {}\r\nconnection: close\r\ncontent-type: text/plain; charset=utf-8\r\n\
         access-control-allow-origin: *\r\naccess-control-expose-headers: retry-after\r\ncontent-length: {}\r\n\r\n{text}",
        refused.retry_after_seconds(),
        text.len(),
    );
    // The response fits into a new socket's buffer. If the write fails anyway, the peer just sees the close.
    let Ok(mut stream) = stream.into_std() else { return };
    if stream.write(answer.as_bytes()).is_ok() {
        // Bytes left unread would make the kernel reset the connection, which may overtake the answer.
        let _ = stream.read(&mut [0; 4096]);
        let _ = stream.shutdown(Shutdown::Write);
    }
}

/// What connections share.
struct Edge {
    port: Port,
    admission: Admission,
    limits: Limits,
    closing: Closing,
}

impl Edge {
    /// Applies admission control if the request is a WebSocket handshake, on any path.
    fn admit(&self, peer: IpAddr, request: &hyper::Request<Incoming>) -> Result<Option<Permit>, AdmissionRefusal> {
        let headers = request.headers();
        if !is_handshake(headers) || self.closing.draining.is_cancelled() {
            return Ok(None);
        }
        if continues_session(request.uri()) {
            return self.admission.upgrade(peer, headers, Moment::read());
        }
        self.admission.handshake(peer, headers, Moment::read())
    }

    async fn answer(&self, peer: IpAddr, connection: Arc<Permit>, request: hyper::Request<Incoming>) -> Response {
        let decision = self.port.cors.rule(&request);
        let mut response = match decision.answer() {
            Some(response) => response,
            None => self.answer_limited(peer, connection, request).await,
        };
        decision.mark(response.headers_mut());
        response
    }

    /// Applies `limits.requests_per_address`.
    async fn answer_limited(
        &self,
        peer: IpAddr,
        connection: Arc<Permit>,
        request: hyper::Request<Incoming>,
    ) -> Response {
        let (counts, origin) = (Counts::of(&request), self.admission.origin(peer, request.headers()));
        // Exempt live requests with an API key, because a back end sends the deltas of all its answers from one
        // address.
        let address = || self.admission.client_address(peer, request.headers()).0;
        let is_exempt = origin.is_some() && rest::is_permitted_live(&request, &self.port.keys, address);
        if counts == Counts::Always
            && let Some(origin) = origin
            && !is_exempt
            && let Err(limited) = self.limits.admit_where_limited(LimitKey::request(origin)).await
        {
            return rest::refusal(&limited);
        }
        let response = self.answer_admitted(peer, connection, request).await;
        if counts == Counts::IfRefused
            && response.status().is_client_error()
            && let Some(origin) = origin
            && let Err(limited) = self.limits.admit_where_limited(LimitKey::request(origin)).await
        {
            return rest::refusal(&limited);
        }
        response
    }

    async fn answer_admitted(
        &self,
        peer: IpAddr,
        connection: Arc<Permit>,
        request: hyper::Request<Incoming>,
    ) -> Response {
        let client = match self.admit(peer, &request) {
            Ok(client) => client.map(Arc::new),
            Err(refused) => {
                metrics::counter!(HANDSHAKES, "outcome" => refused.reason.as_str()).increment(1);
                return refused.into_response();
            }
        };
        let mut request: Request = request.map(Body::new);
        let address = self.admission.client_address(peer, request.headers());
        request.extensions_mut().insert(address);
        request.extensions_mut().insert(ConnectionPermit::new(connection, client));
        request.extensions_mut().insert(Arrival { admission: self.admission.clone(), peer });
        answer_in_time(self.port.app.clone(), request).await
    }
}

async fn answer_in_time(app: Router, request: Request) -> Response {
    match timeout(REQUEST_TIMEOUT, app.oneshot(request)).await {
        Ok(Ok(response)) => response,
        Err(_) => Problem::new(ErrorCode::Unavailable, "the request timed out; retry later").into_response(),
    }
}

/// Whether a request counts against the limit of its address.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Counts {
    Always,
    /// A polling session's requests are like a socket's frames, to which the user's limits apply. Only the response
    /// shows whether the session exists, because it may be on another router.
    IfRefused,
    /// Health, metrics and the pages' files.
    Never,
}

impl Counts {
    fn of(request: &hyper::Request<Incoming>) -> Self {
        let path = request.uri().path();
        let is_api = path.starts_with("/v1/") || path.starts_with("/desk/api/") || is_session_path(path);
        if is_handshake(request.headers()) {
            Self::Always
        } else if continues_session(request.uri()) {
            Self::IfRefused
        } else if is_api || !request.method().is_safe() {
            Self::Always
        } else {
            Self::Never
        }
    }
}

/// Whether the request is a WebSocket handshake, on any path.
fn is_handshake(headers: &HeaderMap) -> bool {
    has_token(headers, header::UPGRADE, "websocket")
}

async fn connection(stream: TcpStream, peer: IpAddr, edge: Arc<Edge>, permit: Permit) {
    // A small frame must not wait for the ack of the one before.
    if stream.set_nodelay(true).is_err() {
        return;
    }
    let closed = edge.closing.closed.clone();
    let mut first = [0];
    let Some(Ok(Ok(_))) = closed.run_until_cancelled(timeout(FIRST_BYTE_TIMEOUT, stream.peek(&mut first))).await else {
        return;
    };
    let is_plain = first != [TLS_HANDSHAKE];
    let socket = if is_plain {
        ClientSocket::Left(stream)
    } else {
        // Boxed, so that connections without TLS do not pay for its state.
        match Box::pin(closed.run_until_cancelled(timeout(TLS_TIMEOUT, accept_tls(stream, &edge.port)))).await {
            Some(Ok(Some(Secured::Client(socket)))) => socket,
            Some(Ok(Some(Secured::Router(socket, app)))) => {
                return Box::pin(router_connection(socket, app, permit, &closed)).await;
            }
            _ => return,
        }
    };
    let (permit, lacks_tls) = (Arc::new(permit), is_plain && edge.port.tls.is_some());
    let answer = move |request: hyper::Request<Incoming>| {
        let (edge, permit) = (edge.clone(), permit.clone());
        async move {
            let path = request.uri().path();
            if lacks_tls && !path.starts_with("/health/") {
                return (StatusCode::BAD_REQUEST, "this port requires TLS: use https:// or wss://\n").into_response();
            }
            edge.answer(peer, permit, request).await
        }
    };
    serve_http(socket, answer, &closed).await;
}

enum Secured<'a> {
    Client(ClientSocket),
    /// A connection from another router, with the routes that it may call.
    Router(ClientSocket, &'a Router),
}

/// Routers and clients are told apart by the server name that they ask for.
async fn accept_tls(stream: TcpStream, port: &Port) -> Option<Secured<'_>> {
    let start: StartHandshake<_> = LazyConfigAcceptor::new(rustls::server::Acceptor::default(), stream).await.ok()?;
    if start.client_hello().server_name().is_some_and(PeerName::is_internal) {
        let (app, hops) = port.routers.as_ref()?;
        return Some(Secured::Router(ClientSocket::Right(Box::new(hops.accept(start).await?)), app));
    }
    let stream = start.into_stream(port.tls.as_ref()?.config()).await.ok()?;
    Some(Secured::Client(ClientSocket::Right(Box::new(stream))))
}

/// Serves requests that another router passes on. That router has applied the limits of the client's address.
async fn router_connection(stream: ClientSocket, app: &Router, permit: Permit, closed: &CancellationToken) {
    let (app, permit) = (app.clone(), ConnectionPermit::of_router(Arc::new(permit.without_address())));
    let answer = move |request: hyper::Request<Incoming>| {
        let mut request = request.map(Body::new);
        request.extensions_mut().insert(permit.clone());
        answer_in_time(app.clone(), request)
    };
    serve_http(stream, answer, closed).await;
}

async fn serve_http<F: Future<Output = Response>>(
    stream: ClientSocket,
    answer: impl Fn(hyper::Request<Incoming>) -> F,
    closed: &CancellationToken,
) {
    let service = service_fn(move |request| answer(request).map(Ok::<_, !>));
    let connection = tertulia_http::http().serve_connection(TokioIo::new(stream), service).with_upgrades();
    let mut connection = std::pin::pin!(connection);
    tokio::select! {
        // What fails here is the peer's doing: a disconnect, a timeout, bytes that are not HTTP.
        _ = connection.as_mut() => return,
        () = closed.cancelled() => connection.as_mut().graceful_shutdown(),
    }
    let _ = connection.await;
}
