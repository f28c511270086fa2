//! Routes for messages, edits, deletions, reactions and receipts.

use axum::http::StatusCode;
use tertulia_wire::client::{Ack, Command, DeleteMessage, HistoryPage, HistoryQuery, Marked};

use crate::rest::{
    Json, Problem,
    bodies::{NewMessage, NewReaction, Watermark},
    caller::AsUser,
    extract::{Body, Path, Query},
    params::{ConversationPath, HistoryParams, MessagePath, OnceParams, UserPath},
};

/// Read the history
///
/// Returns events in `seq` order, without gaps. Messages have their current content. A page ends at about 512 KiB of
/// content.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/messages", tag = "Messages",
    params(ConversationPath, HistoryParams), responses((status = 200, description = "A page of results", body = HistoryPage)))]
pub async fn list_messages(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Query(params): Query<HistoryParams>,
) -> Result<Json<HistoryPage>, Problem> {
    user.command(history(path, params)).await.map(Json)
}

/// Shared with the app's view of a conversation.
pub fn history(path: ConversationPath, params: HistoryParams) -> Command {
    let HistoryParams { after_seq, before_seq, limit } = params;
    Command::History(HistoryQuery { conversation_id: path.conversation_id, after_seq, before_seq, limit })
}

/// Send a message
///
/// The response comes after the message is durably committed. A retry with the same `temp_id` and content gets the same
/// response.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/messages", tag = "Messages", params(ConversationPath),
    request_body = NewMessage, responses((status = 201, description = "The message", body = Ack)))]
pub async fn send_message(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<NewMessage>,
) -> Result<(StatusCode, Json<Ack>), Problem> {
    Ok((StatusCode::CREATED, Json(user.command(body.for_conversation(path.conversation_id)).await?)))
}

/// Send a message to a user
///
/// Sends in the direct conversation with this user. The first message creates the conversation.
#[utoipa::path(post, path = "/v1/users/{user_id}/messages", tag = "Messages", params(UserPath),
    request_body = NewMessage, responses((status = 201, description = "The message", body = Ack)))]
pub async fn send_direct_message(
    user: AsUser,
    Path(path): Path<UserPath>,
    Body(body): Body<NewMessage>,
) -> Result<(StatusCode, Json<Ack>), Problem> {
    Ok((StatusCode::CREATED, Json(user.command(body.for_user(path.user_id)).await?)))
}

/// Edit a message
///
/// Replaces the whole content of one of your own messages. `message` in the response is the edit event.
#[utoipa::path(put, path = "/v1/conversations/{conversation_id}/messages/{message_id}", tag = "Messages",
    params(MessagePath), request_body = NewMessage, responses((status = 200, description = "The event", body = Ack)))]
pub async fn edit_message(
    user: AsUser,
    Path(path): Path<MessagePath>,
    Body(body): Body<NewMessage>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.in_place_of(path.conversation_id, path.message_id)?).await.map(Json)
}

/// Delete a message
///
/// Permanently removes the content for everyone. The message keeps its `seq`. You can delete your own messages; admins
/// can delete anyone's.
#[utoipa::path(delete, path = "/v1/conversations/{conversation_id}/messages/{message_id}", tag = "Messages",
    params(MessagePath, OnceParams), responses((status = 200, description = "The event", body = Ack)))]
pub async fn delete_message(
    user: AsUser,
    Path(path): Path<MessagePath>,
    Query(OnceParams { temp_id, seen_seq }): Query<OnceParams>,
) -> Result<Json<Ack>, Problem> {
    user.command(deletion(path, temp_id).with_seen_seq(seen_seq)).await.map(Json)
}

pub fn deletion(path: MessagePath, temp_id: String) -> Command {
    let MessagePath { conversation_id, message_id } = path;
    Command::Delete(DeleteMessage::new(conversation_id, message_id, temp_id))
}

/// React to a message
///
/// Adds a reaction. Set `change` to `remove` to remove it.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/messages/{message_id}/reactions", tag = "Messages",
    params(MessagePath), request_body = NewReaction, responses((status = 200, description = "The event", body = Ack)))]
pub async fn react(
    user: AsUser,
    Path(path): Path<MessagePath>,
    Body(body): Body<NewReaction>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.to(path.conversation_id, path.message_id)).await.map(Json)
}

/// Mark as delivered
///
/// Reports that all events up to `seq` have reached one of the user's devices. Watermarks only grow, so a lower `seq`
/// has no effect.
#[utoipa::path(put, path = "/v1/conversations/{conversation_id}/delivered", tag = "Receipts", params(ConversationPath),
    request_body = Watermark, responses((status = 200, description = "The current watermarks", body = Marked)))]
pub async fn mark_delivered(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<Watermark>,
) -> Result<Json<Marked>, Problem> {
    user.command(Command::Delivered(body.of(path.conversation_id))).await.map(Json)
}

/// Mark as read
///
/// Reports that the user has seen all events up to `seq`. This lowers `unread` on all devices.
#[utoipa::path(put, path = "/v1/conversations/{conversation_id}/read", tag = "Receipts", params(ConversationPath),
    request_body = Watermark, responses((status = 200, description = "The current watermarks", body = Marked)))]
pub async fn mark_read(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<Watermark>,
) -> Result<Json<Marked>, Problem> {
    user.command(Command::Read(body.of(path.conversation_id))).await.map(Json)
}
