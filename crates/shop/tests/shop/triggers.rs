//! Fires every trigger with its protection off and on, on each combination of engines.

use model::journal::event::Event;
use model::shop::{AnomalyKind, Counters, Protection, Protections, Status};
use serde_json::{Value as Json, json};

use crate::flow::{
    a_minute_of_marks_agrees_with_the_counters_and_the_tables, marks_agree_with_the_counters_and_the_tables,
};
use crate::harness::{Server, TestShop};
use crate::random_faults::{a_soak_of_random_faults_does_no_damage, random_faults_move_every_curve};
use crate::repairs::every_repair_heals_random_damage;
use crate::scale_out::*;
use crate::scenes::every_side_plays;
use crate::sequences::*;
use crate::settings::*;

pub(crate) fn engines(name: &str) -> Json {
    match name {
        "embedded" => json!({}),
        "kafka" | "rabbitmq" => json!({ "broker": name }),
        _ => json!({ "store": "postgres", "broker": "nats", "locks": "zookeeper" }),
    }
}

/// One row of the trigger table.
struct Case {
    action: Json,
    protection: Protection,
    anomaly: AnomalyKind,
    counter: fn(&Counters) -> u64,
    /// An entry that the evidence must contain.
    shows: fn(&Event) -> bool,
}

async fn switch(shop: &TestShop, protection: Protection, to: Protections) {
    shop.change(json!({ "protections": { protection.name(): to.value(protection) } })).await;
}

/// The trigger makes its anomaly alone without the protection, and no further one with it.
async fn off_then_on(on: &str, case: Case) {
    let server = Server::for_engines(on).await;
    let shop = server.shop(json!({ "engine": engines(on) })).await;
    switch(&shop, case.protection, Protections::OFF).await;
    shop.trigger(case.action.clone()).await;
    assert!(!shop.report().idle || shop.report().sample.anomalies.total() > 0);
    let off = shop.audited().await.sample;
    assert!(off.anomalies.of(case.anomaly) > 0, "{off:#?}");
    assert_eq!(off.anomalies.total() - off.anomalies.oversold, off.anomalies.of(case.anomaly), "{off:#?}");
    let evidence = shop.all_evidence().await;
    let evidence = evidence.iter().find(|it| it.kind == case.anomaly).expect("evidence");
    assert_eq!(evidence.protections, [case.protection]);
    assert!(evidence.entries.iter().any(|entry| (case.shows)(&entry.event)), "{evidence:#?}");
    assert!(evidence.entries.iter().any(|entry| !entry.sql.is_empty()), "{evidence:#?}");

    switch(&shop, case.protection, Protections::ON).await;
    shop.trigger(case.action).await;
    let protected = shop.audited().await.sample;
    assert_eq!(protected.anomalies, off.anomalies);
    assert!((case.counter)(&protected.counters) > (case.counter)(&off.counters), "{protected:#?}");
    shop.stop().await;
}

fn delivered_twice(action: Json, shows: fn(&Event) -> bool) -> Case {
    let (protection, anomaly) = (Protection::Dedup, AnomalyKind::DoubleShipments);
    Case { action, protection, anomaly, counter: |it| it.duplicates_dropped, shows }
}

fn is_crash(event: &Event) -> bool {
    *event == Event::Crashed
}

async fn an_unprotected_burst_loses_updates(on: &str) {
    let (action, protection) = (json!({ "kind": "burst", "clients": 2 }), Protection::Stock);
    let shows =
        |event: &Event| matches!(event, Event::Wrote { overwrote, .. } if overwrote.starts_with("order-"));
    off_then_on(
        on,
        Case { action, protection, anomaly: AnomalyKind::LostUpdates, counter: |it| it.conflicts, shows },
    )
    .await;
}

async fn a_retry_without_a_key_orders_twice(on: &str) {
    let (action, protection) = (json!({ "kind": "lose-response" }), Protection::Requests);
    let (anomaly, shows) =
        (AnomalyKind::DuplicateOrders, |event: &Event| matches!(event, Event::Note { .. }));
    off_then_on(on, Case { action, protection, anomaly, counter: |it| it.requests_replayed, shows }).await;
}

async fn a_crash_without_outbox_loses_an_event(on: &str) {
    let (action, protection) = (json!({ "kind": "crash", "target": "service" }), Protection::Publishing);
    off_then_on(
        on,
        Case {
            action,
            protection,
            anomaly: AnomalyKind::LostEvents,
            counter: |it| it.published,
            shows: is_crash,
        },
    )
    .await;
}

async fn a_duplicate_ships_twice_without_the_inbox(on: &str) {
    off_then_on(
        on,
        delivered_twice(json!({ "kind": "duplicate" }), |event| matches!(event, Event::InFlight(_))),
    )
    .await;
}

async fn a_relay_crash_ships_twice_without_the_inbox(on: &str) {
    off_then_on(on, delivered_twice(json!({ "kind": "crash", "target": "relay" }), is_crash)).await;
}

