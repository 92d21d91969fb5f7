//! Tests the race by hand: every order of its steps, long pauses, and each way in which it ends early.

use std::time::Duration;

use futures::future::join_all;
use model::journal::event::Value;
use model::shop::{
    Action, BuyerState, FrameDetails, LEASES, OrderRequest, Race, RowFilter, StepKind, Stock, writer_of,
};
use serde_json::{Value as Json, json};
use shop::{Limits, ShopError};
use tokio::time::sleep;

use crate::harness::{Server, TestShop, number};

const LEASING: &[Stock] = &[Stock::DistributedLock, Stock::UnfencedLock];

async fn open(server: &Server, engine: &Json, stock: Stock, replicas: u64) -> TestShop {
    let traffic = json!({ "orders_per_s": 0, "replicas": replicas });
    server.shop(json!({ "engine": engine, "protections": { "stock": stock }, "traffic": traffic })).await
}

async fn race_of(shop: &TestShop) -> Race {
    let snapshot = shop.watch().next().await.expect("a frame");
    serde_json::from_str::<FrameDetails>(&snapshot).expect("a snapshot").race.expect("a race")
}

async fn step(shop: &TestShop, buyer: u64) {
    shop.trigger(json!({ "kind": "step", "buyer": buyer })).await;
}

async fn begin(shop: &TestShop, steps: &[u64]) {
    shop.trigger(json!({ "kind": "hold-writes" })).await;
    for buyer in steps {
        step(shop, *buyer).await;
    }
}

fn ready(shop: &TestShop) -> Vec<u64> {
    shop.held()
        .buyers
        .iter()
        .filter(|buyer| buyer.state == BuyerState::Ready)
        .map(|buyer| buyer.buyer)
        .collect()
}

/// Compares the verdict with the tables, and both with what the protection promises for this order of steps.
async fn check_verdict(shop: &TestShop) {
    let race = race_of(shop).await;
    let rows = async |table| {
        shop.page(table, &RowFilter::of_product(&race.product), None, 10).await.expect("a page").page.rows
    };
    let (stock, orders) = (rows("stock").await, rows("orders").await);
    assert_eq!((number(&stock[0], "supplied"), orders.len()), (10, 2), "{race:#?}");
    let lost = number(&stock[0], "amount") - 8;
    assert_eq!((race.lost_updates, &race.interruption), (Some(lost), &None), "{race:#?}");
    assert_eq!(shop.action_result(race.action).expect("a result").anomalies.lost_updates, lost);

    let count = |kind| race.events.iter().filter(|event| event.step.kind == kind).count() as u64;
    let expected = match (race.stock, race.replicas) {
        _ if race.steps[0] == race.steps[1] => (0, 0, 0),
        (Stock::AtomicUpdate, _) => (0, 0, 0),
        (Stock::None, _) | (Stock::Mutex, 2) => (1, 0, 0),
        (Stock::Optimistic, _) => (0, 1, 0),
        _ => (0, 0, 1),
    };
    assert_eq!((lost, count(StepKind::Conflict), count(StepKind::Waited)), expected, "{race:#?}");
    assert!(rows(LEASES).await.iter().all(|lease| number(lease, "until_us") == 0), "no lease is left");
}

