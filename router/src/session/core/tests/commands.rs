//! Tests of how commands are run and answered.

use std::assert_matches;

use super::*;

#[test]
fn a_send_goes_to_the_direct_conversation_and_is_acked() {
    let mut it = Fixture::attached();
    let effects = it.send(9);
    let (ticket, append, attempt) = append(&effects);
    assert_eq!((append.conversation, attempt), (DirectPair::new(alice(), bob()).conversation_id(), 0));
    assert_eq!((append.direct_peer, append.sender, append.origin), (Some(bob()), alice(), Some(SESSION)));
    assert_eq!(append.authority, Authority::Member);
    let effects = it.done(ticket, appended(4));
    let [Effect::Reply { id: Some(9), reply: Reply::Ack(ack) }] = &effects[..] else { panic!("{effects:?}") };
    assert_eq!(ack.temp_id, "hi");
    assert_eq!((ack.message.seq.get(), ack.message.content.as_deref()), (4, Some("hello")));
    assert_eq!(it.core.shared.held.held(), 0);
}

#[test]
fn a_held_send_is_tried_again_with_the_same_temp_id_and_later_ones_wait() {
    let mut it = Fixture::attached();
    let first = it.send(1);
    let effects = it.done(ticket(&first), held());
    let (again, append, attempt) = append(&effects);
    assert_eq!((append.temp_id.as_str(), attempt), ("hi", 1));
    assert!(it.send(2).is_empty());
    let effects = it.done(again, appended(1));
    assert_matches!(&effects[..], [Effect::Reply { id: Some(1), .. }, Effect::Start { .. }]);
}

#[test]
fn commands_about_presence_are_carried_out_one_after_another() {
    let mut it = Fixture::attached();
    let users = PresenceQuery { user_ids: vec![bob()] };
    let first = ticket(&it.command(1, &Command::SubscribePresence(users.clone())));
    assert!(it.command(2, &Command::SubscribePresence(users.clone())).is_empty());
    assert!(it.command(3, &Command::UnsubscribePresence(users)).is_empty());
    let effects = it.done(first, held());
    let [Effect::Reply { id: Some(1), .. }, Effect::Start { ticket, job: Job::Watch(_), .. }] = effects[..] else {
        panic!("{effects:?}")
    };
    let effects = it.done(ticket, Outcome::Answered(CallReply::WatchPresence(vec![])));
    assert_matches!(effects[..], [Effect::Reply { id: Some(2), .. }, Effect::Start { job: Job::Unwatch(_), .. }]);
}

#[test]
fn finishing_a_page_read_starts_the_next_queued_one() {
    let mut it = Fixture::attached();
    let sync = Command::Sync(SyncQuery { rev: Rev::ZERO, limit: None, previews: false });
    let started: Vec<_> = (0..6).map(|id| it.command(id, &sync)).filter(|effects| !effects.is_empty()).collect();
    let page = Outcome::Answered(CallReply::Relay(FramedReply(Box::new(Reply::Ok))));
    let effects = it.done(ticket(&started[0]), page);
    let [Effect::Reply { id: Some(0), reply: Reply::Ok }, Effect::Start { .. }] = &effects[..] else {
        panic!("{effects:?}")
    };
}

#[test]
fn history_read_and_presence_commands_start_the_matching_job() {
    let mut it = Fixture::attached();
    let conversation_id = ConversationId::from_u128(8);
    let query = HistoryQuery { conversation_id, after_seq: Some(Seq::new(4)), before_seq: None, limit: Some(10) };
    assert_matches!(
        &it.command(1, &Command::History(query))[..],
        [Effect::Start { job: Job::Hold(Work::Read { .. }), .. }]
    );
    let mark = Mark { conversation_id, seq: Seq::new(4) };
    assert_matches!(call(&it.command(2, &Command::Read(mark))), Call::Mark(_));
    let users = PresenceQuery { user_ids: vec![bob()] };
    let effects = it.command(3, &Command::SubscribePresence(users.clone()));
    assert_matches!(&effects[..], [Effect::Start { job: Job::Watch(_), .. }]);
    it.done(ticket(&effects), held());
    let effects = it.command(4, &Command::UnsubscribePresence(users));
    assert_matches!(&effects[..], [Effect::Start { job: Job::Unwatch(_), .. }]);
}

