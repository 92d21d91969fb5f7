//! Tests which stage of the shop preserves which invariant.

use model::explanation::{Counted, GuaranteeCheck, GuaranteeOutcome};
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, run_all, seeds, spec, verdict};

/// The number of options for each stage: request, publishing, queue, duplicate event, late event.
const WAYS: [u64; 5] = [4, 3, 2, 2, 2];

const REQUESTS_CLAIMED: u64 = 3;
const AFTER_COMMIT: u64 = 0;
const BEFORE_COMMIT: u64 = 1;
const OUTBOX: u64 = 2;

fn fields(strategy: &str, workload: Value) -> Value {
    json!({
        "lab": "whole", "scenario": "shop", "strategy": strategy, "schedule": { "kind": "seeded" },
        "workload": workload,
    })
}

fn broken(entries: &[Entry]) -> Vec<&str> {
    let judgements = verdict(entries).judgements.iter();
    let broken = judgements.filter(|judgement| judgement.ruling != Ruling::Holds);
    broken.map(|judgement| judgement.invariant.as_str()).collect()
}

/// Whether an invariant belongs to a stage that this combination leaves unprotected.
fn is_left_open(invariant: &str, [request, handed_on, queue, receipt, sequence]: [u64; 5]) -> bool {
    match invariant {
        "no-double-order" => request != REQUESTS_CLAIMED,
        "no-event-lost" => handed_on == AFTER_COMMIT,
        "no-phantom" => handed_on == BEFORE_COMMIT,
        "order-kept-per-key" => sequence == 0 && (queue == 0 || handed_on != OUTBOX),
        // A late event is skipped.
        "every-event-acted-upon" => sequence == 1 && (queue == 0 || handed_on != OUTBOX),
        // A version check also recognises a duplicate.
        "no-double-effect" => receipt == 0 && sequence == 0,
        _ => false,
    }
}

