//! The text that `test` prints. The other reports share its sentences.

use engine::script::text::one_line;
use engine::script::{Ending, Explanation, Progress, SERIAL_INVARIANT, Step, Table, Verdict};
use service::{EXIT_INVARIANT, Output, STATUS_INVARIANT, STATUSES_INVARIANT, Tested};

use super::outcome::Outcome;
use crate::cli::check::summary::{counted, steps, tables};

pub(super) const CHANGED_TABLES: &str = "Final rows of the tables that changed";
const PREEMPTION: &str = "A preemption is a switch away from a session that could have gone on.";
/// Characters that are kept at each end of a long step. An ORM lists all columns before the condition and the values.
const STEP_ENDS: (usize, usize) = (160, 400);
/// The last lines of each process's output that are printed. `--json` has more.
const OUTPUT_LINES_SHOWN: usize = 30;

pub(super) fn report(tested: &Tested) -> String {
    let (report, explanation) = (tested.report(), tested.checked.explanation.as_ref());
    let mut text = format!("{}: {}\n", word(report.verdict), headline(tested));
    text.extend(coverage(tested).map(|sentence| sentence + "\n"));
    if report.verdict == Verdict::Broken && !tested.checked.doubts.is_empty() {
        text += "Read the counterexample with care:\n";
    }
    text.extend(doubts(tested).iter().map(|doubt| format!("  {}\n", doubt.replace('\n', "\n    "))));
    if !report.counterexample.is_empty() {
        let cause = explanation.and_then(|explanation| explanation.cause.as_ref());
        text.extend(cause.map(|cause| format!("Why: {}\n", cause.sentence)));
        let short =
            report.counterexample.iter().map(|step| Step { sql: shortened(&step.sql), ..step.clone() });
        text += &steps(&report.sessions, &short.collect::<Vec<_>>(), cause);
    }
    text.extend(report.ending.iter().map(|ending| final_state(ending, explanation)));
    text.extend(tested.details.output.iter().map(output));
    if !report.errors.is_empty() {
        text += "\nErrors in all runs:\n";
        for error in &report.errors {
            text += &format!("  {} × {}: {}\n", error.count, error.code, one_line(&error.message));
        }
    }
    text.push('\n');
    text.extend(notes(tested).into_iter().map(|note| note + "\n"));
    text
}

pub(super) fn word(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Holds => "holds",
        Verdict::Broken => "broken",
        Verdict::Undecided => "undecided",
    }
}

/// What follows the verdict in the first line.
pub(super) fn headline(tested: &Tested) -> String {
    let (report, runs) = (tested.report(), counted(tested.report().runs, "run"));
    match (report.verdict, &tested.checked.unfinished) {
        (Verdict::Broken, _) => {
            Vec::from_iter(report.broken_invariants.iter().map(|name| finding(name))).join("; ")
        }
        (Verdict::Holds, _) => {
            format!("no violation in {runs}, which cover every order with {}.", tested.bound)
        }
        (Verdict::Undecided, Some(unfinished)) => {
            format!(
                "no violation in {runs}; incomplete, because {}.",
                unfinished.reason.trim_end_matches('.')
            )
        }
        (Verdict::Undecided, None) if report.runs == 0 => "no run that could be judged.".to_owned(),
        (Verdict::Undecided, None) => {
            format!("no confirmed violation in {runs}, but that does not prove that the service holds.")
        }
    }
}

/// A broken invariant's name. Ours are turned around, since the reader has not written them.
fn finding(name: &str) -> &str {
    match name {
        SERIAL_INVARIANT => "no serial order gives these final rows",
        STATUSES_INVARIANT => "no serial order gives these statuses",
        STATUS_INVARIANT => "a request fails with a 5xx, or gets no response",
        EXIT_INVARIANT => "the service exits",
        own => own,
    }
}

/// What a search without a violation has shown.
pub(super) fn coverage(tested: &Tested) -> Option<String> {
    match tested.report().verdict {
        Verdict::Holds => Some(format!("{PREEMPTION} --preemptions raises the bound.")),
        Verdict::Undecided => tested.checked.unfinished.as_ref()?.coverage(),
        Verdict::Broken => None,
    }
}

pub(super) fn doubts(tested: &Tested) -> Vec<String> {
    let doubts = tested.checked.doubts.iter().map(|doubt| {
        let message = without_colours(doubt.message.trim_end());
        let stop = if message.contains('\n') || message.ends_with(['.', '?']) { "" } else { "." };
        format!("line {}: {message}{stop}", doubt.line)
    });
    doubts.collect()
}

