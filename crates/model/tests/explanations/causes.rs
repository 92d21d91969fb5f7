//! Tests that the cause of a broken invariant cites the right entries when several things went wrong.

use model::checks;
use model::explanation::SentenceKind;

use crate::explained::Explained;
use crate::recorded;

fn explanation(name: &str) -> Explained {
    recorded::explained(recorded::entries("causes.jsonl", name), &recorded::catalog("promises.json"))
}

fn evidence(name: &str, invariant: &str) -> Vec<u64> {
    recorded::evidence(&explanation(name).entries, invariant)
}

/// Checks the entries that the cause of a broken invariant cites.
#[track_caller]
fn check(name: &str, invariant: &str, expected: &str) {
    let explanation = explanation(name);
    let cause = explanation
        .of_kind(SentenceKind::Cause)
        .find(|cause| cause.about.iter().any(|about| about == invariant));
    assert_eq!(explanation.cited(cause.expect("a cause")), expected, "{name}: {explanation:?}");
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_explanations(
        "causes.jsonl",
        &recorded::catalog("promises.json"),
        Explained::why_text
    ));
}

#[test]
fn applied_dead_letter_is_not_blamed() {
    let explanation = explanation("applied-and-put-aside");
    assert!(explanation.next.iter().all(|step| !step.address.contains("redrive=1")), "{explanation:?}");
    insta::assert_snapshot!(explanation.full_text());
}

#[test]
fn retried_payment_cites_the_paying_attempt() {
    check(
        "paid-at-the-first-try",
        "nobody-charged-for-nothing",
        "[3] coordinator-1 operation-began, [4] coordinator-1 stored, [5] coordinator-1 stored, [10] coordinator-1 crashed, [13] final-read",
    );
}

#[test]
fn slow_consumer_is_not_a_redelivery() {
    check(
        "in-hand-all-the-time",
        "order-kept-per-key",
        "[170] consumer-3 stored, [189] consumer-1 delivered, [197] consumer-3 stored, [223] consumer-1 stored",
    );
}

#[test]
fn lost_commit_response_loses_the_event() {
    let name = "commit-unheard";
    assert_eq!(evidence(name, "no-event-lost"), [5, 6, 9]);
    check(name, "no-event-lost", "[5] service-1 stored, [6] service-1 cut-off, [9] final-read");
}

#[test]
fn sqlite_cannot_lose_a_commit_response() {
    let explanation = explanation("commit-heard-on-sqlite");
    assert!(explanation.cites(SentenceKind::Untested, "[1] header"), "{explanation:?}");
}

#[test]
fn wait_behind_several_actors_is_cited() {
    let explanation = explanation("several-before-one-lock");
    assert!(explanation.cites(SentenceKind::Protection, "[19] buyer-5 blocked"), "{explanation:?}");
}

#[test]
fn row_committed_after_a_poll_was_not_skipped() {
    let name = "relay-crashed-before-it-looked";
    assert_eq!(evidence(name, "no-event-lost"), [28, 29, 36, 55]);
    check(
        name,
        "no-event-lost",
        "[28] service-1 stored, [29] service-1 stored, [36] relay crashed, [55] final-read",
    );
}

#[test]
fn phantom_cites_the_refused_transaction() {
    let name = "refused-after-it-was-published";
    assert_eq!(evidence(name, "no-phantom"), [19, 20, 24, 27, 34]);
    check(
        name,
        "no-phantom",
        "[19] service-1 published, [20] warehouse delivered, [24] service-1 engine-refused, [27] service-1 rolled-back, [34] final-read",
    );
}

#[test]
fn read_before_a_commit_is_stale() {
    let name = "read-before-the-commit";
    assert_eq!(evidence(name, "money-conserved"), [2, 11, 12, 21, 30]);
    check(
        name,
        "money-conserved",
        "[11] teller-3 wrote, [12] teller-1 read, [21] teller-1 wrote, [30] final-read",
    );
}

#[test]
fn brief_overdraft_reports_the_balances() {
    let name = "lost-update-below-on-the-way";
    assert_eq!(evidence(name, "joint-limit-kept"), [2, 11, 16, 17, 19]);
    let verdict = checks::judge(&explanation(name).entries);
    let found = &verdict.on("joint-limit-kept").expect("it is judged").found;
    assert!(found.contains("-20"), "{found}");
    insta::assert_snapshot!(found);
}

