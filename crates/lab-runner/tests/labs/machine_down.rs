//! Tests what happens to the locks and connections of a machine that is down for a while.

use lab_runner::{Config, LabRunner};
use model::journal::canon;
use model::journal::event::{Entry, Event};
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection, Executor, PgConnection};
use tokio::sync::oneshot;

use crate::harness::{Folder, open_lab, postgres_url, run, spec};
use crate::manual_mode::recorded;

/// Returns when buyer-2 read, and the journal, for a run in which buyer-1's machine is down for two seconds while it
/// holds the row lock.
async fn read_during_downtime(store: &str) -> (u64, Vec<Entry>) {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "strategy": "row-lock",
        "schedule": { "kind": "recorded", "choices": ["buyer-1/read#1"] },
        "hardships": [{ "kind": "crash", "at": "buyer-1/write#1@2000" }],
    });
    let asked = spec(&lab, store, fields);
    let entries = run(&lab, asked.clone()).await.to_vec();
    let again = recorded(&lab, &asked, &entries).await;
    assert_eq!(canon::form(&entries[1..]), canon::form(&again[1..]), "its moves give the journal back");
    let is_read = |entry: &&Entry| {
        entry.actor.as_deref() == Some("buyer-2") && matches!(entry.event, Event::Read { .. })
    };
    let read = entries.iter().find(is_read).expect("it reads in the end");
    (read.at_us, entries)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_keeps_the_locks_until_it_notices() {
    let (at_us, entries) = read_during_downtime("postgres").await;
    assert!(at_us >= 2_000_000, "{at_us}");
    let crash = entries.iter().find(|entry| matches!(entry.event, Event::Crashed)).expect("it crashed");
    assert!(crash.at_us >= 2_000_000, "{crash:?}");
}

#[tokio::test]
async fn sqlite_frees_the_locks_at_once() {
    let (at_us, entries) = read_during_downtime("sqlite").await;
    assert!(at_us < 2_000_000, "{at_us}");
    let back = entries.iter().find(|entry| matches!(entry.event, Event::Restarted)).expect("it came back");
    assert!(back.at_us >= 2_000_000, "{back:?}");
}

/// No fault of this run cuts connections, so it must not continue without them and be judged as finished.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn terminated_connections_interrupt_the_run() {
    let url = postgres_url();
    let mut admin = PgConnection::connect(&url).await.expect("the test server answers");
    let name = format!("ended_{}", std::process::id());
    admin.execute(AssertSqlSafe(format!("create database {name}"))).await.expect("it is made");
    let (base, _) = url.rsplit_once('/').expect("a URL has a path");
    let (folder, own) = (Folder::new(), Some(format!("{base}/{name}")));
    let config = Config { data: folder.0.clone(), postgres: own, ..Config::default() };
    let lab = LabRunner::open(config).await.expect("the lab opens");
    let workload = json!({ "buyers": 4, "purchases": 500, "quantity": 2_000 });
    let asked = spec(&lab, "postgres", json!({ "schedule": { "kind": "seeded" }, "workload": workload }));
    let (begun, is_running) = oneshot::channel();
    let mut begun = Some(begun);
    let running = lab.run_headless(asked, |entry| {
        if entry.seq == 50 {
            begun.take().expect("there is one entry 50").send(()).expect("somebody waits for it");
        }
    });
    let ending = async {
        is_running.await.expect("it runs");
        let text = format!("select pg_terminate_backend(pid) from pg_stat_activity where datname = '{name}'");
        admin.execute(AssertSqlSafe(text)).await.expect("they are ended");
    };
    let (entries, ()) = tokio::join!(running, ending);
    let entries = entries.expect("it was started");
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Interrupted { .. })));
    drop(lab);
    admin.execute(AssertSqlSafe(format!("drop database {name} with (force)"))).await.expect("it is dropped");
}
