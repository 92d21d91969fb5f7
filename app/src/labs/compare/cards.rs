//! Shows a diagram for each compared run, and the controls of the shared clock.

use std::sync::Arc;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::wire::RunSummary;
use model::spec::FaultKind;

use super::state::{CLOCK, ComparedRun, Comparison};
use crate::labs::compare;
use crate::labs::panels::diagram::{DiagramLanes, Legend, Painter};
use crate::labs::panels::explanation::{self, Reason};
use crate::labs::panels::replay_bar::StepButton;
use crate::labs::panels::verdict::VerdictLine;
use crate::labs::run::start_explanation;
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::pictures::diagram::axis::Axis;
use crate::pictures::diagram::labels::{LEAVE, PRESENT};
use crate::platform::reactive::{Each, attribute, flag, piece, piece_when, press, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::switch::Switch;
use crate::ui::units::duration;

/// Shown below a run in which the injected crash did not happen.
const SPARED: &str = "No crash here: no actor reached the step with the crash.";
/// Shown before the first comparison.
const EMPTY: &str =
    "Choose strategies and press \u{201c}Run all with this seed\u{201d}. Each strategy gets a diagram here.";
/// The link to a run's page.
const OWN_PAGE: &str = "Open this run";
/// Shown if the form has changed since the runs.
const OLD_RUNS: &str = "These runs used earlier settings. Run again to apply the current ones.";
/// One scale for all runs, or one for each.
const SCALES: [&str; 2] = ["One scale", "Fit each"];
/// The clock's step buttons.
const STEPS: [&str; 2] = ["Step back", "Step forward"];

/// The id of the container of the diagrams.
pub(super) const PICTURES: &str = "pictures";

/// The lab whose smallest run is too long for half a page, so that its diagrams are stacked.
const LONG_LAB: &str = "whole";

/// The controls of the shared clock.
#[component]
pub fn ClockBar(
    /// The page's state.
    board: Comparison,
) -> impl IntoView {
    let label = move || if board.playing.get() { crate::ui::labels::PAUSE } else { "Play all" };
    let icon = piece(move || {
        let icon = if board.playing.get() { Icon::Pause } else { Icon::Play };
        view! { <Sign icon=icon /> }
    });
    let at_us = move || board.clock.get().unwrap_or_else(|| board.end_us());
    let end = move || board.end_us().to_string();
    view! {
        <div
            id=CLOCK
            class="replay-bar clock-bar"
            class:is-empty=flag(move || board.contenders.with(Vec::is_empty))
            role="group"
            aria-label="One clock for all runs"
        >
            <StepButton label=STEPS[0] icon=Icon::Back testid=testids::CLOCK_BACK act=press(move || board.step(false)) />
            <button
                type="button"
                class="button icon-button"
                data-testid=testids::CLOCK_PLAY
                aria-label=text(label)
                title=text(label)
                on:click=press(move || board.toggle_clock())
            >
                {icon}
            </button>
            <StepButton label=STEPS[1] icon=Icon::Forward testid=testids::CLOCK_ON act=press(move || board.step(true)) />
            <input
                type="range"
                class="scrubber"
                min="0"
                step="1"
                max=attribute(move || Some(end()))
                prop:max=text(end)
                prop:value=text(move || at_us().to_string())
                aria-label="Run time"
                aria-valuetext=text(move || clock(at_us(), board.end_us()))
                data-testid=testids::CLOCK
                on:input=move |event| board.set_clock(event_target_value(&event).parse().unwrap_or_default())
            />
            <span class="replay-place">{text(move || clock(at_us(), board.end_us()))}</span>
            // The button keeps its space while it is hidden, or the scrubber would change length under the pointer.
            <button
                type="button"
                class="button take-over"
                class:is-needless=flag(move || board.clock.get().is_none())
                on:click=press(move || board.set_clock(board.end_us()))
            >
                "Show the end"
            </button>
            <Switch
                testid=testids::SCALE
                name="Scale"
                sides=&SCALES
                chosen=Arc::new(move || usize::from(board.fits_each.get()))
                turn=Callback::new(move |side| board.fits_each.set(side == 1))
            />
            <button
                type="button"
                class="button present-button"
                data-testid=testids::PRESENT
                on:click=press(move || board.presenting.update(|presenting| *presenting = !*presenting))
            >
                {text(move || if board.presenting.get() { LEAVE } else { PRESENT })}
            </button>
        </div>
    }
}

/// A card for each run.
#[component]
pub fn RunCards(
    /// The page's state.
    board: Comparison,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    let cards = piece(move || {
        let contenders = board.contenders.get();
        if contenders.is_empty() {
            return view! { <p class="diagram-empty panel">{EMPTY}</p> }.into_any();
        }
        let painters = Painter::default();
        let painter = || if board.fits_each.get() { Painter::default() } else { painters.another() };
        let is_long = |run: &Option<RunSummary>| run.as_ref().is_some_and(|run| run.spec.lab == LONG_LAB);
        let is_long = contenders.iter().any(|contender| contender.replay.run.with_untracked(is_long));
        let class = if is_long { "contenders-below" } else { "contenders" };
        let cards = contenders
            .into_iter()
            .map(|contender| view! { <Card board contender catalog painter=painter() /> });
        view! { <div class=class id=PICTURES>{cards.each()}</div> }.into_any()
    });
    // If the form has changed, say so. Otherwise its database would seem to be the one on which the runs held.
    let are_outdated = move || {
        let specs = board.specs().unwrap_or_default();
        let is_asked = |run: &Option<RunSummary>| run.as_ref().is_none_or(|run| specs.contains(&run.spec));
        // A presentation shows no form.
        !board.presenting.get()
            && board.contenders.with(|all| !all.iter().all(|one| one.replay.run.with(is_asked)))
    };
    view! {
        <div aria-live="off">
            {piece_when(are_outdated, || view! { <p class="fault" data-testid=testids::OLD_RUNS>{OLD_RUNS}</p> })}
            {cards}
        </div>
    }
}

#[component]
fn Card(
    board: Comparison,
    contender: ComparedRun,
    catalog: CatalogHandle,
    painter: Painter,
) -> impl IntoView {
    let (ComparedRun { strategy, replay }, presenting) = (contender, board.presenting);
    start_explanation(replay);
    let run = replay.run.get_untracked();
    let (scenario, href) =
        run.map(|run| (run.spec.scenario, format!("/runs/{}", run.id))).unwrap_or_default();
    let title = catalog.with_value(|catalog| {
        catalog.strategy(&scenario, &strategy).map_or_else(|| strategy.clone(), |card| card.title.clone())
    });
    let hover = RwSignal::new(None);
    let latest = text(move || {
        let looked_at = hover.get().or_else(|| replay.selected.get()).or_else(|| replay.happens_now());
        let entry = replay.entry(looked_at.unwrap_or(replay.shown() as u64));
        entry.map(|entry| replay.said(&entry)).unwrap_or_default()
    });
    // On the axis of entries, widths would be misread as durations, so state the duration.
    let extent = text(move || {
        replay.count.track();
        let elapsed_us = replay.verdict.with(|verdict| Some(verdict.as_ref()?.metrics.elapsed_us));
        let Some((elapsed_us, Event::Header(header))) =
            elapsed_us.zip(replay.entry(1).map(|entry| entry.event))
        else {
            return String::new();
        };
        let store = header.engines.get("store").map_or("", String::as_str);
        extent_text(store, elapsed_us, replay.axis_now() == Axis::Entries)
    });
    // Otherwise its verdict would suggest that the strategy survived the crash.
    let no_crash_note = piece(move || was_spared(replay).then(|| view! { <strong>{SPARED}</strong>" " }));
    let name = strategy.clone();
    let is_beside = flag(move || board.beside.with(|beside| *beside == name));
    view! {
        <section class="contender diagram-panel panel" class:is-marked=is_beside aria-label=title.clone() data-testid=format!("contender-{strategy}")>
            <div class="diagram-head">
                <h2>{title.clone()}</h2>
                <a href=href aria-label=compare::named(OWN_PAGE, &title)>{OWN_PAGE}</a>
            </div>
            <div>
                <VerdictLine replay catalog />
                <div inner_html=text(move || if replay.position.get().is_none() { explanation::luck(replay) } else { String::new() })></div>
            </div>
            <DiagramLanes replay catalog presenting painter hover />
            <p class="diagram-caption">{latest}</p>
            <div>
                <Reason replay />
                <p class="extent quiet">{no_crash_note}{extent}</p>
            </div>
            <Legend replay painter />
        </section>
    }
}

/// Whether a run has ended without the crash that its spec asks for (tracked).
pub(super) fn was_spared(replay: Replay) -> bool {
    let is_asked = |run: &RunSummary| run.spec.faults.iter().any(|fault| fault.kind == FaultKind::Crash);
    let is_spared = |entries: &[Entry]| {
        entries.last().is_some_and(|last| matches!(last.event, Event::Verdict(_)))
            && !entries.iter().any(|entry| matches!(entry.event, Event::Crashed))
    };
    replay.count.track();
    replay.run.with(|run| run.as_ref().is_some_and(is_asked)) && replay.with_entries(is_spared)
}

/// The clock's position.
fn clock(at_us: u64, end_us: u64) -> String {
    format!("{} of {}", duration(at_us), duration(end_us))
}

/// The note below a diagram: the database, the duration, and what the axis measures.
fn extent_text(store: &str, elapsed_us: u64, is_by_entry: bool) -> String {
    let width = if is_by_entry { " The diagram\u{2019}s axis counts entries, not time." } else { "" };
    format!("On {store}, {} in total.{width}", duration(elapsed_us))
}
