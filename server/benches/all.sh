#!/usr/bin/env bash
# Measures the figures of BENCHMARKS.md, and further ones, with one program.
#
#   server/benches/all.sh PROGRAM [PART...]
#
# PARTS below lists the parts; by default, all run. ROUNDS is the number of rounds, by default 3.
# Run `./dev test more` once before, which installs the servers and packages.
# It goes on after a part that fails or misses a target, names those parts at the end, and then exits with 1.
set -euo pipefail

readonly ROUNDS=${ROUNDS:-3}
readonly PARTS=(dashboard crowd cost faults flow brokers questions settings repair frames site check scenes dumps test live
    exercises lessons incidents ideas room desk pgbench recipe idle)
readonly START_SECONDS_MAX=60
readonly LOAD_SECONDS=4
readonly PRESSES=20
readonly IDLE_SECONDS=5
readonly FRAMES_SECONDS=15
readonly WITH_POSTGRES=crates/test-support/throwaway-postgres.sh
readonly WITH_MARIADB=crates/test-support/throwaway-mariadb.sh

fail() {
    echo "all.sh: $*" >&2
    exit 2
}

# repeat COMMAND...: runs it once for each round.
repeat() {
    local round status=0
    for round in $(seq "$ROUNDS"); do
        echo "-- round $round"
        "$@" || status=1
    done
    return "$status"
}

# with_server PATTERN COMMAND [FLAG...]: starts a server with those flags, and passes the command the first address that it
# prints and that matches the pattern, and its process id.
with_server() (
    folder=$(mktemp -d)
    "$INTERLEAVE_BIN" serve --listen 127.0.0.1:0 --data "$folder/data" "${@:3}" >"$folder/log" 2>&1 &
    server=$!
    trap 'kill "$server" 2>/dev/null; wait "$server"; rm -rf "$folder"' EXIT
    for _ in $(seq "$START_SECONDS_MAX"); do
        sleep 1
        if address=$(grep -o -m 1 "$1" "$folder/log"); then
            "$2" "$address" "$server"
            exit
        fi
        kill -0 "$server" 2>/dev/null || break
    done
    fail "the server did not start: $(cat "$folder/log")"
)

drive_shop() { node server/benches/dashboard.mjs "$@" --seconds "$LOAD_SECONDS" --presses "$PRESSES"; }
drive_dashboard() { repeat drive_shop "$1" --rounds 1; }
drive_broker() { drive_shop "$1" nats --broker "$broker" --rounds "$ROUNDS"; }
drive_crowd() { repeat drive_shop "$1" crowd; }
drive_cost() { drive_shop "$1" cost --pid "$2" --rounds "$ROUNDS"; }
drive_faults() { repeat drive_shop "$1" faults crowd --faults on --pid "$2" --rounds 1; }
drive_flow() { drive_shop "$1" flow --pid "$2" --rounds "$ROUNDS"; }
drive_questions() { drive_shop "$1" questions; }
drive_settings() { drive_shop "$1" settings; }
drive_repair() { drive_shop "$1" repair --rounds "$ROUNDS"; }

with_chromium() {
    INTERLEAVE_CHROMIUM=${INTERLEAVE_CHROMIUM:-$(command -v chromium-headless-shell || command -v chromium)} "$@"
}

drive_desk() { with_chromium node server/benches/room.mjs "$1" --rounds "$ROUNDS" --guests 30 --remote; }
drive_room() { with_chromium node server/benches/room.mjs "$1" --rounds "$ROUNDS"; }

