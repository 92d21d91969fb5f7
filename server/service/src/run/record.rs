//! The record of a run: plain data with which it is judged, shown and repeated.

use std::collections::BTreeMap;
use std::time::SystemTime;

use script::{Failure, InvariantResult, InvariantValue, Table};
use serde_json::Value as Json;

use super::clock::{DeadlineKind, Passage, Postponed};
use super::leases::Claim;
use super::{Action, Choice, RequestId, Variation};
use crate::analysis::compare::Ended;
use crate::analysis::explain::Blocker;
use crate::report::Output;
use crate::report::doubt::{Doubt, Doubts, Status};
use crate::report::secrets::Secrets;
use crate::step::{Actor, ActorId, Statement, Step, StepBody, times};
use crate::world::World;

/// Why a run did not come to its end.
#[derive(Debug, Clone)]
pub enum Abort {
    /// An actor was silent, or waited, for too long.
    Stall { doubt: Doubt, process: usize },
    /// A process ended by itself.
    Exit(String),
    /// Actors wait for each other's locks, and none gives up. The text says who waits for what.
    Deadlock(String),
}

/// The outcome of a request, over all its attempts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Answer {
    /// The status of the last attempt.
    pub status: Status,
    /// The number of committed writes and calls.
    pub effects: u32,
    /// A fault made the client send the request again.
    pub was_resent: bool,
    /// The path that the request was redirected to.
    pub location: Option<String>,
}

#[derive(Default)]
pub struct Record {
    pub variation: Variation,
    pub actors: Vec<Actor>,
    pub steps: Vec<Step>,
    /// For each step: the index of the move that made it.
    pub move_of_step: Vec<usize>,
    pub moves: Vec<Choice>,
    /// The steps that ran a whole transaction of several statements.
    pub batches: Vec<usize>,
    /// The tables of the leases that expired, also if a lock kept a row from getting older.
    pub lease_tables: Vec<u32>,
    /// A hash of the shapes of the run's steps.
    pub shapes: u64,
    pub answers: BTreeMap<RequestId, Answer>,
    pub invariants: Vec<InvariantResult>,
    pub values: Vec<InvariantValue>,
    /// The changed rows, if they were wanted or something is broken.
    pub ended: Option<Ended>,
    /// The tables that changed, if something is broken.
    pub tables: Vec<Table>,
    /// The number of calls and publishes.
    pub calls: usize,
    pub output: Vec<Output>,
    pub secrets: Secrets,
    /// Why the run proves nothing if it is right.
    pub doubts: Doubts,
    /// Why the run proves nothing if it is wrong.
    pub excuses: Doubts,
    pub abort: Option<Abort>,
    /// A capture found nothing in a response with 2xx.
    pub failed_capture: Option<Failure>,
    pub passages: Vec<Passage>,
    /// The step in which rows first got older.
    pub first_aging: Option<usize>,
    pub postponed: Option<Postponed>,
    pub claims: Vec<Claim>,
    /// The row that was seen to block a worker's queue.
    pub blocker: Option<Blocker>,
    /// At the end, a poll still returned a row with which its worker did nothing.
    pub has_ignored_row: bool,
    /// The consumers of Kafka that took a partition over without a step for the assignment, each with its next step.
    pub silent_takeovers: BTreeMap<ActorId, usize>,
    /// The run has made more calls than any run without a fault, which later work cannot undo.
    pub has_done_too_much: bool,
    pub has_fault: bool,
    /// The run committed changed rows, or called out.
    pub has_effect: bool,
    /// A job committed a write, and then did more.
    pub has_claim: bool,
    /// The work of two actors overlapped.
    pub is_concurrent: bool,
    /// The run was made without the scheduler.
    pub is_burst: bool,
    /// The server chose among several waiters, or the victim of a deadlock.
    pub was_contended: bool,
    /// The server woke a waiter before one that had waited longer, or chose a victim that had not closed the cycle.
    pub was_unusual: bool,
    pub(super) began: Option<SystemTime>,
    /// Present if an invariant was false at the horizon's checkpoint.
    pub(super) wrong_before_deadline: Option<Doubt>,
    /// The rows of `interleave.responses`.
    pub(super) responses: Vec<Json>,
    /// The first 5xx that is not allowed, or request without a response.
    pub(super) server_error: Option<String>,
}

impl Record {
    pub(super) fn new(world: &World, variation: &Variation) -> Self {
        let mut actors = world.cast.actors.to_vec();
        if variation.shares_one_process {
            for actor in &mut actors[..world.cast.sessions] {
                actor.process = world.cast.first_twin(actor.process);
            }
        }
        let (variation, secrets) = (variation.clone(), world.secrets.clone());
        Self { variation, actors, secrets, began: Some(times::now()), ..Self::default() }
    }

    /// Returns the step's index.
    pub(super) fn add(&mut self, step: Step) -> usize {
        self.has_fault |= matches!(&step.body, StepBody::Fault(fault) if fault.is_injected());
        self.steps.push(step);
        self.move_of_step.push(self.moves.len().saturating_sub(1));
        self.steps.len() - 1
    }

    pub(super) fn statement_mut(&mut self, step: usize) -> Option<&mut Statement> {
        if let StepBody::Statement(statement) = &mut self.steps[step].body { Some(statement) } else { None }
    }

    pub(super) fn count_passages(&self, kind: DeadlineKind) -> usize {
        self.passages.iter().filter(|passage| passage.deadline.kind == kind).count()
    }

    /// Present if an actor made no progress.
    pub fn stall(&self) -> Option<&Doubt> {
        match &self.abort {
            Some(Abort::Stall { doubt, .. }) => Some(doubt),
            _ => None,
        }
    }

    /// Drops the steps from `first` on, and their moves.
    pub(super) fn truncate(&mut self, first: usize) {
        if let Some(first_move) = self.move_of_step.get(first) {
            self.moves.truncate(*first_move);
        }
        self.steps.truncate(first);
        self.move_of_step.truncate(first);
    }

    /// The shapes of an actor's moves.
    pub(super) fn shapes_of(&self, actor: ActorId) -> impl Iterator<Item = u64> {
        self.moves.iter().filter(move |choice| choice.actor() == actor).map(|choice| choice.offered.shape)
    }

    pub fn breaks_an_invariant(&self) -> bool {
        self.invariants.iter().any(|invariant| !invariant.holds())
    }

    pub fn has_outage(&self) -> bool {
        self.moves.iter().any(|choice| matches!(choice.action, Action::Outage(..)))
    }

    /// Whether an actor had sent several operations at once, and a later one went first.
    pub fn has_swapped_own_steps(&self) -> bool {
        self.moves.iter().any(|choice| matches!(choice.action, Action::Release(_)) && choice.rank > 0)
    }

    /// Whether the run needs neither overlapping work nor a fault.
    pub fn is_serial(&self) -> bool {
        !self.is_concurrent && !self.has_fault
    }
}
