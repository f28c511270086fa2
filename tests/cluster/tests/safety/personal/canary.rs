//! A user puts a canary wherever a user can. The export has all of it, and after the erasure no byte of the cluster has.

use std::{collections::BTreeSet, fs, io::read_to_string};

use serde_json::{Value, json};
use tertulia_shard_map::{AttachmentId, KeyDeviceId};
use tertulia_test_support::{Cluster, FakeFcm, Member, Receiver, eventually, eventually_within, fcm::Behaviour};
use zip::ZipArchive;

use super::{
    JOB_LIMIT, ask, granted, job_when,
    person::{Person, conversation, in_bucket, message},
    with_files,
};
use crate::{
    encryption::messages::{files_with, save_redis},
    fixtures::{
        commands::{HOUR_MS, now_ms},
        tables::tables_with,
    },
    messaging::cache::API_KEY,
};

const MANUAL: &str = include_str!("../../../../../docs/reference/personal-data.md");
const CANARY: &str = "canary4711";
/// In all that the other user writes.
const OTHERS: &str = "sparrow0815";

/// Events of the conversations that the user has left traces in.
struct Traces {
    direct: Value,
    group: Value,
    /// The user was never a member here.
    foreign: Value,
}

fn said(place: &str) -> String {
    format!("{CANARY} {place}")
}

async fn leave_traces(cluster: &Cluster, ana: &Person<'_>, bea: &Person<'_>) -> Traces {
    let profile = json!({ "name": said("name"), "avatar_url": format!("https://example.org/{CANARY}"), "custom": { "a": said("custom") } });
    ana.ask("PATCH", "/v1/profile", profile).await;
    ana.ask("POST", "/v1/devices/register", json!({ "token": CANARY, "platform": "android", "app_version": "4.2.0" }))
        .await;
    let quiet = json!({ "token": OTHERS, "platform": "android", "app_version": "4.2.0" });
    bea.ask("POST", "/v1/devices/register", quiet).await;
    let theirs =
        bea.send_to(ana, json!({ "content": OTHERS, "attachments": [bea.upload("b.json", OTHERS).await] })).await;
    let file = ana.upload(&format!("{CANARY}.json"), &said("file")).await;
    ana.begin_upload("unfinished.json", CANARY).await;
    let dead = async || {
        cluster.ctl_ok(&["queue", "list", "push", "--json"]).contains(&ana.login.user.to_string()).then_some(())
    };
    eventually("a notification that fails", dead).await;

    let direct = ana.send_to(bea, json!({ "content": said("first"), "attachments": [file] })).await;
    ana.append("PUT", &message(&direct), json!({ "content": said("edited") })).await;
    ana.append("POST", &format!("{}/reactions", message(&theirs)), json!({ "emoji": said("emoji") })).await;
    ana.ask("PATCH", &format!("{}/kept", conversation(&direct)), json!({ "change": { "draft": said("draft") } })).await;
    let later = json!({ "send_at_ms": now_ms() + HOUR_MS, "message": { "to": bea.id, "temp_id": "later", "content": said("scheduled") } });
    ana.ask("POST", "/v1/schedule", later).await;
    ana.ask("PUT", "/v1/blocks/carla", Value::Null).await;

    let group = ana.append("POST", "/v1/conversations", json!({ "name": "team", "user_ids": [bea.id] })).await;
    let in_group = format!("{}/messages", conversation(&group));
    ana.append("POST", &in_group, json!({ "content": said("group") })).await;
    bea.append("POST", &in_group, json!({ "content": OTHERS, "mentions": [ana.id] })).await;
    // Each update repeats the settings before it.
    let picture_url = format!("https://example.org/{CANARY}");
    for (person, event, change) in [
        (ana, &group, json!({ "settings": { "custom": { "a": said("setting") }, "picture_url": picture_url } })),
        (ana, &direct, json!({ "settings": { "custom": { "a": said("setting") } } })),
        (bea, &direct, json!({ "pin": theirs["id"] })),
        (bea, &direct, json!({ "settings": { "custom": { "b": OTHERS } } })),
        (ana, &direct, json!({ "unpin": theirs["id"] })),
    ] {
        person.append("PATCH", &format!("{}/settings", conversation(event)), json!({ "change": change })).await;
    }
    let held = json!({ "temp_id": "held", "content": said("lottery") });
    assert_eq!(ask(cluster, &ana.login.token, "POST", &in_group, Some(held)).await.1["moderation"]["kind"], "held");
    let foreign = bea.append("POST", "/v1/conversations", json!({ "name": "alone", "user_ids": ["carla"] })).await;
    let by_app = format!("{}/messages?as_user={}", conversation(&foreign).replace("/v1", "/v1/app"), ana.id);
    // More than one call returns.
    for number in 0..70 {
        granted(
            cluster,
            API_KEY,
            "POST",
            &by_app,
            Some(json!({ "temp_id": format!("a{number}"), "content": said("foreign") })),
        )
        .await;
    }
    bea.append("POST", &format!("{}/bans", conversation(&foreign)), json!({ "user_ids": [ana.id] })).await;

    for (reporter, event, comment) in [(ana, &theirs, said("comment")), (bea, &direct, "rude".to_owned())] {
        let (conversation_id, message_id) = (&event["conversation_id"], &event["id"]);
        let report = json!({ "reason": "spam", "conversation_id": conversation_id, "message_id": message_id, "comment": comment });
        reporter.append("POST", "/v1/report/create", report).await;
    }

    let (own, other) = (ana.add_keys(&said("key")).await, bea.add_keys(OTHERS).await);
    ana.ask("PUT", "/v1/keys/backup", json!({ "body": said("backup") })).await;
    ana.ask("POST", "/v1/keys/backup/entries", json!({ "entries": [{ "id": CANARY, "body": said("entry") }] })).await;
    let sealed = |to: &Person<'_>| json!({ "id": KeyDeviceId::from_u128(1), "user_id": to.id, "device_id": other, "sender_device_id": own, "body": CANARY });
    ana.ask("POST", "/v1/keys/messages", json!({ "messages": [sealed(bea), sealed(ana)] })).await;
    let sanctions = format!("/v1/app/users/{}/sanctions", ana.id);
    for mut sanction in
        [json!({ "kind": "write", "conversation_id": foreign["conversation_id"] }), json!({ "kind": "shadow" })]
    {
        (sanction["temp_id"], sanction["reason"]) = (sanction["kind"].clone(), json!(said("reason")));
        granted(cluster, API_KEY, "POST", &sanctions, Some(sanction)).await;
    }
    ana.append("POST", &in_group, json!({ "content": said("shadowed") })).await;
    let seen = bea.history(&group).await;
    assert!(!json!(seen).to_string().contains(&said("shadowed")), "it is stored under a kind of its own");
    Traces { direct, group, foreign }
}

