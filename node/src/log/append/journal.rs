//! Decides which watermarks go to the store's journal, and when they are copied to their members' rows (ADR 59). Pure.
//!
//! Bea reads seq 7 at 0 s and seq 9 at 2 s. Each mark is answered once it is in the journal. At 5 s her row of `member`
//! is written once, with 9. If the node dies at 3 s, the store applies the journal before the next owner starts.
//!
//! A journal row is deleted in the commit that writes the last of its marks to `member`. Whenever the state in memory
//! may differ from the journal, the store is asked to apply the journal itself.

#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, HashSet, VecDeque},
    time::Duration,
};

use tertulia_shard_map::{ConversationId, Epoch, EventId, Slot};

use crate::store::{AppendBatch, JOURNAL_ROW_MARKS, JournalStep, MemberKey, UnwrittenMarks, WrittenStanding};

/// How long due rows wait for a batch that writes standings anyway. Also the retry delay after a failed step.
const SLACK: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Copy)]
pub struct JournalSettings {
    /// How long a member's first watermark stays in the journal, so that later ones share its write. Zero turns the
    /// journal off.
    pub delay: Duration,
    /// The most members that one commit updates. Journal rows are not split, so the last one can exceed this.
    pub step_members: usize,
    /// Above either limit, the oldest rows are due at once. This bounds what a new owner must apply before it serves.
    pub members_max: usize,
    pub rows_max: usize,
}

impl JournalSettings {
    pub const fn new(delay: Duration, step_members: usize) -> Self {
        Self { delay, step_members, members_max: 16_384, rows_max: 640 }
    }
}

/// Whether the journal takes marks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Intake {
    Open,
    /// No watermarks are added, and all existing rows are due.
    Closed,
}

/// A row of the journal.
struct Row {
    key: EventId,
    due: Duration,
    /// The members whose oldest unwritten watermark is in this row, with that mark's id. Other members are written when
    /// an earlier row is due.
    members: Vec<(MemberKey, EventId)>,
}

/// One lane's part of the journal. Times count from any fixed moment.
pub struct Journal {
    settings: JournalSettings,
    intake: Intake,
    unwritten: UnwrittenMarks,
    rows: VecDeque<Row>,
    /// The total of `members` over all `rows`.
    members: usize,
    last_key: EventId,
    /// The store's journal may have marks that are not in `unwritten`.
    is_in_doubt: bool,
    not_before: Duration,
}

impl Journal {
    pub fn new(settings: JournalSettings, unwritten: UnwrittenMarks) -> Self {
        Self {
            settings,
            intake: Intake::Open,
            unwritten,
            rows: VecDeque::new(),
            members: 0,
            last_key: EventId::from_u128(0),
            is_in_doubt: false,
            not_before: Duration::ZERO,
        }
    }

    pub const fn set_intake(&mut self, intake: Intake) {
        self.intake = intake;
    }

    /// When the journal next needs a commit, even if there are no commands.
    pub fn due_at(&self) -> Option<Duration> {
        if self.is_in_doubt || self.is_over(self.rows.len(), self.members) {
            return Some(self.not_before);
        }
        self.rows.front().map(|row| self.not_before.max(row.due + SLACK))
    }

    const fn is_over(&self, rows: usize, members: usize) -> bool {
        match self.intake {
            Intake::Open => rows > self.settings.rows_max || members > self.settings.members_max,
            Intake::Closed => rows > 0,
        }
    }

    /// The slot is closed, or opened at a new epoch. Its marks can no longer pass the fence, and may still be in the journal.
    pub fn close(&mut self, slot: Slot) {
        self.is_in_doubt |= self.unwritten.remove_slot(slot);
    }

