//! The text that `check` and `judge` print about a script.

use sql_check::text::transcript::{errors, invariants, steps, tables};
use sql_check::{Cause, Ending, ErrorExample, Explanation, Journal, Report, Table, Verdict, Violation};
use text::{counted, one_line};

pub(super) fn of_check(report: &Report) -> String {
    let mut text = headline(report) + "\n";
    let coverage = report.unfinished.as_ref().and_then(|unfinished| unfinished.coverage());
    text.extend(coverage.map(|sentence| format!("{sentence}\n")));
    if report.verdict == Verdict::Broken && !report.doubts.is_empty() {
        text += "Read the counterexample with care:\n";
    }
    for doubt in &report.doubts {
        text += &format!("  line {}: {}.\n", doubt.line, one_line(&doubt.message).trim_end_matches('.'));
    }
    if let Some((ending, explanation)) = report.ending.as_ref().zip(report.explanation.as_ref()) {
        let (cause, broken) = (explanation.cause.as_ref(), report.broken_runs);
        text += &why(cause);
        text += &format!("{broken} of {} on {} broke. The shortest found:\n", runs(report), report.server);
        text += &steps(&report.sessions, &report.counterexample, cause);
        text += &final_state(ending, Some(explanation));
    }
    if let Some(example) =
        report.error_example.as_ref().filter(|example| example.steps != report.counterexample)
    {
        text += &error_example(report, example);
    }
    text += &errors(report);
    text.push('\n');
    if !report.ignored_columns.is_empty() {
        let columns = report.ignored_columns.join(", ");
        text += &format!("Left out, because sequences, clocks or random values fill them: {columns}.\n");
    }
    text + &report.notes.join("\n") + "\n"
}

/// The verdict, its assumptions, and the error that concurrency can cause. Only a violation takes several lines.
fn headline(report: &Report) -> String {
    let runs = runs(report);
    let error = report.error_example.as_ref().map(ErrorExample::headline);
    let server = &report.server;
    let verdict = match (report.verdict, &report.unfinished) {
        (Verdict::Broken, _) => {
            let error = error.map(|error| format!("\nSession {}.", error.trim_end_matches('.')));
            return broken(report.violation().as_ref()) + &error.unwrap_or_default();
        }
        (Verdict::Holds, _) => format!("holds: no violation in {runs} on {server}; the search is complete."),
        (Verdict::Undecided, Some(unfinished)) => {
            format!("undecided: no violation in {runs}; incomplete, because {}.", unfinished.reason)
        }
        (Verdict::Undecided, None) => {
            format!(
                "undecided: no violation in {runs} on {server}, but that does not prove that the script holds."
            )
        }
    };
    let verdict = report.assuming().map_or(verdict.clone(), |assuming| format!("{verdict} {assuming}"));
    error.map_or(verdict.clone(), |error| format!("{verdict} But {}.", error.trim_end_matches('.')))
}

/// The invariant's name, and below it the values.
fn broken(violation: Option<&Violation>) -> String {
    let Some(violation) = violation else { return "broken".to_owned() };
    let details: String = violation.details().map(|line| format!("\n{line}")).collect();
    format!("broken: {}{details}", violation.name)
}

fn runs(report: &Report) -> String {
    let runs = counted(report.runs, "interleaving");
    match report.stress_runs {
        0 => runs,
        stress => format!("{runs} and {}", counted(stress, "stress run")),
    }
}

fn why(cause: Option<&Cause>) -> String {
    cause.map(|cause| format!("Why: {}\n", cause.sentence)).unwrap_or_default()
}

fn error_example(report: &Report, example: &ErrorExample) -> String {
    let mut text = if report.ending.is_some() { "\n" } else { "" }.to_owned() + &why(example.cause.as_ref());
    text += &format!("The error {} does not occur when the sessions run one after another:\n", example.code);
    text += &steps(&report.sessions, &example.steps, example.cause.as_ref());
    if report.verdict != Verdict::Broken {
        text += "\nRetry or catch it in the session. With --fail-on-error, such an error breaks the check.\n";
    }
    text
}

pub(super) fn of_journal(journal: &Journal) -> String {
    let Some(ending) = &journal.ending else {
        return "undecided: the journal was cut off before its ending.\n".into();
    };
    let heading = match journal.verdict() {
        Verdict::Holds => "holds in this one interleaving".into(),
        Verdict::Undecided => "undecided: not all serial orders were compared".into(),
        Verdict::Broken => broken(Violation::of(ending, None).as_ref()),
    };
    format!("{heading}\n{}{}", steps(&journal.sessions, &journal.steps, None), final_state(ending, None))
}

/// With an explanation, only the tables that were written.
fn final_state(ending: &Ending, explanation: Option<&Explanation>) -> String {
    let section = |title: &str, all: &[Table]| {
        tables(title, explanation.map_or(all.iter().collect(), |explanation| explanation.written(all)))
    };
    let mut text = section("Final rows", &ending.tables);
    text.extend(ending.serial.iter().map(|serial| section("After a serial order", &serial.expected)));
    text + &invariants(ending, explanation)
}
