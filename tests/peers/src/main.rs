//! `tertulia-peers`: has the same people chat over Tertulia and over others that do its job, and compares what that takes. `scripts/bench peers`
//! starts and stops them.

mod ceiling;
mod chat;
mod comparison;
mod peers;
mod results;
mod socket;
mod traffic;

use std::{io::Write as _, net::SocketAddr, path::PathBuf, time::Duration};

use anyhow::Context as _;
use clap::{Args, Parser, Subcommand};
use tertulia_bench::profile::Profile;

use peers::Peer;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Debug, Parser)]
#[command(name = "tertulia-peers")]
struct Options {
    #[command(subcommand)]
    deed: Deed,
}

#[derive(Debug, Subcommand)]
enum Deed {
    /// Has pairs of users chat over a server that runs, and adds a line with the result to a file.
    Measure(Measure),
    /// Prints what is in such a file: the medians of each server, and the ratios between them.
    Compare { results: PathBuf },
    /// The least that a server can do: no cluster, no history, no list of conversations.
    Ceiling {
        #[arg(long)]
        listen: SocketAddr,
        /// Where its one table is, as libpq has it.
        #[arg(long)]
        dsn: String,
    },
}

#[derive(Debug, Args)]
pub struct Measure {
    #[arg(long, value_enum)]
    peer: Peer,
    /// Where it takes connections; repeat it, and the users of a pair are at different ones.
    #[arg(long = "at", value_name = "HOST:PORT", required = true)]
    addresses: Vec<SocketAddr>,
    /// The folder whose pid files say whose processor time to count.
    #[arg(long, value_name = "DIR")]
    data: PathBuf,
    /// A line of JSON is added here.
    #[arg(long, value_name = "FILE")]
    results: PathBuf,
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=5000))]
    pairs: u32,
    /// The traffic of apps, as `scripts/bench` makes it, instead of pairs.
    #[arg(long, value_enum, conflicts_with_all = ["pairs", "rate"])]
    profile: Option<Profile>,
    /// Another number of users than the profile's.
    #[arg(long, requires = "profile", value_parser = clap::value_parser!(u16).range(100..=5000))]
    users: Option<u16>,
    /// Tertulia's clients ask for fewer replies, as with `scripts/bench --lean`. The other servers send none to marks anyway.
    #[arg(long, requires = "profile")]
    lean: bool,
    /// Measure from the first message on, without a warm-up.
    #[arg(long, requires = "profile", conflicts_with = "warm_up")]
    cold: bool,
    /// Messages a second over all pairs, instead of one in flight in each.
    #[arg(long, value_name = "PER_SECOND", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    rate: Option<u32>,
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u64).range(1..=3600))]
    seconds: u64,
    /// Chats that do not count yet, in seconds: a cluster that has just started moves slots.
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u64).range(0..=600))]
    warm_up: u64,
    /// Size of each text.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(32..=8192))]
    bytes: u32,
}

fn main() -> anyhow::Result<()> {
    match Options::parse().deed {
        Deed::Measure(options) => {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            let measured = tokio::task::LocalSet::new().block_on(&runtime, async {
                match options.profile {
                    Some(profile) => traffic::measure(&options, profile).await,
                    None => chat::measure(&options).await,
                }
            })?;
            let mut file = std::fs::OpenOptions::new().create(true).append(true).open(&options.results)?;
            writeln!(file, "{}", serde_json::to_string(&measured)?)?;
            println!("{measured}");
            Ok(())
        }
        Deed::Compare { results } => {
            let text =
                std::fs::read_to_string(&results).with_context(|| format!("cannot read {}", results.display()))?;
            let comparison = comparison::Comparison::of(&results::read(&text)?)?;
            print!("{comparison}");
            Ok(())
        }
        Deed::Ceiling { listen, dsn } => {
            let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
            runtime.block_on(ceiling::serve(listen, &dsn))
        }
    }
}

impl Measure {
    fn warm_up(&self) -> Duration {
        Duration::from_secs(if self.cold { 0 } else { self.warm_up })
    }

    fn duration(&self) -> Duration {
        Duration::from_secs(self.seconds)
    }
}