async fn webhook(receiver: &Receiver, event: &str) -> Value {
    eventually(event, async || Some(receiver.taken(event).into_values().next()?["data"].take())).await
}

async fn stores_with(cluster: &Cluster, text: &str) -> BTreeSet<String> {
    let tables = [tables_with(cluster, 1, text).await, tables_with(cluster, 2, text).await].concat();
    // Partitions repeat their parents.
    let is_parent = |name: &&str| !name.ends_with(|last: char| last.is_ascii_digit());
    tables.iter().filter_map(|name| name.strip_prefix("public.")).filter(is_parent).map(str::to_owned).collect()
}

async fn files_of_cluster_with(cluster: &Cluster, text: &str) -> Vec<String> {
    save_redis(cluster).await;
    let mut found = Vec::new();
    files_with(cluster.folder(), text.as_bytes(), &mut found);
    found
}

/// Fills the search index, the caches in Redis, and the second router's memory.
async fn read_it_all(cluster: &Cluster, ana: &Person<'_>, bea: &Person<'_>, traces: &Traces) {
    eventually("the index and the caches to have it", async || {
        bea.ask("POST", "/v1/search/messages", json!({ "text": CANARY })).await;
        bea.ask("POST", "/v1/search/people", json!({ "text": CANARY })).await;
        bea.get(&format!("/v1/users/{}", ana.id)).await;
        bea.history(&traces.foreign).await;
        let (tables, files) =
            (stores_with(cluster, CANARY).await, files_of_cluster_with(cluster, "tertulia:page:").await);
        let is_cached = files.iter().any(|file| file.ends_with("dump.rdb"));
        (is_cached && tables.contains("search_message") && tables.contains("search_name")).then_some(())
    })
    .await;
    eventually("the second router to show the id", async || {
        members_at_second_router(cluster, bea, traces).await.contains(CANARY).then_some(())
    })
    .await;
}

async fn members_at_second_router(cluster: &Cluster, bea: &Person<'_>, traces: &Traces) -> String {
    let path = format!("{}/members", conversation(&traces.direct));
    cluster.ask_as(&bea.login.token, Member::Router(2), "GET", &path, None).await.map(|it| it.body).unwrap_or_default()
}

