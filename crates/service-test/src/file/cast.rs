//! Assigns ids to the processes and actors of a test.
//!
//! Processes are ordered: service instances, worker instances, the setup command. Actors are ordered:
//! sessions, one background worker per process, `[[after]]`.

use std::rc::Rc;

use typed_index_collections::TiVec;

use crate::file::{Launch, Parts, Service, Worker, name_of_copy, template};
use crate::step::ids::{ActorId, Ids, LineNumber, ProcessId, ServiceId};
use crate::step::{AFTER, Actor, ActorKind, BACKGROUND};

/// What a process runs. The order of these values is that of the processes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Program {
    Service(ServiceId),
    /// The `[[worker]]` at this position of the test file.
    Worker(usize),
}

#[derive(Clone, Default)]
pub(crate) struct Cast {
    pub actors: Rc<TiVec<ActorId, Actor>>,
    /// The actor of the first process's background work. All earlier actors are sessions.
    first_worker: ActorId,
    /// The first process that runs a `[[worker]]`. All earlier ones run a service.
    first_declared: ProcessId,
    programs: Rc<TiVec<ProcessId, Program>>,
    /// The names of the services. Empty unless there are several services.
    service_names: Rc<TiVec<ServiceId, String>>,
    /// The test file line of each process's command.
    lines: Rc<TiVec<ProcessId, LineNumber>>,
}

impl Cast {
    pub(crate) fn of(file: &Parts) -> Self {
        let of_services =
            file.services.iter_enumerated().flat_map(|(id, it)| vec![Program::Service(id); it.processes]);
        let of_workers =
            file.workers.iter().enumerate().flat_map(|(index, it)| vec![Program::Worker(index); it.copies]);
        let service_names = file.services.iter().map(|service| service.name.clone());
        let mut cast = Self {
            first_worker: file.sessions.next_key(),
            first_declared: ProcessId::new(of_services.clone().count()),
            programs: Rc::new(of_services.chain(of_workers).collect()),
            service_names: Rc::new(service_names.filter(|_| file.services.len() > 1).collect()),
            ..Self::default()
        };
        let mut actors = TiVec::new();
        for (index, session) in file.sessions.iter_enumerated() {
            let program = file.program(index);
            let kind = if program.is_message { ActorKind::Delivery } else { ActorKind::Client };
            let process = cast.process_for(file, index, program.requests[0].service);
            actors.push(Actor { name: session.name.clone(), kind, process });
        }
        let background = file.services.iter().flat_map(|service| background_names(file, service));
        let copies =
            file.workers.iter().flat_map(|worker| (0..worker.copies).map(move |copy| worker.name_of(copy)));
        for (name, process) in background.chain(copies).zip(cast.processes()) {
            actors.push(Actor { name, kind: ActorKind::Worker, process });
        }
        actors.push(Actor { name: AFTER.into(), kind: ActorKind::After, process: ProcessId::FIRST });
        cast.actors = actors.into();
        let lines = cast.processes_with_setup().map(|process| cast.launch(file, process).command.line);
        cast.lines = Rc::new(lines.collect());
        cast
    }

    /// All service and worker processes, excluding the setup command.
    pub(crate) fn processes(&self) -> Ids<ProcessId> {
        self.setup_process().earlier()
    }

    pub(crate) fn processes_with_setup(&self) -> Ids<ProcessId> {
        ProcessId::FIRST.through(self.setup_process())
    }

    pub(crate) fn setup_process(&self) -> ProcessId {
        self.programs.next_key()
    }

    pub(crate) fn processes_of(&self, service: ServiceId) -> Ids<ProcessId> {
        let program = Program::Service(service);
        let first = self.programs.partition_point(|own| *own < program);
        first.until(self.programs.partition_point(|own| *own <= program))
    }

    pub(crate) fn first_instance(&self, service: ServiceId) -> ProcessId {
        self.instance_in_turn(service, 0)
    }

    /// The instance of a service whose turn it is, if the instances take turns.
    fn instance_in_turn(&self, service: ServiceId, turn: usize) -> ProcessId {
        self.processes_of(service).cycle().nth(turn).unwrap_or_default()
    }

    /// The instances of all services.
    pub(crate) fn service_processes(&self) -> Ids<ProcessId> {
        self.first_declared.earlier()
    }

    /// The copies of all `[[worker]]`s.
    pub(crate) fn declared_processes(&self) -> Ids<ProcessId> {
        self.first_declared.until(self.setup_process())
    }

    /// Whether a process is an instance of a service.
    pub(crate) fn is_service(&self, process: ProcessId) -> bool {
        process < self.first_declared
    }

    /// The process of a service that gets an actor's requests.
    pub(crate) fn process_for(&self, file: &Parts, actor: ActorId, service: ServiceId) -> ProcessId {
        let turn = file.clients_of(service).position(|session| session == actor).unwrap_or(0);
        self.instance_in_turn(service, turn)
    }

    /// The processes that are given the address of a service.
    pub(crate) fn callers_of(&self, file: &Parts, service: ServiceId) -> Vec<ProcessId> {
        let addresses = template::addresses_of(&file.services[service].name);
        let calls = |process: &ProcessId| {
            self.launch(file, *process).placeholders().any(|name| addresses.contains(&name))
        };
        self.processes().filter(calls).collect()
    }

    /// The instance of `service` that handles calls from the process `caller`, assigned round-robin.
    pub(crate) fn callee_for(&self, file: &Parts, caller: ProcessId, service: ServiceId) -> ProcessId {
        let turn = self.callers_of(file, service).iter().position(|process| *process == caller).unwrap_or(0);
        self.instance_in_turn(service, turn)
    }

