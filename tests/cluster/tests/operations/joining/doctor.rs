//! `tertuliactl doctor`, and the checks before a store is added or slots move.

use std::{fs, process::Command};

use tertulia_test_support::{binary, fleet::STORE_ROLE, succeeded};

use super::{failure, founded};

#[tokio::test]
async fn doctor_and_store_commands_report_all_missing_prerequisites_with_fixes() {
    let fleet = founded(1, 2).await;
    let sound = fleet.ctl("doctor").await;
    for subject in
        ["store 1", "Redis", "issuer", "clocks", "cannot survive the loss of a node", "phones are not notified"]
    {
        assert!(sound.contains(subject), "{subject}: {sound}");
    }

    let admin = fleet.sql(2, "postgres").await;
    admin.batch_execute(&format!("ALTER ROLE {STORE_ROLE} NOSUPERUSER")).await.unwrap();
    admin.batch_execute("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0").await.unwrap();
    let add = async |dsn: String, secret| {
        failure(&fleet.try_ctl(&["store", "add", "--dsn", &dsn, "--password-secret", secret]).await)
    };
    let lacks = add(format!("{} dbname=latin", fleet.dsn(2)), STORE_ROLE).await;
    for text in
        ["its encoding is LATIN1", "ALTER DATABASE latin OWNER TO chat", "may not subscribe", "nothing was changed"]
    {
        assert!(lacks.contains(text), "{text}: {lacks}");
    }
    assert!(add(fleet.dsn(2), "missing").await.contains("cluster.secrets_dir"));
    assert!(
        add(format!("{} application_name=again", fleet.dsn(1)), STORE_ROLE).await.contains("is store 1 of cluster")
    );
    assert_eq!(fleet.list("stores").await.len(), 1);

    admin.batch_execute(&format!("ALTER ROLE {STORE_ROLE} SUPERUSER")).await.unwrap();
    let source = fleet.sql(1, "postgres").await;
    source
        .batch_execute(&format!("ALTER DATABASE chat OWNER TO {STORE_ROLE}; ALTER ROLE {STORE_ROLE} NOSUPERUSER"))
        .await
        .unwrap();
    let both = ["store", "add", "--dsn", &fleet.dsn(2), "--password-secret", STORE_ROLE, "--rebalance"];
    assert!(failure(&fleet.try_ctl(&both).await).contains("slots cannot move out"));
    assert_eq!(fleet.list("stores").await.len(), 1, "what the source lacks is named before the store is added");
    fleet.ctl_with(&both[..6]).await;
    for store in 1..=2 {
        let managed = format!("ALTER DATABASE chat OWNER TO {STORE_ROLE}; ALTER ROLE {STORE_ROLE} NOSUPERUSER");
        fleet.sql(store, "postgres").await.batch_execute(&managed).await.unwrap();
    }
    for command in [&["move", "0", "--to", "2"][..], &["rebalance"]] {
        let lacks = failure(&fleet.try_ctl(command).await);
        assert!(lacks.contains("ALTER ROLE chat REPLICATION") && lacks.contains("may not subscribe"), "{lacks}");
    }

    fleet.kill_redis();
    let found = failure(&fleet.try_ctl(&["doctor"]).await);
    assert!(found.starts_with("problem  Redis") && found.contains("fix: "), "{found}");
}

#[tokio::test]
async fn a_dry_run_tries_a_store_that_only_the_shard_map_has() {
    let fleet = founded(1, 1).await;
    let (folder, seed) = (fleet.folder_of(0), fleet.hosts().ip(1).to_string());
    let check = || {
        let mut command = Command::new(binary("tertulia-server"));
        command.current_dir(&folder).args(["--check", "--roles=node", "--join", &seed]).output().unwrap()
    };
    succeeded(&check());
    fs::write(folder.join("secrets").join(STORE_ROLE), "wrong").unwrap();
    assert!(failure(&check()).contains("store 1"));
}
