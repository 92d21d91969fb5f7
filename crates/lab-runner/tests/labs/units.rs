//! Tests stock with one row per unit: SKIP LOCKED, and buyers who want several units.

use std::sync::Arc;

use lab_runner::backends::broker::embedded::Embedded;
use lab_runner::backends::broker::network::{FaultRates, Network};
use lab_runner::backends::broker::{BrokerSettings, Topology};
use lab_runner::backends::outages::Outages;
use lab_runner::backends::store::postgres::{Database, PostgresRunDatabase};
use lab_runner::backends::store::sqlite::SqliteRunDatabase;
use lab_runner::backends::store::{
    BackendError, Contents, Guard, Isolation, Layout, RunDatabase, Session, Statement, StatementResult,
};
use lab_runner::context::{ActorContext, ActorSetup, CausalOrder, Locking, Purchase, Replies, Requests};
use lab_runner::journal::recorder::{QUEUE_MAX, Recorder};
use lab_runner::schedule::live::{Crashes, LockWaitSampler};
use lab_runner::schedule::quiet::IdleDetector;
use lab_runner::schedule::turn::Turn;
use lab_runner::strategies::{self, Play};
use model::journal::event::{Counter, CounterRow, Entry, Event, Outcome, Reason, RowRef, Sale, Text};
use model::spec::Pace;
use model::spec::dice::NamedRng;
use serde_json::json;
use tokio::sync::mpsc;

use crate::harness::{Folder, open_lab, postgres_url, run, spec};

fn product() -> RowRef {
    RowRef { table: "stock".into(), key: "sku-001".into() }
}

fn layout(units: i64) -> Layout {
    let counter = Counter { amount: units, version: 1, last_op: "setup".into() };
    let product = CounterRow { row: product(), counter, unit_of: None };
    Layout { rows: lab_runner::content::scenarios::stock::unit_rows(&[product]), ..Layout::default() }
}

async fn postgres(folder: &Folder, units: i64) -> Arc<dyn RunDatabase> {
    let database = Database::reach(&postgres_url()).await.expect("ours");
    let name = folder.0.file_name().expect("named").to_string_lossy().into_owned();
    let reserved = database.reserve(3).await.expect("enough");
    let run_database = PostgresRunDatabase::open(&database, &name, reserved, false).await.expect("opens");
    run_database.set_up(&layout(units)).await.expect("set up");
    Arc::new(run_database)
}

async fn contents(run_database: &Arc<dyn RunDatabase>, units: i64) -> Contents {
    run_database.contents(&layout(units)).await.expect("reads")
}

/// Returns the context of a live actor, and a receiver for its entries.
async fn ctx(run_database: &Arc<dyn RunDatabase>, number: usize) -> (ActorContext, mpsc::Receiver<Entry>) {
    let (lab, _folder) = open_lab().await;
    let spec = Arc::new(spec(&lab, "postgres", json!({ "workload": { "think_ms": 0 } })));
    let (sender, entries) = mpsc::channel(QUEUE_MAX);
    let turn = Turn::Live {
        duty: None,
        actor: number,
        recorder: Recorder::new(sender, true),
        flights: LockWaitSampler::new(number + 1),
        pace: Pace::Instant,
        quiet: IdleDetector::new(number + 1),
    };
    let broker = Embedded::new(BrokerSettings {
        topology: Topology::Shared,
        lease_us: 1,
        rebalances: false,
        attempts_max: 0,
        window_us: None,
        together_max: 1,
        joins_us: None,
    });
    let outages = Arc::new(Outages::new(&spec, None, None));
    let network = Network::new(
        Arc::new(broker),
        Topology::Shared,
        FaultRates::default(),
        outages.clone(),
        NamedRng::new(1),
        1,
    );
    let setup = ActorSetup {
        number,
        spec,
        run_database: run_database.clone(),
        network: Arc::new(network),
        outages,
        doomed: Crashes::new(&[]),
        locks: None,
        account: None,
        source: None,
        told: CausalOrder::default(),
        replies: Replies::default(),
        requests: Requests::default(),
        takes_messages: false,
        acks_first: false,
    };
    let session = run_database.session(number, "buyer").await.expect("opens");
    (ActorContext::new("buyer", session, turn, setup), entries)
}

async fn buy_two(mut ctx: ActorContext) -> Outcome {
    let strategy = strategies::find("stock", "units-skip-locked").expect("it is registered");
    let Play::BuyUnits(buy) = &strategy.play else { panic!("it sells units") };
    buy(&mut ctx, &Purchase { row: product(), quantity: 2 }).await.expect("an outcome")
}

fn find(locking: Locking) -> Statement {
    Statement::Find { product: product(), after: None, locking }
}

async fn ask(session: &mut Box<dyn Session>, statement: Statement) -> StatementResult {
    session.run(&statement).await.expect("an answer")
}

