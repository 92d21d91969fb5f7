//! Generated sessions give the same results in `check`, in `play` and through a plain driver.
//!
//! Two more sessions race on a table of their own, and break the invariant in every order but the first. So the
//! counterexample shows the generated sessions on reused connections and restored rows.

use proptest::prelude::Strategy;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use sql_check::{Database, Options, Script, Step};

use crate::plain::{Plain, Rows};
use crate::{check, options, unique};

const RACE: &str =
    "-- @session double\nupdate turn set n = n * 2;\n-- @session add\nupdate turn set n = n + 1;
-- @invariant doubled first\nselect n <= 1 from turn;";

/// Statements are separated by `|`. A query that ends with `as v` is stored, and a later `:v` stands for it.
struct Dialect {
    setup: &'static [&'static str],
    pieces: &'static [&'static str],
    /// Each session starts with these, which look at its connection.
    first: &'static str,
}

const ROWS: [&str; 8] = [
    "create table turn (n int)",
    "insert into turn values (0)",
    "insert into parent (name, n) values ('b', 7), ('a', 3), ('gone', 0)",
    "delete from parent where name = 'gone'",
    "insert into child (parent, n) values (2, 5), (1, 4), (2, 1)",
    "create table bag (n int)",
    "create index bag_n on bag (n)",
    "insert into bag values (3), (1), (2)",
];
const COMMON: [&str; 16] = [
    "insert into parent (name, n) values ('c', 1)",
    "insert into parent (name, n) select concat('n', count(*)), 2 from parent",
    "insert into child (parent, n) select min(id), 9 from parent",
    "update parent set n = n + 1",
    "update parent set n = n where id = 1",
    "update child set n = n * 2 where parent = 2",
    "delete from parent where id = 2",
    "delete from bag where n = 1|insert into bag values (0)",
    "update bag set n = n + 10 where n = 3",
    "begin|insert into parent (name, n) values ('undone', 1)|rollback",
    "begin|update parent set n = 0|savepoint s|delete from child|rollback to savepoint s|commit",
    "select * from totals order by 1",
    "select upper(name), length(name), abs(-n), coalesce(null, n), replace(name, 'a', 'z') from parent order by id",
    "select max(n) as v from parent|select :v / 2, :v * 3, 1-:v",
    "select min(name) as v from parent|select concat(:v, '!')",
    "select count(*) as v from child|select :v * 1000000000",
];
const LAST: &str = "select * from parent|select * from child|select * from audit|select * from bag";
const TOTALS: &str = "create view totals as select parent, sum(twice) as total from child group by parent";

const SQLITE: Dialect = Dialect {
    setup: &[
        "create table parent (id integer primary key autoincrement, name text unique, n int)",
        "create table child (id integer primary key, parent int references parent on delete cascade, n int, twice int as (n * 2) stored)",
        "create table audit (id integer primary key, name text)",
        "create trigger noted after insert on parent begin insert into audit (name) values (new.name); end",
    ],
    pieces: &[
        "select last_insert_rowid(), changes(), total_changes()",
        "insert or ignore into parent (name) values ('a')|select last_insert_rowid(), changes()",
        "insert or replace into parent (name, n) values ('a', 8)|select last_insert_rowid()",
        "select rowid, n from bag",
        "select * from sqlite_sequence",
        "create temp table if not exists note (n int)|insert into note values (1)|select count(*) from note",
        "pragma foreign_keys = off",
        "select 1.5 as v|select :v / 2, typeof(:v)",
    ],
    first: "select last_insert_rowid(), changes(), total_changes()",
};

const POSTGRES: Dialect = Dialect {
    setup: &[
        "create table parent (id serial primary key, name text unique, n int)",
        "create table child (id int generated always as identity primary key, parent int references parent on delete cascade, n int, twice int generated always as (n * 2) stored)",
        "create table audit (id bigserial, name text)",
        "create function note() returns trigger language plpgsql as 'begin insert into audit (name) values (new.name); return new; end'",
        "create trigger noted after insert on parent for each row execute function note()",
        "create sequence ticket cache 5",
    ],
    pieces: &[
        "select nextval('ticket')|select currval('ticket'), lastval()",
        "select currval('ticket')",
        "insert into parent (name) values ('a') on conflict do nothing|select currval('parent_id_seq')",
        "update parent set n = 1 returning id",
        "set app.tenant = 'acme'|select current_setting('app.tenant')",
        "begin|set local app.tenant = 'local'|commit|select current_setting('app.tenant', true)",
        "set time zone 'Asia/Tokyo'|select to_timestamp(0)::text",
        "select pg_try_advisory_lock(1)::int",
        "prepare counted as select count(*) from parent|execute counted|deallocate counted",
        "create temp table if not exists memo (n int)|insert into memo values (1)|select count(*) from memo",
        "select 10::numeric as v|select :v / 4",
        "select interval '36 hours' as v|select (:v * 2)::text",
    ],
    first: "select current_setting('app.tenant', true), current_setting('lock_timeout'), pg_advisory_unlock(1)::int",
};

