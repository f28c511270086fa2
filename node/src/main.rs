//! The node alone, for `cargo install tertulia-node`. Packages and scripts link this name to `tertulia-server`.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    tertulia_runtime::cli::run_process(tertulia_node::process::part())
}
