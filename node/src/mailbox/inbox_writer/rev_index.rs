//! The rows of one large mailbox in the order of their revs, so that a sync reads only the rows of its page. Pure.
//!
//! The store has no such index, because each update of a row would then have to write index entries too.

use std::{
    collections::{BTreeMap, HashMap},
    ops::Bound,
};

use tertulia_shard_map::{ConversationId, Rev};

use crate::store::{MailboxHead, RowSummary, SyncPlan};

/// Indexes a mailbox's committed rows by rev, except those of the user's large groups.
#[derive(Debug, Default)]
pub(super) struct RevIndex {
    rows: HashMap<ConversationId, RowSummary>,
    /// No two rows of a mailbox have the same rev.
    by_rev: BTreeMap<Rev, ConversationId>,
    unread: u64,
}

impl RevIndex {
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

    /// `None` removes the row.
    pub fn set(&mut self, conversation: ConversationId, summary: Option<RowSummary>) {
        if let Some(old) = self.rows.remove(&conversation) {
            self.by_rev.remove(&old.rev);
            self.unread -= old.unread;
        }
        if let Some(new) = summary {
            self.rows.insert(conversation, new);
            self.by_rev.insert(new.rev, conversation);
            self.unread += new.unread;
        }
    }

    pub fn plan(&self, head: &MailboxHead, after: Rev, limit: usize) -> SyncPlan {
        let mut changed = self.by_rev.range((Bound::Excluded(after), Bound::Unbounded));
        SyncPlan {
            rows: changed.by_ref().take(limit).map(|(rev, conversation)| (*conversation, *rev)).collect(),
            has_more: changed.next().is_some(),
            large: head.large.iter().map(|(conversation, _)| *conversation).collect(),
            rev: head.rev,
            unread: self.unread,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(conversation: u128, rev: u64, unread: u64) -> (ConversationId, RowSummary) {
        (ConversationId::from_u128(conversation), RowSummary { rev: Rev::new(rev), unread })
    }

    /// The page's conversations, whether more follow, and the unread total.
    fn page(index: &RevIndex, after: u64, limit: usize) -> (Vec<u128>, bool, u64) {
        let plan = index.plan(&MailboxHead::default(), Rev::new(after), limit);
        (plan.rows.iter().map(|(conversation, _)| conversation.to_u128()).collect(), plan.has_more, plan.unread)
    }

    #[test]
    fn a_changed_row_moves_to_the_end_and_the_total_follows() {
        let mut index = RevIndex::new(vec![row(30, 3, 0), row(10, 1, 5), row(20, 2, 1)]);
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
