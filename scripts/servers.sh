# shellcheck shell=bash
# Sourced by ./dev: gets servers whose Debian packages would start a system service, without starting one.

readonly UNPACKED=$TOOLS/unpacked
# Debian's PostgreSQL reads this folder before it creates and starts its cluster on port 5432.
readonly CLUSTER_SETTINGS=/etc/postgresql-common/createcluster.d

# Set here because each test step is a subshell. The folders come last, so that a program that you installed wins.
export PATH=$PATH:$UNPACKED/usr/bin:$UNPACKED/usr/sbin

# unpack_package WHY PACKAGE: puts the package's files into the cache, without its dependencies, and runs none of its scripts.
unpack_package() {
    can_install || fail "this system has no apt-get. For $1, please install what Debian calls: $2"
    say "unpacking $2 into $UNPACKED for $1"
    update_package_lists
    mkdir -p "$UNPACKED"
    (cd "$UNPACKED" && apt-get download -qq "$2" && dpkg-deb --extract "$2"_*.deb . && rm "$2"_*.deb)
}

need_nats() { crates/test-support/throwaway-nats.sh --find >/dev/null 2>&1 || unpack_package NATS nats-server; }

# The package redis-server adds only the service and this link to redis-tools, whose program acts by its name.
need_redis() {
    if have redis-server || have valkey-server; then return; fi
    can_install || fail "the tests need redis-server or valkey-server: please install one"
    install_packages "the tests with Redis" redis-tools
    mkdir -p "$UNPACKED/usr/bin"
    ln -sf /usr/bin/redis-check-rdb "$UNPACKED/usr/bin/redis-server"
}

need_postgres() {
    if crates/test-support/throwaway-postgres.sh --find >/dev/null 2>&1; then return; fi
    can_install || fail "PostgreSQL was not found: install it, or set PG_BIN to the folder of its programs"
    without_main_cluster install_packages PostgreSQL postgresql
}

# without_main_cluster COMMAND...: the setting lasts only for the command, so a PostgreSQL that you install later gets its cluster.
without_main_cluster() (
    as_root mkdir -p "$CLUSTER_SETTINGS"
    trap 'as_root rm -f "$CLUSTER_SETTINGS/interleave.conf"' EXIT
    echo 'create_main_cluster = false' | as_root tee "$CLUSTER_SETTINGS/interleave.conf" >/dev/null
    "$@"
)
