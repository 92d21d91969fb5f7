//! Follows the calls between services, and notices when they form a cycle.

use std::collections::BTreeMap;

use script::Failure;

use super::World;
use super::router::Owner;
use crate::file::{Service, failure_at};
use crate::limits::CYCLIC_CALLS_MAX;
use crate::report::doubt::{Doubt, Reason};
use crate::step::ActorId;
use crate::transport::calls::Ends;

impl World {
    /// The calls of this owner on which a callee is at work.
    fn open_calls(&self, owner: Option<Owner>) -> impl Iterator<Item = Ends> {
        let own = self.router.lines().filter(move |(_, line)| line.owner == owner);
        own.filter_map(|(_, line)| line.call()).filter(|call| call.is_open())
    }

    /// The processes that owe an actor an answer.
    pub fn callees_of(&self, actor: ActorId) -> impl Iterator<Item = usize> {
        self.open_calls(Some(Owner::Actor(actor))).map(|call| call.callee)
    }

    /// The processes that wait for those answers.
    pub fn callers_of(&self, actor: ActorId) -> impl Iterator<Item = usize> {
        self.open_calls(Some(Owner::Actor(actor))).map(|call| call.caller)
    }

    /// The doubts about services that have more processes than sessions and callers.
    pub(super) fn idle_processes(&self) -> Vec<Doubt> {
        let doubt = |(index, service): (usize, &Service)| {
            let callers =
                self.cast.callers_of(&self.file, index).len().max(self.file.clients_of(index).count()).max(1);
            let reason = Reason::ProcessNeverCalled { service: service.name.clone(), callers };
            (service.processes > callers).then(|| reason.at(service.launch.command.line))
        };
        self.file.services.iter().enumerate().filter_map(doubt).collect()
    }

    /// A callback is a cycle too, and ends.
    pub(super) fn check_for_endless_calls(&self) -> Result<(), Failure> {
        if self.file.services.is_empty() {
            return Ok(());
        }
        let owners =
            self.router.lines().filter(|(_, line)| line.call().is_some()).map(|(_, line)| line.owner);
        let mut deep = owners.filter(|owner| self.open_calls(*owner).count() >= CYCLIC_CALLS_MAX);
        deep.find_map(|owner| self.cycle_of(owner)).map_or(Ok(()), Err)
    }

    /// Present if a service has called itself, directly or not, and still waits for the answer.
    pub fn cycle_of(&self, owner: Option<Owner>) -> Option<Failure> {
        let mut callees: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for call in self.open_calls(owner) {
            callees
                .entry(self.cast.first_twin(call.caller))
                .or_default()
                .push(self.cast.first_twin(call.callee));
        }
        // What remains leads into a cycle.
        for _ in 0..callees.len() {
            let callers = Vec::from_iter(callees.keys().copied());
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
        let name =
            |process: &usize| self.cast.service(&self.file, *process).map_or("", |service| &service.name);
        let cycle = Vec::from_iter(path[start..].iter().chain([&path[start]]).map(name)).join(" calls ");
        let cause = format!(
            "the calls between the services form a cycle that does not end: {cycle}. Check the URLs in env, or let one \
             of them call {{{{outside}}}} instead"
        );
        Some(failure_at(self.line_of(path[start]), cause))
    }
}