const MYSQL: Dialect = Dialect {
    setup: &[
        "create table parent (id int auto_increment primary key, name varchar(20) unique, n int)",
        "create table child (id int auto_increment primary key, parent int, n int, twice int as (n * 2) stored, foreign key (parent) references parent (id) on delete cascade)",
        "create table audit (id int auto_increment primary key, name varchar(20))",
        "create trigger noted after insert on parent for each row insert into audit (name) values (new.name)",
    ],
    pieces: &[
        "select last_insert_id()",
        "insert ignore into parent (name) values ('a')|select last_insert_id(), row_count()",
        "update parent set n = n + 1|select row_count()",
        "insert into parent (name, n) values ('a', 1) on duplicate key update n = n + 1|select row_count()",
        "select name from parent order by id|select found_rows()",
        "set @a = coalesce(@a, 0) + 1|select @a",
        "select count(*) into @a from child|select @a",
        "set session div_precision_increment = 2|select 1 / 3",
        "select get_lock('generated', 0), release_lock('generated'), is_free_lock('generated')",
        "lock tables bag write|update bag set n = n + 1|select count(*) from bag|unlock tables",
        "create temporary table if not exists note (n int)|insert into note values (1)|select count(*) from note",
        "select 2.50 as v|select :v * 2",
    ],
    first: "select last_insert_id(), @a, 1 / 3",
};

/// A statement's rows and, for a write, their count; none after an error.
type Outcome = Option<(Rows, Option<u64>)>;

fn is_write(sql: &str) -> bool {
    ["insert", "update", "delete"].iter().any(|verb| sql.starts_with(verb))
}

fn is_stored(sql: &str) -> bool {
    sql.ends_with(" as v") || sql.contains(" as v from ")
}

fn outcomes(steps: &[Step]) -> Vec<(String, Outcome)> {
    let own = steps.iter().filter(|step| step.session.starts_with("generated") && !step.implicit);
    let outcome = |step: &Step| {
        step.error.is_none().then(|| (step.rows.clone(), step.row_count.filter(|_| is_write(&step.sql))))
    };
    own.map(|step| (step.session.clone(), outcome(step))).collect()
}

/// Runs each session on a new connection. An error ends it, as an exception would.
async fn plainly(
    database: Database,
    setup: &[&str],
    sessions: &[(String, Vec<&str>)],
) -> Vec<(String, Outcome)> {
    let folder = tempfile::tempdir().unwrap();
    let (mut name, mut admin) = (folder.path().join("plain.db").display().to_string(), None);
    if database != Database::Sqlite {
        name = unique("plain");
        admin.insert(Plain::admin(database).await).must(&format!("create database {name}")).await;
    }
    let (mut connection, mut all) = (Plain::open(database, Some(&name)).await, Vec::new());
    for sql in setup {
        connection.must(sql).await;
    }
    for (session, statements) in sessions {
        // The server ends a closed connection's locks a moment later.
        if database == Database::Postgres {
            connection.run("rollback; select pg_advisory_unlock_all()").await.unwrap();
        }
        std::mem::replace(&mut connection, Plain::open(database, Some(&name)).await).close().await;
        let mut stored = "";
        for sql in statements {
            let result = connection.run(&sql.replace(":v", &format!("({stored})"))).await.ok();
            stored = if is_stored(sql) { sql } else { stored };
            all.push((session.clone(), result.map(|(rows, count)| (rows, is_write(sql).then_some(count)))));
            if all.last().is_some_and(|(_, outcome)| outcome.is_none()) {
                break;
            }
        }
    }
    connection.close().await;
    if let Some(mut admin) = admin {
        admin.must(&format!("drop database {name}")).await;
    }
    all
}

async fn compare(database: Database, dialect: &Dialect, scripts: usize) {
    let is_full_tier = test_support::is_full_tier();
    let setup = [dialect.setup, &[TOTALS], &ROWS].concat();
    let pieces = proptest::collection::vec(select([&COMMON, dialect.pieces, dialect.pieces].concat()), 3..9);
    let mut runner = TestRunner::deterministic();
    for number in 0..scripts * if is_full_tier { 10 } else { 1 } {
        let mut text = format!("-- @setup\n{};\n", setup.join(";\n"));
        let mut sessions = Vec::new();
        for name in ["generated_a", "generated_b"] {
            let pieces =
                [vec![dialect.first], pieces.new_tree(&mut runner).unwrap().current(), vec![LAST]].concat();
            let statements = Vec::from_iter(pieces.into_iter().flat_map(|piece| piece.split('|')));
            text.push_str(&format!("-- @session {name}\n"));
            text.extend(
                statements
                    .iter()
                    .map(|sql| format!("{sql}{}\n", if is_stored(sql) { " \\gset" } else { ";" })),
            );
            sessions.push((name.to_owned(), statements));
        }
        text.push_str(RACE);
        // With a binary log, MySQL lets only an administrator create triggers.
        let untrusted = number % 2 == 1 && database != Database::Mysql;
        let options = Options { untrusted, reduce: false, max_runs: 6, ..options() };
        let report = check(&text, database, &options).await;
        let checked = outcomes(&report.counterexample);
        assert!(report.runs > 1 && !checked.is_empty(), "{database}: no later run is shown\n{text}");
        sessions.sort_by_key(|(name, _)| *name != checked[0].0);
        let plain = plainly(database, &setup, &sessions).await;
        let script = Script::parse(&text, Some(database)).unwrap();
        let played =
            outcomes(&sql_check::play(&script, &options, &report.choices).await.unwrap().interleaving.steps);
        for (how, ours) in [("check", checked), ("play", played)] {
            let differs = ours.iter().zip(&plain).position(|(ours, plain)| ours != plain);
            let shown = differs.map(|index| (index, &ours[index], &plain[index]));
            assert!(
                ours == plain,
                "{database}, script {number}: {how} and the driver differ: {shown:?}\n{text}"
            );
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn generated_sessions_match_a_plain_driver_on_sqlite() {
    compare(Database::Sqlite, &SQLITE, 30).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn generated_sessions_match_a_plain_driver_on_postgres() {
    compare(Database::Postgres, &POSTGRES, 6).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn generated_sessions_match_a_plain_driver_on_mysql() {
    compare(Database::Mysql, &MYSQL, 10).await;
}
