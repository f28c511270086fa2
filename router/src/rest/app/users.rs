//! User routes for the app's back end: profiles, and disabling users.

use serde::{Deserialize, Serialize};
use tertulia_shard_map::UserId;
use tertulia_wire::{
    Custom, Open,
    client::{ErrorCode, Profile, ProfileChange, WhoAddsMe},
    cluster::{ProfileRecord, SetProfile},
};
use utoipa::ToSchema;

use crate::{
    commands::profile,
    rest::{
        Json, Problem,
        caller::AsApp,
        extract::{Body, Path},
        params::UserPath,
        schemas,
    },
};

/// A user, as the app's back end sees them.
#[derive(Debug, Serialize, ToSchema)]
pub struct AppUser {
    user_id: UserId,
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    avatar_url: Option<String>,
    shares_presence: bool,
    /// Whether the user is barred from signing in.
    disabled: bool,
    /// Who may add the user to groups. Absent for `everybody`.
    #[serde(skip_serializing_if = "Option::is_none")]
    who_adds_me: Option<WhoAddsMe>,
    #[serde(skip_serializing_if = "Option::is_none")]
    custom: Option<Custom>,
    /// The account that this one was merged into.
    #[serde(skip_serializing_if = "Option::is_none")]
    merged_into: Option<UserId>,
    /// The accounts that were merged into this one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    former_ids: Vec<UserId>,
}

/// Changes to a user. Omitted fields keep their values.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UserChange {
    #[schema(schema_with = schemas::optional_name)]
    name: Option<String>,
    #[schema(schema_with = schemas::optional_avatar_url)]
    avatar_url: Option<String>,
    /// Whether others can see that the user is online or typing.
    shares_presence: Option<bool>,
    /// `true` bars the user from signing in. Their requests are refused within seconds. A merged user stays disabled.
    disabled: Option<bool>,
    who_adds_me: Option<WhoAddsMe>,
    /// The app's own data. An empty object removes it.
    custom: Option<Custom>,
}

impl From<ProfileRecord> for AppUser {
    fn from(record: ProfileRecord) -> Self {
        let ProfileRecord { user, shares_presence, disabled, .. } = record;
        let Profile { user_id, name, avatar_url, who_adds_me, custom, merged_into, former_ids, shares_presence: _ } =
            profile(record, user);
        Self { user_id, name, avatar_url, shares_presence, disabled, who_adds_me, custom, merged_into, former_ids }
    }
}

/// Get a user
#[utoipa::path(get, path = "/v1/app/users/{user_id}", tag = "App: users", params(UserPath),
    responses((status = 200, description = "The user", body = AppUser)))]
pub async fn get_user_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<Json<AppUser>, Problem> {
    let known = app.ask().profile(path.user_id).await?;
    let Some(record) = known else {
        return Err(Problem::new(ErrorCode::NotFound, "user not found"));
    };
    Ok(Json(record.into()))
}

/// Change a user
///
/// Also works for a user who has never signed in.
#[utoipa::path(patch, path = "/v1/app/users/{user_id}", tag = "App: users", params(UserPath),
    request_body = UserChange, responses((status = 200, description = "The updated user", body = AppUser)))]
pub async fn change_user_as_app(
    app: AsApp,
    Path(path): Path<UserPath>,
    Body(body): Body<UserChange>,
) -> Result<Json<AppUser>, Problem> {
    let UserChange { name, avatar_url, shares_presence, disabled, who_adds_me, custom } = body;
    let profile = ProfileChange { name, avatar_url, shares_presence, who_adds_me, custom };
    profile.validate()?;
    let fields = Open::new(profile.fields());
    let ProfileChange { name, avatar_url, shares_presence, .. } = profile;
    let user = path.user_id;
    let change = SetProfile { user, origin: None, name, avatar_url, shares_presence, disabled, fields };
    let record = app.ask().set_profile(&change).await?;
    if disabled == Some(false) && user.is_mapped() {
        // The text of an erased user's id is not stored while they are disabled.
        app.ask().routes.stored_texts().forget(user);
        app.ask().set_profile(&change).await?;
    }
    app.changed(user);
    Ok(Json(record.into()))
}
