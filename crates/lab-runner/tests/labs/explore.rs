//! Tests the search of every interleaving of a small run.

use std::collections::BTreeMap;

use lab_runner::LabRunner;
use model::journal::canon;
use model::journal::event::{Entry, Event};
use model::search::explore::{Explored, ExploredInterleaving, Reduced};
use model::spec::Spec;
use model::spec::catalog::{Guarantee, GuaranteeValue, StrategyCard};
use serde_json::{Value, json};

use crate::harness::{STORES, is_full_tier, open_lab, run, sample, spec, verdict};

/// No strategy has more interleavings with two buyers and one item. SQLite and PostgreSQL differ in where actors wait.
const INTERLEAVINGS_MAX: usize = 400;

async fn explored(lab: &LabRunner, store: &str, fields: Value) -> Explored {
    lab.explore(&spec(lab, store, fields), INTERLEAVINGS_MAX).await.expect("the search runs")
}

fn broken<'a>(explored: &'a Explored, invariant: &'a str) -> impl Iterator<Item = &'a ExploredInterleaving> {
    explored.orders.iter().filter(move |order| order.broken.iter().any(|(name, _)| name == invariant))
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn four_of_six_interleavings_lose_an_update() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let explored = explored(&lab, store, json!({ "strategy": "unprotected" })).await;
        assert!(explored.is_all);
        let fine: Vec<String> = explored
            .orders
            .iter()
            .filter(|order| order.is_fine())
            .map(|order| order.steps.join(" "))
            .collect();
        // Only serial interleavings hold; in them the second buyer finds nothing left and does not write.
        assert_eq!(
            fine,
            [
                "buyer-1/read#1 buyer-1/write#1 buyer-2/read#1",
                "buyer-2/read#1 buyer-2/write#1 buyer-1/read#1"
            ]
        );
        assert_eq!(broken(&explored, "no-lost-update").count(), 4, "on {store}: {explored:?}");
        assert_eq!(explored.orders.len(), 6, "on {store}");
    }
}