async fn a_consumer_crash_ships_twice_without_the_inbox(on: &str) {
    off_then_on(on, delivered_twice(json!({ "kind": "crash", "target": "consumer" }), is_crash)).await;
}

async fn a_rebalance_ships_twice_without_the_inbox(on: &str) {
    let is_refused_ack =
        |event: &Event| matches!(event, Event::Note { text } if text.contains("acknowledge"));
    off_then_on(on, delivered_twice(json!({ "kind": "rebalance" }), is_refused_ack)).await;
}

async fn held_events_are_delivered_in_any_order(on: &str) {
    let server = Server::for_engines(on).await;
    let protections = json!({ "ordering": "last-write-wins" });
    let shop = server.shop(json!({ "engine": engines(on), "protections": protections })).await;
    shop.trigger(json!({ "kind": "hold" })).await;
    shop.until("three held events", |_| shop.held().events.len() == 3).await;
    shop.trigger(json!({ "kind": "deliver", "event": "order-1.3" })).await;
    shop.trigger(json!({ "kind": "release" })).await;
    assert_eq!(shop.audited().await.sample.anomalies.stale_views, 1);
    shop.stop().await;
}

async fn an_unchecked_reorder_leaves_a_stale_view(on: &str) {
    let (action, protection) = (json!({ "kind": "reorder" }), Protection::Ordering);
    let (anomaly, shows) = (AnomalyKind::StaleViews, |event: &Event| matches!(event, Event::InFlight(_)));
    off_then_on(on, Case { action, protection, anomaly, counter: |it| it.stale_events_ignored, shows }).await;
}

async fn each_stock_protection_prevents_oversell(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = server.shop(json!({ "engine": engines(on), "protections": { "stock": "none" } })).await;
    shop.trigger(json!({ "kind": "burst" })).await;
    let mut before = shop.audited().await.sample;
    assert_eq!((before.anomalies.lost_updates, before.anomalies.oversold), (15, 6));
    for stock in ["optimistic", "row-lock", "atomic-update", "distributed-lock"] {
        shop.change(json!({ "protections": { "stock": stock } })).await;
        shop.trigger(json!({ "kind": "burst" })).await;
        let after = shop.audited().await.sample;
        assert_eq!(after.anomalies, before.anomalies, "{stock}");
        let (old, new) = (before.counters, after.counters);
        assert_eq!((new.orders - old.orders, new.refused - old.refused), (10, 6), "{stock}");
        match stock {
            "optimistic" => assert!(new.conflicts > old.conflicts && new.retries > old.retries),
            "atomic-update" => assert_eq!(new.retries, old.retries),
            _ => assert!(new.lock_waits > old.lock_waits, "{stock}"),
        }
        before = after;
    }
    shop.stop().await;
}

async fn a_broker_outage_loses_events_or_fills_the_outbox(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = server.shop(json!({ "engine": engines(on) })).await;
    let (cut, restore) =
        (json!({ "kind": "cut", "target": "broker" }), json!({ "kind": "restore", "target": "broker" }));
    shop.trigger(cut.clone()).await;
    let full = shop.until("three unsent rows", |it| it.sample.gauges.outbox_depth == 3).await;
    assert!(!full.idle && full.sample.gauges.outbox_oldest_ms > 0 && full.sample.counters.published == 0);
    shop.trigger(restore.clone()).await;
    let drained = shop.audited().await.sample;
    assert_eq!(
        (drained.anomalies.total(), drained.gauges.outbox_depth, drained.counters.published),
        (0, 0, 3)
    );

    switch(&shop, Protection::Publishing, Protections::OFF).await;
    shop.trigger(cut).await;
    assert_eq!(shop.idle().await.sample.anomalies.lost_events, 3);
    shop.trigger(restore).await;
    assert_eq!(shop.audited().await.sample.anomalies.total(), 3);
    assert_eq!(shop.rows("order_view").await.len(), 1, "the second order has no view");
    shop.stop().await;
}

async fn a_slow_consumer_reorders_a_shared_queue(on: &str) {
    let server = Server::for_engines(on).await;
    let protections = json!({ "ordering": "last-write-wins", "routing": "shared-queue" });
    let shop = server.shop(json!({ "engine": engines(on), "protections": protections })).await;
    shop.trigger(json!({ "kind": "slow-consumer" })).await;
    assert_eq!(shop.audited().await.sample.anomalies.stale_views, 1);
    assert_eq!(shop.all_evidence().await[0].protections, [Protection::Ordering, Protection::Routing]);

    switch(&shop, Protection::Routing, Protections::ON).await;
    shop.trigger(json!({ "kind": "slow-consumer" })).await;
    let lags_on_its_partition = |it: &Status| {
        it.down.stalled.first().is_some_and(|stalled| it.sample.gauges.partition_lag[*stalled as usize] == 2)
    };
    assert_eq!(shop.until("a lag", lags_on_its_partition).await.sample.gauges.consumer_lag, 2);
    assert_eq!(shop.audited().await.sample.anomalies.total(), 1);
    shop.stop().await;
}