async fn key_found(session: &mut Box<dyn Session>, locking: Locking) -> Option<Text> {
    ask(session, find(locking)).await.found.map(|row| row.key)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_skips_locked_units() {
    let folder = Folder::new();
    let run_database = postgres(&folder, 2).await;
    let mut sessions = Vec::new();
    for (number, expected) in [Some("sku-001.001"), Some("sku-001.002"), None].into_iter().enumerate() {
        let mut session = run_database.session(number, "buyer").await.expect("opens");
        ask(&mut session, Statement::Begin { isolation: Isolation::Standard }).await;
        assert_eq!(key_found(&mut session, Locking::SkipLocked).await.as_deref(), expected);
        // A read without a lock still sees the first unit.
        assert_eq!(key_found(&mut session, Locking::None).await.as_deref(), Some("sku-001.001"));
        sessions.push(session);
    }
    for session in &mut sessions {
        ask(session, Statement::Rollback).await;
    }
    run_database.tear_down().await.expect("drops");
}

#[tokio::test]
async fn sqlite_finds_a_unit_and_has_no_locks_to_skip() {
    let folder = Folder::new();
    std::fs::create_dir_all(&folder.0).expect("made");
    let run_database =
        SqliteRunDatabase::open(folder.0.join("units.db"), true, Pace::Instant).await.expect("opens");
    run_database.set_up(&layout(2)).await.expect("set up");
    let mut session = run_database.session(0, "buyer").await.expect("opens");
    assert_eq!(key_found(&mut session, Locking::None).await.as_deref(), Some("sku-001.001"));
    for locking in [Locking::SkipLocked, Locking::Wait] {
        match session.run(&find(locking)).await {
            Err(BackendError::Broken(sentence)) => {
                insta::assert_snapshot!("no_row_locks_on_sqlite", sentence)
            }
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn two_units_are_two_rows_and_two_sales() {
    let folder = Folder::new();
    let run_database = postgres(&folder, 3).await;
    let (buyer, _entries) = ctx(&run_database, 0).await;
    assert_eq!(buy_two(buyer).await, Outcome::Done);
    let contents = contents(&run_database, 3).await;
    let left: Vec<i64> = contents.rows.iter().map(|row| row.counter.amount).collect();
    let sold: Vec<&str> = contents.sales.iter().map(|sale| sale.key.as_str()).collect();
    assert_eq!((left, sold), (vec![0, 0, 1], vec!["sku-001.001", "sku-001.002"]));
    run_database.tear_down().await.expect("drops");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn short_buyer_unlocks_and_waits() {
    let folder = Folder::new();
    let run_database = postgres(&folder, 2).await;
    let mut holder = run_database.session(0, "holder").await.expect("opens");
    ask(&mut holder, Statement::Begin { isolation: Isolation::Standard }).await;
    ask(&mut holder, find(Locking::SkipLocked)).await;
    let mut watch = run_database.watch().await.expect("opens").expect("postgres has one");
    let (buyer, _entries) = ctx(&run_database, 1).await;
    let buying = tokio::spawn(buy_two(buyer));
    while watch.waiting().await.expect("reads").is_empty() {}
    let mut other = run_database.session(2, "other").await.expect("opens");
    assert_eq!(key_found(&mut other, Locking::SkipLocked).await.as_deref(), Some("sku-001.002"));
    let row = RowRef { key: "sku-001.001".into(), ..product() };
    let sale = Sale { operation: "holder.1".into(), key: row.key.clone(), quantity: 1 };
    ask(&mut holder, Statement::Write { row, amount: 0, guard: Guard::Nothing, sale }).await;
    ask(&mut holder, Statement::Commit).await;
    assert_eq!(buying.await.expect("ends"), Outcome::Refused(Reason::SoldOut));
    let left: Vec<i64> = contents(&run_database, 2).await.rows.iter().map(|row| row.counter.amount).collect();
    assert_eq!(left, [0, 1]);
    run_database.tear_down().await.expect("drops");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unit_holder_continues_despite_a_waiter() {
    let (lab, _folder) = open_lab().await;
    let choices =
        ["outsider/read#1", "buyer-1/begin#1", "buyer-1/read#1", "outsider/write#1", "buyer-1/write#1"];
    let fields = json!({
        "strategy": "units-skip-locked", "schedule": { "kind": "recorded", "choices": choices },
        "workload": { "buyers": 1, "quantity": 1, "outsider": 1, "think_ms": 0 },
    });
    let entries = run(&lab, spec(&lab, "postgres", fields)).await;
    let waits = entries.iter().filter_map(|entry| match &entry.event {
        Event::Blocked { by, .. } => Some((entry.actor.as_deref()?, by.join(","))),
        Event::Queued { behind, .. } => Some((entry.actor.as_deref()?, behind.to_string())),
        _ => None,
    });
    assert_eq!(waits.collect::<Vec<_>>(), [("outsider", "buyer-1".to_owned())]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn buyer_waits_for_each_holder_in_turn() {
    let (lab, _folder) = open_lab().await;
    let takes = |buyer: u8| [format!("buyer-{buyer}/begin#1"), format!("buyer-{buyer}/read#1")];
    let then = ["3/rollback#1", "3/begin#2", "3/read#2", "1/write#1", "1/commit#1"];
    let choices: Vec<String> =
        (1..=3).flat_map(takes).chain(then.map(|step| format!("buyer-{step}"))).collect();
    let fields = json!({
        "strategy": "units-skip-locked", "schedule": { "kind": "recorded", "choices": choices },
        "workload": { "buyers": 3, "quantity": 2, "think_ms": 0 },
    });
    let mut stage = model::view::fold::FoldedRun::default();
    let mut told = Vec::new();
    for entry in run(&lab, spec(&lab, "postgres", fields)).await.iter() {
        stage.see(entry);
        let wait = stage.waits.of("buyer-3");
        told.extend(wait.and_then(|wait| Some((wait.holder.to_string(), wait.awaited?.to_string()))));
    }
    told.dedup();
    let (holders, locks): (Vec<_>, Vec<_>) = told.into_iter().unzip();
    assert_eq!(holders, ["buyer-1", "buyer-2"]);
    insta::assert_snapshot!(locks.join("\n"));
}
