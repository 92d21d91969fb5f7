//! Finds the spec that a link to one of our pages would run.

use app::draft::Draft;
use axum::extract::Query;
use axum::http::Uri;
use lab::catalog::{Catalog, EngineCard};
use lab::spec::Spec;

/// Where the workbenches are.
pub(super) const LABS: &str = "/labs/";
/// Where strategies stand side by side, and the key that lists them.
const COMPARE: &str = "/compare";
const STRATEGIES: &str = "strategies";

/// What the workbench at this address would run.
///
/// # Errors
/// A sentence, when there is no workbench, its form is wrong, or an engine is not here.
pub(super) fn spec_of(link: &str, catalog: &Catalog) -> Result<Spec, String> {
    let not_one =
        || "That is not the address of a workbench: open one, set it up, and copy its address.".to_owned();
    let uri: Uri = link.trim().parse().map_err(|_| not_one())?;
    let lab = uri.path().strip_prefix(LABS).ok_or_else(not_one)?;
    let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(&uri).map_err(|_| not_one())?;
    spec_in(lab, pairs, catalog)
}

/// The spec that a form has with these keys.
fn spec_in(lab: &str, pairs: Vec<(String, String)>, catalog: &Catalog) -> Result<Spec, String> {
    let (draft, told) = Draft::read(lab, pairs, catalog);
    if let Some(fault) = told.into_iter().next() {
        return Err(fault.message);
    }
    let spec = draft.spec(catalog).map_err(|faults| faults.to_string())?;
    ready(&spec, catalog).map(|()| spec)
}

/// Whether the engines of a spec are here, and one that its strategy is for.
///
/// # Errors
/// The remedy, where one is not.
pub(super) fn ready(spec: &Spec, catalog: &Catalog) -> Result<(), String> {
    let engines = &spec.engine;
    for (port, name) in [("store", &engines.store), ("broker", &engines.broker), ("locks", &engines.locks)] {
        let card = catalog.engines_of(port).find(|card| card.name == *name);
        if let Some(card) = card.filter(|card| !card.available) {
            return Err(card.remedy.clone());
        }
    }
    let strategy = catalog.strategy(&spec.scenario, &spec.strategy);
    let plays_on = |store: &&EngineCard| strategy.is_none_or(|card| !card.is_missing_on(&store.name));
    let stores: Vec<&EngineCard> = catalog.engines_of("store").filter(plays_on).collect();
    match stores.first() {
        Some(store) if !stores.iter().any(|store| store.available) => Err(store.remedy.clone()),
        _ => Ok(()),
    }
}

/// Why this server cannot play what a link is about; nothing if it can, and where the page runs nothing.
pub(super) fn missing(link: &str, catalog: &Catalog) -> Option<String> {
    if link.starts_with(LABS) {
        return spec_of(link, catalog).err();
    }
    let page = link.split(['?', '#']).next();
    if page == Some(COMPARE) { check_compared(link, catalog).err() } else { None }
}

/// Whether the address of strategies side by side is right, and each of them can be played.
fn check_compared(link: &str, catalog: &Catalog) -> Result<(), String> {
    let uri: Uri = link.trim().parse().map_err(|_| "That is no address.".to_owned())?;
    let Query(pairs) =
        Query::<Vec<(String, String)>>::try_from_uri(&uri).map_err(|error| error.to_string())?;
    let value = |key: &str| pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.as_str());
    let first = || catalog.labs.first().map_or("", |lab| &lab.name);
    let lab = value("lab").unwrap_or_else(first);
    spec_in(lab, pairs.clone(), catalog)?;
    for strategy in value(STRATEGIES).unwrap_or_default().split(',').filter(|name| !name.is_empty()) {
        let mut pairs = pairs.clone();
        pairs.push(("strategy".to_owned(), strategy.to_owned()));
        spec_in(lab, pairs, catalog)?;
    }
    Ok(())
}
