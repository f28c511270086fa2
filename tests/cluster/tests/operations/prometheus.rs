//! What operators see: Debian's Prometheus scrapes a cluster at work, and is asked everything that dashboards and alerts ask.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    process::Command,
    time::Duration,
};

use serde_json::Value;
use tertulia_test_support::{Cluster, FakeFcm, Login, Member, Prometheus, Rule, eventually_within};
use tertulia_wire::client::HistoryQuery;
use tokio::time::sleep;

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const METRICS: &str = include_str!("../../../../docs/reference/metrics.md");
/// A rate needs two scrapes, a second apart, and some counters grow only every few seconds.
const LIMIT: Duration = Duration::from_secs(60);
/// Between two messages: panels need some traffic, not a whole core of it.
const PAUSE: Duration = Duration::from_millis(50);
/// The alerts that fire when a node is killed.
const ALERTS: [&str; 2] = ["TertuliaProcessDown", "TertuliaNodeAbsent"];
/// Their metrics need an issuer with a key set, and webhooks. `alerts.rs` raises them.
const NOT_MEASURED_HERE: [&str; 2] = ["TertuliaKeysNotFetched", "TertuliaQueueStalled"];

/// Ana and Bruno talk and read for ever, and write to somebody who is away, and has a phone.
async fn talk(cluster: &Cluster, away: &Login) {
    let (mut ana, mut bruno) = (cluster.connect(1, "ana").await, cluster.connect(2, "bruno").await);
    let token = cluster.token("ana").await;
    for number in 0.. {
        let to = if number % 10 == 0 { away.user } else { bruno.user() };
        let conversation_id = ana.send(to, &format!("t{number}"), "¿qué tal?").await.conversation_id;
        if to == bruno.user() {
            bruno.push().await;
            let newest = HistoryQuery { conversation_id, after_seq: None, before_seq: None, limit: Some(5) };
            bruno.history_page(newest).await.unwrap();
            bruno.sync_page(None, None).await;
        }
        let answer = cluster.ask_as(&token, Member::Router(1), "GET", "/v1/sync", None).await.unwrap();
        assert_eq!(answer.status, 200, "{}", answer.body);
        sleep(PAUSE).await;
    }
}

/// The expressions of the dashboards' panels, each with its origin.
fn panels() -> Vec<(String, String)> {
    let mut generator = Command::new("python3");
    generator.args(["deploy/grafana/generate.py", "--expressions"]).current_dir(REPOSITORY);
    let output = String::from_utf8(generator.output().unwrap().stdout).unwrap();
    let panels = output.lines().filter_map(|line| line.rsplit_once('\t'));
    panels.map(|(panel, expression)| (panel.to_owned(), expression.to_owned())).collect()
}

/// The queries that show whether a rule's metrics exist. An alert's expression returns nothing while all is well, so it
/// is split into its alternatives, and each comparison gets `bool` to return 0 or 1.
fn questions(rule: &Rule) -> Vec<String> {
    if !rule.is_alert {
        return vec![rule.expression.clone()];
    }
    let mut expression = rule.expression.clone();
    for operator in ["==", "<=", ">=", "<", ">"] {
        expression = expression.replace(&format!(" {operator} "), &format!(" {operator} bool "));
    }
    expression.split(" unless ").flat_map(|part| part.split(" or ")).map(str::to_owned).collect()
}

async fn all_is_answered(prometheus: &Prometheus) {
    let mut asked = panels();
    assert!(asked.len() > 50, "{asked:?}");
    let rules = prometheus.rules().await;
    assert!(rules.iter().any(|rule| rule.is_alert) && rules.iter().any(|rule| !rule.is_alert));
    for rule in &rules {
        assert_eq!(rule.error, None, "{}", rule.name);
        asked.extend(questions(rule).into_iter().map(|question| (rule.name.clone(), question)));
    }
    for (whose, expression) in asked {
        if expression.ends_with("# may be empty") || NOT_MEASURED_HERE.contains(&whose.as_str()) {
            // Panics if the expression is invalid.
            prometheus.query(&expression).await;
            continue;
        }
        eventually_within(&format!("an answer for {whose}: {expression}"), LIMIT, async || {
            prometheus.query(&expression).await.iter().any(|value| !value.is_nan()).then_some(())
        })
        .await;
    }
}

