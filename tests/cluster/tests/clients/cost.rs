//! What an app costs the servers, in statements, buffers and bytes. Unlike times, these hold on a busy machine.
//!
//! A periodic statement can fall into any one attempt, so the cheapest of a few counts.

mod actions;
mod listeners;
mod reads;
mod stage;

use std::{assert_matches, collections::BTreeSet, time::Duration};

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, FakeFcm, Login, Member, eventually};
use tertulia_wire::client::{Badge, Reply};
use tokio::time::sleep;
use uuid::Uuid;

use self::stage::{Account, App, Stage, Work};
use crate::fixtures::commands::command;

const ATTEMPTS: usize = 3;
const KB: u64 = 1000;

fn cheapest<T>(attempts: Vec<(Work, T)>) -> (Work, T) {
    attempts.into_iter().min_by_key(|(work, _)| (work.statements, work.buffers)).unwrap()
}

/// The cheapest of a few repetitions of an action, each after `before`.
async fn cost(stage: &Stage, periodic: &BTreeSet<i64>, app: &mut App, [before, action]: [&str; 2]) -> (Work, Value) {
    let mut attempts = Vec::new();
    for _ in 0..ATTEMPTS {
        app.act(before);
        stage.reset().await;
        let answer = app.act(action);
        attempts.push((stage.work(periodic).await, answer));
    }
    cheapest(attempts)
}

