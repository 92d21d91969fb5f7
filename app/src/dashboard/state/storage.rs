//! Stores what the dashboard remembers across reloads.

use std::rc::Rc;

use leptos::prelude::*;

use crate::platform::browser;
pub(crate) use crate::platform::browser::{load_text as get, save_text as set};

/// The id of the shop that this browser has started last.
pub const SHOP: &str = "dashboard-system";
/// The ids of the shops that this tab has started: for the full dashboard, and for its scenes.
pub const TAB_SHOP: &str = "tab-system";
pub const TAB_SCENE_SHOP: &str = "tab-scene-system";
/// The trigger that the stage was playing when the page closed.
pub const INTERRUPTED: &str = "interrupted-scene";
/// While a tour runs: its shop, and the switches before it.
pub const TOUR: &str = "dashboard-tour";
/// While a tour runs: the traffic and the settings before it.
pub const TOUR_TRAFFIC: &str = "dashboard-tour-traffic";
/// The customer's nickname.
pub const NICKNAME: &str = "dashboard-nickname";
/// The result of the customer's last order.
pub const RECEIPT: &str = "dashboard-receipt";

/// Keeps a value out of the tab's storage while the page is visible. A browser copies that storage into a duplicated
/// tab, which must not inherit the value.
///
/// `current` is put back as soon as the page is hidden, because a phone may end a hidden page without any event.
pub fn borrow_from_tab(key: &'static str, current: impl Fn() -> Option<String> + 'static) -> Option<String> {
    let borrowed = StoredValue::new(take_from_tab(key));
    let current = Rc::new(current);
    // On Back to a cached page, Firefox loses what is written after `beforeunload`. Safari on iOS lacks that event.
    for event in ["visibilitychange", "beforeunload", "pagehide"] {
        let current = Rc::clone(&current);
        let handle = window_event_listener_untyped(event, move |_| {
            // Another page of this tab may have stored a newer value, while this one was cached for Back.
            if let Some(stored) = take_from_tab(key) {
                borrowed.set_value(Some(stored));
            }
            let has_become_visible = event == "visibilitychange" && !document().hidden();
            if !has_become_visible {
                let value = untrack(&*current).or_else(|| borrowed.get_value());
                browser::save_in_tab(key, &value.unwrap_or_default());
            }
        });
        on_cleanup(move || handle.remove());
    }
    borrowed.get_value()
}

fn take_from_tab(key: &str) -> Option<String> {
    let stored = browser::load_from_tab(key).filter(|value| !value.is_empty());
    browser::save_in_tab(key, "");
    stored
}
