//! Reads and checks for the calls about users.

use std::{sync::Arc, time::Duration};

use tertulia_shard_map::{ConversationId, Rev, Slot, StoreId, UserId};
use tertulia_wire::{
    cluster::{BlocksPage, BlocksRead, InboxRead, InboxRow, InboxRows, Refusal, SetProfile, SyncRead, SyncRows},
    limits::{AVATAR_URL_BYTES, BLOCKS_PAGE_MAX, NAME_BYTES, SYNC_PAGE_MAX},
};
use tokio::time::timeout;

use super::{
    Shared,
    large_groups::{add_changed, current_and_further, derive, merge, take_those_above},
    lost_events::rows_ahead,
};
use crate::{
    cluster::slots::Serving,
    mailbox::{FlushScope, Flushed, PageOrder, rewind::is_empty},
    store::{InboxPage, StoredInboxRow, UnreadRow},
};

/// How long a read waits for pending inbox rows to be written.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);
/// How often one read rewinds rows. Those leave the page, and the next ones may be ahead too. The caller's retry goes on.
const REWINDS_MAX: usize = 8;

pub(super) fn check_profile(change: &SetProfile) -> Result<(), Refusal> {
    // Reject invalid text now, because in the store it would fail the whole batch.
    let fits =
        |text: &Option<String>, bytes: usize| text.as_ref().is_none_or(|it| it.len() <= bytes && !it.contains('\0'));
    if !fits(&change.name, NAME_BYTES) || change.name.as_ref().is_some_and(String::is_empty) {
        return Err(Refusal::Invalid(format!("a name must have 1 to {NAME_BYTES} bytes and no NUL character")));
    }
    if !fits(&change.avatar_url, AVATAR_URL_BYTES) {
        return Err(Refusal::Invalid(format!(
            "an avatar URL must have at most {AVATAR_URL_BYTES} bytes and no NUL character"
        )));
    }
    Ok(())
}

/// Writes the user's inbox rows, so that a read sees all that was delivered before.
pub(super) async fn flush(shared: &Shared, slot: Slot, store: StoreId, user: UserId) -> Result<(), Refusal> {
    flush_for(shared, slot, store, FlushScope::User(user)).await.map(drop)
}

async fn flush_for(shared: &Shared, slot: Slot, store: StoreId, scope: FlushScope) -> Result<Flushed, Refusal> {
    let inbox_writer = shared.mailboxes.inbox_writer(store).ok_or(Refusal::Internal)?;
    timeout(FLUSH_TIMEOUT, inbox_writer.flush(slot, scope)).await.ok().flatten().ok_or(Refusal::StoreUnavailable)
}

pub(super) async fn sync(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: SyncRead,
) -> Result<SyncRows, Refusal> {
    let map = shared.map.borrow().clone().ok_or(Refusal::NotServing)?;
    let after = match read.after {
        Rev::ZERO => Rev::ZERO,
        // A rev from before a restore is treated like one from the future, which makes the client resync.
        client_rev => map.own_rev(client_rev).unwrap_or(Rev::new(u64::MAX)),
    };
    let limit = read.limit.clamp(1, SYNC_PAGE_MAX);
    let InboxPage { mut rows, has_more, large, rev: newest, unread: of_others } =
        page(&shared, (slot, serving), read.user, PageOrder::ChangedAfter(after), limit).await?;
    let has_more = add_changed(&mut rows, &large, after, limit as usize) || has_more;
    let rev = rows.last().filter(|_| has_more).map_or(newest, |last| last.rev);
    let (mut current, further) = current_and_further(large);
    // The current groups come with the last page. Earlier pages use their stored unread counts, without asking their owners.
    let mut last = Vec::new();
    if !has_more {
        rows.retain(|it| current.iter().all(|row| row.conversation != it.row.conversation));
        last = derive(&shared, std::mem::take(&mut current)).await?;
    }
    let unread_total = of_others + unread(&current) + unread(&further) + unread(&last);
    let mut rows = up_to_date(&shared, rows).await?;
    rows.extend(last);
    Ok(SyncRows { rows, rev: map.client_rev(rev), has_more, reset: after > newest, unread_total })
}

pub(super) async fn inbox(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: InboxRead,
) -> Result<InboxRows, Refusal> {
    let limit = read.limit.clamp(1, SYNC_PAGE_MAX);
    let InboxPage { rows, has_more, large, unread: of_others, .. } =
        page(&shared, (slot, serving), read.user, PageOrder::NewestBelow(read.before), limit).await?;
    let (mut current, further) = current_and_further(large);
    let above = take_those_above(&mut current, read.before);
    let mut large = derive(&shared, current).await?;
    large.extend(further);
    let unread_total = of_others + unread(&above) + unread(&large);
    // Empty rows come last.
    let has_more = has_more && rows.last().is_none_or(|last| !is_empty(&last.row));
    let (rows, has_more) = merge(listed(rows), has_more, large, read.before, limit as usize);
    Ok(InboxRows { rows, has_more, unread_total })
}

