//! Clearing, deletion, a newcomer's past, previews and streams.

use tertulia_wire::client::{ConversationPreview, Kept, KeptConversation, StreamDelta, StreamList};

use super::{
    restored_server::{answer, row, sync},
    *,
};

fn online(loaded: Loaded, rev: u64) -> Rig {
    let mut rig = welcomed(loaded, rev);
    rig.skip_previews();
    rig
}

fn welcomed(loaded: Loaded, rev: u64) -> Rig {
    let mut rig = Rig::with(loaded);
    for input in [Input::Stage(Stage::Foreground), Input::Token(Some("token".into())), Input::Opened] {
        rig.take(input);
    }
    answer_hello(&mut rig, rev);
    rig
}

fn answer_hello(rig: &mut Rig, rev: u64) {
    answer(rig, |it| matches!(it, Command::Hello(_)), welcome(ANA, rev));
}

fn receive(rig: &mut Rig, message: Event) {
    rig.push(Push::New(NewMessage { message }));
}

fn taken(rig: &mut Rig) -> Vec<u64> {
    let events = rig.changes.drain(..).flat_map(|it| if let Change::Take(it) = it { it.events } else { Vec::new() });
    events.map(|it| it.seq.get()).collect()
}

fn is_history(command: &Command) -> bool {
    matches!(command, Command::History(_))
}

fn asks(rig: &Rig, is_it: fn(&Command) -> bool) -> bool {
    rig.sent.iter().any(|(_, command)| is_it(command))
}

fn joined(seq: u64) -> Event {
    let members = vec![MemberRole { user_id: ANA, role: RoleName::Member }];
    Event { kind: ClientEventKind::Joined, members, ..event(seq, BEA, "j") }
}

#[test]
fn a_deleted_conversation_ignores_late_events_until_it_is_rejoined() {
    let mut rig = online(loaded(), 5);
    receive(&mut rig, event(1, BEA, "b"));
    rig.enqueue(1, "unsent");
    rig.changes.clear();
    receive(&mut rig, Event { kind: ClientEventKind::Left, deleted: true, ..event(4, BEA, "d") });
    receive(&mut rig, event(2, BEA, "late"));
    sync(&mut rig, vec![row(conversation(), 3, 3)], false);
    let (conversation, seq) = (conversation(), Seq::new(4));
    let expected = [
        Change::DropOutbox(conversation),
        Change::Cleared { conversation, seq },
        Change::Deleted { conversation, seq },
        Change::Rows { rows: Vec::new(), rev: Rev::new(5) },
    ];
    assert_eq!(rig.changes, expected);
    assert!(rig.engine.outbox.is_empty() && !asks(&rig, is_history));
    receive(&mut rig, event(6, BEA, "again"));
    receive(&mut rig, joined(5));
    assert_eq!(taken(&mut rig), [5, 6]);
}

#[test]
fn an_old_deletion_does_not_discard_a_new_devices_first_message() {
    let mut rig = online(loaded(), 5);
    rig.enqueue(1, "hello again");
    let seq = Some(Seq::new(4));
    sync(&mut rig, vec![ConversationRow { left_seq: seq, deleted_seq: seq, ..row(conversation(), 4, 4) }], false);
    assert!(!rig.engine.outbox.is_empty() && !rig.changes.contains(&Change::DropOutbox(conversation())));
}

#[test]
fn a_history_page_requested_before_a_clear_is_dropped_and_the_rest_is_refetched() {
    let mut rig = online(loaded(), 5);
    let conversation_id = conversation();
    sync(&mut rig, vec![row(conversation_id, 3, 3)], false);
    let kept = Kept { cleared_seq: Seq::new(2), ..Kept::default() };
    rig.push(Push::Kept(KeptConversation { conversation_id, kept }));
    for last in [2, 3] {
        let events = (1..=last).map(|seq| event(seq, BEA, "b")).collect();
        let page = HistoryPage { conversation_id, events, has_more: false, last_seq: Seq::new(last) };
        answer(&mut rig, is_history, Reply::HistoryPage(page));
    }
    assert_eq!(taken(&mut rig), [3]);
    rig.take(Input::WantsOlder(conversation_id));
    assert!(!asks(&rig, is_history));
}

#[test]
fn a_newcomer_fetches_the_past_only_where_it_is_readable() {
    for first_seq in [None, Some(Seq::new(1))] {
        let mut rig = online(loaded(), 0);
        receive(&mut rig, Event { first_seq, ..joined(9) });
        let fetches = asks(&rig, |it| matches!(it, Command::History(it) if it.before_seq == Some(Seq::new(9))));
        assert_eq!(fetches, first_seq.is_some());
    }
}

#[test]
fn a_preview_of_the_only_missing_message_saves_a_request() {
    let with_previews = |it: &Command| matches!(it, Command::Sync(it) if it.previews);
    for (seq, edited_at_ms, expected) in [(1, None, vec![1]), (1, Some(5), vec![]), (2, None, vec![])] {
        let mut rig = online(loaded(), 5);
        assert!(asks(&rig, with_previews));
        let last_message = Some(Event { edited_at_ms, ..event(seq, BEA, "b") });
        let preview = Some(Box::new(ConversationPreview { last_message, ..ConversationPreview::default() }));
        sync(&mut rig, vec![ConversationRow { preview, ..row(conversation(), seq, seq.into()) }], false);
        assert_eq!(taken(&mut rig), expected);
        assert_eq!(asks(&rig, is_history), expected.is_empty());
    }
}

fn is_previews(command: &Command) -> bool {
    matches!(command, Command::Previews(_))
}

