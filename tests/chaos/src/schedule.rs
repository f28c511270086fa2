//! Which fault comes when, to whom and for how long: a function of the seed.

use std::{collections::BTreeMap, time::Duration};

use clap::ValueEnum;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::IndexedRandom as _};
use tertulia_test_support::{Disks, Hosts, Member, Patroni, Strace};

/// What is done to the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, ValueEnum)]
pub enum Kind {
    /// SIGKILL of a node; it is started again a little later.
    KillNode,
    /// SIGSTOP of a node, then SIGCONT: long enough that it loses its slots, or not.
    PauseNode,
    /// SIGKILL of a node whose backends in Postgres are frozen, perhaps in the middle of a batch, until it starts again.
    KillNodeFreezeLanes,
    /// SIGTERM of a node, which hands its slots over first; then a start.
    RestartNode,
    /// The same for every node, one after the other.
    RollingRestart,
    KillRouter,
    /// SIGTERM: the router tells its sessions to leave.
    RestartRouter,
    /// SIGQUIT: Postgres loses what it has not written, and recovers from its log.
    CrashPostgres,
    KillRedis,
    FlushRedis,
    /// SIGSTOP of Redis, then SIGCONT.
    PauseRedis,
    /// Redis refuses whatever would take room.
    FullRedis,
    /// SIGKILL of a worker; it is started again a little later.
    KillWorker,
    /// The push service is down, or busy, or hangs.
    SpoilPush,
    /// A node and all others no longer hear each other: nodes, routers, stores.
    CutOffNode,
    /// A node hears nobody, and is heard.
    DeafenNode,
    /// A node hears everybody, and is not heard.
    MuteNode,
    /// Two nodes no longer hear each other; the third one hears both.
    PartNodes,
    /// A router and a node no longer hear each other.
    PartRouter,
    /// A node and the stores no longer hear each other.
    PartStores,
    /// Every host loses a twentieth of what the others send.
    LosePackets,
    /// The slots of a node move to another store, live.
    MoveSlots,
    /// The same, and the node, which may drive the move, is killed meanwhile.
    MoveSlotsKillNode,
    /// The same, and Postgres crashes meanwhile.
    MoveSlotsCrashPostgres,
    /// Every datagram between hosts comes late.
    Delay,
    /// Some datagrams come late, and others overtake them.
    Reorder,
    /// Some datagrams come twice, and some of these late.
    Duplicate,
    /// The disk under the tables of one store takes nothing more; then it has room again.
    DiskFull,
    /// What a node writes down for Raft takes long to be on its disk, while the map changes.
    SlowFsyncNode,
    /// What a node writes down for Raft does not get on its disk: it is to end. It is started again a little later.
    FailingFsyncNode,
    /// What Postgres writes takes long to be on its disk.
    SlowFsyncStore,
    /// What Postgres writes does not get on its disk: it ends all its sessions, and recovers from its log.
    FailingFsyncStore,
    /// SIGKILL of a store's Postgres: its standby takes over.
    KillPrimary,
    /// SIGKILL of the Patroni beside it, and the Postgres goes on as if it were the primary still.
    KillPatroni,
    /// SIGKILL of both.
    KillPrimaryAndPatroni,
    /// Nobody hears the primary's machine any more, nor it anybody.
    CutOffPrimary,
    /// The standby becomes the primary on purpose.
    SwitchPrimary,
    /// Both routers go, one by SIGKILL, and new ones join by address. Only if it is named, as the next: routers then have no
    /// sections, and certificates that last a few seconds.
    ReplaceRouters,
    /// A router is frozen until its certificate has expired, and must get a new one.
    ExpireCertificate,
    /// SIGKILL of two nodes. Only if it is named, or with --diagnose, as the next three.
    KillMajority,
    /// SIGKILL of all workers.
    KillWorkers,
    /// A session keeps a store's log locked.
    LockStore,
    /// A router restarts with an issuer whose keys cannot be fetched.
    LoseKeys,
    /// SIGSTOP of the primary and the replica that have the queue of notifications, in a Redis Cluster. Only if it is named.
    FreezeRedisShard,
}

