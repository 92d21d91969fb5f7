//! Tests that the lab names the cause and the remedy when it refuses to open or to start a run.

use lab_runner::{Config, LabRunner, OpenError, StartError};
use serde_json::json;
use sqlx::{Connection, Executor, PgConnection};

use crate::harness::{Folder, open_lab, postgres_url, spec};

async fn refused(config: Config) -> String {
    match LabRunner::open(config).await {
        Ok(_) => panic!("the lab opened"),
        Err(OpenError::Data(sentence) | OpenError::InUse(sentence) | OpenError::Engine(sentence)) => sentence,
    }
}

fn check(sentence: &str, parts: &[&str]) {
    for part in parts {
        assert!(sentence.contains(part), "{sentence:?} does not say {part:?}");
    }
}

#[tokio::test]
async fn unreachable_postgres_hides_the_password() {
    let folder = Folder::new();
    let url = "postgres://somebody:hush@127.0.0.1:1/shop".to_owned();
    let sentence = refused(Config { data: folder.0.clone(), postgres: Some(url), ..Config::default() }).await;
    check(&sentence, &["127.0.0.1:1/shop", "--engine postgres=URL"]);
    assert!(!sentence.contains("hush"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn database_with_foreign_tables_is_refused() {
    let url = postgres_url();
    let mut connection = PgConnection::connect(&url).await.expect("the test server answers");
    let name = format!("foreign_{}", std::process::id());
    connection.execute(sqlx::AssertSqlSafe(format!("create database {name}"))).await.expect("it is made");
    let (base, _) = url.rsplit_once('/').expect("a URL has a path");
    let foreign = format!("{base}/{name}");
    let mut inside = PgConnection::connect(&foreign).await.expect("it answers");
    inside.execute("create table customers (id int)").await.expect("it is made");
    let folder = Folder::new();
    let sentence =
        refused(Config { data: folder.0.clone(), postgres: Some(foreign), ..Config::default() }).await;
    check(&sentence, &[&name, "public.customers"]);
    let (_, address) = base.rsplit_once('@').expect("a host");
    insta::assert_snapshot!(sentence.replace(address, "HOST").replace(&name, "NAME"));
    let left: i64 =
        sqlx::query_scalar("select count(*) from customers").fetch_one(&mut inside).await.expect("untouched");
    assert_eq!(left, 0);
    inside.close().await.expect("closes");
    connection.execute(sqlx::AssertSqlSafe(format!("drop database {name}"))).await.expect("it is dropped");
}

#[tokio::test]
async fn a_data_folder_that_is_a_file_is_refused() {
    let folder = Folder::new();
    std::fs::write(&folder.0, "not a folder").expect("written");
    let sentence = refused(Config { data: folder.0.clone(), ..Config::default() }).await;
    check(&sentence, &[&folder.0.display().to_string(), "--data"]);
    std::fs::remove_file(&folder.0).expect("removed");
}

#[tokio::test]
async fn a_data_folder_in_use_is_refused() {
    let (_lab, folder) = open_lab().await;
    let sentence = refused(Config { data: folder.0.clone(), ..Config::default() }).await;
    check(&sentence, &["--data"]);
    insta::assert_snapshot!(sentence.replace(&folder.0.display().to_string(), "FOLDER"));
}

#[tokio::test]
async fn unconfigured_postgres_is_refused() {
    let folder = Folder::new();
    let lab = LabRunner::open(Config { data: folder.0.clone(), ..Config::default() }).await.expect("opens");
    match lab.start(spec(&lab, "postgres", json!({}))).await {
        Err(StartError::EngineMissing(fault)) => check(&fault.message, &["--engine postgres=URL"]),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn fault_on_an_unknown_actor_is_refused() {
    let (lab, _folder) = open_lab().await;
    let faults = json!([{ "kind": "crash", "at": "buyer1/read#1" }]);
    match lab.start(spec(&lab, "sqlite", json!({ "hardships": faults }))).await {
        Err(StartError::BadSpec(fault)) => {
            assert_eq!(fault.field, "hardships[0].at");
            check(&fault.message, &["buyer1", "buyer-1, buyer-2"]);
        }
        other => panic!("{other:?}"),
    }
}
