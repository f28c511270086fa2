//! What a batch does to the journal of marks (ADR 59).

use tertulia_shard_map::EventId;

use super::WrittenStanding;

/// The marks in one row of `mark_journal`, as `commit_journal` divides them.
pub const JOURNAL_ROW_MARKS: usize = 100;

/// A batch's writes to the journal of watermarks and to the `member` table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct JournalStep {
    /// The standings to write to `member`, instead of [`AppendBatch::standings`](super::AppendBatch::standings).
    pub written: Vec<WrittenStanding>,
    /// The standings to append to the journal, in id order.
    pub added: Vec<WrittenStanding>,
    /// The keys of the new journal rows, one for every [`JOURNAL_ROW_MARKS`] of `added`.
    pub keys: Vec<EventId>,
    /// The journal rows to delete, because all their watermarks are in `member` after this step.
    pub trimmed: Vec<EventId>,
    /// The store itself applies and deletes all earlier rows of the lane.
    pub applies_all: bool,
}
