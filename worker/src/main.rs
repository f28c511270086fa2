//! The worker alone, for `cargo install tertulia-worker`. Packages and scripts link this name to `tertulia-server`.

fn main() -> std::process::ExitCode {
    tertulia_runtime::cli::run_process(tertulia_worker::part())
}
