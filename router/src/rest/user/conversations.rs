//! Routes for the conversation list and for groups.

use axum::http::StatusCode;
use serde::Serialize;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::{Ack, Command, ConversationInfo, ConversationQuery, ConversationRow, ErrorCode, LeaveConversation},
    cluster::{InboxPosition, InboxRead, InboxRows},
    limits::{SYNC_PAGE_DEFAULT, SYNC_PAGE_MAX},
};
use utoipa::ToSchema;

use crate::rest::{
    Json, Problem,
    bodies::{IdempotencyKey, NewConversation, NewName},
    caller::AsUser,
    cluster::ClusterAccess,
    cursor::Cursor,
    extract::{Body, Path, Query},
    params::{ConversationPath, ListParams},
};

/// A page of the conversation list, newest first.
#[derive(Debug, Serialize, ToSchema)]
pub struct ConversationList {
    pub conversations: Vec<ConversationRow>,
    pagination: Pagination,
    /// The sum of `unread_visible` over all conversations. It is an estimate except on the first page.
    unread_total: u64,
    /// With `previews`, on the first page: the number for the app's icon.
    #[serde(skip_serializing_if = "Option::is_none")]
    badge: Option<u64>,
}

/// How to get the next page.
#[derive(Debug, Serialize, ToSchema)]
pub struct Pagination {
    has_more: bool,
    /// Pass this as `cursor` to get the next page. Absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_cursor: Option<String>,
    /// The requested page size.
    limit: u32,
}

/// List conversations
///
/// Returns the user's conversations, ordered by their newest event, newest first. A conversation that gets a new event
/// while you page moves to a page that you have already read. Use `sync` to follow changes. A conversation
/// with `hidden_until_message` is left out while it has no message, and so is a room that the user no longer follows.
/// So a page can be shorter than `limit`.
#[utoipa::path(get, path = "/v1/conversations", tag = "Conversations", params(ListParams),
    responses((status = 200, description = "A page of results", body = ConversationList)))]
pub async fn list_conversations(
    user: AsUser,
    Query(params): Query<ListParams>,
) -> Result<Json<ConversationList>, Problem> {
    let (ask, read) = (user.ask(), read_of(user.id(), &params)?);
    let page = ask.inbox(read.user, read.before, read.limit).await?;
    let steps = ask.steps();
    let hidden = steps.hidden(read.user, &page.rows).await;
    let mut list = list_of(&ask, &read, &params, page).await;
    list.conversations.retain(|row| !hidden.contains(&row.conversation_id) && !row.is_unfollowed());
    Ok(Json(list))
}

/// Shared with the app's view of a user, as is [`list_of`].
pub fn read_of(user: UserId, params: &ListParams) -> Result<InboxRead, Problem> {
    let limit = params.limit.unwrap_or(SYNC_PAGE_DEFAULT);
    if !(1..=SYNC_PAGE_MAX).contains(&limit) {
        let detail = format!("`limit`: expected 1 to {SYNC_PAGE_MAX}, got {limit}");
        return Err(Problem::new(ErrorCode::BadRequest, detail));
    }
    Ok(InboxRead { user, before: params.cursor.as_ref().map(|cursor| cursor.0), limit })
}

pub async fn list_of(
    ask: &ClusterAccess<'_>,
    read: &InboxRead,
    params: &ListParams,
    page: InboxRows,
) -> ConversationList {
    let InboxRead { user, before, limit } = *read;
    let last = page.rows.last().filter(|_| page.has_more);
    let end = last.map(|row| Cursor(InboxPosition { last_at_ms: row.last_at_ms, conversation: row.conversation }));
    let pagination = Pagination { has_more: end.is_some(), next_cursor: end.map(|cursor| cursor.to_string()), limit };
    let steps = ask.steps();
    let totals = steps.totals(user, page.unread_total, before.is_none(), params.previews);
    let (mut conversations, (unread_total, badge)) =
        tokio::join!(steps.listed(user, page.rows, params.previews), totals);
    if let Some(attachments) = ask.attachments {
        attachments.receipts().add_to_previews(&mut conversations);
    }
    if let Some(screen) = ask.screen {
        screen.moderation.pictures().hide_in_rows(&mut conversations);
    }
    ConversationList { conversations, pagination, unread_total, badge }
}

/// Create a group
///
/// Direct conversations need not be created: the first message to a user creates one.
#[utoipa::path(post, path = "/v1/conversations", tag = "Conversations", request_body = NewConversation,
    responses((status = 201, description = "The event that created the group", body = Ack)))]
pub async fn create_conversation(
    user: AsUser,
    Body(body): Body<NewConversation>,
) -> Result<(StatusCode, Json<Ack>), Problem> {
    Ok((StatusCode::CREATED, Json(user.command(body.command()).await?)))
}

/// Get a conversation
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}", tag = "Conversations", params(ConversationPath),
    responses((status = 200, description = "The conversation", body = ConversationInfo)))]
pub async fn get_conversation(
    user: AsUser,
    Path(path): Path<ConversationPath>,
) -> Result<Json<ConversationInfo>, Problem> {
    let query = ConversationQuery { conversation_id: path.conversation_id };
    user.command(Command::Conversation(query)).await.map(Json)
}

/// Rename a group
#[utoipa::path(patch, path = "/v1/conversations/{conversation_id}", tag = "Conversations", params(ConversationPath),
    request_body = NewName, responses((status = 200, description = "The event", body = Ack)))]
pub async fn rename_conversation(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<NewName>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.of(path.conversation_id)).await.map(Json)
}

/// Leave a group
///
/// If the only owner leaves, the longest-standing admin becomes the owner, or else the longest-standing member, but never a guest.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/leave", tag = "Conversations",
    params(ConversationPath), request_body = IdempotencyKey, responses((status = 200, description = "The event", body = Ack)))]
pub async fn leave_conversation(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(IdempotencyKey { temp_id }): Body<IdempotencyKey>,
) -> Result<Json<Ack>, Problem> {
    let leave = LeaveConversation { conversation_id: path.conversation_id, temp_id };
    user.command(Command::Leave(leave)).await.map(Json)
}
