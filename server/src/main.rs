//! The one program that packages ship. It runs a node, a router and a worker in one process (`tertulia-server --id 1`), the same
//! without a disk (`tertulia-server container`), or a whole cluster for development (`tertulia-server dev`).
//! Through a link named after one role, or `tertuliactl`, it is that program.

mod container;
mod dev;
mod own_config;

use std::{env, path::PathBuf, process::ExitCode};

use tertulia_runtime::{
    cli::run_process,
    roles::{Part, run_parts},
};

/// Sessions are many small allocations that live long: the system's allocator would fragment.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PROGRAM: &str = "tertulia-server";
const ABOUT: &str = "Runs all of this machine's Tertulia services in one process

Commands:
  container  Run for production from variables alone, on a platform that gives PORT and DATABASE_URL
  dev        Run a whole cluster for development, without a configuration";

fn parts() -> Vec<Part> {
    let node = tertulia_node::process::part().discovering(|config| Box::pin(tertulia_ctl::with_stores_of_map(config)));
    vec![node, tertulia_router::part(), tertulia_worker::part()]
}

fn main() -> ExitCode {
    let mut arguments = env::args_os();
    let path = PathBuf::from(arguments.next().unwrap_or_default());
    // Ignore the extension, so that a copy such as `tertuliactl.old` still runs as `tertuliactl`.
    let name = path.file_name().and_then(|name| name.to_str()?.split('.').next()).unwrap_or_default();
    if let Some(part) = parts().into_iter().find(|part| part.role().program() == name) {
        return run_process(part);
    }
    match name {
        tertulia_ctl::BINARY => tertulia_ctl::main(),
        #[cfg(feature = "dev-bucket")]
        tertulia_bucket::PROGRAM => tertulia_bucket::main(),
        _ => match arguments.next().unwrap_or_default().to_str() {
            Some("container") => container::main(),
            Some("dev") => dev::main(),
            _ => run_parts(PROGRAM, ABOUT, parts()),
        },
    }
}
