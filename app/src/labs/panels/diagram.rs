//! Shows a run's diagram with its controls and its text alternative.

mod canvas;
mod height;
mod legend;
mod overview;

use std::sync::Arc;

use leptos::html::Canvas;
use leptos::prelude::*;
use model::journal::wire::RunState;
use model::spec::Spec;
use model::spec::names::SHIPMENTS;
use model::view::fold::FoldedRun;

pub use self::canvas::Painter;
use self::canvas::{LivePicture, watch};
pub use self::legend::Legend;
#[cfg(feature = "ssr")]
pub use self::legend::LegendItems;
use self::overview::Overview;
pub(crate) use self::overview::small_picture;
use super::picture::caption::Caption;
use super::picture::code::Code;
use super::picture::screen_reader::Spoken;
use super::picture::screen_reader::SpokenLog;
use super::verdict::QUEUED;
use crate::labs::state::CatalogHandle;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::Replay;
use crate::labs::summary;
use crate::pictures::diagram::axis::{Axis, SPACED_MAX, Zoom};
use crate::pictures::diagram::labels;
use crate::pictures::diagram::picture::{DiagramOptions, Picture, View};
use crate::pictures::diagram::svg::still;
use crate::platform::browser;
use crate::platform::reactive::{Each, Live, effect, flag, piece_when, press, soon, text};
use crate::routes::following;
use crate::testids;
use crate::ui::switch::Switch;

/// The accessible name of the diagram.
const LANES: &str = "Lanes of the run";
/// Shown instead of the diagram without scripts.
const TOO_LONG: &str = "This run is too long for a static diagram; its entries are listed below.";
/// The accessible name of the choice of axis.
const AXIS: &str = "Axis";
/// The two axes.
const AXES: [&str; 2] = ["By entry", "By time"];
/// Zooms out.
const ZOOM_OUT: &str = "Zoom out";
/// The note below such a run.
const SHARED: &str = "The consumers share partition 0 as one queue: the next message goes to the first \
    consumer that asks. In a Kafka consumer group, a partition has one consumer.";
/// The note below a run with tables on both sides of the broker.
const ONE_DATABASE: &str = "The tables of both services are in one database, but no transaction spans them.";
/// Follows that note in a run on SQLite.
const ONE_LOCK: &str = "They share SQLite's write lock.";

/// The most entries for which a run is drawn as SVG for readers without JavaScript.
const SVG_ENTRIES_MAX: usize = 60;
/// The width of that drawing.
const SVG_WIDTH: f64 = 900.0;
/// The zoom factor of one press of a zoom button.
const ZOOM_STEP: f64 = 1.6;

/// The diagram's panel.
#[component]
pub fn DiagramPanel(
    /// Manual control of the run.
    manual: ManualMode,
    /// Whether presentation mode is on: only the diagram and the verdict, in large type.
    presenting: RwSignal<bool>,
    /// The catalog.
    catalog: CatalogHandle,
    /// Shown in the empty diagram, above the hint to press Run.
    #[prop(optional_no_strip)]
    invitation: Option<ViewFn>,
    /// The actions for the selected entry.
    children: Children,
) -> impl IntoView {
    let replay = manual.replay;
    let hover = RwSignal::new(None::<u64>);
    let painter = Painter::default();
    let scripted = RwSignal::new(false);
    effect(move || scripted.set(true));
    // A presentation starts just above the diagram. A follower screen shows nothing else anyway.
    let is_follower = following::is_follower();
    effect(move || {
        if presenting.get() && !is_follower && replay.run.with_untracked(Option::is_some) {
            request_animation_frame(browser::scroll_to_diagram);
        }
    });
    let drawn = Memo::new(move |_| if replay.view.get() == View::Map { View::Map } else { View::Lanes });
    let description = move || replay.with_folded(summary::folded).unwrap_or_default();
    let is_empty = move || replay.count.get() == 0 && !manual.is_replaced();
    let has_run = replay.run.with_untracked(Option::is_some);
    view! {
        <section
            class="diagram-panel panel"
            class:shows-proof=flag(move || !replay.lit.with(Vec::is_empty))
            id="stage"
            aria-labelledby="stage-title"
        >
            <h2 id="stage-title">{text(move || title(replay, catalog))}</h2>
            <div class="diagram-head">
                {soon(has_run, move || view! { <DiagramTools replay painter /> }.into_any())}
                <button
                    type="button"
                    class="button present-button"
                    data-testid=testids::PRESENT
                    on:click=press(move || presenting.update(|presenting| *presenting = !*presenting))
                >
                    {text(move || if presenting.get() { labels::LEAVE } else { labels::PRESENT })}
                </button>
            </div>
            {piece_when(is_empty, move || {
                let message = move || match (replay.run.with(Option::is_some), replay.state.get()) {
                    (false, _) => labels::EMPTY,
                    (true, Some(RunState::Queued)) => QUEUED,
                    (true, Some(RunState::Interrupted)) => "This run has no entries.",
                    (true, _) => "The run begins.",
                };
                let invitation = invitation.as_ref().map(ViewFn::run);
                view! { <div class="diagram-empty">{invitation}<p>{text(message)}</p></div> }
            })}
            <Overview replay catalog />
            // Above the diagram, which grows: text must not move while it is read.
            {soon(has_run, move || view! { <Caption replay painter hover catalog>{children()}</Caption> }.into_any())}
            {piece_when(move || replay.view.get() == View::Code && !is_empty(), move || view! { <Code replay catalog hover /> })}
            <div
                class="diagram-scroll"
                class:is-empty=flag(is_empty)
                tabindex="0"
                role="group"
                aria-label=LANES
            >
                <LivePicture replay catalog presenting painter hover view=drawn label=text(description) scripted />
                {piece_when(move || !scripted.get(), move || view! { <StaticDiagram replay catalog /> })}
            </div>
            {soon(has_run, move || view! {
                <Notes replay catalog painter />
                <Legend replay painter />
                <SpokenLog replay />
                <Spoken replay catalog />
            }.into_any())}
        </section>
    }
}

