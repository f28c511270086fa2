//! Finds inbox rows whose newest events a store has lost (ADR 17).
//!
//! After a loss every client asks for its whole list again. So rows are compared with their logs when they are read, and no
//! client gets one that is ahead.

use futures_util::{StreamExt as _, TryStreamExt as _, future::ready, stream};
use tertulia_shard_map::{Rev, Seq};
use tertulia_wire::cluster::{InboxRow, Refusal};

use super::Shared;
use crate::{
    cluster::losses::may_have_taken,
    mailbox::{Rewind, fold::is_empty},
};

const CALLS_AT_ONCE: usize = 64;

/// Those of the rows that are ahead of their logs. Asks nobody unless the cluster has had a loss since their newest events.
pub(super) async fn rows_ahead(shared: &Shared, rows: Vec<&InboxRow>) -> Result<Vec<Rewind>, Refusal> {
    let revs_from = shared.map.borrow().as_ref().map_or(Rev::ZERO, |map| map.revs_from());
    let suspects = rows.into_iter().filter(|row| !is_empty(row) && may_have_taken(revs_from, row.last_event_id));
    let asked = Vec::from_iter(suspects.map(|row| rewind_of(shared, row)));
    stream::iter(asked).buffer_unordered(CALLS_AT_ONCE).try_filter_map(|it| ready(Ok(it))).try_collect().await
}

async fn rewind_of(shared: &Shared, row: &InboxRow) -> Result<Option<Rewind>, Refusal> {
    let (end, newest) = shared.peers.log_end(row.conversation).await.ok_or(Refusal::NotServing)?;
    let is_ahead = end < row.last_seq && (newest.is_some() || end == Seq::ZERO);
    Ok(is_ahead.then_some(Rewind { conversation: row.conversation, lost: row.last_event_id, newest }))
}
