//! Failures of push services, workers, Redis and nodes only delay notifications, and never duplicate them.

use std::{
    assert_matches,
    collections::BTreeSet,
    time::{Duration, Instant},
};

use serde_json::{Value, json};
use tertulia_runtime::config::QueueConfig;
use tertulia_test_support::{
    Builder, Client, Login, Member, SLOTS_RETURN, actor::message_in, client::message, eventually, eventually_within,
    fcm::Behaviour,
};
use tertulia_wire::client::{Command, Mark, Reply, SendMessage};
use tokio::time::sleep;

use super::stage::{AT_ONCE, PUSH_AFTER, Stage, create, events, read};

/// Whom Ana writes to.
const PHONES: [&str; 2] = ["bea", "carla"];
const WORKERS: [Member; 2] = [Member::Worker(1), Member::Worker(2)];
/// An attempt that fails at an unlucky moment is repeated after up to 10 seconds, and then after up to 30.
const AFTER_RETRIES: Duration = Duration::from_secs(60);

/// Ana writes to people who are away, each with a phone.
struct Telling {
    stage: Stage,
    ana: Client,
    bea: Login,
    carla: Login,
    /// On whose phone which event is to be shown, once.
    expected: BTreeSet<(String, String)>,
}

impl Telling {
    /// Uses short timeouts, because FCM hangs in some cases.
    async fn begin(builder: impl FnOnce(Builder) -> Builder) -> Self {
        let told = |bare: Builder| bare.set("push.request_timeout_ms", 1_500).set("queue.job_timeout_ms", 3_000);
        let stage = Stage::new(AT_ONCE, |bare| builder(told(bare))).await;
        let ana = stage.cluster.connect(1, "ana").await;
        let (bea, carla) = (stage.cluster.login_with_phone("bea").await, stage.cluster.login_with_phone("carla").await);
        stage.settle().await;
        Self { stage, ana, bea, carla, expected: BTreeSet::new() }
    }

    async fn tell_bea(&mut self, temp_id: &str) {
        let event = self.ana.send(self.bea.user, temp_id, "hello").await;
        self.expected.insert((self.bea.name.clone(), event.id.to_string()));
    }

    async fn tell_both(&mut self, temp_id: &str) {
        self.tell_bea(temp_id).await;
        let event = self.ana.send(self.carla.user, temp_id, "hello").await;
        self.expected.insert((self.carla.name.clone(), event.id.to_string()));
    }

    async fn all_is_told_within(&self, limit: Duration) {
        let mut told = events(&self.stage.wait_within(limit, &PHONES, self.expected.len()).await);
        told.sort();
        assert_eq!(told, Vec::from_iter(self.expected.clone()));
    }

    /// Makes Redis lose the pending retries, once the nodes know which jobs have finished.
    async fn forget(&self) {
        // No job can finish from now on.
        self.stage.fcm.behave(Behaviour::Unavailable);
        // A job that a worker holds while Redis forgets it is offered again, and both attempts may reach the phone.
        for worker in WORKERS {
            assert!(self.stage.cluster.terminate(worker).await.success());
        }
        eventually("the mailboxes' owners to hear of what is done", async || {
            let left = self.expected.len() - self.stage.sent(&PHONES).len();
            (self.sum("node", "tertulia_node_notifications_waiting").await == left as f64).then_some(())
        })
        .await;
        self.stage.cluster.flush_redis().await.unwrap();
        self.stage.fcm.behave(Behaviour::Well);
        for worker in WORKERS {
            self.stage.cluster.restart(worker).await;
        }
    }

    /// Of a metric, over all processes of a kind.
    async fn sum(&self, kind: &str, metric: &str) -> f64 {
        let mut sum = 0.0;
        for member in self.stage.cluster.members().into_iter().filter(|it| it.to_string().starts_with(kind)) {
            sum += self.stage.cluster.metric(member, metric).await;
        }
        sum
    }
}

