//! Syncing the list, and fetching history and profiles.

use std::assert_matches;

use super::*;

#[test]
fn catch_up_batches_history_by_slot_and_refetches_omitted_conversations_singly() {
    let mut rig = Rig::online(5);
    let slot = SlotCount::DEFAULT.of_conversation(conversation());
    let mut all = (1..).map(ConversationId::from_u128);
    let mut of_slot = all.by_ref().filter(|id| SlotCount::DEFAULT.of_conversation(*id) == slot);
    let (together, other) = ([of_slot.next(), of_slot.next(), of_slot.next()].map(Option::unwrap), conversation());
    let (id, _) = rig.sent.pop().expect("a sync");
    let row = |id: &ConversationId| -> ConversationRow {
        let json = serde_json::json!({
            "conversation_id": id, "kind": "group", "joined_seq": 1, "last_seq": 2, "last_event_id": EventId::from_u128(2),
            "last_at_ms": 1, "last_message_no": 2, "read_seq": 0, "unread": 2, "others_delivered_seq": 0, "others_read_seq": 0,
        });
        serde_json::from_value(json).expect("a row")
    };
    rig.take(Input::Shown(other));
    let conversations = together.iter().chain([&other]).map(row).collect();
    let page =
        SyncPage { conversations, rev: Rev::new(5), has_more: false, reset: false, unread_total: 0, badge: None };
    rig.answer(id, Reply::SyncPage(page));

    // The conversation on screen is fetched first, in its own request.
    rig.sent.retain(|(_, command)| !matches!(command, Command::Streams(_)));
    let (first, second) = (&rig.sent[0], &rig.sent[1]);
    assert!(matches!(&first.1, Command::History(query) if query.conversation_id == other), "{first:?}");
    let Command::HistoryBatch(batch) = &second.1 else { panic!("{second:?}") };
    assert_eq!(batch.conversations.iter().map(|it| it.conversation_id).collect::<Vec<_>>(), together);
    let id = second.0;
    let page = |conversation: ConversationId| {
        let of = |seq| Event { conversation_id: conversation, ..event(seq, BEA, "t") };
        HistoryPage {
            conversation_id: conversation,
            events: vec![of(1), of(2)],
            has_more: false,
            last_seq: Seq::new(2),
        }
    };
    rig.sent.clear();
    rig.answer(id, Reply::HistoryPages(HistoryPages { pages: vec![page(together[0]), page(together[2])] }));
    let taken = rig.changes.iter().filter(|change| matches!(change, Change::Take(_))).count();
    assert_eq!(taken, 2);
    let alone = rig.sent.iter().filter(|(_, command)| matches!(command, Command::History(_)));
    assert_matches!(alone.collect::<Vec<_>>()[..], [(_, Command::History(query))] if query.conversation_id == together[1]);
}

#[test]
fn sync_reads_all_pages_and_restarts_on_a_reset() {
    let mut rig = Rig::online(5);
    let page = |rev, has_more, reset| {
        let rev = Rev::new(rev);
        Reply::SyncPage(SyncPage { conversations: Vec::new(), rev, has_more, reset, unread_total: 0, badge: None })
    };
    let asked = |rig: &mut Rig, rev: u64| {
        let (id, command) = rig.sent.pop().expect("something is asked");
        assert_matches!(&command, Command::Sync(query) if query.rev == Rev::new(rev));
        id
    };
    let id = asked(&mut rig, 0);
    rig.answer(id, page(3, true, false));
    let id = asked(&mut rig, 3);
    rig.answer(id, page(0, false, true));
    assert!(rig.changes.contains(&Change::ForgetRows));
    let id = asked(&mut rig, 0);
    rig.answer(id, error(ErrorCode::Overloaded));
    rig.wait(1);
    let id = asked(&mut rig, 0);
    rig.answer(id, page(5, false, false));
    assert!(rig.engine.is_settled());
    rig.push(Push::Resync(Resync { reason: ResyncReason::OwnerChanged }));
    rig.wait(1);
    let is_sync =
        |(_, command): &(CommandId, Command)| matches!(command, Command::Sync(query) if query.rev == Rev::new(5));
    assert!(rig.sent.iter().any(is_sync), "{:?}", rig.sent);
}

#[test]
fn the_history_page_size_halves_after_each_disconnect_mid_request() {
    let mut rig = Rig::online(5);
    let (id, _) = rig.sent.pop().expect("a sync");
    let json = serde_json::json!({
        "conversation_id": conversation(), "kind": "direct", "peer_id": BEA, "joined_seq": 1, "last_seq": 500,
        "last_event_id": EventId::from_u128(1), "last_at_ms": 1, "last_message_no": 500, "read_seq": 0, "unread": 500,
        "others_delivered_seq": 0, "others_read_seq": 0,
    });
    let conversations = vec![serde_json::from_value(json).expect("a row")];
    let page =
        SyncPage { conversations, rev: Rev::new(5), has_more: false, reset: false, unread_total: 500, badge: None };
    rig.answer(id, Reply::SyncPage(page));
    let mut limits = Vec::new();
    for _ in 0..3 {
        let asked = std::mem::take(&mut rig.sent).into_iter().find_map(|(_, command)| match command {
            Command::History(query) => query.limit,
            _ => None,
        });
        limits.extend(asked);
        rig.take(Input::Closed { code: None });
        rig.wait(1);
        rig.send_hello(5);
    }
    assert_eq!(limits, [50, 25, 12]);
}

