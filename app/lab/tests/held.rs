//! Recorded runs in which little or nothing broke, and what their stories say kept them whole: a protection, a crash, or luck.

use lab::catalog::{Catalog, StrategyCard};
use lab::checks;
use lab::event::Entry;
use lab::story::{Kind, Sentence, tell};
use serde::Deserialize;

/// A run as it was recorded, without its SQL and its verdict: it is judged anew.
#[derive(Deserialize)]
struct Run {
    name: String,
    entries: Vec<Entry>,
}

/// A catalog that knows the invariants, and of one strategy that it asks for leases.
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
    Catalog {
        version: String::new(),
        labs: Vec::new(),
        scenarios: Vec::new(),
        strategies: vec![card],
        invariants: checks::cards(),
        engines: Vec::new(),
        challenges: Vec::new(),
        lessons: Vec::new(),
    }
}

/// What the story of a run tells, sentence by sentence.
fn told(name: &str) -> Vec<Sentence> {
    let path = format!("{}/tests/excerpts/held.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    let mut runs = text.lines().map(|line| serde_json::from_str::<Run>(line).expect("a run"));
    let run = runs.find(|run| run.name == name).unwrap_or_else(|| panic!("no run is called {name}"));
    tell(&run.entries, &catalog()).expect("a journal with a header").why
}

/// Whether the story has a sentence of this kind with these words in it.
fn check(name: &str, kind: Kind, words: &str) {
    let told = told(name);
    assert!(told.iter().any(|told| told.kind == kind && told.text.contains(words)), "{name}: {told:#?}");
}

/// Whether no sentence of the story has these words in it.
fn check_never(name: &str, words: &str) {
    let told = told(name);
    assert!(!told.iter().any(|told| told.text.contains(words)), "{name}: {told:#?}");
}

#[test]
fn a_parcel_that_was_sent_is_the_damage_where_the_money_was_given_back() {
    check(
        "parcel-sent-and-unpaid",
        Kind::Cause,
        "the money was given back [8] and coordinator-1 wrote down the order as cancelled [10]. The parcel was sent and cannot be called back, and nobody pays for it [12].",
    );
}

#[test]
fn whoever_writes_past_a_partition_takes_no_turn_in_it() {
    check(
        "outsider-past-the-queue",
        Kind::Untested,
        "Nobody else wrote stock sku-001 between the read of outsider [5] and its write [7]. outsider takes no part in the strategy [7]: that nobody came between was luck.",
    );
    check_never("outsider-past-the-queue", "the same partition");
    check(
        "two-in-turn",
        Kind::Protection,
        "Both went to the same partition, and whoever owned it carried them out one after the other: no write came between a read and its write. outsider wrote past the partition [8]: that this did no harm was luck.",
    );
}

#[test]
fn what_a_lock_kept_away_is_not_called_luck() {
    check(
        "row-locked",
        Kind::Untested,
        "The row was locked from that read to the commit [10], and nobody else tried it meanwhile.",
    );
    check_never("row-locked", "luck");
}

#[test]
fn a_lock_by_name_keeps_away_only_those_who_ask_for_it() {
    check(
        "lock-by-name",
        Kind::Untested,
        "buyer-1 held the advisory lock stock sku-001 from [7] to the commit [11], and nobody else asked for it meanwhile. outsider wrote past it [15]: that this did no harm was luck.",
    );
}

#[test]
fn a_write_that_was_never_committed_came_between_nobodys_read_and_write() {
    check(
        "never-committed",
        Kind::Untested,
        "buyer-1 wrote stock sku-001 [11] between the read of buyer-2 [7] and its write [15], but never committed that: the database took it back [12].",
    );
    check_never("never-committed", "before buyer-2 came to its own write");
}

#[test]
fn a_lease_is_said_to_have_run_out_only_where_it_did() {
    let stood = "buyer-1 stood still for a while";
    let gone = format!("{stood} [5]. Its lease ran out meanwhile [4], and it did not notice.");
    check("lease-run-out-alone", Kind::Trouble, &gone);
    let kept = format!("{stood} [15]. It went on as if no time had passed.");
    check("lease-outlasts-a-pause", Kind::Trouble, &kept);
    let never_had_one = "outsider stood still for a while [23]. It went on as if no time had passed.";
    check("outsider-stood-still", Kind::Trouble, never_had_one);
}

#[test]
fn a_transaction_with_one_snapshot_is_shown_its_first_look_again_whatever_was_committed() {
    let looked = "session-1 looked [5], session-2 wrote test 3 as 30 [6], and session-1 looked again and was";
    let fixed = format!("{looked} still shown the state of its first look [7].");
    check("same-state-twice", Kind::Protection, &fixed);
    let anew = format!("{looked} shown what was committed by then, which that write was not [7].");
    check("committed-state-alone", Kind::Protection, &anew);
}

#[test]
fn a_refusal_names_the_one_reason_that_postgresql_gave() {
    check(
        "row-changed",
        Kind::Protection,
        "The engine refused buyer-2 and wrote nothing [14]: the row had changed since its snapshot.",
    );
    check(
        "no-serial-order",
        Kind::Protection,
        "Its writes went through, but the engine refused its commit and took them back [12]: the engine could not vouch for a serial order.",
    );
}

#[test]
fn whoever_is_not_shown_what_another_one_takes_back_was_protected_and_not_merely_lucky() {
    check(
        "aborted-write",
        Kind::Protection,
        "session-1 had written test 1 as 101 and not committed that [5] when session-2 looked, and was shown what was committed [6].",
    );
}

#[test]
fn a_saga_that_was_left_open_is_told_to_have_been_taken_up_again_from_its_log() {
    check(
        "saga-taken-up",
        Kind::Protection,
        "coordinator-1 found order-1 open in the log, with pay to be done next [10], and took it up again [11].",
    );
}

#[test]
fn whoever_never_heard_of_its_commit_had_trouble() {
    check(
        "commit-not-heard",
        Kind::Trouble,
        "Trouble came: service-1 never heard whether its commit had gone through [7]. No invariant broke by it.",
    );
    check_never("commit-not-heard", "nobody was cut off");
}

#[test]
fn an_event_that_was_handled_at_the_second_try_put_to_the_test_that_none_is_lost() {
    let told = told("failed-and-handled-again");
    let back = told.iter().find(|told| told.text.contains("back because its handling failed [6]"));
    let about = back.map(|told| told.about.as_slice()).unwrap_or_default();
    assert!(about.iter().any(|name| name == "no-event-lost"), "{told:#?}");
    check_never("failed-and-handled-again", "nobody crashed");
}

#[test]
fn a_view_is_not_blamed_on_an_event_that_only_waited_for_one_that_nobody_can_read() {
    check(
        "behind-one-unread",
        Kind::Cause,
        "order-1.placed was handed out 12 times and never handled [77]. order-1.paid may only come after it: consumer-1 gave it back [70] and left the view as it was [74].",
    );
    check_never("behind-one-unread", "order-1.paid was handed out 12 times");
}

#[test]
fn a_charge_whose_amount_was_raised_is_not_told_as_a_second_charge() {
    check(
        "raised-again",
        Kind::Cause,
        "When it came once more, consumer-1 went by version 1, which it had just read [9], and raised what is charged for payment-1 to 2000 cents [10].",
    );
}

#[test]
fn a_copy_that_was_in_hand_before_the_first_charge_did_not_come_once_more() {
    check(
        "charged-at-once",
        Kind::Cause,
        "consumer-1 had been handed it, too [5], and now wrote a charge of 1000 cents for payment-1 [8].",
    );
    check_never("charged-at-once", "once more");
}

#[test]
fn a_hardship_that_never_came_is_said_to_have_changed_nothing() {
    check(
        "never-came",
        Kind::Untested,
        "The run was set up with lost-answer at consumer-1/call#1 [1]. It never came to that, so this changed nothing.",
    );
}

#[test]
fn a_lease_that_one_relay_was_refused_kept_the_order_of_events() {
    check(
        "lease-of-a-relay",
        Kind::Protection,
        "relay-1 asked for the lease of orders order-1, and it was still taken [20]: it left that order alone.",
    );
}

#[test]
fn a_run_in_which_nobody_crashed_says_no_more_than_what_it_did_not_show() {
    check(
        "cured-and-untried",
        Kind::Untested,
        "So this run does not show what becomes of \u{201c}No event lost\u{201d}, \u{201c}No phantom event\u{201d} and \u{201c}Outbox drained\u{201d} when such a thing happens.",
    );
}

#[test]
fn a_newer_event_that_a_false_clock_turned_away_is_a_caveat_and_no_protection() {
    let name = "turned-away-by-a-false-clock";
    check(
        name,
        Kind::Caveat,
        "consumer-1 threw order-1.paid away [10], though it is newer than order-1.placed",
    );
    assert!(told(name).iter().all(|told| told.kind != Kind::Protection), "{:#?}", told(name));
}

#[test]
fn a_lease_that_ran_out_is_not_blamed_for_what_an_outsider_replaced() {
    let told = told("lease-of-a-victim");
    assert!(told.iter().any(|told| told.kind == Kind::Cause), "{told:#?}");
    assert!(told.iter().all(|told| told.kind != Kind::Trouble), "{told:#?}");
}

#[test]
fn a_standstill_in_which_nobody_else_did_anything_is_not_told_beside_a_breach() {
    let told = told("standstill-without-a-part");
    assert!(told.iter().any(|told| told.kind == Kind::Cause), "{told:#?}");
    assert!(told.iter().all(|told| told.kind != Kind::Trouble), "{told:#?}");
}

#[test]
fn an_insert_into_the_inbox_that_the_engine_refused_kept_a_payment_from_being_charged_twice() {
    check(
        "refused-by-the-inbox",
        Kind::Protection,
        "consumer-1 wanted to put payment-1 into the inbox, waited behind consumer-2 [10] and was refused by the engine [13]: that id had come there since its snapshot. Nothing was written.",
    );
}

#[test]
fn whoever_gives_up_after_its_commit_is_not_said_to_have_done_nothing() {
    check(
        "gave-up-after-its-commit",
        Kind::Trouble,
        "service-1 gave up order-1 when its attempts had run out [11]. What it had committed before that [8] was not taken back.",
    );
    check_never("gave-up-after-its-commit", "nothing of it was done");
    check(
        "gave-up-with-nothing",
        Kind::Trouble,
        "buyer-2 gave up buyer-2.1 when its attempts had run out, and nothing of it was done [14].",
    );
}

#[test]
fn of_a_run_that_was_cut_off_no_invariant_is_said_to_have_held() {
    check(
        "cancelled-and-undecided",
        Kind::Undecided,
        "So nobody can say of this run: \u{201c}No double order\u{201d}, \u{201c}No event lost\u{201d}, \u{201c}Every event acted upon\u{201d} and all the others that are undecided.",
    );
    check_never("cancelled-and-undecided", "that held");
}

#[test]
fn it_is_luck_that_nobody_came_between_only_where_somebody_else_wanted_that_row() {
    check(
        "wanted-another-row",
        Kind::Untested,
        "Nobody else wrote stock sku-001 between the read of buyer-2 [10] and its write [12]. buyer-2 [4] and buyer-3 [5] were at work at the same time, and still nobody came between: that was luck.",
    );
}

#[test]
fn a_write_that_the_database_took_back_did_no_harm_for_that_and_not_by_luck() {
    check(
        "unseen-and-taken-back",
        Kind::Trouble,
        "Its own write replaced what it had never seen [15], but was never committed: the database took it back [17].",
    );
    check_never("unseen-and-taken-back", "luck");
}

#[test]
fn a_row_that_was_written_after_somebody_had_only_looked_at_it_puts_nothing_to_the_test() {
    check(
        "written-after-a-look-that-was-all",
        Kind::Untested,
        "Up to the end [10] the engine made nobody wait, refused nobody",
    );
}
