//! This node's status for callers in the same process. It matches the answers to the corresponding calls.

use std::sync::Arc;

use futures_util::future::join_all;
use tertulia_wire::cluster::{Check, CheckScope, MoveProgress, NodeLoad, NodeStatus, OpenFinding};
use tokio_util::sync::CancellationToken;

use super::{NodeService, Shared};
use crate::cluster::directory::Directory;

/// In-process access to this node's status. Cheap to clone.
#[derive(Clone)]
pub struct Own {
    shared: Arc<Shared>,
}

impl NodeService {
    pub fn own(&self) -> Own {
        Own { shared: self.shared.clone() }
    }
}

impl Own {
    pub fn status(&self) -> NodeStatus {
        self.shared.status()
    }

    pub fn load(&self) -> NodeLoad {
        self.shared.load()
    }

    /// Runs the health checks of this node and of the processes connected to it.
    pub async fn findings(&self) -> Vec<Check> {
        let scopes = [CheckScope::Node, CheckScope::Processes, CheckScope::Serving];
        join_all(scopes.map(|scope| self.shared.check(scope))).await.concat()
    }

    pub fn open_findings(&self) -> Vec<OpenFinding> {
        self.shared.monitor.state().open
    }

    /// Runs the routine checks until `stop`.
    pub async fn monitor(self, stop: CancellationToken) -> anyhow::Result<()> {
        stop.run_until_cancelled(self.shared.monitor.run(|| self.shared.routine_round())).await;
        Ok(())
    }

    pub fn directory(&self) -> &Directory {
        &self.shared.directory
    }

    /// The progress of running moves. `None` unless this node is the Raft leader, which drives them.
    pub fn moves(&self) -> Option<Vec<MoveProgress>> {
        self.shared.moves().ok()
    }
}
