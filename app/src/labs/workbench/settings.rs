//! Collapses the form into one line, so that the run stays in view.

use leptos::prelude::*;
use web_sys::HtmlInputElement;

use crate::labs::state::form::Form;
use crate::platform::browser;
use crate::platform::reactive::text;
use crate::routes::address;
use crate::testids;

/// The id of the checkbox.
const SWITCH: &str = "shows-settings";
/// From this window width on, the form stands beside the run (`workbench.css`).
const BESIDE_PX: f64 = 992.0;

/// Whether the window has room for the form beside the run.
pub fn fits() -> bool {
    browser::width() >= BESIDE_PX
}

/// Shows or hides the fields.
pub fn show(is_open: bool) {
    if let Some(switch) = browser::element::<HtmlInputElement>(SWITCH) {
        switch.set_checked(is_open);
    }
}

/// The chosen strategy, and a checkbox that shows the fields (`workbench.css`, `simple.css`).
#[component]
pub fn SettingsSwitch(
    /// The form.
    form: Form,
) -> impl IntoView {
    let strategy = move || {
        let (scenario, strategy) = (form.value("scenario"), form.value("strategy"));
        form.catalog.with_value(|catalog| {
            catalog.strategy(&scenario, &strategy).map(|card| card.title.clone()).unwrap_or_default()
        })
    };
    view! {
        <label class="settings-switch" data-testid=testids::SETTINGS>
            <input type="checkbox" id=SWITCH autocomplete="off" checked=address::opens_all() />
            <span>"Settings"</span>
            <span class="quiet">{text(strategy)}</span>
        </label>
    }
}
