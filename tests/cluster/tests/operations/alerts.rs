//! Each alert of `deploy/prometheus` is raised by its fault, in a real cluster, and clears once that is over.
//!
//! Faults that do not disturb each other come at the same time, and most alerts clear while others are waited for.

mod outages;
mod watched;

use std::{
    assert_matches,
    collections::BTreeSet,
    fs,
    time::{Duration, SystemTime},
};

use rcgen::{CertificateParams, DistinguishedName, DnType, Issuer, KeyPair};
use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Client, Cluster, FakeExpo, FakeFcm, Member, SLOTS, client::message, eventually, fcm::Behaviour, perhaps_within,
};
use tertulia_wire::client::{Command, Format, Reply};
use tokio::time::sleep;

use self::watched::{PAUSE, Watched, knock};

const ALERTS: &str = include_str!("../../../../deploy/prometheus/alerts.yml");
const PROCESSES_DIE: [&str; 8] = [
    "TertuliaProcessDown",
    "TertuliaNodeMajorityLost",
    "TertuliaNodeAbsent",
    "TertuliaSlotsNotServed",
    "TertuliaSendsFail",
    "TertuliaApiFails",
    "TertuliaDeliveryStands",
    "TertuliaNoWorker",
];
const STANDBY_IS_AWAY: [&str; 1] = ["TertuliaCopiesMissing"];
const PROCESS_FAILS: [&str; 1] = ["TertuliaProcessRestarts"];
const CERTIFICATE_EXPIRES: [&str; 1] = ["TertuliaCertificateExpires"];
const ISSUER_IS_GONE: [&str; 1] = ["TertuliaCertificateNotRenewed"];
const TOKENS_ARE_WRONG: [&str; 1] = ["TertuliaSignInsFail"];
const POSTGRES_IS_DOWN: [&str; 2] = ["TertuliaStoreUnreachable", "TertuliaSlotsNotServed"];
const POSTGRES_IS_SLOW: [&str; 3] = ["TertuliaPoolBusy", "TertuliaApiSlow", "TertuliaQueriesSlow"];
const OWNER_FREEZES: [&str; 1] = ["TertuliaWritesFenced"];
const STORE_LOSES: [&str; 1] = ["TertuliaInboxGaps"];
const COPIES_DIFFER: [&str; 1] = ["TertuliaMovesAborted"];
const ROUTER_IS_FULL: [&str; 1] = ["TertuliaConnectionsRefused"];
const CLIENT_IS_DEAF: [&str; 1] = ["TertuliaPushesDropped"];
const ROUTER_FREEZES: [&str; 1] = ["TertuliaDeliverySlow"];
const REDIS_IS_DOWN: [&str; 1] = ["TertuliaRedisUnreachable"];
const FCM_IS_DOWN: [&str; 1] = ["TertuliaDeadLetters"];
const EXPO_REFUSES: [&str; 1] = ["TertuliaPushRefused"];
const FCM_IS_SLOW: [&str; 2] = ["TertuliaJobsLate", "TertuliaPushSlow"];
const KEYS_ARE_GONE: [&str; 1] = ["TertuliaKeysNotFetched"];
const SLOT_IS_UNUSED: [&str; 1] = ["TertuliaFinding"];
const WORKER_HAS_ANOTHER_REDIS: [&str; 1] = ["TertuliaQueueStalled"];
const STORE_IS_LOCKED: [&str; 1] = ["TertuliaStoreStalled"];
const ROUTERS_ARE_CUT_OFF: [&str; 4] =
    ["TertuliaNoRouter", "TertuliaNodeUnreachable", "TertuliaBudgetBurnsFast", "TertuliaBudgetBurnsSlowly"];
/// Raised in `faults::chaos`.
const HARDWARE_IS_POOR: [&str; 2] = ["TertuliaNetworkPoor", "TertuliaNodeDiskPoor"];

#[test]
fn every_alert_is_covered_by_a_fault_scenario() {
    let there: BTreeSet<&str> = ALERTS.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    let faults: [&[&str]; 24] = [
        &SLOT_IS_UNUSED,
        &HARDWARE_IS_POOR,
        &ISSUER_IS_GONE,
        &EXPO_REFUSES,
        &STANDBY_IS_AWAY,
        &PROCESSES_DIE,
        &CERTIFICATE_EXPIRES,
        &PROCESS_FAILS,
        &TOKENS_ARE_WRONG,
        &POSTGRES_IS_DOWN,
        &POSTGRES_IS_SLOW,
        &OWNER_FREEZES,
        &STORE_LOSES,
        &COPIES_DIFFER,
        &ROUTER_IS_FULL,
        &CLIENT_IS_DEAF,
        &ROUTER_FREEZES,
        &REDIS_IS_DOWN,
        &FCM_IS_DOWN,
        &FCM_IS_SLOW,
        &KEYS_ARE_GONE,
        &WORKER_HAS_ANOTHER_REDIS,
        &STORE_IS_LOCKED,
        &ROUTERS_ARE_CUT_OFF,
    ];
    assert_eq!(faults.concat().into_iter().collect::<BTreeSet<_>>(), there);
}

