//! Encrypting messages, and which ciphertexts are accepted.

use std::assert_matches;

use tertulia_client_engine::{Change, TakenEvents, WindowEnd};
use tertulia_client_store::DecryptState;
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::client::{Command, Event, SendMessage};

use crate::{
    SealError,
    decrypt::WAITING,
    inbound::TRY_AGAIN,
    tests::{
        phone::{ANA, BEA, CARO, GROUP, Phone, direct},
        server::Server,
    },
};

fn index(event: &Event) -> &str {
    event.nonce.as_deref().unwrap().split('.').next().unwrap()
}

fn some(texts: &[&str]) -> Vec<Option<String>> {
    texts.iter().map(|text| Some((*text).to_owned())).collect()
}

#[test]
fn all_devices_of_both_users_can_decrypt_and_the_server_cannot() {
    let mut server = Server::default();
    let (mut ana, mut tablet) = (Phone::new(&mut server, ANA), Phone::new(&mut server, ANA));
    let (mut bea, mut laptop) = (Phone::new(&mut server, BEA), Phone::new(&mut server, BEA));
    let event = ana.send(&mut server, direct(), &[ANA, BEA], "hola, ¿qué tal?", 1);
    assert_eq!(event.content, None);
    assert_eq!((event.algorithm.as_deref(), index(&event)), (Some("tertulia.megolm.v1"), "0"));
    assert_eq!(event.tag, Some(ana.address().device.to_string()));
    assert!(!format!("{event:?}").contains("hola"));
    for phone in [&mut ana, &mut tablet, &mut bea, &mut laptop] {
        phone.fetch(&mut server);
        phone.take(&[&event]);
        assert_eq!(phone.texts(direct()), some(&["hola, ¿qué tal?"]));
        assert_eq!(phone.store.reads().search("qué", 10).unwrap().len(), 1);
    }
    let answer = bea.send(&mut server, direct(), &[ANA, BEA], "bien", 2);
    for phone in [&mut ana, &mut tablet, &mut bea, &mut laptop] {
        phone.fetch(&mut server);
        phone.take(&[&answer]);
        assert_eq!(phone.texts(direct()), some(&["hola, ¿qué tal?", "bien"]));
    }
}

#[test]
fn an_undecryptable_message_says_why_and_does_not_turn_encryption_on() {
    let mut server = Server::default();
    let mut ana = Phone::new(&mut server, ANA);
    let readable = ana.send(&mut server, direct(), &[ANA, BEA], "hola", 1);
    let unreadable = Event { ciphertext: Some("of another client".into()), ..readable.clone() };
    for (event, state) in [(readable, DecryptState::KeyMissing), (unreadable, DecryptState::Failed)] {
        let mut new = Phone::new(&mut server, BEA);
        new.take(&[&event]);
        assert_eq!(new.messages(direct()), [(None, state)]);
        assert!(!new.store.reads().encrypts(direct()).unwrap(), "{state:?}");
    }
}

#[test]
fn neither_a_late_key_nor_the_users_own_message_turns_encryption_back_on() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let event = ana.send(&mut server, direct(), &[ANA, BEA], "hola", 1);
    bea.take(&[&event]);
    for phone in [&mut ana, &mut bea] {
        phone.store.set_encrypts(direct(), None, false).unwrap();
        phone.fetch(&mut server);
        phone.take(&[&event]);
        assert_eq!(phone.texts(direct()), some(&["hola"]));
        assert!(!phone.store.reads().encrypts(direct()).unwrap());
    }
}

#[test]
fn keys_and_messages_may_come_in_any_order() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let members = [ANA, BEA];
    let events: Vec<Event> =
        (1..=5).map(|seq| ana.send(&mut server, direct(), &members, &format!("text {seq}"), seq)).collect();
    // The first message arrives before its key.
    let (first, rest) = events.split_first().unwrap();
    bea.take(&[first]);
    assert_eq!(bea.messages(direct()), [(None, DecryptState::KeyMissing)]);
    bea.fetch(&mut server);
    assert_eq!(bea.texts(direct()), some(&["text 1"]));
    let mut caught_up = bea;
    caught_up.take(&rest.iter().collect::<Vec<_>>());
    assert_eq!(caught_up.texts(direct()), some(&["text 1", "text 2", "text 3", "text 4", "text 5"]));
    // A new phone starts with the newest message, and then fetches older history.
    let mut late = Phone::new(&mut server, BEA);
    ana.later(10 * 60_000);
    let sixth = ana.send(&mut server, direct(), &members, "text 6", 6);
    late.fetch(&mut server);
    late.take(&[&sixth]);
    let page = TakenEvents {
        conversation: direct(),
        events: events.clone(),
        as_of: Some(Seq::new(6)),
        place: WindowEnd::Before,
    };
    late.store.commit(&[Change::Take(page)]).unwrap();
    late.decrypt();
    let states: Vec<DecryptState> = late.messages(direct()).into_iter().map(|(_, state)| state).collect();
    assert_eq!(states[..5], [DecryptState::KeyMissing; 5], "a new device gets no old keys");
    assert_eq!(states[5], DecryptState::Decrypted);
}

