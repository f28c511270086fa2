//! Checks invariant I7: compares an inbox row with the log and the members' watermarks. Pure.
//!
//! The log and the rows keep changing, so each row is compared with two reads of the log. The row must catch up with
//! the earlier read in time, and must not be ahead of the later one. Its details of its newest event must always match
//! that event.

use tertulia_shard_map::{ConversationId, EventId, MessageNo, Seq, UserId};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct RowKey {
    pub user: UserId,
    pub conversation: ConversationId,
}

/// Whether a row has the other members' exact watermarks, as in direct conversations without a block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Others {
    Exact,
    AtMost,
}

/// The expected row, given the log and the watermarks at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ExpectedRow {
    pub key: RowKey,
    /// A large group's row receives only some events.
    pub large: bool,
    pub joined_seq: Seq,
    pub left_seq: Option<Seq>,
    pub last: Position,
    pub read: Position,
    pub others: Others,
    pub others_delivered_seq: Seq,
    pub others_read_seq: Seq,
    /// Retention has deleted the events up to here. The user may have written any of them, and so have read it.
    pub removed_seq: Seq,
    /// The latest merge of another account into the user. It may have moved the read position up to here, without a watermark.
    pub merged_seq: Seq,
    /// How many of the user's events have `on_behalf` or `keeps_unread`. A row counts such messages as read, wherever
    /// its read mark is.
    pub not_reading: u64,
}

/// A position in the log. Its event is absent if the log has a gap, which is not the row's fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub seq: Seq,
    pub event: Option<EventId>,
    pub message_no: Option<MessageNo>,
}

/// A row as read from the mailbox's store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Row {
    pub large: bool,
    pub joined_seq: Seq,
    pub left_seq: Option<Seq>,
    pub last_seq: Seq,
    pub last_event: EventId,
    pub last_message_no: MessageNo,
    pub read_seq: Seq,
    pub read_message_no: MessageNo,
    pub others_delivered_seq: Seq,
    pub others_read_seq: Seq,
}

/// A row, and the log as it was after the row had been read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Observation {
    pub row: Option<Row>,
    pub now: ExpectedRow,
    /// The events at the row's newest position and at its read position.
    pub last: Position,
    pub read: Position,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RowVerdict {
    Right,
    /// The row has not caught up yet.
    Behind(String),
    /// The row will not correct itself.
    Wrong(String),
    /// The user joined or left between the two reads. Check again from the later one.
    Changing,
}

/// Compares a row with the log before (`due`) and after (`observation.now`) the row was read.
pub fn judge(due: &ExpectedRow, observation: &Observation) -> RowVerdict {
    let now = &observation.now;
    let Some(row) = &observation.row else { return RowVerdict::Behind("there is no row".to_owned()) };
    if (due.joined_seq, due.left_seq, due.large) != (now.joined_seq, now.left_seq, now.large) {
        return RowVerdict::Changing;
    }
    let mut compared = Compared::default();
    compared.equal("joined_seq", row.joined_seq.get(), now.joined_seq.get());
    compared.equal("left_seq", row.left_seq.map_or(0, Seq::get), now.left_seq.map_or(0, Seq::get));
    // A former member's row does not learn that the group has become large.
    if now.left_seq.is_none() {
        compared.equal("large", row.large.into(), now.large.into());
    }
    compared.between("last_seq", row.last_seq, due.least_last_seq(), now.last.seq);
    compared.between("read_seq", row.read_seq, due.read.seq, now.read.seq.max(now.removed_seq).max(now.merged_seq));
    let least = |others: Seq| match (due.others, now.others) {
        (Others::Exact, Others::Exact) => others,
        _ => Seq::ZERO,
    };
    let (delivered, read) = (least(due.others_delivered_seq), least(due.others_read_seq));
    compared.between("others_delivered_seq", row.others_delivered_seq, delivered, now.others_delivered_seq);
    compared.between("others_read_seq", row.others_read_seq, read, now.others_read_seq);
    compared.at("last", row.last_seq, Some(row.last_event), row.last_message_no, observation.last);
    let ahead = observation.read.message_no.and_then(|logged| row.read_message_no.get().checked_sub(logged.get()));
    if ahead.is_none_or(|ahead| ahead > now.not_reading + now.removed_seq.get()) {
        compared.at("read", row.read_seq, None, row.read_message_no, observation.read);
    }
    compared.verdict()
}

