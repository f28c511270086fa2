//! Tests that turn the cluster's answers into replies.

use std::assert_matches;

use super::*;
use crate::commands::reply::{conversation_info, history_page, member_page, sync_page};

fn appended(record: Option<EventRecord>) -> Outcome {
    Outcome::Answered(CallReply::Append(Appended {
        id: EventId::from_u128(9),
        seq: Seq::new(4),
        message_no: MessageNo::new(3),
        created_at_ms: 8,
        record: record.map(Box::new),
    }))
}

fn record(kind: EventKind, body: Bytes) -> EventRecord {
    EventRecord {
        id: EventId::from_u128(9),
        conversation: GROUP,
        seq: Seq::new(4),
        message_no: MessageNo::new(3),
        kind,
        sender: ME,
        created_at_ms: 8,
        temp_id: "t".into(),
        body,
        target: None,
        since: None,
    }
}

#[test]
fn an_attachment_needs_a_valid_receipt_when_receipts_are_enabled() {
    let receipts = Receipts::new(&Secret::new("0123456789abcdef0123456789abcdef"));
    let planned = |command| plan(&member(), Some(&receipts), command);
    let file = |receipt: Option<&str>| FileAttachment {
        key: "k".into(),
        name: "n".into(),
        content_type: "image/png".into(),
        size_bytes: 1,
        width: None,
        height: None,
        duration_ms: None,
        receipt: receipt.map(str::to_owned),
    };
    for receipt in [None, Some("0")] {
        let attachments = vec![file(receipt)];
        let send = SendMessage { attachments: attachments.clone(), ..send() };
        let edit = EditMessage { attachments, ..EditMessage::plain(GROUP, MESSAGE, "t".into(), "x".into()) };
        for command in [Command::Send(send), Command::Edit(edit)] {
            assert!(plan(&member(), None, command.clone()).is_ok());
            let error = planned(command).unwrap_err();
            assert_eq!(error.code, ErrorCode::BadRequest);
            assert!(error.message.contains("`data.attachments.receipt`"), "{error:?}");
        }
    }
    assert!(planned(Command::Send(send())).is_ok());
}

#[test]
fn a_message_ack_equals_the_event_that_will_be_stored() {
    let attachment = FileAttachment {
        key: "k".into(),
        name: "n".into(),
        content_type: "image/png".into(),
        size_bytes: 1,
        width: Some(2),
        height: None,
        duration_ms: None,
        receipt: None,
    };
    let plain = SendMessage { attachments: vec![attachment], mentions: vec![OTHER], reply_to: Some(MESSAGE), ..send() };
    let text = || Some("x".to_owned());
    let encrypted = SendMessage {
        content: None,
        ciphertext: text(),
        nonce: text(),
        tag: text(),
        key_version: text(),
        algorithm: text(),
        ..send()
    };
    for command in [plain, encrypted] {
        let Planned::Ordered(ordered) = planned(Command::Send(command)) else { panic!() };
        let Call::Append(append) = ordered.routed().call else { panic!() };
        let Action::Message { body } = append.action else { panic!() };
        let Reply::Ack(ack) = ordered.reply(appended(None)) else { panic!() };
        assert_eq!(ack.message, Event::from_record(&record(EventKind::Message, body)).unwrap());
        assert_eq!(ack.temp_id, "t");
    }
}

#[test]
fn the_ack_of_a_non_message_event_is_built_from_the_committed_record() {
    let leave = || {
        let command = LeaveConversation { conversation_id: GROUP, temp_id: "t".into() };
        let Planned::Ordered(ordered) = planned(Command::Leave(command)) else { panic!() };
        ordered
    };
    let members = vec![GroupMember { user: ME, role: Role::Member }, GroupMember { user: OTHER, role: Role::Owner }];
    let body = encode_group(&GroupBody { members, ..GroupBody::default() });
    let Reply::Ack(ack) = leave().reply(appended(Some(record(EventKind::Left, body)))) else { panic!() };
    assert_eq!((ack.message.kind, ack.message.members.len()), (ClientEventKind::Left, 2));
    for broken in [appended(None), appended(Some(record(EventKind::Left, Bytes::from_static(b"?"))))] {
        assert_matches!(leave().reply(broken), Reply::Error(error) if error.code == ErrorCode::Internal);
    }
}

fn conversation_record(view: ConversationView) -> ConversationRecord {
    ConversationRecord {
        is_follower: false,
        view,
        created_by: OTHER,
        created_at_ms: 5,
        members: 2,
        role: Role::Member,
        last_seq: Seq::new(9),
        settings: Default::default(),
    }
}