#[test]
fn delivered_and_read_marks_of_a_conversation_are_coalesced_and_each_gets_a_reply() {
    let mut it = Fixture::attached();
    let conversation_id = ConversationId::from_u128(8);
    let mark = |seq| Mark { conversation_id, seq: Seq::new(seq) };
    let first = it.command(1, &Command::Delivered(mark(3)));
    assert!(it.command(2, &Command::Delivered(mark(4))).is_empty());
    assert!(it.command(3, &Command::Read(mark(2))).is_empty());
    let marked = |delivered, read| {
        Outcome::Answered(CallReply::Mark(Marked { delivered: Seq::new(delivered), read: Seq::new(read) }))
    };
    let effects = it.done(ticket(&first), marked(3, 0));
    assert!(matches!(effects[0], Effect::DelayableReply { id: Some(1), reply: Reply::Marked(_) }), "{effects:?}");
    let Call::Mark(merged) = call(&effects) else { panic!("{effects:?}") };
    assert_eq!((merged.delivered, merged.read), (Seq::new(4), Seq::new(2)));
    let effects = it.done(ticket(&effects), marked(4, 2));
    let [Effect::DelayableReply { id: Some(2), reply }, Effect::DelayableReply { id: Some(3), reply: other }] =
        &effects[..]
    else {
        panic!("{effects:?}")
    };
    assert_eq!(reply, other);
    assert_eq!(it.core.in_flight(), 0);
}

#[test]
fn concurrent_receipt_calls_are_limited_and_all_are_answered() {
    let mut it = Fixture::attached_with(|policy| policy.commands_in_flight = 2 * MARKS_AT_ONCE);
    let mark = |number: u64| {
        let conversation_id = ConversationId::from_u128(number.into());
        Command::Delivered(Mark { conversation_id, seq: Seq::new(1) })
    };
    let all = 2 * MARKS_AT_ONCE as u64;
    let mut under_way: Vec<Ticket> = Vec::new();
    for number in 1..=all {
        let effects = it.command(number, &mark(number));
        under_way.extend(effects.iter().filter_map(|effect| match effect {
            Effect::Start { ticket, .. } => Some(*ticket),
            _ => None,
        }));
    }
    assert_eq!(under_way.len(), MARKS_AT_ONCE);
    let mut answered = 0;
    while let Some(ticket) = under_way.pop() {
        let marked = Marked { delivered: Seq::new(1), read: Seq::ZERO };
        for effect in it.done(ticket, Outcome::Answered(CallReply::Mark(marked))) {
            match effect {
                Effect::Start { ticket, .. } => under_way.push(ticket),
                Effect::DelayableReply { .. } => answered += 1,
                other => panic!("{other:?}"),
            }
        }
        assert!(under_way.len() <= MARKS_AT_ONCE);
    }
    assert_eq!((answered, it.core.in_flight()), (all, 0));
}

#[test]
fn a_coalesced_receipt_times_out_at_its_own_deadline() {
    let mut it = Fixture::attached();
    let conversation_id = ConversationId::from_u128(8);
    let mark = |seq| Command::Delivered(Mark { conversation_id, seq: Seq::new(seq) });
    let first = it.command(1, &mark(1));
    it.command(2, &mark(2));
    it.pass(Duration::from_secs(4));
    it.command(3, &mark(3));
    let marked = Marked { delivered: Seq::new(1), read: Seq::ZERO };
    let merged = it.done(ticket(&first), Outcome::Answered(CallReply::Mark(marked)));
    let Some(Effect::Start { ticket, .. }) = merged.last() else { panic!("{merged:?}") };
    it.pass(Duration::from_secs(1));
    let effects = it.done(*ticket, held());
    assert_eq!(error(&effects), (Some(2), ErrorCode::Unavailable));
    let Effect::Start { deadline, .. } = effects[1] else { panic!("{effects:?}") };
    assert_eq!(deadline, it.start + Duration::from_secs(9), "the other has four more seconds");
}

#[test]
fn typing_is_answered_at_once_and_passed_on_once_a_second() {
    let mut it = Fixture::attached();
    let ok = Effect::DelayableReply { id: Some(1), reply: Reply::Ok };
    let effects = typing(&mut it, 5);
    assert_matches!(call(&effects), Call::Typing(typing) if typing.typing && typing.origin == Some(SESSION));
    assert_eq!(effects.last(), Some(&ok));
    assert_eq!(typing(&mut it, 5), [ok]);
    assert_eq!(typing(&mut it, 6).len(), 2, "another conversation");
    it.pass(Duration::from_secs(1));
    assert_matches!(typing(&mut it, 5)[..], [Effect::OneWay(_), _]);
    assert_eq!(it.core.in_flight(), 0);
}

