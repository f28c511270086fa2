//! Messages, edits, deletions, reactions; and what all commands have in common.

use std::assert_matches;

use bytes::Bytes;
use tertulia_shard_map::{ConversationId, DirectPair, Epoch, EventId, MessageNo, Seq, UserId};
use tertulia_wire::{
    Custom, EventKind, MessageBody, Open, ReactionChange,
    client::Link,
    cluster::{Action, Append, AppendFacts, CallReply, Refusal},
    decode_message, encode_message,
};

use super::*;
use crate::log::append::hash::payload_hash;

const EVENT: EventId = EventId::from_u128(500);

fn requests(appends: &[Append]) -> Vec<Request> {
    appends.iter().map(|append| Request::Append(Box::new(append.clone()))).collect()
}

#[test]
fn seqs_are_contiguous_per_conversation_across_batches() {
    let mut lane = Lane::new();
    let first = [send(ANA, BEA, "1", "a"), send(ANA, EVE, "1", "a"), send(BEA, ANA, "1", "b")];
    let (decisions, draft) = lane.commit(requests(&first));
    let due = |index| Decision::Commit(Due::Event(index));
    assert_eq!(decisions, [due(0), due(1), due(2)]);
    assert_eq!(seqs(&draft), [1, 1, 2]);
    assert_eq!(draft.batch.slots, [(SLOT, Epoch::new(7))]);
    assert_eq!(draft.batch.conversations.len(), 2, "each is created once");
    assert_eq!(draft.batch.members.len(), 4, "with its members");
    let (_, draft) = lane.commit(requests(&[send(ANA, BEA, "2", "c")]));
    assert_eq!((seqs(&draft), draft.batch.conversations.len()), (vec![3], 0));
    assert_eq!(draft.batch.events[0].record.message_no, MessageNo::new(3));
}

#[test]
fn ids_grow_also_when_the_clock_goes_back() {
    let mut lane = Lane::new();
    let mut last = EventId::from_u128(0);
    for (number, now_ms) in [5_000, 5_000, 10, -3, 6_000].into_iter().enumerate() {
        let request = Request::Append(Box::new(send(ANA, BEA, &number.to_string(), "a")));
        let mut entropy = || 5;
        let moment = Moment { now_ms, entropy: &mut entropy };
        let (_, draft) = lane.log.assign(&[(SLOT, &request)], &mut Details::default(), moment);
        let id = draft.batch.events[0].record.id;
        assert!(id > last, "at {now_ms}");
        last = id;
        lane.log.confirm(&draft.batch);
    }
    assert_eq!(last.to_u128() >> 80, 6_000);
}

#[test]
fn a_retry_gets_the_first_answer_and_takes_no_seq() {
    let mut lane = Lane::new();
    let once = send(ANA, BEA, "1", "a");
    let (decisions, _) = lane.commit(requests(&[once.clone(), once.clone()]));
    assert_eq!(decisions[1], Decision::Later, "what is in the batch already is decided after it");
    let other = send(ANA, BEA, "1", "something else");
    let (decisions, draft) = lane.commit(requests(&[once, other, send(BEA, ANA, "1", "a")]));
    let CallReply::Append(appended) = known(&decisions[0]) else { panic!("{decisions:?}") };
    assert_eq!(appended.seq, Seq::new(1));
    assert_eq!(decisions[1], Decision::Refuse(Refusal::Conflict));
    assert_eq!(decisions[2], Decision::Commit(Due::Event(0)), "another's temp_id is another's");
    assert_eq!(seqs(&draft), [2]);
}

#[test]
fn a_conversation_is_reloaded_after_its_batch_fails_to_commit() {
    let mut lane = Lane::new();
    let append = send(ANA, BEA, "1", "a");
    let (_, draft) = lane.assign(requests(std::slice::from_ref(&append)));
    let request = Request::Append(Box::new(append.clone()));
    assert!(lane.wants(&request).is_empty(), "it is in memory");
    lane.log.forget(&draft.batch);
    assert_eq!(lane.wants(&request).len(), 1);
    lane.log.load(SLOT, stored_direct(append.conversation, DirectPair::new(ANA, BEA), 9));
    let (_, draft) = lane.commit(requests(&[append]));
    assert_eq!((seqs(&draft), draft.batch.conversations.len()), (vec![10], 0));
}

