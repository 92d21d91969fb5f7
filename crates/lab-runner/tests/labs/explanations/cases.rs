//! Tests runs that are easy to explain wrongly, one for each kind of mistake.

use model::explanation::{GuaranteeOutcome, SentenceKind};
use model::journal::event::{Event, OperationKind};
use serde_json::{Value, json};

use crate::citations::transcript::Transcript;
use crate::harness::{run_at, verdict};

fn recorded(choices: &str) -> Value {
    json!({ "kind": "recorded", "choices": choices.split(' ').collect::<Vec<_>>() })
}

#[tokio::test]
async fn a_crash_during_another_message_is_not_blamed() {
    let choices = "publisher/publish#1 publisher/publish#2 publisher/publish#3 consumer-1/receive#1 \
                   consumer-2/receive#1 consumer-1/call#1 consumer-2/remember#1 consumer-1/remember#1 \
                   consumer-2/commit#1 consumer-1/receive#2 consumer-1/commit#1";
    let fields = json!({
        "lab": "duplicates", "strategy": "inbox-select-first", "schedule": recorded(choices),
        "workload": { "effect": 1, "consumers": 2, "payments": 3 },
        "hardships": [{ "kind": "crash", "at": "consumer-1/commit#1" }],
    });
    let explanation = Transcript::new().await.of(fields).await;
    assert!(explanation.entries.iter().any(|entry| entry.event == Event::Crashed));
    assert!(
        explanation.cites(SentenceKind::Cause, "consumer-1 engine-refused, rolled-back, delivered"),
        "{explanation:?}"
    );
    assert!(!explanation.cites_anywhere("crashed"), "{explanation:?}");
    assert!(!explanation.pledge("no-double-charge").text.contains("crash"), "{explanation:?}");
}

#[tokio::test]
async fn ample_stock_gets_the_credit_and_not_the_interleaving() {
    let explanation = Transcript::new().await.of(json!({ "workload": { "quantity": 5 }, "seed": 3 })).await;
    assert_eq!(explanation.pledge("no-lost-update").outcome, GuaranteeOutcome::Broke);
    assert!(explanation.pledge("no-oversell").text.contains("only 2 of the 5 in stock"), "{explanation:?}");
}

#[tokio::test]
async fn a_lost_acknowledgement_is_called_that() {
    let fields =
        json!({ "lab": "duplicates", "hardships": [{ "kind": "lost-ack", "at": "payment-1/event#1" }] });
    let explanation = Transcript::new().await.of(fields).await;
    assert!(explanation.why[0].text.contains("acknowledgement of payment-1 was lost"), "{explanation:?}");
    let evidence = &verdict(&explanation.entries).judgements[0].evidence;
    assert!(evidence.iter().any(|piece| piece.sentence.contains("acknowledgement of payment-1 is lost")));
}

#[tokio::test]
async fn an_unmet_assumption_says_what_the_guarantee_needs() {
    let fields = json!({
        "lab": "outbox", "strategy": "outbox-polling", "workload": { "keeps_inbox": 0, "lost_acks": 100 },
    });
    let explanation = Transcript::new().await.of(fields).await;
    let pledge = explanation.pledge("no-double-effect");
    assert_eq!(pledge.outcome, GuaranteeOutcome::OutsideItsPremises);
    assert!(pledge.summary().starts_with("Not guaranteed here: it needs an inbox."), "{explanation:?}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_deadlock_is_named_and_lock_ordering_prevents_it() {
    let mut explanations = Transcript::new().await;
    let fields = json!({
        "scenario": "transfer", "strategy": "locks-request-order", "workload": { "orders": "crossing" },
        "schedule": recorded("teller-1/read#1 teller-2/read#1 teller-1/read#2 teller-2/read#2"),
    });
    let explanation = explanations.on("postgres", fields).await;
    assert!(
        explanation.why[0].text.starts_with("Deadlock") && explanation.why[0].text.contains("40P01"),
        "{explanation:?}"
    );
    assert_eq!(explanation.fixes()[0], "locks-on-all-read");
    let fixed = run_at(&explanations.lab, &explanation.next[0].address).await;
    assert!(verdict(&fixed).holds() && verdict(&fixed).metrics.refusals == 0);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_late_commit_that_was_sent_says_why() {
    let choices = "service-1/outbox#1 service-2/outbox#1 service-2/commit#1 relay/claim#1 relay/publish#1 \
                   service-1/commit#1";
    let fields = json!({
        "lab": "outbox", "strategy": "outbox-polling", "workload": { "services": 2 }, "schedule": recorded(choices),
    });
    let explanation = Transcript::new().await.on("postgres", fields).await;
    assert!(
        explanation.cites(SentenceKind::Protection, "service-1 committed, relay published"),
        "{explanation:?}"
    );
    assert!(
        explanation.why[0].text.contains("by state, not by id") && !explanation.has(SentenceKind::Untested),
        "{explanation:?}"
    );
}

#[tokio::test]
async fn equal_timestamps_are_not_called_clock_skew() {
    let fields = json!({
        "lab": "messages", "strategy": "newest-timestamp", "workload": { "consumers": 1, "clock_skew_ms": 1 },
        "schedule": recorded("publisher/publish#1 publisher/publish#2"),
    });
    let explanation = Transcript::new().await.of(fields).await;
    assert!(explanation.why[0].text.contains("timestamps are equal"), "{explanation:?}");
    assert!(explanation.guarantee.iter().all(|pledge| !pledge.text.contains("clocks")), "{explanation:?}");
}

#[tokio::test]
async fn a_declined_transfer_is_not_sold_out() {
    let explanation =
        Transcript::new().await.of(json!({ "scenario": "transfer", "strategy": "locks-on-all-read" })).await;
    assert!(verdict(&explanation.entries).metrics.sold_out > 0);
    let mut outcomes = explanation.entries.iter().filter_map(|entry| match &entry.event {
        Event::OperationEnded { outcome } => {
            Some(outcome.words(OperationKind::of(entry.operation.as_deref())))
        }
        _ => None,
    });
    assert!(outcomes.any(|words| words == "insufficient funds"));
    assert!(!explanation.full_text().contains("sold"), "{explanation:?}");
}
