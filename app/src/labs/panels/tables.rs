//! Shows the contents of the tables and partitions at the current position of the replay.

use leptos::prelude::*;
use model::journal::event::{Fields, RowRef, Text, Value};
use model::spec::names::OUTBOX;
use model::spec::partitions::partition_name;
use model::view::tables::{Partition, Tables, key_of};
use web_sys::MouseEvent;

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{flag, piece_when, text};
use crate::testids;
use crate::ui::units::count;

/// The heading.
const TITLE: &str = "Table contents";
/// Shown while all tables are empty.
const EMPTY: &str = "No table has a row yet.";
/// The headings of their columns.
const OFFSETS: [&str; 4] = ["partition", "acknowledged up to", "next offset", "not acknowledged"];

/// The most rows of a table that are shown.
const ROWS_MAX: usize = 30;

/// The cells of one line of a table.
type Line = Vec<String>;

/// The panel. The journal is not read until it is opened.
#[component]
pub fn TablesPanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let is_open = RwSignal::new(false);
    // The state is ours and not the browser's; otherwise a click before hydration would make the two disagree.
    let toggle = move |event: MouseEvent| {
        event.prevent_default();
        is_open.update(|is_open| *is_open = !*is_open);
    };
    piece_when(
        move || replay.count.get() > 0,
        move || {
            view! {
                <details class="tables panel" prop:open=flag(move || is_open.get()) data-testid=testids::TABLES>
                    <summary on:click=toggle><h2>{TITLE}</h2></summary>
                    {piece_when(move || is_open.get(), contents(replay))}
                </details>
            }
        },
    )
}

/// Returns a function that renders the content of the open panel.
fn contents(replay: Replay) -> impl Fn() -> AnyView + Send + 'static {
    move || {
        let output = text(move || {
            let shown = replay.moment();
            replay
                .with_entries(|entries| tables_as_text(&Tables::after(&entries[..shown.min(entries.len())])))
        });
        view! {
            <pre class="table-scroll" tabindex="0" aria-label=TITLE>{output}</pre>
            <p class="quiet">{text(move || about(replay.moment()))}</p>
        }
        .into_any()
    }
}

/// Formats all tables and partitions as text. The outbox is left out, because it has its own panel.
fn tables_as_text(Tables { rows, partitions, retry, .. }: &Tables) -> String {
    let mut output = String::new();
    let mut left: Vec<(&RowRef, &Fields)> = rows.iter().filter(|(row, _)| row.table != OUTBOX).collect();
    while let Some((first, _)) = left.first() {
        let name = first.table.clone();
        let count = left.iter().take_while(|(row, _)| row.table == name).count();
        let rest = left.split_off(count);
        write(&mut output, &rows_text(&name, count, ROWS_MAX), &table(&left));
        left = rest;
    }
    if !partitions.is_empty() {
        // A partition that may be added later, and the retry topic, have numbers even while they do not exist.
        let is_there = |(number, partition): &(u64, &Partition)| {
            partition.next > 0 || retry.is_none_or(|retry| number + 1 < retry)
        };
        let lines = (0..).zip(partitions).filter(is_there);
        let lines = lines.map(|(number, partition)| offsets(partition_name(number, *retry), partition));
        let heads = OFFSETS.map(str::to_owned).to_vec();
        let lines: Vec<Line> = [heads].into_iter().chain(lines).collect();
        write(&mut output, "Broker partitions", &lines);
    }
    if output.is_empty() { EMPTY.to_owned() } else { output }
}

/// Returns a table's header and its first rows.
fn table(rows: &[(&RowRef, &Fields)]) -> Vec<Line> {
    let columns: Vec<&Text> = rows.iter().take(1).flat_map(|(_, fields)| fields.keys()).collect();
    let name = rows.first().map_or("", |(row, _)| row.table.as_str());
    let key = key_of(name);
    let mut heads: Vec<String> = key.iter().map(|key| (*key).to_owned()).collect();
    heads.extend(columns.iter().map(ToString::to_string));
    let mut lines = vec![heads];
    for (row, fields) in rows.iter().take(ROWS_MAX) {
        let mut line: Vec<String> = key.iter().map(|_| row.key.to_string()).collect();
        for column in &columns {
            line.push(match fields.get(*column) {
                Some(Value::Text(text)) => text.to_string(),
                Some(other) => other.to_string(),
                None => String::new(),
            });
        }
        lines.push(line);
    }
    lines
}

fn offsets(name: String, partition: &Partition) -> Line {
    let offsets = [partition.acknowledged(), partition.next, partition.open.len() as u64];
    [name].into_iter().chain(offsets.map(|offset| offset.to_string())).collect()
}

/// Appends a title and a table whose columns are as wide as their contents.
fn write(output: &mut String, title: &str, lines: &[Line]) {
    let width = |column: usize| {
        lines.iter().filter_map(|line| line.get(column)).map(|cell| cell.chars().count()).max().unwrap_or(0)
    };
    if !output.is_empty() {
        output.push('\n');
    }
    output.push_str(title);
    output.push('\n');
    for (number, line) in lines.iter().enumerate() {
        for (column, cell) in line.iter().enumerate() {
            output.push_str(if column == 0 { "  " } else { " | " });
            output.push_str(cell);
            (cell.chars().count()..width(column)).for_each(|_| output.push(' '));
        }
        output.push('\n');
        if number == 0 {
            let rule: Vec<String> = (0..line.len()).map(|column| "-".repeat(width(column))).collect();
            output.push_str("  ");
            output.push_str(&rule.join("-+-"));
            output.push('\n');
        }
    }
}

/// The note below the tables.
fn about(seq: usize) -> String {
    format!(
        "Committed data up to entry {seq}. A write whose response was lost appears once an actor reads it. Leases are read at the end of the run. The provider's data is not in this database."
    )
}

/// A table's name and size, and the number of rows shown if it is truncated.
fn rows_text(name: &str, rows: usize, shown: usize) -> String {
    let all = count(rows as u64, "row", "rows");
    if rows > shown { format!("{name}: {all}, the first {shown}") } else { format!("{name}: {all}") }
}

#[cfg(test)]
mod tests {
    use model::journal::event::Entry;
    use serde_json::json;

    use super::*;

    #[test]
    fn tables_are_formatted_like_a_sql_shell() {
        let row = json!({ "table": "inbox", "key": "payment-1" });
        let event = json!({
            "type": "stored", "row": row, "effect": "inserted", "now": { "at_us": 7, "by": "consumer-1" }, "committed": true,
        });
        let entry: Entry =
            serde_json::from_value(json!({ "seq": 1, "at_us": 1, "wall_us": 1, "event": event })).unwrap();
        let wanted = "inbox: 1 row\n  id        | at_us | by        \n  ----------+-------+-----------\n  payment-1 | 7     | consumer-1\n";
        assert_eq!(tables_as_text(&Tables::after(&[entry])), wanted);
        assert_eq!(tables_as_text(&Tables::default()), EMPTY);
    }
}
