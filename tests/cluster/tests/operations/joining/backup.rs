//! `tertuliactl backup` and `restore`, as `docs/operate/backups.md` has them.

use std::{fs, io};

use tertulia_test_support::{
    Fleet,
    fleet::{ROUTER_ADMIN_PORT, STORE_ROLE},
};

use super::{failure, founded, lose_disk, say};

fn lose_the_node(fleet: &Fleet) {
    lose_disk(fleet, 1);
    fleet.join(1, "tertulia-server", "");
}

#[tokio::test]
async fn a_backup_brings_stores_and_join_tokens_to_other_servers() {
    let fleet = founded(2, 4).await;
    fleet.ctl_with(&["store", "add", "--dsn", &fleet.dsn(2), "--password-secret", STORE_ROLE, "--rebalance"]).await;
    let (token, revoked) = (fleet.token("router").await, fleet.token("router").await);
    fleet.ctl("join-token revoke 2 --yes").await;
    say(&fleet, 1, "kept").await;
    let placed = async || Vec::from_iter(fleet.list("stores").await.into_iter().map(|store| store["slots"].clone()));
    let before = placed().await;
    fleet.ctl("backup saved").await;
    assert!(failure(&fleet.try_ctl(&["backup", "saved"]).await).contains("is not empty"));
    say(&fleet, 1, "lost").await;
    let later = fleet.token("router").await;

    assert!(fleet.ctl("restore saved --check").await.contains("the data of 2"));
    let dump = fleet.folder_of(0).join("saved/store-2.dump");
    let whole = fs::read(&dump).unwrap();
    fs::write(&dump, &whole[..whole.len() - 100]).unwrap();
    assert!(failure(&fleet.try_ctl(&["restore", "saved", "--check"]).await).contains("for store 2"));
    fs::copy(dump.with_file_name("store-1.dump"), &dump).unwrap();
    assert!(failure(&fleet.try_ctl(&["restore", "saved", "--check"]).await).contains("is not of this backup"));
    fs::write(&dump, whole).unwrap();
    let [first, second] = [1, 2].map(|store| format!("--dsn={store}={}", fleet.dsn(store + 2)));
    assert!(failure(&fleet.try_ctl(&["restore", "saved", &first, &second]).await).contains("nothing was loaded"));

    lose_the_node(&fleet);
    assert!(failure(&fleet.try_ctl(&["restore", "pki"]).await).contains("not a complete backup"));
    assert!(failure(&fleet.try_ctl(&["restore", "saved"]).await).contains("store 1 is not empty"));
    fleet.ctl_with(&["restore", "saved", &first, &second]).await;

    for refused in [revoked, later] {
        fleet.join(2, "tertulia-router", &refused);
        assert!(!fleet.ended(2).await.success());
    }
    fleet.token("worker").await;
    let tokens = fleet.list("join-token list").await;
    assert!(tokens[1]["id"].as_u64() > Some(3), "a number of the lost history is not given out again: {tokens:?}");
    fleet.join(2, "tertulia-router", &token);
    fleet.wait_ready(2, ROUTER_ADMIN_PORT).await;
    assert_eq!(say(&fleet, 2, "new").await, ["kept", "new"]);
    assert_eq!(placed().await, before);
    fleet.ctl("verify").await;

    // The stores survive, and the nodes do not.
    let (topology, pipe) = io::pipe().unwrap();
    assert!(fleet.ctl_command(&["backup", "--topology-only", "-"]).stdout(pipe).status().unwrap().success());
    fleet.kill(2);
    lose_the_node(&fleet);
    assert!(fleet.ctl_command(&["restore", "-"]).stdin(topology).status().unwrap().success());
    assert_eq!(say(&fleet, 1, "again").await, ["kept", "new", "again"]);
}
