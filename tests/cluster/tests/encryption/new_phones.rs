//! The Rust client on a new phone: who cannot read, a supplied secret, and removing the old one.

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tertulia_client::{ConversationId, DeviceRemoval, Message, MessageStatus, RecoveryKey, Seq, Stage, UserId};
use tertulia_shard_map::KeyDeviceId;
use tertulia_test_support::{becomes, eventually};
use tertulia_wire::limits::ENCRYPTED_MEMBERS_MAX;

use super::{keys::Phone as Rest, messages::Phone, recovery::cluster};

async fn message(phone: &Phone, conversation: ConversationId, seq: u64) -> Message {
    phone.client.show(conversation);
    let all = || phone.client.messages(conversation, None, 100).unwrap();
    eventually("the message", async || all().into_iter().find(|it| it.seq == Some(Seq::new(seq)))).await
}

async fn go_offline(phone: &Phone) {
    phone.client.set_stage(Stage::Offline);
    eventually("no connection", async || phone.client.has_backup().err()).await;
}

async fn sends(from: &Phone, to: &Phone, text: &str) -> ConversationId {
    let chat = from.client.set_encrypted_with(to.user(), true).unwrap();
    from.client.send_to(to.user(), text).unwrap();
    from.shows(chat, &[text]).await;
    chat
}

