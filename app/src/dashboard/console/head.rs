//! Shows the dashboard's title and the shop's state.

use leptos::prelude::*;

use super::{integrity, switches, tour};
use crate::dashboard::state::Shop;
use crate::dashboard::{banners, text};
use crate::platform::reactive::text;

/// Renders the first screen's line: the title, the status, and the ways to start.
pub fn head(shop: Shop) -> AnyView {
    view! {
        <div class="dash-head">
            <h1>"Live shop"</h1>
            {banners::badge(shop.connection, shop.status, shop.measurements)}
            <span class="dash-engines quiet">{text(move || shop.status.versions.with(text::engines))}</span>
            {switches::random_faults(shop.status, shop.commands)}
            {integrity::verdict(shop)}
            <div class="dash-starts">{tour::button(shop)}{banners::present_button(shop.layout)}</div>
        </div>
    }
    .into_any()
}
