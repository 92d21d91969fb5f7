//! Tests what a story says about the guarantees, and which runs it suggests next.

use lab::catalog::Catalog;
use lab::checks::judge;
use lab::event::{Entry, Event};
use lab::query::workbench_address;
use lab::story::{Kept, Kind};

use crate::explained::Explained;
use crate::recorded;

fn catalog() -> Catalog {
    recorded::catalog("promises.json")
}

fn entries(name: &str) -> Vec<Entry> {
    recorded::entries("promises.jsonl", name)
}

fn story(name: &str) -> Explained {
    recorded::explain(entries(name), &catalog())
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_stories("promises.jsonl", &catalog(), Explained::full_text));
}

#[test]
fn a_crash_is_named_as_the_cause_only_where_it_struck_at_the_step_that_does_harm() {
    let (there, elsewhere) =
        (story("crash-before-the-acknowledgement"), story("crash-before-the-first-message"));
    assert!(there.cites(Kind::Cause, "crashed") && !elsewhere.cites(Kind::Cause, "crashed"));
    let (there, elsewhere) = (there.pledge("no-double-charge"), elsewhere.pledge("no-double-charge"));
    assert_eq!((there.outcome, elsewhere.outcome), (Kept::Broke, Kept::Broke));
    assert!(!elsewhere.text.contains("crash"), "{}", elsewhere.text);
}

#[test]
fn a_message_that_nobody_sent_again_is_outside_the_premises_and_never_a_bug() {
    let story = story("attempts-run-out");
    let pledge = story.pledge("final-view-correct");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    assert!(pledge.text.contains("order-1.placed"), "{}", pledge.text);
}

#[test]
fn whoever_ran_out_of_attempts_is_told_to_allow_more_or_to_send_the_dead_letters_again() {
    let story = story("attempts-run-out");
    let [more, again, ..] = story.next.as_slice() else { panic!("{:?}", story.next) };
    assert!(more.address.contains("deliveries_max=") && !more.address.contains("redrive="), "{more:?}");
    assert!(more.address.contains("strategy=version-ignore-stale"), "{more:?}");
    assert!(again.address.contains("strategy=version-ignore-stale"), "{again:?}");
    assert!(again.address.contains("redrive=1"), "{again:?}");
}

#[test]
fn an_outsider_who_only_calls_the_provider_is_seen_and_left_out() {
    let story = story("outsider-at-the-provider");
    let pledge = story.pledge("no-double-charge");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    assert!(pledge.text.contains("consumer-2"), "{}", pledge.text);
    assert!(!story.next[0].address.contains("outsider"), "{story:?}");
}

#[test]
fn an_answer_that_came_later_than_the_broker_waits_is_named() {
    let story = story("late-answer");
    let pledge = story.pledge("no-double-charge");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    assert!(pledge.text.contains("100"), "{}", pledge.text);
}

#[test]
fn nobody_is_told_to_keep_an_inbox_against_a_second_call_to_a_provider() {
    let story = story("acknowledged-before-the-call");
    assert_eq!(story.fixes()[0], "idempotency-key");
    assert!(story.fixes().iter().all(|fix| !fix.starts_with("inbox")), "{story:?}");
}

#[test]
fn how_an_outage_would_have_been_excuses_nothing() {
    let story = story("no-outage");
    for pledge in &story.promise {
        assert_eq!(pledge.outcome, Kept::Held, "{}", pledge.text);
    }
}

#[test]
fn a_stage_on_which_a_promise_rests_is_named_where_it_was_chosen_otherwise() {
    let story = story("published-before-the-commit");
    let pledge = story.pledge("every-event-acted-upon");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
}

#[test]
fn a_cure_on_the_same_bad_luck_is_struck_at_the_step_that_was_struck() {
    let stood = story("standstill-past-a-lease");
    assert_eq!(stood.fixes(), ["distributed-lock-fenced"]);
    assert!(stood.next[0].address.contains("&pause=buyer-1/write%231&"), "{:?}", stood.next[0]);

    // Drawn anew, the crash would come before another step: this strategy has more of them.
    let died = &story("death-between-two-calls").next[0];
    assert!(died.address.contains("strategy=saga-log"), "{died:?}");
    assert!(died.address.contains("&crash=coordinator-1/pay%231&"), "{died:?}");
    assert!(!died.address.contains("crashes="), "{died:?}");
}

