//! A merge is whole for everybody, or changes nothing.

use std::{fs::File, io::read_to_string};

use serde_json::{Value, json};
use tertulia_shard_map::DirectPair;
use tertulia_test_support::{
    Builder, Cluster, Member, Receiver,
    actor::{Actor, Transport, event_of},
    eventually, eventually_within,
};
use tertulia_wire::client::ClientEventKind;
use zip::ZipArchive;

use super::{
    JOB_LIMIT, SLOTS, ask, granted, is_stored, job_when, move_interrupted_job,
    person::{Person, conversation, in_bucket, message},
    with_files,
};
use crate::{app::past::import, messaging::cache::API_KEY};

const MERGE: &str = "/v1/app/users/guest/merge";

/// `guest` is to be merged into `ana`.
struct Before<'a> {
    guest: Person<'a>,
    ana: Person<'a>,
    bea: Person<'a>,
    /// Has blocked the guest, who never wrote to him.
    cai: Person<'a>,
    /// The guest has blocked him after his message.
    dan: Person<'a>,
    /// The guest's message in a group that the guest owns. One of Bea's follows it.
    in_own: Value,
    /// Bea's message in a large group, before Ana joined the guest there.
    in_large: Value,
    /// The guest's messages to Bea and to Ana.
    to_bea: Value,
    to_ana: Value,
}

pub(super) fn small() -> Builder {
    with_files()
        .routers(1)
        .slots(SLOTS)
        .set("node.fanout_limit", 3)
        .set("router.hold_ms", 2_000)
        .set("limits.enabled", false)
}

pub(super) async fn named<'a>(cluster: &'a Cluster, id: &str) -> Person<'a> {
    let person = Person::new(cluster, id).await;
    person.ask("PATCH", "/v1/profile", json!({ "name": id })).await;
    person
}

async fn say(person: &Person<'_>, event: &Value, content: &str) -> Value {
    person.append("POST", &format!("{}/messages", conversation(event)), json!({ "content": content })).await
}

async fn row(person: &Person<'_>, event: &Value) -> Value {
    let rows = person.get("/v1/sync?rev=0").await["conversations"].take();
    let mut rows = rows.as_array().unwrap().iter();
    rows.find(|row| row["conversation_id"] == event["conversation_id"]).cloned().unwrap_or_default()
}

async fn refusal(cluster: &Cluster, person: &Person<'_>, to: &str) -> Value {
    let body = json!({ "temp_id": "refused", "content": "hello?" });
    ask(cluster, &person.login.token, "POST", &format!("/v1/users/{to}/messages"), Some(body)).await.1["code"].take()
}

/// The ids of the messages that a search finds.
async fn found(person: &Person<'_>, text: &str) -> Vec<Value> {
    let search = async || {
        let page = person.ask("POST", "/v1/search/messages", json!({ "text": text })).await;
        (page["incomplete"] == false).then_some(page)
    };
    let page = eventually_within("the index to be complete", JOB_LIMIT, search).await;
    page["hits"].as_array().unwrap().iter().map(|hit| hit["message_id"].clone()).collect()
}

async fn verified(cluster: &Cluster) {
    let holds = async || cluster.ctl(&["verify", "--no-rest"]).status.success().then_some(());
    eventually_within("the invariants to hold", JOB_LIMIT, holds).await;
}

