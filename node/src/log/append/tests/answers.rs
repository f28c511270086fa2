//! Agents' answers: claims, stops, interruptions and approvals.

use std::assert_matches;

use serde_json::json;
use tertulia_wire::{
    MessageBody,
    client::AnswerStatus,
    cluster::{AnswerResponse, AnswerTurn, AnswerWrite, LiveAction, LiveCall, WriterState, erasure_temp_id},
    decode_message, encode_message,
    limits::{PARTS_BYTES, STREAMS_MAX},
};

use super::*;
use crate::{
    log::append::{details::Lookup, rules::rights::APP},
    store::{Sequel, SequelKey},
};

const BOT: UserId = UserId::from_u128(9);
const QUESTION: EventId = EventId::from_u128(500);
const ANSWER: EventId = EventId::from_u128(501);

fn group() -> Lane {
    let mut lane = Lane::new();
    lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: vec![BEA] }));
    lane
}

fn claim(writer: &str) -> AnswerWrite {
    AnswerWrite {
        question_id: QUESTION,
        index: 0,
        after: None,
        asked_at_ms: NOW_MS,
        thread: None,
        writer: writer.into(),
        claim: true,
        offset: 0,
        text: String::new(),
        parts_offset: 0,
        parts: String::new(),
        turn: None,
    }
}

fn more(text: &str, parts: &str) -> AnswerWrite {
    AnswerWrite { claim: false, text: text.into(), parts: parts.into(), ..claim("first") }
}

fn live(lane: &mut Lane, user: UserId, action: LiveAction) -> Result<WriterState, Refusal> {
    let authority = if user == BOT { Authority::App } else { Authority::Member };
    let call = LiveCall { conversation: GROUP, user, authority, origin: None, is_private: false, action };
    let (mut decisions, draft) = lane.commit(vec![Request::Live(Box::new(call))]);
    assert!(draft.batch.is_empty());
    match decisions.remove(0) {
        Decision::Deliver(_) | Decision::Known(CallReply::Live) => Ok(WriterState::Writing),
        Decision::Known(CallReply::Writer(state)) => Ok(state),
        Decision::Refuse(refusal) => Err(refusal),
        other => panic!("{other:?}"),
    }
}

fn write(lane: &mut Lane, write: AnswerWrite) -> Result<WriterState, Refusal> {
    live(lane, BOT, LiveAction::Answer(write))
}

fn pass(lane: &mut Lane, seconds: std::ops::Range<i64>) -> Vec<Append> {
    seconds.flat_map(|second| lane.log.abandoned_answers(NOW_MS + 1000 * second)).map(|(_, it)| it).collect()
}

#[test]
fn only_the_first_writer_can_claim_an_agent_answer_and_a_stored_answer_cannot_be_claimed() {
    let lane = &mut group();
    let states = ["first", "second", "first"].map(|writer| write(lane, claim(writer)).unwrap());
    assert_eq!(states, [WriterState::Writing, WriterState::Taken, WriterState::Writing]);
    let next = AnswerWrite { index: 1, ..claim("second") };
    lane.details.of(GROUP).stored_answers.insert((BOT, next.temp_id()));
    assert_eq!(write(lane, next), Ok(WriterState::Taken));
    assert_matches!(live(lane, ANA, LiveAction::Answer(claim("ana"))), Err(Refusal::NotAllowed(_)));
}

fn in_turn(asker_id: UserId, question: u128, asked_at_ms: i64, read_seq: u64) -> AnswerWrite {
    let turn = Some(AnswerTurn { asker_id, yields: true, read_seq: Some(Seq::new(read_seq)) });
    AnswerWrite { question_id: EventId::from_u128(question), asked_at_ms, turn, ..claim(&question.to_string()) }
}

#[test]
fn agent_answers_to_one_user_run_one_at_a_time_and_only_a_later_question_replaces_one() {
    let lane = &mut group();
    assert_eq!(write(lane, in_turn(ANA, 2, 20, 0)), Ok(WriterState::Outdated));
    for (claim, state) in [
        (in_turn(ANA, 2, 20, 1), WriterState::Writing),
        (in_turn(BEA, 4, 40, 1), WriterState::Writing),
        (AnswerWrite { thread: Some(QUESTION), ..in_turn(ANA, 5, 50, 1) }, WriterState::Writing),
        (in_turn(ANA, 1, 20, 1), WriterState::Busy),
        (in_turn(ANA, 2, 20, 1), WriterState::Writing),
        (in_turn(ANA, 3, 30, 1), WriterState::Busy),
        (in_turn(ANA, 2, 20, 1), WriterState::Replaced),
        (in_turn(BEA, 4, 40, 1), WriterState::Writing),
    ] {
        assert_eq!(write(lane, claim.clone()), Ok(state), "{claim:?}");
    }
}

