//! What runs as it would for a real client, and what makes a verdict undecided.

use sql_check::Database::{Mysql, Postgres, Sqlite};
use sql_check::Verdict::{Broken, Holds, Undecided};
use sql_check::{Database, Script, Verdict};

use crate::{check, with_table};

async fn assert_verdict(database: Database, text: &str, expected: Verdict, cause: &str) {
    let report = check(text, database).await;
    assert_eq!(report.verdict, expected, "{database}:\n{text}\n{report:?}");
    assert!(report.incomplete_reason.clone().unwrap_or_default().contains(cause), "{text}\n{report:?}");
}

/// Two copies of a session that must both add one to the first row. `more` is further setup.
fn counting(more: &str, session: &str) -> String {
    with_table(&format!(
        "a x2\n{session}\n-- @invariant counted\nselect n = 2 from t where id = 1;\n-- @setup\n{more}"
    ))
}

const ADD: &str = "update t set n = n + 1 where id = 1;";

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn what_is_not_modelled_is_undecided() {
    let two = "create function f() returns void language sql as 'update t set n = n where id = 2; update t set n = n where id = 1';";
    let trigger = "create table log (n int); create function g() returns trigger language plpgsql as $$ begin \
        if (select count(*) from log) = 0 then insert into log values (1); end if; return new; end $$; \
        create trigger g after update on t for each row execute function g();";
    for (database, more, session, cause) in [
        (Postgres, two, "select f();", "f runs several statements"),
        (Postgres, trigger, "", "g runs several statements"),
        (Postgres, "", "do $$ begin for i in 1..2 loop update t set n = n; end loop; end $$;", "DO block"),
        (Postgres, "", "vacuum t;", "VACUUM is not"),
        (Postgres, "", "select lo_create(0);", "lo_create"),
        (Mysql, "", "/*!80000 select 1 */;", "executable comment"),
        (Sqlite, "", "select id from t order by random() limit 1;", "random number"),
        (
            Postgres,
            "alter table t add until timestamptz;",
            "update t set until = now() + interval '1 minute' where until < now();",
            "until is a deadline",
        ),
    ] {
        assert_verdict(database, &counting(more, &format!("{session}\n{ADD}")), Undecided, cause).await;
    }
    assert_verdict(
        Sqlite,
        &with_table(&format!("a\n{ADD}\n-- session b\n{ADD}")),
        Undecided,
        "only one connection",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_parent_need_not_have_children() {
    let child = "create table child (id int primary key, t int, n int, foreign key (t) references t (id));";
    for database in Database::ALL {
        let by_parent = counting(child, &format!("{ADD}\nupdate child set n = 0 where t = 1;"));
        assert_verdict(database, &by_parent, Holds, "").await;
    }
    let by_key = counting(child, &format!("{ADD}\nupdate child set n = 0 where id = 1;"));
    assert_verdict(Sqlite, &by_key, Undecided, "matched no row").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_default_stress_finds_a_race_inside_a_commit() {
    let text = "-- @setup
        create table seat (who int);
        create function only_one() returns trigger language plpgsql as $$ begin
            if (select count(*) from seat) > 1 then raise exception 'taken'; end if;
            perform pg_sleep(0.02);
            return null;
        end $$;
        create constraint trigger only_one after insert on seat initially deferred
            for each row execute function only_one();
        -- @session a x2
        insert into seat values (1);
        -- @invariant one seat
        select count(*) <= 1 from seat";
    let report = check(text, Postgres).await;
    assert!(report.verdict == Broken && report.stress_runs > 0 && report.choices.is_empty(), "{report:?}");
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn code_with_one_statement_on_each_path_holds() {
    let audit = "create table log (n int); create function g() returns trigger language plpgsql as $$ begin \
        if new.n > 1 then insert into log values (1); else insert into log values (2); end if; return new; end $$; \
        create trigger g after update on t for each row execute function g();";
    assert_verdict(Postgres, &counting(audit, ADD), Holds, "").await;
    assert_verdict(Mysql, &counting(&format!("create procedure p() {ADD}"), "call p();"), Holds, "").await;
    let prepared = "prepare s from 'update t set n = n + 1 where id = 1'; execute s;";
    assert_verdict(Mysql, &counting("", prepared), Holds, "").await;
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_tested_error_does_not_end_the_session() {
    for (database, state) in [(Sqlite, "23505"), (Postgres, "23505"), (Mysql, "23000")] {
        let session = format!(
            "insert into t values (1, 0);\n\\if :SQLSTATE in ('40P01', {state}) and :ERROR\n{ADD}\n\\endif"
        );
        assert_verdict(database, &counting("", &session), Holds, "").await;
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn commit_rolls_back_after_a_tested_error_on_postgres() {
    let session =
        format!("begin;\n{ADD}\ninsert into t values (:client_id + 2, 0);\n\\if :ERROR\n\\endif\ncommit;");
    let text = with_table(&format!("a x2\n{session}"));
    assert_verdict(Postgres, &text, Holds, "").await;
    assert_verdict(Mysql, &counting("", &session), Holds, "").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_tested_serialization_failure_can_retry() {
    let session = format!(
        "begin isolation level repeatable read;\n{ADD}\n\\if :SQLSTATE = '40001'\n\\retry\n\\endif\ncommit;"
    );
    assert_verdict(Postgres, &counting("", &session).replace("x2", "x2 retry 1"), Holds, "").await;
}

#[tokio::test]
async fn set_makes_constants_and_calculates() {
    let text = "\\set row 1\n-- @setup\n\\set name 'a''b'\ncreate table t (id int, n int, s text);\ninsert into t values (:row, 0, :'name');\n\
        -- @session a x2\n\\set step :client_id + 1\nupdate t set n = n + :step where id = :row and s = :name;\n\
        -- @invariant sum\nselect n = 3 and s = 'a''b' from t where id = :row;";
    assert_verdict(Sqlite, text, Holds, "").await;
    let lost =
        "a x2\nselect n from t where id = 1 \\gset\n\\set next :n + 1\nupdate t set n = :next where id = 1;";
    assert_verdict(Sqlite, &with_table(lost), Broken, "").await;
    let atomic = "a x2\n-- @assume independent-transactions\n\\set one 1\nupdate t set n = n + :one where id = 1;\nupdate t set n = n * 2 + :one where id = 1;";
    assert_verdict(Sqlite, &with_table(atomic), Holds, "").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn conditions_agree_with_postgres() {
    let pairs = [
        ("interval '10 days'", "interval '9 days 23:59:59.5'"),
        ("interval '1 mon'", "interval '30 days'"),
        ("interval '-1 day'", "interval '1 year'"),
        ("date '2024-03-01'", "timestamp '2024-03-01 00:00'"),
        ("timestamptz '2024-03-01 10:00+02'", "timestamptz 'infinity'"),
        ("time '09:00:00.5'", "time '09:00:00.25'"),
        ("1::numeric", "0.9999999999999999999999999999999999999999"),
        ("9007199254740993", "9007199254740992.0"),
    ];
    let tests = pairs.map(|(a, b)| {
        format!(
            "select {a} as a, {b} as b, {a} < {b} as less, {a} = {b} as same \\gset\n\
             \\if (:a < :b) = :less and (:a = :b) = :same\nupdate t set n = n + 1 where id = 1;\n\\endif\n"
        )
    });
    let text = with_table(&format!(
        "a\n{}-- @session b\nselect 1;\n-- @invariant all\nselect n = 8 from t where id = 1;",
        tests.concat()
    ));
    assert_verdict(Postgres, &text, Holds, "").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_lost_update_through_a_temporary_table_is_found() {
    let session = "a x2\ncreate temporary table seen as select n from t where id = 1;\nupdate t set n = (select n from seen) + 1 where id = 1;";
    assert_verdict(Postgres, &with_table(session), Broken, "").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_racing_column_that_cannot_be_compared_is_undecided() {
    let text = "-- @setup\ncreate table plan (until timestamptz);\ninsert into plan values (null);\n-- @session a x2\n\
        select coalesce(until, now()) as until from plan \\gset\nupdate plan set until = :until + interval '30 days';";
    assert_verdict(Postgres, text, Undecided, "plan.until").await;
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn serial_orders_keep_a_guard_or_a_setting_with_its_write() {
    let read = "a x2\nselect n from t where id = 1 \\gset";
    for (database, session) in [
        (Sqlite, format!("{read}\n\\if :n > 0\n\\retry\n\\endif\n{ADD}")),
        (Mysql, format!("{read}\n\\if :n > 0\nsignal sqlstate '45000';\n\\endif\n{ADD}")),
        (
            Postgres,
            format!(
                "{read}\nset app.n = :'n';\nupdate t set n = current_setting('app.n')::int + 1 where id = 1;"
            ),
        ),
    ] {
        assert_eq!(check(&with_table(&session), database).await.verdict, Broken, "{session}");
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn what_serial_orders_cannot_see_is_undecided() {
    let procedure = "-- @setup\ncreate procedure p() update t set n = @n + 1 where id = 1;";
    for (database, session, cause) in [
        (Postgres, format!("{ADD} select setval('s', 1);\n-- @setup\ncreate sequence s;"), "sequences"),
        (Mysql, format!("select n into @n from t where id = 2; call p();\n{procedure}"), "user variable"),
        (Sqlite, format!("{ADD}\n-- invariant small\nselect max(n) < 2 from t;"), "is a comment"),
        (Sqlite, format!("begin; {ADD} rollback;"), "rolled back"),
    ] {
        assert_verdict(database, &with_table(&format!("a x2\n{session}")), Undecided, cause).await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn transaction_ids_are_left_out_of_the_comparison() {
    let text = with_table(
        "a x2\ninsert into log values (txid_current());\n-- @setup\ncreate table log (id bigint);",
    );
    assert_verdict(Postgres, &text, Holds, "").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn settings_add_few_runs() {
    let report = check(include_str!("cases/settings.sql"), Postgres).await;
    assert!(report.verdict == Holds && report.runs <= 20, "{report:?}");
}

#[test]
fn near_directives_and_pasted_mistakes_are_named() {
    for (rest, cause) in [
        ("a\nselect 1;\n-- @sesion b\nselect 1;", "unknown directive"),
        ("a\nselect 1; -- @session b\nselect 1;", "line of its own"),
        ("a\nselect 1;\n/* @invariant b */\nselect 1;", "line of its own"),
        ("a\nselect 1;\n-- session b x2\nselect 1;", "without its @"),
        ("a x2\nselect n from t where id = ?;", "placeholder"),
        ("a x2\nselect n from t\nupdate t set n = 1;", "semicolon"),
        ("a x2\nHibernate: select n from t;", "log"),
        ("a x2\nselect n from t for update;", "SQLite has no FOR UPDATE"),
        ("a x2\nselect 1;\n\\if :SQLSTATE = 1062\n\\endif", ":ERROR_CODE"),
        ("a x2\nselect 1;\n-- @setup\nset session transaction isolation level serializable;", "each session"),
    ] {
        let error = Script::parse(&with_table(rest), None).unwrap_err();
        assert!(error.message.contains(cause), "{rest}: {error}");
    }
}

#[tokio::test]
async fn an_external_table_joins_no_transaction() {
    let setup = "-- @external-table broker\ncreate table broker (id int);";
    let publish = "insert into broker select id from t;";
    for (session, expected, cause) in [
        (format!("begin;\n{ADD}\nselect * from broker;\ncommit;\n{publish}"), Holds, ""),
        (format!("begin;\n{ADD}\n{publish}\ncommit;"), Undecided, "broker stands for another system"),
    ] {
        assert_verdict(Sqlite, &counting(setup, &session), expected, cause).await;
    }
}