impl Kind {
    pub fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
    }

    /// Whether it leaves the slots of a node without their owner, or hands them over.
    pub const fn effect(self) -> Effect {
        match self {
            Self::KillNode
            | Self::KillNodeFreezeLanes
            | Self::PauseNode
            | Self::CutOffNode
            | Self::DeafenNode
            | Self::MuteNode
            | Self::PartStores
            | Self::MoveSlotsKillNode => Effect::Outage,
            Self::RestartNode | Self::RollingRestart | Self::MoveSlots => Effect::Stall,
            Self::KillRouter
            | Self::RestartRouter
            | Self::CrashPostgres
            | Self::KillRedis
            | Self::FlushRedis
            | Self::PauseRedis
            | Self::FullRedis
            | Self::KillWorker
            | Self::SpoilPush
            | Self::PartNodes
            | Self::PartRouter
            | Self::LosePackets
            | Self::MoveSlotsCrashPostgres
            | Self::Delay
            | Self::Reorder
            | Self::Duplicate
            | Self::DiskFull
            | Self::SlowFsyncNode
            | Self::FailingFsyncNode
            | Self::SlowFsyncStore
            | Self::FailingFsyncStore
            | Self::KillPrimary
            | Self::KillPatroni
            | Self::KillPrimaryAndPatroni
            | Self::CutOffPrimary
            | Self::ReplaceRouters
            | Self::ExpireCertificate
            | Self::KillMajority
            | Self::KillWorkers
            | Self::LockStore
            | Self::LoseKeys
            | Self::FreezeRedisShard
            | Self::SwitchPrimary => Effect::Other,
        }
    }

    pub const fn needs_joining(self) -> bool {
        matches!(self, Self::ReplaceRouters | Self::ExpireCertificate)
    }

    /// Whether the fault is a deliberate outage, which only tests `doctor` and the alerts.
    pub const fn is_for_diagnosis(self) -> bool {
        matches!(self, Self::KillMajority | Self::KillWorkers | Self::LockStore | Self::LoseKeys)
    }

    /// What the fault needs from the test's set-up.
    pub const fn needs(self) -> Need {
        match self {
            Self::KillNode
            | Self::PauseNode
            | Self::KillNodeFreezeLanes
            | Self::RestartNode
            | Self::RollingRestart
            | Self::KillRouter
            | Self::RestartRouter
            | Self::CrashPostgres
            | Self::KillRedis
            | Self::FlushRedis
            | Self::PauseRedis
            | Self::FullRedis
            | Self::KillWorker
            | Self::SpoilPush
            | Self::MoveSlots
            | Self::MoveSlotsKillNode
            | Self::ReplaceRouters
            | Self::ExpireCertificate
            | Self::KillMajority
            | Self::KillWorkers
            | Self::LockStore
            | Self::LoseKeys
            | Self::MoveSlotsCrashPostgres => Need::Nothing,
            Self::FreezeRedisShard => Need::RedisCluster,
            Self::CutOffNode
            | Self::DeafenNode
            | Self::MuteNode
            | Self::PartNodes
            | Self::PartRouter
            | Self::PartStores
            | Self::LosePackets => Need::Hosts,
            Self::Delay | Self::Reorder | Self::Duplicate => Need::Datagrams,
            Self::DiskFull => Need::Disks,
            Self::SlowFsyncNode | Self::FailingFsyncNode | Self::SlowFsyncStore | Self::FailingFsyncStore => {
                Need::Strace
            }
            Self::KillPrimary
            | Self::KillPatroni
            | Self::KillPrimaryAndPatroni
            | Self::CutOffPrimary
            | Self::SwitchPrimary => Need::Machines,
        }
    }

    /// Whether what is between the processes works, but badly: no node should lose its slots for that.
    pub const fn spoils_network(self) -> bool {
        matches!(self, Self::LosePackets | Self::Delay | Self::Reorder | Self::Duplicate)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    /// Signals are enough.
    Nothing,
    /// Each process on a host of its own.
    Hosts,
    /// The same, and datagrams can be delayed or duplicated.
    Datagrams,
    /// Each store's tables on a disk of its own.
    Disks,
    Strace,
    /// A store on two machines, with Patroni. These faults take up to half a minute, so they run only if named.
    Machines,
    RedisCluster,
}

