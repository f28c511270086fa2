//! Routes for blocking users.

use axum::http::StatusCode;
use tertulia_wire::client::{BlockList, BlockQuery, Command, ListBlocks};

use crate::rest::{
    Json, Problem,
    caller::AsUser,
    cluster::Done,
    extract::{Path, Query},
    params::{BlocksParams, UserPath},
};

/// List blocked users
///
/// The list is ordered by user id.
#[utoipa::path(get, path = "/v1/blocks", tag = "Blocks", params(BlocksParams),
    responses((status = 200, description = "A page of results", body = BlockList)))]
pub async fn list_blocks(user: AsUser, Query(params): Query<BlocksParams>) -> Result<Json<BlockList>, Problem> {
    let BlocksParams { after, limit } = params;
    user.command(Command::Blocks(ListBlocks { after, limit })).await.map(Json)
}

/// Block a user
///
/// The two users can no longer write in their direct conversation, or see each other's presence and receipts. The
/// blocked user is not notified.
#[utoipa::path(put, path = "/v1/blocks/{user_id}", tag = "Blocks", params(UserPath),
    responses((status = 204, description = "Blocked")))]
pub async fn block(user: AsUser, Path(path): Path<UserPath>) -> Result<StatusCode, Problem> {
    let Done = user.command(Command::Block(BlockQuery { user_id: path.user_id })).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Unblock a user
#[utoipa::path(delete, path = "/v1/blocks/{user_id}", tag = "Blocks", params(UserPath),
    responses((status = 204, description = "No longer blocked")))]
pub async fn unblock(user: AsUser, Path(path): Path<UserPath>) -> Result<StatusCode, Problem> {
    let Done = user.command(Command::Unblock(BlockQuery { user_id: path.user_id })).await?;
    Ok(StatusCode::NO_CONTENT)
}
