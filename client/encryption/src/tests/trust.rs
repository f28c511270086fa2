//! Trust on first use, and safety numbers.

use std::assert_matches;

use tertulia_wire::client::{Command, SendMessage};

use crate::{
    DeviceState, Encryption, EncryptionError, PickleKey, Verification,
    tests::{
        phone::{ANA, BEA, HOUR_MS, Phone, direct},
        server::Server,
    },
};

#[test]
fn a_device_whose_keys_change_is_refused_and_shown() {
    let mut server = Server::default();
    let (mut ana, bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let members = [ANA, BEA];
    ana.send(&mut server, direct(), &members, "to the real one", 1);
    let other = Phone::new(&mut Server::default(), BEA);
    let mut elsewhere = Server::default();
    let mut of_other = Phone { encryption: other.encryption, ..other };
    of_other.publish(&mut elsewhere);
    let keys = elsewhere.query(&[BEA]).pop().unwrap();
    server.change(bea.address(), |it| it.identity_key.clone_from(&keys.identity_key));
    ana.later(HOUR_MS);
    let waiting = server.waiting(bea.address()).len();
    let event = ana.send(&mut server, direct(), &members, "not to the false one", 2);
    let shown = ana.encryption.devices(ana.store.connection(), BEA).unwrap();
    assert_eq!(shown[0].state, DeviceState::Refused);
    assert_ne!(shown[0].identity_key, keys.identity_key);
    assert_eq!(server.waiting(bea.address()).len(), waiting, "it is given nothing");
    let first: String = ana
        .store
        .connection()
        .query_row("SELECT session_id FROM encryption_outbound WHERE pickle IS NULL", [], |row| row.get(0))
        .unwrap();
    assert_ne!(event.key_version, Some(first), "what it had is over");
    // The device stays refused, even when the server shows the right keys again.
    server.change(bea.address(), |it| it.identity_key.clone_from(&shown[0].identity_key));
    ana.later(HOUR_MS);
    ana.prepare(&mut server, &members);
    assert_eq!(ana.encryption.devices(ana.store.connection(), BEA).unwrap()[0].state, DeviceState::Refused);
    let verification = ana.encryption.verification(ana.store.connection(), BEA).unwrap();
    assert_eq!(verification, Verification::Changed, "also where nothing was compared before");
}

#[test]
fn a_device_that_did_not_sign_its_keys_is_refused() {
    let mut server = Server::default();
    let (mut ana, bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let forged = Phone::new(&mut server, BEA);
    let signature = server.query(&[BEA])[0].signature.clone();
    let address = if server.query(&[BEA])[0].device_id == bea.address().device { &forged } else { &bea }.address();
    server.change(address, |it| it.signature = signature);
    ana.prepare(&mut server, &[BEA]);
    let shown = ana.encryption.devices(ana.store.connection(), BEA).unwrap();
    let refused: Vec<_> = shown.iter().filter(|it| it.state == DeviceState::Refused).map(|it| it.address).collect();
    assert_eq!(refused, [address]);
}

#[test]
fn a_safety_number_matches_on_both_sides_and_changes_with_a_new_device() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let users = [ANA, BEA];
    ana.prepare(&mut server, &users);
    bea.prepare(&mut server, &users);
    let number = ana.encryption.safety_number(ana.store.connection(), BEA).unwrap();
    assert_eq!(number, bea.encryption.safety_number(bea.store.connection(), ANA).unwrap());
    assert_eq!(number.digits().len(), 60);
    assert!(number.digits().chars().all(|digit| digit.is_ascii_digit()));
    assert_eq!(number.to_string().split(' ').count(), 12);
    let wrong = "0".repeat(60);
    assert!(ana.encryption.verify(ana.store.connection(), BEA, &wrong).unwrap().is_err());
    assert!(!ana.encryption.is_verified(ana.store.connection(), BEA).unwrap());
    ana.encryption.verify(ana.store.connection(), BEA, &number.to_string()).unwrap().unwrap();
    assert!(ana.encryption.is_verified(ana.store.connection(), BEA).unwrap());

    let tablet = Phone::new(&mut server, BEA);
    ana.later(HOUR_MS);
    let devices = server.query(&users);
    let changes = ana.encryption.store_device_lists(ana.store.connection(), &users, &devices, ana.now_ms).unwrap();
    assert_eq!((changes.users.into_iter().collect::<Vec<_>>(), changes.unverified), (vec![BEA], vec![BEA]));
    let verification = |ana: &mut Phone| ana.encryption.verification(ana.store.connection(), BEA).unwrap();
    assert_eq!(verification(&mut ana), Verification::Changed, "until something is done about it");
    let again = ana.encryption.store_device_lists(ana.store.connection(), &users, &devices, ana.now_ms).unwrap();
    assert_eq!(again, crate::Changes::default());
    assert_eq!(verification(&mut ana), Verification::Changed);
    ana.encryption.unverify(ana.store.connection(), BEA).unwrap();
    assert_eq!(verification(&mut ana), Verification::Unverified);
    // All of Bea's devices show the same safety number with Ana.
    let mut tablet = tablet;
    tablet.prepare(&mut server, &users);
    let (of_ana, of_tablet) = (
        ana.encryption.safety_number(ana.store.connection(), BEA).unwrap(),
        tablet.encryption.safety_number(tablet.store.connection(), ANA).unwrap(),
    );
    assert_eq!(of_ana, of_tablet);
    assert_ne!(of_ana, number);
}

#[test]
fn a_prekey_with_an_invalid_signature_starts_no_session() {
    let mut server = Server::default();
    let (mut ana, bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let devices = server.query(&[BEA]);
    ana.encryption.store_device_lists(ana.store.connection(), &[BEA], &devices, ana.now_ms).unwrap();
    let mut keys = server.claim(&[bea.address()]);
    keys[0].fallback = true;
    let asked = [bea.address()];
    ana.encryption.begin_sessions(ana.store.connection(), &asked, &keys, ana.now_ms).unwrap();
    let sessions = |phone: &mut Phone| -> i64 {
        phone.store.connection().query_row("SELECT count(*) FROM encryption_olm", [], |row| row.get(0)).unwrap()
    };
    assert_eq!(sessions(&mut ana), 0, "it was signed as another kind of key");
    keys[0].fallback = false;
    ana.encryption.begin_sessions(ana.store.connection(), &asked, &keys, ana.now_ms).unwrap();
    assert_eq!(sessions(&mut ana), 1);
}

#[test]
fn stored_keys_open_only_with_their_original_pickle_key() {
    let mut server = Server::default();
    let mut ana = Phone::new(&mut server, ANA);
    let device = ana.address().device;
    let wrong = Encryption::open(ana.store.connection(), ANA, PickleKey::new([8; 32]));
    assert_matches!(wrong, Err(EncryptionError::WrongKey));
    let again = Encryption::open(ana.store.connection(), ANA, PickleKey::new([7; 32])).unwrap();
    assert_eq!(again.device(), device);
    again.erase(ana.store.connection()).unwrap();
    assert!(!Encryption::is_in(ana.store.connection()).unwrap());
    let new = Encryption::open(ana.store.connection(), ANA, PickleKey::new([8; 32])).unwrap();
    assert_ne!(new.device(), device);
}

#[test]
fn forgetting_secrets_creates_a_new_device_and_keeps_messages_and_outbox() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let members = [ANA, BEA];
    let before = ana.send(&mut server, direct(), &members, "before", 1);
    ana.take(&[&before]);
    let number = ana.encryption.safety_number(ana.store.connection(), BEA).unwrap();
    ana.encryption.verify(ana.store.connection(), BEA, number.digits()).unwrap().unwrap();
    let waiting =
        SendMessage { conversation_id: Some(direct()), content: Some("waits".into()), ..SendMessage::default() };
    let (order, waiting) = ana.draft(direct(), Command::Send(waiting));

    Encryption::forget_secrets(ana.store.connection()).unwrap();
    assert!(!Encryption::is_in(ana.store.connection()).unwrap());
    let new = Encryption::open(ana.store.connection(), ANA, PickleKey::new([8; 32])).unwrap();
    assert_ne!(new.device(), ana.address().device);
    ana.encryption = new;
    ana.publish(&mut server);
    assert_eq!(ana.texts(direct()), [Some("before".to_owned())]);
    assert_eq!(ana.store.unsealed(order).unwrap().map(|(_, command)| command), Some(waiting));
    let verification = ana.encryption.verification(ana.store.connection(), BEA).unwrap();
    assert_eq!(verification, Verification::Changed, "Bea sees another device too");

    let after = ana.send(&mut server, direct(), &members, "after", 2);
    bea.fetch(&mut server);
    bea.take(&[&before, &after]);
    assert_eq!(bea.texts(direct()), [Some("before".to_owned()), Some("after".to_owned())]);
}