async fn play_every_order(engine: Json, stocks: &[Stock]) {
    let server = Server::start(Limits::default()).await;
    for (stock, replicas) in stocks.iter().flat_map(|stock| [(*stock, 1), (*stock, 2)]) {
        let shop = open(&server, &engine, stock, replicas).await;
        let (mut untried, mut played) = (vec![Vec::new()], 0);
        while let Some(mut steps) = untried.pop() {
            begin(&shop, &steps).await;
            while let Some((buyer, others)) = ready(&shop).split_first() {
                untried.extend(others.iter().map(|other| [steps.as_slice(), &[*other]].concat()));
                steps.push(*buyer);
                step(&shop, *buyer).await;
                let race = race_of(&shop).await;
                assert!(race.code.is_some(), "the code follows each step: {race:#?}");
            }
            check_verdict(&shop).await;
            played += 1;
        }
        let possible = match (stock, replicas) {
            (Stock::AtomicUpdate, _) => 2,
            (Stock::None | Stock::Optimistic, _) | (Stock::Mutex, 2) => 6,
            _ => 4,
        };
        assert_eq!(played, possible, "{stock:?} on {replicas}");
        shop.audited().await;
        shop.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_order_on_sqlite() {
    play_every_order(json!({}), Stock::ALL).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn every_order_on_postgres() {
    play_every_order(json!({ "store": "postgres" }), Stock::ALL).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn every_order_on_the_lock_services() {
    for (store, locks) in [("sqlite", "raft"), ("postgres", "zookeeper")] {
        play_every_order(json!({ "store": store, "locks": locks }), LEASING).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_pause_of_a_minute_changes_nothing() {
    let server = Server::start(Limits::default()).await;
    let mut settings: Vec<_> = Stock::ALL.iter().map(|stock| (json!({}), *stock)).collect();
    settings
        .extend([Stock::RowLock, Stock::UnfencedLock].map(|stock| (json!({ "store": "postgres" }), stock)));
    settings.extend(["raft", "zookeeper"].map(|locks| (json!({ "locks": locks }), Stock::UnfencedLock)));
    let play = async |(engine, stock): (Json, Stock)| {
        let shop = open(&server, &engine, stock, 1).await;
        shop.change(json!({ "traffic": { "orders_per_s": 2 } })).await;
        begin(&shop, &[1, 2]).await;
        let before = shop.held();
        sleep(Duration::from_mins(1)).await;
        assert_eq!(shop.held(), before, "{stock:?} on {engine}");
        while let Some(buyer) = ready(&shop).first() {
            step(&shop, *buyer).await;
        }
        check_verdict(&shop).await;
        shop.stop().await;
    };
    join_all(settings.into_iter().map(play)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn impossible_steps_are_refused_with_their_reason() {
    let server = Server::start(Limits::default()).await;
    let shop = open(&server, &json!({}), Stock::RowLock, 1).await;
    let refuses = async |action, cause: &str| match shop.0.trigger(action).await {
        Err(error @ (ShopError::NotNow(_) | ShopError::Invalid(_))) => {
            assert!(error.to_string().contains(cause), "{error}")
        }
        other => panic!("{cause}: {other:?}"),
    };
    refuses(Action::Step { buyer: 1 }, "No writes are held").await;
    begin(&shop, &[1, 2]).await;
    refuses(Action::Step { buyer: 3 }, "from 1 to 2").await;
    refuses(Action::Step { buyer: 2 }, "waits for buyer 1").await;
    refuses(Action::HoldWrites {}, "held already").await;
    refuses(Action::Hold {}, "whole database").await;
    let neighbour = server.shop(json!({})).await;
    neighbour.order(Default::default(), None).await.expect("another shop goes on");
    step(&shop, 1).await;
    refuses(Action::Step { buyer: 1 }, "is done").await;
    shop.trigger(json!({ "kind": "release" })).await;
    check_verdict(&shop).await;
}

async fn end_early(store: &str) {
    let server = Server::start(Limits::default()).await;
    for stock in [Stock::RowLock, Stock::UnfencedLock, Stock::SingleWriter] {
        let shop = open(&server, &json!({ "store": store }), stock, 1).await;
        begin(&shop, &[1, 2]).await;
        shop.trigger(json!({ "kind": "reset" })).await;
        assert_eq!(shop.held().buyers, []);
        begin(&shop, &[2, 1]).await;
        shop.trigger(json!({ "kind": "burst", "clients": 2 })).await;
        assert_eq!(shop.held().buyers, []);
        // A burst runs in the background. If it began after the switch below, it would lose an update.
        shop.idle().await;
        begin(&shop, &[1, 2]).await;
        shop.change(json!({ "protections": { "stock": "none" } })).await;
        assert!(race_of(&shop).await.interruption.is_some());
        let end = shop.audited().await.sample;
        assert_eq!((end.counters.orders, end.anomalies.total()), (6, 0), "{stock:?}: {end:#?}");
        shop.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_a_trigger_or_a_switch_ends_the_race_on_sqlite() {
    end_early("sqlite").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_reset_a_trigger_or_a_switch_ends_the_race_on_postgres() {
    end_early("postgres").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_closed_page_ends_the_race() {
    let server = Server::start(Limits::default()).await;
    let shop = open(&server, &json!({}), Stock::RowLock, 1).await;
    let page = shop.watch();
    begin(&shop, &[1, 2]).await;
    drop(page);
    assert_eq!(shop.audited().await.sample.counters.orders, 2);
    assert!(race_of(&shop).await.interruption.is_some_and(|reason| reason.contains("closed")));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lease_can_be_read_and_events_delivered_during_a_race() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "protections": { "stock": "distributed-lock", "dedup": "none" } })).await;
    begin(&shop, &[2]).await;
    let leases = shop.page(LEASES, &RowFilter::of_product("console"), None, 10).await.expect("a page");
    assert_eq!(leases.page.rows[0]["holder"], Value::Text("request-2".into()));
    shop.trigger(json!({ "kind": "hold-declined" })).await;
    shop.until("held", |_| shop.held().events.len() == 2).await;
    shop.trigger(json!({ "kind": "deliver", "event": "order-3.2", "keep": true })).await;
    assert_eq!(ready(&shop), [1, 2]);
    shop.trigger(json!({ "kind": "release" })).await;
    assert_eq!(shop.audited().await.sample.anomalies.double_compensations, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn other_orders_avoid_the_writer_of_a_held_buyer() {
    let server = Server::start(Limits::default()).await;
    let shop = open(&server, &json!({}), Stock::SingleWriter, 1).await;
    begin(&shop, &[1]).await;
    for _ in 0..16 {
        let placed = shop.order(OrderRequest::default(), None).await.expect("an order");
        assert_ne!(writer_of(&placed.product), writer_of("console"));
    }
    let neighbour = OrderRequest { product: Some("camera".into()), customer: None };
    assert!(matches!(shop.order(neighbour, None).await, Err(ShopError::NotNow(_))));
}
