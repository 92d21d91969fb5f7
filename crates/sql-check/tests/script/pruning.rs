//! Pruning must not lose a final state.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use sql_check::{Database, Options, Report, Script};

use crate::{is_full_tier, options, try_check};

const SETUP: &str = "-- @setup
create table a (id int primary key, n int);
create table b (id int primary key, n int);
create table c (id int primary key, n int);
create table child (id int, n int, foreign key (id) references c (id) on delete cascade);
insert into a values (1, 1), (2, 2);
insert into b values (1, 3), (2, 4);
insert into c values (1, 5), (2, 6);
insert into child values (1, 7);
create view total as select sum(n) as n from a;
";

/// Compares the searches with and without pruning, and returns both numbers of runs.
async fn compare(text: &str, database: Database, max_runs: u64) -> Option<(u64, u64)> {
    let search = async |reduce: bool| -> Report {
        let options = Options { reduce, exhaustive: true, max_runs, ..options() };
        let text = format!("{text}\n-- @invariant none\nselect 1 = 1");
        try_check(&text, database, &options).await.unwrap_or_else(|failure| panic!("{failure}\n{text}"))
    };
    let (all, pruned) = (search(false).await, search(true).await);
    if !pruned.complete {
        return None;
    }
    // A search without pruning that was cut short still gives states that the pruned one must have.
    assert!(
        all.final_states.iter().all(|state| pruned.final_states.contains(state)),
        "{database} lost a state:\n{text}"
    );
    all.complete.then(|| {
        assert_eq!(all.final_states, pruned.final_states, "{database}:\n{text}");
        (all.runs, pruned.runs)
    })
}

fn statement(database: Database) -> impl Strategy<Value = String> {
    let table = || prop::sample::select(&["a", "b", "c", "child"][..]);
    let lock = if database == Database::Sqlite { "" } else { " for update" };
    (0..18, table(), table(), 1..3).prop_map(move |(kind, table, other, id)| match kind {
        0..=3 => format!("select coalesce(sum(n), 0) as v from {table} \\gset\nupdate {other} set n = :v + 1 where id = {id};"),
        4..=6 => format!("update {table} set n = n * 2 + {id} where id = {id};"),
        7 | 8 => format!("update {table} set n = n + 1 where id = {id} and 0 = (select count(*) from (select n from {other}) x where n > 7);"),
        14 | 15 => format!("select n from {table} where id = {id}{lock} \\gset\nupdate {other} set n = :n + 1 where id = 1;"),
        9 => format!("delete from {table} where id = {id};"),
        10 => format!("insert into {table} values ({}, 9);", id + 1),
        11 => format!("update {table} set n = :client_id where id = {id};"),
        12 => format!("select n from total \\gset\nupdate {table} set n = :n where id = {id};"),
        13 => format!("select id from {table} where n < 4;\n\\if :ROW_COUNT > 0\ndelete from {other} where id = {id};\n\\endif"),
        _ => format!("select count(*) as k from {table} where n > 4 \\gset\ninsert into child values (2, :k);"),
    })
}

fn script(database: Database) -> impl Strategy<Value = String> {
    let begins: &[&str] = match database {
        Database::Sqlite => &["", "", "begin;", "begin immediate;"],
        Database::Postgres => &[
            "",
            "begin;",
            "begin isolation level repeatable read;",
            "",
            "begin isolation level serializable;",
        ],
        Database::Mysql => &["", "begin;", "set transaction isolation level read uncommitted; begin;"],
    };
    let session = move |most: usize| {
        (prop::sample::select(begins), prop::collection::vec(statement(database), 1..=most), 0..2).prop_map(
            |(begin, body, retry)| {
                let commit = if begin.is_empty() { "" } else { "commit;" };
                format!("retry {retry}\n{begin}\n{}\n{commit}\n", body.join("\n"))
            },
        )
    };
    prop_oneof![
        3 => (session(2), session(1)).prop_map(|(p, q)| format!("{SETUP}-- @session p {p}-- @session q {q}")),
        1 => session(1).prop_map(|p| format!("{SETUP}-- @session p x2 {p}")),
        1 => (statement(database), statement(database)).prop_map(|(p, q)| format!("{SETUP}-- @session p x2\n{p}\n-- @session q\n{q}")),
    ]
}

