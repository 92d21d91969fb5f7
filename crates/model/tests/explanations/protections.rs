//! Tests what an explanation credits when little or nothing broke: a protection, a crash or luck.

use model::explanation::{GuaranteeOutcome, SentenceKind};
use model::spec::catalog::{Catalog, StrategyCard};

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
        guarantees: Vec::new(),
        source: String::new(),
        source_path: String::new(),
    };
    Catalog { strategies: vec![card], ..recorded::bare_catalog() }
}

fn explanation(name: &str) -> Explained {
    recorded::explained(recorded::entries("held.jsonl", name), &catalog())
}

/// Checks that a sentence of this kind cites these entries.
#[track_caller]
fn check(name: &str, kind: SentenceKind, cited: &str) {
    let explanation = explanation(name);
    assert!(explanation.cites(kind, cited), "{name}: {explanation:?}");
}

/// Checks that the explanation has these kinds of sentences and no others, in this order.
#[track_caller]
fn check_kinds(name: &str, expected: &[SentenceKind]) {
    let explanation = explanation(name);
    assert_eq!(
        explanation.why.iter().map(|sentence| sentence.kind).collect::<Vec<_>>(),
        expected,
        "{name}: {explanation:?}"
    );
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_explanations("held.jsonl", &catalog(), Explained::why_text));
}

#[test]
fn shipped_and_refunded_order_is_cited() {
    check(
        "parcel-sent-and-unpaid",
        SentenceKind::Cause,
        "[8] coordinator-1 stored, [10] coordinator-1 stored, [12] final-read",
    );
}

#[test]
fn serialization_failure_is_a_protection() {
    check("row-changed", SentenceKind::Protection, "[14] buyer-2 engine-refused");
    check("no-serial-order", SentenceKind::Protection, "[12] session-2 engine-refused");
}

#[test]
fn hidden_aborted_write_is_a_protection() {
    check("aborted-write", SentenceKind::Protection, "[5] session-1 wrote, [6] session-2 read");
}

#[test]
fn saga_is_resumed_from_its_log() {
    check("saga-taken-up", SentenceKind::Protection, "[10] coordinator-1 claimed, [11] coordinator-1 stored");
}

#[test]
fn handled_retry_tests_no_event_lost() {
    let explanation = explanation("failed-and-handled-again");
    let back =
        explanation.why.iter().find(|sentence| sentence.entries.contains(&6)).expect("the nack is cited");
    assert!(back.about.iter().any(|name| name == "no-event-lost"), "{explanation:?}");
    check_kinds("failed-and-handled-again", &[SentenceKind::Trouble, SentenceKind::Protection]);
}

#[test]
fn unreadable_predecessor_is_blamed() {
    check(
        "behind-one-unread",
        SentenceKind::Cause,
        "[70] consumer-1 nacked, [74] consumer-1 stored, [77] consumer-1 stuck",
    );
    check_kinds("behind-one-unread", &[SentenceKind::Cause, SentenceKind::Cause]);
}

#[test]
fn raised_amount_is_not_a_second_charge() {
    check("raised-again", SentenceKind::Cause, "[9] consumer-1 looked, [10] consumer-1 stored");
}

#[test]
fn concurrent_copy_is_not_a_redelivery() {
    check("charged-at-once", SentenceKind::Cause, "[5] consumer-1 delivered, [8] consumer-1 stored");
    check_kinds("charged-at-once", &[SentenceKind::Cause]);
}

#[test]
fn fault_that_never_struck_is_untested() {
    check("never-came", SentenceKind::Untested, "[1] header");
}

#[test]
fn refused_relay_lease_is_a_protection() {
    check("lease-of-a-relay", SentenceKind::Protection, "[20] relay-1 lease-refused");
}

#[test]
fn event_dropped_by_clock_skew_is_a_caveat() {
    let name = "turned-away-by-a-false-clock";
    check(name, SentenceKind::Caveat, "[10] consumer-1 stored");
    assert!(!explanation(name).has(SentenceKind::Protection), "{:?}", explanation(name));
}

#[test]
fn lease_is_not_blamed_for_an_outsider() {
    let explanation = explanation("lease-of-a-victim");
    assert!(
        explanation.has(SentenceKind::Cause) && !explanation.has(SentenceKind::Trouble),
        "{explanation:?}"
    );
}

#[test]
fn harmless_pause_is_not_mentioned() {
    let explanation = explanation("standstill-without-a-part");
    assert!(
        explanation.has(SentenceKind::Cause) && !explanation.has(SentenceKind::Trouble),
        "{explanation:?}"
    );
}

#[test]
fn interrupted_run_is_undecided() {
    check("cancelled-and-undecided", SentenceKind::Undecided, "[9] interrupted");
    check_kinds("cancelled-and-undecided", &[SentenceKind::Undecided]);
    assert!(
        explanation("cancelled-and-undecided")
            .guarantee
            .iter()
            .all(|guarantee| guarantee.outcome == GuaranteeOutcome::Undecided)
    );
}

#[test]
fn write_after_a_lone_read_tests_nothing() {
    check("written-after-a-look-that-was-all", SentenceKind::Untested, "[10] final-read");
}

/// Each row has a run, a kind of sentence, the entries that one such sentence cites, and an entry that none cites.
#[test]
fn only_decisive_entries_are_cited() {
    for (name, kind, cited, absent) in [
        ("outsider-past-the-queue", SentenceKind::Caveat, "[7] outsider wrote", ""),
        ("two-in-turn", SentenceKind::Protection, "buyer-1, buyer-2", "outsider"),
        ("row-locked", SentenceKind::Untested, "final-read", ""),
        ("lock-by-name", SentenceKind::Caveat, "[15] outsider wrote", ""),
        ("never-committed", SentenceKind::Protection, "[11] wrote, [12] crashed", "buyer-2"),
        ("lease-run-out-alone", SentenceKind::Trouble, "[5] paused", ""),
        ("lease-outlasts-a-pause", SentenceKind::Trouble, "[15] paused", "lease-granted"),
        ("outsider-stood-still", SentenceKind::Cause, "[23] outsider paused", "lease-granted"),
        ("same-state-twice", SentenceKind::Protection, "[6] wrote, [7] found", ""),
        ("committed-state-alone", SentenceKind::Protection, "[6] wrote, [7] found", ""),
        ("commit-not-heard", SentenceKind::Trouble, "[7] cut-off", ""),
        ("cured-and-untried", SentenceKind::Protection, "[14] published, [15] committed, [25] published", ""),
        ("refused-by-the-inbox", SentenceKind::Protection, "[13] engine-refused", ""),
        ("gave-up-after-its-commit", SentenceKind::Trouble, "[8] committed, [11] operation-ended", ""),
        ("gave-up-with-nothing", SentenceKind::Trouble, "[14] operation-ended", "committed"),
        ("wanted-another-row", SentenceKind::Untested, "final-read", ""),
        ("unseen-and-taken-back", SentenceKind::Trouble, "[15] wrote, [17] crashed", ""),
    ] {
        let explanation = explanation(name);
        assert!(explanation.cites(kind, cited), "{name}: {explanation:?}");
        assert!(absent.is_empty() || !explanation.cites(kind, absent), "{name}: {explanation:?}");
    }
}
