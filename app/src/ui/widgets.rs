//! Builds the buttons, selects and dialogs of the dashboard and the playground.

use std::sync::Arc;

use leptos::prelude::*;
use web_sys::HtmlDialogElement;

use crate::platform::browser;
use crate::platform::reactive::{Each, Live, Press, attribute, flag, piece, press, text};

/// A button. While it is disabled it keeps the focus and does nothing.
pub struct Button {
    class: &'static str,
    is_primary: bool,
    testid: String,
    has_id: bool,
    label: Live<String>,
    is_enabled: Live<bool>,
}

impl Button {
    pub fn new(testid: &str, label: &'static str) -> Self {
        Self::changing(testid, text(move || label))
    }

    /// Creates a button whose label changes.
    pub fn changing(testid: &str, label: Live<String>) -> Self {
        Self {
            class: "button",
            is_primary: false,
            testid: testid.to_owned(),
            has_id: false,
            label,
            is_enabled: flag(|| true),
        }
    }

    /// Makes it the main button of its panel.
    pub fn primary(self) -> Self {
        Self { is_primary: true, ..self }
    }

    /// Replaces the default class, `button`.
    pub fn class(self, class: &'static str) -> Self {
        Self { class, ..self }
    }

    pub fn enabled(self, is_enabled: Live<bool>) -> Self {
        Self { is_enabled, ..self }
    }

    /// Also uses the test id as the element's id, so that the focus can be moved to it.
    pub fn with_id(self) -> Self {
        Self { has_id: true, ..self }
    }

    /// Renders the button with this click handler.
    pub fn on_press(self, act: impl Fn() + 'static) -> AnyView {
        self.build(press(act))
    }

    fn build(self, mut act: Press) -> AnyView {
        let Self { class, is_primary, testid, has_id, label, is_enabled } = self;
        let is_still_enabled = Arc::clone(&is_enabled);
        let on_click: Press = Box::new(move |event| {
            if untrack(|| is_still_enabled()) {
                act(event);
            }
        });
        let id = has_id.then(|| testid.clone());
        let disabled = attribute(move || (!is_enabled()).then_some("true"));
        view! { <button type="button" class=class class:primary=is_primary id=id data-testid=testid aria-disabled=disabled on:click=on_click>{label}</button> }
            .into_any()
    }
}

/// One option of a [`choice`].
#[derive(Clone, PartialEq)]
pub struct Choice {
    pub value: String,
    pub label: String,
}

/// A select that shows the current setting. A value that is not among the
/// `choices`, set through the address or the API, is added with the label that `describe` gives it.
pub fn choice(
    is_enabled: Live<bool>,
    (testid, label): (&str, &'static str),
    choices: Vec<Choice>,
    describe: fn(&str) -> String,
    current: Live<String>,
    choose: Callback<String>,
) -> AnyView {
    let options = piece(move || {
        let (mut choices, current) = (choices.clone(), current());
        if choices.iter().all(|choice| choice.value != current) {
            choices.push(Choice { label: describe(&current), value: current.clone() });
        }
        let render = |Choice { value, label }| {
            let is_selected = value == current;
            option(value, label, is_selected)
        };
        choices.into_iter().map(render).each()
    });
    view! {
        <select
            id=testid.to_owned()
            data-testid=testid.to_owned()
            aria-label=label
            disabled=flag(move || !is_enabled())
            on:change=move |event| choose.run(event_target_value(&event))
        >
            {options}
        </select>
    }
    .into_any()
}

/// An option of a select. The property is set too, because browsers ignore the attribute once the user has chosen.
pub fn option(value: String, label: String, is_selected: bool) -> AnyView {
    view! { <option value=value selected=is_selected prop:selected=is_selected>{label}</option> }.into_any()
}

/// A modal dialog whose id is also its name for tests.
pub fn dialog(id: &'static str, title: Live<String>, body: AnyView) -> AnyView {
    dialog_with_end(id, title, body, || ())
}

/// A [`dialog`] that calls `on_close` however it is closed.
pub fn dialog_with_end(
    id: &'static str,
    title: Live<String>,
    body: AnyView,
    on_close: impl Fn() + 'static,
) -> AnyView {
    let on_close: Box<dyn FnMut(web_sys::Event)> = Box::new(move |_| on_close());
    let title_id = format!("{id}-title");
    // Only a press on the backdrop has the dialog itself as its target.
    let on_click: Press = Box::new(move |event| {
        if event.target() == event.current_target() {
            close(id);
        }
    });
    view! {
        <dialog id=id class="dash-dialog" aria-labelledby=title_id.clone() data-testid=id on:click=on_click on:close=on_close>
            <div class="dash-dialog-content">
                <form method="dialog" class="dash-dialog-head">
                    <h2 id=title_id.clone()>{title}</h2>
                    <button class="button">"Close"</button>
                </form>
                {body}
            </div>
        </dialog>
    }
    .into_any()
}

/// Opens a [`dialog`].
pub fn open(id: &str) {
    if let Some(dialog) = browser::element::<HtmlDialogElement>(id).filter(|dialog| !dialog.open()) {
        let _ = dialog.show_modal();
    }
}

/// Closes a [`dialog`].
pub fn close(id: &str) {
    if let Some(dialog) = browser::element::<HtmlDialogElement>(id) {
        dialog.close();
    }
}
