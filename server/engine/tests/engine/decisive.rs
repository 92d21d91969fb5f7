//! A story tells what decided a run, also where that is no mishap, or lies outside the evidence.

use crate::reasons::told;

/// Two consumers, in an order that follows.
const TWO: &str = "consumers=2&schedule=recorded&choices=publisher/publish#1,consumer-1/receive#1";

async fn why(address: &str) -> String {
    told(&format!("{address}&seed=1")).await.1.why.into_iter().map(|sentence| sentence.text + "\n").collect()
}

async fn check(address: &str, words: &str) {
    let why = why(address).await;
    assert!(why.contains(words), "{address}: {why}");
}

#[tokio::test]
async fn a_slow_consumer_loses_its_message_by_the_deadline() {
    let address = format!(
        "duplicates?strategy=none&{TWO},consumer-2/receive#1,consumer-2/receive#2,consumer-2/charge#1"
    );
    check(&address, "consumer-1 was handed payment-1 [4] and had not acknowledged it by the deadline").await;
}

#[tokio::test]
async fn nobody_is_called_slow_where_something_else_brought_the_message_again() {
    for trouble in
        ["crash=consumer-1/ack#1", "lost-confirm=publisher/publish#1", "double-message=payment-1/event#1"]
    {
        let why = why(&format!("duplicates?strategy=none&{TWO}&{trouble}")).await;
        assert!(why.contains("more is charged") && !why.contains("deadline"), "{trouble}: {why}");
    }
}

#[tokio::test]
async fn a_conflict_is_not_taken_for_a_duplicate_that_was_recognised() {
    let slow =
        format!("{TWO},consumer-1/look#1,consumer-2/receive#1,consumer-2/receive#2,consumer-2/charge#1");
    check(&format!("duplicates?strategy=version-gate-reread&{slow}"), "recognises no duplicate").await;
    check("duplicates?strategy=version-gate&crash=consumer-1/ack#1", "its statement looks for that itself")
        .await;
}

#[tokio::test]
async fn an_amount_that_is_only_late_overwrites_a_newer_one() {
    let address = "duplicates?strategy=natural&consumers=2&corrections=100&late-message=payment-1/event#1";
    check(address, "The older request was handled last").await;
}

const OUTBOX: &str = "outbox?orders=1&services=1&changes=1&keeps_inbox=0";

#[tokio::test]
async fn a_relay_that_dies_within_a_batch_has_published_what_it_sends_again() {
    let address = format!("{OUTBOX}&strategy=outbox-polling&mark_together=1&crash=relay/publish#2");
    check(&address, "relay had published order-1.placed").await;
}

#[tokio::test]
async fn a_mended_row_lies_behind_the_last_number() {
    check(&format!("{OUTBOX}&strategy=outbox-last-id&poison=1"), "person mended order-1.placed").await;
}

#[tokio::test]
async fn of_two_standstills_the_one_is_told_over_which_a_claim_ran_out() {
    let address = format!(
        "{OUTBOX}&strategy=outbox-competing-leases&engine.store=postgres&relays=2&relay_batch=1\
         &pause=relay-1/publish#1,relay-2/publish#2"
    );
    check(&address, "relay-2 had stood still with it").await;
}

const MESSAGES: &str = "messages?orders=1&steps=3&consumers=2&held_back=0";

#[tokio::test]
async fn who_looked_first_and_wrote_late_has_forgotten_nothing() {
    let address = format!("{MESSAGES}&strategy=version-read-first&pause=consumer-1/apply#1");
    check(&address, "that write itself does not check").await;
}

#[tokio::test]
async fn the_view_may_have_gone_on_since_the_buffer_gave_up() {
    let address =
        format!("{MESSAGES}&strategy=version-buffer&buffer_ms=10&deltas=1&late-message=order-1/event#1");
    check(&address, "at version 2 or later already").await;
}

#[tokio::test]
async fn who_gave_an_event_back_is_named_where_another_one_left_it() {
    let address =
        format!("{MESSAGES}&strategy=version-requeue&deliveries_max=2&late-message=order-1/event#1");
    check(&address, "consumer-1 gave it back [15], and consumer-2 left the view").await;
}

#[tokio::test]
async fn an_outbox_that_drained_after_a_crash_loop_is_not_told_as_a_plain_success() {
    let address = "outbox?strategy=outbox-polling&services=3&orders=2&changes=2&relay_killed_ms=10";
    check(&format!("{address}&mark_together=1"), "relay was in a crash loop").await;
    assert!(!why(address).await.contains("crash loop"), "a mark for each row is progress");
}

#[tokio::test]
async fn a_relay_that_dies_before_it_comes_to_send_is_in_a_crash_loop_too() {
    for lives_ms in [1, 3] {
        let address = "outbox?strategy=outbox-notify&engine.store=postgres&orders=2&seed=1";
        check(&format!("{address}&relay_killed_ms={lives_ms}"), "relay was in a crash loop").await;
    }
}
