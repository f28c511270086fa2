//! File routes for the app's back end.

use axum::http::StatusCode;
use tertulia_wire::client::{FileAttachment, HistoryPage};

use crate::rest::{
    Json, Problem,
    caller::{APP, AsApp},
    extract::{Body, Path, Query},
    params::{ActingParams, AttachmentPath, FilePath},
    user::attachments::{
        AnnouncedAttachment, AttachmentLink, NewAttachment, UploadedAttachment, announce, announced, available,
        complete, link, message,
    },
};

/// Announce a file
///
/// Announces a file of the app, or of `as_user`. Only that sender's messages can attach it.
#[utoipa::path(post, path = "/v1/app/attachments", tag = "App: attachments", params(ActingParams),
    request_body = NewAttachment,
    responses((status = 201, description = "The upload URL", body = AnnouncedAttachment)))]
pub async fn announce_attachment_as_app(
    app: AsApp,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewAttachment>,
) -> Result<(StatusCode, Json<AnnouncedAttachment>), Problem> {
    announce(&app.ask(), acting.as_user.unwrap_or(APP), body).map(announced)
}

/// Complete an upload
///
/// Use the same `as_user` as in the announcement.
#[utoipa::path(post, path = "/v1/app/attachments/{attachment_id}/complete", tag = "App: attachments",
    params(AttachmentPath, ActingParams), request_body = UploadedAttachment,
    responses((status = 200, description = "The attachment to include in a message", body = FileAttachment)))]
pub async fn complete_attachment_as_app(
    app: AsApp,
    Path(path): Path<AttachmentPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<UploadedAttachment>,
) -> Result<Json<FileAttachment>, Problem> {
    complete(&app.ask(), acting.as_user.unwrap_or(APP), path, body).await
}

/// Get a file of a message
///
/// Works in any conversation.
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}/messages/{seq}/attachments/{index}",
    tag = "App: attachments", params(FilePath),
    responses((status = 200, description = "The download URL", body = AttachmentLink)))]
pub async fn get_attachment_as_app(app: AsApp, Path(path): Path<FilePath>) -> Result<Json<AttachmentLink>, Problem> {
    let ask = app.ask();
    let attachments = available(&ask)?;
    let page: HistoryPage = app.command(None, message(&path)?).await?;
    link(attachments, &path, &page)
}