impl ExpectedRow {
    /// Whether the row matches exactly, as it does in an idle conversation.
    pub fn is_met_by(&self, row: Option<&Row>) -> bool {
        let observation = Observation { row: row.copied(), now: *self, last: self.last, read: self.read };
        judge(self, &observation) == RowVerdict::Right
    }

    fn least_last_seq(&self) -> Seq {
        match self.left_seq {
            None if self.large => self.joined_seq,
            _ => self.last.seq,
        }
    }
}

#[derive(Default)]
struct Compared {
    behind: Option<String>,
    wrong: Option<String>,
}

impl Compared {
    /// A difference counts only as lag, because the value may still change in either direction.
    fn equal(&mut self, what: &str, found: u64, expected: u64) {
        if found != expected {
            self.behind.get_or_insert_with(|| format!("{what} is {found}, the log says {expected}"));
        }
    }

    fn between(&mut self, what: &str, found: Seq, least: Seq, most: Seq) {
        if found < least {
            self.behind.get_or_insert_with(|| format!("{what} is {found}, the log says {least}"));
        }
        if found > most {
            self.wrong.get_or_insert_with(|| format!("{what} is {found}, above the log's {most}"));
        }
    }

    fn at(&mut self, what: &str, seq: Seq, event: Option<EventId>, message_no: MessageNo, log: Position) {
        if log.seq != seq {
            return;
        }
        if let Some((event, logged)) = event.zip(log.event).filter(|(event, logged)| event != logged) {
            // An earlier event at this seq was lost with a store's newest commits, and the row is about to follow.
            let difference = if event < logged { &mut self.behind } else { &mut self.wrong };
            difference.get_or_insert_with(|| format!("{what}_event_id is {event}, the log has {logged} at seq {seq}"));
            return;
        }
        if let Some(logged) = log.message_no.filter(|logged| *logged != message_no) {
            self.wrong
                .get_or_insert_with(|| format!("{what}_message_no is {message_no}, the log has {logged} at seq {seq}"));
        }
    }

