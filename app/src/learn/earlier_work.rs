//! Moves what earlier releases stored under keys of their own to the keys that the pages read.

use super::challenges::links::play_address;
use super::incidents;
use super::path::{Track, progress};
use crate::platform::browser::{self, work};
use crate::playground;
use crate::routes::route::EXERCISES;

const PLAYGROUND_SCRIPT: &str = "playground-script";

/// Moves all entries. Each old one is removed first, so that a full storage has room for the new one.
#[cfg_attr(not(feature = "hydrate"), expect(dead_code, reason = "only a browser has storage"))]
pub(crate) fn migrate() {
    for key in browser::stored_keys() {
        match key.split_once('/') {
            Some(("exercise", name)) => work::save_json(&format!("{EXERCISES}/{name}"), &take(&key)),
            Some(("incident", name)) => incidents::work::adopt(name, &take(&key)),
            _ => {}
        }
    }
    for key in browser::keys_of_tab() {
        if let Some(name) = key.strip_prefix("challenge/") {
            work::save_json(&play_address(name), &take_from_tab(&key));
        } else if key == PLAYGROUND_SCRIPT {
            work::save(playground::PAGE, &take_from_tab(&key));
        }
    }
    // The track was known only from the step that was visited last.
    if Track::chosen().is_none()
        && let Some(address) = progress::visited()
    {
        Track::of_address(&address).choose();
    }
}

fn take(key: &str) -> String {
    let text = browser::load_text(key).unwrap_or_default();
    browser::remove_text(key);
    text
}

fn take_from_tab(key: &str) -> String {
    let text = browser::load_from_tab(key).unwrap_or_default();
    browser::remove_from_tab(key);
    text
}
