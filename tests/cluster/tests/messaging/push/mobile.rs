//! What a shipped app asks for: providers, texts, events, withdrawals, and the reason for each outcome.

use std::{assert_matches, time::UNIX_EPOCH};

use serde_json::{Value, json};
use tertulia_test_support::{Login, Member, apns::FakeApns, eventually, expo::FakeExpo};

use super::stage::{AT_ONCE, Stage, temp_id};
use crate::messaging::cache::API_KEY_HASH;

const REGISTER: &str = "/v1/devices/register";
const QUIET: &str = "/v1/notifications/quiet-hours";

struct Scene {
    stage: Stage,
    apns: FakeApns,
    expo: FakeExpo,
    /// Sends all messages.
    ana: Login,
}

/// A user with a text id, in the group "Café" with Ana.
struct Reader<'a> {
    scene: &'a Scene,
    id: &'static str,
    login: Login,
    group: String,
}

fn iphone(token: &str, mut options: Value) -> Value {
    (options["token"], options["platform"], options["app_version"]) = (json!(token), json!("ios"), json!("1"));
    options
}

impl Scene {
    async fn reader(&self, id: &'static str) -> Reader<'_> {
        let login = self.stage.cluster.login(&format!("id:{id}")).await;
        let group = json!({ "temp_id": temp_id(), "name": "Café", "user_ids": [id] });
        let created = self.stage.ask(&self.ana.token, "POST", "/v1/conversations", group).await;
        let group = format!("/v1/conversations/{}", created["message"]["conversation_id"].as_str().unwrap());
        Reader { scene: self, id, login, group }
    }

    /// The payload of the device's push with this number, from 1.
    async fn push(&self, token: &str, number: usize) -> Value {
        self.apns.wait_for(token, number).await.remove(number - 1).payload
    }
}

impl Reader<'_> {
    async fn ask(&self, method: &str, path: &str, body: Value) -> Value {
        self.scene.stage.ask(&self.login.token, method, path, body).await
    }

    async fn gets(&self, content: &str) -> Value {
        let (path, body) = (format!("{}/messages", self.group), json!({ "temp_id": temp_id(), "content": content }));
        self.scene.stage.ask(&self.scene.ana.token, "POST", &path, body).await["message"].take()
    }

    async fn loses(&self, message: &Value) {
        self.scene.stage.delete(&self.scene.ana, message).await;
    }

    async fn reads(&self, message: &Value) {
        self.ask("PUT", &format!("{}/read", self.group), json!({ "seq": message["seq"] })).await;
    }

    async fn set(&self, settings: Value) {
        self.scene.stage.set(&self.group, settings).await;
    }