#[test]
fn conversation_info_has_its_kind_and_the_readers_peer_or_the_group_name() {
    let info = |view| {
        let info = conversation_info(GROUP, ME, conversation_record(view));
        (info.kind, info.peer_id, info.name)
    };
    let pair = |a, b| ConversationView::Direct { pair: DirectPair::new(a, b), blocked: false };
    assert_eq!(info(pair(ME, OTHER)), (ConversationKind::Direct, Some(OTHER), None));
    assert_eq!(info(pair(ME, ME)), (ConversationKind::Direct, Some(ME), None));
    assert_eq!(info(pair(OTHER, UserId::from_u128(3))).1, None, "of a reader who is neither");
    let group = |size| ConversationView::Group { name: "us".into(), size };
    assert_eq!(info(group(GroupSize::Small)), (ConversationKind::Group, None, Some("us".into())));
    assert_eq!(info(group(GroupSize::Large)).0, ConversationKind::LargeGroup);
}

#[test]
fn sync_rows_include_the_conversation_kind_and_unread_count() {
    let row = InboxRow {
        conversation: GROUP,
        peer: None,
        name: Some("us".into()),
        size: GroupSize::Large,
        joined_seq: Seq::new(1),
        left_seq: None,
        last_seq: Seq::new(9),
        last_event_id: MESSAGE,
        last_at_ms: 5,
        last_message_no: MessageNo::new(7),
        read_seq: Seq::new(3),
        read_message_no: MessageNo::new(2),
        others_delivered_seq: Seq::new(8),
        others_read_seq: Seq::new(6),
        fields: Default::default(),
    };
    let left = InboxRow { left_seq: Some(Seq::new(9)), size: GroupSize::Small, ..row.clone() };
    let direct = InboxRow { peer: Some(OTHER), size: GroupSize::Small, name: None, ..row.clone() };
    let rows =
        SyncRows { rows: vec![row, left, direct], rev: Rev::new(2), has_more: true, reset: false, unread_total: 10 };
    let page = sync_page(rows);
    let seen: Vec<_> = page.conversations.iter().map(|row| (row.kind, row.unread)).collect();
    use ConversationKind::{Direct, Group, LargeGroup};
    assert_eq!(seen, [(LargeGroup, 5), (Group, 0), (Direct, 5)]);
    assert_eq!((page.unread_total, page.has_more, page.conversations[0].others_read_seq), (10, true, Seq::new(6)));
}

#[test]
fn whether_presence_is_shared_is_shown_to_the_user_alone() {
    let record = |user| ProfileRecord {
        user,
        name: None,
        avatar_url: None,
        shares_presence: false,
        disabled: false,
        fields: Default::default(),
    };
    assert_eq!([ME, OTHER].map(|user| profile(record(user), ME).shares_presence), [Some(false), None]);
    let Reply::Profile(own) = ReplyContext::OwnProfile.reply(Outcome::Answered(CallReply::SetProfile(record(ME))))
    else {
        panic!()
    };
    assert_eq!(own.shares_presence, Some(false));
}

#[test]
fn presence_is_answered_for_every_user_that_was_asked_for() {
    let known = vec![Presence { user: OTHER, online: true, last_seen_ms: Some(5) }];
    let reply = ReplyContext::Presence(vec![ME, OTHER]).reply(Outcome::Answered(CallReply::WatchPresence(known)));
    let Reply::Presence(list) = reply else { panic!() };
    let offline = PresenceState { user_id: ME, online: false, last_seen_ms: None };
    assert_eq!(list.users, [offline, PresenceState { user_id: OTHER, online: true, last_seen_ms: None }]);
}

#[test]
fn mark_unwatch_member_and_history_answers_map_to_replies() {
    let answered = |asked: ReplyContext, answer| asked.reply(Outcome::Answered(answer));
    let marked = cluster::Marked { delivered: Seq::new(5), read: Seq::new(4) };
    let want = client::Marked { conversation_id: GROUP, delivered_seq: Seq::new(5), read_seq: Seq::new(4) };
    assert_eq!(answered(ReplyContext::Mark(GROUP), CallReply::Mark(marked)), Reply::Marked(want));
    assert_eq!(answered(ReplyContext::NoPresence, CallReply::UnwatchPresence), Reply::Ok);
    let (joined_seq, delivered_seq, read_seq) = (Seq::new(1), Seq::new(2), Seq::new(3));
    let one = MemberRecord { user: OTHER, role: Role::Owner, joined_seq, delivered_seq, read_seq };
    let page = MembersPage { members: vec![one], has_more: false };
    let page = member_page(GROUP, page);
    let want = Member { user_id: OTHER, role: RoleName::Owner, joined_seq, delivered_seq, read_seq };
    assert_eq!((page.conversation_id, page.members), (GROUP, vec![want]));
    let body = tertulia_wire::encode_message(&MessageBody { content: Some("hi".into()), ..MessageBody::default() });
    let read = HistoryEvents {
        events: vec![record(EventKind::Message, body), record(EventKind::Message, Bytes::new())],
        has_more: false,
        last_seq: Seq::new(4),
    };
    let page = history_page(GROUP, &read);
    assert_eq!(page.events.iter().map(|it| it.content.as_deref()).collect::<Vec<_>>(), [Some("hi"), None]);
}