#[test]
fn a_preview_that_was_left_out_is_requested_until_it_arrives() {
    let mut rig = online(loaded(), 5);
    let bare = row(conversation(), 60, 60);
    sync(&mut rig, vec![bare.clone()], false);
    let counted = ConversationPreview { unread_visible: 55, ..ConversationPreview::default() };
    for preview in [None, Some(Box::new(counted))] {
        assert!(!asks(&rig, is_previews));
        rig.now = rig.engine.inbox.recount_due_at().expect("a recount is due");
        rig.take(Input::Tick);
        let rows = vec![ConversationRow { preview, ..bare.clone() }];
        answer(&mut rig, is_previews, Reply::PreviewPage(PreviewPage::new(rows, false)));
    }
    assert!(
        rig.changes
            .iter()
            .any(|it| matches!(it, Change::Rows { rows, .. } if rows.iter().any(|row| row.preview.is_some())))
    );
    assert_eq!(rig.engine.inbox.recount_due_at(), None);
}

fn is_sync_from_the_beginning(command: &Command) -> bool {
    matches!(command, Command::Sync(query) if query.rev == Rev::ZERO)
}

#[test]
fn a_new_device_fetches_previews_of_its_newest_conversations_before_it_syncs() {
    let (mut rig, conversation_id) = (welcomed(Loaded { profiles: vec![ANA], ..loaded() }, 5), conversation());
    let shortened = Some(event(1, BEA, "b"));
    let preview = Some(Box::new(ConversationPreview { last_message: shortened, ..ConversationPreview::default() }));
    let rows = vec![ConversationRow { preview, ..row(conversation_id, 1, 1) }];
    answer(&mut rig, is_previews, Reply::PreviewPage(PreviewPage::new(rows, false)));
    assert!(rig.changes.iter().any(|it| matches!(it, Change::Rows { rows, rev: Rev::ZERO } if rows.len() == 1)));
    assert_eq!(taken(&mut rig), [0; 0], "a shortened message is not stored");
    let users = vec![tertulia_wire::client::VersionedProfile::new(Profile::bare(BEA), 1)];
    answer(
        &mut rig,
        |it| matches!(it, Command::SyncProfiles(_)),
        Reply::ProfileChanges(ProfileChanges::new(users, Vec::new())),
    );
    assert!(!asks(&rig, is_sync_from_the_beginning) && rig.engine.wakes_at() > Some(rig.now));
    let page =
        HistoryPage { conversation_id, events: vec![event(1, BEA, "b")], has_more: false, last_seq: Seq::new(1) };
    answer(&mut rig, is_history, Reply::HistoryPage(page));
    assert!(asks(&rig, is_sync_from_the_beginning));
}

#[test]
fn sync_starts_at_once_if_the_preview_request_fails_or_the_device_has_synced_before() {
    let mut rig = welcomed(loaded(), 5);
    answer(&mut rig, is_previews, Reply::Error(ErrorReply::new(ErrorCode::Unavailable, "")));
    assert!(asks(&rig, is_sync_from_the_beginning));
    assert!(!asks(&welcomed(Loaded { rev: Rev::new(3), ..loaded() }, 5), is_previews));
}

#[test]
fn the_preview_page_size_halves_after_each_disconnect_mid_request() {
    let (mut rig, mut limits) = (welcomed(loaded(), 5), Vec::new());
    for _ in 0..7 {
        limits.extend(rig.sent.drain(..).find_map(|(_, command)| match command {
            Command::Previews(query) => query.limit,
            _ => None,
        }));
        rig.take(Input::Closed { code: None });
        rig.wait(1);
        rig.take(Input::Opened);
        answer_hello(&mut rig, 5);
    }
    assert_eq!(limits, [20, 10, 5, 2, 1, 1, 1]);
}

#[test]
fn conversation_rows_stored_by_an_earlier_release_are_synced_again_once() {
    let mut rig = online(Loaded { rev: Rev::new(3), rereads: true, ..loaded() }, 5);
    for rev in [3, 0] {
        assert!(matches!(&rig.sent[..], [(_, Command::Sync(it))] if it.rev == Rev::new(rev)), "{:?}", rig.sent);
        sync(&mut rig, Vec::new(), false);
    }
    assert!(rig.engine.is_settled() && rig.changes.contains(&Change::Rereading));
}

#[test]
fn streamed_text_is_appended_by_code_point_refetched_after_a_gap_and_removed_when_it_ends() {
    let delta = |offset, text: &str| StreamDelta {
        conversation_id: conversation(),
        sender_id: BEA,
        temp_id: "s".into(),
        offset,
        text: text.into(),
        expires_in_ms: 1_000,
        thread: None,
        markdown: false,
        answer: None,
    };
    let texts = |rig: &Rig| rig.engine.streams(conversation()).into_iter().map(|it| it.text).collect::<Vec<_>>();
    let mut rig = online(loaded(), 0);
    for (offset, text) in [(0, "¿🙂"), (2, "a"), (0, "¿"), (4, "c")] {
        rig.push(Push::StreamDelta(delta(offset, text)));
    }
    assert_eq!(texts(&rig), ["¿🙂a"]);
    let list = StreamList { streams: vec![delta(0, "¿🙂abc")] };
    answer(&mut rig, |it| matches!(it, Command::Streams(_)), Reply::Streams(list));
    assert_eq!(texts(&rig), ["¿🙂abc"]);
    rig.wait(1);
    assert_eq!((rig.now, texts(&rig).len()), (Moment::from_ms(1_000), 0));
    let cancelled = Push::StreamDelta(StreamDelta { expires_in_ms: 0, ..delta(0, "") });
    for end in [cancelled, Push::New(NewMessage { message: event(1, BEA, "s") })] {
        rig.push(Push::StreamDelta(delta(0, "x")));
        assert_eq!(texts(&rig), ["x"]);
        rig.push(end);
        assert!(texts(&rig).is_empty());
    }
}
