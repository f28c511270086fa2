//! The routes under `/desk/api`, by which the desk's page gets a staff token. They are not part of the public API.

use std::{net::IpAddr, sync::Arc};

use axum::{
    Extension, Router,
    extract::State,
    http::header,
    response::{IntoResponse, Response},
    routing::{get, post},
};
use serde::{Deserialize, Serialize};
use tertulia_runtime::{audit::Auditor, clock::unix_ms};
use tertulia_shard_map::DevName;
use tertulia_wire::{
    audit::{Act, Actor, Outcome},
    client::ErrorCode,
};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::{
    admission::ClientAddress,
    auth::{
        openid::{AuthorizationRequest, SignInError},
        staff::{Roster, Staff, StaffAuth, StaffRefusal, StaffRole},
    },
    rest::{Json, Problem, extract::Body},
};

/// Anybody can begin a sign-in, so this bounds what strangers can make a router ask of the provider.
const SIGN_INS_MAX: usize = 16;

#[derive(Clone)]
struct SignInState {
    desk: StaffAuth,
    auditor: Auditor,
    room: Arc<Semaphore>,
}

/// The ways to sign in.
#[derive(Serialize)]
struct SignInMethods {
    provider: bool,
    development: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AuthorizationResponse {
    code: String,
    verifier: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct DevSignIn {
    name: String,
    role: StaffRole,
}

#[derive(Serialize)]
struct SignedIn {
    token: String,
    staff: Staff,
}

pub fn router<S: Clone + Send + Sync + 'static>(desk: StaffAuth, auditor: Auditor) -> Router<S> {
    Router::new()
        .route("/desk/api/ways", get(methods))
        .route("/desk/api/begin", post(begin))
        .route("/desk/api/finish", post(finish))
        .route("/desk/api/development", post(development))
        .with_state(SignInState { desk, auditor, room: Arc::new(Semaphore::new(SIGN_INS_MAX)) })
}

impl SignInState {
    fn roster(&self) -> Result<Arc<Roster>, Problem> {
        self.desk.roster().ok_or_else(closed)
    }

    /// Enters a sign-in in the audit log, also that of somebody without a role.
    fn answer(&self, admitted: Result<(String, Staff), StaffRefusal>, address: IpAddr) -> Result<Response, Problem> {
        let act = |id: &str, outcome| Act {
            from: Some(address.to_string()),
            ..Act::new(Actor::Staff(id.to_owned()), "desk sign-in", outcome)
        };
        if let Err(StaffRefusal::NoRole(id)) = &admitted {
            self.auditor.note(act(id, Outcome::Denied));
        }
        let (token, staff) = admitted?;
        let detail = Some(format!("role={:?}", staff.role).to_lowercase());
        self.auditor.note(Act { detail, ..act(&staff.id, Outcome::Ok) });
        Ok(([(header::CACHE_CONTROL, "no-store")], Json(SignedIn { token, staff })).into_response())
    }

    fn enter(&self) -> Result<SemaphorePermit<'_>, Problem> {
        self.room
            .try_acquire()
            .map_err(|_| Problem::new(ErrorCode::Overloaded, "too many sign-ins in progress; retry later"))
    }
}

async fn methods(State(state): State<SignInState>) -> Result<Json<SignInMethods>, Problem> {
    let roster = state.roster()?;
    Ok(Json(SignInMethods { provider: roster.provider.is_some(), development: roster.config.dev_sign_in }))
}

async fn begin(State(state): State<SignInState>) -> Result<Json<AuthorizationRequest>, Problem> {
    let (roster, _permit) = (state.roster()?, state.enter()?);
    Ok(Json(roster.provider.as_ref().ok_or_else(closed)?.begin(&roster.config).await?))
}

async fn finish(
    State(state): State<SignInState>,
    Extension(ClientAddress(address)): Extension<ClientAddress>,
    Body(body): Body<AuthorizationResponse>,
) -> Result<Response, Problem> {
    let (roster, _permit) = (state.roster()?, state.enter()?);
    let provider = roster.provider.as_ref().ok_or_else(closed)?;
    let person = provider.finish(&roster.config, &body.code, &body.verifier).await?;
    state.answer(roster.admit(person, unix_ms()), address)
}

async fn development(
    State(state): State<SignInState>,
    Extension(ClientAddress(address)): Extension<ClientAddress>,
    Body(body): Body<DevSignIn>,
) -> Result<Response, Problem> {
    let roster = state.roster()?;
    if !roster.config.dev_sign_in {
        return Err(closed());
    }
    let name = body.name.parse::<DevName>().map_err(|error| Problem::new(ErrorCode::BadRequest, error.to_string()))?;
    state.answer(roster.admit_anybody(name.as_str(), body.role, unix_ms()), address)
}

fn closed() -> Problem {
    Problem::new(ErrorCode::NotFound, "this desk sign-in method is not configured")
}

impl From<SignInError> for Problem {
    fn from(error: SignInError) -> Self {
        match &error {
            SignInError::Provider(cause) => {
                tracing::warn!(error = format!("{cause:#}"), "a sign-in to the desk failed at the provider");
                Self::new(ErrorCode::Unavailable, error.to_string())
            }
            _ => Self::new(ErrorCode::Unauthorized, error.to_string()),
        }
    }
}

impl From<StaffRefusal> for Problem {
    fn from(refusal: StaffRefusal) -> Self {
        let code = if refusal == StaffRefusal::Expired { ErrorCode::TokenExpired } else { ErrorCode::Unauthorized };
        Self::new(code, refusal.to_string())
    }
}
