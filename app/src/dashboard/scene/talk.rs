//! Hands over to the talk at either end of a scene. The server's `projector.js` listens to these events.

use leptos::prelude::window;

use crate::dashboard::session;

/// Whether the page is shown as a stop of a talk.
pub fn is_on() -> bool {
    session::page_attribute("data-talk-stop").is_some()
}

pub fn next_stop() {
    dispatch("talk-next");
}

pub fn previous_stop() {
    dispatch("talk-back");
}

fn dispatch(name: &str) {
    if let Ok(event) = web_sys::Event::new(name) {
        let _ = window().dispatch_event(&event);
    }
}
