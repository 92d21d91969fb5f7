//! Checks a dashboard's address without opening it, with the parsers that the page uses.

use model::shop::scenes::SceneSpec;

use super::setup::{BUY_KEY, PageRequest};
use super::{compare, scene};

/// One sentence for each part of a query that the page would ignore.
pub fn address_faults(query: &[(String, String)]) -> Vec<String> {
    let PageRequest { setup, scene, mut faults, other_keys, .. } = PageRequest::read(query);
    let is_known =
        |key: &str| scene::KEYS.iter().chain(&compare::KEYS).chain(&[BUY_KEY]).any(|known| *known == key);
    let unknown = other_keys.iter().filter(|key| !is_known(key));
    faults.extend(unknown.map(|key| format!("the dashboard's address has no key {key:?}.")));
    faults.extend(compare::Draft::read(query, &setup.engine.store).and_then(Result::err));
    if let Some(name) = scene.filter(|name| !name.is_empty()) {
        match SceneSpec::named(&name) {
            Some(scene) => _ = scene::first_stop(scene, query, &mut faults),
            None => {
                let names = Vec::from_iter(SceneSpec::all().map(|scene| scene.name)).join(", ");
                faults.push(format!("scene is {name:?}; it must be one of {names}."));
            }
        }
    }
    faults
}
