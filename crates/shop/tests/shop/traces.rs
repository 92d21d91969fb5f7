//! Compares the traces of orders, and the effects of held events, with the tables.

use model::shop::{
    Action, HELD_ORDERS_MAX, Protections, ProtectionsPatch, StepKind, TRACED_TRIGGERS, Trace, TraceFrame,
    TraceStep,
};
use serde_json::{Value as Json, json};
use shop::{Limits, ShopError};

use crate::harness::{Row, Server, TestShop, WAIT_MAX, number};

const ENGINES: [(&str, &str); 2] = [("sqlite", "embedded"), ("postgres", "nats")];

async fn shop(server: &Server, (store, broker): (&str, &str), protections: Protections) -> TestShop {
    let engine = json!({ "store": store, "broker": broker });
    server.shop(json!({ "engine": engine, "protections": ProtectionsPatch::from(protections) })).await
}

fn of_kind(traces: &[Trace], kind: StepKind) -> Vec<&TraceStep> {
    traces.iter().flat_map(|trace| &trace.steps).filter(|step| step.kind == kind).collect()
}

impl TestShop {
    /// Runs a trigger to its end, and returns the traces of all its requests.
    async fn traced(&self, trigger: Json) -> Vec<Trace> {
        let first = (1..).find(|order| self.trace(*order).is_none()).expect("an unused id");
        self.trigger(trigger).await;
        self.idle().await;
        (first..).map_while(|order| self.trace(order)).collect()
    }

    /// Checks that the traces end with the views and shipments that the tables have.
    async fn assert_rows_match(&self, traces: &[Trace]) {
        let (views, shipments) = (self.rows("order_view").await, self.rows("shipments").await);
        for trace in traces {
            let is_own = |row: &&Row| number(row, "order_id") == trace.order_id;
            let writes = trace.steps.iter().filter(|step| step.view.is_some());
            let view =
                writes.max_by_key(|step| step.seq).and_then(|step| step.view).map(|view| u64::from(view.to));
            assert_eq!(view, views.iter().find(is_own).map(|row| number(row, "version")), "{trace:#?}");
            let shipped: Vec<u64> = trace.steps.iter().rev().filter_map(|step| step.shipment).collect();
            assert_eq!(
                shipped,
                shipments.iter().filter(is_own).map(|row| number(row, "id")).collect::<Vec<_>>()
            );
        }
    }

    /// Holds an order, and returns the numbers of its result and of the order.
    async fn hold(&self) -> (u64, u64) {
        let action = self.0.trigger(Action::Hold {}).await.expect("it is held").action;
        self.idle().await;
        (action, self.action_result(action).expect("a result").orders[0])
    }

    async fn deliver(&self, order: u64, version: u64, keep: bool) -> Result<(), ShopError> {
        self.0.trigger(Action::Deliver { event: format!("order-{order}.{version}"), keep }).await.map(drop)
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn protected_triggers_have_their_steps() {
    let server = Server::start(Limits::default()).await;
    for engines in ENGINES {
        let shop = shop(&server, engines, Protections::ON).await;
        for (trigger, kind) in [
            (json!({ "kind": "burst", "clients": 2 }), StepKind::Retry),
            (json!({ "kind": "lose-response" }), StepKind::Replayed),
            (json!({ "kind": "duplicate" }), StepKind::DuplicateDropped),
            (json!({ "kind": "reorder" }), StepKind::LateIgnored),
            (json!({ "kind": "crash", "target": "relay" }), StepKind::DuplicateDropped),
            (json!({ "kind": "poison" }), StepKind::DeadLettered),
        ] {
            let traces = shop.traced(trigger).await;
            assert_eq!(of_kind(&traces, kind).len(), 1, "{engines:?}: {traces:#?}");
            let commits = of_kind(&traces, StepKind::Committed);
            let is_right = |step: &&TraceStep| {
                step.in_outbox && step.overwrote.or(step.other_order).is_none() && !step.sql.is_empty()
            };
            assert!(commits.iter().all(is_right), "{commits:#?}");
            shop.assert_rows_match(&traces).await;
        }
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn unprotected_triggers_show_the_damage_that_the_tables_have() {
    let server = Server::start(Limits::default()).await;
    for engines in ENGINES {
        let shop = shop(&server, engines, Protections::OFF).await;
        let burst = shop.traced(json!({ "kind": "burst", "clients": 3 })).await;
        let retried = shop.traced(json!({ "kind": "lose-response" })).await;
        let duplicate = shop.traced(json!({ "kind": "duplicate" })).await;
        let reorder = shop.traced(json!({ "kind": "reorder" })).await;
        let cut = shop.traced(json!({ "kind": "cut", "target": "broker" })).await;
        let count = |traces, read: fn(&TraceStep) -> Option<u64>| {
            of_kind(traces, StepKind::Committed).into_iter().filter_map(read).count() as u64
        };
        let found = shop.audited().await.sample.anomalies;
        assert_eq!([count(&burst, |step| step.overwrote), found.lost_updates], [2, 2]);
        assert_eq!([count(&retried, |step| step.other_order), found.duplicate_orders], [1, 1]);
        assert_eq!([of_kind(&cut, StepKind::PublishFailed).len() as u64, found.lost_events], [3, 3]);
        for traces in [burst, retried, duplicate, reorder, cut] {
            shop.assert_rows_match(&traces).await;
        }
    }
}

#[tokio::test]
async fn orders_that_join_an_outage_are_traced_from_their_start() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "traffic": { "orders_per_s": 50 } })).await;
    shop.until("background orders", |status| status.sample.counters.orders > 5).await;
    let cut =
        shop.0.trigger(serde_json::from_value(json!({ "kind": "cut", "target": "broker" })).expect("a cut"));
    let cut = cut.await.expect("it is accepted").action;
    shop.until("a backlog", |status| status.sample.gauges.outbox_depth > 40).await;
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
    shop.idle().await;
    let orders = shop.action_result(cut).expect("a result").orders;
    let traces: Vec<Trace> = orders.iter().map(|order| shop.trace(*order).expect("a trace")).collect();
    let counts = [StepKind::Requested, StepKind::Committed, StepKind::Applied]
        .map(|kind| of_kind(&traces, kind).len());
    assert_eq!(counts, [orders.len(), 3 * orders.len(), 3 * orders.len()]);
    shop.assert_rows_match(&traces).await;

