# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # `host_features` and `program` belong to ./dev.
# Sourced by ./dev: serves beside every server that this machine can get, and says why any other is left out.

# How many of the last lines of a failed installation are repeated as the reason.
readonly REASON_LINES=3

# try_to_get TITLE COMMAND...: runs the command that installs a server, and sets `got` to true or false.
#
# The reason for a failure is what the command printed last. Do not call this in a condition, where bash ignores `set -e`.
try_to_get() {
    local log status
    log=$(mktemp)
    set +e
    (
        set -e
        "${@:2}"
    ) 2>&1 | tee "$log" >&2
    status=$?
    set -e
    got=true
    if [ "$status" != 0 ]; then
        got=false
        [ -s "$log" ] || echo "its installation ended with status $status" >"$log"
        left_out+="$1 is left out:"$'\n'$(tail -n "$REASON_LINES" "$log" | sed 's/^/    /')$'\n'
    fi
    rm -f "$log"
}

# get_server NAME: installs the server of throwaway-NAME.sh, and checks that it starts.
get_server() {
    "need_$1"
    "crates/test-support/throwaway-$1.sh" true
}

get_kafka() {
    need_kafka_compilers
    need_kafka
}

# add_server TITLE NAME ENGINE VARIABLE: lets throwaway-NAME.sh provide that engine, whose address it puts into the variable.
add_server() {
    try_to_get "$1" get_server "$2"
    if "$got"; then
        with_servers+=("crates/test-support/throwaway-$2.sh")
        engine_flags+=" --engine \"$3=\$$4\""
    fi
}

# The servers are started on free ports, and end with the program.
full() {
    local with_servers=(env) engine_flags='' left_out='' got
    add_server NATS nats nats INTERLEAVE_TEST_NATS
    add_server ZooKeeper zookeeper zookeeper INTERLEAVE_TEST_ZOOKEEPER
    add_server PostgreSQL postgres postgres INTERLEAVE_TEST_POSTGRES
    add_server MariaDB mariadb mysql INTERLEAVE_TEST_MYSQL
    try_to_get Kafka get_kafka
    if "$got"; then
        prefer_system_openssl
        host_features=("${WITH_KAFKA[@]}")
        engine_flags+=" --engine kafka=temporary"
    fi
    try_to_get RabbitMQ need_rabbitmq
    if "$got"; then engine_flags+=" --engine rabbitmq=temporary"; fi
    build
    printf '%s' "$left_out" >&2
    exec "${with_servers[@]}" bash -c "exec \"\$0\" serve $engine_flags \"\$@\"" "$program" "$@"
}
