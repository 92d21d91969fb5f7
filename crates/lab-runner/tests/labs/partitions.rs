//! Tests partitions: skewed keys, retry topics, second hops and consumers that join.

use std::collections::BTreeMap;

use lab_runner::LabRunner;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::{Pace, Spec};
use model::teaching::lesson::LessonPart;
use serde_json::{Value, json};

use crate::harness::{is_full_tier, open_lab, run, seeds, spec, verdict};

async fn events(lab: &LabRunner, strategy: &str, workload: Value, seed: u64) -> Vec<Entry> {
    let fields = json!({
        "lab": "messages", "strategy": strategy, "workload": workload, "schedule": { "kind": "seeded" }, "seed": seed,
    });
    run(lab, spec(lab, "sqlite", fields)).await.to_vec()
}

/// Returns the number of messages that were published to each partition.
fn spread(entries: &[Entry]) -> BTreeMap<u64, usize> {
    let mut spread = BTreeMap::new();
    for entry in entries {
        if let Event::Published { partition, .. } = entry.event {
            *spread.entry(partition).or_default() += 1;
        }
    }
    spread
}

/// Returns the number of consumers that received a message.
fn busy(entries: &[Entry]) -> usize {
    let delivered = entries.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. }));
    delivered.filter_map(|entry| entry.actor.as_deref()).collect::<std::collections::BTreeSet<_>>().len()
}

#[tokio::test]
async fn low_cardinality_key_leaves_consumers_idle() {
    let (lab, _folder) = open_lab().await;
    let workload =
        |routed_by: &str| json!({ "orders": 16, "partitions": 8, "consumers": 8, "routed_by": routed_by });
    let by_order = events(&lab, "partitioned", workload("order"), 42).await;
    let by_country = events(&lab, "partitioned", workload("country"), 42).await;
    assert!(spread(&by_order).len() > 4 && busy(&by_order) > 4, "{:?}", spread(&by_order));
    assert!(spread(&by_country).len() == 2 && busy(&by_country) == 2, "{:?}", spread(&by_country));
    for entries in [&by_order, &by_country] {
        assert!(verdict(entries).holds(), "{:?}", verdict(entries));
    }
}

#[tokio::test]
async fn hot_key_overloads_one_partition() {
    let (lab, _folder) = open_lab().await;
    let workload = json!({ "orders": 16, "partitions": 8, "consumers": 8, "routed_by": "customer" });
    let entries = events(&lab, "partitioned", workload, 42).await;
    let (spread, all) = (spread(&entries), 32);
    let hottest = spread.values().max().copied().unwrap_or_default();
    assert!(hottest * 4 >= all * 3, "{spread:?}");
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
}

#[tokio::test]
async fn hot_key_lesson_has_the_right_numbers() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let lesson = catalog.lessons.iter().find(|lesson| lesson.name == "in-line").expect("it is there");
    let is_hot = |part: &&LessonPart| part.spec.setting("routed_by") > 0;
    let hot = &lesson.parts.iter().find(is_hot).expect("it has a hot key").spec;
    let hot = Spec { pace: Pace::Instant, ..hot.clone() };
    let entries = run(&lab, hot.clone()).await;
    assert_eq!(spread(&entries), BTreeMap::from([(0, 2), (1, 10)]));
    assert_eq!(verdict(&entries).metrics.partition_peak, 10);
    let acked: Vec<&str> = entries
        .iter()
        .filter(|entry| matches!(entry.event, Event::Acked { .. }))
        .filter_map(|entry| entry.actor.as_deref())
        .collect();
    let last = acked.iter().rposition(|actor| *actor == "consumer-1").expect("it handles some");
    assert_eq!(acked.len() - last - 1, 8, "{acked:?}");
    let mut by_order = hot;
    by_order.workload.insert("routed_by".into(), 0);
    assert_eq!(spread(&run(&lab, by_order).await), BTreeMap::from([(0, 6), (1, 6)]));
}

