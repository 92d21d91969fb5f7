//! Tests one contract for every database: the same statements give the same results, and each difference is asserted by
//! name.

use lab_runner::backends::store::postgres::{Database, PostgresRunDatabase};
use lab_runner::backends::store::sqlite::SqliteRunDatabase;
use lab_runner::backends::store::{
    BackendError, Column, Guard, Isolation, Layout, Locking, OnExisting, Put, RecordFilter, RunDatabase,
    Session, Statement, StatementResult, Table,
};
use model::journal::event::{Counter, CounterRow, Effect, Fields, Refusal, RowRef, Sale, Text, Value};
use model::spec::Pace;

use crate::harness::{Folder, STORES, postgres_url};

async fn run_database(store: &str, folder: &Folder) -> Box<dyn RunDatabase> {
    std::fs::create_dir_all(&folder.0).expect("made");
    let run_database: Box<dyn RunDatabase> = if store == "postgres" {
        let database = Database::reach(&postgres_url()).await.expect("ours");
        let name = folder.0.file_name().expect("named").to_string_lossy().into_owned();
        Box::new(
            PostgresRunDatabase::open(&database, &name, database.reserve(2).await.expect("enough"), true)
                .await
                .expect("opens"),
        )
    } else {
        Box::new(
            SqliteRunDatabase::open(folder.0.join("contract.db"), true, Pace::Instant).await.expect("opens"),
        )
    };
    run_database.set_up(&layout()).await.expect("set up");
    run_database
}

static NOTES: Table =
    Table { name: "notes", columns: &[("state", Column::Text), ("rank", Column::Integer)], numbered: true };

fn layout() -> Layout {
    let counter = Counter { amount: 10, version: 1, last_op: "setup".into() };
    let rows = vec![CounterRow { row: row(), counter, unit_of: None }];
    Layout { rows, tables: vec![&NOTES], ..Layout::default() }
}

fn row() -> RowRef {
    RowRef { table: "stock".into(), key: "sku-001".into() }
}

fn sale(operation: &str, quantity: i64) -> Sale {
    Sale { operation: operation.into(), key: "sku-001".into(), quantity }
}

fn write(operation: &str, amount: i64, if_version: Option<i64>) -> Statement {
    let guard = if_version.map_or(Guard::Nothing, Guard::Version);
    Statement::Write { row: row(), amount, guard, sale: sale(operation, 1) }
}

fn take(operation: &str, quantity: i64) -> Statement {
    Statement::Take { row: row(), guarded: true, sale: sale(operation, quantity) }
}

async fn ask(session: &mut Box<dyn Session>, statement: Statement) -> StatementResult {
    session.run(&statement).await.expect("an answer")
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn write_reports_the_replaced_operation() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        let answer = ask(&mut a, write("op-1", 9, None)).await;
        assert_eq!(answer.overwrote.as_deref(), Some("setup"), "{store}");
        assert_eq!(answer.row, Some(Counter { amount: 9, version: 2, last_op: "op-1".into() }), "{store}");
        let contents = run_database.contents(&layout()).await.expect("reads");
        assert_eq!(contents.sales, [sale("op-1", 1)], "{store}");
        run_database.tear_down().await.expect("drops");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn stale_write_returns_the_current_row() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        ask(&mut a, write("op-1", 9, Some(1))).await;
        let answer = ask(&mut a, write("op-2", 8, Some(1))).await;
        assert_eq!(answer.overwrote, None, "{store}");
        assert_eq!(answer.row.map(|row| (row.version, row.last_op)), Some((2, "op-1".into())), "{store}");
        assert_eq!(run_database.contents(&layout()).await.expect("reads").sales.len(), 1, "{store}");
        run_database.tear_down().await.expect("drops");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn guarded_take_never_oversells() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        let answer = ask(&mut a, take("op-1", 11)).await;
        assert_eq!((answer.overwrote, answer.row.map(|row| row.amount)), (None, Some(10)), "{store}");
        ask(&mut a, take("op-2", 10)).await;
        let contents = run_database.contents(&layout()).await.expect("reads");
        assert_eq!((contents.rows[0].counter.amount, contents.sales.len()), (0, 1), "{store}");
        run_database.tear_down().await.expect("drops");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn rollback_removes_write_and_sale() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        ask(&mut a, Statement::Begin { isolation: Isolation::Standard }).await;
        ask(&mut a, write("op-1", 0, None)).await;
        assert!(a.in_transaction());
        ask(&mut a, Statement::Rollback).await;
        let contents = run_database.contents(&layout()).await.expect("reads");
        assert_eq!((contents.rows[0].counter.amount, contents.sales.len()), (10, 0), "{store}");
        run_database.tear_down().await.expect("drops");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn operation_cannot_be_sold_twice() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        ask(&mut a, write("op-1", 9, None)).await;
        match a.run(&write("op-1", 8, None)).await {
            Err(BackendError::Refused { refusal: Refusal::Duplicate, .. }) => {}
            other => panic!("{store}: {other:?}"),
        }
        assert_eq!(
            run_database.contents(&layout()).await.expect("reads").rows[0].counter.amount,
            9,
            "{store}"
        );
        run_database.tear_down().await.expect("drops");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn default_level_loses_update_only_on_postgres() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        let mut b = run_database.session(1, "b").await.expect("opens");
        for session in [&mut a, &mut b] {
            ask(session, Statement::Begin { isolation: Isolation::Standard }).await;
            ask(session, Statement::Read { row: row(), locking: Locking::None }).await;
        }
        ask(&mut a, write("op-a", 9, None)).await;
        ask(&mut a, Statement::Commit).await;
        let second = b.run(&write("op-b", 9, None)).await;
        if store == "postgres" {
            assert_eq!(second.expect("no error").overwrote.as_deref(), Some("op-a"));
        } else {
            match second {
                Err(BackendError::Refused {
                    refusal: Refusal::StaleSnapshot, code, may_wait: false, ..
                }) => {
                    assert_eq!(code, "517");
                }
                other => panic!("{other:?}"),
            }
        }
        ask(&mut b, Statement::Rollback).await;
        run_database.tear_down().await.expect("drops");
    }
}

