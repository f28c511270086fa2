use super::*;

fn item(seq: u64) -> Item {
    let (user, conversation) = (UserId::from_u128(1), ConversationId::from_u128(2));
    Item { slot: Slot::new(3), user, conversation, seq: Seq::new(seq) }
}

fn read(seq: u64) -> Fact {
    Fact::Read(item(seq))
}

fn deleted(seq: u64) -> Fact {
    Fact::Deleted { item: item(seq), event: EventId::from_u128(seq.into()) }
}

fn showing(first: u64, last: u64) -> ShownNotifications {
    let mut shown = ShownNotifications::new(4);
    shown.add(item(last), Seq::new(first - 1));
    shown
}

fn withdrawn(shown: &mut ShownNotifications, facts: &[Fact]) -> Vec<u64> {
    facts.iter().for_each(|fact| shown.fact(*fact, 0));
    assert!(shown.due(WAIT_MS - 1, 10).is_empty());
    shown.due(WAIT_MS, 10).iter().map(|job| job.seq.get()).collect()
}

#[test]
fn a_notification_is_not_withdrawn_if_not_shown_or_only_acknowledged() {
    assert!(withdrawn(&mut ShownNotifications::new(4), &[read(5), deleted(6)]).is_empty());
    let mut shown = showing(5, 7);
    assert!(withdrawn(&mut shown, &[read(4), deleted(4), deleted(8), Fact::Seen(item(7))]).is_empty());
    shown.close(item(1).slot);
    assert!(withdrawn(&mut shown, &[read(7)]).is_empty());
}

#[test]
fn consecutive_reads_withdraw_a_notification_once_and_later_reads_withdraw_nothing() {
    let mut shown = showing(5, 7);
    assert_eq!(withdrawn(&mut shown, &[read(5), read(6)]), [6]);
    assert_eq!(withdrawn(&mut shown, &[deleted(6), read(9)]), [9]);
    assert!(withdrawn(&mut shown, &[read(10)]).is_empty());
}

#[test]
fn a_read_after_a_deletion_withdraws_only_if_notifications_remain() {
    assert_eq!(withdrawn(&mut showing(5, 7), &[deleted(7), read(8)]), [7, 8]);
    assert_eq!(withdrawn(&mut showing(5, 5), &[deleted(5), read(6)]), [5]);
}

#[test]
fn withdrawals_above_the_bound_are_dropped() {
    assert_eq!(withdrawn(&mut showing(1, 9), &[2, 3, 4, 5, 6, 7].map(deleted)), [2, 3, 4, 5]);
}

#[test]
fn the_icon_is_corrected_once_when_a_conversation_that_it_counts_falls() {
    let other = |seq| Item { conversation: ConversationId::from_u128(9), ..item(seq) };
    let deletion = Fact::Deleted { item: other(4), event: EventId::from_u128(4) };
    for fact in [Fact::Read(other(4)), deletion, Fact::Uncounted(other(0))] {
        let (mut shown, mut never_notified) = (showing(5, 7), ShownNotifications::new(4));
        shown.count(other(3));
        never_notified.count(other(3));
        assert!(withdrawn(&mut shown, &[Fact::Read(other(3)), Fact::Seen(other(4))]).is_empty());
        assert_eq!(withdrawn(&mut shown, &[fact]), [0]);
        assert!(withdrawn(&mut shown, &[fact]).is_empty() && withdrawn(&mut never_notified, &[fact]).is_empty());
    }
}

#[test]
fn messages_that_are_gone_withdraw_only_what_was_sent_and_otherwise_correct_the_icon() {
    let after = |newest: u64, deleted: &[u64]| {
        let mut shown = showing(5, 5);
        shown.add(item(9), Seq::new(8));
        shown.count(item(3));
        let target = |seq: &u64| tertulia_wire::Target { id: EventId::from_u128((*seq).into()), seq: Seq::new(*seq) };
        let (conversation, deleted) = (item(0).conversation, deleted.iter().map(target).collect());
        shown.gone(vec![GoneMessages { conversation, newest: Seq::new(newest), deleted }]);
        assert!(shown.due(SEARCH_EVERY_MS as i64, 10).is_empty());
        Vec::from_iter(shown.due(10 * WAIT_MS, 10).iter().map(|job| job.seq.get()))
    };
    assert_eq!([after(3, &[]), after(4, &[]), after(7, &[7]), after(9, &[7, 9])], [vec![], vec![0], vec![0], vec![9]]);
}

#[test]
fn a_read_during_a_take_over_corrects_the_icon_once_the_slot_is_loaded() {
    let Item { slot, user, .. } = item(0);
    for (stored, jobs) in [(vec![StoredShown { user, unread: None, newest: Seq::ZERO }], 1), (vec![], 0)] {
        let mut shown = ShownNotifications::new(4);
        shown.early(read(7));
        shown.loaded(slot, stored, 0);
        assert_eq!(shown.due(WAIT_MS, 10).len(), jobs);
    }
}