/// Checks that a strategy's guarantees hold in every interleaving, and that the first and the last one replay.
async fn check_all_interleavings(lab: &LabRunner, card: &StrategyCard, store: &str, spec: &Spec) {
    let explored = lab.explore(spec, INTERLEAVINGS_MAX).await.expect("the search runs");
    let place = format!("{} on {store}", card.name);
    assert!(explored.is_all, "{place}: more than {INTERLEAVINGS_MAX} orders");
    let mut lists: Vec<&Vec<String>> = explored.orders.iter().map(|order| &order.steps).collect();
    lists.dedup();
    assert_eq!(lists.len(), explored.orders.len(), "{place}: each order comes once");
    let holds = |cell: &&Guarantee| {
        (cell.scenario.as_str(), cell.engine.as_str()) == ("stock", store)
            && cell.value == GuaranteeValue::Holds
            && cell.is_about(spec)
    };
    for cell in card.guarantees.iter().filter(holds) {
        let worst = explored.orders.iter().find(|order| !order.keeps(&cell.invariant));
        assert!(worst.is_none(), "{place}, {}: {worst:?}", cell.invariant);
    }
    for order in [explored.orders.first(), explored.orders.last()].into_iter().flatten() {
        let again = run(lab, order.spec.clone()).await;
        assert_eq!(verdict(&again).broken(), order.broken, "{place}: {:?}", order.steps);
        let departed = again.iter().find(|entry| matches!(entry.event, Event::Departed { .. }));
        assert!(departed.is_none(), "{place}: {:?}", departed.map(canon::line));
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn stock_guarantees_hold_in_all_interleavings() {
    let (lab, _folder) = open_lab().await;
    let stock = lab.catalog().scenario("concurrency", "stock").expect("it is there").clone();
    for store in STORES {
        let catalog = lab.catalog();
        let cards = catalog.strategies_of("stock").filter(|card| !card.is_missing_on(store));
        // Some strategies have hundreds of interleavings, so the fast tier takes two small ones.
        for card in cards
            .filter(|card| is_full_tier() || ["atomic-update", "optimistic"].contains(&card.name.as_str()))
        {
            if let Some(spec) = model::search::explore::smallest(&stock, card, store) {
                check_all_interleavings(&lab, card, store, &spec).await;
            }
        }
    }
}

#[tokio::test]
async fn search_with_a_poller_is_incomplete() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({ "scenario": "checkout", "strategy": "saga-log", "workload": { "supervisor": 1 } });
    assert!(
        !explored(&lab, "sqlite", fields).await.is_all,
        "the supervisor could look before the coordinator is done"
    );
}

#[tokio::test]
async fn endless_interleaving_is_left_out() {
    let (lab, _folder) = open_lab().await;
    let asked = spec(
        &lab,
        "sqlite",
        json!({ "strategy": "distributed-lock", "engine": { "store": "sqlite", "locks": "raft" } }),
    );
    let explored = lab.explore(&asked, 6).await.expect("some have an end");
    assert!(!explored.orders.is_empty() && !explored.is_all, "{explored:?}");
}

#[tokio::test]
async fn search_stops_at_its_limit() {
    let (lab, _folder) = open_lab().await;
    let asked = spec(
        &lab,
        "sqlite",
        json!({ "strategy": "unprotected", "workload": { "buyers": 3, "quantity": 3 } }),
    );
    let explored = lab.explore(&asked, 7).await.expect("the search runs");
    assert_eq!((explored.orders.len(), explored.is_all), (7, false));
}

#[tokio::test]
async fn versions_protect_every_interleaving() {
    let (lab, _folder) = open_lab().await;
    let fields = |strategy: &str| {
        let workload = json!({ "orders": 1, "steps": 2, "consumers": 2 });
        json!({ "lab": "messages", "scenario": "order-status", "strategy": strategy, "workload": workload })
    };
    for store in sample(STORES, 2) {
        let bare = explored(&lab, store, fields("arrival-order")).await;
        let versioned = explored(&lab, store, fields("version-ignore-stale")).await;
        let counts = (bare.orders.len(), versioned.orders.len());
        let back = broken(&bare, "final-view-correct").count();
        assert_eq!((back, counts), (12, (58, 58)), "on {store}");
        assert!(bare.is_all && versioned.is_all, "on {store}");
        assert_eq!(broken(&versioned, "final-view-correct").count(), 0, "on {store}");
    }
}

#[tokio::test]
async fn recorded_empty_poll_replays() {
    let (lab, _folder) = open_lab().await;
    let choices =
        ["publisher/publish#1", "consumer-1/receive#1", "consumer-2/receive#1", "publisher/publish#2"];
    let fields = json!({ "lab": "messages", "schedule": { "kind": "recorded", "choices": choices } });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let steps: Vec<&Entry> = entries.iter().filter(|entry| entry.step.is_some()).collect();
    assert_eq!((steps[2].actor.as_deref(), &steps[2].event), (Some("consumer-2"), &Event::NothingThere));
    assert!(!entries.iter().any(|entry| matches!(entry.event, Event::Departed { .. })));
}

#[tokio::test]
async fn search_with_a_redelivery_is_incomplete() {
    let (lab, _folder) = open_lab().await;
    let workload = json!({ "steps": 2, "consumers": 1, "lost_acks": 100 });
    let fields = json!({ "lab": "messages", "strategy": "version-ignore-stale", "workload": workload });
    let explored = explored(&lab, "sqlite", fields).await;
    assert!(explored.orders.len() < INTERLEAVINGS_MAX && !explored.is_all, "{}", explored.orders.len());
}

#[tokio::test]
async fn reduction_covers_2520_in_24_runs() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({ "strategy": "unprotected", "workload": { "buyers": 4, "quantity": 4 } });
    let reduced = lab.explore_reduced(&spec(&lab, "sqlite", fields), 150).await.expect("it is explored");
    assert_eq!((reduced.is_all, reduced.runs, reduced.total()), (true, 24, 2_520));
    // Only the 4! serial interleavings lose no update.
    assert_eq!(reduced.count(ExploredInterleaving::is_fine), 24);
}

