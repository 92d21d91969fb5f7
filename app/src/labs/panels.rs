//! Lays out a run's panels for both the workbench and the run's own page.

mod connection;
pub(super) mod crash_points;
mod entries;
pub mod explanation;
mod fault_links;
mod guarantees;
mod in_flight;
mod inspector;
mod key_sql;
mod manual;
pub(crate) mod metrics;
mod notes;
mod outbox;
mod outcome;
mod picture;
pub(crate) mod replay_bar;
pub(super) mod save;
pub(super) mod sections;
mod source;
mod tables;
pub(crate) mod verdict;
mod wait_graph;

use leptos::prelude::*;
use model::journal::wire::RunState;
use model::spec::catalog::StrategyCard;
use model::view::fold::FoldedRun;

use self::crash_points::CrashPoints;
use self::entries::EntriesPanel;
use self::explanation::ExplanationPanel;
use self::guarantees::Guarantees;
use self::inspector::Inspector;
use self::manual::ManualPanel;
use self::metrics::MetricsPanel;
use self::notes::Notes;
use self::outbox::OutboxPanel;
use self::outcome::RunOutcome;
use self::picture::PicturePanel;
use self::sections::{InSection, Section, Sections};
use self::source::SourceFile;
use self::tables::TablesPanel;
use self::verdict::VerdictPanel;
use self::wait_graph::WaitGraph;
use crate::labs::state::CatalogHandle;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{Replay, Restart};
use crate::learn::subject::{self, Page, Subject};
use crate::platform::browser;
use crate::platform::reactive::{Each, Live, effect, piece, piece_when, soon};
use crate::playground::example_link;
use crate::reference::recipes;
use crate::routes::following;

/// A run's first screen: its verdict, its picture, and the choices of a manual run. These and the [`Details`] stand in
/// an element of the class `screen`.
#[component]
pub fn Screen(
    /// Manual control of the run.
    manual: ManualMode,
    /// Starts a manual run from the current position.
    take_over: Callback<()>,
    /// Restarts the manual run with one change, if that is possible here.
    #[prop(optional)]
    on_anew: Option<Callback<Restart>>,
    /// The catalog.
    catalog: CatalogHandle,
    /// Whether presentation mode is on.
    presenting: RwSignal<bool>,
    /// The page's tabs.
    sections: Sections,
    /// The page's main button, which stands beside the verdict.
    action: AnyView,
    /// Shown in place of the timeline before the first run.
    #[prop(optional)]
    invitation: Option<ViewFn>,
    /// Whether the run belongs to earlier settings than the form's.
    #[prop(optional)]
    is_earlier: Option<Live<bool>>,
    /// Shown between the verdict and the picture.
    #[prop(optional)]
    children: Option<Children>,
) -> impl IntoView {
    let replay = manual.replay;
    effect(move || reveal_verdict_of_manual_run(manual));
    following::publish_changes(move || replay.seen());
    view! {
        <RunOutcome replay catalog is_earlier action />
        {children.map(|children| children())}
        <PicturePanel manual take_over presenting catalog sections invitation />
        <ManualPanel manual on_anew catalog />
    }
}

/// After the last manual step the user looks below the picture, but the verdict appears above it (tracked).
fn reveal_verdict_of_manual_run(manual: ManualMode) {
    let replay = manual.replay;
    if !replay.is_over() {
        return;
    }
    let is_manual =
        replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.spec.schedule.is_manual()));
    if !is_manual || untrack(|| manual.is_replaced()) {
        return;
    }
    if browser::is_above(browser::OUTCOME) {
        browser::scroll_to_outcome();
    }
    // The pressed button disappears, so the focus moves; an interrupted run's successor has it again.
    let is_finished = replay.state.get_untracked() == Some(RunState::Finished);
    if is_finished && manual.pressed.try_update_value(Option::take).flatten().is_some() {
        browser::focus(browser::OUTCOME);
    }
}

