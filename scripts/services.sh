# shellcheck shell=bash
# Sourced by ./dev: type-checks the examples, and tests `interleave test` against them and other services.

readonly SERVICES=crates/service-test/tests
readonly SERVICES_PYTHON=$TOOLS/services-python
readonly TOOLKITS_PYTHON=$TOOLS/toolkits-python
readonly LIBRARIES_PYTHON=$TOOLS/libraries-python
readonly SERVICES_NODE=(examples/typescript examples/events "$SERVICES/node")
# Releases of django-oauth-toolkit, each with the oauthlib of its time.
readonly TOOLKITS=(1.0.0:2.1.0 1.2.0:2.1.0 1.3.3:3.1.0)
readonly BROKER_CLIENTS=$SERVICES/full/brokers
readonly SAMPLED_LIBRARIES=$SERVICES/full/libraries
# A test mostly waits for its service.
readonly SERVICE_TESTS_PER_CORE=2

need_python() {
    python3 -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null ||
        fail "these tests need Python 3.15 or newer as python3: please install it, then run this again"
}

# need_requirements VENV FILE [PYTHON]: creates the virtual environment, and installs the pinned packages unless it has them.
need_requirements() {
    local mark=$1/installed-for-${2//\//-} python=${3:-python3}
    [ -n "${3:-}" ] || need_python
    if ! "$1/bin/python" -c 'import pip' 2>/dev/null || [ "$("$1/bin/python" --version)" != "$("$python" --version)" ]; then
        "$python" -c 'import ensurepip' 2>/dev/null || install_packages "testing services" "$python-venv"
        "$python" -m venv --clear "$1"
    fi
    if cmp -s "$2" "$mark"; then return; fi
    say "installing $2 into $1"
    "$1/bin/pip" install --quiet --disable-pip-version-check --requirement "$2"
    cp "$2" "$mark"
}

need_for_services() {
    local folder
    need_redis
    for folder in "${SERVICES_NODE[@]}"; do need_node_modules "$folder"; done
    need_requirements "$SERVICES_PYTHON" "$SERVICES/requirements.txt"
    # The example's own pins must be the ones that are tested.
    "$SERVICES_PYTHON/bin/pip" install --quiet --disable-pip-version-check --no-index \
        --requirement examples/python/requirements.txt --requirement examples/saga/requirements.txt
}

need_frameworks() {
    local releases folder
    need_node_modules "$SERVICES/full"
    need_requirements "$SERVICES_PYTHON" "$SERVICES/full/requirements.txt"
    need_node_modules "$SERVICES/full/queues"
    need_requirements "$SERVICES_PYTHON" "$SERVICES/full/queues/requirements.txt"
    need_requirements "$TOOLKITS_PYTHON" "$SERVICES/full/toolkit-requirements.txt" python3.11
    for releases in "${TOOLKITS[@]}"; do
        folder=$TOOLKITS_PYTHON/${releases%:*}
        [ -d "$folder" ] || "$TOOLKITS_PYTHON/bin/pip" install --quiet --disable-pip-version-check --no-deps \
            --target "$folder" "django-oauth-toolkit==${releases%:*}" "oauthlib==${releases#*:}"
    done
}

need_java() {
    # macOS has a command `javac` even without Java, so the command is tried.
    if ! javac -version >/dev/null 2>&1 || ! have mvn; then install_packages Kafka default-jdk-headless maven; fi
}

need_java_25() {
    if javac --release 25 -version >/dev/null 2>&1 && have mvn; then return; fi
    fail "the full tier needs Java 25 or newer, and Maven: please install them, then run this again"
}

need_go() { have go || fail "the full tier needs Go 1.27 or newer: please install it, then run this again"; }

need_broker_clients() {
    need_node_modules "$BROKER_CLIENTS"
    need_requirements "$SERVICES_PYTHON" "$BROKER_CLIENTS/requirements.txt"
    need_go
    go build -C "$BROKER_CLIENTS/go" -buildvcs=false -o ../dist/with-go .
    need_java_25
    mvn --batch-mode --quiet --file "$BROKER_CLIENTS/spring/pom.xml" compile
}

# `need_broker_clients` must have found Go and Java.
need_sampled_libraries() {
    need_node_modules "$SAMPLED_LIBRARIES"
    need_requirements "$LIBRARIES_PYTHON" "$SAMPLED_LIBRARIES/requirements.txt"
    go build -C "$SAMPLED_LIBRARIES/go" -buildvcs=false -o ../dist/with-go .
    mvn --batch-mode --quiet --file "$SAMPLED_LIBRARIES/spring/pom.xml" compile
}

need_real_brokers() {
    need_rabbitmq
    need_java
    need_kafka
}

# The Markdown of every example is checked with Mermaid's parser, and some scripts are written for MySQL.
need_mermaid_and_mariadb() {
    need_node_modules end2end
    need_mariadb
}

check_service_types() {
    local folder
    for folder in "${SERVICES_NODE[@]}"; do npm --prefix "$folder" run --silent check; done
    "$SERVICES_PYTHON/bin/mypy" --strict --no-error-summary --cache-dir "$SERVICES_PYTHON/mypy-cache" \
        examples/python/*.py "$SERVICES"/*.py
    "$SERVICES_PYTHON/bin/mypy" --strict --no-error-summary --cache-dir "$SERVICES_PYTHON/mypy-cache" examples/saga/*.py
}

# run_service_tests_in FOLDER [ARGS..]: ARGS select some of its tests.
run_service_tests_in() (
    keep_in_memory
    # shellcheck disable=SC2154 # ./dev sets `program`.
    export INTERLEAVE_BIN=$program INTERLEAVE_TEST_TOOLKITS=$TOOLKITS_PYTHON INTERLEAVE_TEST_LIBRARIES=$LIBRARIES_PYTHON
    export PYTHONPATH=$PWD/$SERVICES PYTHONDONTWRITEBYTECODE=1
    recording_failures crates/test-support/throwaway-postgres.sh "$SERVICES_PYTHON/bin/unittest-parallel" \
        --start-directory "$1" --level test --jobs $(($(count_cores) * SERVICE_TESTS_PER_CORE)) "${@:2}"
)

run_service_tests() {
    npm --prefix "$SERVICES/node" run --silent build
    run_service_tests_in "$SERVICES"
}

run_framework_tests() {
    need_frameworks
    need_broker_clients
    need_sampled_libraries
    need_real_brokers
    need_mermaid_and_mariadb
    npm --prefix "$SERVICES/full" run --silent build
    mvn --batch-mode --quiet --file "$SERVICES/full/jpa/pom.xml" package
    run_service_tests_in "$SERVICES/full"
}

# The stand-in must have the traces of each version, and the manual lists the orders in which each one redelivers.
run_tests_of_real_rabbitmq() { run_service_tests_in "$SERVICES/full" --pattern test_real_brokers.py -k '*[rR]abbit[mM]q*'; }

check_services() {
    attempt "service packages" need_for_services
    after "service packages" attempt "service types" check_service_types
}

# `check_services` and the step "program" must have run.
attempt_service_tests() {
    after "service packages" after "program" attempt "service tests" run_service_tests
    is_full_tier || return 0
    after "service packages" after "program" attempt "frameworks and brokers" run_framework_tests
    after "service packages" after "program" attempt_on_rabbitmq_4 "stand-in and RabbitMQ 4" run_tests_of_real_rabbitmq
}

test_services() {
    need_cargo
    step "packages" need_postgres
    step "node" need_node
    need_openssl
    check_services
    attempt "program" compile_host --example sqlx_service
    attempt_service_tests
}