    /// Whether `tertuliactl push COMMAND` succeeds, and what it prints.
    fn ctl(&self, command: &[&str]) -> (bool, String) {
        let output = self.scene.stage.cluster.ctl(&[&["push"], command, &[self.id]].concat());
        (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    fn attempts(&self) -> Vec<Value> {
        let (_, said) = self.ctl(&["attempts", "--json"]);
        serde_json::from_str::<Value>(&said).expect(&said)["attempts"].as_array().unwrap().clone()
    }

    async fn outcome_is(&self, kind: &str, message: &Value, outcome: &str) {
        let is_it = |it: &Value| it["kind"] == kind && it["seq"] == message["seq"] && it["outcome"] == outcome;
        eventually(&format!("{outcome} for {}", self.id), async || self.attempts().into_iter().find(is_it)).await;
    }
}

/// `tertuliactl` blocks the test's thread, and the stand-ins must answer meanwhile.
#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn mobile_push_follows_device_options_and_reports_a_reason_for_each_outcome() {
    let (apns, expo) = (FakeApns::start().await, FakeExpo::start().await);
    let stage = Stage::new(AT_ONCE, |builder| {
        let builder = builder.nodes(1).routers(1).set("auth.api_keys.test", API_KEY_HASH);
        let builder = builder.set("push.templates.es.order.group_title", "Pedido: {group}");
        apns.settings().into_iter().chain(expo.settings()).fold(builder, |it, (key, value)| it.set(&key, value))
    })
    .await;
    let scene = Scene { ana: stage.cluster.login("ana").await, stage, apns, expo };
    // A session gives her profile its name.
    scene.stage.cluster.connect(1, "ana").await.close().await;
    tokio::join!(
        a_registration_that_cannot_work_is_refused(&scene),
        each_device_gets_its_texts_its_badge_and_its_event(&scene),
        reads_and_deletions_withdraw_within_the_budget(&scene),
        the_icon_falls_with_messages_that_were_never_notified(&scene),
        each_outcome_has_its_reason(&scene),
        android_gets_the_count_of_each_conversation(&scene),
        a_device_that_has_registered_again_outlasts_apples_older_verdict(&scene),
    );
    a_message_that_is_deleted_at_once_is_not_pushed_or_is_withdrawn(&scene).await;
    a_new_owner_withdraws_what_was_shown_before(&scene).await;
    scene.stage.no_violations();
    scene.stage.cluster.assert_no_errors();
}

async fn a_registration_that_cannot_work_is_refused(scene: &Scene) {
    let bea = scene.reader("bea").await;
    for (device, why) in [
        (iphone("t", json!({ "provider": "webhook" })), "configured: fcm, apns, expo"),
        (iphone("t", json!({ "app": "courier" })), "[push.apps.NAME]"),
        (iphone(&FakeExpo::token(1), json!({ "provider": "fcm" })), "use the provider expo"),
        (iphone(&FakeApns::token(1), json!({ "provider": "fcm" })), "use the provider apns"),
        (iphone(&FakeApns::token(1), json!({})), "use the provider apns"),
        (iphone("../1", json!({ "provider": "apns" })), "hexadecimal"),
        (iphone("t", json!({ "language": "Spanish" })), "language tag"),
    ] {
        let (status, problem) = scene.stage.rest(&bea.login, "POST", REGISTER, Some(device)).await;
        assert!(status == 422 && problem.to_string().contains(why), "{status} {problem}");
    }
    assert_eq!(scene.stage.devices(&bea.login).await, 0);
    bea.ask("POST", REGISTER, iphone("t", json!({ "provider": "fcm", "language": "pt_BR", "events": null }))).await;
    let listed = bea.ask("GET", "/v1/devices", Value::Null).await["devices"][0].take();
    assert_eq!(json!([listed["provider"], listed["language"]]), json!(["fcm", "pt-br"]));
}

async fn each_device_gets_its_texts_its_badge_and_its_event(scene: &Scene) {
    let (caro, phone) = (scene.reader("caro").await, FakeApns::token(2));
    caro.ask("POST", REGISTER, iphone(&phone, json!({ "provider": "apns", "language": "es-MX", "events": true })))
        .await;
    caro.ask("POST", REGISTER, iphone("released-app", json!({}))).await;
    let first = caro.gets("¿Vienes?").await;
    let push = scene.push(&phone, 1).await;
    assert_eq!(push["aps"]["alert"], json!({ "title": "Café", "body": "ana: ¿Vienes?" }));
    assert_eq!(push["body"]["user_id"], "caro");
    assert_eq!(serde_json::from_str::<Value>(push["body"]["event"].as_str().unwrap()).unwrap(), first);
    scene.stage.wait_for(&["released-app"], 1).await;

    caro.loses(&first).await;
    caro.set(json!({ "type": "order" })).await;
    caro.gets(&"é".repeat(2000)).await;
    let push = scene.push(&phone, 2).await;
    assert_eq!(json!([push["aps"]["alert"]["title"], push["body"]["event"]]), json!(["Pedido: Café", null]));
    assert_eq!(json!([push["aps"]["badge"], caro.ask("GET", "/v1/badge", Value::Null).await["count"]]), json!([1, 1]));
    let old = scene.stage.wait_for(&["released-app"], 2).await;
    assert_eq!((&*old[0].title, &*old[0].body, old[1].badge), ("ana", "¿Vienes?", Some(1)));
    assert!(!old[0].data.contains_key("event"));

    caro.ask("PUT", "/v1/notifications/previews", json!({ "enabled": false })).await;
    assert_eq!(caro.ask("GET", "/v1/notifications", Value::Null).await, json!({ "muted": [], "previews": false }));
    caro.gets("secreto").await;
    let (push, old) = (scene.push(&phone, 3).await, scene.stage.wait_for(&["released-app"], 3).await);
    assert_eq!(push["aps"]["alert"], json!({ "title": "Mensaje nuevo", "body": "Abre la app para leerlo" }));
    assert!(!format!("{push} {}", old[2].message).contains("secreto"));

    caro.ask("PUT", "/v1/notifications/previews", json!({ "enabled": true })).await;
    caro.set(json!({ "disappear_after_s": 600 })).await;
    caro.gets("fugaz").await;
    let push = scene.push(&phone, 4).await;
    assert_eq!(json!([push["aps"]["alert"]["body"], push["body"]["event"]]), json!(["ana: Mensaje nuevo", null]));
    let old = scene.stage.wait_for(&["released-app"], 4).await;
    assert!(!format!("{push} {}", old[3].message).contains("fugaz"));
}

async fn reads_and_deletions_withdraw_within_the_budget(scene: &Scene) {
    let (dora, phone, other) = (scene.reader("dora").await, FakeApns::token(3), FakeApns::token(4));
    dora.ask("POST", REGISTER, iphone(&phone, json!({ "provider": "apns", "withdraw": true }))).await;
    dora.ask("POST", REGISTER, iphone(&other, json!({ "provider": "apns" }))).await;
    let messages = [dora.gets("1").await, dora.gets("2").await, dora.gets("3").await, dora.gets("4").await];
    scene.push(&phone, 4).await;
    for (nth, message) in messages[..2].iter().enumerate() {
        dora.reads(message).await;
        let data = json!({
            "type": "withdraw", "user_id": "dora", "conversation_id": message["conversation_id"],
            "up_to_seq": message["seq"].to_string(), "badge": (3 - nth).to_string(),
        });
        assert_eq!(scene.push(&phone, 5 + nth).await, json!({ "aps": { "content-available": 1 }, "body": data }));
    }
    dora.reads(&messages[2]).await;
    dora.loses(&messages[3]).await;
    assert_eq!(scene.push(&phone, 7).await["body"]["event_id"], messages[3]["id"]);
    dora.outcome_is("withdrawal", &messages[2], "over_budget").await;
    assert_eq!(scene.apns.wait_for(&other, 4).await.len(), 4, "it did not ask for withdrawals");
    eventually("the icon's number to fall", async || scene.apns.badge(&phone).filter(|badge| *badge == 0)).await;
    assert_eq!(scene.apns.badge(&other), None);
}

async fn the_icon_falls_with_messages_that_were_never_notified(scene: &Scene) {
    let (mut chats, phone) = (Vec::new(), FakeApns::token(30));
    for _ in 0..5 {
        let chat = scene.reader("omar").await;
        chats.push((chat.gets("before the phone").await, chat));
    }
    let [(read, reading), (deleted, deleting), (_, muting), (hidden, hiding), (_, notified)] = &chats[..] else {
        panic!()
    };
    let count_is = async |count| {
        let is_it = async || (reading.ask("GET", "/v1/badge", Value::Null).await["count"] == count).then_some(());
        eventually("the badge", is_it).await;
    };
    let icon_is = async |count| {
        eventually(&format!("{count} on the icon"), async || scene.apns.badge(&phone).filter(|it| *it == count)).await;
        count_is(count).await;
    };
    count_is(5).await;
    reading.ask("POST", REGISTER, iphone(&phone, json!({ "provider": "apns", "withdraw": true }))).await;
    notified.gets("notified").await;
    assert_eq!(scene.push(&phone, 1).await["aps"]["badge"], 6);
    let keep = async |chat: &Reader<'_>, change| {
        chat.ask("PATCH", &format!("{}/kept", chat.group), json!({ "change": change })).await
    };
    reading.reads(read).await;
    icon_is(5).await;
    deleting.loses(deleted).await;
    icon_is(4).await;
    keep(muting, json!({ "muted_until_ms": 4_000_000_000_000_i64 })).await;
    icon_is(3).await;
    keep(hiding, json!({ "hidden_seq": hidden["seq"] })).await;
    icon_is(2).await;
    assert_eq!(scene.apns.wait_for(&phone, 1).await.len(), 1, "the budget for silent pushes is untouched");
    hiding.gets("listed again").await;
    count_is(4).await;
}

