//! Reports this process to the nodes, and asks them about the other processes.

use std::{collections::BTreeMap, time::Duration};

use tertulia_runtime::report::keep_reporting;
use tertulia_shard_map::RouterId;
use tertulia_wire::cluster::{Check, ProcessFacts, ProcessReport, call};

use crate::{Offers, Routes, ask::ask_each};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);
/// How many nodes are asked for the list of routers. One is not enough, because a router that has just started may not
/// have reached every node.
const NODES_ASKED: usize = 3;

impl Routes {
    /// Reports where this process is, and runs `check` or `describe` whenever a node asks for it. Never returns.
    pub async fn report<F: Future<Output = Vec<Check>>, D: Future<Output = ProcessFacts>>(
        &self,
        report: ProcessReport,
        offers: &Offers,
        check: impl Fn() -> F,
        describe: impl Fn() -> D,
    ) {
        let changes = self.changes();
        let reporting = keep_reporting(report, || self.connected_nodes(), changes);
        let checking = async {
            loop {
                offers.check_wanted.notified().await;
                ask_each(self.connected_nodes(), call::processes::Findings(check().await), ANSWER_TIMEOUT).await;
            }
        };
        let describing = async {
            loop {
                offers.facts_wanted.notified().await;
                ask_each(self.connected_nodes(), describe().await, ANSWER_TIMEOUT).await;
            }
        };
        tokio::join!(reporting, checking, describing);
    }

    /// The client ports of the routers that are connected to nodes. `None` if no node answers.
    pub async fn routers(&self) -> Option<BTreeMap<RouterId, String>> {
        let nodes = self.connected_nodes().into_iter().take(NODES_ASKED).collect();
        let answers = ask_each(nodes, call::processes::Routers, ANSWER_TIMEOUT).await;
        (!answers.is_empty()).then(|| answers.into_iter().flatten().collect())
    }
}
