//! The routes of the client port.

use std::sync::Arc;

use axum::{
    Json, Router,
    extract::{DefaultBodyLimit, Path, Request, State, rejection::JsonRejection},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
    routing::{any, get, post},
};
use serde::{Deserialize, Serialize};
use tertulia_cluster_client::{Key, Unanswered};
use tertulia_runtime::{audit::Auditor, clock::unix_ms, health::HealthState, telemetry::Metrics};
use tertulia_shard_map::{DevName, UserId};
use tertulia_wire::{Open, client::ProfileFieldsChange, cluster::SetProfile, limits::CLIENT_FRAME_BYTES};
use tokio::time::Instant;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    attachments::Attachments,
    auth::{ApiKeys, dev::DevSigner, staff::StaffAuth},
    handshake::{Handshake, handshake, refuse_if_draining},
    metrics::HELD_BYTES,
    page, rest,
    session::Sessions,
};

/// The body limit outside the REST API, where only the development sign-in has a body.
const BODY_BYTES: usize = 4 * 1024;

/// What the routes need. Cheap to clone.
#[derive(Clone)]
pub struct Web {
    pub sessions: Sessions,
    /// Absent in tests that share a process.
    pub metrics: Option<Metrics>,
    /// Present only in development.
    pub dev: Option<Arc<DevSigner>>,
    /// The API keys of the app's back end.
    pub api_keys: ApiKeys,
    pub desk: StaffAuth,
    pub auditor: Auditor,
    /// Tracks the sessions' tasks.
    pub tasks: TaskTracker,
    /// Cancelled when the router begins to stop.
    pub draining: CancellationToken,
}

/// `/health/…`, for the client port and the admin port.
pub fn health(web: &Web) -> Router {
    let web = web.clone();
    tertulia_http::health(move || findings(&web))
}

/// `/metrics`, for the admin port alone: clients must not see it.
pub fn scraping(web: &Web) -> Router {
    let Some(metrics) = &web.metrics else { return Router::new() };
    let shared = web.sessions.shared.clone();
    metrics.before_scrape(move || metrics::gauge!(HELD_BYTES).set(shared.held.held() as f64));
    tertulia_http::metrics(metrics.clone())
}

/// The routes for clients, except for those of Socket.IO and polling.
pub fn app(web: Web) -> Router {
    let mut app = Router::new().route("/v1/ws", any(websocket));
    if web.dev.is_some() {
        app = app.route("/v1/dev/login", post(login)).route("/v1/dev/users/{name}", get(user));
    }
    let Sessions { routes, shared, .. } = &web.sessions;
    let file_origins = shared.attachments.as_ref().map(Attachments::origins).unwrap_or_default();
    app = app.merge(page::router(&file_origins));
    let push_key = shared.push.vapid_private_key_file.as_deref().and_then(page::push_key).unwrap_or_default();
    app = app.route("/push-key", get(move || async move { ([(header::CACHE_CONTROL, "no-cache")], push_key) }));
    if web.desk.roster().is_some() {
        app = app.merge(page::desk(&file_origins));
    }
    let api = rest::Api::new(routes.clone(), shared.clone(), web.api_keys.clone(), web.auditor.clone());
    // The REST routes keep their own body limits, because inner layers override the one below.
    app = app.merge(rest::router(api.with_desk(web.desk.clone()))).fallback(rest::not_found);
    app.layer(DefaultBodyLimit::max(BODY_BYTES)).with_state(web)
}

async fn websocket(State(web): State<Web>, request: Request) -> Response {
    let Handshake { client, response, upgrading } =
        match refuse_if_draining(&web.draining).and_then(|()| handshake(request)) {
            Ok(handshake) => handshake,
            Err(refused) => return refused.into_response(),
        };
    let sessions = web.sessions.clone();
    web.tasks.spawn(upgrading.run(CLIENT_FRAME_BYTES, move |socket| sessions.run(socket, client)));
    response
}

/// Readiness: the router has a map, is connected to a node, and is not stopping. An unreachable node does not count,
/// because it affects all routers alike and must not take them all out of the load balancer.
fn findings(web: &Web) -> HealthState {
    let health = web.sessions.routes.health();
    let mut reasons = Vec::new();
    if web.draining.is_cancelled() {
        reasons.push("the router is stopping".to_owned());
    }
    if !health.has_map {
        reasons.push(
            "there is no shard map yet: no node can be reached, or the cluster is not initialised or not upgraded"
                .to_owned(),
        );
    } else if !health.reaches_a_node {
        reasons.push("no node is connected".to_owned());
    }
    HealthState { has_started: health.has_map, reasons, warnings: warnings(&health) }
}

/// Outages that affect all routers alike, and so do not make this one unready.
fn warnings(health: &tertulia_cluster_client::Health) -> Vec<String> {
    let mut warnings: Vec<String> =
        health.owners_away.iter().map(|node| format!("node {node} is not connected")).collect();
    if health.slots_without_owner > 0 {
        warnings.push(format!("{} slots have no owner", health.slots_without_owner));
    }
    warnings
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Login {
    name: String,
    team: Option<String>,
    #[serde(default)]
    bot: bool,
}

#[derive(Serialize)]
struct DevUser {
    user_id: UserId,
    name: String,
}

#[derive(Serialize)]
struct LoggedIn {
    token: String,
    user: DevUser,
    expires_at_ms: i64,
}

#[derive(Serialize)]
struct Problem {
    message: String,
}

fn problem(status: StatusCode, message: impl ToString) -> Response {
    (status, Json(Problem { message: message.to_string() })).into_response()
}

async fn login(State(web): State<Web>, body: Result<Json<Login>, JsonRejection>) -> Response {
    let Some(signer) = &web.dev else { return StatusCode::NOT_FOUND.into_response() };
    let login = match body {
        Ok(Json(login)) => login,
        Err(error) => return problem(error.status(), error.body_text()),
    };
    let name = match login.name.parse::<DevName>() {
        Ok(name) => name,
        Err(error) => return problem(StatusCode::BAD_REQUEST, error),
    };
    if login.bot && make_bot(&web, name.user_id()).await.is_err() {
        return problem(StatusCode::SERVICE_UNAVAILABLE, "cannot give the account `bot`; try again");
    }
    match signer.sign_in_team(&name, login.team, unix_ms()) {
        Ok(signed) => {
            let user = DevUser { user_id: name.user_id(), name: name.as_str().to_owned() };
            let body = LoggedIn { token: signed.token, user, expires_at_ms: signed.expires_at_ms };
            ([(header::CACHE_CONTROL, "no-store")], Json(body)).into_response()
        }
        Err(error) => {
            tracing::error!(%error, "cannot sign a development token");
            problem(StatusCode::INTERNAL_SERVER_ERROR, "cannot sign a token")
        }
    }
}

async fn make_bot(web: &Web, user: UserId) -> Result<(), Unanswered> {
    let fields = Open::new(ProfileFieldsChange { bot: Some(true), ..ProfileFieldsChange::default() });
    let change =
        SetProfile { user, origin: None, name: None, avatar_url: None, shares_presence: None, disabled: None, fields };
    web.sessions.routes.ask(Key::User(user), change, Instant::now() + rest::HOLD_MAX, None).await.map(drop)
}

async fn user(Path(name): Path<String>) -> Response {
    match name.parse::<DevName>() {
        Ok(name) => Json(DevUser { user_id: name.user_id(), name: name.as_str().to_owned() }).into_response(),
        Err(error) => problem(StatusCode::BAD_REQUEST, error),
    }
}
