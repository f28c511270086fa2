//! The clusters that some worlds share.

use std::{
    cell::{Cell, RefCell},
    collections::BTreeSet,
    env, fs,
    process::Output,
    time::Duration,
};

use futures_util::{StreamExt, stream};
use serde_json::{Value, json};
use tertulia_shard_map::{SlotCount, UserId};
use tertulia_test_support::{Builder, Cluster, Member, target_folder};
use tokio_postgres::{Row, types::ToSql};

use crate::{
    canary::World,
    clock::{AN_HOUR_S, Clock},
    disturbances::Disturbances,
    driver::Driver,
    failure::Failure,
    feed::Feed,
    model::{FANOUT_LIMIT, GROUPS_KEEP_MESSAGES},
    observers::Observers,
    round_trip,
    scan::Scanner,
    steps::{Step, Strangers},
};

pub const API_KEY: &str = "tertulia_test";
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
pub const SLOTS: u32 = 4;
/// Of users who belong to no world.
const OWN_TEAM: &str = "stage";
const WORLDS_AT_ONCE: usize = 25;
/// Only a failing seed waits this long. A job that a loaded machine delays is tried again after 10 s.
const TIMEOUT_S: u64 = 60;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Depth {
    Steps,
    RoundTrip,
}

pub struct Stage {
    pub cluster: Cluster,
    /// Has only what is imported from the first.
    pub copy: Cluster,
    pub observers: Observers,
    pub clock: Clock,
    pub disturbances: Disturbances,
    pub stores: [tokio_postgres::Client; 2],
    pub scanner: Scanner,
    pub feed: Feed,
    /// How long the cluster may take to agree with the model.
    pub timeout: Cell<Duration>,
    /// The operations that have succeeded.
    pub used: RefCell<BTreeSet<String>>,
    worlds: Cell<World>,
}

pub fn small() -> Builder {
    let builder =
        Cluster::builder().nodes(1).routers(1).stores(1).slots(SLOTS).long_timeouts().without_pings().with_clock();
    builder.set("auth.api_keys.test", API_KEY_HASH).set("node.fanout_limit", FANOUT_LIMIT).set("log.level", "warn")
}

impl Stage {
    /// For plans like this one.
    pub async fn start(plan: &[Step]) -> Self {
        let observers = Observers::start().await;
        let strangers = Strangers::of(plan);
        let base = || {
            if strangers != Strangers::Outsiders {
                return small();
            }
            small().set("conversations.teams", "from_token")
        };
        let mut builder = observers
            .configure(base())
            .nodes(2)
            .stores(2)
            .long_timeouts_for_moves()
            .routers(2)
            .workers(1)
            .with_bucket()
            .set("attachments.content_types", "application/json")
            .set("conversations.users_open_direct", strangers != Strangers::Everybody)
            .set("conversations.users_create_groups", true)
            .set("retention.group.messages", GROUPS_KEEP_MESSAGES)
            .set("retention.large_group.messages", GROUPS_KEEP_MESSAGES)
            // The rest shortens waits.
            .set("retention.interval_ms", 500)
            .set("retention.file_grace_ms", 0)
            .set("attachments.sweep_interval_ms", 2000)
            .set("search.tidy_ms", 1000)
            .set("cache.ttl_ms", 1000)
            .set("router.hold_ms", 2000);
        for list in ["mask", "hold", "refuse"] {
            let key = |name| format!("moderation.lists.{list}.{name}");
            builder = builder.set(&key("action"), list).set(&key("words"), list);
        }
        let (cluster, copy) = tokio::join!(builder.start(), base().start());
        let timeout_s = env::var("MODEL_PATIENCE_S").map_or(TIMEOUT_S, |it| it.parse().expect("a number of seconds"));
        Self {
            stores: [cluster.sql(1).await, cluster.sql(2).await],
            cluster,
            copy,
            observers,
            clock: Clock::default(),
            disturbances: Disturbances::default(),
            scanner: Scanner::default(),
            feed: Feed::default(),
            timeout: Duration::from_secs(timeout_s).into(),
            used: RefCell::default(),
            worlds: Cell::default(),
        }
    }

