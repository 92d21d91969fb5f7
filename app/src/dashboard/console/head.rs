//! Shows the dashboard's title, the shop's state and the page's tools.

use leptos::prelude::*;
use model::shop::Action;

use super::{integrity, stage, switches, tour};
use crate::dashboard::banners::{self, QUIET};
use crate::dashboard::dialogs::costs::Costs;
use crate::dashboard::dialogs::settings;
use crate::dashboard::state::Shop;
use crate::dashboard::{sale, stage as dashboard_stage, testids, text};
use crate::platform::reactive::{piece_when, text};
use crate::ui::widgets::{self, Button};

/// Renders the first screen's line: the title, the status, and the ways to start.
pub fn head(shop: Shop) -> AnyView {
    view! {
        <div class="dash-head">
            <h1>"Live shop"</h1>
            {banners::badge(shop.connection, shop.status, shop.measurements)}
            <span class="dash-engines quiet">{text(move || shop.status.versions.with(text::engines))}</span>
            {switches::random_faults(shop.status, shop.commands)}
            {integrity::verdict(shop.connection, shop.measurements, shop.dialogs)}
            <div class="dash-starts">{tour::button(shop)}{banners::present_button(shop.layout)}</div>
        </div>
    }
    .into_any()
}

/// Renders the page's other tools. The playback buttons are here while the stage has no scene.
pub fn tools(shop: Shop, costs: Costs) -> AnyView {
    let pause = text(move || if shop.measurements.is_frozen.get() { "Unfreeze" } else { "Freeze" });
    // A guest with their own shop needs a link back to the teacher's.
    let is_away = move || shop.connection.has_teacher.get() && shop.connection.can_control();
    let to_teacher = || view! { <a class=QUIET href=banners::teacher_address()>"Teacher's shop"</a> };
    let playback = move || view! { <div class="shop-tools">{dashboard_stage::step_buttons(shop.playlist.player)}{stage::tools(shop)}</div> };
    view! {
        <div class="dash-tools">
            {piece_when(is_away, to_teacher)}
            {costs.button()}
            {Button::new(testids::SALE_OPEN, text::FLASH_SALE)
                .enabled(shop.connection.control_flag())
                .on_press(move || sale::open(shop.layout))}
            {Button::changing(testids::PAUSE, pause)
                .on_press(move || shop.measurements.freeze(!shop.measurements.is_frozen.get_untracked()))}
            {Button::new("trigger-reset", text::RESET).enabled(shop.connection.control_flag()).on_press(move || shop.commands.act(Action::Reset {}))}
            {Button::new(testids::SETTINGS, text::SETTINGS).on_press(|| widgets::open(settings::DIALOG))}
            {piece_when(move || shop.playlist.shows_flow(), playback)}
        </div>
    }
    .into_any()
}
