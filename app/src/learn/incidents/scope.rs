//! Renders "Who else was hit?": the question, the grade of the learner's query, and the reference query.

use leptos::prelude::*;
use model::shop::incidents::{Incident, Scope, ScopeGrade, Tables};

use super::query::Console;
use super::rows;
use super::state::Investigation;
use crate::client::incidents::Purpose;
use crate::pictures::step_view::with_code;
use crate::platform::reactive::{piece, piece_when};
use crate::testids;
use crate::ui::highlight;
use crate::ui::widgets::Button;

const PLAY_AGAIN: &str = "Play again: same cause, other rows";

pub fn question(page: Investigation) -> AnyView {
    let task = with_code(scope_task(page.incident.scope));
    view! { <div data-testid="incident-scope"><h2>"Who else was hit?"</h2><p>{task}</p></div> }.into_any()
}

pub fn buttons(page: Investigation, console: Console) -> AnyView {
    let check = Button::new("incident-check", "Check my answer")
        .primary()
        .on_press(move || console.send(Purpose::Answer));
    let reveal = Button::new("incident-reveal", "Show the answer")
        .on_press(move || page.save(|work| work.has_given_up = true));
    let again = page.on_next_seed(page.index.get_untracked());
    view! { {check}{reveal}<a class="button" href=again data-testid="incident-again">{PLAY_AGAIN}</a> }
        .into_any()
}

/// Renders the grade of the last query, with the rows of one healthy order or product that it has named.
pub fn verdict(page: Investigation, console: Console, tables: Tables) -> AnyView {
    piece(move || {
        let (grade, tries) = (console.response.get()?.ok()?.grade?, page.work.with_untracked(|work| work.query_tries));
        let surplus = grade.surplus.as_deref().filter(|_| !grade.is_other_seed);
        let healthy = surplus.and_then(|name| healthy_rows(page.incident, &tables, name));
        let sentence = scope_verdict(page.incident.scope, &grade, tries, healthy.is_some());
        let (is_right, tries) = (grade.is_right().to_string(), tries.to_string());
        let earlier = piece_when(
            move || console.is_stale(),
            || view! { <span class="earlier-run" data-testid=testids::EARLIER_RUN>"With your earlier query: "</span> },
        );
        Some(view! {
            <div class="incident-verdict" data-testid="incident-scope-verdict" data-solved=is_right data-tries=tries>
                <div>{earlier}<b>{sentence}</b>{healthy}</div>
            </div>
        })
    })
    .into_any()
}

/// The rows of the order or the product with this name; `None` if the shop has no such row.
fn healthy_rows(incident: &Incident, tables: &Tables, name: &str) -> Option<AnyView> {
    let found = match incident.scope {
        Scope::Products => tables.of_product(name),
        _ => tables.of_orders(&[name.parse().ok()?]),
    };
    let exists = incident.tables.iter().any(|table| !found.rows(table).is_empty());
    exists.then(|| rows::excerpt(&found, incident.tables))
}

pub fn reference(page: Investigation) -> AnyView {
    let answer = move || {
        let sql = highlight::view(page.case().query);
        view! { <h3>"One right answer"</h3><pre data-testid="incident-reference">{sql}</pre> }
    };
    piece_when(move || page.seed.is_some() && page.is_revealed.get(), answer).into_any()
}

const fn scope_task(scope: Scope) -> &'static str {
    match scope {
        Scope::Products => {
            "Your fix stops only new damage. Select every `product` that this fault has hit, including the ticket's. A cancelled order may have returned its unit. Your query must also work in a second shop."
        }
        _ => {
            "Your fix stops only new damage. Select the `id` or `order_id` of every order that this fault has hit, including the ticket's. Your query must also work in a second shop."
        }
    }
}

/// The grade of a query. `surplus_exists` says whether its surplus value names a row of the learner's shop.
fn scope_verdict(scope: Scope, grade: &ScopeGrade, tries: u32, surplus_exists: bool) -> String {
    // A customer whose request was retried has two orders, and counts once.
    let (row, value, hit) = match scope {
        Scope::Products => ("product", "a product", "products"),
        _ => ("order", "an order id", "customers"),
    };
    let ScopeGrade { victims, missed, .. } = grade;
    let mistake = match &grade.surplus {
        None if grade.is_right() => {
            return format!(
                "Right at try {tries}: {victims} {hit} were hit. Your query also works in a second shop."
            );
        }
        None => format!("misses {missed} of the {victims} {hit} that were hit"),
        Some(name) if surplus_exists || grade.is_other_seed => {
            format!("names {row} {name}, which was not hit")
        }
        Some(name) => format!("returns \u{201c}{name}\u{201d}, which is not {value} of this shop"),
    };
    if grade.is_other_seed {
        return format!(
            "Right in this shop only. In a second shop with the same fault, your query {mistake}. Describe the damage, not particular rows."
        );
    }
    format!("Not yet. Your query {mistake}.")
}
