//! Every command: what it asks of the cluster, and how it may be refused.

mod answers;

use bytes::Bytes;
use tertulia_cluster_client::{HoldReason, Key};
use tertulia_runtime::config::Secret;
use tertulia_shard_map::{
    ConversationId, DirectPair, EventId, MessageNo, Rev, Seq, SessionId, UserId, derived_group_id,
};
use tertulia_wire::{
    EventKind, EventRecord, GroupBody, GroupMember, MessageBody, ReactionChange, Role,
    client::{self, *},
    cluster::{self, *},
    decode_message, encode_group,
};

use super::{reads::Read, *};
use crate::attachments::Receipts;

const ME: UserId = UserId::from_u128(1);
const OTHER: UserId = UserId::from_u128(2);
const SESSION: SessionId = SessionId::from_u128(77);
const GROUP: ConversationId = ConversationId::from_u128(50);
const MESSAGE: EventId = EventId::from_u128(60);

fn member() -> Caller {
    Caller { user: ME, session: Some(SESSION), authority: Authority::Member, origin: Default::default() }
}

fn direct() -> ConversationId {
    DirectPair::new(ME, OTHER).conversation_id()
}

fn planned(command: Command) -> Planned {
    plan(&member(), None, command).unwrap()
}

fn refusal(command: Command) -> ErrorCode {
    plan(&member(), None, command).unwrap_err().code
}

/// The append that a command plans, of `GROUP` and `ME`.
fn action(command: Command) -> Action {
    let Planned::Ordered(ordered) = planned(command) else { panic!("not ordered") };
    let Routed { key, call: Call::Append(append) } = ordered.routed() else { panic!("no append: {ordered:?}") };
    assert_eq!((key, append.conversation, append.sender), (Key::Conversation(GROUP), GROUP, ME));
    assert_eq!((append.origin, append.authority, append.direct_peer), (Some(SESSION), Authority::Member, None));
    assert_eq!(append.temp_id, "t");
    append.action
}

/// The routing key, call and reply context of a command that is planned as a query.
fn query(command: Command) -> (Key, Call, ReplyContext) {
    match planned(command) {
        Planned::Query(Query { work: Work::Call(Routed { key, call }), asked }) => (key, call, asked),
        other => panic!("no query: {other:?}"),
    }
}

fn send() -> SendMessage {
    SendMessage {
        conversation_id: Some(GROUP),
        temp_id: "t".into(),
        content: Some("hi".into()),
        ..SendMessage::default()
    }
}

fn members_change(user_ids: Vec<UserId>) -> MembersChange {
    MembersChange::new(GROUP, "t".into(), user_ids)
}

