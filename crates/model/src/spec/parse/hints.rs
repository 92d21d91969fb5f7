//! Suggests what a misspelt name or a misplaced field in a spec was meant to be.

use super::{ECHO_MAX, ENGINE_FIELDS, FIELDS, RETRY_FIELDS, SCHEDULE_FIELDS};
use crate::spec::InjectedFault;
use crate::spec::catalog::{Catalog, ScenarioCard};

/// The most names that are suggested.
const SUGGESTIONS_MAX: usize = 3;
/// A shorter word is part of too many names to suggest them.
const PART_CHARS_MIN: usize = 4;

/// "Did you mean a or b?", if some known names are close to the given one.
pub(crate) fn did_you_mean(given: &str, known: &[&str]) -> Option<String> {
    let given = given.chars().take(ECHO_MAX).collect::<String>().to_ascii_lowercase();
    // One edit is allowed for every three characters. Names that contain the word rank behind those.
    let edits_max = given.len() / 3;
    let rank = |name: &str| match strsim::osa_distance(&given, name) {
        edits if edits <= edits_max => Some(edits),
        _ => (given.len() >= PART_CHARS_MIN && name.contains(&given)).then_some(edits_max + 1),
    };
    let best = known.iter().filter_map(|name| rank(name)).min()?;
    let mut nearest: Vec<&str> = Vec::new();
    for name in known {
        if rank(name) == Some(best) && !nearest.contains(name) && nearest.len() < SUGGESTIONS_MAX {
            nearest.push(name);
        }
    }
    Some(format!("Did you mean {}?", nearest.join(" or ")))
}

/// Says where a field belongs that the object at `path` does not have.
pub(super) fn place_of_field(key: &str, path: &str, catalog: &Catalog) -> Option<String> {
    // An address writes `retry.policy` as one key, and people copy that.
    let key = key.rsplit('.').next().unwrap_or(key).to_ascii_lowercase();
    let key = key.as_str();
    let inside = |group: &str| format!("It belongs inside {group}: \"{group}\": {{\"{key}\": ...}}.");
    let groups: [(&str, &[&str]); 3] =
        [("retry", &RETRY_FIELDS), ("engine", &ENGINE_FIELDS), ("schedule", &SCHEDULE_FIELDS)];
    if let Some((group, _)) = groups.iter().find(|(_, fields)| fields.contains(&key)) {
        return Some(inside(group));
    }
    if FIELDS.contains(&key) || key == "faults" {
        return (!path.is_empty()).then(|| "It belongs at the top level of the spec.".to_owned());
    }
    if InjectedFault::KINDS.contains(&key) {
        return Some(format!("It is a kind of fault: \"faults\": [{{\"kind\": \"{key}\", \"at\": ...}}]."));
    }
    let has_it = |card: &&ScenarioCard| card.settings.iter().any(|setting| setting.name == key);
    let homes: Vec<&str> = catalog.scenarios.iter().filter(has_it).map(|card| card.name.as_str()).collect();
    match path {
        _ if homes.is_empty() => None,
        "workload" => Some(format!("It is a setting of the scenario {}.", homes.join(" or "))),
        _ => Some(inside("workload")),
    }
}

/// Says in which lab and scenario a strategy or a scenario of this name is.
pub(super) fn place_of_name(key: &str, name: &str, catalog: &Catalog) -> Option<String> {
    let name = name.to_ascii_lowercase();
    let home = catalog.scenarios.iter().find(|card| match key {
        "scenario" => card.name == name,
        "strategy" => catalog.strategy(&card.name, &name).is_some(),
        _ => false,
    })?;
    Some(format!("It belongs where lab is {} and scenario is {}.", home.lab, home.name))
}