async fn android_gets_the_count_of_each_conversation(scene: &Scene) {
    let (first, second) = (scene.reader("gala").await, scene.reader("gala").await);
    let device = json!({ "token": "android-of-gala", "platform": "android", "app_version": "1", "provider": "fcm" });
    first.ask("POST", REGISTER, device).await;
    for (count, reader) in [&first, &first, &second].into_iter().enumerate() {
        reader.gets("hello").await;
        scene.stage.wait_for(&["android-of-gala"], count + 1).await;
    }
    let sent = scene.stage.sent(&["android-of-gala"]);
    assert_eq!(Vec::from_iter(sent.iter().filter_map(|it| it.badge)), [1, 2, 1]);
    assert_eq!(sent[2].data["badge"], "3");
}

async fn a_device_that_has_registered_again_outlasts_apples_older_verdict(scene: &Scene) {
    let (hugo, phone) = (scene.reader("hugo").await, FakeApns::token(20));
    scene.apns.unregister(&phone);
    tokio::time::sleep(std::time::Duration::from_millis(5)).await;
    hugo.ask("POST", REGISTER, iphone(&phone, json!({ "provider": "apns" }))).await;
    hugo.outcome_is("message", &hugo.gets("1").await, "refused").await;
    assert_eq!(scene.stage.devices(&hugo.login).await, 1);
    scene.apns.unregister(&phone);
    hugo.outcome_is("message", &hugo.gets("2").await, "invalid_token").await;
    assert_eq!(scene.stage.devices(&hugo.login).await, 0);
}