measure_dashboard() { with_server 'http://[0-9.:]*' drive_dashboard; }
measure_crowd() { with_server 'http://[0-9.:]*' drive_crowd; }
measure_cost() { with_server 'http://[0-9.:]*' drive_cost; }
measure_faults() { with_server 'http://[0-9.:]*' drive_faults; }
measure_flow() { with_server 'http://[0-9.:]*' drive_flow; }
measure_questions() { with_server 'http://[0-9.:]*' drive_questions; }
measure_settings() { with_server 'http://[0-9.:]*' drive_settings; }
measure_repair() { with_server 'http://[0-9.:]*' drive_repair; }
measure_check() { repeat "$WITH_POSTGRES" "$WITH_MARIADB" crates/lab-runner/benches/scripts.sh; }
measure_dumps() { RUNS=320 repeat "$WITH_POSTGRES" "$WITH_MARIADB" crates/lab-runner/benches/dumped-schema.sh; }
measure_desk() { with_server 'http://[0-9.:]*/teach/[[:alnum:]]*' drive_desk --share --playlist workshop; }
measure_room() { with_server 'http://[0-9.:]*/teach/[[:alnum:]]*' drive_room --share; }
measure_live() { with_chromium "$WITH_POSTGRES" node server/benches/live.mjs "$INTERLEAVE_BIN" --rounds "$ROUNDS"; }
measure_ideas() { repeat with_chromium node server/benches/ideas.mjs "$INTERLEAVE_BIN"; }
measure_lessons() { repeat with_chromium node server/benches/lessons.mjs "$INTERLEAVE_BIN"; }
measure_incidents() { repeat with_chromium npm --prefix end2end run incident-speed; }
measure_frames() { DASHBOARD_SECONDS=$FRAMES_SECONDS repeat with_chromium npm --prefix end2end run dashboard-frames; }
measure_site() { repeat with_chromium npm --prefix end2end run site-speed; }
measure_pgbench() { UNRECORDED=no crates/lab-runner/benches/against-pgbench.sh "$ROUNDS"; }
measure_idle() { repeat server/benches/idle.sh "$IDLE_SECONDS"; }

# Each broker is measured beside NATS alone, because an idle one takes processor time too.
measure_brokers() {
    local broker status=0
    if [ -z "${INTERLEAVE_TEST_NATS:-}" ]; then
        crates/test-support/throwaway-nats.sh server/benches/all.sh "$INTERLEAVE_BIN" brokers
        return
    fi
    for broker in kafka rabbitmq; do
        with_server 'http://[0-9.:]*' drive_broker --engine "$broker=temporary" --engine "nats=$INTERLEAVE_TEST_NATS" || status=1
    done
    return "$status"
}

check_scene_scripts() {
    local script status=0 TIMEFORMAT
    for script in crates/sql-check/src/examples/scene-*-fixed.sql; do
        TIMEFORMAT="${script##*/}: %R s"
        time "$INTERLEAVE_BIN" check --engine "postgres=$INTERLEAVE_TEST_POSTGRES" --store postgres "$script" || status=1
    done
    return "$status"
}

measure_scenes() {
    if [ -z "${INTERLEAVE_TEST_POSTGRES:-}" ]; then
        "$WITH_POSTGRES" server/benches/all.sh "$INTERLEAVE_BIN" scenes
    else
        repeat check_scene_scripts
    fi
}

measure_test() {
    local status=0 targets=("$WITH_POSTGRES" crates/service-test/benches/targets.sh "$INTERLEAVE_BIN")
    "${targets[@]}" "$ROUNDS" --only bugs frontrun run seeded cache outbox jvms || status=1
    repeat "${targets[@]}" 1 --only workers consumers || status=1
    return "$status"
}

measure_exercises() {
    local status=0 attempts=(node server/benches/exercises.mjs "$INTERLEAVE_BIN")
    repeat "${attempts[@]}" || status=1
    repeat "${attempts[@]}" --postgres temporary || status=1
    return "$status"
}

measure_recipe() {
    local python=${XDG_CACHE_HOME:-$HOME/.cache}/interleave/recipes-python/bin/python
    repeat "$WITH_POSTGRES" "$python" -B app/recipes/benches/outbox.py
}

if ! [ -f "${1:-}" ] || ! [ -x "$1" ]; then fail "usage: all.sh PROGRAM [PART...]"; fi
[[ $ROUNDS =~ ^[1-9][0-9]*$ ]] || fail "ROUNDS is \"$ROUNDS\"; it must be a number above 0"
INTERLEAVE_BIN=$(realpath "$1")
export INTERLEAVE_BIN
shift
[ "$#" -gt 0 ] || set -- "${PARTS[@]}"
for part in "$@"; do
    declare -F "measure_$part" >/dev/null || fail "there is no part \"$part\"; the parts are ${PARTS[*]}"
done
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

missed=()
for part in "$@"; do
    echo "== $part"
    began=$SECONDS
    "measure_$part" || missed+=("$part")
    echo "== $part took $((SECONDS - began)) s"
done
if [ "${#missed[@]}" -gt 0 ]; then
    echo "Failed, or missed a target: ${missed[*]}" >&2
    exit 1
fi
