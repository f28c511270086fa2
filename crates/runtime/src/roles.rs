//! Several roles in one process: a node, a router and a worker, each on threads of its own, with its own port, logs and metrics.
//!
//! Each role behaves like a separate process, except that it reaches the node through memory. If one role fails, all
//! stop.

use std::{
    future::Future,
    num::NonZero,
    pin::Pin,
    process::ExitCode,
    sync::Arc,
    thread::{self, JoinHandle},
    time::Duration,
};

use anyhow::Context as _;
use clap::Parser;
use futures_util::future::LocalBoxFuture;
use tertulia_wire::cluster::Check;
use tokio_util::sync::CancellationToken;

use crate::{
    PeerName,
    cli::{ProcessArgs, Role, Start, VERSION, block_on, build_runtime, fail, parse},
    config::{Config, Unusable},
    diagnosis::{as_text, is_problem},
    join::{InspectStore, Joiner, NoCredential},
    launch::Launch,
    rpc::Neighbours,
    setup::Setup,
    tasks::{ExitReason, Supervisor, signalled},
    telemetry::{Metrics, init_logs, log_as, traces::Traces},
};

const DRY_RUN_DRAIN: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Parser)]
struct ServerArgs {
    #[command(flatten)]
    process: ProcessArgs,
    /// Run only these roles; the default is all that have this id, or a credential to join with
    #[arg(long, value_name = "ROLE", value_enum, value_delimiter = ',')]
    roles: Vec<Role>,
    /// Do not start: read the configuration and its files, try the stores and Redis, and print what would fail
    #[arg(long)]
    check: bool,
}

impl ServerArgs {
    fn wants(&self, part: &Part) -> bool {
        self.roles.is_empty() || self.roles.contains(&part.role)
    }
}

/// The configuration gives this process no role.
#[derive(Debug, thiserror::Error)]
#[error("--id {id}: {file} has no {wanted} with that id")]
pub(crate) struct NoRole {
    id: u32,
    file: String,
    wanted: String,
}

/// A role, and what runs it.
pub struct Part {
    pub(crate) role: Role,
    pub(crate) main: Main,
    pub(crate) inspect: Option<InspectStore>,
    dry_run: Option<DryRun>,
    discover: Option<Discover>,
}

/// Loads what a role's start loads, without listening or writing. Returns the checks of the servers that it needs.
pub type DryRun = for<'a> fn(&'a Config, &'a Supervisor) -> LocalBoxFuture<'a, anyhow::Result<Vec<Check>>>;
/// Adds to a configuration what only the running cluster knows.
pub type Discover = fn(Config) -> LocalBoxFuture<'static, anyhow::Result<Config>>;
type Main = Box<dyn FnOnce(Start) -> Pin<Box<dyn Future<Output = Ended>>> + Send>;
type Ended = anyhow::Result<ExitReason>;

