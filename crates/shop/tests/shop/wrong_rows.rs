//! Tests the way from an anomaly to its rows, its evidence, and the trigger that repeats it.

use model::shop::{Action, ActionResult, AnomalyKind, Evidence, Link, RowFilter};
use serde_json::{Value, json};
use shop::Limits;

use crate::harness::{Server, TestShop};

/// Presses a trigger, ends its outage if it has one, and returns the result.
async fn strike(shop: &TestShop, action: Action) -> ActionResult {
    let mut number = shop.0.trigger(action.clone()).await.expect("it strikes").action;
    if action.cut_link().is_some() {
        // All three events of the trigger's order meet the outage.
        tokio::time::sleep(std::time::Duration::from_millis(1_500)).await;
        number =
            shop.0.trigger(Action::Restore { target: Link::Broker }).await.expect("it is restored").action;
    }
    shop.until("settled", |status| status.idle && shop.action_result(number).is_some_and(|it| !it.is_open()))
        .await;
    shop.action_result(number).expect("a result")
}

fn newest(shop: &TestShop, kind: AnomalyKind) -> Evidence {
    let finding = shop.audit_summary().findings.into_iter().find(|it| it.is_about(kind)).expect("a finding");
    shop.anomaly(finding.id).expect("its evidence")
}

fn action(body: Value) -> Action {
    serde_json::from_value(body).expect("an action")
}

/// The replay must do its damage without the fix, or its success with the fix would prove nothing.
async fn replay(server: &Server, settings: Value, cause: Value, kind: AnomalyKind) {
    let shop = server.shop(settings).await;
    strike(&shop, action(cause.clone())).await;
    let evidence = newest(&shop, kind);
    let trigger = evidence.trigger.clone().unwrap_or_else(|| panic!("no trigger for {cause}"));
    assert_eq!(trigger, action(cause.clone()));
    shop.change(json!({ "traffic": { "duplicate_delay_s": evidence.duplicate_delay_s.unwrap_or(0) } })).await;
    assert!(strike(&shop, trigger.clone()).await.anomalies.of(kind) > 0, "{cause} without the fix");

    let status = shop.report();
    shop.0.change(evidence.fix(status.protections, status.traffic.replicas)).await.expect("the fix");
    let result = strike(&shop, trigger).await;
    assert_eq!(result.anomalies.of(kind), 0, "{cause} with the fix");
    let excerpt = shop.excerpt(result.action, kind).expect("the entries");
    assert!(excerpt.entries.len() > 3 && result.orders.contains(&excerpt.orders[0]), "{cause}: {excerpt:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn each_replay_does_its_damage_without_the_fix_and_none_with_it() {
    use AnomalyKind::{DoubleShipments, DuplicateOrders, LostEvents, LostUpdates, StaleViews, StrandedUnits};
    let server = Server::start(Limits::default()).await;
    let off = |protections: Value| json!({ "protections": protections });
    let (no_inbox, no_outbox) =
        (off(json!({ "dedup": "none" })), off(json!({ "publishing": "after-commit" })));
    let forgetting = json!({ "traffic": { "orders_per_s": 0, "inbox_keeps_s": 1, "duplicate_delay_s": 3 } });
    let cases = [
        (off(json!({ "stock": "none" })), json!({ "kind": "burst" }), LostUpdates),
        (off(json!({ "requests": "none" })), json!({ "kind": "lose-response" }), DuplicateOrders),
        (no_outbox.clone(), json!({ "kind": "cut", "target": "broker" }), LostEvents),
        (no_outbox, json!({ "kind": "crash", "target": "service" }), LostEvents),
        (no_inbox.clone(), json!({ "kind": "duplicate" }), DoubleShipments),
        (no_inbox.clone(), json!({ "kind": "crash", "target": "relay" }), DoubleShipments),
        (no_inbox.clone(), json!({ "kind": "crash", "target": "consumer" }), DoubleShipments),
        (no_inbox, json!({ "kind": "rebalance" }), DoubleShipments),
        (forgetting, json!({ "kind": "duplicate" }), DoubleShipments),
        (off(json!({ "ordering": "last-write-wins" })), json!({ "kind": "reorder" }), StaleViews),
        (
            off(json!({ "ordering": "last-write-wins", "routing": "shared-queue" })),
            json!({ "kind": "slow-consumer" }),
            StaleViews,
        ),
        (off(json!({ "compensation": "none" })), json!({ "kind": "decline-payment" }), StrandedUnits),
    ];
    futures::future::join_all(cases.map(|(settings, cause, kind)| replay(&server, settings, cause, kind)))
        .await;
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_flood_of_one_kind_hides_neither_the_rows_nor_the_evidence_of_another() {
    let server = Server::start(Limits::default()).await;
    let shop =
        server.shop(json!({ "protections": { "requests": "none", "publishing": "after-commit" } })).await;
    let struck = strike(&shop, Action::LoseResponse {}).await.orders;
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.change(json!({ "traffic": { "orders_per_s": 50 } })).await;
    shop.until("a flood", |status| status.orders_missing_events > 150).await;

    assert_eq!(newest(&shop, AnomalyKind::DuplicateOrders).orders, struck);
    let filter = RowFilter { anomaly: Some(AnomalyKind::DuplicateOrders), ..RowFilter::default() };
    let found = shop.page("orders", &filter, None, 8).await.expect("a page");
    let ids = Vec::from_iter(found.page.rows.iter().map(|row| crate::harness::number(row, "id")));
    assert_eq!(ids, [struck[1], struck[0]]);
    assert_eq!(Vec::from_iter(found.wrong.iter().map(|mark| mark.index)), [0]);
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_burst_after_a_race_by_hand_sells_ten_units() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    shop.trigger(json!({ "kind": "hold-writes" })).await;
    shop.trigger(json!({ "kind": "release" })).await;
    shop.idle().await;
    assert_eq!(strike(&shop, Action::Burst { clients: None }).await.orders.len(), 10);
    server.shops.close().await;
}
