//! Renders reports from their JSON.

use std::time::Duration;

use serde_json::{Value, json};
use sql_check::{CauseKind, ScriptError, Step, Unfinished};

use super::*;

const STYLE: Style = Style { verbose: false, file: "stock.toml", saved_to: Some("stock.run") };
const CAUSE: &str = "bob acted on `allocated = 0`, read before ann's update committed.";

fn holds() -> Tested {
    serde_json::from_value(json!({
        "verdict": "holds", "complete": true, "runs": 12, "stress_runs": 3, "broken_runs": 0, "broken_invariants": [],
        "counterexample": [], "choices": [], "database": "postgres", "server": "PostgreSQL 17", "sessions": ["ann", "bob"],
        "errors": [], "ignored_columns": [], "notes": [], "final_states": [], "doubts": [],
        "bound": { "preemptions": 2, "faults": [] }, "setup_ms": 1100, "search_ms": 900, "total_ms": 4200,
        "is_confirmed": true, "also_broken": [], "warnings": [],
    }))
    .unwrap()
}

fn from_json<T: serde::de::DeserializeOwned>(json: Value) -> T {
    serde_json::from_value(json).unwrap()
}

fn row(column: &str, serial: Option<&str>) -> Value {
    let cell = json!({ "column": column, "old": "0", "new": "1", "serial": serial });
    json!({ "table": "stock", "key": "id 1", "kind": "updated", "cells": [cell], "more_cells": 0 })
}

pub(crate) fn outcome(tested: Tested) -> Outcome {
    let saved_to = Some("stock.run".to_owned());
    Outcome { file: "stock.toml".into(), result: Ok(tested), duration: Duration::ZERO, saved_to }
}

pub(crate) fn lost_update() -> Tested {
    let mut tested = holds();
    let select = "SELECT … FROM stock_level WHERE variant_id = 1 AND location_id = 1 LIMIT 1";
    let mut lines = Vec::new();
    for (kind, text, count) in [
        ("request", r#"POST /checkout {"lamps": 1}"#, 1),
        ("statement", "select id from product", 41),
        ("statement", select, 1),
        ("statement", "UPDATE stock SET allocated = 1 WHERE id = 1; commit", 1),
        ("response", "201", 1),
    ] {
        for (lane, session) in ["ann", "bob"].into_iter().enumerate() {
            let steps = &mut tested.report.counterexample;
            lines.push(match count {
                1 => json!({
                    "lane": lane, "step": steps.len(), "kind": kind, "is_marked": kind == "statement", "text": text,
                    "outcome": (text == select).then_some("allocated = 0"),
                    "origin": (text == select).then_some("shop/stock.ts:41"),
                }),
                _ => json!({ "lane": lane, "is_marked": false, "text": "… 41 statements" }),
            });
            let changes =
                if text.starts_with("UPDATE") { json!([row("allocated", None)]) } else { json!([]) };
            for _ in 0..count {
                steps.push(Step {
                    session: session.into(),
                    sql: text.into(),
                    attempt: 1,
                    finished: true,
                    ..Step::default()
                });
                tested.details.step_kinds.push(from_json(json!(kind)));
                tested.details.changes.push(from_json(changes.clone()));
            }
        }
    }
    let (kind, fixes) = (CauseKind::LostUpdate, service_test::fixes());
    let fix = &fixes["LOCK_OR_ONE_UPDATE"];
    tested.details.summary = from_json(json!({
        "headline": "`allocated` is 1, expected 2", "anomaly": kind.name(), "cause": CAUSE, "fix": fix["text"],
        "recipe": fix["recipe"], "scene": "lost-update",
        "lanes": ["ann", "bob"], "lines": lines, "rows": [row("allocated", Some("2"))], "notes": [],
    }));
    let report = &mut tested.report;
    report.verdict = Verdict::Broken;
    report.broken_invariants = vec!["every sold lamp is allocated".into()];
    report.ending = from_json(
        json!({ "invariants": [{ "name": report.broken_invariants[0], "returned": "false" }], "tables": [] }),
    );
    tested.saved_run = Some(String::new());
    tested
}

/// As much of everything as a summary can have, with `text` in each place.
pub(crate) fn largest(text: &str) -> Tested {
    let mut tested = lost_update();
    let line = |index: usize| json!({ "lane": index % 4, "step": index, "kind": "statement", "is_marked": true, "text": text, "outcome": text, "origin": text });
    let summary = tested.details.summary.as_mut().unwrap();
    summary.lanes = vec![clip_to(text, 40); 4];
    summary.lines = from_json((0..28).map(line).collect());
    summary.rows = from_json(json!(vec![row(text, Some(text)); 4]));
    summary.notes = vec![text.to_owned(); 3];
    tested.warnings = vec![text.to_owned(); 20];
    tested.report.doubts = vec![ScriptError { line: 1, column: 1, message: text.into() }; 20];
    tested.report.broken_invariants.extend([STATUS_INVARIANT.to_owned(), text.to_owned()]);
    tested.details.output = from_json(json!([{ "process": "ann", "text": format!("{text}\n").repeat(100) }]));
    tested
}

#[test]
fn violation_is_answered_in_six_lines_and_ends_with_its_replay() {
    let text = report(&lost_update(), &STYLE);
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines[..2], ["broken: `allocated` is 1, expected 2 (lost update)", CAUSE], "{text}");
    assert!(lines[2].starts_with("Fix: ") && lines[3].ends_with("/recipes/row-locks"), "{text}");
    assert!(lines[4].ends_with("/dashboard?scene=lost-update"), "{text}");
    assert!(lines[5].ends_with("every sold lamp is allocated"), "{text}");
    assert!(lines.iter().any(|line| line.matches("… 41 statements").count() == 2), "{text}");
    assert_eq!(lines.iter().filter(|line| line.starts_with(" ▶")).count(), 4, "{text}");
    assert_eq!(["→ allocated = 0", "(shop/stock.ts:41)"].map(|part| text.matches(part).count()), [2, 2]);
    assert!(
        text.contains("stock, id 1: allocated 0 → 1 (a serial order gives 2)") && text.contains("4.2 s"),
        "{text}"
    );
    assert_eq!(
        lines.last(),
        Some(&"Repeat it, with the same --engine: interleave test stock.toml --replay stock.run")
    );

    let unsaved = report(&lost_update(), &Style { file: "my shop.toml", saved_to: None, ..STYLE });
    assert!(unsaved.lines().last().unwrap().contains("'my shop.toml' --save"), "{unsaved}");
    let verbose = report(&lost_update(), &Style { verbose: true, ..STYLE });
    assert_eq!((text.matches("from product").count(), verbose.matches("from product").count()), (0, 82));
}

