//! Rejects outages that the chosen database or lock service cannot have.

use std::collections::BTreeMap;

use crate::spec::catalog::StrategyCard;
use crate::spec::{DATABASE_OUTAGE_SETTING, Engines, FaultKind, FieldError, InjectedFault, RAFT};

const NO_CONNECTION: &str =
    "sqlite runs inside this process, so there is no connection to cut. Use \"store\": \"postgres\".";
const NO_LINKS: &str =
    "only the lock service raft has links between nodes that can be cut. Use \"locks\": \"raft\".";

/// The errors for outages that these engines or this strategy cannot have.
pub(super) fn errors(
    engine: &Engines,
    strategy: &StrategyCard,
    workload: &BTreeMap<String, u64>,
    faults: &[InjectedFault],
) -> Vec<FieldError> {
    let mut errors = of_store(engine, workload, faults);
    let struck = faults.iter().enumerate().filter(|(_, fault)| fault.kind == FaultKind::CutNode);
    let node_errors = struck.filter_map(|(place, fault)| {
        let why = match strategy.leases {
            true if engine.locks == RAFT => return None,
            true => NO_LINKS.to_owned(),
            false => format!(
                "the strategy {} uses no lock service, so there is no node to cut off.",
                strategy.name
            ),
        };
        let field = format!("hardships[{place}].kind");
        Some(FieldError { message: format!("{field} is \"{}\"; {why}", fault.name()), field })
    });
    errors.extend(node_errors);
    errors
}

fn of_store(engine: &Engines, workload: &BTreeMap<String, u64>, faults: &[InjectedFault]) -> Vec<FieldError> {
    if engine.store != "sqlite" {
        return Vec::new();
    }
    let lasts = workload.get(DATABASE_OUTAGE_SETTING).copied().filter(|ms| *ms > 0);
    let lasts = lasts.map(|ms| {
        let field = format!("workload.{DATABASE_OUTAGE_SETTING}");
        FieldError { message: format!("{field} is {ms}; it must be 0 here: {NO_CONNECTION}"), field }
    });
    let struck = faults.iter().enumerate().filter(|(_, fault)| fault.kind == FaultKind::CutDatabase);
    let struck = struck.map(|(place, fault)| {
        let field = format!("hardships[{place}].kind");
        FieldError {
            message: format!(
                "{field} is \"{}\"; this engine does not support it: {NO_CONNECTION}",
                fault.name()
            ),
            field,
        }
    });
    lasts.into_iter().chain(struck).collect()
}
