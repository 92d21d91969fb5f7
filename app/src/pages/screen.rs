//! Lays out a run's panels for both the workbench and the run's own page.

mod key_sql;
mod live_metrics;

use lab::catalog::StrategyCard;
use lab::fold::Stage;
use lab::wire::State;
use leptos::prelude::*;

use self::key_sql::KeySql;
use self::live_metrics::LiveMetrics;
use super::crash_points::{Asked, CrashPoints};
use super::what_if::WhatIf;
use crate::address;
use crate::browser;
use crate::draft::CHALLENGE_KEY;
use crate::following;
use crate::hand::Hand;
use crate::live::{Each, effect, piece, piece_when, soon};
use crate::parts::Shelf;
use crate::parts::connection::ConnectionState;
use crate::parts::entries::EntriesPanel;
use crate::parts::hand_panel::HandPanel;
use crate::parts::inspector::Inspector;
use crate::parts::outage_panel::OutagePanel;
use crate::parts::outbox::OutboxPanel;
use crate::parts::price::PricePanel;
use crate::parts::promises::Promises;
use crate::parts::replay_bar::ReplayBar;
use crate::parts::source::SourceFile;
use crate::parts::stage_view::StageView;
use crate::parts::story::StoryPanel;
use crate::parts::tables::TablesPanel;
use crate::parts::verdict::VerdictPanel;
use crate::parts::wait_graph::WaitGraph;
use crate::replay::{Anew, Replay};
use crate::words::strategy as words;

/// Stage, verdict, price, story, entries, inspector, and what the strategy does: the contents of an element of the class
/// `screen`.
#[component]
pub fn Screen(
    /// The hand at the run.
    hand: Hand,
    /// What starts a run by hand from the moment that is shown.
    take_over: Callback<()>,
    /// What starts the run by hand again, changed in one thing, where that can be.
    #[prop(optional_no_strip)]
    on_anew: Option<Callback<Anew>>,
    /// The catalog.
    shelf: Shelf,
    /// Scenario and strategy to tell about.
    #[prop(into)]
    names: Signal<(String, String)>,
    /// Whether only stage and verdict are shown.
    presenting: RwSignal<bool>,
    /// What stands below the story.
    #[prop(optional_no_strip)]
    more: Option<AnyView>,
    /// What stands between the stage and the verdict.
    #[prop(optional)]
    children: Option<Children>,
) -> impl IntoView {
    let replay = hand.replay;
    // While a run waits for the next move, its panel shows who waits for whom; in a live one that changes too fast.
    let had_waits = move || {
        let waits = |stage: &Stage| stage.has_waits;
        (replay.is_over() || hand.goes_on() && !replay.is_live())
            && replay.with_stage_at(replay.count.get(), waits).unwrap_or_default()
    };
    // Whoever chooses has the moves right below the picture; whoever watches has its scrubber there.
    let is_by_hand =
        move || replay.run.with(|run| run.as_ref().is_some_and(|run| run.spec.schedule.is_by_hand()));
    // Whoever chose the last move looks at the panel below the picture, and the verdict comes above it.
    effect(move || {
        if !replay.is_over() || !untrack(|| is_by_hand() && !hand.is_replaced()) {
            return;
        }
        if browser::is_above(browser::OUTCOME) {
            browser::scroll_to_stage();
        }
        // The button goes with the run, and whoever pressed it must not lose the place. One that is cut off may make room for
        // the next, which has that button again.
        let is_finished = replay.state.get_untracked() == Some(State::Finished);
        if is_finished && hand.pressed.try_update_value(Option::take).flatten().is_some() {
            browser::focus(browser::OUTCOME);
        }
    });
    following::lead(move || replay.seen());
    // Who is to choose a crash or a standstill needs the list of steps first, and open; in other challenges it leads astray.
    let challenge = address::said(CHALLENGE_KEY);
    let is_challenge = challenge.is_some();
    let asked = challenge.and_then(|name| shelf.with_value(|catalog| Asked::by(catalog.challenge(&name)?)));
    let crash_points = move || view! { <CrashPoints replay shelf asked /> };
    // What tells of a run is out of sight before there is one.
    let has_run = replay.run.with_untracked(Option::is_some);
    view! {
            <ConnectionState replay shelf />
            {piece_when(move || hand.may_break(), move || view! { <OutagePanel hand /> })}
            // Above the picture, which grows while a run goes on: what is to be pressed must stand still.
            {soon(has_run, move || view! { <ReplayBar hand take_over /> }.into_any())}
            <StageView hand presenting shelf>
                {(!is_challenge).then(|| view! { <WhatIf replay shelf /> })}
            </StageView>
            {piece_when(is_by_hand, move || view! { <HandPanel hand on_anew shelf /> })}
            {piece_when(move || !is_by_hand(), move || view! { <HandPanel hand on_anew shelf /> })}
            {soon(has_run, move || view! {
                <div class="beside"><LiveMetrics replay /><KeySql replay /></div>
                <OutboxPanel replay />
                <TablesPanel replay />
            }.into_any())}
            {piece_when(had_waits, move || view! { <div class="waits-panel panel"><WaitGraph replay /></div> })}
            {children.map(|children| children())}
            {asked.is_some().then(crash_points)}
            {soon(has_run, move || view! {
                <StoryPanel replay />
                <div class="findings">
                    <VerdictPanel replay shelf />
                    <PricePanel replay />
                </div>
            }.into_any())}
            {more}
            {soon(has_run, move || view! {
                <div class="details">
                    <EntriesPanel replay />
                    <Inspector replay />
                </div>
            }.into_any())}
            {(!is_challenge).then(crash_points)}
            <AboutStrategy shelf names />
    }
}

/// What the strategy does, promises and costs, and its source.
#[component]
fn AboutStrategy(shelf: Shelf, names: Signal<(String, String)>) -> impl IntoView {
    let names = Memo::new(move |_| names.get());
    let told = piece(move || {
        let (scenario, strategy) = names.get();
        let (card, story) = shelf.with_value(|catalog| {
            let of = catalog.scenarios.iter().find(|card| card.name == scenario);
            (catalog.strategy(&scenario, &strategy).cloned(), of.map(|card| card.story.clone()))
        });
        card.map(|card| {
            view! {
                // A room is told before the run what it is about; everybody else reads it in the form.
                <p class="scenario-story">{story}</p>
                <StrategyFacts card scenario shelf />
            }
        })
    });
    view! {
        <section class="strategy panel" id="about" aria-labelledby="strategy-title">
            <h2 id="strategy-title">{words::TITLE}</h2>
            {told}
        </section>
    }
}

#[component]
fn StrategyFacts(card: StrategyCard, scenario: String, shelf: Shelf) -> impl IntoView {
    let facts = [
        (words::IDEA, card.idea.clone()),
        (words::COSTS, card.costs.clone()),
        (words::FAILS, card.fails.clone()),
    ];
    let facts = facts.into_iter().filter(|(_, text)| !text.is_empty()).map(|(label, text)| {
        view! {
            <div>
                <dt>{label}</dt>
                <dd>{text}</dd>
            </div>
        }
    });
    view! {
        <h3>{card.title.clone()}</h3>
        <dl class="strategy-facts">{facts.each()}</dl>
        <Promises card=card.clone() scenario shelf />
        <SourceFile path=card.source_path text=card.source />
    }
}

/// The word for `data-run-state`.
pub fn run_state(replay: Replay) -> &'static str {
    match replay.state.get() {
        None => "idle",
        Some(State::Queued | State::Running) => "running",
        Some(State::Finished) => "finished",
        Some(State::Interrupted) => "interrupted",
    }
}
