//! Tests the caveats of runs in which every invariant holds and something still went wrong.

use model::explanation::SentenceKind;
use model::journal::event::Event;
use model::spec::{Pace, Spec};
use model::view::fold::FoldedRun;
use serde_json::{Value, json};

use crate::citations::transcript::Transcript;
use crate::harness::{open_lab, run, verdict};

/// Checks that a run holds, and that a caveat cites these entries.
async fn check_caveat(explanations: &mut Transcript, fields: Value, cited: &str) {
    let explanation = explanations.of(fields).await;
    assert!(verdict(&explanation.entries).holds(), "{:?}", verdict(&explanation.entries).broken());
    assert!(explanation.cites(SentenceKind::Caveat, cited), "{explanation:?}");
}

#[tokio::test]
async fn covered_lost_event_is_a_caveat() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned", "seed": 8,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "acknowledged": "before", "crashes": 15 },
    });
    check_caveat(&mut explanations, fields, "order-1.placed, acked").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn event_dropped_by_clock_skew_is_a_caveat() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "lab": "messages", "strategy": "newest-timestamp", "seed": 11,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "clock_skew_ms": 50, "held_back": 30 },
    });
    check_caveat(&mut explanations, fields, "order-1.paid").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn late_write_is_a_caveat_without_a_fence() {
    let mut explanations = Transcript::new().await;
    let under = |strategy: &str| {
        json!({
            "strategy": strategy, "seed": 3,
            "workload": { "buyers": 3, "quantity": 3, "lease_ms": 50, "think_ms": 80 },
        })
    };
    let fields = under("distributed-lock");
    check_caveat(&mut explanations, fields, "").await;
    let fenced = explanations.of(under("distributed-lock-fenced")).await;
    assert!(!fenced.has(SentenceKind::Caveat), "{fenced:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn manual_repair_is_counted_once() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "scenario": "checkout", "strategy": "saga-log", "seed": 4,
        "workload": { "coordinators": 3, "unshippable": 60, "stuck": 50, "pauses": 15, "supervisor": 1 },
    });
    check_caveat(&mut explanations, fields, "order-1").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn remaining_dead_letter_is_a_caveat() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "lab": "whole", "strategy": "every-stage", "workload": { "poisoned": 100, "deliveries_max": 2 },
    });
    check_caveat(&mut explanations, fields, "dead-lettered").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn unanswered_checkout_step_is_no_charge() {
    let mut explanations = Transcript::new().await;
    let fields =
        json!({ "scenario": "checkout", "strategy": "saga-log", "workload": { "lost_answers": 100 } });
    let entries = explanations.of(fields).await.entries;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::NoAnswer(_))));
    assert_eq!(FoldedRun::of(&entries).charges(), 0);
}

#[tokio::test]
async fn suggested_key_meets_the_same_crash() {
    let mut explanations = Transcript::full().await;
    let explanation = explanations
        .of(json!({
            "lab": "duplicates", "strategy": "inbox", "workload": { "effect": "provider-call" },
            "hardships": [{ "kind": "crash", "at": "consumer-1/commit#1" }],
        }))
        .await;
    assert_eq!(explanation.fixes()[0], "idempotency-key");
    let offered = explanation.next[0].spec.clone().expect("a run");
    let entries = run(&explanations.lab, Spec { pace: Pace::Instant, ..offered }).await;
    assert!(verdict(&entries).holds());
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Crashed)));
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::CallAnswered { replayed: true, .. })));
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn fix_without_retry_topic_is_another_schedule() {
    let mut explanations = Transcript::full().await;
    explanations.of(json!({
        "lab": "messages", "strategy": "partitioned", "seed": 3,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "failures": 40, "retry_topic": "retry-topic" },
    }))
    .await;

    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn buffered_event_is_not_called_stale() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations
        .of(json!({
            "lab": "messages", "strategy": "version-buffer", "seed": 9,
            "workload": { "steps": 4, "consumers": 3, "deliveries_max": 2 },
            "hardships": [{ "kind": "poison", "at": "order-1/event#2" }],
        }))
        .await;
    assert!(explanation.cites(SentenceKind::Cause, "[17], order-1.packed"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn write_after_a_rebalance_is_a_caveat() {
    let mut explanations = Transcript::new().await;
    let under = |strategy: &str| {
        json!({
            "strategy": strategy, "seed": 2,
            "workload": { "buyers": 3, "quantity": 3, "rebalance": 1, "pauses": 30 },
        })
    };
    let fields = under("single-writer");
    check_caveat(&mut explanations, fields, "consumer-2").await;
    let fenced = explanations.of(under("single-writer-fenced")).await;
    assert!(fenced.cites_anywhere("rebalanced"), "{fenced:?}");
    assert!(fenced.cites_anywhere("stored"), "{fenced:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn processed_or_stale_events_are_no_caveat() {
    let mut explanations = Transcript::new().await;
    for fields in [
        json!({
            "lab": "messages", "strategy": "partitioned-versioned", "seed": 8,
            "workload": { "steps": 3, "pauses": 20, "deliveries_max": 1, "rebalance": 1 },
        }),
        json!({
            "lab": "messages", "strategy": "version-ignore-stale", "seed": 3,
            "workload": { "steps": 4, "acknowledged": "before", "crashes": 20 },
        }),
    ] {
        let explanation = explanations.of(fields).await;
        assert!(verdict(&explanation.entries).holds());
        assert!(!explanation.has(SentenceKind::Caveat), "{explanation:?}");
    }
}

#[tokio::test]
async fn forwarded_dead_letter_is_a_caveat() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned", "seed": 2,
        "workload": { "orders": 1, "steps": 3, "poisoned": 40, "deliveries_max": 1, "second_hop": 1 },
    });
    check_caveat(&mut explanations, fields, "dead-lettered").await;
    insta::assert_snapshot!(explanations);
}

/// The suggestions read a strategy's source to learn whether it has a commit to crash before.
#[tokio::test]
async fn source_shows_whether_a_strategy_commits() {
    let (lab, _folder) = open_lab().await;
    for card in lab.catalog().strategies_of("payments") {
        let trial =
            card.guarantees.iter().filter(|cell| cell.engine == "sqlite").find_map(|cell| cell.trial.clone());
        let Some(trial) = trial else { continue };
        let entries = run(&lab, trial).await;
        let commits = entries.iter().any(|entry| matches!(entry.event, Event::Committed));
        assert_eq!(commits, card.source.contains(".commit("), "{}", card.name);
    }
}
