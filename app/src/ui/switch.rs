//! Renders a choice between a few options as a row of buttons.

use leptos::prelude::*;

use crate::platform::reactive::{Each, Live, press, text};

/// A row of buttons of which one is selected.
#[component]
pub fn Switch(
    /// The name for tests.
    testid: &'static str,
    /// The group's accessible name.
    name: &'static str,
    /// The buttons' labels.
    sides: &'static [&'static str],
    /// The index of the selected button.
    chosen: Live<usize>,
    /// Called with the index of the pressed button.
    turn: Callback<usize>,
) -> impl IntoView {
    of_labels(testid, name, sides, chosen, turn)
}

/// Renders a [`Switch`] whose labels are collected at run time.
pub(crate) fn of_labels(
    testid: &'static str,
    name: &'static str,
    sides: &[&'static str],
    chosen: Live<usize>,
    turn: Callback<usize>,
) -> AnyView {
    let side = |(index, words): (usize, &&'static str)| {
        let chosen = chosen.clone();
        let pressed = text(move || if chosen() == index { "true" } else { "false" });
        view! {
            <button
                type="button"
                class="button"
                data-testid=format!("{testid}-{index}")
                aria-pressed=pressed
                on:click=press(move || turn.run(index))
            >
                {*words}
            </button>
        }
    };
    view! {
        <div class="switch" role="group" aria-label=name data-testid=testid>
            {sides.iter().enumerate().map(side).each()}
        </div>
    }
    .into_any()
}
