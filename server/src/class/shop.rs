//! Keeps the guests in the shop that the projector shows, whichever stop the talk comes from.
//!
//! The projector's window has one shop for scenes and another for the console, and returns to both.

use std::collections::BTreeMap;

use axum::http::HeaderMap;
use model::journal::wire::ViewState;
use model::shop::scenes::SceneSpec;
use model::shop::{Action, Patch, Protection, Protections, Traffic};
use model::spec::query::encode;
use parking_lot::Mutex;
use shop::{Shop, ShopError, Shops};

use super::activity::{Activity, SALE_KEY, SCENE_KEY};
use super::buy::INVITATION;
use super::follow::{SHOP, lead_to_shop, leads};
use super::links::{DASHBOARD, path_of, query_of, query_value};
use crate::state::AppState;

/// The state in which a stop wants the console's shop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ShopStart {
    Unchanged,
    /// A sale or random faults would be blamed for the damage of an earlier stop.
    Empty,
}

/// The running shops that the talk has shown in the console.
#[derive(Debug, Default)]
pub(super) struct Consoles {
    /// By the shop's id: the number of the stop at which its latest sale began.
    sale_stops: Mutex<BTreeMap<String, Option<usize>>>,
}

impl Consoles {
    /// Lists a shop. Those that have stopped are removed, so the limit on shops bounds the list.
    fn add(&self, shop: &Shop, shops: &Shops) {
        let running = shops.all();
        let mut sale_stops = self.sale_stops.lock();
        sale_stops.retain(|id, _| running.iter().any(|running| running.id() == id));
        sale_stops.entry(shop.id().to_owned()).or_default();
    }

    fn record_sale(&self, shop: &Shop, stop: usize, shops: &Shops) {
        self.forget_sale(stop);
        self.add(shop, shops);
        self.sale_stops.lock().insert(shop.id().to_owned(), Some(stop));
    }

    pub(super) fn forget_sale(&self, stop: usize) {
        for sale_stop in self.sale_stops.lock().values_mut() {
            sale_stop.take_if(|number| *number == stop);
        }
    }

    /// Whether a shop still shows the sale that began at this stop.
    fn has_sale_of(&self, shop: &Shop, stop: usize) -> bool {
        let is_of_stop = self.sale_stops.lock().get(shop.id()) == Some(&Some(stop));
        is_of_stop && shop.report().sale.is_some()
    }

    /// Gives each shop its first rows and the default settings, so that nothing of a rehearsal remains.
    pub(super) async fn reset(&self, shops: &Shops) {
        let shown = std::mem::take(&mut *self.sale_stops.lock());
        for shop in shown.keys().filter_map(|id| shops.get(id)) {
            if let Err(error) = reset_to_defaults(&shop).await {
                tracing::warn!("a shop of the talk could not be reset: {error}");
            }
        }
    }
}

/// The settings come first, because a protection that is off would damage the new rows.
async fn reset_to_defaults(shop: &Shop) -> Result<(), ShopError> {
    // The reset restores a cut link, without which a switch may wait for its operations in flight.
    if !shop.report().down.cut.is_empty() {
        shop.trigger(Action::Reset {}).await?;
    }
    shop.change(Patch { protections: Protections::ON.into(), traffic: Traffic::DEFAULT.into() }).await?;
    shop.trigger(Action::Reset {}).await.map(drop)
}

/// Moves the guests out of a scene's shop, if the current stop uses the console's. Returns the address that shows the
/// stop, whose link is `link`.
pub(super) fn open_stop(state: &AppState, link: &str) -> String {
    let has = |key: &str| query_value(link, key).is_some_and(|value| value != "0");
    let is_console = path_of(link) == DASHBOARD && !has(SCENE_KEY) && !has("system");
    if is_console || path_of(link) == INVITATION {
        state.owners.put_console_first(&state.shops);
    }
    let mut address = link.to_owned();
    if is_console && has(SALE_KEY) {
        let stop = state.class.stop_number();
        let shops = state.shops.all();
        if let Some(shop) = shops.iter().find(|shop| state.class.consoles.has_sale_of(shop, stop)) {
            state.class.roster.set_activity(Activity::buy());
            address = with_stock_of(shop, link);
        }
    }
    let start = if has(SALE_KEY) || has("random_faults") { ShopStart::Empty } else { ShopStart::Unchanged };
    state.class.roster.await_console(is_console.then_some(start));
    address
}

/// The link with the shop's present protection of the stock. The teacher may have repeated the sale with another
/// protection than the link's, and the console ends a sale when its address changes that.
fn with_stock_of(shop: &Shop, link: &str) -> String {
    let key = Protection::Stock.name();
    let mut pairs = query_of(link);
    pairs.retain(|(other, _)| other != key);
    pairs.insert(0, (key.to_owned(), shop.report().protections.stock.name().to_owned()));
    [DASHBOARD, &encode(&pairs)].concat()
}

/// Gives the class the shop of the first console that the teacher opens at a stop.
pub(crate) async fn connect_console(state: &AppState, headers: &HeaderMap, shop: &Shop) {
    let is_another = state.owners.is_guests(shop.id()) || state.shops.is_preview(shop.id());
    if !leads(state, headers) || is_another || shop.scene().is_some() {
        return;
    }
    let class = &state.class;
    let Some(start) = class.roster.take_awaited_console() else { return };
    class.consoles.add(shop, &state.shops);
    let status = shop.report();
    let is_used = status.sample.counters.orders > 0 || status.sale.is_some() || !status.down.cut.is_empty();
    if start == ShopStart::Empty
        && is_used
        && !class.consoles.has_sale_of(shop, class.stop_number())
        && let Err(error) = shop.trigger(Action::Reset {}).await
    {
        tracing::warn!("the shop of this stop could not be reset: {error}");
    }
    state.owners.put_first(shop.id());
    lead_to_shop(state, headers, shop.id());
}

/// Takes the guests to a sale that the teacher has started, and remembers it as the current stop's.
pub(crate) fn sale_began(state: &AppState, headers: &HeaderMap, shop: &Shop) {
    if state.is_teacher(headers) {
        state.class.roster.set_activity(Activity::buy());
    }
    let stop = state.class.stop_number();
    if leads(state, headers) && stop > 0 {
        state.class.consoles.record_sale(shop, stop, &state.shops);
    }
}

/// Sends following screens to the current stop's scene when the teacher's page opens it, before its first step. Any
/// other scene takes them only once it plays, because its tab may merely be prepared.
pub(crate) fn scene_opened(state: &AppState, headers: &HeaderMap, shop: &Shop, scene: &str) {
    let of_stop = state.class.current_stop().and_then(|stop| query_value(&stop.link, SCENE_KEY));
    if leads(state, headers) && of_stop.as_deref() == Some(scene) {
        // The page publishes this address for every scene, since the shop's feed names the one to show.
        let page = format!("{DASHBOARD}?{SCENE_KEY}={}&{SHOP}{}", SceneSpec::first().name, shop.id());
        state.class.lead.set(page, ViewState::default());
    }
}
