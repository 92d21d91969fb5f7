//! Tests what the explanation of a run cites, and what it must not cite.

#[path = "../../../model/tests/explanations/explained.rs"]
pub(crate) mod explained;
#[path = "citations/transcript.rs"]
pub(crate) mod transcript;

use model::explanation::SentenceKind;
use model::journal::event::Event;
use model::spec::Spec;
use serde_json::{Value, json};

use self::explained::Explained;
use self::transcript::Transcript;
use crate::harness::{open_lab, run, spec};

#[tokio::test]
async fn duplicate_is_not_called_overtaken() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "lab": "outbox", "scenario": "order-placed", "strategy": "outbox-polling", "schedule": { "kind": "seeded" },
        "workload": { "orders": 1, "changes": 2, "keeps_inbox": 0, "relay_batch": 10, "mark_together": 1 },
        "hardships": [{ "kind": "crash", "at": "relay/mark#1" }],
    });
    let explanation = explanations.of(fields).await;
    assert!(explanation.cites_anywhere("stored"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn early_event_is_not_called_late() {
    let mut explanations = Transcript::new().await;
    let choices =
        ["publisher/publish#1", "publisher/publish#2", "consumer-2/receive#1", "consumer-2/apply#1"];
    let choices = choices.map(|choice| json!(choice));
    for strategy in ["version-buffer", "version-requeue"] {
        let explanation = explanations.of(json!({
            "lab": "messages", "strategy": strategy, "schedule": { "kind": "recorded", "choices": choices },
        })).await;
        assert!(!explanation.has(SentenceKind::Cause), "{strategy}: {explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn expired_lease_is_cited_for_a_harmful_write() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations
        .of(json!({
            "strategy": "distributed-lock", "schedule": { "kind": "seeded" }, "seed": 2,
            "workload": { "think_ms": 300, "lease_ms": 100 },
        }))
        .await;
    assert!(explanation.cites_anywhere("buyer-1, lease-granted"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

/// Checks that the first sentence, which stands above the diagram, is a cause and cites these entries.
#[track_caller]
fn check_headline(mut explanation: Explained, cited: &str) {
    explanation.explanation.why.truncate(1);
    assert!(explanation.cites(SentenceKind::Cause, cited), "{explanation:?}");
}

#[tokio::test]
async fn unprotected_writer_is_in_the_headline() {
    let mut explanations = Transcript::new().await;
    let of = |strategy: &str| {
        json!({
            "lab": "outbox", "strategy": strategy, "schedule": { "kind": "seeded" }, "workload": { "outsider": 1 },
        })
    };
    check_headline(explanations.of(of("outbox-polling")).await, "outsider");
    check_headline(explanations.of(of("publish-after-commit")).await, "outsider");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn unprotected_consumer_is_in_the_headline() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations
        .of(json!({
            "lab": "duplicates", "strategy": "inbox", "schedule": { "kind": "seeded" },
            "workload": { "consumers": 1, "outsider": 1 },
            "hardships": [{ "kind": "crash", "at": "consumer-1/ack#1" }],
        }))
        .await;
    check_headline(explanation, "consumer-1");
    insta::assert_snapshot!(explanations);
}

/// Returns the fields of a run of the messages lab that follows these choices.
fn recorded(strategy: &str, workload: Value, choices: &[&str]) -> Value {
    let schedule = json!({ "kind": "recorded", "choices": choices });
    json!({ "lab": "messages", "strategy": strategy, "workload": workload, "schedule": schedule })
}

#[tokio::test]
async fn version_reset_is_blamed_only_if_compared() {
    let mut explanations = Transcript::new().await;
    let two = ["publisher/publish#1", "publisher/publish#2"];
    let anew = json!({ "numbering": 1, "consumers": 1 });
    let explanation = explanations.of(recorded("version-ignore-stale", anew, &two)).await;
    assert!(explanation.cites_anywhere("order-1.placed"), "{explanation:?}");
    let skewed = json!({ "numbering": 1, "consumers": 1, "clock_skew_ms": 50 });
    let explanation = explanations.of(recorded("newest-timestamp", skewed, &two)).await;
    assert!(explanation.cites_anywhere("stored"), "{explanation:?}");
    // The failed event returns behind a newer one: the evidence has two publishes, and the versions never reset.
    let three = [two[0], two[1], "publisher/publish#3"];
    let retried = json!({ "steps": 3, "consumers": 1, "failures": 50, "retry_topic": 1 });
    explanations.of(recorded("partitioned", retried, &three)).await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn older_event_with_higher_version_is_explained() {
    let mut explanations = Transcript::new().await;
    let choices = [
        "publisher/publish#1",
        "publisher/publish#2",
        "publisher/publish#3",
        "consumer-1/receive#1",
        "consumer-2/receive#1",
        "consumer-3/receive#1",
        "consumer-3/apply#1",
        "consumer-2/apply#1",
    ];
    let workload = json!({ "numbering": 1, "consumers": 3, "steps": 3 });
    let explanation = explanations.of(recorded("version-ignore-stale", workload, &choices)).await;
    assert!(explanation.cites_anywhere("stored"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn duplicate_is_not_called_delayed() {
    let mut explanations = Transcript::new().await;
    let faults =
        ["lost-message", "double-message"].map(|kind| json!({ "kind": kind, "at": "order-1/event#1" }));
    let fields = json!({ "lab": "messages", "schedule": { "kind": "seeded" }, "hardships": faults });
    let explanation = explanations.of(fields).await;
    assert!(explanation.cites_anywhere("tray"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

/// Returns the classic run of the messages lab with this strategy.
fn example_under(explanations: &Transcript, strategy: &str) -> Spec {
    let example =
        explanations.lab.catalog().scenario("messages", "order-status").expect("is there").example.clone();
    Spec { strategy: strategy.into(), ..example }
}

#[tokio::test]
async fn partition_is_cited_as_the_protection() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations.of_spec(example_under(&explanations, "partitioned")).await;
    assert_eq!(explanation.why[0].kind, SentenceKind::Protection, "{explanation:?}");
    assert!(explanation.cites(SentenceKind::Protection, "consumer-1 delivered"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn wrong_view_cites_its_last_write() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations.of_spec(example_under(&explanations, "arrival-order")).await;
    check_headline(explanation, "stored");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn undrawn_fault_is_not_a_lucky_interleaving() {
    let mut explanations = Transcript::full().await;
    let explanation = explanations.of(json!({
        "lab": "messages", "strategy": "partitioned", "schedule": { "kind": "seeded" }, "workload": { "wrong_key": 1 },
    })).await;
    assert!(
        explanation
            .guarantee
            .iter()
            .any(|pledge| pledge.outcome == model::explanation::GuaranteeOutcome::HeldThisTime),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn explanation_begins_with_the_repaired_row() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations.of(json!({
        "lab": "outbox", "strategy": "outbox-polling", "schedule": { "kind": "seeded" }, "workload": { "poison": 1 },
    })).await;
    assert!(explanation.cited(&explanation.why[0]).contains("person"), "{explanation:?}");
    assert!(explanation.cites_anywhere("person"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn recovery_cites_the_coordinators_own_order() {
    let mut explanations = Transcript::new().await;
    let workload = json!({ "coordinators": 2, "crashes": 20 });
    let explanation = explanations
        .of(json!({ "scenario": "checkout", "strategy": "saga-log", "seed": 4, "workload": workload }))
        .await;
    assert!(explanation.cites_anywhere("coordinator-2, order-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn supervisor_and_tombstone_are_cited() {
    let mut explanations = Transcript::new().await;
    let workload = json!({ "coordinators": 2, "pauses": 25, "supervisor": 1 });
    let explanation = explanations
        .of(json!({ "scenario": "checkout", "strategy": "saga-log", "seed": 1, "workload": workload }))
        .await;
    assert!(explanation.cites_anywhere("coordinator-1, order-1"), "{explanation:?}");
    assert!(explanation.cites_anywhere("coordinator-1"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn protection_against_a_repeat_is_named() {
    let mut explanations = Transcript::new().await;
    let workload = json!({ "lost_answers": 50 });
    let explanation = explanations
        .of(json!({ "scenario": "checkout", "strategy": "no-compensation", "seed": 1, "workload": workload }))
        .await;
    assert!(explanation.cites_anywhere("order-1"), "{explanation:?}");
    let crash = json!([{ "kind": "crash", "at": "consumer-1/ack#1" }]);
    let explanation =
        explanations.of(json!({ "lab": "duplicates", "strategy": "version-gate", "hardships": crash })).await;
    assert!(explanation.cites(SentenceKind::Protection, "consumer-1 stored"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn wrong_refusal_is_blamed_on_the_redelivery() {
    let mut explanations = Transcript::new().await;
    let workload = json!({ "buyers": 3, "quantity": 1, "pauses": 30, "rebalance": 1 });
    let explanation =
        explanations.of(json!({ "strategy": "single-writer", "seed": 44, "workload": workload })).await;
    assert!(explanation.cites_anywhere("consumer-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn intermediate_read_cites_the_write_it_saw() {
    let mut explanations = Transcript::new().await;
    let of_seed = |seed: u64| json!({ "scenario": "anomalies", "strategy": "read-uncommitted", "seed": seed, "workload": { "anomaly": "g1b" } });
    let explanation = explanations.of(of_seed(4)).await;
    assert!(explanation.cites_anywhere("read"), "{explanation:?}");
    let explanation = explanations.of(of_seed(19)).await;
    assert!(explanation.cites_anywhere("[7], session-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn early_correction_is_not_called_a_duplicate() {
    let mut explanations = Transcript::new().await;
    let workload = json!({ "payments": 2, "corrections": 100, "consumers": 2 });
    let explanation = explanations
        .of(json!({ "lab": "duplicates", "strategy": "version-gate", "seed": 2, "workload": workload }))
        .await;
    assert!(
        explanation
            .why
            .iter()
            .filter_map(|sentence| sentence.saved.as_ref())
            .all(|saved| saved.of != model::explanation::Counted::KnownToRow),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn expired_id_is_named_for_broker_and_cache() {
    let mut explanations = Transcript::new().await;
    for (strategy, trouble, cited) in
        [("broker-window", "lost_confirms", "payment-1"), ("memory-cache", "lost_acks", "payment-1")]
    {
        let workload = json!({ "kept_ms": 1, trouble: 100 });
        let explanation = explanations
            .of(json!({ "lab": "duplicates", "strategy": strategy, "seed": 1, "workload": workload }))
            .await;
        assert!(explanation.cites_anywhere(cited), "{explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn equal_versions_and_stalls_are_cited() {
    let mut explanations = Transcript::new().await;
    let twins = json!({
        "lab": "outbox", "strategy": "outbox-polling", "seed": 5,
        "workload": { "services": 3, "changes": 2, "row_last": 1, "version_check": 1 },
    });
    let stall = json!({
        "lab": "whole", "strategy": "no-stage", "seed": 2,
        "workload": { "customers": 2, "database_ms": 1000, "database_at_ms": 5, "database_manner": "stall" },
    });
    let explanation = explanations.on("postgres", twins).await;
    assert!(explanation.cites_anywhere("order-1"), "{explanation:?}");
    let explanation = explanations.on("postgres", stall).await;
    assert!(explanation.cites_anywhere("outage-began"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn outbox_is_suggested_with_its_crash() {
    let mut explanations = Transcript::new().await;
    for (strategy, at, offered) in [
        ("publish-after-commit", "service-1/publish#2", "service-1/return%232"),
        ("publish-before-commit", "service-1/commit#1", "crash=service-1/commit%231"),
    ] {
        let explanation = explanations.of(json!({
            "lab": "outbox", "strategy": strategy, "schedule": { "kind": "seeded" }, "workload": { "orders": 3 },
            "hardships": [{ "kind": "crash", "at": at }],
        }))
        .await;
        let fix = &explanation.next[0].address;
        assert!(fix.contains("strategy=outbox-polling") && fix.contains(offered), "{fix}");
    }
}

#[tokio::test]
async fn live_comparison_also_crashes_the_relay() {
    let mut explanations = Transcript::new().await;
    let mut texts = Vec::new();
    for orders in [1, 60] {
        let explanation = explanations.of(json!({
            "lab": "outbox", "strategy": "publish-after-commit", "schedule": { "kind": "live" },
            "workload": { "orders": orders }, "hardships": [{ "kind": "crash", "at": "service-1/publish#1" }],
        }))
        .await;
        let step = explanation.next.last().expect("a comparison");
        let crashes = step.address.split('&').find(|pair| pair.starts_with("crash="));
        assert!(crashes.is_some_and(|crashes| crashes.contains("service-1/return")), "{step:?}");
        texts.push(step.text.clone());
    }
    // The text does not depend on the timing of the live run.
    insta::assert_snapshot!(texts.join("\n"));
}

#[tokio::test]
async fn manual_duplicate_replays_behind_a_relay() {
    let (lab, _folder) = open_lab().await;
    let play = async |choices: Value| {
        let schedule = json!({ "kind": "recorded", "choices": choices });
        let fields = json!({ "lab": "whole", "strategy": "every-stage", "schedule": schedule });
        run(&lab, spec(&lab, "sqlite", fields)).await
    };
    let entries = play(json!([
        "customer-1/request#1",
        "service-1/commit#1",
        "service-1/publish#1",
        "network/double:order-1.placed#1"
    ]))
    .await;
    let deliveries = entries.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. }));
    assert_eq!(deliveries.count(), 2, "{entries:#?}");
    let moves = model::journal::choices::of_journal(&entries);
    let again = play(moves.iter().map(ToString::to_string).collect()).await;
    assert_eq!(model::journal::choices::of_journal(&again), moves);
}

#[tokio::test]
async fn fix_receives_the_manual_duplicate() {
    let mut explanations = Transcript::new().await;
    let double = "network/double:order-1.placed#1";
    for (strategy, choices) in [
        ("publish-before-commit", ["service-1/publish#1", double, "service-1/commit#1"]),
        ("publish-after-commit", ["service-1/commit#1", "service-1/publish#1", double]),
    ] {
        let fields = json!({
            "lab": "outbox", "strategy": strategy, "workload": { "keeps_inbox": 0 },
            "schedule": { "kind": "recorded", "choices": choices },
        });
        let fix = explanations.of(fields).await.explanation.next.swap_remove(0).spec.expect("a cure");
        let entries = run(&explanations.lab, fix).await;
        let deliveries = entries.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. }));
        assert_eq!(deliveries.count(), 2, "{strategy}: {entries:#?}");
        assert!(crate::harness::verdict(&entries).holds(), "{strategy}");
    }
}

#[tokio::test]
async fn surviving_single_writer_cites_the_rebalance() {
    let mut explanations = Transcript::new().await;
    let explanation = explanations
        .of(json!({
            "lab": "concurrency", "strategy": "single-writer", "schedule": { "kind": "seeded" },
            "workload": { "buyers": 2, "quantity": 1, "rebalance": 1, "pauses": 30 },
        }))
        .await;
    assert!(explanation.cites_anywhere("rebalanced"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn prevented_anomaly_is_reported_as_prevented() {
    let mut explanations = Transcript::new().await;
    let steps =
        ["begin#1", "write#1", "read#1"].map(|step| [1, 2].map(|who| format!("session-{who}/{step}")));
    let fields = json!({
        "scenario": "anomalies", "strategy": "read-committed", "workload": { "anomaly": "g1c" },
        "schedule": { "kind": "recorded", "choices": steps.concat() },
    });
    let explanation = explanations.on("postgres", fields).await;
    let judged = crate::harness::verdict(&explanation.entries).on("no-circular-flow").expect("it is judged");
    assert_eq!(judged.ruling, model::journal::verdict::Ruling::Holds);
    insta::assert_snapshot!(explanations);
}