/// Returns the title of the run's strategy. The form beside it may have changed since.
fn title(replay: Replay, catalog: CatalogHandle) -> String {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
    let card = |spec: Spec| {
        catalog.with_value(|catalog| {
            catalog.strategy(&spec.scenario, &spec.strategy).map(|card| card.title.clone())
        })
    };
    spec.and_then(card).unwrap_or_else(|| "Diagram".to_owned())
}

/// The notes below the diagram: the visible range, the kind of time, and a summary.
#[component]
fn Notes(replay: Replay, catalog: CatalogHandle, painter: Painter) -> impl IntoView {
    let description = move || replay.with_folded_at(replay.moment(), summary::folded).unwrap_or_default();
    let has_axis = move || replay.view.get() != View::Map;
    let remarks = move || {
        let has = |table: &str| replay.with_folded(|folded| folded.lane(table).is_some()).unwrap_or_default();
        let has_one_lock = replay.with_folded(|folded| folded.has_one_lock).unwrap_or_default();
        let remarks = [
            (has_axis() && has_sampled_waits(replay), "Lock waits are sampled, so short ones are not drawn."),
            (
                has_axis() && has_uneven_clock(replay),
                "Each entry needs some width, so the time grid is not evenly spaced.",
            ),
            (has("partition 0") && replay.shares_queue(catalog), SHARED),
            (has(SHIPMENTS), ONE_DATABASE),
            (has(SHIPMENTS) && has_one_lock, ONE_LOCK),
        ];
        let message = remarks.into_iter().filter(|(applies, _)| *applies);
        message.fold(" ".to_owned(), |all, (_, remark)| all + remark + " ")
    };
    view! {
        <p class="diagram-notes quiet">
            {text(move || if has_axis() && replay.is_over() { part(painter.part.get()) } else { String::new() })}
            " "
            <span data-testid=testids::DIAGRAM_TIME>{text(move || time_words(replay))}</span>
            {text(remarks)}
            <span data-testid=testids::DIAGRAM_SUMMARY>{text(description)}</span>
        </p>
    }
}

/// The lanes alone, for a run in a comparison.
#[component]
pub fn DiagramLanes(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
    /// Whether it is drawn in large type.
    presenting: RwSignal<bool>,
    /// The painter of the canvas.
    painter: Painter,
    /// The entry under the pointer. If this is given, marks can be clicked.
    #[prop(optional)]
    hover: Option<RwSignal<Option<u64>>>,
) -> impl IntoView {
    let pointed = move || hover?.get();
    let point = move |seq| hover.into_iter().for_each(|hover| hover.set(seq));
    let pick = move |event| hover.and(painter.hit(&event)).into_iter().for_each(|seq| replay.select(seq));
    let canvas = NodeRef::<Canvas>::new();
    let scripted = RwSignal::new(false);
    effect(move || scripted.set(true));
    watch(canvas, painter, replay, catalog, presenting, None);
    let description = move || replay.with_folded(summary::folded).unwrap_or_default();
    view! {
        <div class="diagram-scroll" tabindex="0" role="group" aria-label=LANES>
            <canvas
                node_ref=canvas
                role="img"
                class:is-ready=flag(move || scripted.get())
                class:is-pointing=flag(move || pointed().is_some())
                aria-label=text(description)
                on:click=pick
                on:mousemove=move |event| point(painter.hit(&event))
                on:mouseleave=move |_| point(None)
            ></canvas>
            {piece_when(move || !scripted.get(), move || view! { <StaticDiagram replay catalog /> })}
        </div>
    }
}

