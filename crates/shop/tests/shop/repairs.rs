//! Damages a shop, and tests its checks, repairs and replays against a recount of the tables.

use futures::future::join_all;
use model::journal::event::Value;
use model::shop::AnomalyKind::{self, *};
use model::shop::{Action, ActionResult, Link, Process, Protections, READS_MAX, Repair, ReplayTarget};
use serde_json::{Value as Json, json};
use shop::{Limits, ShopError};

use crate::harness::{Row, Server, TestShop, number, surplus};
use crate::sequences::{Draws, drain, seeds};
use crate::triggers::engines;

const REPAIRABLE: [AnomalyKind; 4] = [LostUpdates, StaleViews, LostEvents, StrandedUnits];
const BURST: Action = Action::Burst { clients: None };
const CRASH: Action = Action::Crash { target: Process::Service };
const DECLINE: Action = Action::DeclinePayment {};
const CUT: Action = Action::Cut { target: Link::Broker };
const RESTORE: Action = Action::Restore { target: Link::Broker };

impl TestShop {
    /// Presses a trigger, and returns its result once that has settled, or its outage has begun.
    pub(crate) async fn outcome(&self, action: Action) -> ActionResult {
        let number = self.0.trigger(action).await.expect("it is accepted").action;
        let result = || self.action_result(number).expect("a result");
        self.until("a result", |_| result().settled || result().ongoing).await;
        result()
    }

    pub(crate) async fn repair(&self, anomaly: AnomalyKind) -> Repair {
        let result = self.outcome(Action::Repair { anomaly }).await;
        result.repair.unwrap_or_else(|| panic!("{anomaly:?}: {:?}", result.error))
    }

    pub(crate) async fn found(&self, kind: AnomalyKind) -> Vec<Row> {
        self.check(kind).await.expect("a check").rows
    }

    async fn protect(&self, protections: Protections) {
        self.0.change(protections.into()).await.expect("it is switched");
    }

    /// The surplus shipments and compensations.
    async fn doubles(&self) -> [u64; 2] {
        [
            surplus(&self.rows("shipments").await, "order_id"),
            surplus(&self.rows("compensations").await, "order_id"),
        ]
    }

    /// Recounts the stock, the views and the effects from the rows alone.
    async fn assert_healed(&self) {
        let (orders, views) = (self.rows("orders").await, self.rows("order_view").await);
        let (shipments, returns) = (self.rows("shipments").await, self.rows("compensations").await);
        for product in self.rows("stock").await {
            let count =
                |rows: &[Row]| rows.iter().filter(|row| row["product"] == product["product"]).count() as u64;
            let left =
                (number(&product, "supplied") + count(&returns)).cast_signed() - count(&orders).cast_signed();
            assert_eq!(product["amount"], Value::Integer(left), "{product:?}");
        }
        for order in &orders {
            let is_own = |row: &&Row| row["order_id"] == order["id"];
            let shown = views.iter().find(is_own).map(|view| (&view["status"], &view["version"]));
            assert_eq!(shown, Some((&order["status"], &order["version"])), "{order:?}");
            let is_cancelled = order["status"] == Value::Text("cancelled".into());
            let effects = [&shipments, &returns].map(|rows| rows.iter().any(|row| is_own(&row)));
            assert_eq!(effects, [!is_cancelled, is_cancelled], "{order:?}");
        }
    }
}

/// Does each kind of damage once, and then more under random switches.
async fn do_damage(shop: &TestShop, draws: &mut Draws) {
    let faults: [&[Action]; 6] = [
        &[BURST],
        &[CRASH],
        &[DECLINE],
        &[Action::Reorder {}],
        &[Action::Duplicate {}],
        &[CUT, DECLINE, RESTORE],
    ];
    shop.protect(Protections::OFF).await;
    for action in faults.concat() {
        shop.outcome(action).await;
    }
    shop.change(json!({ "traffic": { "orders_per_s": 6 } })).await;
    for _ in 0..faults.len() {
        shop.0.change(draws.settings(false)).await.expect("it is switched");
        for action in draws.pick(&faults) {
            shop.trigger(json!(action)).await;
            let orders = shop.report().sample.counters.orders;
            shop.until("one more order", |now| now.sample.counters.orders > orders).await;
        }
    }
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    drain(shop).await;
}

