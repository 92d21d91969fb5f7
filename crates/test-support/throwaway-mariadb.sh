#!/usr/bin/env bash
# Runs a command beside a MariaDB server that exists for it alone.
#
#   throwaway-mariadb.sh COMMAND [ARGS...]   INTERLEAVE_TEST_MYSQL holds the URL of an administrator
#   throwaway-mariadb.sh --find              prints the path of the server, fails when there is none
#
# The server is stopped and its folder removed when the command ends, however it ends. The exit status is the
# command's. MARIADBD names another server program, and MARIADB_BINARY_LOG=1 switches the binary log on.
set -euo pipefail

# Below the range from which the kernel hands out ports for outgoing connections.
readonly PORT_MIN=20000
readonly PORT_MAX=32000
readonly PORT_ATTEMPTS_MAX=10
readonly START_TENTHS_MAX=600
# The data is thrown away, so it is small and never flushed to disk.
readonly SETTINGS=(
    --innodb-buffer-pool-size=32M --innodb-log-file-size=8M --innodb-flush-log-at-trx-commit=0
    --innodb-doublewrite=0 --innodb-file-per-table=0 --innodb-stats-persistent=0 --innodb-use-native-aio=0
    --debug-no-sync --skip-name-resolve --max-connections=500 --character-set-server=utf8mb4
)

fail() {
    echo "throwaway-mariadb: $*" >&2
    exit 1
}

find_server() {
    PATH="$PATH:/usr/sbin:/usr/local/sbin:/usr/libexec" command -v "${MARIADBD:-mariadbd}"
}

# Grant tables are off during the installation, so the administrator is created at the first real start.
# A server that starts deletes all temporary tables in its tmpdir, so no two installations may share one.
make_data() {
    mariadb-install-db --no-defaults --datadir="$folder/data" --tmpdir="$folder" --skip-test-db "${owner[@]}" "${SETTINGS[@]}" \
        >"$folder/install.log" 2>&1 || fail "mariadb-install-db failed: $(tail -n 20 "$folder/install.log")"
    cat >"$folder/init.sql" <<SQL
create user if not exists lab@'127.0.0.1' identified by '$password';
grant all on *.* to lab@'127.0.0.1' with grant option;
SQL
}

start_on() {
    local tenth
    : >"$folder/server.log"
    # In a session of its own, so that Ctrl-C reaches the command first and the command can still clean up.
    "${detach[@]}" "$server" --no-defaults --datadir="$folder/data" --tmpdir="$folder" --socket="$folder/socket" \
        --pid-file="$folder/pid" --bind-address=127.0.0.1 --port="$1" --init-file="$folder/init.sql" \
        ${MARIADB_BINARY_LOG:+--log-bin} \
        "${owner[@]}" "${SETTINGS[@]}" >>"$folder/server.log" 2>&1 &
    pid=$!
    for ((tenth = 0; tenth < START_TENTHS_MAX; tenth++)); do
        if grep -q 'ready for connections' "$folder/server.log"; then return 0; fi
        kill -0 "$pid" 2>/dev/null || break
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
            export INTERLEAVE_TEST_MYSQL="mysql://lab:$password@127.0.0.1:$port"
            return
        fi
    done
    fail "MariaDB did not start: $(tail -n 20 "$folder/server.log")"
}

stop_server() {
    [ -n "$pid" ] || return 0
    kill -KILL "$pid" 2>/dev/null || true
    wait "$pid" 2>/dev/null || true
    pid=
}

[ $# -gt 0 ] || fail "usage: throwaway-mariadb.sh COMMAND [ARGS...]"
if ! server=$(find_server) || ! command -v mariadb-install-db >/dev/null; then
    fail "no MariaDB here: install mariadb-server-core, or name the server with MARIADBD"
fi
if [ "$1" = --find ]; then
    echo "$server"
    exit
fi
owner=(--user="$(id -un)")
detach=(env)
if command -v setsid >/dev/null; then detach=(setsid); fi
pid=
password=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
folder=$(mktemp -d "${TMPDIR:-/tmp}/interleave-mariadb.XXXXXX")
trap 'stop_server; rm -rf "$folder"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
make_data
start_server
"$@"
