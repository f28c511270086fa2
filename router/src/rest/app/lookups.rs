//! What the app's back end and the desk look up about users: names, devices and conversations.

use tertulia_cluster_client::Key;
use tertulia_runtime::config::{Access, Resource};
use tertulia_wire::client::{Command, ErrorCode, ProfileList, ProfileQuery};

use crate::rest::{
    Json, Problem,
    caller::AsApp,
    extract::{Path, Query},
    params::{ListParams, UserPath, UsersParams},
    user::{
        conversations::{ConversationList, list_of, read_of},
        devices::{DeviceList, devices_of},
    },
};

/// Get users
///
/// Returns the public profiles of those of the given users who are known, in any order.
#[utoipa::path(get, path = "/v1/app/users", tag = "App: users", params(UsersParams),
    responses((status = 200, description = "The users that exist", body = ProfileList)))]
pub async fn get_users_as_app(app: AsApp, Query(params): Query<UsersParams>) -> Result<Json<ProfileList>, Problem> {
    app.command(None, Command::Profiles(ProfileQuery { user_ids: params.user_ids })).await.map(Json)
}

/// List a user's devices
///
/// Returns the devices that receive push notifications, without their tokens.
#[utoipa::path(get, path = "/v1/app/users/{user_id}/devices", tag = "App: users", params(UserPath),
    responses((status = 200, description = "The devices", body = DeviceList)))]
pub async fn list_devices_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<Json<DeviceList>, Problem> {
    devices_of(&app.ask(), path.user_id).await.map(Json)
}

/// List a user's conversations
///
/// Returns the user's conversation list, newest first, without `kept`, which holds the user's drafts. With `previews`
/// the key also needs the scope `messages:read`.
#[utoipa::path(get, path = "/v1/app/users/{user_id}/conversations", tag = "App: conversations",
    params(UserPath, ListParams), responses((status = 200, description = "A page of results", body = ConversationList)))]
pub async fn list_conversations_as_app(
    app: AsApp,
    Path(path): Path<UserPath>,
    Query(params): Query<ListParams>,
) -> Result<Json<ConversationList>, Problem> {
    if params.previews && !app.has(Resource::Messages, Access::Read) {
        return Err(Problem::new(ErrorCode::Forbidden, "`previews` needs an API key with the scope `messages:read`"));
    }
    let (ask, read) = (app.ask(), read_of(path.user_id, &params)?);
    // Bypass the user's rate limit, which the user could use up to hide the list.
    let page = ask.call(Key::User(read.user), read.clone()).await?;
    let mut list = list_of(&ask, &read, &params, page).await;
    list.conversations.iter_mut().for_each(|row| row.kept = None);
    Ok(Json(list))
}
