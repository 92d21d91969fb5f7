//! Tests the verdicts and diagrams of recorded journals.

use model::checks;
use model::journal::canon;
use model::journal::choices;
use model::journal::event::{CounterRow, Entry, Event, RowRef, Sale};
use model::journal::verdict::{Ruling, Verdict};
use model::view::fold::FoldedRun;

fn journal(name: &str) -> Vec<Entry> {
    let path = format!("{}/tests/golden/{name}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    text.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect()
}

/// The rulings in the scenario's order: lost update, oversell, wrong refusal, answered.
fn rulings(entries: &[Entry]) -> Vec<Ruling> {
    checks::judge(entries).judgements.iter().map(|judgement| judgement.ruling).collect()
}

const HOLDS: Ruling = Ruling::Holds;
const BROKEN: Ruling = Ruling::Broken;

/// A journal may have been edited, so the checks must reach a verdict on any number without a panic.
#[test]
fn extreme_numbers_do_not_panic() {
    let folder = format!("{}/tests/golden", env!("CARGO_MANIFEST_DIR"));
    for file in std::fs::read_dir(folder).expect("golden journals") {
        let text = std::fs::read_to_string(file.expect("a file").path()).expect("a journal");
        for extreme in [i64::MAX, i64::MIN] {
            let edited = ["quantity", "amount", "units"].iter().fold(text.clone(), |text, field| {
                let numbers = (0..200).rev().flat_map(|number| [number, -number]);
                numbers.fold(text, |text, number| {
                    let was = format!("\"{field}\":{number}");
                    [",", "}"].iter().fold(text, |text, end| {
                        text.replace(&format!("{was}{end}"), &format!("\"{field}\":{extreme}{end}"))
                    })
                })
            });
            // The header is left alone, because a spec's numbers are validated.
            let lines = text.lines().take(1).chain(edited.lines().skip(1));
            let read = lines.map(|line| serde_json::from_str(line).expect("an entry"));
            let entries: Vec<Entry> = read.collect();
            assert!(!checks::judge(&entries).judgements.is_empty());
            FoldedRun::of(&entries);
        }
    }
}

/// A verdict without its sentences.
fn facts(mut verdict: Verdict) -> Verdict {
    for judgement in &mut verdict.judgements {
        judgement.expected.clear();
        judgement.found.clear();
        judgement.evidence.iter_mut().for_each(|piece| piece.sentence.clear());
    }
    verdict
}

#[test]
fn recorded_journals_get_their_verdicts() {
    let mut lines = Vec::new();
    for (name, expected) in [
        ("unprotected-sqlite", [BROKEN, BROKEN, HOLDS, HOLDS]),
        ("optimistic-sqlite", [HOLDS; 4]),
        ("row-lock-postgres", [HOLDS; 4]),
        ("transaction-only-postgres", [BROKEN, BROKEN, HOLDS, HOLDS]),
    ] {
        let entries = journal(name);
        assert_eq!(rulings(&entries), expected, "{name}");
        let verdict = checks::judge(&entries);
        lines.push(format!("# {name}"));
        for judged in &verdict.judgements {
            lines.push(format!("{:?} ({})", judged.ruling, judged.invariant));
            lines.push(format!("    expected: {}\n    found: {}", judged.expected, judged.found));
            lines.extend(
                judged.evidence.iter().map(|piece| format!("    [{}] {}", piece.seq, piece.sentence)),
            );
        }
        match entries.last().map(|entry| &entry.event) {
            Some(Event::Verdict(written)) => assert_eq!(facts((**written).clone()), facts(verdict), "{name}"),
            other => panic!("{name} ends with {other:?}"),
        }
    }
    insta::assert_snapshot!(lines.join("\n"));
}

#[test]
fn cut_journal_cites_only_its_own_entries() {
    let mut entries = journal("unprotected-sqlite");
    entries.retain(|entry| !matches!(entry.event, Event::FinalRead { .. } | Event::Verdict(_)));
    let verdict = checks::judge(&entries);
    let evidence = &verdict.on("no-oversell").expect("it is judged").evidence;
    assert!(evidence.iter().all(|piece| entries.iter().any(|entry| entry.seq == piece.seq)), "{evidence:?}");
}

#[test]
fn empty_fields_serialize_as_an_object() {
    let stored = Event::Stored {
        row: RowRef { table: "inbox".into(), key: "a".into() },
        effect: model::journal::event::Effect::Unchanged,
        now: model::journal::event::Fields::new(),
        committed: true,
    };
    let json = serde_json::to_value(&stored).expect("JSON");
    assert_eq!(json["now"], serde_json::json!({}));
    assert_eq!(serde_json::from_value::<Event>(json).expect("an event"), stored);
}

#[test]
fn evidence_names_occur_in_cited_entries() {
    for name in ["unprotected-sqlite", "transaction-only-postgres"] {
        let entries = journal(name);
        for judgement in checks::judge(&entries).judgements {
            assert!(judgement.ruling == HOLDS || (3..=6).contains(&judgement.evidence.len()));
            for piece in &judgement.evidence {
                let cited = entries.iter().find(|entry| entry.seq == piece.seq).expect("the entry is there");
                let text = serde_json::to_string(cited).expect("JSON");
                let names = piece.sentence.split([' ', ':', ',', '.']).filter(|word| word.contains('-'));
                for name in names {
                    assert!(
                        text.contains(name),
                        "{name:?} of {:?} is not in entry {}",
                        piece.sentence,
                        piece.seq
                    );
                }
            }
        }
    }
}

#[test]
fn cut_journal_can_break_but_not_hold() {
    let mut broken = journal("unprotected-sqlite");
    broken.truncate(12);
    let undecided = Ruling::Undecided;
    assert_eq!(rulings(&broken), [BROKEN, BROKEN, undecided, undecided]);
    let mut held = journal("optimistic-sqlite");
    held.truncate(10);
    assert_eq!(rulings(&held), [undecided; 4]);
}

#[test]
fn success_without_a_sale_is_found() {
    let mut entries = journal("optimistic-sqlite");
    for entry in &mut entries {
        if let Event::FinalRead { sales, .. } = &mut entry.event {
            sales.clear();
        }
    }
    assert_eq!(rulings(&entries)[3], BROKEN);
}

#[test]
fn sale_without_a_success_is_found() {
    let mut entries = journal("optimistic-sqlite");
    for entry in &mut entries {
        if let Event::FinalRead { sales, .. } = &mut entry.event {
            sales.push(Sale { operation: "buyer-2.1".into(), key: "sku-001".into(), quantity: 1 });
        }
    }
    assert_eq!(rulings(&entries), [HOLDS, BROKEN, HOLDS, BROKEN]);
}

#[test]
fn refusal_with_units_left_is_found() {
    let mut entries = journal("row-lock-postgres");
    for entry in &mut entries {
        if let Event::Setup { rows } = &mut entry.event {
            rows[0].counter.amount += 1;
        }
    }
    assert_eq!(rulings(&entries)[2], BROKEN);
}

/// Rewrites a recorded journal to have one row for each unit: one that was sold, and this many untouched ones.
fn as_units(name: &str, untouched: usize) -> Vec<Entry> {
    let text: String =
        journal(name).iter().map(|entry| serde_json::to_string(entry).expect("JSON") + "\n").collect();
    let text = text.replace("\"sku-001\"", "\"sku-001.1\"");
    let mut entries: Vec<Entry> =
        text.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect();
    let product = RowRef { table: "stock".into(), key: "sku-001".into() };
    for entry in &mut entries {
        match &mut entry.event {
            Event::OperationBegan { row, .. } => *row = product.clone(),
            Event::Setup { rows } => {
                rows[0].unit_of = Some(product.clone());
                let unit = rows[0].clone();
                rows.extend((0..untouched).map(|number| CounterRow {
                    row: RowRef { key: format!("sku-001.{}", number + 2).into(), ..product.clone() },
                    ..unit.clone()
                }));
            }
            _ => {}
        }
    }
    entries
}

#[test]
fn refusal_counts_all_units_of_a_product() {
    assert_eq!(rulings(&as_units("optimistic-sqlite", 0)), [HOLDS; 4]);
    assert_eq!(rulings(&as_units("optimistic-sqlite", 1)), [HOLDS, HOLDS, BROKEN, HOLDS]);
}

#[test]
fn unit_sold_twice_is_an_oversell() {
    assert_eq!(rulings(&as_units("unprotected-sqlite", 5)), [BROKEN, BROKEN, HOLDS, HOLDS]);
}

#[test]
fn schedule_counts_a_wait_as_one_choice() {
    let choices: Vec<String> =
        choices::of_journal(&journal("transaction-only-postgres")).iter().map(ToString::to_string).collect();
    let expected = [
        "buyer-1/begin#1",
        "buyer-2/begin#1",
        "buyer-1/read#1",
        "buyer-2/read#1",
        "buyer-1/write#1",
        "buyer-2/write#1",
        "buyer-1/commit#1",
        "buyer-2/commit#1",
    ];
    assert_eq!(choices, expected);
}

#[test]
fn canonical_form_ignores_wall_time_and_raw() {
    let entries = journal("unprotected-sqlite");
    let mut other = entries.clone();
    other[4].wall_us += 1;
    other[4].raw.insert("pid".into(), "7".into());
    assert_eq!(canon::first_difference(&entries, &other), None);
    other[4].at_us += 1;
    assert_eq!(canon::first_difference(&entries, &other), Some(5));
    assert_eq!(canon::first_difference(&entries, &entries[..10]), Some(11));
}

fn writes_that_lose_an_update(entries: &[Entry]) -> Vec<u64> {
    let folded = FoldedRun::of(entries);
    entries.iter().map(|entry| entry.seq).filter(|seq| folded.loses_update(*seq)).collect()
}

#[test]
fn second_write_loses_the_update() {
    assert_eq!(writes_that_lose_an_update(&journal("unprotected-sqlite")), [11]);
}

#[test]
fn write_recorded_late_loses_no_update() {
    let mut entries = journal("unprotected-sqlite");
    // As in a live run: buyer-2 read what buyer-1 had written, and the entry of that write came later.
    let stamp = entries[8].operation.clone().expect("a write");
    let read = entries.iter_mut().filter(|entry| entry.seq < 9 && entry.actor.as_deref() == Some("buyer-2"));
    for entry in read {
        if let Event::Read { found: Some(counter), .. } = &mut entry.event {
            counter.last_op.clone_from(&stamp);
        }
    }
    assert_eq!(writes_that_lose_an_update(&entries), Vec::<u64>::new());
}

#[test]
fn blocked_writer_waits_until_its_next_entry() {
    let entries = journal("transaction-only-postgres");
    let blocked =
        entries.iter().position(|entry| matches!(entry.event, Event::Blocked { .. })).expect("a wait");
    let wait = FoldedRun::of(&entries[..=blocked]).waits.of("buyer-2").expect("buyer-2 waits");
    assert_eq!(wait.holder, "buyer-1");
    assert_eq!(FoldedRun::of(&entries).waits.arrows(), []);
}

#[test]
fn incremental_fold_equals_full_fold() {
    for name in ["unprotected-sqlite", "row-lock-postgres"] {
        let entries = journal(name);
        let mut stage = FoldedRun::default();
        entries.iter().for_each(|entry| stage.see(entry));
        assert_eq!(stage, FoldedRun::of(&entries), "{name}");
    }
}
