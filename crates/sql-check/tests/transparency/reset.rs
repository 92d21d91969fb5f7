//! Restored rows. Each setup stores a random number, so all runs end in one state only if it ran once.

use sql_check::{Database, Options, Verdict};

use crate::{as_owner, check, options, untrusted};

/// Runs the one session many times, and checks that the invariant holds and the setup ran once.
async fn is_restored(database: Database, options: Options, setup: &str, session: &str, invariant: &str) {
    let random = if database == Database::Mysql { "rand()" } else { "random()" };
    let text = format!(
        "-- @setup\ncreate table token (n text);\ninsert into token values ({random});\n{setup}
         -- @session a\n{session}\n-- @invariant as after a fresh setup\n{invariant}"
    );
    let report = check(&text, database, &Options { exhaustive: true, stress: 40, ..options }).await;
    assert_eq!((report.broken_runs, report.stress_runs), (0, 40), "{database}: {:?}\n{text}", report.ending);
    assert!(report.errors.is_empty(), "{:?}", report.errors);
    assert_eq!(report.final_states.len(), 1, "{database}: the setup ran again\n{text}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_restores_order_plans_and_sequences_behind_triggers_and_keys() {
    let setup = "create table parent (id serial primary key, n int, pad text default repeat('x', 200));
        create table seeded (parent int references parent on delete cascade deferrable initially deferred);
        create table unused (parent int references parent);
        create table audit (id int generated always as identity, n int) partition by range (n);
        create table audit_all partition of audit default;
        create function note() returns trigger language plpgsql as
            'begin insert into audit (n) values (1); return null; end';
        create trigger noted after insert or delete on parent for each row execute function note();
        create trigger noted_always after insert on seeded for each row execute function note();
        alter table seeded enable always trigger noted_always;
        insert into parent (n) values (1), (2), (3);
        insert into seeded values (1), (3);";
    let session = "update parent set n = n + 1 where id = 2;\nupdate parent set n = n + 1 where id = 2;
        insert into parent (n) values (9);\ndelete from parent where id = 3;\nupdate parent set n = 0 where id = 1;";
    let invariant = "select (select string_agg(id || ':' || n, ' ') from parent) = '2:4 4:9 1:0'
        and (select count(*) from seeded) = 1 and (select count(*) = 7 and max(id) = 7 from audit)
        and (select reltuples < 0 from pg_class where relname = 'parent')";
    is_restored(Database::Postgres, options(), setup, session, invariant).await;
    is_restored(Database::Postgres, untrusted(), setup, session, invariant).await;
    as_owner(async |options| is_restored(Database::Postgres, options, setup, session, invariant).await).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_keeps_the_order_of_small_and_large_rows_whose_writes_it_counts() {
    // The first restore learns the size of the large rows only after it has copied them back.
    for bytes in [10, 900] {
        let setup = format!(
            "create table item (id serial primary key, n int, pad text default repeat('x', {bytes}));
             insert into item (n) values (1), (2), (3);"
        );
        let session = "update item set n = 5 where id = 2;\ninsert into item (n) values (9);
            update item set n = 0 where id = 1;";
        let invariant = "select string_agg(id || ':' || n, ' ') = '3:3 2:5 4:9 1:0' from item";
        is_restored(Database::Postgres, options(), &setup, session, invariant).await;
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn mysql_restores_counters_and_what_triggers_and_cascades_wrote() {
    let setup = "create table parent (id int auto_increment primary key, n int) auto_increment = 10;
        create table child (parent int, twice int as (parent * 2), foreign key (parent) references parent (id) on delete cascade);
        create table audit (n int);
        create table counter (n int);
        create table tag (n int invisible, at timestamp null);
        insert into tag (n, at) values (4, '2020-02-02 02:02:02');
        insert into counter values (0);
        create trigger first_one before insert on parent for each row set new.n = new.n + 1;
        create trigger a_second before insert on parent for each row set new.n = new.n * 2;
        create trigger noted after insert on parent for each row insert into audit values (new.n);
        create trigger counted after insert on audit for each row update counter set n = n + 1;
        insert into parent (n) values (1), (2);
        insert into child (parent) values (10);
        delete from parent where id = 11;";
    let session =
        "insert into parent (n) values (5);\ndelete from parent where id = 10;\nupdate tag set n = n + 1;";
    let invariant =
        "select (select group_concat(id, ':', n) from parent) = '12:12' and (select n from counter) = 3
        and (select group_concat(n) from audit) = '4,6,12' and not exists (select 1 from child)
        and (select n from tag) = 5";
    is_restored(Database::Mysql, options(), setup, session, invariant).await;
}

#[tokio::test]
async fn sqlite_restores_what_triggers_and_cascades_wrote() {
    let setup = "create table parent (id integer primary key autoincrement);
        create table child (parent int references parent on delete cascade);
        create table audit (n int);
        create trigger noted after delete on child begin insert into audit values (old.parent); end;
        insert into parent values (1), (5);
        insert into child values (1);
        delete from parent where id = 5;";
    let session = "insert into parent select null from json_each('[1]');\ndelete from parent where id = 1;";
    let invariant = "select (select group_concat(id) from parent) = '6' and (select count(*) from audit) = 1";
    is_restored(Database::Sqlite, options(), setup, session, invariant).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn rows_that_are_compared_with_the_clock_do_not_age() {
    let text = "-- @setup\ncreate table token (n float);\ninsert into token values (random());
        create table lease (since timestamptz default clock_timestamp());\ninsert into lease default values;
        -- @session a\nselect pg_sleep(0.01);\ninsert into token values (0);
        -- @invariant written after the token was restored
        select since <= now() and lease.xmin::text::bigint > token.xmin::text::bigint from lease, token where n > 0";
    let report = check(text, Database::Postgres, &Options { stress: 3, ..options() }).await;
    assert_eq!((report.broken_runs, report.stress_runs), (0, 3));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_table_that_a_function_creates_is_gone_in_the_next_run() {
    let text = "-- @setup\ncreate table t (n int);
        create function f() returns void language plpgsql as 'begin create table made (n int); end';
        -- @session a\nselect f();\ninsert into t values (1);\n-- @invariant once\nselect count(*) <= 1 from t";
    let report = check(text, Database::Postgres, &Options { stress: 3, ..options() }).await;
    assert!(report.errors.is_empty() && report.stress_runs == 3, "{:?}", report.errors);
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn forced_row_security_hides_no_row_from_invariants_or_the_comparison() {
    let setup = "create table signup (tenant text, n int);\ninsert into signup values ('acme', 0);
        alter table signup enable row level security, force row level security;
        create policy own on signup using (tenant = current_setting('app.tenant', true));";
    let session = "set app.tenant = 'acme';\nselect n from signup \\gset\nupdate signup set n = :n + 1;";
    for invariant in ["", "-- @invariant both count\nselect count(*) = 0 from signup where n = 1"] {
        let text = format!("-- @setup\n{setup}\n-- @session a x2\n{session}\n{invariant}");
        assert_eq!(check(&text, Database::Postgres, &untrusted()).await.verdict, Verdict::Broken, "{text}");
    }
    is_restored(Database::Postgres, untrusted(), setup, session, "select n = 1 from signup").await;
}
