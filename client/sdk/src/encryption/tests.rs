//! Encryption with a failing database, a full backup and a lost storage key.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

use std::{assert_matches, fs, time::Duration};

use tertulia_client_encryption::{Encryption, PickleKey};
use tertulia_client_store::Store;
use tertulia_shard_map::UserId;
use tertulia_wire::client::{ErrorCode, ErrorReply};
use tokio::time::Instant;

use super::{Encrypter, RestError, TaskResult};
use crate::{
    Client, ClientError, Options,
    changes::{Announcer, ClientEvent},
    tls::{self, Trust},
};

const ANA: UserId = UserId::from_u128(1);

fn encrypter() -> (Encrypter, Store) {
    let mut store = Store::in_memory(ANA).unwrap();
    let encryption = Encryption::open(store.connection(), ANA, PickleKey::random()).unwrap();
    let tls = tls::config(&Trust::default()).unwrap();
    (Encrypter::new(encryption, None, &tls, Announcer::new()).unwrap(), store)
}

/// Makes all further writes to this table fail.
fn fill(store: &mut Store, table: &str) {
    let full = format!(
        "CREATE TRIGGER full BEFORE UPDATE ON {table} BEGIN SELECT RAISE(ABORT, 'database or disk is full'); END"
    );
    store.connection().execute_batch(&full).unwrap();
}

fn make_room(store: &mut Store) {
    store.connection().execute_batch("DROP TRIGGER full").unwrap();
}

#[tokio::test]
async fn decryption_pauses_on_a_full_disk_instead_of_busy_looping() {
    let (mut encrypter, mut store) = encrypter();
    let sealed = "INSERT INTO messages (conversation_id, seq, kind, sender_id, temp_id, created_at_ms, status, decrypt_state, ciphertext) \
                  VALUES (zeroblob(16), 1, 1, zeroblob(16), 't', 1, 2, 1, 'not readable')";
    store.connection().execute_batch(sealed).unwrap();
    fill(&mut store, "messages");
    assert!(encrypter.run_turn(&mut store).is_err());
    encrypter.pause();
    assert!(encrypter.wakes_in(&mut store) > Some(Duration::from_secs(1)));
    encrypter.run_turn(&mut store).unwrap();
    encrypter.decrypt(&mut store).unwrap();
    assert!(encrypter.take().1.is_empty(), "nothing was tried");

    make_room(&mut store);
    encrypter.paused_until = Some(Instant::now());
    assert_eq!(encrypter.wakes_in(&mut store), Some(Duration::ZERO));
    encrypter.run_turn(&mut store).unwrap();
    assert!(!encrypter.take().1.is_empty(), "it was tried");
}

#[tokio::test]
async fn keys_that_could_not_be_made_on_a_full_disk_are_published_once_there_is_room() {
    let (mut encrypter, mut store) = encrypter();
    encrypter.online("ws://127.0.0.1:9/v1/ws", "a token", tertulia_shard_map::InstallationId::from_u128(1));
    fill(&mut store, "encryption_account");
    assert!(encrypter.run_turn(&mut store).is_err());
    encrypter.pause();
    assert!(!encrypter.is_querying, "nothing is underway");
    make_room(&mut store);
    encrypter.paused_until = Some(Instant::now());
    encrypter.run_turn(&mut store).unwrap();
    assert!(encrypter.is_querying, "they are underway, by the same connection");
}

#[tokio::test]
async fn a_full_backup_takes_what_fits_and_is_reported_once() {
    let (mut encrypter, mut store) = encrypter();
    let mut changes = encrypter.announcer.observe();
    let mut refuse = |encrypter: &mut Encrypter, entries: usize| {
        encrypter.is_backing_up = true;
        let full = RestError::Refused(ErrorReply::new(ErrorCode::LimitReached, "entries of a backup"));
        let entries = vec!["an entry".to_owned(); entries];
        encrypter
            .on_task_result(TaskResult::BackedUp { backup: String::new(), entries, done: Err(full) }, &mut store)
            .unwrap();
        assert!(!encrypter.is_backing_off() && !encrypter.is_backing_up, "nothing waits for it");
        encrypter.entries_at_once
    };
    assert_eq!([50, 25, 3].map(|entries| refuse(&mut encrypter, entries)), [25, 12, 1]);
    assert!(!encrypter.is_backup_full, "some may have a place");
    refuse(&mut encrypter, 1);
    refuse(&mut encrypter, 1);
    encrypter.announcer.notify(ClientEvent::List);
    assert_eq!([changes.next().await, changes.next().await], [Some(ClientEvent::BackupFull), Some(ClientEvent::List)]);
}

#[tokio::test]
async fn a_device_with_erased_keys_schedules_no_encryption_work() {
    let (mut encrypter, mut store) = encrypter();
    encrypter.is_erased = true;
    encrypter.keys_waiting();
    encrypter.run_turn(&mut store).unwrap();
    assert_eq!(encrypter.wakes_in(&mut store), None);
}

#[test]
fn forget_keys_recovers_from_a_lost_key_file_and_keeps_unsent_messages() {
    let folder = tempfile::tempdir().unwrap();
    let database = folder.path().join("ana.db");
    let open = || Client::open(Options::new(database.clone(), ANA, Vec::new()), |_| Some("a token".to_owned()));
    let client = open().unwrap();
    let (device, conversation) = (client.device_id(), client.direct(ANA));
    client.send_to(ANA, "kept").unwrap();
    client.close();
    fs::remove_file(folder.path().join("ana.db.key")).unwrap();
    assert_matches!(open(), Err(ClientError::KeyFile(_)));

    Client::forget_keys(&database, ANA).unwrap();
    let client = open().unwrap();
    assert_ne!(client.device_id(), device);
    assert_eq!(client.waiting().unwrap(), 1);
    assert_eq!(client.messages(conversation, None, 10).unwrap()[0].content.text.as_deref(), Some("kept"));
}
