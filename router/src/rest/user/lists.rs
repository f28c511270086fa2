//! The badge, who reacted, and who is online.

use tertulia_wire::client::{
    Badge, BadgeQuery, Command, ConversationQuery, OnlineMembers, ReactionPage, ReactionsQuery,
};

use crate::rest::{
    Json, Problem,
    caller::AsUser,
    extract::{Path, Query},
    params::{ConversationPath, MessagePath, ReactionsParams},
};

/// Get the badge
///
/// Counts the user's unread messages, without muted conversations and without what was deleted or has expired.
#[utoipa::path(get, path = "/v1/badge", tag = "Sync",
    responses((status = 200, description = "The number for the app's icon", body = Badge)))]
pub async fn get_badge(user: AsUser) -> Result<Json<Badge>, Problem> {
    user.command(Command::Badge(BadgeQuery {})).await.map(Json)
}

/// List who reacted
///
/// Returns the users who have a reaction to the message, each with their emojis.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/messages/{message_id}/reactions", tag = "Messages",
    params(MessagePath, ReactionsParams), responses((status = 200, description = "A page of results", body = ReactionPage)))]
pub async fn list_reactions(
    user: AsUser,
    Path(path): Path<MessagePath>,
    Query(params): Query<ReactionsParams>,
) -> Result<Json<ReactionPage>, Problem> {
    user.command(reactions(path, params)).await.map(Json)
}

pub fn reactions(path: MessagePath, params: ReactionsParams) -> Command {
    let (MessagePath { conversation_id, message_id }, ReactionsParams { emoji, after, limit }) = (path, params);
    Command::Reactions(ReactionsQuery { conversation_id, message_id, emoji, after, limit })
}

/// List who is online
///
/// Leaves out members who hide their presence or have a block with the user. A large group answers `forbidden`.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/online", tag = "Conversations", params(ConversationPath),
    responses((status = 200, description = "The members who are online", body = OnlineMembers)))]
pub async fn list_online(user: AsUser, Path(path): Path<ConversationPath>) -> Result<Json<OnlineMembers>, Problem> {
    user.command(Command::Online(ConversationQuery { conversation_id: path.conversation_id })).await.map(Json)
}
