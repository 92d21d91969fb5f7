//! Gives equal keys to states of a run from which the same things can happen.
//!
//! A key covers the committed rows, the sequences, and each session's position, variables and open transaction. A
//! transaction's snapshot and locks cannot be read, so a state has a key only if they follow from the text of the
//! transaction's statements and from the rows that are committed now. In doubt there is no key, and nothing is skipped.

mod rules;

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

pub(super) use self::rules::States;
use super::point::{Action, Point};
use crate::database::{Hints, Keep};
use crate::failure::Place;
use crate::run::{Run, session_of};
use crate::session::{Next, Session};
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::tokens::tokenize;
use crate::{Database, Failure, Step};

/// The identity of a state.
pub(super) struct Key {
    pub hash: u128,
    /// For each session: its number in an order in which interchangeable copies are sorted by their state.
    pub numbers: Vec<usize>,
}

/// What a step is, as far as its transaction's state goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    /// BEGIN or a setting.
    Control,
    /// A query that locks no row.
    Query,
    /// An insert whose rows follow from its text.
    Insert,
    Other,
}

/// Follows one run, to know its open transactions and when its tables must be read again.
pub(super) struct Tracker<'s> {
    states: &'s States,
    /// By session: the steps of its open transaction, with the one in flight.
    open: Vec<Vec<(usize, Role)>>,
    /// The steps that may have written, in order.
    writes: Vec<usize>,
    /// A hash of the committed rows and the sequences, unless a step may have changed them.
    committed: Option<u128>,
    /// By the text of a statement.
    points: HashMap<String, Option<Point>>,
}

impl<'s> Tracker<'s> {
    pub(super) fn new(states: &'s States, run: &Run<'_, '_>) -> Self {
        let open = vec![Vec::new(); run.sessions.len()];
        Self { states, open, writes: Vec::new(), committed: None, points: HashMap::new() }
    }

    pub(super) async fn step(&mut self, run: &mut Run<'_, '_>, choice: usize) -> Result<(), Failure> {
        if !self.states.are_known {
            return run.step(choice).await;
        }
        let session = session_of(choice);
        let (index, had_waits) = (run.steps.len(), !run.waits.is_empty());
        let role = match run.sessions[session].next {
            Next::Statement(statement) => self.role(statement),
            _ => Role::Other,
        };
        let is_write =
            matches!(run.sessions[session].next, Next::Statement(statement) if statement.kind == Kind::Write);
        self.writes.extend(is_write.then_some(index));
        self.open[session].push((index, role));
        run.step(choice).await?;
        let is_unpublished = role == Role::Query || run.sessions[session].opened.is_some();
        if had_waits || !is_unpublished || self.states.has_sequences {
            self.committed = None;
        }
        for session in run.sessions.iter().filter(|session| session.opened.is_none()) {
            self.open[session.index].retain(|(step, _)| session.running == Some(*step));
        }
        Ok(())
    }

    fn role(&self, statement: &Statement) -> Role {
        match statement.kind {
            Kind::Begin | Kind::Setting if !statement.has("immediate") && !statement.has("exclusive") => {
                Role::Control
            }
            Kind::Read if !rules::locks_rows(statement) => Role::Query,
            Kind::Write if self.states.is_literal_insert(statement) => Role::Insert,
            _ => Role::Other,
        }
    }

    fn point(&mut self, sql: &str) -> Option<Point> {
        if !self.points.contains_key(sql) {
            let tokens = tokenize(sql, Place::START, self.states.database).unwrap_or_default();
            self.points.insert(sql.to_owned(), self.states.keys.point(&tokens));
        }
        self.points.get(sql)?.clone()
    }

    /// Whether a session holds no lock, and its next step is certain to wait for a row whose holder commits next. The step
    /// would then work on the row as that commit leaves it, which is the same as starting after the commit.
    pub(crate) fn would_only_wait(&mut self, run: &Run<'_, '_>, index: usize) -> bool {
        let session = &run.sessions[index];
        let Next::Statement(statement) = session.next else { return false };
        let holds_nothing =
            self.open[index].iter().all(|(_, role)| matches!(role, Role::Control | Role::Query));
        if !self.states.waits_are_pure || !holds_nothing || !rules::locks_rows(statement) {
            return false;
        }
        let mut held = Vec::new();
        for other in run.sessions.iter().filter(|other| other.can_move() && commits_next(other)) {
            let steps: Vec<&Step> =
                self.open[other.index].iter().map(|(step, _)| &run.steps[*step]).collect();
            // A row that it inserted itself is not there for others to wait for.
            let only_points = self.open[other.index].clone().into_iter().all(|(step, role)| {
                matches!(role, Role::Control | Role::Query) || self.point(&run.steps[step].sql).is_some()
            });
            let locking = steps.into_iter().filter(|step| only_points && step.row_count == Some(1));
            held.extend(locking.filter_map(|step| self.point(&step.sql)).map(|point| point.row));
        }
        !held.is_empty()
            && statement.render(self.states.database, |name| session.variable(name)).is_ok_and(|sql| {
                self.point(&sql).is_some_and(|point| point.is_exact && held.contains(&point.row))
            })
    }

