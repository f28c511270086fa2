//! Delta sync: what changed since the last time.

use tertulia_wire::client::{Command, SyncPage, SyncQuery};

use crate::rest::{Json, Problem, caller::AsUser, extract::Query, params::SyncParams};

/// Get what changed
///
/// Returns the rows of the conversation list that changed after `rev`, least recently changed first. This is the
/// protocol's `sync`.
#[utoipa::path(get, path = "/v1/sync", tag = "Sync", params(SyncParams),
    responses((status = 200, description = "A page of results", body = SyncPage)))]
pub async fn sync(user: AsUser, Query(params): Query<SyncParams>) -> Result<Json<SyncPage>, Problem> {
    let query = SyncQuery { rev: params.rev.unwrap_or_default(), limit: params.limit, previews: params.previews };
    user.command(Command::Sync(query)).await.map(Json)
}
