//! Reads and checks for the calls about users.

use std::{collections::HashMap, sync::Arc, time::Duration};

use tertulia_shard_map::{ConversationId, Rev, Seq, Slot, StoreId, UserId};
use tertulia_wire::{
    cluster::{
        BlocksPage, BlocksRead, Head, InboxPosition, InboxRead, InboxRow, InboxRows, Refusal, SetProfile, SyncRead,
        SyncRows,
    },
    limits::{AVATAR_URL_BYTES, BLOCKS_PAGE_MAX, NAME_BYTES, SYNC_PAGE_MAX},
};
use tokio::time::timeout;

use super::{Shared, lost_events::rows_ahead};
use crate::{
    cluster::slots::Serving,
    mailbox::{FlushScope, Flushed, PageOrder, fold::is_empty},
    store::{InboxPage, StoredInboxRow, UnreadRow},
};

/// How long a read waits for pending inbox rows to be written.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a read waits for the owners of large groups.
const HEADS_TIMEOUT: Duration = Duration::from_secs(2);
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
    let page = page(&shared, (slot, serving), read.user, PageOrder::ChangedAfter(after), read.limit).await?;
    let rev = match page.rows.last() {
        Some(last) if page.has_more => last.rev,
        _ => page.rev,
    };
    let mut rows = listed(page.rows);
    // Large groups come with the last page. Earlier pages use their stored unread counts, without asking their owners.
    let large = if page.has_more { page.large } else { derive(&shared, page.large).await? };
    let unread_total = page.unread + unread(&large);
    if !page.has_more {
        rows.extend(large);
    }
    let (reset, rev) = (after > page.rev, map.client_rev(rev));
    Ok(SyncRows { rows, rev, has_more: page.has_more, reset, unread_total })
}