/// A page without rows that are ahead of their logs.
async fn page(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
    order: PageOrder,
    limit: u32,
) -> Result<InboxPage, Refusal> {
    for _ in 0..REWINDS_MAX {
        let page = stored_page(shared, (slot, serving), user, order, limit).await?;
        let rows = page.rows.iter().chain(&page.large).map(|it| &it.row).collect();
        let ahead = rows_ahead(shared, (serving.store, user), rows).await?;
        if ahead.is_empty() {
            return Ok(page);
        }
        shared.mailboxes.rewind((slot, serving.epoch, serving.store), user, ahead).await?;
    }
    Err(Refusal::NotServing)
}

/// Reads a page by the mailbox's index, or else by reading all of its rows.
async fn stored_page(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
    order: PageOrder,
    limit: u32,
) -> Result<InboxPage, Refusal> {
    let (store, epoch) = (shared.store(serving)?, serving.epoch);
    let flushed = flush_for(shared, slot, serving.store, FlushScope::Page { user, epoch, order, limit }).await?;
    let reading = async {
        if let Some(plan) = flushed.plan
            && let Some(page) = store.planned_page(slot, epoch, user, plan).await?
        {
            return Ok(page);
        }
        match order {
            PageOrder::ChangedAfter(after) => store.sync_page(slot, epoch, user, after, limit).await,
            PageOrder::NewestBelow(before) => store.inbox_page(slot, epoch, user, before, limit).await,
        }
    };
    reading.await.map_err(|error| shared.refusal(&error))
}

/// The user's rows of these conversations, in order.
pub(super) async fn rows(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
    conversations: &[ConversationId],
) -> Result<Vec<InboxRow>, Refusal> {
    flush(shared, slot, serving.store, user).await?;
    let stored = shared.store(serving)?.inbox_rows(slot, serving.epoch, user, conversations).await;
    let mut rows = up_to_date(shared, stored.map_err(|error| shared.refusal(&error))?.into_values().collect()).await?;
    rows.sort_by_key(|row| conversations.iter().position(|it| *it == row.conversation));
    Ok(rows)
}

/// The user's rows that may have unread messages, from memory. The caller must check the slot's fence.
pub(super) async fn unread_rows(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
) -> Result<Vec<UnreadRow>, Refusal> {
    let flushed = flush_for(shared, slot, serving.store, FlushScope::Unread { user, epoch: serving.epoch }).await?;
    flushed.unread.ok_or(Refusal::NotServing)
}

/// The rows that a list shows, with the newest events of the large groups, which come last.
async fn up_to_date(shared: &Shared, rows: Vec<StoredInboxRow>) -> Result<Vec<InboxRow>, Refusal> {
    let (small, large): (Vec<_>, Vec<_>) = rows.into_iter().partition(|it| it.summary().is_some());
    let mut rows = listed(small);
    rows.extend(derive(shared, large.into_iter().map(|stored| stored.row).collect()).await?);
    Ok(rows)
}

fn listed(rows: Vec<StoredInboxRow>) -> Vec<InboxRow> {
    rows.into_iter().map(|stored| stored.row).filter(|row| !is_empty(row)).collect()
}

fn unread(rows: &[InboxRow]) -> u64 {
    rows.iter().map(InboxRow::unread).sum()
}

pub(super) async fn blocks(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: BlocksRead,
) -> Result<BlocksPage, Refusal> {
    let store = shared.stores.get(&serving.store).ok_or(Refusal::Internal)?;
    flush(&shared, slot, serving.store, read.user).await?;
    let limit = read.limit.clamp(1, BLOCKS_PAGE_MAX);
    let page = store.blocks_page(slot, serving.epoch, read.user, read.after, limit).await;
    page.map_err(|error| shared.refusal(&error))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_profile_that_the_store_cannot_hold_is_refused() {
        let change = |name: &str| SetProfile {
            user: UserId::from_u128(1),
            origin: None,
            name: Some(name.into()),
            avatar_url: None,
            shares_presence: None,
            disabled: None,
            fields: Default::default(),
        };
        assert!(check_profile(&change("Ana María")).is_ok());
        for name in ["", "a\0b", &"x".repeat(NAME_BYTES + 1)] {
            assert!(matches!(check_profile(&change(name)), Err(Refusal::Invalid(_))), "{name:?}");
        }
    }
}