#[tokio::test]
async fn a_certificate_that_no_node_renews_raises_an_alert() {
    let watched = Watched::start(Cluster::builder().nodes(1).routers(1).routers_joining(Duration::from_secs(4))).await;
    let [key, away] = ["issuer.key", "away.key"].map(|file| watched.cluster.folder().join("pki").join(file));
    watched.cleared(&ISSUER_IS_GONE).await;
    fs::rename(&key, &away).unwrap();
    watched.raised(&ISSUER_IS_GONE).await;
    fs::rename(&away, &key).unwrap();
    watched.cleared(&ISSUER_IS_GONE).await;
}

#[tokio::test]
async fn processes_that_die_and_clients_and_push_services_in_trouble_raise_alerts() {
    let fcm = FakeFcm::start().await;
    let builder = Cluster::builder().workers(1).notifying_by(&fcm);
    let settings = builder
        .set("router.hold_ms", 200)
        .set("router.sessions_max", 16)
        .set("router.session_queue_bytes", 65_536)
        .set("push.push_after_ms", 100)
        .set("queue.attempts_max", 1);
    let watched = Watched::start(settings).await;
    let before = watched.chat("", 6).await;
    processes_die(&watched).await;
    drop(before);

    let _chat = watched.chat("later-", 4).await;
    // Before the router is full.
    let ana = watched.cluster.connect(1, "ana").await;
    let away = watched.cluster.login_with_phone("away").await.user;
    tokio::join!(clients_are_in_trouble(&watched), push_service_is_in_trouble(&watched, &fcm, ana, away));
    watched.cleared(&PROCESS_FAILS).await;
}

async fn processes_die(watched: &Watched) {
    let cluster = &watched.cluster;
    let dead = [Member::Worker(1), Member::Node(2), Member::Node(3)];
    dead.iter().for_each(|member| cluster.kill(*member));
    tokio::join!(watched.raised_by(knock(cluster), &TOKENS_ARE_WRONG), watched.raised(&PROCESSES_DIE));
    dead.iter().for_each(|member| cluster.start(*member));

    let restart = async {
        loop {
            // So that each start is seen.
            sleep(Duration::from_millis(1_200)).await;
            cluster.restart(Member::Worker(1)).await;
        }
    };
    watched.raised_by(restart, &PROCESS_FAILS).await;
    watched.cleared(&PROCESSES_DIE).await;
    watched.cleared(&TOKENS_ARE_WRONG).await;
}

async fn clients_are_in_trouble(watched: &Watched) {
    let cluster = &watched.cluster;
    let deaf = cluster.connect(2, "deaf").await;
    let mut flooder = cluster.connect(1, "flooder").await;
    let crowd = async {
        let mut inside = Vec::new();
        loop {
            inside.extend(Client::try_connect(&cluster.ws_url(1), Format::Json).await.ok());
            sleep(PAUSE).await;
        }
    };
    let flood = async {
        let content = "x".repeat(16_000);
        for number in 0..u64::MAX {
            let reply = flooder.call(Command::Send(message(deaf.user(), &number.to_string(), &content))).await;
            assert_matches!(reply, Reply::Ack(_) | Reply::Error(_));
        }
    };
    tokio::join!(watched.raised_by(crowd, &ROUTER_IS_FULL), watched.raised_by(flood, &CLIENT_IS_DEAF));
    drop((deaf, flooder));

    let freeze = async {
        loop {
            cluster.pause(Member::Router(2));
            sleep(Duration::from_millis(700)).await;
            cluster.resume(Member::Router(2));
            sleep(Duration::from_millis(100)).await;
        }
    };
    watched.raised_by(freeze, &ROUTER_FREEZES).await;
    cluster.resume(Member::Router(2));
    for alerts in [ROUTER_IS_FULL, CLIENT_IS_DEAF, ROUTER_FREEZES] {
        watched.cleared(&alerts).await;
    }
}

