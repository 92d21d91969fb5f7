//! Tests that a story cites the pause, rebalance or wait that decided a run, and suggests a fix for the same fault.

use lab::story::{Kept, Kind};

use crate::told::explained::Explained;
use crate::told::transcript::Transcript;

/// A lease without a fence.
const LOCK: &str = "concurrency?strategy=distributed-lock";
/// Its first buyer has the lease.
const HELD: &str = "schedule=recorded&choices=buyer-1/acquire#1";

/// The story of the first suggested run, which must hold.
async fn cured(stories: &mut Transcript, story: &Explained) -> Explained {
    let (holds, cured) = stories.first_fix(story).await;
    assert!(holds, "{}", story.next[0].address);
    cured
}

#[tokio::test]
async fn a_standstill_after_the_end_of_a_lease_did_not_cost_it() {
    let mut stories = Transcript::new().await;
    let address = format!("{LOCK}&{HELD}&think_ms=600&pause=buyer-1/write#1@50");
    stories.check(&address, Kind::Cause, "buyer-1, lease-granted").await;
    let address = format!("{LOCK}&think_ms=300&pauses=30&schedule=seeded&seed=25");
    stories.check(&address, Kind::Cause, "buyer-2 paused").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn of_two_standstills_the_one_is_told_that_let_the_next_holder_in() {
    let mut stories = Transcript::new().await;
    let address =
        format!("{LOCK}&{HELD}&think_ms=300&quantity=2&seed=1&pause=buyer-1/read#1@1,buyer-1/write#1@2000");
    stories.check(&address, Kind::Cause, "[21] buyer-1 paused").await;
    let address = format!("{LOCK}-fenced&{HELD}&seed=1&pause=buyer-1/fence#1@10,buyer-1/write#1");
    stories.check(&address, Kind::Protection, "buyer-1 fenced").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn the_headline_shows_which_lease_expired_among_three_buyers() {
    let mut stories = Transcript::new().await;
    let pauses = "pauses=25&pause=buyer-2/write#1@120,buyer-1/write#1@120,buyer-1/read#1@500";
    let (_, story) = stories.at(&format!("{LOCK}&buyers=3&quantity=4&think_ms=0&{pauses}&seed=329")).await;
    let first = story.cited(&story.why[0]);
    assert!(first.contains("lease-granted"), "{story:?}");
    assert!(story.has(Kind::Cause));
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_owner_who_crashed_has_nothing_to_notice() {
    let mut stories = Transcript::new().await;
    let address = "messages?strategy=partitioned&rebalance=1&crash=consumer-1/ack#1&seed=1";
    stories.check(address, Kind::Cause, "consumer-1 crashed, consumer-2 delivered").await;

    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn transfers_of_another_pattern_than_the_witness_may_break_all_the_same() {
    let mut stories = Transcript::full().await;
    let (_, story) =
        stories.at("concurrency?scenario=transfer&strategy=unprotected&orders=crossing&seed=1").await;
    assert_eq!(story.promise[0].outcome, Kept::HeldThisTime, "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn the_first_sentence_says_why_a_lease_kept_nobody_away() {
    let mut stories = Transcript::new().await;
    let (_, story) = stories.at(&format!("{LOCK}&{HELD}&pause=buyer-1/write#1")).await;
    assert_eq!(story.why[0].kind, Kind::Cause);
    assert!(story.cites(Kind::Cause, "buyer-1, lease-granted"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_standstill_before_a_lease_has_no_part_in_what_its_holder_reads() {
    let mut stories = Transcript::new().await;
    let address =
        format!("{LOCK}&buyers=3&purchases=2&quantity=2&pauses=25&crashes=15&schedule=seeded&seed=15");
    let story = stories.check(&address, Kind::Cause, "buyer-2 paused").await;
    assert!(!story.cites_anywhere("buyer-3 paused"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_session_that_ended_in_a_standstill_is_told_though_the_next_grant_comes_later() {
    let mut stories = Transcript::new().await;
    let address =
        format!("{LOCK}-fenced&quantity=5&pauses=30&crashes=15&engine.locks=raft&schedule=seeded&seed=47");
    stories.check(&address, Kind::Protection, "[12] buyer-2").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_seeded_run_is_not_told_as_a_live_one() {
    let mut stories = Transcript::new().await;
    let workload = "quantity=5&think_ms=300&pauses=25&crashes=15&engine.locks=raft&schedule=seeded&seed=0";
    stories.at(&format!("{LOCK}-fenced&{workload}")).await;

    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn the_first_cure_for_a_lease_is_its_fence() {
    let mut stories = Transcript::new().await;
    let address = format!("{LOCK}&buyers=3&quantity=5&think_ms=300&schedule=seeded&seed=48");
    let story = stories.check(&address, Kind::Cause, "lease-granted").await;
    let cured = cured(&mut stories, &story).await;
    assert!(cured.has(Kind::Protection), "{cured:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn trouble_before_a_read_strikes_the_cure_before_its_fence() {
    let mut stories = Transcript::new().await;
    for trouble in ["engine.locks=raft&cut-node=buyer-1/read#1", "pause=buyer-1/read#1@250&think_ms=100"] {
        let (holds, story) = stories.at(&format!("{LOCK}&{HELD}&{trouble}")).await;
        assert!(!holds, "{trouble}");
        let cured = cured(&mut stories, &story).await;
        assert!(cured.has(Kind::Protection), "{trouble}: {cured:?}");
    }
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_cure_without_a_commit_to_lose_is_put_to_the_test_by_a_crash() {
    let mut stories = Transcript::full().await;
    let address = "duplicates?strategy=inbox&effect=provider-call&engine.store=postgres&schedule=seeded";
    let (_, story) = stories.at(&format!("{address}&cut-database=consumer-1/commit#1")).await;
    let offer = &story.next[0];
    assert!(offer.address.contains("crash="), "{offer:?}");
    let cured = cured(&mut stories, &story).await;
    let is_about_charges = |about: &String| about == "no-double-charge";
    assert!(
        !cured.of_kind(Kind::Untested).flat_map(|sentence| &sentence.about).any(is_about_charges),
        "{cured:?}"
    );
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn the_change_of_owner_is_told_by_which_a_message_came_again() {
    let mut stories = Transcript::new().await;
    let address =
        "messages?strategy=partitioned&orders=1&steps=3&lost_acks=30&rebalance=1&pauses=20&schedule=seeded";
    stories
        .check(&format!("{address}&second_hop=by-step&seed=2"), Kind::Cause, "ack-lost, consumer-2 delivered")
        .await;
    let letters = "poisoned=30&deliveries_max=2&redrive=1&seed=71";
    stories.check(&format!("{address}&{letters}"), Kind::Cause, "[9] rebalanced").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_late_answer_is_told_where_a_deadline_passed_over_it() {
    let mut stories = Transcript::new().await;
    let address =
        "duplicates?strategy=idempotency-key&effect=provider-call&kept_ms=100&consumers=2&schedule=seeded";
    let late = "late-answer=consumer-1/call#1,consumer-2/call#1";
    stories.check(&format!("{address}&{late}"), Kind::Cause, "consumer-1 called, consumer-2 delivered").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn two_calls_that_set_an_amount_are_not_told_as_if_they_added_up() {
    let mut stories = Transcript::new().await;
    let address = "duplicates?strategy=natural&effect=provider-call&corrections=100&schedule=seeded";
    stories.check(&format!("{address}&lost-ack=payment-1/event#1"), Kind::Cause, "").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_change_that_was_made_twice_is_no_second_order() {
    let mut stories = Transcript::new().await;
    let address = "whole?strategy=outbox-alone&changes=1&lost-answer=customer-1/request#2&schedule=seeded";
    stories.check(address, Kind::Cause, "").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn the_crash_is_told_by_which_an_event_came_too_late() {
    let mut stories = Transcript::new().await;
    let stages = "strategy=stage-by-stage&handed_on=outbox&receipt=by-inbox&sequence=by-version";
    let address =
        format!("whole?{stages}&changes=2&services=2&doubled=40&crashes=8&schedule=seeded&seed=104");
    stories.check(&address, Kind::Cause, "[46], consumer-1").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_crash_does_not_keep_the_fence_from_being_offered() {
    let mut stories = Transcript::new().await;
    let (_, story) =
        stories.at(&format!("{LOCK}&{HELD}&pause=buyer-1/write#1&crash=buyer-2/release#1")).await;
    let offer = &story.next[0];
    assert!(story.fixes()[0] == "distributed-lock-fenced" && offer.address.contains("crash="), "{offer:?}");
}
