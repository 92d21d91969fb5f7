//! The short report of a violation, which fits on one screen whatever the application does.

use service_test::{
    ChangedRow, EXIT_INVARIANT, STATUS_INVARIANT, STUCK_INVARIANT, StepKind, Summary, Tested,
};
use text::{clip_to, counted, one_line};

use super::{answer, coverage, doubts, effort, lanes, leading_doubt, remarks, without_colours};

/// Lines of the whole report.
pub(super) const LINES_MAX: usize = 60;
/// Of those, the headline at the top and the command at the end.
const OUTER_LINES: usize = 2;
/// The lines of the answer and the remarks together. The answer usually has five, and at most seven.
const ANSWER_AND_REMARKS_MAX: usize = 10;
const REMARKS_MAX: usize = 5;
const REMARK_CHARACTERS_MAX: usize = 600;
/// The last lines of a failed process's output.
const OUTPUT_LINES_MAX: usize = 5;
const OUTPUT_CHARACTERS_MAX: usize = 160;
/// The texts, in lower case, that mark the line with an error's message in Node, Python, Java and Go.
const ERROR_MARKS: [&str; 4] = ["error:", "error [", "exception:", "panic:"];

/// What stands between the answer and the command that repeats the run.
pub(super) fn body(tested: &Tested, summary: &Summary) -> String {
    let changes = summary.rows.iter().map(ChangedRow::to_string).chain(summary.notes.iter().cloned());
    let mut last = limits(tested);
    last.push(format!("{} --verbose shows every step.", effort(tested)));
    let mut sections = vec![changes.collect(), output(tested), last];
    sections.retain(|section: &Vec<String>| !section.is_empty());
    // An empty line comes before each section, and before the lanes.
    let outer = OUTER_LINES + answer(tested).len();
    let taken = outer + 1 + sections.iter().map(|section| section.len() + 1).sum::<usize>();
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
    all.extend(tested.report.notes.iter().cloned());
    let shown = ANSWER_AND_REMARKS_MAX.saturating_sub(answer(tested).len()).min(REMARKS_MAX);
    let mut lines: Vec<String> =
        all.iter().take(shown).map(|text| clip_to(&one_line(text), REMARK_CHARACTERS_MAX)).collect();
    if all.len() > shown {
        lines.push(format!("… {}", counted(all.len() - shown, "more note")));
    }
    lines
}

/// After a 5xx, an exit or stuck work: the end of what that process printed, without the frames of a stack trace.
fn output(tested: &Tested) -> Vec<String> {
    let report = &tested.report;
    if !report
        .broken_invariants
        .iter()
        .any(|name| [STATUS_INVARIANT, EXIT_INVARIANT, STUCK_INVARIANT].contains(&name.as_str()))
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
    let lines = last_lines(&printed);
    if lines.is_empty() {
        return Vec::new();
    }
    let lines = lines.iter().map(|line| format!("  {}", clip_to(line, OUTPUT_CHARACTERS_MAX)));
    std::iter::once(format!("Last output of the service ({}):", output.process)).chain(lines).collect()
}

/// The end of an output, with the last error's message even if that came earlier. Node prints an error's
/// properties after its message, and Go prints its stack there.
fn last_lines(printed: &str) -> Vec<&str> {
    let is_frame = |line: &str| line.starts_with([' ', '\t']) && line.trim_start().starts_with("at ");
    let is_error = |line: &&str| ERROR_MARKS.iter().any(|mark| line.to_lowercase().contains(mark));
    let lines: Vec<&str> =
        printed.lines().filter(|line| !line.trim().is_empty() && !is_frame(line)).collect();
    let start = lines.len().saturating_sub(OUTPUT_LINES_MAX);
    let mut last = lines[start..].to_vec();
    if let Some(error) = lines.iter().rposition(is_error).filter(|error| *error < start) {
        last[0] = lines[error];
        last[1] = "…";
    }
    last
}

#[cfg(test)]
mod tests {
    use super::last_lines;

    #[test]
    fn an_errors_message_is_kept_when_its_properties_follow() {
        let printed = "ready\nerror: duplicate key\n    at query (db.js:4:1) {\n  length: 9,\n  severity: 'ERROR',\n  \
                       code: '23505',\n  line: '664'\n}\n\nNode.js v22\n";
        assert_eq!(last_lines(printed), ["error: duplicate key", "…", "  line: '664'", "}", "Node.js v22"]);
    }

    #[test]
    fn the_last_lines_stay_whole_if_they_have_the_error_or_there_is_none() {
        assert_eq!(last_lines("KeyError: a\n1\n2\n3\n4\nKeyError: b"), ["1", "2", "3", "4", "KeyError: b"]);
        assert_eq!(last_lines("0\n1\n2\n3\n4\n5"), ["1", "2", "3", "4", "5"]);
        assert!(last_lines("\n  at main\n").is_empty());
    }
}
