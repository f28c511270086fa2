//! Tells the nodes about this process, and asks them about the others.

use std::{collections::BTreeMap, time::Duration};

use futures_util::future::join_all;
use tertulia_runtime::{
    report::keep_reporting,
    rpc::{CallOptions, Client},
};
use tertulia_shard_map::RouterId;
use tertulia_wire::cluster::{Answer, Call, Check, ProcessAnswer, ProcessCall, ProcessReport, TOPOLOGY};

use crate::{Offers, Routes};

const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// More than one, because a router that has just started may not have reached them all.
const NODES_ASKED: usize = 3;

impl Routes {
    /// Reports where this process is, and runs `check` whenever a node asks for it. Never returns.
    pub async fn report<F: Future<Output = Vec<Check>>>(
        &self,
        report: ProcessReport,
        offers: &Offers,
        check: impl Fn() -> F,
    ) {
        let changes = self.changes();
        let reporting = keep_reporting(report, || self.nodes_with_directory(), changes);
        let checking = async {
            loop {
                offers.check_wanted.notified().await;
                ask(self.nodes_with_directory(), ProcessCall::Findings(check().await)).await;
            }
        };
        tokio::join!(reporting, checking);
    }

    /// The client ports of the routers that are connected to nodes. `None` if no node answers.
    pub async fn routers(&self) -> Option<BTreeMap<RouterId, String>> {
        let nodes = self.nodes_with_directory().into_iter().take(NODES_ASKED).collect();
        let listed = |answer| if let ProcessAnswer::Routers(routers) = answer { routers } else { Vec::new() };
        let answers = ask(nodes, ProcessCall::Routers).await;
        (!answers.is_empty()).then(|| answers.into_iter().flat_map(listed).collect())
    }

    fn nodes_with_directory(&self) -> Vec<Client> {
        let has_directory = self.level() >= TOPOLOGY;
        self.table().clients.values().filter(|node| has_directory && node.generation().is_some()).cloned().collect()
    }
}

/// The answers of those that gave one.
async fn ask(nodes: Vec<Client>, call: ProcessCall) -> Vec<ProcessAnswer> {
    let mut calls = Vec::new();
    for node in &nodes {
        calls.push(node.call(Call::Processes(Box::new(call.clone())), CallOptions::within(ANSWER_WITHIN)));
    }
    let of_processes = |answer| if let Ok(Answer::Processes(answer)) = answer { Some(*answer) } else { None };
    join_all(calls).await.into_iter().filter_map(of_processes).collect()
}
