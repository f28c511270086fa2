//! Tests of an account merge in one conversation, and of the resulting inbox rows.

use std::assert_matches;

use tertulia_wire::{
    Open, Role,
    cluster::{AppendFacts, Block, BlockChange, HandOver, InboxRow, Mark},
    decode_group,
};

use super::*;
use crate::mailbox::fold::{EventFacts, Folded, fold};

fn hand_over(conversation: ConversationId, temp_id: &str, (from, into): (UserId, UserId), read: u64) -> Append {
    let it = HandOver { from, into, read: Seq::new(read), blocks_carried: Vec::new() };
    let append = append(conversation, UserId::from_u128(0), temp_id, Action::HandOver(Box::new(it)));
    Append { authority: Authority::App, ..append }
}

fn entries(lane: &mut Lane, append: Append) -> (Vec<LogEntry>, Draft) {
    let (decision, mut draft) = lane.append(append);
    assert_matches!(decision, Decision::Commit(Due::Event(_)));
    (draft.entries.remove(&SLOT).unwrap(), draft)
}

fn first_row(user: UserId, entry: &LogEntry) -> InboxRow {
    let DeliverEntry::Event(event) = &entry.entry else { panic!("a standing") };
    let Folded::Changed(row) = fold(None, user, Membership::Joins, &EventFacts::from(event)) else { panic!("no row") };
    row
}

/// Ana's group with Bea, who has written the events 2 to 4.
fn group() -> Lane {
    let mut lane = Lane::new();
    lane.made(append(GROUP, ANA, "1", Action::Create { name: "us".into(), users: vec![BEA] }));
    for temp_id in ["2", "3", "4"] {
        lane.made(append(GROUP, BEA, temp_id, message("hi")));
    }
    lane
}

#[test]
fn in_one_commit_the_merge_target_replaces_the_merged_member_and_inherits_role_and_positions() {
    let mut lane = group();
    let (entries, draft) = entries(&mut lane, hand_over(GROUP, "m", (ANA, EVE), 2));
    assert_eq!((seqs(&draft), draft.batch.conversations[0].members), (vec![5, 6], 2));
    assert_eq!([0, 1].map(|it| event_of(&entries[it]).kind), [EventKind::Joined, EventKind::Left]);
    assert_eq!(recipients(&entries[0]), [(ANA, Membership::Stays), (BEA, Membership::Stays), (EVE, Membership::Joins)]);
    assert_eq!(
        recipients(&entries[1]),
        [(ANA, Membership::Leaves), (BEA, Membership::Stays), (EVE, Membership::Stays)]
    );
    assert_eq!(decode_group(&event_of(&entries[0]).body).unwrap().members[0].role, Role::Owner);
    let row = first_row(EVE, &entries[0]);
    assert_eq!((row.joined_seq.get(), row.read_seq.get(), row.unread()), (1, 2, 2));
    assert_matches!(lane.refusal(hand_over(GROUP, "again", (ANA, EVE), 2)), Refusal::NoChange(_));
}

#[test]
fn merging_two_members_keeps_the_higher_role_and_read_position() {
    let mut lane = group();
    let (delivered, read) = (Seq::new(3), Seq::new(3));
    lane.commit(vec![Request::Mark(Mark {
        conversation: GROUP,
        user: BEA,
        origin: None,
        delivered,
        read,
        cleared: Seq::ZERO,
    })]);
    let (entries, draft) = entries(&mut lane, hand_over(GROUP, "m", (ANA, BEA), 2));
    let bea = draft.batch.members.iter().find(|it| it.user == BEA).unwrap();
    assert_eq!((bea.role, draft.batch.conversations[0].members), (Role::Owner, 1));
    assert_eq!(first_row(BEA, &entries[0]).read_seq, read);
}

#[test]
fn a_merge_clamps_a_read_position_that_is_ahead_of_a_restored_log() {
    let mut lane = Lane::new();
    lane.made(send(BEA, ANA, "a", "hi"));
    let (entries, _) = entries(&mut lane, hand_over(direct(), "m", (ANA, EVE), 9));
    let watermark = entries.iter().find_map(|it| match &it.entry {
        DeliverEntry::Standing(it) => Some(it.standing.read_seq),
        DeliverEntry::Event(_) => None,
    });
    assert_eq!((first_row(EVE, &entries[0]).read_seq, watermark), (Seq::new(1), Some(Seq::new(1))));
}