async fn sweep<S: Strategy<Value = String>>(
    database: Database,
    script: fn(Database) -> S,
    scripts: usize,
    max_runs: u64,
) {
    let (scripts, max_runs) = if is_full_tier() { (scripts * 5, max_runs * 3) } else { (scripts, max_runs) };
    let mut runner =
        TestRunner::new_with_rng(Config::default(), TestRng::from_seed(RngAlgorithm::ChaCha, &[60; 32]));
    let mut counts = Vec::new();
    for _ in 0..scripts {
        let text = script(database).new_tree(&mut runner).unwrap().current();
        counts.extend(compare(&text, database, max_runs).await);
    }
    let (all, pruned): (u64, u64) =
        counts.iter().fold((0, 0), |sum, count| (sum.0 + count.0, sum.1 + count.1));
    println!(
        "{database}: {} of {scripts} scripts compared whole, {all} runs without pruning, {pruned} with",
        counts.len()
    );
    assert!(!counts.is_empty() && pruned < all);
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn generated_scripts_have_the_same_final_states_on_sqlite() {
    sweep(Database::Sqlite, script, 40, 300).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn generated_scripts_have_the_same_final_states_on_postgres() {
    sweep(Database::Postgres, script, 12, 100).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn generated_scripts_have_the_same_final_states_on_mysql() {
    sweep(Database::Mysql, script, 6, 50).await;
}

/// Statements on single rows, whose different orders often lead to equal states.
fn point_statement(database: Database) -> impl Strategy<Value = String> {
    let lock = if database == Database::Sqlite { "" } else { " for update" };
    (0..12, 1..3, 1..3).prop_map(move |(kind, id, other)| match kind {
        0..=2 => format!("update a set n = n + 1 where id = {id};"),
        3 => format!("update a set n = n where id = {id};"),
        4 => format!("update a set n = 3 - n where id = {id} and n < 3;"),
        5 | 6 => format!("select n from a where id = {id} \\gset\nupdate a set n = :n + 1 where id = {other};"),
        7 => format!("select n from a where id = {id}{lock} \\gset\nupdate b set n = :n where id = {other};"),
        8 => format!("update a set n = 2 where id = {id} and n = 1;\n\\if :ROW_COUNT = 0\nupdate b set n = n + 1 where id = 1;\n\\endif"),
        9 => format!("insert into b values ({}, 9);", id + 2),
        10 => format!("delete from a where id = {id};"),
        _ => format!("select id from a limit 1 \\gset\nupdate b set n = :id where id = {id};"),
    })
}

fn script_with_equal_states(database: Database) -> impl Strategy<Value = String> {
    let begins: &[&str] = match database {
        Database::Postgres => &["", "", "begin;", "begin;", "begin isolation level repeatable read;"],
        _ => &["", "begin;"],
    };
    let part = move |most: usize| {
        (prop::sample::select(begins), prop::collection::vec(point_statement(database), 1..=most)).prop_map(
            |(begin, body)| {
                format!("{begin}\n{}\n{}\n", body.join("\n"), if begin.is_empty() { "" } else { "commit;" })
            },
        )
    };
    let statement = move || point_statement(database);
    prop_oneof![
        (part(1), statement()).prop_map(|(p, q)| format!("{SETUP}-- @session p x2 retry 1\n{p}{q}")),
        (part(2), part(1), statement())
            .prop_map(|(p, q, r)| format!("{SETUP}-- @session p\n{p}-- @session q\n{q}{r}")),
        (statement(), statement())
            .prop_map(|(p, q)| format!("{SETUP}-- @session p x2\n{p}\n-- @session q\n{q}")),
    ]
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn skipping_visited_states_loses_none_on_sqlite() {
    sweep(Database::Sqlite, script_with_equal_states, 16, 200).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn skipping_visited_states_loses_none_on_postgres() {
    sweep(Database::Postgres, script_with_equal_states, 8, 100).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn skipping_visited_states_loses_none_on_mysql() {
    sweep(Database::Mysql, script_with_equal_states, 5, 60).await;
}

/// The final states of a search of at most `max_runs`, and the preemptions that it covered if it is unfinished.
async fn cut_short(text: &str, reduce: bool, max_runs: u64) -> (Vec<String>, Option<usize>) {
    let script =
        Script::parse(&format!("{text}\n-- @invariant none\nselect 1 = 1"), Some(Database::Sqlite)).unwrap();
    let options = Options { reduce, exhaustive: true, max_runs, ..options() };
    let report = sql_check::check(&script, &options, |_| ()).await.unwrap().report;
    (report.final_states, report.unfinished.and_then(|unfinished| unfinished.preemptions_covered))
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn the_covered_preemptions_hold_without_pruning() {
    let mut runner =
        TestRunner::new_with_rng(Config::default(), TestRng::from_seed(RngAlgorithm::ChaCha, &[67; 32]));
    let session =
        || prop::collection::vec(statement(Database::Sqlite), 1..=2).prop_map(|body| body.join("\n"));
    let scripts = (session(), session(), session())
        .prop_map(|(p, q, r)| format!("{SETUP}-- @session p\n{p}\n-- @session q\n{q}\n-- @session r\n{r}"));
    let mut claims = 0;
    for _ in 0..if is_full_tier() { 30 } else { 4 } {
        let text = scripts.new_tree(&mut runner).unwrap().current();
        let (states, Some(covered)) = cut_short(&text, true, 30).await else { continue };
        // Without pruning, the fewest runs that cover as much are exactly those with that many preemptions.
        let (mut too_few, mut enough) = (0, 128);
        while enough - too_few > 1 {
            let middle = (too_few + enough) / 2;
            *(if cut_short(&text, false, middle).await.1 >= Some(covered) {
                &mut enough
            } else {
                &mut too_few
            }) = middle;
        }
        let (all, _) = cut_short(&text, false, enough).await;
        assert!(all.iter().all(|state| states.contains(state)), "{covered} preemptions:\n{text}");
        claims += 1;
    }
    assert!(claims > 0);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn equal_rows_are_not_enough_for_equal_states() {
    let touch = |id: u8| format!("update a set n = n where id = {id};");
    for (first, second) in [
        // The order of the updates decides which row lies first.
        (format!("{}\nselect id from a limit 1 \\gset\nupdate b set n = :id where id = 1;", touch(1)), touch(2)),
        // A snapshot from before an update that changed nothing still conflicts with it.
        (
            "begin isolation level repeatable read; select n from b; select n from a; update a set n = 7 where id = 1; commit;".into(),
            touch(1),
        ),
    ] {
        let text = format!("{SETUP}-- @session p\n{first}\n-- @session q\n{second}");
        assert!(compare(&text, Database::Postgres, 200).await.is_some(), "{text}");
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn three_sessions_on_three_rows_need_few_runs() {
    let updates: String = (1..=3).map(|id| format!("update a set n = n + 1 where id = {id};\n")).collect();
    let text = format!(
        "{SETUP}insert into a values (3, 3);\n-- @session p x3\n{updates}-- @invariant all\nselect sum(n) = 15 from a"
    );
    for database in Database::ALL {
        let report = try_check(&text, database, &options()).await.unwrap();
        assert!(report.complete && report.runs <= 150, "{database}: {report:?}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn hidden_dependencies_are_conflicts() {
    let function = "create function f() returns int language sql as 'select sum(n)::int from a';";
    let trigger = "create function g() returns trigger language plpgsql as
        'begin new.n = (select sum(n) from a); return new; end';
        create trigger g before update on b for each row execute function g();";
    let default = format!("{function} alter table b alter n set default f();");
    let sequence = "create sequence s; alter table a alter n set default nextval('s'); alter table b alter n set default nextval('s');";
    let change_a = "update a set n = 50;";
    for (more, first, second) in [
        ("", change_a, "update b set n = (select n from total);"),
        (function, change_a, "update b set n = f();"),
        (trigger, change_a, "update b set n = 0;"),
        (&default, change_a, "insert into b (id) values (3);"),
        (
            "create table heir () inherits (a);",
            "insert into heir values (3, 3);",
            "update b set n = (select sum(n) from a);",
        ),
        (sequence, "insert into a (id) values (3);", "insert into b (id) values (3);"),
        ("", "delete from c where id = 1;", "update b set n = (select count(*) from child);"),
        (
            "",
            change_a,
            "begin isolation level repeatable read; select 1; update b set n = (select sum(n) from a); commit;",
        ),
    ] {
        let text = format!("{SETUP}{more}\n-- @session p\n{first}\n-- @session q\n{second}");
        assert!(compare(&text, Database::Postgres, 100).await.is_some(), "{text}");
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn pruning_of_locks_and_logs_loses_no_state() {
    const DOUBLE: &str =
        "select n from a where id = 1 \\gset\nupdate a set n = :n * 2 + :client_id where id = 1;";
    const LOG_SETUP: &str = "-- @setup\ncreate table a (id int primary key, n int); insert into a values (1, 1); create table log (n int);\n";
    const WATCH: &str = "insert into log select n from a where id = 1;";
    let within = |begin: &str| format!("{begin}\n{DOUBLE}\ncommit;");
    let locked = within("begin; select pg_advisory_xact_lock(1);");
    for (first, second) in [
        (locked.clone(), locked.clone()),
        (locked.clone(), within("begin; select pg_advisory_xact_lock(2);")),
        (within("begin; lock table a;"), format!("begin; {WATCH} {WATCH} commit;")),
        (within("begin isolation level serializable;"), format!("{WATCH} {WATCH}")),
        (
            format!("{WATCH} update a set n = 7 where id = 1;"),
            format!("{WATCH} update a set n = 8 where id = 1;"),
        ),
    ] {
        let text = format!("{LOG_SETUP}-- @session p\n{first}\n-- @session q\n{second}");
        let (all, pruned) = compare(&text, Database::Postgres, 300).await.expect(&text);
        assert!(pruned < all, "{text}");
    }
}

#[tokio::test]
async fn four_identical_buyers_need_few_runs() {
    let text = "-- @setup\ncreate table stock (amount int);\ninsert into stock values (4);\n-- @session buyer x4\n\
        select amount from stock \\gset\nupdate stock set amount = :amount - 1;\n\
        -- @invariant sold out\nselect amount = 0 from stock";
    let report = try_check(text, Database::Sqlite, &Options { exhaustive: true, ..options() }).await.unwrap();
    assert_eq!((report.complete, report.final_states.len()), (true, 4));
    assert!(report.runs <= 150, "{}", report.runs);
}
