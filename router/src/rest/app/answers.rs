//! The routes by which the app's back end writes an agent's answer, stops it, and decides for an approver.

use axum::http::StatusCode;
use serde::Serialize;
use tertulia_cluster_client::Key;
use tertulia_wire::{
    client::Ack,
    cluster::{AnswerWrite, CallReply, LiveAction, LiveCall, WriterState},
};
use utoipa::ToSchema;

use crate::{
    commands::Caller,
    rest::{
        Json, Problem,
        caller::AsApp,
        cluster::{Done, unexpected},
        extract::{Body, Path, Query},
        params::{ActingParams, ConversationPath, MessagePath},
        user::answers::{NewDecision, NewStop},
    },
};

#[derive(Serialize, ToSchema)]
pub struct AnswerProgress {
    state: WriterState,
    /// In the response to a claim: a secret for the writer to encrypt what readers must not see. It is the same for all
    /// of an agent's answers, whatever the API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_secret: Option<String>,
}

/// Write an answer
///
/// The first request claims the message, and later ones add to it; moderation checks none. Send one at least twice a
/// second, to learn of a stop. After 15 s without one, the server commits the message as `interrupted`. After `conflict`,
/// send everything at offset 0. To commit it, send a message with `answer`, the same `as_user`, and the `temp_id`
/// `answer:{question_id}:{index}`.
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/answers", tag = "App: messages",
    params(ConversationPath, ActingParams), request_body = AnswerWrite,
    responses((status = 200, description = "What to do next", body = AnswerProgress)))]
pub async fn write_answer_as_app(
    app: AsApp,
    Path(ConversationPath { conversation_id: conversation }): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(write): Body<AnswerWrite>,
) -> Result<Json<AnswerProgress>, Problem> {
    write.validate()?;
    let Caller { user, authority, .. } = app.caller(acting.as_user);
    let mut memory_secret = None;
    if write.claim {
        app.require_unsanctioned(acting.as_user, conversation).await?;
        memory_secret = app.memory_secret(user).await?;
    }
    let action = LiveAction::Answer(write);
    let call = LiveCall { conversation, user, authority, origin: None, is_private: false, action };
    match app.ask().call(Key::Conversation(conversation), call).await? {
        CallReply::Live => Ok(Json(AnswerProgress { state: WriterState::Writing, memory_secret })),
        CallReply::Writer(state) => Ok(Json(AnswerProgress { state, memory_secret })),
        _ => Err(unexpected()),
    }
}

/// Stop an answer
///
/// Asks its writer to end it. The request is not stored: repeat it while the stream is open.
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/answers/stop", tag = "App: messages",
    params(ConversationPath), request_body = NewStop, responses((status = 204, description = "Accepted")))]
pub async fn stop_answer_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Body(body): Body<NewStop>,
) -> Result<StatusCode, Problem> {
    let Done = app.command(None, body.command(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Approve or deny
///
/// `as_user` must be one of the approvers, but need not be a member. The first decision wins; later ones get `conflict`.
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/answers/{message_id}/decisions", tag = "App: messages",
    params(MessagePath, ActingParams), request_body = NewDecision, responses((status = 204, description = "Decided")))]
pub async fn decide_approval_as_app(
    app: AsApp,
    Path(path): Path<MessagePath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewDecision>,
) -> Result<StatusCode, Problem> {
    // The event repeats the answer, which this key may not be allowed to read.
    let Ack { .. } = app.command(acting.as_user, body.command(path)).await?;
    Ok(StatusCode::NO_CONTENT)
}
