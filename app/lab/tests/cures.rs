//! Recorded runs, and the cures that their stories offer: each was played, and kept what had been broken.

mod recorded;

use lab::story::{Kept, Step, Story, tell};

/// The story of a run, told with the promises that its scenario had when it was recorded.
fn story(name: &str) -> Story {
    let entries = recorded::entries("cures.jsonl", name);
    tell(&entries, &recorded::catalog("cures.json")).expect("a journal with a header")
}

/// What can be run next, by its titles; what is last sets strategies side by side.
fn check(name: &str, expected: &[&str]) -> Vec<Step> {
    let steps = story(name).next.into_iter().filter(|step| step.address.starts_with("/labs/"));
    let steps: Vec<Step> = steps.collect();
    let titles: Vec<&str> = steps.iter().map(|step| step.title.as_str()).collect();
    assert_eq!(titles, expected);
    steps
}

#[test]
fn whoever_was_cut_off_is_offered_what_was_tried_with_crashes() {
    check("cut-off-from-the-broker", &["Inbox on the same bad luck"]);
}

#[test]
fn what_was_never_tried_with_crashes_is_no_cure_in_an_outage() {
    // “Broker window” was offered here, and charged twice.
    check("cut-off-for-long", &["Inbox, “Acknowledged: after it is handled”, on the same bad luck"]);
}

#[test]
fn another_strategy_s_order_is_no_test_for_what_was_never_tried_with_a_second_delivery() {
    // “Broker window” was offered here, too. In this order consumer-1 waits for so long that the broker hands its message out
    // again, and both consumers charge.
    check("handed-out-twice", &["Inbox on the same bad luck"]);
    let story = story("held-for-longer-than-the-broker-waits");
    let pledge = story.promise.iter().find(|pledge| pledge.outcome != Kept::Held).expect("it broke");
    assert_eq!(
        pledge.text,
        "Promised to hold: duplicates are the publisher's own, and within the window. It broke, but the promise was never tried with a message that was handed out again (“payment-2”, entry 19)."
    );
}

#[test]
fn a_broken_promise_that_was_never_tried_with_crashes_blames_the_outage() {
    let story = story("charged-twice-after-an-outage");
    let pledge = story.promise.iter().find(|pledge| pledge.outcome != Kept::Held).expect("it broke");
    // It was called a bug here, and worth a report.
    assert_eq!(
        pledge.text,
        "Promised to hold: duplicates are the publisher's own, and within the window. It broke, but the promise was never tried with “Database outage lasts” at 100 ms."
    );
}

#[test]
fn no_cure_takes_the_trouble_away_where_another_lives_with_it() {
    // One relay instead of two would do, and nothing would be learnt of relays.
    check("two-relays-and-a-lost-confirmation", &["Outbox, claims by key, on the same bad luck"]);
}

#[test]
fn a_cure_says_what_it_can_break_that_the_run_s_own_strategy_keeps() {
    let steps = check("redriven-after-a-later-event", &["The outbox alone on the same bad luck"]);
    assert_eq!(
        steps[0].text,
        "Order and message in one transaction, a relay that sends; nothing else. But it can break “No double effect”, “No double order” and “Order kept per key”, which “Every stage protected” keeps."
    );
}

#[test]
fn a_standstill_before_a_write_is_no_trouble_of_one_who_finds_all_sold() {
    // buyer-2 moves first. Under a lock buyer-1 then finds nothing left, and never comes to the write before which it is to
    // stand still.
    check("stood-still-and-came-second", &["Distributed lock, fenced, in the same order"]);
}
