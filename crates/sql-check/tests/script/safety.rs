//! What a script cannot do, and that it leaves nothing behind. Every server and file here is the tests' own.

use std::time::Duration;

use sql_check::{Database, Failure, Options, Script, Verdict};
use sqlx::{AssertSqlSafe, Connection, MySqlConnection, PgConnection};

use crate::{check, fault, options, try_check, with_table};

fn untrusted() -> Options {
    Options { untrusted: true, ..options() }
}

async fn postgres() -> PgConnection {
    PgConnection::connect(&options().postgres.unwrap()).await.unwrap()
}

async fn mysql() -> MySqlConnection {
    MySqlConnection::connect(&options().mysql.unwrap()).await.unwrap()
}

/// Databases and logins with this name.
async fn leftovers(database: Database, name: &str) -> i64 {
    if database == Database::Postgres {
        let sql = "select (select count(*) from pg_database where datname = $1) + (select count(*) from pg_roles where rolname = $1)";
        return sqlx::query_scalar(sql).bind(name).fetch_one(&mut postgres().await).await.unwrap();
    }
    let sql = "select (select count(*) from information_schema.schemata where schema_name = ?) + (select count(*) from mysql.user where user = ?)";
    sqlx::query_scalar(sql).bind(name).bind(name).fetch_one(&mut mysql().await).await.unwrap()
}

#[tokio::test]
async fn sqlite_reaches_no_file() {
    let file = std::env::temp_dir().join(format!("interleave-safety-{}.db", std::process::id()));
    let path = file.display();
    for sql in [
        format!("attach '{path}' as other"),
        format!("attach '{path}' || '' as other"),
        format!("vacuum into '{path}'"),
        format!("select load_extension('{path}')"),
        format!("pragma temp_store_directory = '{path}'"),
        "pragma writable_schema = on".into(),
        "pragma max_page_count = 1000000".into(),
        "select * from pragma_database_list".into(),
    ] {
        let error = fault(&with_table(&format!("a\n{sql};")), Database::Sqlite, &options()).await;
        assert!(error.line == 5 && error.message.contains("not authorized"), "{sql}: {error}");
        assert!(!file.exists());
    }
    let usual = "-- @setup\npragma journal_mode = wal; pragma foreign_keys = on;\n-- @session a x2\npragma busy_timeout = 5000;";
    assert_eq!(check(usual, Database::Sqlite).await.verdict, Verdict::Holds);
}

