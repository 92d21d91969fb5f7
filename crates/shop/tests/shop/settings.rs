//! Checks what each setting does to the tables and the counters.
//!
//! The bounds hold on a busy machine too. The benchmark `questions` measures the rates that need a quiet one.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use model::journal::event::Value;
use model::shop::{
    Action, AnomalyKind, HOT_PRODUCT, Link, Patch, Protection, REGULAR_PRODUCTS, Setting, Status, Traffic,
    TrafficPatch,
};
use serde_json::{Value as Json, json};
use shop::ShopError;
use tokio::time::sleep;

use crate::harness::{Row, Server, TestShop};
use crate::sequences::{Draws, drain};
use crate::triggers::engines;

/// A shop without traffic, unless `traffic` has a rate.
async fn open(on: &str, protections: Json, mut traffic: Json) -> (Server, TestShop) {
    traffic.as_object_mut().expect("an object").entry("orders_per_s").or_insert(0.into());
    let server = Server::for_engines(on).await;
    let settings = json!({ "engine": engines(on), "protections": protections, "traffic": traffic });
    let shop = server.shop(settings).await;
    (server, shop)
}

async fn set(shop: &TestShop, traffic: Json) {
    shop.change(json!({ "traffic": traffic })).await;
}

/// Stops the traffic, lets the backlog run off at full speed, and recounts the tables.
async fn finish(shop: &TestShop) -> Status {
    let full_speed =
        Traffic { orders_per_s: 0, automatic: false, relay_limit_per_s: Some(0), ..Traffic::DEFAULT };
    shop.0.change(TrafficPatch::from(full_speed).into()).await.expect("it is changed");
    drain(shop).await;
    shop.audited().await
}

fn column(rows: &[Row], name: &str) -> Vec<String> {
    let text = |row: &Row| match &row[name] {
        Value::Text(text) => text.to_string(),
        other => other.to_string(),
    };
    rows.iter().map(text).collect()
}