/// Each row has a run, a kind of sentence, the entries that one such sentence cites, and an entry that none cites.
#[test]
fn only_decisive_entries_are_cited() {
    for (name, kind, cited, absent) in [
        ("late-and-numbered-anew", SentenceKind::Cause, "[16] stored, [25] final-read", ""),
        ("applied-and-put-aside", SentenceKind::Cause, "[9] stored", "dead-lettered"),
        (
            "lost-once-and-not-acknowledged",
            SentenceKind::Cause,
            "[8] ack-lost, [13] delivered, [14] stored",
            "tray",
        ),
        ("lost-once-and-redriven", SentenceKind::Cause, "[19] redriven, [21] stored", "tray"),
        ("turned-away-before-a-second-delivery", SentenceKind::Cause, "[13] stored", "ack-lost"),
        ("held-back-in-the-shop", SentenceKind::Cause, "[9] tray, [21] stored, [24] stored", ""),
        ("both-copies-held-back", SentenceKind::Cause, "[9] tray, [24] stored, [28] stored", ""),
        ("first-copy-lost-and-charged-last", SentenceKind::Cause, "[5] tray, [14] pruned, [16] stored", ""),
        ("relay-crashed-before-it-looked", SentenceKind::Cause, "[36] relay crashed", "warehouse crashed"),
        (
            "crashed-before-another-order",
            SentenceKind::Cause,
            "[17] relay stored, [19] person stored",
            "crashed",
        ),
        ("behind-another-order", SentenceKind::Cause, "[33] nacked, [34] stuck", "stored"),
        ("stood-still-before-the-acknowledgement", SentenceKind::Cause, "[14] delivered, [17] paused", ""),
        ("stood-still-before-three-breaches", SentenceKind::Cause, "[10] delivered, [13] paused", ""),
        ("service-stood-still", SentenceKind::Cause, "[7] no-answer, [9] paused", ""),
        ("unreadable-in-its-partition", SentenceKind::Cause, "[28] nacked, [29] stuck", ""),
        ("unreadable-in-the-shop", SentenceKind::Cause, "[34] nacked, [35] stuck", ""),
        ("latest-event-unreadable", SentenceKind::Cause, "[74] nacked, [78] stuck", ""),
        ("slot-made-after-the-commit", SentenceKind::Cause, "[8] committed, [10] relay note", ""),
        (
            "sent-twice-and-handed-on",
            SentenceKind::Cause,
            "[4] confirm-lost, [11] publisher published",
            "forwarder",
        ),
        (
            "sent-twice-and-handed-on-late",
            SentenceKind::Cause,
            "[6] publisher published, [23] stored",
            "forwarder",
        ),
        ("outsider-who-published-nothing", SentenceKind::Cause, "[14] outsider stored", "service-1"),
        (
            "turned-away-before-its-acknowledgement-was-lost",
            SentenceKind::Cause,
            "[4] tray, [11] stored",
            "ack-lost",
        ),
        (
            "looked-before-its-acknowledgement-was-lost",
            SentenceKind::Cause,
            "[4] tray, [13] looked",
            "ack-lost",
        ),
        ("crashed-before-it-saw-the-payment", SentenceKind::Cause, "[6] no-answer, [9] crashed", ""),
        ("reached-the-warehouse-at-last", SentenceKind::Cause, "[10] crashed", "unreachable"),
        ("lost-update-between-two-accounts", SentenceKind::Cause, "[8] read, [13] wrote, [18] wrote", ""),
    ] {
        let explanation = explanation(name);
        assert!(explanation.cites(kind, cited), "{name}: {explanation:?}");
        assert!(absent.is_empty() || !explanation.cites(kind, absent), "{name}: {explanation:?}");
    }
}

#[test]
fn evidence_ends_with_the_damage() {
    for (name, invariant, expected) in [
        ("paid-at-the-first-try", "nobody-charged-for-nothing", &[3, 4, 5, 10, 13][..]),
        ("reached-the-warehouse-at-last", "nobody-charged-for-nothing", &[3, 8, 9, 10, 13]),
        ("behind-another-order", "final-view-correct", &[5, 33, 34, 35]),
        ("slot-made-after-the-commit", "no-event-lost", &[6, 8, 10, 12]),
        ("sent-twice-and-handed-on", "none-applied-twice", &[3, 4, 9, 11, 18]),
    ] {
        assert_eq!(evidence(name, invariant), expected, "{name}");
    }
    for invariant in ["final-view-correct", "no-event-lost"] {
        assert_eq!(evidence("late-and-numbered-anew", invariant).last(), Some(&25));
    }
    assert_eq!(evidence("first-copy-lost-and-charged-last", "no-double-charge").last(), Some(&18));
}
