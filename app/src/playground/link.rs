//! Keeps the script in the address, and opens the script or example that an address names.
//!
//! An edited script stands in the fragment, which browsers do not send to the server. Opening it never runs it.

use leptos::ev;
use leptos::prelude::*;
use leptos::task::spawn_local;
use wasm_bindgen::JsValue;

use super::example_link::EXAMPLE;
use super::state::{Playground, database_of};
use super::{PAGE, commands, editor, labels};
use crate::client::scripts::{self, Example};
use crate::learn::subject::{self, Page};
use crate::platform::browser::work;
use crate::platform::reactive::effect;
use crate::platform::{browser, clipboard};

const DAMAGED_LINK: &str =
    "The script in this link is damaged; the link may have been cut off. This is the first example instead.";
const EDITED: &str =
    "This is the scene's script as you have edited it. The original is in the list of examples.";

const EXAMPLE_KEY: &str = "example";
const SCRIPT_KEY: &str = "script";
const DATABASE_KEY: &str = "database";
/// The script's length in bytes. It stands before the script, so that a link that was cut off still has it.
const LENGTH_KEY: &str = "length";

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
    effect(move || {
        let (query, fragment) = own_parts(page);
        // The example that stands in for a damaged link must not replace the user's script.
        if page.is_ready.get() && (!fragment.is_empty() || page.notice.with_untracked(Option::is_none)) {
            work::save(PAGE, &[query, fragment].concat());
        }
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
    let is_unedited = page.example.get().is_some_and(|example| page.text.with(|text| *text == example.text));
    let is_example = is_unedited && page.notice.with(Option::is_none);
    is_example && (page.database() == "sqlite" || page.scene().is_some())
}

/// Opens an example in a new history entry, so that Back returns to the script that it replaces.
pub fn open_example(page: Playground, example: Example) {
    save(page);
    work::remove(&[EXAMPLE, &example.name].concat());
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
    let (query, fragment) = untrack(|| own_parts(page));
    subject::link(untrack(|| page.subject()), Page::Script, "", [PAGE, &query].concat()) + &fragment
}

/// The address of the script that ran, on this database. The editor may hold another script by now.
pub fn of_submitted(page: Playground, database: &str) -> String {
    let text = page.submitted.get().map(|submitted| submitted.text).unwrap_or_default();
    let chosen = (database != database_of(&text)).then_some(database);
    let (query, fragment) = parts(page, &text, chosen);
    [PAGE, &query, &fragment].concat()
}

/// The query and the fragment that open the editor's script.
fn own_parts(page: Playground) -> (String, String) {
    parts(page, &page.text.get(), page.chosen.get().as_deref())
}

/// `chosen` is a database that overrides the script's.
fn parts(page: Playground, text: &str, chosen: Option<&str>) -> (String, String) {
    let database = chosen.map(|name| format!("&{DATABASE_KEY}={name}")).unwrap_or_default();
    match page.example.get().filter(|example| example.text == text) {
        Some(example) => (format!("?{EXAMPLE_KEY}={}{database}", example.name), String::new()),
        None => {
            let script = String::from(js_sys::encode_uri_component(text));
            // After a reload, further edits must still count as those of the scene's script.
            let origin = page.scene_example().map(|example| format!("&{EXAMPLE_KEY}={}", example.name));
            let query = format!("?{LENGTH_KEY}={}{database}{}", text.len(), origin.unwrap_or_default());
            (query, format!("#{SCRIPT_KEY}={script}"))
        }
    }
}

/// The page's query and fragment. If they name no script, those of the script that was open last.
fn wanted_parts() -> (String, String) {
    let location = window().location();
    let (query, fragment) = (location.search().unwrap_or_default(), location.hash().unwrap_or_default());
    let is_bare = query.is_empty() && value(&fragment, SCRIPT_KEY).is_none();
    match work::load::<String>(PAGE).filter(|_| is_bare) {
        Some(stored) => {
            let (query, fragment) = stored.split_once('#').unwrap_or((&stored, ""));
            (query.to_owned(), fragment.to_owned())
        }
        None => (query, fragment),
    }
}

fn open_address(page: Playground) {
    let (query, fragment) = wanted_parts();
    let database = |pairs: &str| {
        let name = value(pairs, DATABASE_KEY)?;
        labels::DATABASES.iter().any(|(known, _)| *known == name).then(|| name.to_owned())
    };
    let length: Option<usize> = value(&query, LENGTH_KEY).and_then(|length| length.parse().ok());
    let linked = value(&fragment, SCRIPT_KEY).or(length.map(|_| "")).map(|script| {
        let text = String::from(js_sys::decode_uri_component(script).ok()?);
        (text.len() >= length.unwrap_or(0)).then_some(text)
    });
    let name = value(&query, EXAMPLE_KEY);
    let (named, first) = page.problems.with_untracked(|problems| {
        let all = || problems.iter().flat_map(|problem| &problem.examples);
        (all().find(|example| Some(example.name.as_str()) == name).cloned(), all().next().cloned())
    });
    if let Some(Some(text)) = &linked {
        // A text area holds only line feeds.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        return load(page, text, database(&fragment).or_else(|| database(&query)), named);
    }
    let named = if linked.is_some() { None } else { named };
    if let Some(text) = named.as_ref().and_then(edited_text) {
        load(page, text, database(&query), named);
        return page.notice.set(Some(EDITED.to_owned()));
    }
    let notice = match linked {
        Some(_) => Some(DAMAGED_LINK.to_owned()),
        None => name.filter(|_| named.is_none()).map(no_such_example),
    };
    if let Some(example) = named.or(first) {
        load(page, example.text.clone(), database(&query), Some(example));
    }
    page.notice.set(notice);
}

/// The learner's version of a scene's script, if it differs from the original.
fn edited_text(example: &Example) -> Option<String> {
    work::load(&[EXAMPLE, &example.name].concat()).filter(|text| *text != example.text)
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
