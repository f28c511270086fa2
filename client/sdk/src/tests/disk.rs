//! A database that fails while the app runs. A trigger makes the writes to one table fail. `tests/cluster` has tests
//! with disks that are really full.

use std::{
    assert_matches, fs,
    time::{Duration, Instant},
};

use tempfile::TempDir;
use tertulia_client_store::{OUTBOX_MAX, Store};
use tertulia_wire::client::Command;

use super::{ANA, BEA, open, server::Server, until};
use crate::{Client, ClientError, ClientEvent, Connection, MessageStatus, Stage, driver::Request};

/// A client, with a second connection to its database for injecting faults.
struct Phone {
    client: Client,
    disk: Store,
    folder: TempDir,
}

impl Phone {
    fn new(routers: Vec<String>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let client = open(folder.path().join("ana.db"), routers);
        let disk = Store::open(&folder.path().join("ana.db"), ANA).unwrap();
        Self { client, disk, folder }
    }

    fn run(&mut self, sql: &str) {
        self.disk.connection().execute_batch(sql).unwrap();
    }

    /// Makes all further inserts into this table fail.
    fn fill(&mut self, table: &str) {
        self.run(&format!(
            "CREATE TRIGGER full BEFORE INSERT ON {table} BEGIN SELECT RAISE(ABORT, 'database or disk is full'); END"
        ));
    }

    fn make_room(&mut self) {
        self.run("DROP TRIGGER full");
    }
}

fn is_failure(event: &ClientEvent) -> bool {
    matches!(event, ClientEvent::StorageFailed { reason } if reason.contains("full"))
}

#[test]
fn a_send_on_a_full_disk_fails_and_stores_nothing() {
    let mut phone = Phone::new(Vec::new());
    let mut changes = phone.client.changes();
    let conversation = phone.client.direct(BEA);
    // `messages` is written after `outbox`, in the same transaction.
    phone.fill("messages");
    let refused = phone.client.send_to(BEA, "hola").unwrap_err();
    assert_matches!(refused, ClientError::Store(_));
    until(&mut changes, "the app to be told", is_failure);
    let client = &phone.client;
    assert_eq!((client.waiting().unwrap(), client.messages(conversation, None, 10).unwrap().len()), (0, 0));
    assert_eq!(client.conversations(None, 10).unwrap().len(), 0);
    phone.make_room();
    phone.client.send_to(BEA, "hola").unwrap();
    assert_eq!(phone.client.messages(conversation, None, 10).unwrap().len(), 1);
}

#[test]
fn a_full_outbox_refuses_commands_until_there_is_room() {
    let mut phone = Phone::new(Vec::new());
    phone.run(&format!(
        "INSERT INTO outbox (conversation_id, temp_id, command, sealed, failed) \
         WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < {OUTBOX_MAX}) \
         SELECT zeroblob(16), 'x' || i, '', 1, 1 FROM n"
    ));
    assert_matches!(phone.client.send_to(BEA, "hola"), Err(ClientError::OutboxFull));
    assert!(phone.client.messages(phone.client.direct(BEA), None, 10).unwrap().is_empty());
    phone.run("DELETE FROM outbox WHERE place = 1");
    phone.client.send_to(BEA, "hola").unwrap();
    assert_matches!(phone.client.send_to(BEA, "hola again"), Err(ClientError::OutboxFull));
}

#[test]
fn on_a_full_disk_the_client_reports_the_failure_goes_offline_and_reconnects_once_there_is_room() {
    let server = Server::start();
    let mut phone = Phone::new(vec![server.url.clone()]);
    let mut changes = phone.client.changes();
    phone.client.watch(vec![BEA]);
    // The commit after `welcome` fails, because it stores the user's profile.
    phone.fill("profiles");
    phone.client.set_stage(Stage::Foreground);
    until(&mut changes, "the app to be told", is_failure);
    until(&mut changes, "it to be offline", |event| *event == ClientEvent::Connection(Connection::Offline));
    let first = server.wait_for(0, "a greeting", |command| matches!(command, Command::Hello(_)));
    let asked_at = Instant::now();
    let answer = phone.client.members(phone.client.direct(BEA));
    assert_matches!(answer, Err(ClientError::Offline));
    assert!(asked_at.elapsed() < Duration::from_secs(1), "at once");
    phone.make_room();
    // A successful write shows that the disk has room, and ends the backoff.
    let message = phone.client.send_to(BEA, "hola").unwrap();
    until(&mut changes, "it to be online", |event| *event == ClientEvent::Connection(Connection::Online));
    let status = || phone.client.message(message).unwrap().map(|message| message.status);
    while status() != Some(MessageStatus::Sent) {
        until(&mut changes, "it to be sent", |event| matches!(event, ClientEvent::Conversation(_)));
    }
    assert_eq!(server.messages().len(), 1, "once");
    server.wait_for(
        first,
        "whom the app watches",
        |command| matches!(command, Command::SubscribePresence(query) if query.user_ids == [BEA]),
    );
}

