//! Shows how a run ended, above its picture: the invariant, the values and the cause.

use leptos::prelude::*;
use model::journal::verdict::{Judgement, Ruling, Verdict};

use super::connection::{ConnectionStatus, LoadedPart};
use super::explanation::Headline;
use super::verdict::SHOW_ME;
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::labs::story;
use crate::platform::browser;
use crate::platform::reactive::{Live, effect, piece, piece_when, press, text};
use crate::testids;

/// Stands above a run's result once the form has other settings.
const EARLIER_RUN: &str = "This is the result of the earlier settings. Press Run to try the new ones.";

/// The verdict of a run, or its status until it has one.
#[component]
pub fn RunOutcome(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
    /// Whether the run belongs to earlier settings than the form's, on a page that has a form.
    is_earlier: Option<Live<bool>>,
    /// The page's main button.
    action: AnyView,
) -> impl IntoView {
    let earlier = piece_when(
        move || is_earlier.as_ref().is_some_and(|is_earlier| is_earlier()),
        || view! { <p class="earlier-run" data-testid=testids::EARLIER_RUN>{EARLIER_RUN}</p> },
    );
    let ruling = text(move || replay.verdict.with(|verdict| verdict.as_ref().map_or("", ruling_of)));
    let verdict = piece(move || {
        let verdict = replay.verdict.get()?;
        let headline = story::headline(&verdict, &catalog.read_value());
        let values = replay.run.with(|run| Some(story::values(&verdict, &run.as_ref()?.spec)));
        Some(view! {
            <h2 class="outcome-title" data-testid=testids::OUTCOME_TITLE>{headline}</h2>
            <p class="outcome-values" data-testid=testids::OUTCOME_VALUES>{values}</p>
        })
    });
    view! {
        <div class="run-outcome" id=browser::OUTCOME tabindex="-1" data-ruling=ruling>
            <div class="outcome-words">
                {earlier}
                {verdict}
                <Headline replay />
                <ConnectionStatus replay catalog />
                <p class="meanwhile">{text(move || strategy_idea(replay, catalog).unwrap_or_default())}</p>
            </div>
            <div class="outcome-actions">
                <ShowNext replay catalog />
                {action}
            </div>
        </div>
        <LoadedPart replay />
    }
}

/// The value of `data-ruling`.
fn ruling_of(verdict: &Verdict) -> &'static str {
    if verdict.is_broken() {
        "broken"
    } else if verdict.holds() {
        "holds"
    } else {
        "undecided"
    }
}

/// Returns the strategy's idea while a scheduled run advances by itself, so that the user knows what to look for
/// (tracked).
fn strategy_idea(replay: Replay, catalog: CatalogHandle) -> Option<String> {
    if replay.is_over() {
        return None;
    }
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()))?;
    if !spec.is_scheduled() || spec.schedule.is_manual() {
        return None;
    }
    Some(catalog.read_value().strategy(&spec.scenario, &spec.strategy)?.idea.clone())
}

/// A button that shows the evidence for a broken invariant. Each press moves to the next broken invariant.
#[component]
fn ShowNext(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let next = RwSignal::new(0);
    effect(move || {
        replay.generation.track();
        next.set(0);
    });
    piece(move || {
        let mut broken: Vec<Judgement> = replay.verdict.get()?.judgements;
        broken.retain(|judgement| judgement.ruling == Ruling::Broken);
        let count = broken.len();
        let index = next.get();
        let judgement = broken.into_iter().nth(index)?;
        let label = match catalog.read_value().invariant(&judgement.invariant) {
            Some(card) if index > 0 => format!("Show next: {}", card.breach),
            Some(card) if count > 1 => format!("{SHOW_ME}: {}", card.breach),
            _ => SHOW_ME.to_owned(),
        };
        let show = press(move || {
            replay.show_me(judgement.evidence.clone());
            browser::scroll_to_outcome();
            next.set((index + 1) % count);
        });
        Some(
            view! { <button type="button" class="button" data-testid=testids::SHOW_FIRST on:click=show>{label}</button> },
        )
    })
}
