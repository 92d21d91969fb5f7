//! Builds a journal's first entry: the spec, the backends, the actors and the invariants.

use std::collections::BTreeMap;

use model::journal::event::{Event, Header};
use model::spec::Spec;

use super::actors_of;
use crate::content::{catalog, scenarios};
use crate::strategies;

/// Builds the header of a run on these backends, each with its version. Returns `None` if the spec's scenario or
/// strategy is unknown.
pub(super) fn of(spec: &Spec, engines: BTreeMap<String, String>, remarks: Vec<String>) -> Option<Event> {
    let scenario = scenarios::find(&spec.scenario)?;
    strategies::find(&spec.scenario, &spec.strategy)?;
    let header = Header {
        spec: spec.clone(),
        catalog: catalog::VERSION.into(),
        program: env!("CARGO_PKG_VERSION").into(),
        engines,
        actors: actors(spec),
        invariants: (scenario.about)().invariants.into_iter().map(str::to_owned).collect(),
        remarks,
    };
    Some(Event::Header(Box::new(header)))
}

/// Builds the header of a run that ended before it began: it has the spec, and no backends.
pub(crate) fn of_unstarted(spec: &Spec) -> Option<Event> {
    of(spec, BTreeMap::new(), Vec::new())
}

/// Returns the names of the actors in a run of this spec, in order; none if its scenario or strategy is unknown.
pub fn actors(spec: &Spec) -> Vec<String> {
    let found = scenarios::find(&spec.scenario).zip(strategies::find(&spec.scenario, &spec.strategy));
    let cast = found.map(|(scenario, strategy)| actors_of(scenario, strategy, spec)).unwrap_or_default();
    cast.into_iter().map(|actor| actor.name.to_string()).collect()
}
