//! Deploys under traffic, and what goes wrong during them.

use std::{assert_matches, time::Instant};

use tertulia_test_support::{Client, Cluster, Container, Member, eventually, eventually_within, succeeded};
use tertulia_wire::{
    client::{Format, Push},
    cluster::{LEVEL, OLDEST},
};

use super::{OUTAGE_LIMIT, Traffic, connect, is_reset, rev_of, servers, verify, wait_displaced};

async fn running() -> (Cluster, Container, Traffic) {
    let servers = servers().await;
    let container = Container::start(&servers, &[]).ready().await;
    let traffic = Traffic::start(&container).await;
    (servers, container, traffic)
}

#[tokio::test]
async fn a_deploy_hands_over_without_resetting_client_sync() {
    let (servers, mut old, traffic) = running().await;
    for _deploy in 0..2 {
        let (rev, mut session) = (rev_of(&old).await, connect(&old, "bea").await);
        let (started, new) = (Instant::now(), Container::start(&servers, &[]).ready().await);
        println!("ready after {:?}, and then senders waited {:?}", started.elapsed(), traffic.switch_to(&new).await);
        session.pushes_until_closed().await;
        wait_displaced(&old).await;
        for format in [Format::Json, Format::MessagePack] {
            assert_matches!(Client::connect(&old.ws_url(), format).await.push().await, Push::GoAway(_));
        }
        assert!(!is_reset(&new, rev).await, "{}", new.log());
        assert!(old.terminate().await.success());
        // If its router is slow to drain, its node's next commit fails at the fence.
        let mut errors = old.errors();
        errors.retain(|line| !line.contains("a newer incarnation of this node is running"));
        assert_eq!(errors, [""; 0]);
        old = new;
    }
    traffic.check(&old).await;
    assert_eq!(old.errors(), [""; 0]);
}

#[tokio::test]
async fn a_start_after_a_crash_or_a_stop_loses_nothing_and_resets_client_sync() {
    let (servers, mut old, traffic) = running().await;
    for is_crash in [true, false] {
        let rev = rev_of(&old).await;
        if is_crash {
            old.kill()
        } else {
            assert!(old.terminate().await.success())
        }
        // The old one keeps its port until the switch. Another test's container could take it, and acknowledge this traffic.
        let new = Container::start(&servers, &[]);
        traffic.switch_to(&new).await;
        old = new;
        assert!(is_reset(&old, rev).await);
    }
    traffic.check(&old).await;
}

/// The one that serves, once the other is displaced.
async fn winner(pair: [Container; 2]) -> (Container, Container) {
    let loser = eventually_within("one to be displaced", OUTAGE_LIMIT, async || {
        [pair[0].is_displaced().await, pair[1].is_displaced().await].iter().position(|it| *it)
    });
    let (loser, [first, second]) = (loser.await, pair);
    if loser == 0 { (second.ready().await, first) } else { (first.ready().await, second) }
}

#[tokio::test]
async fn of_two_simultaneous_starts_one_serves_also_on_an_empty_database() {
    let servers = servers().await;
    let both = || [Container::start(&servers, &[]), Container::start(&servers, &[])];
    let (first, _waiting) = winner(both()).await;
    let traffic = Traffic::start(&first).await;
    let (second, other) = winner(both()).await;
    traffic.switch_to(&second).await;
    wait_displaced(&first).await;
    // The platform has chosen the other one.
    drop((first, _waiting, second));
    traffic.switch_to(&other).await;
    traffic.check(&other).await;
}

#[tokio::test]
async fn a_frozen_container_that_wakes_commits_nothing_and_waits() {
    let (servers, old, traffic) = running().await;
    let rev = rev_of(&old).await;
    old.freeze();
    let new = Container::start(&servers, &[]);
    traffic.switch_to(&new).await;
    assert!(is_reset(&new, rev).await, "a frozen container confirms nothing");
    // It has the requests that it was frozen with, and gets new ones.
    traffic.target.send_replace(Some(old.address));
    old.wake();
    wait_displaced(&old).await;
    traffic.switch_to(&new).await;
    traffic.check(&new).await;
    assert!(old.is_displaced().await);
}

#[tokio::test]
async fn after_a_cancelled_deploy_the_old_container_serves_again() {
    let (servers, old, traffic) = running().await;
    for is_killed in [false, true] {
        let mut new = Container::start(&servers, &[]).ready().await;
        wait_displaced(&old).await;
        if is_killed {
            new.kill()
        } else {
            assert!(new.terminate().await.success())
        }
        traffic.goes_on().await;
    }
    traffic.check(&old).await;
}

#[tokio::test]
async fn an_old_container_that_is_restarted_serves_only_until_it_is_stopped() {
    let (servers, mut old, traffic) = running().await;
    let new = Container::start(&servers, &[]);
    traffic.switch_to(&new).await;
    old.restart();
    wait_displaced(&new).await;
    old.terminate().await;
    traffic.goes_on().await;
    traffic.check(&new).await;
}

