//! Retention and disappearing messages in whole clusters: what is left in stores, Redis, the bucket and on devices.

use std::process::{Command as Program, Stdio};

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    becomes, eventually,
};
use tertulia_wire::client::{ClientEventKind, ErrorCode, Event, Timer, TimerStart};

use crate::{
    fixtures::{
        back_end::keep_messages,
        commands::{once, send, set},
        phone::Phone,
        tables::tables_with,
    },
    messaging::{
        cache::{API_KEY, API_KEY_HASH},
        search::finds,
    },
};

pub async fn texts(actor: &mut Actor, conversation: ConversationId) -> Vec<String> {
    let messages = actor.history(conversation).await.into_iter().filter(|it| it.kind == ClientEventKind::Message);
    messages.filter_map(|it| it.content).collect()
}

async fn rows(cluster: &Cluster, of: &str) -> i64 {
    let count = format!("SELECT count(*) FROM {of}");
    let in_store = async |store| cluster.sql(store).await.query_one(&count, &[]).await.unwrap().get::<_, i64>(0);
    in_store(1).await + in_store(2).await
}

async fn rest(cluster: &Cluster, name: &str, method: &str, path: &str, body: Option<Value>) -> Value {
    let (token, body) = (cluster.token(name).await, body.map(|it| it.to_string()));
    let response = cluster.ask_as(&token, Member::Router(1), method, path, body.as_deref()).await.unwrap();
    assert!(response.status < 300, "{path}: {}", response.body);
    response.json()
}

pub fn curl(arguments: &[&str]) -> bool {
    let mut curl = Program::new("curl");
    curl.args(["-fs", "--noproxy", "*"]).args(arguments).stdout(Stdio::null()).status().unwrap().success()
}

/// The attachment of a file that Ana has uploaded.
pub async fn upload(cluster: &Cluster) -> Value {
    let wanted = json!({ "filename": "a.txt", "content_type": "text/plain", "size_bytes": 4 });
    let upload = rest(cluster, "ana", "POST", "/v1/attachments", Some(wanted)).await;
    let url = upload["upload_url"].as_str().unwrap();
    assert!(curl(&["-X", "PUT", "-H", "content-type: text/plain", "--data-binary", "file", url]));
    let complete = format!("/v1/attachments/{}/complete", upload["attachment_id"].as_str().unwrap());
    rest(cluster, "ana", "POST", &complete, Some(json!({ "filename": "a.txt", "ticket": upload["ticket"] }))).await
}