#[test]
fn reading_a_broken_database_is_retried_and_does_not_block_closing_the_client() {
    let server = Server::start();
    let mut phone = Phone::new(vec![server.url.clone()]);
    let mut changes = phone.client.changes();
    phone.fill("profiles");
    // Without this table, no engine can be loaded.
    phone.run("ALTER TABLE sync_state RENAME TO gone");
    phone.client.set_stage(Stage::Foreground);
    until(&mut changes, "what cannot be written", is_failure);
    let is_unread =
        |event: &ClientEvent| matches!(event, ClientEvent::StorageFailed { reason } if reason.contains("sync_state"));
    until(&mut changes, "what cannot be read", is_unread);
    phone.make_room();
    phone.run("ALTER TABLE gone RENAME TO sync_state");
    // Returning to the foreground ends the backoff.
    phone.client.set_stage(Stage::Foreground);
    until(&mut changes, "it to be online", |event| *event == ClientEvent::Connection(Connection::Online));

    phone.fill("profiles");
    phone.run("ALTER TABLE sync_state RENAME TO gone");
    phone.client.set_stage(Stage::Offline);
    phone.client.set_stage(Stage::Foreground);
    until(&mut changes, "what cannot be written", is_failure);
    phone.client.set_stage(Stage::Foreground);
    until(&mut changes, "what cannot be read", is_unread);
    let closed_at = Instant::now();
    phone.client.close();
    assert!(closed_at.elapsed() < Duration::from_secs(2));
    assert_matches!(phone.client.send_to(BEA, "too late"), Err(ClientError::Closed));
}

#[test]
fn a_panic_in_the_clients_thread_is_reported_and_the_client_recovers() {
    let server = Server::start();
    let phone = Phone::new(vec![server.url.clone()]);
    let mut changes = phone.client.changes();
    phone.client.requests().send(Request::Panic).unwrap();
    until(
        &mut changes,
        "the app to be told",
        |event| matches!(event, ClientEvent::StorageFailed { reason } if reason.contains("as a test wants it")),
    );
    phone.client.set_stage(Stage::Foreground);
    phone.client.send_to(BEA, "hola").unwrap();
    until(&mut changes, "it to be online", |event| *event == ClientEvent::Connection(Connection::Online));
    server.wait_for(0, "what was said", |command| matches!(command, Command::Send(_)));
}

#[test]
fn a_background_flush_ends_on_time_on_a_full_disk() {
    let server = Server::start();
    let mut phone = Phone::new(vec![server.url.clone()]);
    let mut changes = phone.client.changes();
    phone.fill("profiles");
    let since = Instant::now();
    phone.client.set_stage(Stage::Background { flush_ms: 3_000 });
    until(&mut changes, "it to be told", |event| *event == ClientEvent::Flushed { settled: false });
    assert!(since.elapsed() < Duration::from_secs(5), "after {:?}", since.elapsed());
    phone.make_room();
    phone.client.set_stage(Stage::Background { flush_ms: 10_000 });
    until(&mut changes, "it to be done", |event| *event == ClientEvent::Flushed { settled: true });
}

#[test]
fn a_database_that_is_up_to_date_is_opened_without_a_write() {
    let phone = Phone::new(Vec::new());
    phone.client.send_to(BEA, "hola").unwrap();
    let Phone { client, disk, folder } = phone;
    drop(disk);
    assert_eq!(client.search("hola", 10).unwrap().len(), 1);
    client.close();
    let files = fs::read_dir(folder.path()).unwrap().map(|file| file.unwrap().file_name().into_string().unwrap());
    assert_eq!(files.collect::<std::collections::BTreeSet<_>>(), ["ana.db", "ana.db.key"].map(str::to_owned).into());
    drop(client);
    let client = open(folder.path().join("ana.db"), Vec::new());
    assert_eq!(client.messages(client.direct(BEA), None, 10).unwrap().len(), 1);
    let log = fs::metadata(folder.path().join("ana.db-wal")).unwrap();
    assert_eq!(log.len(), 0);
}
