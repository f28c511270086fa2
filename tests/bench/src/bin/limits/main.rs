//! `tertulia-bench-limits`: the p99 from send to delivery of users who keep to the limits, alone and beside a client that does not.
//!
//! Windows with and without that client alternate, so that whatever else changes during a run affects both alike. A run fails if a
//! message of those users is refused or lost, or if the other client is never refused.

mod chat;
mod offender;

use std::{net::SocketAddr, time::Duration};

use anyhow::ensure;
use clap::{Parser, ValueEnum, value_parser};

use self::{
    chat::Chat,
    offender::{Kind, Offender},
};

const WARM_UP: Duration = Duration::from_secs(3);

/// Measures what a client that exceeds limits costs other users. The cluster must have the default `[limits]`.
#[derive(Debug, Parser)]
#[command(name = "tertulia-bench-limits")]
struct Options {
    /// Client address of a router; repeat it. The client that exceeds limits uses the first, as does one user of each pair.
    #[arg(long = "router", value_name = "HOST:PORT", required = true)]
    routers: Vec<SocketAddr>,
    /// Messages a second of all other users.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(1..=2000))]
    rate: u32,
    /// Attempts a second to exceed the limit. Each waits for the answer to the one before.
    #[arg(long, default_value_t = 200, value_parser = value_parser!(u32).range(1..=1000))]
    pace: u32,
    /// The length of a window.
    #[arg(long, default_value_t = 3, value_parser = value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// Pairs of windows for each kind of limit.
    #[arg(long, default_value_t = 8, value_parser = value_parser!(u32).range(1..))]
    rounds: u32,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> anyhow::Result<()> {
    let options = Options::parse();
    let window = Duration::from_secs(options.seconds);
    let mut chat = Chat::open(&options.routers, options.rate).await?;
    chat.window(WARM_UP).await?;
    println!("{} users send {} messages a second; the pace is {}.\n", chat.users(), options.rate, options.pace);
    println!("| limit | p99 alone, ms | p99 beside, ms | ratio | messages each | refusals | accepted |");
    println!("|---|---|---|---|---|---|---|");
    for &kind in Kind::value_variants() {
        let offender = Offender::start(options.routers[0], kind, options.pace).await?;
        let (mut alone, mut beside) = (Vec::new(), Vec::new());
        for round in 0..options.rounds {
            // Each goes first in every other round.
            for is_beside in [round % 2 == 1, round % 2 == 0] {
                if is_beside {
                    offender.resume();
                    beside.extend(chat.window(window).await?);
                    offender.pause();
                } else {
                    alone.extend(chat.window(window).await?);
                }
            }
        }
        let tally = offender.stop().await?;
        let (messages, alone, beside) = (alone.len(), p99_ms(alone), p99_ms(beside));
        let (name, ratio) = (format!("{kind:?}").to_lowercase(), beside / alone);
        let (refused, accepted) = (tally.refused, tally.accepted);
        println!("| {name} | {alone:.2} | {beside:.2} | {ratio:.2} | {messages} | {refused} | {accepted} |");
        ensure!(refused > 0, "nothing was refused, so no limit on {name} was exceeded");
    }
    Ok(())
}

/// By nearest rank. A window has at least one message.
fn p99_ms(mut delays: Vec<Duration>) -> f64 {
    delays.sort_unstable();
    delays[(delays.len() * 99).div_ceil(100) - 1].as_secs_f64() * 1000.0
}