/// At the second router, which has forgotten the id.
async fn the_pseudonym_reveals_no_id(cluster: &Cluster, bea: &Person<'_>, traces: &Traces, pseudonym: &str) {
    let from = json!({ "sender_id": pseudonym, "created_at_ms": now_ms() });
    let named = json!({ "temp_id": "named", "content": "who?", "mentions": [pseudonym], "forwarded_from": from });
    let (block, messages) = (format!("/v1/blocks/{pseudonym}"), format!("{}/messages", conversation(&traces.direct)));
    for (method, path, body) in
        [("PUT", &block, None), ("DELETE", &block, None), ("POST", &messages, Some(named.to_string()))]
    {
        let answer = cluster.ask_as(&bea.login.token, Member::Router(2), method, path, body.as_deref()).await.unwrap();
        assert!(answer.status < 300, "{method} {path}: {}", answer.body);
        assert_eq!(answer.body.matches("tertulia:").count(), usize::from(body.is_some()), "{}", answer.body);
    }
}

fn the_export_has_all_of_it_and_nothing_of_others(cluster: &Cluster, ana: &Person<'_>) {
    let folder = tempfile::tempdir().unwrap();
    let printed = cluster.ctl_ok(&["user", "export", &ana.id, "--to", folder.path().to_str().unwrap()]);
    let mut zip = ZipArchive::new(fs::File::open(printed.trim()).unwrap()).unwrap();
    let text = read_to_string(zip.by_name("data-0001.jsonl").unwrap()).unwrap();
    let lines: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let count = |kind: &str, text: &str| {
        lines.iter().filter(|it| it["type"] == kind && it["data"].to_string().contains(text)).count()
    };
    for (kind, text, expected) in [
        ("export", ana.id.clone(), 1),
        ("profile", said("custom"), 1),
        ("device", "android".to_owned(), 1),
        ("scheduled_message", said("scheduled"), 1),
        ("block", "carla".to_owned(), 1),
        ("ban", "conversation_id".to_owned(), 1),
        ("key_device", said("key"), 1),
        ("key_backup", said("backup"), 1),
        ("key_backup_entry", said("entry"), 1),
        ("report", said("comment"), 1),
        ("report", said("lottery"), 1),
        ("report", String::new(), 2),
        ("event", said("setting"), 2),
        ("conversation", said("draft"), 1),
        ("event", said("edited"), 2),
        ("event", said("emoji"), 1),
        ("event", said("group"), 1),
        ("event", said("shadowed"), 1),
        ("sanction", said("reason"), 1),
        ("event", said("foreign"), 70),
    ] {
        assert_eq!(count(kind, &text), expected, "{kind} with {text}");
    }
    assert!(!text.contains(OTHERS), "{text}");
    assert!(lines.iter().all(|line| MANUAL.contains(&format!("`{}`", line["type"].as_str().unwrap()))));
    assert_eq!((zip.len(), read_to_string(zip.by_index(1).unwrap()).unwrap()), (2, said("file")));
}

fn a_large_file_is_a_download_of_its_own(cluster: &Cluster, bea: &Person<'_>) {
    const BYTES: u64 = 32 * 1024 * 1024 + 1;
    // Put there directly: an unoptimised bucket is too slow for the deadlines of an upload.
    let folder = format!("bucket/objects/files/attachments/{}/{}", bea.login.user, AttachmentId::from_u128(1));
    fs::create_dir_all(cluster.folder().join(&folder)).unwrap();
    fs::File::create(cluster.folder().join(folder).join("film.mp4")).unwrap().set_len(BYTES).unwrap();
    let to = tempfile::tempdir().unwrap();
    let printed = cluster.ctl_ok(&["user", "export", &bea.id, "--to", to.path().to_str().unwrap()]);
    let [film, zip] = printed.lines().collect::<Vec<_>>()[..] else { panic!("{printed}") };
    assert!(film.ends_with("-film.mp4") && fs::metadata(film).unwrap().len() == BYTES, "{printed}");
    assert_eq!(ZipArchive::new(fs::File::open(zip).unwrap()).unwrap().len(), 2);
}

/// Runs the manual's statements on each store, and lets the standby follow.
async fn rewrite_as_documented(cluster: &Cluster) {
    let block = MANUAL.split("```sql\n").nth(1).and_then(|rest| rest.split("```").next()).expect("it is documented");
    for store in 1..=2 {
        let sql = cluster.sql(store).await;
        for statement in block.lines() {
            sql.batch_execute(statement).await.unwrap_or_else(|error| panic!("{statement}: {error:?}"));
        }
    }
    cluster.sql_of_standby(1).await.batch_execute("CHECKPOINT").await.unwrap();
}

