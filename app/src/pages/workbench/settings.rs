//! Collapses the form into a one-line summary on phones, so that the run stays in view.

use leptos::prelude::*;

use crate::form::Form;
use crate::live::text;
use crate::testids;
use crate::words::workbench as words;

/// What is set, and whether the fields are shown (`workbench.css`). Where there is room they always are.
#[component]
pub fn SettingsSwitch(
    /// The form.
    form: Form,
    /// Whether the fields are shown from the start: where finding the right ones is the task.
    is_open: bool,
) -> impl IntoView {
    let strategy = move || {
        let (scenario, strategy) = (form.value("scenario"), form.value("strategy"));
        form.shelf.with_value(|catalog| {
            catalog.strategy(&scenario, &strategy).map(|card| card.title.clone()).unwrap_or_default()
        })
    };
    view! {
        <label class="settings-switch" data-testid=testids::SETTINGS>
            <input type="checkbox" autocomplete="off" checked=is_open />
            <span>{words::SETTINGS}</span>
            <span class="quiet">{text(strategy)}</span>
        </label>
    }
}