/// Whether the conversation's second encrypted message has another session than the first.
async fn has_new_session(member: &Rest, conversation: ConversationId) -> bool {
    let history = format!("/v1/conversations/{conversation}/messages");
    let compare = async || {
        let page = member.ask("GET", &history, None).await;
        let mut sessions = page["events"].as_array()?.iter().filter_map(|it| it["key_version"].as_str());
        Some(sessions.next()? != sessions.next()?)
    };
    eventually("both messages", compare).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_senders_new_device_shows_who_cannot_decrypt_a_message_until_it_is_sent_again() {
    let cluster = cluster().await;
    let (tara, broken) = (Phone::new(&cluster, "tara", "laptop").await, Phone::new(&cluster, "carl", "old").await);
    go_offline(&broken).await;
    let chat = sends(&tara, &broken, "hello").await;
    let carl = Phone::new(&cluster, "carl", "new").await;
    message(&carl, chat, 1).await;
    carl.client.clear_history(chat).unwrap();

    let later = Phone::new(&cluster, "tara", "phone").await;
    let id = message(&later, chat, 1).await.id;
    let shown = async || (later.client.unreadable_by(id).unwrap(), message(&later, chat, 1).await.status);
    becomes("the notice", (vec![carl.user()], MessageStatus::Delivered), shown).await;
    let original = message(&tara, chat, 1).await.id;
    becomes("it on her laptop", vec![carl.user()], async || tara.client.unreadable_by(original).unwrap()).await;
    tara.client.send_again(original).unwrap();
    carl.shows(chat, &["hello"]).await;
    becomes("its end", (vec![], MessageStatus::Delivered), shown).await;

    assert_eq!(carl.client.remove_device(broken.client.device_id()).unwrap(), DeviceRemoval::RefreshPasses);
    broken.client.set_stage(Stage::Foreground);
    let status = async || {
        cluster
            .ask_as(&broken.login.token, tertulia_test_support::Member::Router(1), "GET", "/v1/keys/devices", None)
            .await
            .unwrap()
            .status
    };
    becomes("the old phone's token to be refused", 401, status).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_undecryptable_notice_clears_once_another_device_of_the_recipient_reads_the_message() {
    let cluster = cluster().await;
    let (tara, carl) = (Phone::new(&cluster, "tara", "laptop").await, Phone::new(&cluster, "carl", "phone").await);
    let chat = sends(&tara, &carl, "hello").await;
    carl.shows(chat, &["hello"]).await;
    let borrowed = Phone::new(&cluster, "carl", "borrowed").await;
    message(&borrowed, chat, 1).await;
    let id = message(&tara, chat, 1).await.id;
    let shown = async || (tara.client.unreadable_by(id).unwrap(), message(&tara, chat, 1).await.status);
    becomes("the notice", (vec![carl.user()], MessageStatus::Delivered), shown).await;
    carl.client.see(chat, Seq::new(1)).unwrap();
    becomes("its end", (vec![], MessageStatus::Read), shown).await;
}

#[tokio::test]
async fn an_unreadable_report_requires_both_users_to_be_members_and_reveals_no_block() {
    let cluster = cluster().await;
    let phone = async |name| Rest::new(&cluster, name, 1, 1).await;
    let (tara, carl, stranger) = (phone("tara").await, phone("carl").await, phone("stranger").await);
    let group = json!({ "temp_id": "g", "name": "all", "user_ids": [carl.login.user] });
    let created = tara.ask("POST", "/v1/conversations", Some(group)).await;
    let path = &format!("/v1/conversations/{}/kept", created["message"]["conversation_id"].as_str().unwrap());
    let range = |reader: &Rest, sender: UserId| -> Value {
        json!({ "reader_id": reader.login.user, "sender_id": sender, "from_seq": 1, "to_seq": 1, "state": "unreadable" })
    };
    let report = |reader, sender: &Rest| Some(json!({ "unreadable": range(reader, sender.login.user) }));
    let of_tara = async || tara.ask("PATCH", path, Some(json!({}))).await["kept"]["unreadable"].take();

    assert_eq!(stranger.refused("PATCH", path, report(&stranger, &tara)).await.1, "not_found");
    assert_eq!(carl.refused("PATCH", path, report(&carl, &stranger)).await.1, "not_found");
    assert_eq!(tara.refused("PATCH", path, report(&carl, &tara)).await.1, "bad_request");
    let mut ahead = range(&carl, tara.login.user);
    ahead["to_seq"] = 2.into();
    assert_eq!(carl.refused("PATCH", path, Some(json!({ "unreadable": ahead }))).await.1, "not_found");
    let reported = json!([range(&carl, tara.login.user)]);
    for (blocker, blocked, carls_own) in [(&carl, &tara, Value::Null), (&tara, &carl, reported.clone())] {
        for method in ["PUT", "DELETE"] {
            blocker.ask(method, &format!("/v1/blocks/{}", blocked.login.user), None).await;
            let is_listed = async || blocker.ask("GET", "/v1/blocks", None).await["user_ids"] != json!([]);
            becomes("the block", method == "PUT", is_listed).await;
            if method == "PUT" {
                assert_eq!(carl.ask("PATCH", path, report(&carl, &tara)).await["kept"]["unreadable"], carls_own);
                assert_eq!(of_tara().await, Value::Null);
            }
        }
    }
    carl.ask("PATCH", path, report(&carl, &tara)).await;
    assert_eq!(of_tara().await, reported);
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_app_supplied_recovery_key_can_be_replaced_even_after_loss_or_an_intrusion() {
    let cluster = cluster().await;
    let [first, second, third, fourth] = [1, 2, 3, 4].map(|byte| RecoveryKey::from([byte; 32]));
    let (tara, old) = (Phone::new(&cluster, "tara", "laptop").await, Phone::new(&cluster, "carl", "old").await);
    old.client.supply_secret(&first, &[]).unwrap();
    go_offline(&old).await;
    let chat = sends(&tara, &old, "hello").await;
    go_offline(&tara).await;

    let carl = Phone::new(&cluster, "carl", "new").await;
    assert!(carl.client.supply_secret(&second, &[]).is_err(), "it overwrites nothing");
    carl.client.supply_secret(&second, std::slice::from_ref(&first)).unwrap();
    carl.shows(chat, &["hello"]).await;
    // A keychain that lags behind changes nothing, and then the app loses the secret.
    carl.client.supply_secret(&first, &[]).unwrap();
    assert!(carl.client.supply_secret(&third, &[]).is_err(), "one wrong secret moves nothing");
    carl.client.create_backup_with(&third).unwrap();
    let tablet = Phone::new(&cluster, "carl", "tablet").await;
    tablet.client.supply_secret(&third, &[]).unwrap();
    tablet.shows(chat, &["hello"]).await;
    assert_eq!(carl.client.backup_replacement().unwrap(), None);

    go_offline(&carl).await;
    Phone::new(&cluster, "carl", "intruder").await.client.create_backup().unwrap();
    carl.client.set_stage(Stage::Foreground);
    eventually("the question", async || carl.client.backup_replacement().ok()?).await;
    carl.client.create_backup_with(&fourth).unwrap();
    assert_eq!(carl.client.finish_backup(tertulia_test_support::DEADLINE).unwrap(), 0);
    let last = Phone::new(&cluster, "carl", "last").await;
    last.client.supply_secret(&fourth, &[]).unwrap();
    last.shows(chat, &["hello"]).await;
}

/// The ids of the entries of Carl's backup, and whether the server lists a recovery device for him.
async fn backup_of(carl: &Rest) -> (Vec<Value>, bool) {
    let page = carl.ask("GET", "/v1/keys/backup/entries", None).await;
    let query = json!({ "user_ids": [carl.login.user], "recovery": true });
    let listed = carl.ask("POST", "/v1/keys/query", Some(query)).await.to_string();
    let has_recovery = listed.contains(r#""device_id":"0REC0VERY0"#);
    (page["entries"].as_array().unwrap().iter().map(|it| it["id"].clone()).collect(), has_recovery)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_pauses_the_backup_on_all_devices_until_the_key_is_replaced() {
    let cluster = cluster().await;
    let phone = async |name, device| Phone::new(&cluster, name, device).await;
    let (carl, tablet) = (phone("carl", "phone").await, phone("carl", "tablet").await);
    let (tara, stolen) = (phone("tara", "laptop").await, phone("carl", "laptop").await);
    let rest = Rest::new(&cluster, "carl", 1, 1).await;
    let old_key = carl.client.create_backup().unwrap().to_string();
    tablet.client.restore_backup(&old_key).unwrap();
    go_offline(&tablet).await;
    let chat = sends(&tara, &carl, "before").await;
    carl.shows(chat, &["before"]).await;

    // Released programs call `forget_device` to tidy up, and would not notice a pause.
    let unused = phone("carl", "unused").await;
    carl.client.devices(carl.client.user()).unwrap();
    carl.client.forget_device(unused.client.device_id()).unwrap();
    assert!(!carl.client.is_backup_paused().unwrap());

    carl.client.remove_device(stolen.client.device_id()).unwrap();
    let paused = backup_of(&rest).await;
    assert_eq!((paused.0.len(), paused.1), (1, false));
    tara.client.send(chat, "after").unwrap();
    tablet.client.set_stage(Stage::Foreground);
    for device in [&carl, &tablet] {
        device.shows(chat, &["before", "after"]).await;
        becomes("the pause", true, async || device.client.is_backup_paused().unwrap()).await;
        assert_ne!(device.client.finish_backup(tertulia_test_support::DEADLINE).unwrap(), 0);
        assert_eq!(device.client.backup_replacement().unwrap(), None);
    }
    let with_old_key = phone("carl", "borrowed").await;
    assert_eq!(with_old_key.client.restore_backup(&old_key).unwrap(), 1);
    assert!(with_old_key.client.is_backup_paused().unwrap());
    assert_eq!(backup_of(&rest).await, paused);

    let new_key = carl.client.create_backup().unwrap().to_string();
    assert_eq!(carl.client.finish_backup(tertulia_test_support::DEADLINE).unwrap(), 0);
    assert!(!carl.client.is_backup_paused().unwrap());
    becomes("the tablet to notice", None, async || tablet.client.not_in_backup().unwrap()).await;
    let next = phone("carl", "next").await;
    next.client.restore_backup(&new_key).unwrap();
    next.shows(chat, &["before", "after"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_device_without_the_key_closes_recovery_at_once_and_the_keys_that_wait_there_outlast_it() {
    let cluster = cluster().await;
    let phone = async |name, device| Phone::new(&cluster, name, device).await;
    let (tara, stolen) = (phone("tara", "laptop").await, phone("carl", "old").await);
    let key = stolen.client.create_backup().unwrap().to_string();
    go_offline(&stolen).await;
    let chat = sends(&tara, &stolen, "waiting").await;
    go_offline(&tara).await;
    let new = phone("carl", "new").await;
    new.client.remove_device(stolen.client.device_id()).unwrap();
    assert!(new.client.is_backup_paused().unwrap());
    assert_eq!(backup_of(&Rest::new(&cluster, "carl", 1, 1).await).await, (vec![], false));
    assert_eq!(new.client.restore_backup(&key).unwrap(), 1);
    go_offline(&new).await;

    let next = phone("carl", "next").await;
    assert_eq!(next.client.restore_backup(&key).unwrap(), 1);
    let new_key = next.client.create_backup().unwrap().to_string();
    assert_eq!(next.client.finish_backup(tertulia_test_support::DEADLINE).unwrap(), 0);
    let last = phone("carl", "last").await;
    last.client.restore_backup(&new_key).unwrap();
    last.shows(chat, &["waiting"]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_old_key_opens_a_waiting_message_after_a_new_key_was_made_without_it() {
    let cluster = cluster().await;
    let (tara, stolen) = (Phone::new(&cluster, "tara", "laptop").await, Phone::new(&cluster, "carl", "old").await);
    let key = stolen.client.create_backup().unwrap().to_string();
    go_offline(&stolen).await;
    let chat = sends(&tara, &stolen, "waiting").await;
    go_offline(&tara).await;
    let new = Phone::new(&cluster, "carl", "new").await;
    new.client.remove_device(stolen.client.device_id()).unwrap();
    new.client.create_backup().unwrap();
    assert_eq!(new.client.restore_backup(&key).unwrap(), 1);
    new.shows(chat, &["waiting"]).await;

    let without_backup = Phone::new(&cluster, "carl", "other").await;
    without_backup.client.restore_backup(&key).unwrap();
    assert_eq!(without_backup.client.finish_backup(tertulia_test_support::DEADLINE).unwrap(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovery_device_that_somebody_publishes_for_a_paused_backup_raises_the_question_of_a_replaced_key() {
    let cluster = cluster().await;
    let (carl, stolen) = (Phone::new(&cluster, "carl", "phone").await, Phone::new(&cluster, "carl", "laptop").await);
    carl.client.create_backup().unwrap();
    carl.client.remove_device(stolen.client.device_id()).unwrap();
    let header = Rest::new(&cluster, "carl", 1, 1).await.ask("GET", "/v1/keys/backup", None).await;
    let id = KeyDeviceId::of_recovery(&Sha256::digest(header["body"].as_str().unwrap()));
    Rest::new(&cluster, "carl", 1, id.to_u128()).await.put(&[], Some("f")).await;
    carl.client.devices(carl.user()).unwrap();
    assert_eq!(eventually("the question", async || carl.client.backup_replacement().unwrap()).await.id, id);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_sender_in_the_largest_group_notices_a_removal_and_a_new_recovery_key_by_its_next_message() {
    let cluster = cluster().await;
    let (tara, stolen) = (Phone::new(&cluster, "tara", "laptop").await, Phone::new(&cluster, "carl", "old").await);
    let bea = Phone::new(&cluster, "bea", "phone").await;
    let others = (3..ENCRYPTED_MEMBERS_MAX).map(|number| UserId::from_u128(number.into()));
    let group = tara.client.create_group("all", others.chain([stolen.user(), bea.user()]).collect()).unwrap();
    tara.client.set_encrypted(group, true).unwrap();
    tara.client.send(group, "before").unwrap();
    stolen.shows(group, &["before"]).await;
    // No device signs this removal, so nobody notifies Tara.
    let carl = Rest::new(&cluster, "carl", 1, 1).await;
    carl.ask("DELETE", &format!("/v1/keys/devices/{}", stolen.client.device_id()), None).await;
    let key = bea.client.create_backup().unwrap().to_string();
    go_offline(&bea).await;
    tara.client.send(group, "after").unwrap();
    assert!(has_new_session(&carl, group).await);
    go_offline(&tara).await;
    let next = Phone::new(&cluster, "bea", "next").await;
    next.client.restore_backup(&key).unwrap();
    let text = async || message(&next, group, 4).await.content.text;
    becomes("the message after the new key", Some("after".to_owned()), text).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_backup_under_the_supplied_secret_of_a_paused_one_is_not_used() {
    let (cluster, secret) = (cluster().await, RecoveryKey::from([1; 32]));
    let (carl, stolen) = (Phone::new(&cluster, "carl", "phone").await, Phone::new(&cluster, "carl", "laptop").await);
    carl.client.supply_secret(&secret, &[]).unwrap();
    carl.client.remove_device(stolen.client.device_id()).unwrap();
    go_offline(&carl).await;
    let thief = Phone::new(&cluster, "carl", "thief").await;
    thief.client.create_backup_with(&secret).unwrap();
    carl.client.set_stage(Stage::Foreground);
    eventually("the question", async || carl.client.backup_replacement().ok()?).await;
    assert!(carl.client.supply_secret(&secret, &[]).is_err());
    assert_eq!(carl.client.not_in_backup().unwrap(), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_under_a_stolen_secret_is_never_used() {
    let cluster = cluster().await;
    let [stolen, current] = [1, 2].map(|byte| RecoveryKey::from([byte; 32]));
    let carl = Phone::new(&cluster, "carl", "phone").await;
    let supply = || carl.client.supply_secret(&current, std::slice::from_ref(&stolen));
    supply().unwrap();
    go_offline(&carl).await;
    let thief = Phone::new(&cluster, "carl", "thief").await;
    thief.client.create_backup_with(&stolen).unwrap();
    go_offline(&thief).await;
    carl.client.set_stage(Stage::Foreground);
    eventually("the question", async || carl.client.backup_replacement().ok()?).await;
    // The thief's device has retired the current secret, so only a new one helps.
    assert!(supply().is_err());
    assert_eq!(carl.client.not_in_backup().unwrap(), None);
    assert!(carl.client.backup_replacement().unwrap().is_some());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_queued_offline_is_encrypted_if_encryption_was_turned_on_meanwhile() {
    let cluster = cluster().await;
    let (tara, carl) = (Rest::new(&cluster, "tara", 1, 1).await, Phone::new(&cluster, "carl", "phone").await);
    let group = carl.client.create_group("all", vec![tara.login.user]).unwrap();
    message(&carl, group, 1).await;
    go_offline(&carl).await;
    let change = json!({ "temp_id": "on", "change": { "settings": { "encryption_on": true } } });
    let owner = Rest::new(&cluster, "carl", 1, 1).await;
    owner.ask("PATCH", &format!("/v1/conversations/{group}/settings"), Some(change)).await;
    carl.client.send(group, "written offline").unwrap();
    carl.client.set_stage(Stage::Foreground);
    carl.shows(group, &["written offline"]).await;
    let history = tara.ask("GET", &format!("/v1/conversations/{group}/messages"), None).await.to_string();
    assert!(history.contains("ciphertext") && !history.contains("written offline"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_session_ends_if_recovery_was_set_up_and_closed_between_two_messages() {
    let cluster = cluster().await;
    for (others, whose) in [(0, "carl"), (20, "carl"), (0, "tara"), (20, "tara")] {
        let [tara, carl, name] = ["tara", "carl", whose].map(|name| format!("{name}{others}{whose}"));
        let (tara, carl) = (Phone::new(&cluster, &tara, &tara).await, Phone::new(&cluster, &carl, &carl).await);
        let members = (1..=others).map(UserId::from_u128).chain([carl.user()]);
        let group = tara.client.create_group("all", members.collect()).unwrap();
        tara.client.set_encrypted(group, true).unwrap();
        tara.client.send(group, "before").unwrap();
        carl.shows(group, &["before"]).await;
        go_offline(&carl).await;
        // No device signs these changes, so nobody notifies Tara.
        let rest = Rest::new(&cluster, &name, 1, 1).await;
        rest.replace_header("", "first", true).await;
        rest.publish_recovery("first").await;
        rest.replace_header("first", "paused", true).await;
        tara.client.send(group, "after").unwrap();
        assert!(has_new_session(&rest, group).await, "the recovery of {whose}, with {others} other members");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_id_of_closed_recovery_devices_never_returns_to_an_earlier_value() {
    let cluster = cluster().await;
    let carl = Rest::new(&cluster, "carl", 1, 1).await;
    carl.put(&[], Some("f")).await;
    let (mut seen, mut closed) = (vec![carl.closed_recovery_id().await], Vec::new());
    for (number, header, keeps_queue) in [(1, "first", true), (2, "second", true), (3, "third", false)] {
        carl.replace_header(if closed.is_empty() { "" } else { "paused" }, header, true).await;
        let recovery = carl.publish_recovery(header).await;
        carl.send(&[carl.message(number, &recovery)]).await;
        assert_eq!(recovery.waiting().await.len(), 1);
        carl.replace_header(header, "paused", keeps_queue).await;
        closed.push(recovery);
        let now = carl.closed_recovery_id().await;
        assert!(!seen.contains(&now), "after {header}: {now} is among {seen:?}");
        if let [older, _] = &closed[..] {
            older.acknowledge(1).await;
            assert_eq!(carl.closed_recovery_id().await, now, "after a late acknowledgement");
        }
        seen.push(now);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_message_that_a_pause_kept_from_recovery_is_reported_to_its_sender_and_can_be_sent_again() {
    let cluster = cluster().await;
    let phone = async |name, device| Phone::new(&cluster, name, device).await;
    let (tara, broken, stolen) =
        (phone("tara", "laptop").await, phone("carl", "old").await, phone("carl", "laptop").await);
    let key = broken.client.create_backup().unwrap().to_string();
    broken.client.remove_device(stolen.client.device_id()).unwrap();
    go_offline(&broken).await;
    let chat = sends(&tara, &broken, "during the pause").await;

    let carl = phone("carl", "new").await;
    assert_eq!(carl.client.restore_backup(&key).unwrap(), 0);
    message(&carl, chat, 1).await;
    carl.client.mark_as_read(chat).unwrap();
    let id = message(&tara, chat, 1).await.id;
    let shown = async || (tara.client.unreadable_by(id).unwrap(), message(&tara, chat, 1).await.status);
    becomes("the notice", (vec![carl.user()], MessageStatus::Delivered), shown).await;
    tara.client.send_again(id).unwrap();
    let text = async || message(&carl, chat, 3).await.content.text;
    becomes("the copy", Some("during the pause".to_owned()), text).await;
}
