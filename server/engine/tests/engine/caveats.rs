//! Tests the caveats of runs in which every invariant holds and something still went wrong.

use lab::event::Event;
use lab::fold::{PROVIDER, Stage};
use lab::spec::{Pace, Spec};
use lab::story::Kind;
use serde_json::{Value, json};

use crate::harness::{open_lab, run, verdict};
use crate::told::transcript::Transcript;

/// Checks that a run holds, and that a caveat cites these entries.
async fn check_caveat(stories: &mut Transcript, fields: Value, cited: &str) {
    let story = stories.of(fields).await;
    assert!(verdict(&story.entries).holds(), "{:?}", verdict(&story.entries).broken());
    assert!(story.cites(Kind::Caveat, cited), "{story:?}");
}

#[tokio::test]
async fn an_event_that_died_with_its_consumer_is_told_though_a_later_one_covers_it() {
    let mut stories = Transcript::new().await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned", "seed": 8,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "acknowledged": "before", "crashes": 15 },
    });
    check_caveat(&mut stories, fields, "order-1.placed, acked").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_newer_event_that_a_wrong_clock_threw_away_is_told_though_a_later_one_covers_it() {
    let mut stories = Transcript::new().await;
    let fields = json!({
        "lab": "messages", "strategy": "newest-timestamp", "seed": 11,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "clock_skew_ms": 50, "held_back": 30 },
    });
    check_caveat(&mut stories, fields, "order-1.paid").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_write_after_its_lease_is_luck_without_a_fence_and_no_news_with_one() {
    let mut stories = Transcript::new().await;
    let under = |strategy: &str| {
        json!({
            "strategy": strategy, "seed": 3,
            "workload": { "buyers": 3, "quantity": 3, "lease_ms": 50, "think_ms": 80 },
        })
    };
    let fields = under("distributed-lock");
    check_caveat(&mut stories, fields, "").await;
    let fenced = stories.of(under("distributed-lock-fenced")).await;
    assert!(!fenced.has(Kind::Caveat), "{fenced:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_order_that_needs_a_person_is_told_and_counted_once() {
    let mut stories = Transcript::new().await;
    let fields = json!({
        "scenario": "checkout", "strategy": "saga-log", "seed": 4,
        "workload": { "coordinators": 3, "unshippable": 60, "stuck": 50, "pauses": 15, "supervisor": 1 },
    });
    check_caveat(&mut stories, fields, "order-1").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_dead_letter_that_nobody_sends_again_is_told() {
    let mut stories = Transcript::new().await;
    let fields = json!({
        "lab": "whole", "strategy": "every-stage", "workload": { "poisoned": 100, "deliveries_max": 2 },
    });
    check_caveat(&mut stories, fields, "dead-lettered").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_checkout_whose_answers_are_lost_has_no_provider_in_its_picture() {
    let mut stories = Transcript::new().await;
    let fields =
        json!({ "scenario": "checkout", "strategy": "saga-log", "workload": { "lost_answers": 100 } });
    let entries = stories.of(fields).await.entries;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::NoAnswer(_))));
    assert_eq!(Stage::of(&entries).lane(PROVIDER), None);
}

#[tokio::test]
async fn the_key_that_is_offered_against_a_crash_before_the_commit_meets_a_crash_and_is_known() {
    let mut stories = Transcript::full().await;
    let story = stories
        .of(json!({
            "lab": "duplicates", "strategy": "inbox", "workload": { "effect": "provider-call" },
            "hardships": [{ "kind": "crash", "at": "consumer-1/commit#1" }],
        }))
        .await;
    assert_eq!(story.fixes()[0], "idempotency-key");
    let offered = story.next[0].spec.clone().expect("a run");
    let entries = run(&stories.lab, Spec { pace: Pace::Instant, ..offered }).await;
    assert!(verdict(&entries).holds());
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Crashed)));
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::CallAnswered { replayed: true, .. })));
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_strategy_without_a_retry_topic_is_not_offered_as_the_same_bad_luck() {
    let mut stories = Transcript::full().await;
    stories.of(json!({
        "lab": "messages", "strategy": "partitioned", "seed": 3,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "failures": 40, "retry_topic": "retry-topic" },
    }))
    .await;

    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_event_that_waits_in_the_buffer_for_ever_is_not_told_as_too_old() {
    let mut stories = Transcript::new().await;
    let story = stories
        .of(json!({
            "lab": "messages", "strategy": "version-buffer", "seed": 9,
            "workload": { "steps": 4, "consumers": 3, "deliveries_max": 2 },
            "hardships": [{ "kind": "poison", "at": "order-1/event#2" }],
        }))
        .await;
    assert!(story.cites(Kind::Cause, "[17], order-1.packed"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_write_of_somebody_who_has_lost_its_partition_is_luck_and_with_a_fence_the_inbox_is_named() {
    let mut stories = Transcript::new().await;
    let under = |strategy: &str| {
        json!({
            "strategy": strategy, "seed": 2,
            "workload": { "buyers": 3, "quantity": 3, "rebalance": 1, "pauses": 30 },
        })
    };
    let fields = under("single-writer");
    check_caveat(&mut stories, fields, "consumer-2").await;
    let fenced = stories.of(under("single-writer-fenced")).await;
    assert!(fenced.cites_anywhere("rebalanced"), "{fenced:?}");
    assert!(fenced.cites_anywhere("stored"), "{fenced:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn what_was_handled_after_all_and_what_was_stale_anyway_are_no_caveats() {
    let mut stories = Transcript::new().await;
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
        let story = stories.of(fields).await;
        assert!(verdict(&story.entries).holds());
        assert!(!story.has(Kind::Caveat), "{story:?}");
    }
}

#[tokio::test]
async fn a_dead_letter_is_told_though_a_forwarder_had_acknowledged_it() {
    let mut stories = Transcript::new().await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned", "seed": 2,
        "workload": { "orders": 1, "steps": 3, "poisoned": 40, "deliveries_max": 1, "second_hop": 1 },
    });
    check_caveat(&mut stories, fields, "dead-lettered").await;
    insta::assert_snapshot!(stories);
}

/// What is offered next reads off a strategy's source whether it has a commit to crash before.
#[tokio::test]
async fn a_strategy_of_payments_commits_just_if_its_source_says_so() {
    let (lab, _folder) = open_lab().await;
    for card in lab.catalog().strategies_of("payments") {
        let trial =
            card.promises.iter().filter(|cell| cell.engine == "sqlite").find_map(|cell| cell.trial.clone());
        let Some(trial) = trial else { continue };
        let entries = run(&lab, trial).await;
        let commits = entries.iter().any(|entry| matches!(entry.event, Event::Committed));
        assert_eq!(commits, card.source.contains(".commit("), "{}", card.name);
    }
}
