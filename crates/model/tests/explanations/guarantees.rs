//! Tests what an explanation says about the guarantees, and which runs it suggests next.

use model::checks::judge;
use model::explanation::{GuaranteeOutcome, SentenceKind};
use model::journal::event::{Entry, Event};
use model::spec::catalog::Catalog;
use model::spec::query::workbench_address;

use crate::explained::Explained;
use crate::recorded;

fn catalog() -> Catalog {
    recorded::catalog("promises.json")
}

fn entries(name: &str) -> Vec<Entry> {
    recorded::entries("promises.jsonl", name)
}

fn explanation(name: &str) -> Explained {
    recorded::explained(entries(name), &catalog())
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_explanations("promises.jsonl", &catalog(), Explained::full_text));
}

#[test]
fn only_a_harmful_crash_is_the_cause() {
    let (there, elsewhere) =
        (explanation("crash-before-the-acknowledgement"), explanation("crash-before-the-first-message"));
    assert!(there.cites(SentenceKind::Cause, "crashed") && !elsewhere.cites(SentenceKind::Cause, "crashed"));
    let (there, elsewhere) = (there.pledge("no-double-charge"), elsewhere.pledge("no-double-charge"));
    assert_eq!((there.outcome, elsewhere.outcome), (GuaranteeOutcome::Broke, GuaranteeOutcome::Broke));
    assert!(!elsewhere.text.contains("crash"), "{}", elsewhere.text);
}

#[test]
fn dead_letter_is_outside_the_assumptions() {
    let explanation = explanation("attempts-run-out");
    let pledge = explanation.pledge("final-view-correct");
    assert_eq!(pledge.outcome, GuaranteeOutcome::OutsideItsPremises);
    assert!(pledge.text.contains("order-1.placed"), "{}", pledge.text);
}

#[test]
fn suggests_more_attempts_or_a_redrive() {
    let explanation = explanation("attempts-run-out");
    let [more, again, ..] = explanation.next.as_slice() else { panic!("{:?}", explanation.next) };
    assert!(more.address.contains("deliveries_max=") && !more.address.contains("redrive="), "{more:?}");
    assert!(more.address.contains("strategy=version-ignore-stale"), "{more:?}");
    assert!(again.address.contains("strategy=version-ignore-stale"), "{again:?}");
    assert!(again.address.contains("redrive=1"), "{again:?}");
}

#[test]
fn outsider_at_the_provider_is_named() {
    let explanation = explanation("outsider-at-the-provider");
    let pledge = explanation.pledge("no-double-charge");
    assert_eq!(pledge.outcome, GuaranteeOutcome::OutsideItsPremises);
    assert!(pledge.text.contains("consumer-2"), "{}", pledge.text);
    assert!(!explanation.next[0].address.contains("outsider"), "{explanation:?}");
}

#[test]
fn late_response_is_named() {
    let explanation = explanation("late-answer");
    let pledge = explanation.pledge("no-double-charge");
    assert_eq!(pledge.outcome, GuaranteeOutcome::OutsideItsPremises);
    assert!(pledge.text.contains("100"), "{}", pledge.text);
}

#[test]
fn provider_calls_get_no_inbox_fix() {
    let explanation = explanation("acknowledged-before-the-call");
    assert_eq!(explanation.fixes()[0], "idempotency-key");
    assert!(explanation.fixes().iter().all(|fix| !fix.starts_with("inbox")), "{explanation:?}");
}

#[test]
fn unused_outage_mode_changes_no_guarantee() {
    let explanation = explanation("no-outage");
    for pledge in &explanation.guarantee {
        assert_eq!(pledge.outcome, GuaranteeOutcome::Held, "{}", pledge.text);
    }
}

#[test]
fn other_stage_option_voids_the_guarantee() {
    let explanation = explanation("published-before-the-commit");
    let pledge = explanation.pledge("every-event-acted-upon");
    assert_eq!(pledge.outcome, GuaranteeOutcome::OutsideItsPremises);
}

#[test]
fn fix_replays_the_fault_at_the_same_step() {
    let paused = explanation("standstill-past-a-lease");
    assert_eq!(paused.fixes(), ["distributed-lock-fenced"]);
    assert!(paused.next[0].address.contains("&pause=buyer-1/write%231&"), "{:?}", paused.next[0]);

    // A random crash would strike another step, because this strategy has more steps.
    let crashed = &explanation("death-between-two-calls").next[0];
    assert!(crashed.address.contains("strategy=saga-log"), "{crashed:?}");
    assert!(crashed.address.contains("&crash=coordinator-1/pay%231&"), "{crashed:?}");
    assert!(!crashed.address.contains("crashes="), "{crashed:?}");
}

