//! Keeps the guests in the shop that the projector shows, whichever stop the talk comes from.
//!
//! The projector's window has one shop for scenes and another for the console, and returns to both.

use axum::http::HeaderMap;
use model::shop::Action;
use shop::Shop;

use super::activity::SALE_KEY;
use super::buy::INVITATION;
use super::follow::{lead_to_shop, leads};
use super::links::{DASHBOARD, path_of, query_value};
use crate::state::AppState;

/// The state in which a stop wants the console's shop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ShopStart {
    Unchanged,
    /// A sale or random faults would be blamed for the damage of an earlier stop.
    Empty,
}

/// Moves the guests out of a scene's shop, if the stop at this link uses the console's.
pub(super) fn open_stop(state: &AppState, link: &str) {
    let has = |key: &str| query_value(link, key).is_some_and(|value| value != "0");
    let is_console = path_of(link) == DASHBOARD && !has("scene") && !has("system");
    if is_console || path_of(link) == INVITATION {
        state.owners.put_console_first(&state.shops);
    }
    let start = if has(SALE_KEY) || has("random_faults") { ShopStart::Empty } else { ShopStart::Unchanged };
    state.room.await_console(is_console.then_some(start));
}

/// Gives the class the shop of the first console that the teacher opens at a stop.
pub(crate) async fn connect_console(state: &AppState, headers: &HeaderMap, shop: &Shop) {
    let is_another = state.owners.is_guests(shop.id()) || state.shops.is_preview(shop.id());
    if !leads(state, headers) || is_another || shop.scene().is_some() {
        return;
    }
    let Some(start) = state.room.take_awaited_console() else { return };
    let status = shop.report();
    let is_used = status.sample.counters.orders > 0 || status.sale.is_some() || !status.down.cut.is_empty();
    if start == ShopStart::Empty
        && is_used
        && let Err(error) = shop.trigger(Action::Reset {}).await
    {
        tracing::warn!("the shop of this stop could not be reset: {error}");
    }
    state.owners.put_first(shop.id());
    lead_to_shop(state, headers, shop.id());
}
