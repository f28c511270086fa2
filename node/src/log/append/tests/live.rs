//! Signals and streams.

use std::assert_matches;

use serde_json::{Value, json};
use tertulia_wire::{
    Open,
    cluster::{Block, BlockChange, LiveAction, LiveCall, LivePush, StreamPart},
    limits::{CONTENT_BYTES, STREAM_EXPIRES_MS, STREAMS_MAX, STREAMS_PER_USER_MAX},
};

use super::*;
use crate::log::append::rules::streams::Streams;

fn group(others: &[UserId]) -> Lane {
    let mut lane = Lane::new();
    lane.made(append(GROUP, ANA, "create", Action::Create { name: "us".into(), users: others.to_vec() }));
    lane
}

fn set(lane: &mut Lane, settings: &Value) {
    let change = Open::new(serde_json::from_value(json!({ "settings": settings })).unwrap());
    let update = append(GROUP, ANA, &settings.to_string(), Action::Update(change));
    lane.made(Append { authority: Authority::App, ..update });
}

fn call(user: UserId, action: LiveAction) -> LiveCall {
    LiveCall { conversation: GROUP, user, authority: Authority::Member, origin: None, is_private: false, action }
}

fn by_app(call: LiveCall) -> LiveCall {
    LiveCall { authority: Authority::App, ..call }
}

fn signal(user: UserId, users: Option<Vec<UserId>>) -> LiveCall {
    call(user, LiveAction::Signal { name: "ring".into(), data: None, users })
}

fn part(temp_id: &str, offset: u32, text: &str) -> StreamPart {
    StreamPart {
        temp_id: temp_id.into(),
        offset,
        text: text.into(),
        thread: None,
        if_last_message_no: None,
        markdown: false,
    }
}

fn write(user: UserId, offset: u32, text: &str) -> LiveCall {
    call(user, LiveAction::Append(part("t", offset, text)))
}

fn decide(lane: &mut Lane, call: LiveCall) -> Decision {
    let (mut decisions, draft) = lane.commit(vec![Request::Live(Box::new(call))]);
    assert!(draft.batch.is_empty());
    decisions.remove(0)
}

fn reached(lane: &mut Lane, call: LiveCall) -> Result<Vec<UserId>, Refusal> {
    match decide(lane, call) {
        Decision::Deliver(it) => Ok(it.recipients),
        Decision::Refuse(refusal) => Err(refusal),
        other => panic!("{other:?}"),
    }
}

fn listed(lane: &mut Lane, user: UserId) -> Vec<String> {
    let Decision::Known(CallReply::Streams(all)) = decide(lane, call(user, LiveAction::List)) else {
        panic!("no list")
    };
    all.into_iter().map(|it| it.text).collect()
}

#[test]
fn a_stream_accepts_only_appended_text_and_ends_when_its_message_is_sent() {
    let lane = &mut group(&[BEA]);
    for (offset, text, pushed) in [(0, "a😀", (0, "a😀")), (2, "b", (2, "b")), (0, "a", (3, "")), (1, "😀bc", (3, "c"))]
    {
        let Decision::Deliver(it) = decide(lane, write(ANA, offset, text)) else { panic!("{text}") };
        let LivePush::Delta(delta) = it.push else { panic!("no delta") };
        assert_eq!((delta.offset, delta.text.as_str()), pushed);
    }
    assert_eq!(reached(lane, write(ANA, 5, "")), Err(Refusal::StreamGap));
    assert_eq!(reached(lane, write(BEA, 4, "hers")), Err(Refusal::StreamGap));
    assert_matches!(reached(lane, write(ANA, 0, "other")), Err(Refusal::Invalid(_)));
    assert_matches!(reached(lane, write(ANA, 4, &"x".repeat(CONTENT_BYTES - 6))), Err(Refusal::LimitReached(_)));
    decide(lane, call(BEA, LiveAction::Cancel { temp_id: "t".into() }));
    assert_eq!(listed(lane, BEA), ["a😀bc"]);

    lane.made(append(GROUP, ANA, "t", message("done")));
    assert_eq!(decide(lane, write(ANA, 0, "late")), Decision::Known(CallReply::Live));
    assert!(listed(lane, BEA).is_empty());
}

