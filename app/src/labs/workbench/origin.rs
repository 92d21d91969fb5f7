//! Links from a run back to the subject or the symptom that opened the lab.

use leptos::prelude::*;

use super::state::Workbench;
use crate::pages::subject::{Page, Subject};
use crate::pages::{recipes, symptoms};
use crate::platform::reactive::piece;
use crate::words::workbench as words;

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
            view! { <a href=recipes::address(recipe) data-testid="origin-recipe">{crate::words::recipes::TAKE_HOME}</a> }
        });
        Some(view! {
            <p class="run-origin reference-links">
                <a href=format!("{}#{symptom}", symptoms::PAGE) data-testid="origin-symptom">{words::TO_SYMPTOM}</a>
                {recipe}
            </p>
        })
    })
}
