//! The REST API: the protocol's request-response commands under `/v1`, and the back end's routes under `/v1/app`.
//! `/v1/openapi.json` is generated from this code and shown at `/docs`.
//!
//! Invariants: every error is a [`Problem`]; an unauthenticated caller gets only 401; requests in flight are bounded
//! per router and per caller; message content is never logged.
//!
//! Not here: the meaning of commands (see `commands`), and sessions. A caller gets no pushes, and its sends are ordered
//! only if it waits for each response.

mod admission;
mod app;
mod audit;
mod bans;
mod bodies;
mod caller;
mod cluster;
mod cursor;
mod desk;
mod document;
mod extract;
mod field_scopes;
mod frequent;
mod json;
mod keys;
mod limits;
mod memory_secret;
mod params;
mod problem;
mod reference;
mod schemas;
mod scopes;
mod sign_in;
mod socket_payloads;
mod user;

use std::sync::Arc;

use axum::{
    Router,
    body::Bytes,
    extract::{DefaultBodyLimit, MatchedPath, Request, State},
    http::{HeaderName, HeaderValue, StatusCode, Uri, header},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse, Response},
    routing::get,
};
use tertulia_cluster_client::Routes;
use tertulia_runtime::audit::Auditor;
use tertulia_wire::{Trace, client::ErrorCode};
use tokio::time::Instant;

pub use cluster::HOLD_MAX;
pub use frequent::is_permitted_live;
pub use limits::refusal;
pub use problem::Problem;

use self::{
    admission::{Admission, PermitCell, RequestKind},
    audit::{Audit, PendingAudit},
    cluster::ClusterAccess,
    json::Json,
    sign_in::SignIns,
};
use crate::{
    auth::{ApiKeys, staff::StaffAuth},
    handshake::trace_of,
    limits::Allowance,
    metrics::{REST_LATENCY, REST_REQUESTS},
    session::Shared,
};

const TRACE: HeaderName = HeaderName::from_static("x-trace-id");

/// The remainder of the rate limit that a request counted against, for the response's headers.
type AllowanceCell = Arc<parking_lot::Mutex<Option<Allowance>>>;

/// What the handlers need. Cheap to clone.
#[derive(Clone)]
pub struct Api {
    routes: Arc<Routes>,
    shared: Arc<Shared>,
    keys: ApiKeys,
    desk: StaffAuth,
    auditor: Auditor,
    admission: Admission,
    sign_ins: Arc<SignIns>,
    memory_secret: Arc<memory_secret::MemorySecret>,
    recent_uses: Arc<frequent::RecentUses>,
}

impl Api {
    pub fn new(routes: Arc<Routes>, shared: Arc<Shared>, keys: ApiKeys, auditor: Auditor) -> Self {
        Self {
            routes,
            shared,
            keys,
            desk: StaffAuth::default(),
            auditor,
            admission: Admission::new(),
            sign_ins: Arc::default(),
            memory_secret: Arc::default(),
            recent_uses: Arc::default(),
        }
    }

    /// Lets the desk's staff in, beside the holders of API keys.
    pub fn with_desk(self, desk: StaffAuth) -> Self {
        Self { desk, ..self }
    }

    fn ask<'a>(&'a self, trace: Option<Trace>, left: Option<&'a AllowanceCell>) -> ClusterAccess<'a> {
        let Shared { policy, limits, attachments, .. } = &*self.shared;
        let (deadline, attachments) = (Instant::now() + policy.hold.min(HOLD_MAX), attachments.as_ref());
        ClusterAccess { routes: &self.routes, limits, attachments, screen: None, deadline, trace, left }
    }
}

