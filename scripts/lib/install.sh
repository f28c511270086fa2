# shellcheck shell=bash
# Installs missing dependencies of the scripts. Sourced by base.sh; do not run it. Every function is idempotent.
#
# The want… functions collect distribution packages, and install_wanted installs them all at once. The other install_… functions
# install packages from npm and PyPI into folders of this checkout.

WANTED=()

as_root() {
    if [[ $EUID == 0 ]]; then
        "$@"
    elif command -v sudo >/dev/null && { sudo -n true 2>/dev/null || [[ -t 0 ]]; }; then
        sudo "$@"
    else
        return 1
    fi
}

# want COMMAND PACKAGE…: adds the packages to the list if the command is missing.
want() {
    command -v "$1" >/dev/null || [[ -x /usr/sbin/$1 ]] || WANTED+=("${@:2}")
}

want_servers() {
    postgres_bin || WANTED+=(postgresql)
    want redis-server redis-server
}

want_build_tools() {
    command -v cargo >/dev/null || die "Rust is needed: see https://rustup.rs"
    want cc build-essential
}

want_browser() { want chromium chromium chromium-sandbox fonts-liberation; }

want_prometheus() { want prometheus prometheus; }

# Debian's Node is too old, so this installs nothing.
want_node() {
    local version
    version=$(node --version 2>/dev/null) || version=none
    if [[ ! $version =~ ^v([0-9]+) ]] || ((BASH_REMATCH[1] < 26)); then
        die "Node 26 or newer is needed, and the PATH has $version: see https://nodejs.org/en/download"
    fi
    command -v npm >/dev/null || die "npm is needed: it comes with Node from https://nodejs.org/en/download"
}

# Python with venv, and the websockets package for tests/bench/sanctions.py.
want_python() {
    local python
    python3 -c 'import ensurepip' 2>/dev/null || WANTED+=(python3 python3-venv)
    for python in python3 /usr/bin/python3; do
        if "$python" -c 'import websockets' 2>/dev/null; then return; fi
    done
    WANTED+=(python3-websockets)
}

# For a store on several machines, as configured in deploy/patroni.
want_patroni() {
    want patroni patroni
    want etcd etcd-server
}

# Tools that inject disk faults and network faults. Network faults need root.
want_fault_tools() {
    want strace strace
    [[ $EUID == 0 ]] || return 0
    want ip iproute2
    want iptables iptables
}

