//! Shows the fixed parts of an exercise: its invariants and tables, and the syntax of a handler.

use check_report::exercise::{About, TitledSql};
use leptos::prelude::*;

use crate::playground::notes;
use crate::ui::highlight;
use crate::ui::units::count;

const GRADING_TABLES: &str =
    "`request` has the variables of each request, and `initial_\u{2026}` a table's first rows.";
/// What a handler can use besides SQL, and what each part means.
const SYNTAX_PARTS: [(&str, &str); 6] = [
    (":name", "A variable, always as a value."),
    (
        "select \u{2026} \\gset",
        "Stores the row's columns as variables; NULL if there is no row. It also follows RETURNING.",
    ),
    (":ROW_COUNT", "The rows that the last statement changed or returned."),
    ("\\if \u{2026} \\else \u{2026} \\endif", "Branches on variables. Each stands on a line of its own."),
    (
        "\\if :SQLSTATE = '23505'",
        "Catches the error of the statement before, here a duplicate key. Other errors end the handler.",
    ),
    ("\\retry", "Rolls back, and starts the handler again."),
];

/// Highlighted SQL that cannot be edited.
pub fn code(sql: &str) -> AnyView {
    view! { <div class="exercise-code" inner_html=highlight::html(sql.trim(), None)></div> }.into_any()
}

/// SQL that opens under its title.
pub fn folded(title: String, sql: &str) -> AnyView {
    view! { <details class="exercise-fold"><summary>{title}</summary>{code(sql)}</details> }.into_any()
}

#[component]
pub fn Given(about: StoredValue<About>) -> impl IntoView {
    let About { invariants, setup, state, retries, .. } = about.get_value();
    let invariants =
        invariants.into_iter().map(|TitledSql { title, sql, .. }| folded(title, &sql)).collect_view();
    let part = |(part, meaning): (&'static str, &'static str)| view! { <dt><code>{part}</code></dt><dd>{meaning}</dd> };
    let parts = SYNTAX_PARTS.into_iter().map(part).collect_view();
    view! {
        <div class="exercise-given" data-testid="exercise-given">
            <section class="panel">
                <h2>"Tables and first rows"</h2>
                {code(&[setup, state.rows].join("\n"))}
            </section>
            <section class="panel">
                <h2>"What must hold"</h2>
                {invariants}
                <p class="quiet">{notes::with_code(GRADING_TABLES)}</p>
            </section>
            <section class="panel sql-format">
                <h2>"Variables, branches and retries"</h2>
                <dl>{parts}</dl>
                <p>{retries_text(retries)}</p>
            </section>
        </div>
    }
}

fn retries_text(retries: u32) -> String {
    match retries {
        0 => "In this exercise, a handler is not retried.".to_owned(),
        _ => format!(
            "A handler gets {}: after \\retry, a deadlock or a serialization failure.",
            count(retries.into(), "retry", "retries")
        ),
    }
}
