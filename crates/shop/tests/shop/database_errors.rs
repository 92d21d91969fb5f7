//! Tests that an error of PostgreSQL around an order's commit neither loses nor repeats the order, and is reported.

use model::shop::{DISK, OrderRequest, State};
use serde_json::json;
use shop::{Limits, ShopError};
use sqlx::Connection;

use crate::harness::{Server, TestShop, postgres_url};

/// Runs statements in the shop's schema.
pub(crate) async fn execute(shop: &TestShop, sql: &str) {
    let mut admin = sqlx::PgConnection::connect(&postgres_url()).await.expect("a connection");
    let sql = format!("set search_path = interleave_run_{}; {sql}", shop.id().replace('-', ""));
    sqlx::raw_sql(sqlx::AssertSqlSafe(sql)).execute(&mut admin).await.expect("the statements run");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn an_order_ships_if_its_lease_release_fails() {
    let server = Server::start(Limits::default()).await;
    for failure in [
        "raise exception using errcode = '57014'",
        "raise exception using errcode = '40P01'",
        "raise exception using errcode = '53100'",
        "perform pg_terminate_backend(pg_backend_pid())",
    ] {
        let settings =
            json!({ "engine": { "store": "postgres" }, "protections": { "stock": "distributed-lock" } });
        let shop = server.shop(settings).await;
        let trigger = format!(
            "create function fail() returns trigger language plpgsql as $$ begin {failure}; return new; end $$; \
             create trigger fail before update on leases for each row when (new.until_us = 0) execute function fail()"
        );
        execute(&shop, &trigger).await;
        let placed = shop.order(OrderRequest::default(), Some("key".into())).await.expect("an order");
        let counters = shop.audited().await.sample.counters;
        assert_eq!((placed.replayed, counters.orders, counters.retries), (false, 1, 0), "{failure}");
        assert_eq!(shop.rows("shipments").await.len(), 1, "{failure}");
        shop.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_audit_reports_an_abandoned_order() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "engine": { "store": "postgres" } })).await;
    shop.trigger(json!({ "kind": "flash-sale", "countdown_s": 60 })).await;
    // The row has the id that the refused request below will get.
    execute(&shop, "insert into orders (id, product, status, version) values (1, 'mug', 'placed', 1)").await;
    let refused = shop.order(OrderRequest { product: Some("ticket-1".into()), customer: None }, None).await;
    assert!(matches!(refused, Err(ShopError::SoldOut(_))), "{refused:?}");
    shop.idle().await;
    assert_eq!(shop.notices().await.iter().filter(|notice| notice.name == "abandoned-order").count(), 1);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_full_disk_is_shown_until_an_order_finds_room() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "engine": { "store": "postgres" } })).await;
    let trigger = "create function fail() returns trigger language plpgsql as \
                   $$ begin raise exception 'could not extend file' using errcode = '53100'; end $$; \
                   create trigger fail before insert on orders for each row execute function fail()";
    execute(&shop, trigger).await;
    let refusal = shop.order(OrderRequest::default(), None).await.expect_err("no room").to_string();
    assert!(refusal.starts_with("The disk") && refusal.contains("could not extend file"), "{refusal}");

    // The audit's reads succeed meanwhile, which says nothing about the disk.
    execute(&shop, "drop trigger fail on orders").await;
    tokio::time::sleep(std::time::Duration::from_millis(2_500)).await;
    assert_eq!(shop.report().down.unreachable.get(DISK), Some(&refusal));

    shop.order(OrderRequest::default(), None).await.expect("an order");
    shop.until("running", |status| status.state == State::Running).await;
    assert_eq!(shop.audited().await.sample.counters.orders, 1);
    shop.stop().await;
}
