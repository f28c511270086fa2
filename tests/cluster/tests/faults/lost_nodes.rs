//! All nodes' folders are gone, and the stores are there.

use std::fs;

use tertulia_test_support::{Cluster, Member, SLOTS, SLOTS_RETURN, eventually, eventually_within};
use tertulia_wire::cluster::{LEVEL, OLDEST};

use crate::fixtures::chatting::Chatting;

#[tokio::test]
async fn a_new_cluster_adopts_the_stores_of_one_whose_nodes_are_lost() {
    let cluster = Cluster::builder().long_timeouts_for_moves().start().await;
    let chatting = Chatting::start(&cluster).await;
    chatting.goes_on().await;
    let (said, _) = chatting.end().await;
    // Move two slots away from where a new cluster would put them.
    cluster.ctl_ok(&["move", "0,1", "--to", "2"]);

    let sql = cluster.sql(1).await;
    eventually_within("a store to record the level", SLOTS_RETURN, async || {
        sql.query_opt("SELECT 1 FROM store_identity WHERE level = $1", &[&LEVEL.get().cast_signed()]).await.unwrap()
    })
    .await;

    let ours: Vec<Member> = cluster.members().into_iter().filter(|member| member.is_ours()).collect();
    ours.iter().for_each(|member| cluster.kill(*member));
    // Leave slot 0 without an owner, as if the nodes had died before one took it over in its new store.
    let talks = cluster.sql(2).await.query_one("SELECT count(*) FROM event_s0", &[]).await.unwrap();
    assert!(talks.get::<_, i64>(0) > 0, "there is something to lose");
    let nobodys = "UPDATE slot_fence SET node = 0, incarnation = 0 WHERE slot = 0";
    assert_eq!(cluster.sql(2).await.execute(nobodys, &[]).await.unwrap(), 1);
    fs::remove_dir_all(cluster.folder().join("data")).unwrap();
    // The level cannot rise, so it can only come from the stores.
    ours.iter().for_each(|member| cluster.start_with(*member, &[("cluster.level_max", &OLDEST.to_string())]));
    let refused = cluster.ctl(&["init", "--wait", "20"]);
    let reason = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert!(!refused.status.success() && reason.contains("init --adopt"), "{reason}");
    cluster.ctl_ok(&["init", "--adopt"]);
    for member in ours {
        cluster.wait_ready(member).await;
    }
    eventually("all slots to be served", async || {
        let mut serving = 0.0;
        for node in 1..=3 {
            serving += cluster.slots_serving(node).await;
        }
        (serving == f64::from(SLOTS)).then_some(())
    })
    .await;

    let status: serde_json::Value = serde_json::from_slice(&cluster.ctl(&["status", "--json"]).stdout).unwrap();
    assert_eq!(status["level"], LEVEL.get());

    for (pair, log) in said.iter().enumerate() {
        let mut sender = cluster.connect(1, &format!("a{pair}")).await;
        let to = cluster.login(&format!("b{pair}")).await.user;
        let next = sender.send(to, "after", "we are back").await;
        assert_eq!(next.seq.get(), log.len() as u64 + 1, "what was said is there, and counts");
    }
    cluster.ctl_ok(&["verify"]);
    cluster.assert_no_errors();
}

#[tokio::test]
async fn a_known_node_with_an_empty_data_folder_is_refused_before_it_votes() {
    let (cluster, node) = (Cluster::builder().routers(0).stores(1).long_timeouts().start().await, Member::Node(3));
    cluster.kill(node);
    fs::remove_dir_all(cluster.folder().join("data/node-3")).unwrap();
    // The second start must not get further than the first.
    for _ in 0..2 {
        let before = cluster.log(node).len();
        cluster.start(node);
        eventually("the node to stop", async || (!cluster.is_running(node)).then_some(())).await;
        let log = &cluster.log(node)[before..];
        assert!(log.contains("node-3 has run before") && !log.contains("took slots over"), "{log}");
    }
}

#[tokio::test]
async fn two_configured_nodes_of_five_continue_without_the_others() {
    let cluster = Cluster::builder().nodes(5).routers(1).long_timeouts().start().await;
    let (mut ana, bea) = (cluster.connect(1, "ana").await, cluster.login("bea").await.user);
    ana.send(bea, "before", "hello").await;
    [1, 3, 5].into_iter().for_each(|node| cluster.kill(Member::Node(node)));
    cluster.ctl_ok(&["recover", "--lost", "1,3,5", "--yes"]);
    assert_eq!(cluster.connect(1, "ana").await.send(bea, "after", "hello").await.seq.get(), 2);
    for command in ["status", "verify"] {
        eventually(command, async || cluster.ctl(&[command]).status.success().then_some(())).await;
    }
}
