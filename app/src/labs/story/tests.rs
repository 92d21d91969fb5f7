//! Tests that a story says only what its journal establishes.

use model::journal::verdict::{Judgement, Ruling};

use super::*;
use crate::pictures::run_timeline::verdict_of;

fn golden(name: &str) -> Vec<Entry> {
    let path = format!("{}/../crates/model/tests/golden/{name}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).expect("a golden journal");
    text.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect()
}

fn catalog() -> Catalog {
    let invariant = serde_json::json!({
        "name": "no-lost-update", "title": "No lost update", "breach": "lost update", "rule": ""
    });
    let catalog = serde_json::json!({
        "version": "1", "labs": [], "scenarios": [], "strategies": [], "invariants": [invariant], "engines": []
    });
    serde_json::from_value(catalog).expect("a catalog")
}

fn told(entries: &[Entry]) -> Story {
    let reasons = model::explanation::explain(entries, &catalog()).as_ref().map(Reasons::of);
    of(entries, verdict_of(entries), reasons.unwrap_or_default(), &catalog(), None)
}

#[test]
fn broken_run_names_its_invariant_and_the_rows_that_it_left() {
    let story = told(&golden("unprotected-sqlite"));
    assert_eq!(story.verdict, share::Verdict::Broken);
    assert!(story.headline.starts_with("Broken: No lost update"), "{}", story.headline);
    let tables: Vec<_> = story.wrong_rows.iter().map(|rows| (rows.table.as_str(), rows.rows.len())).collect();
    assert_eq!(tables, [("sales", 2), ("stock", 1)]);
    // The finding is the line of values, so the cause begins with the steps.
    assert_eq!(story.cause.len(), 1, "{:?}", story.cause);
    assert!(story.cause[0].starts_with("Lost update: buyer-"), "{:?}", story.cause);
}

#[test]
fn run_that_holds_has_no_fix_and_no_wrong_rows() {
    let story = told(&golden("optimistic-sqlite"));
    assert_eq!((story.verdict, story.headline.as_str()), (share::Verdict::Holds, "Every invariant holds"));
    assert_eq!((story.fix.len(), story.wrong_rows.len()), (0, 0));
    assert!(story.cause[0].contains("version check"), "{:?}", story.cause);
}

#[test]
fn run_that_holds_by_luck_says_so_beside_its_values() {
    let entries = golden("optimistic-sqlite");
    let reasons = Reasons { doubt: Some("Not guaranteed.".into()), ..Reasons::default() };
    let story = of(&entries, verdict_of(&entries), reasons, &catalog(), None);
    assert!(story.values.is_some_and(|values| values.ends_with(". Not guaranteed.")));
}

#[test]
fn unfinished_run_has_steps_but_no_verdict_or_cause() {
    let entries = golden("unprotected-sqlite");
    let story = told(&entries[..entries.len() - 2]);
    assert_eq!((story.verdict, story.headline.as_str()), (share::Verdict::Open, NO_VERDICT));
    assert_eq!((story.values, story.cause.len(), story.fix.len()), (None, 0, 0));
    assert_eq!(story.notes.last().map(String::as_str), Some(UNFINISHED));
    assert!(!story.timeline.moments.is_empty());
    assert_eq!(told(&[]).headline, NO_VERDICT);
}

#[test]
fn interrupted_run_is_undecided_and_says_why() {
    let mut entries = golden("optimistic-sqlite");
    entries.truncate(6);
    let event = serde_json::json!({ "type": "interrupted", "reason": "postgres://user:secret@host" });
    entries[5].event = serde_json::from_value(event).expect("an event");
    let mut judge = model::checks::Judge::default();
    entries.iter().for_each(|entry| judge.see(entry));
    let story = of(&entries, Some(&judge.verdict()), Reasons::default(), &catalog(), None);
    assert_eq!(
        (story.verdict, story.headline.as_str()),
        (share::Verdict::Open, "Undecided: every invariant")
    );
    assert_eq!(story.notes.last().map(String::as_str), Some(INTERRUPTED));
    assert!(!story.markdown().contains("secret"));
}

#[test]
fn violation_that_the_final_read_does_not_show_has_no_wrong_rows() {
    let entries = golden("unprotected-sqlite");
    let mut verdict = verdict_of(&entries).expect("a verdict").clone();
    for Judgement { evidence, .. } in &mut verdict.judgements {
        evidence.retain(|piece| entries[piece.seq as usize - 1].actor.is_some());
    }
    assert_eq!(verdict.judgements[0].ruling, Ruling::Broken);
    assert_eq!(wrong_rows::of(&entries, &verdict), []);
}

#[test]
fn citations_become_the_numbers_of_drawn_steps() {
    let step_of = |seq| [(5, 1), (6, 2), (7, 2)].into_iter().find(|pair| pair.0 == seq).map(|pair| pair.1);
    let text = "Both read [5] [6] [7], one wrote [9]. It had [a list] [6].";
    assert_eq!(reasons::citing_steps(text, step_of), "Both read [1, 2], one wrote. It had [a list] [2].");
}
