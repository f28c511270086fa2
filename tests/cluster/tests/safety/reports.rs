//! The moderators' queue, removals in bulk and their webhooks, on one cluster that loses a node and moves slots.

use std::{collections::BTreeSet, time::Duration};

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, UserId};
use tertulia_test_support::{
    Cluster, Member, Receiver,
    actor::{Actor, Transport},
    eventually, eventually_within,
};
use tertulia_wire::{
    client::{ClientEventKind, ErrorCode, Push, Reply},
    franking::{Context, Disclosure},
};

use crate::fixtures::commands::{command, once, send};

const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
const EVENTS: &str = "report.created,report.resolved,message.held,messages.removed";
const SOON: Duration = Duration::from_secs(60);

struct Stage {
    cluster: Cluster,
    receiver: Receiver,
}

impl Stage {
    async fn user(&self, name: &str) -> Actor {
        Actor::connect(&self.cluster, 1, name, Transport::NativeJson).await
    }

    /// Retries while the cluster is unavailable.
    async fn app(&self, method: &str, path: &str, body: Option<Value>) -> (u16, Value) {
        let (path, body) = (format!("/v1/app/{path}"), body.map(|body| body.to_string()));
        eventually_within("an answer", SOON, async || {
            let response =
                self.cluster.ask_as(API_KEY, Member::Router(1), method, &path, body.as_deref()).await.ok()?;
            (response.status != 503).then(|| (response.status, response.json()))
        })
        .await
    }

    async fn get(&self, path: &str) -> Value {
        let (status, body) = self.app("GET", path, None).await;
        assert_eq!(status, 200, "{body}");
        body
    }

    async fn resolve(&self, id: &str, outcome: &str) -> (u16, Value) {
        self.app("POST", &format!("reports/{id}/resolution"), Some(json!({ "outcome": outcome, "note": "seen" }))).await
    }

    /// The ids of all pages.
    async fn queue(&self, query: &str) -> Vec<String> {
        let (mut ids, mut cursor) = (Vec::new(), String::new());
        loop {
            let page = self.get(&format!("reports?limit=3&{query}{cursor}")).await;
            ids.extend(page["reports"].as_array().unwrap().iter().map(|it| text(&it["report_id"])));
            let Some(next) = page["next_cursor"].as_str() else { return ids };
            cursor = format!("&cursor={next}");
        }
    }

    async fn webhook(&self, event: &str, id: String) -> Value {
        self.receiver.wait_for(event, &BTreeSet::from([id.clone()]), SOON).await;
        self.receiver.taken(event)[&id]["data"].clone()
    }

