//! A node, a router and a worker in one process: `tertulia-server --config cluster.toml --id 1`.

use std::process::ExitCode;

use tertulia_runtime::{
    cli::Role,
    roles::{Part, run_parts},
};

/// Sessions are many small allocations that live long: the system's allocator would fragment.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let parts = vec![
        Part::new(Role::Node, tertulia_node::process::run),
        Part::new(Role::Router, tertulia_router::run),
        Part::new(Role::Worker, tertulia_worker::run),
    ];
    run_parts("tertulia-server", "Runs all of this machine's Tertulia services in one process", parts)
}