#[test]
fn crashes_that_never_came_are_no_part_of_the_bad_luck() {
    let first = &story("crashes-that-never-came").next[0];
    assert!(first.address.contains("strategy=optimistic"), "{first:?}");
    assert!(!first.address.contains("crash"), "{first:?}");
}

#[test]
fn a_cure_that_leaves_the_work_to_others_has_no_more_than_the_same_buyers() {
    let story = story("standstill-of-a-single-writer");
    assert_eq!(story.fixes(), ["optimistic", "single-writer-fenced"]);
    // Nobody of that name would come to the step.
    assert!(!story.next[0].address.contains("pause="), "{:?}", story.next[0]);
    assert!(story.next[1].address.contains("&pause=consumer-1/write%231&"), "{:?}", story.next[1]);
}

#[test]
fn no_cure_lets_an_outsider_in_who_died_before_it_did_harm() {
    let story = story("outsider-who-died-first");
    let cures = story.fixes();
    assert_eq!(cures[0], "optimistic");
    for step in &story.next[..cures.len()] {
        assert!(!step.address.contains("outsider"), "{step:?}");
    }
}

#[test]
fn a_hardship_that_never_struck_is_no_excuse_and_rules_no_cure_out() {
    let story = story("hardship-that-never-struck");
    let pledge = story.pledge("no-double-charge");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);

    assert_eq!(story.fixes(), ["inbox"]);
    assert!(!story.next[0].address.contains("lost-answer"), "{:?}", story.next[0]);
}

#[test]
fn a_cure_that_reads_no_clock_has_not_the_bad_luck_of_skewed_ones() {
    assert_eq!(story("skewed-clocks").fixes(), ["version-ignore-stale", "version-buffer"]);
}

#[test]
fn what_gets_unreadable_messages_out_of_the_way_is_named_where_it_was_off() {
    let stories = ["unreadable-and-never-put-aside", "unreadable-and-never-sent-again"].map(story);
    let [both_off, redrive_off] = stories.each_ref().map(|story| story.pledge("no-event-lost"));
    assert_eq!([both_off.outcome, redrive_off.outcome], [Kept::OutsideItsPremises; 2]);
    assert_ne!(both_off.text, redrive_off.text);
}

#[test]
fn a_cure_leaves_the_redrive_on_and_keeps_what_broke() {
    let story = story("redriven-by-a-false-clock");
    assert_eq!(story.fixes(), ["version-ignore-stale", "version-buffer"]);
    // The run that is offered, as it was recorded.
    let cured = entries("redriven-under-the-cure");
    let Event::Header(header) = &cured[0].event else { panic!("a journal begins with its header") };
    assert_eq!(story.next[0].address, workbench_address(&header.spec, &catalog()));
    assert!(judge(&cured).holds(), "{:?}", judge(&cured));
}

#[test]
fn more_attempts_are_not_offered_where_an_event_waits_for_a_version_that_never_was() {
    let story = story("numbered-anew-with-an-epoch");
    let cures = story.fixes();
    assert_eq!(cures[0], "version-ignore-stale");
    assert!(!cures.contains(&"version-requeue"), "{story:?}");
}

#[test]
fn a_slot_is_said_to_have_been_dropped_only_where_that_lost_the_event() {
    let stories = ["slot-made-late-and-dropped-later", "slot-dropped-before-it-was-read"].map(story);
    let [late, dropped] = stories.each_ref().map(|story| story.pledge("no-event-lost"));
    assert_eq!([late.outcome, dropped.outcome], [Kept::Broke; 2]);
    // These words come from the recorded catalog, so a rewording of the product leaves them alone.
    assert!(late.text.contains("the slot is made after the first order"), "{}", late.text);
    assert!(dropped.text.contains("the slot is dropped"), "{}", dropped.text);
}

#[test]
fn whoever_writes_past_a_lease_is_named_though_leases_can_fail_without_it() {
    let story = story("outsider-past-the-lease");
    assert!(story.cites(Kind::Cause, "[17] outsider"), "{story:?}");
    assert_eq!(story.pledge("no-lost-update").outcome, Kept::Broke);
}

#[test]
fn an_outsider_is_not_blamed_for_a_message_that_nobody_could_read() {
    let story = story("outsider-beside-an-unreadable-message");
    assert_eq!(story.pledge("every-event-acted-upon").outcome, Kept::OutsideItsPremises);
    // Without the outsider alone it would be stuck again.
    assert_eq!(story.fixes(), ["stage-by-stage"]);
    let fix = &story.next[0].address;
    assert!(fix.contains("deliveries_max=6") && !fix.contains("outsider"), "{fix}");
}
