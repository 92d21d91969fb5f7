//! Detects misconfigured calls between services: endless call cycles, and processes that are never called.

use std::collections::BTreeMap;

use sql_check::Failure;

use super::router::{Owner, Router};
use crate::file::cast::Cast;
use crate::file::{Parts, Service, failure_at};
use crate::limits::CYCLIC_CALLS_MAX;
use crate::report::doubt::{Doubt, Reason};
use crate::step::ids::{ProcessId, ServiceId};

/// Reports each service that has more processes than clients or callers, so that some get no request.
pub(crate) fn idle_processes(file: &Parts, cast: &Cast) -> Vec<Doubt> {
    let doubt = |(index, service): (ServiceId, &Service)| {
        let callers = cast.callers_of(file, index).len().max(file.clients_of(index).count()).max(1);
        let reason = Reason::ProcessNeverCalled { service: service.name.clone(), callers };
        (service.processes > callers).then(|| reason.at(service.launch.command.line))
    };
    file.services.iter_enumerated().filter_map(doubt).collect()
}

/// Fails if service calls form a cycle and nest too deeply. A callback is a cycle too, but a finite one.
pub(crate) fn check_for_endless_calls(file: &Parts, cast: &Cast, router: &Router) -> Result<(), Failure> {
    if file.services.is_empty() {
        return Ok(());
    }
    let owners = router.lines().filter(|(_, line)| line.call().is_some()).map(|(_, line)| line.owner);
    let mut deep = owners.filter(|owner| router.open_calls(*owner).count() >= CYCLIC_CALLS_MAX);
    deep.find_map(|owner| cycle_of(file, cast, router, owner)).map_or(Ok(()), Err)
}

/// Returns an error that names the cycle, if the unanswered service calls of `owner` form one.
pub(crate) fn cycle_of(file: &Parts, cast: &Cast, router: &Router, owner: Option<Owner>) -> Option<Failure> {
    let mut callees: BTreeMap<ProcessId, Vec<ProcessId>> = BTreeMap::new();
    for call in router.open_calls(owner) {
        callees.entry(cast.first_twin(call.caller)).or_default().push(cast.first_twin(call.callee));
    }
    // Prune callers that lead only to dead ends. Every remaining caller leads into a cycle.
    for _ in 0..callees.len() {
        let callers: Vec<_> = callees.keys().copied().collect();
        callees.retain(|_, next| {
            next.retain(|callee| callers.contains(callee));
            !next.is_empty()
        });
    }
    let mut path = vec![*callees.keys().next()?];
    let start = loop {
        let next = *callees.get(path.last()?)?.first()?;
        match path.iter().position(|process| *process == next) {
            Some(start) => break start,
            None => path.push(next),
        }
    };
    let name = |process: &ProcessId| cast.service(file, *process).map_or("", |service| &service.name);
    let cycle = path[start..].iter().chain([&path[start]]).map(name).collect::<Vec<_>>().join(" calls ");
    let cause = format!(
        "the calls between the services form a cycle that does not end: {cycle}. Check the URLs in env, or let one \
             of them call {{{{outside}}}} instead"
    );
    Some(failure_at(cast.line_of(path[start]), cause))
}