fn time_words(replay: Replay) -> &'static str {
    let scheduled = replay.run.with(|run| run.as_ref().map(|run| run.spec.is_scheduled()));
    match scheduled {
        None => "",
        Some(true) => labels::TIME_VIRTUAL,
        Some(false) => labels::TIME_REAL,
    }
}

/// Whether a finished live run may have had lock waits.
fn has_sampled_waits(replay: Replay) -> bool {
    let may_wait = |folded: &FoldedRun| folded.has_waits || folded.lanes.iter().any(|lane| lane.has_locks);
    replay.is_live() && replay.is_over() && replay.with_folded(may_wait).unwrap_or_default()
}

/// Whether entries have extra width on the time axis, so that its grid lines are uneven.
fn has_uneven_clock(replay: Replay) -> bool {
    replay.axis_now() == Axis::Time && (1..=SPACED_MAX).contains(&replay.count.get())
}

/// The controls for the kind of diagram, the axis and the zoom.
#[component]
fn DiagramTools(replay: Replay, painter: Painter) -> impl IntoView {
    let by_entry = move || replay.axis_now() == Axis::Entries;
    let axis = Callback::new(move |index| {
        painter.look_again();
        replay.axis.set(Some(if index == 1 { Axis::Time } else { Axis::Entries }));
    });
    let has_no_axis = move || replay.view.get() == View::Map;
    let view_button = |view: View| {
        view! {
            <button
                type="button"
                class="button"
                data-testid=format!("{}-{}", testids::VIEW, view as usize)
                aria-pressed=text(move || if replay.view.get() == view { "true" } else { "false" })
                on:click=press(move || replay.view.set(view))
            >
                {picture(view)}
            </button>
        }
    };
    let zoom = move |factor: f64| {
        let (from, to) = painter.magnified(factor);
        painter.look_again();
        replay.zoom.set(Zoom::Part(from, to));
    };
    // Zooming out is disabled once the whole run is visible.
    let is_whole = move || part(painter.part.get()).is_empty();
    view! {
        <div class="diagram-tools" class:has-no-axis=flag(has_no_axis)>
            <div class="switch views" role="group" aria-label="View" data-testid=testids::VIEW>
                {View::DRAWN.into_iter().map(view_button).each()}
            </div>
            <Switch testid=testids::AXIS name=AXIS sides=&AXES chosen=chosen(move || usize::from(!by_entry())) turn=axis />
            <div class="switch zooms">
                <button type="button" class="button" aria-label=ZOOM_OUT prop:disabled=flag(is_whole) on:click=press(move || zoom(1.0 / ZOOM_STEP))>
                    "\u{2212}"
                </button>
                <button type="button" class="button" aria-label="Zoom in" on:click=press(move || zoom(ZOOM_STEP))>
                    "+"
                </button>
                <button type="button" class="button" on:click=press(move || replay.zoom.set(Zoom::Whole))>
                    "Fit"
                </button>
            </div>
        </div>
    }
}

/// Wraps the reactive index of a switch's selected button.
fn chosen(read: impl Fn() -> usize + Send + Sync + 'static) -> Live<usize> {
    Arc::new(read)
}

/// The diagram for readers without JavaScript.
#[component]
fn StaticDiagram(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let count = replay.count.get_untracked();
    if count > SVG_ENTRIES_MAX {
        return view! { <p class="quiet">{TOO_LONG}</p> }.into_any();
    }
    let draw = move || {
        let look = DiagramOptions::still(SVG_WIDTH, Axis::Entries, replay.breaches(catalog));
        let drawn = |folded: &FoldedRun| (Picture::of(folded, &look), summary::folded(folded));
        replay.with_folded_at(count, drawn).unwrap_or_else(|| drawn(&FoldedRun::default()))
    };
    still("still", draw)
}

/// The text on a view's button.
fn picture(view: model::journal::wire::View) -> &'static str {
    match view {
        model::journal::wire::View::Map => "Map",
        model::journal::wire::View::Code => "Code",
        _ => "Lanes",
    }
}

/// The note below a zoomed diagram; `from` and `to` are fractions of the run.
fn part((from, to): (f64, f64)) -> String {
    let share = ((to - from) * 100.0).round() as u64;
    if share >= 100 {
        return String::new();
    }
    let less = if share == 0 { "less than " } else { "" };
    format!("In view: {less}{} % of the run. Drag the diagram, or press Fit.", share.max(1))
}
