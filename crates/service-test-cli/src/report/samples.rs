//! Results for the tests of the reports. The server's tests of `--html` include this file too.

use std::time::Duration;

use serde_json::{Value, json};
use service_test::{STATUS_INVARIANT, Tested};
use sql_check::{CauseKind, ScriptError, Step, Verdict};
use text::clip_to;

use super::FileResult;

pub(crate) const CAUSE: &str = "bob acted on `allocated = 0`, read before ann's update committed.";

pub(crate) fn holds() -> Tested {
    serde_json::from_value(json!({
        "verdict": "holds", "complete": true, "runs": 12, "stress_runs": 3, "broken_runs": 0, "broken_invariants": [],
        "counterexample": [], "choices": [], "database": "postgres", "server": "PostgreSQL 17", "sessions": ["ann", "bob"],
        "errors": [], "ignored_columns": [], "notes": [], "final_states": [], "doubts": [],
        "bound": { "preemptions": 2, "faults": [] }, "setup_ms": 1100, "search_ms": 900, "total_ms": 4200,
        "is_confirmed": true, "also_broken": [], "warnings": [],
    }))
    .unwrap()
}

pub(crate) fn from_json<T: serde::de::DeserializeOwned>(json: Value) -> T {
    serde_json::from_value(json).unwrap()
}

fn row(column: &str, serial: Option<&str>) -> Value {
    let cell = json!({ "column": column, "old": "0", "new": "1", "serial": serial });
    json!({ "table": "stock", "key": "id 1", "kind": "updated", "cells": [cell], "more_cells": 0 })
}

pub(crate) fn file_result(tested: Tested) -> FileResult {
    let saved_to = Some("stock.run".to_owned());
    FileResult { file: "stock.toml".into(), result: Ok(tested), duration: Duration::ZERO, saved_to }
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
    tested.details.summary.as_mut().unwrap().values = Some("`allocated` is 1, expected 2".into());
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
    for name in [STATUS_INVARIANT, text] {
        tested.report.broken_invariants.push(name.to_owned());
        let result = from_json(json!({ "name": name, "returned": text }));
        tested.report.ending.as_mut().unwrap().invariants.push(result);
    }
    tested.details.output = from_json(json!([{ "process": "ann", "text": format!("{text}\n").repeat(100) }]));
    tested
}