impl Part {
    pub fn new<F>(role: Role, main: impl FnOnce(Start) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Ended> + 'static,
    {
        Self { role, main: Box::new(move |start| Box::pin(main(start))), inspect: None, dry_run: None, discover: None }
    }

    /// Lets a node inspect stores for the operator before it belongs to a cluster.
    #[must_use]
    pub fn inspecting(self, inspect: InspectStore) -> Self {
        Self { inspect: Some(inspect), ..self }
    }

    #[must_use]
    pub fn with_dry_run(self, dry_run: DryRun) -> Self {
        Self { dry_run: Some(dry_run), ..self }
    }

    /// Completes the configuration for `--check`.
    #[must_use]
    pub fn discovering(self, discover: Discover) -> Self {
        Self { discover: Some(discover), ..self }
    }

    pub const fn role(&self) -> Role {
        self.role
    }

    /// `name` is `None` for a process that joins by address.
    async fn problems(&self, name: Option<PeerName>, config: &Config) -> anyhow::Result<Vec<Check>> {
        if let Some(name) = name {
            let setup = Setup::configured(name, config)?;
            for address in setup.address.iter().chain(&setup.admin_address) {
                address.resolve()?;
            }
        }
        let Some(dry_run) = self.dry_run else { return Ok(Vec::new()) };
        let supervisor = Supervisor::new();
        let checks = dry_run(config, &supervisor).await;
        supervisor.drain(DRY_RUN_DRAIN).await;
        Ok(checks?.into_iter().filter(is_problem).collect())
    }
}

/// Runs the roles that are configured under this process's id, or that can join. The node stops last, because the others need it.
pub fn run_parts(binary: &'static str, about: &'static str, parts: Vec<Part>) -> ExitCode {
    let args = match parse::<ServerArgs>(binary, about) {
        Ok(args) => args,
        Err(code) => return code,
    };
    if args.check {
        return block_on(binary, 1, check(&args, parts));
    }
    match run(&args, parts) {
        Ok(reason) => ExitCode::from(reason.exit_code()),
        Err(error) => fail(binary, &error),
    }
}

/// The roles to run.
fn choose(args: &ServerArgs, config: &Config, mut parts: Vec<Part>) -> anyhow::Result<Vec<(Part, Launch)>> {
    parts.retain(|part| args.wants(part));
    let (mut chosen, mut lacking) = (Vec::new(), None);
    if let Some(id) = args.process.id {
        let wanted: Vec<&str> = parts.iter().map(|part| part.role.in_map().as_str()).collect();
        let file = args.process.config.file().display().to_string();
        lacking = Some(NoRole { id, file, wanted: wanted.join(" or ") }.into());
    }
    for part in parts {
        let launch = match args.process.id {
            Some(id) if part.role.ids(config).contains(&id) => Launch::Configured(part.role.name(id)),
            Some(_) => continue,
            None => match Joiner::new(part.role.in_map(), config, part.inspect) {
                Ok(joiner) => Launch::Joining(Box::new(joiner)),
                Err(error) if args.roles.is_empty() && error.is::<NoCredential>() => {
                    lacking.get_or_insert(error);
                    continue;
                }
                Err(error) => return Err(error),
            },
        };
        part.role.require_secrets(config)?;
        chosen.push((part, launch));
    }
    lacking.filter(|_| chosen.is_empty()).map_or(Ok(chosen), Err)
}

async fn check(args: &ServerArgs, parts: Vec<Part>) -> anyhow::Result<ExitCode> {
    let config = args.process.load()?;
    let mut problems = Vec::new();
    let chosen: Vec<_> = if args.process.id.is_some() {
        choose(args, &config, parts)?.into_iter().map(|(part, launch)| (part, launch.name())).collect()
    } else {
        // `choose` would open the folder of a node that may be running.
        parts.into_iter().filter(|part| args.wants(part)).map(|part| (part, None)).collect()
    };
    for (part, name) in chosen {
        part.role.require_secrets(&config)?;
        let config = match part.discover {
            Some(discover) => discover(config.clone()).await?,
            None => config.clone(),
        };
        problems.extend(part.problems(name, &config).await?);
    }
    let code = if problems.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    problems.extend(config.former_defaults());
    eprint!("{}", as_text(&Check::tidy(problems)));
    Ok(code)
}

/// What keeps the parts that the configuration has under this id from working, found without starting them.
pub async fn problems_of(config: &Config, id: u32, parts: Vec<Part>) -> anyhow::Result<Vec<Check>> {
    let mut problems = Vec::new();
    for part in parts.into_iter().filter(|part| part.role.ids(config).contains(&id)) {
        part.role.require_secrets(config)?;
        problems.extend(part.problems(Some(part.role.name(id)), config).await?);
    }
    Ok(Check::tidy(problems))
}

fn run(args: &ServerArgs, parts: Vec<Part>) -> Ended {
    let config = args.process.load()?;
    let chosen = choose(args, &config, parts)?;
    init_logs(&config.log, &args.process.id.map_or_else(|| "server".to_owned(), |id| format!("server-{id}")))?;
    let mut named = Vec::new();
    for (part, launch) in chosen {
        let Some(launch) = launch.named(&config)? else { return Ok(ExitReason::Requested) };
        named.push((part, launch));
    }
    let roles = Roles::start(&config, named)?;
    let waiting = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let signal = waiting.block_on(async {
        tokio::select! {
            signal = signalled() => signal.map(Some),
            () = roles.one_has_ended() => Ok(None),
        }
    })?;
    tracing::info!(signal, "stopping all roles");
    roles.stop()
}

/// The roles that run in this process.
pub struct Roles {
    running: Vec<Running>,
    one_has_ended: CancellationToken,
}

impl Roles {
    /// Starts the parts that the configuration has under this id.
    pub fn start_configured(config: &Config, id: u32, parts: Vec<Part>) -> anyhow::Result<Self> {
        let configured = parts.into_iter().filter(|part| part.role.ids(config).contains(&id));
        let named = configured.map(|part| {
            let name = part.role.name(id);
            part.role.require_secrets(config).map(|()| (part, (name, Launch::Configured(name))))
        });
        Self::start(config, named.collect::<Result<_, _>>()?)
    }

