//! The faults themselves: each from its beginning to its end.

use std::{
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::Context as _;
use tertulia_test_support::{Cluster, HoldBack, Hosts, Member, Sync};
use tokio::time::sleep;

use crate::{
    run::{HEAL_POLL, Run},
    schedule::{Kind, NODES, Planned, ROUTERS, WORKERS},
};

/// The share of packets that is lost between any two hosts.
const LOSS: f64 = 0.05;
/// The shares of datagrams that are reordered, and that are duplicated.
const OVERTAKEN: f64 = 0.2;
const DOUBLED: f64 = 0.1;
/// How late a datagram is.
const DELAY_MIN: Duration = Duration::from_millis(10);
const DELAY_MAX: Duration = Duration::from_millis(150);
const OVERTAKEN_MAX: Duration = Duration::from_millis(50);
/// How long a slow disk takes to sync. A store's times are shorter, because its commits wait for several syncs and a
/// node's log for one.
const NODE_SYNC_MIN: Duration = Duration::from_millis(50);
const NODE_SYNC_MAX: Duration = Duration::from_millis(1000);
const STORE_SYNC_MIN: Duration = Duration::from_millis(10);
const STORE_SYNC_MAX: Duration = Duration::from_millis(300);
/// From one change of the map to the next, while a disk is slow.
const MAP_CHANGE_INTERVAL: Duration = Duration::from_millis(500);
/// The longest that a process may keep running after a failed sync. A node first drains its slots.
const ENDS_WITHIN: Duration = Duration::from_secs(15);
const RECOVERS_WITHIN: Duration = Duration::from_secs(60);
/// Marks the ERROR line that a node logs when a failed sync ends its Raft task.
const RAFT_FAILED: &str = r#""task":"raft""#;
const PUSH_QUEUE: &str = "tertulia:queue:{push}:stream";

impl Run<'_> {
    pub async fn inflict(&mut self, planned: Planned) -> anyhow::Result<()> {
        let Planned { kind, victim, other, hold, .. } = planned;
        let cluster = self.cluster;
        match kind {
            Kind::KillNode | Kind::KillRouter | Kind::KillRedis | Kind::KillWorker => {
                self.kill_all(&[victim], planned).await
            }
            Kind::KillNodeFreezeLanes => {
                self.note_counters(victim).await;
                let backends = self.lanes_of(victim).await?;
                signal("STOP", &backends);
                cluster.kill(victim);
                self.hold(planned).await;
                signal("CONT", &backends);
                cluster.start(victim);
            }
            Kind::PauseNode | Kind::PauseRedis | Kind::ExpireCertificate => {
                cluster.pause(victim);
                self.hold(planned).await;
                cluster.resume(victim);
            }
            Kind::RestartNode | Kind::RestartRouter => self.restart(victim).await,
            Kind::ReplaceRouters => {
                self.note_counters(victim).await;
                cluster.kill(victim);
                for router in (1..=ROUTERS).map(Member::Router).filter(|router| *router != victim) {
                    self.restart(router).await;
                }
                self.hold(planned).await;
                cluster.start(victim);
            }
            Kind::RollingRestart => {
                for node in (1..=NODES).map(Member::Node) {
                    self.restart(node).await;
                    self.heal().await;
                }
            }
            Kind::CrashPostgres => {
                cluster.crash(victim).await;
                self.hold(planned).await;
                cluster.start(victim);
            }
            Kind::FlushRedis => cluster.flush_redis().await.context("Redis")?,
            Kind::FullRedis => {
                cluster.fill_redis(true).await.context("Redis")?;
                self.hold(planned).await;
                cluster.fill_redis(false).await.context("Redis")?;
            }
            Kind::SpoilPush => {
                let how = self.absentees.spoil(planned.severity);
                self.course.note(format!("the push service: {how:?}"));
                self.hold(planned).await;
                self.absentees.mend();
            }
            Kind::CutOffNode
            | Kind::DeafenNode
            | Kind::MuteNode
            | Kind::PartNodes
            | Kind::PartRouter
            | Kind::PartStores
            | Kind::LosePackets => {
                let hosts = cluster.hosts().context("this fault requires each process on a host of its own")?;
                spoil(hosts, &cluster.members(), kind, victim, other);
                self.hold(planned).await;
                hosts.mend();
            }
            Kind::MoveSlots => self.end_move(self.begin_move(victim).await?).await?,
            Kind::MoveSlotsKillNode => {
                let moving = self.begin_move(victim).await?;
                sleep(hold).await;
                self.note_counters(victim).await;
                cluster.kill(victim);
                sleep(hold).await;
                cluster.start(victim);
                self.end_move(moving).await?;
            }
            Kind::MoveSlotsCrashPostgres => {
                let moving = self.begin_move(victim).await?;
                sleep(hold).await;
                cluster.crash(Member::Postgres).await;
                cluster.start(Member::Postgres);
                self.end_move(moving).await?;
            }
            Kind::Delay | Kind::Reorder | Kind::Duplicate => self.hold_datagrams_back(planned).await?,
            Kind::DiskFull => {
                let disks = cluster.disks().context("this fault requires a disk for each store")?;
                disks.fill(planned.store);
                self.hold(planned).await;
                disks.free(planned.store);
            }
            Kind::SlowFsyncNode => {
                let time = between(NODE_SYNC_MIN, NODE_SYNC_MAX, planned.severity);
                self.course.note(format!("each fsync takes {} ms more", time.as_millis()));
                let strace = cluster.spoil_syncs(victim, Sync::Slow(time));
                let keep_changing = async {
                    loop {
                        change_map(cluster, other).await;
                        sleep(MAP_CHANGE_INTERVAL).await;
                    }
                };
                tokio::select! {
                    () = self.hold(planned) => {}
                    () = keep_changing => {}
                }
                drop(strace);
            }
            Kind::SlowFsyncStore => {
                let time = between(STORE_SYNC_MIN, STORE_SYNC_MAX, planned.severity);
                self.course.note(format!("each fsync takes {} ms more", time.as_millis()));
                let strace = cluster.spoil_syncs(victim, Sync::Slow(time));
                self.hold(planned).await;
                drop(strace);
            }
            Kind::KillPrimary
            | Kind::KillPatroni
            | Kind::KillPrimaryAndPatroni
            | Kind::CutOffPrimary
            | Kind::SwitchPrimary => self.depose_primary(planned).await?,
            Kind::FailingFsyncNode => self.fail_syncs_of_node(planned).await,
            Kind::FailingFsyncStore => self.fail_syncs_of_postgres(victim).await,
            Kind::KillMajority => self.kill_all(&[victim, other], planned).await,
            Kind::KillWorkers => self.kill_all(&Vec::from_iter((1..=WORKERS).map(Member::Worker)), planned).await,
            Kind::LockStore => {
                let session = cluster.sql(planned.store).await;
                session.batch_execute("BEGIN; LOCK TABLE ONLY event IN EXCLUSIVE MODE").await?;
                self.hold(planned).await;
                session.batch_execute("ROLLBACK").await?;
            }
            Kind::LoseKeys => {
                // Its own port, unless it has a host of its own: there nothing listens on loopback.
                let missing = format!("http://127.0.0.1:{}/missing", cluster.metrics_address(victim).port());
                cluster.kill(victim);
                cluster.start_with(victim, &[("auth.issuers.app.jwks_url", &missing)]);
                self.hold(planned).await;
                self.restart(victim).await;
            }
            Kind::FreezeRedisShard => {
                let redis = self.redis.context("this fault requires a Redis Cluster")?;
                let frozen = redis.freeze_shard_of(PUSH_QUEUE);
                self.hold(planned).await;
                redis.thaw(&frozen);
            }
        }
        Ok(())
    }

    async fn kill_all(&mut self, members: &[Member], planned: Planned) {
        for member in members {
            self.note_counters(*member).await;
            self.cluster.kill(*member);
        }
        self.hold(planned).await;
        members.iter().for_each(|member| self.cluster.start(*member));
    }

    /// Inflicts a fault on the primary's machine, and waits until the other machine has taken over.
    async fn depose_primary(&mut self, planned: Planned) -> anyhow::Result<()> {
        let store = self.machines.as_mut().context("this fault requires a store on two machines")?;
        let primary = store.settled().await;
        let start = Instant::now();
        match planned.kind {
            Kind::KillPrimary => store.kill_postgres(primary),
            Kind::KillPatroni => store.kill_patroni(primary),
            Kind::KillPrimaryAndPatroni => {
                store.kill_patroni(primary);
                store.kill_postgres(primary);
            }
            Kind::CutOffPrimary => store.cut_off(primary),
            _ => store.switch_over(primary).await,
        }
        store.taken_over_from(primary).await;
        self.course.note(format!("{primary} is deposed, {:.2} s after the fault", start.elapsed().as_secs_f64()));
        self.hold(planned).await;
        self.machines.iter_mut().for_each(|store| store.repair(primary));
        Ok(())
    }

    async fn hold_datagrams_back(&mut self, planned: Planned) -> anyhow::Result<()> {
        let hosts = self.cluster.hosts().context("this fault requires each process on a host of its own")?;
        let late = between(DELAY_MIN, DELAY_MAX, planned.severity);
        let some = |share| HoldBack { share, least: Duration::ZERO, most: late.min(OVERTAKEN_MAX) };
        let how = match planned.kind {
            Kind::Delay => HoldBack::all(late),
            // What comes twice is held back, too: one of the two may be overtaken by what was sent after it.
            Kind::Duplicate => some(DOUBLED),
            _ => some(OVERTAKEN),
        };
        self.course.note(format!("{:.0} % of datagrams are up to {} ms late", 100.0 * how.share, how.most.as_millis()));
        let held = hosts.hold_back(how, planned.seed).context("failed to delay datagrams")?;
        if planned.kind == Kind::Duplicate {
            hosts.double(DOUBLED);
        }
        self.hold(planned).await;
        hosts.mend();
        drop(held);
        Ok(())
    }

    /// Fails the node's syncs until it exits. It must exit, because a crash could lose Raft entries that it has
    /// accepted.
    async fn fail_syncs_of_node(&mut self, planned: Planned) {
        let (cluster, node) = (self.cluster, planned.victim);
        self.note_counters(node).await;
        let strace = cluster.spoil_syncs(node, Sync::Failing);
        let start = Instant::now();
        while cluster.is_running(node) && start.elapsed() < ENDS_WITHIN {
            if strace.spoilt() == 0 {
                change_map(cluster, planned.other).await;
            }
            sleep(HEAL_POLL).await;
        }
        let spoilt = strace.spoilt();
        drop(strace);
        if cluster.is_running(node) {
            self.observed.complaints.push(format!("{node} goes on, though its log failed to sync {spoilt} times"));
            cluster.kill(node);
        } else {
            self.course.note(format!("{node} has ended, {:.2} s after the fault", start.elapsed().as_secs_f64()));
        }
        let own = format!("{node}: ");
        let is_caused = |line: &String| line.starts_with(&own) && line.contains(RAFT_FAILED);
        self.caused.extend(cluster.errors().into_iter().filter(is_caused));
        self.hold(planned).await;
        cluster.start(node);
    }

    /// Fails the syncs of Postgres's child processes until they exit, then waits for the server to recover.
    async fn fail_syncs_of_postgres(&mut self, postgres: Member) {
        let mut strace = self.cluster.spoil_syncs(postgres, Sync::Failing);
        let start = Instant::now();
        while !strace.has_ended() && start.elapsed() < ENDS_WITHIN {
            sleep(HEAL_POLL).await;
        }
        if !strace.has_ended() {
            let spoilt = strace.spoilt();
            self.observed.complaints.push(format!("{postgres} goes on, though it failed to sync {spoilt} times"));
        }
        drop(strace);
        // Recovery time depends on the disk, because Postgres first syncs all its files.
        let start = Instant::now();
        while !self.cluster.is_ready(postgres).await && start.elapsed() < RECOVERS_WITHIN {
            sleep(HEAL_POLL).await;
        }
        self.course.note(format!("{postgres} has recovered, {:.2} s later", start.elapsed().as_secs_f64()));
    }

    async fn restart(&mut self, member: Member) {
        self.note_counters(member).await;
        if self.cluster.terminate_or_kill(member).await.is_none() {
            self.course.note(format!("{member} had to be killed"));
            self.observed.complaints.push(format!("{member} did not stop when it was asked to"));
        }
        self.cluster.start(member);
    }

    /// The backends in Postgres that write for the node.
    async fn lanes_of(&self, node: Member) -> anyhow::Result<Vec<i32>> {
        let writers = "SELECT pid FROM pg_stat_activity WHERE application_name LIKE $1";
        let rows = self.cluster.sql(1).await.query(writers, &[&format!("tertulia {node} i% lane %")]).await?;
        rows.iter().map(|row| Ok(row.try_get(0)?)).collect()
    }
}

