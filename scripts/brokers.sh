# shellcheck shell=bash
# Sourced by ./dev: gets Kafka and RabbitMQ for the dashboard's shop, and runs its tests on them.

# The client for Kafka costs minutes of C, so only `./dev full`, the archive and these tests have it.
readonly WITH_KAFKA=(--features server/kafka)
# Each test waits for its broker most of the time, and several start a JVM.
readonly BROKER_TESTS_AT_ONCE=3

need_rabbitmq() {
    crates/test-support/throwaway-rabbitmq.sh --find && return
    can_install || fail "RabbitMQ was not found: install it, or set RABBITMQ_BIN to the folder of rabbitmq-server"
    say "unpacking Erlang and RabbitMQ into the cache"
    update_package_lists
    crates/test-support/throwaway-rabbitmq.sh --fetch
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

run_broker_tests() {
    RUST_BACKTRACE=0 recording_failures crates/test-support/throwaway-kafka.sh crates/test-support/throwaway-rabbitmq.sh \
        cargo test "${WITH_KAFKA[@]}" --test shop -- --include-ignored --test-threads "$BROKER_TESTS_AT_ONCE" ::kafka:: ::rabbitmq::
}

test_brokers() {
    need_cargo
    need_lint_tools
    step "packages" need_for_broker_tests
    prefer_system_openssl
    attempt "clippy with Kafka" lint_with_kafka
    attempt "compile broker tests" compile_broker_tests
    after "compile broker tests" attempt "broker tests" run_broker_tests
}
