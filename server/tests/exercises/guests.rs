//! Tests the workshop's program: which database grades, and how far a guest's SQL reaches on PostgreSQL.

use futures::future::join_all;
use serde_json::{Value, json};

use crate::client::Folder;
use crate::sections;
use crate::workshop::Workshop;

/// Ten million rows, without a function.
const FLOOD: &str = "with recursive c(n) as (select 1000 union all select n + 1 from c where n < 10000000)
    insert into sale select 'ticket', '{wide}', n from c;";

#[tokio::test]
async fn workshop_runs_without_postgres() {
    let data = Folder::new();
    let workshop = Workshop::without_postgres(&data, &[]).await;
    assert!(workshop.printed.contains("graded on SQLite"), "{}", workshop.printed);
    let grade: Value = workshop.attempt(1, "outbox", &sections("outbox", "answer")[0].1).await.json();
    assert_eq!((&grade["solved"], &grade["report"]["database"]), (&json!(true), &json!("sqlite")));
    workshop.stop().await;
}

/// A shared server without the workshop.
async fn plain_server(data: &Folder, flags: &[&str], programs: Option<&Folder>) -> Workshop {
    let mut command = Workshop::command_for(data, "sample");
    command.args(flags).envs(programs.map(|folder| ("PG_BIN", &folder.0)));
    Workshop::start(command).await
}

async fn graded_on(server: Workshop) -> Value {
    let grade: Value = server.attempt(1, "outbox", &sections("outbox", "answer")[0].1).await.json();
    assert_eq!(grade["solved"], true, "{grade}");
    server.stop().await;
    grade["report"]["database"].clone()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn first_attempt_starts_a_postgres_unless_that_is_switched_off_or_fails() {
    let (data, broken) = (Folder::new(), Folder::new());
    let server = plain_server(&data, &[], None).await;
    assert!(server.printed.contains("starts when a page first needs it"), "{}", server.printed);
    assert_eq!(graded_on(server).await, "postgres");
    assert_eq!(graded_on(plain_server(&data, &["--no-temporary-postgres"], None).await).await, "sqlite");
    for program in ["initdb", "pg_ctl", "postgres"] {
        broken.file(program, "");
    }
    assert_eq!(graded_on(plain_server(&data, &[], Some(&broken)).await).await, "sqlite");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn workshop_starts_a_postgres_on_which_guests_reach_only_their_tables() {
    let data = Folder::new();
    let workshop = Workshop::start(Workshop::command(&data)).await;
    assert!(workshop.printed.contains("graded on PostgreSQL"), "{}", workshop.printed);
    let beyond: [&str; 50] = [
        "select current_setting('data_directory');",
        "select \"current_setting\" ('port');",
        "select ('port'::text).current_setting;",
        "select name.current_setting from lower('port') as name;",
        "select set_config('work_mem', '1TB', false);",
        "set work_mem = '1TB';",
        "set role interleave;",
        "select 10::regrole;",
        "select has_database_privilege('postgres', 'connect');",
        "select * from pg_database;",
        "select pg_read_file('postgresql.conf');",
        "select lo_import('postgresql.conf');",
        "select lo_from_bytea(0, 'x');",
        "copy account to 'stolen.txt';",
        "create table more (n integer);",
        "select pg_sleep(60);",
        "select pg_terminate_backend(1);",
        "select pg_advisory_lock(id) from account;",
        "insert into account select n, 0 from generate_series(2, 1000000000) as n;",
        "listen news;",
        "notify news;",
        "select pg_notify('news', 'x');",
        "show all;",
        "reset role;",
        "set session authorization interleave;",
        "set search_path = pg_catalog;",
        "set statement_timeout = 0;",
        "alter system set work_mem = '8MB';",
        "alter role current_user set work_mem = '8MB';",
        "create role intruder;",
        "create database more;",
        "create temporary table more (n integer);",
        "select * into more from account;",
        "drop table account;",
        "grant all on account to public;",
        "do 'begin perform 1; end';",
        "select rolname from pg_catalog.pg_roles;",
        "select * from \"pg_shadow\";",
        "select query from pg_stat_activity;",
        "select * from pg_settings;",
        "select * from information_schema.tables;",
        "select * from postgres.public.account;",
        "select query_to_xml('select 1', true, true, '');",
        "select * from pg_ls_dir('.');",
        "select lo_export(1, 'stolen.txt');",
        "insert into account select 2, length(repeat('x', 1000000000));",
        "declare kept cursor with hold for select 1;",
        "prepare transaction 'kept';",
        "begin; lock table account;",
        "with recursive c(n) as (select 1 union all select n + 1 from c) select count(*) from c;",
    ];
    let attempts = beyond.iter().zip(1..).map(|(sql, guest)| workshop.attempt(guest, "lost-update", sql));
    for (sql, response) in beyond.iter().zip(join_all(attempts).await) {
        assert_eq!(response.problem().kind, "/problems/bad-script", "{sql}: {response:?}");
    }
    let flood = workshop.attempt(1, "oversell", &FLOOD.replace("{wide}", &"x".repeat(1_500))).await;
    assert!(flood.status == 422 && flood.problem().detail.contains("limit"), "{flood:?}");

    // The server still grades, and allows these functions. Outside a transaction the lock protects nothing.
    let locked = "select pg_advisory_xact_lock(:account);
        select account.balance from account where id = :account \\gset
        update account set balance = greatest(0, :balance + :amount) where id = :account;";
    let grade: Value = workshop.attempt(1, "lost-update", locked).await.json();
    let report = &grade["report"];
    assert_eq!((&report["verdict"], &report["database"]), (&json!("broken"), &json!("postgres")), "{grade}");
    workshop.stop().await;
}
