//! The routes by which the app's back end opens a room to one user.

use axum::http::StatusCode;
use serde::Deserialize;
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_wire::{
    client::{ErrorCode, UnixMs},
    cluster::{FollowAction, GrantChange, Refusal},
};
use utoipa::ToSchema;

use crate::{
    commands::Failure,
    rest::{
        Problem,
        caller::AsApp,
        extract::{Body, Path},
        params::MemberPath,
    },
};

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGrant {
    /// When the access ends.
    expires_at_ms: UnixMs,
}

/// Let a user watch a room
///
/// It replaces the user's earlier grant for the room. A user has at most 100: a further one displaces the one that expires first.
#[utoipa::path(put, path = "/v1/app/conversations/{conversation_id}/grants/{user_id}", tag = "App: conversations",
    params(MemberPath), request_body = NewGrant, responses((status = 204, description = "The user is in the audience")))]
pub async fn grant_room_as_app(
    app: AsApp,
    Path(MemberPath { conversation_id: room, user_id: user }): Path<MemberPath>,
    Body(grant): Body<NewGrant>,
) -> Result<StatusCode, Problem> {
    let (ask, until_ms, at_ms) = (app.ask(), grant.expires_at_ms.checked("expires_at_ms")?, unix_ms());
    if until_ms <= at_ms {
        return Err(Problem::new(ErrorCode::BadRequest, "`expires_at_ms` is in the past"));
    }
    ask.steps().rules_for(room, Vec::new()).await.map_err(room_problem)?;
    if user.to_u128() == 0 || ask.profile(user).await?.is_some_and(|it| it.disabled) {
        return Err(Problem::new(ErrorCode::Forbidden, "this user cannot sign in"));
    }
    ask.call(Key::User(user), GrantChange { user, room, until_ms, at_ms }).await?;
    app.ask().steps().change_following(room, FollowAction::Recheck, user).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// End a user's grant
///
/// The user stops watching and following, unless the room admits them anyway.
#[utoipa::path(delete, path = "/v1/app/conversations/{conversation_id}/grants/{user_id}", tag = "App: conversations",
    params(MemberPath), responses((status = 204, description = "The user has no grant")))]
pub async fn revoke_grant_as_app(
    app: AsApp,
    Path(MemberPath { conversation_id: room, user_id: user }): Path<MemberPath>,
) -> Result<StatusCode, Problem> {
    // A change would create a profile for an unknown user.
    if app.ask().profile(user).await?.is_some_and(|it| it.fields.value().grants.until_ms(room).is_some()) {
        app.ask().call(Key::User(user), GrantChange { user, room, until_ms: 0, at_ms: unix_ms() }).await?;
    }
    app.ask().steps().change_following(room, FollowAction::Recheck, user).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) fn room_problem(failure: Failure) -> Problem {
    match failure {
        Failure::Refused(Refusal::NotFound) => {
            Problem::new(ErrorCode::NotFound, "no such group, or it has no `audience`")
        }
        other => other.into(),
    }
}
