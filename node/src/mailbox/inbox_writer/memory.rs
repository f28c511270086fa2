//! An inbox writer's cache of the store. It holds only committed state.

use std::collections::HashSet;

use futures_util::future::try_join_all;
use tertulia_shard_map::{Generations, Slot, UserId};
use tertulia_wire::cluster::{ConversationView, GroupSize, InboxRow};

use super::{
    changes::{BlockSeen, Changes, RowKey},
    index::MailboxIndex,
    queue::{FlushScope, Flushed, FoldEntry, FoldItem, PersonWork, Rewind, Round},
};
use crate::{
    mailbox::fold::{only_advances, peer_of},
    store::{BlockKey, FoldBatch, InboxKey, MailboxHead, Store, StoreError, StoredBlock, StoredProfile, UnreadRows},
};

/// The capacity of each generation of each cache.
const REMEMBERED: usize = 64 * 1024;
/// This many bytes of a row's or profile's extensible fields count as one more cache entry.
const FIELD_BYTES_PER_WEIGHT: usize = 2048;
/// A mailbox with at least this many rows gets a [`MailboxIndex`] at its first page. The store reads a smaller one whole.
const INDEXED_ROWS_MIN: u64 = 64;
/// The most rows in all [`MailboxIndex`]es, per cache generation.
const INDEXED_ROWS_MAX: usize = 256 * 1024;
/// The most entries in all [`UnreadRows`], per cache generation.
const UNREAD_ROWS_MAX: usize = 256 * 1024;

pub(super) struct Memory {
    rows: Generations<RowKey, (Slot, Option<InboxRow>)>,
    heads: Generations<UserId, (Slot, MailboxHead)>,
    indexes: Generations<UserId, (Slot, MailboxIndex)>,
    unread: Generations<UserId, (Slot, UnreadRows)>,
    blocks: Generations<BlockKey, (StoredBlock, BlockSeen)>,
    profiles: Generations<UserId, (Slot, Option<StoredProfile>)>,
}

/// The key of the recipient's block record that this item can change. `None` unless it is a direct conversation's
/// standing.
pub(super) fn block_key(slot: Slot, item: &FoldItem) -> Option<BlockKey> {
    let FoldEntry::Standing(update) = &*item.entry else { return None };
    let ConversationView::Direct { .. } = &update.view else { return None };
    let other = peer_of(&update.view, item.user).filter(|other| *other != item.user)?;
    Some(BlockKey { slot, user: item.user, other })
}

impl Memory {
    pub fn new() -> Self {
        Self {
            rows: Generations::new(REMEMBERED),
            heads: Generations::new(REMEMBERED),
            indexes: Generations::new(INDEXED_ROWS_MAX),
            unread: Generations::in_rounds(UNREAD_ROWS_MAX),
            blocks: Generations::new(REMEMBERED),
            profiles: Generations::new(REMEMBERED),
        }
    }

    pub fn forget_slot(&mut self, slot: Slot) {
        self.rows.retain(|_, (of, _)| *of != slot);
        self.heads.retain(|_, (of, _)| *of != slot);
        self.indexes.retain(|_, (of, _)| *of != slot);
        self.unread.retain(|_, (of, _)| *of != slot);
        self.blocks.retain(|key, _| key.slot != slot);
        self.profiles.retain(|_, (of, _)| *of != slot);
    }

    /// `None` if the row is not cached, `Some(None)` if it is known not to exist.
    pub fn row(&mut self, key: &RowKey) -> Option<Option<&InboxRow>> {
        self.rows.get_mut(key).map(|(_, row)| row.as_ref())
    }

    /// Whether the committed row is known, and `row` differs from it only in its positions.
    pub fn only_advances(&mut self, key: &RowKey, row: &InboxRow) -> bool {
        self.row(key).flatten().is_some_and(|committed| only_advances(committed, row))
    }

