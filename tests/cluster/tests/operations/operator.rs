//! What an operator sees: `tertuliactl` and the bench, against a running cluster; and what scripts do that start one.

use std::{
    collections::BTreeSet,
    fs,
    process::{Command, Output, Stdio},
};

use serde_json::Value;
use tertulia_test_support::{
    Client, Cluster, DEADLINE, Member, PortBlock, SLOTS, becomes, client, eventually, succeeded, within,
};
use tertulia_wire::client::Format;

use crate::clients::backend::{API_KEY, API_KEY_HASH};

/// Wants `scripts/lib/base.sh`, a data folder and an address.
const START_REDIS: &str = r#"
set -euo pipefail
source "$0"
use_data "$1"
mkdir -p "$DATA/run" "$DATA/log"
REDIS_ADDRESS=$2
trap 'stop_process redis' EXIT
start redis
wait_until redis is_ready redis
"#;

fn keys(value: &Value) -> BTreeSet<&str> {
    value.as_object().unwrap().keys().map(String::as_str).collect()
}

/// As `tertuliactl … | head` does, once `head` has seen enough.
fn into_a_closed_pipe(cluster: &Cluster, arguments: &[&str]) -> Output {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut command = cluster.binary("tertuliactl");
    command.args(arguments).stdout(writer).stderr(Stdio::piped()).spawn().unwrap().wait_with_output().unwrap()
}

#[tokio::test]
async fn an_operator_sees_the_nodes_and_who_owns_what() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    let again = cluster.ctl_ok(&["init"]);
    assert!(again.starts_with("already initialised"), "{again}");

    // A node that stalls for a second causes an election.
    let status = eventually("a healthy cluster with one leader", async || {
        let status: Value = serde_json::from_slice(&cluster.ctl(&["status", "--json"]).stdout).unwrap();
        let leaders = status["nodes"].as_array().unwrap().iter().filter(|node| node["role"] == "leader").count();
        (status["healthy"] == true && leaders == 1).then_some(status)
    })
    .await;
    let nodes = status["nodes"].as_array().unwrap();
    assert_eq!(nodes.iter().map(|node| node["slots_serving"].as_u64().unwrap()).sum::<u64>(), u64::from(SLOTS));

    let map: Value = serde_json::from_str(&cluster.ctl_ok(&["map", "--json"])).unwrap();
    let slots = map["slots"].as_array().unwrap();
    assert_eq!(slots.len(), SLOTS as usize);
    assert!(
        slots.iter().all(|slot| slot["owner"].is_u64() && slot["store"].is_u64() && slot["epoch"].as_u64() > Some(0))
    );
    assert_eq!(map["cluster"], status["cluster"]);

    for arguments in [&["map"][..], &["map", "--json"], &["status"], &["endpoints"], &["token", "ana"]] {
        becomes(&format!("the end of {arguments:?}"), (Some(0), String::new()), async || {
            let output = into_a_closed_pipe(&cluster, arguments);
            (output.status.code(), String::from_utf8(output.stderr).unwrap())
        })
        .await;
    }

    cluster.kill(Member::Node(3));
    eventually("the status to tell that a node is away", async || {
        let output = cluster.ctl(&["status", "--json"]);
        let status: Value = serde_json::from_slice(&output.stdout).unwrap();
        (output.status.code() == Some(1) && status["nodes"][2]["error"].is_string()).then_some(())
    })
    .await;
}

#[tokio::test]
async fn ctl_token_authenticates_the_same_user_as_the_dev_sign_in() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let token = cluster.ctl_ok(&["token", "Ana"]);
    let mut session = Client::connect(&cluster.ws_url(1), Format::Json).await;
    let welcome = session.hello(client::hello(token.trim())).await;
    assert_eq!(welcome.user.user_id, cluster.login("ana").await.user);
    assert_eq!(welcome.user.name.as_deref(), Some("ana"));
    let refused = cluster.ctl(&["token", "no such name"]);
    assert_eq!(refused.status.code(), Some(2));
}

