//! A server that was restored from a backup.

use std::collections::BTreeMap;

use super::*;
use crate::LoadedConversation;

fn with(peer: u128) -> ConversationId {
    DirectPair::new(ANA, UserId::from_u128(peer)).conversation_id()
}

/// Ana's engine, online. Each conversation has three stored events, all read, and is known to reach `newest`.
fn online(conversations: &[ConversationId], newest: u64) -> Rig {
    let held = |id: &ConversationId| LoadedConversation {
        conversation: *id,
        peer: Some(BEA),
        joined: Seq::new(1),
        is_member: true,
        newest: Seq::new(newest),
        last_at_ms: 1,
        first: Seq::new(1),
        last: Seq::new(3),
        row_newest: Some((Seq::new(3), EventId::from_u128(3))),
        is_unconfirmed: false,
        delivered: Seq::new(3),
        read: Seq::new(3),
        seen: Seq::new(3),
        settings: Seq::ZERO,
        rules: crate::SendingRules::default(),
        row_settings: Seq::ZERO,
        cleared: Seq::ZERO,
        deleted: Seq::ZERO,
    };
    let conversations = conversations.iter().map(held).collect();
    let mut rig = Rig::with(Loaded { rev: Rev::new(9), conversations, ..loaded() });
    rig.take(Input::Stage(Stage::Foreground));
    rig.send_hello(5);
    rig
}

pub(super) fn row(conversation: ConversationId, last: u64, last_event: u128) -> ConversationRow {
    let json = serde_json::json!({
        "conversation_id": conversation, "kind": "direct", "peer_id": BEA, "joined_seq": 1, "last_seq": last,
        "last_event_id": EventId::from_u128(last_event), "last_at_ms": 1, "last_message_no": last, "read_seq": 0,
        "unread": last, "others_delivered_seq": 0, "others_read_seq": 0,
    });
    serde_json::from_value(json).expect("a row")
}

/// Answers the last command of this kind.
pub(super) fn answer(rig: &mut Rig, is_it: fn(&Command) -> bool, reply: Reply) {
    let place = rig.sent.iter().rposition(|(_, command)| is_it(command)).expect("it is asked");
    let (id, _) = rig.sent.remove(place);
    rig.answer(id, reply);
}

pub(super) fn sync(rig: &mut Rig, conversations: Vec<ConversationRow>, reset: bool) {
    let page = SyncPage { conversations, rev: Rev::new(5), has_more: false, reset, unread_total: 0, badge: None };
    answer(rig, |command| matches!(command, Command::Sync(_)), Reply::SyncPage(page));
}

fn dropped(rig: &Rig) -> Vec<ConversationId> {
    let dropped = rig.changes.iter().filter_map(|change| match change {
        Change::DropWindow(id) => Some(*id),
        _ => None,
    });
    dropped.collect()
}

/// The conversations whose history was requested, each with its `after_seq`.
fn fetched(rig: &Rig) -> BTreeMap<ConversationId, Option<Seq>> {
    let mut fetched = BTreeMap::new();
    for (_, command) in &rig.sent {
        match command {
            Command::History(query) => {
                fetched.insert(query.conversation_id, query.after_seq);
            }
            Command::HistoryBatch(batch) => {
                fetched.extend(batch.conversations.iter().map(|it| (it.conversation_id, it.after_seq)));
            }
            _ => {}
        }
    }
    fetched
}

#[test]
fn after_a_server_restore_matching_conversations_are_kept_and_differing_ones_are_refetched() {
    let [same, shorter, other, longer] = [2, 3, 4, 5].map(with);
    let mut rig = online(&[same, shorter, other, longer], 3);
    sync(&mut rig, Vec::new(), true);
    assert!(rig.changes.contains(&Change::ForgetRows));
    assert!(dropped(&rig).is_empty());
    sync(&mut rig, vec![row(same, 3, 3), row(shorter, 2, 2), row(other, 3, 30), row(longer, 4, 40)], false);
    assert_eq!(dropped(&rig), [shorter, other, longer]);
    assert_eq!(fetched(&rig), BTreeMap::from([(shorter, None), (other, None), (longer, None)]));
    rig.push(Push::New(NewMessage { message: Event { conversation_id: same, ..event(4, BEA, "b4") } }));
    let follows = |change: &Change| matches!(change, Change::Take(taken) if taken.conversation == same);
    assert!(rig.changes.iter().any(follows), "{:?}", rig.changes);
}

