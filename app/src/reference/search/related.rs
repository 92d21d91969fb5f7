//! Finds the symptom and the recipe that belong to a search result.

use super::index::Document;
use crate::learn::lessons;
use crate::playground::example_link::EXAMPLE;
use crate::reference::recipes::{self, content as recipes_content};
use crate::reference::search;
use crate::reference::symptoms;
use crate::reference::symptoms::content::{self, EXAMPLES};

/// A symptom of either kind.
#[derive(Clone, Copy)]
struct Origin {
    name: &'static str,
    title: &'static str,
    recipe: &'static str,
}

/// Returns the address and the text of the links from a result to its symptom and its recipe.
pub fn links(Document { address, .. }: &Document) -> Vec<(String, String)> {
    let recipe = recipe_of(address).and_then(recipes_content::find);
    let of_recipe = || origins().find(|origin| Some(origin.name) == recipe.map(|recipe| recipe.symptom));
    let symptom = symptom_of(address).or_else(of_recipe);
    let recipe = recipe.or_else(|| recipes_content::find(symptom?.recipe));
    let symptom = symptom.map(|symptom| (symptoms::anchor(symptom.name), search::symptom(symptom.title)));
    let recipe = recipe.map(|recipe| (recipes::address(recipe.name), recipes_content::named(recipe.title)));
    symptom.into_iter().chain(recipe).filter(|(other, _)| other != address).collect()
}

fn origins() -> impl Iterator<Item = Origin> {
    let observed = content::all().map(|it| Origin { name: it.name, title: it.title, recipe: it.recipe });
    observed.chain(content::all_without_lab().map(|it| Origin {
        name: it.name,
        title: it.title,
        recipe: it.recipe,
    }))
}

/// The symptom at this address, or the first one that leads to the example there.
fn symptom_of(address: &str) -> Option<Origin> {
    let Some(example) = address.strip_prefix(EXAMPLE) else {
        return origins().find(|origin| symptoms::anchor(origin.name) == address);
    };
    let of_errors = content::all_in_sql()
        .flat_map(|error| error.examples.iter().map(move |(example, _)| (error.name, *example)));
    let (name, _) = EXAMPLES.iter().copied().chain(of_errors).find(|(_, known)| *known == example)?;
    origins().find(|origin| origin.name == name)
}

/// The name of the recipe at this address, or of the one for the example, lesson or strategy there.
fn recipe_of(address: &str) -> Option<&str> {
    let under = |page: &str| address.strip_prefix(page)?.strip_prefix('/');
    let value =
        |key: &str| address.split(['?', '&']).find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
    let of_example =
        || recipes_content::RECIPES.iter().find(|recipe| Some(recipe.example) == value("example"));
    under(recipes::PAGE)
        .or_else(|| of_example().map(|recipe| recipe.name))
        .or_else(|| Some(recipes_content::find(&recipes::links::in_lesson(under(lessons::PAGE)?)?)?.name))
        .or_else(|| recipes::links::of_strategy(value("scenario")?, value("strategy")?))
}