#[tokio::test]
async fn a_wrong_configuration_is_one_line_and_exit_code_2() {
    let cluster = Cluster::builder().start_servers().await;
    let good = fs::read_to_string(cluster.config_path()).unwrap();
    let slots = format!("slots = {SLOTS}");
    let wrong = [
        good.replace("[redis]", "[redis]\nport = 1"),
        good.replace(&slots, "slots = 63"),
        good.replace(&slots, "slots = \"many\""),
        good.replace("[tls]", "[tls"),
        "nonsense".to_owned(),
    ];
    for text in wrong {
        fs::write(cluster.config_path(), &text).unwrap();
        let output = cluster.ctl(&["endpoints"]);
        let complaint = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{complaint}");
        assert_eq!(complaint.lines().count(), 1, "{complaint}");
        assert!(complaint.contains("cluster.toml"), "{complaint}");
    }
    fs::remove_file(cluster.config_path()).unwrap();
    assert_eq!(cluster.ctl(&["endpoints"]).status.code(), Some(2));
}

/// Runs a program that is to end by itself at once.
async fn run(cluster: &Cluster, name: &str, arguments: &[&str]) -> Output {
    let mut command = cluster.binary(name);
    command.args(arguments);
    let output = tokio::task::spawn_blocking(move || command.output());
    within(&format!("the end of {name} {arguments:?}"), DEADLINE, output).await.unwrap().unwrap()
}

#[tokio::test]
async fn invalid_key_files_and_urls_in_the_config_print_one_line_and_exit_with_code_2() {
    let cluster = Cluster::builder().start_servers().await;
    let pki = cluster.folder().join("pki");
    let others = cluster.folder().join("others");
    fs::create_dir(&others).unwrap();
    for process in ["node", "router"] {
        for end in ["pem", "key"] {
            fs::copy(pki.join(format!("{process}-2.{end}")), others.join(format!("{process}-1.{end}"))).unwrap();
        }
    }
    let mixed = cluster.folder().join("mixed");
    fs::create_dir(&mixed).unwrap();
    for process in ["node", "router"] {
        fs::copy(pki.join(format!("{process}-1.pem")), mixed.join(format!("{process}-1.pem"))).unwrap();
        fs::copy(pki.join(format!("{process}-2.key")), mixed.join(format!("{process}-1.key"))).unwrap();
    }
    let identity = [
        ("tls.dir=nowhere", ".pem"),
        ("tls.dir=others", "-1.pem"),
        ("tls.dir=mixed", "[tls]"),
        ("tls.ca_file=nowhere.pem", "nowhere.pem"),
        ("tls.ca_file=cluster.toml", "cluster.toml"),
    ];
    let node = [("stores.1.dsn=nonsense", "stores.1.dsn"), ("redis.url=nonsense", "redis.url")];
    let router = [
        ("auth.public_key_file=nowhere.pem", "auth.public_key_file"),
        ("auth.public_key_file=cluster.toml", "cluster.toml"),
        ("auth.dev_signing_key_file=nowhere.pem", "nowhere.pem"),
        ("auth.dev_signing_key_file=cluster.toml", "auth.dev_signing_key_file"),
    ];
    let mut cases = Vec::new();
    cases.extend(identity.iter().chain(&node).map(|case| ("tertulia-node", ["--id", "1"], case)));
    cases.extend(identity.iter().chain(&router).map(|case| ("tertulia-router", ["--id", "1"], case)));
    cases.extend([&identity[0], &identity[3]].map(|case| ("tertuliactl", ["status", "--json"], case)));
    cases.extend(router[2..].iter().map(|case| ("tertuliactl", ["token", "ana"], case)));
    cases.extend(node.iter().map(|case| ("tertuliactl", ["endpoints", "--set=log.level=info"], case)));
    for (name, arguments, (setting, named)) in cases {
        let [first, second] = arguments;
        let output = run(&cluster, name, &[first, second, "--set", setting]).await;
        let complaint = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{name} {setting}: {complaint}");
        assert_eq!(complaint.lines().count(), 1, "{name} {setting}: {complaint}");
        assert!(complaint.starts_with(&format!("{name}: ")) && complaint.contains(named), "{setting}: {complaint}");
    }
}

