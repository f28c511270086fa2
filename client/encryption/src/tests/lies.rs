//! Verified and removed devices, against a server that lies.

use tertulia_client_store::DecryptState;
use tertulia_shard_map::{KeyDeviceId, UserId};
use tertulia_wire::{client::Event, limits::DEVICE_MESSAGE_BYTES};
use vodozemac::olm::Account;

use crate::{
    DeviceState, Encryption, PickleKey, Verification,
    statements::{STATEMENTS_MAX, Statement},
    tests::{
        phone::{ANA, BEA, HOUR_MS, Phone, compare, direct, pair, settle},
        server::Server,
    },
};

const BOTH: [UserId; 2] = [ANA, BEA];

fn ids<const N: usize>(phones: [&Phone; N]) -> Vec<KeyDeviceId> {
    let mut ids = phones.map(|phone| phone.address().device).to_vec();
    ids.sort();
    ids
}

/// Ana's verification of Bea and of her devices, after querying the server again.
fn seen(ana: &mut Phone, server: &mut Server) -> (Verification, Vec<KeyDeviceId>) {
    ana.look(server, &BOTH);
    let connection = ana.store.connection();
    (ana.encryption.verification(connection, BEA).unwrap(), ana.encryption.verified_devices(connection, BEA).unwrap())
}

/// Whether a device can read the event, also after requesting its key from the sender.
fn reads(phone: &mut Phone, sender: &mut Phone, server: &mut Server, event: &Event) -> bool {
    phone.fetch(server);
    phone.take(&[event]);
    phone.later(10_000);
    phone.prepare(server, &BOTH);
    phone.encryption.request_sessions(phone.store.connection(), phone.now_ms).unwrap();
    phone.deliver(server);
    sender.fetch(server);
    for request in sender.encryption.requests(sender.store.connection()).unwrap() {
        sender.encryption.answer(sender.store.connection(), &request, &BOTH, sender.now_ms).unwrap();
    }
    sender.deliver(server);
    phone.fetch(server);
    phone.message(direct(), event.seq.get()).decrypt_state == DecryptState::Decrypted
}

fn remove(by: &mut Phone, device: &Phone) {
    by.encryption.remove(by.store.connection(), device.address().device).unwrap();
}

/// Ana has verified Bea's phone, which has then approved Bea's tablet.
fn verified_pair() -> (Server, Phone, Phone, Phone) {
    let mut server = Server::default();
    let (mut ana, mut phone) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    compare(&mut server, &mut ana, &mut phone);
    let mut tablet = Phone::new(&mut server, BEA);
    assert_eq!(seen(&mut ana, &mut server), (Verification::Changed, ids([&phone])));
    pair(&mut server, &mut phone, &mut tablet);
    settle(&mut server, &mut [&mut ana, &mut phone, &mut tablet]);
    assert_eq!(seen(&mut ana, &mut server), (Verification::Verified, ids([&phone, &tablet])));
    (server, ana, phone, tablet)
}

#[test]
fn a_device_forged_by_the_server_gets_no_key_in_verified_only_mode() {
    let (mut server, mut ana, mut phone, mut tablet) = verified_pair();
    let (mut of_bea, mut of_ana) = (Phone::new(&mut server, BEA), Phone::new(&mut server, ANA));
    // A forged device can sign anything, but no real device has signed it.
    of_bea.approve(&mut server, &phone);
    of_ana.approve(&mut server, &ana);
    settle(&mut server, &mut [&mut ana, &mut phone, &mut tablet, &mut of_bea, &mut of_ana]);
    let changes = ana.encryption.verification(ana.store.connection(), BEA).unwrap();
    assert_eq!((changes, seen(&mut ana, &mut server).1), (Verification::Changed, ids([&phone, &tablet])));

    let open = ana.send(&mut server, direct(), &BOTH, "to every device", 1);
    assert!(reads(&mut of_bea, &mut ana, &mut server, &open));
    ana.encryption.set_verified_only(ana.store.connection(), true).unwrap();
    let secret = ana.send(&mut server, direct(), &BOTH, "to verified ones", 2);
    for (device, may) in [(&mut phone, true), (&mut tablet, true), (&mut of_bea, false), (&mut of_ana, false)] {
        assert_eq!(reads(device, &mut ana, &mut server, &secret), may);
    }
    // The warning stays when the server hides its devices again.
    server.remove(of_bea.address());
    server.remove(of_ana.address());
    assert_eq!(seen(&mut ana, &mut server).0, Verification::Changed);
}

#[test]
fn comparing_safety_numbers_does_not_verify_a_forged_device_that_both_users_see() {
    let mut server = Server::default();
    let (mut ana, mut phone) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let mut made_up = Phone::new(&mut server, BEA);
    compare(&mut server, &mut ana, &mut phone);
    assert!(seen(&mut ana, &mut server).1.is_empty(), "either of the two may be the false one");
    made_up.approve(&mut server, &phone);
    settle(&mut server, &mut [&mut ana, &mut phone, &mut made_up]);
    assert_eq!(seen(&mut ana, &mut server).1, ids([&phone]));
}

