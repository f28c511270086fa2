//! Lists all conversations or all users, by merging what each store has from a position on.

use std::{collections::BTreeMap, sync::Arc};

use futures_util::future::try_join_all;
use tertulia_shard_map::{Slot, StoreId};
use tertulia_wire::{
    cluster::{DirectoryPage, DirectoryPosition, ListedConversation, ProfileRecord, Refusal},
    limits::MEMBERS_PAGE_MAX,
};

use super::Shared;
use crate::store::{Directory, DirectoryIds, Store, StoreError};

type StoreSlots = (Arc<Store>, Vec<Slot>);

pub(super) async fn users(
    shared: &Shared,
    from: DirectoryPosition,
    limit: u32,
) -> Result<DirectoryPage<ProfileRecord>, Refusal> {
    page(shared, Directory::Users, from, limit, |store, at| async move { store.listed_users(&at).await }).await
}

pub(super) async fn conversations(
    shared: &Shared,
    from: DirectoryPosition,
    limit: u32,
    of_type: Option<&str>,
) -> Result<DirectoryPage<ListedConversation>, Refusal> {
    let read = |store: Arc<Store>, at: Vec<_>| async move { store.listed_conversations(&at).await };
    let mut page = page(shared, Directory::Conversations { of_type }, from, limit, read).await?;
    if let Some(wanted) = of_type {
        page.items.retain(|it| it.record.settings.get().is_some_and(|settings| settings.r#type == wanted));
    }
    Ok(page)
}

async fn page<T, F>(
    shared: &Shared,
    directory: Directory<'_>,
    from: DirectoryPosition,
    limit: u32,
    read: impl Fn(Arc<Store>, Vec<DirectoryPosition>) -> F,
) -> Result<DirectoryPage<T>, Refusal>
where
    F: Future<Output = Result<Vec<Option<T>>, StoreError>>,
{
    let refusal = |error| match error {
        // A slot is being moved. The router tries again.
        StoreError::NotOwner | StoreError::SlotsFenced(_) => Refusal::NotServing,
        other => shared.refusal(&other),
    };
    let (stores, limit) = (stores_from(shared, from.slot)?, limit.clamp(1, MEMBERS_PAGE_MAX) as u16);
    let asked = Vec::from_iter(stores.iter().map(|(store, slots)| store.directory_ids(directory, slots, from, limit)));
    let mut parts = try_join_all(asked).await.map_err(refusal)?;
    let next = cut(&mut parts, limit.into());

    let reads = stores.iter().zip(&parts).map(|((store, _), part)| read(Arc::clone(store), part.found.clone()));
    let found = try_join_all(Vec::from_iter(reads)).await.map_err(refusal)?;
    let items: BTreeMap<_, _> = parts.iter().flat_map(|part| &part.found).zip(found.into_iter().flatten()).collect();
    Ok(DirectoryPage { items: items.into_values().flatten().collect(), next })
}

/// Each store that has slots from this one on, with those slots.
fn stores_from(shared: &Shared, first: Slot) -> Result<Vec<StoreSlots>, Refusal> {
    let map = shared.map.borrow().clone().ok_or(Refusal::NotInitialised)?;
    let mut slots: BTreeMap<StoreId, Vec<Slot>> = BTreeMap::new();
    for (slot, _) in map.slots().filter(|(slot, _)| *slot >= first) {
        slots.entry(map.owner(slot).ok_or(Refusal::NotServing)?.store).or_default().push(slot);
    }
    slots.into_iter().map(|(id, slots)| Ok((shared.stores.get(&id).ok_or(Refusal::StoreUnavailable)?, slots))).collect()
}

/// Trims the stores' results to the first `limit` ids, and to the range that every store has scanned. Returns the next
/// page's start.
fn cut(parts: &mut [DirectoryIds], limit: usize) -> Option<DirectoryPosition> {
    let mut all = Vec::from_iter(parts.iter().flat_map(|part| part.found.iter().copied()));
    all.sort_unstable();
    let next = parts.iter().filter_map(|part| part.next).chain(all.get(limit).copied()).min()?;
    parts.iter_mut().for_each(|part| part.found.retain(|it| *it < next));
    Some(next)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(slot: u16) -> DirectoryPosition {
        DirectoryPosition::start_of(Slot::new(slot))
    }

    fn part(found: &[u16], next: Option<u16>) -> DirectoryIds {
        DirectoryIds { found: found.iter().copied().map(at).collect(), next: next.map(at) }
    }

    #[test]
    fn a_page_ends_at_its_limit_or_where_a_store_stopped_looking() {
        for (stopped, limit, next, kept) in [(None, 9, None, 4), (None, 3, Some(7), 3), (Some(4), 9, Some(4), 2)] {
            let mut parts = [part(&[1, 5, 7], None), part(&[2], stopped)];
            assert_eq!(cut(&mut parts, limit), next.map(at));
            assert_eq!(parts.iter().map(|it| it.found.len()).sum::<usize>(), kept);
        }
    }
}
