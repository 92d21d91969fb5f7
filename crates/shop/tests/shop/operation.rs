//! Tests a shop's orders, flash sale, limits, pruning, reset and recovery from outages.

use std::time::Duration;

use futures::future::join_all;
use lab_runner::Priority;
use model::journal::event::Value;
use model::shop::{Frame, OrderRequest, Settings, State};
use serde_json::json;
use shop::{Limits, ORDERS_IN_FLIGHT_MAX, ShopError};
use sqlx::Connection;

use crate::harness::{Server, TestShop, number, postgres_url};

fn request(product: &str, customer: &str) -> OrderRequest {
    OrderRequest { product: Some(product.into()), customer: Some(customer.into()) }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn one_key_places_one_order() {
    let server = Server::start(Limits::default()).await;
    for store in ["sqlite", "postgres"] {
        let shop = server.shop(json!({ "engine": { "store": store } })).await;
        let order = |customer| shop.order(request("console", customer), Some("it's one key".into()));
        let responses: Vec<_> =
            join_all((0..8).map(|_| order("<b>'ann'</b>"))).await.into_iter().flatten().collect();
        assert_eq!(responses.iter().filter(|it| it.id == responses[0].id).count(), 8, "{responses:?}");
        assert_eq!(responses.iter().filter(|it| !it.replayed).count(), 1);
        assert!(matches!(order("bob").await, Err(ShopError::KeyReused(_))));
        let counters = shop.audited().await.sample.counters;
        assert_eq!((counters.orders, counters.requests_replayed), (1, 7));
        assert_eq!(shop.rows("orders").await[0]["customer"], Value::Text("<b>'ann'</b>".into()));
        shop.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unprotected_flash_sale_oversells() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "engine": { "locks": "raft" } })).await;
    for (stock, holders) in [("none", 7), ("optimistic", 5), ("distributed-lock", 5)] {
        shop.change(json!({ "protections": { "stock": stock } })).await;
        let check_ms = if stock == "none" { 1_000 } else { 50 };
        shop.trigger(json!({ "kind": "flash-sale", "countdown_s": 0, "payment_check_ms": check_ms })).await;
        let product = shop.report().sale.expect("a sale").product;
        let buy = |guest: usize| shop.order(request(&product, &format!("guest {guest}")), None);
        let responses = join_all((0..7).map(buy)).await;
        let sold_out = responses.iter().filter(|it| matches!(it, Err(ShopError::SoldOut(_)))).count();
        let status = shop.audited().await;
        assert_eq!((status.sale.expect("a sale").holders.len(), sold_out), (holders, 7 - holders), "{stock}");
        assert_eq!(status.sample.anomalies.oversold, 2);
    }
    shop.trigger(json!({ "kind": "flash-sale", "countdown_s": 60 })).await;
    let early = shop.order(request(&shop.report().sale.expect("a sale").product, ""), None).await;
    assert!(matches!(early, Err(ShopError::SoldOut(_))), "{early:?}");
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn pruning_keeps_the_newest_orders_and_the_totals() {
    let server = Server::start(Limits { orders_kept: 5, ..Limits::default() }).await;
    for store in ["sqlite", "postgres"] {
        let protections = json!({ "stock": "none", "dedup": "none" });
        let shop = server.shop(json!({ "engine": { "store": store }, "protections": protections })).await;
        shop.trigger(json!({ "kind": "duplicate" })).await;
        shop.idle().await;
        shop.change(json!({ "protections": { "dedup": "inbox" } })).await;
        shop.trigger(json!({ "kind": "burst" })).await;
        let before = shop.idle().await.sample;
        shop.order(OrderRequest::default(), None).await.expect("an order");
        let after = shop.idle().await.sample;
        assert_eq!((after.anomalies, after.counters.orders), (before.anomalies, 18));
        assert_eq!((after.anomalies.lost_updates, after.anomalies.double_shipments), (15, 1));
        let ids: Vec<u64> = shop.rows("orders").await.iter().map(|row| number(row, "id")).collect();
        assert_eq!(ids, [18, 17, 16, 15, 14]);
        for (table, rows) in
            [("outbox", 15), ("inbox", 15), ("shipments", 5), ("order_view", 5), ("requests", 4)]
        {
            assert_eq!(shop.rows(table).await.len(), rows, "{table} on {store}");
        }
        shop.stop().await;
    }
}

