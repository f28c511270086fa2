//! Brings one role from its arguments to its `main`: at once if it is configured, or after it has joined.

use anyhow::Context as _;
use tokio::runtime::Runtime;

use crate::{
    PeerName,
    cli::{RUNTIME_SHUTDOWN, Start, build_runtime},
    config::Config,
    join::Joiner,
    setup::Setup,
    tasks::{ExitReason, signalled},
};

#[derive(Debug)]
pub(crate) enum Launch {
    Configured(PeerName),
    Joining(Box<Joiner>),
    Joined(Box<Setup>),
}

impl Launch {
    /// `None` for a node that has never joined.
    pub fn name(&self) -> Option<PeerName> {
        match self {
            Self::Configured(name) => Some(*name),
            Self::Joining(joiner) => joiner.name(),
            Self::Joined(setup) => Some(setup.name()),
        }
    }

    /// Blocks until the role has a name. `None` if a signal came first.
    pub fn named(self, config: &Config) -> anyhow::Result<Option<(PeerName, Self)>> {
        let launch = match self {
            Self::Joining(joiner) if joiner.name().is_none() => {
                // Use a temporary runtime: dropping it closes the socket that the node listened on while it joined.
                let runtime = build_runtime(1, || {})?;
                let joined = runtime.block_on(async {
                    tokio::select! {
                        joined = joiner.join(config) => joined.map(Some),
                        signal = signalled() => Ok(signal.map(|_| None)?),
                    }
                });
                runtime.shutdown_timeout(RUNTIME_SHUTDOWN);
                let Some(setup) = joined? else { return Ok(None) };
                Self::Joined(Box::new(setup))
            }
            named => named,
        };
        Ok(Some((launch.name().context("the process has no name")?, launch)))
    }

    /// Runs `main` to its end, and then ends the runtime.
    pub fn run<F: Future<Output = anyhow::Result<ExitReason>>>(
        self,
        runtime: Runtime,
        mut start: Start,
        main: impl FnOnce(Start) -> F,
    ) -> anyhow::Result<ExitReason> {
        let traces = start.traces.clone();
        let reason = runtime.block_on(async move {
            start.metrics.spawn_upkeep(&start.supervisor);
            start.joined = match self {
                Self::Configured(_) => None,
                Self::Joined(setup) => Some(*setup),
                Self::Joining(joiner) => tokio::select! {
                    joined = joiner.join(&start.config) => Some(joined?),
                    reason = start.supervisor.wait_for_end() => return Ok(reason?),
                },
            };
            main(start).await
        });
        runtime.shutdown_timeout(RUNTIME_SHUTDOWN);
        traces.finish();
        reason.inspect(|reason| tracing::info!(%reason, "stopped"))
    }
}
