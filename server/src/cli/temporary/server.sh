#!/bin/sh
# Runs a PostgreSQL server until stdin closes, and then removes it with its files.
#
# Arguments: the folder of PostgreSQL's programs, then ports to try. The first line of stdin is the password.
# Prints "ready PORT", or why there is no server.

programs=$1
shift
exec 2>&1
read -r password || exit 1
folder=

# shellcheck disable=SC2317,SC2329 # The trap calls it.
remove() {
    trap '' HUP INT TERM
    [ -n "$folder" ] || return
    if [ -f "$folder/data/postmaster.pid" ]; then
        "$programs/pg_ctl" --pgdata "$folder/data" --mode immediate --wait stop >/dev/null 2>&1
    fi
    rm -rf "$folder"
}
trap remove EXIT
# PIPE: the reader has died before the server was ready.
trap 'exit 1' HUP INT TERM PIPE

# When root lends us another user, that user may not be able to enter TMPDIR.
folder=$(mktemp -d "${TMPDIR:-/tmp}/interleave-postgres.XXXXXX" 2>/dev/null || mktemp -d /tmp/interleave-postgres.XXXXXX) || exit 1
printf '%s\n' "$password" >"$folder/password" || exit 1

# initdb looks up its user's name, and `docker run --user 1234` has none. nss_wrapper supplies one, if it is installed.
if ! id -un >/dev/null 2>&1; then
    user=$(id -u)
    echo "interleave:x:$user:$(id -g)::/:/bin/false" >"$folder/passwd"
    export LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD="$folder/passwd" NSS_WRAPPER_GROUP=/etc/group
    if ! id -un >/dev/null 2>&1; then
        unset LD_PRELOAD
        echo "initdb needs an entry in /etc/passwd, and user $user has none. Run as a user who has one, or install libnss-wrapper."
        exit 1
    fi
fi

# md5, because SCRAM takes thousands of hashes for each connection, and nothing leaves the loopback interface.
create() {
    for locale in C.UTF-8 en_US.UTF-8 C; do
        "$programs/initdb" --pgdata "$folder/data" --username interleave --pwfile "$folder/password" --auth md5 \
            --encoding UTF8 --locale "$locale" --no-sync </dev/null >"$folder/log" 2>&1 && return
    done
    return 1
}
if ! create; then
    tail -n 10 "$folder/log"
    exit 1
fi
rm "$folder/password"

# Many migrations and dumps name this role. Nothing can log in with it.
if ! echo 'create role postgres superuser' |
    "$programs/postgres" --single -F -D "$folder/data" postgres >"$folder/log" 2>&1; then
    tail -n 10 "$folder/log"
    exit 1
fi

# Change data capture needs the logical log, and the labs open up to 200 connections.
cat >>"$folder/data/postgresql.conf" <<SETTINGS
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
fsync = off
full_page_writes = off
wal_level = logical
max_replication_slots = 50
max_slot_wal_keep_size = 1GB
max_connections = 300
jit = off
log_min_messages = fatal
log_min_error_statement = panic
SETTINGS

for port in "$@"; do
    if "$programs/pg_ctl" --pgdata "$folder/data" --log "$folder/log" --options "-p $port" --wait --timeout 60 \
        start </dev/null >/dev/null 2>&1; then
        echo "ready $port"
        read -r _
        exit 0
    fi
done
tail -n 10 "$folder/log"
exit 1