    /// What the cache knows for a reader whose rows were just written.
    pub fn flushed(&mut self, scope: FlushScope) -> Flushed {
        match scope {
            FlushScope::Slot | FlushScope::User(_) => Flushed::default(),
            FlushScope::Page { user, order, limit, .. } => {
                let indexed = self.indexes.get_mut(&user).zip(self.heads.get_mut(&user));
                let plan = indexed.map(|((_, index), (_, head))| index.plan(head, order, limit as usize));
                Flushed { plan, unread: None }
            }
            FlushScope::Unread { user, .. } => {
                Flushed { plan: None, unread: self.unread.get_mut(&user).map(|(_, rows)| rows.to_vec()) }
            }
        }
    }

    pub fn head(&mut self, user: UserId) -> Option<&MailboxHead> {
        self.heads.get_mut(&user).map(|(_, head)| &*head)
    }

    pub fn block(&mut self, key: &BlockKey) -> Option<(StoredBlock, BlockSeen)> {
        self.blocks.get_mut(key).copied()
    }

    /// Whether the standing's block differs from the cached one or, if none is cached, whether it has one.
    pub fn would_change_block(&self, slot: Slot, item: &FoldItem) -> bool {
        let Some(key) = block_key(slot, item) else { return false };
        let FoldEntry::Standing(update) = &*item.entry else { return false };
        let (is_own, blocks) = (update.standing.user == item.user, update.standing.blocks_peer);
        match self.blocks.peek(&key) {
            Some((known, _)) if is_own => known.by_user != blocks,
            Some((known, _)) => known.by_other != blocks,
            None => blocks || matches!(update.view, ConversationView::Direct { blocked: true, .. }),
        }
    }

    /// `None` if the profile is not cached, `Some(None)` if it is known not to exist.
    pub fn profile(&mut self, user: UserId) -> Option<Option<&StoredProfile>> {
        self.profiles.get_mut(&user).map(|(_, profile)| profile.as_ref())
    }

    /// Loads the uncached state that the round needs.
    ///
    /// Cached entries are marked as used first, so that loading does not evict them.
    pub async fn load(&mut self, store: &Store, round: &Round) -> Result<(), StoreError> {
        let mut wanted = MissingRows::default();
        self.unread.make_room();
        for fold in &round.folds {
            for item in &fold.items {
                self.want(fold.slot, item, &mut wanted);
            }
        }
        for person in &round.people {
            self.want_head(person.slot, person.user, &mut wanted);
            if let PersonWork::Keep(keep) = &person.what {
                // The mute was first stored beside the row, and applies even if there is no row yet.
                if keep.change.get().is_some_and(|it| it.muted_until_ms.is_some()) {
                    self.unread.remove(&person.user);
                }
                self.want_row(
                    InboxKey { slot: person.slot, user: person.user, conversation: keep.conversation },
                    &mut wanted,
                );
            }
            if let PersonWork::Rewind(rows) = &person.what {
                for &Rewind { conversation, .. } in rows {
                    self.want_row(InboxKey { slot: person.slot, user: person.user, conversation }, &mut wanted);
                }
            }
            if self.profiles.get_mut(&person.user).is_none() && wanted.seen_profiles.insert(person.user) {
                wanted.profiles.push((person.slot, person.user));
            }
        }
        let mut pages = Vec::new();
        for flush in &round.flushes {
            match flush.scope {
                FlushScope::Page { user, .. } => {
                    self.want_head(flush.slot, user, &mut wanted);
                    pages.push((flush.slot, user));
                }
                FlushScope::Unread { user, .. } if self.unread.get_mut(&user).is_none() => {
                    wanted.unread.push((flush.slot, user));
                }
                _ => {}
            }
        }
        wanted.unread.sort_unstable();
        wanted.unread.dedup();
        let (unread, heads, rows, blocks, profiles) = tokio::try_join!(
            store.load_unread_rows(&wanted.unread),
            async { if wanted.heads.is_empty() { Ok(Vec::new()) } else { store.load_mailboxes(&wanted.heads).await } },
            async { if wanted.rows.is_empty() { Ok(Vec::new()) } else { store.load_inbox_rows(&wanted.rows).await } },
            async { if wanted.blocks.is_empty() { Ok(Vec::new()) } else { store.load_blocks(&wanted.blocks).await } },
            async {
                if wanted.profiles.is_empty() { Ok(Vec::new()) } else { store.load_profiles(&wanted.profiles).await }
            },
        )?;
        for ((slot, user), rows) in wanted.unread.into_iter().zip(unread) {
            let weight = rows.weight();
            self.unread.insert_weighed(user, (slot, rows), weight);
        }
        for ((slot, user), head) in wanted.heads.into_iter().zip(heads) {
            self.heads.insert(user, (slot, head));
        }
        for (key, row) in wanted.rows.into_iter().zip(rows) {
            self.remember_row((key.user, key.conversation), key.slot, row.map(|stored| stored.row));
        }
        for (key, block) in wanted.blocks.into_iter().zip(blocks) {
            self.blocks.insert(key, (block, BlockSeen::default()));
        }
        for ((slot, user), profile) in wanted.profiles.into_iter().zip(profiles) {
            self.remember_profile(user, slot, profile);
        }
        self.load_indexes(store, &pages).await
    }

