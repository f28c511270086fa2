//! What the owner knows of one user's mailbox. Each part is loaded when it is first needed, and has only committed state. Pure.

use std::collections::HashMap;

use tertulia_shard_map::{ConversationId, DirectPair, Slot, UserId};
use tertulia_wire::cluster::{BlocksPage, GroupSize};

use super::index::{MailboxIndex, PageOrder};
use crate::store::{
    MailboxHead, PagePlan, RowSummary, Sharing, StoredBlock, StoredInboxRow, StoredProfile, UnreadRow, UnreadRows,
    WatchPair,
};

/// A mailbox that knows more rows and blocks than this forgets them between two rounds.
const ENTRIES_MAX: usize = 32 * 1024;
/// Roughly what an entry of each part takes, with its share of the map.
const ROW_KEY_BYTES: usize = 48;
const INDEX_ENTRY_BYTES: usize = 144;
const UNREAD_ENTRY_BYTES: usize = 128;
const BLOCK_BYTES: usize = 32;

pub struct Mailbox {
    pub(super) slot: Slot,
    pub(super) head: Option<MailboxHead>,
    pub(super) profile: Option<Option<StoredProfile>>,
    pub(super) unread: Option<UnreadRows>,
    index: Option<Box<MailboxIndex>>,
    /// Some of the rows. `None` for one that is known not to exist.
    rows: HashMap<ConversationId, Option<Box<StoredInboxRow>>>,
    row_bytes: usize,
    blocks: HashMap<UserId, StoredBlock>,
    known_blocks: KnownBlocks,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum KnownBlocks {
    Some,
    All,
    /// Some, because the user has too many to keep all.
    SomeOfMany,
}

impl Mailbox {
    pub(super) fn new(slot: Slot) -> Self {
        let (rows, blocks, known_blocks) = (HashMap::new(), HashMap::new(), KnownBlocks::Some);
        Self { slot, head: None, profile: None, unread: None, index: None, rows, row_bytes: 0, blocks, known_blocks }
    }

    /// Roughly how much memory it takes.
    pub(super) fn bytes(&self) -> usize {
        let text = |it: &Option<String>| it.as_ref().map_or(0, String::len);
        let record = self.profile().flatten().map(|it| &it.record);
        size_of::<Self>()
            + record.map_or(0, |it| text(&it.name) + text(&it.avatar_url) + fields_bytes(it.fields.len()))
            + self.head.as_ref().map_or(0, |head| size_of_val(&head.large[..]))
            + self.index.as_ref().map_or(0, |index| index.rows() * INDEX_ENTRY_BYTES)
            + self.unread.as_ref().map_or(0, |unread| unread.weight() * UNREAD_ENTRY_BYTES)
            + self.rows.len() * ROW_KEY_BYTES
            + self.row_bytes
            + self.blocks.len() * BLOCK_BYTES
    }

    // --- answers. An outer `None` means that the answer is not known here. ---

    pub fn profile(&self) -> Option<Option<&StoredProfile>> {
        self.profile.as_ref().map(Option::as_ref)
    }

    pub fn row(&self, conversation: ConversationId) -> Option<Option<&StoredInboxRow>> {
        if let Some(known) = self.rows.get(&conversation) {
            return Some(known.as_deref());
        }
        let (index, _) = self.index.as_ref().zip(self.head.as_ref())?;
        let exists = index.has(conversation) || self.is_in_large_group(conversation);
        (!exists).then_some(None)
    }

    /// Which rows a page has, with those of them that are known.
    pub fn page(&self, order: PageOrder, limit: usize) -> Option<PagePlan> {
        let mut plan = self.index.as_ref()?.plan(self.head.as_ref()?, order, limit);
        let known = |id: ConversationId| Some((id, self.rows.get(&id)?.as_deref()?.clone()));
        plan.known = plan.conversations().filter_map(known).collect();
        Some(plan)
    }

    /// The rows that may have unread messages, and the users whose messages do not count in them.
    pub fn unread_rows(&self) -> Option<(Vec<UnreadRow>, Vec<UserId>)> {
        self.unread.as_ref().map(|unread| (unread.to_vec(), unread.blocked()))
    }

    pub fn is_in_large_group(&self, conversation: ConversationId) -> bool {
        self.head.as_ref().is_some_and(|head| head.large.iter().any(|(id, _)| *id == conversation))
    }

    pub(super) fn block(&self, other: UserId) -> Option<StoredBlock> {
        self.blocks.get(&other).copied().or_else(|| (self.known_blocks == KnownBlocks::All).then(StoredBlock::default))
    }

