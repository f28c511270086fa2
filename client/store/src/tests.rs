//! Tests of the store alone: what queries return after the engine's changes and the user's actions.

mod app_rules;
mod disappear;
mod files;
mod full;

use std::assert_matches;

use rusqlite::Connection;
use serde_json::json;
use tertulia_client_engine::{Change, Payload, TakenEvents, WindowEnd};
use tertulia_shard_map::{ConversationId, DirectPair, EventId, MessageNo, Rev, Seq, UserId};
use tertulia_wire::client::EncryptionPolicy;
use tertulia_wire::{
    ReactionChange,
    client::{
        Command, ConversationKind, ConversationRow, ErrorCode, ErrorReply, Event, ReactToMessage, Receipt, SendMessage,
    },
};

use crate::{Draft, EnqueueError, Message, MessageStatus, Reader, Store, StoreError};

const ANA: UserId = UserId::from_u128(1);
const BEA: UserId = UserId::from_u128(2);

fn conversation() -> ConversationId {
    DirectPair::new(ANA, BEA).conversation_id()
}

fn store() -> Store {
    Store::in_memory(ANA).expect("a database in memory")
}

fn event(seq: u64, kind: &str, more: serde_json::Value) -> Event {
    let mut json = json!({
        "id": EventId::from_u128(seq.into()), "conversation_id": conversation(), "seq": seq, "message_no": seq, "kind": kind,
        "sender_id": BEA, "created_at_ms": seq, "temp_id": format!("b{seq}"),
    });
    let more = more.as_object().expect("fields").clone();
    json.as_object_mut().expect("an object").extend(more);
    serde_json::from_value(json).expect("an event")
}

fn message(seq: u64, text: &str) -> Event {
    event(seq, "message", json!({ "content": text }))
}

fn about(seq: u64, kind: &str, target: u64, more: serde_json::Value) -> Event {
    let target_id = EventId::from_u128(target.into());
    let event = event(seq, kind, more);
    Event { message_id: Some(target_id), message_seq: Some(Seq::new(target)), ..event }
}

fn taken(events: Vec<Event>, as_of: Option<u64>, place: WindowEnd) -> Change {
    Change::Take(TakenEvents { conversation: conversation(), events, as_of: as_of.map(Seq::new), place })
}

fn row(last: u64, unread: u64) -> ConversationRow {
    ConversationRow {
        conversation_id: conversation(),
        kind: ConversationKind::Direct,
        peer_id: Some(BEA),
        name: None,
        joined_seq: Seq::new(1),
        left_seq: None,
        last_seq: Seq::new(last),
        last_event_id: EventId::from_u128(last.into()),
        last_at_ms: last as i64,
        last_message_no: MessageNo::new(last),
        read_seq: Seq::new(last - unread),
        unread,
        others_delivered_seq: Seq::ZERO,
        others_read_seq: Seq::ZERO,
        settings_seq: None,
        kept: None,
        deleted_seq: None,
        preview: None,
        follows: false,
    }
}

fn draft(text: &str) -> Draft {
    let message = SendMessage { to: Some(BEA), content: Some(text.into()), ..SendMessage::default() };
    Draft { conversation: conversation(), command: Command::Send(message), encrypts: false }
}

fn shown(store: &Store) -> Vec<Message> {
    store.reads().messages(conversation(), None, 100).expect("it is read")
}

fn texts(store: &Store) -> Vec<String> {
    shown(store).into_iter().map(|message| message.content.text.unwrap_or_else(|| "-".into())).collect()
}

#[test]
fn a_snapshot_does_not_see_an_acknowledgement_that_is_committed_meanwhile() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("chat.db");
    let mut store = Store::open(&path, ANA).expect("it opens");
    let (command, _) = store.enqueue(draft("hola"), "t1", 5).expect("it is kept");
    let event = Box::new(Event { sender_id: ANA, temp_id: "t1".into(), ..message(1, "hola") });
    let reader = Reader::open(&path, ANA).expect("it opens");

    let waiting = reader.snapshot(|reads| {
        let before = reads.waiting()?;
        store.commit(&[Change::Acked { order: command.order, event }])?;
        Ok([before, reads.waiting()?])
    });
    assert_eq!(waiting.expect("it is read"), [1, 1]);
    assert_eq!(reader.reads().waiting().expect("it is read"), 0);
}

