//! Tests of history access for new and merged members, and of deleted conversations.

use std::assert_matches;

use tertulia_wire::{
    client::HistoryAccess,
    cluster::{HandOver, Mark},
    decode_group,
};

use super::*;
use crate::{log::append::APP, store::PastChange};

fn by_app(conversation: ConversationId, temp_id: &str, action: Action) -> Append {
    Append { authority: Authority::App, ..append(conversation, APP, temp_id, action) }
}

fn in_one_batch(lane: &mut Lane, appends: Vec<Append>) -> (Vec<Decision>, Draft) {
    lane.commit(appends.into_iter().map(|it| Request::Append(Box::new(it))).collect())
}

#[test]
fn deleting_a_group_removes_all_members_including_those_added_in_the_same_batch() {
    let mut lane = Lane::new();
    lane.made(append(GROUP, ANA, "1", Action::Create { name: "us".into(), users: vec![BEA] }));
    lane.details.of(GROUP).members_ever = Some(vec![ANA, BEA]);
    assert_matches!(lane.refusal(append(GROUP, ANA, "2", Action::DeleteConversation)), Refusal::NotAllowed(_));
    let batch = vec![
        append(GROUP, ANA, "3", Action::Add { users: vec![EVE] }),
        append(GROUP, EVE, "4", Action::Leave),
        by_app(GROUP, "5", Action::DeleteConversation),
        by_app(GROUP, "6", message("late")),
    ];
    let (decisions, draft) = in_one_batch(&mut lane, batch);
    assert_eq!(decisions[3], Decision::Refuse(Refusal::NotFound));
    assert_eq!(recipients(&draft.entries[&SLOT][2]), [ANA, BEA, EVE].map(|user| (user, Membership::Leaves)));
    assert_eq!(draft.batch.pasts[0].change, PastChange::Deleted(Seq::new(4)));
    assert_eq!(draft.batch.conversations[0].kind, WrittenKind::Group { name: String::new(), large: false });
}

#[test]
fn a_new_message_undoes_a_deletion_and_a_scheduled_one_does_not() {
    let mut lane = Lane::new();
    lane.made(send(ANA, BEA, "1", "hello"));
    lane.details.of(direct()).members_ever = Some(vec![ANA, BEA]);
    let mut scheduled = send(ANA, BEA, "2", "later");
    scheduled.facts.change(|facts| facts.on_behalf = true);
    let batch = vec![by_app(direct(), "d", Action::DeleteConversation), scheduled, send(BEA, ANA, "3", "again")];
    let (decisions, draft) = in_one_batch(&mut lane, batch);
    assert_eq!(decisions[1..], [Decision::Refuse(Refusal::NotFound), Decision::Commit(Due::Event(2))]);
    assert_eq!(seqs(&draft), [2, 3, 4]);
    assert_eq!(recipients(&draft.entries[&SLOT][1]), [(ANA, Membership::Joins), (BEA, Membership::Joins)]);
    assert_eq!(draft.batch.conversations[0].members, 2);
}

#[test]
fn a_merge_target_inherits_the_merged_users_history_access() {
    let mut lane = Lane::new();
    let mut create = append(GROUP, ANA, "1", Action::Create { name: "us".into(), users: Vec::new() });
    create.facts.change(|facts| facts.default_history = HistoryAccess::All);
    lane.made(create);
    lane.made(append(GROUP, ANA, "2", Action::Add { users: vec![BEA] }));
    let read = Seq::new(1);
    lane.commit(vec![Request::Mark(Mark {
        conversation: GROUP,
        user: BEA,
        origin: None,
        delivered: read,
        read,
        cleared: read,
    })]);
    let step = HandOver { from: BEA, into: EVE, read, blocks_carried: Vec::new() };
    let (_, draft) = lane.append(by_app(GROUP, "3", Action::HandOver(Box::new(step))));
    let replacement = decode_group(&draft.batch.events[0].record.body).unwrap().replacement.unwrap();
    assert_eq!(replacement.joined_seq, Seq::new(1));
    let past = crate::store::MemberPast { reads_all: true, cleared_seq: read };
    assert_eq!(draft.batch.pasts[0].change, PastChange::Member { user: EVE, joined_seq: Seq::new(2), past });
}
