//! Tests sagas: what a crash leaves behind, and that an unresolved order is reported.

use model::journal::event::{Effect, Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::Spec;
use model::spec::names::{NEEDS_A_PERSON, ORDERS};
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, spec, verdict};

fn checkout(strategy: &str, workload: Value, choices: Value) -> Value {
    json!({
        "scenario": "checkout", "strategy": strategy, "workload": workload,
        "schedule": { "kind": "recorded", "choices": choices },
    })
}

fn crash_at(lab: &lab_runner::LabRunner, store: &str, workload: Value, step: &str) -> Spec {
    let mut fields = checkout("saga-log", workload, json!([]));
    fields["hardships"] = json!([{ "kind": "crash", "at": format!("coordinator-1/{step}") }]);
    spec(lab, store, fields)
}

fn final_statuses(entries: &[Entry]) -> Vec<String> {
    let finals = entries.iter().filter_map(|entry| match &entry.event {
        Event::FinalRead { records, .. } => Some(records),
        _ => None,
    });
    let orders = finals.flatten().filter(|record| record.row.table == ORDERS);
    orders.map(|record| record.text("status").to_owned()).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn saga_survives_a_crash_at_any_step() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let steps = ["log#1", "reserve#1", "log#2", "pay#1", "log#3", "ship#1", "conclude#1", "log#4"];
        for step in steps {
            let entries = run(&lab, crash_at(&lab, store, json!({}), step)).await;
            assert!(verdict(&entries).holds(), "{step} on {store}: {:?}", verdict(&entries));
            // Before the first log entry there is nothing to resume.
            let expected: &[&str] = if step == "log#1" { &[] } else { &["confirmed"] };
            assert_eq!(final_statuses(&entries), expected, "{step} on {store}");
        }
        for step in ["log#4", "refund#1", "release#1", "conclude#1", "log#5"] {
            let entries = run(&lab, crash_at(&lab, store, json!({ "unshippable": 100 }), step)).await;
            assert!(verdict(&entries).holds(), "{step} on {store}: {:?}", verdict(&entries));
            assert_eq!(final_statuses(&entries), ["cancelled"], "{step} on {store}");
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn failing_compensation_needs_manual_repair() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let workload = json!({ "declined": 100, "stuck": 100 });
        let entries = run(&lab, spec(&lab, store, checkout("saga-log", workload, json!([])))).await;
        assert_eq!(final_statuses(&entries), [NEEDS_A_PERSON]);
        let judgement = verdict(&entries).on("no-order-half-way").expect("it is judged");
        assert_eq!(judgement.ruling, Ruling::Holds);
        assert!(verdict(&entries).needs_a_person, "{store}");
        insta::assert_snapshot!("an_unresolved_order", judgement.found);
    }
}

/// Returns a spec in which the response to this step's first call is lost, and the call is not retried.
fn lost_response(lab: &lab_runner::LabRunner, store: &str, strategy: &str, step: &str) -> Spec {
    let mut fields = checkout(strategy, json!({}), json!([]));
    fields["hardships"] = json!([{ "kind": "lost-answer", "at": format!("coordinator-1/{step}#1") }]);
    fields["retry"] = json!({ "attempts_max": 1 });
    spec(lab, store, fields)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn saga_compensates_an_unconfirmed_step() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        // A shipped parcel cannot be recalled, so that order is confirmed.
        for (step, end) in [("reserve", "cancelled"), ("pay", "cancelled"), ("ship", "confirmed")] {
            let entries = run(&lab, lost_response(&lab, store, "saga-log", step)).await;
            assert_eq!(calls(&entries, &format!("{step}#1")), [("coordinator-1", Effect::Inserted)]);
            assert_eq!(final_statuses(&entries), [end], "{step} on {store}");
            assert!(verdict(&entries).holds(), "{step} on {store}: {:?}", verdict(&entries));
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn lost_response_needs_a_log_or_a_retry() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let once = lost_response(&lab, store, "compensation-in-memory", "pay");
        let entries = run(&lab, once.clone()).await;
        let judgement = verdict(&entries).on("nobody-charged-for-nothing").expect("it is judged");
        assert_eq!(judgement.ruling, Ruling::Broken, "{store}");
        assert!(!entries.iter().any(|entry| matches!(entry.event, Event::Crashed)), "{store}: nobody died");
        // The order is the payment's key, so the second call finds it done.
        let entries = run(&lab, Spec { retry: model::spec::retry::Retry::default(), ..once }).await;
        assert_eq!(calls(&entries, "pay#2"), [("coordinator-1", Effect::Unchanged)], "{store}");
        assert!(verdict(&entries).holds(), "{store}: {:?}", verdict(&entries));
    }
}

