//! Tests that the cause of a broken invariant cites the right entries when several things went wrong.

use lab::checks;
use lab::story::Kind;

use crate::explained::Explained;
use crate::recorded::{self, citations};

fn story(name: &str) -> Explained {
    recorded::explain(recorded::entries("causes.jsonl", name), &recorded::catalog("promises.json"))
}

fn evidence(name: &str, invariant: &str) -> Vec<u64> {
    recorded::evidence(&story(name).entries, invariant)
}

/// Checks the entries that the cause of a broken invariant cites.
#[track_caller]
fn check(name: &str, invariant: &str, expected: &str) {
    let story = story(name);
    let cause = story.of_kind(Kind::Cause).find(|cause| cause.about.iter().any(|about| about == invariant));
    assert_eq!(story.cited(cause.expect("a cause")), expected, "{name}: {story:?}");
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_stories(
        "causes.jsonl",
        &recorded::catalog("promises.json"),
        Explained::why_text
    ));
}

#[test]
fn the_evidence_ends_with_what_shows_the_damage_however_much_there_is_to_tell() {
    let name = "late-and-numbered-anew";
    assert_eq!(evidence(name, "final-view-correct").last(), Some(&25));
    assert_eq!(evidence(name, "no-event-lost").last(), Some(&25));
    check(
        name,
        "final-view-correct",
        "[4] publisher published, [7] publisher published, [16] consumer-1 stored, [25] final-read",
    );
}

#[test]
fn a_dead_letter_whose_event_is_in_the_view_is_not_blamed_for_what_that_shows() {
    check(
        "looked-before-the-other-wrote",
        "final-view-correct",
        "[4] publisher published, [7] consumer-1 looked, [9] consumer-2 stored, [10] consumer-1 stored, [15] final-read",
    );
    let story = story("applied-and-put-aside");
    assert!(story.next.iter().all(|step| !step.address.contains("redrive=1")), "{story:?}");
    insta::assert_snapshot!(story.full_text());
}

#[test]
fn a_delivery_that_was_lost_explains_the_next_one_and_none_after_that() {
    check(
        "lost-once-and-not-acknowledged",
        "view-never-goes-back",
        "[8] consumer-1 ack-lost, [11] consumer-1 stored, [13] consumer-1 delivered, [14] consumer-1 stored",
    );
    check(
        "lost-once-and-redriven",
        "view-never-goes-back",
        "[14] consumer-1 stored, [19] operator redriven, [20] consumer-1 delivered, [21] consumer-1 stored",
    );
}

#[test]
fn the_event_that_the_view_lacks_is_the_one_that_is_said_to_have_been_turned_away() {
    check(
        "turned-away-before-a-second-delivery",
        "final-view-correct",
        "[4] publisher published, [5] publisher published, [13] consumer-1 stored, [18] final-read",
    );
}

#[test]
fn a_payment_that_was_tried_twice_is_told_by_the_try_that_took_the_money() {
    check(
        "paid-at-the-first-try",
        "nobody-charged-for-nothing",
        "[3] coordinator-1 operation-began, [4] coordinator-1 stored, [5] coordinator-1 stored, [10] coordinator-1 crashed, [13] final-read",
    );
}

#[test]
fn an_event_that_was_in_hand_since_before_the_newer_one_did_not_come_once_more() {
    check(
        "in-hand-all-the-time",
        "order-kept-per-key",
        "[170] consumer-3 stored, [189] consumer-1 delivered, [197] consumer-3 stored, [223] consumer-1 stored",
    );
}

#[test]
fn an_event_that_the_network_held_back_is_told_to_have_been_overtaken_for_that() {
    check(
        "held-back-in-the-shop",
        "order-kept-per-key",
        "[6] service-1 stored, [8] service-1 published, [9] network tray, [17] service-1 published, [21] consumer-1 stored, [24] consumer-1 stored",
    );
}

#[test]
fn an_event_whose_service_never_heard_of_its_commit_is_lost_for_that() {
    let name = "commit-unheard";
    assert_eq!(evidence(name, "no-event-lost"), [5, 6, 9]);
    check(name, "no-event-lost", "[5] service-1 stored, [6] service-1 cut-off, [9] final-read");
}

#[test]
fn on_sqlite_a_lost_answer_to_a_commit_is_said_to_have_had_no_effect() {
    let story = story("commit-heard-on-sqlite");
    assert!(story.cites(Kind::Untested, "[1] header"), "{story:?}");
}