#[test]
fn signals_and_streams_need_the_right_to_write() {
    for settings in [json!({ "closed": true }), json!({ "who_writes": "admin" })] {
        let lane = &mut group(&[BEA]);
        assert_eq!(reached(lane, write(BEA, 0, "a")), Ok(vec![ANA, BEA]));
        set(lane, &settings);
        assert!(listed(lane, ANA).is_empty());
        for it in [write(BEA, 1, "b"), signal(BEA, None)] {
            assert_matches!(reached(lane, it.clone()), Err(Refusal::NotAllowed(_)));
            assert_eq!(reached(lane, LiveCall { user: EVE, ..it }), Err(Refusal::NotFound));
        }
        assert_eq!(reached(lane, by_app(write(EVE, 0, "a"))), Ok(vec![ANA, BEA]));
    }
    let (lane, conversation) = (&mut Lane::new(), direct());
    lane.made(send(ANA, BEA, "m", "hi"));
    let block = Block { conversation, user: ANA, peer: BEA, origin: None, change: BlockChange::Block };
    lane.commit(vec![Request::Block(block)]);
    for it in [write(BEA, 0, "a"), signal(ANA, None)] {
        assert_eq!(reached(lane, LiveCall { conversation, ..it }), Err(Refusal::Blocked));
    }
}

#[test]
fn a_members_stream_begun_in_slow_mode_stays_hidden_from_others_after_slow_mode_ends() {
    let lane = &mut group(&[BEA]);
    set(lane, &json!({ "slow_mode_s": 10 }));
    assert_eq!(reached(lane, write(ANA, 0, "owner")), Ok(vec![ANA, BEA]));
    assert_eq!(reached(lane, write(BEA, 0, "a")), Ok(vec![BEA]));
    set(lane, &json!({ "slow_mode_s": 0 }));
    assert_eq!(reached(lane, write(BEA, 1, "b")), Ok(vec![BEA]));
    assert_eq!(listed(lane, ANA), ["owner"]);
    assert_eq!(listed(lane, BEA), ["owner", "ab"]);
}

#[test]
fn a_signal_in_a_large_group_must_name_its_recipients() {
    let lane = &mut group(&[2, 10, 11, 12, 13, 14].map(UserId::from_u128));
    assert_matches!(reached(lane, signal(ANA, None)), Err(Refusal::NotAllowed(_)));
    assert_eq!(reached(lane, signal(ANA, Some(vec![BEA, EVE, BEA]))), Ok(vec![BEA]));
    assert_eq!(reached(lane, LiveCall { is_private: true, ..signal(ANA, Some(vec![BEA])) }), Ok(vec![]));
    assert_eq!(reached(lane, write(ANA, 0, "a")), Ok(vec![ANA]));
}

#[test]
fn streams_are_bounded_and_expire() {
    let (mut streams, full) = (Streams::default(), "x".repeat(CONTENT_BYTES));
    let mut opened = |count: u128, make: &dyn Fn(u128) -> LiveCall| {
        (0..count).filter(|n| streams.append(SLOT, &make(*n), &part(&n.to_string(), 0, &full), NOW_MS).is_ok()).count()
    };
    let by = |user| call(user, LiveAction::List);
    assert_eq!(opened(20, &|_| by(ANA)), STREAMS_PER_USER_MAX);
    assert_eq!(opened(20, &|n| by(UserId::from_u128(100 + n))), STREAMS_MAX - STREAMS_PER_USER_MAX);
    // Users may fill half of the lane's byte limit, which holds 496 streams of maximum length.
    assert_eq!(opened(600, &|n| LiveCall { conversation: ConversationId::from_u128(100 + n), ..by(ANA) }), 480);
    assert_eq!(opened(20, &|_| by_app(by(EVE))), STREAMS_MAX);

    let end_ms = NOW_MS + STREAM_EXPIRES_MS as i64;
    assert_eq!([end_ms - 1, end_ms].map(|now_ms| streams.of(GROUP, now_ms).count()), [2 * STREAMS_MAX, 0]);
    streams.sweep(end_ms);
    assert!(streams.append(SLOT, &by(ANA), &part("again", 0, &full), end_ms).is_ok());
    streams.close_slot(SLOT);
    assert_eq!(streams.of(GROUP, end_ms).count(), 0);
}
