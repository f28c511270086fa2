//! Signals and streamed messages.

use axum::http::StatusCode;
use serde::Deserialize;
use tertulia_shard_map::{ConversationId, EventId, MessageNo, UserId};
use tertulia_wire::{
    Custom,
    client::{AppendStream, CancelStream, Command, ConversationQuery, SendSignal, StreamList},
};
use utoipa::{IntoParams, ToSchema};

use crate::rest::{
    Json, Problem,
    caller::AsUser,
    cluster::Done,
    extract::{Body, Path},
    params::ConversationPath,
    schemas,
};

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSignal {
    #[schema(schema_with = schemas::signal_name)]
    name: String,
    #[serde(default)]
    #[schema(schema_with = schemas::signal_data)]
    data: Option<Custom>,
    #[serde(default)]
    #[schema(schema_with = schemas::signal_users)]
    user_ids: Option<Vec<UserId>>,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDelta {
    #[schema(schema_with = schemas::temp_id)]
    temp_id: String,
    #[schema(schema_with = schemas::stream_offset)]
    offset: u32,
    #[schema(schema_with = schemas::stream_text)]
    text: String,
    /// The first message of the thread that the message will reply in.
    thread: Option<EventId>,
    /// Fails with `conflict` unless this is the conversation's newest `message_no`.
    if_last_message_no: Option<MessageNo>,
    /// Whether the text is full Markdown. Only for the back end.
    #[serde(default)]
    #[schema(nullable)]
    markdown: bool,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub struct StreamPath {
    conversation_id: ConversationId,
    #[param(schema_with = schemas::temp_id)]
    temp_id: String,
}

impl NewSignal {
    pub fn command(self, conversation_id: ConversationId) -> Command {
        let Self { name, data, user_ids } = self;
        Command::Signal(SendSignal { conversation_id, name, data, user_ids })
    }
}

impl NewDelta {
    pub fn command(self, conversation_id: ConversationId) -> Command {
        let Self { temp_id, offset, text, thread, if_last_message_no, markdown } = self;
        Command::AppendStream(AppendStream {
            conversation_id,
            temp_id,
            offset,
            text,
            thread,
            if_last_message_no,
            markdown,
        })
    }
}

impl StreamPath {
    pub fn cancellation(self) -> Command {
        Command::CancelStream(CancelStream { conversation_id: self.conversation_id, temp_id: self.temp_id })
    }
}

/// Send a signal
///
/// Reaches the members who are online, and is not stored.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/signals", tag = "Messages",
    params(ConversationPath), request_body = NewSignal, responses((status = 204, description = "Accepted")))]
pub async fn send_signal(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<NewSignal>,
) -> Result<StatusCode, Problem> {
    let Done = user.command(body.command(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Append to a stream
///
/// Shows more of a message that is being written. After `conflict`, send the whole text at offset 0. Commit the stream
/// by sending a message with the same `temp_id`.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/streams", tag = "Messages",
    params(ConversationPath), request_body = NewDelta, responses((status = 204, description = "Appended")))]
pub async fn append_stream(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<NewDelta>,
) -> Result<StatusCode, Problem> {
    let Done = user.command(body.command(path.conversation_id)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List open streams
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/streams", tag = "Messages",
    params(ConversationPath), responses((status = 200, description = "The text so far of each", body = StreamList)))]
pub async fn list_streams(user: AsUser, Path(path): Path<ConversationPath>) -> Result<Json<StreamList>, Problem> {
    user.command(Command::Streams(ConversationQuery { conversation_id: path.conversation_id })).await.map(Json)
}

/// Cancel a stream
#[utoipa::path(delete, path = "/v1/conversations/{conversation_id}/streams/{temp_id}", tag = "Messages",
    params(StreamPath), responses((status = 204, description = "No longer open")))]
pub async fn cancel_stream(user: AsUser, Path(path): Path<StreamPath>) -> Result<StatusCode, Problem> {
    let Done = user.command(path.cancellation()).await?;
    Ok(StatusCode::NO_CONTENT)
}
