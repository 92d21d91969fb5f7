//! Invariants that SQLite or MySQL would take for true although they are mistaken.

use sql_check::{Database, Failure, Format, Script, Verdict};

use crate::{check, fault, options, with_table};

fn with_invariant(sql: &str) -> String {
    with_table(&format!("a x2\nupdate t set n = n + 1 where id = 1;\n-- @invariant the rule\n{sql};"))
}

#[tokio::test]
async fn a_misspelt_name_in_double_quotes_is_an_error() {
    let error =
        fault(&with_invariant(r#"select "amount" >= 0 from "t""#), Database::Sqlite, &options()).await;
    assert!(error.message.contains("no such column"), "{error}");
    assert_eq!(
        check(&with_invariant(r#"select "n" >= 0 from "t""#), Database::Sqlite).await.verdict,
        Verdict::Holds
    );
    let query =
        sql_check::query("create table t (n int);".into(), r#"select "amount" from t"#.into(), &options())
            .await;
    assert!(matches!(query, Err(Failure::Script(error)) if error.message.contains("no such column")));
}

#[test]
fn a_number_is_refused_on_every_database() {
    for sql in [
        "select count(*) from t where n < 0",
        "SELECT COALESCE(SUM(n), 0) AS total FROM t",
        "select (select max(n) from t) - 1",
        "select (select count(*) from t)",
        "select bad from (select count(*) as bad from t) as counted",
        "with counted as (select count(*) as bad from t) select counted.bad from counted",
        "select 1 = 1 union all select count(*) from t",
    ] {
        for database in [Database::Sqlite, Database::Postgres, Database::Mysql] {
            let error = Script::parse(&with_invariant(sql), Some(database)).expect_err(sql);
            assert!(error.line == 7 && error.message.contains("= 0"), "{sql}: {error}");
        }
    }
}

#[test]
fn a_comparison_of_numbers_is_no_number() {
    for sql in [
        "select count(*) = 0 from t",
        "select sum(n) + 1 between 1 and 3 from t",
        "select min(n >= 0) from t",
        "select not count(*) from t",
        "select case when count(*) = 2 then 1 else 0 end from t",
        "select fine from (select count(*) as total, count(*) = 2 as fine from t) as counted",
        &format!("select {}1 > 0", "1 + ".repeat(20_000)),
    ] {
        assert!(Script::parse(&with_invariant(sql), Some(Database::Sqlite)).is_ok(), "{sql}");
    }
}

#[tokio::test]
async fn the_script_of_a_journal_runs_as_it_did() {
    let text = with_invariant(r#"select count(*) from t where n = 2 and "yes" = 'yes'"#);
    let script = Script::parse_stored(&text, Format::Sql, Some(Database::Sqlite)).unwrap();
    assert_eq!(sql_check::check(&script, &options(), |_| ()).await.unwrap().report.verdict, Verdict::Holds);
}
