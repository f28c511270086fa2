//! Webhooks, from what happens to the app's receiver: with real nodes, workers and Redis, and a receiver that verifies strictly.

use std::{
    assert_matches,
    collections::BTreeSet,
    fmt::Write as _,
    time::{Duration, Instant},
};

use serde_json::json;
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Builder, Client, Cluster, FakeFcm, Member, Receiver, client::message, eventually, eventually_within,
    fcm::Behaviour, receiver::HookResponse,
};
use tertulia_wire::client::{Command, DeleteMessage, Event, Reply, SendMessage};
use tokio::time::sleep;

const MESSAGE: &str = "message.created";
const USER: &str = "user.first_seen";
const FAILED: &str = "delivery.failed";
/// From a commit to the receiver, on a loaded machine.
const SOON: Duration = Duration::from_secs(20);
/// Until a job that failed up to three times has been tried again, or one whose worker is gone by another.
const AFTER_RETRIES: Duration = Duration::from_secs(75);
/// Time in which something would have come that is not to come: longer than a sweep.
const QUIET: Duration = Duration::from_secs(2);

/// A cluster whose workers send to a receiver.
struct Stage {
    cluster: Cluster,
    receiver: Receiver,
}

impl Stage {
    async fn new(builder: impl FnOnce(Builder) -> Builder) -> Self {
        let receiver = Receiver::start().await;
        let told = small().set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret());
        Self { cluster: builder(told).start().await, receiver }
    }

    /// Until every slot's cursor stands behind its last message.
    async fn all_is_final(&self) {
        eventually_within("the cursors to come to the ends of the logs", AFTER_RETRIES, async || {
            let mut open = 0;
            for store in 1..=2 {
                let sql = self.cluster.sql(store).await;
                let row = sql
                    .query_one(
                        "SELECT count(*) FROM event e WHERE e.kind = 1 AND NOT EXISTS (SELECT 1 FROM slot_cursor k \
                         WHERE k.slot = e.slot AND k.consumer = 'webhook' AND k.event_id >= e.id)",
                        &[],
                    )
                    .await
                    .unwrap();
                open += row.get::<_, i64>(0);
            }
            (open == 0).then_some(())
        })
        .await;
    }

    async fn nothing_more(&self) {
        let count = self.receiver.count();
        sleep(QUIET).await;
        assert_eq!(self.receiver.count(), count, "a webhook came again that was taken");
        self.no_violations();
    }

    fn no_violations(&self) {
        assert_eq!(self.receiver.violations(), Vec::<String>::new(), "a receiver would not take these");
        self.cluster.assert_no_errors();
        for member in self.cluster.members() {
            assert!(!self.cluster.log(member).contains(&self.receiver.secret()[10..]), "the secret is in a log");
        }
    }
}

fn small() -> Builder {
    Cluster::builder()
        .nodes(2)
        .routers(2)
        .workers(1)
        .slots(16)
        .set("webhooks.request_timeout_ms", 1_000)
        .set("push.request_timeout_ms", 700)
        .set("queue.job_timeout_ms", 1_500)
        .set("queue.resweep_ms", 1_000)
}

fn id(event: &Event) -> String {
    format!("message_{}", event.id)
}

/// Each to another user, so that they are of many slots.
async fn say(from: &mut Client, label: &str, count: u128) -> BTreeSet<String> {
    let mut ids = BTreeSet::new();
    for number in 1..=count {
        ids.insert(id(&from.send(UserId::from_u128(number), label, "hello").await));
    }
    ids
}

