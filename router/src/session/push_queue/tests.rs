use std::time::{Duration, Instant};

use super::{super::drain::Drain, *};

fn push_queue(queue_bytes: usize) -> PushQueue {
    PushQueue::new(SessionId::from_u128(1), Format::Json, queue_bytes)
}

fn envelope() -> Bytes {
    Bytes::from_static(b"0123456789abcdef0123456789abcdef0123")
}

#[test]
fn an_overflow_drops_pushes_and_ends_with_a_resync() {
    let slot = push_queue(250);
    let outcomes = [(); 4].map(|()| slot.push(envelope()));
    assert_eq!(outcomes, [Pushed::Queued, Pushed::Queued, Pushed::Dropped, Pushed::Dropped]);

    let mut out = VecDeque::new();
    let taken = slot.take(1, &mut out);
    assert_eq!((out.len(), taken.resync), (1, None), "the resync waits for what was queued before the drop");
    assert_eq!(slot.push(envelope()), Pushed::Dropped, "nothing overtakes the resync");
    let taken = slot.take(1000, &mut out);
    assert_eq!((out.len(), taken.resync), (2, Some(ResyncReason::Overflow)));
    assert_eq!(slot.push(envelope()), Pushed::Queued, "live again once told");
}

#[test]
fn a_session_with_no_room_to_write_gets_the_disabled_flag_at_once_and_a_resync_later() {
    let slot = push_queue(250);
    let mut out = VecDeque::new();
    slot.resync(ResyncReason::OwnerChanged);
    let disabled =
        ProfileFlags { shares_presence: true, disabled: true, signed_out: false, restrictions: Restrictions::NONE };
    slot.set_flags(disabled.clone());
    let taken = slot.take(0, &mut out);
    assert_eq!((taken.resync, taken.flags), (None, Some(disabled)));
    assert_eq!(slot.take(1, &mut out).resync, Some(ResyncReason::OwnerChanged));
}

#[test]
fn pushed_flags_are_not_overwritten_by_the_reply_to_an_earlier_request() {
    let flags = |shares_presence| ProfileFlags {
        shares_presence,
        disabled: false,
        signed_out: false,
        restrictions: Restrictions::NONE,
    };
    let take = |slot: &PushQueue| slot.take(0, &mut VecDeque::new()).flags;
    let slot = push_queue(250);
    slot.ask_flags();
    slot.answer_flags(flags(false));
    assert_eq!(take(&slot), Some(flags(false)));
    slot.ask_flags();
    slot.set_flags(flags(true));
    slot.answer_flags(flags(false));
    assert_eq!(take(&slot), Some(flags(true)));
}

#[test]
fn many_small_pushes_are_bounded_too() {
    let slot = push_queue(1000);
    let queued = (0..1000).filter(|_| slot.push(Bytes::from_static(b"x")) == Pushed::Queued).count();
    assert!(queued < 20, "{queued}");
}

#[test]
fn ephemeral_pushes_are_dropped_first_and_cause_no_resync() {
    let slot = push_queue(1000);
    let queued = |outcome| outcome == Pushed::Queued;
    assert_eq!([(); 4].map(|()| queued(slot.push_ephemeral(envelope()))), [true, true, false, false]);
    assert!(queued(slot.push(envelope())), "there is room for what counts");
    let mut out = VecDeque::new();
    assert_eq!(slot.take(1000, &mut out).resync, None);
    assert_eq!(out.len(), 3);
    assert!(queued(slot.push_ephemeral(envelope())), "again once the client has caught up");
}

#[test]
fn a_dropped_presence_push_is_not_recorded_as_sent() {
    let (slot, user) = (push_queue(300), UserId::from_u128(1));
    slot.watch(&[user]).unwrap();
    let online = Presence { user, online: true, last_seen_ms: None };
    slot.push(envelope());
    assert_eq!(slot.push_presence(&online, envelope()), Pushed::Dropped);
    assert!(slot.is_change(&online));
    slot.take(1000, &mut VecDeque::new());
    let slot = push_queue(1000);
    slot.watch(&[user]).unwrap();
    assert_eq!(slot.push_presence(&online, envelope()), Pushed::Queued);
    assert!(!slot.is_change(&online));
    assert_eq!(slot.take_watches(), [user]);
    assert!(!slot.is_change(&Presence { online: false, ..online }), "nobody is watched any more");
}

#[test]
fn a_go_away_or_resync_is_taken_from_the_queue_only_once() {
    let slot = push_queue(1000);
    let leave = Drain::new(Duration::from_secs(1), 1, Instant::now()).leave(Instant::now(), 0.0);
    slot.go_away(leave);
    slot.resync(ResyncReason::OwnerChanged);
    let mut out = VecDeque::new();
    let taken = slot.take(1000, &mut out);
    assert!(taken.leave == Some(Box::new(leave)) && taken.flags.is_none());
    assert_eq!(taken.resync, Some(ResyncReason::OwnerChanged));
    let taken = slot.take(1000, &mut out);
    assert!(taken.leave.is_none() && taken.resync.is_none());
}

#[test]
fn deferrable_pushes_wake_a_session_only_above_a_size_threshold() {
    struct Wakes(AtomicU32);
    impl std::task::Wake for Wakes {
        fn wake(self: std::sync::Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }
    let (slot, wakes) = (push_queue(256 * 1024), std::sync::Arc::new(Wakes(AtomicU32::new(0))));
    let wakes_for = |envelope: Bytes, urgency| {
        slot.register(&wakes.clone().into());
        slot.push_with(envelope, urgency);
        wakes.0.swap(0, Ordering::Relaxed) == 1
    };
    let presence_wakes = |online, last_seen_ms| {
        slot.register(&wakes.clone().into());
        slot.push_presence(&Presence { user: UserId::from_u128(1), online, last_seen_ms }, envelope());
        wakes.0.swap(0, Ordering::Relaxed) == 1
    };
    slot.sleep_through(Urgency::Presence);
    assert!(!presence_wakes(true, None) && !presence_wakes(false, Some(5)));
    assert!(presence_wakes(false, None), "hidden");
    assert!(wakes_for(envelope(), Urgency::Receipt));
    slot.sleep_through(Urgency::Receipt);
    let urgencies = [Urgency::Receipt, Urgency::Crowd, Urgency::Now];
    assert_eq!(urgencies.map(|it| wakes_for(envelope(), it)), [false, false, true]);
    assert!(wakes_for(vec![0; DELAYED_BYTES_MAX].into(), Urgency::Receipt));
    assert!(wakes_for(vec![0; 128 * 1024].into(), Urgency::Crowd));
    assert_eq!(slot.take(usize::MAX, &mut VecDeque::new()).urgency, Urgency::Now);
    assert!(wakes_for(envelope(), Urgency::Receipt), "the timer may be over");
}
