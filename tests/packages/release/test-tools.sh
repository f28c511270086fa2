# shellcheck shell=bash
# For a rehearsal that runs no tests: provides what `scripts/test --all` would, as far as that compiles nothing.
set -euo pipefail
# shellcheck source=scripts/lib/base.sh
source scripts/lib/base.sh
# shellcheck source=scripts/lib/test-needs.sh
source scripts/lib/test-needs.sh

DOWNLOADED=' program servers relays pgbouncer node_tools socketio_clients browser backend schemathesis sandbox package_tests conda_postgres chart compose api_server '
left_out=()
for ((row = 0; row < ${#NEEDS[@]}; row += 2)); do
    read -ra need <<<"${NEEDS[row]}"
    if [[ $DOWNLOADED == *" ${need[0]} "* ]]; then "need_${need[0]}" "${need[@]:1}"; else left_out+=("${need[0]}"); fi
done
say "these needs of the tests: $(printf '%s\n' "${left_out[@]}" | sort -u | xargs)" >>/job/skipped
