//! Finds inbox rows whose newest events a store has lost (ADR 17).
//!
//! After a loss every client asks for its whole list again. So rows are compared with their logs when they are read, and no
//! client gets one that is ahead.

use futures_util::{StreamExt as _, future::ready, stream};
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{Seq, StoreId, UserId};
use tertulia_wire::cluster::{InboxRow, Reader, Refusal};

use super::Shared;
use crate::{
    cluster::{
        losses::{is_recent, may_have_taken},
        peers::Peers,
    },
    mailbox::{
        Rewind,
        rewind::{Remains, is_empty},
    },
};

const CALLS_AT_ONCE: usize = 64;

struct Unanswered;

/// Those of a user's rows in `store` that are ahead of their logs. A store loses its newest commits, so only a log in another
/// store can be behind.
pub(super) async fn rows_ahead(
    shared: &Shared,
    (store, user): (StoreId, UserId),
    rows: Vec<&InboxRow>,
) -> Result<Vec<Rewind>, Refusal> {
    let map = shared.map.borrow().clone().ok_or(Refusal::NotServing)?;
    let is_suspect = |row: &&InboxRow| {
        may_have_taken(map.revs_from(), row.last_event_id)
            && !is_empty(row)
            && map.slot(map.slot_of_conversation(row.conversation)).store != store
    };
    let asked = Vec::from_iter(rows.into_iter().filter(is_suspect).map(|row| rewind_of(&shared.peers, user, row)));
    let found: Vec<_> =
        stream::iter(asked).buffer_unordered(CALLS_AT_ONCE).filter_map(|it| ready(it.transpose())).collect().await;
    // All slots are taken over just after a loss, and the caller retries. Later, a list must not depend on other stores.
    if found.iter().any(Result::is_err) && is_recent(map.revs_from(), unix_ms()) {
        return Err(Refusal::NotServing);
    }
    Ok(found.into_iter().flatten().collect())
}

async fn rewind_of(peers: &Peers, user: UserId, row: &InboxRow) -> Result<Option<Rewind>, Unanswered> {
    let conversation = row.conversation;
    let end_for = async |reader| peers.log_end(conversation, reader).await.ok_or(Unanswered);
    // A former member may no longer have a row in the conversation.
    if row.left_seq.is_some() && end_for(Reader::App).await?.0 >= row.last_seq {
        return Ok(None);
    }
    let remains = match end_for(Reader::Mailbox(user)).await? {
        // In a large group, the read mark can be after the row's newest event.
        (end, _) if end >= row.last_seq.max(row.read_seq) => return Ok(None),
        (Seq::ZERO, _) => None,
        (_, None) => return Ok(None),
        (_, Some(newest)) => {
            let member = peers.marks(conversation, user).await.map_err(|_| Unanswered)?;
            Some(Remains { newest, joined_seq: member.map(|it| it.joined_seq) })
        }
    };
    Ok(Some(Rewind { conversation, lost: row.last_event_id, remains }))
}
