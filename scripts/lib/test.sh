# shellcheck shell=bash disable=SC2154 # scripts/test sets `packages` and `options`
# What scripts/test needs around its runner. Source this file; do not run it.

TEST_LOG=${TEST_LOG:-$TARGET/test.log}
# A test may run scripts/test itself.
export -n TEST_LOG

# list_tests ARGUMENT…: prints the tests that these arguments of nextest select, each as "BINARY NAME".
list_tests() {
    cargo nextest list --locked "${packages[@]}" --cargo-quiet --message-format oneline "$@" | grep . ||
        die "no test matches: \`cargo nextest list --workspace --ignore-default-filter\` shows their names"
}

# run_tests ARGUMENT…: runs the tests that these arguments select. After Ctrl-C, the output goes on until the runner has stopped them.
run_tests() {
    # Flush the build output to disk now, so that it does not disturb tests that measure latency.
    sync
    TMPDIR=${TMPDIR:-$(test_folder)} cargo nextest run --locked "${packages[@]}" --no-fail-fast "${options[@]}" "$@" 2>&1 |
        tee --ignore-interrupts "$TEST_LOG"
}

list_skipped() {
    local test
    for test in "${!SKIPPED[@]}"; do say "skipped $test: ${SKIPPED[$test]}"; done | sort
}

# show_progress TESTS: copies the runner's output, but replaces the lines of passed tests by one of progress every 20 seconds.
show_progress() {
    local line passed=0 start=$SECONDS shown=$SECONDS
    trap '' INT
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