/// What the verdict does not cover, and what the search took.
pub(super) fn notes(tested: &Tested) -> Vec<String> {
    let report = tested.report();
    let ignored = (!report.ignored_columns.is_empty()).then(|| {
        let columns = report.ignored_columns.join(", ");
        format!("Left out, because sequences, clocks or random values fill them: {columns}.")
    });
    let seconds = |milliseconds: u64| milliseconds as f64 / 1000.0;
    let effort = format!(
        "{} on {} took {:.1} s, after {:.1} s of setup.",
        counted(report.runs, "run"),
        report.server,
        seconds(tested.search_ms),
        seconds(tested.setup_ms)
    );
    ignored.into_iter().chain(report.notes.iter().cloned()).chain([effort]).collect()
}

pub(super) fn progress(Progress { runs, pending, .. }: Progress) -> String {
    format!("{}, at least {pending} to go", counted(runs, "run"))
}

/// One line for each file, and the totals.
pub(super) fn summary(outcomes: &[Outcome]) -> String {
    let lines = outcomes.iter().map(|outcome| format!("{:<9}  {}\n", outcome.word(), outcome.file));
    format!("{}{}\n", lines.collect::<String>(), totals(outcomes))
}

pub(super) fn totals(outcomes: &[Outcome]) -> String {
    let labels =
        [("broken", "broken"), ("error", "not tested"), ("undecided", "undecided"), ("holds", "held")];
    let counts = labels.into_iter().filter_map(|(word, label)| {
        let count = outcomes.iter().filter(|outcome| outcome.word() == word).count();
        (count > 0).then(|| format!("{count} {label}"))
    });
    format!("{}: {}.", counted(outcomes.len() as u64, "file"), counts.collect::<Vec<_>>().join(", "))
}

/// A step's text on one line, without the middle if it is long.
pub(super) fn shortened(text: &str) -> String {
    let (characters, (head, tail)): (Vec<char>, _) = (one_line(text).chars().collect(), STEP_ENDS);
    if characters.len() <= head + tail {
        return characters.iter().collect();
    }
    characters[..head].iter().chain(&[' ', '…', ' ']).chain(&characters[characters.len() - tail..]).collect()
}

/// Removes a terminal's colour codes and carriage returns from a program's output.
pub(super) fn without_colours(text: &str) -> String {
    let mut pieces = text.split("\u{1b}[");
    let start = pieces.next().unwrap_or_default();
    let rest = pieces.map(|piece| {
        let end = piece.trim_start_matches(|character: char| character.is_ascii_digit() || character == ';');
        end.strip_prefix(|character: char| character.is_ascii_alphabetic()).unwrap_or(piece)
    });
    std::iter::once(start).chain(rest).collect::<String>().replace('\r', "")
}

fn final_state(ending: &Ending, explanation: Option<&Explanation>) -> String {
    let section = |title: &str, all: &[Table]| {
        if all.is_empty() { String::new() } else { format!("\n{title}:\n{}", tables(all.iter().collect())) }
    };
    let mut text = section(CHANGED_TABLES, &ending.tables);
    text.extend(ending.serial.iter().map(|serial| section("After a serial order", &serial.expected)));
    if !ending.invariants.is_empty() {
        text += "\nInvariants:\n";
    }
    for invariant in &ending.invariants {
        let found = explanation.and_then(|explanation| explanation.value_of(&invariant.name));
        let found = found.map(|found| format!("; {found}")).unwrap_or_default();
        text += &format!("  {}: {}{found}\n", invariant.name, invariant.returned);
    }
    text
}

fn output(output: &Output) -> String {
    let printed = without_colours(&output.text);
    let lines: Vec<&str> = printed.trim_end().lines().collect();
    if lines.is_empty() {
        return String::new();
    }
    let skipped = lines.len().saturating_sub(OUTPUT_LINES_SHOWN);
    let mut text = format!("\nOutput of the service ({}):\n", output.process);
    if skipped > 0 {
        text += &format!("  ({} left out)\n", counted(skipped as u64, "earlier line"));
    }
    text.extend(lines[skipped..].iter().map(|line| format!("  {line}\n")));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_statement_keeps_its_condition() {
        let sql = shortened(&format!("select {} from stock where id = 7", "é, ".repeat(500)));
        assert!(sql.starts_with("select é") && sql.ends_with("where id = 7") && sql.chars().count() < 600);
    }

    #[test]
    fn colour_codes_are_removed() {
        assert_eq!(without_colours("\u{1b}[1;31merror\u{1b}[0m: [0m\r\n"), "error: [0m\n");
    }
}
