//! Links from a run back to the subject or the symptom that opened the lab.

use leptos::prelude::*;

use super::state::Workbench;
use crate::learn::subject::{self, Page, Subject};
use crate::platform::reactive::piece;
use crate::reference::{recipes, symptoms};

/// The strip of the subject that opened the lab. A recipe opens it through a symptom.
pub fn strip(workbench: Workbench) -> Option<AnyView> {
    let of_recipe = || Subject::of(Page::Recipe, untrack(|| workbench.symptom())?.1);
    Some(Subject::in_address().or_else(of_recipe)?.strip(Page::Lab))
}

/// The links to a symptom and to its recipe, if the page was opened from a symptom.
#[component]
pub fn Origin(workbench: Workbench) -> impl IntoView {
    let names = Memo::new(move |_| workbench.symptom());
    piece(move || {
        let (symptom, recipe) = names.get()?;
        let recipe = (!recipe.is_empty()).then(|| {
            let href = subject::link(Subject::in_address(), Page::Recipe, recipe, recipes::address(recipe));
            view! { <a href=href data-testid="origin-recipe">{crate::reference::recipes::content::TAKE_HOME}</a> }
        });
        Some(view! {
            <p class="run-origin reference-links">
                <a href=format!("{}#{symptom}", symptoms::PAGE) data-testid="origin-symptom">"Back to the symptom"</a>
                {recipe}
            </p>
        })
    })
}
