//! Limits hold, and only what is ours is dropped. Every server, role and process here is the tests' own.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use sql_check::{Database, Failure, Options, Script, Verdict};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::plain::Plain;
use crate::{check, options, try_check, unique, untrusted};

/// Tells this program, run as a child, which database to leave behind.
const CHILD: &str = "INTERLEAVE_TEST_KILLED_CHECK";
const SCRIPT: &str = "-- @setup\ncreate table t (n int);\n-- @session a x2\ninsert into t values (1);";

/// One call of several seconds, during which SQLite looks for no interrupt.
const LONG_CALL: &str = "-- @setup\ncreate table t (n int);\n-- @session a
    select length(ltrim(printf('%.*c', 10000, 'a'), printf('%.*c', 20000, 'b') || 'a'));";

#[tokio::test]
async fn one_long_sqlite_call_ends_at_the_limit() {
    let limited = Options { statement_timeout: Duration::from_millis(50), ..options() };
    let failure = try_check(LONG_CALL, Database::Sqlite, &limited).await.unwrap_err();
    assert!(matches!(&failure, Failure::Script(error) if error.message.contains("did not end")), "{failure}");
    let failure = try_check(LONG_CALL, Database::Sqlite, &untrusted()).await.unwrap_err();
    assert!(failure.to_string().contains("64 KiB"), "{failure}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_role_that_a_stranger_creates_meanwhile_stays() {
    let (mut admin, role) = (Plain::admin(Database::Postgres).await, unique("stranger"));
    let text = format!("{SCRIPT}\n\\if :client_id = 9\ncreate role {role};\n\\endif");
    let ((started, has_started), (go_on, may_go_on)) =
        (std::sync::mpsc::channel(), std::sync::mpsc::channel());
    let mut first = Some((started, may_go_on));
    let progress = move |_| {
        if let Some((started, may_go_on)) = first.take() {
            started.send(()).unwrap();
            may_go_on.recv().unwrap()
        }
    };
    let script = Script::parse(&text, Some(Database::Postgres)).unwrap();
    let checking = tokio::spawn(async move { sql_check::check(&script, &options(), progress).await });
    tokio::task::spawn_blocking(move || has_started.recv().unwrap()).await.unwrap();
    admin.must(&format!("create role {role}")).await;
    go_on.send(()).unwrap();
    checking.await.unwrap().unwrap();
    admin.must(&format!("drop role {role}")).await;
}

/// Forwards a connection as a pooler does: without a parameter of its startup message.
async fn forward_without_encoding(mut client: TcpStream, server: String) -> std::io::Result<()> {
    const ENCODING: &[u8] = b"client_encoding";
    let length = client.read_u32().await?;
    let mut startup = vec![0; length as usize - size_of::<u32>()];
    client.read_exact(&mut startup).await?;
    let at = startup.windows(ENCODING.len()).position(|name| name == ENCODING).unwrap();
    // PostgreSQL accepts any parameter whose name contains a dot.
    startup[at..at + ENCODING.len()].copy_from_slice(b"client.encoding");
    let mut upstream = TcpStream::connect(server).await?;
    upstream.write_all(&[&length.to_be_bytes()[..], &startup].concat()).await?;
    tokio::io::copy_bidirectional(&mut client, &mut upstream).await.map(drop)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_connection_pooler_is_named() {
    let url = options().postgres.unwrap();
    let server = url.split(['@', '/']).nth(3).unwrap().to_owned();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let pooled = url.replace(&server, &listener.local_addr().unwrap().to_string());
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(forward_without_encoding(client, server.clone()));
        }
    });
    let options = Options { postgres: Some(format!("{pooled}?sslmode=disable")), ..options() };
    let checked = try_check(SCRIPT, Database::Postgres, &options).await.unwrap_err();
    let probed = sql_check::probe(Database::Postgres, &options).await.unwrap_err();
    for failure in [checked, probed] {
        assert!(matches!(&failure, Failure::Engine(why) if why.contains("connection pooler")), "{failure}");
    }
}

