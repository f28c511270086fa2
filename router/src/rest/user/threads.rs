//! Threads. A reply is sent as any message is, with `thread`.

use tertulia_wire::client::{Command, ConversationQuery, ThreadList, ThreadPage, ThreadQuery};

use crate::rest::{
    Json, Problem,
    caller::AsUser,
    extract::{Path, Query},
    params::{ConversationPath, HistoryParams, MessagePath},
};

/// Read a thread
///
/// Returns a message and its replies, paged like the history.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/threads/{message_id}", tag = "Messages",
    params(MessagePath, HistoryParams), responses((status = 200, description = "A page of results", body = ThreadPage)))]
pub async fn get_thread(
    user: AsUser,
    Path(MessagePath { conversation_id, message_id }): Path<MessagePath>,
    Query(HistoryParams { after_seq, before_seq, limit }): Query<HistoryParams>,
) -> Result<Json<ThreadPage>, Problem> {
    let query = ThreadQuery { conversation_id, message_id, after_seq, before_seq, limit };
    user.command(Command::Thread(query)).await.map(Json)
}

/// List your threads
///
/// Returns the threads in which the user has written, each with its number of unread replies.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/threads", tag = "Messages", params(ConversationPath),
    responses((status = 200, description = "The threads", body = ThreadList)))]
pub async fn list_threads(user: AsUser, Path(path): Path<ConversationPath>) -> Result<Json<ThreadList>, Problem> {
    user.command(Command::Threads(ConversationQuery { conversation_id: path.conversation_id })).await.map(Json)
}