#[test]
fn a_conversation_that_the_server_lost_is_dropped_only_after_the_last_sync_page() {
    let [same, lost] = [2, 3].map(with);
    let mut rig = online(&[same, lost], 3);
    sync(&mut rig, Vec::new(), true);
    let first = SyncPage {
        conversations: vec![row(same, 3, 3)],
        rev: Rev::new(4),
        has_more: true,
        reset: false,
        unread_total: 0,
        badge: None,
    };
    answer(&mut rig, |command| matches!(command, Command::Sync(_)), Reply::SyncPage(first));
    assert!(dropped(&rig).is_empty(), "its row may be on the next page");
    sync(&mut rig, Vec::new(), false);
    assert_eq!(dropped(&rig), [lost]);
    assert!(fetched(&rig).is_empty());
}

#[test]
fn an_event_received_before_a_reset_does_not_confirm_earlier_events() {
    let id = with(2);
    let mut rig = online(&[id], 3);
    // Event 4 follows a different event 3, which was written while this client was away.
    rig.push(Push::New(NewMessage { message: Event { conversation_id: id, ..event(4, BEA, "b4") } }));
    sync(&mut rig, Vec::new(), true);
    sync(&mut rig, vec![row(id, 4, 4)], false);
    assert_eq!(dropped(&rig), [id]);
    assert_eq!(fetched(&rig), BTreeMap::from([(id, None)]));
}

#[test]
fn new_events_are_not_appended_to_unconfirmed_history_after_a_reset() {
    let [shown, heard] = [2, 3].map(with);
    let mut rig = online(&[shown, heard], 5);
    rig.take(Input::Shown(shown));
    assert_eq!(fetched(&rig), BTreeMap::from([(shown, Some(Seq::new(3)))]), "the others after the list");
    sync(&mut rig, Vec::new(), true);
    // The reply to an earlier history request arrives, and so does an event ahead of its row.
    let events = vec![Event { conversation_id: shown, ..event(4, BEA, "b4") }];
    let page = HistoryPage { conversation_id: shown, events, has_more: false, last_seq: Seq::new(4) };
    answer(&mut rig, |command| matches!(command, Command::History(_)), Reply::HistoryPage(page));
    rig.push(Push::New(NewMessage { message: Event { conversation_id: heard, ..event(4, BEA, "b4") } }));
    assert!(!rig.changes.iter().any(|change| matches!(change, Change::Take(_))), "{:?}", rig.changes);
    assert_eq!(dropped(&rig), [heard]);
    sync(&mut rig, vec![row(shown, 4, 4), row(heard, 4, 4)], false);
    assert_eq!(dropped(&rig), [heard, shown]);
    assert_eq!(fetched(&rig), BTreeMap::from([(shown, None), (heard, None)]));
}

#[test]
fn a_newer_event_in_the_place_of_a_confirmed_one_drops_the_history() {
    let [repeated, own, listed] = [2, 3, 4].map(with);
    let mut rig = online(&[repeated, own, listed], 3);
    // The mailbox has outlived the log, so its rows still name the lost events.
    sync(&mut rig, Vec::new(), true);
    sync(&mut rig, vec![row(repeated, 3, 3), row(own, 3, 3), row(listed, 3, 3)], false);
    let second = |conversation_id, id| Event { conversation_id, id: EventId::from_u128(id), ..event(2, ANA, "a2") };
    rig.push(Push::New(NewMessage { message: second(repeated, 2) }));
    assert!(dropped(&rig).is_empty());

    rig.push(Push::New(NewMessage { message: second(own, 20) }));
    assert_eq!(dropped(&rig), [own]);
    while !rig.sent.iter().any(|(_, command)| matches!(command, Command::Sync(_))) {
        rig.wait(1);
    }
    sync(&mut rig, vec![row(repeated, 2, 2), row(own, 2, 20), row(listed, 2, 20)], false);
    assert_eq!(dropped(&rig), [own, listed], "a row that is only late drops nothing");
}

#[test]
fn events_from_before_the_first_sync_are_unconfirmed_after_an_owner_change() {
    let changed = |rig: &mut Rig| rig.push(Push::Resync(Resync { reason: ResyncReason::OwnerChanged }));
    let connected_again = |rig: &mut Rig| {
        rig.take(Input::Closed { code: None });
        rig.wait(1);
        rig.send_hello(2);
    };
    for happens in [&changed as &dyn Fn(&mut Rig), &connected_again] {
        let mut rig = Rig::online(0);
        let id = with(2);
        for seq in 1..=3 {
            rig.push(Push::New(NewMessage { message: Event { conversation_id: id, ..event(seq, BEA, "b") } }));
        }
        happens(&mut rig);
        while !rig.sent.iter().any(|(_, command)| matches!(command, Command::Sync(_))) {
            rig.wait(1);
        }
        sync(&mut rig, vec![row(id, 2, 20)], false);
        assert_eq!(dropped(&rig), [id]);
        assert_eq!(fetched(&rig), BTreeMap::from([(id, None)]));
    }
}
