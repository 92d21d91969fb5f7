//! Recorded runs, and what their stories say of the promises and advise next.

mod recorded;

use lab::catalog::Catalog;
use lab::checks::judge;
use lab::event::{Entry, Event};
use lab::query::workbench_address;
use lab::story::{Kept, Pledge, Story, tell};

/// The promises that the scenarios had when the runs were recorded.
fn catalog() -> Catalog {
    recorded::catalog("promises.json")
}

fn entries(name: &str) -> Vec<Entry> {
    recorded::entries("promises.jsonl", name)
}

/// The story of a run, told with those promises.
fn story(name: &str) -> Story {
    tell(&entries(name), &catalog()).expect("a journal with a header")
}

fn pledge<'a>(story: &'a Story, invariant: &str) -> &'a Pledge {
    story.promise.iter().find(|pledge| pledge.invariant == invariant).expect("it was judged")
}

/// The titles of what can be run next; what is last sets strategies side by side.
fn cures(story: &Story) -> Vec<&str> {
    let steps = story.next.iter().filter(|step| step.address.starts_with("/labs/"));
    steps.map(|step| step.title.as_str()).collect()
}

#[test]
fn a_crash_is_named_as_the_cause_only_where_it_struck_at_the_step_that_does_harm() {
    let there = story("crash-before-the-acknowledgement");
    assert_eq!(
        pledge(&there, "no-double-charge").text,
        "Known to break: a crash between the charge and the acknowledgement. It broke."
    );
    let elsewhere = story("crash-before-the-first-message");
    let told = &pledge(&elsewhere, "no-double-charge").text;
    assert!(told.starts_with("Not promised: this is known to break, for instance by:"), "{told}");
}

#[test]
fn a_message_that_nobody_sent_again_is_outside_the_premises_and_never_a_bug() {
    let story = story("attempts-run-out");
    let pledge = pledge(&story, "final-view-correct");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    let named =
        "a message that was put aside and that nobody sent again (\u{201c}order-1.placed\u{201d}, entry 5)";
    assert!(pledge.text.contains(named), "{}", pledge.text);
}

#[test]
fn whoever_ran_out_of_attempts_is_told_to_allow_more_or_to_send_the_dead_letters_again() {
    let story = story("attempts-run-out");
    let [more, again, ..] = story.next.as_slice() else { panic!("{:?}", story.next) };
    assert!(more.title.starts_with("More attempts:"), "{more:?}");
    assert!(more.address.contains("strategy=version-ignore-stale"), "{more:?}");
    assert!(again.address.contains("strategy=version-ignore-stale"), "{again:?}");
    assert!(again.address.contains("redrive=1"), "{again:?}");
}

#[test]
fn an_outsider_who_only_calls_the_provider_is_seen_and_left_out() {
    let story = story("outsider-at-the-provider");
    let pledge = pledge(&story, "no-double-charge");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    assert!(pledge.text.contains("(\u{201c}consumer-2\u{201d}, entry 6)"), "{}", pledge.text);
    assert_eq!(story.next[0].title, "The same without the outsider");
}

#[test]
fn an_answer_that_came_later_than_the_broker_waits_is_named() {
    let story = story("late-answer");
    let pledge = pledge(&story, "no-double-charge");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    assert!(pledge.text.contains("\u{201c}Late answers\u{201d} at 100 %"), "{}", pledge.text);
}

#[test]
fn nobody_is_told_to_keep_an_inbox_against_a_second_call_to_a_provider() {
    let story = story("acknowledged-before-the-call");
    assert!(story.next[0].title.starts_with("Idempotency key"), "{:?}", story.next);
    assert!(story.next.iter().all(|step| !step.title.starts_with("Inbox")), "{:?}", story.next);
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
    let pledge = pledge(&story, "every-event-acted-upon");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    let named = "never tried with \u{201c}Stage 2, handing on: published before the commit\u{201d}.";
    assert!(pledge.text.ends_with(named), "{}", pledge.text);
}

#[test]
fn a_cure_on_the_same_bad_luck_is_struck_at_the_step_that_was_struck() {
    let stood = story("standstill-past-a-lease");
    let cures = cures(&stood);
    assert_eq!(cures, ["Distributed lock, fenced, on the same bad luck"]);
    assert!(stood.next[0].address.contains("&pause=buyer-1/write%231&"), "{:?}", stood.next[0]);

    // Drawn anew, the crash would come before another step: this strategy has more of them.
    let died = &story("death-between-two-calls").next[0];
    assert_eq!(died.title, "Saga log on the same bad luck");
    assert!(died.address.contains("&crash=coordinator-1/pay%231&"), "{died:?}");
    assert!(!died.address.contains("crashes="), "{died:?}");
}

#[test]
fn crashes_that_never_came_are_no_part_of_the_bad_luck() {
    let first = &story("crashes-that-never-came").next[0];
    assert_eq!(first.title, "Optimistic (version) on the same bad luck");
    assert!(!first.address.contains("crash"), "{first:?}");
}

