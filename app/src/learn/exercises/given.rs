//! Shows the fixed parts of an exercise: its invariants and tables, and the syntax of a handler.

use check_report::exercise::{About, TitledSql};
use leptos::prelude::*;

use crate::pages::playground::notes;
use crate::parts::highlight;
use crate::words::exercises as words;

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
    let parts = words::SYNTAX_PARTS.into_iter().map(part).collect_view();
    view! {
        <div class="exercise-given" data-testid="exercise-given">
            <section class="panel">
                <h2>{words::TABLES}</h2>
                {code(&[setup, state.rows].join("\n"))}
            </section>
            <section class="panel">
                <h2>{words::MUST_HOLD}</h2>
                {invariants}
                <p class="quiet">{notes::with_code(words::GRADING_TABLES)}</p>
            </section>
            <section class="panel sql-format">
                <h2>{words::SYNTAX}</h2>
                <dl>{parts}</dl>
                <p>{words::retries(retries)}</p>
            </section>
        </div>
    }
}
