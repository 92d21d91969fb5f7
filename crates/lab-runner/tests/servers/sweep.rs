//! Tests that the PostgreSQL sweep drops only schemas that are ours and unused.

use lab_runner::backends::store::RunDatabase;
use lab_runner::backends::store::postgres::{Database, PostgresRunDatabase};
use sqlx::PgConnection;

use crate::harness::eventually;
use crate::profile::{connect, count, execute, has_schema, terminate_owner};

const RUN_MARK: &str = "Interleave''s mark: runs may make and drop schemas in this database.";
const SHOP_MARK: &str = "Interleave''s mark: the tables of one dashboard system.";

/// Creates a database on the shared server, where no other test sweeps. It goes with the cluster.
async fn own_database() -> (Database, PgConnection) {
    let shared = test_support::POSTGRES.url();
    let name = format!("sweep_{}", uuid::Uuid::now_v7().simple());
    execute(&mut connect(&shared).await, &format!("create database {name} template template0")).await;
    let url = format!("{}/{name}", shared.rsplit_once('/').expect("a database").0);
    (Database::reach(&url).await.expect("the database is empty"), connect(&url).await)
}

/// Creates a schema as a killed process leaves it.
async fn leave_behind(admin: &mut PgConnection, schema: &str, mark: &str) {
    let sql = format!(
        "create schema {schema}; comment on schema {schema} is '{mark}'; create table {schema}.orders (id serial)"
    );
    execute(admin, &sql).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn an_open_run_is_safe_without_its_lock() {
    let (database, mut admin) = own_database().await;
    let id = uuid::Uuid::now_v7().simple().to_string();
    let schema = format!("interleave_run_{id}");
    let reserved = database.reserve(1).await.expect("connections");
    let run = PostgresRunDatabase::open(&database, &id, reserved, false).await.expect("a schema");
    terminate_owner(&mut admin, &schema).await;
    database.drop_leftovers().await.expect("a sweep");
    assert!(has_schema(&mut admin, &schema).await);
    run.revive().await.expect("the lock is restored");
    drop(run);
    eventually("the abandoned schema is dropped", async || {
        database.drop_leftovers().await.expect("a sweep");
        (!has_schema(&mut admin, &schema).await).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_shop_goes_after_three_sweeps_in_a_row() {
    let (database, mut admin) = own_database().await;
    let schema = "interleave_run_system";
    leave_behind(&mut admin, schema, SHOP_MARK).await;
    for (is_locked, survives) in [(false, true), (true, true), (false, true), (false, true), (false, false)] {
        let lock = format!("select pg_advisory_lock(hashtextextended('{schema}', 0))");
        execute(&mut admin, if is_locked { &lock } else { "select pg_advisory_unlock_all()" }).await;
        database.drop_leftovers().await.expect("a sweep");
        assert_eq!(has_schema(&mut admin, schema).await, survives);
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn other_peoples_objects_survive() {
    let (database, mut admin) = own_database().await;
    leave_behind(&mut admin, "interleave_run_dead", RUN_MARK).await;
    leave_behind(&mut admin, "interleave_run_viewed", RUN_MARK).await;
    leave_behind(&mut admin, "interleave_run_unmarked", "Reports").await;
    leave_behind(&mut admin, "interleave_run_dead_backup", RUN_MARK).await;
    execute(&mut admin, "create view report as select * from interleave_run_viewed.orders").await;
    database.drop_leftovers().await.expect("a sweep");
    for (name, survives) in [("dead", false), ("viewed", true), ("unmarked", true), ("dead_backup", true)] {
        assert_eq!(has_schema(&mut admin, &format!("interleave_run_{name}")).await, survives, "{name}");
    }
    assert_eq!(count(&mut admin, "select count(*) from report").await, 0);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_shop_that_may_be_asleep_stays_for_a_day() {
    let (database, mut admin) = own_database().await;
    let now = std::time::UNIX_EPOCH.elapsed().expect("a clock").as_secs();
    for (schema, hours) in [("interleave_run_asleep", 23), ("interleave_run_dead", 25)] {
        let mark = format!(r#"{SHOP_MARK} {{"at_s":{}}}"#, now - hours * 3_600);
        leave_behind(&mut admin, schema, &mark).await;
    }
    for _ in 0..3 {
        database.drop_leftovers().await.expect("a sweep");
    }
    assert!(has_schema(&mut admin, "interleave_run_asleep").await);
    assert!(!has_schema(&mut admin, "interleave_run_dead").await);
}
