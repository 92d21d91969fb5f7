//! Shows a row for each compared strategy: its verdict and Share beside its run's timeline.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::wire::RunSummary;
use model::spec::FaultKind;

use super::named;
use super::state::{ComparedRun, Comparison};
use crate::labs::panels::explanation;
use crate::labs::run::start_explanation;
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::labs::story;
use crate::pictures::run_timeline::JournalTimeline;
use crate::pictures::share;
use crate::platform::reactive::{Each, flag, piece, piece_when, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels::RUNNING;

/// The link to a run's page.
const OWN_PAGE: &str = "Open this run";
/// Shown if the form has changed since the runs.
const OLD_RUNS: &str = "These runs used earlier settings. Run again to apply the current ones.";

/// Renders the rows. Before the first run, they name the chosen strategies.
pub fn rows(board: Comparison) -> AnyView {
    let rows = piece(move || {
        let runs = board.contenders.get();
        if runs.is_empty() {
            return board.chosen.get().iter().map(|strategy| unplayed(board, strategy)).each();
        }
        runs.into_iter().map(|run| untrack(|| row(board, run))).each()
    });
    // Otherwise the form's database would seem to be the one on which the runs held. A presentation shows no form.
    let are_outdated = move || !board.presenting.get() && board.has_outdated_runs();
    view! {
        {piece_when(are_outdated, || view! { <p class="fault" data-testid=testids::OLD_RUNS>{OLD_RUNS}</p> })}
        <div class="compared-runs">{rows}</div>
    }
    .into_any()
}

/// The id of a strategy's row.
pub(super) fn row_id(strategy: &str) -> String {
    format!("compared-{strategy}")
}

fn unplayed(board: Comparison, strategy: &str) -> AnyView {
    let scenario = board.form.value("scenario");
    let (title, idea) =
        board.form.catalog.with_value(|catalog| match catalog.strategy(&scenario, strategy) {
            Some(card) => (card.title.clone(), card.idea.clone()),
            None => (strategy.to_owned(), String::new()),
        });
    let status = move || if board.is_busy() { RUNNING } else { "Press Run for its verdict." };
    view! {
        <div class="compared-run is-unplayed panel">
            <div>
                <h2>{title}</h2>
                <p class="quiet">{text(status)}</p>
            </div>
            <p>{idea}</p>
        </div>
    }
    .into_any()
}

fn row(board: Comparison, run: ComparedRun) -> AnyView {
    let catalog = board.form.catalog;
    let title = run.title(catalog);
    let ComparedRun { strategy, replay } = run;
    start_explanation(replay);
    let href = replay.run.get().map(|run| format!("/runs/{}", run.id));
    // A verdict is not green until the explanation has said that the run held by more than luck.
    let has_caveat = move || explanation::doubt(replay).is_none() || !caveat(replay, catalog).is_empty();
    let with_entries = move |read: &mut dyn FnMut(&[Entry])| {
        replay.count.track();
        replay.with_entries(read);
    };
    view! {
        <section
            class="compared-run panel"
            class:has-caveat=flag(has_caveat)
            id=row_id(&strategy)
            aria-label=title.clone()
            data-testid=row_id(&strategy)
        >
            <div class="compared-words">
                <h2>{title.clone()}</h2>
                {piece(move || verdict(replay, catalog))}
                <p class="compared-caveat">{text(move || caveat(replay, catalog))}</p>
                <div class="compared-links">
                    {share::control_with_link(move || story::of_replay(replay, catalog))}
                    <a href=href aria-label=named(OWN_PAGE, &title)>{OWN_PAGE}</a>
                    <small class="quiet">{text(move || database(replay))}</small>
                </div>
            </div>
            <div>
                <JournalTimeline
                    with_entries
                    run=replay.generation
                    verdict=replay.verdict
                    shown=Signal::derive(move || replay.shown())
                    selected=replay.selected
                    highlighted=replay.lit
                    on_select=Callback::new(move |seq| replay.selected.set(Some(seq)))
                    catalog
                    is_in_card=true
                />
            </div>
        </section>
    }
    .into_any()
}

/// Renders the headline and the values (tracked).
fn verdict(replay: Replay, catalog: CatalogHandle) -> AnyView {
    let Some((verdict, run)) = replay.verdict.get().zip(replay.run.get()) else {
        let status = if replay.is_over() { "No verdict: the run was interrupted." } else { RUNNING };
        return view! { <p class="compared-verdict">{status}</p> }.into_any();
    };
    let icon = if verdict.is_broken() {
        Icon::Cross
    } else if verdict.holds() {
        Icon::Tick
    } else {
        Icon::Question
    };
    view! {
        <p class="compared-verdict" class:is-bad=verdict.is_broken() class:is-good=verdict.holds()>
            <Sign icon />
            {catalog.with_value(|catalog| story::headline(&verdict, catalog))}
        </p>
        <p class="compared-values">{story::values(&verdict, &run.spec)}</p>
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
fn caveat(replay: Replay, catalog: CatalogHandle) -> String {
    let Some(run) = replay.run.get() else { return String::new() };
    let holds = replay.verdict.get().is_some_and(|verdict| verdict.holds());
    if holds && let Some(caveat) = catalog.with_value(|catalog| story::sqlite_caveat(&run.spec, catalog)) {
        caveat.to_owned()
    } else if was_spared(replay, &run) {
        "Never reached the crash.".to_owned()
    } else if holds {
        explanation::doubt(replay).unwrap_or_default()
    } else {
        String::new()
    }
}

/// Whether a run has ended without the crash that its spec asks for (tracked).
fn was_spared(replay: Replay, run: &RunSummary) -> bool {
    let is_spared = |entries: &[Entry]| {
        entries.last().is_some_and(|last| matches!(last.event, Event::Verdict(_)))
            && !entries.iter().any(|entry| matches!(entry.event, Event::Crashed))
    };
    replay.count.track();
    run.spec.faults.iter().any(|fault| fault.kind == FaultKind::Crash) && replay.with_entries(is_spared)
}