#[test]
fn a_queued_message_is_shown_as_pending_and_keeps_its_id_once_it_is_sent() {
    let mut store = store();
    let (command, id) = store.enqueue(draft("hola"), "t1", 5).expect("it is kept");
    let id = id.expect("a message");
    assert_matches!(command.payload, Payload::Ready(_));
    let list = store.reads().conversations(None, 10).expect("it is read");
    assert_eq!(list[0].newest.as_ref().map(|it| it.status), Some(MessageStatus::Pending));
    assert_eq!(store.reads().load().expect("it is read").outbox.len(), 1, "an engine that begins anew sends it");

    // A message that is acknowledged above a gap stays visible, but does not advance `held_seq`.
    let own = Event { sender_id: ANA, temp_id: "t1".into(), ..message(7, "hola") };
    store.commit(&[Change::Acked { order: command.order, event: Box::new(own.clone()) }]).expect("committed");
    let message_now = store.reads().message(id).expect("it is read").expect("the same message");
    assert_eq!((message_now.seq, message_now.status), (Some(Seq::new(7)), MessageStatus::Sent));
    let summary = store.reads().conversation(conversation()).expect("it is read").expect("it is there");
    assert_eq!((summary.held_seq, store.reads().waiting().expect("it is read")), (Seq::ZERO, 0));

    let events = (1..7).map(|seq| message(seq, "b")).chain([own]).collect();
    store.commit(&[taken(events, Some(7), WindowEnd::After)]).expect("committed");
    assert_eq!(shown(&store).len(), 7);
    assert_eq!(store.reads().message(id).expect("it is read").map(|it| it.status), Some(MessageStatus::Sent));
    let read = Receipt {
        conversation_id: conversation(),
        user_id: BEA,
        delivered_seq: Seq::new(7),
        read_seq: Seq::new(7),
        read_message_no: MessageNo::new(7),
    };
    store.commit(&[Change::Receipt(read)]).expect("committed");
    assert_eq!(store.reads().message(id).expect("it is read").map(|it| it.status), Some(MessageStatus::Read));
}

#[test]
fn a_failed_message_is_marked_as_sent_when_its_event_arrives() {
    let mut store = store();
    let (command, _) = store.enqueue(draft("hola"), "t1", 5).expect("it is kept");
    let error = ErrorReply::new(ErrorCode::Conflict, "sent before with another payload");
    store.commit(&[Change::Failed { order: command.order, error }]).expect("committed");

    let own = Event { sender_id: ANA, temp_id: "t1".into(), ..message(1, "hola") };
    store.commit(&[taken(vec![own], None, WindowEnd::After)]).expect("committed");
    assert_eq!(shown(&store).iter().map(|it| it.status).collect::<Vec<_>>(), [MessageStatus::Sent]);
    assert_eq!(store.reads().failed().expect("it is read"), []);
}

#[test]
fn editing_a_poll_clears_server_counted_votes_and_keeps_other_reactions() {
    let counted = json!({ "voters": 1, "closed": false, "was_reset": false });
    for (poll, left) in [(counted, vec!["👍"]), (json!(null), vec!["1. Pizza", "👍"])] {
        let events = vec![
            message(1, "Lunch?"),
            about(2, "reaction", 1, json!({ "emoji": "1. Pizza", "change": "add", "poll": poll })),
            about(3, "reaction", 1, json!({ "emoji": "👍", "change": "add" })),
            about(4, "edit", 1, json!({ "content": "Dinner?" })),
        ];
        let mut store = store();
        store.commit(&[taken(events, None, WindowEnd::After)]).expect("committed");
        assert_eq!(Vec::from_iter(shown(&store)[0].reactions.iter().map(|it| it.emoji.as_str())), left);
    }
}

