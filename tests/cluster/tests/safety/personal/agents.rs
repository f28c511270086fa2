//! Answers' parts, and conversations that belong to a user, in exports, erasures and deletions.

use std::{fs::File, io::read_to_string};

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, becomes};
use zip::ZipArchive;

use super::{
    API_KEY, ask, granted, is_stored,
    merge::{named, small},
    person::{Person, conversation, message},
};
use crate::{
    encryption::messages::files_with,
    fixtures::answers::{APPROVAL, answer, parts},
};

async fn start() -> Cluster {
    let builder = small().nodes(1).set("retention.interval_ms", 500).set("retention.file_grace_ms", 0);
    builder.set("attachments.sweep_interval_ms", 1000).start().await
}

async fn as_app(cluster: &Cluster, method: &str, path: &str, body: Value) -> Value {
    granted(cluster, API_KEY, method, &path.replacen("/v1/", "/v1/app/", 1), Some(body).filter(|it| !it.is_null()))
        .await
}

/// The first user owns it.
async fn group(cluster: &Cluster, name: &str, users: &[&str], mut settings: Value) -> Value {
    settings["app_owned"] = false.into();
    let group = json!({ "temp_id": name, "name": name, "user_ids": users, "settings": settings });
    as_app(cluster, "POST", "/v1/conversations", group).await["message"].take()
}

async fn say(person: &Person<'_>, beside: &Value, text: &str) -> Value {
    person.append("POST", &format!("{}/messages", conversation(beside)), json!({ "content": text })).await
}

/// An answer that waits for Sam. It has `part of WORD` in its parts, and `file of WORD` in its file.
async fn reply(cluster: &Cluster, bot: &Person<'_>, question: &Value, word: &str) -> Value {
    let mut body = answer(&question["id"], &format!("part of {word}"), Some(&json!("sam")));
    body["attachments"] = json!([bot.upload("result.json", &format!("file of {word}")).await]);
    let path = format!("{}/messages?as_user={}", conversation(question), bot.id);
    as_app(cluster, "POST", &path, body).await["message"].take()
}

async fn approve(sam: &Person<'_>, answer: &Value) {
    let path = format!("{}/decisions", message(answer).replace("/messages/", "/answers/"));
    sam.append("POST", &path, json!({ "approval_id": APPROVAL, "approved": true })).await;
}

/// Returns the report's evidence.
async fn report(cluster: &Cluster, reporter: &Person<'_>, event: &Value) -> Value {
    let (chat, id) = (&event["conversation_id"], &event["id"]);
    let body = json!({ "temp_id": id, "reason": "spam", "conversation_id": chat, "message_id": id });
    let filed = reporter.ask("POST", "/v1/report/create", body).await;
    let path = format!("/v1/reports/{}", filed["report_id"].as_str().unwrap());
    as_app(cluster, "GET", &path, Value::Null).await["evidence"].take()
}

/// All lines and files.
fn export(cluster: &Cluster, user: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let part = cluster.ctl_ok(&["user", "export", user, "--to", folder.path().to_str().unwrap()]);
    let mut zip = ZipArchive::new(File::open(part.trim()).unwrap()).unwrap();
    (0..zip.len()).map(|index| read_to_string(zip.by_index(index).unwrap()).unwrap()).collect()
}

/// Whether the stores have the answer's parts, and the bucket its file.
async fn remains(cluster: &Cluster, word: &str) -> [bool; 2] {
    let mut files = Vec::new();
    files_with(&cluster.folder().join("bucket"), format!("file of {word}").as_bytes(), &mut files);
    [is_stored(cluster, &format!("part of {word}")).await, !files.is_empty()]
}

