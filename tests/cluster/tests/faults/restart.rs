//! Nodes, Postgres and whole clusters are killed and started again while people chat: nothing that was acknowledged is lost, doubled or
//! out of order, and no session closes.

use std::assert_matches;

use serde_json::json;
use tertulia_shard_map::Seq;
use tertulia_test_support::{Cluster, Member, eventually};
use tertulia_wire::client::{ErrorCode, Reply};

use crate::fixtures::{
    chatting::{Chatting, PAIRS},
    commands::{command, keep, set},
};

#[tokio::test]
async fn killing_and_restarting_any_node_loses_nothing_that_was_acknowledged() {
    let cluster = Cluster::builder().start().await;
    let chatting = Chatting::start(&cluster).await;
    let mut receivers = Vec::new();
    for pair in 0..PAIRS {
        receivers.push(cluster.connect(2, &format!("b{pair}")).await);
    }
    for node in 1..=3 {
        chatting.goes_on().await;
        // One node is stopped gracefully and the others are killed. Neither may lose anything.
        if node == 2 {
            cluster.terminate(Member::Node(node)).await;
        } else {
            cluster.kill(Member::Node(node));
        }
        chatting.goes_on().await;
        cluster.start(Member::Node(node));
        cluster.wait_ready(Member::Node(node)).await;
    }
    chatting.goes_on().await;

    let (logs, _) = chatting.end().await;
    for (mut receiver, log) in receivers.into_iter().zip(logs) {
        let last = log.last().expect("something was sent");
        assert_eq!(receiver.history(last.conversation_id).await, log, "the same for every reader");
        // The receiver's session lived through it all, and its list catches up.
        eventually("the receiver's list to have it all", async || {
            let (rows, _) = receiver.sync(None).await;
            (rows.len() == 1 && rows[0].last_seq == last.seq && rows[0].unread == last.seq.get()).then_some(())
        })
        .await;
    }
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_postgres_crash_delays_messages_but_loses_none() {
    let cluster = Cluster::builder().start().await;
    let chatting = Chatting::start(&cluster).await;
    chatting.goes_on().await;
    cluster.crash(Member::Postgres).await;
    eventually("a router to say that nodes cannot work", async || {
        let says = |router| cluster.log(Member::Router(router)).contains("requests to a node are failing");
        (1..=2).any(says).then_some(())
    })
    .await;
    cluster.start(Member::Postgres);
    cluster.wait_ready(Member::Postgres).await;
    chatting.goes_on().await;
    chatting.end().await;
}

async fn wait_unready(cluster: &Cluster, node: Member, reason: &str) {
    eventually(&format!("{node} to be unready: {reason}"), async || {
        let answer = cluster.get(node, "/health/ready").await.ok().filter(|answer| answer.status == 503)?;
        answer.json()["reasons"].as_array()?.iter().any(|it| it == reason).then_some(())
    })
    .await;
}

#[tokio::test]
async fn messages_settings_and_sessions_survive_a_restart_of_all_nodes() {
    // Nobody counts as dead: a node that stops waits for the others to take its slots.
    let cluster = Cluster::builder().set("node.node_timeout_ms", 20_000).start().await;
    let mut ana = cluster.connect(1, "ana").await;
    let bea = cluster.login("bea").await;
    let sent = ana.send(bea.user, "t1", "before").await;
    let notes = ana.send(ana.user(), "n", "a note").await.conversation_id;
    let custom = json!({ "custom": { "colour": "red" } });
    assert_matches!(ana.call(set(notes, custom.clone())).await, Reply::Ack(_));
    let kept = ana.call(keep(notes, custom.clone())).await;
    let profile = ana.call(command("profile:set", &custom)).await;
    for node in 1..=2 {
        cluster.kill(Member::Node(node));
    }
    let last = Member::Node(3);
    wait_unready(&cluster, last, "no Raft leader with a majority is known").await;
    let stop = cluster.terminate(last);
    tokio::pin!(stop);
    tokio::select! {
        // On a loaded machine, the node may exit before a probe sees that it is stopping.
        _ = &mut stop => {}
        () = wait_unready(&cluster, last, "the node is stopping") => {
            stop.await;
        }
    }
    for node in 1..=3 {
        cluster.start(Member::Node(node));
    }
    for node in 1..=3 {
        cluster.wait_ready(Member::Node(node)).await;
    }
    // The same session: sockets do not close because nodes died.
    let after = ana.send(bea.user, "t2", "after").await;
    assert_eq!(after.seq, Seq::new(2));
    assert_eq!(ana.send(bea.user, "t1", "before").await, sent);
    assert_matches!(ana.call(set(notes, custom)).await, Reply::Error(error) if error.code == ErrorCode::NoChange);
    assert_matches!((&kept, &profile), (Reply::Kept(_), Reply::Profile(_)));
    assert_eq!(ana.call(keep(notes, json!({}))).await, kept);
    assert_eq!(ana.call(command("profile:set", &json!({ "shares_presence": true }))).await, profile);
    cluster.assert_no_errors();
}
