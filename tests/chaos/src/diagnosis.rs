//! Checks that an operator would find each fault: while it lasts, `tertuliactl doctor` names it and an alert fires, and afterwards
//! both are quiet.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use serde_json::Value;
use tertulia_test_support::{Cluster, Prometheus, eventually_within};
use tokio::{task::spawn_blocking, time::sleep};

use crate::schedule::{Kind, Planned};

/// The longest windows of the shortened rules are half a minute.
const WITHIN: Duration = Duration::from_secs(90);
const POLL: Duration = Duration::from_millis(500);
/// These follow the load of the machine, or remember a fault on purpose.
const MAY_FIRE: [&str; 7] = [
    "TertuliaFinding",
    "TertuliaDeliverySlow",
    "TertuliaApiSlow",
    "TertuliaPushSlow",
    "TertuliaQueriesSlow",
    "TertuliaBudgetBurnsFast",
    "TertuliaBudgetBurnsSlowly",
];

/// How a fault shows.
#[derive(Debug)]
pub struct Symptoms {
    /// One finding of `doctor` has all of these words.
    words: Vec<String>,
    /// One of these fires.
    alerts: &'static [&'static str],
}

impl Symptoms {
    /// `None` for a fault that does not last.
    pub fn of(planned: Planned) -> Option<Self> {
        let (victim, other) = (planned.victim.to_string(), planned.other.to_string());
        let store = format!("store {}", planned.store);
        let (words, alerts): (&[&str], &[&str]) = match planned.kind {
            Kind::KillNode | Kind::KillNodeFreezeLanes | Kind::PauseNode | Kind::FailingFsyncNode => {
                (&["problem nodes", &victim], &["TertuliaProcessDown"])
            }
            Kind::KillMajority => (&["problem nodes", "majority"], &["TertuliaNodeMajorityLost"]),
            Kind::KillRouter | Kind::ExpireCertificate => (&["router-", "has stopped answering"], &["TertuliaProcessDown"]),
            Kind::KillWorker => (&[&victim, "has stopped answering"], &["TertuliaProcessDown"]),
            Kind::KillWorkers => (&["problem queue push", "no worker runs"], &["TertuliaNoWorker"]),
            Kind::CrashPostgres => (&["problem", &store], &["TertuliaStoreUnreachable"]),
            Kind::LockStore => (&["problem", &store, "locked"], &["TertuliaStoreStalled"]),
            Kind::DiskFull => (&["problem", &store, "disk is full"], &["TertuliaSendsFail", "TertuliaDeliveryStands"]),
            Kind::SlowFsyncStore => (&["store", "is slow"], &["TertuliaQueriesSlow"]),
            Kind::SlowFsyncNode => (&["disk", "is slow", &victim], &["TertuliaNodeDiskPoor"]),
            Kind::KillRedis | Kind::PauseRedis | Kind::FullRedis => (&["problem", "Redis"], &["TertuliaRedisUnreachable"]),
            Kind::FreezeRedisShard => (&["problem queue push"], &["TertuliaRedisUnreachable"]),
            Kind::SpoilPush => (&["queue push", "keep failing"], &["TertuliaJobsLate"]),
            Kind::LoseKeys => (&["problem", "cannot sign in", &victim], &["TertuliaKeysNotFetched"]),
            Kind::CutOffNode | Kind::DeafenNode | Kind::MuteNode => {
                (&["problem network", &victim], &["TertuliaNodeAbsent"])
            }
            Kind::PartNodes => (&["problem network", &victim, &other], &["TertuliaNodeAbsent"]),
            Kind::PartRouter => (&["problem network", &victim, &other], &["TertuliaNodeUnreachable"]),
            Kind::PartStores => (&["problem", "store", &victim], &["TertuliaStoreUnreachable", "TertuliaStoreStalled"]),
            Kind::LosePackets | Kind::Reorder => (&["network", "of the packets"], &["TertuliaNetworkPoor"]),
            Kind::Delay => (&["network", "round trips"], &["TertuliaNetworkPoor"]),
            Kind::KillPrimaryAndPatroni | Kind::CutOffPrimary => (&["store 1", "1 of 2"], &["TertuliaCopiesMissing"]),
            // QUIC drops the second copy of a datagram, so nothing goes wrong.
            Kind::Duplicate
            // These end by themselves.
            | Kind::RestartNode
            | Kind::RollingRestart
            | Kind::RestartRouter
            | Kind::ReplaceRouters
            | Kind::FlushRedis
            | Kind::MoveSlots
            | Kind::MoveSlotsKillNode
            | Kind::MoveSlotsCrashPostgres
            | Kind::FailingFsyncStore
            | Kind::KillPrimary
            | Kind::KillPatroni
            | Kind::SwitchPrimary => return None,
        };
        Some(Self { words: words.iter().map(ToString::to_string).collect(), alerts })
    }
}

