//! Files that no message has: their deletion, and what becomes of a message that names one afterwards.

use std::{assert_matches, fs};

use serde_json::{Value, json};
use tertulia_client::{DecryptState, FilePart, MessageStatus, NewFile, SendMessage, Stage};
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    becomes, eventually, terminal,
};
use tertulia_wire::client::{ErrorCode, Reply};

use super::retention::{curl, link, upload};
use crate::{
    clients::outbox_files::open,
    encryption::{
        messages::Phone,
        trust::{PHOTO, event, photo},
    },
    fixtures::{
        commands::{about, command, now_ms, once, send},
        tables::tables_with,
    },
    messaging::cache::{API_KEY, API_KEY_HASH},
};

const LOCATED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../client/vectors/located");

async fn cluster() -> Cluster {
    let builder = Cluster::builder().nodes(1).routers(1).stores(1).slots(4).long_timeouts().with_bucket();
    let builder = builder.set("retention.file_grace_ms", 0).set("attachments.sweep_interval_ms", 1000);
    builder.set("conversations.encryption", "allowed").set("auth.api_keys.test", API_KEY_HASH).start().await
}

/// Returns the status and the body.
async fn post(cluster: &Cluster, token: &str, path: &str, body: Value) -> (u16, Value) {
    let response = cluster.ask_as(token, Member::Router(1), "POST", path, Some(&body.to_string())).await.unwrap();
    (response.status, response.json())
}

/// `routes` is `/v1` for a user, and `/v1/app` for the back end.
async fn upload_as(cluster: &Cluster, token: &str, routes: &str, query: &str, filename: &str) -> Value {
    let wanted = json!({ "filename": filename, "content_type": "text/plain", "size_bytes": 4 });
    let (_, upload) = post(cluster, token, &format!("{routes}/attachments{query}"), wanted).await;
    let url = upload["upload_url"].as_str().unwrap();
    assert!(curl(&["-X", "PUT", "-H", "content-type: text/plain", "--data-binary", "file", url]));
    let complete = format!("{routes}/attachments/{}/complete{query}", upload["attachment_id"].as_str().unwrap());
    post(cluster, token, &complete, json!({ "filename": filename, "ticket": upload["ticket"] })).await.1
}

fn key(file: &Value) -> String {
    file["key"].as_str().unwrap().to_owned()
}

fn unused(cluster: &Cluster, flags: &[&str]) -> Vec<String> {
    let listed = cluster.ctl_ok(&[&["unused-files", "--older-than-days", "0"], flags].concat());
    listed.lines().map(|line| line.rsplit(' ').next().unwrap().to_owned()).collect()
}

