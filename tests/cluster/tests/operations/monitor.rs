//! The routine checks: where their findings go, and that each goes there once.

mod processes;
mod stores;

use std::fs;

use tertulia_test_support::{AlertSink, Builder, Cluster, Member, SLOTS_RETURN, eventually, eventually_within};

const NODE: Member = Member::Node(1);
const ADD_SLOT: &str = "SELECT pg_create_physical_replication_slot('forgotten', true)";
const DROP_SLOT: &str = "SELECT pg_drop_replication_slot('forgotten')";

fn small() -> Builder {
    Cluster::builder().nodes(1).routers(1).stores(1).slots(2).long_timeouts()
}

async fn monitored(builder: Builder) -> (Cluster, AlertSink) {
    let sink = AlertSink::start().await;
    let builder = builder.set("monitor.interval_ms", 300).set("monitor.stall_ms", 2_000);
    // The test machine's disk may be slow or nearly full.
    let cluster = builder.set("monitor.ignore", "disk: is").set_all(sink.settings()).start().await;
    beats(&sink, 1).await;
    (cluster, sink)
}

/// Waits for this many further rounds without a problem.
async fn beats(sink: &AlertSink, count: usize) {
    let wanted = sink.beats() + count;
    eventually_within("heartbeats", 2 * SLOTS_RETURN, async || (sink.beats() >= wanted).then_some(())).await;
}

/// Runs `tertuliactl`, which must end with this code and print the text.
async fn prints(cluster: &Cluster, command: &str, code: i32, text: &str) {
    let output = cluster.ctl_async(&Vec::from_iter(command.split(' '))).await;
    let printed = [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes)).concat();
    assert!(output.status.code() == Some(code) && printed.contains(text), "{command}: {}\n{printed}", output.status);
}

async fn has_findings(cluster: &Cluster, node: Member, count: f64) {
    let is_reached = async || (cluster.metric(node, "tertulia_node_findings").await == count).then_some(());
    eventually_within(&format!("{count} findings on {node}"), SLOTS_RETURN, is_reached).await;
}

#[tokio::test]
async fn a_finding_reaches_the_webhook_the_log_and_the_metric_once_and_ends_after_a_restart() {
    let (cluster, sink) = monitored(small()).await;
    beats(&sink, 4).await;
    has_findings(&cluster, NODE, 0.0).await;
    prints(&cluster, "doctor --test-alert", 0, "has accepted a call").await;
    assert_eq!(sink.count(&["Tertulia, test"]), 1);

    let sql = cluster.sql(1).await;
    sql.batch_execute(ADD_SLOT).await.unwrap();
    sink.wait_for(&["Fix:", DROP_SLOT]).await;
    has_findings(&cluster, NODE, 1.0).await;
    prints(&cluster, "doctor", 0, "slot forgotten is unused").await;
    beats(&sink, 4).await;
    cluster.kill(NODE);
    sql.batch_execute(DROP_SLOT).await.unwrap();
    cluster.restart(NODE).await;
    sink.wait_for(&["resolved: store 1", "forgotten"]).await;
    has_findings(&cluster, NODE, 0.0).await;
    assert_eq!(sink.count(&["warning", "forgotten"]), 1);
    for message in ["a finding has begun", "a finding has ended"] {
        assert_eq!(cluster.log(NODE).lines().filter(|it| it.contains(message) && it.contains("forgotten")).count(), 1);
    }
}

#[tokio::test]
async fn an_outage_stops_the_heartbeat_and_is_announced_once_the_webhook_is_back() {
    let (cluster, sink) = monitored(small()).await;
    sink.set_refusing(true);
    prints(&cluster, "doctor --test-alert", 1, "answers 429").await;
    cluster.kill(Member::Redis);
    cluster.terminate(Member::Postgres).await;
    let is_logged = async || cluster.log(NODE).contains("answers 429").then_some(());
    eventually_within("the webhook's own finding", 2 * SLOTS_RETURN, is_logged).await;
    let before = sink.beats();
    sink.set_refusing(false);
    for line in ["problem: Redis", "problem: store 1", "resolved: monitor.webhook_url"] {
        sink.wait_for(&[line]).await;
    }
    assert_eq!(sink.beats(), before);
    cluster.start(Member::Redis);
    cluster.start(Member::Postgres);
    beats(&sink, 1).await;
    sink.wait_for(&["resolved: store 1"]).await;
    assert!(!cluster.log(NODE).contains(AlertSink::SECRET));
}

#[tokio::test]
async fn the_next_leader_repeats_no_finding_and_a_last_node_reports_the_lost_majority() {
    let (cluster, sink) = monitored(small().nodes(3)).await;
    cluster.sql(1).await.batch_execute(ADD_SLOT).await.unwrap();
    sink.wait_for(&["warning", "forgotten"]).await;
    beats(&sink, 4).await;
    let mut nodes = Vec::from_iter((1..=3).map(Member::Node));
    for node in &nodes {
        has_findings(&cluster, *node, 1.0).await;
    }
    while nodes.len() > 1 {
        let leads = async || {
            nodes.rotate_left(1);
            (cluster.metric(nodes[0], "tertulia_node_leading").await == 1.0).then(|| nodes.remove(0))
        };
        let leader = eventually("a leader", leads).await;
        cluster.kill(leader);
        sink.wait_for(&[&format!("problem: nodes: {leader}")]).await;
    }
    sink.wait_for(&["have no leader with a majority"]).await;
    assert_eq!(sink.count(&["store 1", "forgotten"]), 1);
}

#[tokio::test]
async fn a_monitor_config_edit_applies_without_a_restart_and_an_invalid_one_fails_the_test_alert() {
    let sink = AlertSink::start().await;
    let cluster = small().set("monitor.interval_ms", 300).start().await;
    let original = fs::read_to_string(cluster.config_path()).unwrap();
    let urls = String::from_iter(sink.settings().iter().map(|(key, url)| format!("{key} = '{url}'\n")));
    let configure = |lines: &str| fs::write(cluster.config_path(), format!("{lines}\n{original}")).unwrap();
    cluster.sql(1).await.batch_execute(ADD_SLOT).await.unwrap();
    configure(&urls);
    sink.wait_for(&["warning", "forgotten"]).await;
    configure(&format!("{urls}monitor.ignore = ['slot forgotten', 'disk: is']"));
    has_findings(&cluster, NODE, 0.0).await;
    configure(&urls.replace("'\n", " # a comment'\n"));
    sink.wait_for(&["cannot reload: monitor.webhook_url"]).await;
    prints(&cluster, "doctor --test-alert", 1, "expected an http or https URL").await;
    assert_eq!(sink.count(&["resolved", "forgotten"]) + sink.count(&[AlertSink::SECRET]), 0);
}

#[tokio::test]
async fn a_heartbeat_that_its_service_ignores_fails_the_test_alert_and_shows_in_doctor() {
    let sink = AlertSink::start().await;
    let mistyped = sink.settings().into_iter().map(|(key, url)| (key, url.replace("/ping/", "/ping/x")));
    let cluster = small().set("monitor.interval_ms", 300).set_all(Vec::from_iter(mistyped)).start().await;
    prints(&cluster, "doctor --test-alert", 1, "ignores the call: OK (not found)").await;
    sink.wait_for(&["warning: monitor.heartbeat_url"]).await;
    let is_shown = async || {
        String::from_utf8_lossy(&cluster.ctl_async(&["doctor"]).await.stdout).contains("OK (not found)").then_some(())
    };
    eventually("the finding in doctor", is_shown).await;
}
