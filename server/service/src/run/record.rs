//! What is needed to judge, to show and to repeat a run.

use std::collections::BTreeMap;
use std::time::SystemTime;

use script::{Failure, InvariantResult, InvariantValue, Table};
use serde_json::Value as Json;

use super::clock::{Passage, Postponed};
use super::leases::Claim;
use super::{Action, Choice, RequestId, Variation};
use crate::analysis::compare::Ended;
use crate::report::Output;
use crate::report::doubt::{Doubt, Doubts, Status};
use crate::report::secrets::Secrets;
use crate::step::{Actor, ActorId, Step, StepBody, times};
use crate::world::World;

/// Why a run did not come to its end.
#[derive(Debug, Clone)]
pub enum Abort {
    /// An actor was silent, or waited, for too long.
    Stall { doubt: Doubt, process: usize },
    /// A process ended by itself.
    Exit(String),
}

/// What became of a request, over all its attempts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Answer {
    /// The last one.
    pub status: Status,
    /// Its committed writes and its calls.
    pub effects: u32,
    /// A fault made the client send it again.
    pub was_resent: bool,
    /// The path that it was redirected to.
    pub location: Option<String>,
}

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
    /// A hash of the shapes of its steps.
    pub shapes: u64,
    pub answers: BTreeMap<RequestId, Answer>,
    pub invariants: Vec<InvariantResult>,
    pub values: Vec<InvariantValue>,
    /// The changed rows, if they were wanted or something is broken.
    pub ended: Option<Ended>,
    /// The tables that changed, if something is broken.
    pub tables: Vec<Table>,
    /// Its calls and its publishes.
    pub calls: usize,
    pub output: Vec<Output>,
    pub secrets: Secrets,
    /// Why it proves nothing if it is right.
    pub doubts: Doubts,
    /// Why it proves nothing if it is wrong.
    pub excuses: Doubts,
    pub abort: Option<Abort>,
    /// A capture found nothing in a response with 2xx.
    pub failed_capture: Option<Failure>,
    pub passages: Vec<Passage>,
    /// The step in which rows first got older.
    pub first_aging: Option<usize>,
    pub postponed: Option<Postponed>,
    pub claims: Vec<Claim>,
    /// The consumers of Kafka that took a partition over without a step for the assignment, each with its next step.
    pub silent_takeovers: BTreeMap<ActorId, usize>,
    /// It has made more calls than any run without a fault, which later work cannot undo.
    pub has_done_too_much: bool,
    pub has_fault: bool,
    /// It committed changed rows, or called out.
    pub has_effect: bool,
    /// A job committed a write, and then did more.
    pub has_claim: bool,
    /// The work of two actors overlapped.
    pub is_concurrent: bool,
    /// It was made without the scheduler.
    pub is_burst: bool,
    /// The server chose among several waiters, or the victim of a deadlock.
    pub was_contended: bool,
    /// It woke a waiter before one that had waited longer, or chose a victim that had not closed the cycle.
    pub was_unusual: bool,
    pub(super) began: SystemTime,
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
        Self {
            variation: variation.clone(),
            actors,
            steps: Vec::new(),
            move_of_step: Vec::new(),
            moves: Vec::new(),
            shapes: 0,
            answers: BTreeMap::new(),
            invariants: Vec::new(),
            values: Vec::new(),
            ended: None,
            tables: Vec::new(),
            calls: 0,
            output: Vec::new(),
            secrets: world.secrets.clone(),
            doubts: Doubts::default(),
            excuses: Doubts::default(),
            abort: None,
            failed_capture: None,
            passages: Vec::new(),
            first_aging: None,
            postponed: None,
            claims: Vec::new(),
            silent_takeovers: BTreeMap::new(),
            has_done_too_much: false,
            has_fault: false,
            has_effect: false,
            has_claim: false,
            is_concurrent: false,
            is_burst: false,
            was_contended: false,
            was_unusual: false,
            began: times::now(),
            responses: Vec::new(),
            server_error: None,
            batches: Vec::new(),
            lease_tables: Vec::new(),
        }
    }

    /// Returns the step's index.
    pub(super) fn add(&mut self, step: Step) -> usize {
        self.has_fault |= matches!(&step.body, StepBody::Fault(fault) if fault.is_injected());
        self.steps.push(step);
        self.move_of_step.push(self.moves.len().saturating_sub(1));
        self.steps.len() - 1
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

    /// Whether an actor had sent several operations at once, and a later one went first.
    pub fn has_swapped_own_steps(&self) -> bool {
        self.moves.iter().any(|choice| matches!(choice.action, Action::Release(_)) && choice.rank > 0)
    }

    /// Whether it needs neither overlapping work nor a fault.
    pub fn is_serial(&self) -> bool {
        !self.is_concurrent && !self.has_fault
    }
}
