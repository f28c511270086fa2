//! Several roles in one process: a node, a router and a worker, each on threads of its own, with its own port, logs and metrics.
//!
//! Each role behaves like a separate process, except that it reaches the node through memory. If one role fails, all
//! stop.

use std::{
    future::Future,
    pin::Pin,
    process::ExitCode,
    sync::Arc,
    thread::{self, JoinHandle},
};

use anyhow::Context as _;
use clap::Parser;
use tokio_util::sync::CancellationToken;

use crate::{
    PeerName,
    cli::{ConfigArgs, RUNTIME_SHUTDOWN, Role, Start, VERSION, build_runtime, fail, parse},
    config::{Config, Unusable},
    rpc::Neighbours,
    tasks::{ExitReason, Supervisor, signalled},
    telemetry::{Metrics, init_logs, log_as, traces::Traces},
};

#[derive(Debug, Clone, Parser)]
struct ServerArgs {
    #[command(flatten)]
    config: ConfigArgs,
    /// Run the node, router and worker configured with this id
    #[arg(long, value_name = "ID")]
    id: u32,
    /// Run only these roles
    #[arg(long, value_name = "ROLE", value_enum, value_delimiter = ',')]
    roles: Vec<Role>,
}

/// The configuration has nothing for this process to be.
#[derive(Debug, thiserror::Error)]
#[error("--id {id}: {file} has no {wanted} with that id")]
pub(crate) struct NoRole {
    id: u32,
    file: String,
    wanted: String,
}

/// A role, and what runs it.
pub struct Part {
    role: Role,
    main: Main,
}

type Main = Box<dyn FnOnce(Start) -> Pin<Box<dyn Future<Output = Ended>>> + Send>;
type Ended = anyhow::Result<ExitReason>;

impl Part {
    pub fn new<F>(role: Role, main: impl FnOnce(Start) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Ended> + 'static,
    {
        Self { role, main: Box::new(move |start| Box::pin(main(start))) }
    }
}

/// Runs the roles that are configured under this process's id. The node stops last, because the others need it.
pub fn run_parts(binary: &'static str, about: &'static str, parts: Vec<Part>) -> ExitCode {
    let args = match parse::<ServerArgs>(binary, about) {
        Ok(args) => args,
        Err(code) => return code,
    };
    match run(&args, parts) {
        Ok(reason) => ExitCode::from(reason.exit_code()),
        Err(error) => fail(binary, &error),
    }
}

fn run(args: &ServerArgs, mut parts: Vec<Part>) -> Ended {
    let config = args.config.load()?;
    parts.retain(|part| args.roles.is_empty() || args.roles.contains(&part.role));
    let wanted: Vec<String> = parts.iter().map(|part| format!("{:?}", part.role).to_lowercase()).collect();
    parts.retain(|part| part.role.ids(&config).contains(&args.id));
    if parts.is_empty() {
        let file = args.config.config.display().to_string();
        return Err(NoRole { id: args.id, file, wanted: wanted.join(" or ") }.into());
    }
    parts.iter().try_for_each(|part| part.role.require_secrets(&config))?;
    init_logs(&config.log, &format!("server-{}", args.id))?;
    let nodes = parts.iter().filter(|part| part.role == Role::Node);
    let neighbours = Neighbours::new(nodes.map(|part| part.role.name(args.id)));

    let one_has_ended = CancellationToken::new();
    let mut running = Vec::new();
    for part in parts {
        let started = Running::start(part, args.id, &config, &neighbours, running.is_empty(), &one_has_ended);
        running.push(started?);
    }
    let waiting = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let signal = waiting.block_on(async {
        tokio::select! {
            signal = signalled() => signal.map(Some),
            () = one_has_ended.cancelled() => Ok(None),
        }
    })?;
    tracing::info!(signal, "stopping all roles");
    let (nodes, others): (Vec<_>, Vec<_>) =
        running.into_iter().partition(|role| matches!(role.name, PeerName::Node(_)));
    let mut ends = end(others);
    ends.extend(end(nodes));
    let mut reason = ExitReason::Requested;
    for end in ends {
        let end = end?;
        if end.exit_code() != 0 || signal.is_some() {
            reason = end;
        }
    }
    Ok(reason)
}

fn end(roles: Vec<Running>) -> Vec<Ended> {
    roles.iter().for_each(|role| role.told.cancel());
    roles.into_iter().map(Running::ended).collect()
}

struct Running {
    name: PeerName,
    told: CancellationToken,
    thread: JoinHandle<Ended>,
}

impl Running {
    fn start(
        part: Part,
        id: u32,
        config: &Config,
        neighbours: &Neighbours,
        shows_process: bool,
        has_ended: &CancellationToken,
    ) -> anyhow::Result<Self> {
        let (name, config, neighbours) = (part.role.name(id), config.clone(), neighbours.clone());
        let label: Arc<str> = name.to_string().into();
        let (metrics, recorder) = Metrics::of_role(&config.metrics, VERSION, shows_process)?;
        let traces = Traces::start(&config.traces, &label, VERSION)
            .map_err(|error| Unusable::value("traces.endpoint", error))?;
        let told = CancellationToken::new();
        let supervisor = Supervisor::told_by(told.clone());
        let join = {
            let label = label.clone();
            move || {
                log_as(&label);
                recorder.join();
            }
        };
        let has_ended = has_ended.clone();
        let run = move || {
            // However it ends.
            let _tells = has_ended.drop_guard();
            join();
            let runtime = build_runtime(part.role.worker_threads(&config), join)?;
            let recorded = traces.clone();
            let reason = runtime.block_on(async move {
                metrics.spawn_upkeep(&supervisor);
                (part.main)(Start { name, config, metrics, traces, supervisor, neighbours }).await
            });
            runtime.shutdown_timeout(RUNTIME_SHUTDOWN);
            recorded.finish();
            let reason = reason?;
            tracing::info!(%reason, "stopped");
            Ok(reason)
        };
        let thread = thread::Builder::new().name(label.to_string()).spawn(run)?;
        Ok(Self { name, told, thread })
    }

    fn ended(self) -> Ended {
        match self.thread.join() {
            Ok(ended) => ended.with_context(|| self.name.to_string()),
            Err(_panic) => anyhow::bail!("{} panicked", self.name),
        }
    }
}
