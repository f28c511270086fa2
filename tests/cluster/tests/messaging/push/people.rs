//! Who is notified, of what, and on which devices.

use std::{
    assert_matches,
    collections::BTreeSet,
    fs,
    time::{Duration, Instant, UNIX_EPOCH},
};

use futures_util::FutureExt;
use serde_json::json;
use tempfile::NamedTempFile;
use tertulia_test_support::{actor::message_in, client::message, eventually};
use tertulia_wire::client::{Command, Event, Mark, Reply, SendMessage};
use tokio::net::TcpListener;

use super::stage::{AT_ONCE, PUSH_AFTER, Stage, create, events, read};
use crate::fixtures::commands::FAR_MS;

/// Beside each other, for most of it is waiting for what must not come. Each of them has people and devices of its own.
#[tokio::test]
async fn users_are_notified_once_on_their_own_devices_according_to_their_settings() {
    let key = NamedTempFile::new().unwrap();
    fs::write(key.path(), rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem())
        .unwrap();
    let stage = Stage::new(PUSH_AFTER, |builder| {
        let builder = builder.set("push.vapid_private_key_file", key.path().display());
        builder.set("push.vapid_contact", "mailto:push@example.org").set("push.browser_services", "127.0.0.1")
    })
    .await;
    stage.settle().await;
    tokio::join!(
        who_is_away_is_notified_once_until_reading_and_a_dead_token_is_tried_once_more(&stage),
        a_session_that_does_not_acknowledge_in_time_is_not_enough(&stage),
        mutes_quiet_hours_blocks_and_mentions_decide(&stage),
        a_kept_mute_is_the_one_that_rest_knows_and_a_mention_of_all_gets_through(&stage),
        every_platform_is_notified_by_its_own_block_and_a_removed_device_is_not(&stage),
        a_phone_that_changes_hands_tells_its_new_user_alone(&stage),
        a_browser_is_told_by_its_own_service_which_is_never_one_in_the_clusters_network(&stage),
        a_phone_that_is_away_is_listed_and_once_signed_out_is_notified_no_more(&stage),
    );
    stage.no_violations();
    stage.cluster.assert_no_errors();
}

async fn who_is_away_is_notified_once_until_reading_and_a_dead_token_is_tried_once_more(stage: &Stage) {
    let mut ana = stage.cluster.connect(1, "ana").await;
    let bea = stage.cluster.login_with_phone("bea").await;

    let before = Instant::now();
    let first = ana.send(bea.user, "t1", "¿Vienes a la tertulia?").await;
    let sent = stage.wait_for(&["bea"], 1).await.remove(0);
    assert!(sent.received_at - before < Duration::from_secs(10), "within five seconds, and some for a loaded machine");
    assert_eq!((sent.title.as_str(), sent.body.as_str()), ("ana", "¿Vienes a la tertulia?"));
    assert_eq!(sent.badge, Some(1));
    assert_eq!(sent.data["conversation_id"], first.conversation_id.to_string());
    assert_eq!(sent.data["event_id"], first.id.to_string());
    assert_eq!(sent.data["link"], format!("tertulia://chat/{}", first.conversation_id));
    assert_eq!(sent.message["android"]["notification"]["channel_id"], "messages");
    let second = ana.send(bea.user, "t2", "hay café").await;
    assert_eq!(stage.wait_for(&["bea"], 2).await[1].badge, Some(2));

    // Bea comes, reads, and is told of nothing that a session of hers acknowledges.
    let mut session = stage.cluster.connect(2, "bea").await;
    assert_eq!(session.sync_page(None, None).await.unread_total, 2);
    read(&mut session, second.conversation_id, second.seq).await;
    eventually("the badge to fall", async || (session.sync_page(None, None).await.unread_total == 0).then_some(()))
        .await;
    let third = ana.send(bea.user, "t3", "te veo").await;
    assert_eq!(session.new_message().await.id, third.id);
    read(&mut session, third.conversation_id, third.seq).await;
    stage.nothing_more(&["bea"], 2).await;
    session.close().await;

    // The phone forgets the app: one more attempt, and none after.
    stage.fcm.unregister("bea");
    let attempts = stage.fcm.attempts("bea");
    ana.send(bea.user, "t4", "¿sigues ahí?").await;
    eventually("the device to be deactivated", async || (stage.devices(&bea).await == 0).then_some(())).await;
    ana.send(bea.user, "t5", "¿hola?").await;
    stage.nothing_more(&["bea"], 2).await;
    assert_eq!(stage.fcm.attempts("bea"), attempts + 1);
}

