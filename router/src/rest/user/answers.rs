//! What members can do with an agent's answer.

use axum::http::StatusCode;
use serde::Deserialize;
use tertulia_shard_map::{ConversationId, EventId, Seq, UserId};
use tertulia_wire::client::{Ack, Command, DecideApproval, RetryAnswer, StopAnswer};
use utoipa::ToSchema;

use crate::rest::{
    Json, Problem,
    caller::AsUser,
    cluster::Done,
    extract::{Body, Path},
    params::{ConversationPath, MessagePath},
    schemas,
};

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewStop {
    question_id: EventId,
    /// Stops only this sender's answer.
    sender_id: Option<UserId>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDecision {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::approval_id)]
    approval_id: String,
    approved: bool,
    /// The last event that the user has seen. Later messages stay unread. Ignored for the back end.
    seen_seq: Option<Seq>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewRetry {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    /// The last event that the user has seen. Later messages stay unread.
    seen_seq: Option<Seq>,
}

impl NewStop {
    pub const fn command(self, conversation_id: ConversationId) -> Command {
        Command::StopAnswer(StopAnswer { conversation_id, question_id: self.question_id, sender_id: self.sender_id })
    }
}

impl NewDecision {
    pub fn command(self, MessagePath { conversation_id, message_id }: MessagePath) -> Command {
        let Self { temp_id, approval_id, approved, seen_seq } = self;
        Command::Decide(DecideApproval { conversation_id, message_id, temp_id, approval_id, approved, seen_seq })
    }
}

/// Stop an answer
///
/// Asks its writer to end it. The request is not stored: repeat it while the stream is open.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/answers/stop", tag = "Messages",
    params(ConversationPath), request_body = NewStop, responses((status = 204, description = "Accepted")))]
pub async fn stop_answer(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<NewStop>,
) -> Result<StatusCode, Problem> {
    let Done = user.command(body.command(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Approve or deny
///
/// Only for the approval's approvers, until it expires. The first decision wins; later ones get `conflict`.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/answers/{message_id}/decisions", tag = "Messages",
    params(MessagePath), request_body = NewDecision, responses((status = 200, description = "The event", body = Ack)))]
pub async fn decide_approval(
    user: AsUser,
    Path(path): Path<MessagePath>,
    Body(body): Body<NewDecision>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.command(path)).await.map(Json)
}

/// Retry an answer
///
/// Asks the back end for another attempt. The path names the answer's last message.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/answers/{message_id}/retries", tag = "Messages",
    params(MessagePath), request_body = NewRetry, responses((status = 200, description = "The event", body = Ack)))]
pub async fn retry_answer(
    user: AsUser,
    Path(MessagePath { conversation_id, message_id }): Path<MessagePath>,
    Body(NewRetry { temp_id, seen_seq }): Body<NewRetry>,
) -> Result<Json<Ack>, Problem> {
    user.command(Command::RetryAnswer(RetryAnswer { conversation_id, message_id, temp_id, seen_seq })).await.map(Json)
}
