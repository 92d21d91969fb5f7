//! SQL scripts on real databases.
#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

#[path = "script/bad_input.rs"]
mod bad_input;
#[path = "script/fidelity.rs"]
mod fidelity;
#[path = "script/files.rs"]
mod files;
#[path = "script/foreign_keys.rs"]
mod foreign_keys;
#[path = "script/growth.rs"]
mod growth;
#[path = "script/invariants.rs"]
mod invariants;
#[path = "script/isolation.rs"]
mod isolation;
#[path = "script/parsing.rs"]
mod parsing;
#[path = "script/pruning.rs"]
mod pruning;
#[path = "script/safety.rs"]
mod safety;
#[path = "script/semantics.rs"]
mod semantics;
#[path = "script/serial.rs"]
mod serial;
#[path = "script/time.rs"]
mod time;
#[path = "script/verdicts.rs"]
mod verdicts;

use std::time::Duration;

use sql_check::{Database, Failure, Options, Report, Script, ScriptError};
use test_support::is_full_tier;

/// The servers that the tests have, and a statement timeout that a busy machine does not reach.
fn options() -> Options {
    Options {
        postgres: test_support::POSTGRES.optional_url(),
        mysql: test_support::MYSQL.optional_url(),
        statement_timeout: Duration::from_secs(30),
        ..Options::default()
    }
}

async fn try_check(text: &str, database: Database, options: &Options) -> Result<Report, Failure> {
    sql_check::check(&Script::parse(text, Some(database))?, options, |_| ())
        .await
        .map(|checked| checked.report)
}

async fn check(text: &str, database: Database) -> Report {
    try_check(text, database, &options())
        .await
        .unwrap_or_else(|failure| panic!("{database}: {failure}\n{text}"))
}

async fn fault(text: &str, database: Database, options: &Options) -> ScriptError {
    match try_check(text, database, options).await {
        Err(Failure::Script(error)) => error,
        other => panic!("{database}: expected a fault of the script, got {other:?}\n{text}"),
    }
}

/// A script with the table `t`, whose first session's statements start on line 5.
fn with_table(rest: &str) -> String {
    format!(
        "-- @setup\ncreate table t (id int primary key, n int);\ninsert into t values (1, 0), (2, 0);\n-- @session {rest}"
    )
}
