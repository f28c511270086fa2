# shellcheck shell=bash
# The lints and reports of scripts/test and scripts/check. Source this file; do not run it.

# Starts every check that needs no build of the workspace, in the background; `together` waits for them.
start_lints() {
    # Report the most common mistakes first.
    cargo fmt --all --check
    deploy/grafana/generate.py --check
    want_node
    want_prometheus
    want git git
    want shellcheck shellcheck
    install_wanted
    install_node_tools client/typescript web tests/browser
    install_sqlite
    beside "dependencies, scripts and deployment files" check_repository
    beside "the web pages and the TypeScript client" test_web
    beside "the React packages" test_react
    beside "encryption for the web, and the back-end packages" test_packages
}

# if_changed LINT PATH…: runs the function LINT, unless it has passed since the files under these paths last changed.
if_changed() {
    local lint=$1 files
    shift
    # Outside a git checkout, the time stands in for the files, so that the lint always runs.
    files=$(git ls-files -z --cached --others --exclude-standard "$@" scripts/lib/test.sh | tar -c --null -T - | cksum) || files=$(date +%s%N)
    mkdir -p "$TARGET/passed/$lint"
    made_of "$TARGET/passed/$lint" "$files" "$lint"
}

lint_shell() {
    find scripts -type f ! -name '*.py' ! -name '*.mjs' ! -path '*/from_slack/*' ! -path '*/lib/generate/*' -print0 |
        xargs -0 shellcheck -x .ci/run deploy/package/tertulia-{setup,backup} \
        deploy/debian/p* tests/packages/{sandbox,from-git,run-unit,*.sh} tests/releases/programs
}

lint_web() {
    npm --prefix client/typescript run --silent check
    npm --prefix web run --silent check
}

check_generated() { scripts/generate --check; }

test_packages() {
    scripts/web-encryption --test
    test_backend
}

check_repository() {
    scripts/lint
    if_changed check_generated scripts/generate scripts/lib/generate docs/reference crates/wire/src client/typescript \
        client/react/{native,encryption}/src backend web/desk
    scripts/check-deps
    scripts/check-libraries
    if_changed lint_shell scripts .ci deploy tests/packages tests/releases/programs
    promtool check config deploy/prometheus/prometheus.yml
    if_changed check_rules deploy/prometheus
    if_changed check_dashboards deploy/grafana tests/dashboards
    if_changed check_chart deploy tests/packages Cargo.toml
    if_changed check_compose compose.yaml tests/packages
    if_changed lint_workflows .github
}

check_rules() { promtool test rules deploy/prometheus/*_test.yml; }

check_dashboards() {
    install_node_tools tests/dashboards
    npm --prefix tests/dashboards test --silent
}

lint_workflows() {
    install_actionlint
    PATH=$PATH:$ROOT/target/actionlint/bin actionlint .github/workflows/*.yml
}

check_compose() {
    install_compose_tools
    python3 -B tests/packages/compose.py
}

check_chart() {
    install_chart_tools
    PATH=$PATH:$ROOT/target/helm/bin target/manifest-tools/venv/bin/python3 -B -m unittest discover -s tests/packages -p 'chart*.py'
}

# Checks the format and types of the web pages and the TypeScript client, and runs their tests that need no browser.
test_web() {
    if_changed lint_web client/typescript web tests/browser
    npm --prefix client/typescript test --silent
    npm --prefix web test --silent
}

# Checks the types of the React packages and their examples, and runs their tests that need no cluster.
test_react() { if_changed check_react client/{react,typescript,web-encryption} examples tests/sqlite web/{chat,elements}; }

check_react() {
    install_node_tools client/react
    npm --prefix client/react run --silent check
    npm --prefix client/react test --silent
}

# Checks the format, lints and types of the packages in backend/, and runs their tests that need no cluster.
test_backend() (
    local tools=$ROOT/target/backend-tools/venv/bin
    install_backend_tools
    cd "$ROOT/backend/python" && "$tools/ruff" format --check --quiet && "$tools/ruff" check --quiet &&
        "$tools/mypy" --no-error-summary && "$tools/pytest" --quiet --ignore tests/test_cluster.py &&
        cd ../node && npm run --silent check && npm test --silent
)

# show_progress TESTS: copies the runner's output, but replaces the lines of passed tests by one of progress every 20 seconds.
show_progress() {
    local line passed=0 start=$SECONDS shown=$SECONDS
    while IFS= read -r line; do
        if [[ $line =~ ^\ +PASS\ \[ ]]; then
            passed=$((passed + 1))
            ((SECONDS >= shown + 20)) || continue
            shown=$SECONDS line="progress: $passed of $1 tests have passed after $((SECONDS - start)) s"
        fi
        say "$line"
    done
}

# Prints the ten slowest tests of the last run.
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

# takes_value OPTION: whether this option of `cargo nextest run` is followed by a value.
takes_value() {
    use_nextest
    grep -Eq -- "^ +(-., )?$1(, --[a-z-]+)? <" <(cargo nextest run -h)
}