#[test]
fn a_command_can_be_retried_or_withdrawn_only_after_it_has_failed() {
    let mut store = store();
    let (command, id) = store.enqueue(draft("hola"), "t1", 5).expect("it is kept");
    let failed = Change::Failed { order: command.order, error: ErrorReply::new(ErrorCode::Blocked, "because") };
    store.commit(std::slice::from_ref(&failed)).expect("committed");
    let message = store.reads().message(id.expect("a message")).expect("it is read").expect("it is there");
    assert_eq!((message.status, message.error.as_deref()), (MessageStatus::Failed, Some("because")));
    assert_eq!(store.reads().failed().expect("it is read")[0].code, "blocked");
    assert!(store.reads().load().expect("it is read").outbox.is_empty());
    let again = store.retry(command.order).expect("it is kept").expect("it had failed");
    assert_eq!((again.temp_id.as_str(), texts(&store).len()), ("t1", 1));
    assert_eq!(store.retry(command.order).expect("it is read"), None, "it is on its way");
    assert_eq!(store.withdraw(command.order).expect("it is read"), None, "so it cannot be taken back");
    store.commit(&[failed]).expect("committed");
    assert!(store.withdraw(command.order).expect("it is kept").is_some());
    assert!(shown(&store).is_empty());
}

#[test]
fn a_conversations_timestamp_uses_the_local_clock_only_for_pending_messages() {
    let mut store = store();
    let listed_at = |store: &Store| store.reads().conversations(None, 10).expect("it is read")[0].last_at_ms;
    let in_2030 = 1_900_000_000_000;
    let (first, _) = store.enqueue(draft("hola"), "t1", in_2030).expect("it is kept");
    assert_eq!(listed_at(&store), in_2030);
    let (second, _) = store.enqueue(draft("adiós"), "t2", 9).expect("it is kept");
    let own = |seq, temp_id: &str| Event { sender_id: ANA, temp_id: temp_id.into(), ..message(seq, "hola") };
    store.commit(&[Change::Acked { order: first.order, event: Box::new(own(7, "t1")) }]).expect("committed");
    assert_eq!(listed_at(&store), 9, "the second waits");
    store.commit(&[Change::Acked { order: second.order, event: Box::new(own(8, "t2")) }]).expect("committed");
    assert_eq!(listed_at(&store), 8, "when the server has dated it");

    let (third, _) = store.enqueue(draft("never"), "t3", in_2030).expect("it is kept");
    let error = ErrorReply::new(ErrorCode::Blocked, "because");
    store.commit(&[Change::Failed { order: third.order, error }]).expect("committed");
    assert!(store.withdraw(third.order).expect("it is kept").is_some());
    assert_eq!(listed_at(&store), 8);
}

#[test]
fn an_invalid_command_is_rejected_on_enqueue_and_not_stored() {
    let mut store = store();
    assert_matches!(store.enqueue(draft(""), "t1", 5), Err(EnqueueError::Invalid(error)) if error.code == ErrorCode::BadRequest);
    let ping = Draft { command: Command::Ping, ..draft("") };
    assert_matches!(store.enqueue(ping, "t2", 5), Err(EnqueueError::NotAnEvent("ping")));
    assert!(shown(&store).is_empty());
}