async fn a_session_that_does_not_acknowledge_in_time_is_not_enough(stage: &Stage) {
    let mut carlos = stage.cluster.connect(1, "carlos").await;
    let dora = stage.cluster.login_with_phone("dora").await;
    let mut session = stage.cluster.connect(2, "dora").await;
    let started = Instant::now();
    let event = carlos.send(dora.user, "t1", "one").await;
    session.new_message().await;
    let sent = stage.wait_for(&["dora"], 1).await;
    assert!(started.elapsed() >= PUSH_AFTER, "it had its time");
    assert_eq!(events(&sent), [("dora".to_owned(), event.id.to_string())]);
    let acknowledged = carlos.send(dora.user, "t2", "two").await;
    let mark = Mark { conversation_id: acknowledged.conversation_id, seq: acknowledged.seq };
    assert_matches!(session.call(Command::Delivered(mark)).await, Reply::Marked(_));
    stage.nothing_more(&["dora"], 1).await;
}

async fn mutes_quiet_hours_blocks_and_mentions_decide(stage: &Stage) {
    let mut emil = stage.cluster.connect(1, "emil").await;
    let frida = stage.cluster.login_with_phone("frida").await;
    let group = create(&mut emil, &[&frida]).await;
    let say = |temp_id: &str, mentions| SendMessage {
        conversation_id: Some(group),
        to: None,
        mentions,
        ..message(frida.user, temp_id, "hello")
    };
    let mute = format!("/v1/conversations/{group}/mute");
    let in_seconds = json!({ "until": 1_900_000_000 });
    assert_eq!(stage.rest(&frida, "PUT", &mute, Some(in_seconds)).await.0, 422, "it would mute nothing");
    let until = json!({ "until": i64::MAX / 4 });
    assert_eq!(stage.rest(&frida, "PUT", &mute, Some(until)).await.0, 204);
    emil.try_send(say("muted", vec![])).await.unwrap();
    let mention: Event = emil.try_send(say("mention", vec![frida.user])).await.unwrap().message;
    let told = stage.wait_for(&["frida"], 1).await;
    assert_eq!(events(&told), [("frida".to_owned(), mention.id.to_string())]);
    assert_eq!(
        stage.rest(&frida, "GET", "/v1/notifications", None).await.1["muted"][0]["conversation_id"],
        group.to_string()
    );
    assert_eq!(stage.rest(&frida, "DELETE", &mute, None).await.0, 204);

    let minute = UNIX_EPOCH.elapsed().unwrap().as_secs() / 60;
    let now = json!({ "from_minute": (minute - 60) % 1440, "to_minute": (minute + 60) % 1440, "utc_offset": 0 });
    let never = json!({ "from_minute": 0, "to_minute": 0, "utc_offset": 0 });
    let quiet = "/v1/notifications/quiet-hours";
    assert_eq!(stage.rest(&frida, "PUT", quiet, Some(now)).await.0, 204);
    emil.try_send(say("quiet", vec![])).await.unwrap();
    stage.nothing_more(&["frida"], 1).await;
    assert_eq!(stage.rest(&frida, "PUT", quiet, Some(never)).await.0, 204);
    let nonsense = json!({ "from_minute": 0, "to_minute": 1440, "utc_offset": 0 });
    assert_eq!(stage.rest(&frida, "PUT", quiet, Some(nonsense)).await.0, 422);

    let heard = emil.try_send(say("heard", vec![])).await.unwrap().message;
    assert_eq!(events(&stage.wait_for(&["frida"], 2).await)[1].1, heard.id.to_string());
    let block = format!("/v1/blocks/{}", emil.user());
    assert_eq!(stage.rest(&frida, "PUT", &block, None).await.0, 204);
    emil.try_send(say("blocked", vec![frida.user])).await.unwrap();
    stage.nothing_more(&["frida"], 2).await;
}

