//! The first message to a user, and closing the client.

use tertulia_shard_map::Level;
use tertulia_wire::{
    client::{Command, KeptChange},
    cluster::OLDEST,
};

use super::{ANA, BEA, DEADLINE, open, server::Server, until};
use crate::{Client, ClientEvent, Connection, MessageStatus, Options, Stage};

#[test]
fn the_first_direct_message_carries_the_recipients_user_id() {
    let server = Server::start();
    let folder = tempfile::tempdir().unwrap();
    let client = open(folder.path().join("ana.db"), vec![server.url.clone()]);
    client.send(client.direct(BEA), "hola").unwrap();
    client.set_stage(Stage::Foreground);
    server.wait_for(
        0,
        "whom it is for",
        |command| matches!(command, Command::Send(message) if message.to == Some(BEA)),
    );
    assert_eq!(server.messages().len(), 1);
}

#[test]
fn a_server_that_is_too_old_is_reported_once_and_gets_the_outbox_after_its_upgrade() {
    let server = Server::start();
    server.set_level(Level::new(OLDEST.get() - 1));
    let folder = tempfile::tempdir().unwrap();
    let client = open(folder.path().join("ana.db"), vec![server.url.clone()]);
    let mut changes = client.changes();
    client.send_to(BEA, "hola").unwrap();
    client.set_stage(Stage::Foreground);
    server.wait_for(2, "a third attempt", |command| matches!(command, Command::Hello(_)));
    assert!(client.connection_problem().unwrap().contains("too old for this client: upgrade it to 0.6.0"));
    assert!(server.messages().is_empty());

    server.set_level(OLDEST);
    let mut states = Vec::new();
    while states.last() != Some(&Connection::Online) {
        let event = until(&mut changes, "the connection", |it| matches!(it, ClientEvent::Connection(_)));
        let ClientEvent::Connection(state) = event else { continue };
        states.push(state);
    }
    // The second event announces the problem.
    assert_eq!(states, [Connection::Connecting, Connection::Connecting, Connection::Online]);
    assert_eq!(client.connection_problem(), None);
    server.wait_for(0, "the message", |command| matches!(command, Command::Send(_)));
}

#[test]
fn always_encrypt_holds_the_first_message_while_it_cannot_be_encrypted() {
    let server = Server::start();
    let folder = tempfile::tempdir().unwrap();
    let routers = vec![server.url.clone()];
    let options = Options { always_encrypt: true, ..Options::new(folder.path().join("ana.db"), ANA, routers) };
    let client = Client::open(options, |_| Some("a token".to_owned())).unwrap();
    let message = client.send_to(BEA, "hola").unwrap();
    // A command without text needs no encryption, and shows that the connection works.
    client.create_group("we", vec![BEA]).unwrap();
    client.set_stage(Stage::Foreground);
    server.wait_for(0, "the group", |command| matches!(command, Command::Create(_)));
    assert!(server.messages().is_empty());
    assert_eq!(client.message(message).unwrap().unwrap().status, MessageStatus::Pending);
}

#[test]
fn a_queued_draft_is_not_uploaded_if_encryption_was_turned_on_meanwhile() {
    let server = Server::start();
    let folder = tempfile::tempdir().unwrap();
    // Without a router, the draft stays in the outbox.
    let offline = open(folder.path().join("ana.db"), Vec::new());
    let conversation = offline.direct(BEA);
    let change = KeptChange { draft: Some("a secret".into()), pinned: Some(true), ..KeptChange::default() };
    offline.keep(conversation, change).unwrap();
    offline.set_encrypted_with(BEA, true).unwrap();
    offline.close();
    drop(offline);

    let client = open(folder.path().join("ana.db"), vec![server.url.clone()]);
    client.set_stage(Stage::Foreground);
    let expected = KeptChange { draft: Some(String::new()), pinned: Some(true), ..KeptChange::default() };
    server.wait_for(0, "the pin alone", |command| matches!(command, Command::Keep(keep) if keep.change == expected));
    assert_eq!(client.conversation(conversation).unwrap().unwrap().kept.draft, "a secret");
}

#[test]
fn an_observer_is_notified_when_the_client_closes() {
    let folder = tempfile::tempdir().unwrap();
    let client = open(folder.path().join("ana.db"), Vec::new());
    let mut changes = client.changes();
    client.close();
    while let Ok(event) = changes.next_within(DEADLINE) {
        assert!(event.is_some(), "it waits for what will never be");
    }
    assert!(client.changes().next_within(DEADLINE).is_err(), "also who comes later");
}
