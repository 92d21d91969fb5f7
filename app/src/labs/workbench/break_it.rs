//! Shows and offers a lab's classic failure before anything has run.

use leptos::prelude::*;
use model::spec::query::workbench_address;

use super::state::Workbench;
use crate::labs::recording::Recording;
use crate::labs::state::draft::START_KEY;
use crate::labs::state::replay::PICKED;
use crate::platform::browser;
use crate::platform::reactive::piece;

/// The recording of the scenario's classic failure.
#[component]
pub fn ExamplePicture(workbench: Workbench) -> impl IntoView {
    let form = workbench.form;
    let scenario = Memo::new(move |_| workbench.replay.state.get().is_none().then(|| form.value("scenario")));
    piece(move || {
        let scenario = scenario.get()?;
        let picture = Recording::embedded(&scenario)?.picture.as_ref()?.view(usize::MAX);
        let caption = form.catalog.with_value(|catalog| {
            let example = &catalog.scenarios.iter().find(|card| card.name == scenario)?.example;
            catalog.strategy(&scenario, &example.strategy).map(|card| example_text(&card.title))
        });
        Some(view! {
            <figure class="example-picture" data-testid="classic-picture">
                <figcaption>{caption}</figcaption>
                {picture}
            </figure>
        })
    })
}

/// The link that starts the classic failure. Before hydration, its address does.
#[component]
pub fn BreakIt(workbench: Workbench) -> impl IntoView {
    let example = Memo::new(move |_| workbench.example());
    piece(move || {
        let spec = example.get()?;
        let address = workbench.form.catalog.with_value(|catalog| workbench_address(&spec, catalog));
        let start = move |event: web_sys::MouseEvent| {
            event.prevent_default();
            browser::move_keyboard_focus(PICKED);
            workbench.start_example(spec.clone());
        };
        Some(view! {
            <div class="break-it">
                <a class="button primary" href=format!("{address}&{START_KEY}=1") data-testid="break-it" on:click=start>
                    "Break it"
                </a>
                <p>"Watch this lab's failure, then replay it with the fix."</p>
            </div>
        })
    })
}

/// The caption of the picture that a lab opens on.
fn example_text(strategy: &str) -> String {
    format!("An example with \u{201c}{strategy}\u{201d}, not a run of your settings")
}
