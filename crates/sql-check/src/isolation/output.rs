//! Formats results as `isolationtester` does, so that expected files can be shared with it.

use crate::database::Answer;
use crate::syntax::spec::Spec;
use crate::value::Value;

/// libpq's message for a connection that the server has closed.
pub(super) const CLOSED: &str = "server closed the connection unexpectedly\n\tThis probably means the server terminated \
    abnormally\n\tbefore or while processing the request.\n";

/// The warnings about unused steps, and the first line.
pub(super) fn heading(spec: &Spec) -> String {
    let mut is_used = vec![spec.permutations.is_empty(); spec.steps.len()];
    spec.permutations.iter().flatten().for_each(|entry| is_used[entry.step] = true);
    let mut unused: Vec<&str> = spec
        .steps
        .iter()
        .zip(is_used)
        .filter(|(_, is_used)| !is_used)
        .map(|(step, _)| step.name.as_str())
        .collect();
    unused.sort_unstable();
    let warnings: String = unused.iter().map(|name| format!("unused step name: {name}\n")).collect();
    format!("{warnings}Parsed test spec with {} sessions\n", spec.sessions.len())
}

/// A result in the layout of libpq's `PQprint`: widths count bytes, and columns that look like numbers are aligned right.
pub(super) fn table(answer: &Answer) -> String {
    if answer.columns.is_empty() {
        return String::new();
    }
    let rows: Vec<Vec<String>> =
        answer.rows.iter().map(|row| row.iter().map(Value::lossy).collect()).collect();
    let layout: Vec<(usize, bool)> = (0..answer.columns.len())
        .map(|index| {
            let cells = || rows.iter().filter_map(move |row| row.get(index));
            let width = cells().map(String::len).fold(answer.columns[index].len(), usize::max);
            (width, cells().all(|cell| looks_numeric(cell)))
        })
        .collect();
    let line = |cells: &[String]| {
        let padded = cells.iter().zip(&layout).map(|(cell, (width, is_numeric))| {
            let padding = " ".repeat(width - cell.len());
            if *is_numeric { padding + cell } else { format!("{cell}{padding}") }
        });
        padded.collect::<Vec<_>>().join("|") + "\n"
    };
    let rule = layout.iter().map(|(width, _)| "-".repeat(*width)).collect::<Vec<_>>().join("+");
    let body: String = rows.iter().map(|row| line(row)).collect();
    let plural = if rows.len() == 1 { "" } else { "s" };
    format!("{}{rule}\n{body}({} row{plural})\n\n", line(&answer.columns), rows.len())
}

fn looks_numeric(cell: &str) -> bool {
    cell.is_empty()
        || cell.bytes().all(|byte| byte.is_ascii_digit() || b".Ee -".contains(&byte))
            && !cell.starts_with(['E', 'e'])
            && cell.ends_with(|last: char| last.is_ascii_digit())
}