#[tokio::test]
async fn signed_message_and_user_webhooks_survive_receiver_redis_and_node_failures() {
    // Without one of the nodes the others still agree on who owns what.
    let stage = Stage::new(|builder| builder.nodes(3).workers(2)).await;
    let mut ana = stage.cluster.connect(1, "ana").await;
    let mut expected = all_is_told_as_clients_see_it(&stage, &mut ana).await;
    expected.extend(a_receiver_in_trouble_gets_all_of_it_later_but_for_what_is_deleted(&stage, &mut ana).await);

    // Redis loses the pending retries, so the nodes must queue them again.
    stage.cluster.kill(Member::Redis);
    let started = Instant::now();
    expected.extend(say(&mut ana, "away", 12).await);
    assert!(started.elapsed() < Duration::from_secs(6), "messages waited for Redis");
    stage.cluster.kill(Member::Node(1));
    expected.extend(say(&mut ana, "without a node", 12).await);
    stage.cluster.start(Member::Redis);
    stage.receiver.wait_for(MESSAGE, &expected, AFTER_RETRIES).await;
    stage.cluster.restart(Member::Node(1)).await;
    stage.all_is_final().await;

    stage.receiver.answer(HookResponse::Gone);
    let gone = id(&ana.send(UserId::from_u128(1), "gone", "hello").await);
    stage.all_is_final().await;
    let dead = stage.cluster.ctl(&["queue", "show", "webhook", &gone]);
    assert!(dead.status.success() && String::from_utf8_lossy(&dead.stdout).contains("410"), "{dead:?}");
    stage.receiver.answer(HookResponse::Take);
    stage.nothing_more().await;
    assert_eq!(stage.receiver.attempts(&gone), 1);
    assert_eq!(stage.receiver.taken(MESSAGE).into_keys().collect::<BTreeSet<_>>(), expected);
    assert_eq!(stage.receiver.taken(USER).len(), 1, "who comes again is not new");
}

async fn all_is_told_as_clients_see_it(stage: &Stage, ana: &mut Client) -> BTreeSet<String> {
    let user = BTreeSet::from([format!("user_{}", ana.user())]);
    stage.receiver.wait_for(USER, &user, SOON).await;
    let seen = stage.receiver.taken(USER).into_values().next().unwrap();
    assert_eq!(seen["data"], json!({ "user_id": ana.user(), "name": "ana" }));
    stage.cluster.connect(2, "ana").await.close().await;

    let bea = stage.cluster.login("bea").await;
    let plain = ana.send(bea.user, "plain", "¿Vienes a la tertulia?").await;
    let text = |text: &str| Some(text.to_owned());
    let sealed = SendMessage {
        content: None,
        ciphertext: text("b3BhcXVl"),
        nonce: text("bm9uY2U="),
        tag: text("dGFn"),
        key_version: text("1"),
        algorithm: text("AES-256-GCM"),
        ..message(bea.user, "sealed", "")
    };
    let sealed = ana.try_send(sealed).await.unwrap().message;
    let ids = BTreeSet::from([id(&plain), id(&sealed)]);
    stage.receiver.wait_for(MESSAGE, &ids, SOON).await;
    let taken = stage.receiver.taken(MESSAGE);
    for event in [&plain, &sealed] {
        let body = &taken[&id(event)];
        assert_eq!(body["data"], serde_json::to_value(event).unwrap());
        assert_eq!(body["timestamp"], event.created_at_ms);
    }
    ids
}

/// Returns the webhooks that the receiver must get. Some may still wait for a retry.
async fn a_receiver_in_trouble_gets_all_of_it_later_but_for_what_is_deleted(
    stage: &Stage,
    ana: &mut Client,
) -> BTreeSet<String> {
    let before = stage.receiver.taken(MESSAGE).len();
    stage.receiver.answer(HookResponse::Later(Duration::from_secs(1)));
    let deleted = ana.send(UserId::from_u128(1), "deleted", "oh no").await;
    eventually("an attempt", async || (stage.receiver.attempts(&id(&deleted)) > 0).then_some(())).await;
    let delete = DeleteMessage::new(deleted.conversation_id, deleted.id, "delete".to_owned());
    assert_matches!(ana.call(Command::Delete(delete)).await, Reply::Ack(_));

    let (mut expected, mut hanging) = (BTreeSet::new(), BTreeSet::new());
    for (number, answer) in [HookResponse::Fail, HookResponse::Redirect, HookResponse::Hang].into_iter().enumerate() {
        stage.receiver.answer(answer);
        hanging = say(ana, &format!("trouble {number}"), 8).await;
        for id in &hanging {
            eventually("an attempt", async || (stage.receiver.attempts(id) > 0).then_some(())).await;
        }
        expected.extend(hanging.iter().cloned());
    }
    assert_eq!(stage.receiver.taken(MESSAGE).len(), before);
    // The workers have the last ones under way.
    [1, 2].into_iter().for_each(|worker| stage.cluster.kill(Member::Worker(worker)));
    stage.receiver.answer(HookResponse::Take);
    stage.cluster.start(Member::Worker(2));
    stage.receiver.wait_for(MESSAGE, &hanging, AFTER_RETRIES).await;
    eventually("others to be tried again", async || {
        (stage.receiver.taken(MESSAGE).len() > before + hanging.len()).then_some(())
    })
    .await;
    expected
}

