//! One run: the cluster, the people, the faults, the check.

use std::{
    cell::Cell,
    collections::BTreeSet,
    fs::{self, File},
    io::{BufWriter, Write as _},
    path::PathBuf,
    rc::Rc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};
use tertulia_shard_map::{Slot, SlotCount};
use tertulia_soak::{
    Ctl,
    chat::Chat,
    check,
    stories::Stories,
    world::{Wait, World},
};
use tertulia_test_invariants::{Invariant, Violations};
use tertulia_test_support::{Cluster, Member, Patroni, RedisServers, target_folder};
use tokio::{
    task::{JoinError, spawn_local},
    time::{sleep, timeout},
};

use crate::{
    Options,
    absentees::{Absentees, PushService},
    course::Course,
    diagnosis::{Diagnosis, Symptoms},
    outage::{SlotWait, Window},
    report::{Happened, Observed, Report},
    schedule::{CERTIFICATE_LIFETIME, Effect, Kind, NODES, Need, Planned, ROUTERS, STORES, Schedule, WORKERS},
    witness::Witness,
};

const SLOTS: u32 = 64;
const API_KEY: &str = "tertulia_test";
/// Its SHA-256.
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
/// The store that is on several machines where the faults are about these, and its database there.
const ON_MACHINES: u32 = 1;
const DATABASE: &str = "chats";
/// How long a run waits for the cluster to recover, even if that is already too late for I9.
const HEAL_TIMEOUT: Duration = Duration::from_secs(60);
/// The cluster counts as recovered only if no client has waited longer than this for an answer.
const ANSWERED_WITHIN: Duration = Duration::from_millis(500);
pub const HEAL_POLL: Duration = Duration::from_millis(20);
/// How long a process that was just started or woken may take to answer a probe.
const PROBE_LIMIT: Duration = Duration::from_secs(1);
/// An ack that takes this long is listed in the run's timeline.
const WAIT_TOLD: Duration = Duration::from_millis(500);
/// A diagnosed fault lasts no longer than this just because it was planned to.
const HOLD_DIAGNOSED_MAX: Duration = Duration::from_secs(9);
const SERVING: &str = "tertulia_node_slots_serving";
const FENCED: &str = "tertulia_node_fenced_batches_total";
const INBOX_GAPS: &str = "tertulia_node_inbox_gaps_total";

