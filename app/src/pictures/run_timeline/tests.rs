//! Tests the pictures of recorded journals.

mod bands;
mod journal;
mod sizes;

use super::*;

const OPTIMISTIC: &str = include_str!("../../../../crates/model/tests/golden/optimistic-sqlite.jsonl");
const UNPROTECTED: &str = include_str!("../../../../crates/model/tests/golden/unprotected-sqlite.jsonl");
const ROW_LOCK: &str = include_str!("../../../../crates/model/tests/golden/row-lock-postgres.jsonl");

fn entries(journal: &str) -> Vec<Entry> {
    journal.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn cut_comes_before_the_conflict() {
    let picture = RunPicture::of(&entries(OPTIMISTIC), &Focus::before("buyer-2/write#1"), None);
    let conflict = picture.steps.iter().position(|step| matches!(step.action, Action::Failure(_)));
    assert_eq!(conflict, Some(picture.steps_before_question()));
}

#[test]
fn versions_are_drawn_only_where_they_are_checked() {
    let stock = |journal| RunPicture::of(&entries(journal), &Focus::WHOLE, None).levels.remove(0);
    assert_eq!(stock(UNPROTECTED).latest(), Some("0"));
    assert_eq!(stock(OPTIMISTIC).latest(), Some("0, version\u{a0}2"));
}

#[test]
fn unknown_cut_gives_nothing_away() {
    let picture = RunPicture::of(&entries(UNPROTECTED), &Focus::before("buyer-9/write#1"), None);
    assert_eq!(picture.steps_before_question(), 0);
}

#[test]
fn value_changes_only_with_the_commit() {
    let all = entries(ROW_LOCK);
    let commit = all.iter().position(|entry| entry.event == Event::Committed).unwrap();
    for length in 0..=all.len() {
        let picture = RunPicture::of(&all[..length], &Focus::WHOLE, None);
        assert_eq!(picture.levels.iter().any(|level| !level.changes.is_empty()), length > commit, "{length}");
    }
}

#[test]
fn charge_has_the_number_of_its_payment() {
    let mut journal = journal::Journal::of(1, model::spec::schedule::Schedule::Seeded);
    for key in ["payment-3", "payment-4"] {
        let row = serde_json::json!({ "table": "payments", "key": key });
        journal.add(1, &serde_json::json!({ "type": "operation-began", "row": row, "quantity": 1 }));
    }
    let row = serde_json::json!({ "table": "ledger", "key": "payment-4-7-2" });
    journal.add(1, &serde_json::json!({ "type": "stored", "row": row, "effect": "inserted", "now": {}, "committed": true }));
    let picture = RunPicture::of(&journal.entries, &Focus::WHOLE, None);
    assert_eq!(picture.steps[0].action, Action::Other("charges #4".to_owned()));
}