#[test]
fn edits_and_reactions_apply_once_whether_they_arrive_in_a_history_page_or_separately() {
    let mut store = store();
    // A page as of 5, in which the edit at 4 is applied already.
    let page =
        vec![message(3, "three, new"), about(4, "edit", 3, json!({ "content": "three, new" })), message(5, "five")];
    store.commit(&[taken(page, Some(5), WindowEnd::After)]).expect("committed");
    let reaction = |seq, change: &str| about(seq, "reaction", 3, json!({ "emoji": "!", "change": change }));
    store.commit(&[taken(vec![reaction(6, "add"), reaction(7, "add")], None, WindowEnd::After)]).expect("committed");
    // An edit is stored first. Its message then arrives in an older page, as of 4.
    store
        .commit(&[taken(vec![about(8, "edit", 1, json!({ "content": "one, new" }))], None, WindowEnd::After)])
        .expect("committed");
    store.commit(&[taken(vec![message(1, "one"), message(2, "two")], Some(5), WindowEnd::Before)]).expect("committed");
    let messages: Vec<Message> =
        shown(&store).into_iter().filter(|it| it.kind == tertulia_wire::client::ClientEventKind::Message).collect();
    let text = |place: usize| messages[place].content.text.as_deref();
    assert_eq!([text(0), text(1), text(2), text(3)], [Some("one, new"), Some("two"), Some("three, new"), Some("five")]);
    assert_eq!(messages[2].reactions[0].count, 2);

    let delete = about(9, "delete", 3, json!({}));
    store.commit(&[taken(vec![delete], None, WindowEnd::After)]).expect("committed");
    let deleted = store.reads().message_at(conversation(), Seq::new(3)).expect("it is read").expect("it is there");
    assert_eq!((deleted.content.text, deleted.deleted_at_ms), (None, Some(9)));
    let edit = store.reads().message_at(conversation(), Seq::new(4)).expect("it is read").expect("it is there");
    assert_eq!(edit.content.text, None, "an edit is forgotten with its message");
    assert!(store.reads().search("three", 10).expect("it is read").is_empty());
}

#[test]
fn the_setting_turns_encryption_on_and_ciphertext_does_not() {
    let mut store = store();
    let encrypts = |store: &Store| store.reads().encrypts(conversation()).expect("it is read");
    let sealed = event(1, "message", json!({ "ciphertext": "sealed" }));
    store.commit(&[taken(vec![sealed], None, WindowEnd::After)]).expect("committed");
    assert!(!encrypts(&store));
    let on = event(2, "updated", json!({ "settings": { "seq": 2, "encryption_on": true } }));
    store.commit(&[taken(vec![on], None, WindowEnd::After)]).expect("committed");
    store.commit(&[Change::EncryptionPolicy(EncryptionPolicy::Never)]).expect("committed");
    assert!(encrypts(&store), "a policy does not turn it off");
    store.set_encrypts(conversation(), None, false).expect("it is kept");
    assert!(!encrypts(&store));
    store.commit(&[Change::EncryptionPolicy(EncryptionPolicy::Allowed)]).expect("committed");
    assert!(encrypts(&store), "a device cannot opt out of the setting");
}

#[test]
fn the_setting_is_wanted_once_and_only_where_it_can_be_set() {
    let mut store = store();
    let wanted = |store: &Store| store.reads().turning_on(conversation()).expect("it is read");
    assert_eq!(wanted(&store), Some(crate::TurningOn::AfterMessage));
    store.commit(&[taken(vec![message(1, "one")], None, WindowEnd::After)]).expect("committed");
    for (policy, expected) in [
        (EncryptionPolicy::Never, None),
        (EncryptionPolicy::Required, None),
        (EncryptionPolicy::Allowed, Some(crate::TurningOn::BeforeMessage)),
    ] {
        store.commit(&[Change::EncryptionPolicy(policy)]).expect("committed");
        assert_eq!(wanted(&store), expected);
    }
    store.enqueue(Draft::encryption_on(conversation()), "on", 0).expect("it is queued");
    assert_eq!(wanted(&store), None);
}

#[test]
fn a_plain_attachment_is_refused_where_encryption_is_on() {
    let attachment = json!({ "key": "k", "name": "a.png", "content_type": "image/png", "size_bytes": 1 });
    let attachments = vec![serde_json::from_value(attachment).expect("an attachment")];
    let command = Command::Send(SendMessage { to: Some(BEA), attachments, ..SendMessage::default() });
    let refused = store().enqueue(Draft { conversation: conversation(), command, encrypts: true }, "t1", 0);
    assert!(matches!(refused, Err(crate::EnqueueError::Invalid(it)) if it.message.contains("is encrypted")));
}

