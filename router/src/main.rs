//! The router alone, for `cargo install tertulia-router`. Packages and scripts link this name to `tertulia-server`.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    tertulia_runtime::cli::run_process(tertulia_router::part())
}
