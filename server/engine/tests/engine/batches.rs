//! Tests consumers that take messages in batches.

use engine::Lab;
use lab::event::{Entry, Event, Text};
use lab::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{open_lab, run, seeds, spec, verdict};

async fn events(lab: &Lab, store: &str, fields: Value) -> Vec<Entry> {
    let mut asked =
        json!({ "lab": "messages", "scenario": "order-status", "schedule": { "kind": "seeded" } });
    let given = fields.as_object().expect("fields").clone();
    asked.as_object_mut().expect("fields").extend(given);
    run(lab, spec(lab, store, asked)).await.to_vec()
}

/// Everything is published before the only consumer looks, so it finds it all at once.
fn all_at_once(strategy: &str, hardships: &Value) -> Value {
    let choices: Vec<String> = (1..=4).map(|number| format!("publisher/publish#{number}")).collect();
    json!({
        "strategy": strategy, "hardships": hardships, "schedule": { "kind": "recorded", "choices": choices },
        "workload": { "steps": 4, "deltas": 1, "consumers": 1, "partitions": 1, "together": 10 },
    })
}

fn count(entries: &[Entry], is_meant: fn(&Event) -> bool) -> usize {
    entries.iter().filter(|entry| is_meant(&entry.event)).count()
}

#[tokio::test]
async fn a_batch_is_one_transaction_and_one_acknowledgement() {
    let (lab, _folder) = open_lab().await;
    for store in ["sqlite", "postgres"] {
        let entries = events(&lab, store, all_at_once("partitioned", &json!([]))).await;
        assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
        assert_eq!(count(&entries, |event| matches!(event, Event::Committed)), 1);
        assert_eq!(count(&entries, |event| matches!(event, Event::Acked { .. })), 4);
        let asked = entries.iter().filter_map(|entry| entry.step.as_deref());
        assert_eq!(asked.filter(|step| step.starts_with("ack#")).count(), 1);
    }
}

#[tokio::test]
async fn whoever_dies_before_the_acknowledgement_is_handed_the_whole_batch_again() {
    let (lab, _folder) = open_lab().await;
    let dies = json!([{ "kind": "crash", "at": "consumer-1/ack#1" }]);
    let again = |event: &Event| matches!(event, Event::Delivered { delivery: 2, .. });
    let plain = events(&lab, "sqlite", all_at_once("partitioned", &dies)).await;
    assert_eq!(count(&plain, again), 4);
    assert_eq!(verdict(&plain).on("none-applied-twice").expect("it is judged").ruling, Ruling::Broken);
    let versioned = events(&lab, "sqlite", all_at_once("partitioned-versioned", &dies)).await;
    assert_eq!(count(&versioned, again), 4);
    assert!(verdict(&versioned).holds(), "{:?}", verdict(&versioned));
}

#[tokio::test]
async fn whoever_dies_before_the_commit_has_done_nothing_of_its_batch() {
    let (lab, _folder) = open_lab().await;
    let dies = json!([{ "kind": "crash", "at": "consumer-1/commit#1" }]);
    let entries = events(&lab, "sqlite", all_at_once("partitioned", &dies)).await;
    assert_eq!(count(&entries, |event| matches!(event, Event::Delivered { .. })), 8);
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
}

#[tokio::test]
async fn what_lies_behind_an_event_that_failed_comes_again_with_it_and_that_is_no_attempt() {
    let (lab, _folder) = open_lab().await;
    let mut given_back = 0;
    for seed in 0..10 {
        let workload = json!({
            "orders": 3, "steps": 4, "deltas": 1, "together": 4, "failures": 30, "deliveries_max": 2,
        });
        let fields = json!({ "strategy": "partitioned", "workload": workload, "seed": seed });
        let entries = events(&lab, "sqlite", fields).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", verdict(&entries));
        let dead: Vec<Text> = entries.iter().filter_map(dead_letter).collect();
        assert!(dead.is_empty(), "seed {seed}: {dead:?}");
        given_back += count(&entries, |event| matches!(event, Event::Nacked { again_us: 0, .. }));
    }
    assert!(given_back > 0, "no batch was broken off in ten seeds");
}

fn dead_letter(entry: &Entry) -> Option<Text> {
    match &entry.event {
        Event::DeadLettered(letter) => Some(letter.message.clone()),
        _ => None,
    }
}

#[tokio::test]
async fn versions_keep_their_promise_with_batches_through_every_trouble() {
    let (lab, _folder) = open_lab().await;
    for (store, seed) in
        ["sqlite", "postgres"].into_iter().flat_map(|store| seeds(4, 30).map(move |seed| (store, seed)))
    {
        let workload = json!({
            "consumers": 3, "partitions": 3, "orders": 3, "steps": 4, "deltas": 1, "together": 5, "held_back": 30,
            "lost_acks": 30, "crashes": 5, "rebalance": 1, "pauses": 5, "failures": 20, "clock_skew_ms": 50,
        });
        let fields = json!({ "strategy": "partitioned-versioned", "workload": workload, "seed": seed });
        let entries = events(&lab, store, fields).await;
        assert!(verdict(&entries).holds(), "{store}, seed {seed}: {:?}", verdict(&entries));
    }
}
