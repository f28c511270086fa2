# shellcheck shell=bash
# What the scripts share: where things are, how they are built, and what runs beside what. Sourced, never run.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
CONFIG=${TERTULIA_CONFIG:-$ROOT/cluster.toml}
TARGET=${CARGO_TARGET_DIR:-$ROOT/target}

say() { printf '%s\n' "$*"; }
die() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# The usage text of a script is its leading comment.
usage() { sed -n '2,/^[^#]/{s/^# \{0,1\}//p}' "$0"; }
misuse() { usage >&2; exit 2; }

# shellcheck source=scripts/install.sh
source "$ROOT/scripts/install.sh"
# shellcheck source=scripts/cluster.sh
source "$ROOT/scripts/cluster.sh"
# shellcheck source=scripts/backups.sh
source "$ROOT/scripts/backups.sh"

# --- building --------------------------------------------------------------------------------------------------------

# Programs come in two profiles (Cargo.toml): "quick" is built soon, "release" is what packages have and benchmarks measure. Those of a
# package are used as they are: TERTULIA_BIN is their folder.
use_profile() { PROFILE=$1 BIN=${TERTULIA_BIN:-$TARGET/$1}; }
use_profile quick

# What a cluster consists of.
# shellcheck disable=SC2034
SERVERS=(tertulia-node tertulia-router tertulia-worker tertuliactl)

# build PROGRAM…: as the profile in use has it. Other arguments of Cargo begin with a hyphen. With --workspace, all programs use the
# same features of their dependencies, which are then built once.
build() {
    [[ -z ${TERTULIA_BIN:-} ]] || return 0
    local argument arguments=()
    for argument in "$@"; do
        if [[ $argument == -* ]]; then arguments+=("$argument"); else arguments+=(--bin "$argument"); fi
    done
    (cd "$ROOT" && cargo build --locked --workspace --profile "$PROFILE" "${arguments[@]}")
}

# What the docs call target/release/tertuliactl is there after a quick build too.
link_programs() {
    local program
    [[ $PROFILE != release && -z ${TERTULIA_BIN:-} ]] || return 0
    mkdir -p "$TARGET/release"
    for program in tertulia-node tertulia-router tertulia-worker tertulia-server tertuliactl tertulia; do
        # An older one would be of an earlier release.
        if [[ -x $BIN/$program && ! $TARGET/release/$program -nt $BIN/$program ]]; then
            ln -sfn "$BIN/$program" "$TARGET/release/$program"
        fi
    done
}

# --- a cluster's folder ----------------------------------------------------------------------------------------------

# Where everything that a running cluster writes lives. The configuration's paths are inside it, whatever it is.
use_data() {
    mkdir -p "$1"
    DATA=$(cd "$1" && pwd)
    export TERTULIA_DATA=$DATA
    export TERTULIA__CLUSTER__DATA_DIR=$DATA/data
    export TERTULIA__TLS__CA_FILE=$DATA/pki/ca.pem
    export TERTULIA__TLS__DIR=$DATA/pki
    export TERTULIA__AUTH__PUBLIC_KEY_FILE=$DATA/pki/jwt.pub.pem
    export TERTULIA__AUTH__DEV_SIGNING_KEY_FILE=$DATA/pki/jwt.key.pem
    # What scripts/up has started it with.
    if [[ -e $DATA/profile ]]; then use_profile "$(<"$DATA/profile")"; fi
}

# use_cluster FOLDER: of one that scripts/up has made.
use_cluster() {
    [[ -d $1/run ]] || die "no cluster in $1: scripts/up makes one"
    use_data "$1"
    [[ -x $BIN/tertuliactl ]] || die "the cluster's programs are not in $BIN any more: scripts/up builds them"
}

ctl() { "$BIN/tertuliactl" --config "$CONFIG" "$@"; }

# --- side by side ----------------------------------------------------------------------------------------------------

declare -A BESIDE=()

# beside NAME COMMAND…: in the background, its output put by; together waits for it. 9 is the lock of a cluster's folder, which must
# not outlive the script.
beside() {
    local name=$1 log
    shift
    log=$(mktemp)
    ("$@") >"$log" 2>&1 9>&- &
    BESIDE[$name]="$! $log"
    trap stop_beside EXIT
}

# Where the script ends before its time.
stop_beside() {
    local name pid log
    for name in "${!BESIDE[@]}"; do
        read -r pid log <<<"${BESIDE[$name]}"
        kill "$pid" 2>/dev/null || true
        rm -f "$log"
    done
}

# Waits for all that runs beside; shows what one that failed has said, and ends then.
together() {
    local name pid log broken=()
    for name in "${!BESIDE[@]}"; do
        read -r pid log <<<"${BESIDE[$name]}"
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

# Where clusters of tests live: in memory, where this machine and this process's control group have enough of it.
test_folder() {
    local memory=/dev/shm wanted_kib=$((8 * 1024 * 1024)) group=/sys/fs/cgroup limit kib
    local free=("$(df --output=avail -k "$memory" 2>/dev/null | tail -1)" "$(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo)")
    if limit=$(cat "$group/memory.max" 2>/dev/null) && [[ $limit != max ]]; then
        free+=($(((limit - $(cat "$group/memory.current")) / 1024)))
    fi
    for kib in "${free[@]}"; do
        if ((${kib:-0} < wanted_kib)); then memory=/tmp; fi
    done
    # Programs are run from there, too.
    if [[ ! -w $memory ]] || grep -Eq "^[^ ]+ /dev/shm [^ ]+ [^ ]*noexec" /proc/mounts; then memory=/tmp; fi
    printf '%s\n' "$memory"
}

# The chat page's modules that need no browser, and the client that it is written with: its types, its tests, and whether a
# program in TypeScript can use the package as npm packs it.
test_page() {
    local tests=("$ROOT"/router/page/tests/*.mjs "$ROOT"/node/console/tests/*.mjs "$ROOT"/client/typescript/tests/*.test.mjs) file
    for file in "${tests[@]}"; do [[ -e $file ]] || die "no tests: $file"; done
    (cd "$ROOT/client/typescript" && npm run --silent check && node_modules/.bin/tsc --project "$ROOT/router/reference")
    (cd "$ROOT/router/page" && npm run --silent check)
    node --test "${tests[@]}"
}

# The ten slowest tests of the last run.
slowest_tests() {
    say "the slowest tests, in seconds:"
    python3 - "$TARGET/nextest/default/junit.xml" <<'END'
import sys
from xml.etree import ElementTree

cases = ElementTree.parse(sys.argv[1]).iter("testcase")
seconds = sorted(((float(case.get("time", 0)), case.get("classname"), case.get("name")) for case in cases), reverse=True)
for time, program, test in seconds[:10]:
    print(f"{time:7.1f}  {program} {test}")
END
}