install_wanted() {
    ((${#WANTED[@]} > 0)) || return 0
    command -v apt-get >/dev/null || die "this needs ${WANTED[*]}, and there is no apt-get here: install them, then try again"
    say "installing ${WANTED[*]}"
    if [[ " ${WANTED[*]} " == *" postgresql "* ]]; then
        # The distribution's "main" cluster is not needed: do not let the package create and start it.
        as_root sh -c 'cd /etc && mkdir -p postgresql-common/createcluster.d &&
            echo "create_main_cluster = false" >postgresql-common/createcluster.d/tertulia.conf' || true
    fi
    local output service install=(apt-get install -y -qq --no-install-recommends -o Dpkg::Use-Pty=0 "${WANTED[@]}")
    # The package lists may be missing or stale. Update them only if the first attempt fails.
    if ! output=$(as_root env DEBIAN_FRONTEND=noninteractive "${install[@]}" 2>&1) &&
        ! output=$(as_root apt-get update -qq 2>&1 && as_root env DEBIAN_FRONTEND=noninteractive "${install[@]}" 2>&1); then
        [[ -z $output ]] || say "$output" >&2
        die "could not install the missing packages; as root, run: apt-get update && apt-get install -y ${WANTED[*]}"
    fi
    # Disable the services just installed: the scripts start their own instances.
    for service in redis-server pgbouncer prometheus haproxy nginx patroni etcd docker-registry; do
        if [[ -d /run/systemd/system && " ${WANTED[*]} " == *" $service "* ]]; then
            as_root systemctl disable --quiet --now "$service" || true
        fi
    done
    WANTED=()
}

# install_meanwhile NAME [COMMAND…]: installs the collected packages and then runs the command, both in the background. `together`
# waits for them.
install_meanwhile() {
    if ((${#WANTED[@]} > 0)); then
        # Ask for a password, or fail, now rather than after the build.
        if command -v apt-get >/dev/null && as_root true; then say "installing ${WANTED[*]} meanwhile"; else install_wanted; fi
    fi
    beside "$1" install_and "${@:2}"
    WANTED=()
}
install_and() {
    install_wanted
    "$@"
}

# Sets PG_BIN to the program folder of the newest installed PostgreSQL. Fails and leaves it empty if none is version 15 or later.
postgres_bin() {
    local candidate best=0 version dir
    PG_BIN=
    for candidate in /usr/lib/postgresql/*/bin/initdb $(type -ap initdb); do
        [[ -x $candidate ]] || continue
        dir=$(dirname "$(readlink -f "$candidate")")
        [[ -x $dir/postgres ]] || continue
        version=$("$dir/postgres" --version | sed -E 's/[^0-9]*([0-9]+).*/\1/')
        if ((version >= 15 && version > best)); then best=$version PG_BIN=$dir; fi
    done
    [[ -n $PG_BIN ]]
}

# made_of FOLDER WANTED COMMAND…: runs the command, unless the folder was already built from the same input, identified by WANTED.
made_of() {
    local folder=$1 wanted=$2
    shift 2
    if [[ $(cat "$folder/installed" 2>/dev/null) == "$wanted" ]]; then return; fi
    "$@"
    # Written last, so that a partial folder is never mistaken for a complete one.
    printf '%s\n' "$wanted" >"$folder/installed"
}

make_venv() {
    rm -rf "$1"
    python3 -m venv "$1" 2>/dev/null || /usr/bin/python3 -m venv "$1" 2>/dev/null ||
        die "no Python environment could be made in $1: is python3-venv installed?"
}

# pip_install FOLDER REQUIREMENTS: creates a virtual environment with exactly the packages in the lock file.
pip_install() {
    make_venv "$1/venv"
    # Python compiles a module at its first import, and most are never imported.
    "$1/venv/bin/python3" -m pip install --quiet --disable-pip-version-check --no-deps --no-compile -r "$2" ||
        die "pip could not install the packages in $2"
}

npm_install() {
    (cd "$1" && npm ci --silent) || die "npm could not install the packages in $1/package-lock.json"
}

npm_and_pip_install() { npm_install "$1" && pip_install "$1" "$2"; }

# Installs the official Socket.IO clients for the scenario suite (tests/transports), in the folder where
# tests/support/src/actor/bridge.rs expects them.
install_socketio_clients() {
    local from=$ROOT/tests/transports to=$ROOT/target/socketio-clients
    mkdir -p "$to"
    # Copy the programs next to node_modules, so that node finds their packages.
    install -m 644 "$from/app.mjs" "$from/bridge.mjs" "$from/package.json" "$from/package-lock.json" "$from/.npmrc" "$to"
    made_of "$to" "$(cat "$from/package-lock.json" "$from/requirements.txt" | sha256sum)" npm_and_pip_install "$to" \
        "$from/requirements.txt"
}

# install_node_tools FOLDER…: installs the packages in each folder's package-lock.json. Only checks and tests need them; builds do
# not.
install_node_tools() {
    local package
    for package in "${@/#/$ROOT/}"; do
        made_of "$package/node_modules" "$(sha256sum <"$package/package-lock.json")" npm_install "$package"
    done
}

# Installs better-sqlite3, once for the tests of all JavaScript packages.
install_sqlite() { install_node_tools tests/sqlite; }

# python_tools REQUIREMENTS FOLDER: installs Python tools into the folder.
python_tools() {
    mkdir -p "$2"
    made_of "$2" "$(sha256sum <"$1")" pip_install "$2" "$1"
}

# For the packages in backend/: their dependencies, linters and test runners.
install_backend_tools() {
    install_node_tools backend/node
    python_tools "$ROOT/backend/python/requirements.txt" "$ROOT/target/backend-tools"
}

# For the test of the OpenAPI document (tests/cluster/tests/edge/openapi.rs).
install_schemathesis() { python_tools "$ROOT/tests/rest/requirements.txt" "$ROOT/target/schemathesis"; }

# For building and testing the client's Python package (tests/cluster/tests/clients/bindings.rs).
install_maturin() { python_tools "$ROOT/client/python/requirements.txt" "$ROOT/target/python-tools"; }

# cargo_tool NAME VERSION: installs it into target/NAME. conda-forge has builds; compiling takes minutes.
cargo_tool() { made_of "$ROOT/target/$1" "$2" fetch_cargo_tool "$1" "$2" "$ROOT/target/$1"; }

fetch_cargo_tool() {
    rm -rf "$3"
    if command -v micromamba >/dev/null && micromamba create --quiet --yes --prefix "$3" -c conda-forge "$1=$2" >/dev/null; then
        return
    fi
    say "building $1 $2"
    # Some tools optimise their dependencies even in a debug build, which takes several times as long.
    local fast=(--debug --config 'profile.dev.debug=false' --config 'profile.dev.package."*".opt-level=0')
    env -u RUSTC_WORKSPACE_WRAPPER cargo install --quiet --locked "${fast[@]}" --root "$3" "$1@$2" || die "could not install $1 $2"
}

# For scripts/check-libraries.
install_cargo_deny() { cargo_tool cargo-deny 0.19.0; }

# For the manual.
install_mdbook() { cargo_tool mdbook 0.5.2; }

# For scripts/test: puts the test runner on the PATH, unless the user has one.
use_nextest() {
    if cargo nextest --version >/dev/null 2>&1; then return; fi
    cargo_tool cargo-nextest 0.9.132
    PATH=$ROOT/target/cargo-nextest/bin:$PATH
}

# For scripts/web-encryption: puts a Rust toolchain with the target for WebAssembly on the PATH. It prefers the user's own.
use_wasm_toolchain() {
    local target=wasm32-unknown-unknown version=1.96.0 to=$ROOT/target/wasm-toolchain
    if [[ -d $(rustc --print target-libdir --target $target) ]]; then return; fi
    if [[ ! -e $to/installed ]] && timeout 120 rustup target add $target >/dev/null 2>&1; then return; fi
    command -v micromamba >/dev/null || die "this needs Rust's target $target: rustup target add $target"
    made_of "$to" "$version" fetch_wasm_toolchain "$version" "$to"
    PATH=$to/bin:$PATH
}

# Prints flags for rustc. Without them, the messages of panics have the folders that this machine keeps crates in.
without_local_paths() {
    printf -- '--remap-path-prefix=%s=crates ' "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*
}

fetch_wasm_toolchain() {
    rm -rf "$2"
    micromamba create --quiet --yes --prefix "$2" -c conda-forge "rust=$1" "rust-std-wasm32-unknown-unknown=$1" >/dev/null ||
        die "micromamba could not install Rust $1 for WebAssembly"
}

# conda_tools NAME PACKAGE…: installs packages of conda-forge into target/NAME.
conda_tools() {
    command -v micromamba >/dev/null || die "this needs micromamba, to install ${*:2}"
    made_of "$ROOT/target/$1" "${*:2}" micromamba create --quiet --yes --prefix "$ROOT/target/$1" -c conda-forge "${@:2}"
}

# Installs the newest Postgres that conda-forge has into target/conda-postgres. Raise the number for a new major version.
install_newest_postgres() { conda_tools conda-postgres 'postgresql>=18'; }

# install_llvm_tools NAME: installs the tools of the compiler's version of LLVM, or of the newest before it, into target/NAME.
install_llvm_tools() { conda_tools "$1" "llvm-tools<=$(rustc -vV | sed -n 's/^LLVM version: //p')"; }

# For the tests of the chart. Helm goes into target/helm, unless the user has one.
install_chart_tools() {
    python_tools "$ROOT/tests/packages/requirements.txt" "$ROOT/target/manifest-tools"
    command -v helm >/dev/null || conda_tools helm kubernetes-helm
}

# For the tests of compose.yaml: Compose, and the version of SeaweedFS that the file names.
install_compose_tools() {
    conda_tools compose docker-compose "seaweedfs=$(sed -n 's|.*image: .*/seaweedfs:||p' "$ROOT/compose.yaml")"
}

# For the lint of .github/workflows. It goes into target/actionlint, unless the user has one.
install_actionlint() { command -v actionlint >/dev/null || conda_tools actionlint actionlint; }

# For the wheels of scripts/package.
install_package_tools() { python_tools "$ROOT/deploy/package/requirements.txt" "$ROOT/target/package-tools"; }

# For tests/packages: the libraries' dependencies as files, because its sandbox has no network.
install_package_tests() {
    install_package_tools
    local to=$ROOT/target/package-dependencies pins=(backend/python/requirements.txt deploy/package/requirements.txt)
    made_of "$to" "$(cd "$ROOT" && cat "${pins[@]}" backend/node/package-lock.json | sha256sum)" \
        fetch_package_dependencies "$to"
}

fetch_package_dependencies() {
    rm -rf "$1" && mkdir "$1"
    "$ROOT/target/package-tools/venv/bin/python3" -m pip download --quiet --disable-pip-version-check --no-deps --dest "$1" \
        -r <(grep -hiE '^(pyjwt|cryptography|cffi|pycparser|typing_extensions|urllib3|flit_core)==' \
            "$ROOT"/{backend/python,deploy/package}/requirements.txt) || die "pip could not fetch the libraries' dependencies"
    install_node_tools backend/node
    (cd "$1" && npm pack --silent --ignore-scripts "$ROOT/backend/node/node_modules/jose")
}
