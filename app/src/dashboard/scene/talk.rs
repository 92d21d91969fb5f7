//! Hands over to the talk at either end of a scene. The server's `projector.js` listens to these events.

use leptos::prelude::window;

use crate::dashboard::session;
use crate::frame::clicker::Step;

/// Whether the page is shown as a stop of a talk.
pub fn is_on() -> bool {
    session::page_attribute("data-talk-stop").is_some()
}

pub fn next_stop() {
    dispatch("talk-next");
}

/// Takes a next step that one of the page's own keys or buttons has asked for.
pub fn forward(step: Step) {
    take(step, next_stop);
}

/// The same for a step back.
pub fn backward(step: Step) {
    take(step, || dispatch("talk-back"));
}

fn take(step: Step, leave: fn()) {
    match step {
        Step::Own { take, .. } => take(),
        Step::Leave if is_on() => leave(),
        _ => {}
    }
}

fn dispatch(name: &str) {
    if let Ok(event) = web_sys::Event::new(name) {
        let _ = window().dispatch_event(&event);
    }
}