#[test]
fn a_first_copy_that_came_last_is_told_with_what_delayed_it() {
    let name = "first-copy-lost-and-charged-last";
    assert_eq!(evidence(name, "no-double-charge").last(), Some(&18));
    check(
        name,
        "no-double-charge",
        "[3] publisher published, [5] network tray, [11] consumer-1 stored, [14] consumer-1 pruned, [16] consumer-1 stored, [18] final-read",
    );
}

#[test]
fn of_several_who_stood_before_a_lock_nobody_is_said_to_hold_it() {
    let story = story("several-before-one-lock");
    assert!(story.cites(Kind::Protection, "[19] buyer-5 blocked"), "{story:?}");
}

#[test]
fn a_row_that_was_committed_after_the_relay_had_looked_was_not_passed_over() {
    let name = "relay-crashed-before-it-looked";
    assert_eq!(evidence(name, "no-event-lost"), [28, 29, 36, 55]);
    check(
        name,
        "no-event-lost",
        "[28] service-1 stored, [29] service-1 stored, [36] relay crashed, [55] final-read",
    );
}

#[test]
fn a_row_waits_in_the_outbox_for_what_stopped_a_relay_and_not_for_what_others_met() {
    // The warehouse crashes last of all.
    check(
        "relay-crashed-before-it-looked",
        "outbox-drained",
        "[29] service-1 stored, [31] relay published, [36] relay crashed, [55] final-read",
    );
    // The service that crashes has nothing to do with the row.
    check(
        "crashed-before-another-order",
        "outbox-drained",
        "[11] service-2 stored, [17] relay stored, [19] person stored, [79] final-read",
    );
}

#[test]
fn a_phantom_whose_transaction_the_engine_refused_is_told_with_the_refusal() {
    let name = "refused-after-it-was-published";
    assert_eq!(evidence(name, "no-phantom"), [19, 20, 24, 27, 34]);
    check(
        name,
        "no-phantom",
        "[19] service-1 published, [20] warehouse delivered, [24] service-1 engine-refused, [27] service-1 rolled-back, [34] final-read",
    );
}

#[test]
fn an_event_behind_one_that_nobody_could_handle_is_not_said_to_have_been_written_over() {
    let name = "behind-another-order";
    assert_eq!(evidence(name, "final-view-correct"), [5, 33, 34, 35]);
    check(
        name,
        "final-view-correct",
        "[5] publisher published, [33] consumer-1 nacked, [34] consumer-1 stuck, [35] final-read",
    );
}

/// Checks the entries that the only sentence about a fault cites.
#[track_caller]
fn check_trouble(name: &str, expected: &str) {
    assert_eq!(citations(&story(name), Kind::Trouble), [expected], "{name}");
}

#[test]
fn a_standstill_for_which_a_message_was_handed_out_again_is_told_beside_the_breach() {
    check_trouble(
        "stood-still-before-the-acknowledgement",
        "[14] consumer-2 delivered, [17] consumer-1 paused",
    );
    check_trouble("stood-still-before-three-breaches", "[10] consumer-2 delivered, [13] consumer-1 paused");
}

#[test]
fn a_standstill_for_which_a_customer_asked_again_is_told_beside_the_double_order() {
    check_trouble("service-stood-still", "[7] customer-1 no-answer, [9] service-1 paused");
}

#[test]
fn a_message_that_nobody_can_read_is_called_unreadable() {
    let name = "unreadable-in-its-partition";
    check(
        name,
        "final-view-correct",
        "[4] publisher published, [28] consumer-1 nacked, [29] consumer-1 stuck, [30] final-read",
    );
    check(
        name,
        "no-event-lost",
        "[3] publisher published, [27] consumer-1 delivered, [28] consumer-1 nacked, [29] consumer-1 stuck, [30] final-read",
    );
    check(
        "unreadable-in-the-shop",
        "every-event-acted-upon",
        "[8] service-1 published, [33] consumer-1 delivered, [34] consumer-1 nacked, [35] consumer-1 stuck, [36] final-read",
    );
}

#[test]
fn a_transfer_that_read_before_the_commit_has_not_seen_what_it_writes_over() {
    let name = "read-before-the-commit";
    assert_eq!(evidence(name, "money-conserved"), [2, 11, 12, 21, 30]);
    check(
        name,
        "money-conserved",
        "[11] teller-3 wrote, [12] teller-1 read, [21] teller-1 wrote, [30] final-read",
    );
}

