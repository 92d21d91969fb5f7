//! Shows the controls that concern the whole shop, in one line below the cards.

use leptos::prelude::*;
use model::shop::{Action, Setting, Traffic, TrafficPatch};

use super::{sliders, switches, triggers};
use crate::dashboard::banners::{self, QUIET};
use crate::dashboard::dialogs::settings;
use crate::dashboard::state::{Commands, LiveStatus, Shop};
use crate::dashboard::{sale, testids, text};
use crate::platform::reactive::{flag, piece_when, text};
use crate::ui::widgets::{self, Button};

/// Renders the toolbar.
pub fn show(shop: Shop) -> AnyView {
    let Shop { connection, status, measurements, commands, .. } = shop;
    let freeze = text(move || if measurements.is_frozen.get() { "Unfreeze" } else { "Freeze" });
    // A guest with their own shop needs a link back to the teacher's.
    let is_away = move || connection.has_teacher.get() && connection.can_control();
    let to_teacher = || view! { <a class=QUIET href=banners::teacher_address()>"Teacher's shop"</a> };
    view! {
        <section class="dash-tools panel" aria-label="The whole shop">
            {sliders::row(status, commands, Setting::OrdersPerS)}
            {switches::all(commands)}
            {default_settings(status, commands)}
            {Button::new("trigger-reset", text::RESET).enabled(commands.allowed_flag()).on_press(move || commands.act(Action::Reset {}))}
            {triggers::menu(status, measurements, commands)}
            {Button::new(testids::SALE_OPEN, text::FLASH_SALE).enabled(commands.allowed_flag()).on_press(move || sale::open(shop.layout))}
            {Button::changing(testids::PAUSE, freeze).on_press(move || measurements.freeze(!measurements.is_frozen.get_untracked()))}
            {Button::new(testids::SETTINGS, settings::TITLE).on_press(|| widgets::open(settings::DIALOG))}
            {piece_when(is_away, to_teacher)}
        </section>
    }
    .into_any()
}

/// Renders the button that takes back the cards' settings. The traffic and the switches stay.
fn default_settings(status: LiveStatus, commands: Commands) -> AnyView {
    let changed =
        |traffic: Traffic| traffic.differences(Traffic::DEFAULT).filter(|it| *it != Setting::OrdersPerS);
    let take_back = move || {
        let settings = changed(commands.expected_setup().traffic);
        commands.change(
            settings.fold(TrafficPatch::default(), |patch, it| patch.and(it, it.default_value())).into(),
        );
    };
    Button::new("settings-default", "Default settings")
        .enabled(flag(move || commands.are_allowed() && changed(status.traffic()).next().is_some()))
        .on_press(take_back)
}