#[test]
fn an_encrypted_edit_is_bound_to_its_message() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let members = [ANA, BEA];
    let first = ana.send(&mut server, direct(), &members, "first", 1);
    let second = ana.send(&mut server, direct(), &members, "second", 2);
    let edit = ana.edit(&mut server, &first, &members, "first, edited", 3);
    for phone in [&mut ana, &mut bea] {
        phone.fetch(&mut server);
        phone.take(&[&first, &second, &edit]);
        assert_eq!(phone.texts(direct()), some(&["first, edited", "second"]));
    }
    // In a history page, the message carries the edit's ciphertext.
    let mut edited = Event { edited_at_ms: Some(1), ..first.clone() };
    (edited.ciphertext, edited.nonce) = (edit.ciphertext.clone(), edit.nonce.clone());
    let mut server2 = server;
    let mut other = Phone::new(&mut server2, BEA);
    ana.later(10 * 60_000);
    // Ana's own phone reads the page, because it already has the session.
    ana.store.commit(&[Change::DropWindow(direct())]).unwrap();
    ana.take(&[&edited]);
    assert_eq!(ana.texts(direct()), some(&["first, edited"]));
    // The edit's ciphertext is refused on another message. So is the original ciphertext on an edited message.
    ana.store.commit(&[Change::DropWindow(direct())]).unwrap();
    let mut wrong = Event { edited_at_ms: Some(1), ..second.clone() };
    (wrong.ciphertext, wrong.nonce) = (edit.ciphertext.clone(), edit.nonce.clone());
    let old = Event { edited_at_ms: Some(1), seq: Seq::new(1), ..first };
    ana.take(&[&old, &wrong]);
    assert_eq!(ana.messages(direct()), [(None, DecryptState::Failed), (None, DecryptState::Failed)]);
    other.fetch(&mut server2);
}

#[test]
fn a_message_that_the_server_tampered_with_is_not_decrypted() {
    let mut server = Server::default();
    let (mut ana, mut bea, mut caro) =
        (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA), Phone::new(&mut server, CARO));
    let members = [ANA, BEA, CARO];
    let event = ana.send(&mut server, GROUP, &members, "for the group", 1);
    let other = ana.send(&mut server, GROUP, &members, "another", 2);
    let of_caro = caro.send(&mut server, GROUP, &members, "of Caro", 3);
    bea.fetch(&mut server);
    let moved = Event { conversation_id: ConversationId::from_u128(78), ..event.clone() };
    let forged = Event { sender_id: CARO, ..event.clone() };
    let as_caro = Event { sender_id: CARO, tag: of_caro.tag.clone(), ..event.clone() };
    let renamed = Event { temp_id: "other".into(), ..event.clone() };
    let swapped = Event { ciphertext: other.ciphertext.clone(), ..event.clone() };
    let mut bent = event.clone();
    let letter = if bent.ciphertext.as_deref().unwrap().as_bytes()[20] == b'A' { "B" } else { "A" };
    bent.ciphertext.as_mut().unwrap().replace_range(20..21, letter);
    for (what, event) in [("moved", moved), ("swapped", swapped), ("bent", bent), ("renamed", renamed)] {
        let of = event.conversation_id;
        bea.store.commit(&[Change::DropWindow(of)]).unwrap();
        bea.take(&[&event]);
        assert_eq!(bea.messages(of), [(None, DecryptState::Failed)], "{what}");
    }
    for (what, event) in [("forged", forged), ("as Caro", as_caro)] {
        bea.store.commit(&[Change::DropWindow(GROUP)]).unwrap();
        bea.take(&[&event]);
        assert_eq!(bea.messages(GROUP), [(None, DecryptState::KeyMissing)], "{what}: it is none of hers");
    }
    bea.store.commit(&[Change::DropWindow(GROUP)]).unwrap();
    bea.take(&[&event]);
    assert_eq!(bea.texts(GROUP), some(&["for the group"]));
}