async fn a_kept_mute_is_the_one_that_rest_knows_and_a_mention_of_all_gets_through(stage: &Stage) {
    let mut xavi = stage.cluster.connect(1, "xavi").await;
    let yara = stage.cluster.login_with_phone("yara").await;
    let group = create(&mut xavi, &[&yara]).await;
    let kept = format!("/v1/conversations/{group}/kept");
    assert_eq!(stage.rest(&yara, "PATCH", &kept, Some(json!({ "change": { "muted_until_ms": FAR_MS } }))).await.0, 200);
    assert_eq!(
        stage.rest(&yara, "GET", "/v1/notifications", None).await.1["muted"][0]["conversation_id"],
        json!(group)
    );
    xavi.try_send(message_in(group, "muted", "hello")).await.expect("an ack");
    stage.nothing_more(&["yara"], 0).await;
    let to_all = SendMessage { mentions_all: true, ..message_in(group, "all", "hello") };
    let to_all = xavi.try_send(to_all).await.expect("an ack").message;
    assert_eq!(events(&stage.wait_for(&["yara"], 1).await), [("yara".to_owned(), to_all.id.to_string())]);

    assert_eq!(stage.rest(&yara, "DELETE", &format!("/v1/conversations/{group}/mute"), None).await.0, 204);
    assert_eq!(stage.rest(&yara, "PATCH", &kept, Some(json!({}))).await.1["kept"]["muted_until_ms"], 0);
}

async fn every_platform_is_notified_by_its_own_block_and_a_removed_device_is_not(stage: &Stage) {
    let devices = ["greta", "iphone", "browser"];
    let mut hugo = stage.cluster.connect(1, "hugo").await;
    let greta = stage.cluster.login_with_phone("greta").await;
    stage.register(&greta, "iphone", "ios").await;
    stage.register(&greta, "browser", "web").await;
    stage.register(&greta, "greta", "android").await;
    assert_eq!(stage.devices(&greta).await, 3, "the same token is the same device");
    hugo.send(greta.user, "t1", &"é".repeat(300)).await;
    let sent = stage.wait_for(&devices, 3).await;
    let tokens: BTreeSet<&str> = sent.iter().map(|it| it.token.as_str()).collect();
    assert_eq!(tokens, BTreeSet::from(devices));
    let phone = sent.iter().find(|it| it.token == "iphone").unwrap();
    assert_eq!((phone.badge, phone.body.chars().count()), (Some(1), 100));

    let (_, answer) = stage.rest(&greta, "GET", "/v1/devices", None).await;
    for device in answer["devices"].as_array().unwrap().iter().filter(|it| it["platform"] != "ios") {
        let path = format!("/v1/devices/{}", device["device_id"].as_str().unwrap());
        assert_eq!(stage.rest(&greta, "DELETE", &path, None).await.0, 204);
    }
    hugo.send(greta.user, "t2", "two").await;
    let sent = stage.wait_for(&devices, 4).await;
    assert_eq!(sent[3].token, "iphone");
    stage.nothing_more(&devices, 4).await;
}

/// The [failure tests](super::trouble) cover the case in which Redis has forgotten the phone's owner.
async fn a_phone_that_changes_hands_tells_its_new_user_alone(stage: &Stage) {
    let mut ines = stage.cluster.connect(1, "ines").await;
    let (jana, karl) = (stage.cluster.login("jana").await, stage.cluster.login("karl").await);
    for login in [&jana, &karl, &karl] {
        stage.register(login, "phone", "android").await;
    }
    assert_eq!((stage.devices(&jana).await, stage.devices(&karl).await), (0, 1));
    ines.send(jana.user, "to jana", "for you alone").await;
    let event = ines.send(karl.user, "to karl", "hello").await;
    assert_eq!(events(&stage.wait_for(&["phone"], 1).await), [("phone".to_owned(), event.id.to_string())]);
    stage.nothing_more(&["phone"], 1).await;

    let both = json!({ "token": "phone", "platform": "android", "app_version": "4.2.0", "shared": true });
    assert_eq!(stage.rest(&jana, "POST", "/v1/devices/register", Some(both)).await.0, 200);
    assert_eq!((stage.devices(&jana).await, stage.devices(&karl).await), (1, 1), "both are signed in");
    let luis = stage.cluster.login("luis").await;
    stage.register(&luis, "phone", "android").await;
    assert_eq!((stage.devices(&jana).await, stage.devices(&karl).await, stage.devices(&luis).await), (0, 0, 1));
}

