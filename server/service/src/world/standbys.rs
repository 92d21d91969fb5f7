//! Copies of a worker that wait for their leader's advisory lock.
//!
//! A standby is a worker whose start has not ended. It has no moves. When its leader crashes, the first standby finishes
//! its start, and the crashed process comes back as a standby.

use std::collections::{BTreeMap, BTreeSet};

use script::Failure;

use super::router::Owner;
use super::{Phase, World};
use crate::analysis::access::words;
use crate::step::{Statement, StepBody};
use crate::transport::{ChannelId, Operation, Stage};

#[derive(Default)]
pub struct Standbys {
    /// By process: the shape of the statement with which it asks for the lock.
    waiting: BTreeMap<usize, u64>,
    /// The processes that have polled for work since they started.
    at_work: BTreeSet<usize>,
    has_had_one: bool,
}

/// Whether a statement does nothing but call this function.
fn only_calls(statement: &Statement, function: &str) -> bool {
    let words = BTreeSet::from_iter(words(&statement.source).map(|word| word.to_lowercase()));
    words.contains(function) && !words.contains("from")
}

/// Whether a step has tried to take a session's advisory lock, and has not got it.
pub fn has_lost_election(step: &StepBody) -> bool {
    let StepBody::Statement(statement) = step else { return false };
    let is_false =
        |row: &Vec<Option<String>>| matches!(&row[..], [Some(cell)] if cell == "f" || cell == "false");
    statement.rows.first().is_some_and(is_false) && only_calls(statement, "pg_try_advisory_lock")
}

impl Standbys {
    pub fn contains(&self, process: usize) -> bool {
        self.waiting.contains_key(&process)
    }

    pub fn has_had_one(&self) -> bool {
        self.has_had_one
    }

    /// Whether this is how a standby asks for the lock.
    pub fn is_election(&self, process: usize, operation: Operation) -> bool {
        self.waiting.get(&process) == Some(&operation.shape)
    }

    pub fn add(&mut self, process: usize, operation: Operation) {
        if !self.at_work.contains(&process) {
            self.waiting.insert(process, operation.shape);
            self.has_had_one = true;
        }
    }

    pub fn remove(&mut self, process: usize) {
        self.waiting.remove(&process);
    }

    pub fn note_poll(&mut self, process: usize) {
        self.remove(process);
        self.at_work.insert(process);
    }

    pub fn forget(&mut self, process: usize) {
        self.remove(process);
        self.at_work.remove(&process);
    }
}

impl World {
    /// Finds the workers that wait inside `pg_advisory_lock` for a copy that has finished its start.
    pub(super) async fn notice_standbys(&mut self) -> Result<(), Failure> {
        let is_asking = |id: &ChannelId| {
            let step = self.router.channel(*id).and_then(|channel| channel.borrow().step());
            matches!(step, Some(StepBody::Statement(statement)) if only_calls(&statement, "pg_advisory_lock"))
        };
        let running = self.router.lines().filter(|(_, line)| {
            line.stage() == Stage::Running
                && line.owner == Some(Owner::Unscheduled)
                && self.cast.is_declared(line.process)
        });
        let asking = Vec::from_iter(running.map(|(id, _)| id).filter(is_asking));
        if asking.is_empty() {
            return Ok(());
        }
        for (id, blockers) in self.waits().await?.into_iter().filter(|(id, _)| asking.contains(id)) {
            let is_ready = |id: &ChannelId| {
                self.router.line(*id).is_some_and(|line| self.router.phase(line.process) == Phase::Ready)
            };
            if let Some((line, operation)) = self.router.line(id).zip(self.router.operation(id))
                && blockers.iter().all(is_ready)
            {
                let process = line.process;
                self.router.standbys.add(process, operation);
                self.router.assign(id, Owner::Standby);
            }
        }
        Ok(())
    }

    /// Kills a process and starts it again. If it has a standby, that gets the lock first. Returns the standby.
    pub async fn replace(&mut self, process: usize) -> Result<Option<usize>, Failure> {
        let is_its_standby = |other: &usize| {
            *other != process
                && self.router.standbys.contains(*other)
                && self.cast.first_twin(*other) == self.cast.first_twin(process)
        };
        let standby = self.cast.processes().find(is_its_standby);
        if let Some(standby) = standby {
            self.router.set_phase(standby, Phase::Starting);
        }
        self.kill(process).await?;
        if let Some(standby) = standby {
            self.router.standbys.remove(standby);
            let held = self
                .router
                .lines()
                .filter(|(_, line)| line.process == standby && line.owner == Some(Owner::Standby));
            for id in Vec::from_iter(held.map(|(id, _)| id)) {
                self.router.assign(id, Owner::Unscheduled);
            }
            self.await_ready(standby).await?;
            // The next run must have the first leader again.
            self.needs_restart = true;
        }
        self.spawn(process)?;
        Ok(standby)
    }
}