#[test]
fn event_commands_map_to_their_actions() {
    let Action::Message { body } = action(Command::Send(send())) else { panic!() };
    assert_eq!(decode_message(&body).unwrap().content.as_deref(), Some("hi"));

    let edit = command("dm:edit", r#""content":"new""#);
    let Action::Edit { message, body } = action(edit) else { panic!() };
    assert_eq!((message, decode_message(&body).unwrap().content.as_deref()), (MESSAGE, Some("new")));

    let delete = DeleteMessage::new(GROUP, MESSAGE, "t".into());
    assert_eq!(action(Command::Delete(delete)), Action::Delete { message: MESSAGE });

    for (change, want) in
        [(r#""emoji":"!""#, ReactionChange::Add), (r#""emoji":"!","change":"remove""#, ReactionChange::Remove)]
    {
        let want = Action::React { message: MESSAGE, emoji: "!".into(), change: want };
        assert_eq!(action(command("dm:react", change)), want);
    }

    let (conversation_id, temp_id, name) = (GROUP, "t".to_owned(), "us".to_owned());
    let create = CreateConversation {
        conversation_id: Some(GROUP),
        temp_id: temp_id.clone(),
        name: name.clone(),
        user_ids: vec![OTHER],
        settings: None,
    };
    assert_eq!(action(Command::Create(create)), Action::Create { name: name.clone(), users: vec![OTHER] });
    let rename = RenameConversation::new(conversation_id, temp_id.clone(), name.clone());
    assert_eq!(action(Command::Rename(rename)), Action::Rename { name });
    assert_eq!(action(Command::AddMembers(members_change(vec![OTHER]))), Action::Add { users: vec![OTHER] });
    assert_eq!(action(Command::RemoveMembers(members_change(vec![OTHER]))), Action::Remove { users: vec![OTHER] });
    let role = RoleChange::new(conversation_id, temp_id.clone(), OTHER, RoleName::Admin);
    assert_eq!(action(Command::SetRole(role)), Action::SetRole { user: OTHER, role: Role::Admin });
    assert_eq!(action(Command::Leave(LeaveConversation { conversation_id, temp_id })), Action::Leave);
}

/// Decodes a client's command about `MESSAGE` in `GROUP`, with `temp_id` "t".
fn command(kind: &str, fields: &str) -> Command {
    let frame = format!(
        r#"{{"type":"{kind}","data":{{"conversation_id":"{GROUP}","message_id":"{MESSAGE}","temp_id":"t",{fields}}}}}"#
    );
    decode_commands(Format::Json, frame.as_bytes()).unwrap().remove(0).command.unwrap()
}

#[test]
fn a_message_to_a_user_names_the_derived_conversation() {
    let command = SendMessage { conversation_id: None, to: Some(OTHER), ..send() };
    let Planned::Ordered(Ordered::Event { append, .. }) = planned(Command::Send(command)) else { panic!() };
    assert_eq!((append.conversation, append.direct_peer), (direct(), Some(OTHER)));
}

#[test]
fn a_group_without_an_id_gets_the_same_one_at_every_retry() {
    let create = CreateConversation {
        conversation_id: None,
        temp_id: "t".into(),
        name: "us".into(),
        user_ids: vec![],
        settings: None,
    };
    let Planned::Ordered(ordered) = planned(Command::Create(create)) else { panic!() };
    assert_eq!(ordered.conversation(), derived_group_id(ME, "t"));
}

#[test]
fn the_app_backend_acts_as_a_user_with_app_authority() {
    let app = Caller { user: ME, session: None, authority: Authority::App, origin: Default::default() };
    let Planned::Ordered(Ordered::Event { append, .. }) = plan(&app, None, Command::Send(send())).unwrap() else {
        panic!()
    };
    assert_eq!((append.sender, append.authority, append.origin), (ME, Authority::App, None));
    let get = Command::Conversation(ConversationQuery { conversation_id: GROUP });
    let Planned::Query(Query { work, .. }) = plan(&app, None, get).unwrap() else { panic!() };
    assert_eq!(work, Work::Read { user: ME, reader: Reader::App, read: Box::new(Read::Conversation(GROUP)) });
}

#[test]
fn block_commands_are_ordered_within_the_direct_conversation() {
    for (command, change) in [
        (Command::Block(BlockQuery { user_id: OTHER }), BlockChange::Block),
        (Command::Unblock(BlockQuery { user_id: OTHER }), BlockChange::Unblock),
    ] {
        let Planned::Ordered(ordered) = planned(command) else { panic!() };
        let block = Block { conversation: direct(), user: ME, peer: OTHER, origin: Some(SESSION), change };
        assert_eq!(ordered.routed(), Routed { key: Key::Conversation(direct()), call: Call::Block(block) });
        assert_eq!(ordered.reply(Outcome::Answered(CallReply::Block)), Reply::Ok);
    }
}

#[test]
fn an_ordered_command_reports_its_memory_size() {
    let bytes = |command| match planned(command) {
        Planned::Ordered(ordered) => ordered.bytes(),
        other => panic!("{other:?}"),
    };
    let long = SendMessage { content: Some("x".repeat(10_000)), ..send() };
    assert!((20_000..21_000).contains(&bytes(Command::Send(long))));
    assert_eq!(
        bytes(Command::AddMembers(members_change(vec![OTHER; 1000]))),
        32_000,
        "and their copy for the second step"
    );
}

#[test]
fn delivered_and_read_commands_each_set_only_their_own_mark() {
    let mark = |delivered, read| cluster::Mark {
        conversation: GROUP,
        user: ME,
        origin: Some(SESSION),
        delivered: Seq::new(delivered),
        read: Seq::new(read),
        cleared: Seq::ZERO,
    };
    let command = client::Mark { conversation_id: GROUP, seq: Seq::new(7) };
    assert_eq!(planned(Command::Delivered(command.clone())), Planned::Mark(mark(7, 0)));
    assert_eq!(planned(Command::Read(command)), Planned::Mark(mark(0, 7)));
}

#[test]
fn a_read_has_the_position_and_limit_of_its_command() {
    let read = |command| match planned(command) {
        Planned::Query(Query { work: Work::Read { read, .. }, .. }) => *read,
        other => panic!("no read: {other:?}"),
    };
    let reader = Reader::Member(ME);
    let command = MembersQuery { conversation_id: GROUP, after: Some(OTHER), limit: Some(9) };
    let members = MembersRead { conversation: GROUP, reader, after: Some(OTHER), limit: 9 };
    assert_eq!(read(Command::Members(command)), Read::Members(members));

    for (after_seq, before_seq, range) in [
        (None, None, HistoryRange::Latest),
        (Some(Seq::new(4)), None, HistoryRange::After(Seq::new(4))),
        (None, Some(Seq::new(4)), HistoryRange::Before(Seq::new(4))),
    ] {
        let command = HistoryQuery { conversation_id: GROUP, after_seq, before_seq, limit: Some(10) };
        let history = HistoryRead { conversation: GROUP, reader, range, limit: 10 };
        assert_eq!(read(Command::History(command)), Read::History(history));
    }

    let sync = read(Command::Sync(SyncQuery { rev: Rev::new(3), limit: Some(2), previews: false }));
    assert_eq!(sync, Read::Sync { read: SyncRead { user: ME, after: Rev::new(3), limit: 2 }, previews: false });
    let blocks = read(Command::Blocks(ListBlocks { after: None, limit: Some(5) }));
    assert_eq!(blocks, Read::Blocks(BlocksRead { user: ME, after: None, limit: 5 }));
}

#[test]
fn a_profile_change_and_typing_name_their_user_and_session() {
    let change = ProfileChange {
        name: Some("Me".into()),
        avatar_url: Some(String::new()),
        shares_presence: Some(false),
        ..ProfileChange::default()
    };
    let set = SetProfile {
        user: ME,
        origin: Some(SESSION),
        name: Some("Me".into()),
        avatar_url: Some(String::new()),
        shares_presence: Some(false),
        disabled: None,
        fields: Default::default(),
    };
    let (key, call, _) = query(Command::SetProfile(change));
    assert_eq!((key, call), (Key::User(ME), Call::SetProfile(set)));

    let typing = SetTyping { conversation_id: GROUP, typing: true };
    let want = Typing { conversation: GROUP, user: ME, origin: Some(SESSION), typing: true };
    assert_eq!(planned(Command::Typing(typing)), Planned::Typing(want));
}

#[test]
fn subscriptions_need_a_session() {
    let users = PresenceQuery { user_ids: vec![OTHER] };
    assert_eq!(planned(Command::SubscribePresence(users.clone())), Planned::Watch(vec![OTHER]));
    assert_eq!(planned(Command::UnsubscribePresence(users.clone())), Planned::Unwatch(vec![OTHER]));
    let caller = Caller { session: None, ..member() };
    for command in [Command::SubscribePresence(users.clone()), Command::UnsubscribePresence(users), Command::Ping] {
        assert_eq!(plan(&caller, None, command).unwrap_err().code, ErrorCode::NotExpected);
    }
}

#[test]
fn commands_outside_protocol_limits_are_rejected_as_bad_requests() {
    let limits = [
        Command::Send(SendMessage { content: None, ..send() }),
        Command::Send(SendMessage { temp_id: String::new(), ..send() }),
        Command::AddMembers(members_change(vec![])),
        Command::RemoveMembers(members_change(vec![OTHER; 1001])),
        Command::Sync(SyncQuery { rev: Rev::ZERO, limit: Some(0), previews: false }),
        Command::Members(MembersQuery { conversation_id: GROUP, after: None, limit: Some(501) }),
        Command::Blocks(ListBlocks { after: None, limit: Some(501) }),
        Command::Profiles(ProfileQuery { user_ids: vec![] }),
        Command::SubscribePresence(PresenceQuery { user_ids: vec![OTHER; 201] }),
        Command::Read(client::Mark { conversation_id: GROUP, seq: Seq::new(1 << 63) }),
        Command::SetProfile(ProfileChange { avatar_url: Some("ftp://x".into()), ..ProfileChange::default() }),
        Command::History(HistoryQuery {
            conversation_id: GROUP,
            after_seq: Some(Seq::ZERO),
            before_seq: Some(Seq::ZERO),
            limit: None,
        }),
    ];
    for command in limits {
        assert_eq!(refusal(command.clone()), ErrorCode::BadRequest, "{command:?}");
    }
}

#[test]
fn every_refusal_has_its_documented_error() {
    let why = || "why".to_owned();
    let cases = [
        (Refusal::NotFound, ErrorCode::NotFound),
        (Refusal::Conflict, ErrorCode::Conflict),
        (Refusal::Blocked, ErrorCode::Blocked),
        (Refusal::NotAllowed(why()), ErrorCode::Forbidden),
        (Refusal::NoChange(why()), ErrorCode::NoChange),
        (Refusal::LimitReached(why()), ErrorCode::LimitReached),
        (Refusal::Invalid(why()), ErrorCode::BadRequest),
        (Refusal::Overloaded { retry_after_ms: 7 }, ErrorCode::Overloaded),
        (Refusal::NotServing, ErrorCode::Unavailable),
        (Refusal::StoreUnavailable, ErrorCode::Unavailable),
        (Refusal::NotInitialised, ErrorCode::Unavailable),
        (Refusal::Forbidden, ErrorCode::Internal),
        (Refusal::Internal, ErrorCode::Internal),
    ];
    for (refusal, code) in cases {
        let error = error_of(Failure::Refused(refusal.clone()));
        assert_eq!((error.code, error.retryable), (code, code.retryable()), "{refusal:?}");
        assert_eq!(error.retry_after_ms, (code == ErrorCode::Overloaded).then_some(7));
        // Ordered writes and queries map a refusal to the same error.
        let failed = || Outcome::Failed(Failure::Refused(refusal.clone()));
        let Planned::Ordered(ordered) = planned(Command::Send(send())) else { panic!() };
        assert_eq!(ordered.reply(failed()), Reply::Error(error.clone()));
        assert_eq!(ReplyContext::OwnProfile.reply(failed()), Reply::Error(error));
    }
    assert_eq!(error_of(Failure::Hold(HoldReason::NoOwner)).code, ErrorCode::Unavailable);
}

#[test]
fn an_answer_of_the_wrong_type_becomes_an_internal_error() {
    let Reply::Error(error) = ReplyContext::OwnProfile.reply(Outcome::Answered(CallReply::Detach)) else { panic!() };
    assert_eq!(error.code, ErrorCode::Internal);
}

/// The owner leaves hints out of the stored hash only if the append has facts.
#[test]
fn only_a_message_with_hints_needs_facts() {
    let has_facts = |message| event::message(&member(), None, message).unwrap().0.facts.get().is_some();
    let link = serde_json::json!({ "url": "https://example.org/", "title": "An example" });
    assert!(has_facts(SendMessage { link: serde_json::from_value(link).unwrap(), ..send() }));
    assert!(!has_facts(send()));
}
