//! Sending and retrying outbox commands.

use std::assert_matches;

use tertulia_wire::client::{DeleteMessage, KeepConversation, KeptChange};

use super::{
    restored_server::{answer, row, sync},
    *,
};
use crate::{SealFailure, UnsealedKind};

#[test]
fn a_conversations_commands_are_sent_one_at_a_time_and_retried_in_order() {
    let mut rig = Rig::online(0);
    (1..=3).for_each(|order| rig.enqueue(order, &order.to_string()));
    let messages = rig.take_messages();
    assert_eq!(messages.len(), 1);
    assert_eq!(messages[0].1, "1");
    rig.answer(messages[0].0, error(ErrorCode::Unavailable));
    assert!(rig.take_messages().is_empty(), "not at once");
    rig.wait(1);
    let again = rig.take_messages();
    assert_eq!(again[0].1, "1", "the oldest first");
    rig.answer(again[0].0, ack(1, "t1"));
    let next = rig.take_messages();
    assert_eq!(next[0].1, "2");
    // After a permanent error, the next command is sent.
    rig.answer(next[0].0, error(ErrorCode::Blocked));
    assert_eq!(rig.take_messages()[0].1, "3");
    let failed = rig.changes.iter().any(|change| matches!(change, Change::Failed { order: Order(2), .. }));
    assert!(failed, "{:?}", rig.changes);
}

#[test]
fn a_command_in_flight_is_resent_after_a_reconnect_and_its_event_acknowledges_it() {
    let mut rig = Rig::online(0);
    rig.enqueue(1, "1");
    rig.enqueue(2, "2");
    assert_eq!(rig.take_messages().len(), 1);
    rig.take(Input::Closed { code: None });
    rig.wait(1);
    rig.send_hello(0);
    let messages = rig.take_messages();
    assert_eq!(messages[0].1, "1");
    rig.push(Push::New(NewMessage { message: event(1, ANA, "t1") }));
    assert_eq!(rig.take_messages()[0].1, "2", "the event of the first was seen");
    // The late ack changes nothing.
    rig.answer(messages[0].0, ack(1, "t1"));
    let acked = rig.changes.iter().filter(|change| matches!(change, Change::Acked { order: Order(1), .. })).count();
    assert_eq!(acked, 1);
}

#[test]
fn a_command_in_flight_is_resent_even_if_an_older_one_was_queued_before_it() {
    let mut rig = Rig::online(0);
    rig.enqueue(2, "2");
    assert_eq!(rig.take_messages().len(), 1);
    let (order, payload) = (Order(1), Payload::Unsealed(UnsealedKind::Message));
    rig.take(Input::Enqueued(OutboxCommand { order, conversation: conversation(), temp_id: "t1".into(), payload }));
    rig.take(Input::Closed { code: None });
    rig.wait(1);
    rig.send_hello(0);
    assert_eq!(rig.done.pop(), Some(Effect::Seal(order)));
    let failure = SealFailure::Never(ErrorReply::new(ErrorCode::Forbidden, "because"));
    rig.take(Input::NotSealed { order, failure });
    assert_eq!(rig.take_messages()[0].1, "2");
}

#[test]
fn encryption_waits_for_missed_events() {
    let mut rig = Rig::online(0);
    rig.take(Input::Closed { code: None });
    let (order, conversation, payload) = (Order(1), conversation(), Payload::Unsealed(UnsealedKind::Message));
    rig.take(Input::Enqueued(OutboxCommand { order, conversation, temp_id: "t1".into(), payload }));
    rig.wait(1);
    rig.send_hello(5);
    let is_sealing = |rig: &Rig| rig.done.contains(&Effect::Seal(order));
    assert!(!is_sealing(&rig), "something has changed");
    sync(&mut rig, vec![row(conversation, 1, 1)], false);
    assert!(!is_sealing(&rig), "here");
    let events = vec![event(1, BEA, "t")];
    let page = HistoryPage { conversation_id: conversation, events, has_more: false, last_seq: Seq::new(1) };
    answer(&mut rig, |command| matches!(command, Command::History(_)), Reply::HistoryPage(page));
    assert!(is_sealing(&rig));
}

#[test]
fn a_draft_is_not_uploaded_until_missed_messages_are_fetched() {
    let mut rig = Rig::online(0);
    rig.take(Input::Closed { code: None });
    let conversation = conversation();
    let change = KeptChange { draft: Some("a secret".into()), ..KeptChange::default() };
    let payload = Payload::Ready(Box::new(Command::Keep(KeepConversation::new(conversation, change))));
    rig.take(Input::Enqueued(OutboxCommand { order: Order(1), conversation, temp_id: String::new(), payload }));
    rig.wait(1);
    rig.send_hello(5);
    let is_sent = |rig: &Rig| rig.sent.iter().any(|(_, command)| matches!(command, Command::Keep(_)));
    assert!(!is_sent(&rig), "the list is not synced");
    sync(&mut rig, vec![row(conversation, 1, 1)], false);
    assert!(!is_sent(&rig), "the message is not fetched");
    let events = vec![event(1, BEA, "t")];
    let page = HistoryPage { conversation_id: conversation, events, has_more: false, last_seq: Seq::new(1) };
    answer(&mut rig, |command| matches!(command, Command::History(_)), Reply::HistoryPage(page));
    assert!(is_sent(&rig));
}

