//! Faults of a script that show only when it runs.

use std::time::Duration;

use sql_check::{Database, Failure, Options};

use crate::{fault, options, try_check, with_table};

async fn expect_everywhere(text: &str, line: usize, cause: &str) {
    for database in Database::ALL {
        let error = fault(text, database, &options()).await;
        assert!(error.line == line && error.message.to_lowercase().contains(cause), "{database}: {error}");
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn errors_in_the_sql_name_their_line() {
    expect_everywhere(&with_table("a\nselect 1;\nselec 2;"), 6, "syntax").await;
    expect_everywhere(&with_table("a x2\nupdate missing set n = 1;"), 5, "missing").await;
    expect_everywhere(
        "-- @setup\n\ninsert into missing values (1);\n-- @session a\nselect 1",
        3,
        "setup failed",
    )
    .await;
    expect_everywhere(
        &with_table("a\nselect * from t where id = 1 \\gset\nselect :m;"),
        6,
        "unknown variable :m",
    )
    .await;
    let error = fault(&with_table("a\nselect n\nfrom t wher id = 1;"), Database::Postgres, &options()).await;
    assert_eq!((error.line, error.column), (6, 13));
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn an_invariant_must_return_a_boolean_that_can_be_true() {
    expect_everywhere(&with_table("a\nselect 1;\n-- @invariant i\nselect count(*) from t"), 7, "one boolean")
        .await;
    expect_everywhere(
        &with_table("a x2\nselect 1;\n-- @invariant i\nselect 1 = 2"),
        7,
        "false before any session",
    )
    .await;
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_transaction_that_is_left_open_is_named() {
    expect_everywhere(&with_table("a x2\nselect 1;\nbegin;\nupdate t set n = 1;"), 6, "still open").await;
    expect_everywhere("-- @setup\nbegin;\n-- @session a\nselect 1", 2, "open").await;
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_million_rows_are_refused() {
    let digits = "(select 0 as d union select 1 union select 2 union select 3 union select 4 union select 5 \
        union select 6 union select 7 union select 8 union select 9)";
    let tables = ["a", "b", "c", "d", "e", "f"].map(|name| format!("{digits} {name}")).join(", ");
    expect_everywhere(&with_table(&format!("a\nselect a.d from {tables};")), 5, "limit of 1000 rows").await;
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_statement_that_never_ends_is_stopped() {
    let hasty = Options { statement_timeout: Duration::from_secs(1), ..options() };
    let endless = "with recursive r(n) as (select 1 union all select n + 1 from r) select count(*) from r;";
    let stop = async |database: Database, sql: &str| {
        let error = fault(&with_table(&format!("a\n{sql}")), database, &hasty).await;
        assert!(error.line == 5 && error.message.contains("limit of 1 s"), "{database}: {error}");
    };
    tokio::join!(
        stop(Database::Sqlite, endless),
        stop(Database::Postgres, "select pg_sleep(600);"),
        stop(Database::Mysql, "select sleep(600);"),
    );
}

#[tokio::test]
async fn a_missing_engine_is_not_the_scripts_fault() {
    let failure =
        try_check(&with_table("a\nselect 1"), Database::Mysql, &Options::default()).await.unwrap_err();
    assert!(
        matches!(&failure, Failure::Engine(sentence) if sentence.contains("--engine mysql=")),
        "{failure}"
    );
}