fn millis(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_millis()).expect("a short test")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_out_of_range_is_refused_with_its_range_and_changes_nothing() {
    let (_server, shop) = open("embedded", json!({}), json!({})).await;
    let before = shop.report().traffic;
    for &setting in Setting::ALL.iter().filter(|setting| **setting != Setting::Backoff) {
        let patch = TrafficPatch { random_faults: Some(true), ..TrafficPatch::default() };
        let refusal =
            shop.0.change(patch.and(setting, Some(setting.max() + 1)).into()).await.expect_err("too high");
        let range = format!("from {} to {}", setting.min(), setting.max());
        assert!(
            refusal.to_string().contains(setting.name()) && refusal.to_string().contains(&range),
            "{refusal}"
        );
    }
    assert_eq!(shop.report().traffic, before);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn the_hot_product_gets_its_share_of_the_background_orders() {
    let traffic = json!({ "orders_per_s": 150, "hot_share": 50, "payment_check_ms": 0 });
    let (_server, shop) = open("embedded", json!({ "stock": "atomic-update" }), traffic).await;
    shop.until("300 orders", |it| it.sample.counters.orders >= 300).await;
    let end = finish(&shop).await.sample.counters;
    let products = column(&shop.rows("orders").await, "product");
    let hot = products.iter().filter(|product| *product == REGULAR_PRODUCTS[HOT_PRODUCT]).count();
    assert!((38..=62).contains(&(100 * hot / products.len())), "{hot} of {}", products.len());
    assert_eq!((end.answered_in_time, end.resends), (end.orders, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn one_row_serves_one_order_for_each_payment_check_and_the_rest_stay_away() {
    let began = Instant::now();
    let traffic = json!({ "orders_per_s": 100, "hot_share": 100, "payment_check_ms": 80 });
    let (_server, shop) = open("embedded", json!({ "stock": "row-lock" }), traffic).await;
    let full = shop.until("a full queue", |it| it.sample.counters.skipped_orders >= 50).await.sample.counters;
    assert!(full.orders <= millis(began) / 80 && full.refused == 0, "{full:#?}");
    assert_eq!(finish(&shop).await.sample.anomalies.total(), 0);
}

pub(crate) async fn attempts_limit_optimistic_locking_and_nothing_else(on: &str) {
    let burst = async |stock: &str, attempts: u64| {
        let traffic = json!({ "attempts": attempts, "backoff": "immediate" });
        let (_server, shop) = open(on, json!({ "stock": stock }), traffic).await;
        shop.trigger(json!({ "kind": "burst", "clients": 8 })).await;
        let counters = shop.audited().await.sample.counters;
        shop.stop().await;
        counters
    };
    let once = burst("optimistic", 1).await;
    assert_eq!((once.orders, once.gave_up, once.retries), (1, 7, 0));
    let thrice = burst("optimistic", 3).await;
    assert!(thrice.orders >= 3 && thrice.orders + thrice.gave_up == 8, "{thrice:#?}");
    // In each round one of the remaining clients wins.
    let enough = burst("optimistic", 8).await;
    assert!(enough.orders == 8 && enough.conflicts <= 8 * 7 / 2, "{enough:#?}");
    assert_eq!(burst("distributed-lock", 1).await.orders, 8);
}

/// One row serves 12 orders a second. Seven customers arrive, and each sends up to three times.
async fn storm(on: &str, requests: &str) -> (Server, TestShop) {
    let traffic =
        json!({ "orders_per_s": 7, "hot_share": 100, "payment_check_ms": 80, "client_timeout_ms": 500 });
    let (server, shop) = open(on, json!({ "stock": "row-lock", "requests": requests }), traffic).await;
    shop.trigger(json!({ "kind": "spike" })).await;
    (server, shop)
}

pub(crate) async fn a_retry_storm_outlasts_its_spike_and_orders_twice(on: &str) {
    let (_server, shop) = storm(on, "none").await;
    let then = shop.until("a storm", |it| it.sample.counters.timed_out >= 30).await.sample.counters;
    let now = shop.until("more customers", |it| it.sample.counters.timed_out >= 45).await.sample.counters;
    assert_eq!(now.answered_in_time, then.answered_in_time);
    let end = finish(&shop).await.sample;
    assert_eq!(end.anomalies.duplicate_orders, end.counters.resends);
    for evidence in shop.all_evidence().await {
        assert_eq!(
            (evidence.setting, &*evidence.protections),
            (Some(Setting::ClientTimeoutMs), &[Protection::Requests][..])
        );
        assert!(evidence.text.contains("500 ms"), "{}", evidence.text);
    }
    shop.stop().await;
}

pub(crate) async fn with_keys_customers_who_send_again_order_once(on: &str) {
    let (_server, shop) = storm(on, "idempotency-key").await;
    shop.until("resends", |it| it.sample.counters.resends >= 8).await;
    let end = finish(&shop).await.sample;
    assert_eq!((end.anomalies.total(), end.counters.requests_replayed), (0, end.counters.resends));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poller_ignores_commits_and_takes_one_batch_each_time() {
    let began = Instant::now();
    let traffic = json!({ "orders_per_s": 20, "relay_poll_ms": 200, "relay_batch": 5 });
    let (_server, shop) = open("embedded", json!({}), traffic).await;
    let behind = shop.until("a backlog", |it| it.sample.gauges.outbox_depth >= 60).await.sample.counters;
    assert!(behind.relay_queries <= millis(began) / 200 + 1, "{behind:#?}");
    assert!(behind.published <= 5 * behind.relay_queries, "{behind:#?}");
    assert_eq!(finish(&shop).await.sample.anomalies.total(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_handling_time_follows_the_poll_and_is_null_in_an_outage() {
    let (_server, shop) =
        open("embedded", json!({}), json!({ "orders_per_s": 20, "relay_poll_ms": 800 })).await;
    let polled = shop.until("three polls", |it| it.sample.counters.handled >= 120).await.sample.handling;
    let polled = polled.expect("events were handled");
    assert!(polled.p50_us >= 250_000 && polled.p95_us >= 600_000, "{polled:?}");
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.until("no handling time", |it| it.sample.handling.is_none() && it.sample.gauges.outbox_depth > 0)
        .await;
}

/// Waits until the partitions have gone to this many consumers in turn.
async fn until_assigned(shop: &TestShop, consumers: u8) {
    let is_assigned = |_: &Status| {
        shop.broker()
            .lanes
            .iter()
            .all(|lane| lane.owner == lane.partition.map(|partition| partition % consumers))
    };
    shop.until("new owners", is_assigned).await;
}

pub(crate) async fn consumers_beyond_the_partitions_get_nothing(on: &str) {
    let (_server, shop) = open(on, json!({}), json!({})).await;
    for (consumers, busy) in [(6, 4), (2, 2), (3, 3)] {
        set(&shop, json!({ "consumers": consumers })).await;
        until_assigned(&shop, consumers).await;
        let (began, before) = (Instant::now(), shop.report().sample.counters.handled);
        set(&shop, json!({ "handler_ms": 50, "orders_per_s": 40 })).await;
        let now = shop.until("work for all", |it| it.sample.counters.handled >= before + 100).await;
        assert!(now.sample.counters.handled - before <= busy * millis(began) / 50, "{now:#?}");
        set(&shop, json!({ "handler_ms": 0, "orders_per_s": 0 })).await;
        let end = shop.audited().await.sample;
        let handlers = column(&shop.rows("inbox").await, "handled_by");
        let own_rows = usize::try_from(end.counters.handled - before).expect("a small number");
        let handlers: BTreeSet<String> = handlers.into_iter().take(own_rows).collect();
        assert_eq!(handlers, (1..=busy).map(|number| format!("consumer-{number}")).collect());
        assert_eq!((end.anomalies.total(), end.gauges.dead_letters), (0, 0));
    }
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shared_queue_has_work_for_six_consumers() {
    let traffic = json!({ "orders_per_s": 50, "consumers": 6, "handler_ms": 50 });
    let (_server, shop) = open("embedded", json!({ "routing": "shared-queue" }), traffic).await;
    shop.until("120 events", |it| it.sample.counters.handled >= 120).await;
    assert_eq!(BTreeSet::from_iter(column(&shop.rows("inbox").await, "handled_by")).len(), 6);
}

pub(crate) async fn one_consumer_gets_the_copies_and_late_events_of_every_partition(on: &str) {
    let (_server, shop) = open(on, json!({}), json!({ "consumers": 1 })).await;
    until_assigned(&shop, 1).await;
    for kind in ["duplicate", "reorder"].repeat(4) {
        shop.trigger(json!({ "kind": kind })).await;
        shop.idle().await;
    }
    let end = shop.audited().await.sample;
    assert_eq!((end.counters.duplicates_dropped, end.counters.stale_events_ignored), (4, 4));
    for action in [Action::Rebalance {}, Action::SlowConsumer {}, Action::AddPartition {}] {
        let refusal = shop.0.trigger(action).await;
        assert!(matches!(&refusal, Err(ShopError::NotNow(why)) if why.contains("consumers")), "{refusal:?}");
    }
    shop.stop().await;
}

/// On a busy machine, a whole outage can pass before an order is ready to ship.
const OUTAGES_MAX: usize = 10;

/// Has the carrier fail under traffic until `has_struck`, and returns the status when all is idle again.
async fn carrier_outage(shop: &TestShop, has_struck: impl Fn(&Status) -> bool) -> Status {
    set(shop, json!({ "orders_per_s": 20 })).await;
    shop.until("traffic", |it| it.sample.counters.handled > 10).await;
    for _ in 0..OUTAGES_MAX {
        shop.trigger(json!({ "kind": "carrier-down" })).await;
        shop.until("an outage", |it| it.down.carrier).await;
        if has_struck(&shop.until("the carrier's return", |it| !it.down.carrier).await) {
            break;
        }
    }
    set(shop, json!({ "orders_per_s": 0 })).await;
    shop.audited().await
}

pub(crate) async fn quick_retries_make_dead_letters_of_a_short_outage(on: &str) {
    let (_server, shop) = open(on, json!({}), json!({ "handler_attempts": 5 })).await;
    let struck = carrier_outage(&shop, |it| it.sample.gauges.dead_letters > 0).await.sample;
    let letters = shop.rows("dead_letters").await;
    assert!(!letters.is_empty() && letters.len() as u64 == struck.gauges.dead_letters, "{struck:#?}");
    assert_eq!(BTreeSet::from_iter(column(&letters, "deliveries")), ["5".to_owned()].into());
    assert!(column(&letters, "reason").iter().all(|reason| reason.contains("carrier")));
    // The ids of the failed tries were rolled back, and a dead letter is no lost event.
    assert_eq!(struck.gauges.inbox_rows + struck.gauges.dead_letters, 3 * struck.counters.orders);
    assert_eq!(struck.anomalies.total(), 0);
    shop.trigger(json!({ "kind": "redrive" })).await;
    let end = shop.audited().await.sample;
    assert_eq!(
        (shop.rows("shipments").await.len() as u64, end.gauges.dead_letters),
        (end.counters.orders, 0)
    );
    shop.stop().await;
}

/// The wait is longer than Kafka's `max.poll.interval.ms`.
pub(crate) async fn patient_retries_outlast_the_outage_and_keep_their_partition(on: &str) {
    let (_server, shop) = open(on, json!({}), json!({ "handler_retry_ms": 5_000 })).await;
    let end = carrier_outage(&shop, |_| true).await.sample;
    assert_eq!((end.gauges.dead_letters, end.counters.duplicates_dropped, end.anomalies.total()), (0, 0, 0));
    assert!(end.handling.is_none_or(|handling| handling.p95_us > 2_000_000), "{end:#?}");
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rebalance_ends_when_its_event_becomes_a_dead_letter() {
    // On a busy machine, the outage can end before the other consumer gets the event.
    for _attempt in 0..10 {
        let (_server, shop) = open("embedded", json!({}), json!({})).await;
        shop.trigger(json!({ "kind": "rebalance" })).await;
        shop.trigger(json!({ "kind": "carrier-down" })).await;
        shop.until("an outage", |it| it.down.carrier).await;
        shop.until("the end of the outage", |it| !it.down.carrier).await;
        // Without a reason to end, the stall lasts a minute.
        let end = tokio::time::timeout(Duration::from_secs(30), shop.idle()).await.expect("the stall ends");
        shop.stop().await;
        // One is the dead letter of the outage's own order.
        if end.sample.gauges.dead_letters == 2 {
            assert_eq!((end.down.stalled.len(), end.sample.anomalies.total()), (0, 0));
            return;
        }
    }
    panic!("the rebalanced event never met the outage");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_event_that_the_carrier_refuses_is_not_lost() {
    let (_server, shop) = open("embedded", json!({}), json!({})).await;
    shop.trigger(json!({ "kind": "hold" })).await;
    shop.until("three held events", |_| shop.held().events.len() == 3).await;
    for kind in ["carrier-down", "release", "redrive"] {
        shop.trigger(json!({ "kind": kind })).await;
        shop.until("the trigger's effect", |it| it.down.carrier || it.idle).await;
    }
    shop.idle().await;
    shop.trigger(json!({ "kind": "redrive" })).await;
    assert_eq!(shop.audited().await.sample.gauges.dead_letters, 0);
    assert_eq!(shop.rows("shipments").await.len(), 2);
}

pub(crate) async fn a_copy_ships_again_only_after_the_inbox_has_forgotten(on: &str) {
    let (_server, shop) = open(on, json!({}), json!({ "inbox_keeps_s": 300, "duplicate_delay_s": 1 })).await;
    shop.trigger(json!({ "kind": "duplicate" })).await;
    let kept = shop.audited().await.sample;
    assert_eq!((kept.counters.duplicates_dropped, kept.anomalies.total(), kept.gauges.inbox_rows), (1, 0, 3));

    set(&shop, json!({ "inbox_keeps_s": 1, "duplicate_delay_s": 5 })).await;
    let action = shop.0.trigger(Action::Duplicate {}).await.expect("it is accepted").action;
    let forgotten = shop.audited().await.sample;
    assert_eq!((forgotten.counters.duplicates_dropped, forgotten.anomalies.double_shipments), (1, 1));
    let [evidence] = &shop.all_evidence().await[..] else { panic!("one anomaly") };
    assert_eq!((evidence.setting, evidence.protections.len()), (Some(Setting::InboxKeepsS), 0));
    assert_eq!(shop.action_result(action).expect("its result").inbox_keeps_s, Some(1));
    shop.until("an empty inbox", |it| it.sample.gauges.inbox_rows == 0).await;

    set(&shop, json!({ "inbox_keeps_s": null })).await;
    assert_eq!(shop.audit_summary().fix.expect("a fix").protections, [Protection::Dedup]);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_ids_of_a_repair_outlast_the_retention() {
    let (_server, shop) = open("embedded", json!({ "publishing": "after-commit" }), json!({})).await;
    for action in [
        Action::Cut { target: Link::Broker },
        Action::DeclinePayment {},
        Action::Restore { target: Link::Broker },
    ] {
        shop.0.trigger(action).await.expect("it is accepted");
        shop.idle().await;
    }
    for action in [Action::Repair { anomaly: AnomalyKind::StrandedUnits }, Action::Duplicate {}] {
        shop.0.trigger(action).await.expect("it is accepted");
        assert!(shop.idle().await.sample.gauges.inbox_rows > 0);
    }
    set(&shop, json!({ "inbox_keeps_s": 1 })).await;
    shop.until("a pruned inbox", |it| it.sample.gauges.inbox_rows <= 1).await;
    assert_eq!(column(&shop.rows("inbox").await, "handled_by"), ["repair"]);
}

/// A random value: often one of the ends, or null.
fn draw_value(draws: &mut Draws, setting: Setting) -> Option<u64> {
    let most = if setting == Setting::OrdersPerS { 60 } else { setting.max() };
    let numbers =
        [0, 1, 10, 33, 67, 100].map(|percent| setting.min() + (most - setting.min()) * percent / 100);
    draws.pick(&Vec::from_iter(numbers.map(Some).into_iter().chain(setting.is_nullable().then_some(None))))
}

/// Changes every setting but the inbox's retention at random, for a minute in the full tier.
pub(crate) async fn random_settings_and_outages_leave_no_wrong_row(on: &str) {
    let (_server, shop) = open(on, json!({}), json!({ "orders_per_s": 20, "random_faults": true })).await;
    let length = Duration::from_secs(if test_support::is_full_tier() { 60 } else { 6 });
    let mut settings = Setting::ALL.to_vec();
    settings.retain(|setting| {
        *setting != Setting::InboxKeepsS
            && (test_support::is_full_tier() || *setting != Setting::DuplicateDelayS)
    });
    settings.extend([Setting::Consumers; 3]);
    let (cut, restore) = (Action::Cut { target: Link::Broker }, Action::Restore { target: Link::Broker });
    let actions = [Action::Spike {}, Action::CarrierDown {}, Action::Duplicate {}, cut, restore.clone()];
    let (began, mut draws) = (Instant::now(), Draws::new(1));
    while began.elapsed() < length {
        let setting = draws.pick(&settings);
        let patch = Patch::from(TrafficPatch::default().and(setting, draw_value(&mut draws, setting)));
        shop.0.change(patch).await.expect("it is changed");
        if draws.pick(&Vec::from_iter(0..10)) == 0 {
            let pressed = shop.0.trigger(draws.pick(&actions)).await;
            assert!(!matches!(pressed, Err(ShopError::Invalid(_) | ShopError::Stopped)), "{pressed:?}");
        }
        sleep(Duration::from_millis(100)).await;
    }
    shop.0.trigger(restore).await.expect("it is restored");
    finish(&shop).await;
    shop.trigger(json!({ "kind": "redrive" })).await;
    let end = finish(&shop).await.sample;
    assert_eq!((end.anomalies.total(), end.gauges.dead_letters), (0, 0), "{end:#?}");
    assert_eq!(shop.rows("shipments").await.len() as u64, end.counters.orders);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_worst_settings_leave_a_reset_and_other_shops_working() {
    let worst = json!({
        "orders_per_s": 500, "hot_share": 100, "payment_check_ms": 2_000, "attempts": 100, "backoff": "immediate",
        "relay_poll_ms": 5_000, "relay_batch": 1, "consumers": 1, "handler_ms": 1_000, "handler_attempts": 20,
        "handler_retry_ms": 5_000, "inbox_keeps_s": 1, "duplicate_delay_s": 20, "client_timeout_ms": 50,
    });
    let (server, shop) = open("embedded", json!({ "requests": "none" }), worst).await;
    shop.until("an overload", |it| it.sample.counters.skipped_orders > 500 && it.sample.counters.resends > 0)
        .await;
    shop.trigger(json!({ "kind": "carrier-down" })).await;
    let other = server.shop(json!({})).await;
    other.trigger(json!({ "kind": "duplicate" })).await;
    assert_eq!(other.audited().await.sample.counters.duplicates_dropped, 1);
    set(&shop, json!({ "orders_per_s": 0 })).await;
    shop.trigger(json!({ "kind": "reset" })).await;
    assert_eq!(shop.audited().await.sample.counters.orders, 0);
}
