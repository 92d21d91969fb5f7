//! A check changes no result: its connections look new, its restored rows look fresh, and it disturbs no other check.
#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

#[path = "transparency/generated.rs"]
mod generated;
#[path = "transparency/guests.rs"]
mod guests;
#[path = "transparency/plain.rs"]
mod plain;
#[path = "transparency/privileges.rs"]
mod privileges;
#[path = "transparency/reset.rs"]
mod reset;
#[path = "transparency/sessions.rs"]
mod sessions;

use std::time::Duration;

use sql_check::{Database, Failure, Options, Report, Script};

use plain::Plain;

/// The servers that the tests have, and a statement timeout that a busy machine does not reach.
fn options() -> Options {
    Options {
        postgres: test_support::POSTGRES.optional_url(),
        mysql: test_support::MYSQL.optional_url(),
        statement_timeout: Duration::from_secs(30),
        ..Options::default()
    }
}

fn untrusted() -> Options {
    Options { untrusted: true, ..options() }
}

async fn try_check(text: &str, database: Database, options: &Options) -> Result<Report, Failure> {
    sql_check::check(&Script::parse(text, Some(database))?, options, |_| ())
        .await
        .map(|checked| checked.report)
}

async fn check(text: &str, database: Database, options: &Options) -> Report {
    try_check(text, database, options).await.unwrap_or_else(|failure| panic!("{database}: {failure}\n{text}"))
}

fn unique(prefix: &str) -> String {
    format!("{prefix}_{}", &uuid::Uuid::new_v4().simple().to_string()[..12])
}

/// Calls `work` with a PostgreSQL login that is no superuser.
async fn as_owner(work: impl AsyncFnOnce(Options)) {
    let (mut admin, role) = (Plain::admin(Database::Postgres).await, unique("owner"));
    admin.must(&format!("create role {role} login createdb password 'p'")).await;
    let place = options().postgres.unwrap().split_once('@').unwrap().1.to_owned();
    work(Options { postgres: Some(format!("postgres://{role}:p@{place}")), ..options() }).await;
    admin.must(&format!("drop role {role}")).await;
}
