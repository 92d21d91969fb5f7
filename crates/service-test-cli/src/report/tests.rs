//! Renders reports from their JSON.

use serde_json::json;
use service_test::{STATUS_INVARIANT, STUCK_INVARIANT};
use sql_check::{ScriptError, Unfinished};

use super::samples::{CAUSE, from_json, holds, largest, lost_update};
use super::*;

const STYLE: Style = Style { verbose: false, file: "stock.toml", saved_to: Some("stock.run") };

#[test]
fn violation_is_answered_in_six_lines_and_ends_with_its_replay() {
    let text = super::text(&lost_update(), &STYLE);
    let lines: Vec<&str> = text.lines().collect();
    let values = "`allocated` is 1, expected 2 (lost update)";
    assert_eq!(lines[..3], ["broken: every sold lamp is allocated", values, CAUSE], "{text}");
    assert!(lines[3].starts_with("Fix: ") && lines[4].ends_with("/recipes/row-locks"), "{text}");
    assert!(lines[5].ends_with("/dashboard?scene=lost-update"), "{text}");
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

    let unsaved = super::text(&lost_update(), &Style { file: "my shop.toml", saved_to: None, ..STYLE });
    assert!(unsaved.lines().last().unwrap().contains("'my shop.toml' --save"), "{unsaved}");
    let verbose = super::text(&lost_update(), &Style { verbose: true, ..STYLE });
    assert_eq!((text.matches("from product").count(), verbose.matches("from product").count()), (0, 82));
}

/// The first lines of a report whose run has these results, and whose summary has these values of the first.
fn first_lines(results: serde_json::Value, values: Option<&str>) -> Vec<String> {
    let mut tested = lost_update();
    tested.report.ending = from_json(json!({ "invariants": results, "tables": [] }));
    tested.details.summary.as_mut().unwrap().values = values.map(str::to_owned);
    super::text(&tested, &STYLE).lines().take_while(|line| *line != CAUSE).map(str::to_owned).collect()
}

#[test]
fn built_in_invariant_says_what_went_wrong() {
    let results = json!([{ "name": STATUS_INVARIANT, "returned": "500 in step 3" }]);
    assert_eq!(
        first_lines(results, Some("ann's `POST /` was answered with 500")),
        [
            "broken: a request fails with a 5xx, or gets no response",
            "ann's `POST /` was answered with 500 (lost update)"
        ]
    );
}

#[test]
fn own_invariant_is_the_headline_and_each_keeps_its_values() {
    let results = json!([
        { "name": STUCK_INVARIANT, "returned": "job 1 blocks the rows behind it" },
        { "name": "Ann gets one e-mail", "returned": "no row" },
    ]);
    assert_eq!(
        first_lines(results, Some("job 1 blocks the rows behind it")),
        [
            "broken: Ann gets one e-mail",
            "Its query returned no row (lost update)",
            "Also broken: work is stuck (job 1 blocks the rows behind it).",
        ]
    );
}

#[test]
fn the_wait_for_late_work_follows_the_values() {
    let tested = Tested { waited_ms: Some(2_500), ..lost_update() };
    let text = super::text(&tested, &STYLE);
    assert_eq!(text.lines().nth(1), Some("`allocated` is 1, expected 2 (lost update), even after 2.5 s"));
}

#[test]
fn largest_report_fits_on_a_screen() {
    for text in ["é".repeat(200), "one two\nthree ".repeat(20)] {
        let report = super::text(&largest(&text), &STYLE);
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
    assert!(!super::text(&tested, &STYLE).contains("TypeError"));
    tested.report.broken_invariants = vec![STATUS_INVARIANT.into()];
    tested.report.counterexample.last_mut().unwrap().sql = "500".into();
    assert!(super::text(&tested, &STYLE).contains("(bob):\n  TypeError: no stock\n"));
}

#[test]
fn unconfirmed_violation_is_undecided_and_shown() {
    let mut tested = lost_update();
    tested.report.verdict = Verdict::Undecided;
    tested.is_confirmed = false;
    let text = super::text(&tested, &STYLE);
    assert!(
        text.starts_with("undecided: unconfirmed: every sold lamp is allocated\n")
            && text.contains("is 1, expected 2")
            && text.contains('▶'),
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
    assert_eq!(super::text(&tested, &STYLE).lines().count(), 4);

    tested.replay = from_json(json!({ "followed": 5, "choices": 9 }));
    let text = super::text(&tested, &STYLE);
    assert!(
        text.contains("this one run") && text.contains("5 of 9") && !text.contains("preemption"),
        "{text}"
    );
}

#[test]
fn unfinished_search_says_what_it_covered() {
    let mut tested = holds();
    tested.report.verdict = Verdict::Undecided;
    tested.report.unfinished =
        Some(Unfinished { reason: "the time ran out".into(), preemptions_covered: Some(1) });
    let text = super::text(&tested, &STYLE);
    assert!(text.contains("the time ran out") && text.contains("up to 1 preemption"), "{text}");

    tested.report.doubts.push(ScriptError { line: 7, column: 1, message: "a trigger hides steps".into() });
    let text = super::text(&tested, &STYLE);
    assert!(text.contains("line 7: a trigger hides steps"), "{text}");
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