/// All REST routes, to be merged into the client port's.
pub fn router<S: Clone + Send + Sync + 'static>(api: Api) -> Router<S> {
    let (router, document) = document::routes();
    let staff_sign_in = desk::router(api.desk.clone(), api.auditor.clone());
    let document = Bytes::from(serde_json::to_vec(&document).expect("a document is plain data"));
    let serve = move || async move {
        ([(header::CONTENT_TYPE, "application/json"), (header::CACHE_CONTROL, "no-cache")], document)
    };
    router
        .route("/v1/openapi.json", get(serve))
        .method_not_allowed_fallback(|| async {
            let detail = "method not allowed for this resource; see the `Allow` header";
            Problem::of_http(StatusCode::METHOD_NOT_ALLOWED, ErrorCode::UnknownType, detail)
        })
        .layer(DefaultBodyLimit::max(extract::BODY_BYTES))
        .layer(from_fn_with_state(api.routes.clone(), json::fetch_texts))
        .layer(from_fn_with_state(api.clone(), trace_and_count))
        .with_state(api)
        .merge(reference::router())
        .merge(staff_sign_in)
}

/// The document that `/v1/openapi.json` serves.
pub fn openapi() -> utoipa::openapi::OpenApi {
    document::routes().1
}

/// The fallback for paths that match no route.
pub async fn not_found(uri: Uri) -> Response {
    match uri.path() {
        "/v1" => unknown(),
        path if path.starts_with("/v1/") => unknown(),
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

fn unknown() -> Response {
    Problem::new(ErrorCode::UnknownType, "there is no such resource").into_response()
}

/// Middleware that counts each request and gives it a trace, which the response names.
async fn trace_and_count(State(api): State<Api>, mut request: Request, next: Next) -> Response {
    let started = Instant::now();
    let path = request.extensions().get::<MatchedPath>().map_or("none", MatchedPath::as_str).to_owned();
    let method = request.method().clone();
    let mut step =
        trace_of(request.headers()).map(|trace| api.shared.traces.begin("request", trace)).unwrap_or_default();
    if let Some(trace) = step.trace() {
        request.extensions_mut().insert(trace);
    }
    let left = AllowanceCell::default();
    request.extensions_mut().insert(left.clone());
    let permit_cell = PermitCell::default();
    request.extensions_mut().insert(permit_cell.clone());
    // These only read. Each is a POST because its input is too long for a URL.
    let is_query = ["/v1/keys/query", "/v1/keys/device-ids"].contains(&&*path);
    let kind = if method.is_safe() || is_query { RequestKind::Read } else { RequestKind::Change };
    let audit = Audit {
        auditor: &api.auditor,
        recent_uses: &api.recent_uses,
        pending_audit: PendingAudit::default(),
        method: &method,
        route: &path,
        status: None,
    };
    request.extensions_mut().insert(audit.pending_audit.clone());
    let mut response = permit_cell.answer(kind, next.run(request).await).await;
    if let Err(error) = audit.store_first(response.status()).await {
        response = Problem::new(ErrorCode::Unavailable, error.to_string()).into_response();
    }
    audit.answered(response.status());
    let headers = response.headers_mut();
    if let Some(left) = &*left.lock() {
        limits::add_headers(left, headers);
    }
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    if let Some(trace) = step.trace().and_then(|trace| HeaderValue::try_from(trace.to_string()).ok()) {
        headers.insert(TRACE, trace);
    }
    let status = response.status().as_str().to_owned();
    // An unsupported method can be any text, so it must not become a metric label.
    let method =
        if response.status() == StatusCode::METHOD_NOT_ALLOWED { "other".to_owned() } else { method.to_string() };
    step.note("route", format_args!("{method} {path}"));
    step.note("status", &status);
    tracing::debug!(trace_id = step.id(), method, path, status, "request completed");
    let after = started.elapsed().as_secs_f64();
    // A long poll is slow on purpose, and must not raise the alert on latency.
    if path != app::feed::PATH {
        metrics::histogram!(REST_LATENCY, "method" => method.clone(), "path" => path.clone()).record(after);
    }
    metrics::counter!(REST_REQUESTS, "method" => method, "path" => path, "status" => status).increment(1);
    response
}
