//! Routes for the app's back end: exporting and erasing a user's data, and merging two accounts.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use serde::{Deserialize, Serialize};
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::UserId;
use tertulia_wire::{
    client::ErrorCode,
    cluster::{
        ExportPart, JobProgress, MergeProgress, PersonalJob, PersonalJobKind, PersonalJobState,
        call::{self, Request},
    },
};
use utoipa::ToSchema;

use crate::{
    attachments::Attachments,
    rest::{
        Json, Problem,
        caller::AsApp,
        cluster::unexpected,
        extract::{Body, Path},
        params::UserPath,
        user::attachments::available,
    },
};

/// The erasure of a user. Once it is done, its report.
#[derive(Debug, Serialize, ToSchema)]
pub struct Erasure {
    /// The id under which others see the user from now on.
    pseudonym: String,
    /// `running` or `done`.
    state: PersonalJobState,
    #[schema(maximum = 100)]
    percent: u8,
    started_at_ms: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended_at_ms: Option<i64>,
    /// Why the last attempt ended early. Another follows.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
    /// How many things were removed so far, by place.
    removed: BTreeMap<String, u64>,
    /// Whether the erasure is repeated by itself after a restore. That needs a bucket.
    survives_restore: bool,
}

/// The export of a user's data.
#[derive(Debug, Serialize, ToSchema)]
pub struct UserExport {
    state: PersonalJobState,
    #[schema(maximum = 100)]
    percent: u8,
    started_at_ms: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended_at_ms: Option<i64>,
    /// Why it has failed, or why the last attempt ended early.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at_ms: Option<i64>,
    /// Empty unless it is `done`.
    parts: Vec<UserExportPart>,
}

/// A ZIP file, or an uploaded file that is too large for one.
#[derive(Debug, Serialize, ToSchema)]
pub struct UserExportPart {
    name: String,
    size_bytes: u64,
    /// Needs no key, and lasts five minutes.
    url: String,
}

#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMerge {
    /// The account that goes on.
    into: UserId,
}

/// The merge of a user into another.
#[derive(Debug, Serialize, ToSchema)]
pub struct UserMerge {
    into: UserId,
    /// `running`, `done` or `failed`. One that has failed has changed nothing.
    state: PersonalJobState,
    /// Whether it has passed its checks, and can no longer fail.
    committed: bool,
    #[schema(maximum = 100)]
    percent: u8,
    started_at_ms: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended_at_ms: Option<i64>,
    /// Why it has failed, or why the last attempt ended early.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<String>,
    /// How many things were handed over so far, by kind.
    moved: BTreeMap<String, u64>,
}

impl UserMerge {
    fn of(job: &PersonalJob) -> Result<Self, Problem> {
        let (PersonalJob { started_at_ms, ended_at_ms, .. }, state) = (job.clone(), job.state(unix_ms()));
        let JobProgress { percent, problem, merge, .. } = job.progress.value();
        let MergeProgress { into, is_committed: committed, moved } = merge.ok_or_else(unexpected)?;
        Ok(Self { into, state, committed, percent, started_at_ms, ended_at_ms, problem, moved })
    }
}

impl From<PersonalJob> for Erasure {
    fn from(job: PersonalJob) -> Self {
        let (PersonalJob { user, started_at_ms, ended_at_ms, .. }, state) = (&job, job.state(unix_ms()));
        let JobProgress { percent, problem, removed, survives_restore, .. } = job.progress.value();
        let (started_at_ms, ended_at_ms) = (*started_at_ms, *ended_at_ms);
        Self {
            pseudonym: user.pseudonym(),
            state,
            percent,
            started_at_ms,
            ended_at_ms,
            problem,
            removed,
            survives_restore,
        }
    }
}

impl UserExport {
    fn of(job: &PersonalJob, bucket: &Attachments) -> Result<Self, Problem> {
        let (PersonalJob { started_at_ms, ended_at_ms, .. }, state) = (job.clone(), job.state(unix_ms()));
        let JobProgress { percent, problem, parts, expires_at_ms, .. } = job.progress.value();
        let part = |it: ExportPart| {
            Ok(UserExportPart { url: bucket.export_url(&it)?, name: it.name, size_bytes: it.size_bytes })
        };
        let parts =
            parts.into_iter().filter(|_| state == PersonalJobState::Done).map(part).collect::<Result<_, Problem>>()?;
        Ok(Self { state, percent, started_at_ms, ended_at_ms, problem, expires_at_ms, parts })
    }
}

