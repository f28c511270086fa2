//! A node dies or stops while people chat: the others take its slots over by themselves, and nothing is lost.

use std::time::Duration;

use tertulia_test_support::{Cluster, Member, SLOTS, SLOTS_RETURN, eventually, eventually_within};

use crate::fixtures::chatting::Chatting;

#[tokio::test]
async fn the_slots_of_a_dead_node_are_taken_over_and_given_back_when_it_returns() {
    let cluster = Cluster::builder().as_shipped().start().await;
    let chatting = Chatting::start(&cluster).await;
    chatting.goes_on().await;
    cluster.kill(Member::Node(2));
    eventually("the others to serve all of it", async || {
        (cluster.slots_serving(1).await + cluster.slots_serving(3).await == f64::from(SLOTS)).then_some(())
    })
    .await;
    cluster.start(Member::Node(2));
    cluster.wait_ready(Member::Node(2)).await;
    // It is the only one that is at home in its store.
    let map: serde_json::Value = serde_json::from_slice(&cluster.ctl(&["map", "--json"]).stdout).expect("JSON");
    let slots = map["slots"].as_array().expect("a list").iter().filter(|slot| slot["store"] == 2).count();
    let serves_again = async || (cluster.slots_serving(2).await == slots as f64).then_some(());
    eventually_within("it to have its slots back", SLOTS_RETURN, serves_again).await;
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_node_that_stops_hands_its_slots_over_first() {
    let cluster = Cluster::builder().as_shipped().start().await;
    let chatting = Chatting::start(&cluster).await;
    for node in 1..=3 {
        chatting.goes_on().await;
        assert!(cluster.terminate(Member::Node(node)).await.success());
        assert!(cluster.log(Member::Node(node)).contains("slot handover finished"), "node {node}");
        let others: Vec<u32> = (1..=3).filter(|&it| it != node).collect();
        eventually("the others to serve all of it", async || {
            let served = cluster.slots_serving(others[0]).await + cluster.slots_serving(others[1]).await;
            (served == f64::from(SLOTS)).then_some(())
        })
        .await;
        cluster.start(Member::Node(node));
        cluster.wait_ready(Member::Node(node)).await;
    }
    chatting.check().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_cluster_that_is_set_to_ride_out_a_pause_moves_no_slot_and_disturbs_no_session() {
    let cluster = Cluster::builder().set("node.node_timeout_ms", 8_000).set("router.hold_ms", 10_000).start().await;
    let chatting = Chatting::start(&cluster).await;
    chatting.goes_on().await;
    let disturbances = async || {
        let mut counts = Vec::new();
        for node in 1..=3 {
            counts.push(cluster.metric(Member::Node(node), "tertulia_node_slots_reassigned_total").await);
        }
        for name in ["tertulia_router_reattached_total", "tertulia_router_resyncs_total"] {
            counts.push(cluster.metric(Member::Router(1), name).await + cluster.metric(Member::Router(2), name).await);
        }
        counts
    };
    let before = disturbances().await;
    // One of the nodes is the leader.
    for member in [Member::Node(1), Member::Node(2), Member::Node(3), Member::Router(1)] {
        cluster.pause(member);
        tokio::time::sleep(Duration::from_secs(5)).await;
        cluster.resume(member);
        chatting.all_go_on_within(Duration::from_secs(20)).await;
        assert_eq!(disturbances().await, before, "after a pause of {member}");
    }
    chatting.end().await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn retries_after_a_take_over_are_deduplicated_before_the_commit() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let (mut ana, bruno) = (cluster.connect(1, "ana").await, cluster.login("bruno").await.user);
    let mut said = Vec::new();
    for number in 0..8 {
        said.push(ana.send(bruno, &number.to_string(), "hello").await);
    }
    cluster.restart(Member::Node(1)).await;
    for first in said {
        let again = ana.send(bruno, &first.temp_id, "hello").await;
        assert_eq!((again.id, again.seq), (first.id, first.seq));
    }
    let refused = cluster.metric(Member::Node(1), "tertulia_node_duplicate_batches_total").await;
    assert_eq!(refused, 0.0, "each was known before it was to be committed");
}
