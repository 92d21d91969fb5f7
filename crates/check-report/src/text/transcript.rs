//! A run as `check` and `test` print it: its steps, with one column for each session, and its ending.

use text::{clip_to, counted, one_line, split_line};

use super::row;
use crate::{Cause, Ending, Explanation, Report, Step, Table, is_folded};

/// The width that the columns share, unless `COLUMNS` gives another.
const WIDTH: usize = 120;
const COLUMN_WIDTH_MIN: usize = 18;
/// Rows of a result that are printed.
const ROWS_SHOWN: usize = 3;
/// Rows of a final table that are printed. `--json` has more.
const TABLE_ROWS_SHOWN: usize = 20;
const STATEMENT_CHARACTERS_MAX: usize = 600;

/// A row of the table: a step's number, and the paragraphs in its session's column.
struct Cell<'a> {
    number: String,
    session: &'a str,
    paragraphs: Vec<String>,
}

/// An interleaving, with the steps of its cause marked.
pub fn steps(sessions: &[String], steps: &[Step], cause: Option<&Cause>) -> String {
    let table = table(sessions, steps, cause.map_or(&[], |cause| &cause.steps));
    format!("\n{table}{}", if cause.is_some() { "* marks the steps of the cause.\n" } else { "" })
}

/// Rows under a title. Empty tables share one line, since a pasted schema has many.
pub fn tables(title: &str, tables: Vec<&Table>) -> String {
    if tables.is_empty() {
        return String::new();
    }
    let (empty, filled): (Vec<&Table>, Vec<&Table>) =
        tables.into_iter().partition(|table| table.rows.is_empty());
    let mut text = format!("\n{title}:\n");
    for table in filled {
        text += &format!("  {}\n", table.name);
        for cells in table.rows.iter().take(TABLE_ROWS_SHOWN) {
            text += &format!("    {}\n", row(&table.columns, cells));
        }
        if table.rows.len() > TABLE_ROWS_SHOWN {
            let at_least = if table.truncated { "over " } else { "" };
            text += &format!("    and {at_least}{} more\n", table.rows.len() - TABLE_ROWS_SHOWN);
        }
    }
    if !empty.is_empty() {
        let names: Vec<&str> = empty.iter().map(|table| table.name.as_str()).collect();
        text += &format!("  empty: {}\n", names.join(", "));
    }
    text
}

/// What each invariant returned, and the values that it compared.
pub fn invariants(ending: &Ending, explanation: Option<&Explanation>) -> String {
    let mut text = if ending.invariants.is_empty() { "" } else { "\nInvariants:\n" }.to_owned();
    for invariant in &ending.invariants {
        let found = explanation.and_then(|explanation| explanation.value_of(&invariant.name));
        let found = found.map(|found| format!("; {found}")).unwrap_or_default();
        text += &format!("  {}: {}{found}\n", invariant.name, invariant.returned);
    }
    text
}

/// The errors of all runs, counted.
pub fn errors(report: &Report) -> String {
    let mut text = if report.errors.is_empty() { "" } else { "\nErrors in all runs:\n" }.to_owned();
    for error in &report.errors {
        text += &format!("  {} × {}: {}\n", error.count, error.code, one_line(&error.message));
    }
    text
}