    async fn in_stores(&self, sql: &str) {
        for store in 1..=2 {
            self.cluster.sql(store).await.batch_execute(sql).await.unwrap();
        }
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}

fn contents(events: &Value) -> Vec<String> {
    events.as_array().unwrap().iter().map(|it| text(&it["content"])).collect()
}

async fn try_report(actor: &mut Actor, temp_id: &str, mut about: Value) -> Result<String, ErrorCode> {
    (about["temp_id"], about["reason"]) = (json!(temp_id), json!("spam"));
    match actor.call(command("report:create", &about)).await {
        Reply::Reported(reported) => Ok(reported.report_id.to_string()),
        Reply::Error(error) => Err(error.code),
        other => panic!("{other:?}"),
    }
}

async fn report(actor: &mut Actor, temp_id: &str, about: Value) -> String {
    try_report(actor, temp_id, about).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn report_handling_and_message_removal_survive_moves_and_node_and_redis_failures() {
    let receiver = Receiver::start().await;
    let builder =
        (Cluster::builder().nodes(3).routers(1).workers(1).slots(16).long_timeouts().long_timeouts_for_moves())
            .set("auth.api_keys.test", API_KEY_HASH)
            .set("webhooks.url", receiver.url())
            .set("webhooks.secret", receiver.secret())
            .set("webhooks.events", EVENTS)
            .set("queue.resweep_ms", 1_000)
            .set("limits.enabled", true)
            .set("limits.sends", 0)
            .set("moderation.lists.doubtful.action", "hold")
            .set("moderation.lists.doubtful.words", "lottery")
            .set("limits.reports", 4)
            .set("limits.window_ms", 600_000)
            .set("reports.evidence_keep_days", 0);
    let stage = Stage { cluster: builder.start().await, receiver };

    evidence_outlasts_its_message_and_goes_after_the_resolution(&stage).await;
    a_disclosure_is_verified_against_the_stored_message(&stage).await;
    the_queue_has_all_slots_in_order_also_after_a_move(&stage).await;
    a_removal_and_its_webhook_outlast_their_node_and_redis(&stage).await;
    a_released_message_is_sent_once_although_its_node_dies(&stage).await;

    assert_eq!(stage.receiver.violations(), Vec::<String>::new());
    assert!(stage.receiver.taken("message.created").is_empty(), "it was not asked for");
    stage.cluster.assert_no_errors();
}

async fn evidence_outlasts_its_message_and_goes_after_the_resolution(stage: &Stage) {
    let (mut ana, mut bea) = (stage.user("id:ana@example.org").await, stage.user("bea").await);
    let group = ana.create("group", "Us", &[]).await.conversation_id;
    ana.send_in(group, "secret", "before Bea came").await;
    ana.make(once("conversation:add", group, json!({ "user_ids": [bea.user()] }))).await;
    bea.send_in(group, "hello", "hello").await;
    let rude = ana.send_in(group, "rude", "buy now").await;
    bea.send_in(group, "stop", "stop").await;
    let about = json!({ "conversation_id": group, "message_id": rude.id, "comment": "third time" });
    let id = report(&mut bea, "one", about).await;
    ana.make(once("dm:delete", group, json!({ "message_id": rude.id }))).await;

    let found = stage.get(&format!("reports/{id}")).await;
    assert_eq!((&found["user_id"], &found["reporter_id"]), (&json!("ana@example.org"), &json!(bea.user())));
    assert_eq!(
        (&found["kind"], &found["verified"], &found["comment"]),
        (&json!("message"), &json!(true), &json!("third time"))
    );
    assert_eq!(found["evidence"]["message"]["content"], "buy now");
    assert_eq!(contents(&found["evidence"]["context"]), ["hello", "stop"]);
    let listed = stage.get("reports").await["reports"][0].clone();
    assert!(!listed.to_string().contains("buy now") && !listed.to_string().contains("third time"), "{listed}");
    assert_eq!(stage.webhook("report.created", format!("report_{id}")).await, listed);

    assert_eq!(stage.resolve(&id, "released").await.0, 422);
    let (status, resolved) = stage.resolve(&id, "actioned").await;
    assert_eq!((status, &resolved["resolution"]["resolved_by"]), (200, &json!("api_key:test")), "{resolved}");
    assert_eq!(stage.resolve(&id, "actioned").await, (200, resolved.clone()), "a retry");
    assert_eq!(stage.resolve(&id, "dismissed").await.0, 409);
    assert_eq!(stage.resolve(&rude.id.to_string(), "dismissed").await.0, 404);
    assert_eq!(stage.webhook("report.resolved", format!("resolved_{id}")).await, resolved);
    let emptied = eventually("the evidence to go", async || {
        Some(stage.get(&format!("reports/{id}")).await).filter(|it| it["evidence"].is_null())
    })
    .await;
    assert_eq!((&emptied["comment"], &emptied["note"]), (&Value::Null, &json!("seen")));
    assert_eq!((stage.queue("state=open").await, stage.queue("state=resolved").await), (vec![], vec![id]));

    let id = report(&mut bea, "two", json!({ "conversation_id": group })).await;
    let found = stage.get(&format!("reports/{id}")).await;
    assert_eq!((&found["user_id"], &found["evidence"]["group_name"]), (&Value::Null, &json!("Us")));
}

async fn a_disclosure_is_verified_against_the_stored_message(stage: &Stage) {
    let (mut caro, mut dani) = (stage.user("caro").await, stage.user("dani").await);
    let conversation = caro.send(dani.user(), "first", "hello").await.conversation_id;
    let said = Disclosure::new([7; 32], "a threat".to_owned(), Vec::new());
    let nonce = said.commit(Context { conversation, sender: caro.user() }, "n").unwrap();
    let encrypted = json!({ "ciphertext": "c", "nonce": nonce, "tag": "t", "key_version": "k", "algorithm": "a" });
    let message = caro.make(send(conversation, encrypted)).await.id;
    let invented = Disclosure { content: "a worse threat".to_owned(), ..said.clone() };
    for (name, disclosure, franking) in [
        ("true", Some(said), json!("verified")),
        ("invented", Some(invented), json!("mismatch")),
        ("none", None, Value::Null),
    ] {
        let about = json!({ "conversation_id": conversation, "message_id": message, "disclosure": disclosure });
        let found = stage.get(&format!("reports/{}", report(&mut dani, name, about).await)).await;
        assert_eq!(found["verified"], franking == "verified", "{name}");
        assert_eq!((&found["evidence"]["franking"], &found["evidence"]["disclosure"]), (&franking, &json!(disclosure)));
    }
    let user = json!({ "user_id": caro.user() });
    report(&mut dani, "fourth", user.clone()).await;
    assert_eq!(try_report(&mut dani, "fifth", user).await, Err(ErrorCode::RateLimited));
}

async fn the_queue_has_all_slots_in_order_also_after_a_move(stage: &Stage) {
    let (earlier, eva) = (stage.queue("state=open").await, stage.user("eva").await.user());
    let mut filed = Vec::new();
    for number in 0..8 {
        let id = report(&mut stage.user(&format!("user-{number}")).await, "one", json!({ "user_id": eva })).await;
        filed.push((stage.get(&format!("reports/{id}")).await["created_at_ms"].as_i64().unwrap(), id));
    }
    filed.sort();
    let filed: Vec<String> = filed.into_iter().map(|(_, id)| id).collect();
    assert_eq!(stage.queue(&format!("user_id={eva}")).await, filed);
    assert!(stage.queue(&format!("user_id={eva}&order=newest")).await.iter().eq(filed.iter().rev()));

    let sql = stage.cluster.sql(1).await;
    let slot: i32 = sql.query_one("SELECT min(slot) FROM report", &[]).await.unwrap().get(0);
    stage.cluster.ctl_ok(&["move", &slot.to_string(), "--to", "2"]);
    assert_eq!(stage.queue("state=open").await, [earlier, filed].concat());
}

async fn a_removal_and_its_webhook_outlast_their_node_and_redis(stage: &Stage) {
    let (mut spammer, mut flor) = (stage.user("spammer").await, stage.user("flor").await);
    let group = flor.create("group", "Them", &[spammer.user()]).await.conversation_id;
    let old = spammer.send_in(group, "old", "harmless").await;
    let since_ms = eventually("a later millisecond", async || {
        let now_ms = crate::fixtures::commands::now_ms();
        (now_ms > old.created_at_ms).then_some(now_ms)
    })
    .await;
    // More than a page.
    for number in 0..130 {
        spammer.send_in(group, &number.to_string(), "spam").await;
    }
    flor.send_in(group, "own", "not spam").await;
    spammer.make(once("conversation:leave", group, json!({}))).await;
    let direct = spammer.send(flor.user(), "direct", "spam").await.conversation_id;
    let other = spammer.send(UserId::from_u128(9), "other", "spam").await.conversation_id;
    eventually("the conversation list", async || spammer.row(other).await.and(spammer.row(direct).await)).await;
    let path = format!("users/{}/removals", spammer.user());

    let in_seconds = json!({ "temp_id": "seconds", "since_ms": since_ms / 1000 });
    assert_eq!(stage.app("POST", &path, Some(in_seconds)).await.0, 422);
    let (status, one) = stage.app("POST", &path, Some(json!({ "temp_id": "one", "conversation_id": direct }))).await;
    assert_eq!(status, 202, "{one}");
    flor.hear(|push| matches!(push, Push::Deleted(it) if it.event.conversation_id == direct).then_some(())).await;
    assert_eq!(stage.webhook("messages.removed", format!("removed_{}", text(&one["removal_id"]))).await["removed"], 1);
    assert_eq!(left(&mut flor, group).await.len(), 132);

    // Holds the node between deleting and counting, as a full disk would.
    stage.in_stores("ALTER TABLE report ADD CONSTRAINT uncounted CHECK (removed <= 1)").await;
    let all = json!({ "temp_id": "all", "since_ms": since_ms });
    let id = text(&stage.app("POST", &path, Some(all.clone())).await.1["removal_id"]);
    eventually("a page to be deleted", async || (left(&mut flor, group).await.len() < 132).then_some(())).await;
    let owner = Member::Node(owner_of(stage, "removal").await);
    stage.cluster.kill(owner);
    stage.cluster.kill(Member::Redis);
    stage.in_stores("ALTER TABLE report DROP CONSTRAINT uncounted").await;
    let finished = eventually_within("another node to finish it", SOON, async || {
        Some(stage.get(&path).await["removals"][0].clone()).filter(|it| it["finished_at_ms"].is_i64())
    })
    .await;
    assert_eq!(finished["removed"], 131);
    assert_eq!(left(&mut flor, group).await, ["harmless", "not spam"]);
    stage.cluster.start(Member::Redis);
    assert_eq!(stage.webhook("messages.removed", format!("removed_{id}")).await, finished);
    assert_eq!(stage.app("POST", &path, Some(all)).await, (202, finished), "a retry");
    assert_eq!(stage.app("POST", &path, Some(json!({ "temp_id": "all" }))).await.0, 409);
    stage.cluster.restart(owner).await;
}

async fn a_released_message_is_sent_once_although_its_node_dies(stage: &Stage) {
    let (mut gil, mut hana) = (stage.user("gil").await, stage.user("hana").await);
    let conversation = gil.send(hana.user(), "first", "hello").await.conversation_id;
    for content in ["the lottery", "another lottery", "a third lottery"] {
        gil.refused(send(conversation, json!({ "content": content }))).await;
    }
    let [first, second, third] =
        <[String; 3]>::try_from(stage.queue(&format!("user_id={}", gil.user())).await).unwrap();
    assert_eq!(stage.webhook("message.held", format!("report_{first}")).await["kind"], "held");
    let evidence = stage.get(&format!("reports/{first}")).await["evidence"].clone();
    assert_eq!(contents(&evidence["context"]), ["hello"]);

    // Holds the node between sending and noting that.
    stage.in_stores("ALTER TABLE report ADD CONSTRAINT unsettled CHECK (kind <> 'held' OR message_id IS NULL)").await;
    assert_eq!(stage.resolve(&first, "released").await.0, 200);
    eventually("it to be sent", async || (left(&mut hana, conversation).await.len() == 2).then_some(())).await;
    let owner = Member::Node(owner_of(stage, "held").await);
    stage.cluster.kill(owner);
    stage.in_stores("ALTER TABLE report DROP CONSTRAINT unsettled").await;
    let resolved = stage.webhook("report.resolved", format!("resolved_{first}")).await;
    stage.cluster.restart(owner).await;
    let history = hana.history(conversation).await;
    assert_eq!((history.len(), json!(history[1].id)), (2, resolved["message_id"].clone()));
    let sent = json!(history[1]);
    assert!(["sender_id", "temp_id", "content"].iter().all(|it| sent[it] == evidence["message"][it]), "{sent}");

    let bar = json!({ "temp_id": "bar", "kind": "write", "reason": "Spam." });
    assert_eq!(stage.app("POST", &format!("users/{}/sanctions", gil.user()), Some(bar)).await.0, 201);
    stage.resolve(&third, "released").await;
    assert_eq!(
        stage.webhook("report.resolved", format!("resolved_{third}")).await["resolution"]["failed"],
        "forbidden"
    );

    assert_eq!(hana.call(command("block", &json!({ "user_id": gil.user() }))).await, Reply::Ok);
    stage.resolve(&second, "released").await;
    assert_eq!(stage.webhook("report.resolved", format!("resolved_{second}")).await["resolution"]["failed"], "blocked");
}

/// The texts that a conversation still has.
async fn left(reader: &mut Actor, conversation: ConversationId) -> Vec<String> {
    let events = reader.history(conversation).await.into_iter();
    events.filter(|it| it.kind == ClientEventKind::Message).filter_map(|it| it.content).collect()
}

/// The node that serves a row of this kind.
async fn owner_of(stage: &Stage, kind: &str) -> u32 {
    const OWNER: &str = "SELECT f.node FROM report r JOIN slot_fence f USING (slot) WHERE r.kind = $1 LIMIT 1";
    for store in 1..=2 {
        if let Some(row) = stage.cluster.sql(store).await.query_opt(OWNER, &[&kind]).await.unwrap() {
            return row.get::<_, i64>(0) as u32;
        }
    }
    panic!("no store has a row of the kind {kind}")
}