#[test]
fn a_ciphertext_that_the_server_repeats_as_another_event_is_shown_once() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let first = ana.send(&mut server, direct(), &[ANA, BEA], "once", 1);
    bea.fetch(&mut server);
    bea.take(&[&first]);
    for (seq, temp_id) in [(2, first.temp_id.as_str()), (3, "another")] {
        let mut repeated = first.clone();
        repeated.id = tertulia_shard_map::EventId::from_u128(seq.into());
        repeated.seq = tertulia_shard_map::Seq::new(seq);
        repeated.temp_id = temp_id.to_owned();
        bea.take(&[&repeated]);
        assert_eq!(Vec::from_iter(bea.texts(direct()).into_iter().flatten()), ["once"]);
    }
}

#[test]
fn a_session_index_reused_by_another_event_is_rejected() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let members = [ANA, BEA];
    // A phone that was restored from an older copy encrypts a different message under the same index.
    ana.prepare(&mut server, &members);
    let first = ana.send(&mut server, direct(), &members, "first", 1);
    let pickle: String =
        ana.store.connection().query_row("SELECT pickle FROM encryption_outbound", [], |row| row.get(0)).unwrap();
    let second = ana.send(&mut server, direct(), &members, "second", 2);
    ana.store.connection().execute("UPDATE encryption_outbound SET pickle = ?1", [pickle]).unwrap();
    ana.store.connection().execute("DELETE FROM encryption_sent WHERE message_index = 1", []).unwrap();
    let again = ana.send(&mut server, direct(), &members, "not second", 3);
    assert_eq!(index(&again), index(&second));
    bea.fetch(&mut server);
    bea.take(&[&first, &second, &again]);
    let expected = [
        (Some("first".to_owned()), DecryptState::Decrypted),
        (Some("second".to_owned()), DecryptState::Decrypted),
        (None, DecryptState::Failed),
    ];
    assert_eq!(bea.messages(direct()), expected);
    // Fetching the same event again does not count as a replay.
    bea.store.commit(&[Change::DropWindow(direct())]).unwrap();
    bea.take(&[&first, &second]);
    assert_eq!(bea.texts(direct()), some(&["first", "second"]));
}

#[test]
fn encrypting_an_empty_or_oversized_message_fails_and_creates_no_session() {
    let mut server = Server::default();
    let mut ana = Phone::new(&mut server, ANA);
    ana.prepare(&mut server, &[ANA]);
    let long = SendMessage { content: Some(format!("x{}", "\n".repeat(16_000))), ..SendMessage::default() };
    let long = Command::Send(SendMessage { conversation_id: Some(direct()), ..long });
    let (order, command) = ana.draft(direct(), long);
    let sealed = ana.encryption.seal(ana.store.connection(), (order, direct()), &command, &[ANA], ana.now_ms);
    assert_matches!(sealed, Err(SealError::TooLong));
    let none = Command::Send(SendMessage::default());
    let sealed = ana.encryption.seal(ana.store.connection(), (order, direct()), &none, &[ANA], ana.now_ms);
    assert_matches!(sealed, Err(SealError::NoText(_)));
    let sessions: i64 =
        ana.store.connection().query_row("SELECT count(*) FROM encryption_outbound", [], |row| row.get(0)).unwrap();
    assert_eq!(sessions, 0, "nothing has happened");
}

#[test]
fn pending_decryption_queries_use_an_index() {
    let mut ana = Phone::new(&mut Server::default(), ANA);
    for statement in [WAITING, TRY_AGAIN] {
        let plan = format!("EXPLAIN QUERY PLAN {statement}");
        let mut plan = ana.store.connection().prepare(&plan).unwrap();
        let steps = plan.query_map(["x"], |row| row.get("detail")).unwrap();
        let steps: Vec<String> = steps.collect::<Result<_, _>>().unwrap();
        assert!(steps.iter().all(|step| step.contains("USING") && step.contains("INDEX")), "{steps:?}");
    }
}