/// Runs every repair beside a crash, or on PostgreSQL also beside the loss of all connections.
async fn repair_with_crashes(shop: &TestShop, draws: &mut Draws) {
    let mut kinds = REPAIRABLE.to_vec();
    let cut_during = (shop.report().engine.store == "postgres").then(|| draws.pick(&kinds));
    while !kinds.is_empty() {
        let anomaly = draws.pick(&kinds);
        kinds.retain(|kind| *kind != anomaly);
        let (target, delay_ms) = (draws.pick(Process::ALL), draws.pick(&[0, 10, 50, 200]));
        let crash = async {
            shop.trigger(json!(Action::Crash { target })).await;
            if cut_during == Some(anomaly) {
                // The delay only varies the moment; each one must be safe.
                tokio::time::sleep(std::time::Duration::from_millis(delay_ms)).await;
                shop.trigger(json!(Action::Cut { target: Link::Database })).await;
                shop.outcome(Action::Restore { target: Link::Database }).await;
            }
        };
        let (first, ()) = tokio::join!(shop.0.trigger(Action::Repair { anomaly }), crash);
        assert!(first.is_ok() || cut_during == Some(anomaly), "{first:?}");
        shop.until("all engines", |now| now.down.unreachable.is_empty()).await;
        shop.repair(anomaly).await;
    }
}

pub(crate) async fn every_repair_heals_random_damage(on: &str) {
    let server = Server::for_engines(on).await;
    for seed in seeds(on) {
        println!("seed {seed}");
        let (shop, mut draws) = (server.shop(json!({ "engine": engines(on) })).await, Draws::new(seed));
        do_damage(&shop, &mut draws).await;
        let (damaged, doubles) = (shop.report(), shop.doubles().await);
        assert!(REPAIRABLE.iter().all(|kind| damaged.sample.anomalies.of(*kind) > 0), "{damaged:#?}");

        shop.protect(damaged.protections.all_on(damaged.traffic.replicas)).await;
        shop.change(json!({ "traffic": { "orders_per_s": 10 } })).await;
        repair_with_crashes(&shop, &mut draws).await;
        shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
        drain(&shop).await;

        shop.assert_healed().await;
        assert_eq!(shop.doubles().await, doubles);
        let found = shop.recounted().await.0.sample.anomalies;
        assert_eq!([found.lost_updates, found.stale_views, found.stranded_units], [0; 3]);
        let status = shop.report();
        assert_eq!([status.open_damage().lost_events, status.orders_missing_events], [0; 2], "{status:#?}");
        shop.stop().await;
    }
}