    async fn load_indexes(&mut self, store: &Store, pages: &[(Slot, UserId)]) -> Result<(), StoreError> {
        let is_large = |user| self.heads.peek(user).is_some_and(|(_, head)| head.rows >= INDEXED_ROWS_MIN);
        let wanted: HashSet<_> =
            pages.iter().filter(|(_, user)| is_large(user) && !self.indexes.contains(user)).collect();
        let loaded = try_join_all(wanted.iter().map(|(slot, user)| store.load_row_summaries(*slot, *user))).await?;
        for (&(slot, user), rows) in wanted.into_iter().zip(loaded) {
            let weight = rows.len();
            self.indexes.insert_weighed(user, (slot, MailboxIndex::new(rows)), weight);
        }
        Ok(())
    }

    fn want(&mut self, slot: Slot, item: &FoldItem, wanted: &mut MissingRows) {
        self.want_head(slot, item.user, wanted);
        let conversation = match &*item.entry {
            FoldEntry::Event(event) => event.conversation,
            FoldEntry::Standing(update) => update.conversation,
        };
        self.want_row(InboxKey { slot, user: item.user, conversation }, wanted);
        if let Some(key) = block_key(slot, item)
            && self.blocks.get_mut(&key).is_none()
            && wanted.seen_blocks.insert(key)
        {
            wanted.blocks.push(key);
        }
    }

    fn want_row(&mut self, key: InboxKey, wanted: &mut MissingRows) {
        let row = (key.user, key.conversation);
        if self.rows.get_mut(&row).is_none() && wanted.seen_rows.insert(row) {
            wanted.rows.push(key);
        }
    }

    fn remember_row(&mut self, key: RowKey, slot: Slot, row: Option<InboxRow>) {
        let weight = 1 + row.as_ref().map_or(0, |row| row.fields.len() / FIELD_BYTES_PER_WEIGHT);
        self.rows.insert_weighed(key, (slot, row), weight);
    }

    fn remember_profile(&mut self, user: UserId, slot: Slot, profile: Option<StoredProfile>) {
        let weight = 1 + profile.as_ref().map_or(0, |profile| profile.record.fields.len() / FIELD_BYTES_PER_WEIGHT);
        self.profiles.insert_weighed(user, (slot, profile), weight);
    }

    fn want_head(&mut self, slot: Slot, user: UserId, wanted: &mut MissingRows) {
        if self.heads.get_mut(&user).is_none() && wanted.seen_heads.insert(user) {
            wanted.heads.push((slot, user));
        }
    }