impl<'a> Before<'a> {
    async fn made(cluster: &'a Cluster) -> Self {
        let (guest, ana, bea) =
            (named(cluster, "guest").await, named(cluster, "ana").await, named(cluster, "bea").await);
        let (cai, dan) = (named(cluster, "cai").await, named(cluster, "dan").await);
        let own = guest.append("POST", "/v1/conversations", json!({ "name": "own", "user_ids": ["bea"] })).await;
        let in_own = say(&guest, &own, "as a guest").await;
        say(&bea, &own, "unread").await;
        let kept = json!({ "change": { "pinned": true, "draft": "later" } });
        guest.ask("PATCH", &format!("{}/kept", conversation(&own)), kept).await;
        let later = json!({ "conversation_id": own["conversation_id"], "temp_id": "later", "content": "scheduled" });
        let tomorrow_ms = own["created_at_ms"].as_i64().unwrap() + 86_400_000;
        guest.ask("POST", "/v1/schedule", json!({ "send_at_ms": tomorrow_ms, "message": later })).await;

        let large = json!({ "name": "large", "user_ids": ["guest", "cai", "dan"] });
        let large = bea.append("POST", "/v1/conversations", large).await;
        let in_large = say(&bea, &large, "before Ana").await;
        bea.append("POST", &format!("{}/members", conversation(&large)), json!({ "user_ids": ["ana"] })).await;
        let sanction =
            json!({ "temp_id": "1", "kind": "write", "reason": "spam", "conversation_id": large["conversation_id"] });
        granted(cluster, API_KEY, "POST", "/v1/app/users/guest/sanctions", Some(sanction)).await;

        let to_bea = guest.send_to(&bea, json!({ "content": "to Bea" })).await;
        bea.send_to(&guest, json!({ "content": "to the guest" })).await;
        let to_ana = guest.send_to(&ana, json!({ "content": "to myself" })).await;
        cai.ask("PUT", "/v1/blocks/guest", Value::Null).await;
        dan.send_to(&guest, json!({ "content": "spam" })).await;
        guest.ask("PUT", "/v1/blocks/dan", Value::Null).await;
        verified(cluster).await;
        Self { guest, ana, bea, cai, dan, in_own, in_large, to_bea, to_ana }
    }

    async fn is_merged(&self, cluster: &Cluster) {
        let Self { guest, ana, bea, cai, dan, in_own, in_large, to_bea, to_ana } = self;
        verified(cluster).await;
        assert_ne!(ask(cluster, &guest.login.token, "GET", "/v1/profile", None).await.0, 200);
        let enable = Some(json!({ "disabled": false }));
        assert_eq!(granted(cluster, API_KEY, "PATCH", "/v1/app/users/guest", enable).await["disabled"], true);
        assert_eq!(
            bea.get("/v1/users/guest").await,
            json!({ "user_id": "guest", "name": "ana", "merged_into": "ana" })
        );
        assert_eq!(ana.get("/v1/profile").await["former_ids"], json!(["guest"]));

        let own = row(ana, in_own).await;
        assert_eq!(
            json!([own["joined_seq"], own["unread"], own["kept"]["pinned"], own["kept"]["draft"]]),
            json!([1, 1, true, "later"])
        );
        let info = ana.get(&conversation(in_own)).await;
        assert_eq!(json!([info["role"], info["members"]]), json!(["owner", 2]));
        ana.append("PUT", &message(in_own), json!({ "content": "as Ana" })).await;
        let history = bea.history(in_own).await;
        let kinds: Vec<&Value> = history.iter().map(|event| &event["kind"]).collect();
        assert_eq!(kinds, ["created", "message", "message", "joined", "left", "edit"]);
        assert_eq!(history[1]["content"], "as Ana");
        assert_eq!(history[3]["merged"], json!({ "from": "guest", "into": "ana", "joined_seq": 1 }));
        let scheduled = ana.get("/v1/schedule").await["messages"].take();
        assert_eq!(json!([scheduled[0]["message"]["content"], scheduled[1]]), json!(["scheduled", null]));

        assert_eq!(ana.history(in_large).await[1]["content"], "before Ana");
        assert_eq!(found(ana, "before").await, [in_large["id"].clone()]);
        assert_eq!(ana.get(&conversation(in_large)).await["members"], 4);
        let (path, body) =
            (format!("{}/messages", conversation(in_large)), json!({ "temp_id": "1", "content": "spam" }));
        assert_eq!(ask(cluster, &ana.login.token, "POST", &path, Some(body)).await.1["moderation"]["reason"], "spam");

        let direct = row(ana, to_bea).await;
        assert_eq!(json!([direct["peer_id"], direct["unread"]]), json!(["bea", 1]));
        assert_eq!(found(ana, "to Bea").await, [to_bea["id"].clone()]);
        let continued = DirectPair::new(ana.login.user, bea.login.user).conversation_id();
        assert_eq!(
            bea.get(&conversation(to_bea)).await["settings"]["continued_in"]["conversation_id"],
            json!(continued)
        );
        assert_eq!(refusal(cluster, bea, "guest").await, "forbidden");
        assert_eq!(bea.send_to(ana, json!({ "content": "on we go" })).await["conversation_id"], json!(continued));
        ana.ask("DELETE", &format!("{}?temp_id=deleted", message(to_bea)), Value::Null).await;
        let contents: Vec<Value> = ana.history(to_bea).await.iter().map(|event| event["content"].clone()).collect();
        assert_eq!(json!(contents), json!([null, "to the guest", null, null]));
        assert_eq!(ana.history(to_ana).await[0]["content"], "to myself");

        assert_eq!([refusal(cluster, ana, &cai.id).await, refusal(cluster, dan, "ana").await], ["blocked", "blocked"]);
        assert_eq!(ana.get("/v1/blocks").await["user_ids"], json!(["dan"]));
        verified(cluster).await;
    }
}

