//! A node, a router and a worker in one process: people notice nothing of it, also while it ends.

use std::{
    fs::File,
    net::TcpListener,
    process::{Child, Command},
};

use crate::fixtures::talking::Talking;
use tertulia_test_support::{Cluster, Member, eventually};

const PAIRS: u32 = 4;

fn start(cluster: &Cluster, id: u32) -> Child {
    let log = File::create(cluster.folder().join(format!("log/server-{id}.log"))).expect("a log can be made");
    let mut command = cluster.binary("tertulia-server");
    command.args(["--id", &id.to_string(), "--set", "node.node_timeout_ms=4000"]).stderr(log);
    command.spawn().expect("tertulia-server starts")
}

#[tokio::test]
async fn people_chat_on_two_processes_and_lose_nothing_when_one_ends() {
    let cluster = Cluster::builder().nodes(2).routers(2).workers(1).start_servers().await;
    let mut servers = [start(&cluster, 1), start(&cluster, 2)];
    cluster.initialise().await;
    for member in [Member::Node(1), Member::Router(1), Member::Worker(1), Member::Node(2), Member::Router(2)] {
        eventually(&format!("{member}"), async || cluster.is_ready(member).await.then_some(())).await;
    }

    let talking = Talking::start(&cluster, PAIRS, |pair| [1, 1 + pair % 2]).await;
    talking.goes_on().await;
    // Each role shows what it does, and the process is shown once.
    let (node, router) = (cluster.metrics(Member::Node(1)).await, cluster.metrics(Member::Router(1)).await);
    assert!(router.contains("active_websocket_connections") && !node.contains("active_websocket_connections"));
    assert!(node.contains("tertulia_node_") && !router.contains("tertulia_node_"));
    assert!(
        [&node, &router].map(|text| text.contains("process_cpu_seconds_total")).iter().filter(|it| **it).count() == 1
    );

    let id = servers[0].id().to_string();
    assert!(Command::new("kill").args(["-TERM", &id]).status().expect("kill starts").success());
    let status = eventually("the end of a process", async || servers[0].try_wait().expect("a child")).await;
    assert!(status.success(), "a stop that was asked for: {status}");
    talking.goes_on().await;
    talking.end(&cluster, 2).await;
}

#[tokio::test]
async fn the_server_exits_with_an_error_if_it_has_no_role_or_a_role_cannot_start() {
    let cluster = Cluster::builder().nodes(1).routers(1).start_servers().await;
    let ends = |arguments: &[&str]| {
        let output = cluster.binary("tertulia-server").args(arguments).output().expect("tertulia-server starts");
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let (code, errors) = ends(&["--id", "7"]);
    assert!(code == Some(2) && errors.contains("has no node or router or worker with that id"), "{errors}");
    let (code, errors) = ends(&["--id", "1", "--roles", "worker"]);
    assert!(code == Some(2) && errors.contains("has no worker with that id"), "{errors}");
    // Only the node's port is taken. The whole process must exit, although the router could run.
    let _port = TcpListener::bind(cluster.address(Member::Node(1))).expect("it is free");
    let (code, errors) = ends(&["--id", "1"]);
    assert!(code == Some(1) && errors.contains("tertulia-server: node-1: cannot listen on"), "{errors}");
}