#[tokio::test]
async fn sqlite_reports_a_busy_lock_at_once() {
    let folder = Folder::new();
    let run_database = run_database("sqlite", &folder).await;
    let mut a = run_database.session(0, "a").await.expect("opens");
    let mut b = run_database.session(1, "b").await.expect("opens");
    ask(&mut a, Statement::Begin { isolation: Isolation::Standard }).await;
    ask(&mut a, write("op-a", 9, None)).await;
    match b.run(&write("op-b", 9, None)).await {
        Err(BackendError::Refused { refusal: Refusal::Busy, code, may_wait: true, .. }) => {
            assert_eq!(code, "5")
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_watch_reports_lock_waits() {
    let folder = Folder::new();
    let run_database = run_database("postgres", &folder).await;
    let mut watch = run_database.watch().await.expect("opens").expect("postgres has one");
    let mut a = run_database.session(0, "a").await.expect("opens");
    let mut b = run_database.session(1, "b").await.expect("opens");
    ask(&mut a, Statement::Begin { isolation: Isolation::Standard }).await;
    ask(&mut a, write("op-a", 9, None)).await;
    let waiting = tokio::spawn(async move { ask(&mut b, take("op-b", 1)).await });
    let seen = loop {
        let seen = watch.waiting().await.expect("reads");
        if !seen.is_empty() {
            break seen;
        }
    };
    assert_eq!((seen[0].actor, seen[0].by.clone()), (1, vec![0]));
    ask(&mut a, Statement::Commit).await;
    assert_eq!(waiting.await.expect("ends").overwrote.as_deref(), Some("op-a"));
    run_database.tear_down().await.expect("drops");
}

fn note(key: &str, state: &str, rank: i64, when_there: OnExisting) -> Statement {
    let row = RowRef { table: "notes".into(), key: key.into() };
    let fields = Fields::from_iter([
        ("state".into(), Value::Text(state.into())),
        ("rank".into(), Value::Integer(rank)),
    ]);
    Statement::Put(Put { row, fields, when_there })
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn put_follows_its_conflict_action() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        let effects = [
            ask(&mut a, note("n", "new", 1, OnExisting::Refuse)).await.effect,
            ask(&mut a, note("n", "other", 2, OnExisting::Leave)).await.effect,
            ask(&mut a, note("n", "old", 3, OnExisting::Change)).await.effect,
            ask(&mut a, note("nobody", "old", 3, OnExisting::Change)).await.effect,
        ];
        let expected = [Effect::Inserted, Effect::Unchanged, Effect::Updated, Effect::Unchanged];
        assert_eq!(effects, expected.map(Some), "{store}");
        match a.run(&note("n", "new", 1, OnExisting::Refuse)).await {
            Err(BackendError::Refused { refusal: Refusal::Duplicate, .. }) => {}
            other => panic!("{store}: {other:?}"),
        }
        let records = run_database.contents(&layout()).await.expect("reads").records;
        assert_eq!(
            (records.len(), records[0].text("state"), records[0].number("rank")),
            (1, "old", 3),
            "{store}"
        );
        run_database.tear_down().await.expect("removed");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn pending_records_come_in_number_order() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        for key in ["z", "a", "m"] {
            ask(&mut a, note(key, "waits", 0, OnExisting::Refuse)).await;
        }
        ask(&mut a, note("a", "sent", 0, OnExisting::Change)).await;
        let waiting = Statement::Waiting {
            table: &NOTES,
            which: RecordFilter::State("waits"),
            limit: 10,
            locking: Locking::None,
        };
        let keys: Vec<Text> =
            ask(&mut a, waiting).await.records.into_iter().map(|record| record.row.key).collect();
        assert_eq!(keys, ["z", "m"], "{store}");
        let later = Statement::Waiting {
            table: &NOTES,
            which: RecordFilter::After(1),
            limit: 10,
            locking: Locking::None,
        };
        let records = ask(&mut a, later).await.records;
        let places: Vec<(i64, &str)> =
            records.iter().map(|record| (record.number("place"), record.row.key.as_str())).collect();
        assert_eq!(places, [(2, "a"), (3, "m")], "{store}");
        run_database.tear_down().await.expect("removed");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn broken_connection_rolls_back_and_unlocks() {
    for store in STORES {
        let folder = Folder::new();
        let run_database = run_database(store, &folder).await;
        let mut a = run_database.session(0, "a").await.expect("opens");
        ask(&mut a, Statement::Begin { isolation: Isolation::Standard }).await;
        ask(&mut a, note("n", "never", 1, OnExisting::Refuse)).await;
        a.break_off().await;
        let mut again = run_database.session(0, "a").await.expect("opens again");
        let answer = ask(&mut again, note("n", "kept", 2, OnExisting::Leave)).await;
        assert_eq!(answer.effect, Some(Effect::Inserted), "{store}");
        let records = run_database.contents(&layout()).await.expect("reads").records;
        assert_eq!(records[0].text("state"), "kept", "{store}");
        run_database.tear_down().await.expect("removed");
    }
}
