//! `tertulia-instructions PART TIMES`: does one part of the servers' work so many times.
//!
//! `tertulia-instructions store DSN`: replays a period of messages for each line `warm` or `cold` on standard input, and then prints
//! their number. `scripts/bench instructions` runs it.

use std::{env, io, process::ExitCode};

use anyhow::bail;
use tertulia_test_instructions::{
    PARTS,
    store::{CONVERSATIONS, Cache, Replay},
};

fn main() -> anyhow::Result<ExitCode> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [part, times] = &arguments[..] else { return Ok(misuse()) };
    match (PARTS.iter().find(|(name, _)| name == part), times.parse()) {
        (Some((_, work)), Ok(times)) => work(times),
        _ if part == "store" => replay(&arguments[1])?,
        _ => return Ok(misuse()),
    }
    Ok(ExitCode::SUCCESS)
}

fn replay(dsn: &str) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Runtime::new()?;
    let mut replay = runtime.block_on(Replay::start(dsn))?;
    for line in io::stdin().lines() {
        let cache = match line?.as_str() {
            "warm" => Cache::Warm,
            "cold" => Cache::Cold,
            other => bail!("expected warm or cold, got {other:?}"),
        };
        runtime.block_on(replay.period(cache))?;
        println!("{CONVERSATIONS}");
    }
    Ok(())
}

fn misuse() -> ExitCode {
    let names: Vec<&str> = PARTS.iter().map(|(name, _)| *name).collect();
    eprintln!("usage: tertulia-instructions PART TIMES, where PART is one of: {}", names.join("; "));
    eprintln!("       tertulia-instructions store DSN");
    ExitCode::from(2)
}
