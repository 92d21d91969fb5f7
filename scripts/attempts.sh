# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # The variables of a step belong to steps.sh.
# Sourced by ./dev: runs the steps of a test run, goes on after a failure, and ends with the failed tests and
# the totals.

# The summary names at most this many failed tests. The output above it has all of them.
readonly FAILED_TESTS_SHOWN_MAX=40

# The names of the steps that failed or did not run, each followed by a newline.
steps_not_passed=
# The file that collects the names of failed tests. It is a file because steps run in subshells.
failed_tests=
# The file that collects the numbers of tests, in lines such as "12 passed".
test_counts=

# attempt NAME COMMAND...: like `step`, but the script goes on after a failure.
#
# The command runs in a subshell, so the variables that it sets are lost. Do not call this in a condition, where bash
# ignores `set -e`.
attempt() {
    local status
    [ -n "$failed_tests" ] || failed_tests=$(mktemp)
    [ -n "$test_counts" ] || test_counts=$(mktemp)
    begin_step "$1"
    set +e
    (
        set -e
        "${@:2}"
    )
    status=$?
    set -e
    end_attempt "$status"
}

# end_attempt STATUS: ends the step that is running.
end_attempt() {
    if [ "$1" = 0 ]; then
        end_step ok
    else
        steps_not_passed+=$step_running$'\n'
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

without_colours() { sed -e $'s/\033\\[[0-9;]*m//g'; }

# Reads the output of cargo test, unittest or Playwright, and prints the failed tests.
find_failed_tests() {
    without_colours | sed -n -E \
        -e 's/^test (.+) \.\.\. FAILED.*/\1/p' \
        -e 's/^error: (doc)?test failed, to rerun pass .(.+).$/  (in \2)/p' \
        -e 's/^(FAIL|ERROR): [^ ]+ \(([^)]+)\).*/\2/p' \
        -e 's/^ +✘ +[0-9]+ (.+) \([0-9.]+[a-z]+\)$/\1/p' | uniq
}

# Reads the same output, and prints lines such as "12 passed", "1 failed" and "3 skipped".
find_test_counts() {
    without_colours | awk '
        /^test result: / { print $4, "passed"; print $6, "failed"; print $8, "skipped" }
        /^  [0-9]+ (passed|failed|skipped)( \(.*\))?$/ { print $1, $2 }
        /^Ran [0-9]+ tests? in / { print $2, "passed" }
        # unittest counts all tests first, and then those that did not pass, as in "FAILED (failures=1, skipped=2)".
        /^(OK|FAILED) \(.*=/ {
            count = split($0, words, /[ (),=]+/)
            for (i = 2; i + 1 < count; i += 2) {
                print -words[i + 1], "passed"
                print words[i + 1], (words[i] == "skipped" ? "skipped" : "failed")
            }
        }
    '
}

# recording_failures COMMAND...: runs a test runner, and records its failed tests and its counts for the summary.
recording_failures() {
    local log status=0
    log=$(mktemp)
    "$@" 2>&1 | tee "$log" || status=$?
    if [ "$status" != 0 ] && [ -n "$failed_tests" ]; then
        find_failed_tests <"$log" | sed "s/^/$step_running: /" >>"$failed_tests"
    fi
    if [ -n "$test_counts" ]; then find_test_counts <"$log" >>"$test_counts"; fi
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

# print_totals STATUS: the last line of a test run. A step such as a linter may have failed although no test has.
print_totals() {
    local result=ok
    [ -n "$test_counts" ] || return 0
    [ "$1" = 0 ] || result=FAILED
    awk -v result="$result" '
        { sum[$2] += $1 }
        END { printf "\n%s: %d passed, %d failed, %d skipped\n", result, sum["passed"], sum["failed"], sum["skipped"] }
    ' "$test_counts"
    rm -f "$test_counts"
}

all_passed() { [ -z "$steps_not_passed" ]; }
