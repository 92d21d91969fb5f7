//! Leads a comparison with a row for each strategy: its verdict beside its run as a labelled timeline.

use leptos::prelude::*;
use model::journal::event::Event;
use model::journal::verdict::Ruling;
use model::spec::Spec;
use model::spec::catalog::{Catalog, GuaranteeValue};

use super::cards::{PICTURES, was_spared};
use super::state::{ComparedRun, Comparison};
use crate::labs::panels::diagram::small_picture;
use crate::labs::panels::explanation;
use crate::labs::panels::verdict::VerdictLine;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, flag, piece, text};

const TO_LANES: &str = "Too many steps for labels: see the lanes below";

/// Renders the rows. Before the first run, they name the chosen strategies.
pub fn rows(board: Comparison) -> AnyView {
    let rows = piece(move || {
        let runs = board.contenders.get();
        if runs.is_empty() {
            return board.chosen.get().iter().map(|strategy| unplayed(board, strategy)).each();
        }
        runs.into_iter().map(|run| untrack(|| row(board, run))).each()
    });
    view! { <div class="compared-runs">{rows}</div> }.into_any()
}

/// A strategy's title and its idea.
fn describe(board: Comparison, scenario: &str, strategy: &str) -> (String, String) {
    board.form.catalog.with_value(|catalog| match catalog.strategy(scenario, strategy) {
        Some(card) => (card.title.clone(), card.idea.clone()),
        None => (strategy.to_owned(), String::new()),
    })
}

fn unplayed(board: Comparison, strategy: &str) -> AnyView {
    let (title, idea) = describe(board, &board.form.value("scenario"), strategy);
    let status =
        move || if board.is_busy() { crate::ui::labels::RUNNING } else { "Press Run for its verdict." };
    view! { <div class="compared-run is-unplayed panel"><div><b>{title}</b><p class="quiet">{text(status)}</p></div><p>{idea}</p></div> }
        .into_any()
}

fn row(board: Comparison, ComparedRun { strategy, replay }: ComparedRun) -> AnyView {
    let catalog = board.form.catalog;
    let scenario = replay.run.get().map(|run| run.spec.scenario).unwrap_or_default();
    let (title, _) = describe(board, &scenario, &strategy);
    let picture = small_picture(replay, catalog);
    let timeline = piece(move || match picture.get() {
        Some(picture) => picture.view(picture.steps_within(replay.shown())),
        None => findings(replay),
    });
    view! {
        <div
            class="compared-run panel"
            class:has-caveat=flag(move || explanation::doubt(replay).is_none() || !caveat(board, replay).is_empty())
            data-testid=format!("compared-{strategy}")
        >
            <div>
                <b>{title}</b>
                <VerdictLine replay catalog />
                <p class="compared-caveat">{text(move || caveat(board, replay))}</p>
                <small class="quiet">{text(move || database(replay))}</small>
            </div>
            <div>{timeline}</div>
        </div>
    }
    .into_any()
}

/// The database in the run's journal; the form may show another by now (tracked).
fn database(replay: Replay) -> String {
    replay.count.track();
    let Some(Event::Header(header)) = replay.entry(1).map(|entry| entry.event) else { return String::new() };
    header.engines.get("store").cloned().unwrap_or_default()
}

/// The limit of a verdict, without which a lucky run would look like a fix (tracked).
fn caveat(board: Comparison, replay: Replay) -> String {
    let Some(run) = replay.run.get().filter(|_| replay.position.get().is_none()) else {
        return String::new();
    };
    let holds = replay.verdict.get().is_some_and(|verdict| verdict.holds());
    if holds && board.form.catalog.with_value(|catalog| relies_on_sqlite(&run.spec, catalog)) {
        "Only on SQLite: it can break on PostgreSQL.".to_owned()
    } else if was_spared(replay) {
        "Never reached the crash.".to_owned()
    } else {
        explanation::doubt(replay).filter(|_| holds).unwrap_or_default()
    }
}

/// Whether SQLite hides a failure of the strategy. This page's catalog lists no other failures.
fn relies_on_sqlite(spec: &Spec, catalog: &Catalog) -> bool {
    let Some(card) = catalog.strategy(&spec.scenario, &spec.strategy) else { return false };
    spec.engine.store == "sqlite"
        && card.guarantees.iter().any(|guarantee| {
            guarantee.value == GuaranteeValue::Breaks
                && guarantee.scenario == spec.scenario
                && guarantee.settings.iter().all(|(name, value)| spec.setting(name) == *value)
        })
}

/// Stands in for the timeline of a long run: the finding of a broken invariant, or else of the first one.
fn findings(replay: Replay) -> AnyView {
    let Some(verdict) = replay.verdict.get() else { return ().into_any() };
    let broken = verdict.judgements.iter().find(|judgement| judgement.ruling == Ruling::Broken);
    let judgement = broken.or(verdict.judgements.first()).filter(|_| replay.position.get().is_none());
    let found = judgement.map(|judgement| found_text(&judgement.found));
    view! { <p>{found}</p><a href=format!("#{PICTURES}")>{TO_LANES}</a> }.into_any()
}

/// The finding of an invariant, as a sentence.
fn found_text(finding: &str) -> String {
    format!("Found: {finding}.")
}
