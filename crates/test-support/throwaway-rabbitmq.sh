#!/usr/bin/env bash
# Runs a command beside a RabbitMQ server that exists for it alone.
#
#   throwaway-rabbitmq.sh COMMAND [ARGS...]   INTERLEAVE_TEST_RABBITMQ holds amqp://guest:guest@host:port
#   throwaway-rabbitmq.sh --find              succeeds when Erlang and RabbitMQ are here
#   throwaway-rabbitmq.sh --fetch             unpacks Debian's packages of both into the cache; installing them would start services
#
# The server is stopped and its folder removed when the command ends, however it ends. The exit status is
# the command's. RABBITMQ_BIN names the folder with another rabbitmq-server.
#
# For a restart, kill the process in $INTERLEAVE_TEST_RABBITMQ_FOLDER/pid, and start $INTERLEAVE_TEST_RABBITMQ_FOLDER/run.
#
# RABBITMQ_TLS names a folder of throwaway-certificates.sh. The server then also listens with TLS on
# INTERLEAVE_TEST_RABBITMQ_TLS. The user `shop` may use names with our prefix and `reader` may declare nothing; the password of
# each is its name and `-secret`.
#
# The program embeds this script for `--engine rabbitmq=temporary`.
set -euo pipefail

# Below the range from which the kernel hands out ports for outgoing connections.
readonly PORT_MIN=20000
readonly PORT_MAX=32000
# A random port is sometimes taken; five failures in a row have another cause.
readonly PORT_ATTEMPTS_MAX=5
readonly START_SECONDS_MAX=120
readonly UNPACKED=${XDG_CACHE_HOME:-$HOME/.cache}/interleave/rabbitmq
# Not /usr/sbin/rabbitmq-server, which changes to the system's user and folders.
readonly DEBIAN_BIN=usr/lib/rabbitmq/bin
readonly HOMEBREW_BINS=/opt/homebrew/opt/rabbitmq/sbin:/usr/local/opt/rabbitmq/sbin
# The parts of Erlang that Debian's rabbitmq-server needs.
readonly ERLANG=(
    erlang-{asn1,base,crypto,eldap,ftp,inets,mnesia,os-mon,parsetools,public-key}
    erlang-{runtime-tools,snmp,ssl,syntax-tools,tftp,tools,xmerl}
)
readonly ERLANG_ROOT=$UNPACKED/usr/lib/erlang

# Another RabbitMQ may need another Erlang.
[ -n "${RABBITMQ_BIN:-}" ] || PATH=$ERLANG_ROOT/bin:$PATH

fail() {
    echo "throwaway-rabbitmq: $*" >&2
    exit 1
}

find_program() {
    command -v epmd >/dev/null || return 1
    PATH=${RABBITMQ_BIN:-$UNPACKED/$DEBIAN_BIN:/$DEBIAN_BIN:$HOMEBREW_BINS} command -v rabbitmq-server
}

