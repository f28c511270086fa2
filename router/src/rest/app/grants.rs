//! The routes by which the app's back end opens a room, or a set of rooms, to one user.

use axum::{
    http::StatusCode,
    response::{IntoResponse, Response},
};
use serde::Deserialize;
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::{
    audience::{GRANTS_MAX, Grants, is_room_set, room_set_id},
    client::{ErrorCode, UnixMs},
    cluster::{FollowAction, GrantChange, ProfileRecord, Refusal},
    teams::check_team,
};
use utoipa::{IntoParams, ToSchema};

use crate::{
    commands::Failure,
    rest::{
        Problem,
        caller::AsApp,
        extract::{Body, Path},
        params::MemberPath,
    },
};

/// The response header with the room whose grant has ended to make room.
const DISPLACED: &str = "tertulia-displaced-grant";

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewGrant {
    /// When the access ends.
    expires_at_ms: UnixMs,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub struct SetGrantPath {
    /// The `room_set` of the rooms.
    room_set: String,
    user_id: UserId,
}

/// Let a user watch a room
///
/// It replaces the user's earlier grant for the room. A user has at most 100: a further one ends the grant for a room that expires first,
/// and the header `Tertulia-Displaced-Grant` then has that room's id.
#[utoipa::path(put, path = "/v1/app/conversations/{conversation_id}/grants/{user_id}", tag = "App: conversations",
    params(MemberPath), request_body = NewGrant, responses((status = 204, description = "The user is in the audience")))]
pub async fn grant_room_as_app(
    app: AsApp,
    Path(MemberPath { conversation_id: room, user_id: user }): Path<MemberPath>,
    Body(grant): Body<NewGrant>,
) -> Result<Response, Problem> {
    let until_ms = grant.until_ms()?;
    app.ask().steps().rules_for(room, Vec::new()).await.map_err(room_problem)?;
    give(&app, user, room, until_ms).await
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
    revoke(&app, user, room).await
}

/// Let a user watch a set of rooms
///
/// It admits to every room that has this `room_set`, now or later, and counts as one of the user's 100 grants.
#[utoipa::path(put, path = "/v1/app/room-sets/{room_set}/grants/{user_id}", tag = "App: conversations",
    params(SetGrantPath), request_body = NewGrant, responses((status = 204, description = "The user is in the audiences")))]
pub async fn grant_set_as_app(
    app: AsApp,
    Path(path): Path<SetGrantPath>,
    Body(grant): Body<NewGrant>,
) -> Result<Response, Problem> {
    give(&app, path.user_id, path.set()?, grant.until_ms()?).await
}

/// End a user's grant for a set of rooms
///
/// The user stops watching and following those rooms that do not admit them anyway.
#[utoipa::path(delete, path = "/v1/app/room-sets/{room_set}/grants/{user_id}", tag = "App: conversations",
    params(SetGrantPath), responses((status = 204, description = "The user has no grant")))]
pub async fn revoke_set_grant_as_app(app: AsApp, Path(path): Path<SetGrantPath>) -> Result<StatusCode, Problem> {
    revoke(&app, path.user_id, path.set()?).await
}

impl NewGrant {
    fn until_ms(self) -> Result<i64, Problem> {
        let until_ms = self.expires_at_ms.checked("expires_at_ms")?;
        if until_ms <= unix_ms() {
            return Err(Problem::new(ErrorCode::BadRequest, "`expires_at_ms` is in the past"));
        }
        Ok(until_ms)
    }
}

impl SetGrantPath {
    fn set(&self) -> Result<ConversationId, Problem> {
        check_team("room_set", &self.room_set)?;
        Ok(room_set_id(&self.room_set))
    }
}

/// `room` may be a set.
async fn give(app: &AsApp, user: UserId, room: ConversationId, until_ms: i64) -> Result<Response, Problem> {
    let (ask, at_ms) = (app.ask(), unix_ms());
    let before = ask.profile(user).await?;
    if user.to_u128() == 0 || before.as_ref().is_some_and(|it| it.disabled) {
        return Err(Problem::new(ErrorCode::Forbidden, "this user cannot sign in"));
    }
    let mut before = grants(before);
    // Setting a grant also drops the expired ones.
    before.set(room, 0, at_ms);
    if before.for_sets().is_full() {
        return Err(Problem::new(
            ErrorCode::LimitReached,
            format!("the user has {GRANTS_MAX} grants for sets; revoke one first"),
        ));
    }
    let after = ask.steps().ask(Key::User(user), GrantChange { user, room, until_ms, at_ms }).await?;
    recheck(app, user, room).await?;
    let after = grants(Some(after));
    // A concurrent revocation also removes a grant, so count one as displaced only if the list is still full.
    let gone = before.all().iter().map(|(id, _)| *id).find(|id| after.until_ms(*id).is_none());
    let displaced = gone.filter(|_| after.is_full());
    if let Some(displaced) = displaced {
        recheck(app, user, displaced).await?;
    }
    Ok((StatusCode::NO_CONTENT, displaced.map(|room| [(DISPLACED, room.to_string())]), ()).into_response())
}

async fn revoke(app: &AsApp, user: UserId, room: ConversationId) -> Result<StatusCode, Problem> {
    // A change would create a profile for an unknown user.
    if grants(app.ask().profile(user).await?).until_ms(room).is_some() {
        app.ask().call(Key::User(user), GrantChange { user, room, until_ms: 0, at_ms: unix_ms() }).await?;
    }
    recheck(app, user, room).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn recheck(app: &AsApp, user: UserId, room: ConversationId) -> Result<(), Failure> {
    match is_room_set(room) {
        true => app.ask().steps().recheck_followings(user).await,
        false => app.ask().steps().change_following(room, FollowAction::Recheck, user).await,
    }
}

fn grants(profile: Option<ProfileRecord>) -> Grants {
    profile.map(|it| it.fields.value().grants).unwrap_or_default()
}

pub(super) fn room_problem(failure: Failure) -> Problem {
    match failure {
        Failure::Refused(Refusal::NotFound) => {
            Problem::new(ErrorCode::NotFound, "no such group, or it has no `audience`")
        }
        other => other.into(),
    }
}
