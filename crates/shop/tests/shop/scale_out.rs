//! Tests replicas, fencing, compensation, single writers, added partitions and the buffer. `triggers` runs each on all engines.

use futures::future::join_all;
use model::shop::{
    Action, ActionResult, HOT_KEY_ORDERS, OrderRequest, Protection, StepKind, Stock, TraceStep, writer_of,
};
use serde_json::{Value as Json, json};
use shop::ShopError;

use crate::harness::{Server, TestShop, number};
use crate::triggers::engines;

async fn open(server: &Server, on: &str, protections: Json, orders_per_s: u64) -> TestShop {
    let traffic = json!({ "orders_per_s": orders_per_s });
    server.shop(json!({ "engine": engines(on), "protections": protections, "traffic": traffic })).await
}

fn request(product: &str) -> OrderRequest {
    OrderRequest { product: Some(product.into()), customer: None }
}

impl TestShop {
    /// Runs a trigger until its result has settled.
    async fn settled(&self, kind: &str) -> ActionResult {
        let action = self.press(&json!({ "kind": kind })).await;
        let result = self.result_when(action, |result| result.settled).await;
        assert_eq!(result.error, None);
        result
    }

    async fn choose(&self, switch: &str, value: &str) {
        self.change(json!({ "protections": { switch: value } })).await;
    }

    /// The steps of one kind among a result's orders, oldest first.
    fn steps(&self, result: &ActionResult, kind: StepKind) -> Vec<TraceStep> {
        let all = result.orders.iter().flat_map(|order| self.trace(*order).expect("a trace").steps);
        let mut steps: Vec<_> = all.filter(|step| step.kind == kind).collect();
        steps.sort_by_key(|step| step.seq);
        steps
    }

    /// The versions that the view of a result's order went through.
    fn versions(&self, result: &ActionResult) -> Vec<u8> {
        self.steps(result, StepKind::Applied)
            .iter()
            .filter_map(|step| step.view)
            .map(|view| view.to)
            .collect()
    }
}

pub(crate) async fn a_mutex_fails_on_two_replicas(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({ "stock": "mutex" }), 0).await;
    let one = shop.settled("burst").await;
    assert_eq!((one.anomalies.total(), one.orders.len(), one.counters.retries), (0, 10, 0));
    shop.change(json!({ "traffic": { "replicas": 2 } })).await;
    let two = shop.settled("burst").await;
    assert!(two.replicas == 2 && two.anomalies.lost_updates > 0, "{two:#?}");
    let reads = shop.steps(&two, StepKind::Read);
    assert!(reads[0].stock == reads[1].stock && reads[0].replica != reads[1].replica, "{reads:#?}");
    shop.choose("stock", "single-writer").await;
    let routed = shop.settled("burst").await;
    assert_eq!((routed.anomalies.total(), routed.counters.conflicts, routed.counters.retries), (0, 0, 0));
    shop.audited().await;
    assert_eq!(shop.audit_summary().new.total(), 0, "leaving the mutex counts as a fix");
    shop.stop().await;
}

pub(crate) async fn only_a_fence_stops_a_paused_holder(on: &str) {
    let server = Server::for_engines(on).await;
    let services = if on == "servers" { ["lease-table", "zookeeper"] } else { ["lease-table", "raft"] };
    join_all(
        services
            .into_iter()
            .flat_map(|locks| [false, true].map(|is_fenced| pause(&server, on, locks, is_fenced))),
    )
    .await;
}

async fn pause(server: &Server, on: &str, locks: &str, is_fenced: bool) {
    let mut engine = engines(on);
    engine["locks"] = locks.into();
    let shop = server.shop(json!({ "engine": engine })).await;
    shop.choose("stock", if is_fenced { "distributed-lock" } else { "unfenced-lock" }).await;
    let result = shop.settled("pause-holder").await;
    let expected = if is_fenced { (0, 1, 8) } else { (1, 0, 9) };
    let amount = number(&result.rows["stock"][0], "amount");
    assert_eq!(
        (result.anomalies.lost_updates, result.counters.writes_fenced, amount),
        expected,
        "{locks}: {result:#?}"
    );
    let grants = shop.steps(&result, StepKind::Locked);
    assert!(grants[0].token < grants[1].token);
    assert!(shop.steps(&result, StepKind::Paused)[0].seq < grants[1].seq);
    assert!(shop.steps(&result, StepKind::Committed)[0].seq < shop.steps(&result, StepKind::Resumed)[0].seq);
    if is_fenced {
        let rejected = &shop.steps(&result, StepKind::Conflict)[0];
        assert_eq!((rejected.token, rejected.fence), (grants[0].token, grants[1].token));
    }
    assert_eq!(shop.audited().await.sample.anomalies.total(), expected.0);
    shop.stop().await;
}

