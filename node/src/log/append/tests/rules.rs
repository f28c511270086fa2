//! The app's rules: closed conversations, slow mode, and silent and conditional messages.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_wire::{Open, cluster::AppendFacts};

use super::*;
use crate::log::append::APP;

fn set(sender: UserId, settings: Value) -> Append {
    let change = serde_json::from_value(json!({ "settings": settings })).unwrap();
    let authority = if sender == APP { Authority::App } else { Authority::Member };
    Append { authority, ..append(GROUP, sender, &settings.to_string(), Action::Update(Open::new(change))) }
}

fn send(sender: UserId, text: &str) -> Append {
    append(GROUP, sender, text, message(text))
}

fn send_if(sender: UserId, text: &str, last: u64) -> Append {
    let facts = AppendFacts { if_last_message_no: Some(MessageNo::new(last)), ..AppendFacts::default() };
    Append { facts: Open::new(facts), ..send(sender, text) }
}

fn group() -> Lane {
    let mut lane = Lane::new();
    lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: vec![BEA] }));
    lane
}

fn together(lane: &mut Lane, appends: [Append; 2]) -> Vec<Decision> {
    lane.commit(appends.map(|it| Request::Append(Box::new(it))).into()).0
}

#[test]
fn only_the_back_end_can_close_a_conversation_or_write_to_a_closed_one() {
    let mut lane = group();
    for settings in [json!({ "closed": true }), json!({ "closed_reason": "mine" }), json!({ "type": "official" })] {
        assert_matches!(lane.refusal(set(ANA, settings)), Refusal::NotAllowed(_));
    }
    let before = event_of(&lane.made(send(ANA, "before"))).id;
    lane.knows_message(GROUP, before, ANA, ANA, 2);
    lane.made(set(APP, json!({ "closed": true, "open": true })));
    let closed = Refusal::NotAllowed("the conversation is closed".into());
    for action in
        [message("after"), Action::Delete { message: before }, Action::Add { users: vec![EVE] }, Action::Leave]
    {
        assert_eq!(lane.refusal(append(GROUP, ANA, "after", action)), closed);
    }
    assert_eq!(lane.refusal(append(GROUP, EVE, "join", Action::Join { code: None })), closed);
    assert_eq!(lane.refusal(send(EVE, "a stranger learns nothing")), Refusal::NotFound);
    known(&lane.append(send(ANA, "before")).0);

    lane.made(Append { authority: Authority::App, ..send(APP, "goodbye") });
    lane.made(set(APP, json!({ "closed": false })));
    lane.made(send(ANA, "after"));
}

#[test]
fn slow_mode_counts_from_a_members_last_message_in_the_log_and_spares_admins() {
    let mut lane = group();
    lane.made(set(ANA, json!({ "slow_mode_s": 30 })));
    assert_eq!(lane.append(send(BEA, "one")).0, Decision::Later);
    lane.log.learn_last_messages(GROUP, [(BEA, NOW_MS - 29_000)].into());
    assert_eq!(lane.refusal(send(BEA, "one")), Refusal::SlowMode { retry_after_ms: 1_000 });

    lane.made(set(ANA, json!({ "slow_mode_s": 29 })));
    assert_eq!(
        together(&mut lane, [send(BEA, "one"), send(BEA, "two")]),
        [Decision::Commit(Due::Event(0)), Decision::Refuse(Refusal::SlowMode { retry_after_ms: 29_000 })]
    );
    known(&lane.append(send(BEA, "one")).0);
    lane.made(send(ANA, "one"));
    lane.made(send(ANA, "two"));
}

#[test]
fn of_two_conditional_messages_the_first_wins_and_a_silent_one_does_not_count() {
    let mut lane = group();
    lane.made(send(ANA, "who takes it?"));
    let facts = Open::new(AppendFacts { silent: true, ..AppendFacts::default() });
    let note = lane.made(Append { authority: Authority::App, facts, ..send(APP, "a note") });
    assert_eq!((event_of(&note).message_no.get(), event_of(&note).is_silent()), (1, true));
    assert_eq!(
        together(&mut lane, [send_if(BEA, "me", 1), send_if(ANA, "me", 1)]),
        [Decision::Commit(Due::Event(0)), Decision::Refuse(Refusal::ConditionFailed { message_no: MessageNo::new(2) })]
    );
    known(&lane.append(send_if(BEA, "me", 1)).0);
}

#[test]
fn an_event_in_the_name_of_a_non_member_is_flagged() {
    let mut lane = group();
    let flags = [ANA, APP, EVE].map(|sender| {
        let (_, draft) = lane.append(Append { authority: Authority::App, ..send(sender, "hello") });
        draft.batch.events[0].is_by_outsider
    });
    assert_eq!(flags, [false, false, true]);
}
