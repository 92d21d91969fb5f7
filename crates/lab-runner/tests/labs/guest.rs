//! Tests a PostgreSQL that we do not control: a role with few privileges, a pooler, a silent server.

use std::net::TcpListener;

use lab_runner::backends::store::postgres::{Database, DatabaseError};
use lab_runner::{Config, LabRunner};
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::harness::{Folder, postgres_url, run, spec, unused_name, verdict};

/// Creates a role and an empty database, and returns their URL. Both are removed with the cluster.
async fn guest(role_options: &str, is_owner: bool) -> String {
    let (ours, name) = (postgres_url(), format!("guest_{}", unused_name().replace('-', "_")));
    let mut connection = PgConnection::connect(&ours).await.expect("it answers");
    let owner = if is_owner { format!("owner {name}") } else { String::new() };
    for text in [
        format!("create role {name} login password 'right' {role_options}"),
        format!("create database {name} {owner}"),
    ] {
        sqlx::raw_sql(AssertSqlSafe(text)).execute(&mut connection).await.expect("it is made");
    }
    let (_, rest) = ours.rsplit_once('@').expect("a host");
    let (host, _) = rest.split_once('/').expect("a database");
    format!("postgres://{name}:right@{host}/{name}")
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_run_over_the_roles_limit_is_refused() {
    let (url, folder) = (guest("connection limit 8", true).await, Folder::new());
    let config = Config { data: folder.0.clone(), postgres: Some(url), ..Config::default() };
    let lab = LabRunner::open(config).await.expect("the lab opens");
    let with = |buyers: u64| {
        let fields = json!({ "strategy": "row-lock", "schedule": { "kind": "seeded" }, "workload": { "buyers": buyers } });
        spec(&lab, "postgres", fields)
    };
    assert!(verdict(&run(&lab, with(3)).await).holds());
    let refusal = lab.start(with(4)).await.expect_err("one is too many").to_string();
    assert!(refusal.contains(" 4") && refusal.contains(" 3"), "{refusal}");
    insta::assert_snapshot!(refusal);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_refusal_is_not_called_unreachable() {
    let url = guest("", false).await;
    let (_, address) = url.rsplit_once('@').expect("a host");
    let (host, name) = address.split_once('/').expect("a database");
    let mut messages = Vec::new();
    for url in [
        url.clone(),
        url.replace(":right@", ":wrong@"),
        format!("{url}_is_not_there"),
        format!("{url}?sslmode=require"),
        format!("{url}?options=-c%20default_transaction_read_only%3Don"),
    ] {
        let error = Database::reach(&url).await.expect_err("it refuses");
        assert!(!matches!(error, DatabaseError::Unreachable { .. }), "{error}");
        assert!(!error.to_string().contains(" at line "), "{error}");
        messages.push(error.to_string().replace(host, "HOST").replace(name, "NAME"));
    }
    insta::assert_snapshot!(messages.join("\n"));
}

#[tokio::test]
async fn a_silent_server_is_unreachable() {
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("postgres://lab@{}/lab", silent.local_addr().expect("an address"));
    let error = Database::reach(&url).await.expect_err("nobody answers");
    let DatabaseError::Unreachable { why, .. } = &error else { panic!("{error}") };
    insta::assert_snapshot!(why);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_roles_timeouts_do_not_end_a_run() {
    let (url, folder) = (guest("", true).await, Folder::new());
    let mut connection = PgConnection::connect(&url).await.expect("it answers");
    let text = "alter role current_user set idle_session_timeout to '1ms'; \
                alter role current_user set idle_in_transaction_session_timeout to '1ms'; \
                alter role current_user set statement_timeout to '1ms'";
    sqlx::raw_sql(text).execute(&mut connection).await.expect("they are set");
    let config = Config { data: folder.0.clone(), postgres: Some(url), ..Config::default() };
    let lab = LabRunner::open(config).await.expect("the lab opens");
    let fields = json!({ "strategy": "row-lock", "schedule": { "kind": "live" } });
    assert!(verdict(&run(&lab, spec(&lab, "postgres", fields)).await).holds());
}

/// Forwards one connection as a pooler does: without the options of its startup message.
async fn forward_without_options(listener: tokio::net::TcpListener, server: String) -> std::io::Result<()> {
    let (mut client, _) = listener.accept().await?;
    let length = client.read_u32().await?;
    let mut first = vec![0; length as usize - size_of::<u32>()];
    client.read_exact(&mut first).await?;
    let at = first.windows(8).position(|name| name == b"options\0").expect("there are options");
    // PostgreSQL accepts any parameter whose name contains a dot.
    first[at..at + 7].copy_from_slice(b"not.set");
    let mut upstream = tokio::net::TcpStream::connect(server).await?;
    upstream.write_u32(length).await?;
    upstream.write_all(&first).await?;
    tokio::io::copy_bidirectional(&mut client, &mut upstream).await.map(drop)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_connection_pooler_is_refused() {
    let url = guest("", true).await;
    let server = url.split(['@', '/']).nth(3).expect("a host").to_owned();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let pooled = url.replace(&server, &listener.local_addr().expect("an address").to_string());
    tokio::spawn(forward_without_options(listener, server));
    let error = Database::reach(&format!("{pooled}?sslmode=disable")).await.expect_err("it is refused");
    assert!(matches!(error, DatabaseError::Pooled { .. }), "{error}");
}
