//! Tests random faults, and compares the open damage that they leave with a recount of the tables.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use model::shop::AnomalyKind::{self, *};
use model::shop::{
    Action, Anomalies, Link, NoticeKind, Protections, RANDOM_CUT, RANDOM_FAULTS, RANDOM_RESTORE, Status,
};
use serde_json::{Value as Json, json};
use shop::Limits;

use crate::harness::{Server, TestShop, number, surplus};
use crate::triggers::engines;

/// The length of a soak, unless `INTERLEAVE_SOAK_SECONDS` names another.
const SOAK: Duration = Duration::from_mins(1);
/// A rate that an unoptimised build sustains beside other tests. A shop that falls behind gets no cut.
const ORDERS_PER_S: u64 = 4;

pub(crate) async fn faulty_shop(server: &Server, mut settings: Json) -> TestShop {
    settings["traffic"] = json!({ "orders_per_s": ORDERS_PER_S, "random_faults": true });
    server.shop(settings).await
}

impl TestShop {
    async fn stop_traffic(&self) -> Status {
        self.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
        self.idle().await
    }

    async fn until_more_orders(&self, more: u64) -> Status {
        let wanted = self.report().sample.counters.orders + more;
        self.until("more orders", |now| now.sample.counters.orders >= wanted).await
    }

    async fn until_random_cut(&self) {
        assert_eq!(self.until("a random cut", |now| now.random_cut).await.down.cut, [Link::Broker]);
    }

    async fn count_notices(&self, name: &str) -> usize {
        self.notices().await.iter().filter(|notice| notice.name == name).count()
    }

    /// The damage in the rows of an idle shop without cancelled orders. `lost_events` counts orders.
    async fn damage_in_rows(&self) -> Anomalies {
        let (orders, shipments) = (self.rows("orders").await, self.rows("shipments").await);
        let shipped: BTreeSet<u64> = shipments.iter().map(|row| number(row, "order_id")).collect();
        let views = self.rows("order_view").await;
        let shown: BTreeMap<u64, u64> =
            views.iter().map(|row| (number(row, "order_id"), number(row, "version"))).collect();
        let taken: u64 =
            self.rows("stock").await.iter().map(|row| number(row, "supplied") - number(row, "amount")).sum();
        let mut damage = Anomalies {
            lost_updates: orders.len() as u64 - taken,
            duplicate_orders: surplus(&orders, "request_key"),
            double_shipments: surplus(&shipments, "order_id"),
            ..Anomalies::default()
        };
        for order in &orders {
            let id = number(order, "id");
            if !shipped.contains(&id) {
                damage.lost_events += 1;
            } else if shown.get(&id) != Some(&number(order, "version")) {
                damage.stale_views += 1;
            }
        }
        damage
    }

    /// Stops the traffic, checks the open damage against the rows, and returns it.
    pub(crate) async fn recount_open_damage(&self) -> Anomalies {
        let status = self.stop_traffic().await;
        let mut open = status.open_damage();
        assert_eq!(open.lost_events == 0, status.orders_missing_events == 0, "{status:#?}");
        open.lost_events = status.orders_missing_events;
        assert_eq!(open, self.damage_in_rows().await, "{status:#?}");
        assert_eq!(status.sample.gauges.dead_letters, 0);
        open
    }
}

/// Runs a protected shop until every kind of fault has struck, and then for `length`.
async fn survives(server: &Server, engine: Json, length: Duration) {
    let shop = faulty_shop(server, json!({ "engine": engine })).await;
    let _keeps_it_running = shop.watch();
    shop.until("a backlog", |now| now.random_cut && now.sample.gauges.outbox_depth > ORDERS_PER_S).await;
    shop.until("every protection at work", |now| {
        let it = now.sample.counters;
        let counters =
            [it.conflicts, it.retries, it.stale_events_ignored, it.duplicates_dropped, it.requests_replayed];
        now.down.cut.is_empty() && counters.iter().all(|count| *count >= 3)
    })
    .await;
    tokio::time::sleep(length).await;
    assert_eq!(shop.recount_open_damage().await.total(), 0);
    let (end, cuts) = (shop.report().sample, shop.count_notices(RANDOM_CUT).await);
    assert_eq!((end.anomalies.total(), cuts), (0, shop.count_notices(RANDOM_RESTORE).await));
    assert!(shop.notices().await.iter().all(|notice| notice.kind != NoticeKind::Trigger));
    println!("{engine}: {cuts} cuts in {} ms: {:?}", end.at_ms, end.counters);
    shop.stop().await;
}

