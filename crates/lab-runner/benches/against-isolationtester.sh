#!/usr/bin/env bash
# Runs every spec of a folder with `interleave isolation` and with PostgreSQL's isolationtester, on the same server, and
# reports which outputs match and how long each tool took.
#
#   crates/test-support/throwaway-postgres.sh crates/lab-runner/benches/against-isolationtester.sh FOLDER
#
# Both times include creating and dropping a database for each spec. INTERLEAVE_BIN and ISOLATIONTESTER name the two
# programs; KEEP names a folder that receives the outputs. The exit status is 1 if any output differs.
set -euo pipefail

folder=${1:?usage: against-isolationtester.sh FOLDER}
url=${INTERLEAVE_TEST_POSTGRES:?run this under throwaway-postgres.sh}
interleave=${INTERLEAVE_BIN:-target/release/interleave}
testers=(/usr/lib/postgresql/*/lib/pgxs/src/test/isolation/isolationtester)
tester=${ISOLATIONTESTER:-${testers[-1]}}
outputs=${KEEP:-$(mktemp -d)}
[ -n "${KEEP:-}" ] || trap 'rm -rf "$outputs"' EXIT
mkdir -p "$outputs"

milliseconds() { date +%s%3N; }

run_tester() {
    psql -Xq "$url" -c 'create database tester template template0'
    timeout 120 "$tester" "${url%/*}/tester" <"$1" >"$2" 2>&1 || true
    psql -Xq "$url" -c 'drop database tester with (force)'
}

specs=0 matches=0 ours=0 theirs=0
for spec in "$folder"/*.spec; do
    name=$(basename "$spec" .spec)
    start=$(milliseconds)
    run_tester "$spec" "$outputs/$name.tester"
    middle=$(milliseconds)
    INTERLEAVE_ENGINE="postgres=$url" "$interleave" isolation "$spec" >"$outputs/$name.interleave" 2>&1 || true
    end=$(milliseconds)
    result=differs
    if cmp -s "$outputs/$name.tester" "$outputs/$name.interleave"; then
        result=matches matches=$((matches + 1))
    fi
    specs=$((specs + 1)) theirs=$((theirs + middle - start)) ours=$((ours + end - middle))
    printf '%-40s %-8s tester %6d ms   interleave %6d ms\n' "$name" "$result" $((middle - start)) $((end - middle))
done
echo "$matches of $specs match; isolationtester $theirs ms, interleave $ours ms"
[ "$matches" = "$specs" ]