/// The verdict and the final tables of an interleaving, without the names of actors.
async fn outcome(lab: &LabRunner, order: &ExploredInterleaving) -> String {
    let broken: Vec<&String> = order.broken.iter().map(|(name, _)| name).collect();
    let (mut tables, mut ends) = (String::new(), Vec::new());
    for entry in run(lab, order.spec.clone()).await.iter() {
        match &entry.event {
            Event::OperationEnded { outcome } => ends.push(format!("{outcome:?}")),
            Event::FinalRead { rows, sales, .. } => {
                let rows: Vec<_> =
                    rows.iter().map(|it| (&it.row.key, it.counter.amount, it.counter.version)).collect();
                tables += &format!("{rows:?}, {} sales", sales.len());
            }
            _ => {}
        }
    }
    ends.sort();
    format!("{broken:?} {:?} {ends:?} {tables}", order.undecided)
}

/// Returns the number of interleavings with each outcome.
async fn outcomes(lab: &LabRunner, found: &Reduced) -> BTreeMap<String, u64> {
    let mut outcomes = BTreeMap::new();
    for (order, count) in found.orders.iter().zip(&found.counts) {
        *outcomes.entry(outcome(lab, order).await).or_default() += count;
    }
    outcomes
}

/// Compares both searches, and returns the runs that the reduction saved. `None` if the full search is too large.
async fn compare_searches(lab: &LabRunner, spec: &Spec) -> Option<u64> {
    let place = format!("{} on {} with {:?}", spec.strategy, spec.engine.store, spec.workload);
    let reduced = lab.explore_reduced(spec, INTERLEAVINGS_MAX).await.expect("it is explored");
    if !reduced.is_all || reduced.total() > INTERLEAVINGS_MAX as u64 {
        return None;
    }
    let full = Reduced::from(lab.explore(spec, INTERLEAVINGS_MAX).await.expect("it is explored"));
    assert!(full.is_all, "{place}");
    assert_eq!(outcomes(lab, &reduced).await, outcomes(lab, &full).await, "{place}");
    Some(full.runs.saturating_sub(reduced.runs))
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn reduced_search_matches_the_full_one() {
    let (lab, _folder) = open_lab().await;
    let crash = json!([{ "kind": "crash", "at": "buyer-2/write#1" }]);
    for (store, fields, is_reduced) in [
        ("sqlite", json!({ "strategy": "unprotected", "workload": { "buyers": 3, "quantity": 2 } }), true),
        ("sqlite", json!({ "strategy": "unprotected", "workload": { "buyers": 3, "products": 2 } }), true),
        ("sqlite", json!({ "strategy": "optimistic", "workload": { "quantity": 2 } }), true),
        ("sqlite", json!({ "strategy": "unprotected", "hardships": crash }), false),
        ("postgres", json!({ "strategy": "transaction-only" }), true),
    ] {
        let saved = compare_searches(&lab, &spec(&lab, store, fields.clone())).await;
        assert_eq!(saved.map(|saved| saved > 0), Some(is_reduced), "{fields}");
    }
}

#[tokio::test]
async fn reduction_is_exact_for_each_strategy() {
    let (lab, _folder) = open_lab().await;
    let (catalog, mut specs) = (lab.catalog(), Vec::new());
    for (scenario, store) in catalog.scenarios.iter().flat_map(|it| STORES.map(|store| (it, store))) {
        let cards = catalog.strategies_of(&scenario.name).filter(|card| !card.is_missing_on(store));
        specs.extend(cards.filter_map(|card| model::search::explore::smallest(scenario, card, store)));
    }
    let is_reducible = |spec: &Spec| ["stock", "transfer", "anomalies"].contains(&spec.scenario.as_str());
    specs.retain(|spec| is_reducible(spec) && (is_full_tier() || spec.engine.store == "sqlite"));
    let mut compared = 0;
    for spec in sample(specs, 12) {
        compared += usize::from(compare_searches(&lab, &spec).await.is_some());
    }
    assert!(compared >= if is_full_tier() { 10 } else { 1 }, "{compared}");
}