#[test]
fn typing_is_not_forwarded_for_a_user_who_hides_presence() {
    let mut it = Fixture::attached();
    let flags = ProfileFlags {
        shares_presence: false,
        disabled: false,
        signed_out: false,
        restrictions: crate::moderation::Restrictions::NONE,
    };
    assert!(it.flags_changed(flags).is_empty());
    assert_eq!(typing(&mut it, 5).len(), 1);
    // The user's own change counts too.
    let change = ProfileChange { shares_presence: Some(true), ..ProfileChange::default() };
    let set = it.command(2, &Command::SetProfile(change));
    let Outcome::Answered(CallReply::Attach(attached)) = attached(|_| ()) else { panic!() };
    let effects = it.done(ticket(&set), Outcome::Answered(CallReply::SetProfile(attached.profile)));
    assert_matches!(&effects[..], [Effect::Reply { id: Some(2), reply: Reply::Profile(_) }]);
    assert_eq!(typing(&mut it, 5).len(), 2);
}

#[test]
fn typing_is_dropped_while_the_session_is_busy() {
    let mut it = Fixture::attached();
    (0..5).for_each(|id| drop(it.send(id)));
    assert_eq!(typing(&mut it, 5), [Effect::DelayableReply { id: Some(1), reply: Reply::Ok }]);
}

#[test]
fn wrong_frames_get_an_error_and_the_session_goes_on() {
    let mut it = Fixture::attached();
    assert_eq!(error(&it.frame(b"{")), (None, ErrorCode::BadFrame));
    assert_eq!(error(&it.frame(br#"{"id":3,"type":"dance","data":{}}"#)), (Some(3), ErrorCode::UnknownType));
    assert_eq!(error(&it.frame(br#"{"id":4,"type":"sync","data":{"rev":"x"}}"#)), (Some(4), ErrorCode::BadRequest));
    assert_eq!(error(&it.command(5, &Command::Send(send("")))), (Some(5), ErrorCode::BadRequest));
    let effects = it.frame(br#"[{"id":6,"type":"nope"},{"id":7,"type":"ping"}]"#);
    assert_eq!(error(&effects), (Some(6), ErrorCode::UnknownType));
    assert_eq!(effects[1], Effect::Reply { id: Some(7), reply: Reply::Pong }, "its neighbour is carried out");
}

#[test]
fn the_ack_matches_the_stored_event() {
    let mut it = Fixture::attached();
    let effects = it.send(1);
    let (ticket, append, _) = append(&effects);
    let Action::Message { body } = &append.action else { panic!("{append:?}") };
    let record = EventRecord {
        id: EventId::from_u128(5),
        conversation: append.conversation,
        seq: Seq::new(4),
        message_no: MessageNo::new(4),
        kind: append.action.kind(),
        sender: append.sender,
        created_at_ms: 1,
        temp_id: append.temp_id.clone(),
        body: Bytes::clone(body),
        target: None,
        since: None,
    };
    let effects = it.done(ticket, appended(4));
    let [Effect::Reply { reply: Reply::Ack(ack), .. }] = &effects[..] else { panic!() };
    assert_eq!(ack.message, tertulia_wire::client::Event::from_record(&record).unwrap());
}

#[test]
fn a_command_keeps_its_client_supplied_trace_id_across_retries() {
    const NAMED: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
    let started = |effects: &[Effect]| match effects {
        [Effect::Start { ticket, trace, .. }] => (*ticket, trace.map(|trace| trace.to_string())),
        _ => panic!("{effects:?}"),
    };
    let plain = encode_commands(Format::Json, &[(1, &Command::Send(send("hi")))]);
    assert_eq!(started(&Fixture::attached().frame(&plain)).1, None);

    let named = [format!("{{\"trace\":\"{NAMED}\",").as_bytes(), &plain[1..]].concat();
    let mut it = Fixture::attached();
    let (ticket, first) = started(&it.frame(&named));
    let (_, again) = started(&it.done(ticket, held()));
    assert_eq!([first.as_deref(), again.as_deref()], [Some(NAMED); 2]);

    // A command that waits for `welcome` keeps its trace.
    let mut it = Fixture::new();
    let attach = super::ticket(&it.hello(1));
    assert!(it.frame(&named).is_empty());
    let effects = it.done(attach, attached(|_| ()));
    assert_eq!(started(&effects[1..]).1.as_deref(), Some(NAMED));
}

#[test]
fn a_retry_of_an_unsampled_command_does_not_request_trace_sampling_again() {
    const ASKED: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
    let plain = encode_commands(Format::Json, &[(1, &Command::Send(send("hi")))]);
    let asking = [format!("{{\"trace\":\"{ASKED}\",").as_bytes(), &plain[1..]].concat();
    let mut it = Fixture::attached();
    let effects = it.frame(&asking);
    let [Effect::Start { ticket, trace: Some(asked), .. }] = effects[..] else { panic!("{effects:?}") };
    assert!(asked.span.is_some());
    it.core.started(ticket, Trace::from(asked.id));
    let effects = it.done(ticket, held());
    let [Effect::Start { trace: Some(again), .. }] = effects[..] else { panic!("{effects:?}") };
    assert_eq!(again, Trace::from(asked.id));
}