pub(crate) async fn a_declined_payment_strands_a_unit_without_the_saga(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({}), 0).await;
    let saga = shop.settled("decline-payment").await;
    assert_eq!(
        (saga.anomalies.total(), saga.counters.compensations, number(&saga.rows["stock"][0], "amount")),
        (0, 1, 10)
    );
    assert_eq!(shop.steps(&saga, StepKind::Compensated)[0].stock.map(|row| row.amount), Some(10));

    // A compensation waits during an outage, and outlasts its switch.
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.trigger(json!({ "kind": "decline-payment" })).await;
    shop.until("all events in the outbox", |now| now.sample.gauges.outbox_depth == 5).await;
    assert_eq!(shop.rows("compensations").await.len(), 1);
    shop.choose("compensation", "none").await;
    shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
    assert_eq!(shop.audited().await.sample.counters.compensations, 2);

    let none = shop.settled("decline-payment").await;
    assert_eq!((none.anomalies.stranded_units, number(&none.rows["stock"][0], "amount")), (1, 9));
    assert_eq!(shop.anomaly(none.evidence[0]).expect("evidence").protections, [Protection::Compensation]);
    shop.choose("compensation", "saga").await;
    let repeat = shop.settled("decline-payment").await;
    assert_eq!(number(&repeat.rows["stock"][0], "amount"), 10, "the repeat has an undamaged product");
    assert_eq!(shop.audited().await.sample.anomalies.total(), 1);
    shop.stop().await;
}

pub(crate) async fn a_compensation_needs_the_outbox_and_the_inbox(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({ "dedup": "none" }), 0).await;
    // The relay crashes at the end of a batch that has "cancelled" in it, and publishes the batch again.
    shop.change(json!({ "traffic": { "relay_limit_per_s": 0 } })).await;
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.trigger(json!({ "kind": "decline-payment" })).await;
    shop.until("a cancellation", |now| now.sample.gauges.outbox_depth == 5).await;
    shop.trigger(json!({ "kind": "crash", "target": "relay" })).await;
    shop.until("a whole batch", |now| now.sample.gauges.outbox_depth == 8).await;
    shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
    assert_eq!(shop.audited().await.sample.anomalies.double_compensations, 1);

    shop.choose("publishing", "after-commit").await;
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    assert_eq!(shop.settled("decline-payment").await.anomalies.stranded_units, 1);
    shop.stop().await;
}

pub(crate) async fn a_compensation_is_safe_beside_every_protection(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({}), 0).await;
    shop.change(json!({ "traffic": { "payment_check_ms": 60 } })).await;
    shop.trigger(json!({ "kind": "restock", "product": "console", "amount": 10_000 })).await;
    for (stock, returned) in Stock::ALL.iter().zip(1..) {
        shop.choose("stock", stock.name()).await;
        shop.trigger(json!({ "kind": "decline-payment" })).await;
        // One order at a time, each of which is between its read and its write for most of its time.
        while shop.report().sample.counters.compensations < returned {
            shop.order(request("console"), None).await.expect("an order");
        }
    }
    assert_eq!(shop.audited().await.sample.anomalies.total(), 0);
    shop.stop().await;
}

pub(crate) async fn a_hot_key_delays_its_writers_other_products(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({ "stock": "single-writer" }), 0).await;
    let result = shop.settled("hot-key").await;
    assert_eq!(
        (result.counters.orders, result.counters.retries, result.slowest_ms.len()),
        (HOT_KEY_ORDERS + 4, 0, 5)
    );
    let hot = Some(writer_of("camera"));
    let (busy, idle): (Vec<_>, Vec<_>) =
        shop.steps(&result, StepKind::Queued).into_iter().partition(|step| step.writer == hot);
    assert_eq!(busy.last().and_then(|step| step.ahead).map(u64::from), Some(HOT_KEY_ORDERS));
    assert!(idle.len() == 3 && idle.iter().all(|step| step.ahead == Some(0)));
    let end = shop.audited().await.sample;
    assert_eq!((end.anomalies.total(), end.gauges.writer_backlog), (0, vec![0; 4]));
    shop.stop().await;
}

pub(crate) async fn a_full_writer_refuses_and_a_switch_loses_none(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({ "stock": "single-writer" }), 0).await;
    shop.change(json!({ "traffic": { "payment_check_ms": 500 } })).await;
    let switch = async {
        shop.until("a refusal", |now| now.sample.counters.refused > 0).await;
        shop.choose("stock", "atomic-update").await;
    };
    let (responses, ()) = tokio::join!(join_all((0..160).map(|_| shop.order(request("lamp"), None))), switch);
    assert!(responses.iter().all(|response| matches!(response, Ok(_) | Err(ShopError::Busy(_)))));
    shop.change(json!({ "traffic": { "relay_limit_per_s": 0 } })).await;
    let end = shop.audited().await.sample;
    assert_eq!((end.anomalies.total(), end.counters.orders), (0, responses.iter().flatten().count() as u64));
    shop.stop().await;
}

