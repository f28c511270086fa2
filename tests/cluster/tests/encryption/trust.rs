//! Verified devices, confirmed additions and encrypted files, between clients over a real cluster with a bucket.

use std::{
    assert_matches, fs,
    path::{Path, PathBuf},
};

use tertulia_client::{
    ClientError, ClientEventKind, ConversationId, DecryptState, FilePart, Message, NewFile, NewThumbnail, SendMessage,
    protocol::{ReportReason, ReportTarget},
};
use tertulia_test_support::{Cluster, Member, eventually};
use tertulia_wire::client::{ConversationChange, SettingsChange};

use crate::encryption::messages::{Phone, contains};

pub const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
pub const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
pub const PHOTO: &[u8] = b"the pixels of a passport";
pub const THUMBNAIL: &[u8] = b"a few pixels";

pub fn photo() -> NewFile {
    let thumbnail = NewThumbnail { content_type: "image/webp".into(), bytes: THUMBNAIL.to_vec(), width: 4, height: 3 };
    NewFile {
        name: "passport.jpg".into(),
        content_type: "image/jpeg".into(),
        bytes: PHOTO.to_vec(),
        thumbnail: Some(thumbnail),
        ..NewFile::default()
    }
}

pub async fn event(phone: &Phone, conversation: ConversationId, is_it: impl Fn(&Message) -> bool) -> Message {
    phone.client.show(conversation);
    eventually("an event", async || {
        phone.client.messages(conversation, None, 50).unwrap().into_iter().find(|it| it.seq.is_some() && is_it(it))
    })
    .await
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn files_are_encrypted_tampering_is_detected_and_a_report_can_verify_them() {
    let cluster = Cluster::builder().nodes(1).with_bucket().set("auth.api_keys.test", API_KEY_HASH).start().await;
    let (ana, bea) = (Phone::new(&cluster, "ana", "phone").await, Phone::new(&cluster, "bea", "phone").await);
    let caro = Phone::new(&cluster, "caro", "phone").await;
    let is_decrypted = |it: &Message| it.decrypt_state == DecryptState::Decrypted;

    let direct = ana.client.set_encrypted_with(bea.user(), true).unwrap();
    let sent = ana.client.send_files(direct, SendMessage::default(), vec![photo()]).unwrap();
    let received = event(&bea, direct, is_decrypted).await;
    assert!(!format!("{:?}", received.content.attachments).contains("passport"));
    event(&ana, direct, is_decrypted).await;
    ana.client.edit(sent, "my passport").unwrap();
    bea.shows(direct, &["my passport"]).await;
    let file = bea.client.files(received.id).unwrap().remove(0);
    assert_eq!((&*file.name, &*file.content_type, file.is_encrypted), ("passport.jpg", "image/jpeg", true));
    assert_eq!(bea.client.download(received.id, 0, FilePart::File).unwrap(), PHOTO);
    assert_eq!(bea.client.download(received.id, 0, FilePart::Thumbnail).unwrap(), THUMBNAIL);

    let target = ReportTarget::Message { conversation: direct, message: received.event_id.unwrap() };
    let path = format!("/v1/app/reports/{}", bea.client.report(target, ReportReason::Spam, None).unwrap());
    let report = cluster.ask_as(API_KEY, Member::Router(1), "GET", &path, None).await.unwrap().json();
    assert_eq!(report["evidence"]["franking"], "verified", "{report}");
    assert_eq!(report["evidence"]["disclosure"]["content"], "my passport");
    assert_eq!(report["evidence"]["disclosure"]["files"][0]["name"], "passport.jpg");

    let onward = bea.client.direct(caro.user());
    assert!(matches!(bea.client.forward(received.id, onward), Err(ClientError::NotHere(_))), "not in the open");
    bea.client.set_encrypted_with(caro.user(), true).unwrap();
    bea.client.forward(received.id, onward).unwrap();
    let forwarded = event(&caro, onward, is_decrypted).await;
    assert_eq!(caro.client.download(forwarded.id, 0, FilePart::File).unwrap(), PHOTO);

    let stored = files_in(&cluster.folder().join("bucket"));
    for secret in [PHOTO, THUMBNAIL, b"passport"] {
        assert!(stored.iter().all(|path| !contains(&fs::read(path).unwrap(), secret)));
    }
    let object = stored.iter().find(|path| path.ends_with(&received.content.attachments[0].key)).unwrap();
    let whole = fs::read(object).unwrap();
    let mut changed = whole.clone();
    *changed.last_mut().unwrap() ^= 1;
    for bytes in [&changed[..], &whole[..whole.len() - 1]] {
        fs::write(object, bytes).unwrap();
        assert_matches!(bea.client.download(received.id, 0, FilePart::File), Err(ClientError::Tampered(_)));
    }

    let plain = ana.client.direct(caro.user());
    ana.client.send_files(plain, SendMessage::default(), vec![photo()]).unwrap();
    let received = event(&caro, plain, |it| it.kind == ClientEventKind::Message).await;
    assert_eq!(received.content.attachments[0].name, "passport.jpg");
    assert!(!caro.client.files(received.id).unwrap()[0].is_encrypted);
    assert_eq!(caro.client.download(received.id, 0, FilePart::File).unwrap(), PHOTO);
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn signed_device_approvals_and_member_additions_are_verified_by_other_users() {
    let cluster = Cluster::builder().nodes(1).start().await;
    let (ana, bea) = (Phone::new(&cluster, "ana", "phone").await, Phone::new(&cluster, "bea", "phone").await);
    ana.client.set_verified_only(true).unwrap();
    let direct = ana.client.set_encrypted_with(bea.user(), true).unwrap();
    let waits = ana.client.send(direct, "only for you").unwrap();
    let reason = eventually("the message to wait", async || ana.client.message(waits).unwrap()?.error).await;
    assert!(reason.contains("no verified device"), "{reason}");
    ana.client.verify(bea.user(), bea.client.safety_number(ana.user()).unwrap().digits()).unwrap();
    bea.shows(direct, &["only for you"]).await;

    let (tablet, stranger) = (Phone::new(&cluster, "bea", "tablet").await, Phone::new(&cluster, "bea", "other").await);
    for (one, other) in [(&bea, &tablet), (&tablet, &bea)] {
        let shown = other.client.device_number(one.client.device_id()).unwrap();
        one.client.device_number(other.client.device_id()).unwrap();
        one.client.approve_device(other.client.device_id(), shown.digits()).unwrap();
    }
    let verified = async |count: usize| {
        eventually("Ana to learn what Bea has signed", async || {
            ana.client.devices(bea.user()).unwrap();
            Some(ana.client.verified_devices(bea.user()).unwrap()).filter(|it| it.len() == count)
        })
        .await
    };
    assert!(!verified(2).await.contains(&stranger.client.device_id()));

    let group = bea.client.create_group("two", vec![ana.user()]).unwrap();
    let settings = Some(SettingsChange { encryption_on: Some(true), ..SettingsChange::default() });
    bea.client.update_conversation(group, ConversationChange { settings, ..ConversationChange::default() }).unwrap();
    let created = event(&ana, group, |it| it.kind == ClientEventKind::Created).await;
    let by = eventually("the confirmation", async || ana.client.authorship(created.id).unwrap()).await;
    assert_eq!((by.device, by.is_verified), (bea.client.device_id(), true));

    event(&ana, group, |it| it.kind == ClientEventKind::Updated).await;
    ana.client.send(group, "for verified devices").unwrap();
    tablet.shows(group, &["for verified devices"]).await;
    event(&stranger, group, |it| it.decrypt_state == DecryptState::KeyMissing).await;

    tablet.client.forget_device(bea.client.device_id()).unwrap();
    assert_eq!(verified(1).await, [tablet.client.device_id()]);
    cluster.assert_no_errors();
}
