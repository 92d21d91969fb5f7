//! Keeps a learner's work on each page in the browser, under the page's own address.
//!
//! Each page has an entry of its own, so an entry that is damaged or finds no room loses no other page's work.

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::storage;

/// Stands before the address in a storage key.
const PREFIX: &str = "work:";

fn key(address: &str) -> String {
    [PREFIX, address].concat()
}

/// The work on the page at this address; none if there is none, or if it is damaged.
pub fn load<T: DeserializeOwned>(address: &str) -> Option<T> {
    serde_json::from_str(&storage::load_text(&key(address))?).ok()
}

/// Replaces the work on the page at this address.
pub fn save<T: Serialize>(address: &str, work: &T) {
    if let Ok(json) = serde_json::to_string(work) {
        save_json(address, &json);
    }
}

/// Like [`save`], for work that is JSON already.
pub fn save_json(address: &str, json: &str) {
    storage::save_text(&key(address), json);
}

/// Deletes the work on the page at this address.
pub fn remove(address: &str) {
    storage::remove_text(&key(address));
}

/// The addresses of all pages that have work.
pub fn addresses() -> Vec<String> {
    storage::stored_keys().iter().filter_map(|key| key.strip_prefix(PREFIX)).map(str::to_owned).collect()
}
