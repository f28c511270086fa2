//! The table `mark_journal`, and the rules of `migrations/functions/journal.sql`.

use std::{borrow::Cow, collections::BTreeSet};

use tertulia_node::store::{JOURNAL_ROW_MARKS, JournalStep, WrittenStanding};
use tertulia_shard_map::{NodeId, Slot};

use super::{Partition, Row, Store};

impl Store {
    /// The partition as whoever reads the log sees it.
    pub fn with_journal(&self, slot: Slot) -> Option<Cow<'_, Partition>> {
        let mut partition = Cow::Borrowed(self.partition(slot)?);
        for mark in self.journal.values().flatten().filter(|mark| mark.slot == slot) {
            if partition.lacks(mark) {
                partition.to_mut().put(Row::Standing(*mark));
            }
        }
        Some(partition)
    }

    pub(super) fn commit_journal(&mut self, node: NodeId, step: &JournalStep) {
        if step.applies_all {
            self.apply_journal(&[node].into());
        }
        for key in &step.trimmed {
            self.journal.remove(&(node, *key));
        }
        let rows = step.keys.iter().zip(step.added.chunks(JOURNAL_ROW_MARKS));
        self.journal.extend(rows.map(|(key, marks)| ((node, *key), marks.to_vec())));
    }

    pub(super) fn apply_journal(&mut self, nodes: &BTreeSet<NodeId>) {
        let taken = self.journal.extract_if(.., |(node, _), _| nodes.contains(node));
        let marks: Vec<WrittenStanding> = taken.flat_map(|(_, marks)| marks).collect();
        for mark in marks {
            if self.partition(mark.slot).is_some_and(|partition| partition.lacks(&mark)) {
                self.write(mark.slot, Row::Standing(mark));
            }
        }
    }
}
