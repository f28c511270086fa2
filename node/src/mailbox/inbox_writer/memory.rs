//! An inbox writer's cache of the store: a [`Mailbox`] for each user who was active lately. It holds only committed state,
//! and evicts only between rounds.

mod load;

use tertulia_shard_map::{Generations, Slot, UserId};
use tertulia_wire::cluster::{ConversationView, InboxRow};

use super::{
    changes::{BlockSeen, Changes, RowKey},
    mailbox::Mailbox,
    queue::{FoldEntry, FoldItem},
};
use crate::{
    mailbox::fold::{only_advances, peer_of},
    store::{BlockKey, FoldBatch, MailboxHead, StoredBlock, StoredProfile},
};

/// The size of each generation of the cache.
const GENERATION_BYTES: usize = 64 << 20;
/// The capacity of each generation of [`BlockSeen`]s.
const SEEN_MAX: usize = 64 * 1024;

pub(super) struct Memory {
    mailboxes: Generations<UserId, Box<Mailbox>>,
    /// The store does not have these, so they outlast the mailboxes.
    seen: Generations<BlockKey, BlockSeen>,
    overfull: Vec<UserId>,
    /// The writer's connection with which the mailboxes were kept.
    connection: i64,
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
        let (mailboxes, seen) = (Generations::in_rounds(GENERATION_BYTES), Generations::new(SEEN_MAX));
        Self { mailboxes, seen, overfull: Vec::new(), connection: 0 }
    }

    /// Evicts before a round. Over a new connection the store may have lost commits, so all mailboxes go then.
    pub fn make_room(&mut self, connection: i64) {
        if std::mem::replace(&mut self.connection, connection) != connection {
            self.mailboxes = Generations::in_rounds(GENERATION_BYTES);
        }
        for user in std::mem::take(&mut self.overfull) {
            if let Some(slot) = self.mailbox(user).map(|it| it.slot) {
                self.change(slot, user, Mailbox::forget_rows_and_blocks);
            }
        }
        self.mailboxes.make_room();
    }

    /// Whether the writer still has the connection with which the round began.
    pub const fn is_of(&self, connection: i64) -> bool {
        self.connection == connection
    }

    pub fn forget_slot(&mut self, slot: Slot) {
        self.mailboxes.retain(|_, mailbox| mailbox.slot != slot);
        self.seen.retain(|key, _| key.slot != slot);
    }

    pub fn mailbox(&self, user: UserId) -> Option<&Mailbox> {
        self.mailboxes.peek(&user).map(Box::as_ref)
    }

    /// Marks the mailbox as used.
    fn touch(&mut self, user: UserId) -> Option<&mut Mailbox> {
        self.mailboxes.get_mut(&user).map(Box::as_mut)
    }

    fn change(&mut self, slot: Slot, user: UserId, change: impl FnOnce(&mut Mailbox)) {
        if !self.mailboxes.contains(&user) {
            self.mailboxes.insert(user, Box::new(Mailbox::new(slot)));
        }
        let Some(mailbox) = self.mailboxes.get_mut(&user) else { return };
        change(mailbox);
        if mailbox.is_overfull() && self.overfull.last() != Some(&user) {
            self.overfull.push(user);
        }
        self.mailboxes.reweigh(&user, |mailbox| mailbox.bytes());
    }

    /// `None` if the row is not cached, `Some(None)` if it is known not to exist.
    pub fn row(&self, &(user, conversation): &RowKey) -> Option<Option<&InboxRow>> {
        Some(self.mailbox(user)?.row(conversation)?.map(|stored| &stored.row))
    }

    /// Whether the committed row is known, and `row` differs from it only in its positions.
    pub fn only_advances(&self, key: &RowKey, row: &InboxRow) -> bool {
        self.row(key).flatten().is_some_and(|committed| only_advances(committed, row))
    }

    pub fn head(&self, user: UserId) -> Option<&MailboxHead> {
        self.mailbox(user)?.head.as_ref()
    }

    pub fn block(&self, key: &BlockKey) -> Option<(StoredBlock, BlockSeen)> {
        Some((self.mailbox(key.user)?.block(key.other)?, self.seen.peek(key).copied().unwrap_or_default()))
    }

    /// Whether the standing's block differs from the cached one or, if none is cached, whether it has one.
    pub fn would_change_block(&self, slot: Slot, item: &FoldItem) -> bool {
        let Some(key) = block_key(slot, item) else { return false };
        let FoldEntry::Standing(update) = &*item.entry else { return false };
        let (is_own, blocks) = (update.standing.user == item.user, update.standing.blocks_peer);
        match self.mailbox(key.user).and_then(|mailbox| mailbox.block(key.other)) {
            Some(known) if is_own => known.by_user != blocks,
            Some(known) => known.by_other != blocks,
            None => blocks || matches!(update.view, ConversationView::Direct { blocked: true, .. }),
        }
    }

    /// `None` if the profile is not cached, `Some(None)` if it is known not to exist.
    pub fn profile(&self, user: UserId) -> Option<Option<&StoredProfile>> {
        self.mailbox(user)?.profile()
    }

    /// Applies a committed batch to the cache.
    pub fn committed(&mut self, batch: FoldBatch) {
        for (slot, user, stored) in batch.rows {
            self.change(slot, user, |mailbox| mailbox.commit_row(stored));
        }
        for (key, block) in batch.blocks {
            self.change(key.slot, key.user, |mailbox| mailbox.set_block(key.other, block));
        }
        for (slot, profile) in batch.profiles {
            self.change(slot, profile.record.user, |mailbox| mailbox.profile = Some(Some(profile)));
        }
    }

    /// Notes the standings that a committed round has seen, including those that changed no block.
    pub fn note_blocks(&mut self, changes: &Changes) {
        for (key, change) in &changes.blocks {
            self.seen.insert(*key, change.seen);
        }
    }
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
        memory.change(SLOT, key.user, |it| it.set_block(key.other, StoredBlock { by_user: true, by_other: false }));
        assert!(!memory.would_change_block(SLOT, &update(ANA, true)));
        assert!(memory.would_change_block(SLOT, &update(ANA, false)), "an unblock");
        assert!(memory.would_change_block(SLOT, &update(BEA, true)));
        assert!(!memory.would_change_block(SLOT, &update(BEA, false)));
    }
}
