//! `tertulia-bench`: drives a running cluster over real WebSockets, measures it, and checks that it kept its promises.
//!
//! Everything runs on one thread, so that the load takes little from the machine it shares with the cluster. A run
//! fails (exit code 1) where a message was lost, doubled, out of order or altered, or where anything was refused.

mod audience;
mod groups;
mod held;
mod holders;
mod idle;
mod ledger;
mod load;
mod old;
mod reads;
mod report;
mod room;
mod traffic;
mod writes;

use std::{net::SocketAddr, path::PathBuf, process::ExitCode, time::Duration};

use anyhow::Context as _;
use clap::{Parser, ValueEnum};
use tertulia_wire::client;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Measures a running cluster, and checks that nothing is lost, doubled or out of order.
#[derive(Debug, Clone, Parser)]
#[command(name = "tertulia-bench")]
pub struct Options {
    /// The running cluster's data folder: its pid files say whose processor time and memory to count.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// Client address of a router; repeat it. The users of a pair are on different routers where there are two.
    #[arg(long = "router", value_name = "HOST:PORT", required = true)]
    routers: Vec<SocketAddr>,
    /// Pairs of users that chat with each other.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=5000))]
    pairs: u32,
    /// Instead of pairs: the traffic of apps, with everybody online and with receipts.
    #[arg(long, value_enum, conflicts_with_all = ["pairs", "idle", "reads", "members"])]
    profile: Option<tertulia_bench::profile::Profile>,
    /// With --profile: scale it to N users.
    #[arg(long, value_name = "N", requires = "profile", value_parser = clap::value_parser!(u32).range(50..=20_000))]
    users: Option<u32>,
    /// With --profile: send neither marks nor typing.
    #[arg(long, requires = "profile")]
    no_receipts: bool,
    /// With --profile: ask for no reply to typing and `dm:delivered`. In the large group, send only a read every 5 s.
    #[arg(long, requires = "profile", conflicts_with = "no_receipts")]
    lean: bool,
    /// With --lean: send no `dm:delivered` at all, as Tertulia's clients while the chat is open.
    #[arg(long, requires = "lean")]
    one_mark: bool,
    /// With --profile apps: measure from the first message on. Run the profile once, and restart the nodes to empty their caches.
    #[arg(long, requires = "profile")]
    cold: bool,
    /// With --profile: further sessions a second that connect, sync and leave.
    #[arg(long, value_name = "PER_SECOND", default_value_t = 20, requires = "profile", value_parser = clap::value_parser!(u32).range(..=1000))]
    churn: u32,
    /// Messages a second over all pairs, sent on time whatever the answers do; latency counts from the time at which a
    /// message should have been sent. Without it: closed loop, one message in flight per pair.
    #[arg(long, value_name = "PER_SECOND", value_parser = parse_rate)]
    rate: Option<f64>,
    /// How long to measure, after a warm-up of 2 seconds; with --idle, how long to hold the sessions.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// Size of every message's text, instead of realistic sizes (median about 60 bytes, one in a hundred 2 KB).
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=16_384))]
    bytes: Option<u64>,
    /// How the clients speak.
    #[arg(long, value_enum, default_value = "json")]
    format: FrameFormat,
    /// Instead of chatting: open N idle sessions on the first router, and measure memory. Other processes of this kind hold them.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    idle: Option<u32>,
    /// With --idle: spread the sessions over all routers.
    #[arg(long, requires = "idle")]
    all_routers: bool,
    /// With --idle: then cut all of them off while pairs chat, and see how soon they are back.
    #[arg(long, requires = "idle", requires = "rate")]
    back: bool,
    /// With --back: give each user N conversations first. Each then syncs one changed row when it is back.
    #[arg(long, value_name = "N", default_value_t = 0, requires = "back", value_parser = clap::value_parser!(u32).range(..=1000))]
    mailbox: u32,
    /// While the pairs chat, N connected users join a large group one by one, read, and react. Compares the pairs' latency with and without it.
    #[arg(long, value_name = "N", requires = "rate", conflicts_with_all = ["idle", "profile", "lean", "cold", "no_receipts", "reads", "members", "format"], value_parser = clap::value_parser!(u32).range(1..100_000))]
    room: Option<u32>,
    #[command(flatten)]
    audience: audience::AudienceOptions,
    /// Hold so many idle sessions for another process of this kind.
    #[arg(long, hide = true)]
    held: Option<u32>,
    /// Instead of chatting: one user of each pair writes N messages, then reads old pages of them, one read in flight.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(2..), conflicts_with_all = ["idle", "rate"])]
    reads: Option<u32>,
    /// With --reads: first put N conversations of that length into the stores, past the cluster, and read in them.
    #[arg(long, value_name = "N", requires = "reads", requires = "stores", value_parser = clap::value_parser!(u32).range(1..))]
    old: Option<u32>,
    /// With --reads: what is read.
    #[arg(long, value_enum, default_value = "both", requires = "reads")]
    read: reads::Wanted,
    /// With --old, --members and --profile: where the stores are, as libpq has it; repeat it.
    #[arg(long = "store", value_name = "DSN")]
    stores: Vec<String>,
    /// Each pair chats in a group of N, whose others are away.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(2..=100_000), conflicts_with = "reads")]
    members: Option<u32>,
    /// Count a push that comes twice, but do not fail for it: the protocol allows that, and it happens in large groups.
    #[arg(long)]
    allow_repeats: bool,
    /// Also write the result as JSON here; `-` for standard output alone.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum FrameFormat {
    Json,
    Msgpack,
}

