//! Stores what the dashboard remembers across reloads.

use leptos::ev::Custom;
use leptos::prelude::*;

use crate::platform::browser;

/// The id of the system that this browser has started last.
pub const SYSTEM: &str = "dashboard-system";
/// The ids of the systems that this tab has started: for the full dashboard, and for its scenes.
pub const TAB_SYSTEM: &str = "tab-system";
pub const TAB_SCENE_SYSTEM: &str = "tab-scene-system";
/// The trigger that the stage was playing when the page closed.
pub const INTERRUPTED: &str = "interrupted-scene";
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

/// Takes a value out of the tab's storage, and puts `current` back when the page closes. A browser copies that storage
/// into a duplicated tab, which must not inherit the value.
pub fn borrow_from_tab(key: &'static str, current: impl Fn() -> Option<String> + 'static) -> Option<String> {
    let stored = browser::load_from_tab(key).filter(|value| !value.is_empty());
    browser::save_in_tab(key, "");
    let unchanged = stored.clone();
    let handle = window_event_listener(Custom::<web_sys::Event>::new("pagehide"), move |_| {
        browser::save_in_tab(key, &untrack(&current).or_else(|| unchanged.clone()).unwrap_or_default());
    });
    on_cleanup(move || handle.remove());
    stored
}
