//! Tests that a schedule recorded for one strategy causes no faults of its own under another.

use model::journal::canon;
use model::journal::choices;
use model::journal::event::{Entry, Event, LeaseReleased};
use serde_json::{Value, json};

use crate::harness::{open_lab, run, run_at, spec, verdict};

/// Runs a recorded schedule, and checks that the journal's own complete schedule replays it.
async fn played(address: &str, choices: &str) -> Vec<Entry> {
    let (lab, _folder) = open_lab().await;
    let with = |choices: &str| format!("/labs/{address}&schedule=recorded&choices={choices}");
    let entries = run_at(&lab, &with(choices)).await;
    let own: Vec<String> = choices::of_journal(&entries).iter().map(ToString::to_string).collect();
    let again = run_at(&lab, &with(&own.join(","))).await;
    assert_eq!(canon::first_difference(&entries[1..], &again[1..]), None, "{address}");
    entries.to_vec()
}

#[tokio::test]
async fn lease_holder_does_not_wait_for_a_waiter() {
    let lost_update = "buyer-1/read#1,buyer-2/read#1,buyer-1/write#1,buyer-2/write#1";
    for strategy in ["distributed-lock", "distributed-lock-fenced-late", "distributed-lock-fenced"] {
        let entries = played(&format!("concurrency?strategy={strategy}"), lost_update).await;
        let is_lost = |entry: &Entry| {
            matches!(entry.event, Event::LeaseReleased(LeaseReleased { was_held: false, .. }))
        };
        assert!(verdict(&entries).holds() && !entries.iter().any(is_lost), "{strategy}");
    }
}

#[tokio::test]
async fn missing_step_causes_no_redelivery() {
    let deliveries = "publisher/publish#1,publisher/publish#2,consumer-1/receive#1,consumer-2/receive#1,consumer-2/apply#1";
    for (strategy, then) in [
        ("version-read-first", "consumer-1/apply#1"),
        ("version-ignore-stale", "consumer-2/look#1,consumer-2/nack#1,consumer-1/apply#1"),
    ] {
        let address = format!("messages?strategy={strategy}&orders=1&steps=2&consumers=2");
        let entries = played(&address, &format!("{deliveries},{then}")).await;
        assert_eq!(verdict(&entries).metrics.redeliveries, 0, "{strategy}");
    }
}

/// Runs a spec, and checks that the journal's own list of choices gives the same journal.
async fn run_and_replay(store: &str, fields: Value) -> Vec<Entry> {
    let (lab, _folder) = open_lab().await;
    let asked = spec(&lab, store, fields);
    let entries = run(&lab, asked.clone()).await.to_vec();
    let again = crate::manual_mode::recorded(&lab, &asked, &entries).await;
    assert_eq!(canon::form(&entries[1..]), canon::form(&again[1..]));
    entries
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unlisted_publish_is_taken_when_needed() {
    let choices = ["consumer-1/receive#1", "consumer-2/receive#1", "consumer-1/look#1", "consumer-2/look#1"];
    let fields = json!({
        "lab": "duplicates", "strategy": "inbox-select-first", "workload": { "consumers": 2 },
        "schedule": { "kind": "recorded", "choices": choices },
        "hardships": [{ "kind": "double-message", "at": "payment-1/event#1" }],
    });
    let entries = run_and_replay("postgres", fields).await;
    assert!(!entries.iter().any(|entry| matches!(entry.event, Event::Departed { .. })));
    let broken = verdict(&entries).broken();
    assert!(broken.iter().any(|(invariant, _)| invariant == "no-double-charge"), "{broken:?}");
}

#[tokio::test]
async fn others_run_during_an_unlisted_pause() {
    let fields = json!({
        "strategy": "distributed-lock-fenced", "workload": { "buyers": 3, "quantity": 3 },
        "schedule": { "kind": "recorded", "choices": ["buyer-1/acquire#1", "buyer-1/read#1"] },
        "hardships": [{ "kind": "pause", "at": "buyer-1/write#1" }],
    });
    let entries = run_and_replay("sqlite", fields).await;
    let mut of_paused = entries.iter().filter(|entry| entry.actor.as_deref() == Some("buyer-1"));
    assert!(of_paused.any(|entry| matches!(entry.event, Event::Fenced { .. })), "its late write is refused");
    let is_skipped =
        |event: &Event| matches!(event, Event::Departed { choice, .. } if choice == "buyer-1/read#1");
    assert!(entries.iter().any(|entry| is_skipped(&entry.event)));
    assert!(verdict(&entries).holds());
}