#[test]
fn the_merge_target_gets_the_receipts_of_others_unless_a_block_hides_them() {
    let receipts = |conversation, is_blocked: bool| {
        let (mut lane, delivered, read) = (group(), Seq::new(2), Seq::new(1));
        lane.made(send(ANA, BEA, "a", "hi"));
        lane.made(send(ANA, BEA, "b", "hi"));
        let mark = Mark { conversation, user: BEA, origin: None, delivered, read, cleared: Seq::ZERO };
        let block = Block { conversation, user: BEA, peer: ANA, origin: None, change: BlockChange::Block };
        lane.commit([Request::Mark(mark)].into_iter().chain(is_blocked.then_some(Request::Block(block))).collect());
        let step = HandOver { from: ANA, into: EVE, read, blocks_carried: vec![BEA] };
        let merge = Append { action: Action::HandOver(Box::new(step)), ..hand_over(conversation, "m", (ANA, EVE), 1) };
        let row = first_row(EVE, &entries(&mut lane, merge).0[0]);
        (row.others_delivered_seq.get(), row.others_read_seq.get())
    };
    assert_eq!([receipts(GROUP, false), receipts(direct(), false), receipts(direct(), true)], [(2, 1), (2, 1), (0, 0)]);
}

#[test]
fn a_merge_target_can_edit_and_delete_the_merged_users_messages_only_with_the_former_id() {
    let (mut lane, old) = (group(), EventId::from_u128(9));
    entries(&mut lane, hand_over(GROUP, "m", (BEA, EVE), 4));
    lane.knows_message(GROUP, old, EVE, BEA, 2);
    let facts = Open::new(AppendFacts { former_ids: vec![BEA], ..AppendFacts::default() });
    for (temp_id, action) in
        [("e", Action::Edit { message: old, body: "new".into() }), ("d", Action::Delete { message: old })]
    {
        let plain = append(GROUP, EVE, temp_id, action);
        assert_matches!(lane.refusal(plain.clone()), Refusal::NotAllowed(_));
        lane.made(Append { facts: facts.clone(), ..plain });
    }
}

#[test]
fn a_merge_closes_a_direct_conversation_only_after_its_blocks_are_copied_and_can_be_repeated() {
    let mut lane = Lane::new();
    lane.made(send(BEA, ANA, "1", "hi"));
    let block = Block { conversation: direct(), user: BEA, peer: ANA, origin: None, change: BlockChange::Block };
    lane.commit(vec![Request::Block(block.clone())]);
    assert_eq!(lane.refusal(hand_over(direct(), "m", (ANA, EVE), 0)), Refusal::Conflict);

    let carried = HandOver { from: ANA, into: EVE, read: Seq::ZERO, blocks_carried: vec![BEA] };
    let append = Append { action: Action::HandOver(Box::new(carried)), ..hand_over(direct(), "m", (ANA, EVE), 0) };
    let (closed, draft) = entries(&mut lane, append);
    assert_eq!(recipients(&closed[0]), [(ANA, Membership::Leaves), (BEA, Membership::Stays), (EVE, Membership::Joins)]);
    assert_eq!(Vec::from_iter(draft.batch.standings.iter().map(|it| it.standing.blocks_peer)), [false]);
    let row = first_row(EVE, &closed[0]);
    assert_eq!((row.peer, row.joined_seq.get(), row.unread()), (Some(BEA), 1, 1));
    let continued = DirectPair::new(BEA, EVE).conversation_id().to_string();
    assert_matches!(lane.refusal(send(BEA, ANA, "2", "still?")), Refusal::NotAllowed(why) if why.contains(&continued));
    assert_matches!(lane.commit(vec![Request::Block(block)]).0[..], [Decision::Refuse(Refusal::NotAllowed(_))]);

    let (again, draft) = entries(&mut lane, hand_over(direct(), "n", (EVE, BEA), 0));
    assert_eq!((first_row(BEA, &again[0]).peer, draft.batch.conversations[0].members), (Some(BEA), 1));
}