#[tokio::test]
async fn sqlite_takes_no_misspelt_column_in_a_schema_for_a_string() {
    for sql in
        [r#"create unique index one on t ("emial");"#, r#"create table u (n int check ("emial" <> ''));"#]
    {
        let text =
            with_table("a\nupdate t set n = 1;").replace("-- @session", &format!("{sql}\n-- @session"));
        let error = fault(&text, Database::Sqlite, &options()).await;
        assert!(error.line == 4 && error.message.contains("emial"), "{sql}: {error}");
    }
}

#[tokio::test]
async fn sqlite_has_a_size_limit() {
    let fill = "insert into t with recursive r(n) as (select 3 union all select n + 1 from r) select n, zeroblob(900000) from r;";
    for (sql, limit) in [(fill, "64 MiB"), ("select zeroblob(2000000);", "1 MiB")] {
        let error = fault(&with_table(&format!("a\n{sql}")), Database::Sqlite, &options()).await;
        assert!(error.message.contains(limit), "{error}");
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn an_untrusted_script_has_no_privileges() {
    for (database, sql) in [
        (Database::Postgres, "set role lab"),
        (Database::Postgres, "reset session authorization; select pg_read_file('PG_VERSION')"),
        (Database::Postgres, "create role intruder"),
        (Database::Postgres, "select rolpassword from pg_authid"),
        (Database::Mysql, "select user from mysql.user"),
        (Database::Mysql, "create user intruder"),
        (Database::Mysql, "set global max_connections = 500"),
    ] {
        let error = fault(&with_table(&format!("a\n{sql};")), database, &untrusted()).await;
        assert!(error.message.contains("denied"), "{sql}: {error}");
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn no_word_gives_a_script_the_administrators_login_on_mysql() {
    let text = "-- @setup\ncreate table t (triggered_at int);\n-- @session a\nselect user from mysql.user;";
    let error = fault(text, Database::Mysql, &options()).await;
    assert!(error.message.contains("denied"), "{error}");
}

/// The foreign server is the tests' own, and the table is its catalog of databases.
#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_foreign_table_and_dblink_reach_no_server() {
    let url = options().postgres.unwrap().parse::<sqlx::postgres::PgConnectOptions>().unwrap();
    let dump = format!(
        "-- @setup\ncreate extension postgres_fdw; create extension dblink; create table t (n int);
        create server live foreign data wrapper postgres_fdw options (host '{}', port '{}', dbname 'postgres');
        CREATE USER MAPPING FOR public SERVER live OPTIONS (\"user\" '{}');
        create foreign table remote (datname name) server live options (schema_name 'pg_catalog', table_name 'pg_database');",
        url.get_host(),
        url.get_port(),
        url.get_username()
    );
    let script = |setup: &str| format!("{dump}\n{setup}\n-- @session a x2\ninsert into t values (1);");
    assert_eq!(check(&script(""), Database::Postgres).await.verdict, Verdict::Holds);
    for (setup, cause) in [
        ("select from remote;", "replace it with a plain table"),
        (
            "do $$ begin create user mapping for public server live; end $$;",
            "foreign tables reach another server",
        ),
        ("select dblink_exec('live', 'select');", "through dblink"),
    ] {
        let error = fault(&script(setup), Database::Postgres, &options()).await;
        assert!(error.message.contains(cause), "{error}");
    }
}

#[tokio::test]
async fn a_dump_cannot_switch_to_a_real_database() {
    let error = fault("-- @setup\nuse shop;\n-- @session a\nselect 1", Database::Mysql, &options()).await;
    assert!(error.line == 2 && error.message.contains("scratch database"), "{error}");
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn without_the_privilege_for_a_login_or_a_database_the_script_is_refused() {
    // These logins also cover SCRAM; the test server's own uses MD5.
    let create = "set password_encryption = 'scram-sha-256';
        create role only_databases login createdb password 'p'; create role only_login login password 'p'";
    sqlx::raw_sql(create).execute(&mut postgres().await).await.unwrap();
    let place = options().postgres.unwrap().split_once('@').unwrap().1.to_owned();
    let text = with_table("a x2\nselect 1;");
    let attempt = async |role: &str, untrusted: bool| {
        let options =
            Options { postgres: Some(format!("postgres://{role}:p@{place}")), untrusted, ..options() };
        try_check(&text, Database::Postgres, &options).await
    };
    assert_eq!(attempt("only_databases", false).await.unwrap().verdict, Verdict::Holds);
    assert!(
        matches!(attempt("only_databases", true).await, Err(Failure::Engine(why)) if why.contains("interleave check"))
    );
    assert!(
        matches!(attempt("only_login", false).await, Err(Failure::Engine(why)) if why.contains("CREATEDB"))
    );
    // This fails if one of them still owns a database.
    sqlx::raw_sql("drop role only_databases, only_login").execute(&mut postgres().await).await.unwrap();
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn the_database_and_the_login_are_dropped_also_while_a_session_waits() {
    for (database, function) in [(Database::Postgres, "current_database()"), (Database::Mysql, "database()")]
    {
        let text = with_table(&format!("a x2\nselect {function};\nupdate t set n = 1;"));
        let script = Script::parse(&text, Some(database)).unwrap();
        let played = sql_check::play(&script, &untrusted(), &[0, 0, 1, 1]).await.unwrap().interleaving;
        let name = played.steps[0].rows[0][0].clone().unwrap();
        assert!(name.starts_with("interleave_sql_") && !played.steps[3].finished);
        assert_eq!(leftovers(database, &name).await, 0);
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn cancelling_drops_the_database_and_the_roles_of_the_script() {
    let text =
        "-- @setup\ncreate role made_by_a_script;\n-- @session a\nselect pg_sleep(600) as until_cancelled;";
    let options = options();
    let cancel = async {
        let sql =
            "select datname::text from pg_stat_activity where query like 'select pg_sleep(600) as until%'";
        let mut connection = postgres().await;
        loop {
            if let Some(name) = sqlx::query_scalar::<_, String>(AssertSqlSafe(sql))
                .fetch_optional(&mut connection)
                .await
                .unwrap()
            {
                options.cancel.cancel();
                return name;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    let (report, name) = tokio::join!(
        try_check(text, Database::Postgres, &options),
        tokio::time::timeout(Duration::from_secs(60), cancel)
    );
    assert_eq!(report.unwrap().verdict, Verdict::Undecided);
    assert_eq!(leftovers(Database::Postgres, &name.unwrap()).await, 0);
    assert_eq!(leftovers(Database::Postgres, "made_by_a_script").await, 0);
}
