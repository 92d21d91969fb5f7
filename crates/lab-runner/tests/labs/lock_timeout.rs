//! Tests row locks with a timeout: run time decides who waited too long, and PostgreSQL refuses it.

use std::sync::Arc;

use lab_runner::LabRunner;
use model::journal::canon;
use model::journal::event::{Entry, Event, Refusal};
use model::view::fold::FoldedRun;
use serde_json::{Value, json};

use crate::harness::{is_full_tier, open_lab, run, seeds, spec, verdict};
use crate::manual_mode::recorded;

/// Returns the journal of a run, after checking that a scheduled one replays from its recorded choices.
async fn check(lab: &LabRunner, mut fields: Value) -> Arc<[Entry]> {
    fields["strategy"] = json!("row-lock-timeout");
    let asked = spec(lab, "postgres", fields);
    let entries = run(lab, asked.clone()).await;
    assert!(!entries.iter().any(|entry| matches!(entry.event, Event::Interrupted { .. })), "{asked:?}");
    if asked.is_scheduled() {
        let again = recorded(lab, &asked, &entries).await;
        assert_eq!(canon::form(&entries[1..]), canon::form(&again[1..]), "{asked:?}");
        let mut stage = FoldedRun::default();
        for entry in entries.iter() {
            stage.see(entry);
            assert!(stage.waits.circle().is_empty(), "one lock makes no deadlock: {entry:?}");
        }
    }
    entries
}

fn timed_out(entries: &[Entry]) -> Vec<&Entry> {
    let is_late = |event: &Event| matches!(event, Event::EngineRefused { refusal: Refusal::LockTimeout, code } if code == "55P03");
    entries.iter().filter(|entry| is_late(&entry.event)).collect()
}

fn first_wait(entries: &[Entry]) -> &Entry {
    entries.iter().find(|entry| matches!(entry.event, Event::Queued { .. })).expect("somebody waits")
}

fn both_read_first() -> Value {
    json!({ "kind": "recorded", "choices": ["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"] })
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn short_wait_gets_the_lock() {
    let (lab, _folder) = open_lab().await;
    let entries =
        check(&lab, json!({ "schedule": both_read_first(), "workload": { "lock_timeout_ms": 100 } })).await;
    assert_eq!(first_wait(&entries).actor.as_deref(), Some("buyer-2"));
    assert!(timed_out(&entries).is_empty() && verdict(&entries).holds());
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_refuses_a_long_wait() {
    let (lab, _folder) = open_lab().await;
    // Longer than a wait takes to count as settled.
    let workload = json!({ "lock_timeout_ms": 100, "think_ms": 400 });
    let entries = check(&lab, json!({ "schedule": both_read_first(), "workload": workload })).await;
    let refused = timed_out(&entries)[0];
    assert_eq!(refused.at_us - first_wait(&entries).at_us, 100_000);
    assert!(refused.raw["message"].contains("lock timeout"), "{refused:?}");
    assert_eq!(refused.sql[0].text, "set local lock_timeout = '100ms'");
    assert!(verdict(&entries).holds());
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn buyer_gives_up_behind_a_paused_holder() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "schedule": { "kind": "recorded", "choices": ["buyer-1/read#1"] },
        "workload": { "quantity": 2 },
        "retry": { "attempts_max": 3 },
        "hardships": [{ "kind": "pause", "at": "buyer-1/write#1@2000" }],
    });
    let entries = check(&lab, fields).await;
    assert_eq!(timed_out(&entries).len(), 3);
    let answered = entries.iter().rfind(|entry| entry.actor.as_deref() == Some("buyer-2")).expect("it acts");
    assert!(answered.at_us < 2_000_000, "{answered:?}");
    let writes = entries.iter().filter(|entry| matches!(entry.event, Event::Wrote { .. }));
    assert_eq!(writes.map(|entry| entry.actor.as_deref()).collect::<Vec<_>>(), [Some("buyer-1")]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn timeouts_replay_beside_other_faults() {
    let (lab, _folder) = open_lab().await;
    let mut refused = 0;
    for seed in seeds(2, 6) {
        let workload = json!({
            "buyers": 4, "purchases": 2, "quantity": 9, "think_ms": 6, "lock_timeout_ms": 5,
            "outsider": 1, "opened": seed % 2, "crashes": 5,
        });
        let fields = json!({ "schedule": { "kind": "seeded" }, "seed": seed, "workload": workload });
        refused += timed_out(&check(&lab, fields).await).len();
    }
    assert!(refused > 0 || !is_full_tier());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn live_run_uses_the_postgres_clock() {
    let (lab, _folder) = open_lab().await;
    let workload = json!({ "buyers": 4, "quantity": 4, "think_ms": 600, "lock_timeout_ms": 1 });
    let entries = check(&lab, json!({ "schedule": { "kind": "live" }, "workload": workload })).await;
    assert!(!timed_out(&entries).is_empty() && verdict(&entries).holds());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn moving_queue_outlasts_the_timeout() {
    let (lab, _folder) = open_lab().await;
    for kind in ["live", "seeded"] {
        let workload = json!({ "buyers": 16, "quantity": 16, "think_ms": 100, "lock_timeout_ms": 1000 });
        let fields =
            json!({ "schedule": { "kind": kind }, "workload": workload, "retry": { "policy": "none" } });
        let entries = check(&lab, fields).await;
        let last = |is_match: fn(&Event) -> bool| {
            entries.iter().rfind(|entry| is_match(&entry.event)).expect("one").at_us
        };
        let asked_us = last(|event| matches!(event, Event::TransactionBegan { .. }));
        assert!(last(|event| matches!(event, Event::Read { .. })) > asked_us + 1_000_000, "{kind}");
    }
}
