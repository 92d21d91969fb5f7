//! The text that `check` and `judge` print about a script.

use engine::script::{Ending, Journal, Report, Step, Table, Verdict};

use super::transcript;

/// Rows of a final table that are printed. `--json` has more.
const ROWS_SHOWN: usize = 20;

pub(super) fn of_report(report: &Report) -> String {
    let runs = counted(report.runs, "interleaving");
    let runs = match report.stress_runs {
        0 => runs,
        stress => format!("{runs} and {}", counted(stress, "stress run")),
    };
    let server = &report.server;
    let mut text = match report.verdict {
        Verdict::Holds => format!("holds: no violation in {runs} on {server}; the search is complete.\n"),
        Verdict::Undecided => {
            let reason = report.incomplete_reason.as_deref().unwrap_or_default();
            format!("undecided: no violation in {runs}; incomplete, because {reason}.\n")
        }
        Verdict::Broken => format!(
            "broken: {}\n{} of {runs} on {server} broke. The shortest:\n",
            report.broken_invariants.join("; "),
            report.broken_runs
        ),
    };
    if let Some(ending) = &report.ending {
        text += &interleaving(&report.sessions, &report.counterexample, ending);
    }
    if !report.errors.is_empty() {
        text += "\nErrors in all runs:\n";
        for error in &report.errors {
            text +=
                &format!("  {} × {}: {}\n", error.count, error.code, transcript::one_line(&error.message));
        }
    }
    text.push('\n');
    if !report.ignored_columns.is_empty() {
        let columns = report.ignored_columns.join(", ");
        text += &format!("Left out, because sequences, clocks or random values fill them: {columns}.\n");
    }
    text + &report.notes.join("\n") + "\n"
}

pub(super) fn of_journal(journal: &Journal) -> String {
    let Some(ending) = &journal.ending else {
        return "undecided: the journal was cut off before its ending.\n".into();
    };
    let heading = match journal.verdict() {
        Verdict::Holds => "holds in this one interleaving".into(),
        Verdict::Undecided => "undecided: not all serial orders were compared".into(),
        Verdict::Broken => format!("broken: {}", ending.broken().join("; ")),
    };
    format!("{heading}\n{}", interleaving(&journal.sessions, &journal.steps, ending))
}

fn interleaving(sessions: &[String], steps: &[Step], ending: &Ending) -> String {
    let mut text =
        format!("\n{}\nFinal rows:\n{}", transcript::table(sessions, steps), tables(&ending.tables));
    if let Some(serial) = ending.serial.as_ref().filter(|serial| !serial.expected.is_empty()) {
        text += &format!("\nAfter a serial order:\n{}", tables(&serial.expected));
    }
    if !ending.invariants.is_empty() {
        text += "\nInvariants:\n";
    }
    for invariant in &ending.invariants {
        text += &format!("  {}: {}\n", invariant.name, invariant.returned);
    }
    text
}

/// Empty tables share one line, since a pasted schema has many.
fn tables(tables: &[Table]) -> String {
    let (empty, filled): (Vec<&Table>, Vec<&Table>) = tables.iter().partition(|table| table.rows.is_empty());
    let mut text = String::new();
    for table in filled {
        text += &format!("  {}\n", table.name);
        for row in table.rows.iter().take(ROWS_SHOWN) {
            text += &format!("    {}\n", transcript::row(&table.columns, row));
        }
        if table.rows.len() > ROWS_SHOWN {
            let at_least = if table.truncated { "over " } else { "" };
            text += &format!("    and {at_least}{} more\n", table.rows.len() - ROWS_SHOWN);
        }
    }
    if !empty.is_empty() {
        let names: Vec<&str> = empty.iter().map(|table| table.name.as_str()).collect();
        text += &format!("  empty: {}\n", names.join(", "));
    }
    text
}

pub(super) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