#[test]
fn an_order_that_was_committed_before_the_slot_was_made_is_lost_for_that() {
    let name = "slot-made-after-the-commit";
    assert_eq!(evidence(name, "no-event-lost"), [6, 8, 10, 12]);
    check(
        name,
        "no-event-lost",
        "[6] service-1 stored, [8] service-1 committed, [10] relay note, [12] final-read",
    );
    check(
        name,
        "outbox-drained",
        "[7] service-1 stored, [8] service-1 committed, [10] relay note, [12] final-read",
    );
}

#[test]
fn whoever_hands_on_what_it_is_handed_twice_is_not_the_one_who_sent_it_again() {
    let name = "sent-twice-and-handed-on";
    assert_eq!(evidence(name, "none-applied-twice"), [3, 4, 9, 11, 18]);
    check(
        name,
        "none-applied-twice",
        "[4] publisher confirm-lost, [9] consumer-1 stored, [11] publisher published, [18] consumer-1 stored",
    );
    check(
        "sent-twice-and-handed-on-late",
        "view-never-goes-back",
        "[6] publisher published, [20] consumer-1 stored, [22] consumer-1 delivered, [23] consumer-1 stored",
    );
}

#[test]
fn whoever_published_its_event_is_not_said_to_have_published_nothing_as_well() {
    check(
        "outsider-who-published-nothing",
        "no-event-lost",
        "[9] service-1 published, [14] outsider stored, [17] final-read",
    );
}

#[test]
fn a_latest_event_that_nobody_could_read_is_why_the_view_lacks_it() {
    check(
        "latest-event-unreadable",
        "final-view-correct",
        "[5] publisher published, [74] consumer-2 nacked, [78] consumer-1 stuck, [82] final-read",
    );
}

#[test]
fn an_event_that_was_turned_away_before_its_acknowledgement_was_lost_came_late_for_another_reason() {
    let name = "turned-away-before-its-acknowledgement-was-lost";
    check(
        name,
        "final-view-correct",
        "[4] network tray, [5] publisher published, [11] consumer-1 stored, [18] final-read",
    );
    check(
        name,
        "no-event-lost",
        "[3] publisher published, [4] network tray, [7] consumer-1 stored, [10] consumer-1 delivered, [11] consumer-1 stored, [18] final-read",
    );
    check(
        "looked-before-its-acknowledgement-was-lost",
        "no-event-lost",
        "[3] publisher published, [4] network tray, [11] consumer-1 delivered, [13] consumer-1 looked, [19] final-read",
    );
}

#[test]
fn an_event_of_which_the_network_held_back_each_copy_is_told_to_have_been_overtaken_for_that() {
    check(
        "both-copies-held-back",
        "order-kept-per-key",
        "[6] service-1 stored, [8] service-1 published, [9] network tray, [21] service-1 published, [24] consumer-1 stored, [28] consumer-1 stored",
    );
}

#[test]
fn a_call_without_an_answer_is_part_of_the_cause_only_where_a_later_one_had_none_either() {
    let invariant = "nobody-charged-for-nothing";
    assert_eq!(evidence("paid-at-the-first-try", invariant), [3, 4, 5, 10, 13]);
    assert_eq!(evidence("reached-the-warehouse-at-last", invariant), [3, 8, 9, 10, 13]);
    check(
        "crashed-before-it-saw-the-payment",
        invariant,
        "[3] coordinator-1 operation-began, [4] coordinator-1 stored, [5] coordinator-1 stored, [6] coordinator-1 no-answer, [9] coordinator-1 crashed, [12] final-read",
    );
}

#[test]
fn accounts_that_were_below_zero_only_on_the_way_are_not_said_to_be_so_by_the_postings() {
    let name = "lost-update-below-on-the-way";
    assert_eq!(evidence(name, "joint-limit-kept"), [2, 11, 16, 17, 19]);
    let verdict = checks::judge(&story(name).entries);
    let found = &verdict.on("joint-limit-kept").expect("it is judged").found;
    assert!(found.contains("-20"), "{found}");
    insta::assert_snapshot!(found);
    check(
        name,
        "joint-limit-kept",
        "[11] teller-1 read, [16] teller-2 wrote, [17] teller-2 wrote, [19] teller-1 wrote",
    );
}

#[test]
fn a_lost_update_between_two_accounts_of_one_person_is_not_told_as_write_skew() {
    check(
        "lost-update-between-two-accounts",
        "joint-limit-kept",
        "[8] teller-2 read, [11] teller-1 wrote, [13] teller-1 wrote, [18] teller-2 wrote",
    );
}