#[test]
fn a_pending_change_is_shown_before_the_server_has_it() {
    let mut store = store();
    store.commit(&[taken(vec![message(1, "hola")], None, WindowEnd::After)]).expect("committed");
    let react =
        ReactToMessage::new(conversation(), EventId::from_u128(1), String::new(), "👍".into(), ReactionChange::Add);
    let draft = Draft { conversation: conversation(), command: Command::React(react), encrypts: false };
    let (command, none) = store.enqueue(draft.clone(), "t1", 5).expect("it is kept");
    assert_eq!(none, None);
    let message = shown(&store).remove(0);
    assert!(message.is_changing && message.reactions[0].mine);
    let reacted = about(2, "reaction", 1, json!({ "emoji": "👍", "change": "add", "sender_id": ANA, "temp_id": "t1" }));
    let acked = Change::Acked { order: command.order, event: Box::new(reacted.clone()) };
    store.commit(&[acked, taken(vec![reacted], None, WindowEnd::After)]).expect("committed");
    let message = shown(&store).remove(0);
    assert!(!message.is_changing);
    assert_eq!(message.reactions[0].count, 1);

    let (command, _) = store.enqueue(draft, "t2", 5).expect("it is kept");
    store.commit(&[Change::Settled { order: command.order }]).expect("committed");
    assert!(!shown(&store).remove(0).is_changing, "it is so already");
    assert_eq!(store.reads().waiting().expect("it is read"), 0);
}

#[test]
fn an_edit_acked_after_missing_events_is_shown_as_pending_until_they_arrive() {
    let mut store = store();
    store.commit(&[taken(vec![message(1, "hola")], None, WindowEnd::After)]).expect("committed");
    let edit = json!({ "conversation_id": conversation(), "message_id": EventId::from_u128(1), "temp_id": "", "content": "adiós" });
    let command = Command::Edit(serde_json::from_value(edit).expect("an edit"));
    let draft = Draft { conversation: conversation(), command, encrypts: false };
    let (command, _) = store.enqueue(draft, "t1", 5).expect("it is kept");
    let edited = about(3, "edit", 1, json!({ "content": "adiós", "sender_id": ANA, "temp_id": "t1" }));
    store.commit(&[Change::Acked { order: command.order, event: Box::new(edited.clone()) }]).expect("committed");
    let shown_now = |store: &Store| {
        let message = shown(store).into_iter().find(|it| it.seq == Some(Seq::new(1))).expect("it is there");
        (message.content.text, message.is_changing)
    };
    assert_eq!(shown_now(&store), (Some("adiós".into()), true));
    let between = about(2, "edit", 1, json!({ "content": "by another device", "sender_id": ANA, "temp_id": "t0" }));
    store.commit(&[taken(vec![between, edited], None, WindowEnd::After)]).expect("committed");
    assert_eq!(shown_now(&store), (Some("adiós".into()), false));
}

#[test]
fn the_unread_count_covers_messages_after_the_read_position() {
    let mut store = store();
    store.commit(&[Change::Rows { rows: vec![row(3, 2)], rev: Rev::new(9) }]).expect("committed");
    let unread = |store: &Store| store.reads().unread().expect("it is read");
    assert_eq!(unread(&store), 2);
    store
        .commit(&[taken((1..=5).map(|seq| message(seq, "b")).collect(), Some(5), WindowEnd::After)])
        .expect("committed");
    assert_eq!(unread(&store), 4, "two more");
    assert!(store.see(conversation(), Seq::new(4)).expect("it is kept"));
    assert!(!store.see(conversation(), Seq::new(3)).expect("it is read"), "it only grows");
    assert_eq!(unread(&store), 1);
    store.commit(&[Change::ForgetRows]).expect("committed");
    assert!(store.reads().conversations(None, 10).expect("it is read").is_empty());
    let loaded = store.reads().load().expect("it is read");
    assert_eq!((loaded.rev, loaded.conversations[0].last), (Rev::ZERO, Seq::new(5)), "what is held is held");
}

