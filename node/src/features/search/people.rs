//! Searches all stores for people concurrently.

use futures_util::future::try_join_all;
use tertulia_shard_map::{ShardMap, StoreId, UserId};
use tertulia_wire::{
    client::{ProfileList, SearchPeople},
    limits::SEARCH_PAGE_DEFAULT,
};
use tokio::time::Instant;

use super::{INDEXING_TIMEOUT, Search, text};
use crate::store::StoreError;

impl Search {
    pub async fn people(
        &self,
        map: &ShardMap,
        user: UserId,
        team: Option<&str>,
        command: &SearchPeople,
    ) -> Result<ProfileList, StoreError> {
        let endings = text::endings(&command.text);
        let Some(beginning) = endings.first() else { return Ok(ProfileList { users: Vec::new() }) };
        let (limit, index_until) = (command.limit.unwrap_or(SEARCH_PAGE_DEFAULT), Instant::now() + INDEXING_TIMEOUT);
        let in_store = |id| async move {
            let store = &self.indexes.get(&id).ok_or(StoreError::Unavailable(None))?.store;
            while !store.index_names(Some(user), text::endings).await? && Instant::now() < index_until {}
            store.find_people(user, team, beginning, limit).await
        };
        let stores: Vec<StoreId> = map.stores().map(|(id, _)| id).collect();
        let mut found = try_join_all(stores.into_iter().map(in_store)).await?.concat();
        found.sort_by_cached_key(|(ending, profile)| (ending.clone(), profile.user));
        // A user can be found twice if their slot moved between the two stores' queries.
        found.dedup_by_key(|(_, profile)| profile.user);
        Ok(ProfileList { users: found.into_iter().take(limit as usize).map(|(_, it)| it.public()).collect() })
    }
}
