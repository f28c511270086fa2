//! Routes to update a conversation, join a group, and change the user's own state of a conversation.

use serde::Deserialize;
use tertulia_shard_map::ConversationId;
use tertulia_wire::client::{
    Ack, Command, JoinConversation, KeepConversation, KeptChange, KeptConversation, ThreadMark, UnreadableRange,
};
use utoipa::ToSchema;

use crate::rest::{
    Json, Problem,
    bodies::ConversationUpdate,
    caller::AsUser,
    extract::{Body, Path},
    params::ConversationPath,
    schemas,
};

/// A request to join a group.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    /// An invitation's code. Not needed for an open group.
    code: Option<String>,
}

/// A change to the user's own state of a conversation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct KeptUpdate {
    change: Option<KeptChange>,
    threads_read: Option<Vec<ThreadMark>>,
    /// Changes `unreadable` in the kept states of both its users, who must be members.
    unreadable: Option<UnreadableRange>,
}

impl KeptUpdate {
    pub fn of(self, conversation_id: ConversationId) -> Command {
        let (change, threads_read) = (self.change.unwrap_or_default(), self.threads_read.unwrap_or_default());
        Command::Keep(KeepConversation { conversation_id, change, threads_read, unreadable: self.unreadable })
    }
}

/// Update a conversation
///
/// Changes its name, description, picture, pins, invitations, rights, timer, retention or `custom`. The change is atomic.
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
/// Joins an open group, or any group with an invitation's code.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/join", tag = "Conversations", params(ConversationPath),
    request_body = JoinRequest, responses((status = 200, description = "The event", body = Ack)))]
pub async fn join_conversation(
    user: AsUser,
    Path(ConversationPath { conversation_id }): Path<ConversationPath>,
    Body(JoinRequest { temp_id, code }): Body<JoinRequest>,
) -> Result<Json<Ack>, Problem> {
    user.command(Command::Join(JoinConversation { conversation_id, temp_id, code })).await.map(Json)
}

/// Set your own state of a conversation
///
/// Pins, archives, hides or mutes the conversation, marks it unread, or saves a draft. The change applies only to this
/// user, on all devices.
#[utoipa::path(patch, path = "/v1/conversations/{conversation_id}/kept", tag = "Conversations", params(ConversationPath),
    request_body = KeptUpdate, responses((status = 200, description = "The user's state of the conversation", body = KeptConversation)))]
pub async fn keep_conversation(
    user: AsUser,
    Path(ConversationPath { conversation_id }): Path<ConversationPath>,
    Body(body): Body<KeptUpdate>,
) -> Result<Json<KeptConversation>, Problem> {
    user.command(body.of(conversation_id)).await.map(Json)
}
