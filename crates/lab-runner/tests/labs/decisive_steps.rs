//! Tests that an explanation cites what decided a run, also when that is no fault or is not in the evidence.

use model::explanation::{GuaranteeOutcome, SentenceKind};

use crate::citations::transcript::Transcript;
use crate::harness::verdict;

/// The address of the checkout scenario.
const CHECKOUT: &str = "concurrency?scenario=checkout";

/// Two consumers, and the start of a recorded schedule.
const TWO_CONSUMERS: &str = "consumers=2&schedule=recorded&choices=publisher/publish#1,consumer-1/receive#1";

/// An address with the seed 1.
fn seeded(address: &str) -> String {
    format!("{address}&seed=1")
}

#[tokio::test]
async fn slow_consumer_misses_the_ack_timeout() {
    let mut explanations = Transcript::new().await;
    let address = format!(
        "duplicates?strategy=none&{TWO_CONSUMERS},consumer-2/receive#1,consumer-2/receive#2,consumer-2/charge#1"
    );
    explanations.check_anywhere(&seeded(&address), "[4], consumer-1, payment-1").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn other_redelivery_blames_no_timeout() {
    let mut explanations = Transcript::new().await;
    for faults in
        ["crash=consumer-1/ack#1", "lost-confirm=publisher/publish#1", "double-message=payment-1/event#1"]
    {
        let (_, explanation) =
            explanations.at(&seeded(&format!("duplicates?strategy=none&{TWO_CONSUMERS}&{faults}"))).await;
        assert!(explanation.cites(SentenceKind::Cause, "final-read"), "{faults}: {explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn conflict_is_not_a_detected_duplicate() {
    let mut explanations = Transcript::new().await;
    let slow = format!(
        "{TWO_CONSUMERS},consumer-1/look#1,consumer-2/receive#1,consumer-2/receive#2,consumer-2/charge#1"
    );
    explanations
        .check_anywhere(&seeded(&format!("duplicates?strategy=version-gate-reread&{slow}")), "payment-1")
        .await;
    explanations
        .check_anywhere(&seeded("duplicates?strategy=version-gate&crash=consumer-1/ack#1"), "payment-1")
        .await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn late_amount_overwrites_a_newer_one() {
    let mut explanations = Transcript::new().await;
    let address = "duplicates?strategy=natural&consumers=2&corrections=100&late-message=payment-1/event#1";
    explanations.check_anywhere(&seeded(address), "payment-1").await;
    insta::assert_snapshot!(explanations);
}

const OUTBOX: &str = "outbox?orders=1&services=1&changes=1&keeps_inbox=0";

#[tokio::test]
async fn relay_crash_republishes_its_batch() {
    let mut explanations = Transcript::new().await;
    let address = format!("{OUTBOX}&strategy=outbox-polling&mark_together=1&crash=relay/publish#2");
    explanations.check_anywhere(&seeded(&address), "order-1.placed").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn repaired_row_is_below_the_last_id() {
    let mut explanations = Transcript::new().await;
    explanations
        .check_anywhere(&seeded(&format!("{OUTBOX}&strategy=outbox-last-id&poison=1")), "order-1.placed")
        .await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn pause_that_expired_the_claim_is_cited() {
    let mut explanations = Transcript::new().await;
    let address = format!(
        "{OUTBOX}&strategy=outbox-competing-leases&engine.store=postgres&relays=2&relay_batch=1\
         &pause=relay-1/publish#1,relay-2/publish#2"
    );
    explanations.check_anywhere(&seeded(&address), "relay-2").await;
    insta::assert_snapshot!(explanations);
}

const MESSAGES: &str = "messages?orders=1&steps=3&consumers=2&held_back=0";

#[tokio::test]
async fn read_before_a_late_write_is_cited() {
    let mut explanations = Transcript::new().await;
    let address = format!("{MESSAGES}&strategy=version-read-first&pause=consumer-1/apply#1");
    explanations.check_anywhere(&seeded(&address), "looked").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn buffer_timeout_is_cited_after_later_writes() {
    let mut explanations = Transcript::new().await;
    let address =
        format!("{MESSAGES}&strategy=version-buffer&buffer_ms=10&deltas=1&late-message=order-1/event#1");
    explanations.check_anywhere(&seeded(&address), "stored").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn nack_names_its_own_consumer() {
    let mut explanations = Transcript::new().await;
    let address =
        format!("{MESSAGES}&strategy=version-requeue&deliveries_max=2&late-message=order-1/event#1");
    explanations.check_anywhere(&seeded(&address), "[15], consumer-1, consumer-2").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn crash_loop_is_a_caveat() {
    let mut explanations = Transcript::new().await;
    let address = "outbox?strategy=outbox-polling&services=3&orders=2&changes=2&relay_killed_ms=10";
    explanations.check_anywhere(&seeded(&format!("{address}&mark_together=1")), "relay").await;
    // Marking each row is progress.
    let (_, explanation) = explanations.at(&seeded(address)).await;
    assert!(
        explanation.why.iter().all(|sentence| !explanation.cited(sentence).contains("crash-looped")),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn crash_before_any_send_is_a_crash_loop() {
    let mut explanations = Transcript::new().await;
    for lives_ms in [1, 3] {
        let address = "outbox?strategy=outbox-notify&engine.store=postgres&orders=2&seed=1";
        explanations.check_anywhere(&seeded(&format!("{address}&relay_killed_ms={lives_ms}")), "relay").await;
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn snapshot_hides_a_later_commit() {
    let mut explanations = Transcript::new().await;
    let address =
        "concurrency?scenario=anomalies&strategy=repeatable-read&anomaly=pmp&engine.store=postgres&seed=11";

    let (holds, explanation) = explanations.at(address).await;
    assert!(
        holds && explanation.cites(SentenceKind::Protection, "[4] session-2 wrote, [8] session-1 found"),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn manual_repair_cites_the_kept_payment() {
    let mut explanations = Transcript::full().await;
    let faults = "stuck=100&lost_answers=40&retry.attempts_max=1&seed=13";
    let (holds, explanation) =
        explanations.at(&format!("{CHECKOUT}&strategy=compensation-in-memory&{faults}")).await;
    assert!(holds && explanation.cites(SentenceKind::Caveat, "[5]"), "{explanation:?}");
    assert!(verdict(&explanation.entries).needs_a_person);
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn manual_repair_is_noted_beside_a_violation() {
    let mut explanations = Transcript::new().await;
    let faults = "declined=50&stuck=70&crashes=12&outsider=1&retry.attempts_max=1&seed=7";
    let (holds, explanation) = explanations.at(&format!("{CHECKOUT}&strategy=saga-log&{faults}")).await;
    assert!(!holds && explanation.cites(SentenceKind::Trouble, "order-1"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn unpaid_parcel_cites_the_refund() {
    let mut explanations = Transcript::new().await;
    let faults = "lost_answers=40&retry.attempts_max=1&seed=15";
    let (_, explanation) =
        explanations.at(&format!("{CHECKOUT}&strategy=compensation-in-memory&{faults}")).await;
    assert!(explanation.has(SentenceKind::Cause), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn other_transfers_hold_only_this_time() {
    let mut explanations = Transcript::full().await;
    let address =
        "concurrency?scenario=transfer&strategy=versions-of-moved&orders=2&engine.store=postgres&seed=3";
    let (_, explanation) = explanations.at(address).await;
    assert_eq!(explanation.pledge("joint-limit-kept").outcome, GuaranteeOutcome::HeldThisTime);
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn refused_key_cites_its_first_use() {
    let mut explanations = Transcript::new().await;
    let faults = "payments=2&consumers=2&corrections=70&held_back=40&late_answers=40&lost_acks=50&seed=131";
    let (_, explanation) =
        explanations.at(&format!("duplicates?strategy=idempotency-key-reused&effect=1&{faults}")).await;
    assert!(explanation.cites(SentenceKind::Cause, "[9], payment-1"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fix_changes_no_unused_setting() {
    let mut explanations = Transcript::full().await;
    let faults = "late_answers=40&kept_ms=100&lost_acks=40&engine.store=postgres&seed=19";
    let (holds, explanation) =
        explanations.at(&format!("duplicates?strategy=inbox-select-first&{faults}")).await;
    assert!(!holds && explanation.fixes().contains(&"inbox"), "{explanation:?}");

    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn only_a_paused_callee_delays_a_response() {
    let mut explanations = Transcript::new().await;
    let stages = "strategy=stage-by-stage&request=2&handed_on=0&queue=1&receipt=1&sequence=1";
    let faults =
        "customers=2&changes=1&services=2&consumers=1&pauses=10&lost_acks=40&crashes=8&rebalance=1&seed=44";
    let (holds, explanation) = explanations.at(&format!("whole?{stages}&{faults}")).await;
    assert!(!holds && !explanation.cites_anywhere("paused, no-answer"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn outage_makes_the_customer_retry() {
    let mut explanations = Transcript::new().await;
    let stages = "strategy=stage-by-stage&request=2&handed_on=1&queue=1&receipt=1&sequence=0";
    let faults = "customers=1&changes=1&services=2&consumers=2&outage_ms=300&lost_answers=40&seed=40";
    let (_, explanation) = explanations.at(&format!("whole?{stages}&{faults}")).await;
    assert!(explanation.cites(SentenceKind::Cause, "[10], customer-1"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn newer_outsider_write_is_not_blamed() {
    let mut explanations = Transcript::new().await;
    let faults =
        "orders=1&steps=3&deltas=1&clock_skew_ms=100&lost_messages=30&held_back=40&outsider=1&seed=16";
    let (holds, explanation) = explanations.at(&format!("messages?strategy=newest-timestamp&{faults}")).await;
    assert!(!holds, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn read_skew_cites_the_commit_between() {
    let mut explanations = Transcript::new().await;
    let address = "concurrency?scenario=anomalies&strategy=read-committed&anomaly=g-single&engine.store=postgres&seed=18";
    let (_, explanation) = explanations.at(address).await;
    assert!(explanation.cites(SentenceKind::Cause, "[9], [10], session-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn dirty_read_is_no_protection() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("concurrency?scenario=anomalies&strategy=read-uncommitted&anomaly=otv&seed=11").await;
    assert!(
        explanation.has(SentenceKind::Cause) && !explanation.has(SentenceKind::Protection),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn duplicate_cites_the_early_read() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations.at("messages?strategy=version-read-first&doubled=60&seed=2").await;
    assert!(explanation.cites(SentenceKind::Cause, "[11], [9]"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn early_dead_letter_cites_the_delay() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("messages?strategy=version-requeue&lost_messages=40&deliveries_max=3&seed=5").await;
    assert!(explanation.cites(SentenceKind::Cause, "[4], order-1.placed"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn fault_after_a_dead_letter_is_not_cited() {
    let mut explanations = Transcript::new().await;
    let faults = "orders=1&steps=3&consumers=1&deliveries_max=2&lost_messages=40&held_back=50&seed=57";
    let (holds, explanation) = explanations.at(&format!("messages?strategy=version-requeue&{faults}")).await;
    assert!(!holds && !explanation.cites(SentenceKind::Cause, "[17]"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn commits_are_cited_all_or_none() {
    let mut explanations = Transcript::new().await;
    let address =
        "concurrency?scenario=anomalies&strategy=read-committed&anomaly=otv&engine.store=postgres&seed=77";
    let (holds, explanation) = explanations.at(address).await;
    assert!(!holds && !explanation.cites(SentenceKind::Cause, "[10]"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}
