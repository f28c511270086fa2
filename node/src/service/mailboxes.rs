//! Reads and checks for the calls about users.

use std::{collections::HashMap, sync::Arc, time::Duration};

use tertulia_shard_map::{ConversationId, Rev, Slot, StoreId, UserId};
use tertulia_wire::{
    cluster::{
        BlocksPage, BlocksRead, InboxRead, InboxRow, InboxRows, ProfileRecord, Refusal, SetProfile, SyncRead, SyncRows,
    },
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
    mailbox::{FlushScope, Mailbox, PageOrder, Part, rewind::is_empty},
    store::{InboxPage, ServedUser, Store, StoreError, StoredInboxRow, UnreadRow},
};

/// How long a read waits for pending inbox rows to be written.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a page is planned, because a row has changed meanwhile or was rewound. The caller's retry goes on.
const ATTEMPTS_MAX: usize = 8;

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
    let inbox_writer = shared.mailboxes.inbox_writer(store).ok_or(Refusal::Internal)?;
    let flushed = timeout(FLUSH_TIMEOUT, inbox_writer.flush(slot, FlushScope::User(user))).await;
    flushed.ok().flatten().ok_or(Refusal::StoreUnavailable)
}

/// Reads the user's mailbox in the owner's memory, with all that was delivered before.
pub(super) async fn read_mailbox<T: Send + 'static>(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    (user, part): (UserId, Part),
    read: impl FnOnce(&Mailbox) -> T + Clone + Send + Sync + 'static,
) -> Result<T, Refusal> {
    let inbox_writer = shared.mailboxes.inbox_writer(serving.store).ok_or(Refusal::Internal)?;
    let reading = inbox_writer.read(ServedUser { slot, epoch: serving.epoch, user }, part, read);
    timeout(FLUSH_TIMEOUT, reading).await.map_err(|_| Refusal::StoreUnavailable)?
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
    for _ in 0..ATTEMPTS_MAX {
        let plan = move |mailbox: &Mailbox| mailbox.page(order, limit as usize);
        let plan = read_mailbox(shared, (slot, serving), (user, Part::List), plan).await?.ok_or(Refusal::Internal)?;
        let page = shared.store(serving)?.planned_page(slot, serving.epoch, user, plan).await;
        let Some(page) = page.map_err(|error| shared.refusal(&error))? else { continue };
        let rows = page.rows.iter().chain(&page.large).map(|it| &it.row).collect();
        let ahead = rows_ahead(shared, (serving.store, user), rows).await?;
        if ahead.is_empty() {
            return Ok(page);
        }
        shared.mailboxes.rewind((slot, serving.epoch, serving.store), user, ahead).await?;
    }
    Err(Refusal::NotServing)
}

/// The user's rows of these conversations, in order.
pub(super) async fn rows(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
    conversations: &[ConversationId],
) -> Result<Vec<InboxRow>, Refusal> {
    let ids = conversations.to_vec();
    let known = read_mailbox(shared, (slot, serving), (user, Part::Head), move |it| known_rows(it, &ids)).await?;
    let stored = complete_rows(shared, (slot, serving), (user, conversations), known).await?;
    let mut rows = up_to_date(shared, stored).await?;
    rows.sort_by_key(|row| conversations.iter().position(|it| *it == row.conversation));
    Ok(rows)
}

/// Like [`rows`], in any order, and without waiting for deliveries.
pub(super) async fn committed_rows(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
    conversations: &[ConversationId],
) -> Result<Vec<StoredInboxRow>, Refusal> {
    let inbox_writer = shared.mailboxes.inbox_writer(serving.store).ok_or(Refusal::Internal)?;
    let (served, ids) = ([ServedUser { slot, epoch: serving.epoch, user }], conversations.to_vec());
    let known = inbox_writer.peek(&served, move |it, _| Some(known_rows(it, &ids))).await.pop().flatten();
    complete_rows(shared, (slot, serving), (user, conversations), known.unwrap_or_default()).await
}

/// The rows that are in memory, and `None` for those that are known not to exist.
type KnownRows = HashMap<ConversationId, Option<StoredInboxRow>>;

fn known_rows(mailbox: &Mailbox, conversations: &[ConversationId]) -> KnownRows {
    conversations.iter().filter_map(|&id| Some((id, mailbox.row(id)?.cloned()))).collect()
}

async fn complete_rows(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    (user, conversations): (UserId, &[ConversationId]),
    known: KnownRows,
) -> Result<Vec<StoredInboxRow>, Refusal> {
    let unknown = Vec::from_iter(conversations.iter().copied().filter(|id| !known.contains_key(id)));
    let stored = shared.store(serving)?.inbox_rows(slot, serving.epoch, user, &unknown).await;
    Ok(known.into_values().flatten().chain(stored.map_err(|error| shared.refusal(&error))?.into_values()).collect())
}

/// The user's rows that may have unread messages, and the users whose messages do not count in them.
pub(super) async fn unread_rows(
    shared: &Shared,
    (slot, serving): (Slot, Serving),
    user: UserId,
) -> Result<(Vec<UnreadRow>, Vec<UserId>), Refusal> {
    read_mailbox(shared, (slot, serving), (user, Part::Unread), Mailbox::unread_rows).await?.ok_or(Refusal::Internal)
}

/// The profiles of those users who have one, in order of their ids.
pub(super) async fn profiles(
    shared: Arc<Shared>,
    store: Arc<Store>,
    users: Vec<ServedUser>,
) -> Result<Vec<ProfileRecord>, StoreError> {
    let inbox_writer = shared.mailboxes.inbox_writer(store.id()).ok_or(StoreError::NotOwner)?;
    let known = inbox_writer.peek(&users, |mailbox, _| Some(mailbox.profile()?.map(|it| it.record.clone()))).await;
    let unknown = Vec::from_iter(users.iter().zip(&known).filter(|(_, it)| it.is_none()).map(|(user, _)| *user));
    let mut found = store.profiles_of(&unknown).await?;
    found.extend(known.into_iter().flatten().flatten());
    found.sort_unstable_by_key(|it| it.user);
    Ok(found)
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
    let (after, limit) = (read.after, read.limit.clamp(1, BLOCKS_PAGE_MAX));
    let known = move |mailbox: &Mailbox| mailbox.blocks_page(after, limit as usize);
    if let Some(page) = read_mailbox(&shared, (slot, serving), (read.user, Part::Blocks), known).await? {
        return Ok(page);
    }
    let page = shared.store(serving)?.blocks_page(slot, serving.epoch, read.user, after, limit).await;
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
