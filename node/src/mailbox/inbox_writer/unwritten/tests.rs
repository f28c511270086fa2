use tertulia_shard_map::{Epoch, EventId, MessageNo, Seq};
use tertulia_wire::cluster::{Few, GroupSize, StreamResult};
use tokio::sync::oneshot;

use super::*;
use crate::mailbox::{
    delivery::{Budget, DeliverReply},
    inbox_writer::Start,
};

const DELAY: Duration = Duration::from_secs(3);
const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);

/// A row of the user, whose slot has the user's number.
fn row(user: UserId, last_seq: u64) -> (RowKey, (Slot, InboxRow)) {
    let row = InboxRow {
        conversation: ConversationId::from_u128(7),
        peer: None,
        name: None,
        size: GroupSize::Small,
        joined_seq: Seq::new(1),
        left_seq: None,
        last_seq: Seq::new(last_seq),
        last_event_id: EventId::from_u128(last_seq.into()),
        last_at_ms: 0,
        last_message_no: MessageNo::new(last_seq),
        read_seq: Seq::ZERO,
        read_message_no: MessageNo::ZERO,
        others_delivered_seq: Seq::ZERO,
        others_read_seq: Seq::ZERO,
        fields: Default::default(),
    };
    ((user, row.conversation), (Slot::new(user.to_u128() as u16), row))
}

/// One call with a stream to each of the slots 1 and 2, and its answer.
fn call() -> (Vec<FoldJob>, oneshot::Receiver<Vec<StreamResult>>) {
    let (reply, answer) = oneshot::channel();
    let ticket = Ticket::new(2, DeliverReply::Local(reply), Budget::new().take(1).unwrap(), Vec::new());
    let job = |stream: usize| FoldJob {
        from: Slot::new(9),
        slot: Slot::new(stream as u16 + 1),
        epoch: Epoch::new(1),
        start: Start::Afresh,
        items: Few::new(),
        ticket: ticket.clone(),
        stream,
    };
    (vec![job(0), job(1)], answer)
}

/// A busy writer that holds a row of Ana and one of Bea.
fn busy(now: Instant) -> (Unwritten, oneshot::Receiver<Vec<StreamResult>>) {
    let mut unwritten = Unwritten::new(DELAY, now);
    unwritten.count(QUIET_ITEMS_MAX + 1, now);
    let ((jobs, answer), mut changed) = (call(), Rows::from([row(ANA, 1), row(BEA, 1)]));
    unwritten.add(jobs, &mut changed, |_, _| true, now);
    assert!(changed.is_empty());
    (unwritten, answer)
}

#[test]
fn a_row_that_changes_twice_is_written_once_and_only_then_acknowledged() {
    let start = Instant::now();
    let (mut unwritten, mut answer) = busy(start);
    let (mut changed, later) = (Rows::from([row(ANA, 2)]), start + DELAY / 2);
    unwritten.add(Vec::new(), &mut changed, |_, _| true, later);
    assert!(unwritten.take_due(&mut changed, later).is_empty() && changed.is_empty());
    assert!(answer.try_recv().is_err());

    let deliveries = unwritten.take_due(&mut changed, start + DELAY);
    assert_eq!((changed, unwritten.due_at()), (Rows::from([row(ANA, 2), row(BEA, 1)]), None));
    deliveries.into_iter().for_each(FoldedDelivery::acknowledge);
    assert_eq!(answer.try_recv().unwrap(), [StreamResult::Committed; 2]);
}

#[test]
fn a_row_that_is_written_early_is_not_written_again_in_its_older_state() {
    let start = Instant::now();
    let (mut unwritten, _answer) = busy(start);
    let mut changed = Rows::from([row(ANA, 2)]);
    unwritten.add(Vec::new(), &mut changed, |_, _| false, start);
    assert_eq!(mem::take(&mut changed), Rows::from([row(ANA, 2)]));
    unwritten.take_due(&mut changed, start + DELAY);
    assert_eq!(changed, Rows::from([row(BEA, 1)]));
}

#[test]
fn a_reader_takes_only_its_own_rows() {
    let (mut unwritten, mut answer) = busy(Instant::now());
    let mut changed = Rows::new();
    unwritten.take_user(BEA, &mut changed);
    assert_eq!(mem::take(&mut changed), Rows::from([row(BEA, 1)]));
    unwritten.take_slot(Slot::new(1), &mut changed);
    assert_eq!(changed, Rows::from([row(ANA, 1)]));
    assert!(answer.try_recv().is_err());
}

#[test]
fn the_sender_learns_of_a_lost_slot_without_the_delay() {
    let start = Instant::now();
    let (mut unwritten, mut answer) = busy(start);
    assert_eq!(unwritten.forget_slot(Slot::new(1), start).len(), 1);
    let mut changed = Rows::new();
    unwritten.take_due(&mut changed, start).into_iter().for_each(FoldedDelivery::acknowledge);
    assert_eq!(changed, Rows::from([row(BEA, 1)]));
    assert_eq!(answer.try_recv().unwrap(), [StreamResult::Retry, StreamResult::Committed]);
}

#[test]
fn a_writer_that_has_become_quiet_delays_nothing() {
    let start = Instant::now();
    let (mut unwritten, _answer) = busy(start);
    for (now, due_at) in [(start + DELAY, start + 2 * DELAY), (start + 2 * DELAY, start + 2 * DELAY)] {
        unwritten.take_due(&mut Rows::new(), now);
        unwritten.add(call().0, &mut Rows::new(), |_, _| true, now);
        assert_eq!(unwritten.due_at(), Some(due_at));
    }
}

#[test]
fn too_many_rows_are_written_at_once() {
    let start = Instant::now();
    let (mut unwritten, _answer) = busy(start);
    let mut changed = (0..ROWS_MAX as u128).map(|user| row(UserId::from_u128(user), 1)).collect();
    unwritten.add(Vec::new(), &mut changed, |_, _| true, start);
    assert_eq!(unwritten.due_at(), Some(start));
}