#[test]
fn a_bad_command_is_refused_without_failing_its_batch() {
    let mut lane = Lane::new();
    lane.made(send(ANA, BEA, "1", "a"));
    let strangers = [
        append(direct(), EVE, "2", message("let me in")),
        append(ConversationId::from_u128(99), EVE, "3", message("nowhere")),
    ];
    for append in strangers {
        assert_eq!(lane.refusal(append), Refusal::NotFound);
    }
    let invalid = [
        Append { conversation: direct(), ..send(EVE, BEA, "4", "not the derived id") },
        send(ANA, BEA, "", "no temp_id"),
        send(ANA, BEA, &"x".repeat(65), "a long temp_id"),
        send(ANA, BEA, "a\0b", "what Postgres cannot hold"),
    ];
    for (number, append) in invalid.into_iter().enumerate() {
        let neighbour = send(ANA, BEA, &format!("neighbour {number}"), "good");
        let (decisions, _) = lane.commit(requests(&[append, neighbour]));
        assert_matches!(&decisions[..], [Decision::Reject(Refusal::Invalid(_)), Decision::Commit(_)]);
    }
}

#[test]
fn a_slot_that_was_closed_is_not_written() {
    let mut lane = Lane::new();
    lane.log.close_slot(SLOT);
    let (decision, draft) = lane.append(send(ANA, BEA, "1", "a"));
    assert_eq!(decision, Decision::Refuse(Refusal::NotServing));
    assert!(draft.batch.is_empty() && draft.batch.conversations.is_empty());
}

#[test]
fn a_cached_conversation_is_not_evicted_by_loads_for_the_same_batch() {
    let mut lane = Lane::new();
    let stored = |number: u128| {
        let pair = DirectPair::new(ANA, UserId::from_u128(1_000 + number));
        stored_direct(pair.conversation_id(), pair, 1)
    };
    // Fill both generations of the cache, so that conversation 0 is the next to be evicted.
    let turn = 32 * 1024;
    for number in 0..2 * turn {
        lane.log.load(SLOT, stored(number));
    }
    let to = |number: u128| {
        let append = Append { direct_peer: None, ..send(ANA, UserId::from_u128(1_000 + number), "1", "a") };
        Request::Append(Box::new(append))
    };
    let (known, news) = (to(0), to(2 * turn));
    lane.log.make_room();
    assert_eq!([lane.wants(&known).len(), lane.wants(&news).len()], [0, 1]);
    lane.log.load(SLOT, stored(2 * turn));
    let (decisions, _) = lane.commit(vec![known, news]);
    assert!(decisions.iter().all(|decision| matches!(decision, Decision::Commit(_))));
}

fn edit(temp_id: &str, sender: UserId) -> Append {
    append(direct(), sender, temp_id, Action::Edit { message: EVENT, body: Bytes::from_static(b"new") })
}

fn delete(temp_id: &str, sender: UserId) -> Append {
    append(direct(), sender, temp_id, Action::Delete { message: EVENT })
}

fn react(temp_id: &str, sender: UserId, emoji: &str, change: ReactionChange) -> Append {
    append(direct(), sender, temp_id, Action::React { message: EVENT, emoji: emoji.into(), change })
}

/// A lane in which Ana has sent Bea one message.
fn chatting() -> Lane {
    let mut lane = Lane::new();
    lane.made(send(ANA, BEA, "1", "a"));
    lane.knows_message(direct(), EVENT, ANA, ANA, 1);
    lane.knows_message(direct(), EVENT, BEA, ANA, 1);
    lane
}

#[test]
fn only_the_sender_may_edit_and_an_edit_takes_a_seq_but_no_message_no() {
    let mut lane = chatting();
    let entry = lane.made(edit("e", ANA));
    let record = event_of(&entry);
    assert_eq!((record.kind, record.seq, record.message_no), (EventKind::Edit, Seq::new(2), MessageNo::new(1)));
    assert_eq!(record.target.map(|target| (target.id, target.seq)), Some((EVENT, Seq::new(1))));
    assert_matches!(lane.refusal(edit("e", BEA)), Refusal::NotAllowed(_));
    let elsewhere = Action::Edit { message: EventId::from_u128(9), body: Bytes::new() };
    assert_eq!(lane.refusal(append(direct(), ANA, "x", elsewhere)), Refusal::NotFound);
}

fn text(content: &str) -> MessageBody {
    MessageBody { content: Some(content.to_owned()), ..MessageBody::default() }
}

