//! The route that reads the audit log.

use serde::{Deserialize, Serialize};
use tertulia_cluster_client::Key;
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_wire::audit::{AuditRead, Entry, Filter, PAGE_MAX, SLOT, Start};
use utoipa::{IntoParams, ToSchema};

use crate::rest::{
    Json, Problem,
    caller::AsApp,
    extract::{Query, wrong_value},
    params::page_limit,
};

const LIMIT: u32 = 50;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AuditParams {
    /// `next_before_seq` of the page before.
    #[param(nullable = false, maximum = 9007199254740991_u64)]
    before_seq: Option<u64>,
    #[param(nullable = false, minimum = 1, maximum = 1000, default = 50)]
    limit: Option<u32>,
    /// An actor, as `api_key:billing`, or a kind of actors, as `staff`.
    #[param(nullable = false)]
    actor: Option<String>,
    /// The beginning of an action.
    #[param(nullable = false)]
    action: Option<String>,
    #[param(value_type = UserId, required = false)]
    user_id: Option<UserId>,
    #[param(value_type = ConversationId, required = false)]
    conversation_id: Option<ConversationId>,
}

#[derive(Serialize, ToSchema)]
pub struct AuditList {
    /// The newest first.
    entries: Vec<AuditEntry>,
    /// Absent at the beginning of the log. With a filter, a page before that can be short or empty.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_before_seq: Option<u64>,
}

#[derive(Serialize, ToSchema)]
pub struct AuditEntry {
    seq: u64,
    at_ms: i64,
    /// `operator:NAME`, `console`, `api_key:NAME`, `staff:NAME` or `cluster`.
    actor: String,
    /// The actor's address or host.
    from: Option<String>,
    on_behalf_of: Option<UserId>,
    action: String,
    user_id: Option<UserId>,
    conversation_id: Option<ConversationId>,
    detail: Option<String>,
    reason: Option<String>,
    /// `begun`, `ok`, `denied`, `failed` or `abandoned`.
    outcome: String,
}

impl From<Entry> for AuditEntry {
    fn from(Entry { seq, fields, .. }: Entry) -> Self {
        Self {
            seq,
            at_ms: fields.at_ms,
            actor: fields.actor,
            from: fields.from,
            on_behalf_of: fields.on_behalf_of.and_then(|id| id.parse().ok()),
            action: fields.action,
            user_id: fields.user.and_then(|id| id.parse().ok()),
            conversation_id: fields.conversation.and_then(|id| id.parse().ok()),
            detail: fields.detail,
            reason: fields.reason,
            outcome: fields.outcome.as_str().to_owned(),
        }
    }
}

/// Read the audit log
///
/// Returns what operators, staff and API keys did. `tertuliactl audit` exports and verifies the log.
#[utoipa::path(get, path = "/v1/app/audit", tag = "App: audit", params(AuditParams),
    responses((status = 200, description = "A page of entries", body = AuditList)))]
pub async fn list_audit_as_app(app: AsApp, Query(params): Query<AuditParams>) -> Result<Json<AuditList>, Problem> {
    let AuditParams { before_seq, limit, actor, action, user_id: user, conversation_id: conversation } = params;
    let limit = page_limit(limit, LIMIT, PAGE_MAX)?;
    if before_seq.is_some_and(|seq| seq >= 1 << 53) {
        return Err(wrong_value("invalid query: `before_seq` must be less than 2^53".to_owned()));
    }
    let filter = Filter { actor, action, user, conversation, ..Filter::default() };
    let page = app.ask().call(Key::Slot(SLOT), AuditRead { start: Start::Before(before_seq), filter, limit }).await?;
    // A damaged line is for `tertuliactl audit verify` to report. It must not hide the others.
    let entries =
        page.lines.iter().filter_map(|line| serde_json::from_str::<Entry>(line).ok()).map(Into::into).collect();
    let next_before_seq = if let Some(Start::Before(seq)) = page.next { seq } else { None };
    Ok(Json(AuditList { entries, next_before_seq }))
}