pub(crate) async fn an_added_partition_reorders_a_moved_key(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({ "ordering": "last-write-wins" }), 5).await;
    let stale = shop.settled("add-partition").await;
    assert_eq!((stale.anomalies.stale_views, shop.versions(&stale)), (1, vec![1, 3, 2]));
    let partitions: Vec<_> =
        shop.steps(&stale, StepKind::Published).iter().filter_map(|step| step.partition).collect();
    assert_eq!(partitions, [3, 3, 4]);
    shop.choose("ordering", "buffer").await;
    let buffered = shop.settled("add-partition").await;
    assert_eq!((buffered.counters.events_buffered, shop.versions(&buffered)), (1, vec![1, 2, 3]));
    assert!(matches!(shop.0.trigger(Action::AddPartition {}).await, Err(ShopError::NotNow(_))));
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    assert_eq!(shop.audited().await.sample.gauges.partition_lag.len(), 6);
    shop.trigger(json!({ "kind": "reset" })).await;
    shop.choose("ordering", "version-check").await;
    let skipped = shop.settled("add-partition").await;
    assert_eq!((skipped.counters.stale_events_ignored, shop.versions(&skipped)), (1, vec![1, 3]));
    shop.stop().await;
}

pub(crate) async fn the_buffer_applies_every_version_or_waits(on: &str) {
    let server = Server::for_engines(on).await;
    let shop = open(&server, on, json!({ "ordering": "buffer" }), 0).await;
    let reordered = shop.settled("reorder").await;
    assert_eq!(shop.versions(&reordered), [1, 2, 3]);
    assert_eq!(shop.steps(&reordered, StepKind::Buffered)[0].missing, Some(2));
    let poisoned = shop.settled("poison").await;
    assert_eq!((poisoned.rows["buffer"].len(), poisoned.rows["shipments"].len()), (1, 0));
    shop.settled("redrive").await;
    assert_eq!(shop.versions(&poisoned), [1, 2, 3]);

    // Switching the buffer off applies what waits in it.
    let flushed = shop.settled("poison").await;
    shop.choose("ordering", "version-check").await;
    let end = shop.audited().await.sample;
    assert_eq!((end.anomalies.total(), end.gauges.buffer_depth, shop.versions(&flushed)), (0, 0, vec![1, 3]));
    assert_eq!(shop.rows("shipments").await.len(), 3);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hot_key_reports_the_updates_lost_after_a_switch() {
    let server = Server::for_engines("embedded").await;
    let shop = open(&server, "embedded", json!({ "stock": "single-writer" }), 0).await;
    shop.change(json!({ "traffic": { "payment_check_ms": 200 } })).await;
    let action = shop.press(&json!({ "kind": "hot-key" })).await;
    shop.result_when(action, |result| !result.orders.is_empty()).await;
    shop.choose("stock", "none").await;
    let lost = shop.result_when(action, |result| result.settled).await.anomalies.lost_updates;
    assert!(lost > 0);
    assert_eq!(shop.audited().await.sample.anomalies.lost_updates, lost);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poisoned_order_settles_after_its_last_event_has_left_the_outbox() {
    let server = Server::for_engines("embedded").await;
    let shop = open(&server, "embedded", json!({ "ordering": "buffer" }), 0).await;
    shop.change(json!({ "traffic": { "relay_limit_per_s": 1 } })).await;
    assert_eq!(shop.settled("poison").await.rows["buffer"].len(), 1);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_buffer_does_not_wait_for_a_version_that_the_view_has_lost() {
    let server = Server::for_engines("embedded").await;
    let shop = open(&server, "embedded", json!({ "ordering": "last-write-wins", "dedup": "none" }), 0).await;
    shop.settled("hold").await;
    for (event, keep) in [("order-1.2", false), ("order-1.1", true), ("order-1.1", false)] {
        shop.trigger(json!({ "kind": "deliver", "event": event, "keep": keep })).await;
    }
    shop.choose("ordering", "buffer").await;
    shop.trigger(json!({ "kind": "deliver", "event": "order-1.3" })).await;
    assert_eq!((shop.rows("buffer").await.len(), shop.rows("shipments").await.len()), (0, 1));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hold_shows_what_a_switch_took_out_of_the_buffer() {
    let server = Server::for_engines("embedded").await;
    let shop = open(&server, "embedded", json!({ "ordering": "buffer" }), 0).await;
    let action = shop.settled("hold").await.action;
    shop.trigger(json!({ "kind": "deliver", "event": "order-1.3" })).await;
    shop.result_when(action, |result| result.settled && result.rows_of("buffer").len() == 1).await;
    shop.choose("ordering", "version-check").await;
    shop.result_when(action, |result| result.rows_of("shipments").len() == 1).await;
    shop.stop().await;
}
