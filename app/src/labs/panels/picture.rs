//! Shows a run's picture: its timeline, the controls that replay and share it, and the current step in words.

mod caption;
mod code;
mod screen_reader;

use leptos::prelude::*;
use model::journal::event::Entry;
use model::journal::wire::{RunState, View};

use self::caption::Caption;
use self::code::Code;
use self::screen_reader::{Spoken, SpokenLog};
use super::fault_links::FaultLinks;
use super::key_sql::KeySql;
use super::replay_bar::ReplayBar;
use super::sections::Sections;
use super::verdict::QUEUED;
use crate::labs::state::CatalogHandle;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{PICTURE_PANEL, Replay};
use crate::labs::story;
use crate::pictures::run_timeline::JournalTimeline;
use crate::pictures::share;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, flag, piece_when, press, soon, text};
use crate::routes::following;
use crate::testids;
use crate::ui::labels::{END_PRESENTATION, PRESENT};

/// The panel of the picture.
#[component]
pub fn PicturePanel(
    /// Manual control of the run.
    manual: ManualMode,
    /// Starts a manual run from the current position.
    take_over: Callback<()>,
    /// Whether presentation mode is on: only the picture and the verdict, in large type.
    presenting: RwSignal<bool>,
    /// The catalog.
    catalog: CatalogHandle,
    /// The page's tabs.
    sections: Sections,
    /// Shown before the first run, above the hint to press Run.
    invitation: Option<ViewFn>,
) -> impl IntoView {
    let replay = manual.replay;
    // A presentation starts just above the picture. A follower screen shows nothing else anyway.
    let is_follower = following::is_follower();
    effect(move || {
        if presenting.get() && !is_follower && replay.run.with_untracked(Option::is_some) {
            request_animation_frame(browser::scroll_to_outcome);
        }
    });
    effect(move || {
        let evidence = replay.lit.get();
        if !evidence.is_empty() {
            request_animation_frame(move || scroll_to_latest(&evidence));
        }
    });
    let is_empty = move || replay.count.get() == 0 && !manual.is_replaced();
    let shows_code = move || replay.view.get() == View::Code && !is_empty();
    let has_run = replay.run.with_untracked(Option::is_some);
    let placeholder = move || {
        let invitation = invitation.as_ref().map(ViewFn::run);
        view! { <div class="picture-empty">{invitation}<p>{text(move || why_empty(replay))}</p></div> }
    };
    let current_step = move || {
        view! {
            <div class="picture-aside">
                <Caption replay catalog sections><FaultLinks replay catalog /></Caption>
                <KeySql replay />
            </div>
            <SpokenLog replay />
            <Spoken replay catalog />
        }
        .into_any()
    };
    view! {
        <section class="picture-panel panel" class:is-empty=flag(is_empty) id=PICTURE_PANEL aria-labelledby="stage-title">
            // The controls are above the timeline, which grows during a run: buttons must not move.
            <div class="picture-head">
                <h2 id="stage-title">{text(move || title(replay, catalog))}</h2>
                {soon(has_run, move || view! { <ReplayBar manual take_over /> }.into_any())}
                <div class="picture-tools">
                    <ViewSwitch replay />
                    <PresentButton presenting />
                    {piece_when(move || !is_empty(), move || share_control(replay, catalog))}
                </div>
            </div>
            {piece_when(is_empty, placeholder)}
            <div class="picture-body">
                <div class="picture-main">
                    {piece_when(shows_code, move || view! { <Code replay catalog /> })}
                    <div class="picture-frame" data-testid=testids::PICTURE>
                        {piece_when(move || !is_empty(), move || timeline(replay, catalog))}
                    </div>
                </div>
                {soon(has_run, current_step)}
            </div>
        </section>
    }
}

fn timeline(replay: Replay, catalog: CatalogHandle) -> AnyView {
    let with_entries = move |read: &mut dyn FnMut(&[Entry])| {
        replay.count.track();
        replay.with_entries(read);
    };
    view! {
        <JournalTimeline
            with_entries
            run=replay.generation
            verdict=replay.verdict
            shown=Signal::derive(move || replay.shown())
            selected=replay.selected
            highlighted=replay.lit
            on_select=Callback::new(move |seq| replay.select(seq))
            catalog
            is_in_card=true
        />
    }
    .into_any()
}

/// On a phone the timeline is higher than the screen, so the page follows the evidence.
fn scroll_to_latest(evidence: &[u64]) {
    let chip_of =
        |seq| document().query_selector(&format!("#{PICTURE_PANEL} .run-timeline [value='{seq}']")).ok()?;
    // The final read of the tables is evidence too, and has no chip.
    let Some(step) = evidence.iter().rev().find_map(chip_of) else { return };
    let options = web_sys::ScrollIntoViewOptions::new();
    options.set_block(web_sys::ScrollLogicalPosition::Nearest);
    step.scroll_into_view_with_scroll_into_view_options(&options);
}

/// Sharing pins the run, so that its link still works when older runs are deleted.
fn share_control(replay: Replay, catalog: CatalogHandle) -> AnyView {
    share::control_with_link(move || {
        if !replay.is_pinned.get_untracked() {
            replay.pin(true);
        }
        story::of_replay(replay, catalog)
    })
}

/// Returns the title of the run's strategy. The form beside it may have changed since.
fn title(replay: Replay, catalog: CatalogHandle) -> String {
    let catalog = catalog.read_value();
    let title = replay.run.with(|run| {
        let spec = &run.as_ref()?.spec;
        Some(catalog.strategy(&spec.scenario, &spec.strategy)?.title.clone())
    });
    title.unwrap_or_else(|| "Timeline".to_owned())
}

/// Says why there is nothing to draw (tracked).
fn why_empty(replay: Replay) -> &'static str {
    match replay.state.get() {
        None => "Press Run. Each actor gets a lane, with the database rows below.",
        Some(RunState::Queued) => QUEUED,
        Some(RunState::Interrupted) => "This run has no entries.",
        Some(RunState::Running | RunState::Finished) => "The run begins.",
    }
}

/// The choice between the timeline alone and the strategy's code.
#[component]
fn ViewSwitch(replay: Replay) -> impl IntoView {
    let button = move |view: View| {
        view! {
            <button
                type="button"
                class="button"
                data-testid=format!("{}-{}", testids::VIEW, view as usize)
                aria-pressed=text(move || (replay.view.get() == view).to_string())
                on:click=press(move || replay.view.set(view))
            >
                {if view == View::Code { "Code" } else { "Timeline" }}
            </button>
        }
    };
    view! {
        <div class="switch view-switch" role="group" aria-label="View" data-testid=testids::VIEW>
            {View::DRAWN.into_iter().map(button).each()}
        </div>
    }
}

#[component]
fn PresentButton(presenting: RwSignal<bool>) -> impl IntoView {
    view! {
        <button
            type="button"
            class="button present-button"
            data-testid=testids::PRESENT
            on:click=press(move || presenting.update(|presenting| *presenting = !*presenting))
        >
            {text(move || if presenting.get() { END_PRESENTATION } else { PRESENT })}
        </button>
    }
}
