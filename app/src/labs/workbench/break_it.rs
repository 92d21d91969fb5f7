//! Shows and offers a lab's classic failure before anything has run.

use leptos::prelude::*;
use model::spec::query::workbench_address;

use super::state::Workbench;
use crate::pages::recording::Recording;
use crate::platform::browser;
use crate::platform::reactive::piece;
use crate::state::draft::START_KEY;
use crate::state::replay::PICKED;
use crate::words::{question, search, workbench as words};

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
            catalog.strategy(&scenario, &example.strategy).map(|card| question::example(&card.title))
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
                    {search::BREAK}
                </a>
                <p>{words::BREAK_ABOUT}</p>
            </div>
        })
    })
}
