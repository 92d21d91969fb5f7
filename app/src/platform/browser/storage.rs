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

/// Reads a value from local storage.
pub fn load_text(key: &str) -> Option<String> {
    window().local_storage().ok()??.get_item(key).ok()?
}

/// Writes a value to local storage. Without storage the page shows no progress, and everything else works.
pub fn save_text(key: &str, text: &str) {
    if let Ok(Some(storage)) = window().local_storage() {
        let _ = storage.set_item(key, text);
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

/// Reads a value from this tab's session storage.
pub fn load_from_tab(name: &str) -> Option<String> {
    window().session_storage().ok()??.get_item(name).ok()?
}

/// Writes a value to this tab's session storage, if the browser allows it.
pub fn save_in_tab(name: &str, text: &str) {
    if let Ok(Some(storage)) = window().session_storage() {
        let _ = storage.set_item(name, text);
    }
}
