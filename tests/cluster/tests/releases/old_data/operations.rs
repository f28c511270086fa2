//! What an operator's work leaves behind: a move under way, nodes that joined by address, a backup, a container's store, an export.

use std::{fs, net::SocketAddr};

use serde_json::{Value, json};
use tertulia_test_support::{Cluster, Container, Inherited, Member, Release, authorized, becomes, succeeded};
use tertulia_wire::cluster::LEVEL;

use super::{check, check_at, check_until_upgraded, verify};

/// The export's one message with a timer. Once that has run out, its conversation is exported with other lines.
const TIMED_CONVERSATION: &str = "5BN7ZBH5PDTVM47QYHNTFKT2BR";

/// Ana and Bruno, whom all these samples have, go on where they were.
async fn chat_goes_on(router: SocketAddr) {
    let message = json!({ "temp_id": "today", "content": "and on it goes" }).to_string();
    let answer = authorized(router, &Container::token("ana"), "POST", "/v1/users/bruno/messages", Some(&message)).await;
    let answer = answer.expect("the router answers");
    assert_eq!(answer.json()["message"]["seq"], 6, "{}", answer.body);
}

async fn chat_goes_on_in(cluster: &Cluster) {
    chat_goes_on(cluster.address(Member::Router(1))).await;
    verify(cluster);
}

fn list(cluster: &Cluster, command: &[&str]) -> Vec<Value> {
    serde_json::from_str(&cluster.ctl_ok(&[command, &["--json"]].concat())).expect("a list")
}

/// Slot 0 was on its way to store 2, which has most of its tables. The move may be finished or aborted.
pub(super) async fn a_move_that_was_under_way_ends_and_loses_nothing(release: Release) {
    let inherited = Inherited::start_from(release, "move-data.tar.zst").await;
    let cluster = &inherited.cluster;
    check_until_upgraded(&inherited).await;
    becomes("the number of moves", 0, async || list(cluster, &["moves"]).len()).await;
    for store in cluster.stores() {
        let sql = cluster.sql(store).await;
        let left = "SELECT pubname FROM pg_publication UNION ALL SELECT subname FROM pg_subscription \
                    UNION ALL SELECT slot_name FROM pg_replication_slots";
        becomes("what is left of the replication", 0, async || sql.execute(left, &[]).await.expect("a count")).await;
    }

    // Nothing of the first copy is in the way of another.
    for (slots, store) in [("0", "2"), ("0-3", "1")] {
        cluster.ctl_ok(&["move", slots, "--to", store]);
        check(&inherited);
    }
    chat_goes_on_in(cluster).await;
}

/// Their certificates have expired, and they have no tokens any more.
pub(super) async fn nodes_that_joined_by_address_start_again(release: Release) {
    let inherited = Inherited::start_joined(release).await;
    check_until_upgraded(&inherited).await;
    assert_eq!(list(&inherited.cluster, &["nodes"]).len(), 3);
    chat_goes_on_in(&inherited.cluster).await;
}

/// The router and the worker join with their tokens from before the backup.
pub(super) async fn a_backup_is_restored_with_its_join_tokens(release: Release) {
    let inherited = Inherited::restore_joined(release).await;
    check_until_upgraded(&inherited).await;
    chat_goes_on_in(&inherited.cluster).await;
}

pub(super) async fn a_container_continues_its_store(release: Release) {
    let servers = Cluster::builder().nodes(0).routers(0).stores(1).start_servers().await;
    let files = servers.folder().join("inherited");
    release.unpack("container-data.tar.zst", &files);
    servers.load_dumps(&files);
    let container = Container::start(&servers, &[]).ready().await;
    let url = format!("http://{}", container.address);
    check_at(&url, &files);

    let raised = succeeded(&container.exec("tertulia-server", &["container", "--raise-level"]).await);
    assert_eq!(raised, format!("the cluster is at level {LEVEL}\n"));
    check_at(&url, &files);
    chat_goes_on(container.address).await;
    succeeded(&container.exec("tertuliactl", &["verify", "--no-rest"]).await);
    assert_eq!(container.errors(), [""; 0]);
}

/// A cluster with as many slots exports the same lines again, perhaps with more fields.
pub(super) async fn an_export_is_imported_whole(release: Release) {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).slots(16).long_timeouts().start().await;
    release.unpack("export.tar.zst", cluster.folder());
    cluster.ctl_ok(&["import", "history.jsonl"]);

    let lines = |text: String| -> Vec<Value> {
        let stable = text.lines().filter(|line| !line.contains(TIMED_CONVERSATION));
        stable.map(|line| serde_json::from_str(line).expect("JSON")).collect()
    };
    let before = lines(fs::read_to_string(cluster.folder().join("history.jsonl")).expect("the archive has it"));
    let after = lines(cluster.ctl_ok(&["export"]));
    for (old, new) in before.iter().zip(&after) {
        let is_kept = old.as_object().expect("an object").iter().all(|(field, value)| new[field] == *value);
        assert!(is_kept, "{old} has become {new}");
    }
    assert_eq!(after.len(), before.len());
    verify(&cluster);
}
