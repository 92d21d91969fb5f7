//! Tests that an explanation cites the pause, rebalance or wait that decided a run, and suggests a fix for the same fault.

use model::explanation::{GuaranteeOutcome, SentenceKind};

use crate::citations::explained::Explained;
use crate::citations::transcript::Transcript;

/// A distributed lock without a fencing token.
const LOCK: &str = "concurrency?strategy=distributed-lock";
/// The first buyer acquires the lease first.
const HELD: &str = "schedule=recorded&choices=buyer-1/acquire#1";

/// Returns the explanation of the first suggested run, which must hold.
async fn fixed(explanations: &mut Transcript, explanation: &Explained) -> Explained {
    let (holds, fixed) = explanations.first_fix(explanation).await;
    assert!(holds, "{}", explanation.next[0].address);
    fixed
}

#[tokio::test]
async fn pause_after_lease_expiry_is_not_blamed() {
    let mut explanations = Transcript::new().await;
    let address = format!("{LOCK}&{HELD}&think_ms=600&pause=buyer-1/write#1@50");
    explanations.check(&address, SentenceKind::Cause, "buyer-1, lease-granted").await;
    let address = format!("{LOCK}&think_ms=300&pauses=30&schedule=seeded&seed=25");
    explanations.check(&address, SentenceKind::Cause, "buyer-2 paused").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn decisive_one_of_two_pauses_is_cited() {
    let mut explanations = Transcript::new().await;
    let address =
        format!("{LOCK}&{HELD}&think_ms=300&quantity=2&seed=1&pause=buyer-1/read#1@1,buyer-1/write#1@2000");
    explanations.check(&address, SentenceKind::Cause, "[21] buyer-1 paused").await;
    let address = format!("{LOCK}-fenced&{HELD}&seed=1&pause=buyer-1/fence#1@10,buyer-1/write#1");
    explanations.check(&address, SentenceKind::Protection, "buyer-1 fenced").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn headline_cites_the_expired_lease() {
    let mut explanations = Transcript::new().await;
    let pauses = "pauses=25&pause=buyer-2/write#1@120,buyer-1/write#1@120,buyer-1/read#1@500";
    let (_, explanation) =
        explanations.at(&format!("{LOCK}&buyers=3&quantity=4&think_ms=0&{pauses}&seed=329")).await;
    let first = explanation.cited(&explanation.why[0]);
    assert!(first.contains("lease-granted"), "{explanation:?}");
    assert!(explanation.has(SentenceKind::Cause));
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn crashed_owner_is_explained_as_a_crash() {
    let mut explanations = Transcript::new().await;
    let address = "messages?strategy=partitioned&rebalance=1&crash=consumer-1/ack#1&seed=1";
    explanations.check(address, SentenceKind::Cause, "consumer-1 crashed, consumer-2 delivered").await;

    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn other_transfer_pattern_holds_by_luck() {
    let mut explanations = Transcript::full().await;
    let (_, explanation) =
        explanations.at("concurrency?scenario=transfer&strategy=unprotected&orders=crossing&seed=1").await;
    assert_eq!(explanation.guarantee[0].outcome, GuaranteeOutcome::HeldThisTime, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn first_sentence_says_why_the_lease_failed() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations.at(&format!("{LOCK}&{HELD}&pause=buyer-1/write#1")).await;
    assert_eq!(explanation.why[0].kind, SentenceKind::Cause);
    assert!(explanation.cites(SentenceKind::Cause, "buyer-1, lease-granted"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn pause_before_a_lease_is_not_cited() {
    let mut explanations = Transcript::new().await;
    let address =
        format!("{LOCK}&buyers=3&purchases=2&quantity=2&pauses=25&crashes=15&schedule=seeded&seed=15");
    let explanation = explanations.check(&address, SentenceKind::Cause, "buyer-2 paused").await;
    assert!(!explanation.cites_anywhere("buyer-3 paused"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn session_expiry_in_a_pause_is_cited() {
    let mut explanations = Transcript::new().await;
    let address =
        format!("{LOCK}-fenced&quantity=5&pauses=30&crashes=15&engine.locks=raft&schedule=seeded&seed=47");
    explanations.check(&address, SentenceKind::Protection, "[12] buyer-2").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn seeded_run_is_not_explained_as_live() {
    let mut explanations = Transcript::new().await;
    let workload = "quantity=5&think_ms=300&pauses=25&crashes=15&engine.locks=raft&schedule=seeded&seed=0";
    explanations.at(&format!("{LOCK}-fenced&{workload}")).await;

    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn first_fix_for_a_lease_is_fencing() {
    let mut explanations = Transcript::new().await;
    let address = format!("{LOCK}&buyers=3&quantity=5&think_ms=300&schedule=seeded&seed=48");
    let explanation = explanations.check(&address, SentenceKind::Cause, "lease-granted").await;
    let fixed = fixed(&mut explanations, &explanation).await;
    assert!(fixed.has(SentenceKind::Protection), "{fixed:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn fault_before_read_moves_before_the_fence() {
    let mut explanations = Transcript::new().await;
    for fault in ["engine.locks=raft&cut-node=buyer-1/read#1", "pause=buyer-1/read#1@250&think_ms=100"] {
        let (holds, explanation) = explanations.at(&format!("{LOCK}&{HELD}&{fault}")).await;
        assert!(!holds, "{fault}");
        let fixed = fixed(&mut explanations, &explanation).await;
        assert!(fixed.has(SentenceKind::Protection), "{fault}: {fixed:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fix_without_a_commit_gets_a_crash() {
    let mut explanations = Transcript::full().await;
    let address = "duplicates?strategy=inbox&effect=provider-call&engine.store=postgres&schedule=seeded";
    let (_, explanation) = explanations.at(&format!("{address}&cut-database=consumer-1/commit#1")).await;
    let offer = &explanation.next[0];
    assert!(offer.address.contains("crash="), "{offer:?}");
    let fixed = fixed(&mut explanations, &explanation).await;
    let is_about_charges = |about: &String| about == "no-double-charge";
    assert!(
        !fixed.of_kind(SentenceKind::Untested).flat_map(|sentence| &sentence.about).any(is_about_charges),
        "{fixed:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn rebalance_behind_a_redelivery_is_cited() {
    let mut explanations = Transcript::new().await;
    let address =
        "messages?strategy=partitioned&orders=1&steps=3&lost_acks=30&rebalance=1&pauses=20&schedule=seeded";
    explanations
        .check(
            &format!("{address}&second_hop=by-step&seed=2"),
            SentenceKind::Cause,
            "ack-lost, consumer-2 delivered",
        )
        .await;
    let letters = "poisoned=30&deliveries_max=2&redrive=1&seed=71";
    explanations.check(&format!("{address}&{letters}"), SentenceKind::Cause, "[9] rebalanced").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn late_response_past_the_timeout_is_cited() {
    let mut explanations = Transcript::new().await;
    let address =
        "duplicates?strategy=idempotency-key&effect=provider-call&kept_ms=100&consumers=2&schedule=seeded";
    let late = "late-answer=consumer-1/call#1,consumer-2/call#1";
    explanations
        .check(&format!("{address}&{late}"), SentenceKind::Cause, "consumer-1 called, consumer-2 delivered")
        .await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn absolute_charges_are_not_added_up() {
    let mut explanations = Transcript::new().await;
    let address = "duplicates?strategy=natural&effect=provider-call&corrections=100&schedule=seeded";
    explanations.check(&format!("{address}&lost-ack=payment-1/event#1"), SentenceKind::Cause, "").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn repeated_change_is_not_a_second_order() {
    let mut explanations = Transcript::new().await;
    let address = "whole?strategy=outbox-alone&changes=1&lost-answer=customer-1/request#2&schedule=seeded";
    explanations.check(address, SentenceKind::Cause, "").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn crash_that_delayed_an_event_is_cited() {
    let mut explanations = Transcript::new().await;
    let stages = "strategy=stage-by-stage&handed_on=outbox&receipt=by-inbox&sequence=by-version";
    let address =
        format!("whole?{stages}&changes=2&services=2&doubled=40&crashes=8&schedule=seeded&seed=104");
    explanations.check(&address, SentenceKind::Cause, "[46], consumer-1").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn fencing_is_suggested_despite_a_crash() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at(&format!("{LOCK}&{HELD}&pause=buyer-1/write#1&crash=buyer-2/release#1")).await;
    let offer = &explanation.next[0];
    assert!(
        explanation.fixes()[0] == "distributed-lock-fenced" && offer.address.contains("crash="),
        "{offer:?}"
    );
}