/// Returns the actor and the effect of each write in this step.
fn calls<'a>(entries: &'a [Entry], step: &str) -> Vec<(&'a str, Effect)> {
    let called = |entry: &'a Entry| match &entry.event {
        Event::Stored { effect, .. } if entry.step.as_deref() == Some(step) => {
            Some((entry.actor.as_deref().unwrap_or_default(), *effect))
        }
        _ => None,
    };
    entries.iter().filter_map(called).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn tombstone_refuses_a_late_step() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        // The coordinator is paused before each of its calls, and before it logs that it will ship.
        for (step, refused) in
            [("reserve#1", "reserve#1"), ("pay#1", "pay#1"), ("log#3", "ship#1"), ("ship#1", "ship#1")]
        {
            let place = format!("{step} on {store}");
            let mut fields = checkout("saga-log", json!({ "supervisor": 1 }), json!([]));
            fields["hardships"] = json!([{ "kind": "pause", "at": format!("coordinator-1/{step}") }]);
            let entries = run(&lab, spec(&lab, store, fields)).await;
            let forbidden = calls(&entries, "forbid#1");
            assert!(forbidden.contains(&("supervisor", Effect::Inserted)), "{place}: nothing was there yet");
            assert_eq!(calls(&entries, refused), [("coordinator-1", Effect::Unchanged)], "{place}");
            assert_eq!(final_statuses(&entries), ["cancelled"], "{place}");
            assert!(verdict(&entries).holds(), "{place}: {:?}", verdict(&entries));
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn supervisor_keeps_a_shipped_order() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let mut fields = checkout("saga-log", json!({ "supervisor": 1 }), json!([]));
        fields["hardships"] = json!([{ "kind": "pause", "at": "coordinator-1/conclude#1" }]);
        let entries = run(&lab, spec(&lab, store, fields)).await;
        assert_eq!(calls(&entries, "forbid#1"), [("supervisor", Effect::Unchanged)], "{store}");
        assert_eq!(final_statuses(&entries), ["confirmed"], "{store}");
        assert!(verdict(&entries).holds(), "{store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn auditor_sees_an_intermediate_state() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let workload = json!({ "declined": 100, "auditor": 1 });
        let choices =
            json!(["coordinator-1/log#1", "coordinator-1/reserve#1", "auditor/look#1", "auditor/look#2"]);
        let entries = run(&lab, spec(&lab, store, checkout("saga-log", workload, choices))).await;
        let seen: Vec<Option<String>> = entries
            .iter()
            .filter(|entry| entry.actor.as_deref() == Some("auditor"))
            .filter_map(|entry| match &entry.event {
                Event::Looked { found, .. } => {
                    Some(found.as_ref().and_then(|fields| fields.get("state")).map(ToString::to_string))
                }
                _ => None,
            })
            .collect();
        assert_eq!(seen[..2], [Some("'taken'".to_owned()), None], "{store}");
        assert_eq!(final_statuses(&entries), ["cancelled"], "{store}");
        assert!(verdict(&entries).holds(), "{store}");
    }
}