#[test]
fn a_sync_row_that_contradicts_a_stored_event_marks_all_stored_history_as_unconfirmed() {
    let mut store = store();
    let events = |seqs: std::ops::RangeInclusive<u64>| {
        taken(seqs.map(|seq| message(seq, "b")).collect(), None, WindowEnd::After)
    };
    store.commit(&[events(1..=3)]).expect("committed");
    assert!(store.see(conversation(), Seq::new(3)).expect("it is kept"));
    store.commit(&[Change::Rows { rows: vec![row(3, 0)], rev: Rev::new(8) }]).expect("committed");
    let rows = Change::Rows {
        rows: vec![ConversationRow { last_event_id: EventId::from_u128(20), ..row(2, 2) }],
        rev: Rev::new(9),
    };
    let contradicted = store.commit(std::slice::from_ref(&rows));
    assert_matches!(contradicted, Err(StoreError::Contradicted));
    let loaded = store.reads().load().expect("it is read");
    let held = loaded.conversations[0];
    assert_eq!((loaded.rev, held.is_unconfirmed), (Rev::ZERO, true));
    assert_eq!(held.row_newest, Some((Seq::new(3), EventId::from_u128(3))));

    // The engine reacts by dropping the window.
    store.commit(&[Change::DropWindow(conversation()), rows]).expect("committed");
    let held = store.reads().load().expect("it is read").conversations[0];
    assert_eq!((held.is_unconfirmed, held.last, held.seen), (false, Seq::ZERO, Seq::ZERO));
    assert!(shown(&store).is_empty(), "what the server has lost");
    assert_eq!(store.reads().unread().expect("it is read"), 2, "what has come instead");
    assert_eq!(held.row_newest, Some((Seq::new(2), EventId::from_u128(20))));
    store.commit(&[events(1..=2), Change::ForgetRows]).expect("committed");
    let held = store.reads().load().expect("it is read").conversations[0];
    assert_eq!(held.row_newest, None, "another second event is held");
}

#[test]
fn a_database_of_another_user_or_a_newer_version_is_rejected() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("ana.db");
    let mut store = Store::open(&path, ANA).expect("it opens");
    store.enqueue(draft("hola"), "t1", 5).expect("it is kept");
    drop(store);
    assert_matches!(Store::open(&path, BEA), Err(StoreError::OtherUser { found: ANA }));
    let mut store = Store::open(&path, ANA).expect("it opens again");
    assert_eq!(texts(&store), ["hola"]);
    store.connection().pragma_update(None, "user_version", 99).expect("it is set");
    drop(store);
    assert_matches!(Store::open(&path, ANA), Err(StoreError::TooNew { found: 99, .. }));
}

#[test]
fn external_user_ids_are_stored_once_and_restored_when_the_database_is_opened() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("ana.db");
    let mut store = Store::open(&path, ANA).expect("it opens");
    let profile = serde_json::from_str(r#"{"user_id": "bea@example.org", "name": "Bea"}"#).expect("a profile");
    for _ in 0..2 {
        store.commit(&[Change::Profiles(vec![Clone::clone(&profile)])]).expect("it is kept");
    }
    let kept: String =
        store.connection().query_row("SELECT group_concat(text) FROM user_texts", [], |row| row.get(0)).expect("a row");
    assert_eq!(kept, "bea@example.org");

    // A user id whose text this process has never parsed.
    let user: UserId = "6QMG167C5FZF1KTM981MAABWJC".parse().expect("the id of that text");
    store.connection().execute("INSERT INTO user_texts VALUES ('José Ñ/1,2')", []).expect("it is kept");
    assert_eq!(user.known_text(), None);
    Store::open(&path, ANA).expect("it opens");
    assert_eq!(user.text(), "José Ñ/1,2");
}

