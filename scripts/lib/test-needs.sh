# shellcheck shell=bash
# What tests need besides the build. Source this file; do not run it.
#
# A test that lacks something fails. This table lets scripts/test install only what the chosen tests use, and list those that
# cannot run here.

# Each row: a function below with its arguments, and a regular expression for the tests that need it. A test is "BINARY NAME", as
# `cargo nextest list --message-format oneline` prints it.
NEEDS=(
    'servers' '^tertulia-(test-cluster|test-model|test-support|node|router|worker|queue)::'
    'program faketime' '^tertulia-test-model::| (app::direct::rooms|encryption::lives|operations::monitor::processes)::'
    'program curl' '::docs | (app::past|web::reference|safety::(retention|combinations)|faults::recovery|operations::(dev|operator|packages))::'
    'program jq' '::docs | (faults::recovery|operations::(dev|operator|packages))::'
    'program git' '::docs | operations::packages::| suites::.*(last_release|record)'
    'pkill' ' suites::long::the_full_suites_record'
    'relays' '::docs lan::'
    'program zstd' ' releases::'
    'program tmux' ' (clients::(terminal|five_clients)|encryption::terminal)::'
    'program haproxy' ' edge::(balancer|polling)::| operations::packages::nginx'
    'program nginx' ' operations::packages::nginx'
    'program prometheus' ' operations::(alerts|prometheus)::| operations::packages::the_one_machine| faults::chaos::doctor'
    'pgbouncer' ' operations::joining::pooler::'
    'program pgbackrest' ' (faults::recovery::|run::backups)'
    'node_tools client/typescript' ' (clients|releases|suites|app::direct::rooms::typescript|edge::polling|encryption::lives|messaging::push::random)::'
    'node_tools backend/node' ' web::(rooms|other_browsers)::| web::elements::an_agent'
    'node_tools web' ' suites::the_web_pages| web::elements::the_gallery'
    'sqlite' ' suites::.*typescript| clients::typescript_random'
    'socketio_clients' '::docs (run|readme|bucket)::| (scenarios|edge|clients::five_clients|encryption::keys|messaging::user_ids|safety::moderation|operations::packages)::'
    'browser' ' (web|clients::five_clients|edge::polling|encryption::(web|phones))::|::harness .*(click|browser)| releases::old_data::.*a_browser'
    'chromium 156' ' releases::old_data::.*a_browser'
    'firefox' ' web::other_browsers::.*firefox'
    'webkit' ' web::other_browsers::.*webkit'
    'current_bundle' ' web::(app_rules|desk|elements|other_browsers|page|rooms)::'
    'react' ' (web::(mobile|screens)|clients::hermes|encryption::phones)::| web::rooms::a_phone| suites::.*react|a_phones_keys'
    'web_encryption' ' encryption::web::| suites::long::.*(encryption|react|typescript)'
    'node_tools client/web-encryption' 'a_phones_keys| encryption::lives::'
    'phone_encryption javascript' ' (web::screens|encryption::phones)::| web::rooms::a_phone_watches'
    'phone_encryption host kotlin' ' encryption::phones::'
    'phone_encryption ios android' ' encryption::phones::the_example_app'
    'backend' ' clients::backend::| web::mobile::the_provider| app::feed::the_sql_copy| releases::old_clients::| suites::.*back_end'
    'agents' ' clients::agents::'
    'bindings' ' (clients::(bindings|client_guide|five_clients)|encryption::lives|operations::packages)::| releases::.*python'
    'schemathesis' ' edge::openapi::'
    'sandbox' ' operations::(dev|packages)::'
    'package_tests' ' operations::packages::'
    'setup_tools' ' operations::packages::'
    'conda_postgres' ' operations::packages::an_ordinary_user'
    'chart' ' operations::packages::the_(image|chart|release)| operations::defaults::the_chart'
    'program docker-registry' ' operations::packages::the_release'
    'program openssl' ' operations::packages::(the_release|the_one_machine|nginx)'
    'program skopeo' ' operations::packages::the_release'
    'compose' ' operations::packages::(the_image|a_lost_machine|mistakes_and_drills|under_systemd)'
    'program pebble' ' operations::packages::(a_lost_machine|under_systemd_every)'
    'systemd' ' operations::packages::under_systemd'
    'api_server' ' operations::packages::the_chart'
    'baseline' '^tertulia-test-instructions::baseline '
    'faults disks' ' (clients::phone_disk|faults::(disks|chaos))::'
    'faults disks' ' operations::joining::outages::a_store'
    'faults strace' ' (clients::phone_disk|faults::(disks|chaos))::|failed_to_sync'
    'faults network' ' faults::chaos::|::harness .*datagrams'
    'faults hosts' ' operations::joining::'
    'relays' ' safety::store_tls::a_public'
    'patroni' ' faults::failover::'
    'release' ' releases::(old_clients::.*terminal|upgrade::)| web::console::.*last_release| operations::joining::pooler::stores_behind'
)

# The everyday suite's needs that do not depend on our build. They are installed during the build, before the tests can
# be listed.
EVERYDAY_NEEDS=(
    servers 'program faketime' 'program curl' 'program jq' 'program zstd' 'program tmux' fault_tools browser
    'node_tools web client/web-encryption' socketio_clients backend agents react wheel_tools
)

# The exit code of a function that cannot provide its need on this machine. Its last line of output is the reason.
UNAVAILABLE=77

