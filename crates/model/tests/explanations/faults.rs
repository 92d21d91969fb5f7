//! Tests that an explanation cites the fault that did the damage.

use model::explanation::SentenceKind;

use crate::explained::Explained;
use crate::recorded::{self, citations};

fn explanation(name: &str) -> Explained {
    recorded::explained(recorded::entries("silent.jsonl", name), &recorded::catalog("promises.json"))
}

/// Checks the entries that each sentence of a kind cites.
#[track_caller]
fn check(name: &str, kind: SentenceKind, expected: &[&str]) {
    assert_eq!(citations(&explanation(name), kind), expected, "{name}");
}

/// Checks the entries that the verdict cites for a broken invariant.
#[track_caller]
fn check_evidence(name: &str, invariant: &str, expected: &[u64]) {
    assert_eq!(recorded::evidence(&explanation(name).entries, invariant), expected, "{name}");
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_explanations(
        "silent.jsonl",
        &recorded::catalog("promises.json"),
        Explained::why_text
    ));
}

#[test]
fn unreadable_row_blocks_the_log() {
    check(
        "one-row-holds-up-the-log",
        SentenceKind::Trouble,
        &["[21] relay stored, [41] person stored, [47] relay published"],
    );
}

#[test]
fn pause_before_the_read_is_harmless() {
    check("stood-still-before-it-read", SentenceKind::Trouble, &[]);
}

#[test]
fn network_duplicate_is_cited() {
    let name = "delivered-twice-at-once";
    check_evidence(name, "no-double-effect", &[8, 9, 10, 12, 14, 64]);
    let explanation = explanation(name);
    assert!(explanation.cites(SentenceKind::Cause, "[9] network tray, [10] consumer-1 delivered, [12] consumer-2 stored, [14] consumer-1 stored, [64] final-read"), "{explanation:?}");
}

/// Each row has a run, a kind of sentence, the entries that one such sentence cites, and an entry that none cites.
#[test]
fn only_decisive_entries_are_cited() {
    for (name, kind, cited, absent) in [
        ("two-stood-still", SentenceKind::Cause, "[10] consumer-2 paused", ""),
        ("two-stood-still", SentenceKind::Cause, "[13] delivered, [15] consumer-1 paused", ""),
        ("two-lost-their-leases", SentenceKind::Cause, "[19] lease-granted, [29] buyer-3 paused", ""),
        ("relay-stood-still-between-two-rows", SentenceKind::Cause, "[43] relay-2 paused", ""),
        (
            "consumer-stood-still-before-the-acknowledgement",
            SentenceKind::Cause,
            "[13] delivered, [29] paused",
            "",
        ),
        ("stood-still-before-it-read", SentenceKind::Cause, "outsider wrote", "paused"),
        ("three-buyers", SentenceKind::Cause, "[6] read, [10] wrote, [13] wrote", ""),
        ("held-back-and-left-aside", SentenceKind::Cause, "[4] tray, [9] stored, [13] looked", ""),
        ("in-hand-and-left-aside", SentenceKind::Cause, "[4] delivered, [9] stored, [10] looked", ""),
        ("broker-out-of-reach", SentenceKind::Cause, "[6] outage-began, [12] ack-lost", ""),
        ("mended-when-no-relay-looked", SentenceKind::Cause, "[16] relay stored, [32] person stored", ""),
        ("publisher-out-of-reach", SentenceKind::Cause, "[14] unreachable, [51] published", ""),
        ("confirmation-lost-and-forgotten", SentenceKind::Cause, "[4] confirm-lost, [11] published", ""),
        ("stood-still-with-a-lock", SentenceKind::Cause, "[21] no-answer", ""),
        (
            "forwarder-was-handed-it-twice",
            SentenceKind::Cause,
            "[23] tray, [29] stored, [36] stored",
            "forwarder published",
        ),
        (
            "committed-behind-the-relay",
            SentenceKind::Cause,
            "[15] published, [24] paused, [25] committed",
            "",
        ),
        ("ran-out-before-the-commit", SentenceKind::Cause, "[16] lease-granted, [21] paused", ""),
    ] {
        let explanation = explanation(name);
        assert!(explanation.cites(kind, cited), "{name}: {explanation:?}");
        assert!(absent.is_empty() || !explanation.cites(kind, absent), "{name}: {explanation:?}");
    }
}

#[test]
fn verdict_cites_the_violation() {
    check_evidence("committed-behind-the-relay", "no-event-lost", &[8, 15, 25, 28]);
    check_evidence("mended-when-no-relay-looked", "outbox-drained", &[7, 16, 23, 32, 33]);
    check_evidence("held-back-and-left-aside", "final-view-correct", &[4, 5, 9, 13, 15]);
    check_evidence("in-hand-and-left-aside", "final-view-correct", &[4, 6, 9, 10, 13]);
    check_evidence("publisher-out-of-reach", "order-kept-per-key", &[10, 14, 37, 48, 51, 62]);
    check_evidence("forwarder-was-handed-it-twice", "final-view-correct", &[11, 29, 36, 38]);
}
