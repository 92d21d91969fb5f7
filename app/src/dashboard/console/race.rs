//! Starts a race by hand on the console, and shows it in place of the stage.

use leptos::prelude::*;
use model::shop::Stock;

use super::stage::reveal_stage;
use crate::dashboard::scene::race::{Host, RaceControl, stage};
use crate::dashboard::testids;
use crate::dashboard::text::race;
use crate::platform::browser;
use crate::ui::widgets::Button;

const HOLD_HELP: &str = "Two buyers order one product, and you choose who takes the next step.";

/// Renders the dashboard's button that starts a race.
pub fn button(control: RaceControl) -> AnyView {
    let button = Button::new(testids::HOLD_WRITES, race::HOLD)
        .with_id()
        .enabled(control.shop.connection.control_flag());
    let start = move || {
        control.start();
        reveal_stage();
    };
    view! { <span class="dash-action" title=HOLD_HELP>{button.on_press(start)}</span> }.into_any()
}

/// Renders the race on the full dashboard.
pub fn on_dashboard(control: RaceControl) -> AnyView {
    let has_mutex = move || control.read(|race| race.stock == Stock::Mutex);
    let fix = Signal::derive(move || if has_mutex() { Stock::RowLock } else { Stock::Optimistic });
    stage(
        control,
        Host { fix, leave: Callback::new(move |()| leave(control)), next: None, links: ().into_any() },
    )
}

/// Ends the race, and gives the stage back.
pub fn leave(control: RaceControl) {
    control.finish();
    control.shop.playlist.return_to_flow();
    browser::move_keyboard_focus(testids::HOLD_WRITES);
}
