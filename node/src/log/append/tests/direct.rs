//! Who starts conversations, and direct ones that the app opens.

use std::assert_matches;

use tertulia_runtime::config::ConversationsConfig;
use tertulia_wire::{
    client::SettingsChange,
    cluster::{Block, BlockChange, OpenDirect},
};

use super::*;

fn open(key: Option<&str>, random: u64) -> Append {
    OpenDirect::new(DirectPair::new(ANA, BEA), key.map(str::to_owned), SettingsChange::default()).into_append(random)
}

fn bea(change: BlockChange) -> Request {
    Request::Block(Block { conversation: direct(), user: BEA, peer: ANA, origin: None, change })
}

#[test]
fn users_barred_from_starting_conversations_write_in_those_the_app_opens() {
    let config = ConversationsConfig { users_open_direct: false, ..Default::default() };
    let mut lane = Lane { log: log().configured(config), details: Details::default() };
    let refused = |what| Refusal::NotAllowed(format!("only the app's back end can {what}"));
    let create = append(GROUP, ANA, "g", Action::Create { name: "us".to_owned(), users: vec![BEA] });
    assert_eq!(lane.refusal(create.clone()), refused("create a group"));
    lane.made(Append { authority: Authority::App, ..create });
    for change in [BlockChange::Block, BlockChange::Unblock] {
        assert_eq!(lane.refusal(send(ANA, BEA, "1", "hi")), refused("open a direct conversation"));
        lane.commit(vec![bea(change)]);
    }
    lane.made(send(ANA, ANA, "1", "a note"));
    assert_matches!(lane.refusal(Append { authority: Authority::Member, ..open(None, 1) }), Refusal::Invalid(_));
    lane.made(open(None, 1));
    assert_matches!(lane.refusal(open(None, 2)), Refusal::NoChange(_));
    lane.made(send(ANA, BEA, "1", "hi"));
}

#[test]
fn a_block_stops_a_keyed_conversation_within_its_batch() {
    let (mut lane, opening) = (Lane::new(), open(Some("order"), 1));
    let id = opening.conversation;
    let write = |temp_id| Request::Append(Box::new(append(id, ANA, temp_id, message("hi"))));
    let (decisions, draft) = lane.commit(vec![Request::Append(Box::new(opening)), write("1")]);
    assert_eq!((&decisions[1], draft.batch.members.len()), (&Decision::Later, 2));
    for look_ups in [1, 0] {
        assert_eq!(lane.wants(&write("1")).len(), look_ups);
        lane.log.learn_empty_pair(SLOT, DirectPair::new(ANA, BEA));
    }
    let batch = vec![write("1"), bea(BlockChange::Block), write("2"), bea(BlockChange::Unblock), write("3")];
    let of_messages = Vec::from_iter(lane.commit(batch).0.into_iter().step_by(2));
    let commit = |index| Decision::Commit(Due::Event(index));
    assert_eq!(of_messages, [commit(0), Decision::Refuse(Refusal::Blocked), commit(1)]);
}
