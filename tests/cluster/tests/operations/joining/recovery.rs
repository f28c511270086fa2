//! The rows of `docs/operate/recovery.md` in which nodes are lost. Each test takes its commands from that page, or from what
//! the command before has printed.

use tertulia_test_support::{
    Fleet, eventually,
    fleet::{ROUTER_ADMIN_PORT, STORE_ROLE},
};

use super::{failure, lose_disk, nodes_serve, say_everywhere, three_nodes_and_two_stores};

/// The word that follows `start` in a tool's advice.
fn advised<'a>(text: &'a str, start: &str) -> &'a str {
    let rest = text.split_once(start).unwrap_or_else(|| panic!("no advice with {start:?}: {text}")).1;
    rest.split_whitespace().next().expect("a word follows").trim_end_matches('.')
}

async fn init(fleet: &Fleet, store: u32, flags: &[&str]) -> std::process::Output {
    fleet.try_ctl(&[&["init", "--dsn", &fleet.dsn(store), "--password-secret", STORE_ROLE], flags].concat()).await
}

async fn until_copies_name(fleet: &Fleet, node: u32) {
    for store in 1..=2 {
        let (sql, query) =
            (fleet.sql(store, "chat").await, "SELECT 1 FROM store_identity WHERE topology::jsonb -> 'nodes' ? $1");
        eventually("the copy of the topology", async || sql.query_opt(query, &[&node.to_string()]).await.unwrap())
            .await;
    }
}

async fn until_nobody_writes(fleet: &Fleet) {
    for store in 1..=2 {
        let sql = fleet.sql(store, "chat").await;
        let query = "SELECT 1 FROM pg_stat_activity WHERE application_name LIKE '% lane %'";
        eventually("the lanes to end", async || sql.query(query, &[]).await.unwrap().is_empty().then_some(())).await;
    }
}

#[tokio::test]
async fn after_the_loss_of_all_nodes_any_one_store_brings_the_cluster_back() {
    let (fleet, token) = three_nodes_and_two_stores(3).await;
    say_everywhere(&fleet, 1, &["before"]).await;
    until_copies_name(&fleet, 3).await;
    (1..=3).for_each(|machine| lose_disk(&fleet, machine));
    until_nobody_writes(&fleet).await;
    fleet.join(1, "tertulia-server", "");

    assert!(failure(&init(&fleet, 2, &[]).await).contains("run init --adopt"));
    let unconfirmed = failure(&init(&fleet, 2, &["--adopt"]).await);
    assert!(
        unconfirmed.contains(&format!("store 1: {:?}", fleet.dsn(1))) && unconfirmed.contains("--yes"),
        "{unconfirmed}"
    );
    let adopted = init(&fleet, 2, &["--adopt", "--yes"]).await;
    assert!(adopted.status.success(), "{adopted:?}");
    fleet.wait_ready(1, ROUTER_ADMIN_PORT).await;
    say_everywhere(&fleet, 1, &["before", "after"]).await;
    fleet.join(2, "tertulia-node", &token);
    assert_eq!(fleet.ended(2).await.code(), Some(2), "the former tokens are void");

    // As release 0.3.0 leaves its stores.
    lose_disk(&fleet, 1);
    until_nobody_writes(&fleet).await;
    for store in 1..=2 {
        fleet.sql(store, "chat").await.batch_execute("UPDATE store_identity SET topology = NULL").await.unwrap();
    }
    fleet.join(1, "tertulia-server", "");
    for store in 1..=2 {
        let partial = failure(&init(&fleet, store, &["--adopt"]).await);
        assert!(
            partial.contains("slots are in none of these stores") && partial.contains("--store N=DSN"),
            "{partial}"
        );
    }
    let adopted = init(&fleet, 1, &["--adopt", "--store", &format!("2={}", fleet.dsn(2))]).await;
    assert!(adopted.status.success(), "{adopted:?}");
    fleet.wait_ready(1, ROUTER_ADMIN_PORT).await;
    say_everywhere(&fleet, 1, &["before", "after", "again"]).await;
    fleet.ctl("verify").await;
    fleet.ctl("doctor").await;
}

#[tokio::test]
async fn the_first_machine_loses_its_disk_and_joins_the_others_as_a_new_node() {
    let (fleet, _) = three_nodes_and_two_stores(3).await;
    say_everywhere(&fleet, 1, &["before"]).await;
    until_copies_name(&fleet, 3).await;
    lose_disk(&fleet, 1);
    fleet.join(1, "tertulia-server", "");

    let advice = eventually("the node to answer", async || {
        Some(failure(&fleet.try_ctl(&["status"]).await)).filter(|text| text.contains("belongs to a cluster"))
    });
    assert!(advice.await.contains("name one of them in --join"));
    let refused = failure(&init(&fleet, 1, &[]).await);
    assert!(refused.contains("which is running"), "{refused}");
    assert!(failure(&init(&fleet, 1, &["--adopt", "--yes"]).await).contains("which is running"));

    fleet.kill(1);
    fleet.join(1, "tertulia-server", &format!("--join {}", advised(&refused, "with --join ")));
    nodes_serve(&fleet, &[2, 3, 4]).await;
    fleet.wait_ready(1, ROUTER_ADMIN_PORT).await;
    say_everywhere(&fleet, 1, &["before", "after"]).await;
    fleet.ctl("verify").await;
}

#[tokio::test]
async fn one_node_of_three_continues_and_refuses_the_others_when_they_return() {
    let (fleet, token) = three_nodes_and_two_stores(4).await;
    say_everywhere(&fleet, 1, &["before"]).await;
    fleet.kill(3);
    let too_early = failure(&fleet.try_ctl(&["recover", "--lost", "node-3", "--yes"]).await);
    assert!(too_early.contains("a majority of the voters answers"), "{too_early}");

    fleet.kill(2);
    let found = failure(&fleet.try_ctl(&["doctor"]).await);
    let lost = advised(&found, "tertuliactl recover --lost ");
    assert_eq!(lost, "node-2,node-3");
    assert!(
        failure(&fleet.try_ctl(&["recover", "--lost", "node-2", "--yes"]).await).contains("node-3 does not answer")
    );
    assert!(failure(&fleet.try_ctl(&["recover", "--lost", lost]).await).contains("--yes"));
    for _repeated in 0..2 {
        assert!(fleet.ctl(&format!("recover --lost {lost} --yes")).await.contains("every slot is served"));
    }
    say_everywhere(&fleet, 1, &["before", "after"]).await;

    // Together they are a majority of the former cluster.
    (2..=3).for_each(|machine| fleet.join(machine, "tertulia-node", &token));
    for machine in 2..=3 {
        fleet.ended(machine).await;
        let log = fleet.log(machine);
        assert!(log.contains("was removed from the cluster") || log.contains("is no member"), "{log}");
    }
    fleet.join(4, "tertulia-node", &token);
    nodes_serve(&fleet, &[1, 4]).await;
    fleet.kill(1);
    fleet.join(1, "tertulia-server", "");
    fleet.wait_ready(1, ROUTER_ADMIN_PORT).await;
    say_everywhere(&fleet, 1, &["before", "after", "restarted"]).await;
    fleet.ctl("verify").await;
}