pub struct Diagnosis {
    prometheus: Prometheus,
    /// The warnings about the test cluster's set-up, such as its open sign-in.
    usual: BTreeSet<String>,
}

impl Diagnosis {
    pub async fn start(cluster: &Cluster) -> Self {
        // Routers and workers report their findings once they have connected.
        let is_complete =
            |found: &Vec<String>| found.iter().any(|it| it.contains("sign-in") && it.contains(", router-"));
        let found = eventually_within("the findings of both routers", WITHIN, async || {
            Some(doctor(cluster).await).filter(is_complete)
        });
        let (prometheus, found) = tokio::join!(Prometheus::watch(cluster), found);
        Self {
            prometheus,
            usual: found
                .iter()
                .filter(|finding| finding.starts_with("warning"))
                .map(|it| without_processes(it).to_owned())
                .collect(),
        }
    }

    /// Waits for the symptoms. Returns what was seen, or else what is missing.
    pub async fn find(&self, cluster: &Cluster, symptoms: &Symptoms) -> Result<String, String> {
        let (start, mut named, mut fired) = (Instant::now(), None, None);
        loop {
            let found = if named.is_none() { doctor(cluster).await } else { Vec::new() };
            let names_it = |finding: &&String| symptoms.words.iter().all(|word| finding.contains(word));
            named = named.or_else(|| found.iter().find(names_it).cloned());
            let firing = self.prometheus.firing().await;
            fired = fired.or_else(|| symptoms.alerts.iter().find(|alert| firing.contains(**alert)));
            match (&named, fired) {
                (Some(finding), Some(alert)) => return Ok(format!("{alert} fires, and doctor finds: {finding}")),
                _ if start.elapsed() < WITHIN => sleep(POLL).await,
                (None, _) => return Err(format!("doctor does not name it by {:?}: {found:?}", symptoms.words)),
                (_, None) => return Err(format!("none of {:?} fires, but {firing:?}", symptoms.alerts)),
            }
        }
    }

    /// Waits until `doctor` finds nothing new, and no alert fires that a fault has raised.
    pub async fn quiet(&self, cluster: &Cluster) -> Result<(), String> {
        let start = Instant::now();
        loop {
            let mut left = Vec::from_iter(self.prometheus.firing().await);
            left.retain(|alert| !MAY_FIRE.contains(&alert.as_str()));
            if left.is_empty() {
                left.extend(
                    doctor(cluster)
                        .await
                        .into_iter()
                        .filter(|finding| !self.usual.contains(without_processes(finding))),
                );
            }
            match left.is_empty() {
                true => return Ok(()),
                false if start.elapsed() < WITHIN => sleep(POLL).await,
                false => return Err(format!("it does not become quiet: {left:?}")),
            }
        }
    }
}

/// Removes the process names from a finding, because a process that joins by address has a new name after a restart.
fn without_processes(finding: &str) -> &str {
    finding.rsplit_once(" (").map_or(finding, |(text, _)| text)
}

/// The problems and warnings, each as `severity subject: text`.
async fn doctor(cluster: &Cluster) -> Vec<String> {
    let mut command = cluster.binary("tertuliactl");
    command.args(["doctor", "--json"]);
    let output = spawn_blocking(move || command.output()).await.expect("no panic").expect("tertuliactl starts");
    let Ok(checks) = serde_json::from_slice::<Vec<Value>>(&output.stdout) else {
        return vec![format!("doctor has failed: {}", String::from_utf8_lossy(&output.stderr))];
    };
    let line = |check: &Value| {
        let [severity, subject, text] =
            ["severity", "subject", "text"].map(|key| check[key].as_str().unwrap_or_default());
        (severity != "ok").then(|| format!("{severity} {subject}: {text}"))
    };
    checks.iter().filter_map(line).collect()
}
