//! Passes a request on to the router that has its session.
//!
//! The hop is HTTP/1.1 in the cluster's mutual TLS, to the other router's client port, which tells it from a client's
//! connection by the server name. Only routers that the configuration or a node lists are called, and only certificates of
//! routers are accepted. A request carries nothing but its method, query and body: the client's token and address
//! were taken when the session was opened, by the router that has it.

mod addresses;
mod peers;
mod tunnel;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use axum::{
    body::{Body, HttpBody as _},
    extract::Request,
    http::{StatusCode, Uri, header},
    response::{IntoResponse, Response},
};
use tertulia_cluster_client::Routes;
use tertulia_runtime::{
    config::Config,
    rpc::Endpoint,
    telemetry::{Recurring, Trouble},
};
use tertulia_shard_map::RouterId;
use tokio::{net::TcpStream, time::timeout};
use tokio_rustls::{StartHandshake, server::TlsStream};

use self::peers::Peers;
use super::{Lifetime, read};
use crate::{
    admission::{Admission, Moment},
    handshake::{self, Upgrade},
    metrics::PASSED_ON,
    session::HeldBytes,
};

/// Longer than the other router lets a request wait, and shorter than this one does.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(13);
/// The limit on all request bodies being forwarded. Their session ids are not yet verified.
const BODY_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Forwards requests to other routers. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Hops(Arc<Inner>);

struct Inner {
    peers: Peers,
    admission: Admission,
    lifetime: Lifetime,
    bodies: HeldBytes,
    trouble: Recurring,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HopError {
    /// The router is unknown, or cannot be connected to.
    Gone,
    /// The request may or may not have arrived.
    Interrupted,
}

impl Hops {
    pub(crate) fn new(
        own: RouterId,
        config: &Config,
        (endpoint, routes): (Endpoint, Arc<Routes>),
        admission: Admission,
        lifetime: Lifetime,
    ) -> Self {
        let peers = Peers::new(own, config, endpoint, routes);
        Self(Arc::new(Inner {
            peers,
            admission,
            lifetime,
            bodies: HeldBytes::new(BODY_BYTES_MAX),
            trouble: Recurring::default(),
        }))
    }

    /// Completes the TLS handshake of a connection to the client port. `None` unless it comes from a router.
    pub(crate) async fn accept(&self, start: StartHandshake<TcpStream>) -> Option<TlsStream<TcpStream>> {
        self.0.peers.accept(start).await
    }

    /// Passes on a poll, or a request with a body of at most `body_bytes_max`.
    pub(super) async fn pass(
        &self,
        to: RouterId,
        request: Request,
        body_bytes_max: usize,
    ) -> Result<Response, HopError> {
        let (head, body) = request.into_parts();
        let call = self.0.peers.request(to, head.method, target(&head.uri)).await.ok_or(HopError::Gone)?;
        let announced = body.size_hint().upper().and_then(|bytes| usize::try_from(bytes).ok());
        let _held =
            self.0.bodies.try_hold(announced.unwrap_or(usize::MAX).min(body_bytes_max)).ok_or(HopError::Interrupted)?;
        let body = match read(body, body_bytes_max).await {
            Ok(body) => body,
            Err(too_large) => return Ok(too_large.into_response()),
        };
        // The connection to the other router is an open file too.
        let _hop_permit = match self.0.admission.outgoing(Moment::read()) {
            Ok(hop_permit) => hop_permit,
            Err(refused) => return Ok(refused.into_response()),
        };
        self.attempt(to, async { copy(call.body(body).send().await?).await }).await
    }

    /// Passes on a WebSocket handshake, and then the socket's bytes for as long as it lives.
    pub(super) async fn pass_upgrade(&self, to: RouterId, mut request: Request) -> Result<Response, HopError> {
        let Inner { peers, admission, lifetime, .. } = &*self.0;
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let mut call = peers.request(to, method, target(&uri)).await.ok_or(HopError::Gone)?;
        let Upgrade { connection, permit, response, .. } = match handshake::upgrade(&mut request, &lifetime.draining) {
            Ok(upgrade) => upgrade,
            Err(refused) => return Ok(refused.into_response()),
        };
        let hop_permit = match admission.outgoing(Moment::read()) {
            Ok(hop_permit) => hop_permit,
            Err(refused) => return Ok(refused.into_response()),
        };
        call = call.header(header::CONNECTION, "upgrade").header(header::UPGRADE, "websocket");
        for name in [header::SEC_WEBSOCKET_KEY, header::SEC_WEBSOCKET_VERSION] {
            if let Some(value) = request.headers().get(&name) {
                call = call.header(name, value);
            }
        }
        let upgraded = async move {
            let answer = call.send().await?;
            if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
                return copy(answer).await;
            }
            let tunnel = tunnel::run(connection, answer.upgrade().await?, lifetime.clone());
            lifetime.tasks.spawn(async move {
                let _counts = (permit, hop_permit);
                tunnel.await;
            });
            Ok(response)
        };
        self.attempt(to, upgraded).await
    }

    async fn attempt(
        &self,
        to: RouterId,
        exchange: impl Future<Output = reqwest::Result<Response>>,
    ) -> Result<Response, HopError> {
        let ended = self.0.lifetime.closed.run_until_cancelled(timeout(RESPONSE_TIMEOUT, exchange)).await;
        let (outcome, answered) = match ended {
            Some(Ok(Ok(response))) => {
                self.0.trouble.worked(Instant::now());
                ("ok", Ok(response))
            }
            Some(Ok(Err(error))) if error.is_connect() => {
                self.0.peers.addresses.forget(to);
                if let Some(Trouble { failures, .. }) = self.0.trouble.failed(Instant::now()) {
                    // Keep the URL out of the log, because it contains the secret session id.
                    let error = format!("{:#}", anyhow::Error::from(error.without_url()));
                    tracing::warn!(
                        router = %to,
                        error,
                        failures,
                        "failed to forward requests to another router; if it is running, check its peer_address or --advertise"
                    );
                }
                ("unreachable", Err(HopError::Gone))
            }
            _ => ("interrupted", Err(HopError::Interrupted)),
        };
        metrics::counter!(PASSED_ON, "outcome" => outcome).increment(1);
        answered
    }
}

fn target(uri: &Uri) -> &str {
    uri.path_and_query().map_or("/", |target| target.as_str())
}

/// The other router's response, for the client. That router bounds its size.
async fn copy(answer: reqwest::Response) -> reqwest::Result<Response> {
    let mut response = answer.status().into_response();
    for name in [header::CONTENT_TYPE, header::RETRY_AFTER] {
        if let Some(value) = answer.headers().get(&name) {
            response.headers_mut().insert(name, value.clone());
        }
    }
    *response.body_mut() = Body::from(answer.bytes().await?);
    Ok(response)
}
