//! Tests a comparison of the stock's protections by the facts that hold on a machine of any speed.

use std::time::{Duration, Instant};

use lab_runner::Priority;
use model::shop::comparison::{CHECK_MS, CLIENTS, CONTENDED, Comparison, Reason, SPREAD, STOCKS, WORKLOADS};
use model::shop::{Engines, Stock};
use serde_json::json;
use shop::Limits;
use sqlx::Connection;
use sqlx::postgres::PgConnectOptions;
use test_support::OwnServer;
use tokio_util::sync::CancellationToken;

use crate::harness::{Server, TestShop, WAIT_MAX};

/// Compares with one order of each client for each row, and checks what holds on every engine.
async fn compare(shop: &TestShop) -> Comparison {
    let (before, stock) = (shop.idle().await, shop.rows("stock").await);
    let id = shop.compare(Priority::InTurn, Duration::ZERO).expect("it starts").id;
    shop.until("compared", |_| shop.comparison(id).is_some_and(|it| it.finished)).await;
    let comparison = shop.comparison(id).expect("it is kept");
    assert!(comparison.error.is_none() && comparison.conclusion.is_some(), "{comparison:#?}");
    assert_eq!(comparison.rows.len(), STOCKS.len() * WORKLOADS.len());
    for row in &comparison.rows {
        assert!(row.orders + row.refused == CLIENTS && row.p95_ms >= CHECK_MS, "{row:?}");
        let checks_max = match (row.stock, row.products) {
            (Stock::Optimistic | Stock::AtomicUpdate, _) => CLIENTS,
            (_, CONTENDED) => 1,
            (Stock::SingleWriter, _) => comparison.writers,
            _ => comparison.connections,
        };
        assert!((1..=checks_max).contains(&row.checks_at_once), "{row:?}");
        if (row.stock, row.products) == (Stock::Optimistic, CONTENDED) {
            // Of the attempts whose checks overlap, at most one finds its version unchanged.
            assert!(row.retries + row.refused >= row.checks_at_once - 1, "{row:?}");
        }
    }
    let after = shop.audited().await;
    assert_eq!((after.protections, after.sample.counters), (before.protections, before.sample.counters));
    assert_eq!(shop.rows("stock").await, stock);
    comparison
}

#[tokio::test(flavor = "multi_thread")]
async fn on_sqlite_a_row_lock_makes_all_products_take_turns() {
    let server = Server::start(Limits::default()).await;
    let comparison = compare(&server.shop(json!({ "protections": { "stock": "none" } })).await).await;
    let row = comparison.row(Stock::RowLock, SPREAD).expect("a row");
    assert_eq!(comparison.reason(row), Some(Reason::DatabaseLocked));
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL and ZooKeeper: ./dev test more"]
async fn a_comparison_runs_on_postgres_and_zookeeper() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "engine": { "store": "postgres", "locks": "zookeeper" } })).await;
    assert_eq!(compare(&shop).await.store, "postgres");
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_lost_connection_voids_a_comparison() {
    let postgres = tokio::task::block_in_place(|| OwnServer::start("postgres", &[]));
    let server = Server::on_postgres(Limits::default(), postgres.url.clone()).await;
    let shop = server.shop(json!({})).await;
    let id = shop.compare_on_postgres(Priority::InTurn, Duration::from_secs(5)).expect("it starts").id;
    let comparison = || shop.comparison(id).expect("it is kept");
    shop.until("an order", |_| comparison().rows.iter().any(|row| row.orders > 0)).await;
    let mut admin = sqlx::PgConnection::connect(&postgres.url).await.expect("a connection");
    let end_all = "select pg_terminate_backend(pid) from pg_stat_activity \
                   where usename = current_user and backend_type = 'client backend' and pid <> pg_backend_pid()";
    sqlx::raw_sql(end_all).execute(&mut admin).await.expect("the connections end");
    shop.until("the end", |_| comparison().finished).await;
    let Comparison { error, conclusion, .. } = comparison();
    assert!(conclusion.is_none() && error.as_ref().is_some_and(|it| it.contains("void")), "{error:?}");
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_comparison_that_ends_in_an_outage_drops_its_schema_afterwards() {
    let postgres = tokio::task::block_in_place(|| OwnServer::start("postgres", &[]));
    let server = Server::on_postgres(Limits::default(), postgres.url.clone()).await;
    let stop = CancellationToken::new();
    let engines = Engines { store: "postgres".into(), ..Engines::default() };
    let (shop, running) =
        (server.shop(json!({})).await, server.shops.compare(engines, stop.clone()).expect("it starts"));
    shop.until("an order", |_| running.report().rows.iter().any(|row| row.orders > 0)).await;

    // Unlike a restart, this outage lasts for as long as the test needs it.
    let options: PgConnectOptions = postgres.url.parse().expect("an address");
    let name = options.get_database().expect("a database").to_owned();
    let mut admin =
        sqlx::PgConnection::connect_with(&options.database("template1")).await.expect("a connection");
    let mut execute = async |sql: String| {
        sqlx::raw_sql(sqlx::AssertSqlSafe(sql)).execute(&mut admin).await.expect("it runs")
    };
    execute(format!("alter database {name} allow_connections false")).await;
    execute(format!(
        "select pg_terminate_backend(pid, 10000) from pg_stat_activity where datname = '{name}'"
    ))
    .await;
    stop.cancel();
    shop.until("the end", |_| running.report().finished).await;
    execute(format!("alter database {name} allow_connections true")).await;

    let mut inside = sqlx::PgConnection::connect(&postgres.url).await.expect("a connection");
    let (schemas, began) =
        ("select 1 from pg_namespace where starts_with(nspname, 'interleave_run_')", Instant::now());
    while sqlx::query(schemas).fetch_optional(&mut inside).await.expect("an answer").is_some() {
        assert!(began.elapsed() < WAIT_MAX, "the schema stays");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    server.shops.close().await;
}