#[tokio::test]
async fn answer_parts_are_deleted_with_their_message_or_asker_and_survive_an_approvers_erasure() {
    let cluster = &start().await;
    let (ana, sam, bot) = tokio::join!(named(cluster, "ana"), named(cluster, "sam"), named(cluster, "bot"));
    let mut answers = Vec::new();
    for (word, keeps) in [("kept", 0), ("deleted", 0), ("expired", 1)] {
        let group = group(cluster, word, &["ana", "sam", "bot"], json!({ "retention_messages": keeps })).await;
        let answer = reply(cluster, &bot, &say(&ana, &group, "A refund?").await, word).await;
        approve(&sam, &answer).await;
        assert_eq!(remains(cluster, word).await, [true; 2]);
        answers.push(answer);
    }
    let [kept, deleted, expired] = &answers[..] else { unreachable!() };
    ana.append("POST", &format!("{}/retries", message(kept).replace("/messages/", "/answers/")), json!({})).await;
    as_app(cluster, "DELETE", &format!("{}?temp_id=d", message(deleted)), Value::Null).await;
    say(&ana, expired, "Thanks").await;
    for word in ["deleted", "expired"] {
        becomes(word, [false; 2], async || remains(cluster, word).await).await;
    }

    assert_eq!(report(cluster, &ana, kept).await["message"]["parts"], parts("part of kept"));
    let beside = report(cluster, &ana, &say(&sam, kept, "Done").await).await["context"][1].take();
    assert_eq!([&beside["id"], &beside["parts"]], [&kept["id"], &Value::Null]);
    let of_sam = export(cluster, "sam");
    assert!(of_sam.contains(r#""approved":true"#) && !of_sam.contains("of kept"), "{of_sam}");

    cluster.ctl_ok(&["user", "erase", "sam", "--yes"]);
    let now = bot.history(kept).await.swap_remove(2);
    assert_eq!([&now["parts"], &now["answer"]["approvals"][0]["decision"]["approved"]], [&kept["parts"], &json!(true)]);
    assert_eq!(remains(cluster, "kept").await, [true; 2]);
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    assert!(!remains(cluster, "kept").await[0]);
    becomes("kept", [false; 2], async || remains(cluster, "kept").await).await;
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn an_answer_is_erased_with_an_asker_who_has_left_and_whose_events_have_expired() {
    let cluster = &start().await;
    let (ana, sam, bot) = tokio::join!(named(cluster, "ana"), named(cluster, "sam"), named(cluster, "bot"));
    let group = group(cluster, "desk", &["sam", "ana", "bot"], json!({ "retention_messages": 3 })).await;
    reply(cluster, &bot, &say(&ana, &group, "My passport").await, "ana").await;
    sam.append("POST", &format!("{}/members/remove", conversation(&group)), json!({ "user_ids": ["ana"] })).await;
    reply(cluster, &bot, &say(&sam, &group, "And mine").await, "sam").await;
    becomes("the question to expire", false, async || is_stored(cluster, "My passport").await).await;
    assert_eq!(remains(cluster, "ana").await, [true; 2]);

    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    becomes("the answer", [false; 2], async || remains(cluster, "ana").await).await;
    assert_eq!(remains(cluster, "sam").await, [true; 2]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn only_its_sender_and_the_app_read_the_provider_data_that_an_answer_was_stored_with() {
    let cluster = &start().await;
    let (ana, sam, bot) = tokio::join!(named(cluster, "ana"), named(cluster, "sam"), named(cluster, "bot"));
    let group = group(cluster, "desk", &["ana", "sam", "bot"], json!({ "belongs_to": "ana" })).await;
    let mut body = answer(&say(&ana, &group, "A refund?").await["id"], "", Some(&json!("sam")));
    body["parts"] = json!(format!("{}\n", json!({ "type": "text-end", "providerMetadata": { "why": "our margin" } })));
    let stored = as_app(cluster, "POST", &format!("{}/messages?as_user=bot", conversation(&group)), body).await;
    approve(&sam, &stored["message"]).await;

    let read = json!([ana.history(&group).await, export(cluster, "ana")]).to_string();
    assert!(read.contains("text-end") && !read.contains("our margin"), "{read}");
    assert!(json!(bot.history(&group).await).to_string().contains("our margin"));
    let of_app = as_app(cluster, "GET", &format!("{}/messages", conversation(&group)), Value::Null).await;
    assert!(of_app.to_string().contains("our margin"));
}

#[tokio::test]
async fn a_conversation_that_belongs_to_a_user_is_exported_and_erased_whole() {
    let cluster = &start().await;
    let (ana, sam, bot) = tokio::join!(named(cluster, "ana"), named(cluster, "sam"), named(cluster, "bot"));
    let (guest, temp) = tokio::join!(named(cluster, "guest"), named(cluster, "temp"));
    let of = |user: &str| json!({ "belongs_to": user });

    let direct = as_app(cluster, "PUT", "/v1/direct/guest/bot", json!({ "settings": of("guest") })).await;
    reply(cluster, &bot, &say(&guest, &direct, "Hello").await, "direct").await;
    let inherited = group(cluster, "inherited", &["sam", "guest"], of("guest")).await;
    reply(cluster, &bot, &inherited, "inherited").await;

    // Ana joins late, writes nothing, and leaves.
    let support = group(cluster, "support", &["sam", "temp"], of("ana")).await;
    reply(cluster, &bot, &support, "before").await;
    sam.append("POST", &format!("{}/members", conversation(&support)), json!({ "user_ids": ["ana"] })).await;
    say(&temp, &support, "Hello").await;
    let during = reply(cluster, &bot, &say(&sam, &support, "Hello").await, "during").await;
    report(cluster, &sam, &during).await;
    let file = json!({ "attachments": [sam.upload("a.json", "file of replaced").await] });
    let replaced = sam.append("POST", &format!("{}/messages", conversation(&support)), file).await;
    sam.append("POST", &format!("{}/members/remove", conversation(&support)), json!({ "user_ids": ["ana"] })).await;
    reply(cluster, &bot, &during, "after").await;
    sam.append("PUT", &message(&replaced), json!({ "content": "part of replaced" })).await;

    let notes = group(cluster, "notes", &["sam"], of("ana")).await;
    reply(cluster, &bot, &notes, "notes").await;
    let others = group(cluster, "others", &["sam", "ana"], of("sam")).await;
    reply(cluster, &bot, &others, "others").await;

    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    assert_eq!(sam.get(&conversation(&inherited)).await["settings"]["belongs_to"], "ana");
    let continued = ana.send_to(&bot, json!({ "content": "Me again" })).await;
    reply(cluster, &bot, &continued, "continued").await;
    cluster.ctl_ok(&["user", "erase", "temp", "--yes"]);

    let (readable, hidden) = (["direct", "inherited", "during", "continued"], ["before", "after", "replaced", "notes"]);
    let exported = export(cluster, "ana");
    for word in readable.iter().chain(&hidden).chain(&["others"]) {
        let counts = ["part", "file"].map(|what| exported.matches(&format!("{what} of {word}")).count());
        assert_eq!(counts, [usize::from(readable.contains(word)); 2], "{word}: {exported}");
    }

    // As after a move, the index of users' conversations is built anew.
    for store in 1..=2 {
        cluster.sql(store).await.batch_execute("TRUNCATE involvement, involvement_cursor").await.unwrap();
    }
    export(cluster, "ana");
    reply(cluster, &bot, &group(cluster, "newer", &["sam"], of("ana")).await, "newer").await;
    cluster.ctl_ok(&["user", "erase", "ana", "--yes"]);
    for word in readable.iter().chain(&hidden).chain(&["newer"]) {
        assert!(!remains(cluster, word).await[0], "{word}");
        becomes(word, [false; 2], async || remains(cluster, word).await).await;
    }
    assert_eq!(ask(cluster, &sam.login.token, "GET", &conversation(&support), None).await.0, 404);
    assert_eq!(remains(cluster, "others").await, [true; 2]);
    cluster.ctl_ok(&["user", "erase", "bot", "--yes"]);
    say(&sam, &others, "Still here").await;
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}
