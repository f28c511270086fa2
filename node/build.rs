//! Triggers a rebuild when a migration is added, which Cargo would not notice by itself.

fn main() {
    println!("cargo:rerun-if-changed=../migrations");
}
