//! A user's badge, who reacted, and who is online, for the app's back end.

use tertulia_wire::client::{Badge, BadgeQuery, Command, ConversationQuery, OnlineMembers, ReactionPage};

use crate::rest::{
    Json, Problem,
    caller::AsApp,
    extract::{Path, Query},
    params::{ConversationPath, MessagePath, ReactionsParams, UserPath},
    user::lists::reactions,
};

/// Get a user's badge
///
/// Counts the user's unread messages, without muted conversations and without what was deleted or has expired.
#[utoipa::path(get, path = "/v1/app/users/{user_id}/badge", tag = "App: conversations", params(UserPath),
    responses((status = 200, description = "The number for the app's icon", body = Badge)))]
pub async fn get_badge_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<Json<Badge>, Problem> {
    app.command(Some(path.user_id), Command::Badge(BadgeQuery {})).await.map(Json)
}

/// List who reacted
///
/// Returns the users who have a reaction to the message, each with their emojis.
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}/messages/{message_id}/reactions", tag = "App: messages",
    params(MessagePath, ReactionsParams), responses((status = 200, description = "A page of results", body = ReactionPage)))]
pub async fn list_reactions_as_app(
    app: AsApp,
    Path(path): Path<MessagePath>,
    Query(params): Query<ReactionsParams>,
) -> Result<Json<ReactionPage>, Problem> {
    app.command(None, reactions(path, params)).await.map(Json)
}

/// List who is online
///
/// Includes members who hide their presence from other users. A large group answers `forbidden`.
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}/online", tag = "App: conversations",
    params(ConversationPath), responses((status = 200, description = "The members who are online", body = OnlineMembers)))]
pub async fn list_online_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
) -> Result<Json<OnlineMembers>, Problem> {
    app.command(None, Command::Online(ConversationQuery { conversation_id: path.conversation_id })).await.map(Json)
}
