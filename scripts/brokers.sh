# shellcheck shell=bash
# Sourced by ./dev: gets Kafka and RabbitMQ for the dashboard's shop, and runs its tests on them.

# The client for Kafka costs minutes of C, so only `./dev full`, the archive and these tests have it.
readonly WITH_KAFKA=(--features server/kafka)
# Each test waits for its broker most of the time, and several start a JVM.
readonly BROKER_TESTS_AT_ONCE=3
# Debian 12 has RabbitMQ 3.10, and version 4 redelivers in other orders. So the tests run on both.
readonly RABBITMQ_4=$TOOLS/rabbitmq-4

need_rabbitmq() {
    crates/test-support/throwaway-rabbitmq.sh --find && return
    can_install || fail "RabbitMQ was not found: install it, or set RABBITMQ_BIN to the folder of rabbitmq-server"
    say "unpacking Erlang and RabbitMQ into the cache"
    update_package_lists
    crates/test-support/throwaway-rabbitmq.sh --fetch
}

# with_rabbitmq_4 COMMAND...: in this command, `throwaway-rabbitmq.sh` starts conda-forge's RabbitMQ.
with_rabbitmq_4() {
    [ -x "$RABBITMQ_4/bin/rabbitmq-server" ] || install_from_conda_forge "$RABBITMQ_4" 'rabbitmq-server>=4'
    # The folder has Erlang too. It comes last, because it also has a Perl and an OpenSSL of its own.
    RABBITMQ_BIN=$RABBITMQ_4/bin PATH=$PATH:$RABBITMQ_4/bin "$@"
}

# attempt_on_rabbitmq_4 NAME COMMAND...
attempt_on_rabbitmq_4() {
    if have micromamba; then
        attempt "$1" with_rabbitmq_4 "${@:2}"
    else
        leave_out "$1" "left out: needs micromamba"
    fi
}

need_kafka() {
    crates/test-support/throwaway-kafka.sh --find && return
    need_java
    crates/test-support/throwaway-kafka.sh --fetch
}

need_kafka_compilers() { { have make && have c++ && have perl; } || install_packages "the client for Kafka" make g++ perl; }

# The system's OpenSSL saves compiling one. A release compiles its own, so that it runs anywhere.
prefer_system_openssl() { if pkg-config --exists openssl 2>/dev/null; then export OPENSSL_NO_VENDOR=1; fi; }

need_for_broker_tests() {
    need_kafka_compilers
    need_kafka
    need_rabbitmq
    need_openssl
}

lint_with_kafka() {
    cargo clippy "${WITH_KAFKA[@]}" --lib --test shop -- -D warnings
}

compile_broker_tests() { cargo test "${WITH_KAFKA[@]}" --test shop --no-run; }

# run_tests_on kafka|rabbitmq
run_tests_on() {
    RUST_BACKTRACE=0 recording_failures "crates/test-support/throwaway-$1.sh" \
        cargo test "${WITH_KAFKA[@]}" --test shop -- --include-ignored --test-threads "$BROKER_TESTS_AT_ONCE" "::$1::"
}

test_brokers() {
    need_cargo
    need_lint_tools
    step "packages" need_for_broker_tests
    prefer_system_openssl
    attempt "clippy with Kafka" lint_with_kafka
    attempt "compile broker tests" compile_broker_tests
    after "compile broker tests" attempt "shop on Kafka" run_tests_on kafka
    after "compile broker tests" attempt "shop on RabbitMQ" run_tests_on rabbitmq
    after "compile broker tests" attempt_on_rabbitmq_4 "shop on RabbitMQ 4" run_tests_on rabbitmq
}
