//! Stores what the dashboard remembers across reloads.

use leptos::prelude::window;

/// The id of this browser's own system.
pub const SYSTEM: &str = "dashboard-system";
/// The number of first-visit suggestions that are done.
pub const TIPS: &str = "dashboard-tips";
/// While a tour runs: its system, and the switches before it.
pub const TOUR: &str = "dashboard-tour";
/// While a tour runs: the background orders a second before it.
pub const TOUR_TRAFFIC: &str = "dashboard-tour-traffic";
/// The customer's nickname.
pub const NICKNAME: &str = "dashboard-nickname";

fn storage() -> Option<web_sys::Storage> {
    if cfg!(feature = "hydrate") { window().local_storage().ok()? } else { None }
}

/// The stored value; nothing on the server.
pub fn get(key: &str) -> Option<String> {
    storage()?.get_item(key).ok()?
}

/// Stores a value, if the browser allows it.
pub fn set(key: &str, value: &str) {
    if let Some(storage) = storage() {
        let _ = storage.set_item(key, value);
    }
}