pub(crate) fn soak_length() -> Duration {
    std::env::var("INTERLEAVE_SOAK_SECONDS")
        .map_or(SOAK, |it| Duration::from_secs(it.parse().expect("seconds")))
}

pub(crate) async fn random_faults_move_every_curve(on: &str) {
    survives(&Server::for_engines(on).await, engines(on), Duration::ZERO).await;
}

pub(crate) async fn a_soak_of_random_faults_does_no_damage(on: &str) {
    survives(&Server::for_engines(on).await, engines(on), soak_length()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_soak_on_postgres_with_the_embedded_broker_does_no_damage() {
    survives(&Server::start(Limits::default()).await, json!({ "store": "postgres" }), soak_length()).await;
}

/// Without its protection only this kind of damage grows, and with the protection it stops.
async fn damage_follows_its_switch(kind: AnomalyKind) {
    let server = Server::start(Limits::default()).await;
    let shop = faulty_shop(&server, json!({})).await;
    shop.change(json!({ "protections": Protections::ON.without(kind.protection()) })).await;
    shop.until("damage", |now| now.open_damage().of(kind) >= 2).await;
    let damage = shop.recount_open_damage().await;
    assert_eq!(damage.total(), damage.of(kind), "{damage:?}");

    shop.change(json!({ "protections": Protections::ON, "traffic": { "orders_per_s": ORDERS_PER_S } })).await;
    shop.until_more_orders(20).await;
    assert_eq!(shop.recount_open_damage().await, damage);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn without_the_inbox_orders_ship_twice() {
    damage_follows_its_switch(DoubleShipments).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn each_other_missing_protection_does_its_own_damage() {
    for kind in [LostUpdates, LostEvents, StaleViews, DuplicateOrders] {
        damage_follows_its_switch(kind).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn repairs_leave_only_the_harmless_lost_events() {
    let server = Server::start(Limits::default()).await;
    let shop = faulty_shop(&server, json!({})).await;
    let off =
        Protections { dedup: Protections::ON.dedup, requests: Protections::ON.requests, ..Protections::OFF };
    // At this rate, some order is between two of its events when the cut ends.
    shop.change(json!({ "protections": off, "traffic": { "orders_per_s": 20 } })).await;
    shop.until("lost events of both kinds", |now| {
        now.harmless.lost_events > 0 && now.orders_missing_events > 0
    })
    .await;
    shop.recount_open_damage().await;
    shop.change(json!({ "protections": Protections::ON })).await;
    for kind in [LostUpdates, StaleViews, LostEvents] {
        shop.repair(kind).await;
    }
    assert_eq!(shop.recount_open_damage().await.total(), 0);
    for kind in AnomalyKind::ALL {
        assert!(shop.found(*kind).await.is_empty(), "{kind:?}");
    }
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restock_and_pruning_close_damage_and_keep_the_totals() {
    let server = Server::start(Limits { orders_kept: 4, ..Limits::default() }).await;
    let shop = server.shop(json!({ "protections": Protections::OFF })).await;
    shop.outcome(Action::Crash { target: model::shop::Process::Service }).await;
    shop.outcome(Action::Duplicate {}).await;
    assert_eq!(shop.idle().await.orders_missing_events, 1);
    shop.change(json!({ "protections": Protections::ON.without(LostUpdates.protection()) })).await;
    shop.outcome(Action::Burst { clients: None }).await;
    shop.repair(LostUpdates).await;
    assert_eq!(shop.idle().await.open_damage().oversold, 6);
    shop.trigger(json!({ "kind": "restock" })).await;
    let status = shop.until("no open damage", |now| now.open_damage().total() == 0).await;
    assert_eq!(
        [LostEvents, DoubleShipments, Oversold].map(|kind| status.sample.anomalies.of(kind)),
        [1, 1, 6]
    );
    assert_eq!(status.orders_missing_events, 0);
    for kind in AnomalyKind::ALL {
        assert!(shop.found(*kind).await.is_empty(), "{kind:?}");
    }
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn they_need_traffic_and_switching_them_off_ends_their_cut() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    shop.change(json!({ "traffic": { "random_faults": true } })).await;
    assert!(shop.report().random_faults_note.is_some_and(|note| note.contains("need traffic")));
    shop.change(json!({ "traffic": { "orders_per_s": 2 }, "protections": { "publishing": "after-commit" } }))
        .await;
    shop.until_random_cut().await;
    shop.change(json!({ "traffic": { "random_faults": false } })).await;
    let status = shop.report();
    assert_eq!((status.random_cut, status.down.cut, status.random_faults_note), (false, vec![], None));
    assert_eq!([shop.count_notices(RANDOM_FAULTS).await, shop.count_notices(RANDOM_RESTORE).await], [2, 1]);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn an_outage_is_not_blamed_for_the_retries_of_random_faults() {
    let server = Server::start(Limits::default()).await;
    let shop = faulty_shop(&server, json!({ "protections": { "requests": "none", "stock": "none" } })).await;
    // With slow payments, some retry is still on its way when the outage begins.
    shop.change(json!({ "traffic": { "orders_per_s": 8, "payment_check_ms": 2_000 } })).await;
    shop.until("a duplicate order", |now| now.sample.anomalies.duplicate_orders > 0).await;
    let outage = shop.outcome(Action::Cut { target: Link::Broker }).await.action;
    shop.until_more_orders(16).await;
    shop.outcome(Action::Restore { target: Link::Broker }).await;
    let result = shop.result_when(outage, |it| !it.is_open()).await;
    assert!(result.orders.len() > 1, "background orders have met the outage");
    assert_eq!(result.anomalies, Anomalies::default());
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_press_during_a_random_cut_gets_its_own_result() {
    let server = Server::start(Limits::default()).await;
    let shop = faulty_shop(&server, json!({})).await;
    shop.change(json!({ "protections": { "publishing": "after-commit" } })).await;
    shop.until_random_cut().await;
    let result = shop.outcome(Action::Duplicate {}).await;
    assert_eq!(
        (result.orders.len(), result.counters.duplicates_dropped, result.anomalies.total()),
        (1, 1, 0)
    );
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn they_rest_during_an_outage_a_hold_a_race_and_a_sale() {
    let server = Server::start(Limits::default()).await;
    let link = |kind: &str| json!({ "kind": kind, "target": "broker" });
    let plain = |kind: &str| json!({ "kind": kind });
    for (begin, end) in [
        (link("cut"), link("restore")),
        (plain("hold"), plain("release")),
        (plain("hold-writes"), plain("release")),
        (plain("flash-sale"), plain("end-sale")),
    ] {
        let shop = faulty_shop(&server, json!({})).await;
        shop.until_random_cut().await;
        let action = serde_json::from_value(begin.clone()).expect("an action");
        let number = shop.0.trigger(action).await.expect("it is accepted").action;
        let replayed = shop.until_more_orders(ORDERS_PER_S).await.sample.counters.requests_replayed;
        // These orders outlast the random cut, and a whole deck of faults.
        let status = shop.until_more_orders(5 * ORDERS_PER_S).await;
        assert_eq!(status.sample.counters.requests_replayed, replayed, "{begin}");
        assert!(!status.random_cut && status.random_faults_note.is_some(), "{begin}");
        for is_on in [false, true] {
            shop.change(json!({ "traffic": { "random_faults": is_on } })).await;
        }
        assert_eq!(shop.report().down.cut.is_empty(), begin != link("cut"));
        assert!(shop.action_result(number).expect("a result").ongoing, "{begin}");
        shop.trigger(end).await;
        shop.until("faults again", |now| now.sample.counters.requests_replayed > replayed).await;
        assert_eq!(shop.recount_open_damage().await.total(), 0);
        shop.stop().await;
    }
}
