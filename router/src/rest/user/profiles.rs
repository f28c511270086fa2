//! Routes for other users' profiles and the caller's own.

use serde::Deserialize;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    Custom,
    client::{Command, ErrorCode, Profile, ProfileChange, ProfileList, ProfileQuery, WhoAddsMe},
};
use utoipa::ToSchema;

use crate::rest::{
    Json, Problem,
    caller::AsUser,
    extract::{Body, Path, Query},
    params::{UserPath, UsersParams},
    schemas,
};

/// Changes to your profile. Omitted fields keep their values.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnProfileChange {
    #[schema(schema_with = schemas::optional_name)]
    name: Option<String>,
    #[schema(schema_with = schemas::optional_avatar_url)]
    avatar_url: Option<String>,
    /// Whether others can see that you are online or typing.
    shares_presence: Option<bool>,
    who_adds_me: Option<WhoAddsMe>,
    /// The app's own data. An empty object removes it.
    custom: Option<Custom>,
}

/// Get users
///
/// Returns those of the given users who have signed in at least once and are no strangers to you, in any order.
#[utoipa::path(get, path = "/v1/users", tag = "Users", params(UsersParams),
    responses((status = 200, description = "The users that exist", body = ProfileList)))]
pub async fn get_users(user: AsUser, Query(params): Query<UsersParams>) -> Result<Json<ProfileList>, Problem> {
    user.command(Command::Profiles(ProfileQuery { user_ids: params.user_ids })).await.map(Json)
}

/// Get a user
#[utoipa::path(get, path = "/v1/users/{user_id}", tag = "Users", params(UserPath),
    responses((status = 200, description = "The user", body = Profile)))]
pub async fn get_user(user: AsUser, Path(path): Path<UserPath>) -> Result<Json<Profile>, Problem> {
    let profile = one(&user, path.user_id).await?;
    profile.map(Json).ok_or_else(|| {
        Problem::new(ErrorCode::NotFound, "user not found; they may be a stranger, or not have signed in yet")
    })
}

/// Get your own profile
#[utoipa::path(get, path = "/v1/profile", tag = "Users",
    responses((status = 200, description = "The profile", body = Profile)))]
pub async fn get_profile(user: AsUser) -> Result<Json<Profile>, Problem> {
    let known = one(&user, user.id()).await?;
    let bare =
        || Profile { shares_presence: Some(true), who_adds_me: Some(WhoAddsMe::Contacts), ..Profile::bare(user.id()) };
    Ok(Json(known.unwrap_or_else(bare)))
}

/// Change your own profile
#[utoipa::path(patch, path = "/v1/profile", tag = "Users", request_body = OwnProfileChange,
    responses((status = 200, description = "The updated profile", body = Profile)))]
pub async fn change_profile(user: AsUser, Body(body): Body<OwnProfileChange>) -> Result<Json<Profile>, Problem> {
    let OwnProfileChange { name, avatar_url, shares_presence, who_adds_me, custom } = body;
    user.command(Command::SetProfile(ProfileChange { name, avatar_url, shares_presence, who_adds_me, custom }))
        .await
        .map(Json)
}

async fn one(user: &AsUser, id: UserId) -> Result<Option<Profile>, Problem> {
    let list: ProfileList = user.command(Command::Profiles(ProfileQuery { user_ids: vec![id] })).await?;
    Ok(list.users.into_iter().find(|profile| profile.user_id == id))
}
