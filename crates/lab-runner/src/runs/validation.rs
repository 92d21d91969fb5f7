//! Checks that a well-formed spec can run: its strategy suits its backends, and its faults target actors that exist.

use model::spec::catalog::{Catalog, Guarantee, GuaranteeValue};
use model::spec::{EVENT, FieldError, Spec};

use super::provisioning::STORE;
use crate::StartError;
use crate::content::scenarios;

/// Checks that the strategy supports the spec's backends and settings.
pub(super) fn check_strategy_supported(spec: &Spec, catalog: &Catalog) -> Result<(), StartError> {
    let card = catalog.strategy(&spec.scenario, &spec.strategy);
    if card.is_some_and(|card| !card.runs_on_broker(&spec.engine.broker)) {
        let sentence = format!(
            "{} is a model of Kafka, and runs only on the embedded broker. Set engine.broker to embedded.",
            spec.strategy
        );
        return Err(StartError::missing("engine.broker", sentence));
    }
    let is_unsupported =
        |cell: &&Guarantee| cell.is_about(spec) && cell.value == GuaranteeValue::NotOnThisEngine;
    let Some(cell) = card.and_then(|card| card.guarantees.iter().find(is_unsupported)) else { return Ok(()) };
    let (strategy, premises) = (&spec.strategy, &cell.premises);
    Err(match catalog.way_out(spec) {
        Some((setting, value)) => {
            let (field, value) = (format!("workload.{}", setting.name), setting.written(value));
            let sentence = format!("{strategy} makes no sense here: {premises}. Set {field} to {value}.");
            StartError::missing(&field, sentence)
        }
        None => {
            let sentence = format!("{strategy} is not on this engine ({}): {premises}", cell.engine);
            StartError::missing(STORE, sentence)
        }
    })
}

/// Checks that every fault names an actor of the run, under this strategy or another.
pub(super) fn check_fault_actors(spec: &Spec) -> Result<(), StartError> {
    let Some(scenario) = scenarios::find(&spec.scenario) else { return Ok(()) };
    let actors = (scenario.actors)(spec);
    let is_unknown = |name: &str| actors.iter().all(|actor| actor.name != name);
    for (index, fault) in spec.faults.iter().enumerate() {
        let name = &fault.at.actor;
        if fault.at.step != EVENT && is_unknown(name) {
            let names: Vec<&str> = actors.iter().map(|actor| actor.name.as_str()).collect();
            let field = format!("hardships[{index}].at");
            let message = format!(
                "{field} names {name}, which is not an actor of this run; the actors are {}.",
                names.join(", ")
            );
            return Err(StartError::BadSpec(FieldError { field, message }));
        }
    }
    Ok(())
}