#[tokio::test]
async fn a_merge_transfers_a_users_data_and_later_merges_exports_and_erasures_include_it() {
    let receiver = Receiver::start().await;
    let builder = small().workers(1).set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret());
    let cluster = builder.set("webhooks.events", "user.merged").start().await;
    let before = Before::made(&cluster).await;
    let mut guest = Actor::connect(&cluster, 1, "id:guest", Transport::NativeJson).await;
    let mut bea = Actor::connect(&cluster, 1, "id:bea", Transport::NativeMessagePack).await;

    let said = cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    assert!(said.starts_with("guest is merged into ana\n") && said.contains("2  groups"), "{said}");
    guest.pushes_until_closed().await;
    let left = bea.hear(|push| event_of(push).filter(|it| it.kind == ClientEventKind::Left)?.merged.clone()).await;
    assert_eq!((left.from, left.into), (before.guest.login.user, before.ana.login.user));
    before.is_merged(&cluster).await;
    let webhook = eventually("the webhook", async || receiver.taken("user.merged").into_values().next()).await;
    assert_eq!(json!([webhook["data"]["user_id"], webhook["data"]["into"]]), json!(["guest", "ana"]));
    let audit = granted(&cluster, API_KEY, "GET", "/v1/app/audit?action=merge", None).await;
    assert!(audit["entries"][0]["detail"].as_str().unwrap().contains("direct_conversations=3"), "{audit}");
    assert_eq!(ask(&cluster, API_KEY, "POST", MERGE, Some(json!({ "into": "bea" }))).await.0, 403);
    assert!(cluster.ctl_ok(&["export"]).contains(r#""from":"guest","into":"ana""#));

    let zoe = named(&cluster, "zoe").await;
    cluster.ctl_ok(&["user", "merge", "ana", "--into", "zoe", "--yes"]);
    zoe.append("PUT", &message(&before.in_own), json!({ "content": "as Zoe" })).await;
    assert_eq!(zoe.history(&before.to_bea).await[1]["content"], "to the guest");
    assert_eq!(refusal(&cluster, &zoe, "cai").await, "blocked");
    // What a stranger writes to the old id arrives with another run, by way of both merges.
    let late = named(&cluster, "eve").await.send_to(&before.guest, json!({ "content": "late" })).await;
    before.cai.ask("DELETE", "/v1/blocks/zoe", Value::Null).await;
    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    assert_eq!(zoe.history(&late).await[0]["content"], "late");
    zoe.send_to(&before.cai, json!({ "content": "the block has not come back" })).await;
    for (peer, event) in [("bea", &before.to_bea), ("eve", &late)] {
        let report = json!({ "temp_id": peer, "reason": "spam", "conversation_id": event["conversation_id"] });
        let id = zoe.ask("POST", "/v1/report/create", report).await["report_id"].take();
        let report =
            granted(&cluster, API_KEY, "GET", &format!("/v1/app/reports/{}", id.as_str().unwrap()), None).await;
        assert_eq!(report["user_id"], peer, "{report}");
    }

    let folder = cluster.folder().join("export");
    let part = cluster.ctl_ok(&["user", "export", "zoe", "--to", folder.to_str().unwrap()]);
    let mut zip = ZipArchive::new(File::open(part.trim()).unwrap()).unwrap();
    assert!(read_to_string(zip.by_name("data-0001.jsonl").unwrap()).unwrap().contains("to myself"));
    cluster.ctl_ok(&["user", "erase", "zoe", "--yes"]);
    let history = before.bea.history(&before.in_own).await;
    assert_eq!(json!([history[1]["content"], history[2]["content"]]), json!([null, "unread"]));
    assert_eq!(cluster.ctl_ok(&["user", "erasures"]).lines().count(), 3);
    verified(&cluster).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_merge_invents_no_receipt_and_its_export_can_be_verified() {
    let (cluster, copy) = tokio::join!(small().start(), small().start());
    let (bea, ..) = tokio::join!(named(&cluster, "bea"), named(&cluster, "ana"), named(&cluster, "guest"));
    let mut groups = Vec::new();
    for _ in 0..2 {
        let group = bea.append("POST", "/v1/conversations", json!({ "name": "class", "user_ids": ["guest"] })).await;
        say(&bea, &group, "unread").await;
        let members = format!("{}/members", conversation(&group));
        bea.append("POST", &members, json!({ "user_ids": ["ana"] })).await;
        groups.push(members);
    }
    bea.append("POST", &format!("{}/remove", groups[1]), json!({ "user_ids": ["ana"] })).await;
    verified(&cluster).await;

    named(&cluster, "cai").await;
    for (from, into) in [("guest", "ana"), ("ana", "cai")] {
        cluster.ctl_ok(&["user", "merge", from, "--into", into, "--yes"]);
        for members in &groups {
            let members = bea.get(members).await["members"].take();
            let merge_target = members.as_array().unwrap().iter().find(|it| it["user_id"] == into).unwrap();
            assert_eq!([&merge_target["delivered_seq"], &merge_target["read_seq"]], [0, 0], "{into}");
        }
        cluster.ctl_ok(&["verify"]);
    }
    import(&copy, &cluster.ctl_ok(&["export"]));
    copy.ctl_ok(&["verify"]);
}

/// Every row of the tables that a merge changes.
async fn rows(cluster: &Cluster) -> Vec<String> {
    let mut rows = Vec::new();
    for store in [1, 2] {
        let sql = cluster.sql(store).await;
        for table in ["conversation", "member", "event", "inbox", "block", "profile", "schedule"] {
            let found = sql.query(&format!("SELECT t::text FROM {table} t ORDER BY 1"), &[]).await.unwrap();
            rows.extend(found.iter().map(|row| row.get::<_, String>(0)));
        }
    }
    rows
}

/// Holds a lock in both stores until the result is dropped.
async fn locked(cluster: &Cluster, what: &str) -> impl Sized + use<> {
    let stores = [cluster.sql(1).await, cluster.sql(2).await];
    for sql in &stores {
        sql.batch_execute(&format!("BEGIN; LOCK TABLE ONLY {what}")).await.unwrap();
    }
    stores
}

async fn a_statement_waits_for(cluster: &Cluster, table: &str) {
    let waits = format!("SELECT EXISTS (SELECT 1 FROM pg_locks WHERE NOT granted AND relation = '{table}'::regclass)");
    let stores = [cluster.sql(1).await, cluster.sql(2).await];
    eventually_within(table, JOB_LIMIT, async || {
        let (one, other) = tokio::join!(stores[0].query_one(&waits, &[]), stores[1].query_one(&waits, &[]));
        (one.unwrap().get(0) || other.unwrap().get(0)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_merge_changes_nothing_before_commit_and_survives_crashes_and_a_move_after_it() {
    let cluster = small().start().await;
    let before = Before::made(&cluster).await;
    named(&cluster, "off").await;
    granted(&cluster, API_KEY, "PATCH", "/v1/app/users/off", Some(json!({ "disabled": true }))).await;
    let as_it_was = rows(&cluster).await;

    assert_eq!(ask(&cluster, API_KEY, "POST", MERGE, Some(json!({ "into": "guest" }))).await.0, 422);
    granted(&cluster, API_KEY, "POST", MERGE, Some(json!({ "into": "off" }))).await;
    let failed = job_when(&cluster, MERGE, |it| it["state"] != "running").await;
    assert_eq!(json!([failed["state"], failed["problem"]]), json!(["failed", "`into` is disabled"]));
    assert_eq!(rows(&cluster).await, as_it_was);

    // The checks read scheduled messages.
    let checks = locked(&cluster, "schedule").await;
    granted(&cluster, API_KEY, "POST", MERGE, Some(json!({ "into": "ana" }))).await;
    a_statement_waits_for(&cluster, "schedule").await;
    cluster.kill(Member::Router(1));
    drop(checks);
    assert_eq!(rows(&cluster).await, as_it_was);

    // Conversations are handed over, and no mailbox learns of it: the next owners have to read that from the logs.
    let mailboxes = locked(&cluster, "inbox IN SHARE MODE").await;
    cluster.restart(Member::Router(1)).await;
    let job = job_when(&cluster, MERGE, |it| it["moved"]["direct_conversations"] == 3).await;
    assert_eq!(json!([job["state"], job["committed"], job["moved"]["kept_states"]]), json!(["running", true, null]));
    let opposite = "/v1/app/users/ana/merge";
    granted(&cluster, API_KEY, "POST", opposite, Some(json!({ "into": "guest" }))).await;
    assert_eq!(job_when(&cluster, opposite, |it| it["state"] != "running").await["state"], "failed");
    let ours = [Member::Router(1), Member::Node(1), Member::Node(2)];
    ours.iter().for_each(|member| cluster.kill(*member));
    drop(mailboxes);
    (1..=2).for_each(|node| cluster.start(Member::Node(node)));
    for node in 1..=2 {
        cluster.wait_ready(Member::Node(node)).await;
    }
    move_interrupted_job(&cluster, &before.guest).await;
    cluster.restart(Member::Router(1)).await;
    job_when(&cluster, MERGE, |it| it["state"] == "done").await;
    before.is_merged(&cluster).await;
}

#[tokio::test]
async fn an_erasure_of_the_merge_target_during_a_merge_erases_both() {
    const CANARY: &str = "canary1848";
    let cluster = small().start().await;
    let (guest, ana, bea) = tokio::join!(named(&cluster, "guest"), named(&cluster, "ana"), named(&cluster, "bea"));
    guest.send_to(&bea, json!({ "content": CANARY })).await;
    ana.send_to(&bea, json!({ "content": CANARY })).await;
    verified(&cluster).await;

    let mailboxes = locked(&cluster, "inbox IN SHARE MODE").await;
    granted(&cluster, API_KEY, "POST", MERGE, Some(json!({ "into": "ana" }))).await;
    job_when(&cluster, MERGE, |it| it["committed"] == true).await;
    cluster.ctl_ok(&["user", "erase", "ana", "--yes", "--no-wait"]);
    assert_eq!(granted(&cluster, API_KEY, "GET", MERGE, None).await["state"], "running");
    assert!(is_stored(&cluster, CANARY).await);
    drop(mailboxes);

    for job in [MERGE, "/v1/app/users/ana/erasure", "/v1/app/users/guest/erasure"] {
        job_when(&cluster, job, |it| it["state"] == "done").await;
    }
    assert!(!is_stored(&cluster, CANARY).await);
    verified(&cluster).await;
}

#[tokio::test]
async fn erasing_a_former_id_deletes_the_merge_targets_export_but_keeps_the_targets_own_messages() {
    let cluster = small().start().await;
    let (guest, ana, bea) = tokio::join!(named(&cluster, "guest"), named(&cluster, "ana"), named(&cluster, "bea"));
    let former = guest.send_to(&bea, json!({ "content": "as a guest" })).await;
    let own = ana.send_to(&bea, json!({ "content": "as Ana" })).await;
    cluster.ctl_ok(&["user", "merge", "guest", "--into", "ana", "--yes"]);
    granted(&cluster, API_KEY, "POST", "/v1/app/users/ana/exports", None).await;
    let export = job_when(&cluster, "/v1/app/users/ana/exports/latest", |it| it["state"] == "done").await;
    assert_eq!(in_bucket("GET", &export["parts"][0]["url"], None).await, 200);

    cluster.ctl_ok(&["user", "erase", "guest", "--yes"]);
    assert_eq!(in_bucket("GET", &export["parts"][0]["url"], None).await, 404);
    assert_eq!(ana.history(&former).await[0]["content"], Value::Null);
    assert_eq!(ana.history(&own).await[0]["content"], "as Ana");
}