#[test]
fn two_devices_show_different_numbers_if_the_server_replaces_one() {
    let mut server = Server::default();
    let (mut phone, mut tablet) = (Phone::new(&mut server, BEA), Phone::new(&mut server, BEA));
    let made_up = Phone::new(&mut server, BEA);
    let shown = tablet.device_number(&mut server, &phone);
    assert_eq!(shown, phone.device_number(&mut server, &tablet));
    let approved = phone.encryption.approve(phone.store.connection(), made_up.address().device, &shown).unwrap();
    assert!(approved.is_err());
    assert!(phone.encryption.verified_devices(phone.store.connection(), BEA).unwrap().is_empty());
}

#[test]
fn a_removed_device_stays_removed_although_the_server_lists_it() {
    let (mut server, mut ana, mut phone, mut tablet) = verified_pair();
    let before = ana.send(&mut server, direct(), &BOTH, "before", 1);
    assert!(reads(&mut phone, &mut ana, &mut server, &before));
    remove(&mut tablet, &phone);
    settle(&mut server, &mut [&mut ana, &mut tablet]);
    assert_eq!(seen(&mut ana, &mut server), (Verification::Verified, ids([&tablet])), "the phone's approval stays");

    let after = ana.send(&mut server, direct(), &BOTH, "after", 2);
    assert!(reads(&mut tablet, &mut ana, &mut server, &after));
    assert!(!reads(&mut phone, &mut ana, &mut server, &after));
    let forged = phone.send(&mut server, direct(), &BOTH, "from the thief", 3);
    assert!(!reads(&mut ana, &mut phone, &mut server, &forged));

    // A device that is added later learns of the removal too.
    let mut laptop = Phone::new(&mut server, BEA);
    pair(&mut server, &mut tablet, &mut laptop);
    settle(&mut server, &mut [&mut tablet, &mut laptop]);
    laptop.look(&mut server, &[BEA]);
    assert_eq!(laptop.encryption.readers(laptop.store.connection(), BEA).unwrap(), ids([&tablet]));
}

#[test]
fn removing_a_stolen_device_revokes_its_approvals_of_other_devices() {
    let (mut server, mut ana, mut phone, mut tablet) = verified_pair();
    let of_thief = Phone::new(&mut server, BEA);
    phone.approve(&mut server, &of_thief);
    settle(&mut server, &mut [&mut ana, &mut phone]);
    assert_eq!(seen(&mut ana, &mut server).1, ids([&phone, &tablet, &of_thief]));
    remove(&mut tablet, &phone);
    tablet.look(&mut server, &BOTH);
    settle(&mut server, &mut [&mut ana, &mut tablet]);
    assert_eq!(seen(&mut ana, &mut server), (Verification::Changed, ids([&tablet])));
}

#[test]
fn a_device_removal_that_the_server_withholds_arrives_with_the_users_next_message() {
    let (mut server, mut ana, mut phone, tablet) = verified_pair();
    remove(&mut phone, &tablet);
    phone.send_statements(&mut server);
    let withheld = server.waiting(ana.address()).pop().unwrap();
    server.acknowledge(ana.address(), withheld.position);
    assert_eq!(seen(&mut ana, &mut server).1, ids([&phone, &tablet]));
    let event = phone.send(&mut server, direct(), &BOTH, "I lost my tablet", 1);
    assert!(reads(&mut ana, &mut phone, &mut server, &event));
    assert_eq!(seen(&mut ana, &mut server).1, ids([&phone]));
}

#[test]
fn a_device_that_only_the_server_dropped_comes_back_unverified() {
    let (mut server, mut ana, phone, mut tablet) = verified_pair();
    server.remove(tablet.address());
    assert_eq!(seen(&mut ana, &mut server), (Verification::Changed, ids([&phone])));
    tablet.publish(&mut server);
    assert_eq!(seen(&mut ana, &mut server), (Verification::Changed, ids([&phone])));
    let devices = ana.encryption.devices(ana.store.connection(), BEA).unwrap();
    assert!(devices.iter().all(|it| it.state == DeviceState::Known), "as after a restore of the server");
}

#[test]
fn a_message_cannot_borrow_the_name_of_a_verified_device() {
    let (mut server, mut ana, mut phone, _) = verified_pair();
    let mut made_up = Phone::new(&mut server, BEA);
    let real = phone.send(&mut server, direct(), &BOTH, "real", 1);
    let forged = made_up.send(&mut server, direct(), &BOTH, "forged", 2);
    ana.fetch(&mut server);
    ana.take(&[&real, &forged]);
    let verified = |ana: &mut Phone, seq| ana.authorship(direct(), seq).map(|it| it.is_verified);
    assert_eq!([verified(&mut ana, 1), verified(&mut ana, 2)], [Some(true), Some(false)]);
    ana.take(&[&Event { tag: real.tag, ..forged }]);
    assert_ne!(verified(&mut ana, 2), Some(true));
}

