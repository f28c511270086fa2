//! Files in the outbox, and the push registration.

use std::assert_matches;

use rusqlite::Connection;
use serde_json::json;
use tertulia_client_engine::{Order, Payload};
use tertulia_shard_map::DeviceId;
use tertulia_wire::client::{Command, FileAttachment, SendMessage};

use super::{ANA, BEA, conversation, store};
use crate::{
    Draft, EnqueueError, Id, NewFile, NewThumbnail, OUTBOX_FILE_BYTES_MAX, PushStatus, Store, outbox::to_text,
};

fn photo() -> NewFile {
    let thumbnail =
        NewThumbnail { content_type: "image/webp".into(), bytes: b"few pixels".to_vec(), width: 4, height: 3 };
    NewFile {
        name: "'; é.jpg".into(),
        content_type: "image/jpeg".into(),
        bytes: b"pixels".repeat(50_000),
        width: Some(40),
        height: Some(30),
        duration_ms: Some(7),
        thumbnail: Some(thumbnail),
        keep_location: false,
    }
}

fn queue(store: &mut Store, temp_id: &str, files: &[NewFile]) -> Result<Order, EnqueueError> {
    let command = Command::Send(SendMessage { to: Some(BEA), ..SendMessage::default() });
    let draft = Draft { conversation: conversation(), command, encrypts: false };
    store.enqueue_with_files(draft, files, temp_id, 1).map(|(command, _)| command.order)
}

fn payloads(store: &Store) -> Vec<Payload> {
    store.reads().load().unwrap().outbox.into_iter().map(|it| it.command.payload).collect()
}

#[test]
fn a_0_2_0_database_keeps_its_outbox_and_a_message_with_files_waits_for_their_upload() {
    let old = Connection::open_in_memory().unwrap();
    crate::schema::prepare(&old).unwrap();
    old.execute_batch(&(crate::schema::MIGRATIONS[..5].join("\n") + "PRAGMA user_version = 5")).unwrap();
    let text =
        SendMessage { to: Some(BEA), temp_id: "t".into(), content: Some("hola".into()), ..SendMessage::default() };
    let text = Command::Send(text);
    let put = "INSERT INTO outbox (conversation_id, temp_id, command, sealed) VALUES (?1, 't', ?2, 1)";
    old.execute(put, (Id(conversation()), to_text(&text))).unwrap();

    let mut store = Store::with(old, ANA).unwrap();
    let order = queue(&mut store, "f", &[photo()]).unwrap();
    assert_eq!(
        payloads(&store),
        [Payload::Ready(Box::new(text)), Payload::Unsealed(tertulia_client_engine::UnsealedKind::Message)]
    );
    assert_eq!(store.reads().queued_file(order, 0).unwrap(), Some(photo()));
    assert_eq!(store.unsealed(order).unwrap(), None, "stand-ins are never encrypted and sent");

    let uploaded = vec![FileAttachment { key: "real".into(), ..photo().stand_in() }];
    let command = store.finish_uploads(order, uploaded.clone()).unwrap().unwrap();
    assert_matches!(&command, Command::Send(it) if it.attachments == uploaded);
    assert_eq!(payloads(&store)[1], Payload::Ready(Box::new(command)));
    assert!(store.withdraw(order).unwrap().is_none(), "the server may have it");
}

#[test]
fn a_message_whose_files_do_not_fit_the_outbox_or_the_disk_is_not_stored() {
    let mut store = store();
    queue(&mut store, "first", &[photo()]).unwrap();
    let huge = NewFile { bytes: vec![0; OUTBOX_FILE_BYTES_MAX as usize - 300_000], thumbnail: None, ..photo() };
    assert_matches!(queue(&mut store, "huge", &[huge]), Err(EnqueueError::Full));
    store.connection().pragma_update(None, "max_page_count", 1).unwrap();
    assert_matches!(queue(&mut store, "second", &[photo()]), Err(EnqueueError::Store(_)));
    assert_eq!(payloads(&store).len(), 1);
    assert_eq!(store.reads().messages(conversation(), None, 9).unwrap().len(), 1);
}

#[test]
fn attachments_of_a_cancelled_message_or_deleted_conversation_are_wiped_from_disk() {
    let folder = tempfile::tempdir().unwrap();
    let has_pixels = || {
        let mut files = std::fs::read_dir(folder.path()).unwrap().map(|it| std::fs::read(it.unwrap().path()).unwrap());
        files.any(|bytes| bytes.windows(6).any(|it| it == b"pixels"))
    };
    let mut store = Store::open(&folder.path().join("ana.db"), ANA).unwrap();
    for is_cancelled in [true, false] {
        let order = queue(&mut store, "f", &[photo()]).unwrap();
        assert!(has_pixels());
        if is_cancelled {
            assert!(store.withdraw(order).unwrap().is_some());
        } else {
            crate::removal::drop_outbox(store.connection(), conversation()).unwrap();
        }
        while let Some(at_ms) = store.next_disappearance().unwrap() {
            store.disappear(at_ms).unwrap();
        }
        assert!(!has_pixels());
    }
}

#[test]
fn a_late_push_registration_reply_does_not_overwrite_a_newer_registration() {
    let (mut store, device) = (store(), DeviceId::from_u128(1));
    store.want_push(Some((device, json!({ "language": "en" })))).unwrap();
    for wanted in [Some(json!({ "language": "es" })), None, Some(json!({}))] {
        let underway = store.reads().next_push_change().unwrap().unwrap();
        store.want_push(wanted.clone().map(|body| (device, body))).unwrap();
        store.push_answered(&underway, None).unwrap();
        assert_eq!(store.reads().push_status().unwrap(), PushStatus::Pending);
        assert_eq!(store.reads().next_push_change().unwrap().unwrap().registration, wanted);
    }
}
