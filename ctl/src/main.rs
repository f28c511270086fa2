//! `tertuliactl` alone, for `cargo install tertulia-ctl`. Packages and scripts link this name to `tertulia-server`.

fn main() -> std::process::ExitCode {
    tertulia_ctl::main()
}