    fn start(config: &Config, named: Vec<(Part, (PeerName, Launch))>) -> anyhow::Result<Self> {
        let neighbours =
            Neighbours::new(named.iter().map(|(_, (name, _))| *name).filter(|it| matches!(it, PeerName::Node(_))));
        let cores = thread::available_parallelism().map_or(1, usize::from);
        let share = share_of_cores(cores, named.iter().map(|(part, _)| part.role));
        let (mut running, one_has_ended) = (Vec::new(), CancellationToken::new());
        for (part, launch) in named {
            let threads = NonZero::new(part.role.worker_threads(config)).map_or(share, usize::from);
            let started =
                Running::start((part, threads), launch, config, &neighbours, running.is_empty(), &one_has_ended);
            running.push(started?);
        }
        Ok(Self { running, one_has_ended })
    }

    pub async fn one_has_ended(&self) {
        self.one_has_ended.cancelled().await;
    }

    /// Blocks until all have stopped. Returns a failure if there was one.
    pub fn stop(self) -> Ended {
        let (nodes, others): (Vec<_>, Vec<_>) =
            self.running.into_iter().partition(|role| matches!(role.name, PeerName::Node(_)));
        let ends: Vec<_> = end(others).into_iter().chain(end(nodes)).collect::<Result<_, _>>()?;
        Ok(ends.into_iter().max_by_key(ExitReason::exit_code).unwrap_or(ExitReason::Requested))
    }
}

/// The default number of threads for each role. More would only compete for the cores. Workers mostly wait, so they do
/// not count.
fn share_of_cores(cores: usize, roles: impl Iterator<Item = Role>) -> usize {
    (cores / roles.filter(|role| !matches!(role, Role::Worker)).count().max(1)).max(1)
}

fn end(roles: Vec<Running>) -> Vec<Ended> {
    roles.iter().for_each(|role| role.stop_request.cancel());
    roles.into_iter().map(Running::ended).collect()
}

struct Running {
    name: PeerName,
    stop_request: CancellationToken,
    thread: JoinHandle<Ended>,
}

impl Running {
    fn start(
        (part, threads): (Part, usize),
        (name, launch): (PeerName, Launch),
        config: &Config,
        neighbours: &Neighbours,
        shows_process: bool,
        has_ended: &CancellationToken,
    ) -> anyhow::Result<Self> {
        let (config, neighbours) = (config.clone(), neighbours.clone());
        let label: Arc<str> = name.to_string().into();
        let (metrics, recorder) = Metrics::of_role(&config.metrics, VERSION, shows_process)?;
        let traces = Traces::start(&config.traces, &label, VERSION)
            .map_err(|error| Unusable::value("traces.endpoint", error))?;
        let stop_request = CancellationToken::new();
        let supervisor = Supervisor::stopped_by(stop_request.clone());
        let join = {
            let label = label.clone();
            move || {
                log_as(&label);
                recorder.join();
            }
        };
        let has_ended = has_ended.clone();
        let run = move || {
            // A guard, so that the role's end is signalled even after a panic.
            let _notifies_on_drop = has_ended.drop_guard();
            join();
            let runtime = build_runtime(threads, join)?;
            launch.run(
                runtime,
                Start { name, joined: None, config, metrics, traces, supervisor, neighbours },
                part.main,
            )
        };
        let thread = thread::Builder::new().name(label.to_string()).spawn(run)?;
        Ok(Self { name, stop_request, thread })
    }

    fn ended(self) -> Ended {
        match self.thread.join() {
            Ok(ended) => ended.with_context(|| self.name.to_string()),
            Err(_panic) => anyhow::bail!("{} panicked", self.name),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_and_a_router_in_one_process_divide_the_cores() {
        let all = || [Role::Node, Role::Router, Role::Worker].into_iter();
        assert_eq!([1, 2, 8].map(|cores| share_of_cores(cores, all())), [1, 1, 4]);
        assert_eq!([Role::Node, Role::Worker].map(|role| share_of_cores(8, [role].into_iter())), [8, 8]);
    }
}