    /// Plays each plan in a new world, and returns the failures of each.
    pub async fn play(&self, plans: &[Vec<Step>], depth: Depth) -> Vec<Vec<Failure>> {
        self.disturbances.plan(plans.iter().map(Vec::len).sum());
        let plays = plans.iter().map(|steps| Driver::play(self, self.worlds.replace(self.worlds.get() + 1), steps));
        let mut drivers: Vec<Driver<'_>> = stream::iter(plays).buffer_unordered(WORLDS_AT_ONCE).collect().await;
        drivers.sort_by_key(|it| it.names.world);
        if depth == Depth::RoundTrip {
            // A model does not know of an hour that passed after its last step.
            let is_current = |it: &&mut Driver<'_>| it.failures.is_empty() && it.ended_at == self.clock.hours();
            round_trip::check(self, drivers.iter_mut().filter(is_current).collect()).await;
        }
        drivers.into_iter().map(|it| it.failures).collect()
    }

    /// Makes a scheduled message due in the store, because the clock cannot move for one world alone.
    pub async fn bring_forward(&self, temp_id: &str) {
        let now_ms = || self.cluster.now_ms();
        let update = "UPDATE schedule SET due_at_ms = $2, send_at_ms = $2 \
            WHERE temp_id = $1 AND state = 'waiting' AND due_at_ms = send_at_ms AND slot_is_here(slot) RETURNING slot";
        for row in self.in_stores(update, &[&temp_id, &now_ms()]).await {
            // The owner remembers when its slot is due next. Another user's message makes it look.
            let (slots, slot) = (SlotCount::try_from(SLOTS).expect("a power of two"), row.get::<_, i32>(0).to_string());
            let mut users = (1..1000).map(UserId::from_u128);
            let user = users.find(|it| slots.of_user(*it).to_string() == slot).expect("each slot has users");
            let message = json!({ "to": user, "temp_id": format!("{temp_id} {}", now_ms()), "content": "now" });
            let body = json!({ "send_at_ms": now_ms(), "message": message }).to_string();
            let token = self.cluster.login_in_team(&user.to_string(), Some(OWN_TEAM)).token;
            // The caller repeats this while the message waits.
            let _ = self.cluster.ask_as(&token, Member::Router(1), "POST", "/v1/schedule", Some(&body)).await;
        }
    }

    /// Whether slow mode has postponed the message. If so it waits for the next `Wait`: retries in real time would race with the steps.
    pub async fn hold_if_postponed(&self, temp_id: &str) -> bool {
        let update = "UPDATE schedule SET due_at_ms = $2, send_at_ms = $2 \
            WHERE temp_id = $1 AND state = 'waiting' AND due_at_ms > send_at_ms AND slot_is_here(slot) RETURNING slot";
        !self.in_stores(update, &[&temp_id, &(self.cluster.now_ms() + AN_HOUR_S * 1000)]).await.is_empty()
    }

    /// `None` while a scheduled message is on its way. Its sender may be unable to ask.
    pub async fn outcome_of_scheduled(&self, temp_id: &str) -> Option<Result<(), String>> {
        let query =
            "SELECT failure FROM schedule WHERE temp_id = $1 AND state IN ('sent', 'failed') AND slot_is_here(slot)";
        let row = self.in_stores(query, &[&temp_id]).await.pop()?;
        Some(row.get::<_, Option<String>>(0).map_or(Ok(()), Err))
    }

    async fn in_stores(&self, statement: &str, params: &[&(dyn ToSql + Sync)]) -> Vec<Row> {
        let mut rows = Vec::new();
        for store in &self.stores {
            rows.extend(store.query(statement, params).await.expect("the store answers"));
        }
        rows
    }

    pub async fn openapi(&self) -> Value {
        self.cluster.get(Member::Router(1), "/v1/openapi.json").await.expect("the router answers").json()
    }

    /// Any world can be the cause of these failures, so they have no steps.
    pub async fn verify(&self) -> Vec<Failure> {
        let mut failures = Vec::new();
        for (name, cluster) in [("the cluster", &self.cluster), ("the copy", &self.copy)] {
            let failure = |what, detail| Failure { kind: format!("{name} {what}"), detail, steps: Vec::new() };
            let Output { status, stdout, stderr } = cluster.ctl_async(&["verify", "--no-rest"]).await;
            if !status.success() {
                failures.push(failure("fails `verify`", String::from_utf8_lossy(&[stdout, stderr].concat()).into()));
            }
            failures.extend(cluster.errors().pop().map(|line| failure("logs an error", line)));
        }
        failures
    }

    pub fn keep_logs(&self, label: &str) {
        let folder = target_folder().join(format!("test-logs/model-from-{label}"));
        fs::create_dir_all(&folder).and_then(|()| self.cluster.copy_logs(&folder)).expect("logs can be copied");
        println!("logs are kept in {}", folder.display());
    }
}