#[tokio::test]
async fn a_restart_of_postgres_does_not_give_the_store_back_to_the_old_container() {
    let (servers, old, traffic) = running().await;
    let new = Container::start(&servers, &[]);
    traffic.switch_to(&new).await;
    wait_displaced(&old).await;
    let rev = rev_of(&new).await;
    servers.crash(Member::Postgres).await;
    servers.restart(Member::Postgres).await;
    traffic.goes_on().await;
    assert!(!is_reset(&new, rev).await && old.is_displaced().await);

    let newest = Container::start(&servers, &[]);
    traffic.switch_to(&newest).await;
    assert!(is_reset(&newest, rev).await, "after an outage, a container cannot vouch for its commits");
    traffic.check(&newest).await;
}

#[tokio::test]
async fn a_restore_resets_client_sync_both_under_a_running_container_and_before_a_deploy() {
    let (servers, first, traffic) = running().await;
    let backup = servers.copy_stores().await;
    let second = Container::start(&servers, &[]);
    traffic.switch_to(&second).await;
    drop(first);
    traffic.end().await;
    let rev = rev_of(&second).await;

    // The restored store names the first container as its holder.
    servers.put_stores_back(backup).await;
    wait_displaced(&second).await;
    second.wait_ready().await;
    assert!(is_reset(&second, rev).await);
    verify(&second).await;

    // This one names the running container.
    let backup = servers.copy_stores().await;
    let (mut ana, bea) = (connect(&second, "ana").await, connect(&second, "bea").await.user());
    ana.send(bea, "t1", "lost").await;
    let rev = rev_of(&second).await;
    servers.put_stores_back(backup).await;
    let third = Container::start(&servers, &[]).ready().await;
    assert!(is_reset(&third, rev).await);
    verify(&third).await;
}

#[tokio::test]
async fn a_store_below_the_oldest_level_is_taken_only_after_its_container_has_stopped() {
    let servers = servers().await;
    let (running, sql) = (Container::start(&servers, &[]).ready().await, servers.sql(1).await);
    let level = async || sql.query_one("SELECT level FROM store_identity", &[]).await.unwrap().get::<_, i64>(0);
    let hold = format!("ALTER TABLE store_identity ADD CONSTRAINT held CHECK (level < {OLDEST})");
    sql.batch_execute(&format!("UPDATE store_identity SET level = {OLDEST} - 1; {hold}")).await.unwrap();
    let mut refused = Container::start(&servers, &[]);
    assert!(!refused.ended().await.success());
    assert!(refused.log().contains("stop every process"), "{}", refused.log());

    drop(running);
    sql.batch_execute("ALTER TABLE store_identity DROP CONSTRAINT held").await.unwrap();
    let holders = "SELECT FROM pg_locks WHERE locktype = 'advisory'";
    eventually("its lock to go", async || sql.query(holders, &[]).await.unwrap().is_empty().then_some(())).await;
    let _serving = Container::start(&servers, &[]).ready().await;
    assert_eq!(level().await, OLDEST.get().cast_signed());
}

#[tokio::test]
async fn a_rollback_works_until_the_level_has_risen_and_is_then_refused_without_an_outage() {
    let servers = servers().await;
    let earlier = (LEVEL.get() - 1).to_string();
    let old_image = || Container::start(&servers, &[("TERTULIA__CLUSTER__LEVEL_MAX", &earlier)]);
    let stored = async || -> (i64, i64) {
        let row = servers.sql(1).await.query_one("SELECT level, lease_holder FROM store_identity", &[]).await.unwrap();
        (row.get(0), row.get(1))
    };
    let mut serving = old_image().ready().await;
    let traffic = Traffic::start(&serving).await;
    for is_new in [true, false, true] {
        let next = if is_new { Container::start(&servers, &[]) } else { old_image() };
        traffic.switch_to(&next).await;
        assert_eq!(stored().await.0.to_string(), earlier);
        serving = next;
    }
    let due = "SELECT lease_level_due - now() BETWEEN '23 hours' AND '24 hours' FROM store_identity";
    assert!(servers.sql(1).await.query_one(due, &[]).await.unwrap().get::<_, bool>(0));

    let raised = succeeded(&serving.exec("tertulia-server", &["container", "--raise-level"]).await);
    assert_eq!(raised, format!("the cluster is at level {LEVEL}\n"));
    eventually("the map's level", async || serving.log().contains("raised the cluster level").then_some(())).await;
    let (before, mut refused) = (stored().await, old_image());
    assert!(!refused.ended().await.success());
    assert!(refused.log().contains(&format!("at level {LEVEL}")), "{}", refused.log());
    assert_eq!(stored().await, before);
    traffic.goes_on().await;
    traffic.check(&serving).await;
}