#[test]
fn search_finds_words_of_any_script_also_in_a_file_of_the_first_release() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("ana.db");
    let old = Connection::open(&path).expect("it is made");
    old.execute_batch(include_str!("../migrations/1.sql")).expect("its tables");
    old.pragma_update(None, "user_version", 1).expect("it is set");
    let put = "INSERT INTO messages (conversation_id, seq, kind, sender_id, temp_id, created_at_ms, status, content) \
               VALUES (?1, ?2, 1, ?1, ?2, 1, 2, ?3)";
    for (seq, text) in [(1, "我家在上海东边。"), (2, "sen\u{303}or"), (3, "राम का घर")] {
        old.execute(put, ([0; 16], seq, text)).expect("it is kept");
    }
    drop(old);
    let store = Store::open(&path, ANA).expect("it opens");
    let found = |words: &str| store.reads().search(words, 10).expect("it is read").len();
    assert_eq!([found("上海"), found("海上"), found("señor"), found("का"), found("की")], [1, 0, 1, 1, 0]);
}

#[test]
fn search_ignores_accents_and_matches_only_the_current_text_of_an_edited_message() {
    let mut store = store();
    store
        .commit(&[taken(vec![message(1, "Canción de otoño"), message(2, "nada")], None, WindowEnd::After)])
        .expect("committed");
    let found = |store: &Store, words: &str| store.reads().search(words, 10).expect("it is read").len();
    assert_eq!([found(&store, "cancion"), found(&store, "OTO"), found(&store, "otoño nada")], [1, 1, 0]);
    store
        .commit(&[taken(vec![about(3, "edit", 1, json!({ "content": "algo" }))], None, WindowEnd::After)])
        .expect("committed");
    assert_eq!([found(&store, "cancion"), found(&store, "algo")], [0, 1]);

    let is_in_index_at = |now_ms| {
        store.disappear(now_ms).expect("it is written");
        let blocks = "SELECT EXISTS (SELECT 1 FROM message_text_data WHERE instr(block, CAST('cancion' AS BLOB)))";
        store.connection().query_row(blocks, [], |row| row.get::<_, bool>(0)).expect("it is read")
    };
    assert_eq!([1, 3_600_001].map(is_in_index_at), [true, false]);
}

#[test]
fn search_finds_parts_of_words_as_the_server_does() {
    let cases = [
        ("الكتاب", "كتاب", "[الكتاب]"),
        ("בבית", "בית", "[בבית]"),
        ("die Spülmaschine läuft", "maschine lau", "die [Spülmaschine] [läuft]"),
        ("주간회의", "회의", "[주간회의]"),
        ("INV20270042-B7", "20270042-b", "[INV20270042-B7]"),
    ];
    let mut store = store();
    let messages = (1..).zip(cases).map(|(seq, (text, ..))| message(seq, text)).collect();
    store.commit(&[taken(messages, None, WindowEnd::After)]).expect("committed");
    let found = |words| store.reads().search(words, 10).expect("it is read").into_iter().map(|hit| hit.excerpt);
    for (_, typed, excerpt) in cases {
        assert_eq!(Vec::from_iter(found(typed)), [excerpt]);
    }
    assert_eq!(found("2027-b").count(), 0);
}

#[test]
fn an_index_with_the_earlier_folding_is_made_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("ana.db");
    let old = Connection::open(&path).expect("it is made");
    crate::schema::prepare(&old).expect("its functions");
    old.execute_batch(&crate::schema::MIGRATIONS[..5].join("\n")).expect("its tables");
    let put = "INSERT INTO messages (conversation_id, seq, kind, sender_id, temp_id, created_at_ms, status, content) \
               VALUES (zeroblob(16), 1, 1, zeroblob(16), 't', 1, 2, 'Straße'); \
               UPDATE message_text SET content = 'straße'; PRAGMA user_version = 5";
    old.execute_batch(put).expect("it is kept");
    drop(old);
    let store = Store::open(&path, ANA).expect("it opens");
    for words in ["strasse", "straße"] {
        assert_eq!(store.reads().search(words, 10).expect("it is read")[0].excerpt, "[Straße]");
    }
}