/// By metric: its type and its labels.
fn documented() -> BTreeMap<&'static str, (&'static str, BTreeSet<&'static str>)> {
    let row = |line: &'static str| {
        let cells: Vec<&str> = line.strip_prefix("| `")?.split(" | ").collect();
        let labels = cells.get(2)?.split(", ").map(|label| label.trim_matches('`')).filter(|label| !label.is_empty());
        Some((cells[0].trim_end_matches('`'), (cells[1], labels.collect())))
    };
    METRICS.lines().filter_map(row).collect()
}

async fn processes_show_what_is_documented(cluster: &Cluster) {
    let documented = documented();
    for member in cluster.members().into_iter().filter(|member| member.is_ours()) {
        let text = cluster.metrics(member).await;
        for line in text.lines().filter(|line| !line.starts_with('#') && !line.is_empty()) {
            let (series, _) = line.rsplit_once(' ').unwrap();
            let (name, labels) = series.split_once('{').unwrap_or((series, ""));
            let labels = labels.trim_end_matches('}').split("\",").filter_map(|label| Some(label.split_once('=')?.0));
            let labels: BTreeSet<&str> = labels.filter(|label| *label != "le").collect();
            let histogram = ["_bucket", "_sum", "_count"].iter().find_map(|suffix| name.strip_suffix(suffix));
            let histogram = histogram.and_then(|name| documented.get(name)).filter(|(kind, _)| *kind == "histogram");
            let known = histogram.or_else(|| documented.get(name)).map(|(_, labels)| labels);
            assert_eq!(known, Some(&labels), "docs/reference/metrics.md does not have what {member} shows: {line}");
        }
    }
}

/// The targets, once `scripts/slo` ends with this code: a scrape may be late.
async fn targets(prometheus: &Prometheus, code: i32) -> Vec<Value> {
    let address = prometheus.address().to_string();
    eventually_within(&format!("scripts/slo to end with {code}"), LIMIT, async || {
        let mut slo = Command::new(Path::new(REPOSITORY).join("scripts/slo"));
        let output = slo.args(["--minutes", "1", "--json", "--prometheus", &address]).output().unwrap();
        let targets: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap();
        // A slow machine may miss a target, and the script then exits with 1.
        let is_missed = targets.iter().any(|target| target["state"] == "missed");
        (output.status.code() == Some(if is_missed { 1 } else { code })).then_some(targets)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn dashboard_and_alert_queries_return_data_and_a_dead_node_fires_alerts() {
    let fcm = FakeFcm::start().await;
    let builder = Cluster::builder().long_timeouts().workers(1).set("push.push_after_ms", 200).notifying_by(&fcm);
    let cluster = builder.start().await;
    let prometheus = Prometheus::watch(&cluster).await;

    let away = cluster.login_with_phone("carla").await;
    let looking = async {
        all_is_answered(&prometheus).await;
        let targets = targets(&prometheus, 0).await;
        assert_eq!(targets.len(), 11, "{targets:?}");
        assert!(targets.iter().all(|target| target["value"].is_number()), "{targets:?}");
        processes_show_what_is_documented(&cluster).await;
    };
    tokio::select! {
        () = talk(&cluster, &away) => unreachable!("they talk for ever"),
        () = looking => {}
    }

    // Unlike a node's death, this causes no downtime, which would be a missed target.
    cluster.kill(Member::Worker(1));
    targets(&prometheus, 3).await;
    cluster.restart(Member::Worker(1)).await;
    eventually_within("the end of the worker's alert", LIMIT, async || {
        (!prometheus.firing().await.contains(ALERTS[0])).then_some(())
    })
    .await;

    cluster.kill(Member::Node(3));
    eventually_within("the alerts of a dead node", LIMIT, async || {
        let firing = prometheus.firing().await;
        ALERTS.iter().all(|alert| firing.contains(*alert)).then_some(())
    })
    .await;
    cluster.restart(Member::Node(3)).await;
    eventually_within("the end of the alerts", LIMIT, async || {
        let firing = prometheus.firing().await;
        ALERTS.iter().all(|alert| !firing.contains(*alert)).then_some(())
    })
    .await;
    cluster.assert_no_errors();
}