/// Makes every node write to its Raft log, by a change that has no effect and moves no slot.
async fn change_map(cluster: &Cluster, node: Member) {
    let mut ctl = cluster.binary("tertuliactl");
    ctl.args(["weight", &node.to_string(), "1", "--no-wait"]);
    // The fault may make the command fail.
    let _ = tokio::task::spawn_blocking(move || ctl.output()).await;
}

fn between(least: Duration, most: Duration, severity: f64) -> Duration {
    least + (most - least).mul_f64(severity)
}

/// Sends a signal, and ignores processes that have already ended.
fn signal(name: &str, pids: &[i32]) {
    let mut command = Command::new("sh");
    let pids: Vec<String> = pids.iter().map(ToString::to_string).collect();
    command.args(["-c", &format!("kill -{name} {}", pids.join(" "))]);
    let _ = command.stderr(Stdio::null()).status();
}

/// Applies a network fault, which lasts until the hosts are mended.
fn spoil(hosts: &Hosts, members: &[Member], kind: Kind, victim: Member, other: Member) {
    let members: Vec<Member> = members.iter().copied().filter(|member| hosts.has(*member)).collect();
    let others = || members.iter().copied().filter(|member| *member != victim);
    let part = |one, another| {
        hosts.cut(one, another);
        hosts.cut(another, one);
    };
    match kind {
        Kind::CutOffNode => others().for_each(|it| part(victim, it)),
        Kind::DeafenNode => others().for_each(|it| hosts.cut(it, victim)),
        Kind::MuteNode => others().for_each(|it| hosts.cut(victim, it)),
        Kind::PartNodes | Kind::PartRouter => part(victim, other),
        Kind::PartStores => part(victim, Member::Postgres),
        Kind::LosePackets => members.iter().for_each(|it| hosts.lose(*it, LOSS)),
        _ => {}
    }
}
