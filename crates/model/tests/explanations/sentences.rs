//! Tests each form of sentence on an excerpt of a recorded run.

use std::collections::BTreeSet;

use model::checks;
use model::explanation::{Sentence, SentenceKind, explain};
use model::journal::event::{Entry, Event};
use serde::Deserialize;

use crate::explained::Explained;
use crate::recorded::{self, bare_catalog, citations, explained};

/// Anomalies that neither SQLite nor PostgreSQL lets happen at any level.
const NEVER_BROKEN: [&str; 5] = [
    "no-dirty-write",
    "no-aborted-read",
    "no-intermediate-read",
    "no-circular-flow",
    "no-vanishing-transaction",
];

/// A few entries of a run, between its header and its verdict.
#[derive(Deserialize)]
struct Excerpt {
    cites: BTreeSet<u64>,
    entries: Vec<Entry>,
}

fn excerpts() -> Vec<Excerpt> {
    recorded::lines("excerpts/stories.jsonl")
}

fn explanation_of_charges(name: &str) -> Explained {
    explained(recorded::entries("charges.jsonl", name), &bare_catalog())
}

fn journal(name: &str) -> Vec<Entry> {
    recorded::lines(&format!("golden/{name}.jsonl"))
}

fn explanation(name: &str) -> Explained {
    explained(journal(name), &bare_catalog())
}

#[test]
fn wording_of_charges() {
    insta::assert_snapshot!(recorded::all_explanations(
        "charges.jsonl",
        &bare_catalog(),
        Explained::why_text
    ));
}

#[test]
fn each_excerpt_gets_its_sentence() {
    let catalog = bare_catalog();
    let mut text = Vec::new();
    for (line, Excerpt { cites, entries }) in (1..).zip(excerpts()) {
        let known: BTreeSet<u64> = entries.iter().map(|entry| entry.seq).collect();
        let mut explanation = explained(entries, &catalog);
        assert!(!explanation.why.is_empty(), "line {line}");
        // An excerpt lacks most entries, so what it says about the others means nothing.
        let is_about_them = |sentence: &Sentence| {
            sentence.entries.iter().any(|seq| cites.contains(seq))
                && sentence.entries.iter().all(|seq| known.contains(seq))
        };
        explanation
            .explanation
            .why
            .retain(|sentence| sentence.kind != SentenceKind::Untested && is_about_them(sentence));
        if explanation.why.is_empty() {
            continue;
        }
        text.push(format!("# line {line}\n{}", explanation.why_text()));
    }
    insta::assert_snapshot!(text.join("\n"));
}

#[test]
fn every_invariant_has_a_broken_excerpt() {
    let catalog = bare_catalog();
    let covered: Vec<String> = excerpts()
        .iter()
        .filter_map(|excerpt| explain(&excerpt.entries, &catalog))
        .flat_map(|explanation| explanation.why)
        .filter(|sentence| sentence.kind == SentenceKind::Cause)
        .flat_map(|sentence| sentence.about)
        .collect();
    for check in checks::ALL.iter().filter(|check| !NEVER_BROKEN.contains(&check.name)) {
        assert!(covered.iter().any(|name| name == check.name), "{} was never broken", check.name);
    }
}

#[test]
fn lost_update_cites_reads_and_writes() {
    let explanation = explanation("unprotected-sqlite");
    assert_eq!(
        citations(&explanation, SentenceKind::Cause),
        [
            "[5] buyer-1 read, [6] buyer-2 read, [9] buyer-1 wrote, [11] buyer-2 wrote, [13] final-read",
            "[13] final-read"
        ]
    );

    assert!(!explanation.has(SentenceKind::Untested));
    insta::assert_snapshot!(explanation.why_text());
}