/// The sections that a lab and a run's page both have.
#[component]
pub fn Details(
    /// Manual control of the run.
    manual: ManualMode,
    /// The catalog.
    catalog: CatalogHandle,
    /// The scenario and the strategy to describe.
    #[prop(into)]
    names: Signal<(String, String)>,
    /// The page's tabs.
    sections: Sections,
) -> impl IntoView {
    let replay = manual.replay;
    // A waiting run shows the wait-for graph in its own panel; in a live run it changes too fast.
    let had_waits = move || {
        let waits = |folded: &FoldedRun| folded.has_waits;
        (replay.is_over() || manual.goes_on() && !replay.is_live())
            && replay.with_folded_at(replay.count.get(), waits).unwrap_or_default()
    };
    let has_run = replay.run.with_untracked(Option::is_some);
    let of_run = move || {
        view! {
            <InSection sections section=Section::Explanation><ExplanationPanel replay /></InSection>
            <InSection sections section=Section::Checks><VerdictPanel replay catalog /></InSection>
            <InSection sections section=Section::Metrics><MetricsPanel replay /></InSection>
            <InSection sections section=Section::Steps>
                <EntriesPanel replay />
                <Inspector replay />
                <Notes replay catalog />
            </InSection>
            <InSection sections section=Section::Tables>
                <OutboxPanel replay />
                <TablesPanel replay />
                {piece_when(had_waits, move || view! { <div class="panel"><WaitGraph replay /></div> })}
            </InSection>
        }
        .into_any()
    };
    view! {
        {soon(has_run, of_run)}
        <InSection sections section=Section::Strategy><AboutStrategy catalog names /></InSection>
        <InSection sections section=Section::CrashPoints><CrashPoints replay catalog /></InSection>
    }
}

/// The strategy's idea, guarantees, cost and source.
#[component]
fn AboutStrategy(catalog: CatalogHandle, names: Signal<(String, String)>) -> impl IntoView {
    let names = Memo::new(move |_| names.get());
    let facts = piece(move || {
        let (scenario, strategy) = names.get();
        let (card, explanation) = catalog.with_value(|catalog| {
            let of = catalog.scenarios.iter().find(|card| card.name == scenario);
            (catalog.strategy(&scenario, &strategy).cloned(), of.map(|card| card.description.clone()))
        });
        card.map(|card| {
            view! {
                // A presentation shows the scenario before the run; elsewhere it is in the form.
                <p class="scenario-description">{explanation}</p>
                <StrategyFacts card scenario catalog />
            }
        })
    });
    view! {
        <section class="strategy panel" id="about" aria-labelledby="strategy-title">
            <h2 id="strategy-title">"About this strategy"</h2>
            {facts}
        </section>
    }
}

#[component]
fn StrategyFacts(card: StrategyCard, scenario: String, catalog: CatalogHandle) -> impl IntoView {
    let facts = [
        ("How it works", card.idea.clone()),
        ("Cost", card.costs.clone()),
        ("How it can still fail", card.fails.clone()),
    ];
    let facts = facts.into_iter().filter(|(_, text)| !text.is_empty()).map(|(label, text)| {
        view! {
            <div>
                <dt>{label}</dt>
                <dd>{example_link::linked(&text)}</dd>
            </div>
        }
    });
    let recipe = recipes::links::of_strategy(&scenario, &card.name).map(|name| {
        let href = subject::link(Subject::in_address(), Page::Recipe, name, recipes::address(name));
        view! {
            <div>
                <dt>"In your own service"</dt>
                <dd><a href=href data-testid="strategy-recipe">{crate::reference::recipes::content::TAKE_HOME}</a></dd>
            </div>
        }
    });
    view! {
        <h3>{card.title.clone()}</h3>
        <dl class="strategy-facts">{facts.each()}{recipe}</dl>
        <Guarantees card=card.clone() scenario catalog />
        <SourceFile path=card.source_path text=card.source />
    }
}

/// The word for `data-run-state`.
pub(crate) fn run_state(replay: Replay) -> &'static str {
    match replay.state.get() {
        None => "idle",
        Some(RunState::Queued | RunState::Running) => "running",
        Some(RunState::Finished) => "finished",
        Some(RunState::Interrupted) => "interrupted",
    }
}