async fn push_service_is_in_trouble(watched: &Watched, fcm: &FakeFcm, mut ana: Client, away: UserId) {
    fcm.behave(Behaviour::Unavailable);
    ana.send(away, "given up", "hello").await;
    eventually("an attempt", async || (fcm.attempts("away") > 0).then_some(())).await;
    fcm.behave(Behaviour::Slow(Duration::from_millis(5_500)));
    let late = async {
        for number in 0..u64::MAX {
            ana.send(away, &format!("late{number}"), "hello").await;
            sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::join!(watched.raised_by(late, &FCM_IS_SLOW), watched.raised(&FCM_IS_DOWN));
    watched.cluster.ctl_ok(&["queue", "drop", "push", "--all"]);
    watched.cleared(&FCM_IS_DOWN).await;
    watched.cleared(&FCM_IS_SLOW).await;
}

#[tokio::test]
async fn wrong_credentials_that_only_expos_receipts_show_raise_alerts() {
    let (expo, token) = (FakeExpo::start().await, FakeExpo::token(1));
    expo.fail_receipts(&token, "InvalidCredentials");
    let watched = Watched::start(Cluster::builder().workers(1).set_all(expo.settings())).await;
    let cluster = &watched.cluster;
    let (mut ana, away) = (cluster.connect(1, "ana").await, cluster.login("away").await);
    let phone = format!(r#"{{"token": "{token}", "platform": "ios", "app_version": "1", "provider": "expo"}}"#);
    let answer = cluster.ask_as(&away.token, Member::Router(1), "POST", "/v1/devices/register", Some(&phone)).await;
    assert_eq!(answer.unwrap().status, 200);
    let write = async {
        for number in 0..u64::MAX {
            ana.send(away.user, &number.to_string(), "hello").await;
            sleep(Duration::from_millis(500)).await;
        }
    };
    watched.raised_by(write, &EXPO_REFUSES).await;
    watched.cleared(&EXPO_REFUSES).await;
}

#[tokio::test]
async fn stores_that_are_down_or_slow_and_a_redis_that_is_down_raise_alerts() {
    let builder = Cluster::builder().workers(1).set("node.pool_size", 1).set("cache.enabled", false);
    let watched = Watched::start(builder).await;
    let _chat = watched.chat("", 6).await;
    let cluster = &watched.cluster;
    cluster.kill(Member::Worker(1));
    cluster.start_with(Member::Worker(1), &[("tls.dir", &short_lived(cluster))]);
    cluster.kill(Member::Redis);
    cluster.crash(Member::Postgres).await;
    // Also one that starts without its stores says what it does not serve.
    cluster.kill(Member::Node(1));
    cluster.start_with(Member::Node(1), &[("stores.1.copies", "2")]);
    watched.raised(&POSTGRES_IS_DOWN).await;
    watched.raised(&REDIS_IS_DOWN).await;
    watched.raised(&CERTIFICATE_EXPIRES).await;
    cluster.kill(Member::Worker(1));
    cluster.start(Member::Worker(1));
    cluster.restart(Member::Postgres).await;
    cluster.restart(Member::Redis).await;
    watched.raised(&STANDBY_IS_AWAY).await;
    cluster.restart(Member::Node(1)).await;
    watched.cleared(&POSTGRES_IS_DOWN).await;
    watched.cleared(&STANDBY_IS_AWAY).await;

    let (mut one, mut two) = (cluster.sql(1).await, cluster.sql(2).await);
    let slow = async {
        loop {
            let locks = [one.transaction().await.unwrap(), two.transaction().await.unwrap()];
            for lock in &locks {
                lock.batch_execute("LOCK TABLE event IN ACCESS EXCLUSIVE MODE").await.unwrap();
            }
            sleep(Duration::from_secs(1)).await;
            for lock in locks {
                lock.commit().await.unwrap();
            }
        }
    };
    watched.raised_by(slow, &POSTGRES_IS_SLOW).await;
    drop((one, two));
    watched.cleared(&POSTGRES_IS_SLOW).await;
    watched.cleared(&REDIS_IS_DOWN).await;
    watched.cleared(&CERTIFICATE_EXPIRES).await;
}

/// Freezes a node that has a batch in flight and commands queued behind it, which it tries to write when it wakes.
/// Returns its id.
async fn freeze_one_that_writes(cluster: &Cluster) -> u32 {
    const WRITING: &str = "SELECT split_part(split_part(application_name, 'node-', 2), ' ', 1) FROM pg_stat_activity
        WHERE wait_event_type = 'Lock' AND application_name LIKE 'tertulia node-% lane %' LIMIT 1";
    let (mut one, mut two, asking) = (cluster.sql(1).await, cluster.sql(2).await, cluster.sql(1).await);
    loop {
        let held = [one.transaction().await.unwrap(), two.transaction().await.unwrap()];
        for store in &held {
            store.batch_execute("LOCK TABLE event IN ACCESS EXCLUSIVE MODE").await.unwrap();
        }
        // The lock can also block a take-over, and then no node writes. So give up after a second, and try again.
        let node = perhaps_within(Duration::from_secs(1), async || {
            let writing = asking.query_opt(WRITING, &[]).await.unwrap()?;
            Some(writing.get::<_, &str>(0).parse().unwrap())
        })
        .await;
        if let Some(node) = node {
            sleep(4 * PAUSE).await;
            cluster.pause(Member::Node(node));
        }
        for store in held {
            store.commit().await.unwrap();
        }
        match node {
            Some(node) => return node,
            None => sleep(4 * PAUSE).await,
        }
    }
}

/// The folder of a certificate for the worker that expires in three days.
fn short_lived(cluster: &Cluster) -> String {
    let (pki, folder) = (cluster.folder().join("pki"), cluster.folder().join("short-lived"));
    fs::create_dir(&folder).unwrap();
    fs::copy(pki.join("worker-1.key"), folder.join("worker-1.key")).unwrap();
    let key = |file| KeyPair::from_pem(&fs::read_to_string(pki.join(file)).unwrap()).unwrap();
    // As `tertuliactl pki` has made the authority.
    let mut authority = CertificateParams::default();
    authority.distinguished_name = DistinguishedName::new();
    authority.distinguished_name.push(DnType::CommonName, "Tertulia development authority");
    let mut worker = CertificateParams::new(["worker-1.tertulia.internal".to_owned()]).unwrap();
    worker.not_after = (SystemTime::now() + Duration::from_secs(3 * 86_400)).into();
    let signed = worker.signed_by(&key("worker-1.key"), &Issuer::new(authority, key("ca.key"))).unwrap();
    fs::write(folder.join("worker-1.pem"), signed.pem()).unwrap();
    folder.display().to_string()
}

#[tokio::test]
async fn owners_that_freeze_and_stores_that_lose_data_raise_alerts() {
    let watched = Watched::start(Cluster::builder()).await;
    let cluster = &watched.cluster;
    let chat = watched.chat("", 8).await;
    let freeze = async {
        loop {
            let frozen = freeze_one_that_writes(cluster).await;
            eventually("the others to serve all", async || {
                let mut serving = 0.0;
                for node in (1..=3).filter(|node| *node != frozen) {
                    serving += cluster.slots_serving(node).await;
                }
                (serving == f64::from(SLOTS)).then_some(())
            })
            .await;
            cluster.resume(Member::Node(frozen));
        }
    };
    watched.raised_by(freeze, &OWNER_FREEZES).await;
    (1..=3).for_each(|node| cluster.resume(Member::Node(node)));
    let nodes = [1, 2, 3].map(Member::Node);
    let lose = async {
        loop {
            // Kill all nodes first, because a running one would write its cached rows back.
            nodes.iter().for_each(|node| cluster.kill(*node));
            for store in [1, 2] {
                cluster.sql(store).await.batch_execute("DELETE FROM inbox").await.unwrap();
            }
            nodes.iter().for_each(|node| cluster.start(*node));
            for node in nodes {
                cluster.wait_ready(node).await;
            }
            // Give the nodes time to find the gap, and Prometheus to scrape it.
            sleep(Duration::from_secs(10)).await;
        }
    };
    watched.raised_by(lose, &STORE_LOSES).await;
    for node in nodes {
        if !cluster.is_running(node) {
            cluster.start(node);
        }
        cluster.wait_ready(node).await;
    }
    drop(chat);

    cluster.spoil_copies(2).await;
    // Choose slots whose conversations have a third event, which the copy will spoil.
    let slots = "SELECT DISTINCT slot::text FROM event WHERE seq = 3 LIMIT 4";
    let slots = cluster.sql(1).await.query(slots, &[]).await.unwrap();
    let slots: Vec<String> = slots.iter().map(|row| row.get(0)).collect();
    let move_them = async {
        loop {
            let mut command = cluster.binary("tertuliactl");
            command.args(["move", &slots.join(","), "--to", "2"]);
            let moved = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
            assert_eq!(moved.status.code(), Some(1));
        }
    };
    watched.raised_by(move_them, &COPIES_DIFFER).await;
    for alerts in [OWNER_FREEZES, STORE_LOSES, COPIES_DIFFER] {
        watched.cleared(&alerts).await;
    }
}