#[tokio::test]
async fn retry_topic_lets_later_events_overtake() {
    let (lab, _folder) = open_lab().await;
    let workload = |retry: &str| json!({ "orders": 2, "steps": 4, "failures": 40, "retry_topic": retry });
    let mut overtaken = 0;
    for seed in seeds(3, 10) {
        let waits = events(&lab, "partitioned", workload("at-its-place"), seed).await;
        assert!(verdict(&waits).holds(), "seed {seed}: {:?}", verdict(&waits));
        let beside = events(&lab, "partitioned", workload("retry-topic"), seed).await;
        let back = verdict(&beside).on("view-never-goes-back").expect("it is judged").ruling;
        overtaken += u64::from(back == Ruling::Broken);
        let versioned = events(&lab, "partitioned-versioned", workload("retry-topic"), seed).await;
        assert!(verdict(&versioned).holds(), "seed {seed}: {:?}", verdict(&versioned));
    }
    assert!(overtaken > 0 || !is_full_tier(), "nothing was overtaken with any seed");
}

#[tokio::test]
async fn second_hop_keeps_order_only_by_same_key() {
    let (lab, _folder) = open_lab().await;
    let workload = |hop: &str| json!({ "orders": 2, "steps": 5, "held_back": 30, "second_hop": hop });
    let mut overtaken = 0;
    for seed in seeds(3, 10) {
        let kept = events(&lab, "partitioned", workload("by-order"), seed).await;
        assert!(verdict(&kept).holds(), "seed {seed}: {:?}", verdict(&kept));
        let lost = events(&lab, "partitioned", workload("by-step"), seed).await;
        let back = verdict(&lost).on("view-never-goes-back").expect("it is judged").ruling;
        overtaken += u64::from(back == Ruling::Broken);
        let versioned = events(&lab, "partitioned-versioned", workload("by-step"), seed).await;
        assert!(verdict(&versioned).holds(), "seed {seed}: {:?}", verdict(&versioned));
    }
    assert!(overtaken > 0 || !is_full_tier(), "nothing was overtaken with any seed");
}

#[tokio::test]
async fn consumers_read_only_the_second_topic() {
    let (lab, _folder) = open_lab().await;
    let workload =
        json!({ "orders": 4, "steps": 3, "partitions": 3, "consumers": 3, "second_hop": "by-order" });
    let entries = events(&lab, "partitioned-versioned", workload, 7).await;
    assert_eq!(spread(&entries).values().sum::<usize>(), 24, "each event is published twice");
    for entry in entries.iter() {
        if let Event::Delivered { partition, .. } = entry.event {
            let is_second = partition >= 5;
            assert_eq!(is_second, entry.actor.as_deref() != Some("forwarder"), "{entry:?}");
        }
    }
}

#[tokio::test]
async fn a_strategy_without_partitions_has_no_forwarder() {
    let (lab, _folder) = open_lab().await;
    let entries = events(&lab, "version-ignore-stale", json!({ "second_hop": "by-order" }), 1).await;
    assert!(entries.iter().all(|entry| entry.actor.as_deref() != Some("forwarder")));
}

#[tokio::test]
async fn retry_topic_differs_from_added_partition() {
    let (lab, _folder) = open_lab().await;
    let workload = json!({
        "orders": 8, "steps": 4, "partitions": 2, "failures": 50, "retry_topic": "retry-topic", "grows_at_ms": 10,
    });
    let entries = events(&lab, "partitioned-versioned", workload, 42).await;
    let spread = spread(&entries);
    assert!(spread.contains_key(&2) && spread.contains_key(&3), "{spread:?}");
}

#[tokio::test]
async fn versions_catch_duplicates_from_a_join() {
    let (lab, _folder) = open_lab().await;
    let workload =
        json!({ "orders": 4, "steps": 4, "partitions": 2, "consumers": 2, "deltas": 1, "joins_at_ms": 12 });
    let (mut moved, mut broken) = (0, 0);
    for seed in seeds(6, 30) {
        let plain = events(&lab, "partitioned", workload.clone(), seed).await;
        let is_by_joining =
            |entry: &&Entry| matches!(&entry.event, Event::Rebalanced(change) if change.joined);
        moved += plain.iter().filter(is_by_joining).count();
        broken += usize::from(!verdict(&plain).holds());
        let versioned = events(&lab, "partitioned-versioned", workload.clone(), seed).await;
        assert!(verdict(&versioned).holds(), "seed {seed}: {:?}", verdict(&versioned));
    }
    assert!((moved > 20 && broken > 0) || !is_full_tier(), "{moved} partitions moved, {broken} runs broke");
}