#[test]
fn a_cure_that_leaves_the_work_to_others_has_no_more_than_the_same_buyers() {
    let story = story("standstill-of-a-single-writer");
    assert_eq!(
        cures(&story),
        ["Optimistic (version), with the same buyers", "Single writer, fenced, on the same bad luck"]
    );
    // Nobody of that name would come to the step.
    assert!(!story.next[0].address.contains("pause="), "{:?}", story.next[0]);
    assert!(story.next[1].address.contains("&pause=consumer-1/write%231&"), "{:?}", story.next[1]);
}

#[test]
fn no_cure_lets_an_outsider_in_who_died_before_it_did_harm() {
    let story = story("outsider-who-died-first");
    let cures = cures(&story);
    assert!(cures[0].starts_with("Without the outsider: Optimistic (version)"), "{cures:?}");
    for step in &story.next[..cures.len()] {
        assert!(!step.address.contains("outsider"), "{step:?}");
    }
}

#[test]
fn a_hardship_that_never_struck_is_no_excuse_and_rules_no_cure_out() {
    let story = story("hardship-that-never-struck");
    let pledge = pledge(&story, "no-double-charge");
    assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
    let named = "but the promise was never tried with \u{201c}Doubled\u{201d} at 100 %.";
    assert!(pledge.text.ends_with(named), "{}", pledge.text);

    assert_eq!(cures(&story), ["Inbox on the same bad luck"]);
    assert!(!story.next[0].address.contains("lost-answer"), "{:?}", story.next[0]);
}

#[test]
fn a_cure_that_reads_no_clock_has_not_the_bad_luck_of_skewed_ones() {
    assert_eq!(
        cures(&story("skewed-clocks")),
        ["Version, ignore stale, in the same order", "Version, buffer, in the same order"]
    );
}

#[test]
fn what_gets_unreadable_messages_out_of_the_way_is_named_where_it_was_off() {
    let check = |name: &str, ending: &str| {
        let story = story(name);
        let pledge = pledge(&story, "no-event-lost");
        assert_eq!(pledge.outcome, Kept::OutsideItsPremises);
        assert!(pledge.text.ends_with(ending), "{}", pledge.text);
    };
    check(
        "unreadable-and-never-put-aside",
        "It broke, but the promise was only tried where unreadable messages are put aside and sent again later. \
         Here \u{201c}Attempt limit\u{201d} and \u{201c}Redrive\u{201d} are off.",
    );
    check(
        "unreadable-and-never-sent-again",
        "It broke, but the promise was only tried where unreadable messages are sent again later. \
         Here \u{201c}Redrive\u{201d} is off.",
    );
}

#[test]
fn a_cure_leaves_the_redrive_on_and_keeps_what_broke() {
    let story = story("redriven-by-a-false-clock");
    assert_eq!(
        cures(&story),
        ["Version, ignore stale, in the same order", "Version, buffer, in the same order"]
    );
    // The run that is offered, as it was recorded.
    let cured = entries("redriven-under-the-cure");
    let Event::Header(header) = &cured[0].event else { panic!("a journal begins with its header") };
    assert_eq!(story.next[0].address, workbench_address(&header.spec, &catalog()));
    assert!(judge(&cured).holds(), "{:?}", judge(&cured));
}

#[test]
fn more_attempts_are_not_offered_where_an_event_waits_for_a_version_that_never_was() {
    let story = story("numbered-anew-with-an-epoch");
    let cures = cures(&story);
    assert_eq!(cures[0], "Version, ignore stale, on the same bad luck");
    assert!(cures.iter().all(|title| !title.starts_with("More attempts")), "{cures:?}");
    let told = "Its source had begun to number anew, with an epoch in front, and nobody knows which version came before that.";
    assert!(story.why[0].text.contains(told), "{:?}", story.why);
}

#[test]
fn a_slot_is_said_to_have_been_dropped_only_where_that_lost_the_event() {
    let check = |name: &str, how: &str| {
        let story = story(name);
        assert_eq!(pledge(&story, "no-event-lost").text, format!("Known to break: {how}. It broke."));
    };
    let late = "the slot is made after the first order: the log is kept from there on";
    check("slot-made-late-and-dropped-later", late);
    check("slot-dropped-before-it-was-read", "the slot is dropped while an order comes after it in the log");
}

#[test]
fn whoever_writes_past_a_lease_is_named_though_leases_can_fail_without_it() {
    let story = story("outsider-past-the-lease");
    let named = "outsider takes no part in the strategy, which relies on everybody [17].";
    assert!(story.why[0].text.ends_with(named), "{:?}", story.why);
    assert_eq!(
        pledge(&story, "no-lost-update").text,
        "Known to break: one writer takes no part: it asks nobody before it writes. It broke."
    );
}

#[test]
fn an_outsider_is_not_blamed_for_a_message_that_nobody_could_read() {
    let story = story("outsider-beside-an-unreadable-message");
    assert_eq!(
        pledge(&story, "every-event-acted-upon").text,
        "Promised to hold: everything is acted upon, in whatever order. It broke, but the promise was only tried where \
         unreadable messages are put aside. Here \u{201c}Attempt limit\u{201d} is off."
    );
    // Without the outsider alone it would be stuck again.
    assert_eq!(
        cures(&story),
        [
            "Without the outsider: Stage by stage, \u{201c}Attempt limit\u{201d} at 6 deliveries, on the same bad luck"
        ]
    );
}