async fn a_poison_message_waits_for_a_redrive(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = server.shop(json!({ "engine": engines(on) })).await;
    shop.trigger(json!({ "kind": "poison" })).await;
    let parked = shop.audited().await.sample;
    assert_eq!((parked.gauges.dead_letters, parked.anomalies.total()), (1, 0));
    assert!(shop.rows("shipments").await.is_empty());
    shop.trigger(json!({ "kind": "redrive" })).await;
    let redriven = shop.audited().await.sample;
    assert_eq!((redriven.gauges.dead_letters, redriven.anomalies.total()), (0, 0));
    assert_eq!(shop.rows("shipments").await.len(), 1);
    shop.stop().await;
}

/// Makes two tests of each function: on SQLite with the embedded broker, and on PostgreSQL, NATS and ZooKeeper.
/// `./dev test brokers` builds with the feature `kafka`, which adds two more.
macro_rules! on_all_engines {
    (quick: $($quick:ident),+; slow_on_servers: $($medium:ident),+; slow: $($slow:ident),+;) => {
        mod embedded {
            tests!("embedded": $($quick)+ $($medium)+);
            tests!("embedded": $(#[ignore = "slow: ./dev test full rust"] $slow)+);
        }
        mod servers {
            tests!("servers": $(#[ignore = "needs ZooKeeper: ./dev test more"] $quick)+);
            tests!("servers": $(#[ignore = "slow: ./dev test full rust"] $medium)+);
            tests!("servers": $(#[ignore = "slow: ./dev test full rust"] $slow)+);
        }
        #[cfg(feature = "kafka")]
        mod kafka {
            tests!("kafka": $(#[ignore = "needs a broker: ./dev test brokers"] $quick)+);
            tests!("kafka": $(#[ignore = "needs a broker: ./dev test brokers"] $medium)+);
            tests!("kafka": $(#[ignore = "needs a broker: ./dev test brokers"] $slow)+);
        }
        #[cfg(feature = "kafka")]
        mod rabbitmq {
            tests!("rabbitmq": $(#[ignore = "needs a broker: ./dev test brokers"] $quick)+);
            tests!("rabbitmq": $(#[ignore = "needs a broker: ./dev test brokers"] $medium)+);
            tests!("rabbitmq": $(#[ignore = "needs a broker: ./dev test brokers"] $slow)+);
        }
    };
}

/// Makes a test of each function, on one set of engines.
macro_rules! tests {
    ($on:literal: $($(#[$mark:meta])? $name:ident)+) => {
        $(#[tokio::test(flavor = "multi_thread")] $(#[$mark])? async fn $name() { super::$name($on).await })+
    };
}

on_all_engines!(
    quick:
        an_unprotected_burst_loses_updates,
        a_duplicate_ships_twice_without_the_inbox,
        a_broker_outage_loses_events_or_fills_the_outbox,
        only_a_fence_stops_a_paused_holder;
    slow_on_servers:
        a_retry_without_a_key_orders_twice,
        a_crash_without_outbox_loses_an_event,
        a_relay_crash_ships_twice_without_the_inbox,
        a_consumer_crash_ships_twice_without_the_inbox,
        an_unchecked_reorder_leaves_a_stale_view,
        a_slow_consumer_reorders_a_shared_queue,
        a_poison_message_waits_for_a_redrive,
        a_mutex_fails_on_two_replicas,
        a_declined_payment_strands_a_unit_without_the_saga,
        a_compensation_needs_the_outbox_and_the_inbox,
        a_compensation_is_safe_beside_every_protection,
        a_hot_key_delays_its_writers_other_products,
        an_added_partition_reorders_a_moved_key,
        the_buffer_applies_every_version_or_waits,
        attempts_limit_optimistic_locking_and_nothing_else,
        with_keys_customers_who_send_again_order_once,
        quick_retries_make_dead_letters_of_a_short_outage,
        a_copy_ships_again_only_after_the_inbox_has_forgotten,
        random_faults_move_every_curve,
        marks_agree_with_the_counters_and_the_tables,
        a_rebalance_ships_twice_without_the_inbox,
        each_stock_protection_prevents_oversell,
        protections_survive_random_triggers,
        one_consumer_gets_the_copies_and_late_events_of_every_partition,
        patient_retries_outlast_the_outage_and_keep_their_partition;
    slow:
        consumers_beyond_the_partitions_get_nothing,
        a_retry_storm_outlasts_its_spike_and_orders_twice,
        random_settings_and_outages_leave_no_wrong_row,
        a_soak_of_random_faults_does_no_damage,
        a_minute_of_marks_agrees_with_the_counters_and_the_tables,
        every_side_plays,
        every_repair_heals_random_damage,
        held_events_are_delivered_in_any_order,
        a_full_writer_refuses_and_a_switch_loses_none,
        the_audit_agrees_with_the_tables_after_random_switches;
);