#[tokio::test]
async fn a_listen_address_in_use_exits_with_code_1() {
    let cluster = Cluster::builder().start_servers().await;
    let udp = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    let (tcp, udp) = (cluster.address(Member::Postgres), udp.local_addr().map(|address| (address, udp)).unwrap());
    let cases = [
        ("tertulia-node", format!("nodes.1.admin_address={tcp}"), tcp),
        ("tertulia-node", format!("nodes.1.cluster_address={}", udp.0), udp.0),
        ("tertulia-router", format!("routers.1.client_address={tcp}"), tcp),
    ];
    for (name, setting, address) in cases {
        let output = run(&cluster, name, &["--id", "1", "--set", &setting]).await;
        let complaint = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{name} {setting}: {complaint}");
        let last = complaint.lines().last().unwrap();
        assert!(last.starts_with(&format!("{name}: cannot listen on ")), "{complaint}");
        assert!(last.contains(&address.to_string()) && !complaint.contains("panicked"), "{complaint}");
    }
}

async fn bench(cluster: &Cluster, arguments: &[&str]) -> Value {
    let mut command = Command::new(tertulia_test_support::binary("tertulia-bench"));
    command.arg("--data").arg(cluster.folder()).args(["--json", "-"]).args(arguments);
    command.arg("--config").arg(cluster.config_path()).env("TERTULIA_API_KEY", API_KEY);
    for number in 1..=2 {
        command.args(["--router", &cluster.address(Member::Router(number)).to_string()]);
        command.args(["--store", &cluster.dsn(number)]);
    }
    let output = tokio::task::spawn_blocking(move || command.output()).await.unwrap().unwrap();
    serde_json::from_str(&succeeded(&output)).unwrap_or_else(|_| panic!("{}", String::from_utf8_lossy(&output.stderr)))
}

/// A run in which `counted` is above twenty. How long that takes is up to the machine.
async fn bench_of_some(cluster: &Cluster, counted: &str, arguments: &[&str]) -> Value {
    for seconds in ["1", "4", "16"] {
        let report = bench(cluster, &[arguments, &["--seconds", seconds]].concat()).await;
        assert_eq!(report["errors"], 0, "{report}");
        if report[counted].as_u64() > Some(20) {
            return report;
        }
    }
    panic!("{arguments:?}: `{counted}` stays low")
}

