//! Numbers the processes and the actors of a test.
//!
//! The processes are those of the service, the copies of the workers, and last the setup's command. The actors are the
//! sessions, a worker for each process, and last `[[after]]`.

use std::rc::Rc;

use crate::file::{Launch, Parts, Worker};
use crate::step::{AFTER, Actor, ActorId, ActorKind, BACKGROUND};

#[derive(Clone)]
pub struct Cast {
    pub actors: Rc<[Actor]>,
    pub sessions: usize,
    pub service_processes: usize,
    /// For each process after those of the service: the index of its `[[worker]]`.
    workers: Rc<[usize]>,
}

impl Cast {
    pub fn of(file: &Parts) -> Self {
        let service_processes = file.service.as_ref().map_or(0, |_| file.service_processes().max(1));
        let mut actors = Vec::new();
        for (index, session) in file.sessions.iter().enumerate() {
            let is_message = file.program(index).is_message;
            let kind = if is_message { ActorKind::Delivery } else { ActorKind::Client };
            actors.push(Actor { name: session.name.clone(), kind, process: file.process_of(index) });
        }
        let background = (0..service_processes).map(|process| match process {
            0 => BACKGROUND.to_owned(),
            _ => format!("{BACKGROUND}-{}", process + 1),
        });
        let copies =
            file.workers.iter().flat_map(|worker| (0..worker.copies).map(move |copy| worker.name_of(copy)));
        let workers = background.chain(copies).zip(0..);
        actors.extend(workers.map(|(name, process)| Actor { name, kind: ActorKind::Worker, process }));
        actors.push(Actor { name: AFTER.into(), kind: ActorKind::After, process: 0 });
        let workers = file.workers.iter().enumerate().flat_map(|(index, worker)| vec![index; worker.copies]);
        Self {
            actors: actors.into(),
            sessions: file.sessions.len(),
            service_processes,
            workers: workers.collect(),
        }
    }

    /// Those of the service and the workers.
    pub fn processes(&self) -> std::ops::Range<usize> {
        0..self.setup_process()
    }

    pub fn setup_process(&self) -> usize {
        self.service_processes + self.workers.len()
    }

    /// The actor that does a process's background work.
    pub fn worker_in(&self, process: usize) -> ActorId {
        self.sessions + process
    }

    pub fn after(&self) -> ActorId {
        self.actors.len() - 1
    }

    /// Whether a process runs a `[[worker]]`.
    pub fn is_declared(&self, process: usize) -> bool {
        (self.service_processes..self.setup_process()).contains(&process)
    }

    /// None for a process of the service.
    pub fn declared_worker<'a>(&self, file: &'a Parts, process: usize) -> Option<&'a Worker> {
        let index = self.workers.get(process.checked_sub(self.service_processes)?)?;
        file.workers.get(*index)
    }

    /// The first process that runs the same command.
    pub fn first_twin(&self, process: usize) -> usize {
        let Some(own) = process.checked_sub(self.service_processes).and_then(|copy| self.workers.get(copy))
        else {
            return 0;
        };
        self.service_processes + self.workers.iter().position(|worker| worker == own).unwrap_or(0)
    }

    /// Whether another process runs the same command.
    pub fn has_twin(&self, process: usize) -> bool {
        self.processes().any(|other| other != process && self.first_twin(other) == self.first_twin(process))
    }

    /// How a process is started. The setup's command has the environment of the first process.
    pub fn launch<'a>(&self, file: &'a Parts, process: usize) -> &'a Launch {
        match (self.declared_worker(file, process), &file.service) {
            (Some(worker), _) => &worker.launch,
            (None, Some(service)) => &service.launch,
            // A file without a service has a worker.
            (None, None) => &file.workers[0].launch,
        }
    }

    /// As a message names a process.
    pub fn title(&self, process: usize) -> String {
        if process < self.service_processes {
            "the service".into()
        } else if process < self.setup_process() {
            format!("the worker {}", self.actors[self.worker_in(process)].name)
        } else {
            "the setup's command".into()
        }
    }
}
