//! Tests what a story credits when little or nothing broke: a protection, a crash or luck.

use lab::catalog::{Catalog, StrategyCard};
use lab::story::{Kept, Kind};

use crate::explained::Explained;
use crate::recorded;

/// A catalog with the invariants and one strategy that uses leases.
fn catalog() -> Catalog {
    let card = StrategyCard {
        name: "distributed-lock".into(),
        scenarios: vec!["stock".into()],
        title: String::new(),
        idea: String::new(),
        costs: String::new(),
        fails: String::new(),
        mistake: false,
        retries: false,
        units_max: None,
        leases: true,
        messages: false,
        unused: Vec::new(),
        promises: Vec::new(),
        source: String::new(),
        source_path: String::new(),
    };
    Catalog { strategies: vec![card], ..recorded::bare_catalog() }
}

fn story(name: &str) -> Explained {
    recorded::explain(recorded::entries("held.jsonl", name), &catalog())
}

/// Checks that a sentence of this kind cites these entries.
#[track_caller]
fn check(name: &str, kind: Kind, cited: &str) {
    let story = story(name);
    assert!(story.cites(kind, cited), "{name}: {story:?}");
}

/// Checks that the story has these kinds of sentences and no others, in this order.
#[track_caller]
fn check_kinds(name: &str, expected: &[Kind]) {
    let story = story(name);
    assert_eq!(
        story.why.iter().map(|sentence| sentence.kind).collect::<Vec<_>>(),
        expected,
        "{name}: {story:?}"
    );
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_stories("held.jsonl", &catalog(), Explained::why_text));
}

#[test]
fn a_parcel_that_was_sent_is_the_damage_where_the_money_was_given_back() {
    check(
        "parcel-sent-and-unpaid",
        Kind::Cause,
        "[8] coordinator-1 stored, [10] coordinator-1 stored, [12] final-read",
    );
}

#[test]
fn whoever_writes_past_a_partition_takes_no_turn_in_it() {
    check("outsider-past-the-queue", Kind::Untested, "[5] outsider read, [7] outsider wrote");
    check_kinds("outsider-past-the-queue", &[Kind::Untested]);
    check("two-in-turn", Kind::Protection, "[8] outsider wrote");
}

#[test]
fn what_a_lock_kept_away_is_not_called_luck() {
    check("row-locked", Kind::Untested, "[10] buyer-1 committed");
    check_kinds("row-locked", &[Kind::Untested]);
}

#[test]
fn a_lock_by_name_keeps_away_only_those_who_ask_for_it() {
    check("lock-by-name", Kind::Untested, "[7] buyer-1 locked, [11] buyer-1 committed, [15] outsider wrote");
}

#[test]
fn a_write_that_was_never_committed_came_between_nobodys_read_and_write() {
    check(
        "never-committed",
        Kind::Untested,
        "[7] buyer-2 read, [11] buyer-1 wrote, [12] buyer-1 crashed, [15] buyer-2 wrote",
    );
    check_kinds("never-committed", &[Kind::Trouble, Kind::Protection, Kind::Untested]);
}

#[test]
fn a_lease_is_said_to_have_run_out_only_where_it_did() {
    check("lease-run-out-alone", Kind::Trouble, "[4] buyer-1 lease-granted, [5] buyer-1 paused");
    check("lease-outlasts-a-pause", Kind::Trouble, "[15] buyer-1 paused");
    check("outsider-stood-still", Kind::Trouble, "[23] outsider paused");
}

#[test]
fn a_transaction_with_one_snapshot_is_shown_its_first_look_again_whatever_was_committed() {
    check(
        "same-state-twice",
        Kind::Protection,
        "[5] session-1 found, [6] session-2 wrote, [7] session-1 found",
    );
    check(
        "committed-state-alone",
        Kind::Protection,
        "[5] session-1 found, [6] session-2 wrote, [7] session-1 found",
    );
}

#[test]
fn a_refusal_names_the_one_reason_that_postgresql_gave() {
    check("row-changed", Kind::Protection, "[14] buyer-2 engine-refused");
    check("no-serial-order", Kind::Protection, "[12] session-2 engine-refused");
}

#[test]
fn whoever_is_not_shown_what_another_one_takes_back_was_protected_and_not_merely_lucky() {
    check("aborted-write", Kind::Protection, "[5] session-1 wrote, [6] session-2 read");
}

#[test]
fn a_saga_that_was_left_open_is_told_to_have_been_taken_up_again_from_its_log() {
    check("saga-taken-up", Kind::Protection, "[10] coordinator-1 claimed, [11] coordinator-1 stored");
}

#[test]
fn whoever_never_heard_of_its_commit_had_trouble() {
    check("commit-not-heard", Kind::Trouble, "[7] service-1 cut-off");
    check_kinds("commit-not-heard", &[Kind::Trouble, Kind::Untested, Kind::Untested]);
}

