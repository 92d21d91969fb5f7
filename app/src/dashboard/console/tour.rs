//! Shows the tour's button and its closing banner, and ends the tour on any other press.

mod runner;

use leptos::ev::{click, keydown};
use leptos::prelude::*;
use model::shop::scenes::TOUR;
use wasm_bindgen::JsCast;

use crate::dashboard::scene_link::scene_address;
use crate::dashboard::stage::sentences;
use crate::dashboard::state::{Commands, LiveStatus, Phase, Shop, TourProgress};
use crate::dashboard::testids;
use crate::dashboard::text::{DISMISS, scenes};
use crate::platform::reactive::{effect, flag, piece, piece_when, text};
use crate::routes::address;
use crate::ui::widgets::Button;

const TOUR_HELP: &str =
    "Plays four faults in under two minutes, each without its protection and then with it.";

/// Starts the tour when the page opens.
const KEY: &str = "tour";
/// The controls that a press does not end the tour on: its own button, and those that pause or step its scene.
const KEEPS_TOUR: &str =
    ".dash-tour,.shop-told,[data-testid=stage-pause],[data-testid=stage-back],[data-testid=stage-next]";

/// Tidies up after an abandoned tour once the shop runs, and starts one if the address asks for it.
pub fn prepare(shop: Shop, address_has_settings: bool) {
    let wants_tour = address::initial_value(KEY).is_some_and(|value| value != "0");
    let mut is_due = true;
    effect(move || {
        if shop.connection.phase.get() == Phase::Live
            && shop.connection.can_control()
            && std::mem::take(&mut is_due)
        {
            untrack(|| {
                runner::undo_abandoned(shop, address_has_settings);
                if wants_tour {
                    runner::start(shop);
                }
            });
        }
    });
    end_on_any_press(shop.commands);
}

/// Renders the tour's button.
pub fn button(shop: Shop) -> AnyView {
    let label = text(move || if shop.tour.is_running() { "End tour" } else { sentences::TOUR });
    let button = Button::changing(testids::TOUR, label)
        .class("button quiet-button")
        .enabled(shop.connection.control_flag());
    let progress = move || {
        let played = shop.tour.current()?.scenes_played;
        let scene = TOUR.get(played)?;
        Some(
            view! { <span class="dash-tour-progress" data-testid="tour-progress"><b>{scenes::position(played + 1, TOUR.len())}</b>" "{scene.title}</span> },
        )
    };
    view! {
        {piece(progress)}
        <span class="dash-tour" class:is-running=flag(move || shop.tour.is_running()) title=TOUR_HELP>
            {button.on_press(move || if untrack(|| shop.tour.is_running()) { shop.commands.end_tour() } else { runner::start(shop) })}
        </span>
    }
    .into_any()
}

/// Renders the banner that follows a whole tour.
pub fn ending(status: LiveStatus, tour: TourProgress) -> AnyView {
    let banner = move || {
        view! {
            <div class="dash-banner" role="status" data-testid="tour-ending">
                <p>{scenes::TOUR_ENDED}</p>
                <a class="button primary" href=scene_address(TOUR[0], status.setup.get_untracked().engine_pairs())>{scenes::TO_FIRST}</a>
                {Button::new("tour-dismiss", DISMISS).class("button quiet-button").on_press(move || tour.dismiss_ending())}
            </div>
        }
    };
    piece_when(move || tour.is_completed(), banner).into_any()
}

fn end_on_any_press(commands: Commands) {
    let is_on_button = |event: &web_sys::Event| {
        let target = event.target().and_then(|target| target.dyn_into::<web_sys::Element>().ok());
        target.is_some_and(|target| target.closest(KEEPS_TOUR).is_ok_and(|found| found.is_some()))
    };
    effect(move || {
        let clicks = window_event_listener(click, move |event| {
            if !is_on_button(&event) {
                commands.end_tour();
            }
        });
        // On the button, Enter and Space become a click. A modifier may be the start of a screenshot.
        let keys = window_event_listener(keydown, move |event| {
            let key = event.key();
            let is_click = is_on_button(&event) && matches!(key.as_str(), "Enter" | " ");
            if !is_click
                && !matches!(key.as_str(), "Shift" | "Control" | "Alt" | "Meta" | "ArrowLeft" | "ArrowRight")
            {
                commands.end_tour();
            }
        });
        on_cleanup(move || {
            clicks.remove();
            keys.remove();
        });
    });
}
