//! Looks up what surrounds a step: its transaction, its request or job, and its tokens.

use std::cell::OnceCell;
use std::collections::HashMap;

use typed_index_collections::TiVec;

use super::Evidence;
use super::effects::{self, Effect};
use super::relevance::Relevance;
use super::sql::Sql;
use crate::step::ids::{ActorId, LineNumber, StepId, TransactionId};
use crate::step::rows::RowChange;
use crate::step::{ActorKind, Statement, Step, StepBody, Steps};

/// The most row changes of one statement that are examined.
const CHANGES_MAX: usize = 20;

/// Identifies one attempt of a request, or one job.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct Task {
    pub actor: ActorId,
    pub line: LineNumber,
    pub attempt: u32,
}

impl Task {
    pub(super) fn of(step: &Step) -> Self {
        Self { actor: step.actor, line: step.line, attempt: step.attempt }
    }
}

pub(super) struct History<'a> {
    pub evidence: Evidence<'a>,
    pub steps: &'a Steps,
    pub relevance: Relevance,
    pub effects: Vec<Effect<'a>>,
    pub serial_effects: Vec<Effect<'a>>,
    commits: HashMap<TransactionId, StepId>,
    transactions: HashMap<TransactionId, Vec<StepId>>,
    tasks: HashMap<Task, Vec<StepId>>,
    tokens: TiVec<StepId, OnceCell<Sql>>,
}

impl<'a> History<'a> {
    pub(super) fn new(evidence: &Evidence<'a>) -> Self {
        let steps = evidence.steps;
        let mut transactions: HashMap<TransactionId, Vec<StepId>> = HashMap::new();
        let mut tasks: HashMap<Task, Vec<StepId>> = HashMap::new();
        for (index, step) in steps.iter_enumerated() {
            tasks.entry(Task::of(step)).or_default().push(index);
            if let Some(statement) = step.statement() {
                transactions.entry(statement.transaction).or_default().push(index);
            }
        }
        Self {
            evidence: *evidence,
            steps,
            relevance: Relevance::new(evidence),
            effects: effects::of(steps),
            serial_effects: effects::of(evidence.serial_steps),
            commits: effects::commits(steps),
            transactions,
            tasks,
            tokens: steps.iter().map(|_| OnceCell::new()).collect(),
        }
    }

    pub(super) fn statement(&self, step: StepId) -> Option<&'a Statement> {
        self.steps.get(step)?.statement()
    }

    /// The row changes of a step, up to `CHANGES_MAX`.
    pub(super) fn changes(&self, step: StepId) -> &'a [RowChange] {
        let all = self.statement(step).map_or(&[][..], |statement| &statement.changes);
        &all[..all.len().min(CHANGES_MAX)]
    }

    /// The step's tokenized SQL, which is empty unless the step is a statement.
    pub(super) fn sql(&self, step: StepId) -> &Sql {
        self.tokens[step]
            .get_or_init(|| Sql::new(self.statement(step).map_or("", |statement| &statement.source)))
    }

    pub(super) fn error_code(&self, step: StepId) -> Option<&'a str> {
        Some(&self.statement(step)?.error.as_ref()?.code)
    }

    pub(super) fn actor(&self, step: StepId) -> ActorId {
        self.steps[step].actor
    }

    pub(super) fn name(&self, step: StepId) -> &'a str {
        self.evidence.actors.get(self.actor(step)).map_or("", |actor| &actor.name)
    }

    /// The name of the crashed service, if the step is a crash and the test has several services.
    pub(crate) fn crashed_service(&self, step: StepId) -> Option<&str> {
        super::transcript::crashed_service(self.evidence.actors, &self.steps[step])
    }

    pub(super) fn kind(&self, step: StepId) -> ActorKind {
        self.evidence.actors.get(self.actor(step)).map_or(ActorKind::Client, |actor| actor.kind)
    }

    /// The step that committed the statement's transaction.
    pub(super) fn commit(&self, step: StepId) -> Option<StepId> {
        self.commits.get(&self.statement(step)?.transaction).copied()
    }

    /// The steps of the statement's transaction.
    pub(super) fn transaction(&self, step: StepId) -> &[StepId] {
        let steps = self.statement(step).and_then(|statement| self.transactions.get(&statement.transaction));
        steps.map_or(&[], Vec::as_slice)
    }

    /// All steps of the request attempt or job that `step` belongs to.
    pub(super) fn task(&self, step: StepId) -> &[StepId] {
        self.tasks.get(&Task::of(&self.steps[step])).map_or(&[], Vec::as_slice)
    }

    /// The steps after `step` in the same request attempt or job.
    pub(super) fn after(&self, step: StepId) -> &[StepId] {
        let task = self.task(step);
        &task[task.partition_point(|other| *other <= step)..]
    }

    /// Whether the job of `step` has no effect, and has the steps and results of the job directly before it.
    pub(crate) fn is_repeated_job(&self, step: StepId) -> bool {
        let job = self.task(step);
        let Some(previous) = self.steps[..job[0]].last_key() else { return false };
        let earlier = self.task(previous);
        let is_uninterrupted = earlier[0] + 2 * job.len() == job[job.len() - 1] + 1;
        let is_repeat = |(first, again): (&StepId, &StepId)| {
            !self.is_effect(*again) && is_same_with_result(&self.steps[*first].body, &self.steps[*again].body)
        };
        self.actor(previous) == self.actor(step)
            && earlier.len() == job.len()
            && is_uninterrupted
            && earlier.iter().zip(job).all(is_repeat)
    }

    pub(crate) fn has_fault(&self) -> bool {
        self.steps.iter().any(|step| step.body.is_injected_fault())
    }

    /// Whether the step is a call, a publish, or a write that was committed.
    pub(crate) fn is_effect(&self, step: StepId) -> bool {
        self.steps[step].body.is_outgoing() || !self.changes(step).is_empty() && self.commit(step).is_some()
    }
}

/// Whether two steps are the same statement, or the same Redis command that changed nothing, with the same result.
fn is_same_with_result(first: &StepBody, again: &StepBody) -> bool {
    match (first, again) {
        (StepBody::Statement(first), StepBody::Statement(again)) => {
            (&first.sql, &first.rows, first.row_count, &first.error)
                == (&again.sql, &again.rows, again.row_count, &again.error)
        }
        (StepBody::Command(first), StepBody::Command(again)) => {
            again.changes.is_empty() && (&first.text, &first.reply) == (&again.text, &again.reply)
        }
        _ => false,
    }
}