async fn find_and_repair_each_kind(engine: Json) {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "engine": engine })).await;
    let causes = [
        (LostUpdates, BURST),
        (StaleViews, Action::Reorder {}),
        (LostEvents, CRASH),
        (StrandedUnits, DECLINE),
        (DuplicateOrders, Action::LoseResponse {}),
        (DoubleShipments, Action::Duplicate {}),
    ];
    for (anomaly, cause) in causes {
        assert!(shop.found(anomaly).await.is_empty(), "{anomaly:?}");
        shop.protect(Protections::ON.without(anomaly.protection())).await;
        let damage = shop.outcome(cause).await.anomalies.of(anomaly);
        let rows = shop.found(anomaly).await;
        assert_eq!((rows.len(), rows[0].len()), (1, anomaly.check().columns.len()), "{anomaly:?}");
        if !REPAIRABLE.contains(&anomaly) {
            assert!(matches!(shop.0.trigger(Action::Repair { anomaly }).await, Err(ShopError::NotNow(_))));
            continue;
        }
        let repair = shop.repair(anomaly).await;
        assert!(repair.changed == 1 && repair.will_return && repair.before != repair.after, "{repair:?}");
        assert_eq!(shop.repair(anomaly).await.changed, 0);
        let status = shop.report();
        assert_eq!((status.sample.anomalies.of(anomaly), status.repaired.of(anomaly)), (0, damage));
        assert!(shop.audit_summary().findings.iter().all(|finding| finding.kind != anomaly));
    }
    shop.assert_healed().await;
    assert_eq!(shop.found(Oversold).await[0]["amount"], Value::Integer(-6));

    let order_id = shop.outcome(DECLINE).await.orders.first().copied();
    assert!(shop.found(DoubleCompensations).await.is_empty());
    shop.outcome(Action::Replay { into: ReplayTarget::Consumers, order_id }).await;
    assert_eq!(number(&shop.found(DoubleCompensations).await[0], "returned"), 2);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_kind_is_found_and_repaired_once_on_sqlite() {
    find_and_repair_each_kind(json!({})).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn each_kind_is_found_and_repaired_once_on_postgres() {
    find_and_repair_each_kind(json!({ "store": "postgres" })).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_comes_after_a_repair_has_no_second_effect() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "protections": { "dedup": "none", "compensation": "none" } })).await;
    let order_id = shop.outcome(DECLINE).await.orders.first().copied();
    shop.repair(StrandedUnits).await;

    shop.change(json!({ "protections": { "publishing": "after-commit" } })).await;
    shop.trigger(json!({ "kind": "hold" })).await;
    shop.idle().await;
    let repair = shop.repair(LostEvents).await;
    assert_eq!((repair.changed, repair.skipped), (0, 1));
    shop.outcome(Action::Release {}).await;

    shop.protect(Protections::ON).await;
    shop.outcome(Action::Replay { into: ReplayTarget::Consumers, order_id }).await;
    shop.assert_healed().await;
    assert_eq!(shop.doubles().await, [0, 0]);
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_totals_follow_repairs_in_any_order_and_a_harmful_replay() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "protections": { "dedup": "none" } })).await;
    let order_id = shop.outcome(Action::Reorder {}).await.orders.first().copied();
    shop.protect(Protections::OFF).await;
    for action in [CUT, DECLINE] {
        shop.outcome(action).await;
    }
    shop.idle().await;
    shop.outcome(RESTORE).await;
    shop.protect(Protections::ON).await;
    for kind in [StrandedUnits, StaleViews, LostEvents] {
        shop.repair(kind).await;
    }
    let status = shop.idle().await;
    assert_eq!((status.sample.anomalies.total(), status.repaired.lost_events), (0, 5));

    // The inbox was off when this order shipped.
    shop.outcome(Action::Replay { into: ReplayTarget::Consumers, order_id }).await;
    let audit = shop.audit_summary();
    assert_eq!((audit.earlier.total(), audit.new.double_shipments, audit.findings[0].is_new), (0, 1, true));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_damage_of_a_replay_stays_out_of_earlier_results() {
    let server = Server::start(Limits::default()).await;
    let shop =
        server.shop(json!({ "protections": { "dedup": "none", "ordering": "last-write-wins" } })).await;
    let reorder = shop.outcome(Action::Reorder {}).await;
    let replay = shop.outcome(Action::Replay { into: ReplayTarget::Consumers, order_id: None }).await;
    assert_eq!((reorder.anomalies.stale_views, replay.anomalies.double_shipments), (1, 1));
    assert_eq!(shop.action_result(reorder.action), Some(reorder));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn pruned_orders_are_recounted_but_not_replayed() {
    let server = Server::start(Limits { orders_kept: 4, ..Limits::default() }).await;
    let shop = server.shop(json!({ "protections": { "stock": "none", "publishing": "after-commit" } })).await;
    shop.outcome(BURST).await;
    shop.idle().await;
    shop.repair(LostUpdates).await;
    let kept = shop.rows("orders").await;
    assert_eq!((kept.len(), &shop.found(Oversold).await[0]["amount"]), (4, &Value::Integer(-6)));
    for kind in REPAIRABLE {
        assert!(shop.found(kind).await.is_empty(), "{kind:?}");
    }
    for order in 1..=16 {
        let refusal =
            shop.0.trigger(Action::Replay { into: ReplayTarget::View, order_id: Some(order) }).await;
        let cause = if kept.iter().any(|row| number(row, "id") == order) { "never stored" } else { "pruned" };
        assert!(refusal.is_err_and(|error| error.to_string().contains(cause)), "order {order}");
    }
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_reads_are_limited() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    shop.trigger(json!(CUT)).await;
    let reads = join_all((0..=READS_MAX).map(|_| shop.read_order(1, Some(1)))).await;
    assert_eq!(reads.iter().filter(|read| matches!(read, Err(ShopError::Busy(_)))).count(), 1);
    assert_eq!(reads.iter().filter(|read| matches!(read, Err(ShopError::Unavailable(_)))).count(), READS_MAX);
    shop.stop().await;
}