/// Places orders until the earlier ones are pruned, on a shop that keeps two.
async fn prune_earlier_orders(shop: &TestShop) {
    for _ in 0..2 {
        shop.order(request("mug", ""), None).await.expect("an order");
    }
    shop.idle().await;
    let products: Vec<_> = shop.rows("orders").await.iter().map(|row| row["product"].clone()).collect();
    assert_eq!(products, [Value::Text("mug".into()), Value::Text("mug".into())]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_burst_counts_pruned_orders() {
    let server = Server::start(Limits { orders_kept: 2, ..Limits::default() }).await;
    for store in ["sqlite", "postgres"] {
        let shop =
            server.shop(json!({ "engine": { "store": store }, "protections": { "stock": "none" } })).await;
        shop.trigger(json!({ "kind": "burst" })).await;
        let before = shop.idle().await.sample.anomalies;
        assert_eq!((before.lost_updates, before.oversold), (15, 6));
        shop.change(json!({ "protections": { "stock": "optimistic" } })).await;
        prune_earlier_orders(&shop).await;
        shop.trigger(json!({ "kind": "burst" })).await;
        let after = shop.idle().await.sample;
        assert_eq!((after.anomalies, after.counters.orders), (before, 16 + 2 + 10), "{store}");
        shop.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ticket_holders_outlast_their_pruned_orders() {
    let server = Server::start(Limits { orders_kept: 2, ..Limits::default() }).await;
    let shop = server.shop(json!({})).await;
    shop.trigger(json!({ "kind": "flash-sale", "countdown_s": 0, "payment_check_ms": 0 })).await;
    shop.order(request("ticket-1", "early"), None).await.expect("a ticket");
    prune_earlier_orders(&shop).await;
    shop.order(request("ticket-1", "late"), None).await.expect("a ticket");
    assert_eq!(shop.idle().await.sale.expect("a sale").holders, ["early", "late"]);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retry_after_the_sale_gets_its_ticket() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    shop.trigger(json!({ "kind": "flash-sale", "countdown_s": 0, "payment_check_ms": 0 })).await;
    let buy = |customer, key: &str| shop.order(request("ticket-1", customer), Some(key.into()));
    let first = buy("ann", "a").await.expect("a ticket");
    for ending in ["flash-sale", "end-sale"] {
        shop.trigger(json!({ "kind": ending })).await;
        let again = buy("ann", "a").await.expect("the stored response");
        assert_eq!((again.id, again.replayed), (first.id, true));
        assert!(matches!(buy("bob", "a").await, Err(ShopError::KeyReused(_))));
        assert!(matches!(buy("bob", "b").await, Err(ShopError::SoldOut(_))));
    }
    assert_eq!(shop.audited().await.sample.counters.orders, 1);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_switch_overtakes_queued_orders() {
    let server = Server::start(Limits::default()).await;
    let traffic = json!({ "orders_per_s": 0, "payment_check_ms": 300 });
    let shop = server.shop(json!({ "protections": { "stock": "row-lock" }, "traffic": traffic })).await;
    // One after another, these orders would take longer than a switch waits.
    let orders = join_all((0..100).map(|_| shop.order(request("mug", ""), None)));
    let switch = async {
        shop.until("a first order", |it| it.sample.counters.orders > 0).await;
        shop.change(json!({ "protections": { "stock": "atomic-update" } })).await;
    };
    let (responses, ()) = tokio::join!(orders, switch);
    assert!(responses.iter().all(Result::is_ok), "{responses:?}");
    assert_eq!(shop.audited().await.sample.anomalies.total(), 0);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_long_queue_causes_no_retry_storm() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "traffic": { "orders_per_s": 0, "payment_check_ms": 0 } })).await;
    let orders = (0..ORDERS_IN_FLIGHT_MAX).map(|_| shop.order(OrderRequest::default(), None));
    let responses = join_all(orders).await;
    assert!(responses.iter().all(Result::is_ok), "{responses:?}");
    let counters = shop.audited().await.sample.counters;
    // If all read the stock before the first one writes, each order meets about five conflicts.
    assert!(counters.conflicts < 2 * counters.orders, "{counters:?}");
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: ./dev test more"]
async fn a_reset_keeps_settings_and_watchers() {
    let server = Server::start(Limits::default()).await;
    for engine in [json!({}), json!({ "store": "postgres", "broker": "nats" })] {
        let shop = server.shop(json!({ "engine": engine, "protections": { "dedup": "none" } })).await;
        shop.trigger(json!({ "kind": "duplicate" })).await;
        assert_eq!(shop.idle().await.sample.anomalies.total(), 1);
        let mut watcher = shop.watch();
        shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
        shop.trigger(json!({ "kind": "reset" })).await;
        let fresh = shop.audited().await;
        assert_eq!(
            (fresh.state, fresh.sample.counters.orders, fresh.sample.anomalies.total()),
            (State::Running, 0, 0)
        );
        shop.trigger(json!({ "kind": "duplicate" })).await;
        assert_eq!(shop.audited().await.sample.anomalies.total(), 1);
        shop.stop().await;
        let mut frames = Vec::new();
        while let Some(frame) = watcher.next().await {
            frames.push(serde_json::from_str::<Frame>(&frame).expect("a frame"));
        }
        assert_eq!(frames.iter().filter(|it| matches!(it, Frame::Snapshot { .. })).count(), 2);
        assert!(matches!(frames.last(), Some(Frame::Stopped { .. })));
        assert!(server.shops.get(shop.id()).is_none());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_shop_survives_lost_connections() {
    // A database of its own: the other tests' labs would sweep a schema that is without its owner for a moment.
    let name = format!("recovery_{}", uuid::Uuid::now_v7().simple());
    let mut admin = sqlx::PgConnection::connect(&postgres_url()).await.expect("a connection");
    let create = sqlx::AssertSqlSafe(format!("create database {name} template template0"));
    sqlx::raw_sql(create).execute(&mut admin).await.expect("a database");
    let url = format!("{}/{name}", postgres_url().rsplit_once('/').expect("a URL with a database").0);
    let server = Server::on_postgres(Limits::default(), url.clone()).await;
    let shop =
        server.shop(json!({ "engine": { "store": "postgres" }, "traffic": { "orders_per_s": 50 } })).await;
    let more_orders = async || {
        let orders = shop.report().sample.counters.orders;
        shop.until("more orders", |it| it.state == State::Running && it.sample.counters.orders > orders + 10)
            .await;
    };
    more_orders().await;
    shop.trigger(json!({ "kind": "cut", "target": "database" })).await;
    assert_eq!(shop.report().state, State::Degraded);
    assert!(matches!(shop.order(OrderRequest::default(), None).await, Err(ShopError::Unavailable(_))));
    shop.trigger(json!({ "kind": "restore", "target": "database" })).await;
    more_orders().await;

    // As in a restart of the server, the connection that owns the schema goes too.
    let mut admin = sqlx::PgConnection::connect(&url).await.expect("a connection");
    let schema = format!("interleave_run_{}", shop.id().replace('-', ""));
    let end_owner = "select count(pg_terminate_backend(pid, 5000)) from pg_locks where locktype = 'advisory' \
                     and (classid::bigint << 32 | objid::bigint) = hashtextextended($1, 0)";
    let ended: i64 =
        sqlx::query_scalar(end_owner).bind(&schema).fetch_one(&mut admin).await.expect("an answer");
    assert_eq!(ended, 1);
    for kind in ["cut", "restore"] {
        shop.trigger(json!({ "kind": kind, "target": "database" })).await;
    }
    more_orders().await;
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    assert_eq!(shop.audited().await.sample.anomalies.total(), 0);
    shop.stop().await;
    let left =
        sqlx::query("select 1 from pg_namespace where nspname = $1").bind(&schema).fetch_all(&mut admin);
    assert!(left.await.expect("an answer").is_empty(), "its tables are dropped");
}

#[tokio::test(flavor = "multi_thread")]
async fn limits_refuse_work_and_stop_nothing() {
    let server =
        Server::start(Limits { shops: 3, orders_in_flight: 2, outbox_depth: 2, ..Limits::default() }).await;
    let shop = server.shop(json!({ "traffic": { "orders_per_s": 0, "payment_check_ms": 300 } })).await;
    let other = server.shop(json!({ "traffic": { "orders_per_s": 1 } })).await;
    let create = |rank| server.shops.start(Settings::default(), rank);
    assert!(matches!(create(Priority::InTurn).await, Err(ShopError::Limit(_))));
    create(Priority::First).await.expect("the teacher's place");
    assert!(matches!(create(Priority::First).await, Err(ShopError::Limit(_))));
    let too_much = serde_json::from_value(json!({ "traffic": { "orders_per_s": 1_990 } })).expect("a patch");
    assert!(matches!(other.0.change(too_much).await, Err(ShopError::Limit(_))));
    assert_eq!(other.report().traffic.orders_per_s, 1);

    let responses = join_all((0..3).map(|_| shop.order(OrderRequest::default(), None))).await;
    assert_eq!(responses.iter().filter(|it| matches!(it, Err(ShopError::Busy(_)))).count(), 1);
    shop.idle().await;
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.until("a full outbox", |it| it.sample.gauges.outbox_depth > 2).await;
    assert!(matches!(shop.order(OrderRequest::default(), None).await, Err(ShopError::Busy(_))));
    shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
    assert_eq!(shop.audited().await.sample.counters.orders, 3);
    server.shops.close().await;
    assert!(server.shops.all().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_unwatched_shop_stops() {
    let server = Server::start(Limits { unwatched: Duration::from_secs(2), ..Limits::default() }).await;
    let watched = server.shop(json!({})).await;
    let _watcher = watched.watch();
    let unwatched = server.shop(json!({})).await;
    unwatched.until("stopped", |it| it.state == State::Stopped).await;
    assert!(matches!(unwatched.order(OrderRequest::default(), None).await, Err(ShopError::Stopped)));
    assert_eq!(watched.report().state, State::Running);
    watched.stop().await;
}