async fn every_table_is_in_the_manual(cluster: &Cluster) {
    let tables = "SELECT relname::text FROM pg_class WHERE relname = ANY (slot_parents()) \
                  OR relkind = 'r' AND NOT relispartition AND relnamespace = 'public'::regnamespace \
                  AND EXISTS (SELECT 1 FROM pg_attribute WHERE attrelid = pg_class.oid AND attname IN ('user_id', 'conversation_id'))";
    let section = MANUAL.split("\n## Table by table\n").nth(1).expect("there is such a section");
    let named: String = section.lines().filter_map(|row| row.split('|').nth(1)).collect();
    for row in cluster.sql(1).await.query(tables, &[]).await.unwrap() {
        let table: &str = row.get(0);
        assert!(
            named.contains(&format!("`{table}`")),
            "export and erase `{table}`, and add it to docs/reference/personal-data.md"
        );
    }
}

#[tokio::test]
async fn a_users_data_is_exported_and_erasure_leaves_none_of_it_in_the_cluster() {
    let (fcm, receiver) = (FakeFcm::start().await, Receiver::start().await);
    fcm.behave(Behaviour::Unavailable);
    let builder = with_files().workers(1).with_standby().notifying_by(&fcm);
    let builder = builder.set("push.push_after_ms", 100).set("queue.attempts_max", 1);
    let builder = builder.set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret());
    let builder = builder.set("webhooks.events", "message.created,user.exported,user.erased,report.resolved");
    let builder = builder.set("moderation.lists.scams.action", "hold").set("moderation.lists.scams.words", "lottery");
    // Neither expiry nor tidying may do the erasure's work.
    let builder = builder.set("cache.ttl_ms", 600_000).set("search.tidy_ms", 600_000);
    let cluster = builder.set("search.people", true).start().await;
    every_table_is_in_the_manual(&cluster).await;
    for sql in [cluster.sql(1).await, cluster.sql_of_standby(1).await] {
        sql.batch_execute("ALTER SYSTEM SET wal_recycle = off").await.unwrap();
        sql.batch_execute("SELECT pg_reload_conf()").await.unwrap();
    }
    let (ana, bea) =
        (Person::new(&cluster, &format!("{CANARY}@example.org")).await, Person::new(&cluster, "bea").await);
    let traces = leave_traces(&cluster, &ana, &bea).await;
    the_export_has_all_of_it_and_nothing_of_others(&cluster, &ana);
    let export = granted(&cluster, API_KEY, "GET", &format!("/v1/app/users/{}/exports/latest", ana.id), None).await;
    assert_eq!(in_bucket("GET", &export["parts"][0]["url"], None).await, 200);
    assert_eq!(webhook(&receiver, "user.exported").await["user_id"], ana.id);
    read_it_all(&cluster, &ana, &bea, &traces).await;

    // A control: the searches must find the canary before the erasure, or they would prove nothing.
    let filled =
        "conversation device event inbox key_backup key_device key_message profile reaction report schedule user_text";
    let tables = stores_with(&cluster, CANARY).await;
    assert!(filled.split(' ').all(|table| tables.contains(table)), "{tables:?}");
    let files = files_of_cluster_with(&cluster, CANARY).await;
    for place in ["/base/", "/pg_wal/", ".standby/", "/attachments/", "/uploads/", "/exports/", "metadata.json"] {
        assert!(files.iter().any(|file| file.contains(place)), "{place}: {files:?}");
    }
    let (before, mut session) =
        (bea.history(&traces.direct).await, cluster.connect(1, &format!("id:{}", ana.id)).await);

    let path = format!("/v1/app/users/{}/erasure", ana.id);
    assert_eq!(ask(&cluster, API_KEY, "GET", &path, None).await.0, 404);
    assert_eq!(ask(&cluster, &bea.login.token, "POST", &path, None).await.0, 401);
    assert_eq!(ask(&cluster, API_KEY, "POST", &format!("/v1/app/users/{}/erasure", "0".repeat(26)), None).await.0, 422);
    let (status, started) = ask(&cluster, API_KEY, "POST", &path, None).await;
    assert_eq!((status, &started["state"]), (202, &json!("running")));
    assert_eq!(granted(&cluster, API_KEY, "POST", &path, None).await["started_at_ms"], started["started_at_ms"]);
    assert_eq!(ask(&cluster, API_KEY, "POST", &path.replace("erasure", "exports"), None).await.0, 403);
    session.closed().await;
    let report = job_when(&cluster, &path, |it| it["state"] == "done").await;

    let removed = &report["removed"];
    for (place, count) in [
        ("messages", 72),
        ("reactions", 1),
        ("memberships", 1),
        ("blocks", 1),
        ("kept_states", 1),
        ("files", 2),
        ("export_parts", 1),
        ("device", 1),
        ("key_message", 2),
        ("report", 3),
        ("settings", 2),
        ("schedule", 1),
        ("user_text", 1),
    ] {
        assert_eq!(removed[place], count, "{place}: {report}");
    }
    assert!(removed["dead_letters"].as_u64() > Some(0) && report["survives_restore"] == true, "{report}");
    assert!(removed.as_object().unwrap().keys().all(|place| MANUAL.contains(&format!("`{place}`"))), "{report}");
    assert_eq!(in_bucket("GET", &export["parts"][0]["url"], None).await, 404);
    assert!(!cluster.ctl_ok(&["queue", "list", "push", "--json"]).contains(&ana.login.user.to_string()));
    let pseudonym = report["pseudonym"].as_str().unwrap();
    assert_eq!(cluster.ctl_ok(&["user", "erasures"]).trim(), pseudonym);

    assert_eq!(webhook(&receiver, "user.erased").await["pseudonym"], pseudonym);
    let resolution = webhook(&receiver, "report.resolved").await["resolution"].take();
    assert_eq!([&resolution["outcome"], &resolution["resolved_by"]], ["discarded", "erasure"]);
    let audit = granted(&cluster, API_KEY, "GET", "/v1/app/audit?action=erasure", None).await;
    let entry = &audit["entries"][0];
    assert!(entry["actor"] == "cluster" && entry["detail"].as_str().unwrap().contains("messages=72"), "{audit}");

    // What others wrote stays, where it was.
    eventually("the second router to forget the id", async || {
        members_at_second_router(&cluster, &bea, &traces).await.contains(pseudonym).then_some(())
    })
    .await;
    let after = bea.history(&traces.direct).await;
    let place = |event: &Value| (event["seq"].clone(), event["id"].clone());
    assert!(before.iter().map(place).eq(after.iter().map(place).take(before.len())));
    assert_eq!((&after[0]["content"], &after[0]["attachments"]), (&json!(OTHERS), &before[0]["attachments"]));
    let link = bea.get(&format!("{}/messages/1/attachments/0", conversation(&traces.direct))).await;
    assert_eq!(in_bucket("GET", &link["url"], None).await, 200);
    let members = bea.get(&format!("{}/members", conversation(&traces.group))).await["members"].take();
    assert_eq!((members.as_array().unwrap().len(), &members[0]["role"]), (1, &json!("owner")));
    bea.append("POST", &format!("{}/messages", conversation(&traces.direct)), json!({ "content": "anybody?" })).await;
    assert_eq!(bea.get(&conversation(&traces.direct)).await["settings"]["custom"], json!({ "b": OTHERS }));
    let customs: Vec<&Value> = after.iter().filter_map(|event| event["settings"].get("custom")).collect();
    assert_eq!(json!(customs), json!([{}, {}, { "b": OTHERS }, { "b": OTHERS }]));
    the_pseudonym_reveals_no_id(&cluster, &bea, &traces, pseudonym).await;

    // Neither the user's token nor the app's word brings the id back.
    assert_eq!(ask(&cluster, &ana.login.token, "GET", "/v1/profile", None).await.0, 403);
    bea.send_to(&ana, json!({ "content": "hello?" })).await;
    cluster.ctl_ok(&["verify", "--no-rest"]);
    assert_eq!(stores_with(&cluster, CANARY).await, BTreeSet::new());
    let mut outside = files_of_cluster_with(&cluster, CANARY).await;
    outside.retain(|file| !file.contains("/postgres/"));
    assert_eq!(outside, Vec::<String>::new());
    eventually_within("Postgres's files to be without it", JOB_LIMIT, async || {
        rewrite_as_documented(&cluster).await;
        let left = files_of_cluster_with(&cluster, CANARY).await;
        println!("left in {left:?}");
        left.is_empty().then_some(())
    })
    .await;
    assert!(!files_of_cluster_with(&cluster, OTHERS).await.is_empty());

    // The app can let the person come back, with a new token.
    granted(&cluster, API_KEY, "PATCH", &format!("/v1/app/users/{}", ana.id), Some(json!({ "disabled": false }))).await;
    assert_eq!(ask(&cluster, &ana.login.token, "GET", "/v1/profile", None).await.0, 401);
    Person::new(&cluster, &ana.id).await.send_to(&bea, json!({ "content": "back" })).await;
    assert!(stores_with(&cluster, CANARY).await.contains("user_text"));
    a_large_file_is_a_download_of_its_own(&cluster, &bea);
    cluster.assert_no_errors();
}
