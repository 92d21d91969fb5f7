//! Lays out a run's panels for both the workbench and the run's own page.

mod connection;
mod crash_points;
pub(crate) mod diagram;
mod entries;
pub mod explanation;
mod fault_links;
mod guarantees;
mod in_flight;
mod inspector;
mod key_sql;
mod manual;
pub(crate) mod metrics;
mod outbox;
mod picture;
pub(crate) mod replay_bar;
pub(crate) mod sections;
mod source;
mod tables;
pub(crate) mod verdict;
mod wait_graph;

use leptos::prelude::*;
use model::journal::wire::RunState;
use model::spec::catalog::StrategyCard;
use model::view::fold::FoldedRun;

use self::connection::ConnectionState;
use self::diagram::DiagramPanel;
use self::entries::EntriesPanel;
use self::explanation::ExplanationPanel;
use self::guarantees::Guarantees;
use self::inspector::Inspector;
use self::key_sql::KeySql;
use self::manual::ManualPanel;
use self::metrics::MetricsPanel;
use self::outbox::OutboxPanel;
use self::replay_bar::ReplayBar;
use self::source::SourceFile;
use self::tables::TablesPanel;
use self::verdict::VerdictPanel;
use self::wait_graph::WaitGraph;
use super::panels::crash_points::CrashPoints;
use super::panels::fault_links::FaultLinks;
use crate::labs::state::CatalogHandle;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{Replay, Restart};
use crate::learn::subject::{self, Page, Subject};
use crate::platform::browser;
use crate::platform::reactive::{Each, Live, effect, piece, piece_when, soon};
use crate::playground::example_link;
use crate::reference::recipes;
use crate::routes::following;

/// The diagram, verdict, metrics, explanation, entries, inspector and strategy: the contents of an element of the class
/// `screen`.
#[component]
pub fn Screen(
    /// Manual control of the run.
    manual: ManualMode,
    /// Starts a manual run from the current position.
    take_over: Callback<()>,
    /// Restarts the manual run with one change, if that is possible here.
    #[prop(optional_no_strip)]
    on_anew: Option<Callback<Restart>>,
    /// The catalog.
    catalog: CatalogHandle,
    /// The scenario and the strategy to describe.
    #[prop(into)]
    names: Signal<(String, String)>,
    /// Whether presentation mode is on.
    presenting: RwSignal<bool>,
    /// Shown below the explanation.
    #[prop(optional_no_strip)]
    more: Option<AnyView>,
    /// Shown in the diagram before the first run.
    #[prop(optional_no_strip)]
    invitation: Option<ViewFn>,
    /// Whether the run belongs to earlier settings than the form's.
    #[prop(optional)]
    is_earlier: Option<Live<bool>>,
    /// Shown between the diagram and the verdict.
    #[prop(optional)]
    children: Option<Children>,
) -> impl IntoView {
    let replay = manual.replay;
    // A waiting run shows the wait-for graph in its own panel; in a live run it changes too fast.
    let had_waits = move || {
        let waits = |folded: &FoldedRun| folded.has_waits;
        (replay.is_over() || manual.goes_on() && !replay.is_live())
            && replay.with_folded_at(replay.count.get(), waits).unwrap_or_default()
    };
    // In manual mode the choices are directly below the diagram; otherwise the scrubber is.
    let is_manual =
        move || replay.run.with(|run| run.as_ref().is_some_and(|run| run.spec.schedule.is_manual()));
    // After the last manual step the user looks below the diagram, but the verdict appears above it.
    effect(move || {
        if !replay.is_over() || !untrack(|| is_manual() && !manual.is_replaced()) {
            return;
        }
        if browser::is_above(browser::OUTCOME) {
            browser::scroll_to_diagram();
        }
        // The pressed button disappears, so the focus moves; an interrupted run's successor has it again.
        let is_finished = replay.state.get_untracked() == Some(RunState::Finished);
        if is_finished && manual.pressed.try_update_value(Option::take).flatten().is_some() {
            browser::focus(browser::OUTCOME);
        }
    });
    following::publish_changes(move || replay.seen());
    let has_run = replay.run.with_untracked(Option::is_some);
    view! {
            <ConnectionState replay catalog is_earlier />
            // Above the diagram, which grows during a run: buttons must not move.
            {soon(has_run, move || view! { <ReplayBar manual take_over /> }.into_any())}
            <DiagramPanel manual presenting catalog invitation>
                <FaultLinks replay catalog />
            </DiagramPanel>
            {piece_when(is_manual, move || view! { <ManualPanel manual on_anew catalog /> })}
            {piece_when(move || !is_manual(), move || view! { <ManualPanel manual on_anew catalog /> })}
            {soon(has_run, move || view! {
                <div class="beside"><KeySql replay /></div>
                <OutboxPanel replay />
                <TablesPanel replay />
            }.into_any())}
            {piece_when(had_waits, move || view! { <div class="waits-panel panel"><WaitGraph replay /></div> })}
            {children.map(|children| children())}
            {soon(has_run, move || view! {
                <ExplanationPanel replay />
                <div class="findings">
                    <VerdictPanel replay catalog />
                    <MetricsPanel replay />
                </div>
            }.into_any())}
            {more}
            {soon(has_run, move || view! {
                <div class="details">
                    <EntriesPanel replay />
                    <Inspector replay />
                </div>
            }.into_any())}
            <CrashPoints replay catalog />
            <AboutStrategy catalog names />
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
