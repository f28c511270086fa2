//! Routes for the key backup, which the client encrypts.

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use tertulia_wire::{
    client::ErrorCode,
    cluster::{self, call},
    limits::{BACKUP_PAGE_DEFAULT, BACKUP_PAGE_MAX},
};
use utoipa::ToSchema;

use super::with_detail_for;
use crate::rest::{
    Json, Problem,
    caller::AsUser,
    extract::{Body, Query},
    params::{BackupParams, page_limit},
    schemas,
};

/// The data that a client needs, with the user's recovery key, to open the backup.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupHeader {
    #[schema(schema_with = schemas::backup_body)]
    body: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = schemas::backup_condition)]
    if_header: Option<String>,
    /// Close the replaced header's recovery device: it is no longer listed and gets no more messages, but its queue can
    /// be read. The last nine closed devices stay until a header is put without this. Needs `if_header`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    keeps_queue: Option<bool>,
}

/// Entries to add or replace.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewBackupEntries {
    #[schema(min_items = 1, max_items = 100)]
    entries: Vec<BackupEntry>,
    #[schema(schema_with = schemas::backup_condition)]
    if_header: Option<String>,
}

/// A page of the backup, ordered by id.
#[derive(Debug, Serialize, ToSchema)]
pub struct BackupEntries {
    entries: Vec<BackupEntry>,
    /// Whether more entries follow the last of these.
    has_more: bool,
}

#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupEntry {
    #[schema(schema_with = schemas::backup_entry_id)]
    id: String,
    #[schema(schema_with = schemas::backup_body)]
    body: String,
}

/// Get the backup's header
#[utoipa::path(get, path = "/v1/keys/backup", tag = "Keys",
    responses((status = 200, description = "The header", body = BackupHeader), (status = 404, description = "No backup exists")))]
pub async fn get_backup(user: AsUser) -> Result<Json<BackupHeader>, Problem> {
    let body = user.ask().read_keys(user.id(), call::keys::BackupHeader { user: user.id() }).await?;
    let body = body.ok_or_else(|| Problem::new(ErrorCode::NotFound, "there is no backup"))?;
    Ok(Json(BackupHeader { body, if_header: None, keeps_queue: None }))
}

/// Put the backup's header
///
/// The recovery device of the header that it replaces is removed, with its queued messages unless `keeps_queue` is set.
#[utoipa::path(put, path = "/v1/keys/backup", tag = "Keys", request_body = BackupHeader,
    responses((status = 204, description = "Stored")))]
pub async fn put_backup(user: AsUser, Body(body): Body<BackupHeader>) -> Result<StatusCode, Problem> {
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    let (user, BackupHeader { body, if_header, keeps_queue }) = (user.id(), body);
    let keeps_queue = keeps_queue == Some(true);
    if keeps_queue && if_header.is_none() {
        return Err(Problem::new(ErrorCode::BadRequest, "`keeps_queue` needs `if_header`"));
    }
    if let Some(if_header) = if_header {
        let update = call::keys::UpdateBackup { user, if_header, header: Some(body), entries: Vec::new(), keeps_queue };
        ask.write_keys(user, update).await.map_err(another_header)?;
    } else {
        ask.write_keys(user, call::keys::PutBackupHeader { user, body }).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Empty the backup
///
/// Deletes the header, all entries and the recovery device. Retry if there is no response, because some entries may remain.
#[utoipa::path(delete, path = "/v1/keys/backup", tag = "Keys",
    responses((status = 204, description = "Deleted")))]
pub async fn empty_backup(user: AsUser) -> Result<StatusCode, Problem> {
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    let mut after = None;
    loop {
        let empty = call::keys::EmptyBackup { user: user.id(), after };
        after = ask.write_keys(user.id(), empty).await?;
        if after.is_none() {
            return Ok(StatusCode::NO_CONTENT);
        }
    }
}

/// Put entries of the backup
///
/// Stores all of the entries, or none.
#[utoipa::path(post, path = "/v1/keys/backup/entries", tag = "Keys", request_body = NewBackupEntries,
    responses((status = 204, description = "Stored")))]
pub async fn put_backup_entries(user: AsUser, Body(body): Body<NewBackupEntries>) -> Result<StatusCode, Problem> {
    let ask = user.ask();
    ask.count_keys(user.id()).await?;
    let entries = body.entries.into_iter().map(|it| cluster::BackupEntry { id: it.id, body: it.body });
    let (user, entries) = (user.id(), entries.collect());
    if let Some(if_header) = body.if_header {
        let update = call::keys::UpdateBackup { user, if_header, header: None, entries, keeps_queue: false };
        ask.write_keys(user, update).await.map_err(another_header)?;
    } else {
        ask.write_keys(user, call::keys::PutBackupEntries { user, entries }).await?;
    }
    Ok(StatusCode::NO_CONTENT)
}

fn another_header(problem: Problem) -> Problem {
    with_detail_for(problem, ErrorCode::Conflict, "the backup has another header than `if_header`")
}

/// List entries of the backup
///
/// The entries are ordered by id.
#[utoipa::path(get, path = "/v1/keys/backup/entries", tag = "Keys", params(BackupParams),
    responses((status = 200, description = "A page of results", body = BackupEntries)))]
pub async fn list_backup_entries(
    user: AsUser,
    Query(params): Query<BackupParams>,
) -> Result<Json<BackupEntries>, Problem> {
    let limit = page_limit(params.limit, BACKUP_PAGE_DEFAULT, BACKUP_PAGE_MAX)?;
    let read = call::keys::BackupEntries { user: user.id(), after: params.after, limit };
    let (entries, has_more) = user.ask().read_keys(user.id(), read).await?;
    let entries = entries.into_iter().map(|it| BackupEntry { id: it.id, body: it.body });
    Ok(Json(BackupEntries { entries: entries.collect(), has_more }))
}