#[test]
fn largest_report_fits_on_a_screen() {
    for text in ["é".repeat(200), "one two\nthree ".repeat(20)] {
        let report = report(&largest(&text), &STYLE);
        assert!(report.lines().count() <= short::LINES_MAX, "{report}");
        let marked: Vec<&str> = report.lines().filter(|line| line.starts_with(" ▶")).collect();
        assert!(
            marked.len() == 28 && marked.iter().all(|line| line.chars().count() <= lanes::WIDTH),
            "{report}"
        );
    }
}

#[test]
fn only_a_failed_request_shows_the_output_of_its_process() {
    let mut tested = lost_update();
    let trace = format!("TypeError: no stock\n{}", "    at frame (a.js:1)\n".repeat(10));
    tested.details.output =
        from_json(json!([{ "process": "ann", "text": "fine" }, { "process": "bob", "text": trace }]));
    assert!(!report(&tested, &STYLE).contains("TypeError"));
    tested.report.broken_invariants = vec![STATUS_INVARIANT.into()];
    tested.report.counterexample.last_mut().unwrap().sql = "500".into();
    assert!(report(&tested, &STYLE).contains("(bob):\n  TypeError: no stock\n"));
}

#[test]
fn unconfirmed_violation_is_undecided_and_shown() {
    let mut tested = lost_update();
    tested.report.verdict = Verdict::Undecided;
    tested.is_confirmed = false;
    let text = report(&tested, &STYLE);
    assert!(
        text.starts_with("undecided: unconfirmed") && text.contains("is 1, expected 2") && text.contains('▶'),
        "{text}"
    );
}

#[test]
fn holds_covers_its_bound_or_only_the_replayed_run() {
    let mut tested = holds();
    tested.report.assumptions = vec!["no-timeouts".into()];
    let first = headline(&tested);
    assert!(
        [" in 12 runs", "up to 2 preemptions", "no-timeouts"].iter().all(|fact| first.contains(fact)),
        "{first}"
    );
    assert_eq!(report(&tested, &STYLE).lines().count(), 4);

    tested.replay = from_json(json!({ "followed": 5, "choices": 9 }));
    let text = report(&tested, &STYLE);
    assert!(
        text.contains("this one run") && text.contains("5 of 9") && !text.contains("preemption"),
        "{text}"
    );
}

#[test]
fn unfinished_search_says_how_to_accept_its_bound() {
    let mut tested = holds();
    tested.report.verdict = Verdict::Undecided;
    tested.report.unfinished =
        Some(Unfinished { reason: "the time ran out".into(), preemptions_covered: Some(1) });
    let text = report(&tested, &STYLE);
    assert!(text.contains("the time ran out") && text.contains("`preemptions = 1`"), "{text}");

    tested.report.doubts.push(ScriptError { line: 7, column: 1, message: "a trigger hides steps".into() });
    let text = report(&tested, &STYLE);
    assert!(text.contains("line 7: a trigger hides steps") && !text.contains("`preemptions = 1`"), "{text}");
}

#[test]
fn long_statement_keeps_its_condition() {
    let sql = shortened(&format!("select {} from stock where id = 7", "é, ".repeat(500)));
    assert!(sql.starts_with("select é") && sql.ends_with("where id = 7") && sql.chars().count() < 600);
}

#[test]
fn colour_codes_are_removed() {
    assert_eq!(without_colours("\u{1b}[1;31merror\u{1b}[0m: [0m\r\n"), "error: [0m\n");
}