    fn verdict(self) -> RowVerdict {
        match (self.wrong, self.behind) {
            (Some(wrong), _) => RowVerdict::Wrong(wrong),
            (None, Some(behind)) => RowVerdict::Behind(behind),
            (None, None) => RowVerdict::Right,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn at(seq: u64) -> Position {
        let event = (seq > 0).then(|| EventId::from_u128(seq.into()));
        Position { seq: Seq::new(seq), event, message_no: Some(MessageNo::new(seq)) }
    }

    /// A direct conversation with `last` messages, of which one is read.
    fn due(last: u64) -> ExpectedRow {
        ExpectedRow {
            key: RowKey { user: UserId::from_u128(1), conversation: ConversationId::from_u128(2) },
            large: false,
            joined_seq: Seq::new(1),
            left_seq: None,
            last: at(last),
            read: at(1),
            others: Others::Exact,
            others_delivered_seq: Seq::new(1),
            others_read_seq: Seq::ZERO,
            removed_seq: Seq::ZERO,
            merged_seq: Seq::ZERO,
            not_reading: 0,
        }
    }

    fn row(last: u64) -> Row {
        Row {
            large: false,
            joined_seq: Seq::new(1),
            left_seq: None,
            last_seq: Seq::new(last),
            last_event: EventId::from_u128(last.into()),
            last_message_no: MessageNo::new(last),
            read_seq: Seq::new(1),
            read_message_no: MessageNo::new(1),
            others_delivered_seq: Seq::new(1),
            others_read_seq: Seq::ZERO,
        }
    }

    fn judged(due: &ExpectedRow, row: Row, now: ExpectedRow) -> RowVerdict {
        let (last, read) = (at(row.last_seq.get()), at(row.read_seq.get()));
        judge(due, &Observation { row: Some(row), now, last, read })
    }

    #[test]
    fn an_inbox_row_is_correct_if_it_lies_between_the_log_positions_read_before_and_after_it() {
        for last in 3..=5 {
            assert_eq!(judged(&due(3), row(last), due(5)), RowVerdict::Right, "{last}");
        }
        assert_matches!(judged(&due(3), row(2), due(5)), RowVerdict::Behind(_));
        assert_matches!(judged(&due(3), row(6), due(5)), RowVerdict::Wrong(_));
    }

    #[test]
    fn a_missing_inbox_row_is_judged_behind_and_one_whose_member_just_left_is_judged_changing() {
        let observation = Observation { row: None, now: due(3), last: at(3), read: at(1) };
        assert_matches!(judge(&due(3), &observation), RowVerdict::Behind(_));
        let left = ExpectedRow { left_seq: Some(Seq::new(3)), ..due(3) };
        assert_eq!(judged(&due(3), row(3), left), RowVerdict::Changing);
        assert_matches!(judged(&left, row(3), left), RowVerdict::Behind(_));
        assert_eq!(judged(&left, Row { left_seq: Some(Seq::new(3)), ..row(3) }, left), RowVerdict::Right);
    }

    #[test]
    fn a_row_that_lags_is_behind_and_one_that_contradicts_the_log_is_wrong() {
        let behind = [
            Row { last_event: EventId::from_u128(1), ..row(3) },
            Row { joined_seq: Seq::new(2), ..row(3) },
            Row { read_seq: Seq::ZERO, read_message_no: MessageNo::ZERO, ..row(3) },
            Row { others_delivered_seq: Seq::ZERO, ..row(3) },
        ];
        for row in behind {
            assert!(matches!(judged(&due(3), row, due(3)), RowVerdict::Behind(_)), "{row:?}");
        }
        let wrong = [
            Row { last_event: EventId::from_u128(9), ..row(3) },
            Row { last_message_no: MessageNo::new(2), ..row(3) },
            Row { read_message_no: MessageNo::new(2), ..row(3) },
            Row { read_seq: Seq::new(2), read_message_no: MessageNo::new(2), ..row(3) },
            Row { others_read_seq: Seq::new(1), ..row(3) },
        ];
        for row in wrong {
            assert!(matches!(judged(&due(3), row, due(3)), RowVerdict::Wrong(_)), "{row:?}");
        }
    }

    #[test]
    fn a_row_with_partial_receipts_may_lag_but_not_run_ahead() {
        let partial = ExpectedRow { others: Others::AtMost, ..due(3) };
        assert_eq!(judged(&partial, Row { others_delivered_seq: Seq::ZERO, ..row(3) }, partial), RowVerdict::Right);
        let more = Row { others_delivered_seq: Seq::new(2), ..row(3) };
        assert_matches!(judged(&partial, more, partial), RowVerdict::Wrong(_));
    }

    #[test]
    fn a_large_groups_row_may_lag_the_log_but_not_run_ahead() {
        let large = ExpectedRow { large: true, others: Others::AtMost, ..due(9) };
        let partial = Row { large: true, ..row(4) };
        assert_eq!(judged(&large, partial, large), RowVerdict::Right);
        assert_matches!(judged(&large, Row { large: false, ..partial }, large), RowVerdict::Behind(_));
        assert_matches!(judged(&large, Row { large: true, ..row(10) }, large), RowVerdict::Wrong(_));
    }

    #[test]
    fn a_group_may_become_large_after_a_member_has_left() {
        let left = ExpectedRow { large: true, left_seq: Some(Seq::new(3)), ..due(3) };
        assert_eq!(judged(&left, Row { left_seq: left.left_seq, ..row(3) }, left), RowVerdict::Right);
    }

    #[test]
    fn a_rows_read_count_may_exceed_the_expected_one_only_by_messages_sent_on_the_users_behalf() {
        let due = ExpectedRow { not_reading: 1, ..due(3) };
        let read = |number| judged(&due, Row { read_message_no: MessageNo::new(number), ..row(3) }, due);
        assert_matches!([0, 2, 3].map(read), [RowVerdict::Wrong(_), RowVerdict::Right, RowVerdict::Wrong(_)]);
    }

    #[test]
    fn a_missing_log_event_does_not_make_the_inbox_row_wrong() {
        let hole = Position { event: None, message_no: None, ..at(3) };
        let other = Row { last_event: EventId::from_u128(9), ..row(3) };
        let observation = Observation { row: Some(other), now: due(3), last: hole, read: at(1) };
        assert_eq!(judge(&due(3), &observation), RowVerdict::Right);
    }
}
