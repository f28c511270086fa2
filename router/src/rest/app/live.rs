//! Signals and streamed messages of the app's back end.

use axum::http::StatusCode;
use tertulia_wire::client::{Command, ConversationQuery, StreamList};

use crate::rest::{
    Json, Problem,
    caller::AsApp,
    cluster::Done,
    extract::{Body, Path, Query},
    params::{ActingParams, ConversationPath},
    user::live::{NewDelta, NewSignal, StreamPath},
};

/// Send a signal
///
/// Reaches the members who are online, and is not stored. The sender is `as_user`, or else the app itself.
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/signals", tag = "App: messages",
    params(ConversationPath, ActingParams), request_body = NewSignal,
    responses((status = 204, description = "Accepted")))]
pub async fn send_signal_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewSignal>,
) -> Result<StatusCode, Problem> {
    let Done = app.command(acting.as_user, body.command(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Append to a stream
///
/// Shows more of a message that is being written; moderation does not check it. After `conflict`, send the whole text
/// at offset 0. Commit the stream by sending a message with the same `temp_id` and `as_user`.
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/streams", tag = "App: messages",
    params(ConversationPath, ActingParams), request_body = NewDelta,
    responses((status = 204, description = "Appended")))]
pub async fn append_stream_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewDelta>,
) -> Result<StatusCode, Problem> {
    let Done = app.command(acting.as_user, body.command(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List open streams
///
/// Includes those that only their senders see.
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}/streams", tag = "App: messages",
    params(ConversationPath), responses((status = 200, description = "The text so far of each", body = StreamList)))]
pub async fn list_streams_as_app(app: AsApp, Path(path): Path<ConversationPath>) -> Result<Json<StreamList>, Problem> {
    app.command(None, Command::Streams(ConversationQuery { conversation_id: path.conversation_id })).await.map(Json)
}

/// Cancel a stream
#[utoipa::path(delete, path = "/v1/app/conversations/{conversation_id}/streams/{temp_id}", tag = "App: messages",
    params(StreamPath, ActingParams), responses((status = 204, description = "No longer open")))]
pub async fn cancel_stream_as_app(
    app: AsApp,
    Path(path): Path<StreamPath>,
    Query(acting): Query<ActingParams>,
) -> Result<StatusCode, Problem> {
    let Done = app.command(acting.as_user, path.cancellation()).await?;
    Ok(StatusCode::NO_CONTENT)
}
