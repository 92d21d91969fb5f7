//! Builds a journal's first entry: the spec, the backends, the actors and the invariants.

use std::collections::BTreeMap;

use lab::event::{Event, Header};
use lab::spec::Spec;

use super::cast;
use crate::content::{catalog, scenarios};
use crate::strategies;

/// The header of a run on these engines, each with its version; `None` where the spec's scenario or strategy is unknown.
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

/// The header of a run that ended before it began: its journal says what was asked, and no engine.
pub(crate) fn of_unbegun(spec: &Spec) -> Option<Event> {
    of(spec, BTreeMap::new(), Vec::new())
}

/// The names of the actors in a run of this spec, in order. Empty if its scenario or strategy is unknown.
pub fn actors(spec: &Spec) -> Vec<String> {
    let found = scenarios::find(&spec.scenario).zip(strategies::find(&spec.scenario, &spec.strategy));
    let cast = found.map(|(scenario, strategy)| cast(scenario, strategy, spec)).unwrap_or_default();
    cast.into_iter().map(|actor| actor.name.to_string()).collect()
}
