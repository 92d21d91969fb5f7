//! Keeps the script in the address, and opens the script or example that an address names.
//!
//! An edited script stands in the fragment, which browsers do not send to the server. Opening it never runs it.

use leptos::ev;
use leptos::prelude::*;
use leptos::task::spawn_local;
use wasm_bindgen::JsValue;

use super::state::Playground;
use super::{PAGE, commands, editor, labels};
use crate::client::scripts::{self, Example};
use crate::platform::{browser, clipboard};

const DAMAGED_LINK: &str =
    "The script in this link is damaged; the link may have been cut off. This is the first example instead.";

const EXAMPLE_KEY: &str = "example";
const SCRIPT_KEY: &str = "script";
const DATABASE_KEY: &str = "database";

/// Fetches the examples and the databases, opens the address, and follows Back and Forward.
pub fn start(page: Playground) {
    spawn_local(async move {
        // Without the list, every database is offered and the server refuses a missing one.
        page.databases.set(scripts::databases().await.unwrap_or_default());
    });
    spawn_local(async move {
        let problems = scripts::problems().await;
        let notice = problems.as_ref().err().map(|failure| no_examples(&failure.detail));
        page.problems.set(problems.unwrap_or_default());
        open_address(page);
        if notice.is_some() {
            page.notice.set(notice);
        }
        if untrack(|| starts_by_itself(page)) {
            commands::find_at_start(page);
        }
        page.is_ready.set(true);
    });
    let _ = window_event_listener(ev::popstate, move |_| {
        let fragment = window().location().hash().unwrap_or_default();
        // An anchor, such as that of the skip link, must not replace the script.
        if fragment.is_empty() || value(&fragment, SCRIPT_KEY).is_some() {
            open_address(page)
        } else {
            save(page)
        }
    });
}

/// Whether the page holds one of our own examples, on the database that every server has. A scene's twin starts
/// on any database, because its link says "Edit and run".
fn starts_by_itself(page: Playground) -> bool {
    let is_example = page.example.with(Option::is_some) && page.notice.with(Option::is_none);
    is_example && (page.database() == "sqlite" || page.scene().is_some())
}

/// Opens an example in a new history entry, so that Back returns to the script that it replaces.
pub fn open_example(page: Playground, example: Example) {
    save(page);
    load(page, example.text.clone(), None, Some(example));
    if let Ok(history) = window().history() {
        let _ = history.push_state_with_url(&JsValue::NULL, "", Some(&address(page)));
    }
}

/// Writes the script into the address.
pub fn save(page: Playground) {
    if page.is_ready.get_untracked() {
        browser::replace_address(&address(page));
    }
}

/// Copies the address, and tells `done` whether the browser allowed it. Pages without HTTPS have no clipboard.
pub fn copy(page: Playground, done: impl Fn(bool) + Copy + 'static) {
    save(page);
    match window().location().href() {
        Ok(link) => clipboard::copy(&link, done),
        Err(_) => done(false),
    }
}

fn address(page: Playground) -> String {
    let text = page.text.get_untracked();
    let database =
        page.chosen.get_untracked().map(|name| format!("&{DATABASE_KEY}={name}")).unwrap_or_default();
    match page.example.get_untracked().filter(|example| example.text == text) {
        Some(example) => format!("{PAGE}?{EXAMPLE_KEY}={}{database}", example.name),
        None => {
            format!("{PAGE}#{SCRIPT_KEY}={}{database}", String::from(js_sys::encode_uri_component(&text)))
        }
    }
}

fn open_address(page: Playground) {
    let location = window().location();
    let (query, fragment) = (location.search().unwrap_or_default(), location.hash().unwrap_or_default());
    let database = |pairs: &str| {
        let name = value(pairs, DATABASE_KEY)?;
        labels::DATABASES.iter().any(|(known, _)| *known == name).then(|| name.to_owned())
    };
    let linked = value(&fragment, SCRIPT_KEY).map(js_sys::decode_uri_component);
    if let Some(Ok(text)) = &linked {
        // A text area holds only line feeds.
        let text = String::from(text).replace("\r\n", "\n").replace('\r', "\n");
        return load(page, text, database(&fragment), None);
    }
    let name = value(&query, EXAMPLE_KEY).filter(|_| linked.is_none());
    let (named, first) = page.problems.with_untracked(|problems| {
        let all = || problems.iter().flat_map(|problem| &problem.examples);
        (all().find(|example| Some(example.name.as_str()) == name).cloned(), all().next().cloned())
    });
    let notice = match linked {
        Some(_) => Some(DAMAGED_LINK.to_owned()),
        None => name.filter(|_| named.is_none()).map(no_such_example),
    };
    if let Some(example) = named.or(first) {
        load(page, example.text.clone(), database(&query), Some(example));
    }
    page.notice.set(notice);
}

fn load(page: Playground, text: String, database: Option<String>, example: Option<Example>) {
    page.clear();
    page.notice.set(None);
    page.text.set(text);
    page.chosen.set(database);
    page.example.set(example);
    editor::scroll_to_top();
    if untrack(|| page.scene()).is_some() {
        request_animation_frame(|| _ = editor::scroll_to_first_session());
    }
}

/// The undecoded value of a key in a query or a fragment.
fn value<'a>(pairs: &'a str, key: &str) -> Option<&'a str> {
    pairs.trim_start_matches(['?', '#']).split('&').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='))
}

/// When the address names an unknown example.
fn no_such_example(name: &str) -> String {
    let name: String = name.chars().take(60).collect();
    format!("There is no example \u{201c}{name}\u{201d}. This is the first example instead.")
}

/// When the gallery cannot be fetched.
fn no_examples(why: &str) -> String {
    format!("The examples could not be loaded. {why}")
}