need_program() { want "$1" "$1" && install_wanted; }
need_pgbouncer() { want /usr/sbin/pgbouncer pgbouncer && install_wanted; }
need_pkill() { want pkill procps && install_wanted; }
need_relays() { want socat socat && want ss iproute2 && install_wanted; }
need_servers() { want_servers && install_wanted; }
need_wheel_tools() { install_maturin; }
need_schemathesis() { install_schemathesis; }
need_chart() { want pkill procps && install_wanted && install_chart_tools; }
need_compose() { install_compose_tools; }
need_api_server() { want openssl openssl && install_wanted && conda_tools kubernetes kubernetes-server kubernetes-client etcd; }
# The Debian package recommends these, and apt has no network in the sandbox.
need_setup_tools() { want certbot certbot && want openssl openssl && want_backups && install_wanted; }
need_conda_postgres() { install_newest_postgres; }
# Otherwise these tests would run the pages as they were before a change.
need_current_bundle() { "$ROOT/scripts/bundle-web" --check; }
need_web_encryption() { "$ROOT/scripts/web-encryption"; }
need_phone_encryption() { "$ROOT/scripts/phone-encryption" "$@"; }

need_bindings() {
    local inputs
    inputs=$(find "$TARGET/debug/libtertulia.so" "$ROOT"/client/{bindings,python} "$ROOT/scripts/bindings" -type f -exec cksum {} + | cksum)
    made_of "$ROOT/target/bindings" "$inputs" "$ROOT/scripts/bindings" --dev
}

need_node_tools() { want_node && install_node_tools "$@"; }

need_sqlite() {
    want_node
    install_sqlite
}

need_react() {
    need_sqlite
    install_node_tools client/typescript client/react
}

need_socketio_clients() {
    want_node
    install_socketio_clients
}

need_backend() {
    want_node
    install_backend_tools
}

need_agents() {
    need_backend
    install_node_tools tests/agents examples/assistant
}

need_browser() {
    want_browser && want_node && install_wanted
    install_node_tools client/typescript tests/browser
}

# need_chromium MAJOR: Chromium discards the IndexedDB of a profile that a newer one has written.
need_chromium() {
    is_new_enough() { (($(chromium --version 2>/dev/null | sed -E 's/[^0-9]*([0-9]+).*/\1/') >= $1)); }
    if ! is_new_enough "$1" && command -v apt-get >/dev/null && as_root apt-get update -qq; then
        WANTED+=(chromium chromium-sandbox) && install_wanted
    fi
    is_new_enough "$1" || { say "its profile needs Chromium $1 or later" && return "$UNAVAILABLE"; }
}

need_firefox() {
    want firefox-esr firefox-esr && install_wanted
    command -v geckodriver >/dev/null || conda_tools geckodriver geckodriver
}

need_webkit() {
    want WebKitWebDriver webkit2gtk-driver gstreamer1.0-plugins-good libgles2
    want xvfb-run xvfb && want xauth xauth && want dbus-run-session dbus-daemon && install_wanted
}

need_fault_tools() { want_fault_tools && install_wanted; }

need_faults() {
    need_fault_tools
    "$TARGET/debug/tertulia-test-probe" "$1"
}

need_patroni() {
    need_faults hosts
    want_patroni && install_wanted
}

need_sandbox() {
    want ip iproute2 && want pgrep procps && install_wanted
    "$ROOT/tests/packages/sandbox" true
}

need_systemd() {
    need_sandbox
    "$ROOT/tests/packages/systemd/prepare"
}

need_package_tests() {
    need_sandbox
    want buildah buildah && want_node && install_wanted
    install_package_tests
    # The router's licence notices include these crates, and the sandbox has no network.
    cargo fetch --locked --quiet --manifest-path "$ROOT/client/web-encryption/wasm/Cargo.toml"
}

need_baseline() {
    if [[ -z ${UPDATE_BASELINE:-} ]] && ! grep -qF "$(rustc --version)" "$ROOT/tests/instructions/baseline.toml"; then
        say "tests/instructions/baseline.toml is for another compiler than $(rustc --version); UPDATE_BASELINE=1 rewrites it"
        return "$UNAVAILABLE"
    fi
    need_program valgrind
}

need_release() {
    want git git && want zstd zstd && install_wanted
    "$ROOT/tests/releases/programs" --build "$(last_release)"
}

# The reason why a test cannot run, by its name.
declare -A SKIPPED=()

# check_needs_table ALL_TESTS: fails for a row that a renamed test has left behind.
check_needs_table() {
    local row
    for ((row = 0; row < ${#NEEDS[@]}; row += 2)); do
        grep -qE "${NEEDS[row + 1]}" <<<"$1" || die "no test needs \"${NEEDS[row]}\": correct its row in scripts/lib/test-needs.sh"
    done
}

# Installs EVERYDAY_NEEDS. What fails here is tried again by provide_needs, which reports it.
install_everyday_needs() {
    local need
    for need in "${EVERYDAY_NEEDS[@]}"; do
        # shellcheck disable=SC2086 # a function and its arguments
        need_$need &
        wait $! || true
    done
}

# provide_needs TESTS: provides what the listed tests need, and fills SKIPPED.
provide_needs() {
    local tests=$1 log=$TARGET/test-needs.log row need matching test status
    for ((row = 0; row < ${#NEEDS[@]}; row += 2)); do
        read -ra need <<<"${NEEDS[row]}"
        matching=$(grep -E "${NEEDS[row + 1]}" <<<"$tests") || continue
        # In the background, because `set -e` has no effect in a command whose status is tested.
        ("need_${need[0]}" "${need[@]:1}" 2>&1 | tee "$log") <&0 &
        wait $! && continue
        status=$?
        ((status == UNAVAILABLE)) || die "could not set up \"${need[*]}\" for the tests"
        # shellcheck disable=SC2034 # scripts/test reads it
        while read -r _ test; do SKIPPED[$test]=$(tail -1 "$log"); done <<<"$matching"
    done
}
