//! A conversation's own fields, the way in that they open, and how the user keeps the conversation.

use axum::Json;
use serde::Deserialize;
use tertulia_wire::client::{
    Ack, Command, JoinConversation, KeepConversation, KeptChange, KeptConversation, ThreadMark,
};
use utoipa::ToSchema;

use crate::rest::{
    Problem,
    bodies::ConversationUpdate,
    caller::AsUser,
    extract::{Body, Path},
    params::ConversationPath,
    schemas,
};

/// What lets the user into a group.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    /// Of an invitation; not needed for an open group.
    code: Option<String>,
}

/// What changes of how the user keeps a conversation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KeptUpdate {
    change: Option<KeptChange>,
    threads_read: Option<Vec<ThreadMark>>,
}

/// Update a conversation
///
/// Its name, description, picture, pins, invitations, rights and `custom`. All of the change is made, or nothing.
#[utoipa::path(patch, path = "/v1/conversations/{conversation_id}/settings", tag = "Conversations", params(ConversationPath),
    request_body = ConversationUpdate, responses((status = 200, description = "The event", body = Ack)))]
pub async fn update_conversation(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<ConversationUpdate>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.of(path.conversation_id)).await.map(Json)
}

/// Join a group
///
/// An open one, or any with the code of an invitation.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/join", tag = "Conversations", params(ConversationPath),
    request_body = JoinRequest, responses((status = 200, description = "The event", body = Ack)))]
pub async fn join_conversation(
    user: AsUser,
    Path(ConversationPath { conversation_id }): Path<ConversationPath>,
    Body(JoinRequest { temp_id, code }): Body<JoinRequest>,
) -> Result<Json<Ack>, Problem> {
    user.command(Command::Join(JoinConversation { conversation_id, temp_id, code })).await.map(Json)
}

/// Keep a conversation
///
/// Pinned, archived, hidden, marked unread, muted, with a draft: for this user alone, on all devices.
#[utoipa::path(patch, path = "/v1/conversations/{conversation_id}/kept", tag = "Conversations", params(ConversationPath),
    request_body = KeptUpdate, responses((status = 200, description = "How it is kept now", body = KeptConversation)))]
pub async fn keep_conversation(
    user: AsUser,
    Path(ConversationPath { conversation_id }): Path<ConversationPath>,
    Body(body): Body<KeptUpdate>,
) -> Result<Json<KeptConversation>, Problem> {
    let (change, threads_read) = (body.change.unwrap_or_default(), body.threads_read.unwrap_or_default());
    user.command(Command::Keep(KeepConversation { conversation_id, change, threads_read })).await.map(Json)
}
