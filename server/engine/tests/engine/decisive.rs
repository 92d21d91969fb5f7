//! Tests that a story cites what decided a run, also when that is no fault or is not in the evidence.

use lab::story::{Kept, Kind};

use crate::harness::verdict;
use crate::told::transcript::Transcript;

/// The workbench of orders that need three services.
const CHECKOUT: &str = "concurrency?scenario=checkout";

/// Two consumers, in an order that follows.
const TWO: &str = "consumers=2&schedule=recorded&choices=publisher/publish#1,consumer-1/receive#1";

/// An address with the seed 1.
fn seeded(address: &str) -> String {
    format!("{address}&seed=1")
}

#[tokio::test]
async fn a_slow_consumer_loses_its_message_by_the_deadline() {
    let mut stories = Transcript::new().await;
    let address = format!(
        "duplicates?strategy=none&{TWO},consumer-2/receive#1,consumer-2/receive#2,consumer-2/charge#1"
    );
    stories.check_anywhere(&seeded(&address), "[4], consumer-1, payment-1").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn nobody_is_called_slow_where_something_else_brought_the_message_again() {
    let mut stories = Transcript::new().await;
    for trouble in
        ["crash=consumer-1/ack#1", "lost-confirm=publisher/publish#1", "double-message=payment-1/event#1"]
    {
        let (_, story) = stories.at(&seeded(&format!("duplicates?strategy=none&{TWO}&{trouble}"))).await;
        assert!(story.cites(Kind::Cause, "final-read"), "{trouble}: {story:?}");
    }
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_conflict_is_not_taken_for_a_duplicate_that_was_recognised() {
    let mut stories = Transcript::new().await;
    let slow =
        format!("{TWO},consumer-1/look#1,consumer-2/receive#1,consumer-2/receive#2,consumer-2/charge#1");
    stories
        .check_anywhere(&seeded(&format!("duplicates?strategy=version-gate-reread&{slow}")), "payment-1")
        .await;
    stories
        .check_anywhere(&seeded("duplicates?strategy=version-gate&crash=consumer-1/ack#1"), "payment-1")
        .await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_amount_that_is_only_late_overwrites_a_newer_one() {
    let mut stories = Transcript::new().await;
    let address = "duplicates?strategy=natural&consumers=2&corrections=100&late-message=payment-1/event#1";
    stories.check_anywhere(&seeded(address), "payment-1").await;
    insta::assert_snapshot!(stories);
}

const OUTBOX: &str = "outbox?orders=1&services=1&changes=1&keeps_inbox=0";

#[tokio::test]
async fn a_relay_that_dies_within_a_batch_has_published_what_it_sends_again() {
    let mut stories = Transcript::new().await;
    let address = format!("{OUTBOX}&strategy=outbox-polling&mark_together=1&crash=relay/publish#2");
    stories.check_anywhere(&seeded(&address), "order-1.placed").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_mended_row_lies_behind_the_last_number() {
    let mut stories = Transcript::new().await;
    stories
        .check_anywhere(&seeded(&format!("{OUTBOX}&strategy=outbox-last-id&poison=1")), "order-1.placed")
        .await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn of_two_standstills_the_one_is_told_over_which_a_claim_ran_out() {
    let mut stories = Transcript::new().await;
    let address = format!(
        "{OUTBOX}&strategy=outbox-competing-leases&engine.store=postgres&relays=2&relay_batch=1\
         &pause=relay-1/publish#1,relay-2/publish#2"
    );
    stories.check_anywhere(&seeded(&address), "relay-2").await;
    insta::assert_snapshot!(stories);
}

const MESSAGES: &str = "messages?orders=1&steps=3&consumers=2&held_back=0";

#[tokio::test]
async fn who_looked_first_and_wrote_late_has_forgotten_nothing() {
    let mut stories = Transcript::new().await;
    let address = format!("{MESSAGES}&strategy=version-read-first&pause=consumer-1/apply#1");
    stories.check_anywhere(&seeded(&address), "looked").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn the_view_may_have_gone_on_since_the_buffer_gave_up() {
    let mut stories = Transcript::new().await;
    let address =
        format!("{MESSAGES}&strategy=version-buffer&buffer_ms=10&deltas=1&late-message=order-1/event#1");
    stories.check_anywhere(&seeded(&address), "stored").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn who_gave_an_event_back_is_named_where_another_one_left_it() {
    let mut stories = Transcript::new().await;
    let address =
        format!("{MESSAGES}&strategy=version-requeue&deliveries_max=2&late-message=order-1/event#1");
    stories.check_anywhere(&seeded(&address), "[15], consumer-1, consumer-2").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_outbox_that_drained_after_a_crash_loop_is_not_told_as_a_plain_success() {
    let mut stories = Transcript::new().await;
    let address = "outbox?strategy=outbox-polling&services=3&orders=2&changes=2&relay_killed_ms=10";
    stories.check_anywhere(&seeded(&format!("{address}&mark_together=1")), "relay").await;
    // Marking each row is progress.
    let (_, story) = stories.at(&seeded(address)).await;
    assert!(story.why.iter().all(|sentence| !story.cited(sentence).contains("crash-looped")), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_relay_that_dies_before_it_comes_to_send_is_in_a_crash_loop_too() {
    let mut stories = Transcript::new().await;
    for lives_ms in [1, 3] {
        let address = "outbox?strategy=outbox-notify&engine.store=postgres&orders=2&seed=1";
        stories.check_anywhere(&seeded(&format!("{address}&relay_killed_ms={lives_ms}")), "relay").await;
    }
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_snapshot_hides_what_was_written_before_the_first_look_and_committed_after_it() {
    let mut stories = Transcript::new().await;
    let address =
        "concurrency?scenario=anomalies&strategy=repeatable-read&anomaly=pmp&engine.store=postgres&seed=11";

    let (holds, story) = stories.at(address).await;
    assert!(holds && story.cites(Kind::Protection, "[4] session-2 wrote, [8] session-1 found"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn money_that_stays_taken_is_told_of_an_order_that_needs_a_person() {
    let mut stories = Transcript::full().await;
    let trouble = "stuck=100&lost_answers=40&retry.attempts_max=1&seed=13";
    let (holds, story) = stories.at(&format!("{CHECKOUT}&strategy=compensation-in-memory&{trouble}")).await;
    assert!(holds && story.cites(Kind::Caveat, "[5]"), "{story:?}");
    assert!(verdict(&story.entries).needs_a_person);
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_order_that_needs_a_person_is_told_beside_a_breach_too() {
    let mut stories = Transcript::new().await;
    let trouble = "declined=50&stuck=70&crashes=12&outsider=1&retry.attempts_max=1&seed=7";
    let (holds, story) = stories.at(&format!("{CHECKOUT}&strategy=saga-log&{trouble}")).await;
    assert!(!holds && story.cites(Kind::Trouble, "order-1"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_parcel_that_nobody_pays_for_is_told_with_the_refund() {
    let mut stories = Transcript::new().await;
    let trouble = "lost_answers=40&retry.attempts_max=1&seed=15";
    let (_, story) = stories.at(&format!("{CHECKOUT}&strategy=compensation-in-memory&{trouble}")).await;
    assert!(story.has(Kind::Cause), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn no_order_of_steps_gets_the_credit_for_transfers_of_another_pattern() {
    let mut stories = Transcript::full().await;
    let address =
        "concurrency?scenario=transfer&strategy=versions-of-moved&orders=2&engine.store=postgres&seed=3";
    let (_, story) = stories.at(address).await;
    assert_eq!(story.pledge("joint-limit-kept").outcome, Kept::HeldThisTime);
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_refused_key_is_told_with_the_call_that_took_it() {
    let mut stories = Transcript::new().await;
    let trouble = "payments=2&consumers=2&corrections=70&held_back=40&late_answers=40&lost_acks=50&seed=131";
    let (_, story) =
        stories.at(&format!("duplicates?strategy=idempotency-key-reused&effect=1&{trouble}")).await;
    assert!(story.cites(Kind::Cause, "[9], payment-1"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn no_cure_changes_a_knob_that_does_nothing_in_its_run() {
    let mut stories = Transcript::full().await;
    let trouble = "late_answers=40&kept_ms=100&lost_acks=40&engine.store=postgres&seed=19";
    let (holds, story) = stories.at(&format!("duplicates?strategy=inbox-select-first&{trouble}")).await;
    assert!(!holds && story.fixes().contains(&"inbox"), "{story:?}");

    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn only_whoever_was_called_keeps_an_answer_away_by_standing_still() {
    let mut stories = Transcript::new().await;
    let stages = "strategy=stage-by-stage&request=2&handed_on=0&queue=1&receipt=1&sequence=1";
    let trouble =
        "customers=2&changes=1&services=2&consumers=1&pauses=10&lost_acks=40&crashes=8&rebalance=1&seed=44";
    let (holds, story) = stories.at(&format!("whole?{stages}&{trouble}")).await;
    assert!(!holds && !story.cites_anywhere("paused, no-answer"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_outage_makes_a_customer_ask_again_by_keeping_its_answer_away() {
    let mut stories = Transcript::new().await;
    let stages = "strategy=stage-by-stage&request=2&handed_on=1&queue=1&receipt=1&sequence=0";
    let trouble = "customers=1&changes=1&services=2&consumers=2&outage_ms=300&lost_answers=40&seed=40";
    let (_, story) = stories.at(&format!("whole?{stages}&{trouble}")).await;
    assert!(story.cites(Kind::Cause, "[10], customer-1"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_outsider_who_wrote_the_newer_version_did_not_turn_the_view_back() {
    let mut stories = Transcript::new().await;
    let trouble =
        "orders=1&steps=3&deltas=1&clock_skew_ms=100&lost_messages=30&held_back=40&outsider=1&seed=16";
    let (holds, story) = stories.at(&format!("messages?strategy=newest-timestamp&{trouble}")).await;
    assert!(!holds, "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_read_skew_is_told_with_the_commit_between_the_two_reads() {
    let mut stories = Transcript::new().await;
    let address = "concurrency?scenario=anomalies&strategy=read-committed&anomaly=g-single&engine.store=postgres&seed=18";
    let (_, story) = stories.at(address).await;
    assert!(story.cites(Kind::Cause, "[9], [10], session-2"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_read_of_what_is_not_committed_is_called_so() {
    let mut stories = Transcript::new().await;
    let (_, story) =
        stories.at("concurrency?scenario=anomalies&strategy=read-uncommitted&anomaly=otv&seed=11").await;
    assert!(story.has(Kind::Cause) && !story.has(Kind::Protection), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn who_applies_a_copy_after_a_look_had_looked_too_early() {
    let mut stories = Transcript::new().await;
    let (_, story) = stories.at("messages?strategy=version-read-first&doubled=60&seed=2").await;
    assert!(story.cites(Kind::Cause, "[11], [9]"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_dead_letter_that_came_too_early_is_told_with_what_made_its_predecessor_late() {
    let mut stories = Transcript::new().await;
    let (_, story) =
        stories.at("messages?strategy=version-requeue&lost_messages=40&deliveries_max=3&seed=5").await;
    assert!(story.cites(Kind::Cause, "[4], order-1.placed"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn what_came_after_a_dead_letter_is_not_why_it_is_one() {
    let mut stories = Transcript::new().await;
    let trouble = "orders=1&steps=3&consumers=1&deliveries_max=2&lost_messages=40&held_back=50&seed=57";
    let (holds, story) = stories.at(&format!("messages?strategy=version-requeue&{trouble}")).await;
    assert!(!holds && !story.cites(Kind::Cause, "[17]"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn no_commit_is_told_where_another_one_has_no_room() {
    let mut stories = Transcript::new().await;
    let address =
        "concurrency?scenario=anomalies&strategy=read-committed&anomaly=otv&engine.store=postgres&seed=77";
    let (holds, story) = stories.at(address).await;
    assert!(!holds && !story.cites(Kind::Cause, "[10]"), "{story:?}");
    insta::assert_snapshot!(stories);
}