    /// Adds the journal's writes to a decided batch. `epoch` returns the epoch of an open slot.
    pub fn go_with(&mut self, batch: &mut AppendBatch, now: Duration, epoch: impl Fn(Slot) -> Option<Epoch>) {
        if batch.standings.is_empty() && self.due_at().is_none_or(|at| at > now) {
            return;
        }
        let mut step = JournalStep { applies_all: self.is_in_doubt, ..JournalStep::default() };
        let mut written = BTreeMap::new();
        if !self.is_in_doubt {
            step.trimmed = self.take_due(now, &mut written);
        }
        for slot in written.keys().map(|key| key.slot) {
            if !batch.slots.iter().any(|&(it, _)| it == slot) {
                batch.slots.extend(epoch(slot).map(|epoch| (slot, epoch)));
            }
        }
        let may_add = self.intake == Intake::Open && !self.settings.delay.is_zero();
        let urgent = urgent(batch);
        for &standing in &batch.standings {
            let key = standing.member();
            if may_add && !urgent.contains(&key.conversation) && !written.contains_key(&key) {
                step.added.push(standing);
            } else {
                written.insert(key, self.unwritten.get(key).map_or(standing, |(_, older)| standing.at_least(older)));
            }
        }
        step.written = written.into_values().collect();
        step.added.sort_unstable_by_key(|it| it.id);
        for last in step.added.chunks(JOURNAL_ROW_MARKS).filter_map(<[_]>::last) {
            self.last_key = last.id.max(EventId::from_u128(self.last_key.to_u128() + 1));
            step.keys.push(self.last_key);
        }
        if step.applies_all || !step.added.is_empty() || !self.rows.is_empty() {
            batch.journal = Some(step);
            self.not_before = now + SLACK;
        }
    }

    /// Returns the keys of the due journal rows, and adds the standings that must be written first to `written`.
    fn take_due(&self, now: Duration, written: &mut BTreeMap<MemberKey, WrittenStanding>) -> Vec<EventId> {
        let (mut keys, mut members) = (Vec::new(), self.members);
        for row in &self.rows {
            let is_due = row.due <= now || self.is_over(self.rows.len() - keys.len(), members);
            if !is_due || written.len() >= self.settings.step_members {
                break;
            }
            for &(key, first) in &row.members {
                // Skip a member whose row has been written since.
                if let Some((_, newest)) = self.unwritten.get(key).filter(|(since, _)| *since == first) {
                    written.insert(key, newest);
                }
            }
            members -= row.members.len();
            keys.push(row.key);
        }
        keys
    }

    /// Updates the state in memory after the batch was committed.
    pub fn confirm(&mut self, batch: &AppendBatch, now: Duration) {
        let Some(step) = &batch.journal else { return };
        self.not_before = Duration::ZERO;
        step.written.iter().for_each(|it| self.unwritten.remove(it.member()));
        let gone = if step.applies_all { self.rows.len() } else { step.trimmed.len() };
        for row in self.rows.drain(..gone) {
            self.members -= row.members.len();
            if step.applies_all {
                row.members.iter().for_each(|&(key, _)| self.unwritten.remove(key));
            }
        }
        self.is_in_doubt &= !step.applies_all;
        for (&key, marks) in step.keys.iter().zip(step.added.chunks(JOURNAL_ROW_MARKS)) {
            let firsts = marks.iter().filter(|mark| self.unwritten.add(**mark));
            let members = Vec::from_iter(firsts.map(|mark| (mark.member(), mark.id)));
            self.members += members.len();
            self.rows.push_back(Row { key, due: now + self.settings.delay, members });
        }
    }

    /// Records that the batch's outcome is unknown, so the store's journal may differ from memory.
    pub const fn doubt(&mut self, batch: &AppendBatch) {
        self.is_in_doubt |= batch.journal.is_some();
    }
}

/// The conversations whose standings must bypass the journal, because SQL reads them from `member`: for blocks, read
/// timers, account merges and cleared histories.
fn urgent(batch: &AppendBatch) -> HashSet<ConversationId> {
    let members = batch.members.iter().map(|it| it.conversation);
    let pasts = batch.pasts.iter().map(|it| it.conversation);
    let timers = batch.expiries.iter().filter(|it| it.read_at_ms.is_some()).map(|it| it.conversation);
    members.chain(pasts).chain(timers).chain(batch.block_changes.iter().copied()).collect()
}
