//! The rows of one mailbox in the orders of its pages, so that a page needs only its own rows. Pure.
//!
//! The store has no such indexes, because each update of a row would then have to write index entries too.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    ops::Bound,
};

use tertulia_shard_map::{ConversationId, Rev};
use tertulia_wire::cluster::InboxPosition;

use crate::store::{MailboxHead, PagePlan, RowSummary};

/// The rows of a page.
#[derive(Debug, Clone, Copy)]
pub enum PageOrder {
    /// Those that changed after this rev, least recently changed first.
    ChangedAfter(Rev),
    /// Those below this position or from the top, the newest first.
    NewestBelow(Option<InboxPosition>),
}

/// Indexes a mailbox's committed rows by rev and by time, except those of the user's large groups.
#[derive(Debug, Default)]
pub(super) struct MailboxIndex {
    rows: HashMap<ConversationId, RowSummary>,
    /// No two rows of a mailbox have the same rev.
    by_rev: BTreeMap<Rev, ConversationId>,
    by_time: BTreeSet<InboxPosition>,
    unread: u64,
}

impl MailboxIndex {
    pub fn new(rows: Vec<(ConversationId, RowSummary)>) -> Self {
        let mut index = Self::default();
        for (conversation, summary) in rows {
            index.set(conversation, Some(summary));
        }
        index
    }

    pub fn rows(&self) -> usize {
        self.rows.len()
    }

    pub fn has(&self, conversation: ConversationId) -> bool {
        self.rows.contains_key(&conversation)
    }

    /// `None` removes the row.
    pub fn set(&mut self, conversation: ConversationId, summary: Option<RowSummary>) {
        if let Some(old) = self.rows.remove(&conversation) {
            self.by_rev.remove(&old.rev);
            self.by_time.remove(&InboxPosition { last_at_ms: old.last_at_ms, conversation });
            self.unread -= old.unread;
        }
        if let Some(new) = summary {
            self.rows.insert(conversation, new);
            self.by_rev.insert(new.rev, conversation);
            self.by_time.insert(InboxPosition { last_at_ms: new.last_at_ms, conversation });
            self.unread += new.unread;
        }
    }

    pub fn plan(&self, head: &MailboxHead, order: PageOrder, limit: usize) -> PagePlan {
        let mut rows: Vec<(ConversationId, Rev)> = match order {
            PageOrder::ChangedAfter(after) => {
                let changed = self.by_rev.range((Bound::Excluded(after), Bound::Unbounded));
                changed.take(limit + 1).map(|(rev, conversation)| (*conversation, *rev)).collect()
            }
            PageOrder::NewestBelow(before) => {
                let below = self.by_time.range((Bound::Unbounded, before.map_or(Bound::Unbounded, Bound::Excluded)));
                below.rev().take(limit + 1).map(|it| (it.conversation, self.rows[&it.conversation].rev)).collect()
            }
        };
        let has_more = rows.len() > limit;
        rows.truncate(limit);
        PagePlan {
            rows,
            has_more,
            large: head.large.iter().map(|(conversation, _)| *conversation).collect(),
            rev: head.rev,
            unread: self.unread,
            known: HashMap::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(conversation: u128, rev: u64, unread: u64) -> (ConversationId, RowSummary) {
        (ConversationId::from_u128(conversation), RowSummary { rev: Rev::new(rev), last_at_ms: rev as i64 / 2, unread })
    }

    /// The page's conversations, whether more follow, and the unread total.
    fn page(index: &MailboxIndex, after: u64, limit: usize) -> (Vec<u128>, bool, u64) {
        let plan = index.plan(&MailboxHead::default(), PageOrder::ChangedAfter(Rev::new(after)), limit);
        (plan.rows.iter().map(|(conversation, _)| conversation.to_u128()).collect(), plan.has_more, plan.unread)
    }

    #[test]
    fn newest_first_pages_reflect_changes_and_skip_no_row_with_an_equal_timestamp() {
        let mut index = MailboxIndex::new(vec![row(10, 1, 0), row(30, 2, 0), row(20, 3, 0), row(40, 4, 0)]);
        let newest = |index: &MailboxIndex, before: Option<(i64, u128)>| {
            let position = |(last_at_ms, id)| InboxPosition { last_at_ms, conversation: ConversationId::from_u128(id) };
            let plan = index.plan(&MailboxHead::default(), PageOrder::NewestBelow(before.map(position)), 2);
            (Vec::from_iter(plan.rows.iter().map(|(conversation, _)| conversation.to_u128())), plan.has_more)
        };
        assert_eq!(newest(&index, None), (vec![40, 30], true));
        assert_eq!(newest(&index, Some((1, 30))), (vec![20, 10], false));
        let (conversation, written) = row(10, 6, 0);
        index.set(conversation, Some(written));
        assert_eq!(newest(&index, None), (vec![10, 40], true));
        assert_eq!(newest(&index, Some((1, 30))), (vec![20], false));
    }

    #[test]
    fn a_changed_row_moves_to_the_end_of_the_sync_order_and_updates_the_unread_total() {
        let mut index = MailboxIndex::new(vec![row(30, 3, 0), row(10, 1, 5), row(20, 2, 1)]);
        assert_eq!(page(&index, 0, 2), (vec![10, 20], true, 6));
        assert_eq!(page(&index, 2, 1), (vec![30], false, 6));
        let (conversation, read) = row(10, 4, 2);
        index.set(conversation, Some(read));
        assert_eq!(page(&index, 0, 9), (vec![20, 30, 10], false, 3));
        index.set(conversation, None);
        assert_eq!(page(&index, 2, 9), (vec![30], false, 1));
        assert_eq!(page(&index, u64::MAX, 9), (vec![], false, 1));
    }
}
