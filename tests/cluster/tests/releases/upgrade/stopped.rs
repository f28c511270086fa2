//! Upgrades that need a stop of the whole cluster. The previous release stands in for older ones: with its level held, it writes
//! what they wrote.

use serde_json::json;
use tertulia_shard_map::ConversationId;
use tertulia_test_support::{Cluster, Member, eventually};
use tertulia_wire::cluster::{LEVEL, OLDEST};

use super::{NODES, PREVIOUS, ask, reaches_level, status, verify};

const ROUTER: Member = Member::Router(1);
/// Changes with each migration, and with the functions.
const SCHEMA: &str = "SELECT format('%s %s %s', max(version), obj_description('slot_parents'::regproc, 'pg_proc'), tables_are_shared()) \
     FROM tertulia_schema_history";
/// Events that look like ciphertext at first sight, with higher ids than any real one.
const MANY_NEWER_EVENTS: &str = "INSERT INTO event (conversation_id, id, sender_id, seq, message_no, created_at_ms, payload_hash, slot, kind, temp_id, body) \
     SELECT id, id, id, 1, 1, 0, 0, 0, 1, 'filler', '\\xa165' \
     FROM generate_series(1, 100001) n, CAST('7f' || lpad(to_hex(n), 30, '0') AS uuid) id";

async fn start_all(cluster: &Cluster, settings: &[(&str, &str)]) {
    NODES.into_iter().chain([ROUTER]).for_each(|member| cluster.start_with(member, settings));
    cluster.initialise().await;
    all_are_ready(cluster).await;
}

async fn all_are_ready(cluster: &Cluster) {
    for member in NODES.into_iter().chain([ROUTER]) {
        cluster.wait_ready(member).await;
    }
}

async fn held_at(level: &str) -> Cluster {
    let cluster = Cluster::builder().routers(1).slots(8).long_timeouts().release(&PREVIOUS).start_servers().await;
    start_all(&cluster, &[("cluster.level_max", level)]).await;
    cluster
}

async fn schemas(cluster: &Cluster) -> [String; 2] {
    let of = async |store| cluster.sql(store).await.query_one(SCHEMA, &[]).await.expect("the store answers").get(0);
    [of(1).await, of(2).await]
}

/// Node 1 is upgraded. It exits with this advice, has changed no store, and runs again as before. Returns a chat that went on
/// meanwhile.
async fn rolling_fails(cluster: &Cluster, advice: &str, old_settings: &[(&str, &str)]) -> ConversationId {
    let (node, before) = (NODES[0], (schemas(cluster).await, status(cluster)["level"].clone()));
    let (mut ana, bea) = (cluster.connect(1, "ana").await, cluster.login("bea").await.user);
    let chat = ana.send(bea, "1", "before").await.conversation_id;
    cluster.terminate(node).await;
    cluster.upgrade(node);
    cluster.start(node);
    eventually("the new node to exit", async || (!cluster.is_running(node)).then_some(())).await;
    assert!(cluster.log(node).contains(advice), "{}", cluster.log(node));
    ana.send(bea, "2", "meanwhile").await;

    cluster.downgrade(node);
    cluster.start_with(node, old_settings);
    cluster.wait_ready(node).await;
    assert_eq!((schemas(cluster).await, status(cluster)["level"].clone()), before);
    assert_eq!(ana.send(bea, "3", "after").await.seq.get(), 3);
    chat
}

/// The same if store 2 takes no connection while the node starts: it begins with store 1, and exits once store 2 answers.
async fn rolling_fails_late(cluster: &Cluster) {
    let (node, first) = (NODES[0], cluster.sql(1).await);
    let schema = async || first.query_one(SCHEMA, &[]).await.expect("the store answers").get::<_, String>(0);
    let name = cluster.sql(2).await.query_one("SELECT current_database()::text", &[]).await.expect("the store answers");
    let allow = async |is_allowed: bool| {
        let statement = format!("ALTER DATABASE {} ALLOW_CONNECTIONS {is_allowed}", name.get::<_, &str>(0));
        first.batch_execute(&statement).await.expect("the server answers");
    };
    let before = schema().await;
    cluster.terminate(node).await;
    allow(false).await;
    cluster.upgrade(node);
    cluster.start(node);
    eventually("the node to migrate store 1", async || (schema().await != before).then_some(())).await;
    allow(true).await;
    eventually("the new node to exit", async || (!cluster.is_running(node)).then_some(())).await;
}

