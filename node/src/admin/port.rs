//! The admin listener: health, metrics and the console over plain HTTP. It exposes no user data.

use tertulia_runtime::{health::HealthState, telemetry::Metrics};
use tokio::{net::TcpListener, sync::watch};
use tokio_util::sync::CancellationToken;

use crate::{
    admin::console::Console,
    cluster::{arrival::Arrival, raft::Raft, slots::SlotTable, store_probe::StoreProbe, upgrade::UpgradeGate},
    store::Writer,
};

/// The sources of the health endpoints' answers.
#[derive(Clone)]
pub struct Admin {
    pub writer: Writer,
    /// A cluster has admitted the node by address.
    pub has_joined: bool,
    pub raft: Raft,
    pub table: SlotTable,
    pub store_probe: StoreProbe,
    pub arrival: Arrival,
    pub upgrade_gate: UpgradeGate,
    pub is_stopping: watch::Receiver<bool>,
    pub metrics: Metrics,
}

pub async fn run(admin: Admin, console: Console, listener: TcpListener, stop: CancellationToken) -> anyhow::Result<()> {
    let metrics = tertulia_http::metrics(admin.metrics.clone());
    let app = tertulia_http::health(move || admin.findings()).merge(metrics).merge(console.routes());
    tertulia_http::serve(listener, app, stop).await;
    Ok(())
}

impl Admin {
    /// The reasons why this node is not ready. Kubernetes uses readiness to decide how many nodes it may drain, so a
    /// node that is cut off from the majority must not be ready.
    fn findings(&self) -> HealthState {
        let starting =
            |reason: &str| HealthState { has_started: false, reasons: vec![reason.to_owned()], warnings: Vec::new() };
        let Some(map) = self.raft.map().borrow().clone() else {
            return starting(match self.has_joined {
                true => "the node has joined, but no leader has reached it yet: check --advertise and the firewall",
                false => "the cluster is not initialised",
            });
        };
        if let Some(obstacle) = self.upgrade_gate.obstacle() {
            return starting(&obstacle.to_string());
        }
        let Some(entry) = map.node(self.writer.node) else { return starting("this node is not in the shard map") };
        if entry.incarnation != self.writer.incarnation {
            return starting("this incarnation of the node is not in the shard map yet");
        }
        let owned = map.owned_by(self.writer.node).count();
        let missing = owned.saturating_sub(self.table.len());
        let mut reasons = reasons(*self.is_stopping.borrow(), self.raft.is_led(), owned, missing);
        reasons.extend(self.arrival.obstacle(&map));
        let mut findings = HealthState { has_started: true, reasons, warnings: Vec::new() };
        self.store_probe.report(&map, &mut findings);
        findings
    }
}

/// Why a node that has started is not ready. `missing` of the `owned` slots are not served.
fn reasons(is_stopping: bool, is_led: bool, owned: usize, missing: usize) -> Vec<String> {
    let mut reasons = Vec::new();
    if is_stopping {
        reasons.push("the node is stopping".to_owned());
    }
    if !is_led {
        reasons.push("no Raft leader with a majority is known".to_owned());
    }
    if missing > 0 {
        reasons.push(format!("{missing} of {owned} slots are not taken over yet"));
    }
    reasons
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_readiness_check_lists_every_reason_for_not_being_ready() {
        assert!(reasons(false, true, 21, 0).is_empty());
        assert_eq!(reasons(true, true, 21, 0), ["the node is stopping"]);
        let all =
            ["the node is stopping", "no Raft leader with a majority is known", "2 of 21 slots are not taken over yet"];
        assert_eq!(reasons(true, false, 21, 2), all);
    }
}
