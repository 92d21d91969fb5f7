//! Shows how a run ended: the invariants, the tables that changed, and the service's output.

use app::words::playground as words;
use engine::script::text::value;
use engine::script::{Ending, Explanation, InvariantResult, Table};
use leptos::prelude::*;
use service::Output;

use super::with_code;
use crate::cli::test::text::{CHANGED_TABLES, without_colours};

/// Rows of a table that are shown.
const ROWS_SHOWN: usize = 50;

pub(in crate::cli::test) fn view(ending: &Ending, explanation: Option<&Explanation>) -> AnyView {
    let invariant = |result: &InvariantResult| {
        let found = explanation.and_then(|explanation| explanation.value_of(&result.name));
        let found = found.map(|found| with_code(&format!(": {found}")));
        let tone = if result.holds() { "good" } else { "bad" };
        view! { <li data-tone=tone>{result.name.clone()}" "<b>{words::returned(&result.returned)}</b>{found}</li> }
    };
    let invariants = (!ending.invariants.is_empty()).then(|| {
        let items = ending.invariants.iter().map(invariant).collect_view();
        view! { <h3>{words::INVARIANTS}</h3><ul class="sql-invariants">{items}</ul> }
    });
    let serial = ending.serial.as_ref().and_then(|serial| tables(words::SERIAL_ROWS, &serial.expected));
    let rows = tables(CHANGED_TABLES, &ending.tables);
    view! { <div class="sql-block" data-testid="test-ending">{invariants}{rows}{serial}</div> }.into_any()
}

pub(in crate::cli::test) fn output(all: &[Output]) -> AnyView {
    let printed = all.iter().filter(|output| !output.text.trim().is_empty()).map(|output| {
        let (title, text) =
            (format!("Output of the service ({})", output.process), without_colours(&output.text));
        view! { <details data-testid="test-output"><summary>{title}</summary><pre>{text}</pre></details> }
    });
    printed.collect_view().into_any()
}

fn tables(title: &'static str, all: &[Table]) -> Option<AnyView> {
    (!all.is_empty()).then(|| {
        let tables = all.iter().map(table).collect_view();
        view! {
            <h3>{title}</h3>
            <div class="sql-scroll sql-tables" role="group" tabindex="0" aria-label=title>{tables}</div>
        }
        .into_any()
    })
}

fn table(table: &Table) -> AnyView {
    let heads = table.columns.iter().map(|name| view! { <th scope="col">{name.clone()}</th> }).collect_view();
    let rows = table.rows.iter().take(ROWS_SHOWN).map(|cells| {
        let cells = cells.iter().map(|cell| view! { <td>{value(cell.as_deref())}</td> }).collect_view();
        view! { <tr>{cells}</tr> }
    });
    let note = match table.rows.len() {
        0 => Some("No rows.".to_owned()),
        count => (table.truncated || count > ROWS_SHOWN).then(|| words::more_rows(count.min(ROWS_SHOWN))),
    };
    let (name, rows) = (table.name.clone(), rows.collect_view());
    view! {
        <div>
            <table><caption>{name}</caption><thead><tr>{heads}</tr></thead><tbody>{rows}</tbody></table>
            {note.map(|note| view! { <p class="quiet">{note}</p> })}
        </div>
    }
    .into_any()
}