pub async fn chaos(options: &Options) -> anyhow::Result<Report> {
    let cluster = Cluster::builder().nodes(NODES).routers(ROUTERS).workers(WORKERS).stores(STORES).slots(SLOTS);
    let cluster = if options.busy_machine { cluster } else { cluster.as_shipped() };
    // They share one machine's cores: with more threads they get in each other's way.
    let cluster = cluster.set("node.worker_threads", 1).set("router.worker_threads", 1).set("worker.worker_threads", 1);
    let push = PushService::start().await;
    let cluster = push.settings().into_iter().fold(cluster, |cluster, (key, value)| cluster.set(key, value));
    let faults = options.faults()?;
    let needs = |need| faults.iter().any(|kind| kind.needs() == need);
    let cluster = cluster.set("auth.api_keys.test", API_KEY_HASH);
    // Routers on hosts of their own cannot reach the development bucket.
    let cluster = if needs(Need::Hosts) || needs(Need::Datagrams) { cluster.on_hosts() } else { cluster.with_bucket() };
    let cluster = if needs(Need::Disks) { cluster.on_disks() } else { cluster };
    let has_joiners = faults.iter().any(|kind| kind.needs_joining());
    let cluster = if has_joiners { cluster.routers_joining(CERTIFICATE_LIFETIME) } else { cluster };
    let machines = if needs(Need::Machines) {
        let store = Patroni::start().await;
        store.create_database(DATABASE).await;
        Some(store)
    } else {
        None
    };
    let cluster = match &machines {
        Some(store) => {
            cluster.store_at(ON_MACHINES, store.dsn(DATABASE)).set(&format!("stores.{ON_MACHINES}.copies"), 2)
        }
        None => cluster,
    };
    let redis = if needs(Need::RedisCluster) { Some(RedisServers::cluster().await) } else { None };
    let cluster = cluster.set_all(redis.as_ref().map(RedisServers::settings).unwrap_or_default());
    let cluster = cluster.start().await;
    let diagnosis = if options.diagnose { Some(Diagnosis::start(&cluster).await) } else { None };
    let routers = (1..=ROUTERS).map(|id| cluster.address(Member::Router(id))).collect();
    let chat = Chat::start(&options.crowd, routers, options.time()).await?;
    let world = chat.world.clone();
    let absentees = Absentees::begin(&cluster, push).await?;
    let stories =
        Stories::start(&world, options.crowd.stories, Ctl::new(cluster.config_path())?, Some(API_KEY.into()))?;
    let mut run = Run {
        cluster: &cluster,
        world: &world,
        absentees: &absentees,
        machines,
        redis: redis.as_ref(),
        diagnosis,
        course: Course::new(),
        observed: Observed::default(),
        caused: Vec::new(),
        is_lost: false,
        heal_within: Duration::from_secs_f64(options.heal_within),
    };
    run.course.note(format!(
        "seed {}: {} people, {} events a second, {} minutes",
        options.seed, options.crowd.people, options.rate, options.minutes
    ));

    let telling = spawn_local(absentees.clone().keep_telling());
    let is_over = Rc::new(Cell::new(false));
    let witness = spawn_local(Witness::new(&cluster, is_over.clone()).await.run());
    let (pacing, rate, time) = (world.clone(), options.rate, options.time());
    let pacer = spawn_local(async move { pacing.pace(rate, time).await });
    let begun = Instant::now();
    let over = begun + time;
    let mut at = begun;
    let schedule = Schedule::new(options.seed, &faults, Duration::from_secs_f64(options.every));
    let count = options.count.map_or(usize::MAX, |count| count as usize);
    for planned in schedule.take(count) {
        at = (at + planned.pause).max(Instant::now());
        // Skip a fault that would outlast the run.
        if at + planned.hold > over {
            break;
        }
        sleep(at - Instant::now()).await;
        run.fault(if options.diagnose { Planned { severity: 1.0, ..planned } } else { planned }).await?;
        if run.is_lost {
            break;
        }
    }
    if run.is_lost || run.observed.faults.len() == count {
        pacer.abort();
    }
    let paced = pacer.await;
    ensure!(!paced.as_ref().is_err_and(JoinError::is_panic), "the pacer: {paced:?}");
    run.observed.time = begun.elapsed();
    run.course.note("nobody begins anything any more".into());
    chat.finish().await?;
    absentees.stop();
    is_over.set(true);
    telling.await.context("the task that sends to offline users failed")?;
    if let (Some(machines), false) = (&run.machines, run.is_lost) {
        machines.settled().await;
    }
    if !run.is_lost {
        run.course.note("finishing the stories, then tertuliactl verify".into());
        run.observed.features = stories.finish().await?;
    }
    run.course.note(format!("checking {} events", world.said()));
    run.end().await;

    let stores: Vec<String> = (1..=STORES).map(|store| cluster.dsn(store)).collect();
    let mut violations = match check::run(&stores, &world).await {
        Err(error) if run.is_lost => {
            run.observed.complaints.push(format!("the history cannot be read: {error:#}"));
            Violations::default()
        }
        checked => checked?,
    };
    violations.merge(witness.await.context("the witness failed")?);
    run.judge_healing(&mut violations);
    run.course.note(format!("waiting for {} notifications", absentees.told()));
    run.observed.pushes = absentees.check(&cluster, &mut violations).await;
    run.observed.waits = slot_waits(&world)?;
    let report = Report::new(options, &world, &run.observed, violations);
    if !report.is_faultless() || options.keep.is_some() {
        run.note_waits();
        let folder = keep(options, &cluster, &world, run.course, &report)?;
        eprintln!("the history, the logs and the timeline are in {}", folder.display());
    }
    Ok(report)
}

pub struct Run<'a> {
    pub cluster: &'a Cluster,
    pub world: &'a World,
    pub absentees: &'a Absentees,
    /// Those that a store is on, where it is on several.
    pub machines: Option<Patroni>,
    pub redis: Option<&'a RedisServers>,
    diagnosis: Option<Diagnosis>,
    pub course: Course,
    pub observed: Observed,
    /// ERROR lines that a fault is expected to cause. They do not fail the run.
    pub caused: Vec<String>,
    /// The cluster did not become whole again after a fault.
    is_lost: bool,
    /// The time that I9 allows for recovery.
    heal_within: Duration,
}

