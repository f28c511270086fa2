//! Clearing, deletion, silent messages, the badge, and the migration that brings them.

use std::assert_matches;

use tertulia_wire::client::{ConversationPreview, KeepConversation, KeptChange};

use super::*;
use crate::ConversationSummary;

fn summary(store: &Store) -> Option<ConversationSummary> {
    store.reads().conversation(conversation()).unwrap()
}

fn counts(store: &Store) -> [u64; 4] {
    let it = summary(store).unwrap();
    [it.unread, it.unread_visible, it.unread_mentions, store.reads().badge(1).unwrap()]
}

fn keep(store: &mut Store, change: KeptChange) -> Result<(), EnqueueError> {
    let command = Command::Keep(KeepConversation::new(conversation(), change));
    store.enqueue(Draft { command, ..draft("") }, "", 1).map(drop)
}

#[test]
fn a_deleted_conversation_leaves_no_byte_in_the_files_and_stays_encrypted() {
    let folder = tempfile::tempdir().unwrap();
    let has_canary = || {
        let mut files = folder.path().read_dir().unwrap().map(|it| std::fs::read(it.unwrap().path()).unwrap());
        files.any(|bytes| bytes.windows(6).any(|it| it == b"canary"))
    };
    let mut store = Store::open(&folder.path().join("ana.db"), ANA).unwrap();
    let updated = event(2, "updated", json!({ "name": "canary", "settings": { "seq": 2, "closed_reason": "canary" } }));
    store.commit(&[taken(vec![message(1, "canary"), updated], None, WindowEnd::After)]).unwrap();
    let (unsent, _) = store.enqueue(draft("canary"), "t1", 5).unwrap();
    keep(&mut store, KeptChange { draft: Some("canary".into()), ..KeptChange::default() }).unwrap();
    let (conversation, seq) = (conversation(), Seq::new(4));
    store.set_encrypts(conversation, None, true).unwrap();
    assert!(has_canary());

    let late = Box::new(Event { sender_id: ANA, temp_id: "t1".into(), ..message(3, "canary") });
    let changes = [
        Change::DropOutbox(conversation),
        Change::Cleared { conversation, seq },
        Change::Deleted { conversation, seq },
        Change::Acked { order: unsent.order, event: late },
    ];
    store.commit(&changes).unwrap();
    store.disappear(10).unwrap();
    assert!(!has_canary());
    assert_eq!((summary(&store), store.reads().conversations(None, 10).unwrap().len()), (None, 0));
    assert_eq!(store.reads().load().unwrap().conversations[0].deleted, seq);

    let joined = event(5, "joined", json!({ "members": [{ "user_id": ANA, "role": "member" }] }));
    store.commit(&[taken(vec![joined, message(6, "again")], None, WindowEnd::After)]).unwrap();
    assert_eq!(texts(&store), ["-", "again"]);
    assert_eq!(summary(&store).map(|it| (it.is_member, it.encrypts, it.unread)), Some((true, true, 1)));
}

#[test]
fn a_reopened_conversation_with_hidden_until_message_is_listed_only_after_a_message() {
    let (mut store, conversation, seq) = (store(), conversation(), Seq::new(2));
    store.commit(&[taken(vec![message(1, "old")], None, WindowEnd::After)]).unwrap();
    store.commit(&[Change::Cleared { conversation, seq }, Change::Deleted { conversation, seq }]).unwrap();
    let joined = event(3, "joined", json!({ "message_no": 1, "members": [{ "user_id": ANA, "role": "member" }] }));
    let opened =
        event(4, "updated", json!({ "message_no": 1, "settings": { "seq": 4, "hidden_until_message": true } }));
    for (events, listed) in [(vec![joined, opened], 0), (vec![message(5, "new")], 1)] {
        store.commit(&[taken(events, None, WindowEnd::After)]).unwrap();
        assert_eq!(store.reads().conversations(None, 10).unwrap().len(), listed);
    }
}

#[test]
fn clearing_history_works_offline_cannot_be_undone_and_keeps_unsent_messages() {
    let mut store = store();
    let edit = about(3, "edit", 1, json!({ "content": "uno", "message_no": 2 }));
    store.commit(&[taken(vec![message(1, "one"), message(2, "two"), edit], None, WindowEnd::After)]).unwrap();
    store.enqueue(draft("unsent"), "t1", 5).unwrap();
    let up_to = |seq| KeptChange { cleared_seq: Some(Seq::new(seq)), ..KeptChange::default() };
    assert_matches!(keep(&mut store, up_to(4)), Err(EnqueueError::Invalid(_)));
    keep(&mut store, up_to(1)).unwrap();
    keep(&mut store, up_to(0)).unwrap();
    assert_eq!(texts(&store), ["two", "-", "unsent"]);
    assert!(store.reads().search("uno", 10).unwrap().is_empty());
    let it = summary(&store).unwrap();
    assert_eq!([it.unread, it.kept.cleared_seq.get(), it.first_seq.get(), it.joined_seq.get()], [1, 1, 2, 2]);
}

