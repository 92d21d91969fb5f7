# shellcheck shell=bash
# shellcheck disable=SC2154 # `step_began` belongs to steps.sh.
# Sourced by ./dev: selects and runs the Rust tests of each test command.
#
# A test that `cargo test` ignores ends its reason with the command that runs it, as in
# `#[ignore = "needs PostgreSQL: ./dev test"]`. Those reasons are the only list of what runs where.

readonly FIRST_COMMAND='./dev test' MORE_COMMAND='./dev test more' FULL_COMMAND='./dev test full rust'
# The reason of a test that another test starts as its child process.
readonly CHILD_REASON='only a child process of the other tests'
# The reason of a test that measures a rate, and so needs the machine for itself.
readonly ALONE_REASON="runs alone: $FULL_COMMAND"
# After this many tests, a line says how far the run is.
readonly PROGRESS_TESTS=100
# A run waits for its engine more than it computes: with one test for each core, the cores would often be idle.
readonly TESTS_PER_CORE=3
# Each script starts a server for the command that follows it.
readonly WITH_ALL_SERVERS=(crates/test-support/throwaway-{nats,zookeeper,postgres,mariadb}.sh)

need_openssl() { have openssl || install_packages "the tests' certificates" openssl; }

need_for_rust_tests() {
    need_postgres
    need_mariadb
    need_zookeeper
    need_nats
    need_openssl
    need_redis
    have python3 || install_packages "the tests of the guard on connections" python3
}

compile_tests() { cargo test --no-run; }

# Prints a line "NAME REASON" for each ignored test. The test runner lists only names, so a second call asks for the reasons.
list_ignored_tests() {
    local names
    names=$(cargo --quiet test --tests -- --list --ignored | sed -n 's/: test$//p')
    [ -n "$names" ] || fail "cargo lists no ignored test"
    # shellcheck disable=SC2086 # A test's name is one word.
    cargo --quiet test --tests -- --format pretty --color never --exact $names |
        sed -n -E 's/^test ([^ ]+)( - should panic)? \.\.\. ignored,? ?/\1 /p'
}

# names_for COMMAND: reads that list, and prints the names of the tests that the command runs.
names_for() { sed -n "s|^\([^ ]*\) .*: $1\$|\1|p"; }

names_of_lone_tests() { sed -n "s|^\([^ ]*\) $ALONE_REASON\$|\1|p"; }

# Reads that list, and fails if no command would run one of its tests.
check_ignored_tests() {
    local strays
    strays=$(grep -Ev ": ($FIRST_COMMAND|$MORE_COMMAND|$FULL_COMMAND)\$| $CHILD_REASON\$") || return 0
    fail "end the reason of each of these ignored tests with \": $FIRST_COMMAND\", \": $MORE_COMMAND\" or \": $FULL_COMMAND\":"$'\n'"$strays"
}

# show_progress TOTAL: reads cargo's output, and replaces its line for each good test by a count.
show_progress() {
    local line ended=0
    while IFS= read -r line; do
        case $line in
        'test '*' ... ok' | 'test '*' ... ignored'*)
            ended=$((ended + 1))
            [ $((ended % PROGRESS_TESTS)) != 0 ] || note "$ended of $1 tests, after $((SECONDS - step_began)) s"
            ;;
        '' | 'running '*' test'*) ;;
        *) printf '%s\n' "$line" ;;
        esac
    done
}

# run_rust_tests plain|first|more|tier|alone: the tests of `cargo test`, of `./dev test`, of `./dev test more`, of the whole
# tier, or those of the full tier that run alone.
# It exports variables, so call it through `attempt`.
run_rust_tests() {
    local ignored selection servers targets name total
    keep_in_memory
    # A failed assertion of ours says what was found. The frames of the runtime below it would only bury that.
    export RUST_BACKTRACE=0 RUST_TEST_THREADS=${RUST_TEST_THREADS:-$(($(count_cores) * TESTS_PER_CORE))}
    ignored=$(list_ignored_tests)
    check_ignored_tests <<<"$ignored"
    selection=(--exact)
    servers=("${WITH_ALL_SERVERS[@]}")
    targets=--workspace
    case $1 in
    plain)
        unset INTERLEAVE_TEST_{POSTGRES,MYSQL,NATS,ZOOKEEPER}
        servers=(env)
        ;;
    first)
        servers=(crates/test-support/throwaway-postgres.sh)
        selection+=(--include-ignored)
        leave_tests_to "$MORE_COMMAND"
        leave_tests_to "$FULL_COMMAND"
        ;;
    more)
        targets=--tests
        selection+=(--ignored)
        for name in $(names_for "$MORE_COMMAND" <<<"$ignored"); do selection+=("$name"); done
        ;;
    tier)
        selection+=(--include-ignored)
        is_full_tier || leave_tests_to "$FULL_COMMAND"
        for name in $(names_of_lone_tests <<<"$ignored"); do selection+=(--skip "$name"); done
        ;;
    alone)
        targets=--tests
        selection+=(--ignored --test-threads 1)
        for name in $(names_of_lone_tests <<<"$ignored"); do selection+=("$name"); done
        ;;
    esac
    total=$(cargo --quiet test --tests -- --list "${selection[@]}" | grep -c ': test$')
    recording_failures "${servers[@]}" cargo test "$targets" --no-fail-fast -- "${selection[@]}" | show_progress "$total"
}

# leave_tests_to COMMAND: takes that command's tests out of `selection`, and says how many they are.
leave_tests_to() {
    local name count=0
    for name in $(names_for "$1" <<<"$ignored"); do
        selection+=(--skip "$name")
        count=$((count + 1))
    done
    note "$count tests are left to $1"
}

# The full tier also checks that plain `cargo test` needs no server.
attempt_rust_tests() {
    after "compile tests" attempt "rust tests" run_rust_tests tier
    is_full_tier || return 0
    after "compile tests" attempt "rust tests, alone" run_rust_tests alone
    INTERLEAVE_TEST_TIER=fast after "compile tests" attempt "cargo test, no server" run_rust_tests plain
}

test_rust() {
    need_cargo
    step "packages" need_for_rust_tests
    attempt "compile tests" compile_tests
    attempt_rust_tests
}