/// A foreground and a first start with 200 conversations. Most peers have never connected, and have not answered. So each node
/// reads profiles and presence rights from the store, besides its confirmations for those that it has in memory.
async fn check_openings(stage: &Stage, account: &Account, nodes: i64) -> BTreeSet<i64> {
    let mut app = App::typescript(&stage.cluster, &account.login);
    app.act("first-start");
    let periodic = stage.periodic_statements().await;
    let (work, answer) = cost(stage, &periodic, &mut app, ["background", "first-start"]).await;
    println!("a first start on {nodes} nodes: {} statements, {} bytes", work.statements, answer["bytes"]);
    assert!(work.statements <= 22 + 10 * (nodes - 1), "{work:#?}");
    assert_eq!((&answer["rows"], &answer["badge"]), (&200.into(), &20.into()));
    let (work, _) = cost(stage, &periodic, &mut app, ["background", "foreground"]).await;
    println!("a foreground on {nodes} nodes: {} statements", work.statements);
    assert!(work.statements <= 3 + 4 * nodes && work.wal_records == 0, "{work:#?}");
    periodic
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cost_of_opening_an_app_does_not_grow_with_its_number_of_conversations() {
    let stage = Stage::start(Cluster::builder().with_default_privacy().nodes(1)).await;
    let accounts =
        [stage.account("few", 20).await, stage.account("some", 200).await, stage.account("many", 2000).await];
    let periodic = check_openings(&stage, &accounts[1], 1).await;
    for account in &accounts {
        let mut app = App::typescript(&stage.cluster, &account.login);
        let first_bytes = app.act("first-start")["firstBytes"].as_u64().unwrap();
        stage.wait_for_background_work().await;
        let (work, answer) = cost(&stage, &periodic, &mut app, ["background", "foreground"]).await;
        let bytes = answer["bytes"].as_u64().unwrap();
        println!(
            "{}: the first rows in {first_bytes} bytes; a foreground {} statements, {bytes} bytes",
            account.login.name, work.statements
        );
        assert!(first_bytes <= 25 * KB && bytes <= 4 * KB && work.statements <= 7, "{work:#?}");
    }
    let slow = App::typescript(&stage.cluster, &accounts[1].login).act("first-start slowly");
    assert!(slow["firstBytes"].as_u64().is_some_and(|bytes| bytes <= 25 * KB), "{}", slow["firstBytes"]);
    assert_eq!([&slow["rows"], &slow["badge"], &slow["connections"]], [200, 20, 1], "at 64 kbit/s");
    stage.cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cost_of_opening_an_app_grows_at_most_with_the_number_of_nodes() {
    for nodes in [3, 8] {
        let stage = Stage::start(Cluster::builder().with_default_privacy().nodes(nodes)).await;
        check_openings(&stage, &stage.account("some", 200).await, nodes.into()).await;
    }
}

/// Adds so many rows for each user by SQL, before their nodes have read the mailboxes. Every tenth is unread. The users' rows
/// are mixed in the table, as when their conversations begin at different times.
async fn add_rows(stage: &Stage, accounts: &[(i32, Login)]) {
    let slot_count = tertulia_shard_map::SlotCount::try_from(256).unwrap();
    let slots = Vec::from_iter(accounts.iter().map(|(_, login)| i32::from(slot_count.of_user(login.user).get())));
    let users = Vec::from_iter(accounts.iter().map(|(_, login)| Uuid::from_bytes(login.user.to_bytes())));
    let rows = Vec::from_iter(accounts.iter().map(|(rows, _)| *rows));
    let insert = "INSERT INTO inbox (slot, user_id, conversation_id, peer_id, large, joined_seq, last_event_id, last_seq, last_message_no, \
                      last_at_ms, read_seq, read_message_no, others_delivered_seq, others_read_seq, rev) \
                  SELECT slot, id, gen_random_uuid(), id, false, 1, gen_random_uuid(), 1, 1, n, sign(n % 10), sign(n % 10), 0, 0, n \
                  FROM unnest($1::int[], $2::uuid[], $3::int[]) AS account (slot, id, rows), generate_series(1, rows) n \
                  ORDER BY n::float / rows";
    stage.sql.execute(insert, &[&slots, &users, &rows]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_cost_of_a_notification_or_a_list_page_does_not_grow_with_account_size() {
    for nodes in [1, 3, 8] {
        let fcm = FakeFcm::start().await;
        let builder = Cluster::builder().nodes(nodes).workers(1).notifying_by(&fcm).set("push.push_after_ms", 200);
        let stage = Stage::start(builder).await;
        let (mut sender, mut users) = (stage.cluster.connect(1, "sender").await, Vec::new());
        for rows in [20, 200, 2000, 20_000] {
            users.push((rows, stage.cluster.login(&format!("phone-{rows}")).await));
        }
        add_rows(&stage, &users).await;
        for (_, login) in &mut users {
            *login = stage.cluster.login_with_phone(&login.name).await;
        }
        let periodic = stage.periodic_statements().await;
        let mut smallest = None;
        for (rows, login) in &users {
            let (mut notifications, mut pages) = (Vec::new(), Vec::new());
            for attempt in 0..=ATTEMPTS {
                stage.reset().await;
                let sent = fcm.sent().len();
                sender.send(login.user, &format!("t{attempt}"), "hello").await;
                fcm.wait_for(sent + 1, Duration::from_secs(20)).await;
                notifications.push(stage.work(&periodic).await);
                sleep(Duration::from_millis(500)).await;
                stage.reset().await;
                let page = stage
                    .cluster
                    .ask_as(&login.token, Member::Router(1), "GET", "/v1/conversations?limit=20", None)
                    .await;
                let page = page.unwrap().json();
                // The added rows have no messages. They count only where there are too many to look up.
                let estimated = if *rows > 10_000 { rows / 10 } else { 0 };
                assert_eq!(page["unread_total"], estimated + attempt as i32 + 1);
                assert_eq!(page["conversations"][1]["last_at_ms"], *rows);
                pages.push(stage.work(&periodic).await);
            }
            // A connection's first read of a slot also reads Postgres's catalog.
            let [notification, page] =
                [notifications, pages].map(|it| it.into_iter().skip(1).min_by_key(|it| it.buffers).unwrap());
            let buffers = [notification.buffers, page.buffers];
            println!("{rows} conversations on {nodes} nodes: {buffers:?} buffers for a notification and a page");
            let [of_notification, of_page] = *smallest.get_or_insert(buffers);
            assert!(notification.buffers <= 2 * of_notification, "{notification:#?}");
            assert!(page.buffers <= 2 * of_page, "{page:#?}");
        }
    }
}

#[tokio::test]
async fn the_first_notification_costs_no_statement_for_each_unread_conversation() {
    let fcm = FakeFcm::start().await;
    let builder = Cluster::builder().nodes(1).workers(1).notifying_by(&fcm).set("push.push_after_ms", 200);
    let stage = Stage::start(builder).await;
    let mut sender = stage.cluster.connect(1, "sender").await;
    // Rare background work can fall into one attempt, so the large account has two.
    let accounts = [("warm", 10), ("few", 10), ("some", 200), ("again", 200)];
    for (name, conversations) in accounts {
        stage.account(name, conversations).await;
    }
    let (periodic, mut works) = (stage.periodic_statements().await, Vec::new());
    for (sent, (name, conversations)) in accounts.into_iter().enumerate() {
        // The messages so far are older than the phone, so they cause no notification.
        let user = stage.cluster.login_with_phone(name).await.user;
        stage.reset().await;
        sender.send(user, "new", "hello").await;
        let notification = fcm.wait_for(sent + 1, Duration::from_secs(20)).await.pop().unwrap();
        assert_eq!(notification.data["badge"], (conversations / 10 + 1).to_string());
        stage.wait_for_background_work().await;
        works.push(stage.work(&periodic).await);
    }
    let all = |work: &Work| work.statements + work.inner_statements;
    assert!(all(&works[2]).min(all(&works[3])) < all(&works[1]) + 10, "{works:#?}");
}

#[tokio::test]
async fn a_cached_badge_count_reflects_deletions_timers_reads_and_mutes() {
    let cluster = Cluster::builder().nodes(2).routers(1).long_timeouts().start().await;
    let (mut ana, mut bea) = (cluster.connect(1, "ana").await, cluster.connect(1, "bea").await);
    let mut sent = Vec::new();
    for temp_id in ["1", "2", "3"] {
        sent.push(ana.send(bea.user(), temp_id, "hello").await);
    }
    let id = sent[0].conversation_id;
    let steps = [
        (None, 3),
        (Some((true, "dm:delete", json!({ "message_id": sent[2].id, "temp_id": "4" }))), 2),
        (Some((false, "dm:read", json!({ "seq": 1 }))), 1),
        (Some((false, "conversation:keep", json!({ "change": { "muted_until_ms": 4_000_000_000_000_i64 } }))), 0),
        (Some((false, "conversation:keep", json!({ "change": { "muted_until_ms": 0 } }))), 1),
        (
            Some((
                true,
                "conversation:update",
                json!({ "temp_id": "5", "change": { "settings": { "disappear_after_s": 3, "disappear_from": "sending" } } }),
            )),
            1,
        ),
        (Some((true, "dm:send", json!({ "temp_id": "6", "content": "soon gone" }))), 2),
        (None, 1),
    ];
    for (step, count) in steps {
        if let Some((is_anas, kind, mut data)) = step {
            data["conversation_id"] = json!(id);
            let reply = if is_anas { &mut ana } else { &mut bea }.call(command(kind, &data)).await;
            assert!(!matches!(reply, Reply::Error(_)), "{reply:?}");
        }
        let has_count =
            async || (bea.call(command("badge:get", &json!({}))).await == Reply::Badge(Badge { count })).then_some(());
        eventually(&format!("a badge of {count}"), has_count).await;
    }
}

#[tokio::test]
async fn a_badge_request_waits_for_a_paused_node_and_returns_the_exact_count() {
    let builder = Cluster::builder().routers(1).set("node.node_timeout_ms", 8_000).set("router.hold_ms", 10_000);
    let cluster = builder.start().await;
    let mut seller = cluster.connect(1, "seller").await;
    for buyer in 0..12 {
        let mut buyer = cluster.connect(1, &format!("buyer-{buyer}")).await;
        buyer.send(seller.user(), "kept", "hello").await;
        let sent = buyer.send(seller.user(), "deleted", "oops").await;
        let deletion = json!({ "conversation_id": sent.conversation_id, "message_id": sent.id, "temp_id": "deletion" });
        assert_matches!(buyer.call(command("dm:delete", &deletion)).await, Reply::Ack(_));
    }
    let exact = Reply::Badge(Badge { count: 12 });
    let mut badge = async || seller.call(command("badge:get", &json!({}))).await;
    eventually("the badge", async || (badge().await == exact).then_some(())).await;
    for node in (1..=3).map(Member::Node) {
        cluster.pause(node);
        let resume = async {
            sleep(Duration::from_secs(4)).await;
            cluster.resume(node);
        };
        assert_eq!(tokio::join!(badge(), resume).0, exact, "while {node} is paused");
    }
}

/// A command without its ids and texts: its type, its fields, the lengths of its lists, and its limit.
fn shape(command: &Value) -> String {
    let field = |(name, value): (&String, &Value)| match value {
        Value::Array(items) => Some(format!("{name}[{}]", items.len())),
        _ if name == "limit" || value.is_boolean() => Some(format!("{name}={value}")),
        // The default, which one of the two spells out.
        _ if value == "add" => None,
        _ => Some(name.clone()),
    };
    let fields: BTreeSet<String> = command["data"].as_object().into_iter().flatten().filter_map(field).collect();
    format!("{} {fields:?}", command["type"])
}

/// The commands of each action of a day.
async fn record(stage: &Stage, account: &Account, mut app: App) -> Vec<(&'static str, Vec<String>)> {
    let (peers, mut recorded, mut texts) = (&account.peers, Vec::new(), 0);
    let mut note = |action, answer: Value| {
        let mut commands: Vec<String> = answer["sent"].as_array().unwrap().iter().map(shape).collect();
        commands.sort();
        recorded.push((action, commands));
    };
    let mut write = async |peer: &Login| {
        texts += 1;
        stage.cluster.connect(1, &peer.name).await.send(account.login.user, &format!("t{texts}"), "news").await;
    };
    // A peer's very first message makes a client ask again for the profile and presence. The benchmark has none.
    for peer in &peers[16..=18] {
        write(peer).await;
        stage.cluster.connect(1, &account.login.name).await.send(peer.user, "answer", "an answer").await;
    }
    note("a first start", app.act("first-start"));
    note("the background", app.act("background"));
    note("the foreground", app.act("foreground"));
    note("opening a chat", app.act_with("open", peers[18].user));
    note("opening an unread chat", app.act_with("open", peers[10].user));
    note("a message", app.act_with("send", peers[18].user));
    note("a reaction", app.act("react"));
    write(&peers[17]).await;
    note("a message from a chat that was never opened", app.act("wait"));
    note("opening that chat", app.act_with("open", peers[17].user));
    note("an answer", app.act_with("send", peers[17].user));
    app.act("background");
    write(&peers[18]).await;
    write(&peers[16]).await;
    note("the foreground with news", app.act("foreground"));
    recorded
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_benchmarks_simulated_apps_send_the_same_commands_as_the_typescript_client() {
    let stage = Stage::start(Cluster::builder().nodes(1)).await;
    // A busy server leaves out previews, which changes the commands that follow. So one of a few attempts must agree.
    for attempt in 1..=ATTEMPTS {
        let real = stage.account(&format!("real-{attempt}"), 200).await;
        let simulated = stage.account(&format!("simulated-{attempt}"), 200).await;
        let real = record(&stage, &real, App::typescript(&stage.cluster, &real.login)).await;
        let simulated = record(&stage, &simulated, App::of_benchmark(&stage.cluster, &simulated.login)).await;
        let differing: Vec<_> = real.iter().zip(&simulated).filter(|(real, simulated)| real != simulated).collect();
        if differing.is_empty() {
            break;
        }
        assert!(attempt < ATTEMPTS, "the real client first: {differing:#?}");
    }
}