#[test]
fn the_badge_count_excludes_silent_deleted_and_muted_messages() {
    let mut store = store();
    let mention = |seq| Event { mentions: vec![ANA], ..message(seq, "@ana") };
    let silent = |seq, sender_id| Event { sender_id, silent: true, message_no: MessageNo::new(3), ..mention(seq) };
    let deletion = about(6, "delete", 2, json!({ "message_no": 3 }));
    let (apps, own) = (silent(4, UserId::from_u128(0)), Event { on_behalf: true, ..silent(5, ANA) });
    let events = vec![mention(1), mention(2), message(3, "plain"), apps, own, deletion];
    store.commit(&[taken(events, None, WindowEnd::After)]).unwrap();
    assert_eq!(counts(&store), [3, 2, 1, 2]);
    assert!(shown(&store)[2..5].iter().map(|it| (it.from_app, it.silent)).eq([
        (false, false),
        (true, true),
        (false, true)
    ]));
    store.see(conversation(), Seq::new(1)).unwrap();
    keep(&mut store, KeptChange { muted_until_ms: Some(4_102_444_800_000), ..KeptChange::default() }).unwrap();
    assert_eq!(counts(&store), [2, 1, 0, 0]);
}

#[test]
fn a_preview_counts_the_unread_messages_that_are_not_stored() {
    let mut store = store();
    let preview = ConversationPreview { unread_visible: 90, unread_mentions: 4, ..ConversationPreview::default() };
    let rows = vec![ConversationRow { preview: Some(Box::new(preview)), ..row(100, 100) }];
    let events = [100, 101].map(|seq| Event { mentions_all: true, ..message(seq, "@all") });
    store.commit(&[Change::Rows { rows, rev: Rev::new(1) }, taken(events.into(), None, WindowEnd::After)]).unwrap();
    assert_eq!(counts(&store), [101, 91, 5, 91]);
    store
        .commit(&[taken(
            vec![Event { message_no: tertulia_shard_map::MessageNo::new(101), ..about(102, "delete", 50, json!({})) }],
            None,
            WindowEnd::After,
        )])
        .unwrap();
    assert_eq!(counts(&store), [101, 90, 5, 90]);
}

#[test]
fn stored_messages_do_not_count_once_a_preview_says_that_they_have_expired() {
    let mut store = store();
    let mention = |seq| Event { mentions_all: true, ..message(seq, "@all") };
    store.commit(&[taken(vec![mention(1), message(2, "plain"), mention(3)], None, WindowEnd::After)]).unwrap();
    let preview = ConversationPreview { unread_visible: 2, unread_mentions: 1, ..ConversationPreview::default() };
    let rows = vec![ConversationRow { preview: Some(Box::new(preview)), ..row(3, 3) }];
    store.commit(&[Change::Rows { rows, rev: Rev::new(1) }]).unwrap();
    assert_eq!(counts(&store), [3, 2, 1, 2]);
}

#[test]
fn migrating_a_version_7_database_keeps_its_data_and_resyncs_conversation_rows_once() {
    let old = Connection::open_in_memory().unwrap();
    crate::schema::prepare(&old).unwrap();
    old.execute_batch(&(crate::schema::MIGRATIONS[..7].join("\n") + "PRAGMA user_version = 7")).unwrap();
    old.execute("INSERT INTO sync_state (user_id, rev) VALUES (?1, 9)", [crate::Id(ANA)]).unwrap();
    for sql in [
        r#"INSERT INTO conversations (conversation_id, kind, listed, settings) VALUES (?1, 1, 1, '{"seq":2,"open":true}')"#,
        "INSERT INTO messages (conversation_id, seq, kind, sender_id, temp_id, created_at_ms, status, content) \
         VALUES (?1, 1, 1, zeroblob(16), 't', 1, 2, 'hola')",
    ] {
        old.execute(sql, [crate::Id(conversation())]).unwrap();
    }
    let mut store = Store::with(old, ANA).unwrap();
    let state =
        |store: &Store| store.reads().load().map(|it| (it.rereads, it.conversations[0].settings.get())).unwrap();
    assert_eq!(state(&store), (true, 2));
    store.commit(&[Change::Rereading]).unwrap();
    assert_eq!(state(&store), (false, 0));
    assert_eq!(texts(&store), ["hola"]);
    assert!(summary(&store).unwrap().settings.open);
}

#[test]
fn a_room_is_listed_only_while_it_is_followed() {
    let mut store = store();
    for (left_seq, listed) in [(None, 1), (Some(Seq::new(3)), 0), (None, 1)] {
        let rows = vec![ConversationRow { follows: true, left_seq, ..row(3, 0) }];
        store.commit(&[Change::Rows { rows, rev: Rev::new(1) }]).unwrap();
        assert_eq!(store.reads().conversations(None, 10).unwrap().len(), listed);
    }
}