async fn a_browser_is_told_by_its_own_service_which_is_never_one_in_the_clusters_network(stage: &Stage) {
    let mut mario = stage.cluster.connect(1, "mario").await;
    let nora = stage.cluster.login_with_phone("nora").await;
    let inside = TcpListener::bind("127.0.0.1:0").await.unwrap();
    // The browser's keys are those of RFC 8291's example.
    let subscription = json!({ "endpoint": format!("https://{}/send/1", inside.local_addr().unwrap()), "keys": {
        "p256dh": "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
        "auth": "BTBZMqHH6r4Tts7J_aSIgg",
    } });
    stage.register(&nora, &subscription.to_string(), "web").await;
    assert_eq!(stage.devices(&nora).await, 2);
    mario.send(nora.user, "t1", "hello").await;
    stage.wait_for(&["nora"], 1).await;
    eventually("the browser to be given up", async || (stage.devices(&nora).await == 1).then_some(())).await;
    assert!(inside.accept().now_or_never().is_none());
}

#[tokio::test]
async fn without_the_queue_or_without_push_nobody_is_notified_and_devices_are_kept() {
    let without = async |flag: &str| {
        let stage = Stage::new(AT_ONCE, |builder| builder.nodes(1).routers(1).set(flag, false)).await;
        let mut ana = stage.cluster.connect(1, "ana").await;
        let bea = stage.cluster.login_with_phone("bea").await;
        assert_eq!(stage.devices(&bea).await, 1);
        ana.send(bea.user, "t1", "hello").await;
        stage.nothing_more(&["bea"], 0).await;
        assert_eq!(stage.fcm.attempts("bea"), 0, "{flag}");
        let mut session = stage.cluster.connect(1, "bea").await;
        assert_eq!(session.sync_page(None, None).await.unread_total, 1);
    };
    tokio::join!(without("push.enabled"), without("queue.enabled"));
}

async fn a_phone_that_is_away_is_listed_and_once_signed_out_is_notified_no_more(stage: &Stage) {
    let mut sender = stage.cluster.connect(1, "leaving-ana").await;
    let lost = stage.cluster.login_with_claims("leaving-bea", json!({ "sid": "lost" })).await;
    let kept = stage.cluster.login_with_claims("leaving-bea", json!({ "sid": "kept" })).await;
    stage.register(&lost, "leaving-lost", "ios").await;
    stage.register(&kept, "leaving-kept", "android").await;
    let (_, list) = stage.rest(&kept, "POST", "/v1/session/list", Some(json!({}))).await;
    let other = &list["sessions"][1];
    assert_eq!(json!([other["platform"], other["version"], other["connected"]]), json!(["ios", "4.2.0", false]));

    let one = json!({ "sign_in_id": other["sign_in_id"] });
    assert_eq!(stage.rest(&kept, "POST", "/v1/session/sign_out", Some(one)).await.0, 200);
    assert_eq!(stage.devices(&kept).await, 1);
    sender.send(kept.user, "m", "hello").await;
    let phones = ["leaving-lost", "leaving-kept"];
    assert_eq!(stage.wait_for(&phones, 1).await[0].token, "leaving-kept");
    stage.nothing_more(&phones, 1).await;
    let count = "SELECT count(*) FROM device WHERE token = 'leaving-lost'";
    for store in [1, 2] {
        let sql = stage.cluster.sql(store).await;
        let is_erased = async || (sql.query_one(count, &[]).await.unwrap().get::<_, i64>(0) == 0).then_some(());
        eventually("the push token to be erased", is_erased).await;
    }
}