impl FrameFormat {
    const fn name(self) -> &'static str {
        match self {
            Self::Json => "json",
            Self::Msgpack => "msgpack",
        }
    }

    const fn format(self) -> client::Format {
        match self {
            Self::Json => client::Format::Json,
            Self::Msgpack => client::Format::MessagePack,
        }
    }
}

impl Options {
    fn duration(&self) -> Duration {
        Duration::from_secs(self.seconds)
    }
}

fn parse_rate(text: &str) -> Result<f64, String> {
    let rate = text.parse().map_err(|_| "not a number".to_owned())?;
    if (0.1..=1_000_000.0).contains(&rate) { Ok(rate) } else { Err("expected 0.1 to 1000000".to_owned()) }
}

fn main() -> ExitCode {
    match run(&Options::parse()) {
        Ok(Verdict::Kept) => ExitCode::SUCCESS,
        Ok(Verdict::Broken) => ExitCode::from(1),
        Err(error) => {
            eprintln!("tertulia-bench: {error:#}");
            ExitCode::from(2)
        }
    }
}

/// Whether the cluster kept its promises during the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Kept,
    Broken,
}

fn run(options: &Options) -> anyhow::Result<Verdict> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().context("failed to start the runtime")?;
    let tasks = tokio::task::LocalSet::new();
    if let Some(held) = options.held {
        runtime.block_on(tasks.run_until(held::hold(options, held)))?;
        return Ok(Verdict::Kept);
    }
    let (value, text, verdict) = match (options.idle, options.reads, options.room) {
        _ if let Some(visitors) = options.audience.watch => {
            let report = runtime.block_on(tasks.run_until(audience::run(options, visitors)))?;
            (serde_json::to_value(&report)?, report.to_string(), report.verdict())
        }
        _ if let Some(reactions) = options.audience.reactions => {
            let report = runtime.block_on(audience::reactions::run(options, reactions))?;
            (serde_json::to_value(&report)?, report.to_string(), Verdict::Kept)
        }
        (.., Some(viewers)) => {
            let report = runtime.block_on(tasks.run_until(room::run(options, viewers)))?;
            (serde_json::to_value(&report)?, report.to_string(), report.verdict())
        }
        (_, Some(messages), None) => {
            let report = runtime.block_on(tasks.run_until(reads::run(options, messages)))?;
            (serde_json::to_value(&report)?, report.to_string(), report.verdict())
        }
        (Some(sessions), None, None) => {
            let report = runtime.block_on(tasks.run_until(idle::run(options, sessions)))?;
            (serde_json::to_value(&report)?, report.to_string(), report.verdict())
        }
        (None, None, None) => {
            let report = match options.profile {
                Some(profile) => runtime.block_on(tasks.run_until(traffic::run(options, profile)))?,
                None => runtime.block_on(tasks.run_until(load::run(options)))?,
            };
            (serde_json::to_value(&report)?, report.to_string(), report.verdict())
        }
    };
    let json = serde_json::to_string_pretty(&value)?;
    match &options.json {
        Some(path) if path.as_os_str() == "-" => println!("{json}"),
        Some(path) => {
            std::fs::write(path, json + "\n").with_context(|| format!("cannot write {}", path.display()))?;
            print!("{text}");
        }
        None => print!("{text}"),
    }
    Ok(verdict)
}
