//! Persists values between pages in the browser's local and session storage.

use leptos::prelude::*;

/// The lists of names that are stored in local storage.
#[derive(Debug, Clone, Copy)]
pub enum StoredList {
    /// The challenges that were solved.
    Solved,
    /// The completed lessons, and the completed parts of other lessons.
    Lessons,
    /// The kinds of keyboard shortcuts that are switched off.
    KeysOff,
}

impl StoredList {
    /// The storage key.
    const fn name(self) -> &'static str {
        match self {
            Self::Solved => "solved",
            Self::Lessons => "lessons",
            Self::KeysOff => "keys-off",
        }
    }
}

/// The browser's local storage; none on the server, or if the browser forbids it.
fn local() -> Option<web_sys::Storage> {
    if cfg!(feature = "hydrate") { window().local_storage().ok()? } else { None }
}

/// This tab's session storage; none on the server, or if the browser forbids it.
fn of_tab() -> Option<web_sys::Storage> {
    if cfg!(feature = "hydrate") { window().session_storage().ok()? } else { None }
}

fn keys(storage: &web_sys::Storage) -> Vec<String> {
    (0..storage.length().unwrap_or(0)).filter_map(|index| storage.key(index).ok()?).collect()
}

/// The keys in local storage.
pub fn stored_keys() -> Vec<String> {
    local().as_ref().map(keys).unwrap_or_default()
}

/// Reads a value from local storage.
pub fn load_text(key: &str) -> Option<String> {
    local()?.get_item(key).ok()?
}

/// Writes a value to local storage. If the storage is full or forbidden, the value lasts only as long as the page.
pub fn save_text(key: &str, text: &str) {
    if let Some(storage) = local() {
        let _ = storage.set_item(key, text);
    }
}

/// Removes a value from local storage.
pub fn remove_text(key: &str) {
    if let Some(storage) = local() {
        let _ = storage.remove_item(key);
    }
}

/// Reads a list from local storage.
pub fn load_list(list: StoredList) -> Vec<String> {
    let kept = load_text(list.name()).unwrap_or_default();
    kept.split(',').filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// Replaces a list in local storage.
pub fn save_list(list: StoredList, names: &[String]) {
    save_text(list.name(), &names.join(","));
}

/// Adds a name to a list in local storage, unless it is there.
pub fn remember(list: StoredList, name: &str) {
    let mut names = load_list(list);
    if !names.iter().any(|known| known == name) {
        names.push(name.to_owned());
        save_list(list, &names);
    }
}

/// The keys in this tab's session storage.
pub fn keys_of_tab() -> Vec<String> {
    of_tab().as_ref().map(keys).unwrap_or_default()
}

/// Reads a value from this tab's session storage.
pub fn load_from_tab(name: &str) -> Option<String> {
    of_tab()?.get_item(name).ok()?
}

/// Writes a value to this tab's session storage, if the browser allows it.
pub fn save_in_tab(name: &str, text: &str) {
    if let Some(storage) = of_tab() {
        let _ = storage.set_item(name, text);
    }
}

/// Removes a value from this tab's session storage.
pub fn remove_from_tab(name: &str) {
    if let Some(storage) = of_tab() {
        let _ = storage.remove_item(name);
    }
}