#[tokio::test]
async fn notifications_are_delayed_but_not_lost_when_fcm_redis_or_workers_fail() {
    let mut telling = Telling::begin(|builder| builder.nodes(3).workers(2)).await;
    // Redis will also forget who owns this phone.
    let dora = telling.stage.cluster.login("dora").await;
    telling.stage.register(&dora, "phone", "android").await;

    while_fcm_is_down_everything_waits_and_then_comes(&mut telling).await;
    a_phone_of_which_redis_has_forgotten_who_had_it_tells_its_new_user_alone(&mut telling, &dora).await;
    who_has_left_is_not_notified_of_what_was_said_before(&mut telling).await;
    workers_that_are_killed_lose_nothing(&mut telling).await;
    a_redis_that_dies_keeps_nobody_waiting_and_a_new_owner_knows_what_is_to_be_told(&mut telling).await;

    let Telling { stage, expected, .. } = telling;
    stage.nothing_more(&PHONES, expected.len()).await;
    assert_eq!(stage.sent(&["phone"]).len(), 1);
    assert!(stage.fcm.sent().iter().all(|it| !it.token.starts_with("left")));
    // A worker that is asked to stop finishes its jobs first.
    assert!(stage.cluster.terminate(Member::Worker(2)).await.success());
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn a_push_token_moves_to_its_new_user_even_after_a_redis_restart() {
    let Telling { stage, mut ana, bea, .. } = Telling::begin(|builder| builder).await;
    let emma = stage.cluster.login("emma").await;
    stage.cluster.restart(Member::Redis).await;
    stage.register(&emma, "bea", "android").await;
    ana.send(bea.user, "to bea", "for you alone").await;
    eventually("the phone to be taken from bea", async || (stage.devices(&bea).await == 0).then_some(())).await;
    let event = ana.send(emma.user, "to emma", "hello").await;
    assert_eq!(events(&stage.wait_for(&["bea"], 1).await), [("bea".to_owned(), event.id.to_string())]);
}

/// A waiting job is sent by its next attempt. If Redis loses it, the node queues it again.
async fn while_fcm_is_down_everything_waits_and_then_comes(telling: &mut Telling) {
    let troubles = [Behaviour::Down, Behaviour::Unavailable, Behaviour::Hang, Behaviour::HalfClose];
    for (number, trouble) in troubles.into_iter().enumerate() {
        telling.stage.fcm.behave(trouble);
        let before = telling.sum("worker", "tertulia_worker_jobs_total").await;
        telling.tell_both(&format!("trouble{number}")).await;
        eventually("attempts to fail", async || {
            (telling.sum("worker", "tertulia_worker_jobs_total").await >= before + 2.0).then_some(())
        })
        .await;
    }
    assert!(telling.stage.fcm.sent().is_empty());
    telling.stage.fcm.behave(Behaviour::Well);
    telling.stage.wait_for(&PHONES, 2).await;
    telling.forget().await;
    telling.all_is_told_within(AFTER_RETRIES).await;
}

/// The former user keeps the phone's registration until the first notification for them, which is not shown.
async fn a_phone_of_which_redis_has_forgotten_who_had_it_tells_its_new_user_alone(telling: &mut Telling, dora: &Login) {
    let (stage, ana) = (&telling.stage, &mut telling.ana);
    let emma = stage.cluster.login("emma").await;
    stage.register(&emma, "phone", "android").await;
    assert_eq!((stage.devices(dora).await, stage.devices(&emma).await), (1, 1));
    ana.send(dora.user, "to dora", "for you alone").await;
    eventually("the phone to be taken from dora", async || (stage.devices(dora).await == 0).then_some(())).await;
    let event = ana.send(emma.user, "to emma", "hello").await;
    assert_eq!(events(&stage.wait_for(&["phone"], 1).await), [("phone".to_owned(), event.id.to_string())]);
}

async fn who_has_left_is_not_notified_of_what_was_said_before(telling: &mut Telling) {
    let (stage, ana) = (&telling.stage, &mut telling.ana);
    // With this many jobs, at least one is retried soon.
    let mut members = Vec::new();
    for number in 0..8 {
        members.push(stage.cluster.login_with_phone(&format!("left{number}")).await);
    }
    let group = create(ana, &members.iter().collect::<Vec<_>>()).await;
    stage.fcm.behave(Behaviour::Unavailable);
    let say = SendMessage { conversation_id: Some(group), to: None, ..message(members[0].user, "t1", "hello") };
    ana.try_send(say).await.unwrap();
    for member in &members {
        eventually("an attempt", async || (stage.fcm.attempts(&member.name) > 0).then_some(())).await;
    }
    let user_ids: Vec<_> = members.iter().map(|member| member.user).collect();
    let removal = json!({ "conversation_id": group, "user_ids": user_ids, "temp_id": "out" });
    let removed = ana.call(Command::RemoveMembers(serde_json::from_value(removal).unwrap())).await;
    assert_matches!(removed, Reply::Ack(_));
    let is_unneeded = |line: &str| line.starts_with("tertulia_worker_jobs_total{") && line.contains("not_visible");
    eventually("a job to be found unneeded", async || {
        for worker in WORKERS {
            let answer = stage.cluster.get(worker, "/metrics").await.ok()?;
            if answer.body.lines().any(is_unneeded) {
                return Some(());
            }
        }
        None
    })
    .await;
    // Any attempt that had read the message before the removal has failed by now.
    stage.fcm.behave(Behaviour::Well);
}

async fn workers_that_are_killed_lose_nothing(telling: &mut Telling) {
    telling.stage.fcm.behave(Behaviour::Hang);
    let before = telling.stage.fcm.attempts("bea");
    for number in 0..20 {
        telling.tell_bea(&format!("killed{number}")).await;
    }
    let stage = &telling.stage;
    eventually("attempts", async || (stage.fcm.attempts("bea") > before).then_some(())).await;
    stage.cluster.kill(Member::Worker(1));
    stage.cluster.kill(Member::Worker(2));
    // Let FCM read all requests of the killed workers before it answers again. Otherwise a notification would arrive
    // twice.
    let mut asked = 0;
    while asked < stage.fcm.attempts("bea") {
        asked = stage.fcm.attempts("bea");
        sleep(Duration::from_millis(100)).await;
    }
    stage.fcm.behave(Behaviour::Well);
    stage.cluster.start(Member::Worker(2));
    telling.all_is_told_within(AFTER_RETRIES).await;
}

async fn a_redis_that_dies_keeps_nobody_waiting_and_a_new_owner_knows_what_is_to_be_told(telling: &mut Telling) {
    telling.stage.cluster.kill(Member::Redis);
    let phone = json!({ "token": "bea", "platform": "android", "app_version": "4.2.0" });
    let (status, answer) = telling.stage.rest(&telling.bea, "POST", "/v1/devices/register", Some(phone)).await;
    assert_eq!(status, 503, "the phone's previous user cannot be told apart: {answer}");
    for temp_id in ["away 1", "away 2", "away 3"] {
        let started = Instant::now();
        telling.tell_bea(temp_id).await;
        assert!(started.elapsed() < Duration::from_secs(3), "a message waited {:?} for Redis", started.elapsed());
    }
    telling.stage.cluster.kill(Member::Node(1));
    telling.tell_bea("without a node").await;
    telling.stage.cluster.start(Member::Redis);
    telling.all_is_told_within(AFTER_RETRIES).await;
    // Slots return to the restarted node, which must not repeat their notifications.
    telling.stage.cluster.restart(Member::Node(1)).await;
    let serves_again = async || (telling.stage.cluster.slots_serving(1).await > 0.0).then_some(());
    eventually_within("it to have slots again", SLOTS_RETURN, serves_again).await;
}

#[tokio::test]
async fn mention_notifications_in_a_large_group_survive_node_and_worker_crashes() {
    let stage = Stage::new(PUSH_AFTER, |builder| builder.set("node.fanout_limit", 2)).await;
    let phones = ["bea", "carla"];
    let mut ana = stage.cluster.connect(1, "ana").await;
    let (bea, carla) = (stage.cluster.login_with_phone("bea").await, stage.cluster.login_with_phone("carla").await);
    let group = create(&mut ana, &[&bea, &carla]).await;
    stage.settle().await;
    let mut say = async |temp_id: &str, mentions| {
        let to_group =
            SendMessage { conversation_id: Some(group), to: None, mentions, ..message(bea.user, temp_id, "hello") };
        ana.try_send(to_group).await.unwrap().message
    };
    say("to all", vec![]).await;
    let first = say("to bea", vec![bea.user]).await.id.to_string();
    let mut expected = BTreeSet::from([("bea".to_owned(), first)]);
    let sent = stage.wait_for(&phones, 1).await;
    assert_eq!((events(&sent).into_iter().collect::<BTreeSet<_>>(), sent[0].badge), (expected.clone(), Some(2)));

    let noted = "SELECT count(*) FROM notice WHERE handled_seq > 0";
    eventually("it to be noted that bea was told", async || {
        let mut count = 0;
        for store in 1..=2 {
            count += stage.cluster.sql(store).await.query_one(noted, &[]).await.unwrap().get::<_, i64>(0);
        }
        (count > 0).then_some(())
    })
    .await;

    // Pending notifications are rebuilt from the log and the mailboxes in the stores.
    stage.cluster.kill(Member::Worker(1));
    let nodes = [1, 2].map(Member::Node);
    let last = say("to both", vec![bea.user, carla.user]).await.id.to_string();
    nodes.iter().for_each(|node| stage.cluster.kill(*node));
    expected.extend(phones.map(|name| (name.to_owned(), last.clone())));
    stage.cluster.flush_redis().await.unwrap();
    nodes.iter().for_each(|node| stage.cluster.start(*node));
    stage.cluster.start(Member::Worker(1));
    for node in nodes {
        stage.cluster.wait_ready(node).await;
    }
    say("to all again", vec![]).await;
    let sent = stage.wait_for(&phones, expected.len()).await;
    assert_eq!(events(&sent).into_iter().collect::<BTreeSet<_>>(), expected);

    // A user who is online and reads the message needs no notification.
    let mut session = stage.cluster.connect(2, "bea").await;
    let seen = say("to bea again", vec![bea.user]).await;
    read(&mut session, seen.conversation_id, seen.seq).await;
    stage.nothing_more(&phones, expected.len()).await;

    session.close().await;
    let to_all = ana.try_send(SendMessage { mentions_all: true, ..message_in(group, "all", "hello") }).await.unwrap();
    expected.extend(phones.map(|name| (name.to_owned(), to_all.message.id.to_string())));
    let are_told = async || (BTreeSet::from_iter(events(&stage.fcm.sent())).is_superset(&expected)).then_some(());
    eventually("all to be told of a mention of all", are_told).await;
}

// `tertuliactl` blocks, and the fake FCM has to go on.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_retried_dead_letter_is_pushed_unless_its_message_was_delivered() {
    let stage = Stage::new(AT_ONCE, |builder| builder.set("queue.attempts_max", 1)).await;
    let mut ana = stage.cluster.connect(1, "ana").await;
    let (bea, carla) = (stage.cluster.login_with_phone("bea").await, stage.cluster.login_with_phone("carla").await);
    stage.settle().await;
    stage.fcm.behave(Behaviour::Unavailable);
    let event = ana.send(bea.user, "to bea", "hello").await;
    let seen = ana.send(carla.user, "to carla", "hello").await;
    let dead = || {
        let listed = stage.cluster.ctl(&["queue", "list", "push", "--json"]);
        let listed: Value = serde_json::from_slice(&listed.stdout).unwrap();
        listed[0]["dead"].as_u64().unwrap()
    };
    eventually("dead letters", async || (dead() == 2).then_some(())).await;
    // Wait until the mailboxes' owners count the dead letters as finished.
    for node in 1..=2 {
        eventually("nothing to wait", async || {
            let metrics = stage.cluster.get(Member::Node(node), "/metrics").await.ok()?;
            metrics.body.lines().any(|it| it == "tertulia_node_notifications_waiting 0").then_some(())
        })
        .await;
    }
    let mut session = stage.cluster.connect(2, "carla").await;
    let mark = Mark { conversation_id: seen.conversation_id, seq: seen.seq };
    assert_matches!(session.call(Command::Delivered(mark)).await, Reply::Marked(_));

    stage.fcm.behave(Behaviour::Well);
    let retried = stage.cluster.ctl(&["queue", "retry", "push", "--all"]);
    assert!(retried.status.success() && retried.stdout == b"2 retried\n", "{retried:?}");
    let sent = stage.wait_for(&["bea", "carla"], 1).await;
    assert_eq!(events(&sent), [("bea".to_owned(), event.id.to_string())]);
    stage.nothing_more(&["bea", "carla"], 1).await;
    assert_eq!(dead(), 0);
}

