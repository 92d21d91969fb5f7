//! Lets a page offer its steps to a talk's clicker, and its sentence and controls to the teacher's desk.
//!
//! A hydrated page calls `offer`, and a page without wasm renders [`Offer::embed`]. The server's `steps.js` reads
//! both. A page that offers nothing is a single step, and its heading is its sentence.

use std::rc::Rc;

use leptos::prelude::*;
use serde::Serialize;
use wasm_bindgen::JsValue;
use wasm_bindgen::closure::Closure;

/// The property of the window through which `steps.js` reads an offer, and takes its steps.
const GLOBAL: &str = "pageOffer";
/// The names under which `steps.js` takes the two steps.
const NEXT: &str = "next";
const PREVIOUS: &str = "previous";

/// The effect of a press.
type Action = Box<dyn FnOnce()>;

/// What a page offers at one moment.
#[derive(Default, Serialize)]
pub struct Offer {
    /// The step of `PageDown`.
    pub next: Step,
    /// The step of `PageUp`.
    pub previous: Step,
    /// The page's message, which the desk repeats.
    pub sentence: Sentence,
    /// The position within the page, such as `2 of 5`; empty if the page does not count its steps.
    pub position: String,
    /// The further buttons of the desk.
    pub controls: Vec<Control>,
}

/// What a press of the clicker does.
#[derive(Default, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Step {
    /// The page has no further step in this direction, so the talk moves to another stop.
    #[default]
    Leave,
    /// The same after a run. If the class has voted on that run, the talk first shows who was right.
    LeaveRun,
    /// The talk shows who was right.
    Reveal,
    /// The page is busy, and ignores the press.
    Wait,
    /// A hydrated page takes the step itself.
    Own {
        /// The step's name on the desk.
        label: String,
        /// Takes the step.
        #[serde(skip)]
        take: Action,
    },
    /// The browser posts to an address, and then shows the page's new state.
    Post {
        /// The step's name on the desk.
        label: String,
        /// A path on this server.
        address: String,
    },
    /// The browser opens another page.
    Open {
        /// The step's name on the desk.
        label: String,
        /// A path on this server.
        address: String,
    },
}

impl Step {
    /// A step that the page takes itself.
    pub(crate) fn own(label: impl Into<String>, take: impl FnOnce() + 'static) -> Self {
        Self::Own { label: label.into(), take: Box::new(take) }
    }

    /// A step back that the page takes itself.
    pub(crate) fn back(take: impl FnOnce() + 'static) -> Self {
        Self::own("Back", take)
    }
}

/// A page's message.
#[derive(Default, Serialize)]
pub struct Sentence {
    /// The words; empty for the page's heading.
    pub text: String,
    /// `good` or `bad` for a verdict. The desk shows any other tone as plain text.
    pub tone: &'static str,
}

impl Sentence {
    /// A sentence that is no verdict.
    pub fn plain(text: impl Into<String>) -> Self {
        Self { text: text.into(), tone: "plain" }
    }

    /// A caption, after its verdict if there is one.
    pub(crate) fn captioned(verdict: Option<String>, caption: String, tone: &'static str) -> Self {
        match verdict {
            Some(verdict) => Self { text: format!("{verdict} {caption}"), tone },
            None => Self { text: caption, tone },
        }
    }
}

/// A button on the desk that acts on the projector's page.
#[derive(Serialize)]
pub struct Control {
    /// Tells a page's controls apart.
    name: String,
    label: String,
    is_enabled: bool,
    /// `None` unless the control is a switch.
    is_on: Option<bool>,
    #[serde(skip)]
    take: Action,
}

impl Control {
    pub(crate) fn new(
        name: impl Into<String>,
        label: impl Into<String>,
        take: impl FnOnce() + 'static,
    ) -> Self {
        Self { name: name.into(), label: label.into(), is_enabled: true, is_on: None, take: Box::new(take) }
    }

    pub(crate) fn enabled(self, is_enabled: bool) -> Self {
        Self { is_enabled, ..self }
    }

    pub(crate) fn switched(self, is_on: bool) -> Self {
        Self { is_on: Some(is_on), ..self }
    }

    /// A switch for each side of a scene. `turn` gets the index of the pressed side.
    pub(crate) fn sides<'a>(
        labels: impl Iterator<Item = &'a str>,
        chosen: usize,
        turn: impl Fn(usize) + Copy + 'static,
    ) -> Vec<Self> {
        let side = |(index, label)| {
            Self::new(format!("scene-switch-{index}"), label, move || turn(index)).switched(index == chosen)
        };
        labels.enumerate().map(side).collect()
    }
}

impl Offer {
    /// Renders the offer into a page that loads no wasm.
    pub fn embed(self) -> AnyView {
        let json = self.to_json();
        view! { <template data-offer=json></template> }.into_any()
    }

    fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Takes a step or presses a control. A press from the desk can be late, so its control may have gone.
    fn take(self, name: &str) {
        let step = match name {
            NEXT => self.next,
            PREVIOUS => self.previous,
            _ => {
                if let Some(control) = self.controls.into_iter().find(|control| control.name == name)
                    && control.is_enabled
                {
                    (control.take)();
                }
                return;
            }
        };
        if let Step::Own { take, .. } = step {
            take();
        }
    }
}

/// Offers a hydrated page's steps for as long as the calling view exists. `read` is called several times a second, and
/// again for each press, so no step is ever out of date.
pub(crate) fn offer(read: impl Fn() -> Offer + 'static) {
    if cfg!(feature = "hydrate") {
        publish(Rc::new(read));
    }
}

fn publish(read: Rc<dyn Fn() -> Offer>) {
    let take = {
        let read = Rc::clone(&read);
        Closure::<dyn Fn(String)>::new(move |name: String| untrack(|| read().take(&name)))
    };
    let describe = Closure::<dyn Fn() -> String>::new(move || untrack(|| read().to_json()));
    let functions = js_sys::Object::new();
    set_property(&functions, "read", &describe.into_js_value());
    set_property(&functions, "take", &take.into_js_value());
    set_property(&window(), GLOBAL, &functions);
    on_cleanup(|| set_property(&window(), GLOBAL, &JsValue::UNDEFINED));
}

fn set_property(object: &JsValue, name: &str, value: &JsValue) {
    let _ = js_sys::Reflect::set(object, &name.into(), value);
}
