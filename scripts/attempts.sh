# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The variables of a step belong to steps.sh.
# Sourced by ./dev: runs the steps of a test run, goes on after a failure, and names the failed tests at the end.

# The summary names at most this many failed tests. The output above it has all of them.
readonly FAILED_TESTS_SHOWN_MAX=40

# The names of the steps that failed or did not run, each followed by a newline.
steps_not_passed=
# The file that collects the names of failed tests. It is a file because steps run in subshells.
failed_tests=

# attempt NAME COMMAND...: like `step`, but the script goes on after a failure.
#
# The command runs in a subshell, so the variables that it sets are lost. Do not call this in a condition, where bash
# ignores `set -e`.
attempt() {
    local status
    [ -n "$failed_tests" ] || failed_tests=$(mktemp)
    begin_step "$1"
    set +e
    (
        set -e
        "${@:2}"
    )
    status=$?
    set -e
    if [ "$status" = 0 ]; then
        end_step ok
    else
        steps_not_passed+=$1$'\n'
        end_step FAILED
    fi
}

# after NAME attempt NAME COMMAND...: makes the attempt unless that earlier step has failed. `after` can be repeated.
after() {
    if ! grep -qxF -- "$1" <<<"$steps_not_passed"; then
        "${@:2}"
        return
    fi
    local needed=$1
    while [ "$2" = after ]; do shift 2; done
    steps_not_passed+=$3$'\n'
    leave_out "$3" "NOT RUN: needs \"$needed\""
}

# leave_out NAME REASON: shows a step in the table without running it.
leave_out() {
    step_running=$1
    step_began=$SECONDS
    end_step "$2"
}

# Reads the output of cargo test, unittest or Playwright, and prints the failed tests.
find_failed_tests() {
    sed -e $'s/\033\\[[0-9;]*m//g' | sed -n -E \
        -e 's/^test (.+) \.\.\. FAILED.*/\1/p' \
        -e 's/^error: (doc)?test failed, to rerun pass .(.+).$/  (in \2)/p' \
        -e 's/^(FAIL|ERROR): [^ ]+ \(([^)]+)\).*/\2/p' \
        -e 's/^ +✘ +[0-9]+ (.+) \([0-9.]+[a-z]+\)$/\1/p' | uniq
}

# recording_failures COMMAND...: runs a test runner, and records its failed tests for the summary.
recording_failures() {
    local log status=0
    log=$(mktemp)
    "$@" 2>&1 | tee "$log" || status=$?
    if [ "$status" != 0 ] && [ -n "$failed_tests" ]; then
        find_failed_tests <"$log" | sed "s/^/$step_running: /" >>"$failed_tests"
    fi
    rm -f "$log"
    return "$status"
}

# To be called when the script exits, after the table of steps.
print_failed_tests() {
    local count
    [ -n "$failed_tests" ] || return 0
    count=$(wc -l <"$failed_tests")
    if [ "$count" -gt 0 ]; then
        printf '\nFailed tests:\n'
        sed -n "1,${FAILED_TESTS_SHOWN_MAX}s/^/  /p" "$failed_tests"
        [ "$count" -le "$FAILED_TESTS_SHOWN_MAX" ] || echo "  and $((count - FAILED_TESTS_SHOWN_MAX)) more"
    fi
    rm -f "$failed_tests"
}

all_passed() { [ -z "$steps_not_passed" ]; }