#[test]
fn an_event_that_was_handled_at_the_second_try_put_to_the_test_that_none_is_lost() {
    let story = story("failed-and-handled-again");
    let back = story.why.iter().find(|sentence| sentence.entries.contains(&6)).expect("the nack is cited");
    assert!(back.about.iter().any(|name| name == "no-event-lost"), "{story:?}");
    check_kinds("failed-and-handled-again", &[Kind::Trouble, Kind::Protection]);
}

#[test]
fn a_view_is_not_blamed_on_an_event_that_only_waited_for_one_that_nobody_can_read() {
    check(
        "behind-one-unread",
        Kind::Cause,
        "[70] consumer-1 nacked, [74] consumer-1 stored, [77] consumer-1 stuck",
    );
    check_kinds("behind-one-unread", &[Kind::Cause, Kind::Cause]);
}

#[test]
fn a_charge_whose_amount_was_raised_is_not_told_as_a_second_charge() {
    check("raised-again", Kind::Cause, "[9] consumer-1 looked, [10] consumer-1 stored");
}

#[test]
fn a_copy_that_was_in_hand_before_the_first_charge_did_not_come_once_more() {
    check("charged-at-once", Kind::Cause, "[5] consumer-1 delivered, [8] consumer-1 stored");
    check_kinds("charged-at-once", &[Kind::Cause]);
}

#[test]
fn a_hardship_that_never_came_is_said_to_have_changed_nothing() {
    check("never-came", Kind::Untested, "[1] header");
}

#[test]
fn a_lease_that_one_relay_was_refused_kept_the_order_of_events() {
    check("lease-of-a-relay", Kind::Protection, "[20] relay-1 lease-refused");
}

#[test]
fn a_run_in_which_nobody_crashed_says_no_more_than_what_it_did_not_show() {
    let story = story("cured-and-untried");
    let about = ["no-event-lost", "no-phantom", "outbox-drained"];
    assert!(story.of_kind(Kind::Untested).any(|sentence| sentence.about == about), "{story:?}");
}

#[test]
fn a_newer_event_that_a_false_clock_turned_away_is_a_caveat_and_no_protection() {
    let name = "turned-away-by-a-false-clock";
    check(name, Kind::Caveat, "[10] consumer-1 stored");
    assert!(!story(name).has(Kind::Protection), "{:?}", story(name));
}

#[test]
fn a_lease_that_ran_out_is_not_blamed_for_what_an_outsider_replaced() {
    let story = story("lease-of-a-victim");
    assert!(story.has(Kind::Cause) && !story.has(Kind::Trouble), "{story:?}");
}

#[test]
fn a_standstill_in_which_nobody_else_did_anything_is_not_told_beside_a_breach() {
    let story = story("standstill-without-a-part");
    assert!(story.has(Kind::Cause) && !story.has(Kind::Trouble), "{story:?}");
}

#[test]
fn an_insert_into_the_inbox_that_the_engine_refused_kept_a_payment_from_being_charged_twice() {
    check(
        "refused-by-the-inbox",
        Kind::Protection,
        "[10] consumer-1 blocked, [13] consumer-1 engine-refused",
    );
}

#[test]
fn whoever_gives_up_after_its_commit_is_not_said_to_have_done_nothing() {
    check(
        "gave-up-after-its-commit",
        Kind::Trouble,
        "[8] service-1 committed, [11] service-1 operation-ended",
    );
    check_kinds(
        "gave-up-after-its-commit",
        &[Kind::Trouble, Kind::Trouble, Kind::Protection, Kind::Untested],
    );
    check("gave-up-with-nothing", Kind::Trouble, "[14] buyer-2 operation-ended");
}

#[test]
fn of_a_run_that_was_cut_off_no_invariant_is_said_to_have_held() {
    check("cancelled-and-undecided", Kind::Undecided, "[9] interrupted");
    check_kinds("cancelled-and-undecided", &[Kind::Undecided]);
    assert!(story("cancelled-and-undecided").promise.iter().all(|pledge| pledge.outcome == Kept::Undecided));
}

#[test]
fn it_is_luck_that_nobody_came_between_only_where_somebody_else_wanted_that_row() {
    check(
        "wanted-another-row",
        Kind::Untested,
        "[4] buyer-2 operation-began, [5] buyer-3 operation-began, [10] buyer-2 read, [12] buyer-2 wrote",
    );
}

#[test]
fn a_write_that_the_database_took_back_did_no_harm_for_that_and_not_by_luck() {
    check("unseen-and-taken-back", Kind::Trouble, "[15] teller-2 wrote, [17] teller-2 crashed");
    check_kinds("unseen-and-taken-back", &[Kind::Trouble, Kind::Trouble, Kind::Protection]);
}

#[test]
fn a_row_that_was_written_after_somebody_had_only_looked_at_it_puts_nothing_to_the_test() {
    check("written-after-a-look-that-was-all", Kind::Untested, "[10] final-read");
}
