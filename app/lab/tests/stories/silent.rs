//! Tests that a story cites the fault that did the damage.

use lab::story::{Count, Counted, Kind};

use crate::explained::Explained;
use crate::recorded::{self, citations};

fn story(name: &str) -> Explained {
    recorded::explain(recorded::entries("silent.jsonl", name), &recorded::catalog("promises.json"))
}

/// Checks the entries that each sentence of a kind cites.
#[track_caller]
fn check(name: &str, kind: Kind, expected: &[&str]) {
    assert_eq!(citations(&story(name), kind), expected, "{name}");
}

/// Checks the entries that the verdict cites for a broken invariant.
#[track_caller]
fn check_evidence(name: &str, invariant: &str, expected: &[u64]) {
    assert_eq!(recorded::evidence(&story(name).entries, invariant), expected, "{name}");
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_stories(
        "silent.jsonl",
        &recorded::catalog("promises.json"),
        Explained::why_text
    ));
}

#[test]
fn a_row_that_nobody_can_read_holds_up_all_later_orders_in_the_log() {
    check(
        "one-row-holds-up-the-log",
        Kind::Trouble,
        &["[21] relay stored, [41] person stored, [47] relay published"],
    );
}

#[test]
fn of_two_who_stood_still_each_is_told_who_did_harm_by_it() {
    check(
        "two-stood-still",
        Kind::Trouble,
        &["[10] consumer-2 paused", "[13] consumer-2 delivered, [15] consumer-1 paused"],
    );
    check(
        "two-lost-their-leases",
        Kind::Trouble,
        &[
            "[26] buyer-2 lease-granted, [35] buyer-2 paused",
            "[19] buyer-1 lease-granted, [29] buyer-3 paused, [32] buyer-3 wrote",
        ],
    );
}

#[test]
fn a_relay_that_stood_still_between_two_rows_was_late_with_the_second_one() {
    check(
        "relay-stood-still-between-two-rows",
        Kind::Trouble,
        &["[43] relay-2 paused", "[18] relay-2 claimed, [33] relay-1 claimed"],
    );
}

#[test]
fn a_standstill_for_which_a_request_was_carried_out_again_is_told_beside_that() {
    check(
        "consumer-stood-still-before-the-acknowledgement",
        Kind::Trouble,
        &["[13] consumer-2 delivered, [29] consumer-1 paused"],
    );
}

#[test]
fn a_standstill_before_the_first_read_did_no_harm() {
    check("stood-still-before-it-read", Kind::Trouble, &[]);
}

#[test]
fn of_several_lost_writes_one_is_told_and_all_are_counted() {
    let name = "three-buyers";
    check(name, Kind::Cause, &["[6] buyer-3 read, [10] buyer-1 wrote, [13] buyer-3 wrote"]);
    assert_eq!(story(name).why[0].counts, [Count { of: Counted::Overlaps, times: 2 }]);
}

#[test]
fn an_event_that_the_view_lacks_is_told_with_what_made_it_late_and_who_came_first() {
    let invariant = "final-view-correct";
    check_evidence("held-back-and-left-aside", invariant, &[4, 5, 9, 13, 15]);
    check(
        "held-back-and-left-aside",
        Kind::Cause,
        &[
            "[4] network tray, [5] publisher published, [9] consumer-2 stored, [13] consumer-2 looked, [15] final-read",
            "[3] publisher published, [4] network tray, [11] consumer-2 delivered, [13] consumer-2 looked, [15] final-read",
        ],
    );
    check_evidence("in-hand-and-left-aside", invariant, &[4, 6, 9, 10, 13]);
    check(
        "in-hand-and-left-aside",
        Kind::Cause,
        &[
            "[4] consumer-2 delivered, [6] publisher published, [9] consumer-1 stored, [10] consumer-2 looked, [13] final-read",
            "[3] publisher published, [4] consumer-2 delivered, [10] consumer-2 looked, [13] final-read",
        ],
    );
}

#[test]
fn an_acknowledgement_that_was_lost_in_an_outage_is_told_with_the_outage() {
    check("broker-out-of-reach", Kind::Trouble, &["[6] outage-began, [12] consumer-1 ack-lost"]);
}

#[test]
fn two_who_had_one_event_in_hand_are_told_with_the_network_that_delivered_it_twice() {
    let name = "delivered-twice-at-once";
    check_evidence(name, "no-double-effect", &[8, 9, 10, 12, 14, 64]);
    let story = story(name);
    assert!(story.cites(Kind::Cause, "[9] network tray, [10] consumer-1 delivered, [12] consumer-2 stored, [14] consumer-1 stored, [64] final-read"), "{story:?}");
}

#[test]
fn a_row_that_was_mended_and_that_no_relay_looked_for_is_left_for_that() {
    let name = "mended-when-no-relay-looked";
    check_evidence(name, "outbox-drained", &[7, 16, 23, 32, 33]);
    check(
        name,
        Kind::Cause,
        &[
            "[6] service-1 stored, [16] relay stored, [32] person stored, [33] final-read",
            "[7] service-1 stored, [16] relay stored, [23] relay published, [32] person stored, [33] final-read",
        ],
    );
}

#[test]
fn whoever_did_not_reach_the_broker_is_told_to_have_been_late_for_that() {
    let name = "publisher-out-of-reach";
    check_evidence(name, "order-kept-per-key", &[10, 14, 37, 48, 51, 62]);
    check(
        name,
        Kind::Cause,
        &[
            "[10] service-1 stored, [14] service-1 unreachable, [37] service-2 published, [48] warehouse stored, [51] service-1 published, [62] warehouse stored",
        ],
    );
}

#[test]
fn a_publication_that_came_again_is_told_with_the_confirmation_that_was_lost() {
    check(
        "confirmation-lost-and-forgotten",
        Kind::Trouble,
        &["[4] publisher confirm-lost, [11] publisher published"],
    );
}

#[test]
fn a_standstill_in_a_transaction_keeps_others_from_their_answers() {
    check(
        "stood-still-with-a-lock",
        Kind::Trouble,
        &["[19] service-1 blocked, [21] customer-2 no-answer, [23] consumer-1 paused"],
    );
}

#[test]
fn whoever_hands_on_what_the_network_delivered_twice_did_not_publish_it_again_by_itself() {
    let name = "forwarder-was-handed-it-twice";
    check_evidence(name, "final-view-correct", &[11, 29, 36, 38]);
    check(
        name,
        Kind::Cause,
        &[
            "[11] publisher published, [29] consumer-2 stored, [36] consumer-2 stored, [38] final-read",
            "[23] network tray, [29] consumer-2 stored, [30] forwarder delivered, [36] consumer-2 stored",
        ],
    );
}

#[test]
fn a_row_that_was_committed_behind_the_relay_is_told_with_the_writer_that_stood_still() {
    let name = "committed-behind-the-relay";
    check_evidence(name, "no-event-lost", &[8, 15, 25, 28]);
    check(
        name,
        Kind::Cause,
        &[
            "[8] service-1 stored, [15] relay published, [25] service-1 committed, [28] final-read",
            "[9] service-1 stored, [15] relay published, [25] service-1 committed, [28] final-read",
        ],
    );
    check(name, Kind::Trouble, &["[24] service-1 paused"]);
}

#[test]
fn a_lease_that_ran_out_between_a_write_and_its_commit_is_told() {
    check(
        "ran-out-before-the-commit",
        Kind::Trouble,
        &["[16] buyer-2 lease-granted, [21] buyer-1 paused, [22] buyer-1 committed"],
    );
}