#[test]
fn profiles_of_users_named_in_an_event_are_fetched_once() {
    let mut rig = Rig::online(0);
    let (carla, dora) = (UserId::from_u128(3), UserId::from_u128(4));
    let asked = |rig: &Rig| {
        let queries = rig.sent.iter().filter_map(|(_, command)| match command {
            Command::SyncProfiles(query) => Some(query.users.iter().map(|it| it.user_id).collect::<Vec<_>>()),
            _ => None,
        });
        queries.collect::<Vec<_>>()
    };
    let mut joined = event(1, BEA, "b1");
    joined.kind = ClientEventKind::Joined;
    joined.members = vec![MemberRole { user_id: carla, role: RoleName::Member }];
    rig.push(Push::ConversationChanged(EventPush { event: joined }));
    assert_eq!(asked(&rig), [[carla]]);
    assert!(!rig.engine.is_settled(), "who is told of her is told her name");
    let id = rig.sent.iter().find(|(_, command)| matches!(command, Command::SyncProfiles(_))).expect("just seen").0;
    rig.sent.clear();
    rig.answer(id, Reply::ProfileChanges(ProfileChanges::new(Vec::new(), Vec::new())));
    rig.take(Input::Met(vec![ANA, carla, dora]));
    assert_eq!(asked(&rig), [[dora]], "who is known, or unknown to the server, is not asked for again");
}

#[test]
fn a_missing_profile_is_requested_once_more_when_its_user_sends_a_message() {
    let mut rig = Rig::with(Loaded { profiles: vec![ANA], ..loaded() });
    rig.take(Input::Stage(Stage::Foreground));
    rig.send_hello(0);
    let answer_without_profile = |rig: &mut Rig| {
        let query = std::mem::take(&mut rig.sent).into_iter().find(|(_, it)| matches!(it, Command::SyncProfiles(_)));
        query
            .map(|(id, _)| rig.answer(id, Reply::ProfileChanges(ProfileChanges::new(Vec::new(), Vec::new()))))
            .is_some()
    };
    rig.take(Input::Met(vec![BEA]));
    assert!(answer_without_profile(&mut rig));
    rig.push(Push::New(NewMessage { message: event(1, BEA, "b1") }));
    assert!(answer_without_profile(&mut rig));
    rig.push(Push::New(NewMessage { message: event(2, BEA, "b2") }));
    assert!(!answer_without_profile(&mut rig));
}

#[test]
fn sync_is_retried_six_times_for_a_missing_conversation_row() {
    let mut rig = Rig::online(0);
    rig.push(Push::New(NewMessage { message: event(1, BEA, "b1") }));
    let mut asked = 0;
    for _ in 0..20 {
        rig.wait(1);
        for (id, command) in std::mem::take(&mut rig.sent) {
            if matches!(command, Command::Sync(_)) {
                asked += 1;
                let page = SyncPage {
                    conversations: Vec::new(),
                    rev: Rev::ZERO,
                    has_more: false,
                    reset: false,
                    unread_total: 0,
                    badge: None,
                };
                rig.answer(id, Reply::SyncPage(page));
            }
        }
    }
    assert_eq!(asked, 7, "once, and six times more");
}

#[test]
fn a_receipt_that_arrives_before_its_conversations_row_is_applied_after_it() {
    let mut rig = Rig::online(1);
    let receipt = serde_json::json!({
        "conversation_id": conversation(), "user_id": ANA, "delivered_seq": 1, "read_seq": 1, "read_message_no": 1,
    });
    rig.push(Push::Receipt(serde_json::from_value(receipt).expect("a receipt")));
    let row = serde_json::json!({
        "conversation_id": conversation(), "kind": "direct", "peer_id": BEA, "joined_seq": 1, "last_seq": 1,
        "last_event_id": EventId::from_u128(1), "last_at_ms": 1, "last_message_no": 1, "read_seq": 0, "unread": 1,
        "others_delivered_seq": 0, "others_read_seq": 0,
    });
    let (conversations, rev) = (vec![serde_json::from_value(row).expect("a row")], Rev::new(1));
    let page = SyncPage { conversations, rev, has_more: false, reset: false, unread_total: 1, badge: None };
    let (id, _) = rig.sent.pop().expect("the sync");
    rig.answer(id, Reply::SyncPage(page));
    let mut after_rows = rig.changes.iter().skip_while(|it| !matches!(it, Change::Rows { .. }));
    assert!(after_rows.any(|it| matches!(it, Change::Receipt(_))), "{:?}", rig.changes);
}

#[test]
fn a_request_for_a_members_profile_names_the_group() {
    let mut rig = Rig::online(0);
    let group = ConversationId::from_u128(7);
    let message = Event { conversation_id: group, ..event(1, UserId::from_u128(3), "c1") };
    rig.push(Push::New(NewMessage { message }));
    assert!(rig.sent.iter().any(|(_, it)| matches!(it, Command::SyncProfiles(it) if it.conversation_ids == [group])));
}
