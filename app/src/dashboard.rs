//! Opens one of the pages of a running shop: the console, a scene, or the customer's view.
//!
//! Its modules are layers, in the order that `crates/model/tests/layers.rs` has.

mod banners;
pub(crate) mod compare;
mod console;
pub(crate) mod damage;
mod dialogs;
mod faults;
pub mod ideas;
mod sale;
mod scene;
pub(crate) mod scene_link;
mod session;
mod setup;
pub(crate) mod stage;
mod state;
mod stops;
mod story;
mod testids;
pub mod text;

use leptos::prelude::*;

pub(crate) use self::console::preview::show as preview;
pub use self::faults::address_faults;
pub use self::sale::class_sale;
pub(crate) use self::scene::list::all_scenes;
pub use self::setup::PORTS;
use self::setup::PageRequest;
use self::state::Shop;
use crate::frame::set_title;
use crate::platform::reactive::effect;
use crate::routes::address;
use crate::routes::page_data::PageData;

/// The page's path.
pub const PAGE: &str = "/dashboard";

/// In the server's context if the teacher has a running shop. The document then says so, which saves the page a
/// request that would fail.
#[derive(Debug, Clone, Copy)]
pub struct TeachersShop;

/// The dashboard, one of its scenes, or the customer's view of it.
pub fn show(PageData { catalog, .. }: PageData) -> AnyView {
    set_title(|| crate::ui::labels::titled(text::TITLE));
    let request = PageRequest::read(&address::query());
    if let Some(name) = request.scene.clone() {
        return scene::show(&name, request, &catalog.engines);
    }
    let has_settings = request.has_settings && request.shop.is_none();
    let shop = Shop::new(&request);
    let is_customer = shop.connection.is_customer;
    effect(move || untrack(|| session::open(shop, request.clone(), is_customer)));
    if is_customer {
        return sale::buy::page(shop);
    }
    console::page(shop, catalog.engines, has_settings)
}