/// Moves the uploads so far into the past, and waits until the routers have handled those that are due then.
async fn pass_days(cluster: &Cluster, days: i64) {
    let sql = cluster.sql(1).await;
    let older = "UPDATE expiry SET due_at_ms = due_at_ms - $1::bigint * 86400000 WHERE file <> ''";
    sql.execute(older, &[&days]).await.unwrap();
    let due = "SELECT count(*) FROM expiry WHERE file <> '' AND due_at_ms < extract(epoch FROM now()) * 1000";
    becomes("no file to be due", 0, async || sql.query_one(due, &[]).await.unwrap().get::<_, i64>(0)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_users_unsent_upload_goes_after_a_week_and_the_back_ends_only_by_the_operators_command() {
    let cluster = cluster().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let notes = ana.send(ana.user(), "n", "notes").await.conversation_id;
    let (unsent, sent) = (upload(&cluster).await, upload(&cluster).await);
    let sent = ana.make(send(notes, json!({ "attachments": [sent] }))).await;
    let of_app = upload_as(&cluster, API_KEY, "/v1/app", "", "a.txt").await;
    let as_user = upload_as(&cluster, API_KEY, "/v1/app", &format!("?as_user={}", ana.user()), "a.txt").await;

    pass_days(&cluster, 6).await;
    assert_eq!(unused(&cluster, &[]), [key(&unsent), key(&as_user)]);
    pass_days(&cluster, 1).await;
    assert_eq!(unused(&cluster, &["--include-app"]), [key(&of_app), key(&as_user)]);
    let edit = once("dm:edit", notes, json!({ "message_id": sent.id, "attachments": [unsent] }));
    for write in [send(notes, json!({ "attachments": [unsent] })), edit] {
        let refusal = ana.refused(write).await;
        assert!(refusal.code == ErrorCode::BadRequest && refusal.message.contains("deleted"), "{refusal:?}");
    }

    assert_eq!(cluster.ctl_ok(&["unused-files", "--include-app", "--delete"]), "", "all are recent");
    assert_eq!(unused(&cluster, &["--delete"]), [key(&as_user)]);
    becomes("the listed file to go", vec![key(&of_app)], async || unused(&cluster, &["--include-app"])).await;
    unused(&cluster, &["--include-app", "--delete"]);
    pass_days(&cluster, 0).await;
    let path = format!("/v1/app/conversations/{notes}/messages");
    let (status, problem) = post(&cluster, API_KEY, &path, json!({ "temp_id": "t", "attachments": [of_app] })).await;
    assert!(status == 422 && problem["detail"].as_str().unwrap().contains("deleted"), "{problem}");
    let notice = post(&cluster, API_KEY, &path, json!({ "temp_id": "n", "content": "a notice" })).await.1;
    let path = format!("{path}/{}", notice["message"]["id"].as_str().unwrap());
    let edit = json!({ "temp_id": "e", "attachments": [of_app] }).to_string();
    let refusal = cluster.ask_as(API_KEY, Member::Router(1), "PUT", &path, Some(&edit)).await.unwrap();
    assert!(refusal.status == 422 && refusal.body.contains("deleted"), "{}", refusal.body);
    assert!(curl(&[&link(&cluster, &sent, 0).await]));
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scheduled_messages_file_goes_when_it_is_replaced_or_cancelled() {
    let cluster = cluster().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let notes = ana.send(ana.user(), "n", "notes").await.conversation_id;
    let schedule = |temp_id: &str, files: Value| {
        let message = json!({ "conversation_id": notes, "temp_id": temp_id, "content": "later", "attachments": files });
        command("schedule:set", &json!({ "send_at_ms": now_ms() + 3_600_000, "message": message }))
    };
    for temp_id in ["replaced", "cancelled"] {
        assert_matches!(ana.call(schedule(temp_id, json!([upload(&cluster).await]))).await, Reply::Ok);
    }
    pass_days(&cluster, 7).await;

    assert_matches!(ana.call(schedule("replaced", json!([]))).await, Reply::Ok);
    assert_matches!(ana.call(about("schedule:cancel", notes, json!({ "temp_id": "cancelled" }))).await, Reply::Ok);
    becomes("both files to go", 0, async || unused(&cluster, &[]).len()).await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_files_name_fits_its_type_and_goes_with_its_message_whose_retry_is_still_answered() {
    let cluster = cluster().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let notes = ana.send(ana.user(), "n", "notes").await.conversation_id;
    let mut file = upload_as(&cluster, &cluster.token("ana").await, "/v1", "", "canary.exe").await;
    assert_eq!(file["name"], "canary.exe.txt");
    file["name"] = json!("invoice.bat");
    let command = send(notes, json!({ "attachments": [file] }));
    let sent = ana.make(command.clone()).await;
    assert_eq!(sent.attachments[0].name, "invoice.bat.txt");
    let (url, headers) = (link(&cluster, &sent, 0).await, cluster.folder().join("headers"));
    assert!(curl(&["-D", headers.to_str().unwrap(), &url]));
    assert!(fs::read_to_string(headers).unwrap().contains("filename=\"canary.exe.txt\""));

    ana.make(once("dm:delete", notes, json!({ "message_id": sent.id }))).await;
    becomes("the store to forget the name", 0, async || tables_with(&cluster, 1, "canary").await.len()).await;
    assert!(!curl(&[&url]));
    assert_eq!(ana.make(command).await.id, sent.id);
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rust_client_uploads_a_deleted_file_again_in_plain_and_encrypted() {
    let cluster = cluster().await;
    let (ana, bea) = (open(&cluster, "ana").await, Phone::new(&cluster, "bea", "phone").await);
    let direct = ana.direct(bea.user());
    ana.set_stage(Stage::Foreground);
    ana.send(direct, "hello").unwrap();
    event(&bea, direct, |_| true).await;
    for (text, state) in [("plain", DecryptState::NotEncrypted), ("secret", DecryptState::Decrypted)] {
        if state == DecryptState::Decrypted {
            ana.set_encrypted(direct, true).unwrap();
        }
        // A block makes the message fail after its upload.
        bea.client.block(ana.user()).unwrap();
        let message = SendMessage { content: Some(text.into()), ..SendMessage::default() };
        let id = ana.queue_files(direct, message, vec![photo()]).unwrap();
        eventually("the refusal", async || ana.message(id).unwrap().filter(|it| it.status == MessageStatus::Failed))
            .await;
        assert_eq!(unused(&cluster, &[]).len(), 1);
        pass_days(&cluster, 7).await;
        assert_eq!(unused(&cluster, &[]).len(), 0);

        bea.client.unblock(ana.user()).unwrap();
        assert!(ana.retry(ana.order_of(id).unwrap().unwrap()).unwrap());
        let got = event(&bea, direct, |it| it.content.text.as_deref() == Some(text)).await;
        assert_eq!(got.decrypt_state, state);
        assert_eq!(bea.client.download(got.id, 0, FilePart::File).unwrap(), PHOTO);
    }
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rust_client_forwards_a_file_whose_stored_receipt_names_no_message() {
    let cluster = cluster().await;
    let (ana, bea) = (open(&cluster, "ana").await, Phone::new(&cluster, "bea", "phone").await);
    let direct = ana.direct(bea.user());
    bea.client.queue_files(bea.client.direct(ana.user()), SendMessage::default(), vec![photo()]).unwrap();
    ana.set_stage(Stage::Foreground);
    ana.show(direct);
    let got = eventually("the photo", async || ana.messages(direct, None, 1).unwrap().pop()).await;
    ana.close();
    let path = "'$.attachments[0].receipt'";
    let shorten = format!("UPDATE messages SET extra = json_set(extra, {path}, substr(extra ->> {path}, 1, 64))");
    assert_eq!(rusqlite::Connection::open(cluster.folder().join("ana.db")).unwrap().execute(&shorten, []).unwrap(), 1);

    let ana = open(&cluster, "ana").await;
    ana.set_stage(Stage::Foreground);
    let copy = ana.forward(got.id, ana.direct(ana.user())).unwrap();
    becomes("the forward", MessageStatus::Sent, async || ana.message(copy).unwrap().unwrap().status).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_rust_client_and_the_terminal_erase_a_photos_coordinates_unless_asked_to_keep_them() {
    let cluster = cluster().await;
    let (bea, caro) = (Phone::new(&cluster, "bea", "phone").await, cluster.login("caro").await.user);
    let (path, to, direct) = (format!("{LOCATED}/photo.jpg"), bea.user().to_string(), bea.client.direct(caro));
    let [located, erased] =
        ["photo.jpg", "erased/photo.jpg"].map(|name| fs::read(format!("{LOCATED}/{name}")).unwrap());
    for flags in [&[][..], &["--keep-location"]] {
        let arguments = [&["send", "--to", &to, "--file", &path], flags].concat();
        assert!(terminal::run(terminal::script(&cluster, "caro", &arguments)).await.status.success());
    }
    bea.client.send_files(direct, SendMessage::default(), vec![NewFile { bytes: located.clone(), ..photo() }]).unwrap();
    for (seq, expected) in (1..).zip([&erased, &located, &erased]) {
        let got = event(&bea, direct, |it| it.seq.unwrap().get() == seq).await;
        assert!(bea.client.download(got.id, 0, FilePart::File).unwrap() == *expected, "message {seq}");
    }
}
