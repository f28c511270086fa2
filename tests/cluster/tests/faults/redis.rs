//! Queues, limits, presence, the cache and erasure on a Redis Cluster and behind Sentinel, while primaries die and slots move.

use std::{collections::BTreeSet, time::Duration};

use tertulia_shard_map::UserId;
use tertulia_test_support::{
    Client, Cluster, Member, Receiver, RedisServers,
    actor::{Actor, Transport},
    client::message,
    eventually, eventually_within,
};
use tertulia_wire::client::ErrorCode;

/// A job that failed halfway is claimed again, or retried after a pause.
const AFTER_RETRIES: Duration = Duration::from_secs(75);
const WEBHOOKS: &str = "tertulia:queue:{webhook}:stream";
const SENDS_MAX: u128 = 6;

struct Stage {
    cluster: Cluster,
    receiver: Receiver,
    redis: RedisServers,
}

impl Stage {
    async fn on(redis: RedisServers) -> Self {
        let receiver = Receiver::start().await;
        let builder = Cluster::builder().nodes(1).workers(1).stores(1).set_all(redis.settings());
        let cluster = builder
            .set("webhooks.url", receiver.url())
            .set("webhooks.secret", receiver.secret())
            .set("webhooks.request_timeout_ms", 1_000)
            .set("push.request_timeout_ms", 700)
            .set("queue.job_timeout_ms", 1_500)
            .set("queue.resweep_ms", 1_000)
            .set("limits.enabled", true)
            .set("limits.sends", SENDS_MAX)
            .set("limits.window_ms", 600_000)
            .set("limits.redis_patience_ms", 2_000)
            .start()
            .await;
        Self { cluster, receiver, redis }
    }

    /// The user sends all that the limit allows. Returns the ids of the webhooks.
    async fn send_all(&self, name: &str) -> (Client, BTreeSet<String>) {
        let (mut client, mut ids) = (self.cluster.connect(1, name).await, BTreeSet::new());
        for to in 1..=SENDS_MAX {
            ids.insert(format!("message_{}", client.send(UserId::from_u128(to), "t", "hello").await.id));
        }
        (client, ids)
    }

    /// After a fail-over, a router counts alone until it has found the new primary.
    async fn wait_for_shared_limits(&self, router: u32, name: &str) {
        let mut number = 0;
        eventually("the router to count in Redis", async || {
            number += 1;
            let mut client = self.cluster.connect(router, &format!("{name}{router}x{number}")).await;
            client.send(UserId::from_u128(1), "t", "hello").await;
            self.redis.keys().contains(&format!("limit:sends:{}", client.user())).then_some(())
        })
        .await;
    }

    async fn assert_everything_works(&self, name: &str) {
        tokio::join!(self.wait_for_shared_limits(1, name), self.wait_for_shared_limits(2, name));
        let (mut client, ids) = self.send_all(name).await;
        self.receiver.wait_for("message.created", &ids, AFTER_RETRIES).await;

        let user = client.user().to_string();
        // Only a group's pages are cached.
        let conversation = Actor::connect(&self.cluster, 1, name, Transport::NativeJson)
            .await
            .create("g", "group", &[])
            .await
            .conversation_id;
        let has = |start: &str| self.redis.keys().iter().any(|key| key.starts_with(start));
        eventually("a cached page", async || {
            client.history(conversation).await;
            has(&format!("tertulia:page:{conversation}")).then_some(())
        })
        .await;
        let is_online = async || has(&format!("user:online:{user}")).then_some(());
        eventually_within("the key of presence", AFTER_RETRIES, is_online).await;
        client.close().await;

        // Router 2 has seen none of these sends, so only Redis can refuse one.
        let (mut elsewhere, mut number) = (self.cluster.connect(2, name).await, 0);
        let refusal = eventually("the limit to hold on another router", async || {
            number += 1;
            assert!(number <= SENDS_MAX, "router 2 counts alone");
            tokio::time::sleep(Duration::from_secs(1)).await;
            elsewhere.try_send(message(UserId::from_u128(1), &format!("more {number}"), "hello")).await.err()
        })
        .await;
        assert_eq!(refusal.code, ErrorCode::RateLimited);
        elsewhere.close().await;

        assert!(self.redis.keys().iter().any(|key| key.starts_with("limit:") && key.contains(&user)));
        let erased = tokio::task::block_in_place(|| self.cluster.ctl(&["user", "erase", &user, "--yes"]));
        assert!(erased.status.success(), "{}", String::from_utf8_lossy(&erased.stderr));
        let is_left = |key: &String| key.contains(&user) && !key.contains(":final:");
        assert_eq!(self.redis.keys().into_iter().filter(is_left).collect::<Vec<_>>(), [""; 0]);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_redis_cluster_serves_through_a_resharding_and_a_fail_over() {
    let mut stage = Stage::on(RedisServers::cluster().await).await;
    stage.assert_everything_works("ana").await;

    let mut ids = BTreeSet::new();
    stage.redis.reshard(WEBHOOKS, async || ids = stage.send_all("bea").await.1).await;
    stage.receiver.wait_for("message.created", &ids, AFTER_RETRIES).await;

    stage.redis.fail_over(WEBHOOKS).await;
    stage.assert_everything_works("eva").await;
    stage.cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_primary_is_followed_through_a_sentinel_fail_over() {
    let mut stage = Stage::on(RedisServers::sentinel().await).await;
    stage.assert_everything_works("ana").await;
    stage.redis.fail_over(WEBHOOKS).await;
    stage.assert_everything_works("eva").await;
    stage.cluster.wait_ready(Member::Worker(1)).await;
    stage.cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn doctor_and_status_report_a_lost_queue_shard_while_redis_still_answers() {
    let mut stage = Stage::on(RedisServers::cluster().await).await;
    let ctl = |cluster: &Cluster, command| {
        let output = tokio::task::block_in_place(|| cluster.ctl(&[command]));
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    };
    let names_queue =
        |text: &str, severity| text.lines().any(|it| it.starts_with(severity) && it.contains("queue webhook"));
    let (is_well, text) = ctl(&stage.cluster, "doctor");
    assert!(is_well && names_queue(&text, "ok"), "{text}");

    stage.redis.lose_shard_of(WEBHOOKS);
    let (is_well, text) = ctl(&stage.cluster, "doctor");
    assert!(!is_well && names_queue(&text, "problem"), "{text}");
    let (can_chat, text) = ctl(&stage.cluster, "status");
    assert!(can_chat && names_queue(&text, "warning"), "{text}");
}
