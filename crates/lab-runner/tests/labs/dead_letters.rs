//! Tests dead letters, the buffer for early events, and redrives.

use lab_runner::LabRunner;
use model::journal::event::{Entry, Event, Text};
use model::journal::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, seeds, spec, verdict};

async fn journal(lab: &LabRunner, store: &str, strategy: &str, workload: Value, faults: Value) -> Vec<Entry> {
    let fields = json!({
        "lab": "messages", "strategy": strategy, "workload": workload, "hardships": faults,
        "schedule": { "kind": "seeded" },
    });
    run(lab, spec(lab, store, fields)).await.to_vec()
}

fn ruling(entries: &[Entry], invariant: &str) -> Ruling {
    verdict(entries).on(invariant).expect("it is judged").ruling
}

fn count(entries: &[Entry], event: &str) -> usize {
    entries.iter().filter(|entry| entry.event.name() == event).count()
}

/// Returns the fault that makes the order's first event unreadable.
fn poison() -> Value {
    json!([{ "kind": "poison", "at": "publisher/publish#1" }])
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn redrive_in_order_completes_the_view() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in ["version-requeue", "version-buffer"] {
            let workload = json!({ "steps": 4, "deltas": 1, "deliveries_max": 1 });
            let left = journal(&lab, store, strategy, workload, poison()).await;
            assert_eq!(ruling(&left, "final-view-correct"), Ruling::Broken, "{strategy} on {store}");
            assert_eq!(count(&left, "redriven"), 0);
            let workload = json!({ "steps": 4, "deltas": 1, "deliveries_max": 1, "redrive": 1 });
            let redriven = journal(&lab, store, strategy, workload, poison()).await;
            assert!(verdict(&redriven).holds(), "{strategy} on {store}: {:?}", verdict(&redriven));
            assert!(count(&redriven, "redriven") > 0);
        }
    }
}

#[tokio::test]
async fn dead_letters_are_not_lost() {
    let (lab, _folder) = open_lab().await;
    let workload = json!({ "steps": 3, "deltas": 1, "deliveries_max": 2, "consumers": 1 });
    let entries = journal(&lab, "sqlite", "version-requeue", workload, poison()).await;
    let read = entries.iter().rev().find_map(|entry| match &entry.event {
        Event::FinalRead { records, .. } => Some(records.clone()),
        _ => None,
    });
    let letters: Vec<Text> = read
        .unwrap_or_default()
        .into_iter()
        .filter(|record| record.row.table == "dead_letters")
        .map(|record| record.row.key)
        .collect();
    assert_eq!(letters, ["order-1.placed", "order-1.paid", "order-1.packed"]);
    assert_eq!(ruling(&entries, "no-event-lost"), Ruling::Holds);
    assert_eq!(ruling(&entries, "final-view-correct"), Ruling::Broken);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn late_redrive_needs_a_version_check() {
    let (lab, _folder) = open_lab().await;
    let workload = || json!({ "consumers": 1, "deliveries_max": 1, "redrive": 1 });
    for store in STORES {
        let back = journal(&lab, store, "arrival-order", workload(), poison()).await;
        assert_eq!(ruling(&back, "view-never-goes-back"), Ruling::Broken, "{store}");
        let ignored = journal(&lab, store, "version-ignore-stale", workload(), poison()).await;
        assert!(verdict(&ignored).holds(), "{store}: {:?}", verdict(&ignored));
    }
}

#[tokio::test]
async fn poison_blocks_only_without_a_limit() {
    let (lab, _folder) = open_lab().await;
    for strategy in ["partitioned", "partitioned-versioned"] {
        let blocked = journal(&lab, "sqlite", strategy, json!({ "consumers": 1 }), poison()).await;
        assert_eq!((count(&blocked, "stuck"), count(&blocked, "stored")), (1, 0), "{strategy}");
        assert_eq!(ruling(&blocked, "no-event-lost"), Ruling::Broken);
        let workload = json!({ "consumers": 1, "deliveries_max": 2 });
        let goes_on = journal(&lab, "sqlite", strategy, workload, poison()).await;
        assert_eq!((count(&goes_on, "dead-lettered"), count(&goes_on, "stored")), (1, 1), "{strategy}");
    }
}

#[tokio::test]
async fn event_beyond_the_buffer_is_nacked() {
    let (lab, _folder) = open_lab().await;
    let workload = json!({ "steps": 4, "consumers": 3, "buffer_span": 1, "held_back": 50, "deltas": 1 });
    let mut nacked = 0;
    for seed in 0..10 {
        let fields = json!({
            "lab": "messages", "strategy": "version-buffer", "workload": workload, "seed": seed,
            "schedule": { "kind": "seeded" },
        });
        let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", verdict(&entries));
        nacked += count(&entries, "nacked");
    }
    assert!(nacked > 0);
}

#[tokio::test]
async fn live_run_with_redrive_ends() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "lab": "messages", "strategy": "version-requeue", "hardships": poison(),
        "workload": { "steps": 3, "deltas": 1, "deliveries_max": 3, "redrive": 1 },
    });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    assert!(count(&entries, "redriven") > 0);
}

#[tokio::test]
async fn operator_waits_for_a_slow_relay() {
    let (lab, _folder) = open_lab().await;
    for (seed, kind) in
        seeds(2, 6).map(|seed| (seed + 1, "seeded")).chain(seeds(3, 12).map(|seed| (seed + 1, "live")))
    {
        let fields = json!({
            "lab": "whole", "strategy": "every-stage", "seed": seed, "schedule": { "kind": kind },
            "workload": { "poisoned": 100, "deliveries_max": 1, "redrive": 1 },
        });
        let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
        let (dead, redriven) = (count(&entries, "dead-lettered"), count(&entries, "redriven"));
        // In a live run, a slow consumer may cause another dead letter.
        assert!(
            (dead, redriven) == (1, 1) || kind == "live" && dead > 1 && redriven > 0,
            "{kind} {seed}: {dead} dead, {redriven} back"
        );
    }
}
