//! Shows the replay controls: play, pause, step, scrub, jump to the next problem, and speed.

use leptos::prelude::*;
use model::journal::manual::MoveAction;
use model::journal::wire::RunSummary;
use model::spec::Pace;

use crate::labs::state::manual::ManualMode;
use crate::platform::reactive::{Each, Live, Press, attribute, flag, piece, piece_when, press, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// Starts or resumes the replay.
pub(crate) const PLAY: &str = "Play";
/// Shows one entry fewer.
pub(crate) const BACK: &str = "Previous entry";
/// Shows one entry more.
pub(crate) const ON: &str = "Next entry";
/// The error if the steps so far do not fit into an address.
pub(crate) const TOO_MANY_MOVES: &str =
    "There are too many steps before this point to fit into an address. Go to an earlier point.";

/// The playback controls above the timeline.
#[component]
pub fn ReplayBar(
    /// Manual control of the run.
    manual: ManualMode,
    /// Starts a manual run from the current position.
    take_over: Callback<()>,
) -> impl IntoView {
    let replay = manual.replay;
    let moves_on = Memo::new(move |_| manual.moves_on());
    manual.stops_after_steps();
    manual.makes_early_move();
    manual.awaits_replacement();
    manual.forgets_problem_in_the_end();
    // In manual mode, a play button could be mistaken for a choice.
    let is_asked = Memo::new(move |_| manual.is_asked());
    let play = move || match (moves_on.get(), is_asked.get()) {
        (true, _) => (crate::ui::labels::PAUSE, Icon::Pause),
        (false, true) => ("Watch it again", Icon::Again),
        (false, false) => (PLAY, Icon::Play),
    };
    let play_label = move || play().0;
    let play_icon = piece(move || view! { <Sign icon=play().1 /> });
    let scrub = move |event| replay.go_to(event_target_value(&event).parse().unwrap_or_default());
    let place = text(move || match (replay.moment(), replay.count.get()) {
        (shown, all) if shown == all && !replay.is_over() => so_far(all),
        (shown, all) => place_text(shown, all),
    });
    let last = move || Some(replay.count.get().to_string());
    // The user can switch to manual mode from an earlier entry, even during the run. A run that was just requested advances
    // in a moment, unless it is manual.
    let begins = move || {
        let is_manual = |run: &RunSummary| run.spec.schedule.is_manual();
        replay.offer.with(Option::is_none) && !replay.run.with(|run| run.as_ref().is_none_or(is_manual))
    };
    let goes_on = Memo::new(move |_| (manual.goes_on() || begins()) && replay.is_followed());
    view! {
        <div
            class="replay-bar"
            role="group"
            aria-label="Replay"
        >
            <StepButton label=BACK icon=Icon::Back testid=testids::STEP_BACK act=press(move || replay.step(-1)) />
            <button
                type="button"
                class="button icon-button"
                data-testid=testids::PLAY_PAUSE
                aria-label=text(play_label)
                title=text(play_label)
                on:click=press(move || manual.play_or_pause())
            >
                {play_icon}
            </button>
            <StepButton label=ON icon=Icon::Forward testid=testids::STEP_FORWARD act=press(move || manual.step_on()) />
            <div class="track" title="Bars: faults. Lines: conflicts. Triangles: evidence of a violation.">
                <div
                    class="track-marks"
                    aria-hidden="true"
                    data-testid=testids::TIMELINE
                    inner_html=text(move || replay.timeline())
                ></div>
                <input
                    type="range"
                    class="scrubber"
                    min="0"
                    step="1"
                    value=replay.shown_now().to_string()
                    max=attribute(last)
                    prop:max=text(move || replay.count.get().to_string())
                    prop:value=text(move || replay.moment().to_string())
                    aria-label="Entries shown"
                    data-testid=testids::SCRUBBER
                    on:input=scrub
                />
            </div>
            <StepButton
                label="Next conflict or violation"
                icon=Icon::Skip
                testid=testids::NEXT_TROUBLE
                act=press(move || replay.next_trouble())
                is_idle=flag(move || !replay.has_trouble())
            />
            <span class="replay-place">{place}</span>
            {piece_when(move || goes_on.get(), move || view! { <Paces manual /> })}
            {piece_when(move || !goes_on.get(), move || view! { <TakeOver manual take_over /> })}
        </div>
    }
}

#[component]
fn TakeOver(manual: ManualMode, take_over: Callback<()>) -> impl IntoView {
    let title = text(move || {
        let run = manual.replay.run;
        take_over_text(run.with(|run| run.as_ref().is_some_and(|run| !run.spec.is_scheduled())))
    });
    view! {
        <button
            type="button"
            class="button take-over"
            title=title
            data-testid=testids::TAKE_OVER
            on:click=press(move || take_over.run(()))
        >
            "Step manually from here"
        </button>
        // While a run waits for the user, its own panel shows the error.
        <p class="fault" role="alert">{piece(move || manual.problem.get().filter(|_| manual.replay.is_over() || manual.goes_on()))}</p>
    }
}

/// The speed buttons of a run in progress. When the run stops, the button for manual mode replaces them.
#[component]
fn Paces(manual: ManualMode) -> impl IntoView {
    let started = manual.replay.run.with_untracked(|run| {
        let live = run.as_ref().map(|run| &run.spec).filter(|spec| !spec.is_scheduled());
        live.map_or(Pace::Watch, |spec| spec.pace)
    });
    // A live run's timeouts suit the pace at which it started, so it cannot be slowed further.
    let offered = Pace::ALL.into_iter().filter(|pace| pace.stretch() <= started.stretch());
    let paces = offered.map(|pace| {
        let is_on =
            move || manual.replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| offer.pace == pace));
        let words = match pace {
            Pace::Watch => "Slow",
            Pace::Brisk => "Fast",
            Pace::Instant => "Instant",
        };
        view! {
            <button
                type="button"
                class="button"
                aria-pressed=text(move || if is_on() { "true" } else { "false" })
                data-testid=format!("pace-{}", pace.name())
                on:click=press(move || manual.make(MoveAction::Pace { pace }))
            >
                {words}
            </button>
        }
    });
    view! {
        <div class="manual-tools paces" role="group" aria-label="Speed" data-testid=testids::PACES>
            {paces.each()}
        </div>
        <p class="fault" role="alert">{piece(move || manual.problem.get())}</p>
    }
}

/// An icon button that steps back or forward.
#[component]
pub fn StepButton(
    /// The button's accessible name.
    label: &'static str,
    /// The button's icon.
    icon: Icon,
    /// The name for tests.
    testid: &'static str,
    /// The click handler.
    act: Press,
    /// Whether the button is shown as disabled.
    #[prop(optional)]
    is_idle: Option<Live<bool>>,
) -> impl IntoView {
    view! {
        <button
            type="button"
            class="button icon-button"
            data-testid=testid
            aria-label=label
            title=label
            aria-disabled=attribute(move || is_idle.as_ref()?().then_some("true"))
            on:click=act
        >
            <Sign icon=icon />
        </button>
    }
}

/// The number of entries shown.
fn place_text(shown: usize, all: usize) -> String {
    format!("{shown} of {all} entries")
}

/// The number of entries while more arrive.
fn so_far(all: usize) -> String {
    format!("{all} entries so far")
}

/// The tooltip of the button that starts a manual run.
fn take_over_text(is_live: bool) -> &'static str {
    if is_live {
        "Starts a new run on a fresh database, repeats the steps so far as closely as a live run allows, and lets you choose the next ones"
    } else {
        "Starts a new run on a fresh database, replays the steps so far, and lets you choose the next ones"
    }
}
