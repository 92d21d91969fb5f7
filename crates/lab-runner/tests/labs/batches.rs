//! Tests consumers that take messages in batches.

use lab_runner::LabRunner;
use model::journal::event::{Entry, Event, Text};
use model::journal::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{open_lab, run, seeds, spec, verdict};

async fn journal(lab: &LabRunner, store: &str, fields: Value) -> Vec<Entry> {
    let mut asked =
        json!({ "lab": "messages", "scenario": "order-status", "schedule": { "kind": "seeded" } });
    let given = fields.as_object().expect("fields").clone();
    asked.as_object_mut().expect("fields").extend(given);
    run(lab, spec(lab, store, asked)).await.to_vec()
}

/// Returns a spec in which everything is published before the only consumer polls, so it gets one batch.
fn all_at_once(strategy: &str, faults: &Value) -> Value {
    let choices: Vec<String> = (1..=4).map(|number| format!("publisher/publish#{number}")).collect();
    json!({
        "strategy": strategy, "hardships": faults, "schedule": { "kind": "recorded", "choices": choices },
        "workload": { "steps": 4, "deltas": 1, "consumers": 1, "partitions": 1, "together": 10 },
    })
}

fn count(entries: &[Entry], is_match: fn(&Event) -> bool) -> usize {
    entries.iter().filter(|entry| is_match(&entry.event)).count()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn batch_has_one_commit_and_one_ack() {
    let (lab, _folder) = open_lab().await;
    for store in ["sqlite", "postgres"] {
        let entries = journal(&lab, store, all_at_once("partitioned", &json!([]))).await;
        assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
        assert_eq!(count(&entries, |event| matches!(event, Event::Committed)), 1);
        assert_eq!(count(&entries, |event| matches!(event, Event::Acked { .. })), 4);
        let asked = entries.iter().filter_map(|entry| entry.step.as_deref());
        assert_eq!(asked.filter(|step| step.starts_with("ack#")).count(), 1);
    }
}

#[tokio::test]
async fn crash_before_the_ack_redelivers_the_batch() {
    let (lab, _folder) = open_lab().await;
    let crash = json!([{ "kind": "crash", "at": "consumer-1/ack#1" }]);
    let again = |event: &Event| matches!(event, Event::Delivered { delivery: 2, .. });
    let plain = journal(&lab, "sqlite", all_at_once("partitioned", &crash)).await;
    assert_eq!(count(&plain, again), 4);
    assert_eq!(verdict(&plain).on("none-applied-twice").expect("it is judged").ruling, Ruling::Broken);
    let versioned = journal(&lab, "sqlite", all_at_once("partitioned-versioned", &crash)).await;
    assert_eq!(count(&versioned, again), 4);
    assert!(verdict(&versioned).holds(), "{:?}", verdict(&versioned));
}

#[tokio::test]
async fn crash_before_the_commit_undoes_the_batch() {
    let (lab, _folder) = open_lab().await;
    let crash = json!([{ "kind": "crash", "at": "consumer-1/commit#1" }]);
    let entries = journal(&lab, "sqlite", all_at_once("partitioned", &crash)).await;
    assert_eq!(count(&entries, |event| matches!(event, Event::Delivered { .. })), 8);
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
}

#[tokio::test]
async fn requeued_batch_tail_uses_no_attempt() {
    let (lab, _folder) = open_lab().await;
    let mut requeued = 0;
    for seed in 0..10 {
        let workload = json!({
            "orders": 3, "steps": 4, "deltas": 1, "together": 4, "failures": 30, "deliveries_max": 2,
        });
        let fields = json!({ "strategy": "partitioned", "workload": workload, "seed": seed });
        let entries = journal(&lab, "sqlite", fields).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", verdict(&entries));
        let dead: Vec<Text> = entries.iter().filter_map(dead_letter).collect();
        assert!(dead.is_empty(), "seed {seed}: {dead:?}");
        requeued += count(&entries, |event| matches!(event, Event::Nacked { again_us: 0, .. }));
    }
    assert!(requeued > 0, "no batch was broken off in ten seeds");
}

fn dead_letter(entry: &Entry) -> Option<Text> {
    match &entry.event {
        Event::DeadLettered(letter) => Some(letter.message.clone()),
        _ => None,
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn versions_hold_with_batches_and_faults() {
    let (lab, _folder) = open_lab().await;
    for (store, seed) in
        ["sqlite", "postgres"].into_iter().flat_map(|store| seeds(4, 30).map(move |seed| (store, seed)))
    {
        let workload = json!({
            "consumers": 3, "partitions": 3, "orders": 3, "steps": 4, "deltas": 1, "together": 5, "held_back": 30,
            "lost_acks": 30, "crashes": 5, "rebalance": 1, "pauses": 5, "failures": 20, "clock_skew_ms": 50,
        });
        let fields = json!({ "strategy": "partitioned-versioned", "workload": workload, "seed": seed });
        let entries = journal(&lab, store, fields).await;
        assert!(verdict(&entries).holds(), "{store}, seed {seed}: {:?}", verdict(&entries));
    }
}
