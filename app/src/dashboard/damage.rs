//! Shows the query that finds one kind of damage and the statements that repair it, with their rows.
//!
//! The style is in `style/pages/scene-code.css`.

use leptos::prelude::*;
use model::journal::event::Value;
use model::shop::{ActionResult, AnomalyKind, Check, TableRow};

use super::highlight;
use super::widgets::Button;
use crate::platform::clipboard;
use crate::platform::reactive::{Each, effect, piece, text};
use crate::words::dashboard::{COPIED, COPY, COPY_MANUALLY, afterwards as words};

/// The most rows of a check that are shown.
const ROWS_SHOWN: usize = 5;

/// Renders a check. `run` has its rows, or the button that fetches them.
pub fn check_panel(kind: AnomalyKind, run: AnyView) -> AnyView {
    let [also, alert] = words::caveats(kind);
    view! {
        <div class="after-panel" data-testid="check" data-kind=kind.name()>
            <p><b>{words::question(kind)}</b></p>
            <pre data-testid="check-sql">{highlight::view(kind.check().sql)}</pre>
            {run}
            <p class="quiet">{also}" "<b>{alert}</b></p>
        </div>
    }
    .into_any()
}

/// Renders the first rows that a check has found.
pub fn check_rows(Check { columns, rows, truncated, .. }: &Check) -> AnyView {
    if rows.is_empty() {
        return note("after-good", words::NO_ROWS);
    }
    let shown = &rows[..rows.len().min(ROWS_SHOWN)];
    table(words::row_count(rows.len(), shown.len(), *truncated), columns, shown, |_| true)
}

/// Renders a repair. `run` has its buttons and its outcome.
pub fn repair_panel(kind: AnomalyKind, statements: Memo<String>, run: AnyView) -> AnyView {
    let [title, safety] = words::method(kind);
    view! {
        <div class="after-panel" data-testid="repair" data-kind=kind.name()>
            <p><b>{title}</b></p>
            <p class="quiet">{safety}</p>
            {run}
            <pre data-testid="repair-sql">{piece(move || highlight::view(&statements.get()))}</pre>
        </div>
    }
    .into_any()
}

/// Renders the reason why SQL cannot repair a kind of damage.
pub fn no_repair(reason: &'static str) -> AnyView {
    view! { <div class="after-panel" data-testid="repair"><p><b>{words::NO_REPAIR}</b></p><p>{reason}</p></div> }.into_any()
}

/// Puts a repair's statements between the bounds of their transaction.
pub fn transaction(body: &str) -> String {
    ["begin", body, "commit;"].join(";\n")
}

/// The text of a cell.
pub fn cell(value: Option<&Value>) -> String {
    match value {
        Some(Value::Text(text)) => text.to_string(),
        other => other.unwrap_or(&Value::Null).to_string(),
    }
}

pub fn copy_button(sql: Memo<String>) -> AnyView {
    let label = RwSignal::new(COPY);
    effect(move || {
        sql.track();
        label.set(COPY);
    });
    Button::changing("repair-copy", text(move || label.get())).on_press(move || {
        clipboard::copy(&sql.get_untracked(), move |is_copied| {
            label.try_set(if is_copied { COPIED } else { COPY_MANUALLY });
        });
    })
}

/// The rows before and after a repair; `None` while it runs.
pub fn outcome(result: ActionResult) -> Option<AnyView> {
    if let Some(error) = &result.error {
        return Some(note("fault", error));
    }
    let (changes, repair) = (words::changes(&result)?, result.repair?);
    let (before, after) = (&repair.before, &repair.after);
    let remaining = after
        .rows
        .iter()
        .any(|row| before.rows.contains(row))
        .then(|| note("after-warning", words::REMAINING));
    let tables = (!before.rows.is_empty()).then(|| {
        let old = table(words::BEFORE.to_owned(), &before.columns, &before.rows, |_| true);
        let new =
            table(words::AFTER.to_owned(), &after.columns, &after.rows, |row| before.rows.contains(row));
        view! { <div class="after-pair">{old}{new}</div> }
    });
    let skipped = (repair.skipped > 0).then(|| note("quiet", &words::skipped(repair.skipped)));
    let warning =
        (repair.will_return && repair.changed > 0).then(|| note("after-warning", words::WILL_RETURN));
    Some(view! { {note("after-good", &changes)}{tables}{remaining}{skipped}{warning} }.into_any())
}

pub fn note(class: &'static str, sentence: &str) -> AnyView {
    let sentence = sentence.to_owned();
    view! { <p class=class>{sentence}</p> }.into_any()
}

fn table(
    caption: String,
    columns: &[String],
    shown: &[TableRow],
    is_wrong: impl Fn(&TableRow) -> bool,
) -> AnyView {
    let row = |row: &TableRow| {
        let cells = columns.iter().map(|column| view! { <td>{cell(row.get(column))}</td> }).each();
        let is_wrong = is_wrong(row);
        view! { <tr class:is-wrong=is_wrong>{cells}</tr> }
    };
    let heads = columns.iter().map(|column| view! { <th scope="col">{column.clone()}</th> }).each();
    let body = shown.iter().map(row).each();
    view! { <table><caption>{caption}</caption><thead><tr>{heads}</tr></thead><tbody>{body}</tbody></table> }
        .into_any()
}
