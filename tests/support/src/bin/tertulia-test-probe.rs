//! Tells `scripts/test` whether this machine can inject a kind of fault. If not, it prints the reason and exits with 77.

use std::{env, process::ExitCode};

use anyhow::bail;
use tertulia_test_support::{Disks, Hosts, Strace};

fn main() -> anyhow::Result<ExitCode> {
    let unavailable = match env::args().nth(1).as_deref() {
        Some("disks") => Disks::unavailable(),
        Some("strace") => Strace::unavailable(),
        Some("hosts") => Hosts::unavailable(),
        Some("network") => Hosts::unavailable_for_datagrams(),
        _ => bail!("expected disks, strace, hosts or network"),
    };
    let Some(reason) = unavailable else { return Ok(ExitCode::SUCCESS) };
    println!("{reason}");
    Ok(ExitCode::from(77))
}
