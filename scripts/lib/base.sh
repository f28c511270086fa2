# shellcheck shell=bash
# Shared by all scripts: paths, builds and background jobs. Source this file; do not run it.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
CONFIG=${TERTULIA_CONFIG:-$ROOT/cluster.toml}
TARGET=${CARGO_TARGET_DIR:-$ROOT/target}

say() { printf '%s\n' "$*"; }
die() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# The usage text of a script is its leading comment. This succeeds on a closed pipe too, or `usage && exit` would not exit.
usage() { sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0" || true; }
misuse() { usage >&2; exit 2; }

# shellcheck source=scripts/lib/install.sh
source "$ROOT/scripts/lib/install.sh"
# shellcheck source=scripts/lib/cluster.sh
source "$ROOT/scripts/lib/cluster.sh"
# shellcheck source=scripts/lib/lan.sh
source "$ROOT/scripts/lib/lan.sh"
# shellcheck source=scripts/lib/backups.sh
source "$ROOT/scripts/lib/backups.sh"

# --- building --------------------------------------------------------------------------------------------------------

# There are two build profiles (Cargo.toml): "dev" compiles fast, and "release" is for packages and benchmarks. To use a package's
# programs without building, set TERTULIA_BIN to their folder.
use_profile() { PROFILE=$1 BIN=${TERTULIA_BIN:-$TARGET/${1/dev/debug}}; }
use_profile dev

# The programs that a cluster needs: tertulia-server, and the links to it.
SERVERS=(tertulia-server tertulia-node tertulia-router tertulia-worker tertuliactl tertulia-bucket)

# Cargo rebuilds the workspace when these variables change, so all scripts set the same values. The tests then reuse
# what scripts/up has built.
share_builds() { export RUSTC_WORKSPACE_WRAPPER=$ROOT/scripts/lib/rustc-for-development CARGO_INCREMENTAL=0; }

# build PROGRAM…: builds with the current profile. Arguments that begin with a hyphen go to Cargo unchanged. --workspace gives all
# programs the same dependency features, so dependencies are built once.
build() {
    [[ -z ${TERTULIA_BIN:-} ]] || return 0
    local argument arguments=() links=()
    for argument in "$@"; do
        if [[ $argument == -* ]]; then
            arguments+=("$argument")
        elif [[ " ${SERVERS[*]} " == *" $argument "* ]]; then
            arguments+=(--bin tertulia-server) links=("${SERVERS[@]:1}")
        else
            arguments+=(--bin "$argument")
        fi
    done
    (cd "$ROOT" && share_builds && cargo build --locked --workspace --profile "$PROFILE" "${arguments[@]}") || return
    for argument in "${links[@]}"; do ln -sfn tertulia-server "$BIN/$argument"; done
}

# The workspace without its benchmarks and other tools, which only the long tests need. scripts/check-deps checks that this leaves the
# dependencies' features as they are.
WITHOUT_TOOLS=(--workspace --exclude=tertulia-{bench,chaos,client-bench,peers,simulation,soak,test-conformance,test-instructions})
# Not --all-targets, which also builds each program and library as a benchmark. A shorter list would change the
# dependencies' features.
TEST_TARGETS=(--lib --bins --tests --examples)

# Links development builds into target/release, so that paths in the docs such as target/release/tertuliactl work.
link_programs() {
    local program
    [[ $PROFILE != release && -z ${TERTULIA_BIN:-} ]] || return 0
    mkdir -p "$TARGET/release"
    for program in "${SERVERS[@]}" tertulia; do
        # Replace an older file: it comes from an earlier version.
        if [[ -x $BIN/$program && ! $TARGET/release/$program -nt $BIN/$program ]]; then
            ln -sfn "$BIN/$program" "$TARGET/release/$program"
        fi
    done
}

# --- a cluster's folder ----------------------------------------------------------------------------------------------

# use_data FOLDER: sets the folder for everything that a cluster writes, and overrides the configuration's paths to lie inside it.
use_data() {
    mkdir -p "$1"
    DATA=$(cd "$1" && pwd)
    export TERTULIA_DATA=$DATA
    export TERTULIA__CLUSTER__DATA_DIR=$DATA/data
    export TERTULIA__TLS__CA_FILE=$DATA/pki/ca.pem
    export TERTULIA__TLS__DIR=$DATA/pki
    export TERTULIA__AUTH__PUBLIC_KEY_FILE=$DATA/pki/jwt.pub.pem
    # The development sign-in is on, unless the caller has set this variable to nothing.
    if [[ -n ${TERTULIA__AUTH__DEV_SIGNING_KEY_FILE-unset} ]]; then export TERTULIA__AUTH__DEV_SIGNING_KEY_FILE=$DATA/pki/jwt.key.pem; fi
    # The profile that scripts/up started the cluster with.
    if [[ -e $DATA/profile ]]; then use_profile "$(<"$DATA/profile")"; fi
}

# use_cluster FOLDER: like use_data, but the folder must hold a cluster that scripts/up created.
use_cluster() {
    [[ -d $1/run ]] || die "no cluster in $1: scripts/up makes one"
    use_data "$1"
    [[ -x $BIN/tertuliactl ]] || die "the cluster's programs are not in $BIN any more: scripts/up builds them"
}

ctl() { "$BIN/tertuliactl" --config "$CONFIG" "$@"; }

# quietly SCRIPT ARGUMENT…: prints the script's output only if it fails.
quietly() {
    local output
    output=$("$ROOT/scripts/$1" "${@:2}" 2>&1) || { say "$output" >&2 && die "failed: scripts/$*"; }
}

# --- background jobs -------------------------------------------------------------------------------------------------

declare -A BESIDE=()

# beside NAME COMMAND…: runs the command in the background and saves its output; `together` waits for it. Descriptor 9, the lock on
# the cluster's folder, is closed so that the lock does not outlive the script.
beside() {
    local name=$1 log
    shift
    log=$(mktemp)
    ("$@") >"$log" 2>&1 9>&- &
    BESIDE[$name]="$! $log"
    trap stop_beside EXIT
}

# Stops the background jobs if the script exits early.
stop_beside() {
    local name pid log
    for name in "${!BESIDE[@]}"; do
        read -r pid log <<<"${BESIDE[$name]}"
        kill "$pid" 2>/dev/null || true
        rm -f "$log"
    done
}

# together [NAME…]: waits for all background jobs. If any failed, prints their output and exits. The names are other steps that failed.
# shellcheck disable=SC2120
together() {
    local name pid log broken=("$@")
    for name in "${!BESIDE[@]}"; do
        read -r pid log <<<"${BESIDE[$name]}"
        if kill -0 "$pid" 2>/dev/null; then say "waiting for: $name"; fi
        if wait "$pid"; then
            say "$name: done"
        else
            broken+=("$name")
            say "--- $name" >&2
            cat "$log" >&2
        fi
        rm -f "$log"
    done
    BESIDE=()
    ((${#broken[@]} == 0)) || die "failed: ${broken[*]}"
}

# --- testing ---------------------------------------------------------------------------------------------------------

# Prints the version of the newest release in tests/releases.
last_release() { basename "$(printf '%s\n' "$ROOT"/tests/releases/*/ | sort -V | tail -1)"; }

# Prints the folder for test clusters: /dev/shm if both the machine and this process's cgroup have enough free memory, else /tmp.
test_folder() {
    local memory=/dev/shm wanted_kib=$((8 * 1024 * 1024)) group=/sys/fs/cgroup limit kib
    local free=("$(df --output=avail -k "$memory" 2>/dev/null | tail -1)" "$(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo)")
    if limit=$(cat "$group/memory.max" 2>/dev/null) && [[ $limit != max ]]; then
        free+=($(((limit - $(cat "$group/memory.current")) / 1024)))
    fi
    for kib in "${free[@]}"; do
        if ((${kib:-0} < wanted_kib)); then memory=/tmp; fi
    done
    # Tests also execute programs from this folder.
    if [[ ! -w $memory ]] || grep -Eq "^[^ ]+ /dev/shm [^ ]+ [^ ]*noexec" /proc/mounts; then memory=/tmp; fi
    printf '%s\n' "$memory"
}