impl Need {
    /// Why it cannot be had here, in words.
    pub fn unavailable(self) -> Option<&'static str> {
        match self {
            Self::Nothing | Self::RedisCluster => None,
            Self::Hosts => Hosts::unavailable(),
            Self::Datagrams => Hosts::unavailable_for_datagrams(),
            Self::Disks => Disks::unavailable(),
            Self::Strace => Strace::unavailable(),
            Self::Machines => Patroni::unavailable(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    /// The owner of slots fails without handing them over.
    Outage,
    /// Slots change hands in order.
    Stall,
    Other,
}

/// A planned fault.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Planned {
    pub kind: Kind,
    pub victim: Member,
    /// The node that a partition separates from the victim.
    pub other: Member,
    /// The store whose disk is affected.
    pub store: u32,
    /// How bad it is, where there are degrees: 0 to 1.
    pub severity: f64,
    /// Seeds the fault's own random choices.
    pub seed: u64,
    /// From the fault until its end: the start of what was killed, SIGCONT of what was stopped.
    pub hold: Duration,
    /// Until the next one, from when this one began, unless the cluster needs longer.
    pub pause: Duration,
}

pub const NODES: u32 = 3;
pub const ROUTERS: u32 = 2;
pub const WORKERS: u32 = 2;
pub const STORES: u32 = 2;
/// The lifetime of the certificates of routers that join by address.
pub const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(6);
/// The longest that a process is stopped.
const PAUSE_MAX: Duration = Duration::from_secs(30);
const DOWN_MAX: Duration = Duration::from_secs(3);
const PARTED_MAX: Duration = Duration::from_secs(8);
/// Long enough for every slot to want another page.
const FULL_MAX: Duration = Duration::from_secs(15);

/// Faults without an end. Each kind comes as often as any other; the same seed and kinds make the same ones.
pub struct Schedule {
    rng: StdRng,
    kinds: Vec<Kind>,
    /// The kinds that are left in this round. None repeats until all have come.
    left: Vec<Kind>,
    every: Duration,
}

impl Schedule {
    /// `kinds`: at least one.
    pub fn new(seed: u64, kinds: &[Kind], every: Duration) -> Self {
        let mut kinds = kinds.to_vec();
        kinds.sort_unstable();
        kinds.dedup();
        Self { rng: StdRng::seed_from_u64(seed), kinds, left: Vec::new(), every }
    }

    fn deal(&mut self) -> Kind {
        if self.left.is_empty() {
            self.left.clone_from(&self.kinds);
        }
        let place = self.rng.random_range(0..self.left.len());
        self.left.swap_remove(place)
    }
}

impl Iterator for Schedule {
    type Item = Planned;