async fn job(
    app: &AsApp,
    user: UserId,
    request: impl Request<Reply = Vec<PersonalJob>>,
) -> Result<PersonalJob, Problem> {
    let job = app.ask().call(Key::User(user), request).await?.pop();
    job.ok_or_else(|| Problem::new(ErrorCode::NotFound, "no such job has been started for this user"))
}

/// Erase a user
///
/// Starts an erasure in the background, or returns the one that is running. It cannot be undone. The user's sessions
/// end, and their messages, files, profile, devices and keys are removed. What others wrote stays.
#[utoipa::path(post, path = "/v1/app/users/{user_id}/erasure", tag = "App: users", params(UserPath),
    responses((status = 202, description = "The erasure has started", body = Erasure)))]
pub async fn erase_user_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<(StatusCode, Json<Erasure>), Problem> {
    let (user, kind) = (path.user_id, PersonalJobKind::Erasure);
    Ok((StatusCode::ACCEPTED, Json(job(&app, user, call::personal::Start { user, kind }).await?.into())))
}

/// Get a user's erasure
///
/// Returns the progress of the latest erasure, or its report.
#[utoipa::path(get, path = "/v1/app/users/{user_id}/erasure", tag = "App: users", params(UserPath),
    responses((status = 200, description = "The erasure", body = Erasure)))]
pub async fn get_erasure_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<Json<Erasure>, Problem> {
    let (user, kind) = (path.user_id, PersonalJobKind::Erasure);
    Ok(Json(job(&app, user, call::personal::Job { user, kind }).await?.into()))
}

/// Export a user's data
///
/// Starts an export in the background, or returns the one that is running. It replaces the user's previous export. It
/// needs a bucket.
#[utoipa::path(post, path = "/v1/app/users/{user_id}/exports", tag = "App: users", params(UserPath),
    responses((status = 202, description = "The export has started", body = UserExport)))]
pub async fn export_user_as_app(
    app: AsApp,
    Path(path): Path<UserPath>,
) -> Result<(StatusCode, Json<UserExport>), Problem> {
    let (ask, user, kind) = (app.ask(), path.user_id, PersonalJobKind::Export);
    let bucket = available(&ask)?;
    let job = job(&app, user, call::personal::Start { user, kind }).await?;
    Ok((StatusCode::ACCEPTED, Json(UserExport::of(&job, bucket)?)))
}

/// Get a user's export
///
/// Returns the progress of the latest export, or its downloads.
#[utoipa::path(get, path = "/v1/app/users/{user_id}/exports/latest", tag = "App: users", params(UserPath),
    responses((status = 200, description = "The export", body = UserExport)))]
pub async fn get_export_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<Json<UserExport>, Problem> {
    let (ask, user, kind) = (app.ask(), path.user_id, PersonalJobKind::Export);
    let bucket = available(&ask)?;
    Ok(Json(UserExport::of(&job(&app, user, call::personal::Job { user, kind }).await?, bucket)?))
}

/// Merge a user into another
///
/// Starts a merge in the background, or returns the one that is running. The other user gets this one's conversations,
/// messages, blocks and sanctions, and this one is disabled for good. It either fails and changes nothing, or is completed.
#[utoipa::path(post, path = "/v1/app/users/{user_id}/merge", tag = "App: users", params(UserPath),
    request_body = NewMerge, responses((status = 202, description = "The merge has started", body = UserMerge)))]
pub async fn merge_user_as_app(
    app: AsApp,
    Path(UserPath { user_id: user }): Path<UserPath>,
    Body(NewMerge { into }): Body<NewMerge>,
) -> Result<(StatusCode, Json<UserMerge>), Problem> {
    Ok((StatusCode::ACCEPTED, Json(UserMerge::of(&job(&app, user, call::personal::StartMerge { user, into }).await?)?)))
}

/// Get a user's merge
///
/// Returns the progress or the result of the latest merge of this user into another.
#[utoipa::path(get, path = "/v1/app/users/{user_id}/merge", tag = "App: users", params(UserPath),
    responses((status = 200, description = "The merge", body = UserMerge)))]
pub async fn get_merge_as_app(app: AsApp, Path(path): Path<UserPath>) -> Result<Json<UserMerge>, Problem> {
    let (user, kind) = (path.user_id, PersonalJobKind::Merge);
    Ok(Json(UserMerge::of(&job(&app, user, call::personal::Job { user, kind }).await?)?))
}