#[tokio::test]
async fn a_short_run_of_the_bench_loses_no_message_and_reports_every_figure() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    cluster.write_pid_files();
    for arguments in [&["--pairs", "4"][..], &["--pairs", "4", "--rate", "40", "--format", "msgpack", "--bytes", "300"]]
    {
        let report = bench_of_some(&cluster, "sent", arguments).await;
        for key in ["acked", "delivered"] {
            assert_eq!(report[key], report["sent"], "{report}");
        }
        for key in ["lost", "duplicated", "out_of_order", "errors"] {
            assert_eq!(report[key], 0, "{report}");
        }
        for key in ["ack_ms", "deliver_ms"] {
            assert_eq!(keys(&report[key]), BTreeSet::from(["max", "p50", "p95", "p99", "p999"]));
            assert!(report[key]["p50"].as_f64() > Some(0.0), "{report}");
        }
        assert!(
            report["acked_per_s"].as_f64() > Some(0.0) && report["delivered_per_s"].as_f64() > Some(0.0),
            "{report}"
        );
        let kinds = BTreeSet::from(["router", "node", "server", "postgres", "redis", "bench"]);
        assert_eq!(keys(&report["cpu_us_per_message"]), kinds);
    }
    let idle = bench(&cluster, &["--idle", "40", "--seconds", "1"]).await;
    assert_eq!((&idle["opened"], &idle["still_connected"], &idle["errors"]), (&40.into(), &40.into(), &0.into()));
    assert!(idle["router_kb_per_session"].is_f64() && idle["node_kb_per_session"].is_f64());
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_bench_simulates_app_traffic_and_every_receipt_is_confirmed() {
    let limited = Cluster::builder().set("limits.enabled", true).set("limits.sends", 10_000);
    let cluster = limited.set("node.fanout_limit", 50).long_timeouts().start().await;
    cluster.write_pid_files();
    let direct = [("apps", 1), ("apps --lean", 1), ("apps --lean --one-mark", 1)];
    for (profile, others) in direct.into_iter().chain([("groups", 49), ("large", 59), ("large --lean", 59)]) {
        let arguments = format!("--users 60 --churn 3 --profile {profile}");
        let report = bench_of_some(&cluster, "marks", &Vec::from_iter(arguments.split(' '))).await;
        assert_eq!(report["delivered"], report["sent"].as_u64().unwrap() * others, "{report}");
        let has_measured = report["acked_per_s"].as_f64() > Some(0.0);
        assert_eq!(report["written_per_message"]["wal_bytes"].as_f64() > Some(0.0), has_measured, "{report}");
    }
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_bench_runs_group_read_and_reconnect_workloads() {
    let cluster = Cluster::builder().long_timeouts().start().await;
    cluster.write_pid_files();
    let group = bench_of_some(&cluster, "sent", &["--pairs", "2", "--members", "1500", "--allow-repeats"]).await;
    assert_eq!(group["acked"], group["sent"], "{group}");

    bench_of_some(&cluster, "reads", &["--reads", "120", "--old", "6", "--pairs", "3"]).await;
    bench_of_some(&cluster, "reads", &["--reads", "2", "--read", "mailbox", "--old", "3", "--pairs", "3"]).await;
    bench_of_some(&cluster, "reads", &["--reads", "600", "--read", "search", "--old", "1", "--pairs", "1"]).await;
    // The rows must be as the cluster would have written them.
    cluster.ctl_ok(&["verify"]);

    let back = ["--idle", "41", "--seconds", "1", "--all-routers", "--back", "--rate", "20", "--pairs", "4"];
    let idle = bench(&cluster, &[&back[..], &["--mailbox", "4"]].concat()).await;
    assert_eq!((&idle["still_connected"], &idle["errors"]), (&41.into(), &0.into()), "{idle}");
    assert!(idle["returned"]["seconds"].as_f64() > Some(0.0), "{idle}");
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_bench_fills_a_room_and_every_viewer_receives_its_last_message() {
    let builder = Cluster::builder().nodes(1).set("limits.enabled", false).set("node.fanout_limit", 20);
    let cluster = builder.long_timeouts().start().await;
    cluster.write_pid_files();
    let room = bench(&cluster, &["--room", "130", "--seconds", "5", "--rate", "10", "--pairs", "2"]).await;
    assert_eq!([&room["complete"], &room["errors"], &room["others_faults"]], [130, 0, 0], "{room}");
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_benchs_room_visitors_recover_after_an_owner_and_a_router_die() {
    let cluster = Cluster::builder().set("auth.api_keys.test", API_KEY_HASH).start().await;
    cluster.write_pid_files();
    let nodes = (1..=3).map(|id| format!("--node={id}={}", cluster.address(Member::Node(id)))).collect::<Vec<_>>();
    let arguments = ["--watch", "60", "--arrive", "3", "--seconds", "2", "--kill"].into_iter();
    let report = bench(&cluster, &Vec::from_iter(arguments.chain(nodes.iter().map(String::as_str)))).await;
    assert_eq!([&report["complete"], &report["recoveries"][0]["back"], &report["recoveries"][1]["back"]], [60; 3]);
    assert!(report["watching"]["deliveries"].as_u64() > Some(0) && report["gaps"] == 0, "{report}");
    assert!(report["arriving"]["page_reads"].as_u64().is_some_and(|reads| (1..60).contains(&reads)), "{report}");
}

#[test]
fn a_data_folder_may_have_a_space_in_its_name() {
    let folder = tempfile::tempdir().unwrap();
    let mut ports = PortBlock::reserve();
    let address = format!("127.0.0.1:{}", ports.take());
    let mut bash = Command::new("bash");
    bash.args(["-c", START_REDIS, concat!(env!("CARGO_MANIFEST_DIR"), "/../../scripts/lib/base.sh")]);
    let output = bash.arg(folder.path().join("my data")).arg(address).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn the_api_key_command_works_without_a_configuration_file() {
    let mut command = Command::new(tertulia_test_support::binary("tertuliactl"));
    let made = command.args(["api-key", "back-end"]).current_dir(std::env::temp_dir()).output().expect("it starts");
    let text = String::from_utf8_lossy(&made.stdout);
    assert!(made.status.success() && text.starts_with("tertulia_") && text.contains("\nback-end = \""), "{made:?}");
}