#[test]
fn lost_update_follows_the_database_order() {
    let mut entries = journal("unprotected-sqlite");
    entries.retain(|entry| !matches!(entry.event, Event::Verdict(_)));
    // As in a live run: buyer-2 wrote last, and was answered first.
    let at = |seq| entries.iter().position(|entry: &Entry| entry.seq == seq).expect("an entry");
    let (first, second) = (at(9), at(11));
    entries.swap(first, second);
    (entries[first].seq, entries[second].seq) = (9, 11);
    let explanation = explained(entries, &bare_catalog());
    assert!(
        explanation.why[0].text.contains("buyer-1 wrote 0 to sku-001 [11]. buyer-2 overwrote"),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanation.why_text());
}

#[test]
fn optimistic_locking_cites_its_conflict() {
    let explanation = explanation("optimistic-sqlite");
    assert!(explanation.cites(SentenceKind::Protection, "conflict"), "{explanation:?}");
    insta::assert_snapshot!(explanation.why_text());
}

#[test]
fn row_lock_cites_the_wait() {
    let explanation = explanation("row-lock-postgres");
    assert!(explanation.cites(SentenceKind::Protection, "buyer-1 blocked"), "{explanation:?}");
    insta::assert_snapshot!(explanation.why_text());
}

#[test]
fn cut_journal_is_undecided() {
    let mut entries = journal("optimistic-sqlite");
    entries.truncate(10);
    let explanation = explained(entries, &bare_catalog());
    assert!(
        explanation.cites(SentenceKind::Undecided, "[10]") && !explanation.has(SentenceKind::Untested),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanation.why_text());
}

#[test]
fn single_buyer_tests_nothing() {
    let mut entries = journal("unprotected-sqlite");
    entries.retain(|entry| {
        entry.actor.as_deref() != Some("buyer-2") && !matches!(entry.event, Event::Verdict(_))
    });
    for entry in &mut entries {
        if let Event::FinalRead { rows, sales, .. } = &mut entry.event {
            sales.retain(|sale| sale.operation == "buyer-1.1");
            rows[0].counter.last_op = "buyer-1.1".into();
        }
    }
    let explanation = explained(entries, &bare_catalog());
    assert_eq!(citations(&explanation, SentenceKind::Untested), ["[13] final-read"]);
    insta::assert_snapshot!(explanation.why_text());
}

#[test]
fn id_without_a_charge_is_no_protection() {
    for name in ["remembered-and-never-charged", "correction-charged-alone"] {
        let explanation = explanation_of_charges(name);
        assert!(!explanation.has(SentenceKind::Protection), "{name}: {:#?}", explanation.why);
    }
}

#[test]
fn id_recorded_early_skips_the_payment() {
    let explanation = explanation_of_charges("correction-charged-alone");
    assert!(
        explanation.cites(SentenceKind::Cause, "[6] stored, [7] crashed, delivered, [14] stored"),
        "{explanation:?}"
    );
}

#[test]
fn replayed_call_is_not_the_second_charge() {
    assert_eq!(
        citations(&explanation_of_charges("key-forgotten"), SentenceKind::Cause),
        [
            "[6] consumer-1 called, [8] consumer-1 ack-lost, [13] consumer-1 delivered, [14] consumer-1 called, [15] consumer-1 call-answered, [21] service-read"
        ]
    );
}

#[test]
fn correction_is_not_blamed_for_the_original() {
    assert_eq!(
        citations(&explanation_of_charges("correction-handled-twice"), SentenceKind::Cause),
        [
            "[11] consumer-1 stored, [12] consumer-1 crashed, [14] consumer-1 delivered, [15] consumer-1 looked, [16] consumer-1 stored, [18] final-read"
        ]
    );
}

#[test]
fn fault_between_two_charges_is_cited() {
    for (name, cited) in [
        ("crash-before-remembering", "[7] consumer-1 crashed"),
        ("answer-lost", "[7] consumer-1 no-answer"),
        ("both-looked", "consumer-2 stored"),
    ] {
        let explanation = explanation_of_charges(name);
        assert!(explanation.cites(SentenceKind::Cause, cited), "{name}: {explanation:?}");
    }
}
