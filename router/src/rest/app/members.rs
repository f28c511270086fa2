//! Routes by which the back end does what otherwise only a user's own client does: marks, typing, kept state and blocks.

use axum::http::StatusCode;
use serde::Deserialize;
use tertulia_shard_map::UserId;
use tertulia_wire::client::{BlockList, BlockQuery, Command, KeptConversation, ListBlocks, Marked, SetTyping};
use utoipa::{IntoParams, ToSchema};

use crate::rest::{
    Json, Problem,
    bodies::Watermark,
    caller::AsApp,
    cluster::Done,
    extract::{Body, Path, Query},
    params::{ActingParams, BlocksParams, ConversationPath, MemberPath, UserPath},
    user::settings::KeptUpdate,
};

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub struct BlockPath {
    /// The user who blocks.
    user_id: UserId,
    other_id: UserId,
}

/// The start or the end of typing.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TypingChange {
    typing: bool,
}

/// Mark as delivered for a member
#[utoipa::path(put, path = "/v1/app/conversations/{conversation_id}/members/{user_id}/delivered", tag = "App: conversations",
    params(MemberPath), request_body = Watermark, responses((status = 200, description = "The current watermarks", body = Marked)))]
pub async fn mark_delivered_as_app(
    app: AsApp,
    Path(path): Path<MemberPath>,
    Body(body): Body<Watermark>,
) -> Result<Json<Marked>, Problem> {
    app.command(Some(path.user_id), Command::Delivered(body.of(path.conversation_id))).await.map(Json)
}

/// Mark as read for a member
///
/// The others get a receipt, and timers that wait for this member start.
#[utoipa::path(put, path = "/v1/app/conversations/{conversation_id}/members/{user_id}/read", tag = "App: conversations",
    params(MemberPath), request_body = Watermark, responses((status = 200, description = "The current watermarks", body = Marked)))]
pub async fn mark_read_as_app(
    app: AsApp,
    Path(path): Path<MemberPath>,
    Body(body): Body<Watermark>,
) -> Result<Json<Marked>, Problem> {
    app.command(Some(path.user_id), Command::Read(body.of(path.conversation_id))).await.map(Json)
}

/// Set a member's own state of a conversation
///
/// Pins, archives, hides, mutes or clears the conversation for this user.
#[utoipa::path(patch, path = "/v1/app/conversations/{conversation_id}/members/{user_id}/kept", tag = "App: conversations",
    params(MemberPath), request_body = KeptUpdate, responses((status = 204, description = "Changed")))]
pub async fn keep_conversation_as_app(
    app: AsApp,
    Path(path): Path<MemberPath>,
    Body(body): Body<KeptUpdate>,
) -> Result<StatusCode, Problem> {
    // Discard the result, because it contains the user's draft.
    let _: KeptConversation = app.command(Some(path.user_id), body.of(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Show typing
///
/// Tells the members who are online that `as_user`, who must be a member, or else the app is typing. It lasts six seconds unless it
/// is repeated. Delivery is not guaranteed.
#[utoipa::path(put, path = "/v1/app/conversations/{conversation_id}/typing", tag = "App: messages",
    params(ConversationPath, ActingParams), request_body = TypingChange, responses((status = 204, description = "Accepted")))]
pub async fn set_typing_as_app(
    app: AsApp,
    Path(ConversationPath { conversation_id }): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(TypingChange { typing }): Body<TypingChange>,
) -> Result<StatusCode, Problem> {
    let Done = app.command(acting.as_user, Command::Typing(SetTyping { conversation_id, typing })).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List whom a user blocks
#[utoipa::path(get, path = "/v1/app/users/{user_id}/blocks", tag = "App: users", params(UserPath, BlocksParams),
    responses((status = 200, description = "A page of results", body = BlockList)))]
pub async fn list_blocks_as_app(
    app: AsApp,
    Path(path): Path<UserPath>,
    Query(BlocksParams { after, limit }): Query<BlocksParams>,
) -> Result<Json<BlockList>, Problem> {
    app.command(Some(path.user_id), Command::Blocks(ListBlocks { after, limit })).await.map(Json)
}

/// Block for a user
///
/// It is the user's own block: they can lift it, and it counts towards their rate limit.
#[utoipa::path(put, path = "/v1/app/users/{user_id}/blocks/{other_id}", tag = "App: users", params(BlockPath),
    responses((status = 204, description = "Blocked")))]
pub async fn block_as_app(app: AsApp, Path(path): Path<BlockPath>) -> Result<StatusCode, Problem> {
    let Done = app.command(Some(path.user_id), Command::Block(BlockQuery { user_id: path.other_id })).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Unblock for a user
#[utoipa::path(delete, path = "/v1/app/users/{user_id}/blocks/{other_id}", tag = "App: users", params(BlockPath),
    responses((status = 204, description = "No longer blocked")))]
pub async fn unblock_as_app(app: AsApp, Path(path): Path<BlockPath>) -> Result<StatusCode, Problem> {
    let Done = app.command(Some(path.user_id), Command::Unblock(BlockQuery { user_id: path.other_id })).await?;
    Ok(StatusCode::NO_CONTENT)
}
