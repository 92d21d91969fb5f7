//! Renders "Who else was hit?": the question, the grade of the learner's query, and the reference query.

use leptos::prelude::*;
use model::shop::incidents::{Incident, Scope, Tables};

use super::query::Console;
use super::rows;
use super::state::Investigation;
use crate::client::incidents::Purpose;
use crate::parts::highlight;
use crate::parts::step_view::with_code;
use crate::parts::widgets::Button;
use crate::platform::reactive::{piece, piece_when};
use crate::words::incidents as words;

pub fn question(page: Investigation) -> AnyView {
    let task = with_code(words::scope_task(page.incident.scope));
    view! { <div data-testid="incident-scope"><h2>{words::SCOPE}</h2><p>{task}</p></div> }.into_any()
}

pub fn buttons(page: Investigation, console: Console) -> AnyView {
    let check =
        Button::new("incident-check", words::CHECK).primary().on_press(move || console.send(Purpose::Answer));
    let reveal = Button::new("incident-reveal", words::REVEAL).on_press(move || page.is_revealed.set(true));
    let again = page.on_next_seed(page.index.get_untracked());
    view! { {check}{reveal}<a class="button" href=again data-testid="incident-again">{words::PLAY_AGAIN}</a> }
        .into_any()
}

/// Renders the grade of the last query, with the rows of one healthy order or product that it has named.
pub fn verdict(page: Investigation, console: Console, tables: Tables) -> AnyView {
    piece(move || {
        let (grade, tries) = (console.response.get()?.ok()?.grade?, console.tries.get());
        let surplus = grade.surplus.as_deref().filter(|_| !grade.is_other_seed);
        let healthy = surplus.and_then(|name| healthy_rows(page.incident, &tables, name));
        let sentence = words::scope_verdict(page.incident.scope, &grade, tries, healthy.is_some());
        let (is_right, tries) = (grade.is_right().to_string(), tries.to_string());
        Some(view! {
            <div class="incident-verdict" data-testid="incident-scope-verdict" data-solved=is_right data-tries=tries>
                <div><b>{sentence}</b>{healthy}</div>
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
        view! { <h3>{words::REFERENCE}</h3><pre data-testid="incident-reference">{sql}</pre> }
    };
    piece_when(move || page.seed.is_some() && page.is_revealed.get(), answer).into_any()
}
