//! Shows the dashboard's title, the system's state and the page's tools.

use lab::shop::Action;
use leptos::prelude::*;

use super::{integrity, switches, tour};
use crate::pages::dashboard::banners::{self, QUIET};
use crate::pages::dashboard::dialogs::costs::Costs;
use crate::pages::dashboard::dialogs::settings;
use crate::pages::dashboard::state::Shop;
use crate::pages::dashboard::{sale, testids};
use crate::parts::widgets::{self, Button};
use crate::platform::reactive::{piece_when, text};
use crate::words::dashboard as words;

/// Renders the title, the status and the page's tools.
pub fn head(shop: Shop, costs: Costs) -> AnyView {
    let pause = text(move || if shop.measurements.is_frozen.get() { words::RESUME } else { words::PAUSE });
    // A guest with their own system needs a link back to the teacher's.
    let is_away = move || shop.connection.has_teacher.get() && shop.connection.can_control();
    let to_teacher = || view! { <a class=QUIET href=banners::teacher_address()>{words::TEACHERS_SHOP}</a> };
    view! {
        <div class="dash-head">
            <h1>{words::HEADING}</h1>
            {banners::badge(shop.connection, shop.status, shop.measurements)}
            <span class="dash-engines quiet">{text(move || shop.status.versions.with(words::engines))}</span>
            {integrity::verdict(shop.connection, shop.measurements, shop.dialogs)}
            {switches::random_faults(shop.status, shop.commands)}
            <div class="dash-starts">{tour::button(shop)}{costs.button()}</div>
            <div class="dash-tools">
                {piece_when(is_away, to_teacher)}
                {Button::new(testids::SALE_OPEN, words::sale::TITLE)
                    .class(QUIET)
                    .enabled(shop.connection.control_flag())
                    .on_press(move || sale::open(shop.layout))}
                {Button::changing(testids::PAUSE, pause)
                    .class(QUIET)
                    .on_press(move || shop.measurements.freeze(!shop.measurements.is_frozen.get_untracked()))}
                {Button::new("trigger-reset", words::RESET).class(QUIET).enabled(shop.connection.control_flag()).on_press(move || shop.commands.act(Action::Reset {}))}
                {Button::new(testids::SETTINGS, words::SETTINGS).class(QUIET).on_press(|| widgets::open(settings::DIALOG))}
                {banners::present_button(shop.layout)}
            </div>
        </div>
    }
    .into_any()
}