    /// Whether what a session holds and waits for follows from its statements and from the committed rows.
    fn is_transparent(&mut self, run: &Run<'_, '_>, session: usize) -> bool {
        let states = self.states;
        // Nothing was committed since its snapshot, or it could not have taken the write lock.
        let holds_write_lock = run.harness.scheduler.scratch.write_lock_holder() == Some(session);
        self.open[session].clone().into_iter().all(|(index, role)| {
            let (step, is_postgres) = (&run.steps[index], states.database == Database::Postgres);
            match role {
                _ if step.error.is_some() => false,
                _ if !step.finished => {
                    states.waits_are_pure && self.point(&step.sql).is_some_and(|point| point.is_exact)
                }
                _ if holds_write_lock => true,
                Role::Control => true,
                _ if !states.writes_see_latest => false,
                Role::Query => is_postgres,
                Role::Insert => true,
                // Without a row MySQL locks a gap, and PostgreSQL keeps the lock on a row that it has waited for.
                Role::Other => self.point(&step.sql).is_some_and(|point| {
                    step.row_count == Some(1) && (is_postgres || point.action != Action::Delete)
                        || is_postgres && step.waits_for.is_none()
                }),
            }
        })
    }

    /// The key of the run's present state, if it has one.
    pub(super) async fn key(&mut self, run: &mut Run<'_, '_>) -> Result<Option<Key>, Failure> {
        if !self.states.are_known || !(0..run.sessions.len()).all(|session| self.is_transparent(run, session))
        {
            return Ok(None);
        }
        if self.committed.is_none() {
            self.committed = self.read_committed(run).await?;
        }
        let Some(committed) = self.committed else { return Ok(None) };
        let mut sessions: Vec<_> =
            run.sessions.iter().map(|session| (self.describe(run, session), session.index)).collect();
        sessions.sort_unstable();
        let mut numbers = vec![0; sessions.len()];
        for (number, (_, session)) in sessions.iter().enumerate() {
            numbers[*session] = number;
        }
        // The order of the writes decides where the rows lie.
        let writes = self.writes.iter().filter(|_| self.states.order_matters).map(|index| {
            let step = &run.steps[*index];
            (&step.sql, step.row_count, step.error.is_some(), step.resumed_after)
        });
        let described: Vec<u128> = sessions.iter().map(|(described, _)| *described).collect();
        Ok(Some(Key { hash: hash(&(committed, described, writes.collect::<Vec<_>>())), numbers }))
    }

    fn describe(&self, run: &Run<'_, '_>, session: &Session<'_>) -> u128 {
        let program = run.harness.script.sessions[session.index].program;
        let identity = (program, (!run.harness.conflicts.is_symmetric[program]).then_some(session.index));
        let next = (
            std::mem::discriminant(&session.next),
            session.has_started,
            session.opened.is_some(),
            session.ends_after_commit,
        );
        let queue_place = session.running.map(|own| {
            run.sessions.iter().filter(|other| other.running.is_some_and(|step| step < own)).count()
        });
        // Before an implicit commit the counter is still at the statement, which has already set its variables.
        let is_tied = |counter: usize| session.program.is_tied.get(counter).is_some_and(|is_tied| *is_tied);
        let are_needed = !session.has_ended()
            && (is_tied(session.counter)
                || matches!(session.next, Next::Commit(_)) && is_tied(session.counter + 1));
        let names = self.states.variables.iter().filter(|name| are_needed && *name != "client_id");
        let variables: Vec<_> =
            names.map(|name| session.variable(name).map(|value| format!("{value:?}"))).collect();
        let open =
            self.open[session.index].iter().filter(|(_, role)| *role != Role::Query).map(|(index, _)| {
                let place = self.states.order_matters.then(|| self.writes.binary_search(index));
                (&run.steps[*index].sql, run.steps[*index].row_count, place)
            });
        // Without invariants the verdict also depends on the transactions that the serial orders must have.
        let units = run.harness.script.invariants.is_empty().then(|| {
            let own = run.units.iter().filter(|unit| unit.session == session.index);
            (
                own.map(|unit| (unit.start, unit.transactions)).collect::<Vec<_>>(),
                format!("{:?}", session.tally),
            )
        });
        hash(&(
            identity,
            session.counter,
            session.attempt,
            next,
            queue_place,
            variables,
            open.collect::<Vec<_>>(),
            units,
        ))
    }

    async fn read_committed(&self, run: &mut Run<'_, '_>) -> Result<Option<u128>, Failure> {
        let mut results = Vec::new();
        for query in &self.states.queries {
            let answer = run.harness.execute(query, Hints::own(Kind::Read, Keep::Table)).await?;
            if answer.error.is_some() {
                return Ok(None);
            }
            let mut rows: Vec<String> = answer.rows.iter().map(|row| format!("{row:?}")).collect();
            if !self.states.order_matters {
                rows.sort_unstable();
            }
            results.push(rows);
        }
        Ok(Some(hash(&results)))
    }
}

fn commits_next(session: &Session<'_>) -> bool {
    match session.next {
        Next::Statement(statement) => statement.kind == Kind::Commit,
        next => matches!(next, Next::Commit(_)),
    }
}

/// A collision would skip a state, so 64 bits are too few.
fn hash(value: &impl Hash) -> u128 {
    let half = |salt: u8| {
        let mut hasher = DefaultHasher::new();
        (salt, value).hash(&mut hasher);
        u128::from(hasher.finish())
    };
    half(0) << 64 | half(1)
}
