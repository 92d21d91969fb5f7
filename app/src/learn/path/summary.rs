//! Renders the path's last page on the server: each failure with its symptom, its fix, its cost and its recipe, on one sheet.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;

use super::Track;
use super::content::CHAPTERS;
use super::content::summary::{self, Failure};
use crate::dashboard::scene_link::scene_address;
use crate::frame::set_title;
use crate::platform::reactive::Each;
use crate::reference::recipes::{self, with_code};
use crate::reference::symptoms;
use crate::routes::route::SERVICES;

const ONWARD: &str = "To search your own service for races, lost events and duplicates, run `interleave test`. \
    A fix stops only new damage: ";
const REPAIR: &str = "find and repair the old.";
const SYMPTOM: &str = "Symptom";
const FIX: &str = "Fix";
const COST: &str = "Cost";
const RECIPE: &str = "Recipe";

/// The address of this page.
pub const PAGE: &str = "/summary";

pub(crate) fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(summary::TITLE));
    let columns = ["Failure", SYMPTOM, FIX, COST, RECIPE];
    let columns = columns.into_iter().map(|title| view! { <th scope="col">{title}</th> }).each();
    view! {
        <div class="path-summary" data-testid="path-summary">
            <header>
                <h1>{summary::TITLE}</h1>
                <p>{summary::ABOUT}</p>
                <p class="reference-links">
                    <a class="button primary" href=SERVICES data-testid="summary-test">"Test your own code"</a>
                    <a href=Track::current().overview()>"Your progress"</a>
                </p>
            </header>
            <table>
                <thead><tr>{columns}</tr></thead>
                {rows()}
            </table>
            <p>{with_code(ONWARD)}<a href=symptoms::anchor("data-still-wrong")>{REPAIR}</a></p>
        </div>
    }
    .into_any()
}

/// All failures. After the essentials, those of their chapters come first.
fn rows() -> AnyView {
    if Track::current() == Track::Full {
        return view! { <tbody>{summary::FAILURES.iter().map(row).each()}</tbody> }.into_any();
    }
    let is_met = |failure: &&Failure| CHAPTERS.iter().any(|chapter| chapter.failure == failure.name);
    let (met, others): (Vec<_>, Vec<_>) = summary::FAILURES.iter().partition(is_met);
    let groups = [("The failures that you met", met), ("More failures, on the full path", others)].map(|(title, failures)| {
        let rows = failures.into_iter().map(row).each();
        view! { <tbody><tr class="summary-group"><th scope="rowgroup" colspan="5">{title}</th></tr>{rows}</tbody> }
    });
    groups.each().into_any()
}

fn row(&Failure { name, symptom, address, cause, fix, cost, recipe }: &Failure) -> AnyView {
    let recipe = crate::reference::recipes::content::find(recipe)
        .map(|recipe| (recipes::address(recipe.name), recipe.title))
        .or_else(|| Some((scene_address(SceneSpec::named(recipe)?, Vec::new()), "Code in the scene")))
        .map(|(address, title)| view! { <a href=address>{title}</a> });
    view! {
        <tr>
            <th scope="row"><a href=address>{name}</a><p>{cause}</p></th>
            <td data-column=SYMPTOM>{symptom}</td>
            <td data-column=FIX>{with_code(fix)}</td>
            <td data-column=COST>{cost}</td>
            <td data-column=RECIPE>{recipe}</td>
        </tr>
    }
    .into_any()
}
