# shellcheck shell=bash disable=SC2154 # scripts/test sets `selection` and `filters`
# `scripts/test --all`, which runs only what has not passed on the files as they are. Source this file; do not run it.

# The checks that run outside nextest. Each is recorded as "check NAME".
declare -A CHECKS=(
    [doc_tests]='cargo test --locked --quiet --workspace --doc'
    [compatibility]='scripts/check-compatibility --changed'
    [macos]=scripts/check-macos
    [postgres]=scripts/check-postgres
)

# The exit code of `record` after a signal.
INTERRUPTED=130

record() { python3 -B "$ROOT/scripts/lib/test_record.py" "$@"; }

# Sets RECORD. Call this before the build, so that a change during the build is noticed too.
choose_record() {
    want git git && install_wanted
    git rev-parse --verify --quiet HEAD >/dev/null || die "--all needs a git checkout, to know which commit it tests"
    RECORD=$TARGET/test-records/$(record tree)
}

list_checks() { printf 'check %s\n' "${!CHECKS[@]}" | sort; }

# Whether the selection is everything, or the first part of a --partition, which includes the checks.
selects_checks() { [[ "${selection[*]}${filters[*]}" =~ ^(--partition[=\ ][a-z]+:1/[0-9]+)?$ ]]; }

# run_recorded TESTS: runs those of them that this machine can, and sets `status`.
run_recorded() {
    local binary name exactly=()
    provide_needs "$1"
    while read -r binary name; do
        [[ -n ${SKIPPED[$name]:-} ]] || exactly+=(--filterset "binary_id(=$binary) & test(=$name)")
    done <<<"$1"
    ((${#exactly[@]} > 0)) || return 0
    run_tests --ignore-default-filter "${exactly[@]}" | record follow "$RECORD" | show_progress $((${#exactly[@]} / 2)) || status=$?
    ((status == INTERRUPTED)) || slowest_tests || true
}

test_all() {
    local every_test selected remaining tests name status=0
    every_test=$(list_tests --ignore-default-filter)
    check_needs_table "$every_test"
    selected=$(list_tests --ignore-default-filter "${selection[@]}" -- "${filters[@]}")
    if selects_checks; then selected+=$'\n'$(list_checks); fi
    remaining=$(record remaining "$RECORD" <<<"$selected")
    say "$(grep -c . <<<"$remaining") of $(grep -c . <<<"$selected") tests remain, by the record $RECORD"

    if tests=$(grep -v -e '^check ' -e '^$' <<<"$remaining"); then run_recorded "$tests"; fi
    for name in "${!CHECKS[@]}"; do
        if ((status != INTERRUPTED)) && grep -qx "check $name" <<<"$remaining"; then
            # shellcheck disable=SC2086 # a command and its words
            record check "$RECORD" "check $name" ${CHECKS[$name]} || status=$?
        fi
    done
    list_skipped
    if ((status == INTERRUPTED)); then say "interrupted: the same command goes on from here"; fi
    record report "$RECORD" <(say "$every_test" && list_checks) <<<"$selected"
}