/// The deletions race with the worker.
async fn a_message_that_is_deleted_at_once_is_not_pushed_or_is_withdrawn(scene: &Scene) {
    let (ines, phone) = (scene.reader("ines").await, "android-of-ines");
    let device = json!({ "token": phone, "platform": "android", "app_version": "1", "withdraw": true });
    ines.ask("POST", REGISTER, device).await;
    for pause_ms in 0..30 {
        let message = ines.gets("oops").await;
        tokio::time::sleep(std::time::Duration::from_millis(4 * pause_ms)).await;
        ines.loses(&message).await;
    }
    let last = ines.gets("stays").await;
    eventually("only the last to be shown", async || {
        let sent = scene.stage.sent(&[phone]);
        // A withdrawal that only corrects the icon names no event.
        let events = |kind: &'static str| {
            sent.iter().filter(move |it| it.data["type"] == kind).filter_map(|it| it.data.get("event_id"))
        };
        let shown = Vec::from_iter(events("message").filter(|event| events("withdraw").all(|gone| gone != *event)));
        (json!(shown) == json!([last["id"]])).then_some(())
    })
    .await;
}

async fn each_outcome_has_its_reason(scene: &Scene) {
    let (emil, phone) = (scene.reader("emil").await, FakeExpo::token(5));
    emil.outcome_is("message", &emil.gets("secreto").await, "no_device").await;
    assert_matches!(emil.ctl(&["test"]), (false, said) if said.contains("emil has no device"));
    let device = iphone(&phone, json!({ "provider": "expo", "language": "es", "withdraw": true }));
    emil.ask("POST", REGISTER, device).await;

    // Tokyo is nine hours ahead all year.
    let minute = UNIX_EPOCH.elapsed().unwrap().as_secs() / 60 + 540;
    let quiet = |zone: Option<&str>, offset: i16| json!({ "from_minute": (minute - 60) % 1440, "to_minute": (minute + 60) % 1440, "time_zone": zone, "utc_offset": offset });
    assert_eq!(scene.stage.rest(&emil.login, "PUT", QUIET, Some(quiet(Some("Tokyo"), 0))).await.0, 422);
    emil.ask("PUT", QUIET, quiet(Some("Asia/Tokyo"), 0)).await;
    let at_night = emil.gets("secreto").await;
    emil.outcome_is("message", &at_night, "quiet_hours").await;
    assert_eq!(emil.ask("GET", "/v1/notifications", Value::Null).await["quiet_hours"], quiet(Some("Asia/Tokyo"), 540));
    emil.reads(&at_night).await;

    let (is_sent, said) = emil.ctl(&["test"]);
    assert!(is_sent && said.contains("sent: the push service accepted it"), "{said}");
    assert_eq!(scene.expo.wait_for(&phone, 1).await[0]["body"], "Esta es una notificación de prueba");

    emil.ask("PUT", QUIET, quiet(None, 0)).await;
    let mute = format!("{}/mute", emil.group);
    emil.ask("PUT", &mute, json!({ "until": i64::MAX / 4 })).await;
    emil.outcome_is("message", &emil.gets("secreto").await, "muted").await;
    emil.ask("DELETE", &mute, Value::Null).await;
    scene.expo.unregister(&phone);
    emil.outcome_is("message", &emil.gets("secreto").await, "invalid_token").await;
    assert_eq!(scene.stage.devices(&emil.login).await, 0, "Expo's receipt has ended the device");

    let broken = FakeApns::token(5);
    scene.apns.refuse(&broken, 503, "ServiceUnavailable");
    emil.ask("POST", REGISTER, iphone(&broken, json!({ "provider": "apns" }))).await;
    assert_matches!(emil.ctl(&["test"]), (false, said) if said.contains("ServiceUnavailable"));
    let (_, said) = emil.ctl(&["attempts"]);
    assert!(!["secreto", "withdrawal", &phone, &broken].iter().any(|it| said.contains(it)), "{said}");
}

async fn a_new_owner_withdraws_what_was_shown_before(scene: &Scene) {
    let (fay, phone, cluster) = (scene.reader("fay").await, FakeApns::token(6), &scene.stage.cluster);
    fay.ask("POST", REGISTER, iphone(&phone, json!({ "provider": "apns", "withdraw": true }))).await;
    let before = fay.gets("1").await;
    fay.outcome_is("message", &before, "sent").await;
    cluster.restart(Member::Node(1)).await;
    fay.outcome_is("message", &fay.gets("2").await, "sent").await;
    fay.loses(&before).await;
    let data = scene.push(&phone, 3).await["body"].take();
    assert_eq!(json!([data["type"], data["event_id"]]), json!(["withdraw", before["id"]]));

    cluster.kill(Member::Worker(1));
    let unsent = fay.gets("3").await;
    fay.outcome_is("message", &unsent, "waiting").await;
    fay.reads(&unsent).await;
    fay.outcome_is("message", &unsent, "seen").await;
}
