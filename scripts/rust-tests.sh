# shellcheck shell=bash
# Sourced by ./dev: selects and runs the Rust tests of each test command.
#
# A test that `cargo test` ignores ends its reason with the command that runs it, as in
# `#[ignore = "needs PostgreSQL: ./dev test"]`. Those reasons are the only list of what runs where.

readonly FIRST_COMMAND='./dev test' MORE_COMMAND='./dev test more' FULL_COMMAND='./dev test full rust'
# The reason of a test that another test starts as its child process.
readonly CHILD_REASON='only a child process of the other tests'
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

# Reads that list, and fails if no command would run one of its tests.
check_ignored_tests() {
    local strays
    strays=$(grep -Ev ": ($FIRST_COMMAND|$MORE_COMMAND|$FULL_COMMAND)\$| $CHILD_REASON\$") || return 0
    fail "end the reason of each of these ignored tests with \": $FIRST_COMMAND\", \": $MORE_COMMAND\" or \": $FULL_COMMAND\":"$'\n'"$strays"
}

# run_rust_tests plain|first|more|tier: the tests of `cargo test`, of `./dev test`, of `./dev test more`, or of the whole tier.
# It exports variables, so call it through `attempt`.
run_rust_tests() {
    local ignored selection servers name
    keep_in_memory
    # A failed assertion of ours says what was found. The frames of the runtime below it would only bury that.
    export RUST_BACKTRACE=0 RUST_TEST_THREADS=${RUST_TEST_THREADS:-$(($(count_cores) * TESTS_PER_CORE))}
    ignored=$(list_ignored_tests)
    check_ignored_tests <<<"$ignored"
    selection=(--exact)
    servers=("${WITH_ALL_SERVERS[@]}")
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
        selection+=(--ignored)
        for name in $(names_for "$MORE_COMMAND" <<<"$ignored"); do selection+=("$name"); done
        ;;
    tier)
        selection+=(--include-ignored)
        is_full_tier || leave_tests_to "$FULL_COMMAND"
        ;;
    esac
    recording_failures "${servers[@]}" cargo test --no-fail-fast -- "${selection[@]}"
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

test_rust() {
    need_cargo
    step "packages" need_for_rust_tests
    attempt "compile tests" compile_tests
    after "compile tests" attempt "rust tests" run_rust_tests tier
}
