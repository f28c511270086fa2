use super::*;

const SETTINGS: PendingSettings = PendingSettings {
    push_after_ms: 5_000,
    grace_ms: 10_000,
    offer_every_ms: 30_000,
    expires_ms: 1_000_000,
    items_max: 6,
};
const SLOT: Slot = Slot::new(3);
const EPOCH: Epoch = Epoch::new(7);
const STORE: StoreId = StoreId::new(1);
const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);
const TALK: ConversationId = ConversationId::from_u128(9);
/// A time after the grace period that follows a take-over.
const LATER: i64 = 20_000;

fn item(user: UserId, seq: u64) -> Item {
    Item { slot: SLOT, user, conversation: TALK, seq: Seq::new(seq) }
}

fn message(user: UserId, seq: u64) -> Fact {
    let (item, event) = (item(user, seq), EventId::from_u128(seq.into()));
    Fact::Message { item, event, created_at_ms: LATER, trace: None, urgency: Urgency::Personal }
}

fn tracker() -> PendingNotifications {
    let mut tracker = PendingNotifications::new(SETTINGS);
    tracker.open(SLOT, EPOCH, STORE, 0);
    tracker.loads(SLOT);
    tracker.loaded(SLOT, EPOCH, vec![ANA], vec![], 0);
    tracker
}

fn seqs(due: &[Due]) -> Vec<u64> {
    due.iter().map(|due| due.item.seq.get()).collect()
}

fn handled(tracker: &mut PendingNotifications) -> Option<u64> {
    let all = tracker.take_handled(10);
    assert!(all.len() < 2);
    all.first().map(|handled| handled.seq.get())
}

#[test]
fn offline_users_are_notified_at_once_and_online_ones_after_the_ack_timeout() {
    let mut tracker = tracker();
    tracker.fact(message(ANA, 1), LATER);
    assert_eq!(seqs(&tracker.due(false, LATER, 10)), [1]);
    tracker.attached(SLOT, ANA);
    tracker.fact(message(ANA, 2), LATER);
    assert!(tracker.due(false, LATER + 4_999, 10).is_empty());
    assert_eq!(seqs(&tracker.due(false, LATER + 5_000, 10)), [2]);
    tracker.fact(message(ANA, 3), LATER);
    tracker.fact(Fact::Seen(item(ANA, 3)), LATER);
    assert!(tracker.due(false, LATER + 100_000, 10).is_empty(), "a session has acknowledged all of them");
    assert_eq!((tracker.len(), tracker.wants(&item(ANA, 3))), (0, Some(NotificationNeed::Unneeded)));
    tracker.left(SLOT, ANA);
    tracker.fact(message(ANA, 4), LATER);
    assert_eq!(seqs(&tracker.due(false, LATER, 10)), [4]);
}

#[test]
fn expired_messages_and_users_without_devices_get_no_notification() {
    let mut tracker = tracker();
    tracker.fact(message(BEA, 1), LATER);
    tracker.fact(message(ANA, 1), LATER + SETTINGS.expires_ms + 1);
    assert_eq!(tracker.len(), 0);
    tracker.registered(SLOT, BEA);
    tracker.fact(message(BEA, 2), LATER);
    assert_eq!(tracker.wants(&item(BEA, 2)), Some(NotificationNeed::Wanted));
}

#[test]
fn a_notification_is_retried_until_final_and_holds_back_the_handled_position() {
    let mut tracker = tracker();
    for seq in 1..=3 {
        tracker.fact(message(ANA, seq), LATER);
    }
    assert_eq!(seqs(&tracker.due(false, LATER, 2)), [1, 2]);
    let third = tracker.due(false, LATER, 10);
    assert_eq!(seqs(&third), [3]);
    tracker.not_taken(&third, LATER + 1_000);
    assert_eq!(seqs(&tracker.due(false, LATER + 1_000, 10)), [3]);
    assert_eq!(seqs(&tracker.due(false, LATER + 30_000, 10)), [1, 2], "again");
    tracker.is_final(&item(ANA, 3));
    assert_eq!(handled(&mut tracker), None);
    tracker.is_final(&item(ANA, 1));
    assert_eq!(handled(&mut tracker), Some(1));
    tracker.is_final(&item(ANA, 2));
    assert_eq!((handled(&mut tracker), tracker.len()), (Some(3), 0));
    tracker.is_final(&item(ANA, 2));
    assert_eq!(handled(&mut tracker), None);
}

#[test]
fn notifications_wait_for_the_load_and_a_grace_period_after_a_take_over() {
    let mut tracker = PendingNotifications::new(SETTINGS);
    tracker.open(SLOT, EPOCH, STORE, LATER);
    assert_eq!(tracker.to_load(), [(SLOT, EPOCH, STORE)]);
    tracker.fact(message(ANA, 2), LATER);
    tracker.fact(message(BEA, 1), LATER);
    assert_eq!(tracker.wants(&item(ANA, 1)), None);
    let unnotified = Due { item: item(ANA, 1), event: EventId::from_u128(1), trace: None, urgency: Urgency::Personal };
    tracker.loaded(SLOT, Epoch::new(6), vec![BEA], vec![], LATER);
    tracker.loaded(SLOT, EPOCH, vec![ANA], vec![(unnotified, LATER)], LATER);
    assert_eq!(
        (tracker.len(), tracker.wants(&item(ANA, 1)), tracker.wants(&item(BEA, 1))),
        (2, Some(NotificationNeed::Wanted), Some(NotificationNeed::Unneeded))
    );
    assert!(tracker.due(false, LATER + 4_999, 10).is_empty(), "sessions attach again");
    assert_eq!(seqs(&tracker.due(false, LATER + 5_000, 10)), [1, 2]);
    tracker.close(SLOT);
    assert_eq!((tracker.len(), tracker.wants(&item(ANA, 1))), (0, None));
}

