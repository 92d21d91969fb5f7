//! Renders the path's last page on the server: each failure with its symptom, its fix, its cost and its recipe, on one sheet.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;

use super::Track;
use crate::pages::dashboard::scene_link::scene_address;
use crate::pages::frame::set_title;
use crate::pages::recipes::{self, with_code};
use crate::pages::route::SERVICES;
use crate::pages::symptoms;
use crate::platform::reactive::Each;
use crate::words::path::CHAPTERS;
use crate::words::path::summary::{self as words, Failure};

/// The address of this page.
pub const PAGE: &str = "/summary";

pub(crate) fn show() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let columns = [words::FAILURE, words::SYMPTOM, words::FIX, words::COST, words::RECIPE];
    let columns = columns.into_iter().map(|title| view! { <th scope="col">{title}</th> }).each();
    view! {
        <div class="path-summary" data-testid="path-summary">
            <header>
                <h1>{words::TITLE}</h1>
                <p>{words::ABOUT}</p>
                <p class="reference-links">
                    <a class="button primary" href=SERVICES data-testid="summary-test">{words::TEST}</a>
                    <a href=Track::current().overview()>{words::PROGRESS}</a>
                </p>
            </header>
            <table>
                <thead><tr>{columns}</tr></thead>
                {rows()}
            </table>
            <p>{with_code(words::ONWARD)}<a href=symptoms::anchor("data-still-wrong")>{words::REPAIR}</a></p>
        </div>
    }
    .into_any()
}

/// All failures. After the essentials, those of their chapters come first.
fn rows() -> AnyView {
    if Track::current() == Track::Full {
        return view! { <tbody>{words::FAILURES.iter().map(row).each()}</tbody> }.into_any();
    }
    let is_met = |failure: &&Failure| CHAPTERS.iter().any(|chapter| chapter.failure == failure.name);
    let (met, others): (Vec<_>, Vec<_>) = words::FAILURES.iter().partition(is_met);
    let groups = [(words::MET, met), (words::OTHERS, others)].map(|(title, failures)| {
        let rows = failures.into_iter().map(row).each();
        view! { <tbody><tr class="summary-group"><th scope="rowgroup" colspan="5">{title}</th></tr>{rows}</tbody> }
    });
    groups.each().into_any()
}

fn row(&Failure { name, symptom, address, cause, fix, cost, recipe }: &Failure) -> AnyView {
    let recipe = crate::words::recipes::find(recipe)
        .map(|recipe| (recipes::address(recipe.name), recipe.title))
        .or_else(|| Some((scene_address(SceneSpec::named(recipe)?, Vec::new()), words::IN_SCENE)))
        .map(|(address, title)| view! { <a href=address>{title}</a> });
    view! {
        <tr>
            <th scope="row"><a href=address>{name}</a><p>{cause}</p></th>
            <td data-column=words::SYMPTOM>{symptom}</td>
            <td data-column=words::FIX>{with_code(fix)}</td>
            <td data-column=words::COST>{cost}</td>
            <td data-column=words::RECIPE>{recipe}</td>
        </tr>
    }
    .into_any()
}
