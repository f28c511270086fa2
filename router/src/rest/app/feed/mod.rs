//! The feed of all events: `docs/build/feed.md`. A consumer's whole state is its cursor.

mod cursor;
mod poll;
mod record;
mod teams;

use std::time::{Duration, Instant};

use axum::{Extension, extract::State};
use serde::{Deserialize, Serialize};
use tertulia_runtime::clock::unix_ms;
use tertulia_wire::{
    client::{ErrorCode, UnixMs},
    cluster::FEED_PAGE_MAX,
};
use utoipa::{IntoParams, ToSchema};

use self::{
    cursor::{FeedCursor, Timeline},
    poll::{Poll, Polled},
    record::{FeedRecord, RecordType},
};
use crate::{
    metrics::{FEED_RECORDS, FEED_RESETS},
    rest::{Api, Json, Problem, audit::PendingAudit, caller::AsApp, extract::Query, params::page_limit},
};

pub const PATH: &str = "/v1/app/feed";
const LIMIT: u32 = 500;
const WAIT_S_MAX: u32 = 10;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct FeedParams {
    /// The `cursor` of the previous page. Pass either this or `part`.
    #[param(nullable = false)]
    cursor: Option<String>,
    /// The part to begin, from 0 to `parts` - 1.
    #[param(nullable = false, maximum = 255)]
    part: Option<u16>,
    /// With `part`: begin at this time, instead of at the oldest event.
    #[param(value_type = UnixMs, required = false)]
    since_ms: Option<UnixMs>,
    /// Only records of these types, with commas between them.
    #[param(nullable = false, example = "message.created,message.deleted")]
    types: Option<String>,
    #[param(nullable = false, minimum = 1, maximum = 1000, default = 500)]
    limit: Option<u32>,
    /// How many seconds to wait for a record.
    #[param(nullable = false, maximum = 10, default = 0)]
    wait_s: Option<u32>,
}

#[derive(Serialize, ToSchema)]
pub struct FeedPage {
    part: u16,
    /// How many parts the feed has. It never changes in a cluster.
    parts: u16,
    /// In the order of each conversation.
    records: Vec<FeedRecord>,
    /// Opaque. Store it once you have handled the records, also if there are none.
    cursor: String,
    /// False if the part is read to its end.
    has_more: bool,
    /// The part cannot continue, after a restore or behind retention. Drop what you have from it: `cursor` is at its start.
    reset: bool,
}

/// Read the feed
///
/// Returns the next records of one part of the feed. Together the parts have every event of every conversation, and what has expired,
/// was erased or was merged.
#[utoipa::path(get, path = "/v1/app/feed", tag = "App: feed", params(FeedParams),
    responses((status = 200, description = "A page of records", body = FeedPage)))]
pub async fn read_feed_as_app(
    app: AsApp,
    State(api): State<Api>,
    Extension(pending_audit): Extension<PendingAudit>,
    Query(params): Query<FeedParams>,
) -> Result<Json<FeedPage>, Problem> {
    let limit = page_limit(params.limit, LIMIT, FEED_PAGE_MAX)?;
    let wait_s = params.wait_s.unwrap_or(0);
    if wait_s > WAIT_S_MAX {
        return Err(invalid(format!("`wait_s`: expected 0 to {WAIT_S_MAX}, got {wait_s}")));
    }
    let types = params.types.as_deref().map(record_types).transpose()?;
    let teams = app.moderation().conversations().teams;
    let mut poll = Poll { ask: app.ask(), cursor: params.position(timeline(&api)?)?, types, limit, teams };
    let polled = poll.run(Duration::from_secs(wait_s.into())).await?;
    let reset = matches!(polled, Polled::Reset);
    let (cursor, records, has_more) = match polled {
        Polled::Page { records, has_more } => (poll.cursor, records, has_more),
        Polled::Reset => {
            let timeline = timeline(&api)?;
            (FeedCursor::start(timeline, poll.cursor.part % timeline.parts(), None, unix_ms()), Vec::new(), true)
        }
    };
    metrics::counter!(FEED_RECORDS).increment(records.len() as u64);
    metrics::counter!(FEED_RESETS).increment(reset.into());
    if params.cursor.is_some() {
        pending_audit.act().take_if(|act| api.recent_uses.is_recorded(act, Instant::now()));
    }
    let (part, parts) = (cursor.part, cursor.timeline.parts());
    Ok(Json(FeedPage { part, parts, records, cursor: cursor.encode(), has_more, reset }))
}

impl FeedParams {
    fn position(&self, timeline: Timeline) -> Result<FeedCursor, Problem> {
        let last = timeline.parts() - 1;
        match (&self.cursor, self.part, self.since_ms) {
            (Some(cursor), None, None) => {
                FeedCursor::decode(cursor).ok_or_else(|| invalid("`cursor`: expected the `cursor` of an earlier page"))
            }
            (Some(_), ..) => Err(invalid("`cursor` cannot be combined with `part` or `since_ms`")),
            (None, Some(part), since_ms) if part <= last => {
                let since_ms = since_ms.map(|ms| ms.checked("since_ms")).transpose()?;
                Ok(FeedCursor::start(timeline, part, since_ms, unix_ms()))
            }
            (None, ..) => Err(invalid(format!("expected a `cursor`, or a `part` from 0 to {last}"))),
        }
    }
}

fn record_types(names: &str) -> Result<Vec<RecordType>, Problem> {
    let named = |name: &str| {
        serde_json::from_value(name.into())
            .map_err(|_| invalid(format!("`types`: unknown type `{name:.40}`; expected one such as message.created")))
    };
    names.split(',').map(named).collect()
}

fn timeline(api: &Api) -> Result<Timeline, Problem> {
    let timeline = api.routes.map().map(|map| Timeline::of(&map));
    timeline.ok_or_else(|| Problem::new(ErrorCode::Unavailable, "the router has no shard map yet; retry later"))
}

fn invalid(detail: impl Into<String>) -> Problem {
    Problem::new(ErrorCode::BadRequest, detail)
}
