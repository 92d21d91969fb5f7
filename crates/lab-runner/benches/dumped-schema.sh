#!/usr/bin/env bash
# Measures one run of `interleave check` behind a dumped schema of 100 tables, beside the same sessions on only the
# tables that they use. The target is a ratio of at most 2.
#
#   crates/test-support/throwaway-postgres.sh crates/test-support/throwaway-mariadb.sh crates/lab-runner/benches/dumped-schema.sh
#
# The schema has foreign keys, triggers, views, sequences and rows. On PostgreSQL it goes through pg_dump. A run's cost is
# the time between a short search and a long one, so the setup does not count. INTERLEAVE_BIN names the program, RUNS is
# the length of the long search, and further arguments go to `check`.
set -euo pipefail

postgres=${INTERLEAVE_TEST_POSTGRES:?run this under throwaway-postgres.sh}
mysql=${INTERLEAVE_TEST_MYSQL:?run this under throwaway-mariadb.sh}
export INTERLEAVE_ENGINE=${INTERLEAVE_ENGINE:-postgres=$postgres,mysql=$mysql}
interleave=${INTERLEAVE_BIN:-target/release/interleave}
readonly TABLES=100 RUNS_SHORT=20 RUNS_LONG=${RUNS:-620}
flags=("$@")
source_database=bench_dump_$$
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

# Prints the schema for a database, with this many tables. Each further table refers to `account` and to the one before it.
schema() {
    local key="bigint auto_increment primary key" table previous=account
    [ "$1" = mysql ] || key="bigserial primary key"
    echo "create table account (id $key, balance int not null, created_at timestamp default current_timestamp);
        create table audit (id $key, account bigint);
        create table entry (id $key, account bigint, amount int, foreign key (account) references account (id));
        insert into account (balance) values (0), (0);"
    [ "$1" = mysql ] || echo "create function noted() returns trigger language plpgsql as
        'begin insert into audit (account) values (new.account); return null; end';"
    trigger "$1" entry
    for ((table = 3; table < $2; table++)); do
        echo "create table t$table (id $key, account bigint, previous bigint, label varchar(40) unique,
            foreign key (account) references account (id) on delete cascade, foreign key (previous) references $previous (id));"
        ((table % 5)) || echo "insert into t$table (account, label) values (1, 'first'), (2, 'second');"
        ((table % 10)) || echo "create view v$table as select label, balance from t$table join account on account.id = account;"
        ((table % 10)) || trigger "$1" "t$table"
        previous=t$table
    done
}

trigger() {
    local action="insert into audit (account) values (new.account)"
    [ "$1" = mysql ] || action="execute function noted()"
    echo "create trigger $2_noted after insert on $2 for each row $action;"
}

dump() {
    if [ "$1" = mysql ]; then
        schema "$@"
    else
        psql --quiet "$postgres" --command "create database $source_database"
        schema "$@" | psql --quiet --set ON_ERROR_STOP=1 "${postgres%/*}/$source_database"
        pg_dump --inserts "${postgres%/*}/$source_database"
        psql --quiet "$postgres" --command "drop database $source_database"
    fi
}

sessions() {
    local session
    for session in 1 2 3; do
        echo "-- @session payer$session
            select balance from account where id = 1;
            update account set balance = balance + $session where id = $((session % 2 + 1));
            insert into entry (account, amount) values (1, $session);"
    done
    [ "$1" = serial ] || printf '%s\n' "-- @invariant all arrive" "select sum(balance) <= 6 from account;"
}

# Prints the microseconds of one run. Exit status 3 is that of an incomplete search.
cost() {
    local limit start runs=() times=()
    for limit in "$RUNS_SHORT" "$RUNS_LONG"; do
        start=$(date +%s%6N)
        "$interleave" check "$2" --store "$1" --no-reduce --max-runs "$limit" --json "${flags[@]}" >"$folder/report" ||
            [ $? = 3 ] || return 1
        times+=($(($(date +%s%6N) - start)))
        runs+=("$(sed -n 's/^  "runs": \([0-9]*\),\{0,1\}$/\1/p' "$folder/report")")
    done
    echo $(((times[1] - times[0]) / (runs[1] - runs[0])))
}

for database in postgres mysql; do
    dump "$database" 3 >"$folder/bare"
    dump "$database" "$TABLES" >"$folder/dumped"
    for judge in invariant serial; do
        for schema in bare dumped; do
            { echo "-- @setup" && cat "$folder/$schema" && sessions "$judge"; } >"$folder/$schema.sql"
        done
        bare=$(cost "$database" "$folder/bare.sql")
        dumped=$(cost "$database" "$folder/dumped.sql")
        ratio=$((dumped * 100 / bare))
        printf '%-8s %-9s %7d µs a run bare %7d µs behind %d tables, ratio %d.%02d\n' \
            "$database" "$judge" "$bare" "$dumped" "$TABLES" $((ratio / 100)) $((ratio % 100))
    done
done
