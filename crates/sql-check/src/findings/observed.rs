//! A finished run, and what the database holds after it.

use super::{DEADLOCKS, lock_order, values};
use crate::harness::Harness;
use crate::run::defaults::Defaults;
use crate::run::{Run, session_of};
use crate::session::{Session, Unit};
use crate::syntax::Parts;
use crate::syntax::assumptions::Assumption;
use crate::syntax::program::Operation;
use crate::syntax::statement::Statement;
use crate::{Failure, InvariantResult, InvariantValue, ScriptError, Step, StepError, Table};

const LOCK_TIMEOUT: &str = "55P03";

/// An error that ended a session.
#[derive(Debug, Clone)]
pub(crate) struct Uncaught {
    pub session: usize,
    pub line: usize,
    /// The index of its step; none for a `\retry` with no attempt left.
    pub step: Option<usize>,
    pub error: StepError,
}

impl Uncaught {
    fn of(run: &Run<'_, '_>, session: &Session<'_>) -> Option<Self> {
        // A session that has run through is behind its last operation.
        let stopped_at = session.program.operations.get(session.counter).filter(|_| session.has_ended())?;
        if let Operation::Retry(place) = stopped_at {
            let error = run.errors.iter().find(|error| error.code == "retry")?.clone();
            return Some(Self { session: session.index, line: place.line, step: None, error });
        }
        let name = &run.harness.script.sessions[session.index].name;
        // A write whose `\gset` failed has committed since.
        let mut steps = run.steps.iter().enumerate();
        let (index, last) = steps.rfind(|(_, step)| step.session == *name && step.error.is_some())?;
        Some(Self { session: session.index, line: last.line, step: Some(index), error: last.error.clone()? })
    }
}

/// What is left of a run.
#[derive(Clone)]
pub(crate) struct Finished {
    pub steps: Vec<Step>,
    pub choices: Vec<usize>,
    pub units: Vec<Unit>,
    /// Errors that belong to no step.
    pub errors: Vec<StepError>,
    pub uncaught: Vec<Uncaught>,
    pub had_several_waiters: bool,
    pub defaults: Defaults,
    /// The sessions that have committed a change.
    pub writers: Vec<usize>,
    /// A line of the second unit of a session, if one ran several.
    pub second_unit: Option<usize>,
    /// The first step that tried its lock late. Such a run has no choices, because they would not repeat it.
    pub late_lock: Option<usize>,
    /// A late lock has led to an error that a statement which does not wait cannot have.
    pub is_unreal: bool,
}

impl Finished {
    pub(crate) fn of(run: Run<'_, '_>) -> Self {
        let uncaught = run.sessions.iter().filter_map(|session| Uncaught::of(&run, session)).collect();
        let writers = run.sessions.iter().filter(|session| session.has_committed_change);
        let writers = writers.map(|session| session.index).collect();
        let second_unit = run.sessions.iter().find_map(Session::second_unit_line);
        let Run { harness, steps, mut choices, units, errors, had_several_waiters, defaults, .. } = run;
        let is_late = |step: &Step| {
            harness.delays_locks
                && step.waits_for.is_some()
                && statement_of(harness.script, step).is_some_and(|one| harness.model.has_late_lock(one))
        };
        let late_lock = steps.iter().position(is_late);
        let mut codes = steps.iter().filter_map(|step| Some(step.error.as_ref()?.code.as_str()));
        let is_unreal =
            late_lock.is_some() && codes.any(|code| DEADLOCKS.contains(&code) || code == LOCK_TIMEOUT);
        if late_lock.is_some() {
            choices.clear();
        }
        Self {
            steps,
            choices,
            units,
            errors,
            uncaught,
            had_several_waiters,
            defaults,
            writers,
            second_unit,
            late_lock,
            is_unreal,
        }
    }

    /// The first step that was the victim of a deadlock, with its error.
    pub(crate) fn deadlock(&self) -> Option<(usize, &StepError)> {
        let steps = self.steps.iter().enumerate();
        let mut errors = steps.filter_map(|(index, step)| Some((index, step.error.as_ref()?)));
        errors.find(|(_, error)| DEADLOCKS.contains(&error.code.as_str()))
    }

    /// The session of a step, in a run with the scheduler.
    pub(crate) fn mover(&self, step: usize) -> usize {
        session_of(self.choices[step])
    }

    /// Smaller is easier to read: one that can be replayed, then one that needs no race, then few steps, then few context
    /// switches, then the usual victims.
    pub(crate) fn length(&self) -> (bool, bool, usize, usize, bool) {
        let switches = self.steps.windows(2).filter(|pair| pair[0].session != pair[1].session).count();
        (
            self.choices.is_empty(),
            !check_report::is_serial(&self.steps),
            self.steps.len(),
            switches,
            self.choices.iter().any(|choice| session_of(*choice) != *choice),
        )
    }
}

/// The statement that a step ran; none for an implicit step. Several may share a line.
pub(crate) fn statement_of<'a>(script: &'a Parts, step: &Step) -> Option<&'a Statement> {
    let session =
        script.sessions.iter().position(|session| session.name == step.session && !step.implicit)?;
    let on_line = script.program(session).statements().filter(|statement| statement.place.line == step.line);
    on_line.max_by_key(|statement| {
        statement.sql.bytes().zip(step.sql.bytes()).take_while(|(a, b)| a == b).count()
    })
}

/// When the tables are read, besides after a broken invariant, and what else a run is to yield.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Wanted {
    /// Always and with all their rows, to compare or to count states.
    pub whole_tables: bool,
    /// For a report.
    pub shown_tables: bool,
    pub tables_after_error: bool,
    pub tables_after_deadlock: bool,
    /// Branches in which a deadlock has another victim.
    pub other_victims: bool,
}

/// All that judging a run needs from its database.
pub(crate) struct Observed {
    pub run: Finished,
    pub invariants: Vec<InvariantResult>,
    pub tables: Vec<Table>,
    pub values: Vec<InvariantValue>,
    pub doubts: Vec<ScriptError>,
}

impl Observed {
    pub(crate) async fn read(
        harness: &mut Harness<'_>,
        run: Finished,
        wanted: Wanted,
    ) -> Result<Self, Failure> {
        let invariants = harness.invariants().await?;
        let is_shown = wanted.shown_tables
            || wanted.tables_after_error && !run.uncaught.is_empty()
            || wanted.tables_after_deadlock && run.deadlock().is_some()
            || !invariants.iter().all(InvariantResult::holds);
        let tables = if wanted.whole_tables || is_shown {
            harness.tables(wanted.whole_tables).await?
        } else {
            Vec::new()
        };
        let values = values::read(harness, &invariants).await?;
        if let Some(doubt) = lock_order::doubt(harness, &run) {
            harness.model.doubt_unless(harness.script, Assumption::AtomicStatements, doubt);
        }
        Ok(Self { run, invariants, tables, values, doubts: harness.doubts() })
    }
}