/// The steps at the indexes `marked` get an asterisk.
fn table(sessions: &[String], steps: &[Step], marked: &[usize]) -> String {
    let total = std::env::var("COLUMNS").ok().and_then(|columns| columns.parse().ok()).unwrap_or(WIDTH);
    let cells = cells(steps, marked);
    let margin = cells.iter().map(|cell| cell.number.len()).fold(3, usize::max);
    let width_max =
        (total.saturating_sub(margin + 1) / sessions.len().max(1)).saturating_sub(3).max(COLUMN_WIDTH_MIN);
    let width_of = |session: &String| {
        let paragraphs =
            cells.iter().filter(|cell| cell.session == session).flat_map(|cell| &cell.paragraphs);
        let widest = paragraphs.map(|text| text.chars().count()).max().unwrap_or(0);
        widest.min(width_max).max(session.chars().count())
    };
    let widths: Vec<usize> = sessions.iter().map(width_of).collect();
    let line = |number: &str, text_of: &dyn Fn(usize) -> String| {
        let columns: String =
            widths.iter().enumerate().map(|(index, width)| format!(" | {:width$}", text_of(index))).collect();
        format!("{number:>margin$}{columns}").trim_end().to_owned() + "\n"
    };
    let mut text = line("#", &|index| sessions[index].clone());
    text += &format!(
        "{}{}\n",
        "-".repeat(margin + 1),
        widths.iter().map(|width| format!("+{}", "-".repeat(width + 2))).collect::<String>()
    );
    for cell in &cells {
        let Some(column) = sessions.iter().position(|session| session == cell.session) else { continue };
        let pieces = cell.paragraphs.iter().flat_map(|paragraph| wrap(paragraph, widths[column]));
        for (index, piece) in pieces.enumerate() {
            let number = if index == 0 { cell.number.as_str() } else { "" };
            text += &line(number, &|other| if other == column { piece.clone() } else { String::new() });
        }
    }
    text
}

/// A step that waited takes two rows: one where it started and one where it finished. A commit that directly follows its
/// statement shares that statement's row.
fn cells<'a>(steps: &'a [Step], marked: &[usize]) -> Vec<Cell<'a>> {
    let mut cells = Vec::new();
    for (index, step) in steps.iter().enumerate() {
        let mut paragraphs = Vec::new();
        let previous = steps[..index].iter().rfind(|earlier| earlier.session == step.session);
        if step.attempt > 1 && previous.is_none_or(|previous| previous.attempt != step.attempt) {
            paragraphs.push(format!("(attempt {})", step.attempt));
        }
        let sql = clip_to(&one_line(&step.sql), STATEMENT_CHARACTERS_MAX);
        paragraphs.push(if step.implicit { format!("({sql})") } else { sql });
        match &step.waits_for {
            Some(blockers) if blockers.is_empty() => paragraphs.push("-> waits for a lock".into()),
            Some(blockers) => paragraphs.push(format!("-> waits for {}", blockers.join(", "))),
            None => paragraphs.extend(outcome(step)),
        }
        let last = index + usize::from(is_folded(steps, index + 1));
        let mark = if marked.contains(&index) || marked.contains(&last) { "* " } else { "" };
        let mut number = format!("{mark}{}", index + 1);
        if last > index {
            number += &format!("-{}", last + 1);
            match paragraphs.last_mut().filter(|_| step.rows.is_empty() && step.row_count.is_some()) {
                Some(count) => count.push_str(", committed"),
                None => paragraphs.push("-> committed".into()),
            }
        }
        if !is_folded(steps, index) {
            cells.push(Cell { number, session: &step.session, paragraphs });
        }
        for (number, resumed) in
            (1..).zip(&steps[..=index]).filter(|(_, earlier)| earlier.resumed_after == Some(index))
        {
            let paragraphs =
                [format!("(step {number} resumes)")].into_iter().chain(outcome(resumed)).collect();
            cells.push(Cell { number: String::new(), session: &resumed.session, paragraphs });
        }
    }
    cells
}

fn outcome(step: &Step) -> Vec<String> {
    if let Some(error) = &step.error {
        return vec![format!("-> ERROR {}: {}", error.code, one_line(&error.message))];
    }
    let mut lines: Vec<String> =
        step.rows.iter().take(ROWS_SHOWN).map(|cells| format!("-> {}", row(&step.columns, cells))).collect();
    if step.rows.is_empty() || step.rows.len() > ROWS_SHOWN {
        lines.extend(step.row_count.map(|count| format!("-> {}", counted(count, "row"))));
    }
    lines
}

/// Breaks at spaces where it can, and indents the lines after the first.
fn wrap(text: &str, width: usize) -> Vec<String> {
    let (first, mut rest) = split_line(text, width);
    let mut lines = vec![first.to_owned()];
    while !rest.is_empty() {
        let line;
        (line, rest) = split_line(rest, width.saturating_sub(2));
        lines.push(format!("  {line}"));
    }
    lines
}