/// The outage and the retries' schedule run ten times as fast as by default. A test of the worker's `jobs` checks the defaults.
#[tokio::test]
async fn a_two_minute_fcm_outage_delays_notifications_but_loses_none() {
    const SPEED: u32 = 10;
    let first_retry_ms = QueueConfig::default().first_retry_ms / u64::from(SPEED);
    let mut telling = Telling::begin(|builder| builder.set("queue.first_retry_ms", first_retry_ms)).await;
    telling.stage.fcm.behave(Behaviour::Down);
    let start = Instant::now();
    while start.elapsed() < Duration::from_secs(120) / SPEED {
        telling.tell_both(&format!("{:?}", start.elapsed())).await;
        sleep(Duration::from_secs(2) / SPEED).await;
    }
    assert!(telling.stage.fcm.sent().is_empty());
    telling.stage.fcm.behave(Behaviour::Well);
    telling.all_is_told_within(Duration::from_secs(300) / SPEED + AFTER_RETRIES).await;
    telling.stage.nothing_more(&PHONES, telling.expected.len()).await;
    telling.stage.cluster.assert_no_errors();
}

/// A busy node queues the job before it writes the row. Here the message is never delivered again, which in life only takes a while.
#[tokio::test]
async fn a_queued_notification_is_sent_even_if_the_new_owner_lacks_its_inbox_row() {
    let mut telling = Telling::begin(|bare| bare.nodes(1).stores(1)).await;
    assert!(telling.stage.cluster.terminate(WORKERS[0]).await.success());
    telling.tell_bea("1").await;
    let (cluster, node) = (&telling.stage.cluster, Member::Node(1));
    let sql = cluster.sql(1).await;
    eventually("the job, and the cursor past its message", async || {
        let passed = sql.query("SELECT FROM slot_cursor k JOIN event e ON k.event_id = e.id", &[]).await.unwrap();
        let offered = cluster.metric(node, "tertulia_node_notifications_offered_total").await;
        (offered > 0.0 && !passed.is_empty()).then_some(())
    })
    .await;
    sql.batch_execute("DELETE FROM inbox").await.unwrap();
    cluster.restart(node).await;
    cluster.start(WORKERS[0]);
    telling.all_is_told_within(AFTER_RETRIES).await;
}