fetch() {
    local package
    mkdir -p "$UNPACKED"
    cd "$UNPACKED"
    apt-get download -qq "${ERLANG[@]}" rabbitmq-server
    for package in ./*.deb; do dpkg-deb --extract "$package" .; done
    rm ./*.deb
    # Debian's start script names the folder in which the package would be installed.
    # shellcheck disable=SC2016 # That script expands it.
    sed -i 's|ROOTDIR=/usr/lib/erlang$|ROOTDIR=$(dirname "$progdir")|' "$ERLANG_ROOT/bin/erl"
}

configure() {
    echo '[].' >"$folder/plugins"
    : >"$folder/environment"
    cat >"$folder/rabbitmq.conf" <<CONF
listeners.tcp.1 = 127.0.0.1:$1
distribution.listener.interface = 127.0.0.1
log.console = true
log.file = false
CONF
    [ -z "${RABBITMQ_TLS:-}" ] || configure_tls "$1"
}

# configure_tls PORT: the listener's port is the one after the name server's.
configure_tls() {
    local ours='^interleave-shop-'
    cat >>"$folder/rabbitmq.conf" <<CONF
listeners.ssl.1 = 127.0.0.1:$(($1 + 3))
ssl_options.cacertfile = $RABBITMQ_TLS/ca.pem
ssl_options.certfile = $RABBITMQ_TLS/server.pem
ssl_options.keyfile = $RABBITMQ_TLS/server.key
ssl_options.verify = verify_none
load_definitions = $folder/definitions.json
CONF
    cat >"$folder/definitions.json" <<JSON
{"vhosts": [{"name": "/"}],
 "users": [{"name": "guest", "password": "guest", "tags": ""}, {"name": "shop", "password": "shop-secret", "tags": ""},
    {"name": "reader", "password": "reader-secret", "tags": ""}],
 "permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"},
    {"user": "shop", "vhost": "/", "configure": "$ours", "write": "$ours", "read": "$ours"},
    {"user": "reader", "vhost": "/", "configure": "", "write": "", "read": ".*"}]}
JSON
}

# write_run COMMAND...: writes the script that becomes the server.
write_run() {
    # shellcheck disable=SC2016 # The new script expands it.
    printf '#!/usr/bin/env bash\necho $$ >%q\nexec %s>%q 2>&1\n' "$folder/pid" "$(printf '%q ' "$@")" "$folder/log" >"$folder/run"
    chmod +x "$folder/run"
}

is_ready() { grep -q 'Server startup complete' "$folder/log"; }

# start_on PORT: the next two ports are those of Erlang's distribution and of its name server, epmd.
start_on() {
    local waited
    configure "$1"
    epmd -address 127.0.0.1 -port $(($1 + 2)) >"$folder/epmd.log" 2>&1 &
    name_server=$!
    : >"$folder/log"
    # With RUNNING_UNDER_SYSTEMD the start script becomes the server, so that a signal reaches it.
    write_run env HOME="$folder" PATH="$PATH" RUNNING_UNDER_SYSTEMD=true ERL_EPMD_ADDRESS=127.0.0.1 ERL_EPMD_PORT=$(($1 + 2)) \
        ERL_CRASH_DUMP_SECONDS=0 RABBITMQ_NODENAME=rabbit@localhost RABBITMQ_DIST_PORT=$(($1 + 1)) \
        RABBITMQ_CONF_ENV_FILE="$folder/environment" RABBITMQ_CONFIG_FILE="$folder/rabbitmq.conf" \
        RABBITMQ_ADVANCED_CONFIG_FILE="$folder/advanced.config" RABBITMQ_ENABLED_PLUGINS_FILE="$folder/plugins" \
        RABBITMQ_MNESIA_BASE="$folder/data" RABBITMQ_LOG_BASE="$folder/logs" \
        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS='+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}' \
        "$program"
    "$folder/run" &
    server=$!
    for ((waited = 0; waited < START_SECONDS_MAX * 10; waited++)); do
        if ! kill -0 "$server" 2>/dev/null || ! kill -0 "$name_server" 2>/dev/null; then break; fi
        if is_ready; then return; fi
        sleep 0.1
    done
    stop_server
    return 1
}

start_server() {
    local attempt port
    for ((attempt = 0; attempt < PORT_ATTEMPTS_MAX; attempt++)); do
        port=$((PORT_MIN + RANDOM % (PORT_MAX - PORT_MIN)))
        if start_on "$port"; then
            export INTERLEAVE_TEST_RABBITMQ=amqp://guest:guest@127.0.0.1:$port INTERLEAVE_TEST_RABBITMQ_FOLDER=$folder
            [ -z "${RABBITMQ_TLS:-}" ] || export INTERLEAVE_TEST_RABBITMQ_TLS=localhost:$((port + 3))
            return
        fi
    done
    fail "RabbitMQ did not start: $(tail -n 20 "$folder/log")"
}

# Its data is thrown away, so it needs no orderly shutdown.
stop_server() {
    local process
    # After a restart, the file names the new process.
    for process in $(jobs -p) $(cat "$folder/pid" 2>/dev/null); do
        kill -KILL "$process" 2>/dev/null || true
        wait "$process" 2>/dev/null || true
    done
    rm -f "$folder/pid"
}

remove_server() {
    stop_server
    rm -rf "$folder"
}

[ $# -gt 0 ] || fail "usage: throwaway-rabbitmq.sh COMMAND [ARGS...]"
case $1 in
--find)
    find_program >/dev/null
    exit
    ;;
--fetch)
    fetch
    exit
    ;;
esac
program=$(find_program) ||
    fail "Erlang or RabbitMQ is missing. Install them, and set RABBITMQ_BIN to the folder with rabbitmq-server; in a clone, ./dev full gets them"
server=
name_server=
folder=$(mktemp -d "${TMPDIR:-/tmp}/interleave-rabbitmq.XXXXXX")
trap remove_server EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
start_server
"$@"