#[test]
fn fix_drops_crashes_that_never_struck() {
    let first = &explanation("crashes-that-never-came").next[0];
    assert!(first.address.contains("strategy=optimistic"), "{first:?}");
    assert!(!first.address.contains("crash"), "{first:?}");
}

#[test]
fn fix_with_other_actors_drops_their_faults() {
    let explanation = explanation("standstill-of-a-single-writer");
    assert_eq!(explanation.fixes(), ["optimistic", "single-writer-fenced"]);
    // That strategy has no actor of that name.
    assert!(!explanation.next[0].address.contains("pause="), "{:?}", explanation.next[0]);
    assert!(
        explanation.next[1].address.contains("&pause=consumer-1/write%231&"),
        "{:?}",
        explanation.next[1]
    );
}

#[test]
fn fix_drops_an_outsider_that_did_no_harm() {
    let explanation = explanation("outsider-who-died-first");
    let fixes = explanation.fixes();
    assert_eq!(fixes[0], "optimistic");
    for step in &explanation.next[..fixes.len()] {
        assert!(!step.address.contains("outsider"), "{step:?}");
    }
}

#[test]
fn unused_fault_rules_out_no_fix() {
    let explanation = explanation("hardship-that-never-struck");
    let pledge = explanation.pledge("no-double-charge");
    assert_eq!(pledge.outcome, GuaranteeOutcome::OutsideItsPremises);

    assert_eq!(explanation.fixes(), ["inbox"]);
    assert!(!explanation.next[0].address.contains("lost-answer"), "{:?}", explanation.next[0]);
}

#[test]
fn clock_skew_gets_version_fixes() {
    assert_eq!(explanation("skewed-clocks").fixes(), ["version-ignore-stale", "version-buffer"]);
}

#[test]
fn missing_dead_letter_settings_are_named() {
    let explanations = ["unreadable-and-never-put-aside", "unreadable-and-never-sent-again"].map(explanation);
    let [both_off, redrive_off] =
        explanations.each_ref().map(|explanation| explanation.pledge("no-event-lost"));
    assert_eq!([both_off.outcome, redrive_off.outcome], [GuaranteeOutcome::OutsideItsPremises; 2]);
    assert_ne!(both_off.text, redrive_off.text);
}

#[test]
fn fix_keeps_the_redrive_and_holds() {
    let explanation = explanation("redriven-by-a-false-clock");
    assert_eq!(explanation.fixes(), ["version-ignore-stale", "version-buffer"]);
    // The suggested run, as it was recorded.
    let fixed = entries("redriven-under-the-cure");
    let Event::Header(header) = &fixed[0].event else { panic!("a journal begins with its header") };
    assert_eq!(explanation.next[0].address, workbench_address(&header.spec, &catalog()));
    assert!(judge(&fixed).holds(), "{:?}", judge(&fixed));
}

#[test]
fn missing_version_gets_no_more_attempts() {
    let explanation = explanation("numbered-anew-with-an-epoch");
    let fixes = explanation.fixes();
    assert_eq!(fixes[0], "version-ignore-stale");
    assert!(!fixes.contains(&"version-requeue"), "{explanation:?}");
}

#[test]
fn slot_drop_is_named_only_if_it_is_the_cause() {
    let explanations =
        ["slot-made-late-and-dropped-later", "slot-dropped-before-it-was-read"].map(explanation);
    let [late, dropped] = explanations.each_ref().map(|explanation| explanation.pledge("no-event-lost"));
    assert_eq!([late.outcome, dropped.outcome], [GuaranteeOutcome::Broke; 2]);
    // These words come from the recorded catalog, so a rewording of the product leaves them alone.
    assert!(late.text.contains("the slot is made after the first order"), "{}", late.text);
    assert!(dropped.text.contains("the slot is dropped"), "{}", dropped.text);
}

#[test]
fn outsider_past_a_lease_is_named() {
    let explanation = explanation("outsider-past-the-lease");
    assert!(explanation.cites(SentenceKind::Cause, "[17] outsider"), "{explanation:?}");
    assert_eq!(explanation.pledge("no-lost-update").outcome, GuaranteeOutcome::Broke);
}

#[test]
fn outsider_is_not_blamed_for_poison() {
    let explanation = explanation("outsider-beside-an-unreadable-message");
    assert_eq!(explanation.pledge("every-event-acted-upon").outcome, GuaranteeOutcome::OutsideItsPremises);
    // Removing only the unprotected writer would leave the message stuck.
    assert_eq!(explanation.fixes(), ["stage-by-stage"]);
    let fix = &explanation.next[0].address;
    assert!(fix.contains("deliveries_max=6") && !fix.contains("outsider"), "{fix}");
}
