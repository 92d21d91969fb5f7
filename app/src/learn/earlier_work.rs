//! Moves what earlier releases stored under keys of their own to the keys that the pages read.

use super::challenges::links::play_address;
use super::incidents;
use super::path::{Track, progress};
use crate::platform::browser::{self, work};
use crate::playground;
use crate::routes::route::EXERCISES;

const PLAYGROUND_SCRIPT: &str = "playground-script";

/// Moves all entries. Each old one is removed first, so that a full storage has room for the new one. If it has none
/// even then, the old entry is put back, and the next page tries again.
#[cfg_attr(not(feature = "hydrate"), expect(dead_code, reason = "only a browser has storage"))]
pub(crate) fn migrate() {
    for key in browser::stored_keys() {
        let Some((kind @ ("exercise" | "incident"), name)) = key.split_once('/') else { continue };
        let json = browser::load_text(&key).unwrap_or_default();
        browser::remove_text(&key);
        let address = if kind == "exercise" {
            let address = format!("{EXERCISES}/{name}");
            work::save_json(&address, &json);
            Some(address)
        } else {
            incidents::work::adopt(name, &json)
        };
        if address.is_some_and(|address| !work::addresses().contains(&address)) {
            browser::save_text(&key, &json);
        }
    }
    for key in browser::keys_of_tab() {
        let text = browser::load_from_tab(&key).unwrap_or_default();
        let address = if let Some(name) = key.strip_prefix("challenge/") {
            work::save_json(&play_address(name), &text);
            play_address(name)
        } else if key == PLAYGROUND_SCRIPT {
            work::save(playground::PAGE, &text);
            playground::PAGE.to_owned()
        } else {
            continue;
        };
        if work::addresses().contains(&address) {
            browser::remove_from_tab(&key);
        }
    }
    // The track was known only from the step that was visited last.
    if Track::chosen().is_none()
        && let Some(address) = progress::visited()
    {
        Track::of_address(&address).choose();
    }
}