    /// The users whom this one has blocked, in order of their ids.
    pub fn blocks_page(&self, after: Option<UserId>, limit: usize) -> Option<BlocksPage> {
        let all = (self.known_blocks == KnownBlocks::All).then_some(&self.blocks)?;
        let later = all.iter().filter(|(other, block)| block.by_user && Some(**other) > after);
        let mut users = Vec::from_iter(later.map(|(other, _)| *other));
        users.sort_unstable();
        let has_more = users.len() > limit;
        users.truncate(limit);
        Some(BlocksPage { users, has_more })
    }

    /// Whether the watcher may see this user's presence, unless that depends on a log or on a keyed conversation.
    pub fn sharing(&self, WatchPair { user, watcher }: WatchPair) -> Option<Sharing> {
        let block = self.block(watcher)?;
        if block.by_user || block.by_other || self.profile()?.is_some_and(|it| !it.record.shares_presence) {
            return Some(Sharing::No);
        }
        let row = &self.row(DirectPair::new(user, watcher).conversation_id())??.row;
        let fields = row.fields.get().filter(|_| row.left_seq.is_none())?;
        (fields.accepts == Some(true) && !fields.hides_presence).then_some(Sharing::Yes)
    }

    // --- what was loaded or committed ---

    pub(super) const fn has_index(&self) -> bool {
        self.index.is_some()
    }

    pub(super) fn set_index(&mut self, rows: Vec<(ConversationId, RowSummary)>) {
        self.index = Some(Box::new(MailboxIndex::new(rows)));
    }

    pub(super) fn set_row(&mut self, conversation: ConversationId, row: Option<StoredInboxRow>) {
        self.row_bytes += row.as_ref().map_or(0, row_bytes);
        let before = self.rows.insert(conversation, row.map(Box::new));
        self.row_bytes -= before.flatten().as_deref().map_or(0, row_bytes);
    }

    /// Applies a committed row to every part.
    pub(super) fn commit_row(&mut self, stored: StoredInboxRow) {
        let row = &stored.row;
        if let Some(index) = &mut self.index {
            index.set(row.conversation, stored.summary());
        }
        if let Some(unread) = &mut self.unread {
            unread.set(row);
        }
        if let Some(head) = &mut self.head {
            head.rev = head.rev.max(stored.rev);
            head.large.retain(|(conversation, _)| *conversation != row.conversation);
            if row.size == GroupSize::Large && row.left_seq.is_none() {
                head.large.push((row.conversation, row.first_seq()));
            }
        }
        self.set_row(row.conversation, Some(stored));
    }

    pub(super) fn lacks_block_list(&self) -> bool {
        self.known_blocks == KnownBlocks::Some
    }

    /// `None` if the user has too many.
    pub(super) fn set_block_list(&mut self, all: Option<HashMap<UserId, StoredBlock>>) {
        match all {
            Some(all) => (self.blocks, self.known_blocks) = (all, KnownBlocks::All),
            None => self.known_blocks = KnownBlocks::SomeOfMany,
        }
    }

    pub(super) fn set_block(&mut self, other: UserId, block: StoredBlock) {
        self.blocks.insert(other, block);
        self.unread.iter_mut().for_each(|unread| unread.set_block(other, block.by_user));
    }

    pub(super) fn is_overfull(&self) -> bool {
        self.rows.len() + self.blocks.len() > ENTRIES_MAX
    }

    pub(super) fn forget_rows_and_blocks(&mut self) {
        (self.rows, self.row_bytes) = (HashMap::new(), 0);
        (self.blocks, self.known_blocks) = (HashMap::new(), KnownBlocks::Some);
    }
}

fn row_bytes(stored: &StoredInboxRow) -> usize {
    size_of_val(stored) + stored.row.name.as_ref().map_or(0, String::len) + fields_bytes(stored.row.fields.len())
}

/// Extensible fields are kept both encoded and decoded.
const fn fields_bytes(encoded: usize) -> usize {
    if encoded == 0 { 0 } else { 256 + 2 * encoded }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_list_is_paged_only_if_it_is_known_whole_and_leaves_out_the_blocks_of_others() {
        let [bea, caro, dani] = [2, 3, 4].map(UserId::from_u128);
        let block = |by_user| StoredBlock { by_user, by_other: !by_user };
        let mut mailbox = Mailbox::new(Slot::new(1));
        mailbox.set_block(dani, block(true));
        assert_eq!((mailbox.blocks_page(None, 9), mailbox.block(bea)), (None, None));
        mailbox.set_block_list(Some([(dani, block(true)), (caro, block(false)), (bea, block(true))].into()));
        assert_eq!(mailbox.blocks_page(None, 1), Some(BlocksPage { users: vec![bea], has_more: true }));
        assert_eq!(mailbox.blocks_page(Some(bea), 1), Some(BlocksPage { users: vec![dani], has_more: false }));
        mailbox.forget_rows_and_blocks();
        assert_eq!((mailbox.blocks_page(None, 9), mailbox.block(bea)), (None, None));
    }
}
