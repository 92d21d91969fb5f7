//! Shows the query that finds one kind of damage and the statements that repair it, with their rows.
//!
//! The style is in `style/pages/scene-code.css`.

use leptos::prelude::*;
use model::journal::event::Value;
use model::shop::{ActionResult, AnomalyKind, Check, TableRow};

use super::text::{COPIED, COPY, COPY_MANUALLY, many, repairs};
use crate::platform::clipboard;
use crate::platform::reactive::{Each, effect, piece, text};
use crate::ui::highlight;
use crate::ui::widgets::Button;

const REMAINING: &str =
    "Red rows still lack their effect. For a cancelled order, repair the stranded unit instead.";
const NO_REPAIR: &str = "No statement repairs this";

/// The most rows of a check that are shown.
const ROWS_SHOWN: usize = 5;

/// Renders a check. `run` has its rows, or the button that fetches them.
pub fn check_panel(kind: AnomalyKind, run: AnyView) -> AnyView {
    let [also, alert] = caveats(kind);
    view! {
        <div class="after-panel" data-testid="check" data-kind=kind.name()>
            <p><b>{question(kind)}</b></p>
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
        return note("after-good", "0 rows");
    }
    let shown = &rows[..rows.len().min(ROWS_SHOWN)];
    table(row_count(rows.len(), shown.len(), *truncated), columns, shown, |_| true)
}

/// Renders a repair. `run` has its buttons and its outcome.
pub fn repair_panel(kind: AnomalyKind, statements: Memo<String>, run: AnyView) -> AnyView {
    let [title, safety] = method(kind);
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

/// Renders the reason why SQL cannot repair a kind of damage, and the button of a way around that.
pub fn no_repair(reason: &'static str, button: Option<AnyView>) -> AnyView {
    view! { <div class="after-panel" data-testid="repair"><p><b>{NO_REPAIR}</b></p><p>{reason}</p>{button}</div> }
        .into_any()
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
    let (changes, repair) = (repairs::changes(&result)?, result.repair?);
    let (before, after) = (&repair.before, &repair.after);
    let remaining =
        after.rows.iter().any(|row| before.rows.contains(row)).then(|| note("after-warning", REMAINING));
    let tables = (!before.rows.is_empty()).then(|| {
        let old = table("before".to_owned(), &before.columns, &before.rows, |_| true);
        let new = table("after".to_owned(), &after.columns, &after.rows, |row| before.rows.contains(row));
        view! { <div class="after-pair">{old}{new}</div> }
    });
    let skipped = (repair.skipped > 0).then(|| note("quiet", &skipped_text(repair.skipped)));
    let warning = (repair.will_return && repair.changed > 0)
        .then(|| note("after-warning", "The cause is not fixed, so wrong rows will return."));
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

/// The question that a check answers.
const fn question(kind: AnomalyKind) -> &'static str {
    match kind {
        AnomalyKind::LostUpdates => "Which stock disagrees with its orders?",
        AnomalyKind::Oversold => "Which products sold more than we had?",
        AnomalyKind::DuplicateOrders => "Which requests placed several orders?",
        AnomalyKind::LostEvents => "Which orders lack their last event's effect?",
        AnomalyKind::DoubleShipments => "Which orders have several parcels?",
        AnomalyKind::StaleViews => "Which orders have a stale view?",
        AnomalyKind::StrandedUnits => "Which cancelled orders kept their unit?",
        _ => "Which units were returned twice?",
    }
}

/// Says what else a check matches or cannot see, and what to alert on.
const fn caveats(kind: AnomalyKind) -> [&'static str; 2] {
    match kind {
        AnomalyKind::LostUpdates => [
            "Orders in progress never appear here: each commits with its stock. pruned_orders counts the old orders that were deleted.",
            "Alert on any row. A lost update raises no error.",
        ],
        AnomalyKind::Oversold => ["A later restock hides an oversale.", "Alert on any row."],
        AnomalyKind::DuplicateOrders => [
            "SQL cannot see a retry that came without a key, or with a new one.",
            "Alert on any row, and watch the rate of client timeouts.",
        ],
        AnomalyKind::LostEvents => [
            "Events on their way, dead letters and cancellations without a saga also match. A lost \u{201c}paid\u{201d} before a \u{201c}shipped\u{201d} leaves no trace.",
            "Alert on rows that stay, and on failed publishes.",
        ],
        AnomalyKind::DoubleShipments => [
            "In your tables, an order that is split into parcels would also match.",
            "Alert on any row, and watch the rate of redeliveries.",
        ],
        AnomalyKind::StaleViews => [
            "An event that is on its way, lost or a dead letter also matches.",
            "Alert on rows that stay, and on consumer lag.",
        ],
        AnomalyKind::StrandedUnits => [
            "A \u{201c}cancelled\u{201d} that is still on its way also matches.",
            "Alert on rows that stay, and on dead letters.",
        ],
        _ => [
            "The check for lost updates misses these, because both returns are booked.",
            "Alert on any row, and watch the rate of redeliveries.",
        ],
    }
}

/// The title of a repair, and how the shop meets the conditions that its SQL names.
const fn method(kind: AnomalyKind) -> [&'static str; 2] {
    match kind {
        AnomalyKind::LostUpdates => [
            "Recount the stock from its orders",
            "Safe to run twice. The shop holds back this product's orders meanwhile. A negative amount means oversold.",
        ],
        AnomalyKind::StaleViews => [
            "Rebuild the view from the orders",
            "Safe to run twice: the view takes only a higher version. The shop skips orders whose events can still arrive.",
        ],
        AnomalyKind::LostEvents => [
            "Publish again, under the same ids",
            "Safe to run twice: it queues each event once, even one that is marked as sent. The shop skips orders whose events can still arrive.",
        ],
        _ => [
            "Return each unit once",
            "Safe to run twice: it looks for the compensation under the lock. The shop holds back this product's orders meanwhile.",
        ],
    }
}

/// The number of a check's rows.
fn row_count(rows: usize, shown: usize, is_truncated: bool) -> String {
    let all = format!("{}{}", if is_truncated { "over " } else { "" }, many(rows as u64, "row", "rows"));
    if shown < rows { format!("the first {shown} of {all}") } else { all }
}

/// Says how many orders a repair has left alone.
fn skipped_text(orders: u64) -> String {
    format!("Left alone: {} whose events can still arrive.", many(orders, "order", "orders"))
}
