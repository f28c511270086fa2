//! `tertulia-bench-day`: the traffic of phones over a day, as the TypeScript client sends it under the kits' screens.
//!
//! `scripts/bench day` runs it. A run fails (exit code 1) if a command is refused, a message reaches nobody, or an action is skipped.

mod app;
mod chat;
mod delay;
mod director;
mod fill;
mod groups;
mod mix;
mod phone;
mod population;
mod replay;
mod report;
mod run;
mod tally;
mod town;
mod xmpp;

use std::{net::SocketAddr, path::PathBuf, process::ExitCode, time::Duration};

use anyhow::Context as _;
use clap::{Args, Parser, Subcommand, value_parser};
use tokio::task::JoinSet;

use crate::{app::ClientKind, mix::Mix, population::Population};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Parser)]
#[command(name = "tertulia-bench-day")]
struct Options {
    /// Client address of a router; repeat it.
    #[arg(long = "router", value_name = "HOST:PORT", required = true)]
    routers: Vec<SocketAddr>,
    /// The users who use the app. Their further contacts never connect.
    #[arg(long, default_value_t = 4000, value_parser = value_parser!(u32).range(100..=1_000_000))]
    users: u32,
    /// Divides the users into so many groups, which have a process each and no conversations with each other.
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u32).range(1..=64))]
    groups: u32,
    /// Only so many of the users can have more than 20 conversations, which shortens the fill. The default is all.
    #[arg(long, value_name = "USERS")]
    large_among: Option<u32>,
    /// The second mix's stores: each pair of neighbours has a history, and every ten users have a group chat.
    #[arg(long)]
    with_histories: bool,
    /// Connect with TLS to routers that have the certificate of `router-1`, which this CA has signed.
    #[arg(long, value_name = "FILE", global = true)]
    tls_ca: Option<PathBuf>,
    /// This process is that group's.
    #[arg(long, hide = true)]
    group: Option<usize>,
    /// Whose commands the apps send.
    #[arg(long, value_enum, default_value = "current", global = true)]
    client: ClientKind,
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Creates the users, their conversations and their devices. Rate limits must be off.
    Fill,
    /// Adds a group of so many members, who never connect. Rate limits must be off.
    FillTown { members: usize },
    /// Prints who has a conversation with whom, as a pair of numbers on each line, the oldest first.
    Pairs,
    /// Runs the mix on a cluster that was filled.
    Run(Run),
    /// Performs the actions that it reads, one on each line, and prints the commands of each.
    Replay { token: String },
    /// Forwards connections to Postgres, and delays its answers.
    Delay { listen: SocketAddr, postgres: SocketAddr, delay_ms: u64 },
}

#[derive(Args)]
struct Run {
    /// The running cluster's data folder: its pid files say whose processor time to count.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// What `tertulia-test-fcm` prints.
    #[arg(long, value_name = "FILE")]
    notifications: PathBuf,
    /// Messages a second. The mix runs once for every ten. Several rates, as in 100,200, are measured one after the other.
    #[arg(long = "rate", default_value = "100", value_delimiter = ',', value_parser = value_parser!(u32).range(1..))]
    rates: Vec<u32>,
    #[arg(long, default_value_t = 30, value_parser = value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// The seconds before the measurement, in which caches fill and statements are planned.
    #[arg(long, default_value_t = 20)]
    warm_up: u64,
    /// The users in the foreground, in percent.
    #[arg(long, default_value_t = 25, value_parser = value_parser!(u32).range(5..=95))]
    connected: u32,
    /// Before the mix, kills all routers, starts them with this program, and measures until all apps are current again.
    #[arg(long, value_name = "PROGRAM")]
    restart_with: Option<PathBuf>,
    #[command(flatten)]
    mix: Mix,
    /// After the mix, measures an idle cluster, and what each action alone adds to that.
    #[arg(long)]
    each_action: bool,
    /// During the mix, also write a message a second to the group of `fill-town`.
    #[arg(long)]
    with_town: bool,
    /// Also write the result as JSON here.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

fn main() -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime starts");
    match runtime.block_on(tokio::task::LocalSet::new().run_until(run(Options::parse()))) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("tertulia-bench-day: {error:#}");
            ExitCode::from(2)
        }
    }
}

async fn run(
    Options { routers, users, groups, large_among, with_histories, tls_ca, group, client, task }: Options,
) -> anyhow::Result<ExitCode> {
    tls_ca.as_deref().map(tertulia_bench::transport::use_tls).transpose()?;
    let part = |count: u32| (count / groups) as usize;
    let population = |group| Population {
        group,
        users: part(users),
        large_among: part(large_among.unwrap_or(users)),
        with_histories,
    };
    match (task, group) {
        (Task::Fill, _) => {
            // As parts of one task, the first groups would starve the others.
            let mut fills = JoinSet::new();
            for population in (0..groups as usize).map(population) {
                let routers = routers.clone();
                fills.spawn_local(async move { fill::fill(population, &routers).await });
            }
            while let Some(filled) = fills.join_next().await {
                filled??;
            }
        }
        (Task::FillTown { members }, _) => town::fill(routers[0], members).await?,
        (Task::Pairs, _) => population(0).pairs().for_each(|(one, other)| println!("{one}\t{other}")),
        (Task::Replay { token }, _) => replay::replay(routers[0], token).await?,
        (Task::Delay { listen, postgres, delay_ms }, _) => {
            delay::serve(listen, postgres, Duration::from_millis(delay_ms))?
        }
        (Task::Run(run), Some(group)) => director::serve(population(group), client, &routers, &run).await?,
        (Task::Run(run), None) => {
            let report = run::run(client, (users, groups), routers[0], &run)?;
            if let Some(path) = &run.json {
                let json = serde_json::to_string_pretty(&report)? + "\n";
                std::fs::write(path, json).with_context(|| format!("cannot write {}", path.display()))?;
            }
            return Ok(ExitCode::from(u8::from(report.has_faults())));
        }
    }
    Ok(ExitCode::SUCCESS)
}