#[test]
fn a_message_seen_during_a_load_needs_no_notification() {
    let mut tracker = PendingNotifications::new(SETTINGS);
    tracker.open(SLOT, EPOCH, STORE, LATER);
    tracker.fact(Fact::Seen(item(ANA, 2)), LATER);
    let unnotified = |seq| {
        (
            Due {
                item: item(ANA, seq),
                event: EventId::from_u128(seq.into()),
                trace: None,
                urgency: Urgency::Personal,
            },
            LATER,
        )
    };
    tracker.loaded(SLOT, EPOCH, vec![ANA], vec![unnotified(2), unnotified(3)], LATER);
    assert_eq!(
        (tracker.wants(&item(ANA, 2)), tracker.wants(&item(ANA, 3))),
        (Some(NotificationNeed::Unneeded), Some(NotificationNeed::Wanted))
    );
}

#[test]
fn items_dropped_at_capacity_are_reloaded_once_there_is_space() {
    let mut tracker = tracker();
    for seq in 1..=7 {
        tracker.fact(message(ANA, seq), LATER);
    }
    assert_eq!((tracker.len(), tracker.to_load().len()), (SETTINGS.items_max, 0));
    tracker.fact(Fact::Seen(item(ANA, 4)), LATER);
    assert_eq!(tracker.to_load(), [(SLOT, EPOCH, STORE)]);
    let has_room = (tracker.wants(&item(ANA, 4)), tracker.wants(&item(ANA, 7)));
    assert_eq!(
        has_room,
        (Some(NotificationNeed::Unneeded), Some(NotificationNeed::Unsure)),
        "nobody may take the last one for told"
    );
    let unnotified = Due { item: item(ANA, 7), event: EventId::from_u128(7), trace: None, urgency: Urgency::Personal };
    tracker.loads(SLOT);
    assert_eq!((tracker.wants(&item(ANA, 7)), tracker.to_load().len()), (Some(NotificationNeed::Unsure), 0));
    tracker.loaded(SLOT, EPOCH, vec![], vec![(unnotified, LATER)], LATER);
    assert_eq!((tracker.wants(&item(ANA, 7)), tracker.to_load().len()), (Some(NotificationNeed::Wanted), 0));
}

#[test]
fn an_item_missed_during_a_load_triggers_another_load() {
    let mut tracker = tracker();
    tracker.missed(&[message(ANA, 1)]);
    tracker.loads(SLOT);
    tracker.missed(&[message(ANA, 2)]);
    tracker.loaded(SLOT, EPOCH, vec![], vec![], LATER);
    assert_eq!(
        (tracker.to_load(), tracker.wants(&item(ANA, 2))),
        (vec![(SLOT, EPOCH, STORE)], Some(NotificationNeed::Unsure))
    );
    tracker.loads(SLOT);
    tracker.not_loaded(SLOT, EPOCH);
    assert_eq!(tracker.to_load().len(), 1);
    tracker.loads(SLOT);
    tracker.not_loaded(SLOT, EPOCH);
    tracker.loaded(SLOT, EPOCH, vec![], vec![], LATER);
    assert_eq!(
        (tracker.to_load().len(), tracker.wants(&item(ANA, 2))),
        (1, Some(NotificationNeed::Unsure)),
        "that was not all"
    );
    tracker.loads(SLOT);
    tracker.loaded(SLOT, EPOCH, vec![], vec![], LATER);
    assert_eq!((tracker.to_load().len(), tracker.wants(&item(ANA, 2))), (0, Some(NotificationNeed::Unneeded)));
}

#[test]
fn an_attempted_item_is_rechecked_early_only_if_its_user_has_a_session() {
    let mut tracker = tracker();
    tracker.fact(message(ANA, 1), LATER);
    assert_eq!(seqs(&tracker.due(false, LATER, 10)), [1]);
    tracker.attempted(&item(ANA, 1), LATER);
    assert!(tracker.due(false, LATER + FINAL_WITHIN_MS, 10).is_empty());
    tracker.attached(SLOT, ANA);
    tracker.attempted(&item(ANA, 1), LATER);
    assert_eq!(seqs(&tracker.due(false, LATER + FINAL_WITHIN_MS, 10)), [1]);
    assert_eq!(tracker.len(), 1);
}

#[test]
fn a_large_groups_message_replaces_its_last_one_and_waits_longer_for_a_session() {
    let of = |seq: u64, urgency| {
        let (item, event) = (item(ANA, seq), EventId::from_u128(seq.into()));
        Fact::Message { item, event, created_at_ms: LATER, trace: None, urgency }
    };
    let mut tracker = tracker();
    tracker.attached(SLOT, ANA);
    let (paced, crowd) = (Urgency::Paced, Urgency::Crowd);
    // The third is a mention, which also comes by its delivery.
    for fact in [of(1, paced), of(2, crowd), of(3, paced), of(3, Urgency::Personal), of(4, paced), of(5, paced)] {
        tracker.fact(fact, LATER);
    }
    assert_eq!(seqs(&tracker.due(false, LATER + 5_000, 10)), [3]);
    assert!(tracker.due(true, LATER + 9_999, 10).is_empty());
    assert_eq!((seqs(&tracker.due(true, LATER + 10_000, 10)), tracker.len()), (vec![2, 5], 3));
    let needs = [4, 5, 6].map(|seq| tracker.wants(&of(seq, paced).item()));
    assert_eq!(needs, [NotificationNeed::Replaced, NotificationNeed::Wanted, NotificationNeed::Unneeded].map(Some));
}