#[test]
fn an_erasure_drops_the_open_answer_and_refuses_its_writer() {
    let lane = &mut group();
    write(lane, more("Your passport", "")).unwrap();
    let answer = pass(lane, 0..20).pop().unwrap();
    lane.knows_message(GROUP, QUESTION, APP, ANA, 1);
    let deletion = append(GROUP, APP, &erasure_temp_id(QUESTION), Action::Delete { message: QUESTION });
    lane.made(Append { authority: Authority::App, ..deletion });
    assert_eq!(pass(lane, 20..25), []);
    lane.details.of(GROUP).stored_answers.insert((APP, erasure_temp_id(QUESTION)));
    assert_eq!(write(lane, more("Your passport is", "")), Ok(WriterState::Taken));
    lane.knows_message(GROUP, QUESTION, BOT, ANA, 1);
    assert_eq!(lane.refusal(answer), Refusal::NotFound);
}

#[test]
fn an_approval_waits_for_a_message_that_the_asker_sent_in_the_same_batch() {
    let mut lane = group();
    let approvals = json!([{ "id": "a", "approvers": [ANA], "expires_at_ms": NOW_MS + 1 }]);
    let answer = json!({ "index": 0, "asked_at_ms": NOW_MS, "status": "waiting", "approvals": approvals });
    let answer = serde_json::from_value(answer).unwrap();
    let body = encode_message(&MessageBody { answer, reply_to: Some(QUESTION), ..MessageBody::default() });
    let look_up = |lane: &mut Lane, last_seq, has_written| {
        let (answer_seq, last_seq) = (Seq::new(1), Seq::new(last_seq));
        let key = SequelKey {
            slot: SLOT,
            conversation: GROUP,
            question: QUESTION,
            answer_seq,
            asked_at_ms: NOW_MS,
            last_seq,
        };
        lane.knows_message(GROUP, ANSWER, ANA, BOT, 1);
        lane.details.set_body(GROUP, ANSWER, body.clone());
        lane.details.of(GROUP).sequels.insert(key, Sequel { asker: ANA, has_written, has_edited: false });
        lane.details.done(Lookup::Sequel(key));
    };
    let response = AnswerResponse::Decide { approval: "a".into(), approved: true };
    let decision = append(GROUP, ANA, "yes", Action::Respond { message: ANSWER, response });
    look_up(&mut lane, 1, false);
    let both = [append(GROUP, ANA, "no", Action::Message { body: "b".into() }), decision.clone()];
    assert_eq!(lane.commit(both.map(|it| Request::Append(Box::new(it))).into()).0[1], Decision::Later);
    look_up(&mut lane, 2, true);
    assert_matches!(lane.refusal(decision), Refusal::NotAllowed(why) if why.contains("written again"));
}

#[test]
fn after_a_take_over_an_answers_running_writer_has_priority_over_a_new_claim() {
    let mut lane = Lane::new();
    let mailbox_cursor = QUESTION;
    lane.log.open_slot(&TakenSlot { slot: SLOT, epoch: Epoch::new(8), last_entry: QUESTION, mailbox_cursor });
    lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: vec![] }));
    let lane = &mut lane;
    pass(lane, 0..3);
    assert_matches!(write(lane, claim("second")), Err(Refusal::Overloaded { .. }));
    assert_eq!(write(lane, AnswerWrite { offset: 2, ..more("c", "") }), Err(Refusal::StreamGap));
    assert_eq!(write(lane, claim("second")), Ok(WriterState::Taken));
    pass(lane, 3..4);
    assert_eq!(write(lane, AnswerWrite { index: 1, ..claim("third") }), Ok(WriterState::Writing));
}

#[test]
fn a_stop_request_applies_to_the_current_and_the_next_message_of_an_agent_answer() {
    let lane = &mut group();
    write(lane, claim("first")).unwrap();
    let stop = |sender| LiveAction::Stop { question: QUESTION, sender };
    assert_eq!(live(lane, EVE, stop(None)), Err(Refusal::NotFound));
    live(lane, BEA, stop(Some(EVE))).unwrap();
    assert_eq!(write(lane, more("", "")), Ok(WriterState::Writing));
    live(lane, BEA, stop(Some(BOT))).unwrap();
    assert_eq!(write(lane, more("", "")), Ok(WriterState::Stopping));
    assert_eq!(write(lane, AnswerWrite { index: 1, ..more("", "") }), Ok(WriterState::Stopping));
}

