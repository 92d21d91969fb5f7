//! Tests faults that a spec aims at one message, such as the second event of an order.

use lab_runner::LabRunner;
use model::journal::event::{Entry, Event, Text};
use model::journal::manual::InFlightActionKind;
use model::journal::verdict::Ruling;
use model::spec::Spec;
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, spec, verdict};

async fn run_with_faults(
    lab: &LabRunner,
    store: &str,
    strategy: &str,
    workload: Value,
    faults: Value,
) -> Vec<Entry> {
    let fields = json!({
        "lab": "messages", "strategy": strategy, "workload": workload, "hardships": faults,
        "schedule": { "kind": "seeded" },
    });
    run(lab, spec(lab, store, fields)).await.to_vec()
}

/// Returns each delivery's message id and number, in order.
fn deliveries(entries: &[Entry]) -> Vec<(Text, u64)> {
    let of = |entry: &Entry| match &entry.event {
        Event::Delivered { message, delivery, .. } => Some((message.id.clone(), *delivery)),
        _ => None,
    };
    entries.iter().filter_map(of).collect()
}

/// Returns the faults that the network injected, each with its message id.
fn message_faults(entries: &[Entry]) -> Vec<(InFlightActionKind, Text)> {
    let of = |entry: &Entry| match &entry.event {
        Event::InFlight(moved) => Some((moved.act, moved.message.clone())),
        _ => None,
    };
    entries.iter().filter_map(of).collect()
}

fn is_broken(entries: &[Entry], invariant: &str) -> bool {
    verdict(entries).on(invariant).is_some_and(|judged| judged.ruling == Ruling::Broken)
}

fn pairs(list: &[(&str, u64)]) -> Vec<(Text, u64)> {
    list.iter().map(|(id, number)| ((*id).into(), *number)).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn delayed_event_is_overtaken() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for (strategy, breaks) in [("arrival-order", true), ("version-ignore-stale", false)] {
            let late = json!([{ "kind": "late-message", "at": "order-1/event#1@200" }]);
            let entries = run_with_faults(&lab, store, strategy, json!({ "consumers": 1 }), late).await;
            assert_eq!(deliveries(&entries), pairs(&[("order-1.paid", 1), ("order-1.placed", 1)]));
            assert_eq!(message_faults(&entries), [(InFlightActionKind::Hold, "order-1.placed".into())]);
            let explanation = model::explanation::explain(&entries, &lab.catalog()).expect("a story");
            // A fault that never struck would be reported with the header, entry 1.
            assert!(explanation.why.iter().all(|sentence| sentence.entries != [1]), "{explanation:?}");
            assert_eq!(is_broken(&entries, "view-never-goes-back"), breaks, "{strategy} on {store}");
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn duplicate_counts_twice_without_versions() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for (strategy, breaks) in [("partitioned", true), ("partitioned-versioned", false)] {
            let double = json!([{ "kind": "double-message", "at": "order-1/event#2" }]);
            let entries = run_with_faults(&lab, store, strategy, json!({ "deltas": 1 }), double).await;
            let expected = pairs(&[("order-1.placed", 1), ("order-1.paid", 1), ("order-1.paid", 2)]);
            assert_eq!(deliveries(&entries), expected, "{strategy} on {store}");
            assert_eq!(is_broken(&entries, "none-applied-twice"), breaks, "{strategy} on {store}");
        }
    }
}

#[tokio::test]
async fn lost_event_keeps_its_partition_order() {
    let (lab, _folder) = open_lab().await;
    for (strategy, expected) in [
        ("partitioned", [("order-1.placed", 2), ("order-1.paid", 1)]),
        ("arrival-order", [("order-1.paid", 1), ("order-1.placed", 2)]),
    ] {
        let lost =
            json!([{ "kind": "lost-message", "at": { "actor": "order-1", "step": "event", "nth": 1 } }]);
        let entries = run_with_faults(&lab, "sqlite", strategy, json!({ "consumers": 1 }), lost).await;
        assert_eq!(deliveries(&entries), pairs(&expected), "{strategy}");
        assert_eq!(message_faults(&entries), [(InFlightActionKind::Drop, "order-1.placed".into())]);
    }
}

#[tokio::test]
async fn other_faults_can_name_a_message_too() {
    let (lab, _folder) = open_lab().await;
    let count = |entries: &[Entry], name: &str, about: &str| {
        let is_it = |entry: &&Entry| {
            entry.event.name() == name
                && serde_json::to_string(&entry.event).is_ok_and(|text| text.contains(about))
        };
        entries.iter().filter(is_it).count()
    };
    for (kind, event) in [("lost-ack", "ack-lost"), ("lost-confirm", "confirm-lost"), ("poison", "nacked")] {
        let named = json!([{ "kind": kind, "at": "order-2/event#2" }]);
        let workload = json!({ "orders": 2, "deliveries_max": 3 });
        let entries = run_with_faults(&lab, "sqlite", "version-ignore-stale", workload, named).await;
        assert!(count(&entries, event, "order-2.paid") > 0, "{kind}");
        assert_eq!(count(&entries, event, "order-1"), 0, "{kind}");
    }
}

#[tokio::test]
async fn invalid_message_targets_are_refused() {
    let (lab, _folder) = open_lab().await;
    let refused = |fault: Value| {
        let asked = json!({ "lab": "messages", "hardships": [fault] });
        Spec::read(&asked, &lab.catalog()).expect_err("it is wrong").0[0].message.clone()
    };
    let step = refused(json!({ "kind": "late-message", "at": "publisher/publish#1" }));
    assert!(step.contains("publish") && step.contains("\"order-1/event#2\""), "{step}");
    let message = refused(json!({ "kind": "crash", "at": "order-1/event#2" }));
    assert!(message.contains("event"), "{message}");
    let long = refused(json!({ "kind": "late-message", "at": "order-1/event#1@20000" }));
    assert!(long.contains("10000"), "{long}");
    insta::assert_snapshot!([step, message, long].join("\n"));
}
