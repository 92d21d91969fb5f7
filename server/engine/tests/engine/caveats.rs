//! Runs in which every invariant holds and something went wrong all the same: the story says so. And what is offered
//! and drawn must not promise more than happened.

use lab::event::{Entry, Event};
use lab::fold::{PROVIDER, Stage};
use lab::spec::{Pace, Spec};
use lab::story::{Kind, Story};
use serde_json::{Value, json};

use crate::harness::{open_lab, run, spec, verdict};
use crate::stories::check;

/// A seeded run on SQLite, and its story.
async fn played(mut fields: Value) -> (Vec<Entry>, Story) {
    let (lab, _folder) = open_lab().await;
    fields["schedule"] = json!({ "kind": "seeded" });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let story = check("a run", &entries, &lab.catalog());
    (entries.to_vec(), story)
}

/// The first caveat of a run that holds.
async fn caveat(fields: Value) -> String {
    let (entries, story) = played(fields).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries).broken());
    let first = story.why.iter().find(|sentence| sentence.kind == Kind::Caveat);
    first.unwrap_or_else(|| panic!("{:#?}", story.why)).text.clone()
}

#[tokio::test]
async fn an_event_that_died_with_its_consumer_is_told_though_a_later_one_covers_it() {
    let told = caveat(json!({
        "lab": "messages", "strategy": "partitioned-versioned", "seed": 8,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "acknowledged": "before", "crashes": 15 },
    }));
    let told = told.await;
    assert!(told.contains("acknowledged order-1.placed") && told.contains("nobody ever did"), "{told}");
}

#[tokio::test]
async fn a_newer_event_that_a_wrong_clock_threw_away_is_told_though_a_later_one_covers_it() {
    let told = caveat(json!({
        "lab": "messages", "strategy": "newest-timestamp", "seed": 11,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "clock_skew_ms": 50, "held_back": 30 },
    }));
    let told = told.await;
    assert!(told.contains("threw order-1.paid away") && told.contains("time stamp"), "{told}");
}

#[tokio::test]
async fn a_write_after_its_lease_is_luck_without_a_fence_and_no_news_with_one() {
    let under = |strategy: &str| {
        json!({
            "strategy": strategy, "seed": 3,
            "workload": { "buyers": 3, "quantity": 3, "lease_ms": 50, "think_ms": 80 },
        })
    };
    let told = caveat(under("distributed-lock")).await;
    assert!(told.contains("after its lease had run out"), "{told}");
    let (_, fenced) = played(under("distributed-lock-fenced")).await;
    assert!(fenced.why.iter().all(|sentence| sentence.kind != Kind::Caveat), "{:#?}", fenced.why);
}

#[tokio::test]
async fn an_order_that_needs_a_person_is_told_and_counted_once() {
    let told = caveat(json!({
        "scenario": "checkout", "strategy": "saga-log", "seed": 4,
        "workload": { "coordinators": 3, "unshippable": 60, "stuck": 50, "pauses": 15, "supervisor": 1 },
    }));
    let told = told.await;
    assert!(told.starts_with("order-1 is not resolved") && !told.contains("times"), "{told}");
}

#[tokio::test]
async fn a_dead_letter_that_nobody_sends_again_is_told() {
    let told = caveat(json!({
        "lab": "whole", "strategy": "every-stage", "workload": { "poisoned": 100, "deliveries_max": 2 },
    }));
    let told = told.await;
    assert!(told.contains("waits for a person"), "{told}");
}

#[tokio::test]
async fn a_checkout_whose_answers_are_lost_has_no_provider_in_its_picture() {
    let fields =
        json!({ "scenario": "checkout", "strategy": "saga-log", "workload": { "lost_answers": 100 } });
    let (entries, _) = played(fields).await;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::NoAnswer(_))));
    assert_eq!(Stage::of(&entries).lane(PROVIDER), None);
}

#[tokio::test]
async fn the_key_that_is_offered_against_a_crash_before_the_commit_meets_a_crash_and_is_known() {
    let (_, story) = played(json!({
        "lab": "duplicates", "strategy": "inbox", "workload": { "effect": "provider-call" },
        "hardships": [{ "kind": "crash", "at": "consumer-1/commit#1" }],
    }))
    .await;
    assert_eq!(story.next[0].title, "Idempotency key on the same bad luck");
    let (lab, _folder) = open_lab().await;
    let offered = story.next[0].spec.clone().expect("a run");
    let entries = run(&lab, Spec { pace: Pace::Instant, ..offered }).await;
    assert!(verdict(&entries).holds());
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Crashed)));
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::CallAnswered { replayed: true, .. })));
}

#[tokio::test]
async fn a_strategy_without_a_retry_topic_is_not_offered_as_the_same_bad_luck() {
    let (_, story) = played(json!({
        "lab": "messages", "strategy": "partitioned", "seed": 3,
        "workload": { "orders": 2, "steps": 3, "consumers": 3, "failures": 40, "retry_topic": "retry-topic" },
    }))
    .await;
    let is_false = |title: &str| title.starts_with("Version,") && title.ends_with("same bad luck");
    assert!(!story.next.iter().any(|step| is_false(&step.title)), "{:#?}", story.next);
}

#[tokio::test]
async fn an_event_that_waits_in_the_buffer_for_ever_is_not_told_as_too_old() {
    let (_, story) = played(json!({
        "lab": "messages", "strategy": "version-buffer", "seed": 9,
        "workload": { "steps": 4, "consumers": 3, "deliveries_max": 2 },
        "hardships": [{ "kind": "poison", "at": "order-1/event#2" }],
    }))
    .await;
    let lost = story.why.iter().find(|sentence| sentence.about == ["no-event-lost"]).expect("its cause");
    let told = "found it too early, and left the view as it was [17] and order-1.packed waited in the buffer";
    assert!(lost.text.contains(told), "{}", lost.text);
}

#[tokio::test]
async fn a_write_of_somebody_who_has_lost_its_partition_is_luck_and_with_a_fence_the_inbox_is_named() {
    let under = |strategy: &str| {
        json!({
            "strategy": strategy, "seed": 2,
            "workload": { "buyers": 3, "quantity": 3, "rebalance": 1, "pauses": 30 },
        })
    };
    let told = caveat(under("single-writer")).await;
    assert!(told.contains("after its partition had gone to consumer-2"), "{told}");
    let (_, fenced) = played(under("single-writer-fenced")).await;
    assert!(fenced.why[0].text.contains("partition 0 went from"), "{:#?}", fenced.why);
    assert!(fenced.why[1].text.contains("among the ids that it remembers"), "{:#?}", fenced.why);
}

#[tokio::test]
async fn what_was_handled_after_all_and_what_was_stale_anyway_are_no_caveats() {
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
        let (entries, story) = played(fields).await;
        assert!(verdict(&entries).holds());
        assert!(story.why.iter().all(|sentence| sentence.kind != Kind::Caveat), "{:#?}", story.why);
    }
}

#[tokio::test]
async fn a_dead_letter_is_told_though_a_forwarder_had_acknowledged_it() {
    let told = caveat(json!({
        "lab": "messages", "strategy": "partitioned-versioned", "seed": 2,
        "workload": { "orders": 1, "steps": 3, "poisoned": 40, "deliveries_max": 1, "second_hop": 1 },
    }));
    let told = told.await;
    assert!(told.contains("waits for a person"), "{told}");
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
