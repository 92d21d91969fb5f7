//! Tests which fixes a story suggests; each of them was run, and kept the invariant that had broken.

use lab::story::Kept;

use crate::explained::Explained;
use crate::recorded;

fn story(name: &str) -> Explained {
    recorded::explain(recorded::entries("cures.jsonl", name), &recorded::catalog("cures.json"))
}

/// Checks the strategies of the suggested runs.
#[track_caller]
fn check(name: &str, expected: &[&str]) {
    assert_eq!(story(name).fixes(), expected, "{name}");
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_stories(
        "cures.jsonl",
        &recorded::catalog("cures.json"),
        Explained::full_text
    ));
}

#[test]
fn whoever_was_cut_off_is_offered_what_was_tried_with_crashes() {
    check("cut-off-from-the-broker", &["inbox"]);
}

#[test]
fn what_was_never_tried_with_crashes_is_no_cure_in_an_outage() {
    // “Broker window” was offered here, and charged twice.
    check("cut-off-for-long", &["inbox"]);
    assert!(!story("cut-off-for-long").next[0].address.contains("acknowledged="));
}

#[test]
fn another_strategy_s_order_is_no_test_for_what_was_never_tried_with_a_second_delivery() {
    // “Broker window” was offered here, too. In this order consumer-1 waits for so long that the broker hands its message out
    // again, and both consumers charge.
    check("handed-out-twice", &["inbox"]);
    let story = story("held-for-longer-than-the-broker-waits");
    let pledge = story.promise.iter().find(|pledge| pledge.outcome != Kept::Held).expect("it broke");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    assert!(pledge.text.contains("payment-2"), "{}", pledge.text);
}

#[test]
fn a_broken_promise_that_was_never_tried_with_crashes_blames_the_outage() {
    let story = story("charged-twice-after-an-outage");
    let pledge = story.promise.iter().find(|pledge| pledge.outcome != Kept::Held).expect("it broke");
    // It was called a bug here, and worth a report.
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
}

#[test]
fn no_cure_takes_the_trouble_away_where_another_lives_with_it() {
    // One relay instead of two would do, and nothing would be learnt of relays.
    check("two-relays-and-a-lost-confirmation", &["outbox-competing-by-key"]);
}

#[test]
fn a_cure_says_what_it_can_break_that_the_run_s_own_strategy_keeps() {
    let name = "redriven-after-a-later-event";
    check(name, &["outbox-alone"]);
    let (text, catalog) = (&story(name).next[0].text, recorded::catalog("cures.json"));
    for invariant in ["no-double-effect", "no-double-order", "order-kept-per-key"] {
        let card = catalog.invariants.iter().find(|card| card.name == invariant).expect("an invariant");
        assert!(text.contains(&card.title), "{invariant}: {text}");
    }
}

#[test]
fn a_standstill_before_a_write_is_no_trouble_of_one_who_finds_all_sold() {
    // buyer-2 moves first. Under a lock buyer-1 then finds nothing left, and never comes to the write before which it is to
    // stand still.
    check("stood-still-and-came-second", &["distributed-lock-fenced"]);
}