fn combinations() -> impl Iterator<Item = [u64; 5]> {
    (0..WAYS.iter().product()).map(|number: u64| {
        let mut left = number;
        WAYS.map(|ways| {
            let choice = left % ways;
            left /= ways;
            choice
        })
    })
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn only_unprotected_stages_break() {
    let (lab, _folder) = open_lab().await;
    let mut specs = Vec::new();
    for choices @ [request, handed_on, queue, receipt, sequence] in combinations() {
        for seed in seeds(1, 2) {
            let mut asked = fields(
                "stage-by-stage",
                json!({
                    "request": request, "handed_on": handed_on, "queue": queue, "receipt": receipt,
                    "sequence": sequence, "customers": 2, "orders": 2, "changes": 1, "services": 2, "consumers": 2,
                    "lost_answers": 30, "lost_confirms": 20, "lost_acks": 30, "held_back": 30, "doubled": 20,
                    "lost_messages": 10, "poisoned": 10, "deliveries_max": 6, "crashes": 6,
                }),
            );
            asked["seed"] = json!(seed);
            specs.push(((choices, seed), spec(&lab, "sqlite", asked)));
        }
    }
    let mut seen: Vec<String> = Vec::new();
    run_all(&lab, specs, |(choices, seed), entries| {
        for invariant in broken(entries) {
            assert!(is_left_open(invariant, choices), "{invariant} with {choices:?} under seed {seed}");
            seen.push(invariant.to_owned());
        }
    })
    .await;
    seen.sort();
    seen.dedup();
    let all = [
        "every-event-acted-upon",
        "no-double-effect",
        "no-double-order",
        "no-event-lost",
        "no-phantom",
        "order-kept-per-key",
    ];
    assert_eq!(seen, all);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_stage_survives_the_example_faults() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let example = &catalog.scenario("whole", "shop").expect("it is registered").example;
    for store in STORES {
        let mut asked = model::spec::Spec { pace: model::spec::Pace::Instant, ..example.clone() };
        asked.engine.store = store.into();
        let entries = run(&lab, asked.clone()).await;
        assert_eq!(broken(&entries), ["no-double-order", "no-event-lost", "no-double-effect"], "{store}");
        asked.strategy = "every-stage".into();
        let entries = run(&lab, asked).await;
        assert_eq!(broken(&entries), [""; 0], "{store}");
        // The same faults struck: a response was lost, and the service and the consumer each crashed once.
        let came = |is: fn(&Event) -> bool| entries.iter().filter(|entry| is(&entry.event)).count();
        assert_eq!(came(|event| matches!(event, Event::NoAnswer { .. })), 1, "{store}");
        let crashes = entries.iter().filter(|entry| matches!(entry.event, Event::Crashed));
        let mut died: Vec<&str> = crashes.filter_map(|entry| entry.actor.as_deref()).collect();
        died.sort_unstable();
        assert_eq!(died, ["consumer-1", "service-1"], "{store}");
        let explanation = model::explanation::explain(&entries, &catalog).expect("a journal with a header");
        let protections: Vec<_> = explanation.saves().map(|saved| saved.of).collect();
        let expected = [Counted::KnownToProvider, Counted::KnownToInbox, Counted::KeptInOutbox];
        assert_eq!(protections, expected, "{store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn retried_request_gets_the_stored_response() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let mut asked = fields("every-stage", json!({}));
        asked["hardships"] = json!([{ "kind": "lost-answer", "at": "customer-1/request#1" }]);
        let entries = run(&lab, spec(&lab, store, asked)).await;
        let answers: Vec<(u16, bool)> = entries
            .iter()
            .filter_map(|entry| match &entry.event {
                Event::CallAnswered { status, replayed, body } => {
                    assert_eq!(
                        body.get("order"),
                        Some(&model::journal::event::Value::Text("order-1".into())),
                        "{store}"
                    );
                    Some((*status, *replayed))
                }
                _ => None,
            })
            .collect();
        assert_eq!(answers, [(200, true)], "{store}");
    }
}

#[tokio::test]
async fn sqlite_refuses_a_stale_key_lookup() {
    let (lab, _folder) = open_lab().await;
    let mut asked =
        fields("stage-by-stage", json!({ "services": 2, "request": "looked-up", "handed_on": "outbox" }));
    asked["hardships"] = json!([{ "kind": "pause", "at": "service-1/order#1" }]);
    let entries = run(&lab, spec(&lab, "sqlite", asked)).await;
    let is_stale = |entry: &Entry| {
        matches!(
            entry.event,
            Event::EngineRefused { refusal: model::journal::event::Refusal::StaleSnapshot, .. }
        )
    };
    assert!(entries.iter().any(is_stale));
    assert_eq!(broken(&entries), [""; 0]);
}

#[tokio::test]
async fn choosing_all_protections_equals_every_stage() {
    let (lab, _folder) = open_lab().await;
    let workload_with_faults =
        json!({ "customers": 2, "changes": 1, "services": 2, "lost_answers": 40, "crashes": 5 });
    let mut chosen = workload_with_faults.clone();
    for (stage, way) in [
        ("request", "claimed"),
        ("handed_on", "outbox"),
        ("queue", "by-order"),
        ("receipt", "by-inbox"),
        ("sequence", "by-version"),
    ] {
        chosen[stage] = json!(way);
    }
    let events = |entries: &[Entry]| {
        let events = entries.iter().skip(1).map(|entry| format!("{:?} {:?}", entry.actor, entry.event));
        events.collect::<Vec<_>>()
    };
    let every = run(&lab, spec(&lab, "sqlite", fields("every-stage", workload_with_faults))).await;
    let chosen = run(&lab, spec(&lab, "sqlite", fields("stage-by-stage", chosen))).await;
    assert_eq!(events(&every), events(&chosen));
}

#[tokio::test]
async fn unprotected_stages_are_not_suggested() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let example = catalog.scenario("whole", "shop").expect("it is registered").example.clone();
    let entries = run(&lab, model::spec::Spec { pace: model::spec::Pace::Instant, ..example }).await;
    let explanation = model::explanation::explain(&entries, &catalog).expect("a journal with a header");
    let addresses: Vec<&str> = explanation.next.iter().map(|step| step.address.as_str()).collect();
    assert!(addresses[0].contains("strategy=every-stage"), "{addresses:?}");
    assert!(!addresses.iter().any(|address| address.contains("strategy=stage-by-stage")), "{addresses:?}");
}

/// Returns what the explanation says about an invariant's guarantee.
async fn pledge(workload: Value, invariant: &str) -> GuaranteeCheck {
    let (lab, _folder) = open_lab().await;
    let mut asked = fields("stage-by-stage", workload);
    asked["hardships"] = json!([{ "kind": "lost-answer", "at": "customer-1/request#1" }]);
    let entries = run(&lab, spec(&lab, "sqlite", asked)).await;
    let explanation = model::explanation::explain(&entries, &lab.catalog()).expect("a journal with a header");
    explanation.guarantee.into_iter().find(|pledge| pledge.invariant == invariant).expect("it is judged")
}

#[tokio::test]
async fn explanation_follows_the_chosen_stages() {
    let open = pledge(json!({ "handed_on": "outbox" }), "no-double-order").await;
    let closed = pledge(json!({ "handed_on": "outbox", "request": "claimed" }), "no-double-order").await;
    let versions = pledge(json!({ "consumers": 2, "sequence": "by-version" }), "order-kept-per-key").await;
    assert_eq!(
        [open.outcome, closed.outcome, versions.outcome],
        [GuaranteeOutcome::Broke, GuaranteeOutcome::Held, GuaranteeOutcome::Held]
    );
    insta::assert_snapshot!([open.text, closed.text, versions.text].join("\n"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_stage_survives_targeted_faults() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for kind in ["late-message", "double-message", "lost-message", "lost-ack", "lost-confirm"] {
            let mut asked = fields("every-stage", json!({ "changes": 1 }));
            asked["hardships"] = json!([{ "kind": kind, "at": "order-1/event#2" }]);
            let entries = run(&lab, spec(&lab, store, asked)).await;
            let struck = |entry: &&Entry| match &entry.event {
                Event::InFlight(moved) => moved.message == "order-1.changed-1",
                Event::AckLost { message } | Event::ConfirmLost { message } => message == "order-1.changed-1",
                _ => false,
            };
            assert_eq!(entries.iter().filter(struck).count(), 1, "{kind} on {store}");
            assert_eq!(broken(&entries), [""; 0], "{kind} on {store}");
        }
    }
}

#[tokio::test]
async fn unserved_customer_gives_up() {
    let (lab, _folder) = open_lab().await;
    let mut asked = fields(
        "stage-by-stage",
        json!({ "handed_on": "before-commit", "outage_at_ms": 0, "outage_ms": 10_000 }),
    );
    asked["retry"] = json!({ "policy": "none" });
    let entries = run(&lab, spec(&lab, "sqlite", asked)).await;
    let gives_up = |entry: &Entry| matches!(&entry.event, Event::Note { text } if text.contains("order-1"));
    assert!(entries.iter().any(|entry| gives_up(entry) && entry.actor.as_deref() == Some("customer-1")));
}