pub async fn link(cluster: &Cluster, message: &Event, index: usize) -> String {
    let path = format!("/v1/conversations/{}/messages/{}/attachments/{index}", message.conversation_id, message.seq);
    rest(cluster, "ana", "GET", &path, None).await["url"].as_str().unwrap().to_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_expired_message_is_removed_from_the_store_and_devices_and_its_file_once_no_message_uses_it() {
    let builder = Cluster::builder().nodes(1).routers(2).stores(1).slots(16).long_timeouts().with_bucket();
    let builder = builder.set("retention.interval_ms", 200).set("retention.file_grace_ms", 0);
    let cluster =
        builder.set("attachments.sweep_interval_ms", 1000).set("auth.api_keys.test", API_KEY_HASH).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let phone = Phone::new(&cluster, "bea").await;
    let direct = ana.send(bea.user(), "before", "before").await.conversation_id;
    for (refused, code) in [
        (json!({ "retention_days": 1 }), ErrorCode::Forbidden),
        (json!({ "disappear_after_s": 40_000_000 }), ErrorCode::BadRequest),
    ] {
        assert_eq!(bea.refused(set(direct, refused)).await.code, code);
    }
    bea.make(set(direct, json!({ "disappear_after_s": 1, "disappear_from": "reading" }))).await;

    let files = json!([upload(&cluster).await, upload(&cluster).await]);
    let command = send(direct, json!({ "content": "canary", "attachments": files }));
    let sent = ana.make(command.clone()).await;
    assert_eq!(sent.timer, Some(Timer { after_s: 1, from: TimerStart::Reading }));
    assert_eq!(bea.hear_event(sent.id).await.timer, sent.timer);
    let [alone, forwarded] = [link(&cluster, &sent, 0).await, link(&cluster, &sent, 1).await];
    let notes = bea.send(bea.user(), "n", "notes").await.conversation_id;
    let from = json!({ "sender_id": ana.user(), "created_at_ms": sent.created_at_ms });
    bea.make(send(notes, json!({ "attachments": [sent.attachments[1]], "forwarded_from": from }))).await;
    let edit = json!({ "message_id": sent.id, "content": "canary two", "attachments": files });
    let edit = ana.make(once("dm:edit", direct, edit)).await;
    assert_eq!(edit.timer, sent.timer);
    finds(&mut bea, json!({ "text": "canary" }), &["[canary] two\na.txt\na.txt"]).await;
    phone.shows(direct, &["before", "canary two"]).await;

    // One that is counted from sending overtakes it.
    ana.make(set(direct, json!({ "disappear_from": "sending" }))).await;
    let brief = ana.send_in(direct, "brief", "brief").await;
    becomes("the later one to go", ["before", "canary two"], async || texts(&mut bea, direct).await).await;
    phone.shows(direct, &["before", "canary two", "-"]).await;

    phone.client.see(direct, brief.seq).unwrap();
    becomes("the store to forget it", 0, async || tables_with(&cluster, 1, "canary").await.len()).await;
    phone.shows(direct, &["before", "-", "-"]).await;
    assert_eq!(texts(&mut ana, direct).await, ["before"]);
    assert_eq!(ana.make(command).await.id, sent.id, "a retry is still one");

    let kept = r#"tertulia_router_released_files_total{outcome="kept"}"#;
    eventually("one file to be deleted and one kept", async || {
        let kept = cluster.metric(Member::Router(1), kept).await + cluster.metric(Member::Router(2), kept).await;
        (!curl(&[&alone]) && kept >= 1.0).then_some(())
    })
    .await;
    assert!(curl(&[&forwarded]));
    let group = bea.create("g", "two at most", &[ana.user()]).await.conversation_id;
    keep_messages(&cluster, group, 1).await;
    let last = ana.make(send(group, json!({ "attachments": [upload(&cluster).await] }))).await;
    let of_last = link(&cluster, &last, 0).await;
    ana.send_in(group, "newer", "newer").await;
    eventually("an expired message's file to go", async || (!curl(&[&of_last])).then_some(())).await;
    assert_eq!(ana.history(group).await.len(), 1);
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_messages_file_cannot_be_forwarded_and_goes_once_no_report_has_it() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts().with_bucket();
    let builder = builder.set("retention.file_grace_ms", 0).set("attachments.sweep_interval_ms", 1000);
    let cluster = builder.set("reports.evidence_keep_days", 0).set("auth.api_keys.test", API_KEY_HASH).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let notes = bea.send(bea.user(), "n", "notes").await.conversation_id;
    let (mut photos, mut links) = (Vec::new(), Vec::new());
    for name in ["deleted", "edited", "reported"] {
        let group = ana.create(name, name, &[bea.user()]).await.conversation_id;
        let sent = ana.make(send(group, json!({ "attachments": [upload(&cluster).await] }))).await;
        links.push(link(&cluster, &sent, 0).await);
        photos.push(bea.hear_event(sent.id).await);
    }
    let [deleted, edited, reported] = &photos[..] else { unreachable!() };
    let report = json!({ "temp_id": "r", "conversation_id": reported.conversation_id, "message_id": reported.id, "reason": "spam" });
    let report = rest(&cluster, "bea", "POST", "/v1/report/create", Some(report)).await;
    ana.make(once("dm:edit", edited.conversation_id, json!({ "message_id": edited.id, "content": "no photo" }))).await;
    for photo in [reported, deleted] {
        ana.make(once("dm:delete", photo.conversation_id, json!({ "message_id": photo.id }))).await;
    }
    for photo in &photos {
        let from = json!({ "sender_id": ana.user(), "created_at_ms": photo.created_at_ms });
        let forward = send(notes, json!({ "attachments": photo.attachments, "forwarded_from": from }));
        assert_eq!(bea.refused(forward).await.code, ErrorCode::Forbidden);
    }

    let kept = r#"tertulia_router_released_files_total{outcome="kept"}"#;
    becomes("the reported file to be kept", 1.0, async || cluster.metric(Member::Router(1), kept).await).await;
    let in_bucket = async || Vec::from_iter(links.iter().map(|link| curl(&[link])));
    becomes("the others to go", vec![false, false, true], &in_bucket).await;
    let path = format!("/v1/app/reports/{}/resolution", report["report_id"].as_str().unwrap());
    let resolved = cluster.ask_as(API_KEY, Member::Router(1), "POST", &path, Some(r#"{"outcome": "dismissed"}"#)).await;
    assert_eq!(resolved.unwrap().status, 200);
    becomes("the reported file to go", vec![false; 3], &in_bucket).await;
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_by_message_count_continues_through_a_move_and_a_take_over() {
    let builder = Cluster::builder()
        .nodes(3)
        .routers(2)
        .stores(2)
        .slots(16)
        .long_timeouts()
        .long_timeouts_for_moves()
        .set("router.hold_ms", 15_000);
    let builder = builder.set("retention.interval_ms", 100).set("retention.retry_window_ms", 1000);
    let cluster = builder.set("retention.messages", 3).set("retention.direct.messages", 0).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let group = ana.create("g", "brief", &[bea.user()]).await.conversation_id;
    let first = bea.send_in(group, "first", "first").await;
    ana.make(once("dm:react", group, json!({ "message_id": first.id, "emoji": "👍" }))).await;
    for number in 0..5 {
        ana.send(bea.user(), &format!("d{number}"), "kept").await;
    }
    let mut said = 0;
    let mut say = async |ana: &mut Actor, count| {
        for _ in 0..count {
            said += 1;
            ana.send_in(group, &format!("m{said}"), &format!("m{said}")).await;
        }
        [said - 2, said - 1, said].map(|number| format!("m{number}"))
    };
    let newest = say(&mut ana, 20).await;
    becomes("three to be left", newest, async || texts(&mut bea, group).await).await;
    becomes("the other rows to go", 3 + 5, async || rows(&cluster, "event").await).await;
    assert_eq!(bea.read(group, Seq::new(4)).await.read_seq, Seq::new(4), "a mark below the floor is one");
    let gone = once("dm:react", group, json!({ "message_id": first.id, "emoji": "🎉" }));
    assert_eq!(ana.refused(gone).await.code, ErrorCode::NotFound);

    let of_group = "SELECT c.slot, f.node FROM conversation c JOIN slot_fence f USING (slot) WHERE c.kind = 2";
    let from = if cluster.sql(1).await.execute(of_group, &[]).await.unwrap() > 0 { 1 } else { 2 };
    let slot: i32 = cluster.sql(from).await.query_one(of_group, &[]).await.unwrap().get(0);
    let mut command = cluster.binary("tertuliactl");
    let mut moving = command
        .args(["move", &slot.to_string(), "--to", &(3 - from).to_string()])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    while moving.try_wait().unwrap().is_none() {
        say(&mut ana, 1).await;
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
    assert!(moving.wait().unwrap().success());
    say(&mut ana, 10).await;
    let owner: i64 = cluster.sql(3 - from).await.query_one(of_group, &[]).await.unwrap().get(1);
    cluster.terminate(Member::Node(owner as u32)).await;
    let newest = say(&mut ana, 10).await;
    becomes("the next owner to go on", 3 + 5, async || rows(&cluster, "event").await).await;

    let phone = Phone::new(&cluster, "bea").await;
    phone.shows(group, &newest.each_ref().map(String::as_str)).await;
    eventually("the phone to know that nothing older is left", async || {
        phone.client.load_older(group);
        phone.client.conversation(group).unwrap().filter(|it| it.joined_seq == it.first_seq)
    })
    .await;
    cluster.ctl_ok(&["verify"]);
    let exported = cluster.ctl_ok(&["export"]);
    let of_type = |kind: &str| exported.lines().filter(|line| line.contains(&format!(r#""type":"{kind}""#))).count();
    assert_eq!((of_type("conversation"), of_type("message"), of_type("reaction")), (2, 3 + 5, 0), "{exported}");
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn doctor_warns_of_a_report_that_has_been_open_for_days() {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts();
    let cluster = builder.set("auth.api_keys.test", API_KEY_HASH).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let spam = ana.send(bea.user(), "s", "spam").await;
    let report =
        json!({ "temp_id": "r", "conversation_id": spam.conversation_id, "message_id": spam.id, "reason": "spam" });
    let report = rest(&cluster, "bea", "POST", "/v1/report/create", Some(report)).await;
    let findings = || String::from_utf8(cluster.ctl(&["doctor"]).stdout).unwrap();
    assert!(!findings().contains("open for"));
    let older = "UPDATE report SET created_at_ms = created_at_ms - 4 * 86400000";
    cluster.sql(1).await.execute(older, &[]).await.unwrap();
    assert!(findings().contains("open for more than 3 days in store 1: 1, the oldest for 4 days"), "{}", findings());
    let path = format!("/v1/app/reports/{}/resolution", report["report_id"].as_str().unwrap());
    cluster.ask_as(API_KEY, Member::Router(1), "POST", &path, Some(r#"{"outcome": "dismissed"}"#)).await.unwrap();
    assert!(!findings().contains("open for"));
}