fn stop_and_upgrade(cluster: &Cluster, members: &[Member]) {
    for member in members {
        cluster.kill(*member);
        cluster.upgrade(*member);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_below_the_oldest_level_is_upgraded_only_as_a_whole() {
    let level = OLDEST.get() - 1;
    let cluster = held_at(&level.to_string()).await;
    reaches_level(&cluster, level).await;
    let (eva, gil) = (cluster.login("eva").await, cluster.login("gil").await.user);
    let group = json!({ "temp_id": "group", "name": "club", "user_ids": [gil] }).to_string();
    let group = ask(&cluster, &eva.token, "POST", "/v1/conversations", Some(&group)).await;
    let bans = format!("/v1/conversations/{}/bans", group["message"]["conversation_id"].as_str().expect("an id"));
    ask(&cluster, &eva.token, "POST", &bans, Some(&json!({ "temp_id": "ban", "user_ids": [gil] }).to_string())).await;
    let banned = ask(&cluster, &eva.token, "GET", &bans, None).await;
    assert_eq!(banned["bans"][0]["user_id"], json!(gil));
    rolling_fails(&cluster, "stop every process", &[("cluster.level_max", &level.to_string())]).await;

    // Node 3 is lost, and the router is forgotten.
    let before = schemas(&cluster).await;
    stop_and_upgrade(&cluster, &NODES);
    NODES[..2].iter().for_each(|node| cluster.start(*node));
    eventually("status to name what holds the level back", async || {
        let findings = status(&cluster)["findings"].to_string();
        (findings.contains("node-3 does not answer") && findings.contains("router-1 runs 0.6.0")).then_some(())
    })
    .await;
    let readiness = cluster.get(NODES[0], "/health/ready").await.expect("it answers");
    assert!(readiness.status == 503 && readiness.body.contains("stop every process"), "{}", readiness.body);
    assert_eq!(schemas(&cluster).await, before);

    stop_and_upgrade(&cluster, &[ROUTER]);
    cluster.start(ROUTER);
    eventually("a leader", async || status(&cluster).to_string().contains("\"leader\"").then_some(())).await;
    cluster.ctl_ok(&["remove", "node-3", "--drain", "--yes"]);
    reaches_level(&cluster, LEVEL.get()).await;
    for member in [NODES[0], NODES[1], ROUTER] {
        cluster.wait_ready(member).await;
    }
    assert_eq!(ask(&cluster, &eva.token, "GET", &bans, None).await, banned);
    verify(cluster.binary("tertuliactl"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_in_the_old_layout_is_converted_only_by_a_stopped_cluster() {
    let cluster = held_at("0").await;
    let all = [NODES[0], NODES[1], NODES[2], ROUTER];
    all.into_iter().for_each(|member| cluster.kill(member));
    start_all(&cluster, &[]).await;
    reaches_level(&cluster, OLDEST.get()).await;
    let converted = cluster.first_binary("tertuliactl").args(["store", "convert", "1", "--yes"]).output().unwrap();
    assert!(converted.status.success(), "{converted:?}");
    let conversation = rolling_fails(&cluster, "`tertuliactl store convert 2` with release 0.6.0", &[]).await;
    let history = cluster.connect(1, "ana").await.history(conversation).await;
    rolling_fails_late(&cluster).await;

    let sql = cluster.sql(2).await;
    sql.batch_execute("GRANT SELECT ON inbox TO pg_monitor; CREATE VIEW of_the_operator AS TABLE report")
        .await
        .unwrap();
    let rows = "SELECT string_agg(u::text, ' ' ORDER BY u) FROM all_units(ARRAY(SELECT slot FROM slot_fence)) u \
         WHERE parent IN ('conversation', 'event')";
    let rows = async || sql.query_one(rows, &[]).await.unwrap().get::<_, Option<String>>(0);
    stop_and_upgrade(&cluster, &all);
    let before = rows().await;
    all.into_iter().for_each(|member| cluster.start(member));
    reaches_level(&cluster, LEVEL.get()).await;
    let names_the_view = async || cluster.log(NODES[0]).contains("of_the_operator").then_some(());
    eventually("the conversion to say what stops it", names_the_view).await;
    sql.batch_execute("DROP VIEW of_the_operator").await.unwrap();
    all_are_ready(&cluster).await;

    let kept = "SELECT tables_are_shared() AND has_table_privilege('pg_monitor', 'inbox', 'SELECT')";
    assert!(sql.query_one(kept, &[]).await.unwrap().get::<_, bool>(0));
    assert_eq!(rows().await, before);
    assert_eq!(cluster.connect(1, "ana").await.history(conversation).await, history);
    verify(cluster.binary("tertuliactl"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_with_pictures_or_encryption_is_upgraded_only_once_their_keys_are_set() {
    let builder = Cluster::builder().with_default_privacy().routers(1).slots(8).long_timeouts();
    let cluster = builder.stores(1).release(&PREVIOUS).start_servers().await;
    start_all(&cluster, &[]).await;
    let check = |settings: &[&str]| {
        let sets = settings.iter().flat_map(|it| ["--set", it]);
        let output = cluster.binary("tertulia-server").args(["--id", "1", "--check"]).args(sets).output().unwrap();
        (output.status.success(), String::from_utf8(output.stderr).unwrap())
    };
    assert!(check(&[]).0, "{}", check(&[]).1);

    let (eva, gil) = (cluster.login("eva").await, cluster.login("gil").await.user);
    let send = async |method, path: &str, body: serde_json::Value| {
        ask(&cluster, &eva.token, method, path, Some(&body.to_string())).await
    };
    send("PATCH", "/v1/profile", json!({ "avatar_url": "https://faces.test/eva.png" })).await;
    let settings = json!({ "picture_url": "https://logos.test/club.png" });
    send(
        "POST",
        "/v1/conversations",
        json!({ "temp_id": "g", "name": "club", "user_ids": [gil], "settings": settings }),
    )
    .await;
    let sealed =
        json!({ "temp_id": "1", "ciphertext": "AAAA", "nonce": "n", "tag": "t", "key_version": "1", "algorithm": "a" });
    send("POST", &format!("/v1/users/{gil}/messages"), sealed).await;
    cluster.sql(1).await.batch_execute(MANY_NEWER_EVENTS).await.unwrap();
    let (passes, printed) = check(&[]);
    cluster.sql(1).await.batch_execute("DELETE FROM event WHERE temp_id = 'filler'").await.unwrap();
    for expected in ["faces.test, logos.test", "profiles.picture_hosts", "conversations.encryption"] {
        assert!(!passes && printed.contains(expected), "{printed}");
    }
    assert!(!check(&["profiles.picture_hosts="]).0);
    assert!(check(&["profiles.picture_hosts=", "conversations.encryption=allowed"]).0);

    // A node exits as soon as it is given slots.
    let (node, store) = (NODES[0], cluster.sql(1).await);
    let schema = async || store.query_one(SCHEMA, &[]).await.expect("the store answers").get::<_, String>(0);
    let before = schema().await;
    cluster.terminate(node).await;
    cluster.upgrade(node);
    cluster.start(node);
    eventually("the new node to exit", async || (!cluster.is_running(node)).then_some(())).await;
    assert!(cluster.log(node).contains("faces.test"), "{}", cluster.log(node));
    assert_eq!(schema().await, before);
    cluster.connect(1, "eva").await.send(gil, "2", "meanwhile").await;

    cluster.start_with(node, &[("profiles.picture_hosts", "faces.test"), ("conversations.encryption", "allowed")]);
    eventually("the migration", async || (schema().await != before).then_some(())).await;
    assert!(check(&[]).0, "an upgraded store needs no decision");
}
