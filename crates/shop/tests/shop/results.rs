//! Compares each trigger's result with the tables, while background orders go on.

use std::time::Duration;

use model::journal::event::Value;
use model::shop::{
    ActionResult, Anomalies, AnomalyKind, DEAD_LETTERS, FrameDetails, Protection, Protections, RESULTS_KEPT,
    RowFilter, TABLES, order_of_row,
};
use serde_json::{Value as Json, json};
use shop::Limits;

use crate::harness::{Row, Server, TestShop, WAIT_MAX, number, surplus};

async fn busy_shop(server: &Server, store: &str) -> TestShop {
    let broker = if store == "sqlite" { "embedded" } else { "nats" };
    let engine = json!({ "store": store, "broker": broker });
    let shop = server.shop(json!({ "engine": engine, "traffic": { "orders_per_s": 8 } })).await;
    shop.until("background orders", |it| it.sample.counters.orders > 2).await;
    shop
}

impl TestShop {
    pub(crate) async fn press(&self, trigger: &Json) -> u64 {
        let trigger = serde_json::from_value(trigger.clone()).expect("an action");
        self.0.trigger(trigger).await.expect("it is accepted").action
    }

    pub(crate) async fn result_when(
        &self,
        action: u64,
        holds: impl Fn(&ActionResult) -> bool,
    ) -> ActionResult {
        let began = tokio::time::Instant::now();
        loop {
            let result = self.action_result(action).expect("a result");
            if holds(&result) {
                return result;
            }
            assert!(began.elapsed() < WAIT_MAX, "{result:#?}");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Waits for a result, and checks its rows and totals against the whole tables.
    async fn checked(&self, action: u64) -> ActionResult {
        let result = self.result_when(action, |it| !it.is_open()).await;
        assert!(result.orders.len() <= 64, "all its rows are in the result");
        for table in TABLES.iter().filter(|table| **table != "stock") {
            let mut rows = self.rows(table).await;
            rows.retain(|row| order_of_row(table, row).is_some_and(|order| result.orders.contains(&order)));
            rows.reverse();
            assert_eq!(result.rows[*table], rows, "{table} of {result:#?}");
        }
        let [orders, views, shipments] = ["orders", "order_view", "shipments"].map(|it| result.rows_of(it));
        assert_eq!(orders.iter().map(|row| number(row, "id")).collect::<Vec<_>>(), result.orders);
        let is_shipped = |view: &&Row| shipments.iter().any(|it| it["order_id"] == view["order_id"]);
        let stale = views.iter().filter(is_shipped).filter(|view| number(view, "version") < 3).count() as u64;
        let found = result.anomalies;
        assert_eq!(
            [found.duplicate_orders, found.double_shipments, found.stale_views],
            [surplus(orders, "request_key"), surplus(shipments, "order_id"), stale],
            "{result:#?}"
        );
        let unshipped = orders.len() as u64 + found.double_shipments - shipments.len() as u64;
        assert!(unshipped <= found.lost_events + result.rows_of(DEAD_LETTERS).len() as u64, "{result:#?}");
        assert_eq!(found.total() > 0, result.wrong.values().any(|marks| !marks.is_empty()), "{result:#?}");
        result
    }

    async fn set(&self, guards: &[Protection], to: Protections) {
        for guard in guards {
            self.change(json!({ "protections": { guard.name(): to.value(*guard) } })).await;
        }
    }

    async fn play(&self, trigger: &Json) -> ActionResult {
        let action = self.press(trigger).await;
        if trigger["kind"] != "cut" {
            return self.checked(action).await;
        }
        self.result_when(action, |it| it.orders.len() >= 3).await;
        let restore = self.press(&json!({ "kind": "restore", "target": trigger["target"] })).await;
        let (cut, restore) = (self.checked(action).await, self.checked(restore).await);
        assert_eq!((&cut.orders, cut.anomalies), (&restore.orders, restore.anomalies));
        cut
    }
}

async fn each_trigger_breaks_only_without_its_protection(store: &str) {
    use AnomalyKind::{DoubleShipments, DuplicateOrders, LostEvents, LostUpdates, StaleViews};
    use Protection::{Dedup, Ordering, Publishing, Requests, Routing, Stock};
    let crash = |target: &str| json!({ "kind": "crash", "target": target });
    let cases: [(Json, &[Protection], AnomalyKind); 9] = [
        (json!({ "kind": "burst" }), &[Stock], LostUpdates),
        (json!({ "kind": "lose-response" }), &[Requests], DuplicateOrders),
        (crash("service"), &[Publishing], LostEvents),
        (json!({ "kind": "cut", "target": "broker" }), &[Publishing], LostEvents),
        (json!({ "kind": "duplicate" }), &[Dedup], DoubleShipments),
        (crash("relay"), &[Dedup], DoubleShipments),
        (crash("consumer"), &[Dedup], DoubleShipments),
        (json!({ "kind": "reorder" }), &[Ordering], StaleViews),
        (json!({ "kind": "slow-consumer" }), &[Routing, Ordering], StaleViews),
    ];
    let server = Server::start(Limits::default()).await;
    let shop = busy_shop(&server, store).await;
    for (trigger, guards, kind) in cases {
        shop.set(guards, Protections::OFF).await;
        let off = shop.play(&trigger).await;
        assert!(off.anomalies.of(kind) > 0 && !off.protections.is_on(guards[0]), "{off:#?}");
        let evidence = shop.anomaly(off.evidence[0]).expect("its evidence");
        assert!(evidence.orders.iter().any(|order| off.orders.contains(order)), "{evidence:#?}");
        shop.set(guards, Protections::ON).await;
        let on = shop.play(&trigger).await;
        assert_eq!((on.anomalies, on.protections), (Anomalies::default(), Protections::ON), "{on:#?}");
        assert!(!on.orders.is_empty() && on.switched.is_empty(), "{on:#?}");
        match kind {
            LostUpdates => {
                let stock = &off.rows["stock"][0];
                let (sold, supplied) = (off.orders.len() as u64, number(stock, "supplied"));
                assert_eq!(off.anomalies.lost_updates, sold + number(stock, "amount") - supplied);
                assert_eq!(off.anomalies.oversold, sold - supplied);
                assert_eq!(on.counters.orders + on.counters.refused, 16);
            }
            DuplicateOrders => assert_eq!((on.orders.len(), on.counters.requests_replayed), (1, 1)),
            DoubleShipments => {
                assert!(on.counters.duplicates_dropped > 0, "{on:#?}");
                assert_eq!(off.counters.stale_events_ignored, 0, "a duplicate is no late event");
            }
            _ => {}
        }
    }
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn results_match_the_tables_on_sqlite() {
    each_trigger_breaks_only_without_its_protection("sqlite").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn results_match_the_tables_on_postgres_and_nats() {
    each_trigger_breaks_only_without_its_protection("postgres").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redrive_ships_the_poisoned_order() {
    let server = Server::start(Limits::default()).await;
    let shop = busy_shop(&server, "sqlite").await;
    let poison = shop.play(&json!({ "kind": "poison" })).await;
    assert_eq!((poison.rows[DEAD_LETTERS].len(), poison.rows["shipments"].len()), (1, 0));
    let redrive = shop.play(&json!({ "kind": "redrive" })).await;
    assert_eq!((redrive.rows[DEAD_LETTERS].len(), redrive.rows["shipments"].len()), (0, 1));
    assert_eq!(redrive.orders, poison.orders);
    assert_eq!(shop.action_result(poison.action), Some(poison), "a settled result stays as it is");
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_and_a_restock_show_their_stock() {
    let server = Server::start(Limits::default()).await;
    let shop = busy_shop(&server, "sqlite").await;
    let restock = shop.play(&json!({ "kind": "restock", "product": "console", "amount": 5 })).await;
    assert_eq!(number(&restock.rows["stock"][0], "amount"), 15);
    let sale = shop.press(&json!({ "kind": "flash-sale", "countdown_s": 0, "payment_check_ms": 0 })).await;
    let ticket = serde_json::from_value(json!({ "product": "ticket-1" })).expect("a request");
    let order = shop.order(ticket, None).await.expect("a ticket").id;
    assert!(shop.play(&json!({ "kind": "end-sale" })).await.orders.is_empty());
    let sale = shop.checked(sale).await;
    assert_eq!((number(&sale.rows["stock"][0], "amount"), sale.orders), (4, vec![order]));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: ./dev test more"]
async fn a_database_outage_counts_failed_orders() {
    let server = Server::start(Limits::default()).await;
    let shop = busy_shop(&server, "postgres").await;
    let cut = shop.press(&json!({ "kind": "cut", "target": "database" })).await;
    shop.result_when(cut, |it| it.ongoing && it.counters.refused >= 3).await;
    shop.press(&json!({ "kind": "restore", "target": "database" })).await;
    let cut = shop.checked(cut).await;
    assert_eq!(cut.anomalies.total(), 0);
    assert!(shop.report().sample.counters.refused >= cut.counters.refused);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_switch_counts_for_a_sale_only_if_an_order_follows() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    let sale = shop.press(&json!({ "kind": "flash-sale", "countdown_s": 0, "payment_check_ms": 0 })).await;
    let buy = async |count: usize| {
        let ticket = serde_json::from_value(json!({ "product": "ticket-1" })).expect("a request");
        shop.order(ticket, None).await.expect("a ticket");
        shop.result_when(sale, |it| it.settled && it.orders.len() == count).await
    };
    buy(1).await;
    shop.set(&[Protection::Stock], Protections::OFF).await;
    assert_eq!(shop.action_result(sale).expect("a result").switched, []);
    assert_eq!(buy(2).await.switched, [Protection::Stock]);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_switch_during_an_outage_is_recorded() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    let cut = shop.press(&json!({ "kind": "cut", "target": "broker" })).await;
    shop.set(&[Protection::Publishing], Protections::OFF).await;
    let result = shop.action_result(cut).expect("a result");
    assert_eq!((result.protections, result.switched), (Protections::ON, vec![Protection::Publishing]));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_last_results_are_kept_until_a_reset() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    let mut actions = Vec::new();
    for _ in 0..=RESULTS_KEPT {
        actions.push(shop.press(&json!({ "kind": "redrive" })).await);
    }
    assert!(shop.action_result(actions[0]).is_none());
    assert!(actions[1..].iter().all(|action| shop.action_result(*action).is_some()));
    assert_eq!(shop.play(&json!({ "kind": "reset" })).await.kind, "reset");
    assert!(actions.iter().all(|action| shop.action_result(*action).is_none()));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_result_outlasts_its_pruned_orders() {
    let server = Server::start(Limits { orders_kept: 0, ..Limits::default() }).await;
    let shop = server.shop(json!({ "protections": { "dedup": "none" } })).await;
    let action = shop.press(&json!({ "kind": "duplicate" })).await;
    shop.idle().await;
    assert!(shop.rows("shipments").await.is_empty());
    let result = shop.action_result(action).expect("a result");
    assert_eq!(
        (result.settled, result.anomalies.double_shipments, result.rows["shipments"].len()),
        (true, 1, 2)
    );
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_audit_splits_at_the_fix_and_lists_a_product_once() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "protections": { "stock": "none", "dedup": "none" } })).await;
    for kind in ["burst", "burst", "duplicate"] {
        shop.play(&json!({ "kind": kind })).await;
    }
    let before = shop.audited().await.sample;
    let kinds: Vec<_> = shop.audit_summary().findings.iter().map(|finding| finding.kind).collect();
    assert_eq!(kinds, [AnomalyKind::DoubleShipments, AnomalyKind::LostUpdates]);
    shop.set(&[Protection::Stock], Protections::ON).await;
    for kind in ["burst", "duplicate"] {
        shop.play(&json!({ "kind": kind })).await;
    }
    shop.audited().await;
    let snapshot = shop.watch().next().await.expect("a snapshot");
    let details: FrameDetails = serde_json::from_str(&snapshot).expect("its details");
    let audit = details.audit.expect("the audit");
    let expected = Anomalies { double_shipments: 1, ..Anomalies::default() };
    assert_eq!((audit.earlier, audit.new), (before.anomalies, expected));
    assert_eq!(audit.fix.expect("a fix").orders_before, before.counters.orders);
    assert_eq!(audit.findings.iter().map(|it| it.is_new).collect::<Vec<_>>(), [true, false, false]);
    assert_eq!(details.results.iter().map(|it| it.orders.len()).collect::<Vec<_>>(), [2, 2, 1, 2, 1]);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn filters_select_the_same_rows_as_a_scan() {
    let server = Server::start(Limits::default()).await;
    for store in ["sqlite", "postgres"] {
        let shop =
            server.shop(json!({ "engine": { "store": store }, "protections": { "stock": "none" } })).await;
        shop.play(&json!({ "kind": "burst" })).await;
        let poison = shop.play(&json!({ "kind": "poison" })).await;
        shop.idle().await;
        let orders = shop.rows("orders").await;
        let product_of = |id| orders.iter().find(|row| number(row, "id") == id).map(|row| &row["product"]);
        let Some(Value::Text(product)) = product_of(poison.orders[0]) else { panic!("{orders:?}") };
        for table in TABLES {
            let all = shop.rows(table).await;
            let check = async |filter: RowFilter, matches: &dyn Fn(&Row) -> bool| {
                let found = shop.page(table, &filter, None, 1_000).await.expect("a page");
                let expected: Vec<Row> = all.iter().filter(|row| matches(row)).cloned().collect();
                assert_eq!(found.page.rows, expected, "{filter:?} in {table} on {store}");
            };
            let has_product = |row: &Row, name: &str| {
                let product = match order_of_row(table, row) {
                    Some(order) => product_of(order),
                    None => row.get("product"),
                };
                product == Some(&Value::Text(name.into()))
            };
            for name in ["console", product.as_str(), "unicorn"] {
                check(RowFilter::of_product(name), &|row| has_product(row, name)).await;
            }
            let is_of_first =
                |row: &Row| order_of_row(table, row).map_or(has_product(row, "console"), |id| id == 1);
            check(RowFilter::of_order(1), &is_of_first).await;
            let wrong = RowFilter { is_wrong: true, ..RowFilter::default() };
            check(wrong, &|row| *table == "stock" && has_product(row, "console")).await;
        }
        shop.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restock_does_not_undo_an_oversell() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "protections": { "stock": "none" } })).await;
    shop.play(&json!({ "kind": "burst" })).await;
    for amount in [2, 100] {
        let action = shop.press(&json!({ "kind": "restock", "amount": amount })).await;
        shop.result_when(action, |it| !it.is_open()).await;
        assert_eq!((shop.idle().await.sample.anomalies.oversold, shop.audit_summary().new.oversold), (6, 6));
    }
    shop.stop().await;
}
