//! Tests row changes, differences, resets and dumps against a real PostgreSQL.

use serde_json::json;
use typed_index_collections::ti_vec;

use super::Database;
use super::testing::{
    Client, select, set_up, superuser_url, text, unique_name, with_both_logins, with_database, with_login,
    with_saved,
};
use crate::limits::{CELL_CHARACTERS_MAX, DIFFERENCE_ROWS_MAX, TRANSACTION_CHANGES_MAX};
use crate::step::ids::ColumnId;
use crate::step::rows::RowChange;

fn described(changes: &[RowChange]) -> Vec<String> {
    let describe = |change: &RowChange| {
        format!("{}: {} > {}", change.table.name, text(change.old.as_slice()), text(change.new.as_slice()))
    };
    changes.iter().map(describe).collect()
}

async fn differences(database: &mut Database) -> Vec<String> {
    let differences = database.differences().await.unwrap();
    differences
        .iter()
        .map(|one| format!("{}: {} > {}", one.table.name, text(&one.removed), text(&one.added)))
        .collect()
}

/// A checksum of each table's rows, and the state of each sequence.
async fn state(database: &mut Database) -> Vec<String> {
    let mut state =
        vec![select(database, "select sequencename, last_value from pg_sequences order by 1").await];
    for table in database.tables().all() {
        let sum = format!("select count(*), sum(hashtext(row(t.*)::text)) from only {} t", table.sql);
        state.push(format!("{} {}", table.name, select(database, &sum).await));
    }
    state
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn changes_come_in_order_with_cascades_and_deferred_triggers() {
    let setup = "create table parent (id int primary key); insert into parent values (1);
        create table child (id int references parent on delete cascade); insert into child values (1);
        create table audit (note text);
        create function audit() returns trigger language plpgsql as
            $$ begin insert into public.audit values (''); return null; end $$;
        create constraint trigger audit after delete on parent initially deferred for each row execute function audit()";
    with_both_logins(setup, async |database, client| {
        let changes = client
            .run("set client_min_messages = error; set search_path = ''; begin; delete from public.parent")
            .await;
        assert_eq!(described(&changes), ["parent: 1 > ", "child: 1 > "]);
        assert_eq!(differences(database).await, [""; 0]);
        assert_eq!(client.run("commit").await[0].new, Some(ti_vec![Some(String::new())]));
        assert_eq!(differences(database).await, ["audit:  > ", "child: 1 > ", "parent: 1 > "]);
        assert!(database.restore().await.unwrap());
        assert_eq!(differences(database).await, [""; 0]);
        assert_eq!(select(database, "select count(*) from audit").await, "0");
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn cells_do_not_depend_on_the_settings_of_the_connection() {
    let setup = "create table t (at timestamptz, span interval, bytes bytea, real float8, word text, nothing int, long text)";
    with_saved(&superuser_url(), setup, async |database, client| {
        client
            .run("set timezone = 'Asia/Tokyo'; set datestyle = german; set bytea_output = escape; set extra_float_digits = -5;
                  set intervalstyle = iso_8601; set client_encoding = latin1")
            .await;
        let insert = format!(
            r#"insert into t select '2020-01-02 03:04Z', '1 day', 'a', 1 / 3::float8, chr(9731) || '",\ ()', null,
                   repeat('"a,', {CELL_CHARACTERS_MAX}) || n from generate_series(1, 2) n"#
        );
        let mut rows: Vec<_> = client.run(&insert).await.into_iter().filter_map(|change| change.new).collect();
        let expected = r#"2020-01-02 03:04:00+00|1 day|\x61|0.3333333333333333|☃",\ ()|NULL|"a,"a,"#;
        assert!(text(&rows[..1]).starts_with(expected), "{rows:?}");
        assert!(text(&rows[..1]).ends_with('…') && text(&rows[..1]).len() < 400);
        assert_ne!(rows[0], rows[1]);
        let mut added = database.differences().await.unwrap().remove(0).added;
        rows.sort();
        added.sort();
        assert_eq!(added, rows);
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_transaction_reports_a_limited_number_of_rows() {
    with_saved(&superuser_url(), "create table a (n int); create table b (n int)", async |database, client| {
        let sql = format!("insert into a select generate_series(0, {DIFFERENCE_ROWS_MAX}); insert into b values (1), (1)");
        let changes = client.run(&sql).await;
        assert_eq!(described(&changes[TRANSACTION_CHANGES_MAX..]), ["a:  > ", "b:  > "]);
        assert_eq!(described(&client.run("insert into b values (2)").await), ["b:  > 2"]);
        let [a, b] = &database.differences().await.unwrap()[..] else { panic!("two tables differ") };
        assert_eq!((a.added.len(), a.is_truncated), (DIFFERENCE_ROWS_MAX, true));
        assert_eq!((text(&b.added).as_str(), b.is_truncated), ("1; 1; 2", false));
        let shown = database.rows_of(&a.table).await.unwrap();
        assert_eq!((shown.rows.len(), shown.truncated), (sql_check::limits::ROWS_MAX, true));
        assert!(database.restore().await.unwrap());
        assert_eq!(select(database, "select count(*) from a").await, "0");
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_service_does_not_notice_the_log() {
    let role = unique_name();
    let setup = format!(
        "create table a (id serial); create table b (id serial); create role {role}; grant insert on a to {role}"
    );
    with_saved(&superuser_url(), &setup, async |database, first| {
        let mut second = Client::connect(database).await;
        first.run("begin isolation level serializable; insert into a default values").await;
        second.run("begin isolation level serializable; insert into b default values").await;
        assert_eq!(differences(database).await, [""; 0]);
        first.run("do $$ begin assert lastval() = 1; end $$; commit").await;
        second.run("commit").await;
        let changes = first.run(&format!("set role {role}; insert into a values (7)")).await;
        assert_eq!(described(&changes), ["a:  > 7"]);
    })
    .await;
}

const AWKWARD_SCHEMA: &str = r#"
create domain positive as int check (value > 0); create domain amount as positive;
create table kind (id int primary key); insert into kind values (1), (2);
create table account (
    gone int, id int generated always as identity primary key, email text unique, kind int references kind on delete cascade,
    balance amount, doubled int generated always as (balance * 2) stored
);
alter table account drop gone;
insert into account (email, kind, balance) select n, 1, 5 from generate_series(1, ROWS) n;
create table card (id serial, account int references account on delete cascade, primary key (account, id));
insert into card (account) values (1), (2), (3);
create table loan (account int references account on delete restrict); insert into loan values (1);
create schema "odd $$ 'schema";
create table "odd $$ 'schema"."no ""key" (t int, "saved, %s" text);
insert into "odd $$ 'schema"."no ""key" select n % 50 + n / 100 * 50, 'same' from generate_series(1, ROWS) n;
create table event (id int generated by default as identity, day int) partition by range (day);
create table early partition of event for values from (0) to (10); create table late partition of event default;
insert into event (day) select n % 20 from generate_series(1, 2 * ROWS) n;
create table empty ();
create function refuse() returns trigger language plpgsql as $$ begin raise 'the reset fired a trigger'; end $$;
create trigger refuse before insert on account for each row when (new.id = 1) execute function refuse();
alter table account enable always trigger refuse;
alter table account enable row level security, force row level security;
create policy first_accounts on account using (id < 9 or id > ROWS)"#;

const AWKWARD_RUN: &str = r#"
update account set email = 'swap' where id = 1; update account set email = '1' where id = 2;
update account set email = '2', balance = 6 where id = 1; delete from account where id = 3;
insert into account (email, kind, balance) values ('3', 2, 1); update kind set id = id;
delete from "odd $$ 'schema"."no ""key" where ctid = (select min(ctid) from "odd $$ 'schema"."no ""key" where t = 7);
update event set day = 15 where id = 1; insert into event (day) values (1); insert into empty default values;
savepoint lost; delete from card; rollback to lost"#;

async fn restores_the_awkward_schema(rows: usize, is_copied: bool) {
    with_both_logins(&AWKWARD_SCHEMA.replace("ROWS", &rows.to_string()), async |database, client| {
        let saved = state(database).await;
        let tables = database.tables();
        let table = |name: &str| tables.all().iter().find(|table| table.name == name).unwrap();
        assert_eq!(database.reset.as_ref().unwrap().is_copied(table("account").oid), is_copied);
        assert_eq!(table("card").key, [1, 0].map(ColumnId::new));
        assert_eq!(table("account").columns.raw[3].type_oid, table("kind").columns.raw[0].type_oid);
        let is_sequence =
            |name: &str| table(name).columns.iter().map(|column| column.is_sequence).collect::<Vec<_>>();
        assert_eq!([is_sequence("card"), is_sequence("early")], [[true, false]; 2]);
        let mut first = None;
        for _ in 0..3 {
            for change in client.run(&format!("begin; {AWKWARD_RUN}; commit")).await {
                database.note_written(change.table.oid);
            }
            let found = differences(database).await;
            assert_eq!(found[0], r#""odd $$ 'schema"."no ""key": 7|same > "#);
            assert_eq!(found.len(), 6, "{found:?}");
            assert_eq!(*first.get_or_insert_with(|| found.clone()), found);
            assert!(database.restore().await.unwrap());
            assert_eq!(state(database).await, saved);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn small_tables_are_copied_back() {
    restores_the_awkward_schema(20, true).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_changes_of_large_tables_are_undone() {
    restores_the_awkward_schema(4_000, false).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_reset_compacts_a_small_table_that_has_several_pages() {
    with_both_logins("create table task (id int) with (fillfactor = 10)", async |database, client| {
        let pages = "select pg_relation_size('task') / 8192";
        client.run("insert into task select generate_series(1, 30)").await;
        assert_eq!(select(database, pages).await, "2");
        assert!(database.restore().await.unwrap());
        assert_eq!(select(database, pages).await, "0");
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_reset_leaves_the_other_rows_of_a_large_table_alone() {
    let setup = "create table stock (id int primary key, amount int); insert into stock select generate_series(0, 99), 5;
        create table orders (id bigserial primary key, product int references stock);
        insert into orders (product) select 1 from generate_series(1, 5000); analyze";
    with_both_logins(setup, async |database, client| {
        let versions = "select count(*), sum(xmin::text::int8) from orders";
        let saved = (state(database).await, select(database, versions).await);
        for _ in 0..3 {
            client
                .run("update stock set amount = 4 where id = 1; insert into orders (product) values (0)")
                .await;
            database.suspect_all();
            assert!(database.restore().await.unwrap());
        }
        assert_eq!((state(database).await, select(database, versions).await), saved);
        client.run("truncate orders").await;
        assert!(database.differences().await.unwrap()[0].is_truncated);
        assert!(!database.restore().await.unwrap());
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_small_table_keeps_the_order_of_its_rows_and_survives_truncate() {
    with_both_logins(
        "create table t (n int); insert into t values (3), (1), (2)",
        async |database, client| {
            for _ in 0..30 {
                client.run("update t set n = 4 where n = 3; insert into t values (0)").await;
                assert_eq!(select(database, "table t").await, "1; 2; 4; 0");
                assert!(database.restore().await.unwrap());
            }
            let changes =
                client.run("insert into t values (8); truncate t; insert into t values (1), (9)").await;
            assert_eq!(described(&changes[..2]), ["t:  > 8", "t:  > "]);
            assert_eq!(differences(database).await, ["t: 2; 3 > 9"]);
            assert!(database.restore().await.unwrap());
            assert_eq!(select(database, "table t").await, "3; 1; 2");
        },
    )
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_changed_schema_cannot_be_restored() {
    with_saved(&superuser_url(), "create table t (n int)", async |database, client| {
        for (change, undo) in [
            ("create table u ()", "drop table u"),
            ("alter table t rename n to m", "alter table t rename m to n"),
            ("alter table t alter n type int8", "alter table t alter n type int"),
            ("alter table t disable trigger user", r#"alter table t enable always trigger "!interleave_row", enable always trigger "!interleave_truncate""#),
        ] {
            client.run(change).await;
            assert!(!database.restore().await.unwrap(), "{change}");
            client.run(&format!("{undo}; create temp table if not exists scratch (id serial)")).await;
            assert!(database.restore().await.unwrap(), "{undo}");
        }
        assert_eq!(described(&client.run("alter table t add m int; insert into t values (1, 2)").await), ["t:  > "]);
        assert!(!database.restore().await.unwrap());
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn large_objects_views_and_cached_sequences_are_restored() {
    let setup = "select lo_from_bytea(1, 'one'), lo_from_bytea(2, 'two'); create sequence s cache 20;
        create table t (n int); create materialized view stale as table t; insert into t values (1);
        create materialized view fresh as table t; create unique index on fresh (n);
        create materialized view clock as select clock_timestamp()";
    with_both_logins(setup, async |database, client| {
        for refresh in ["fresh", "concurrently fresh", "clock"] {
            client
                .run(&format!(
                    "select lo_put(1, 0, 'longer'), lo_unlink(2), lo_create(0); insert into t values (2);
                     refresh materialized view {refresh}; do $$ begin assert nextval('s') = 1; end $$"
                ))
                .await;
            assert!(database.restore().await.unwrap());
            let objects = "select encode(lo_get(oid), 'escape') from pg_largeobject_metadata order by oid";
            assert_eq!(select(database, objects).await, "one; two");
            assert_eq!(select(database, "table fresh").await, "1");
        }
        client.run("refresh materialized view stale").await;
        assert!(database.restore().await.unwrap_err().to_string().contains("view stale"));
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn invariants_read_the_lists_whatever_the_login_is_called() {
    let test = async |database: &mut Database, client: &mut Client| {
        client.run("create table if not exists note (n int)").await;
        assert!(database.restore().await.unwrap());
        let published = [json!({"destination": "credited", "body": {"n": 1}})];
        database.set_lists(&[json!({"status": 201})], &[], &published).await.unwrap();
        let sql = "select (select status from Interleave.responses) = 201 and length('interleave.calls') = 16
            and not exists (select from interleave.calls) and (select number from interleave.published) = 1";
        assert_eq!(database.invariant("lists", sql).await.unwrap().unwrap().0.returned, "true");
    };
    with_saved(&superuser_url(), "create table note (n int)", &test).await;
    with_login("interleave", async |url| with_saved(url, "create table note (n int)", &test).await).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_query_waits_for_no_lock_and_survives_its_errors() {
    with_database(&superuser_url(), async |database| {
        set_up(database, "create table t (n int); insert into t values (null)").await;
        let mut client = Client::connect(database).await;
        client.run("begin; lock t").await;
        assert!(database.query("table t").await.unwrap().unwrap_err().message.contains("55P03"));
        client.run("commit").await;
        assert!(database.query("select repeat('x', 20000000)").await.unwrap().is_err());
        assert_eq!(database.query("table t").await.unwrap().unwrap(), [ti_vec![None]]);
    })
    .await;
}

const DUMP: &str = r#"\restrict key
SET transaction_timeout = 0;
SET setting_of_the_future = 0;
SELECT pg_catalog.set_config('search_path', '', false);
DROP DATABASE shop;
CREATE DATABASE shop WITH TEMPLATE = template0 ENCODING = 'UTF8';
ALTER DATABASE shop OWNER TO absent;
ALTER DATABASE shop SET "TimeZone" TO 'Asia/Tokyo';
\connect -reuse-previous=on "dbname='shop'"
CREATE FUNCTION public.help() RETURNS text LANGUAGE sql AS $_$ select '
COPY public.t (n) FROM stdin;
\restrict this
GRANT ALL ON t TO absent;' $_$;
CREATE TABLE public.t (n integer, note text);
ALTER TABLE public.t
    OWNER TO absent;
COPY public.t (n, note) FROM stdin;
1	it's\ta "$$
2	\N
\.

GRANT SELECT ON TABLE public.t TO absent;
GRANT SELECT ON TABLE public.t TO pg_monitor;
ALTER DEFAULT PRIVILEGES FOR ROLE absent IN SCHEMA public GRANT ALL ON TABLES TO pg_monitor;
\unrestrict key
"#;

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_dump_of_another_server_is_loaded_unchanged() {
    with_login(&unique_name(), async |url| {
        with_database(url, async |database| {
            let error = database.set_up(&format!("{DUMP}select nothing")).await.unwrap().unwrap();
            assert_eq!(error.lines_before, DUMP.lines().count(), "{error:?}");
            set_up(database, DUMP).await;
            assert_eq!(select(database, "table t").await, "1|it's\ta \"$$; 2|NULL");
            let facts = "select current_setting('timezone'), has_table_privilege('pg_monitor', 't', 'select'), length(help())";
            assert_eq!(select(database, facts).await, "Asia/Tokyo|true|71");
            assert!(database.set_up("grant select on t to absent").await.unwrap().is_some());
        })
        .await;
    })
    .await;
}