    fn next(&mut self) -> Option<Planned> {
        let kind = self.deal();
        let rng = &mut self.rng;
        let id = rng.random_range(1..=NODES);
        let (node, other) = (Member::Node(id), Member::Node(id % NODES + 1));
        let router = Member::Router(rng.random_range(1..=ROUTERS));
        let parted = PARTED_MAX.mul_f64(rng.random_range(0.1..=1.0));
        let down = DOWN_MAX.mul_f64(rng.random());
        // Most pauses are short: those around the time after which a node counts as dead are the interesting ones.
        let stopped = [1.0, 2.0, 4.0, 30.0].choose(rng).copied().unwrap_or(1.0);
        let stopped = Duration::from_secs(1).mul_f64(rng.random_range(0.5..=stopped)).min(PAUSE_MAX);
        let (store, severity, seed) = (rng.random_range(1..=STORES), rng.random(), rng.random());
        let (victim, hold) = match kind {
            Kind::KillNode | Kind::KillNodeFreezeLanes | Kind::KillMajority => (node, down),
            Kind::PauseNode => (node, stopped),
            Kind::RestartNode | Kind::RollingRestart => (node, Duration::ZERO),
            Kind::KillRouter | Kind::ReplaceRouters | Kind::LoseKeys => (router, down),
            Kind::ExpireCertificate => (router, CERTIFICATE_LIFETIME + down),
            Kind::RestartRouter => (router, Duration::ZERO),
            Kind::CrashPostgres => (Member::Postgres, down / 3),
            Kind::KillRedis | Kind::FlushRedis | Kind::PauseRedis | Kind::FullRedis => (Member::Redis, down),
            Kind::FreezeRedisShard => (Member::Redis, parted),
            Kind::KillWorker | Kind::KillWorkers => (Member::Worker(id.min(WORKERS)), down),
            Kind::SpoilPush => (Member::Worker(1), parted),
            Kind::CutOffNode | Kind::DeafenNode | Kind::MuteNode | Kind::PartNodes | Kind::PartStores => (node, parted),
            Kind::PartRouter => (router, parted),
            Kind::LosePackets | Kind::Delay | Kind::Reorder | Kind::Duplicate => (node, PARTED_MAX),
            Kind::MoveSlots => (node, Duration::ZERO),
            // A move of some slots takes about that long.
            Kind::MoveSlotsKillNode | Kind::MoveSlotsCrashPostgres => (node, down),
            Kind::DiskFull => (Member::Postgres, FULL_MAX.mul_f64(0.3 + 0.7 * severity)),
            Kind::SlowFsyncNode => (node, parted),
            Kind::FailingFsyncNode => (node, down),
            Kind::SlowFsyncStore | Kind::LockStore => (Member::Postgres, parted),
            Kind::FailingFsyncStore
            | Kind::KillPrimary
            | Kind::KillPatroni
            | Kind::KillPrimaryAndPatroni
            | Kind::CutOffPrimary
            | Kind::SwitchPrimary => (Member::Postgres, Duration::ZERO),
        };
        Some(Planned { kind, victim, other, store, severity, seed, hold, pause: self.every })
    }
}

/// How often each kind came.
pub fn counts(faults: impl IntoIterator<Item = Kind>) -> BTreeMap<String, u64> {
    let mut counts = BTreeMap::new();
    for kind in faults {
        *counts.entry(kind.name()).or_default() += 1;
    }
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    const EVERY: Duration = Duration::from_secs(5);

    fn planned(seed: u64, kinds: &[Kind]) -> Vec<Planned> {
        Schedule::new(seed, kinds, EVERY).take(10 * kinds.len()).collect()
    }

    #[test]
    fn the_fault_schedule_is_determined_by_the_seed() {
        let kinds = Kind::value_variants();
        assert_eq!(planned(7, kinds), planned(7, kinds));
        assert_ne!(planned(7, kinds), planned(8, kinds));
        let reversed: Vec<Kind> = kinds.iter().rev().copied().collect();
        assert_eq!(planned(7, kinds), planned(7, &reversed), "the order in which kinds are named is of no matter");
    }

    #[test]
    fn all_fault_kinds_are_scheduled_equally_often() {
        let counts = counts(planned(7, Kind::value_variants()).into_iter().map(|it| it.kind));
        assert_eq!(counts.len(), Kind::value_variants().len());
        assert!(counts.values().all(|count| *count == 10), "{counts:?}");
    }

    #[test]
    fn faults_target_every_node_router_and_store() {
        let victims =
            |kind| planned(1, &[kind]).into_iter().map(|it| it.victim).collect::<std::collections::BTreeSet<_>>();
        assert_eq!(victims(Kind::KillNode).len(), NODES as usize);
        assert_eq!(victims(Kind::KillRouter).len(), ROUTERS as usize);
        assert_eq!(victims(Kind::CrashPostgres).len(), 1);
        let stores = planned(1, &[Kind::DiskFull]).into_iter().map(|it| it.store);
        assert_eq!(stores.collect::<std::collections::BTreeSet<_>>().len(), STORES as usize);
    }
}
