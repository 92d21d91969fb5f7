#!/usr/bin/env bash
# Measures `interleave check` beside its baselines: isolationtester on PostgreSQL, `interleave explore` on SQLite, the
# runs that pruning leaves, two jobs beside one, and the slowest example of the gallery. All times are those of whole
# commands.
#
#   crates/test-support/throwaway-postgres.sh crates/test-support/throwaway-mariadb.sh crates/lab-runner/benches/scripts.sh
#
# INTERLEAVE_BIN and ISOLATIONTESTER name the two programs. Use an optimised build.
set -euo pipefail

here=$(dirname "$0")
url=${INTERLEAVE_TEST_POSTGRES:?run this under throwaway-postgres.sh}
export INTERLEAVE_ENGINE="postgres=$url,mysql=${INTERLEAVE_TEST_MYSQL:?run this under throwaway-mariadb.sh}"
interleave=${INTERLEAVE_BIN:-target/release/interleave}
testers=(/usr/lib/postgresql/*/lib/pgxs/src/test/isolation/isolationtester)
tester=${ISOLATIONTESTER:-${testers[-1]}}
output=$(mktemp)
trap 'rm -f "$output"' EXIT

# Runs a command with its output in $output, and sets $took in milliseconds. Exit status 1 is a verdict.
timed() {
    local start status=0
    start=$(date +%s%3N)
    "$@" >"$output" || status=$?
    took=$(($(date +%s%3N) - start))
    [ "$status" -le 1 ] || [ "$status" = 3 ] || exit "$status"
}

runs() { sed -n 's/^  "runs": \([0-9]*\),\{0,1\}$/\1/p' "$output"; }
rate() { printf '%-44s %6d runs %7d ms %7d a second\n' "$1" "$2" "$took" $(($2 * 1000 / took)); }

timed "$tester" "$url" <"$here/three-counters.spec"
rate "PostgreSQL, isolationtester" "$(grep -c '^starting permutation' "$output")"
timed "$interleave" check "$here/three-counters.spec" --no-reduce --all --json
rate "PostgreSQL, check --no-reduce" "$(runs)"

explored=1000
timed env -u INTERLEAVE_ENGINE "$interleave" explore - --orders "$explored" \
    <<<'{"lab":"concurrency","scenario":"stock","strategy":"unprotected","workload":{"buyers":4,"quantity":4}}'
rate "SQLite, explore with four buyers" "$explored"
timed "$interleave" check "$here/four-buyers.sql" --no-reduce --all --json
rate "SQLite, check --no-reduce with four buyers" "$(runs)"

for script in "$here/four-buyers.sql" "$here/../../sql-check/tests/script/cases/independent-tables.sql"; do
    timed "$interleave" check "$script" --all --json
    rate "pruned: $(basename "$script")" "$(runs)"
done

# Both must end within the default limit of runs.
for script in ten-rows three-enqueuers; do
    timed "$interleave" check "$here/$script.sql" --json
    rate "$script.sql, $(grep -o '"complete": [a-z]*' "$output" | head -n 1 | tr -d '"')" "$(runs)"
done

for jobs in 1 2; do
    timed "$interleave" check "$here/four-buyers.sql" --no-reduce --all --jobs "$jobs" --json
    rate "SQLite, four buyers, --jobs $jobs" "$(runs)"
done

slowest=0
for script in "$here"/../../sql-check/src/examples/*.sql; do
    timed "$interleave" check "$script" --untrusted
    if [ "$took" -gt "$slowest" ]; then slowest=$took name=$(basename "$script"); fi
done
echo "slowest example: $name, $slowest ms"
