//! Tests comparisons by the facts that hold on a machine of any speed. The benchmark `questions` has the rest.

use std::time::{Duration, Instant};

use lab_runner::Priority;
use model::shop::comparison::{CLIENTS, CONTENDED, Comparison, QUESTIONS, Reason, SPREAD};
use model::shop::load::Throttle;
use model::shop::{Engines, Stock};
use serde_json::{Value, json};
use shop::Limits;
use sqlx::Connection;
use sqlx::postgres::PgConnectOptions;
use test_support::OwnServer;
use tokio_util::sync::CancellationToken;

use crate::harness::{Server, TestShop, WAIT_MAX};

fn start(shop: &TestShop, request: Value, store: Option<&str>) -> u64 {
    shop.compare(serde_json::from_value(request).expect("a request"), store, Priority::InTurn)
        .expect("it starts")
        .id
}

async fn finished(shop: &TestShop, id: u64) -> Comparison {
    shop.until("compared", |_| shop.comparison(id).is_some_and(|it| it.finished)).await;
    shop.comparison(id).expect("it is kept")
}

/// Compares, and checks that the shop itself is untouched.
async fn compare(shop: &TestShop, request: Value) -> Comparison {
    let (before, stock) = (shop.idle().await, shop.rows("stock").await);
    let comparison = finished(shop, start(shop, request, None)).await;
    assert!(
        comparison.error.is_none() && comparison.conclusion.is_some() != comparison.overloaded,
        "{comparison:#?}"
    );
    assert_eq!(comparison.rows.len(), comparison.plan.rows().len());
    let after = shop.audited().await;
    assert_eq!((after.protections, after.sample.counters), (before.protections, before.sample.counters));
    assert_eq!(shop.rows("stock").await, stock);
    comparison
}

fn check_locks(comparison: &Comparison) {
    for row in &comparison.rows {
        assert!(row.orders + row.counters.refused >= CLIENTS && row.p95_ms >= 80, "{row:?}");
        assert_eq!(row.wrong_rows > 0, (row.stock, row.products) == (Stock::None, CONTENDED), "{row:?}");
        let checks_max = match (row.stock, row.products) {
            (Stock::None | Stock::Optimistic | Stock::AtomicUpdate, _) => CLIENTS,
            (_, CONTENDED) => 1,
            (Stock::SingleWriter, _) => comparison.writers,
            _ => comparison.connections,
        };
        assert!((1..=checks_max).contains(&row.checks_at_once), "{row:?}");
        if (row.stock, row.products) == (Stock::Optimistic, CONTENDED) {
            // Of the attempts whose checks overlap, at most one finds its version unchanged.
            assert!(row.counters.retries + row.counters.refused >= row.checks_at_once - 1, "{row:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn on_sqlite_a_row_lock_makes_all_products_take_turns_and_no_lock_loses_updates() {
    let server = Server::start(Limits::default()).await;
    let comparison = compare(&server.shop(json!({})).await, json!({ "values": ["row-lock", "none"] })).await;
    check_locks(&comparison);
    let row = comparison.row(Stock::RowLock, SPREAD).expect("a row");
    assert_eq!(comparison.reason(row), Some(Reason::DatabaseLocked));
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_comparison_runs_on_postgres_and_zookeeper() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "engine": { "store": "postgres", "locks": "zookeeper" } })).await;
    let comparison = compare(&shop, json!({ "values": ["optimistic", "distributed-lock"] })).await;
    check_locks(&comparison);
    assert_eq!(comparison.store, "postgres");
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shops_traffic_pauses_until_the_comparison_is_cancelled() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "traffic": { "orders_per_s": 5 } })).await;
    let id = start(&shop, json!({ "question": "storm" }), None);
    shop.until("paused", |status| status.throttle == Some(Throttle::Comparing)).await;
    assert!(shop.cancel_comparison(id) && !shop.cancel_comparison(id + 1));
    let Comparison { error, conclusion, .. } = finished(&shop, id).await;
    assert!(conclusion.is_none() && error.is_some_and(|it| it.contains("cancelled")));
    let orders = shop.report().sample.counters.orders;
    shop.until("running again", |status| {
        status.throttle.is_none() && status.sample.counters.orders > orders + 2
    })
    .await;
    start(&shop, json!({}), None);
    server.shops.close().await;
}

/// The bounds of each row's result, from the arithmetic of the question's settings.
fn oracle(question: &str) -> &'static [(f64, f64)] {
    match question {
        "backoff" => &[(60.0, 120.0), (15.0, 72.0)],
        "polling" => &[(0.0, 60.0), (60.0, 200.0), (280.0, 600.0)],
        "consumers" => &[(13.0, 21.0), (26.0, 42.0), (52.0, 84.0), (52.0, 84.0)],
        "retries" => &[(45.0, 75.0), (3.0, 16.0), (0.0, 0.0)],
        "retention" => &[(10.0, 21.0), (0.0, 0.0)],
        "timeout" | "storm" => &[(0.0, 1.0), (5.5, 9.0)],
        _ => &[],
    }
}

/// A pause of the machine can spoil one measurement. If it spoils them all, the shop itself has become too slow.
const MEASUREMENTS_MAX: usize = 3;

async fn compare_without_overload(shop: &TestShop, question: &str) -> Comparison {
    for _ in 0..MEASUREMENTS_MAX {
        let comparison = compare(shop, json!({ "question": question })).await;
        if !comparison.overloaded {
            return comparison;
        }
    }
    panic!("all {MEASUREMENTS_MAX} measurements of {question} were overloaded");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "runs alone: ./dev test full rust"]
async fn each_question_agrees_with_its_oracle() {
    let server = Server::start(Limits::default()).await;
    for store in ["sqlite", "postgres"] {
        let shop = server.shop(json!({ "engine": { "store": store } })).await;
        for question in &QUESTIONS {
            let comparison = compare_without_overload(&shop, question.name).await;
            if question.name == "locks" {
                check_locks(&comparison);
            }
            for (row, (least, most)) in comparison.rows.iter().zip(oracle(question.name)) {
                let is_right = row.result.is_some_and(|result| (*least..=*most).contains(&result));
                assert!(is_right, "{} on {store}: {row:?}", question.name);
            }
        }
    }
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_lost_connection_voids_a_comparison() {
    let postgres = tokio::task::block_in_place(|| OwnServer::start("postgres", &[]));
    let server = Server::on_postgres(Limits::default(), postgres.url.clone()).await;
    let shop = server.shop(json!({})).await;
    let id = start(&shop, json!({}), Some("postgres"));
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
