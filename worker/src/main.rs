//! `tertulia-worker --config cluster.toml --id 1`

use std::process::ExitCode;

use tertulia_runtime::cli::{Role, run_process};

fn main() -> ExitCode {
    run_process(
        "tertulia-worker",
        "Worker of a Tertulia cluster: sends queued push notifications and webhooks",
        Role::Worker,
        tertulia_worker::run,
    )
}