impl Run<'_> {
    /// From the fault until the cluster is whole again.
    async fn fault(&mut self, planned: Planned) -> anyhow::Result<()> {
        let Planned { kind, victim, store, hold, .. } = planned;
        let take_overs = self.take_overs();
        let slots = match victim {
            _ if kind == Kind::DiskFull => Some(self.slots_in(store).await?),
            _ if kind.needs() == Need::Machines => Some(self.slots_in(ON_MACHINES).await?),
            Member::Node(id) if kind != Kind::RollingRestart && kind.effect() != Effect::Other => {
                Some(self.slots_of(id).await?)
            }
            _ => None,
        };
        let owned = slots.as_ref().map_or_else(String::new, |slots| format!(" ({} slots)", slots.len()));
        let victim = match kind.needs() {
            Need::Disks => format!("store {store}"),
            Need::Machines => format!("store {ON_MACHINES}"),
            _ => victim.to_string(),
        };
        self.course.note(format!("{} {victim}{owned} for {:.2} s", kind.name(), hold.as_secs_f64()));
        let from = Instant::now();
        self.inflict(planned).await?;
        let window = Window { from, to: Instant::now(), slots };
        let healed_in = self.heal().await;
        self.course.note(match healed_in {
            Some(time) => format!("everything serves, {:.2} s after the end of it", time.as_secs_f64()),
            None if self.is_lost => "it does not become whole again".into(),
            None => "everything serves, too late".into(),
        });
        if kind.spoils_network() {
            self.observed.spurious_take_overs += self.take_overs() - take_overs;
        }
        self.observed.faults.push(Happened { kind, window, healed_in });
        if let Some(diagnosis) = self.diagnosis.as_ref().filter(|_| !self.is_lost) {
            let outcome = diagnosis.quiet(self.cluster).await;
            self.note_diagnosis(kind, outcome.map(|()| "doctor and the alerts are quiet".to_owned()));
        }
        Ok(())
    }

    /// Lets a fault last: for its time, and with a diagnosis until the tools show it.
    pub async fn hold(&mut self, planned: Planned) {
        let (Some(diagnosis), Some(symptoms)) = (&self.diagnosis, Symptoms::of(planned)) else {
            return sleep(planned.hold).await;
        };
        let (outcome, ()) =
            tokio::join!(diagnosis.find(self.cluster, &symptoms), sleep(planned.hold.min(HOLD_DIAGNOSED_MAX)));
        self.observed.diagnosed += u64::from(outcome.is_ok());
        self.note_diagnosis(planned.kind, outcome);
    }

    fn note_diagnosis(&mut self, kind: Kind, outcome: Result<String, String>) {
        self.observed.complaints.extend(outcome.as_ref().err().map(|error| format!("{}: {error}", kind.name())));
        self.course.note(outcome.unwrap_or_else(|error| error));
    }

    /// How often the controllers took slots from a node, by their logs.
    fn take_overs(&self) -> u64 {
        let nodes = (1..=NODES).map(|id| self.cluster.log(Member::Node(id)));
        let is_take_over = |line: &&str| line.contains("slots have new owners") && line.contains("take-over");
        nodes.map(|log| log.lines().filter(is_take_over).count() as u64).sum()
    }

    /// Waits until everything serves, and returns how long that took. `None` if it took longer than I9 allows.
    pub async fn heal(&mut self) -> Option<Duration> {
        let start = Instant::now();
        while !self.serves().await {
            if start.elapsed() > HEAL_TIMEOUT {
                self.is_lost = true;
                let missing = self.missing().await;
                self.observed.complaints.push(format!("the cluster does not become whole: {missing}"));
                return None;
            }
            for member in self.cluster.members() {
                if !self.cluster.is_running(member) {
                    self.observed.complaints.push(format!("{member} ended by itself"));
                    self.cluster.start(member);
                }
            }
            sleep(HEAL_POLL).await;
        }
        Some(start.elapsed()).filter(|time| *time <= self.heal_within)
    }

    async fn serves(&self) -> bool {
        for member in self.cluster.members() {
            if !timeout(PROBE_LIMIT, self.cluster.is_ready(member)).await.unwrap_or(false) {
                return false;
            }
        }
        self.serving().await == f64::from(SLOTS) && self.world.longest_wait() < ANSWERED_WITHIN
    }

    async fn serving(&self) -> f64 {
        let mut serving = 0.0;
        for node in (1..=NODES).map(Member::Node) {
            serving += self.cluster.try_metric(node, SERVING).await.unwrap_or(0.0);
        }
        serving
    }

    /// What does not serve, for people.
    async fn missing(&self) -> String {
        let waiting = self.world.longest_wait().as_secs_f64();
        let mut missing =
            vec![format!("{} of {SLOTS} slots are served, somebody waits for {waiting:.1} s", self.serving().await)];
        for member in self.cluster.members() {
            if !timeout(PROBE_LIMIT, self.cluster.is_ready(member)).await.unwrap_or(false) {
                missing.push(format!("{member} is not ready"));
            }
        }
        missing.join(", ")
    }

    /// The slots that the node owns, as the stores' fences have it.
    pub async fn slots_of(&self, node: u32) -> anyhow::Result<BTreeSet<Slot>> {
        let mut slots = BTreeSet::new();
        for store in 1..=STORES {
            let rows = self.cluster.sql(store).await;
            let rows = rows.query("SELECT slot FROM slot_fence WHERE node = $1", &[&i64::from(node)]).await?;
            for row in rows {
                slots.insert(Slot::new(u16::try_from(row.try_get::<_, i32>(0)?).context("invalid slot")?));
            }
        }
        Ok(slots)
    }

    /// The slots whose tables are there.
    async fn slots_in(&self, store: u32) -> anyhow::Result<BTreeSet<Slot>> {
        let rows = self.cluster.sql(store).await.query("SELECT slot FROM slot_fence WHERE node <> 0", &[]).await?;
        rows.iter()
            .map(|row| Ok(Slot::new(u16::try_from(row.try_get::<_, i32>(0)?).context("invalid slot")?)))
            .collect()
    }

    /// Adds a node's counters to the totals. Call it before the node ends, because a restart resets them.
    pub async fn note_counters(&mut self, member: Member) {
        if let Member::Node(_) = member {
            self.observed.fenced += self.cluster.try_metric(member, FENCED).await.unwrap_or(0.0) as u64;
            self.observed.inbox_gaps += self.cluster.try_metric(member, INBOX_GAPS).await.unwrap_or(0.0) as u64;
        }
    }

    async fn end(&mut self) {
        for node in (1..=NODES).map(Member::Node) {
            self.note_counters(node).await;
        }
        let errors = self.cluster.errors().into_iter();
        self.observed.complaints.extend(errors.filter(|line| !self.caused.contains(line)));
    }

    /// Adds each slow ack to the timeline, at the time when its wait began.
    fn note_waits(&mut self) {
        for wait in self.observed.waits.iter().filter(|wait| wait.until - wait.since >= WAIT_TOLD) {
            let time = (wait.until - wait.since).as_secs_f64();
            self.course.note_of(wait.since, format!("slot {}: an ack that is to take {time:.2} s", wait.slot));
        }
    }

    fn judge_healing(&self, violations: &mut Violations) {
        for fault in self.observed.faults.iter().filter(|fault| fault.healed_in.is_none()) {
            violations.add(Invariant::ServesAfterFaults, || format!("after {}", fault.kind.name()));
        }
    }
}