#[test]
fn editing_or_deleting_the_question_stops_its_answer() {
    for action in [Action::Delete { message: QUESTION }, Action::Edit { message: QUESTION, body: "b".into() }] {
        let lane = &mut group();
        write(lane, claim("first")).unwrap();
        lane.knows_message(GROUP, QUESTION, ANA, ANA, 1);
        lane.made(append(GROUP, ANA, "change", action));
        assert_eq!(write(lane, more("", "")), Ok(WriterState::Stopping));
    }
}

#[test]
fn a_silent_writers_answer_is_committed_as_interrupted_but_not_for_a_stalled_lane() {
    let lane = &mut group();
    write(lane, more("Hal", "{}\n{\"d")).unwrap();
    assert_eq!([pass(lane, 0..1), pass(lane, 600..612)], [[], []]);
    let abandoned = pass(lane, 612..613).pop().unwrap();
    assert_eq!(write(lane, more("Half", "")), Ok(WriterState::Taken));
    lane.knows_message(GROUP, QUESTION, BOT, ANA, 1);
    let body = decode_message(&event_of(&lane.made(abandoned)).body).unwrap();
    assert_eq!((body.content.as_deref(), body.parts.as_deref()), (Some("Hal"), Some("{}\n{\"d")));
    assert_eq!((body.reply_to, body.answer.unwrap().status), (Some(QUESTION), AnswerStatus::Interrupted));
    assert_eq!(pass(lane, 613..620), []);
}

#[test]
fn an_agent_answer_is_refused_if_its_question_is_missing_or_expired() {
    let lane = &mut group();
    write(lane, more("You said: a secret", "")).unwrap();
    let answer = pass(lane, 0..20).pop().unwrap();
    assert_eq!(lane.refusal(answer.clone()), Refusal::NotFound);
    lane.knows_message(GROUP, QUESTION, BOT, ANA, 1);
    let stand_in = lane.details.target(GROUP, QUESTION).unwrap();
    (stand_in.has_expired, stand_in.has_replies) = (true, true);
    assert_eq!(lane.refusal(answer), Refusal::NotFound);
}

#[test]
fn open_answers_are_bounded() {
    let lane = &mut group();
    write(lane, more("", &"x".repeat(PARTS_BYTES))).unwrap();
    let beyond = AnswerWrite { parts_offset: PARTS_BYTES as u32, ..more("", "x") };
    assert_matches!(write(lane, beyond), Err(Refusal::LimitReached(_)));
    let claimed = (1..40).filter(|&index| write(lane, AnswerWrite { index, ..claim("other") }).is_ok()).count();
    assert_eq!(claimed, STREAMS_MAX - 1);
}

#[test]
fn the_first_decision_on_an_approval_wins_and_an_expired_approval_is_refused() {
    let mut lane = group();
    let approvals = json!([
        { "id": "open", "approvers": [BEA], "expires_at_ms": NOW_MS + 1 },
        { "id": "late", "approvers": [BEA], "expires_at_ms": NOW_MS },
    ]);
    let answer = json!({ "index": 0, "asked_at_ms": NOW_MS, "status": "waiting", "approvals": approvals });
    let body = MessageBody { answer: serde_json::from_value(answer).unwrap(), ..MessageBody::default() };
    lane.knows_message(GROUP, ANSWER, BEA, BOT, 1);
    lane.details.set_body(GROUP, ANSWER, encode_message(&body));
    let respond = |user, temp_id, response| append(GROUP, user, temp_id, Action::Respond { message: ANSWER, response });
    let decide = |approval: &str, approved| AnswerResponse::Decide { approval: approval.into(), approved };
    for (user, response) in [(ANA, decide("open", true)), (BEA, decide("late", true)), (ANA, AnswerResponse::Retry)] {
        assert_matches!(lane.refusal(respond(user, "refused", response)), Refusal::NotAllowed(_));
    }
    let both = [respond(BEA, "phone", decide("open", false)), respond(BEA, "desk", decide("open", true))];
    let (decisions, _) = lane.commit(both.map(|it| Request::Append(Box::new(it))).into());
    assert_eq!(decisions, [Decision::Commit(Due::Event(0)), Decision::Refuse(Refusal::AlreadyDecided)]);
    let retried = lane.made(respond(ANA, "retry", AnswerResponse::Retry));
    let answer = decode_message(&event_of(&retried).body).unwrap().answer.unwrap();
    assert_eq!((answer.approvals[0].decision.map(|it| it.approved), answer.retried_by), (Some(false), Some(ANA)));
}