#[test]
fn edits_and_changes_of_app_data_in_one_batch_build_on_each_other() {
    let mut lane = chatting();
    lane.details.set_body(direct(), EVENT, encode_message(&text("95?")));
    let data = |state: u8| format!(r#"{{"state":{state}}}"#).parse::<Custom>().unwrap();
    let set = |temp_id, state| Append {
        authority: Authority::App,
        ..append(direct(), UserId::from_u128(0), temp_id, Action::SetAppData { message: EVENT, app_data: data(state) })
    };
    let edit = append(direct(), ANA, "e", Action::Edit { message: EVENT, body: encode_message(&text("90?")) });
    let (_, draft) = lane.commit(requests(&[set("s1", 1), edit, set("s2", 2)]));
    let bodies = Vec::from_iter(draft.batch.events.iter().map(|it| decode_message(&it.record.body).unwrap()));
    let expected = [("95?", 1), ("90?", 1), ("90?", 2)];
    assert_eq!(bodies, expected.map(|(content, state)| MessageBody { app_data: Some(data(state)), ..text(content) }));
    let of_user = Append { sender: ANA, authority: Authority::Member, ..set("s3", 3) };
    assert_matches!(lane.refusal(of_user), Refusal::Invalid(_));
}

#[test]
fn a_retry_that_gains_a_link_preview_after_an_upgrade_is_still_a_duplicate() {
    let mut lane = Lane::new();
    let first = Append { action: Action::Message { body: encode_message(&text("see")) }, ..send(ANA, BEA, "1", "") };
    lane.made(first.clone());
    let body = MessageBody { link: Some(Box::new(Link::new("https://a.test".into(), "A page".into()))), ..text("see") };
    let facts = Open::new(AppendFacts { level: body.level(), ..AppendFacts::default() });
    let retry = Append { action: Action::Message { body: encode_message(&body) }, facts, ..first.clone() };
    assert_eq!(payload_hash(&retry), payload_hash(&first));
    assert!(
        matches!(lane.append(retry).0, Decision::Refuse(_)),
        "it is looked up, so that its ack has the stored body"
    );
}

#[test]
fn a_deletion_is_visible_to_later_commands_in_its_batch() {
    let mut lane = chatting();
    let like = react("r", BEA, "+", ReactionChange::Add);
    let (decisions, draft) = lane.commit(requests(&[
        like,
        delete("d", ANA),
        edit("e", ANA),
        delete("d2", ANA),
        react("r2", BEA, "-", ReactionChange::Add),
    ]));
    assert_matches!(decisions[..2], [Decision::Commit(_), Decision::Commit(_)]);
    assert_eq!(decisions[2], Decision::Refuse(Refusal::NotFound));
    assert_matches!(decisions[3], Decision::Refuse(Refusal::NoChange(_)));
    assert_eq!(decisions[4], Decision::Refuse(Refusal::NotFound));
    assert_eq!(draft.batch.events.len(), 2);
    assert!(matches!(chatting().refusal(delete("d", BEA)), Refusal::NotAllowed(_)), "another's message");
}

#[test]
fn rolling_back_a_batch_restores_the_slots_last_entry_id() {
    let mut lane = chatting();
    let before = lane.log.last_entry(SLOT).expect("the slot is open");
    let (_, draft) = lane.assign(requests(&[send(ANA, BEA, "2", "b")]));
    lane.log.take_back(&draft.batch, &[(SLOT, before)].into());
    assert_eq!(lane.log.last_entry(SLOT), Some(before));
}

#[test]
fn a_store_that_lost_committed_entries_is_detected() {
    let mut lane = chatting();
    let committed = lane.log.last_entry(SLOT).expect("the slot is open");
    let before = EventId::from_u128(u128::from_be_bytes(committed.to_bytes()) - 1);
    lane.assign(requests(&[send(ANA, BEA, "2", "b")]));
    assert_eq!(lane.log.lost(&[(SLOT, committed)]), None, "what is under way may be there or not");
    assert_eq!(lane.log.lost(&[(SLOT, before)]), Some(SLOT));
}

#[test]
fn a_conversations_creator_is_its_first_sender_and_not_an_earlier_blocker() {
    let mut lane = Lane::new();
    let block = |change| {
        let (conversation, user, peer) = (direct(), ANA, BEA);
        Request::Block(tertulia_wire::cluster::Block { conversation, user, peer, origin: None, change })
    };
    lane.commit(vec![block(tertulia_wire::cluster::BlockChange::Block)]);
    lane.commit(vec![block(tertulia_wire::cluster::BlockChange::Unblock)]);
    let (_, draft) = lane.append(send(BEA, ANA, "1", "hello"));
    assert_eq!(draft.batch.conversations.len(), 1);
    assert_eq!(draft.batch.conversations[0].created_by, BEA, "not by who blocked");
}

#[test]
fn both_users_of_a_direct_conversation_are_recipients_once_each() {
    let mut lane = Lane::new();
    let entry = lane.made(send(ANA, BEA, "1", "a"));
    assert_eq!(recipients(&entry), [(ANA, Membership::Stays), (BEA, Membership::Stays)]);
    let entry = lane.made(send(ANA, ANA, "1", "a note"));
    assert_eq!(recipients(&entry), [(ANA, Membership::Stays)]);
}
