//! A story names the standstill, the change of owner or the wait that decided, and offers a cure that meets the same trouble.

use lab::story::{Kind, Story};

use crate::reasons::{says, told};

/// A lease without a fence.
const LOCK: &str = "concurrency?strategy=distributed-lock";
/// Its first buyer has the lease.
const HELD: &str = "schedule=recorded&choices=buyer-1/acquire#1";

async fn check(address: &str, kind: Kind, words: &str) -> Story {
    let (_, story) = told(address).await;
    assert!(says(&story, kind, words), "{address}: {:#?}", story.why);
    story
}

/// The story of the run that is offered first, which must hold.
async fn cured(story: &Story) -> Story {
    let address = story.next[0].address.trim_start_matches("/labs/").replace("%23", "#");
    let (holds, story) = told(&address).await;
    assert!(holds, "{address}");
    story
}

#[tokio::test]
async fn a_standstill_after_the_end_of_a_lease_did_not_cost_it() {
    let address = format!("{LOCK}&{HELD}&think_ms=600&pause=buyer-1/write#1@50");
    check(&address, Kind::Trouble, "The lease of buyer-1 had run out").await;
    let address = format!("{LOCK}&think_ms=300&pauses=30&schedule=seeded&seed=25");
    let story =
        check(&address, Kind::Trouble, "buyer-2 stood still for a while [7]. Its lease had run out").await;
    assert!(!says(&story, Kind::Trouble, "[16]. Its lease"), "{:#?}", story.why);
}

#[tokio::test]
async fn of_two_standstills_the_one_is_told_that_let_the_next_holder_in() {
    let address =
        format!("{LOCK}&{HELD}&think_ms=300&quantity=2&seed=1&pause=buyer-1/read#1@1,buyer-1/write#1@2000");
    check(&address, Kind::Trouble, "buyer-1 stood still for a while [21]").await;
    let address = format!("{LOCK}-fenced&{HELD}&seed=1&pause=buyer-1/fence#1@10,buyer-1/write#1");
    check(&address, Kind::Trouble, "[21]. Its lease ran out meanwhile").await;
}

#[tokio::test]
async fn the_first_sentence_names_no_holder_who_had_no_part() {
    let pauses = "pauses=25&pause=buyer-2/write#1@120,buyer-1/write#1@120,buyer-1/read#1@500";
    let (_, story) = told(&format!("{LOCK}&buyers=3&quantity=4&think_ms=0&{pauses}&seed=329")).await;
    let first = &story.why[0].text;
    assert!(first.contains("The lease of buyer-2 had run out") && !first.contains("buyer-1"), "{first}");
}

#[tokio::test]
async fn an_owner_who_crashed_has_nothing_to_notice() {
    let address = "messages?strategy=partitioned&rebalance=1&crash=consumer-1/ack#1&seed=1";
    let story = check(address, Kind::Trouble, "from consumer-1 to consumer-2").await;
    assert!(!says(&story, Kind::Trouble, "does not notice"), "{:#?}", story.why);
}

#[tokio::test]
async fn transfers_of_another_pattern_than_the_witness_may_break_all_the_same() {
    let (_, story) = told("concurrency?scenario=transfer&strategy=unprotected&orders=crossing&seed=1").await;
    assert!(
        story.promise[0].text.contains("may take other transfers, or another order"),
        "{:#?}",
        story.promise
    );
}