#[test]
fn statements_must_be_signed_and_a_flood_of_them_blocks_no_removal() {
    let (mut server, mut ana, mut phone, tablet) = verified_pair();
    let real = phone.encryption.account(phone.store.connection()).unwrap();
    let flooder = Account::new();
    let transaction = ana.store.connection().transaction().unwrap();
    let approval = Statement::signed(&real, BEA, "a".into(), None);
    assert!(!approval.keep(&transaction, ANA).unwrap(), "it is about another user");
    assert!(!Statement { of: "b".into(), ..approval.clone() }.keep(&transaction, BEA).unwrap());
    assert!(!Statement { keeps: Some(Vec::new()), ..approval }.keep(&transaction, BEA).unwrap());
    let flood = (0..STATEMENTS_MAX).map(|n| Statement::signed(&flooder, BEA, n.to_string(), Some(Vec::new())));
    assert_eq!(flood.filter(|it| it.keep(&transaction, BEA).unwrap()).count() as i64, STATEMENTS_MAX - 2);
    transaction.commit().unwrap();
    remove(&mut phone, &tablet);
    settle(&mut server, &mut [&mut ana, &mut phone]);
    assert_eq!(seen(&mut ana, &mut server).1, ids([&phone]));
}

#[test]
fn many_signed_device_statements_are_split_into_messages_within_the_size_limit() {
    let (mut server, mut ana, mut phone, _) = verified_pair();
    let account = phone.encryption.account(phone.store.connection()).unwrap();
    let transaction = phone.store.connection().transaction().unwrap();
    for n in 0..40 {
        Statement::signed(&account, BEA, format!("{n:043}"), Some(Vec::new())).keep(&transaction, BEA).unwrap();
    }
    transaction.commit().unwrap();
    phone.send(&mut server, direct(), &BOTH, "with the newest removals", 1);
    while phone.send_statements(&mut server) {}
    assert!(server.waiting(ana.address()).iter().all(|it| it.body.len() <= DEVICE_MESSAGE_BYTES));
    ana.fetch(&mut server);
    let count = "SELECT count(*) FROM encryption_statements";
    assert_eq!(ana.store.connection().query_row(count, [], |row| row.get::<_, i64>(0)).unwrap(), 42);
}

#[test]
fn a_device_verified_in_an_older_database_stays_verified_after_the_migration() {
    let mut server = Server::default();
    let (mut ana, mut phone) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    compare(&mut server, &mut ana, &mut phone);
    let to_version_3 = "DROP TRIGGER encryption_unsent; DROP TRIGGER encryption_deleted; \
        DROP TABLE encryption_statements; DROP TABLE encryption_compared; DROP TABLE encryption_files; \
        DROP TABLE encryption_verified_only; DROP TABLE encryption_own_additions; DROP TABLE encryption_additions; \
        DROP INDEX encryption_devices_told; ALTER TABLE encryption_devices DROP COLUMN told; \
        ALTER TABLE encryption_devices DROP COLUMN was_gone; UPDATE encryption_version SET version = 3";
    let tables_of_6 =
        "DROP TABLE encryption_unreadable; DROP INDEX encryption_inbound_unused; DROP INDEX encryption_missing_held";
    ana.store.connection().execute_batch(tables_of_6).unwrap();
    ana.store.connection().execute_batch("DROP TABLE encryption_removals").unwrap();
    for (table, columns) in [
        ("devices", &["is_recovery", "was_never_listed"][..]),
        (
            "account",
            &[
                "former_recovery_key",
                "former_backup_id",
                "accepted_recovery_id",
                "supplied_backup_id",
                "backup_seen_at_ms",
                "unconfirmed_key",
                "begun_key",
            ],
        ),
        ("users", &["closed_recovery_id"]),
        ("queue", &["holds_up", "gives"]),
        ("inbound", &["is_restored", "is_unused"]),
        ("missing", &["is_older", "is_held", "is_found"]),
        ("requests", &["before_index", "reports"]),
    ] {
        for column in columns {
            ana.store.connection().execute(&format!("ALTER TABLE encryption_{table} DROP {column}"), []).unwrap();
        }
    }
    ana.store.connection().execute_batch(to_version_3).unwrap();
    ana.encryption = Encryption::open(ana.store.connection(), ANA, PickleKey::new([7; 32])).unwrap();
    ana.later(HOUR_MS);
    assert_eq!(seen(&mut ana, &mut server), (Verification::Verified, ids([&phone])));
}

#[test]
fn erasing_the_keys_does_not_turn_verified_only_off() {
    let mut ana = Phone::new(&mut Server::default(), ANA);
    ana.encryption.set_verified_only(ana.store.connection(), true).unwrap();
    ana.encryption.erase(ana.store.connection()).unwrap();
    let new = Encryption::open(ana.store.connection(), ANA, PickleKey::random()).unwrap();
    assert!(new.is_verified_only(ana.store.connection()).unwrap());
}
