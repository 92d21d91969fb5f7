//! Reads and moves the keyboard focus, and decides which keys belong to the focused element.

use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

use super::element;

/// Moves the keyboard focus to an element.
pub fn focus(id: &str) {
    if let Some(element) = element::<HtmlElement>(id) {
        let _ = element.focus();
    }
}

/// Moves the focus away from a button that is about to disappear, if the user reached it with the keyboard.
pub fn move_keyboard_focus(id: &str) {
    if document().active_element().is_some_and(|element| element.matches(":focus-visible").unwrap_or(false)) {
        focus(id);
    }
}

/// The id of the element that has the focus, if it has one.
pub fn focused() -> Option<String> {
    document().active_element().map(|element| element.id()).filter(|id| !id.is_empty())
}

/// Returns whether a key belongs to the focused element: every key in a field or dialog, and Space and Enter on a
/// button or link. The run's slider gets none, because the page's shortcuts do the same as its own keys.
pub fn is_typing(event: &web_sys::KeyboardEvent) -> bool {
    let target = event.target().and_then(|target| target.dyn_into::<HtmlElement>().ok());
    target.is_some_and(|target| match target.tag_name().as_str() {
        "INPUT" if target.class_list().contains("scrubber") => false,
        // The steps of a timeline are radio buttons, and leave the other shortcuts to the page.
        "INPUT" if target.closest(".run-timeline").is_ok_and(|timeline| timeline.is_some()) => {
            event.key().starts_with("Arrow") || event.key() == "Enter"
        }
        "INPUT" => event.key() != " " || target.get_attribute("type").as_deref() != Some("range"),
        "SELECT" | "TEXTAREA" => true,
        "BUTTON" | "A" | "SUMMARY" if matches!(event.key().as_str(), " " | "Enter") => true,
        // Enter must not start a new run while the user is reading.
        _ if event.key() == "Enter" && target.has_attribute("tabindex") => true,
        _ => target.closest("dialog").ok().flatten().is_some(),
    })
}

/// Removes the focus from the focused element if it is a button.
pub fn blur_button() {
    let focused = document().active_element().and_then(|element| element.dyn_into::<HtmlElement>().ok());
    if let Some(button) = focused.filter(|element| element.tag_name() == "BUTTON") {
        let _ = button.blur();
    }
}
