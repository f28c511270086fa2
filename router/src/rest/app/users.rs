//! User routes for the app's back end: profiles, and disabling users.

use serde::{Deserialize, Serialize};
use tertulia_runtime::config::{Access, Resource};
use tertulia_shard_map::UserId;
use tertulia_wire::{
    Custom, Open,
    client::{ErrorCode, Profile, ProfileChange, ProfileFieldsChange, WhoAddsMe},
    cluster::{ProfileRecord, SetProfile},
    teams,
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
    #[serde(skip_serializing_if = "Option::is_none")]
    app_data: Option<Custom>,
    #[serde(skip_serializing_if = "Option::is_none")]
    team: Option<String>,
    /// Whether the account is declared to belong to no team.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    teamless: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    bot: bool,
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
    /// Data that others see and the user cannot change. An empty object removes it. Needs the scope `ownership:write`.
    app_data: Option<Custom>,
    /// The user's team: 1 to 128 bytes. It can be set only once. Needs the scope `teams:write`.
    team: Option<String>,
    /// Declares for good that the account belongs to no team, as a bot or staff. Needs the scope `teams:write`.
    teamless: Option<bool>,
    /// Marks the account as a bot, for all who see its profile. It then causes no `message.unread`.
    bot: Option<bool>,
}

impl From<ProfileRecord> for AppUser {
    fn from(record: ProfileRecord) -> Self {
        let ProfileRecord { user, shares_presence, disabled, .. } = record;
        let teamless = record.team() == Some("");
        let Profile {
            user_id,
            name,
            avatar_url,
            who_adds_me,
            custom,
            merged_into,
            former_ids,
            app_data,
            team,
            bot,
            shares_presence: _,
            disabled: _,
            external: _,
            avatar_from_app: _,
        } = profile(record, user);
        Self {
            user_id,
            name,
            avatar_url,
            shares_presence,
            disabled,
            who_adds_me,
            custom,
            merged_into,
            former_ids,
            app_data,
            team,
            teamless,
            bot,
        }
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
/// Also works for a user who has never signed in. Without the scope `users:read`, the response has of the optional fields
/// only those of the request.
#[utoipa::path(patch, path = "/v1/app/users/{user_id}", tag = "App: users", params(UserPath),
    request_body = UserChange, responses((status = 200, description = "The updated user", body = AppUser)))]
pub async fn change_user_as_app(
    app: AsApp,
    Path(path): Path<UserPath>,
    Body(body): Body<UserChange>,
) -> Result<Json<AppUser>, Problem> {
    let UserChange { name, avatar_url, shares_presence, disabled, who_adds_me, custom, app_data, team, teamless, bot } =
        body;
    app.allow(Resource::Ownership, &[("app_data", app_data.is_some())])?;
    app.allow(Resource::Teams, &[("team", team.is_some()), ("teamless", teamless.is_some())])?;
    if team.is_some() && teamless == Some(true) {
        return Err(Problem::new(ErrorCode::BadRequest, "expected `team` or `teamless`, not both"));
    }
    if team.as_deref().is_some_and(teams::has_outer_space) {
        return Err(Problem::new(ErrorCode::BadRequest, teams::OUTER_SPACE));
    }
    let profile = ProfileChange { name, avatar_url, shares_presence, who_adds_me, custom };
    profile.validate()?;
    let fields = Open::new(ProfileFieldsChange { app_data, team, teamless, bot, ..profile.fields() });
    fields.value().validate()?;
    let ProfileChange { name, avatar_url, shares_presence, .. } = profile;
    let user = path.user_id;
    let change = SetProfile { user, origin: SetProfile::FROM_APP, name, avatar_url, shares_presence, disabled, fields };
    let own = change.fields.value();
    let is_personal = change.name.is_some() || change.avatar_url.is_some() || own.custom.or(own.app_data).is_some();
    if is_personal && disabled != Some(false) && app.ask().profile(user).await?.is_some_and(|it| it.was_erased()) {
        return Err(Problem::new(
            ErrorCode::Forbidden,
            "this user was erased; to begin anew, also send `disabled: false`",
        ));
    }
    let record = app.ask().set_profile(&change).await?;
    if disabled == Some(false) && user.is_mapped() {
        // The text of an erased user's id is not stored while they are disabled.
        app.ask().routes.stored_texts().forget(user);
        app.ask().set_profile(&change).await?;
    }
    app.changed(user);
    Ok(Json(if app.has(Resource::Users, Access::Read) { record.into() } else { as_written(record, change) }))
}

/// A profile without the optional fields that the change has not set.
fn as_written(record: ProfileRecord, change: SetProfile) -> AppUser {
    let mut fields = Open::default();
    fields.change(|fields| change.fields.value().apply(fields));
    let record =
        ProfileRecord { name: change.name, avatar_url: change.avatar_url.and(record.avatar_url), fields, ..record };
    AppUser { who_adds_me: change.fields.value().who_adds_me, ..record.into() }
}
