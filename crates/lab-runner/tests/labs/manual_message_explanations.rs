//! Tests that a manual move on a message hits the right message, lets the run end, and appears in the explanation.

use model::explanation::{Explanation, GuaranteeOutcome, SentenceKind};
use model::journal::event::Event;

use crate::citations::transcript::Transcript;
use crate::harness::{nats_url, open_lab, run_at, verdict};
use crate::nats::open_at;

/// Two messages are in flight.
const SENT: &str = "schedule=recorded&choices=publisher/publish#1,publisher/publish#2";
/// One payment and a copy of it are in flight.
const DOUBLED: &str = "schedule=recorded&choices=publisher/publish#1,network/double:payment-1#1";

#[tokio::test]
async fn lost_ack_hits_the_marked_copy() {
    let (lab, _folder) = open_lab().await;
    let moves = "consumer-1/receive#1,consumer-2/receive#1,network/lose-ack:payment-1~2#1,consumer-1/ack#1";
    let entries =
        run_at(&lab, &format!("/labs/duplicates?strategy=none&consumers=2&{DOUBLED},{moves}")).await;
    let lost = entries.iter().filter(|entry| matches!(entry.event, Event::AckLost { .. }));
    assert_eq!(lost.filter_map(|entry| entry.actor.as_deref()).collect::<Vec<_>>(), ["consumer-2"]);
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn acked_copy_prevents_redelivery() {
    let (lab, _folder) = open_at(nats_url()).await;
    for broker in ["embedded", "nats"] {
        let address = format!(
            "/labs/duplicates?strategy=none&engine.broker={broker}&{DOUBLED},network/drop:payment-1#1"
        );
        assert!(verdict(&run_at(&lab, &address).await).holds(), "{broker}");
    }
}

#[tokio::test]
async fn held_message_is_released_if_another_loops() {
    let mut explanations = Transcript::new().await;
    let gate = format!("duplicates?strategy=version-gate&corrections=100&{SENT},network/hold:payment-1#1");
    assert!(explanations.at(&gate).await.0);
    let requeue =
        format!("messages?strategy=version-requeue&consumers=1&{SENT},network/hold:order-1.placed#1");
    assert!(explanations.at(&requeue).await.0);
    let (holds, explanation) = explanations.at(&format!("{requeue}&deliveries_max=2")).await;
    assert!(!holds && explanations.first_fix(&explanation).await.0, "{:#?}", explanation.next[0]);
}

/// Whether an invariant broke outside its guarantee's assumptions or as expected, and none broke within them.
fn is_explained(explanation: &Explanation) -> bool {
    let has = |outcome| explanation.guarantee.iter().any(|pledge| pledge.outcome == outcome);
    (has(GuaranteeOutcome::OutsideItsPremises) || has(GuaranteeOutcome::Broke))
        && !has(GuaranteeOutcome::Contradicted)
}

#[tokio::test]
async fn manual_redrive_contradicts_no_guarantee() {
    let mut explanations = Transcript::new().await;
    let moves = "network/drop:order-1.placed#1,consumer-1/ack#1,network/redrive:order-1.placed#1";
    for strategy in ["partitioned", "partitioned-versioned&deltas=1"] {
        let (_, explanation) = explanations
            .at(&format!("messages?strategy={strategy}&consumers=1&deliveries_max=1&{SENT},{moves}"))
            .await;
        assert!(is_explained(&explanation), "{explanation:?}");
        let (holds, fix) = explanations.first_fix(&explanation).await;
        assert!(holds);
        assert!(fix.cites_anywhere("order-1.placed"), "{fix:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn long_hold_contradicts_no_guarantee() {
    let mut explanations = Transcript::new().await;
    let nacks: String = (1..=lab_runner::backends::broker::ledger::NACKS_MAX)
        .map(|nth| format!(",consumer-1/nack#{nth}"))
        .collect();
    let moves = format!("network/hold:order-1.placed#1{nacks},consumer-1/receive#13");
    let (_, explanation) =
        explanations.at(&format!("messages?strategy=version-requeue&consumers=1&{SENT},{moves}")).await;
    assert!(is_explained(&explanation), "{explanation:?}");
}

#[tokio::test]
async fn waiting_partition_is_cited_as_protection() {
    let mut explanations = Transcript::new().await;
    let address = format!("messages?strategy=partitioned&consumers=1&{SENT},network/drop:order-1.placed#1");
    explanations.check(&address, SentenceKind::Protection, "[5], order-1.placed, order-1.paid").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn harmless_hold_is_not_blamed_for_a_swap() {
    let mut explanations = Transcript::new().await;
    let moves = "network/hold:order-1.placed#1,network/release:order-1.placed#1,network/put:order-1.paid:order-1.placed#1";
    explanations
        .check(
            &format!("messages?strategy=arrival-order&consumers=1&{SENT},{moves}"),
            SentenceKind::Cause,
            "[7]",
        )
        .await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn twice_skipped_event_cites_first_delivery() {
    let mut explanations = Transcript::new().await;
    let asked = "customer-1/request#1,service-1/respond#1,customer-1/request#2,service-1/publish#2";
    let moves = "network/lose-ack:order-1.placed#1,network/put:order-1.placed#1";
    let address = format!(
        "whole?strategy=stage-by-stage&sequence=by-version&changes=1&schedule=recorded&choices={asked},{moves}"
    );
    explanations.check(&address, SentenceKind::Cause, "").await;
    insta::assert_snapshot!(explanations);
}
