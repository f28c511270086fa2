//! Every command that talks to Postgres, with PgBouncer in between and a role that has only the rights that the manual asks for.

mod transaction;

use std::{fs, time::Duration};

use tertulia_test_support::{
    Fleet, Release,
    fleet::{NODE_ADMIN_PORT, ROUTER_ADMIN_PORT, STORE_ROLE},
};

use super::{CERTIFICATE_LIFETIME, lose_disk, say_everywhere};

/// The role's own limit, which PgBouncer leaves in force unless a session sets another.
const STATEMENT_TIMEOUT: Duration = Duration::from_secs(2);

async fn limit_the_role(fleet: &Fleet, store: u32) {
    let limit = format!(
        "ALTER DATABASE chat OWNER TO {STORE_ROLE}; ALTER ROLE {STORE_ROLE} SET statement_timeout = {};
         DO $$ BEGIN IF current_setting('server_version_num')::int >= 160000 THEN
             ALTER ROLE {STORE_ROLE} NOSUPERUSER REPLICATION;
             GRANT pg_create_subscription TO {STORE_ROLE};
         END IF; END $$;
         GRANT EXECUTE ON FUNCTION pg_create_restore_point(text), pg_switch_wal() TO {STORE_ROLE}",
        STATEMENT_TIMEOUT.as_millis()
    );
    fleet.sql(store, "chat").await.batch_execute(&limit).await.expect("the role can be changed");
}

/// A node of the previous release whose level is held at 0 gives store 1 the old layout. The node is then lost.
async fn make_unconverted_store(fleet: &Fleet) {
    let (cluster, admin) = (fleet.address(1, 7101), fleet.address(1, NODE_ADMIN_PORT));
    let password = fs::read_to_string(fleet.folder_of(0).join("secrets").join(STORE_ROLE)).expect("it has a password");
    let dsn = format!("{} password='{}'", fleet.dsn(1), password.trim().replace('\'', "\\'"));
    let sections = format!(
        "[nodes.1]\ncluster_address = '{cluster}'\nadmin_address = '{admin}'\nhome_store = 1\n[stores.1]\nname = 'a'\ndsn = {dsn:?}"
    );
    for machine in [0, 1] {
        let [shared, own] = ["cluster.toml", "sections.toml"].map(|name| fleet.folder_of(machine).join(name));
        fs::write(own, fs::read_to_string(shared).expect("it is configured") + &sections)
            .expect("a file can be written");
    }
    fleet.ctl("--config sections.toml pki").await;
    fleet.give(1, &["node-1.pem", "node-1.key"]);
    let node = Release::V0_6_0.program("tertulia-node");
    fleet.join(1, &node.to_string_lossy(), "--config sections.toml --id 1 --set cluster.level_max=0");
    fleet.ctl("--config sections.toml init").await;
    fleet.wait_ready(1, NODE_ADMIN_PORT).await;
    lose_disk(fleet, 1);
}

#[tokio::test]
async fn stores_behind_pgbouncer_are_converted_moved_backed_up_and_restored() {
    let mut fleet = Fleet::prepare(1, 4, CERTIFICATE_LIFETIME).await;
    let mut pooled = Vec::new();
    for store in 1..=4 {
        limit_the_role(&fleet, store).await;
        pooled.push(fleet.pool(store).await);
    }
    let direct = [fleet.dsn(1), fleet.dsn(2)];
    let flags =
        |index: usize| ["--dsn", &pooled[index], "--replication-dsn", &direct[index], "--password-secret", STORE_ROLE];
    make_unconverted_store(&fleet).await;
    fleet.join(1, "tertulia-server", "");
    fleet.ctl_with(&[&["init", "--adopt"][..], &flags(0)].concat()).await;
    fleet.wait_ready(1, ROUTER_ADMIN_PORT).await;
    say_everywhere(&fleet, 1, &["before"]).await;

    fleet.ctl_with(&[&["store", "add", "--rebalance"][..], &flags(1)].concat()).await;
    fleet.ctl_with(&["store", "set", "2", "--copies", "1", "--standby-reads", "false"]).await;
    for command in ["verify", "restore-point", "doctor", "backup saved"] {
        fleet.ctl(command).await;
    }
    assert_eq!(fleet.ctl("export").await.lines().filter(|line| line.contains("\"before\"")).count(), 24);

    lose_disk(&fleet, 1);
    fleet.join(1, "tertulia-server", "");
    fleet.ctl_with(&["restore", "saved", &format!("--dsn=1={}", pooled[2]), &format!("--dsn=2={}", pooled[3])]).await;
    fleet.wait_ready(1, ROUTER_ADMIN_PORT).await;
    say_everywhere(&fleet, 1, &["before", "after"]).await;
}