pub(super) async fn inbox(
    shared: Arc<Shared>,
    slot: Slot,
    serving: Serving,
    read: InboxRead,
) -> Result<InboxRows, Refusal> {
    let limit = read.limit.clamp(1, SYNC_PAGE_MAX);
    let InboxPage { rows, has_more, mut large, unread: of_others, .. } =
        page(&shared, (slot, serving), read.user, PageOrder::NewestBelow(read.before), limit).await?;
    let above = take_those_above(&mut large, read.before);
    let large = derive(&shared, large).await?;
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
        let rows = page.rows.iter().map(|it| &it.row).chain(&page.large).collect();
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
    let (store, epoch, limit) = (shared.store(serving)?, serving.epoch, limit.clamp(1, SYNC_PAGE_MAX));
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
    let (small, large): (Vec<_>, Vec<_>) =
        stored.map_err(|error| shared.refusal(&error))?.into_values().partition(|it| it.summary().is_some());
    let mut rows = derive(shared, large.into_iter().map(|stored| stored.row).collect()).await?;
    rows.extend(listed(small));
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

/// The unread messages of these rows, with those of large groups up to date.
pub(super) async fn unread_total(shared: &Shared, rows: &[UnreadRow]) -> Result<u64, Refusal> {
    let large = rows.iter().filter(|row| row.is_of_large_group());
    let heads = heads(shared, large.map(|row| row.span.conversation).collect()).await?;
    let unread = |row: &UnreadRow| {
        let newest = heads.get(&row.span.conversation).map_or(0, |head| head.last_message_no.get());
        row.span.unread.max(newest.saturating_sub(row.read_message_no.get()))
    };
    Ok(rows.iter().map(unread).sum())
}

fn listed(rows: Vec<StoredInboxRow>) -> Vec<InboxRow> {
    rows.into_iter().map(|stored| stored.row).filter(|row| !is_empty(row)).collect()
}

fn unread(rows: &[InboxRow]) -> u64 {
    rows.iter().map(InboxRow::unread).sum()
}

fn position(row: &InboxRow) -> InboxPosition {
    InboxPosition { last_at_ms: row.last_at_ms, conversation: row.conversation }
}

/// Removes the large groups whose stored position is before this page. Rows only move up, so these cannot be in the
/// page, and their owners need not be asked.
fn take_those_above(large: &mut Vec<InboxRow>, before: Option<InboxPosition>) -> Vec<InboxRow> {
    large.extract_if(.., |row| before.is_some_and(|before| position(row) >= before)).collect()
}

/// Merges the large groups' rows into a page, newest first.
fn merge(
    mut rows: Vec<InboxRow>,
    has_more: bool,
    large: Vec<InboxRow>,
    before: Option<InboxPosition>,
    limit: usize,
) -> (Vec<InboxRow>, bool) {
    rows.extend(large.into_iter().filter(|row| before.is_none_or(|before| position(row) < before)));
    rows.sort_by_key(|row| std::cmp::Reverse(position(row)));
    let has_more = has_more || rows.len() > limit;
    rows.truncate(limit);
    (rows, has_more)
}

/// Updates large groups' rows with the newest events from their owners.
async fn derive(shared: &Shared, rows: Vec<InboxRow>) -> Result<Vec<InboxRow>, Refusal> {
    let heads = heads(shared, rows.iter().map(|row| row.conversation).collect()).await?;
    let current = |row: InboxRow| heads.get(&row.conversation).map(|head| derived(row, head));
    Ok(rows.into_iter().filter_map(current).collect())
}

/// The newest event of each of these large groups. Fails if one is missing, rather than let a stale row pass.
async fn heads(shared: &Shared, conversations: Vec<ConversationId>) -> Result<HashMap<ConversationId, Head>, Refusal> {
    let wanted = conversations.len();
    if wanted == 0 {
        return Ok(HashMap::new());
    }
    let heads = timeout(HEADS_TIMEOUT, shared.peers.heads(conversations)).await.map_err(|_| Refusal::NotServing)?;
    let heads: HashMap<_, _> =
        heads.into_iter().filter_map(|(conversation, head)| Some((conversation, head?))).collect();
    if heads.len() == wanted { Ok(heads) } else { Err(Refusal::NotServing) }
}

fn derived(row: InboxRow, head: &Head) -> InboxRow {
    // Large groups have no receipts, so clear those left from when the group was small.
    let mut row = InboxRow { others_delivered_seq: Seq::ZERO, others_read_seq: Seq::ZERO, ..row };
    if head.last_seq < row.last_seq {
        return row;
    }
    row.fields.change(|fields| fields.settings_seq = head.settings_seq);
    InboxRow {
        name: Some(head.name.clone()),
        last_seq: head.last_seq,
        last_event_id: head.last_event_id,
        last_at_ms: head.last_at_ms,
        last_message_no: head.last_message_no,
        ..row
    }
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
    use tertulia_shard_map::{EventId, MessageNo};
    use tertulia_wire::cluster::GroupSize;

    use super::*;

    fn row(conversation: u128, last_at_ms: i64, size: GroupSize) -> InboxRow {
        InboxRow {
            conversation: ConversationId::from_u128(conversation),
            peer: None,
            name: Some("us".into()),
            size,
            joined_seq: Seq::new(1),
            left_seq: None,
            last_seq: Seq::new(4),
            last_event_id: EventId::from_u128(4),
            last_at_ms,
            last_message_no: MessageNo::new(3),
            read_seq: Seq::new(2),
            read_message_no: MessageNo::new(1),
            others_delivered_seq: Seq::ZERO,
            others_read_seq: Seq::ZERO,
            fields: Default::default(),
        }
    }

    #[test]
    fn inbox_pages_include_large_groups_in_order_and_without_gaps() {
        let small: Vec<InboxRow> = (1..=7).map(|number| row(number, 10 * number as i64, GroupSize::Small)).collect();
        let large = [row(20, 35, GroupSize::Large), row(21, 70, GroupSize::Large)];
        let (mut found, mut before) = (Vec::new(), None);
        loop {
            let mut page: Vec<InboxRow> =
                small.iter().filter(|row| before.is_none_or(|before| position(row) < before)).cloned().collect();
            page.reverse();
            let more = page.len() > 2;
            page.truncate(2);
            let (rows, has_more) = merge(page, more, large.to_vec(), before, 2);
            before = rows.last().map(position);
            found.extend(rows.into_iter().map(|row| row.conversation.to_u128()));
            if !has_more {
                break;
            }
        }
        assert_eq!(found, [21, 7, 6, 5, 4, 20, 3, 2, 1]);
    }

    #[test]
    fn large_groups_newer_than_the_requested_page_are_not_fetched_from_their_owners() {
        let stored = [row(20, 35, GroupSize::Large), row(21, 70, GroupSize::Large)];
        for (before, asked) in [(None, vec![20, 21]), (Some(70), vec![20]), (Some(30), vec![])] {
            let before = before.map(|last_at_ms| InboxPosition { last_at_ms, conversation: stored[0].conversation });
            let mut large = stored.to_vec();
            let above = take_those_above(&mut large, before);
            let ids: Vec<u128> = large.iter().map(|row| row.conversation.to_u128()).collect();
            assert_eq!((ids, unread(&above) + unread(&large)), (asked, 4));
        }
    }

    #[test]
    fn a_large_groups_row_is_updated_from_a_newer_head_only() {
        let head = |last_seq| Head {
            name: "all".into(),
            last_seq: Seq::new(last_seq),
            last_event_id: EventId::from_u128(last_seq.into()),
            last_at_ms: 90,
            last_message_no: MessageNo::new(8),
            settings_seq: None,
        };
        let derived_row = derived(row(20, 35, GroupSize::Large), &head(9));
        assert_eq!((derived_row.last_seq, derived_row.last_at_ms, derived_row.unread()), (Seq::new(9), 90, 7));
        assert_eq!(derived_row.name.as_deref(), Some("all"));
        assert_eq!(derived(row(20, 35, GroupSize::Large), &head(3)), row(20, 35, GroupSize::Large));
    }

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
