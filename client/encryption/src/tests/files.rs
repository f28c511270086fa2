//! Encrypted files, and how their keys travel.

use std::assert_matches;

use tertulia_client_store::{DecryptState, ENCRYPTED_FILE_TYPE};
use tertulia_wire::{
    client::{Command, EditMessage, Event, FileAttachment, SendMessage},
    franking::EncryptedFile,
};

use crate::{
    FilePart, NewFile, NewThumbnail, SealError, Tampered, decrypt_file, encrypt_file,
    tests::{
        phone::{ANA, BEA, HOUR_MS, Phone, direct},
        server::Server,
    },
};

const BYTES: &[u8] = b"the bytes of a photo";

fn photo() -> (EncryptedFile, Vec<u8>) {
    let thumbnail = NewThumbnail { content_type: "image/webp".into(), bytes: b"small".to_vec(), width: 4, height: 3 };
    let (name, content_type) = ("passport.jpg".into(), "image/jpeg".into());
    encrypt_file(NewFile {
        name,
        content_type,
        bytes: BYTES.to_vec(),
        thumbnail: Some(thumbnail),
        ..NewFile::default()
    })
}

fn attach(phone: &mut Phone, file: EncryptedFile) -> SendMessage {
    let uploaded =
        serde_json::json!({ "key": "a/1", "name": "encrypted", "content_type": ENCRYPTED_FILE_TYPE, "size_bytes": 57 });
    let uploaded: FileAttachment = serde_json::from_value(uploaded).unwrap();
    let attachment = phone.encryption.attach(phone.store.connection(), uploaded, file, phone.now_ms).unwrap();
    SendMessage { conversation_id: Some(direct()), attachments: vec![attachment], ..SendMessage::default() }
}

fn files(phone: &mut Phone) -> Vec<EncryptedFile> {
    let message = phone.message(direct(), 1);
    phone.encryption.files(phone.store.connection(), &message).unwrap()
}

fn keys_in_plain(phone: &mut Phone) -> i64 {
    phone.store.connection().query_row("SELECT count(*) FROM encryption_files", [], |row| row.get(0)).unwrap()
}

#[test]
fn a_part_is_refused_if_any_of_its_bytes_is_changed_or_missing() {
    let (file, object) = photo();
    assert_eq!(decrypt_file(&file, FilePart::File, object.clone()).as_deref(), Ok(BYTES));
    let thumbnail = object[..5 + 16].to_vec();
    assert_eq!(decrypt_file(&file, FilePart::Thumbnail, thumbnail), Ok(b"small".to_vec()), "without the rest");
    for place in 0..object.len() {
        let part = if place < 5 + 16 { FilePart::Thumbnail } else { FilePart::File };
        let mut changed = object.clone();
        changed[place] ^= 1;
        assert_eq!(decrypt_file(&file, part, changed), Err(Tampered), "byte {place} is changed");
        assert_eq!(decrypt_file(&file, part, object[..place].to_vec()), Err(Tampered), "cut at {place}");
    }
    let mut huge = file;
    huge.thumbnail.as_mut().unwrap().size_bytes = u64::MAX;
    assert_eq!(decrypt_file(&huge, FilePart::File, object), Err(Tampered));
}

#[test]
fn a_member_who_has_the_key_cannot_replace_the_file() {
    let ((mut file, _), (other, replacement)) = (photo(), photo());
    // The replacement is valid under the message's key, so only the hash detects it.
    file.secret.clone_from(&other.secret);
    assert!(decrypt_file(&other, FilePart::File, replacement.clone()).is_ok());
    assert_eq!(decrypt_file(&file, FilePart::File, replacement), Err(Tampered));
}

#[test]
fn the_key_travels_inside_the_message_and_its_edits() {
    let mut server = Server::default();
    let (mut ana, mut bea) = (Phone::new(&mut server, ANA), Phone::new(&mut server, BEA));
    let (file, object) = photo();
    let send = attach(&mut ana, file.clone());
    let attachments = send.attachments.clone();
    let sealed = ana.seal(&mut server, direct(), &[ANA, BEA], Command::Send(send));
    let seen = format!("{sealed:?}");
    assert!(["passport", "image/", &file.secret].iter().all(|secret| !seen.contains(secret)), "{seen}");
    assert_eq!(keys_in_plain(&mut ana), 0);

    let event = Event { attachments: attachments.clone(), ..ana.event(direct(), &sealed, 1) };
    bea.fetch(&mut server);
    bea.take(&[&event]);
    ana.take(&[&event]);
    assert_eq!(bea.messages(direct()), [(None, DecryptState::Decrypted)]);
    let received = files(&mut bea);
    assert_eq!(decrypt_file(&received[0], FilePart::File, object).as_deref(), Ok(BYTES));

    let edit = EditMessage { attachments, ..EditMessage::plain(direct(), event.id, String::new(), "a caption".into()) };
    let sealed = ana.seal(&mut server, direct(), &[ANA, BEA], Command::Edit(edit));
    bea.take(&[&Event { message_id: Some(event.id), message_seq: Some(event.seq), ..ana.event(direct(), &sealed, 2) }]);
    assert_eq!((bea.texts(direct()), files(&mut bea)), (vec![Some("a caption".into())], received));
}

#[test]
fn a_file_key_is_kept_while_its_message_is_queued_and_encrypting_fails_without_the_key() {
    let mut ana = Phone::new(&mut Server::default(), ANA);
    let (waits, abandoned) = (attach(&mut ana, photo().0), attach(&mut ana, photo().0));
    let (order, waits) = ana.draft(direct(), Command::Send(waits));
    ana.later(2 * HOUR_MS);
    attach(&mut ana, photo().0);
    assert_eq!(keys_in_plain(&mut ana), 2);
    ana.encryption.seal(ana.store.connection(), (order, direct()), &waits, &[ANA], ana.now_ms).unwrap();
    let (order, late) = ana.draft(direct(), Command::Send(abandoned));
    let sealed = ana.encryption.seal(ana.store.connection(), (order, direct()), &late, &[ANA], ana.now_ms);
    assert_matches!(sealed, Err(SealError::NoFileKey));
}
