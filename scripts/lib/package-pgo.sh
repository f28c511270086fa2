# shellcheck shell=bash
# Profile-guided optimisation of the servers. Sourced by scripts/package; do not run it.

# Sets LLVM_PROFDATA, unless the user has. The format of profiles changes with LLVM's version, so it must be the compiler's.
find_profdata() {
    [[ -z ${LLVM_PROFDATA:-} ]] || return 0
    LLVM_PROFDATA=$(rustc --print target-libdir)/../bin/llvm-profdata
    if [[ -x $LLVM_PROFDATA ]] || timeout 300 rustup component add llvm-tools; then return; fi
    command -v micromamba >/dev/null || die "--pgo needs llvm-profdata: install rustup or micromamba, or set LLVM_PROFDATA"
    # conda-forge may lag behind the compiler. try_pgo_tools finds out whether that matters.
    install_llvm_tools llvm
    LLVM_PROFDATA=$ROOT/target/llvm/bin/llvm-profdata
}

# Takes a small program through all steps, which shows that the compiler and llvm-profdata understand each other's files.
try_pgo_tools() (
    local folder
    folder=$(mktemp -d)
    trap 'rm -rf "$folder"' EXIT
    say 'fn main() {}' >"$folder/trial.rs"
    rustc -O "-Cprofile-generate=$folder/counts" --out-dir "$folder" "$folder/trial.rs"
    env -u LLVM_PROFILE_FILE "$folder/trial"
    "$LLVM_PROFDATA" merge --output "$folder/profile" "$folder/counts" || die "$LLVM_PROFDATA cannot read this compiler's counts"
    # The compiler only warns of a profile that it cannot read.
    rustc -O "-Cprofile-use=$folder/profile" --out-dir "$folder" "$folder/trial.rs" 2>"$folder/warnings"
    [[ ! -s $folder/warnings ]] || die "the compiler cannot use the profile of $LLVM_PROFDATA: $(<"$folder/warnings")"
)

# Gets all that the training needs, before the long builds.
prepare_training() {
    find_profdata
    try_pgo_tools
    want_servers
    install_wanted
    # With SOURCE_DATE_EPOCH set, Cargo would rebuild the C libraries of the development build.
    (unset SOURCE_DATE_EPOCH && build tertulia-bench)
}

# Builds a server that counts what it executes, runs the training on it, and sets PGO_PROFILE to the file with the counts. A profile
# names functions by their symbols, which change with Cargo's profile and features. So each set of features needs its own.
train() {
    local folder=$TARGET/package-training name
    # Counters are inserted before link-time optimisation, so this build can skip it. It does so with flags, because
    # changing Cargo's profile would change the symbols.
    compile "$folder" --bin=tertulia-server "-Cprofile-generate=$folder/counts" -Clto=off -Clinker-plugin-lto=no
    for name in "${SERVER_LINKS[@]}"; do ln -sfn tertulia-server "$folder/release/$name"; done
    ln -sfnr "$BIN/tertulia-bench" "$folder/release"
    # Delete the counts that build scripts have written.
    rm -rf "$folder/counts" "$folder"/*.profdata
    env -u LLVM_PROFILE_FILE TERTULIA_BIN="$folder/release" "$ROOT/scripts/bench" training
    "$LLVM_PROFDATA" merge --output "$WORK/profile" "$folder/counts"
    # Cargo rebuilds when a flag changes, so the name depends on the contents.
    PGO_PROFILE=$folder/$(sha256sum "$WORK/profile" | cut -c -16).profdata
    mv "$WORK/profile" "$PGO_PROFILE"
}