#[tokio::test]
async fn webhooks_are_off_until_they_have_a_receiver_and_then_begin_with_what_is_new() {
    let cluster = small().nodes(1).routers(1).start().await;
    let receiver = Receiver::start().await;
    let mut ana = cluster.connect(1, "ana").await;
    let old = say(&mut ana, "old", 12).await;
    let cursors = "SELECT count(*) FROM slot_cursor WHERE consumer = 'webhook'";
    for store in 1..=2 {
        assert_eq!(cluster.sql(store).await.query_one(cursors, &[]).await.unwrap().get::<_, i64>(0), 0);
    }

    let path = cluster.config_path();
    let mut config = std::fs::read_to_string(&path).unwrap();
    let section = format!("\n[webhooks]\nurl = \"{}\"\nsecret = \"{}\"\n", receiver.url(), receiver.secret());
    config.write_str(&section).unwrap();
    std::fs::write(&path, config).unwrap();
    for member in [Member::Node(1), Member::Worker(1)] {
        cluster.restart(member).await;
    }
    let stage = Stage { cluster, receiver };
    let new = say(&mut ana, "new", 12).await;
    // The slots get a new owner, perhaps before any of these webhooks was sent.
    stage.cluster.restart(Member::Node(1)).await;
    stage.receiver.wait_for(MESSAGE, &new, AFTER_RETRIES).await;
    assert!(stage.receiver.taken(MESSAGE).keys().all(|id| !old.contains(id)), "history is not told");
    stage.no_violations();
}

#[tokio::test]
async fn a_failed_notification_triggers_a_webhook_and_none_is_sent_without_the_queue() {
    tokio::join!(without_the_queue_nothing_is_told(), a_notification_that_is_given_up_is_told());
}

async fn without_the_queue_nothing_is_told() {
    let stage = Stage::new(|builder| builder.nodes(1).routers(1).set("queue.enabled", false)).await;
    let mut ana = stage.cluster.connect(1, "ana").await;
    say(&mut ana, "t", 4).await;
    stage.nothing_more().await;
    assert_eq!(stage.receiver.count(), 0);
}

async fn a_notification_that_is_given_up_is_told() {
    let fcm = FakeFcm::start().await;
    let stage = Stage::new(|builder| {
        builder
            .nodes(1)
            .routers(1)
            .set("push.push_after_ms", 100)
            .notifying_by(&fcm)
            .set("queue.attempts_max", 1)
            // That one attempt is all that the webhook has too.
            .set("queue.job_timeout_ms", 30_000)
            .set("webhooks.request_timeout_ms", 10_000)
            .set("webhooks.events", FAILED)
    })
    .await;
    let bea = stage.cluster.login_with_phone("bea").await;
    fcm.behave(Behaviour::Unavailable);
    let mut ana = stage.cluster.connect(1, "ana").await;
    let event = ana.send(bea.user, "t", "hello").await;
    let failed = format!("failed_{}_{}", bea.user, event.id);
    stage.receiver.wait_for(FAILED, &BTreeSet::from([failed.clone()]), SOON).await;
    let data = stage.receiver.taken(FAILED)[&failed]["data"].clone();
    assert_eq!((&data["user_id"], &data["event_id"]), (&json!(bea.user), &json!(event.id)));
    assert_eq!(data["conversation_id"], json!(event.conversation_id));
    assert!(!data["reason"].as_str().unwrap().is_empty());
    stage.nothing_more().await;
    assert_eq!(stage.receiver.count(), 1, "nothing else is wanted");
}