    /// The actor that does a process's background work.
    pub(crate) fn worker_in(&self, process: ProcessId) -> ActorId {
        self.first_worker + process.get()
    }

    pub(crate) fn sessions(&self) -> Ids<ActorId> {
        self.first_worker.earlier()
    }

    pub(crate) fn is_session(&self, actor: ActorId) -> bool {
        actor < self.first_worker
    }

    pub(crate) fn workers(&self) -> Ids<ActorId> {
        self.first_worker.until(self.after())
    }

    /// The test file line that defines a process's command.
    pub(crate) fn line_of(&self, process: ProcessId) -> LineNumber {
        self.lines[process]
    }

    /// The test file line for errors not tied to one process: the only command's line, or else 1.
    pub(crate) fn line_of_system(&self) -> LineNumber {
        let first = self.line_of(ProcessId::FIRST);
        if self.lines.iter().all(|line| *line == first) { first } else { LineNumber::FIRST }
    }

    pub(crate) fn after(&self) -> ActorId {
        self.actors.next_key() - 1
    }

    /// Whether a process runs a `[[worker]]`.
    pub(crate) fn is_declared(&self, process: ProcessId) -> bool {
        (self.first_declared..self.setup_process()).contains(&process)
    }

    /// Returns the `[[worker]]` that a process runs, or `None` if it is not a worker process.
    pub(crate) fn declared_worker<'a>(&self, file: &'a Parts, process: ProcessId) -> Option<&'a Worker> {
        let Program::Worker(worker) = self.programs.get(process)? else { return None };
        Some(&file.workers[*worker])
    }

    /// Returns the service that a process runs, or `None` if it is not a service process.
    pub(crate) fn service<'a>(&self, file: &'a Parts, process: ProcessId) -> Option<&'a Service> {
        Some(&file.services[self.service_of(process)?])
    }

    fn service_of(&self, process: ProcessId) -> Option<ServiceId> {
        let Program::Service(service) = self.programs.get(process)? else { return None };
        Some(*service)
    }

    /// The name of a process's service, or `None` unless the test has several services.
    pub(crate) fn service_name(&self, process: ProcessId) -> Option<&str> {
        self.service_names.get(self.service_of(process)?).map(String::as_str)
    }

    /// Returns the first instance of the service or worker that `process` runs.
    pub(crate) fn first_twin(&self, process: ProcessId) -> ProcessId {
        let is_twin = |other: &ProcessId| self.programs.get(*other) == self.programs.get(process);
        self.processes().find(is_twin).unwrap_or_default()
    }

    /// Whether two processes run the same service or `[[worker]]`.
    pub(crate) fn are_twins(&self, one: ProcessId, other: ProcessId) -> bool {
        self.first_twin(one) == self.first_twin(other)
    }

    /// Whether another process runs the same command.
    pub(crate) fn has_twin(&self, process: ProcessId) -> bool {
        self.processes().any(|other| other != process && self.are_twins(other, process))
    }

    /// Returns advice on how to edit the test file to run a second instance of this process.
    pub(crate) fn way_to_a_twin(&self, file: &Parts, process: ProcessId) -> &'static str {
        let Some(service) = self.service_of(process) else {
            return "set copies = 2 in its [[worker]]";
        };
        if file.clients_of(service).count().max(self.callers_of(file, service).len()) > 1 {
            "set processes = 2 in that service"
        } else if file.is_called(service) || file.requests().any(|request| request.service == service) {
            "send that service requests from two sessions, and give it processes = 2"
        } else {
            "declare that service as a [[worker]] with copies = 2, without the keys ready and processes"
        }
    }

    /// How a process is started. The setup's command has the environment of the first process.
    pub(crate) fn launch<'a>(&self, file: &'a Parts, process: ProcessId) -> &'a Launch {
        match (self.declared_worker(file, process), self.service(file, process)) {
            (Some(worker), _) => &worker.launch,
            (None, Some(service)) => &service.launch,
            // The recursion ends, because process 0 is always a service or a worker.
            (None, None) => self.launch(file, ProcessId::FIRST),
        }
    }

    /// Describes a process for error messages, such as "the worker billing".
    pub(crate) fn title(&self, process: ProcessId) -> String {
        if let Some(name) = self.service_name(process) {
            format!("the service {name}")
        } else if self.is_service(process) {
            "the service".into()
        } else if process < self.setup_process() {
            format!("the worker {}", self.actors[self.worker_in(process)].name)
        } else {
            "the setup's command".into()
        }
    }
}

/// The display names for the background work of a service's processes, such as `background-2`.
fn background_names(file: &Parts, service: &Service) -> Vec<String> {
    let copies = 0..service.processes;
    if file.services.len() == 1 {
        let name =
            |copy| if copy == 0 { BACKGROUND.to_owned() } else { format!("{BACKGROUND}-{}", copy + 1) };
        return copies.map(name).collect();
    }
    let is_taken = |name: &str| {
        let of_workers = file.workers.iter().flat_map(|it| (0..it.copies).map(|copy| it.name_of(copy)));
        let mut others = file.sessions.iter().map(|session| session.name.clone()).chain(of_workers);
        name == AFTER || others.any(|other| other == name)
    };
    let names = copies.map(|copy| name_of_copy(&service.name, copy, service.processes));
    names.map(|name| if is_taken(&name) { format!("{name}-{BACKGROUND}") } else { name }).collect()
}
