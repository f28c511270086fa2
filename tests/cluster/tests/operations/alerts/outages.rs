//! Outages in which every process runs and answers scrapes.

use std::future::pending;

use tertulia_test_support::{Cluster, Member, Receiver};

use super::{
    KEYS_ARE_GONE, ROUTERS_ARE_CUT_OFF, SLOT_IS_UNUSED, STORE_IS_LOCKED, WORKER_HAS_ANOTHER_REDIS, watched::Watched,
};

fn restart_with(cluster: &Cluster, member: Member, key: &str, value: &str) {
    cluster.kill(member);
    cluster.start_with(member, &[(key, value)]);
}

#[tokio::test]
async fn missing_keys_a_worker_on_another_redis_and_a_locked_store_raise_alerts() {
    let receiver = Receiver::start().await;
    let builder = Cluster::builder().nodes(1).stores(1).routers(3).workers(1);
    let builder = builder.set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret());
    let watched = Watched::start(builder).await;
    let cluster = &watched.cluster;
    let _chat = watched.chat("", 2).await;
    // The chat uses the other two routers.
    let (router, worker) = (Member::Router(3), Member::Worker(1));
    let alerts = [KEYS_ARE_GONE, WORKER_HAS_ANOTHER_REDIS, STORE_IS_LOCKED].concat();
    watched.measures("rate(tertulia_worker_jobs_total[5s]) > 0").await;
    watched.cleared(&alerts).await;

    let missing = format!("http://{}/missing", cluster.address(Member::Node(1)));
    restart_with(cluster, router, "auth.issuers.app.jwks_url", &missing);
    restart_with(cluster, worker, "redis.url", &format!("redis://{}/1", cluster.address(Member::Redis)));
    watched.raised(&WORKER_HAS_ANOTHER_REDIS).await;
    let mut store = cluster.sql(1).await;
    let lock = store.transaction().await.unwrap();
    lock.batch_execute("LOCK TABLE event IN ACCESS EXCLUSIVE MODE").await.unwrap();
    watched.raised(&[KEYS_ARE_GONE, STORE_IS_LOCKED].concat()).await;
    lock.commit().await.unwrap();

    cluster.restart(router).await;
    cluster.restart(worker).await;
    watched.cleared(&alerts).await;
}

#[tokio::test]
async fn a_router_that_trusts_no_node_raises_alerts_and_spends_the_error_budget() {
    let watched = Watched::start(Cluster::builder().nodes(1).stores(1).routers(1)).await;
    let cluster = &watched.cluster;
    let folder = cluster.folder().join("other-pki").display().to_string();
    let authority = format!("{folder}/ca.pem");
    let (dir, ca_file) = (format!("tls.dir={folder}"), format!("tls.ca_file={authority}"));
    cluster.ctl_ok(&["--set", &dir, "--set", &ca_file, "pki"]);
    watched.measures("tertulia:downtime:ratio == 0").await;

    let distrust = async {
        restart_with(cluster, Member::Router(1), "tls.ca_file", &authority);
        pending::<()>().await;
    };
    watched.raised_by(distrust, &ROUTERS_ARE_CUT_OFF).await;
    watched.measures(r#"tertulia:slo_budget_left:ratio{slo="uptime"} < 1"#).await;
    cluster.restart(Member::Router(1)).await;
    watched.cleared(&ROUTERS_ARE_CUT_OFF).await;
}

#[tokio::test]
async fn a_finding_of_the_routine_checks_raises_an_alert() {
    let builder = Cluster::builder().nodes(1).stores(1).routers(1).set("monitor.interval_ms", 300);
    let watched = Watched::start(builder.set("monitor.ignore", "disk: is")).await;
    let sql = watched.cluster.sql(1).await;
    let forget = async {
        sql.batch_execute("SELECT pg_create_physical_replication_slot('forgotten', true)").await.unwrap();
        pending::<()>().await;
    };
    watched.raised_by(forget, &SLOT_IS_UNUSED).await;
    sql.batch_execute("SELECT pg_drop_replication_slot('forgotten')").await.unwrap();
    watched.cleared(&SLOT_IS_UNUSED).await;
}
