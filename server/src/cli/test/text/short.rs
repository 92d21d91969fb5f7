//! The short report of a violation, which fits on one screen whatever the application does.

use engine::script::text::{clip_to, one_line};
use service::{ChangedRow, EXIT_INVARIANT, STATUS_INVARIANT, StepKind, Summary, Tested};

use super::{coverage, doubts, effort, lanes, leading_doubt, remarks, without_colours};
use crate::cli::check::summary::counted;

/// Lines of the whole report.
pub(super) const LINES_MAX: usize = 60;
/// Of those, the answer at the top and the command at the end.
const OUTER_LINES: usize = 7;
const REMARKS_MAX: usize = 5;
const REMARK_CHARACTERS_MAX: usize = 300;
/// The last lines of a failed process's output.
const OUTPUT_LINES_MAX: usize = 5;
const OUTPUT_CHARACTERS_MAX: usize = 160;

/// What stands between the answer and the command that repeats the run.
pub(super) fn body(tested: &Tested, summary: &Summary) -> String {
    let changes = summary.rows.iter().map(ChangedRow::to_string).chain(summary.notes.iter().cloned());
    let mut last = limits(tested);
    last.push(format!("{} --verbose shows every step.", effort(tested)));
    let mut sections = vec![changes.collect(), output(tested), last];
    sections.retain(|section: &Vec<String>| !section.is_empty());
    // An empty line comes before each section, and before the lanes.
    let taken = OUTER_LINES + 1 + sections.iter().map(|section| section.len() + 1).sum::<usize>();
    sections.insert(0, lanes::rows(summary, LINES_MAX.saturating_sub(taken)));
    let text_of = |section: &Vec<String>| -> String {
        let lines = section.iter().map(|line| line.replace(['\n', '\r'], " ") + "\n");
        std::iter::once("\n".to_owned()).chain(lines).collect()
    };
    sections.iter().map(text_of).collect()
}

/// What else the reader must know, the most urgent first.
fn limits(tested: &Tested) -> Vec<String> {
    let mut all = coverage(tested);
    all.extend(remarks(tested));
    let shown_above = usize::from(leading_doubt(tested).is_some());
    all.extend(
        doubts(tested).into_iter().skip(shown_above).map(|doubt| format!("Read it with care: {doubt}")),
    );
    all.extend(tested.report().notes.iter().cloned());
    let mut lines: Vec<String> =
        all.iter().take(REMARKS_MAX).map(|text| clip_to(&one_line(text), REMARK_CHARACTERS_MAX)).collect();
    if all.len() > REMARKS_MAX {
        lines.push(format!("… {}", counted((all.len() - REMARKS_MAX) as u64, "more note")));
    }
    lines
}

/// After a 5xx or an exit: the end of what that process printed, without the frames of a stack trace.
fn output(tested: &Tested) -> Vec<String> {
    let report = tested.report();
    if !report
        .broken_invariants
        .iter()
        .any(|name| [STATUS_INVARIANT, EXIT_INVARIANT].contains(&name.as_str()))
    {
        return Vec::new();
    }
    let mut steps = report.counterexample.iter().zip(&tested.details.step_kinds);
    let failed = steps
        .find(|(step, kind)| **kind == StepKind::Response && !step.sql.starts_with(['1', '2', '3', '4']));
    let serves_it =
        |process: &str| failed.is_some_and(|(step, _)| process.split(", ").any(|name| name == step.session));
    let all = &tested.details.output;
    let Some(output) = all.iter().find(|output| serves_it(&output.process)).or(all.first()) else {
        return Vec::new();
    };
    let printed = without_colours(&output.text);
    let is_frame = |line: &str| line.starts_with([' ', '\t']) && line.trim_start().starts_with("at ");
    let lines: Vec<&str> =
        printed.lines().filter(|line| !line.trim().is_empty() && !is_frame(line)).collect();
    if lines.is_empty() {
        return Vec::new();
    }
    let last = &lines[lines.len().saturating_sub(OUTPUT_LINES_MAX)..];
    let last = last.iter().map(|line| format!("  {}", clip_to(line, OUTPUT_CHARACTERS_MAX)));
    std::iter::once(format!("Last output of the service ({}):", output.process)).chain(last).collect()
}
