//! Searches all stores for messages concurrently, and merges the best hits.

use std::{cmp::Reverse, collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_shard_map::{ConversationId, ShardMap, StoreId, UserId};
use tertulia_wire::{
    EventRecord,
    client::{FoundMessage, SearchMessages, SearchOrder, SearchPage, SearchRank},
    limits::SEARCH_PAGE_DEFAULT,
};
use tokio::{
    task::spawn_blocking,
    time::{Instant, timeout},
};

use super::{
    INDEXING_TIMEOUT, Index, Search,
    indexer::Unfinished,
    text::{self, SearchTerms},
};
use crate::store::{Located, MessageQuery, Searchable, StoreError};

/// The most conversations per statement, which locks the partitions of each.
const CONVERSATIONS_AT_ONCE: usize = 128;
/// Shorter than the routers' five seconds, so that other stores' hits are returned if one store hangs.
const STORE_TIMEOUT: Duration = Duration::from_secs(4);

struct Searching<'a> {
    user: UserId,
    command: &'a SearchMessages,
    wanted: SearchTerms,
    limit: u32,
    index_until: Instant,
}

#[derive(Default)]
struct Candidates {
    ranked: Vec<(SearchRank, EventRecord)>,
    /// Whether the user may be a member of any of the conversations.
    has_scope: bool,
    incomplete: bool,
}

impl Search {
    /// `None` if the user is a member of none of the conversations. Fails only where no store answers.
    pub async fn messages(
        &self,
        map: &ShardMap,
        user: UserId,
        conversations: &[ConversationId],
        command: &SearchMessages,
    ) -> Result<Option<SearchPage>, StoreError> {
        let Some(wanted) = SearchTerms::read(&command.text) else {
            return Ok(Some(SearchPage::default()));
        };
        let limit = command.limit.unwrap_or(SEARCH_PAGE_DEFAULT);
        let searching = Searching { user, command, wanted, limit, index_until: Instant::now() + INDEXING_TIMEOUT };
        let mut by_store: BTreeMap<StoreId, Vec<Located>> = BTreeMap::new();
        for &id in conversations {
            let slot = map.slot_count().of_conversation(id);
            by_store.entry(map.slot(slot).store).or_default().push(Located { slot, id });
        }
        let in_store = |(store, conversations): (StoreId, Vec<Located>)| {
            let (index, searching) = (self.indexes.get(&store), &searching);
            async move {
                let index = index.ok_or(StoreError::Unavailable(None))?;
                let found = searching.in_store(&index, &conversations);
                timeout(STORE_TIMEOUT, found).await.map_err(|_| StoreError::Unavailable(None))?
            }
        };
        let (mut all, mut failure) = (Candidates::default(), None);
        for found in join_all(by_store.into_iter().map(in_store)).await {
            match found {
                Ok(found) => {
                    all.ranked.extend(found.ranked);
                    all.has_scope |= found.has_scope;
                    all.incomplete |= found.incomplete;
                }
                Err(error) => (all.incomplete, failure) = (true, Some(error)),
            }
        }
        if !all.has_scope {
            return failure.map_or(Ok(None), Err);
        }
        // Build excerpts on a blocking thread. With long messages they could delay heartbeats.
        let (_turn, wanted) = (self.excerpt_permit.acquire().await, searching.wanted);
        spawn_blocking(move || Some(all.page(&wanted, limit as usize))).await.map_err(|_| StoreError::Unavailable(None))
    }
}

impl Searching<'_> {
    async fn in_store(&self, index: &Index, conversations: &[Located]) -> Result<Candidates, StoreError> {
        let mut found = Candidates::default();
        for some in conversations.chunks(CONVERSATIONS_AT_ONCE) {
            let scope = index.store.searchable(self.user, some).await?;
            if !scope.is_empty() {
                found.has_scope = true;
                found.incomplete |= !self.catch_up(index, &scope).await?;
                found.ranked.extend(index.store.find_messages(self.user, &scope, &self.query(&scope)).await?);
            }
        }
        Ok(found)
    }

    /// Returns whether all of the scope is indexed now.
    async fn catch_up(&self, index: &Index, scope: &[Searchable]) -> Result<bool, StoreError> {
        let mut behind: Vec<Searchable> = scope.iter().filter(|it| !it.is_indexed).copied().collect();
        while !behind.is_empty() {
            if Instant::now() >= self.index_until {
                let _queued_or_not = index.unfinished.try_send(Unfinished { user: self.user, behind });
                return Ok(false);
            }
            index.store.index_messages(self.user, &mut behind, text::indexed).await?;
        }
        Ok(scope.iter().all(|it| it.first_seq.is_some()))
    }

    fn query(&self, scope: &[Searchable]) -> MessageQuery {
        MessageQuery {
            terms: self.wanted.terms(scope.iter().map(|it| it.conversation.id)),
            parts: self.wanted.parts(),
            ranking_patterns: if self.command.order == Some(SearchOrder::Best) {
                self.wanted.ranking_patterns()
            } else {
                Vec::new()
            },
            below: self.command.below(),
            limit: self.limit + 1,
        }
    }
}

impl Candidates {
    fn page(self, wanted: &SearchTerms, limit: usize) -> SearchPage {
        let Self { mut ranked, incomplete, .. } = self;
        ranked.sort_unstable_by_key(|(rank, _)| Reverse(*rank));
        let has_more = ranked.len() > limit;
        ranked.truncate(limit);
        let next = ranked.last().filter(|_| has_more).map(|(rank, _)| rank.to_cursor());
        SearchPage { hits: ranked.iter().filter_map(|(_, event)| hit(wanted, event)).collect(), next, incomplete }
    }
}

/// `None` if the message has changed since it was indexed, and matches no more.
fn hit(wanted: &SearchTerms, event: &EventRecord) -> Option<FoundMessage> {
    Some(FoundMessage {
        conversation_id: event.conversation,
        message_id: event.id,
        seq: event.seq,
        sender_id: event.sender,
        created_at_ms: event.created_at_ms,
        excerpt: wanted.excerpt(&text::of_body(&event.body)?)?,
    })
}
