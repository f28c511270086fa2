//! The bucket alone, for tests. Scripts link this name to `tertulia-server`.

fn main() -> std::process::ExitCode {
    tertulia_bucket::main()
}