#[test]
fn a_no_change_error_counts_as_success() {
    let mut rig = Rig::online(0);
    let (order, conversation) = (Order(1), conversation());
    let delete = DeleteMessage::new(conversation, EventId::from_u128(1), "t1".into());
    let payload = Payload::Ready(Box::new(Command::Delete(delete)));
    rig.take(Input::Enqueued(OutboxCommand { order, conversation, temp_id: "t1".into(), payload }));
    rig.enqueue(2, "2");
    let (id, command) = rig.sent.pop().expect("it is said");
    assert_matches!(command, Command::Delete(_));
    // Another device of the user has already deleted the message.
    rig.answer(id, error(ErrorCode::NoChange));
    assert_eq!(rig.changes.last(), Some(&Change::Settled { order }));
    assert_eq!(rig.take_messages()[0].1, "2");
}

#[test]
fn a_background_flush_sends_the_outbox_and_goes_idle_or_times_out() {
    let mut rig = Rig::new();
    rig.enqueue(1, "1");
    rig.take(Input::Stage(Stage::Background { flush_ms: 10_000 }));
    rig.send_hello(0);
    let messages = rig.take_messages();
    rig.answer(messages[0].0, ack(1, "t1"));
    // The flush waits for the new conversation's row.
    while !rig.notices.contains(&Notice::Flushed { settled: true }) && rig.engine.wakes_at().is_some() {
        rig.wait(1);
        while let Some((id, command)) = rig.sent.pop() {
            assert_matches!(command, Command::Sync(_));
            let page = SyncPage {
                conversations: Vec::new(),
                rev: Rev::new(1),
                has_more: false,
                reset: false,
                unread_total: 0,
                badge: None,
            };
            rig.answer(id, Reply::SyncPage(page));
        }
    }
    assert!(rig.notices.contains(&Notice::Flushed { settled: true }), "{:?}", rig.notices);
    assert_eq!(rig.engine.wakes_at(), None);

    // The flush times out before a server is reached.
    rig.take(Input::Stage(Stage::Background { flush_ms: 10_000 }));
    let since = rig.now;
    rig.take(Input::NotOpened { retry_after_ms: None });
    while rig.notices.last() != Some(&Notice::Flushed { settled: false }) {
        if rig.done.last() == Some(&Effect::Open) {
            rig.done.clear();
            rig.take(Input::NotOpened { retry_after_ms: None });
        }
        rig.wait(1);
    }
    assert_eq!(rig.now, since + 10_000);
}

#[test]
fn a_background_flush_waits_for_keys_and_ends_at_once_if_sign_in_fails() {
    let mut rig = Rig::new();
    rig.take(Input::KeysUnderway(true));
    rig.take(Input::Stage(Stage::Background { flush_ms: 10_000 }));
    rig.send_hello(0);
    assert!(!rig.notices.contains(&Notice::Flushed { settled: true }));
    rig.take(Input::KeysUnderway(false));
    assert_eq!(rig.notices.last(), Some(&Notice::Flushed { settled: true }));

    rig.take(Input::Stage(Stage::Background { flush_ms: 10_000 }));
    rig.take(Input::Opened);
    let (id, _) = rig.sent.pop().expect("hello");
    rig.answer(id, welcome(BEA, 0));
    assert_eq!(rig.notices.last(), Some(&Notice::Flushed { settled: false }));
    assert_eq!(rig.engine.wakes_at(), None);

    // It also ends on time if the token never arrives.
    let mut rig = Rig::new();
    rig.take(Input::Stage(Stage::Background { flush_ms: 3_000 }));
    rig.wait(1);
    assert_eq!((rig.now, rig.notices.last()), (Moment::from_ms(3_000), Some(&Notice::Flushed { settled: false })));
}

#[test]
fn the_daily_limit_of_new_people_fails_a_direct_message() {
    let mut rig = Rig::online(0);
    rig.enqueue(1, "1");
    let limit = tertulia_wire::client::ErrorReply::new(ErrorCode::RateLimited, "today").with_retry_after_ms(3_600_000);
    let sent = rig.take_messages();
    rig.answer(sent[0].0, Reply::Error(limit));
    assert!(rig.changes.iter().any(|it| matches!(it, Change::Failed { order: Order(1), .. })));
}

#[test]
fn whoever_adds_members_is_told_who_was_left_out() {
    let (group, carla) = (ConversationId::from_u128(7), UserId::from_u128(3));
    let mut joined = Event { conversation_id: group, kind: ClientEventKind::Joined, ..event(1, ANA, "add") };
    joined.members = vec![MemberRole { user_id: BEA, role: RoleName::Member }];
    let some = Reply::Ack(tertulia_wire::client::Ack { temp_id: "add".into(), message: joined });
    for (reply, users) in [(some, vec![carla]), (error(ErrorCode::Forbidden), vec![BEA, carla])] {
        let mut rig = Rig::online(0);
        let add = tertulia_wire::client::MembersChange::new(group, "add".into(), vec![BEA, carla]);
        let payload = Payload::Ready(Box::new(Command::AddMembers(add)));
        rig.take(Input::Enqueued(OutboxCommand {
            order: Order(1),
            conversation: group,
            temp_id: "add".into(),
            payload,
        }));
        let id = rig.sent.iter().find(|(_, it)| matches!(it, Command::AddMembers(_))).expect("it is sent").0;
        rig.answer(id, reply);
        assert!(rig.notices.contains(&Notice::LeftOut { conversation: group, users }));
    }
}