    /// Applies a committed batch to the cache.
    pub fn committed(&mut self, batch: FoldBatch) {
        for (slot, user, stored) in batch.rows {
            if let Some((_, index)) = self.indexes.get_mut(&user) {
                index.set(stored.row.conversation, stored.summary());
                self.indexes.reweigh(&user, |(_, index)| index.rows());
            }
            let row = stored.row;
            if let Some((_, unread)) = self.unread.get_mut(&user) {
                unread.set(&row);
                self.unread.reweigh(&user, |(_, unread)| unread.weight());
            }
            if let Some((_, head)) = self.heads.get_mut(&user) {
                head.rows += u64::from(matches!(self.rows.peek(&(user, row.conversation)), Some((_, None))));
                head.rev = head.rev.max(stored.rev);
                head.large.retain(|(conversation, _)| *conversation != row.conversation);
                if row.size == GroupSize::Large && row.left_seq.is_none() {
                    head.large.push((row.conversation, row.first_seq()));
                }
            }
            self.remember_row((user, row.conversation), slot, Some(row));
        }
        for (slot, profile) in batch.profiles {
            self.remember_profile(profile.record.user, slot, Some(profile));
        }
    }

    /// Caches the committed blocks, including those of which only the time changed.
    pub fn note_blocks(&mut self, changes: &Changes) {
        for (key, change) in &changes.blocks {
            self.blocks.insert(*key, (change.now, change.seen));
        }
    }
}

#[derive(Default)]
struct MissingRows {
    heads: Vec<(Slot, UserId)>,
    unread: Vec<(Slot, UserId)>,
    rows: Vec<InboxKey>,
    blocks: Vec<BlockKey>,
    profiles: Vec<(Slot, UserId)>,
    seen_heads: HashSet<UserId>,
    seen_rows: HashSet<RowKey>,
    seen_blocks: HashSet<BlockKey>,
    seen_profiles: HashSet<UserId>,
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tertulia_shard_map::{DirectPair, EventId, MessageNo, Seq};
    use tertulia_wire::cluster::{DeliverStanding, Membership, Standing};

    use super::*;

    const SLOT: Slot = Slot::new(5);
    const ANA: UserId = UserId::from_u128(1);
    const BEA: UserId = UserId::from_u128(2);

    /// A standing of user `by`, as delivered to Ana's mailbox.
    fn update(by: UserId, blocks_peer: bool) -> FoldItem {
        let pair = DirectPair::new(ANA, BEA);
        let seq = Seq::new(1);
        let marks =
            Standing { user: by, delivered_seq: seq, read_seq: seq, read_message_no: MessageNo::new(1), blocks_peer };
        let entry = FoldEntry::Standing(DeliverStanding {
            following: None,
            id: EventId::from_u128(1),
            conversation: pair.conversation_id(),
            view: ConversationView::Direct { pair, blocked: blocks_peer },
            standing: marks,
            origin: None,
        });
        FoldItem { user: ANA, membership: Membership::Stays, entry: Arc::new(entry) }
    }

    #[test]
    fn a_block_or_unblock_is_detected_before_the_update_is_applied() {
        let mut memory = Memory::new();
        for by in [ANA, BEA] {
            assert!(memory.would_change_block(SLOT, &update(by, true)));
            assert!(!memory.would_change_block(SLOT, &update(by, false)), "a mark, as there are many");
        }
        let key = BlockKey { slot: SLOT, user: ANA, other: BEA };
        memory.blocks.insert(key, (StoredBlock { by_user: true, by_other: false }, BlockSeen::default()));
        assert!(!memory.would_change_block(SLOT, &update(ANA, true)));
        assert!(memory.would_change_block(SLOT, &update(ANA, false)), "an unblock");
        assert!(memory.would_change_block(SLOT, &update(BEA, true)));
        assert!(!memory.would_change_block(SLOT, &update(BEA, false)));
    }
}
