//! Renders the result card.

use app::pictures::step_view::with_code;
use app::ui::result_side::{Outcome, ResultSide};
use leptos::prelude::*;

use crate::cli::test::html::summary;
use crate::cli::test::ui::card::Side;
use crate::cli::test::ui::screen::{Phase, Screen};

const INVITATION: &str = "Press a trigger to watch one run with that fault. When you save a file, the last run is repeated, \
    and shown beside its earlier result.";

pub(super) fn view(screen: &Screen) -> AnyView {
    let Some(card) = &screen.card else {
        return view! {
            <section class="dash-card panel" aria-label="Result card" data-testid="test-card">
                <p class="dash-invitation quiet">{INVITATION}</p>
            </section>
        }
        .into_any();
    };
    let waiting =
        Side::waiting(if screen.phase == Phase::Starting { "Starting your system…" } else { "Running…" });
    let now = card
        .now
        .as_ref()
        .filter(|_| !screen.is_card_early())
        .map_or(waiting, |now| now.beside(screen.verdict()));
    let is_settled = now.outcome != Outcome::Waiting;
    let before =
        card.before.as_ref().map(|before| side("test-card-before", "Before your edit", before, false));
    let title = if before.is_some() { "Now" } else { "This run" };
    view! {
        <section class="dash-card panel" aria-labelledby="card-title" data-testid="test-card" data-settled=is_settled.to_string()>
            <div class="dash-panel-head"><h2 id="card-title">{with_code(&card.title)}</h2></div>
            <div class="dash-sides">{before}{side("test-card-now", title, &now, true)}</div>
        </section>
    }
    .into_any()
}

fn side(testid: &'static str, title: &str, side: &Side, is_latest: bool) -> AnyView {
    let sentences =
        side.sentences.iter().map(|sentence| view! { <p>{with_code(sentence)}</p> }).collect_view();
    let fix = summary::fix(side.fix.as_deref(), side.recipe.as_deref(), side.scene.as_deref())
        .filter(|_| is_latest);
    let rows = side.rows.iter().map(|row| view! { <li>{row.clone()}</li> }).collect_view();
    let rows = (!side.rows.is_empty()).then(|| view! { <ul class="live-rows">{rows}</ul> });
    let (verdict, evidence) =
        (with_code(&side.verdict).into_any(), view! { {sentences}{fix}{rows} }.into_any());
    view! { <ResultSide testid title=title.to_owned() outcome=side.outcome is_latest verdict evidence /> }
        .into_any()
}