fn slot_waits(world: &World) -> anyhow::Result<Vec<SlotWait>> {
    let slots = SlotCount::try_from(SLOTS).context("invalid number of slots")?;
    let waits = world.waits.borrow();
    let of_slot = |wait: &Wait| {
        let slot = slots.of_conversation(world.conversation(wait.conversation).id);
        SlotWait { slot, since: wait.since, until: wait.until }
    };
    Ok(waits.iter().map(of_slot).collect())
}

fn keep(
    options: &Options,
    cluster: &Cluster,
    world: &Rc<World>,
    course: Course,
    report: &Report,
) -> anyhow::Result<PathBuf> {
    let folder = options.keep.clone().unwrap_or_else(|| target_folder().join("chaos").join(options.seed.to_string()));
    let cannot = || format!("cannot write into {}", folder.display());
    fs::create_dir_all(&folder).with_context(cannot)?;
    cluster.copy_logs(&folder).with_context(cannot)?;
    fs::write(folder.join("course.txt"), course.tell(cluster)).with_context(cannot)?;
    fs::write(folder.join("report.txt"), report.to_string()).with_context(cannot)?;
    let mut history = BufWriter::new(File::create(folder.join("history.jsonl")).with_context(cannot)?);
    for line in world.history() {
        writeln!(history, "{line}").with_context(cannot)?;
    }
    history.flush().with_context(cannot)?;
    Ok(folder)
}