    for _ in 0..TRACED_TRIGGERS {
        shop.trigger(json!({ "kind": "restock" })).await;
    }
    assert!(orders.iter().all(|order| shop.trace(*order).is_none()));
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn held_events_meet_the_real_consumers_in_any_order() {
    let server = Server::start(Limits::default()).await;
    for (engines, protections) in
        ENGINES.into_iter().flat_map(|it| [(it, Protections::OFF), (it, Protections::ON)])
    {
        let shop = shop(&server, engines, protections).await;
        let (action, order) = shop.hold().await;
        assert_eq!(shop.held().events.iter().map(|event| event.version).collect::<Vec<_>>(), [1, 2, 3]);
        assert!(shop.rows("order_view").await.is_empty());
        for (version, keep) in [(1, false), (3, true), (3, false)] {
            shop.deliver(order, version, keep).await.expect("it is handled");
            assert_eq!(number(&shop.rows("order_view").await[0], "version"), version);
        }
        assert!(shop.action_result(action).expect("a result").ongoing);
        shop.deliver(order, 2, false).await.expect("it is handled");
        let found = shop.audited().await.sample.anomalies;
        let expected = u64::from(protections == Protections::OFF);
        assert_eq!([found.stale_views, found.double_shipments], [expected; 2], "{engines:?}");
        let result = shop.action_result(action).expect("a result");
        assert_eq!((result.is_open(), result.anomalies, result.kind.as_str()), (false, found, "hold"));
        shop.assert_rows_match(&[shop.trace(order).expect("a trace")]).await;
    }
}

#[tokio::test]
async fn other_orders_pass_held_ones_and_a_release_keeps_the_order() {
    let server = Server::start(Limits::default()).await;
    let shop = shop(&server, ENGINES[0], Protections::OFF).await;
    for _ in 0..HELD_ORDERS_MAX {
        shop.hold().await;
    }
    assert!(matches!(shop.0.trigger(Action::Hold {}).await, Err(ShopError::NotNow(_))));
    shop.change(json!({ "protections": { "routing": "partition-by-key" } })).await;
    shop.order(Default::default(), None).await.expect("it is placed");
    shop.idle().await;
    assert_eq!((shop.rows("shipments").await.len(), shop.held().events.len()), (1, 3 * HELD_ORDERS_MAX));

    shop.0.trigger(Action::Release {}).await.expect("they are released");
    assert_eq!(shop.audited().await.sample.anomalies.total(), 0);
    assert_eq!((shop.rows("shipments").await.len(), shop.held().events.len()), (HELD_ORDERS_MAX + 1, 0));
}

#[tokio::test]
async fn a_fault_is_traced_after_the_publish_of_its_event() {
    let server = Server::start(Limits::default()).await;
    let shop = shop(&server, ENGINES[0], Protections::ON).await;
    for _ in 0..HELD_ORDERS_MAX {
        let trace = shop.trace(shop.hold().await.1).expect("a trace");
        for version in 1..=3 {
            let kinds: Vec<_> = trace
                .steps
                .iter()
                .filter(|step| step.version == Some(version))
                .map(|step| step.kind)
                .collect();
            assert_eq!(kinds, [StepKind::Committed, StepKind::Published, StepKind::Held]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_database_outage_draws_a_failure_and_no_commit() {
    let server = Server::start(Limits::default()).await;
    let shop =
        server.shop(json!({ "engine": { "store": "postgres" }, "traffic": { "orders_per_s": 20 } })).await;
    shop.until("background orders", |now| now.sample.counters.orders > 2).await;
    let (mut watcher, mut drawn) = (shop.watch_with_traces(), Vec::new());
    let cut = shop.press(&json!({ "kind": "cut", "target": "database" })).await;
    let failure = async {
        while !drawn.contains(&StepKind::Failed) {
            if let Ok(frame) = serde_json::from_str::<TraceFrame>(&watcher.next().await.expect("a frame"))
                && frame.action == Some(cut)
            {
                drawn.extend(frame.trace.steps.iter().map(|step| step.kind));
            }
        }
    };
    tokio::time::timeout(WAIT_MAX, failure).await.expect("a failed order is drawn");
    assert_eq!(drawn, [StepKind::Requested, StepKind::Failed]);
    shop.stop().await;
}