#[tokio::test]
async fn the_first_sentence_says_why_a_lease_kept_nobody_away() {
    let (_, story) = told(&format!("{LOCK}&{HELD}&pause=buyer-1/write#1")).await;
    assert!(story.why[0].text.contains("The lease of buyer-1 had run out"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_standstill_before_a_lease_has_no_part_in_what_its_holder_reads() {
    let address =
        format!("{LOCK}&buyers=3&purchases=2&quantity=2&pauses=25&crashes=15&schedule=seeded&seed=15");
    let story = check(&address, Kind::Trouble, "buyer-2 stood still").await;
    assert!(!says(&story, Kind::Trouble, "buyer-3 stood still"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_session_that_ended_in_a_standstill_is_told_though_the_next_grant_comes_later() {
    let address =
        format!("{LOCK}-fenced&quantity=5&pauses=30&crashes=15&engine.locks=raft&schedule=seeded&seed=47");
    check(&address, Kind::Trouble, "buyer-2 stood still for a while [7]. Its lease ran out meanwhile").await;
}

#[tokio::test]
async fn a_seeded_run_is_not_told_as_a_live_one() {
    let workload = "quantity=5&think_ms=300&pauses=25&crashes=15&engine.locks=raft&schedule=seeded&seed=0";
    let (_, story) = told(&format!("{LOCK}-fenced&{workload}")).await;
    assert!(!says(&story, Kind::Protection, "live run"), "{:#?}", story.why);
}

#[tokio::test]
async fn the_first_cure_for_a_lease_is_its_fence() {
    let address = format!("{LOCK}&buyers=3&quantity=5&think_ms=300&schedule=seeded&seed=48");
    let story = check(&address, Kind::Trouble, "only a fence").await;
    assert!(says(&cured(&story).await, Kind::Protection, "fence"), "{:#?}", story.next);
}

#[tokio::test]
async fn trouble_before_a_read_strikes_the_cure_before_its_fence() {
    for trouble in ["engine.locks=raft&cut-node=buyer-1/read#1", "pause=buyer-1/read#1@250&think_ms=100"] {
        let (holds, story) = told(&format!("{LOCK}&{HELD}&{trouble}")).await;
        assert!(!holds, "{trouble}");
        let cured = cured(&story).await;
        assert!(says(&cured, Kind::Protection, "fence"), "{trouble}: {:#?}", cured.why);
    }
}

#[tokio::test]
async fn a_cure_without_a_commit_to_lose_is_put_to_the_test_by_a_crash() {
    let address = "duplicates?strategy=inbox&effect=provider-call&engine.store=postgres&schedule=seeded";
    let (_, story) = told(&format!("{address}&cut-database=consumer-1/commit#1")).await;
    let offer = &story.next[0];
    assert!(offer.text.contains("crashes before") && !offer.title.contains("same bad luck"), "{offer:?}");
    assert!(!says(&cured(&story).await, Kind::Untested, "No double charge"));
}

#[tokio::test]
async fn the_change_of_owner_is_told_by_which_a_message_came_again() {
    let address =
        "messages?strategy=partitioned&orders=1&steps=3&lost_acks=30&rebalance=1&pauses=20&schedule=seeded";
    check(
        &format!("{address}&second_hop=by-step&seed=2"),
        Kind::Trouble,
        "from consumer-1 to consumer-2 [26]",
    )
    .await;
    let letters = "poisoned=30&deliveries_max=2&redrive=1&seed=71";
    check(&format!("{address}&{letters}"), Kind::Trouble, "from consumer-1 to consumer-2 [9]").await;
}

#[tokio::test]
async fn a_late_answer_is_told_where_a_deadline_passed_over_it() {
    let address =
        "duplicates?strategy=idempotency-key&effect=provider-call&kept_ms=100&consumers=2&schedule=seeded";
    let late = "late-answer=consumer-1/call#1,consumer-2/call#1";
    check(&format!("{address}&{late}"), Kind::Trouble, "consumer-1 was still waiting for the answer").await;
}

#[tokio::test]
async fn two_calls_that_set_an_amount_are_not_told_as_if_they_added_up() {
    let address = "duplicates?strategy=natural&effect=provider-call&corrections=100&schedule=seeded";
    check(&format!("{address}&lost-ack=payment-1/event#1"), Kind::Cause, "sets the amount").await;
}

#[tokio::test]
async fn a_change_that_was_made_twice_is_no_second_order() {
    let address = "whole?strategy=outbox-alone&changes=1&lost-answer=customer-1/request#2&schedule=seeded";
    check(address, Kind::Cause, "one change was made more than once").await;
}

#[tokio::test]
async fn the_crash_is_told_by_which_an_event_came_too_late() {
    let stages = "strategy=stage-by-stage&handed_on=outbox&receipt=by-inbox&sequence=by-version";
    let address =
        format!("whole?{stages}&changes=2&services=2&doubled=40&crashes=8&schedule=seeded&seed=104");
    check(&address, Kind::Cause, "[46], and consumer-1 was handed it").await;
}

#[tokio::test]
async fn a_crash_does_not_keep_the_fence_from_being_offered() {
    let (_, story) = told(&format!("{LOCK}&{HELD}&pause=buyer-1/write#1&crash=buyer-2/release#1")).await;
    let offer = &story.next[0];
    assert!(
        offer.title.starts_with("Distributed lock, fenced") && offer.address.contains("crash="),
        "{offer:?}"
    );
}
