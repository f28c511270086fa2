//! The package, the container and the chart change no default. `--check` and `doctor` name the former defaults in an old `cluster.toml`.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
};

use tertulia_runtime::config::Config;
use tertulia_test_support::{Cluster, Container, Member, Receiver, binary, succeeded};
use toml::{Table, Value};

/// The sections and keys that a deployment may set.
const OF_DEPLOYMENT: [&str; 21] = [
    // Addresses.
    "stores",
    "nodes",
    "routers",
    "workers",
    "redis.url",
    "join.seeds",
    "join.listen",
    "join.client_address",
    "router.trusted_proxies",
    "router.forwarded_header",
    // Folders and secrets.
    "cluster.data_dir",
    "cluster.secrets_dir",
    "tls.ca_file",
    "tls.dir",
    "auth.public_key_file",
    "auth.issuer",
    "auth.issuers",
    // What the platform decides: the time that a process has to stop, and who makes the backups.
    "node.drain_ms",
    "router.drain_ms",
    "worker.drain_ms",
    "monitor.backup_age_max_hours",
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn table_in(file: &Path) -> Table {
    fs::read_to_string(file).unwrap().parse().unwrap()
}

/// TOML with one line for each key. A JSON string, number or array is TOML too.
fn text_of(table: &Table, prefix: &str) -> String {
    let lines = |(key, value): (&String, &Value)| match value {
        Value::Table(inner) => text_of(inner, &format!("{prefix}{key}.")),
        _ => format!("{prefix}{key} = {}\n", serde_json::json!(value)),
    };
    table.iter().map(lines).collect()
}

fn assert_built_in(mut table: Table) {
    for path in OF_DEPLOYMENT {
        match path.split_once('.') {
            Some((section, key)) => table.get_mut(section).and_then(|it| it.as_table_mut()?.remove(key)),
            None => table.remove(path),
        };
    }
    let required = ["redis.url=redis://cache", "join.seeds=node:7101"].map(str::to_owned);
    let read = |text: &str| Config::read(text, Path::new("cluster.toml"), [], &required).unwrap();
    let rest = text_of(&table, "");
    assert!(read(&rest) == read(""), "these are not the built-in defaults:\n{rest}");
}

/// tests/packages/deb.sh checks that `tertulia-setup` adds only the app's issuer.
#[test]
fn the_package_has_the_built_in_defaults() {
    assert_built_in(table_in(&root().join("deploy/package/cluster.toml")));
}

#[tokio::test]
async fn the_container_has_the_built_in_defaults() {
    let servers = Cluster::builder().nodes(1).stores(1).start_servers().await;
    let redis = format!("redis://{}", servers.address(Member::Redis));
    let container = Container::start(&servers, &[("REDIS_URL", &redis), ("RENDER", "true")]).ready().await;
    assert_built_in(table_in(&container.config_path()));
}

#[test]
fn the_chart_has_the_built_in_defaults() {
    let path = format!("{}:{}", env::var("PATH").unwrap(), root().join("target/helm/bin").display());
    let mut helm = Command::new("helm");
    helm.env("PATH", path).args(["template", "tertulia"]).arg(root().join("deploy/kubernetes"));
    let rendered = succeeded(&helm.arg("--set=image.repository=tertulia,store.dsn=host=postgres").output().unwrap());
    let files = Vec::from_iter(rendered.split("\n  cluster.toml: |\n").skip(1));
    assert_eq!(files.len(), 4, "one for each role, and the operator's");
    for rest in files {
        let lines = Vec::from_iter(rest.lines().take_while(|line| line.starts_with("    ")));
        assert_built_in(lines.join("\n").parse().unwrap());
    }
}

/// The file of 0.6.0 with this cluster's addresses and keys, for an app that has a hook and webhooks, and opens all conversations.
fn released_file(cluster: &Cluster, receiver: &Receiver) -> String {
    let mut file = table_in(&root().join("tests/releases/0.6.0/cluster.toml"));
    let own = table_in(&cluster.config_path());
    file.extend(own.into_iter().filter(|(section, _)| section != "limits"));
    file["conversations"]["users_open_direct"] = Value::from(false);
    let receiver = [("url".to_owned(), Value::from(receiver.url())), ("secret".to_owned(), receiver.secret().into())];
    file["webhooks"].as_table_mut().unwrap().extend(receiver.clone());
    file["moderation"]["hook"].as_table_mut().unwrap().extend(receiver);
    text_of(&file, "")
}

#[tokio::test]
async fn a_dry_run_and_doctor_name_the_former_defaults_in_a_copy_of_the_released_file() {
    let builder = Cluster::builder().with_default_privacy().long_timeouts();
    let cluster = builder.nodes(1).routers(1).workers(1).stores(1).slots(2).start().await;
    let doctor = || String::from_utf8(cluster.ctl(&["doctor"]).stdout).unwrap();
    assert!(!doctor().contains("former default"));

    let (copy, receiver) = (cluster.folder().join("copy.toml"), Receiver::start().await);
    let released = released_file(&cluster, &receiver);
    let mut lines = Vec::from_iter(released.lines());
    // Remove each line that it refuses, as an operator would.
    let warnings = loop {
        fs::write(&copy, lines.join("\n")).unwrap();
        let mut check = Command::new(binary("tertulia-server"));
        let output = check.args(["--id=1", "--check", "--config"]).arg(&copy).output().unwrap();
        let printed = String::from_utf8(output.stderr).unwrap();
        if output.status.success() {
            break printed;
        }
        let number =
            printed.split_once("copy.toml:").and_then(|(_, rest)| rest.split(':').next()?.parse::<usize>().ok());
        lines.remove(number.unwrap_or_else(|| panic!("{printed}")) - 1);
    };
    assert!(released.contains("strict_teams") && !lines.concat().contains("strict_teams"));

    fs::copy(&copy, cluster.config_path()).unwrap();
    cluster.restart(Member::Router(1)).await;
    let (findings, former) = (doctor(), Config::load(&copy, [], &[]).unwrap().former_defaults());
    let keys =
        ["moderation.hook.unanswered", "conversations.users_create_groups", "profiles.users_edit", "webhooks.events"];
    for named in former.iter().map(|check| check.text.as_str()).chain(keys) {
        assert!(warnings.contains(named) && findings.contains(named), "{named}\n{warnings}\n{findings}");
    }
}