/// Folders, databases and logins with this name.
async fn leftovers(database: Database, name: &str) -> usize {
    let sql = match database {
        Database::Sqlite => return usize::from(std::env::temp_dir().join(name).exists()),
        Database::Postgres => format!(
            "select 1 from pg_database where datname = '{name}' union all select 1 from pg_roles where rolname = '{name}'"
        ),
        Database::Mysql => format!(
            "select 1 from information_schema.schemata where schema_name = '{name}' union all select distinct 1 from mysql.user where user = '{name}'"
        ),
    };
    Plain::admin(database).await.must(&sql).await.len()
}

/// The child's part: starts a check, prints the name of its scratch database, and waits to be killed.
async fn hang(database: Database, marker: String) {
    let text = SCRIPT.replace(" t ", &format!(" {marker} "));
    let (started, has_started) = std::sync::mpsc::channel();
    let progress = move |_| {
        started.send(()).unwrap();
        // It ends when the parent does.
        std::io::stdin().lines().for_each(drop);
    };
    let script = Script::parse(&text, Some(database)).unwrap();
    let checking = tokio::spawn(async move { sql_check::check(&script, &untrusted(), progress).await });
    let _receiver =
        tokio::task::spawn_blocking(move || has_started.recv().map(|()| has_started)).await.unwrap();
    println!("\nscratch {}", find(database, &marker).await);
    drop(checking.await);
}

/// The name of the scratch database that has this table.
async fn find(database: Database, table: &str) -> String {
    let sql = match database {
        Database::Sqlite => {
            let has_table = |entry: &std::fs::DirEntry| {
                let log = std::fs::read(entry.path().join("scratch.db-wal")).unwrap_or_default();
                String::from_utf8_lossy(&log).contains(table)
            };
            let found = std::fs::read_dir(std::env::temp_dir()).unwrap().flatten().find(has_table);
            return found.unwrap().file_name().into_string().unwrap();
        }
        Database::Postgres => format!(
            "select datname from pg_stat_activity where application_name = '{table}' and usename = datname limit 1"
        ),
        Database::Mysql => {
            format!("select table_schema from information_schema.tables where table_name = '{table}'")
        }
    };
    Plain::admin(database).await.must(&sql).await.remove(0)
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn the_next_check_sweeps_what_a_killed_one_left_and_nothing_else() {
    if let Ok(child) = std::env::var(CHILD) {
        let (database, marker) = child.split_once(' ').unwrap();
        return hang(database.parse().unwrap(), marker.to_owned()).await;
    }
    for database in Database::ALL {
        let marker = unique("killed");
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["--ignored", "--nocapture", "the_next_check_sweeps"])
            .env(CHILD, format!("{database} {marker}"))
            .env("INTERLEAVE_TEST_POSTGRES", test_support::POSTGRES.url())
            .env("INTERLEAVE_TEST_MYSQL", test_support::MYSQL.url())
            .env("PGAPPNAME", &marker)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
        let name = lines.find_map(|line| Some(line.strip_prefix("scratch ")?.to_owned())).unwrap();
        // The same name with a wrong checksum is a person's.
        let similar = format!("{}{}", &name[..name.len() - 1], if name.ends_with('0') { 1 } else { 0 });
        if database != Database::Sqlite {
            Plain::admin(database).await.must(&format!("create database {similar}")).await;
        }
        assert_eq!(check(SCRIPT, database, &options()).await.verdict, Verdict::Holds);
        assert_eq!(leftovers(database, &name).await, if database == Database::Sqlite { 1 } else { 2 });
        child.kill().unwrap();
        child.wait().unwrap();
        // The server needs a moment to notice the closed connections.
        let swept = async {
            while leftovers(database, &name).await > 0 {
                sql_check::probe(database, &options()).await.unwrap();
            }
        };
        tokio::time::timeout(Duration::from_secs(60), swept).await.unwrap();
        if database != Database::Sqlite {
            Plain::admin(database).await.must(&format!("drop database {similar}")).await;
        }
    }
}
