//! Routes to announce, complete and download files.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{AttachmentId, Seq, UserId};
use tertulia_wire::{
    client::{ClientEventKind, Command, ErrorCode, FileAttachment, HistoryPage, HistoryQuery},
    cluster::LEVEL,
};
use utoipa::ToSchema;

use crate::{
    attachments::{Attachments, Link, Upload, UploadRequest},
    rest::{
        Json, Problem,
        caller::AsUser,
        cluster::ClusterAccess,
        extract::{Body, Path},
        params::{AttachmentPath, FilePath},
        schemas,
    },
};

/// A file that is about to be uploaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAttachment {
    #[schema(schema_with = schemas::filename)]
    filename: String,
    #[schema(schema_with = schemas::media_type)]
    content_type: String,
    #[schema(schema_with = schemas::file_bytes)]
    size_bytes: u64,
}

/// Where to upload an announced file.
#[derive(Debug, Serialize, ToSchema)]
pub struct AnnouncedAttachment {
    attachment_id: AttachmentId,
    /// Accepts one `PUT` of the file, with exactly `headers`, until `expires_at_ms`.
    upload_url: String,
    headers: BTreeMap<&'static str, String>,
    expires_at_ms: i64,
    /// Pass this when you complete the upload, within a day.
    ticket: String,
}

/// A file that was uploaded.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct UploadedAttachment {
    #[schema(schema_with = schemas::filename)]
    filename: String,
    #[schema(schema_with = schemas::ticket)]
    ticket: Option<String>,
}

/// A link to download a file.
#[derive(Debug, Serialize, ToSchema)]
pub struct AttachmentLink {
    pub url: String,
    /// When the URL expires. Absent if it never does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_at_ms: Option<i64>,
}

/// Announce a file
///
/// This is the first of three steps. Next, `PUT` the file to `upload_url`, then complete the upload. The operator sets
/// the allowed types and the maximum size.
#[utoipa::path(post, path = "/v1/attachments", tag = "Attachments", request_body = NewAttachment,
    responses((status = 201, description = "The upload URL", body = AnnouncedAttachment)))]
pub async fn announce_attachment(
    user: AsUser,
    Body(body): Body<NewAttachment>,
) -> Result<(StatusCode, Json<AnnouncedAttachment>), Problem> {
    let ask = user.ask();
    // Check first, so that no rate limit is used up when attachments are disabled.
    available(&ask)?;
    let size_bytes = body.size_bytes;
    let upload = announce(&ask, user.id(), body)?;
    let left = ask.limits.admit_upload(user.id(), size_bytes).await.map_err(|limited| ask.refused_by(limited))?;
    ask.record_allowance(left);
    if ask.routes.level() >= LEVEL {
        ask.routes.ask(Key::User(user.id()), upload.release(user.id()), ask.deadline, ask.trace).await?;
    }
    Ok(announced(upload))
}

/// Complete an upload
///
/// Checks that the file matches its announcement, and makes it immutable. Returns the attachment to put in a message,
/// with its `receipt`. Repeating the request with the same id and name returns the same attachment while the file exists.
/// A file that is not sent within seven days is deleted.
#[utoipa::path(post, path = "/v1/attachments/{attachment_id}/complete", tag = "Attachments", params(AttachmentPath),
    request_body = UploadedAttachment,
    responses((status = 200, description = "The attachment to include in a message", body = FileAttachment)))]
pub async fn complete_attachment(
    user: AsUser,
    Path(path): Path<AttachmentPath>,
    Body(body): Body<UploadedAttachment>,
) -> Result<Json<FileAttachment>, Problem> {
    complete(&user.ask(), user.id(), path, body).await
}

/// Get a file of a message
///
/// Returns a download link, as long as the message has the file and the user may read the message.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/messages/{seq}/attachments/{index}",
    tag = "Attachments", params(FilePath),
    responses((status = 200, description = "The download URL", body = AttachmentLink)))]
pub async fn get_attachment(user: AsUser, Path(path): Path<FilePath>) -> Result<Json<AttachmentLink>, Problem> {
    let ask = user.ask();
    let attachments = available(&ask)?;
    let page: HistoryPage = user.command(message(&path)?).await?;
    link(attachments, &path, &page)
}

// The functions below are shared with the back end's routes.

pub fn announce(ask: &ClusterAccess<'_>, user: UserId, body: NewAttachment) -> Result<Upload, Problem> {
    let NewAttachment { filename, content_type, size_bytes } = body;
    let wanted = UploadRequest { filename, content_type, size_bytes };
    Ok(available(ask)?.announce(user, &wanted, unix_ms(), rand::random())?)
}

pub fn announced(upload: Upload) -> (StatusCode, Json<AnnouncedAttachment>) {
    let Upload { id, url, headers, expires_at_ms, ticket, .. } = upload;
    let headers = headers.into_iter().collect();
    let announced = AnnouncedAttachment { attachment_id: id, upload_url: url, headers, expires_at_ms, ticket };
    (StatusCode::CREATED, Json(announced))
}

pub async fn complete(
    ask: &ClusterAccess<'_>,
    user: UserId,
    path: AttachmentPath,
    body: UploadedAttachment,
) -> Result<Json<FileAttachment>, Problem> {
    let (attachments, UploadedAttachment { filename, ticket }) = (available(ask)?, body);
    let completed = attachments.complete(user, path.attachment_id, &filename, ticket.as_deref(), unix_ms());
    Ok(Json(completed.await?))
}

/// Builds the history query that returns only this message.
pub fn message(path: &FilePath) -> Result<Command, Problem> {
    let before = path.seq.get().checked_sub(1).ok_or_else(no_file)?;
    let (conversation_id, after_seq) = (path.conversation_id, Some(Seq::new(before)));
    Ok(Command::History(HistoryQuery { conversation_id, after_seq, before_seq: None, limit: Some(1) }))
}

pub fn link(attachments: &Attachments, path: &FilePath, page: &HistoryPage) -> Result<Json<AttachmentLink>, Problem> {
    let message = page.events.iter().find(|it| it.seq == path.seq && it.kind == ClientEventKind::Message);
    let file = message.and_then(|message| {
        let file = message.attachments.get(path.index as usize)?;
        attachments.link(message.sender_id, file, unix_ms()).transpose()
    });
    let Link { url, expires_at_ms } = file.ok_or_else(no_file)??;
    Ok(Json(AttachmentLink { url, expires_at_ms }))
}

pub fn available<'a>(ask: &ClusterAccess<'a>) -> Result<&'a Attachments, Problem> {
    ask.attachments.ok_or_else(|| Problem::new(ErrorCode::UnknownType, "attachments are not enabled on this cluster"))
}

fn no_file() -> Problem {
    Problem::new(ErrorCode::NotFound, "no such conversation, message or file, or you are not a member")
}
