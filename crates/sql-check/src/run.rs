//! One run of a script's sessions, a step at a time.

mod answers;
pub(crate) mod defaults;
mod guards;
mod overtaking;
mod row_count;
mod victims;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::{Duration, Instant};

use super::conflicts::Footprint;
use super::database::{Hints, Keep, SqlError, Waits};
use super::failure::Place;
use super::harness::Harness;
use super::model::{external_tables, late_locks};

use super::scheduler::{Job, PAUSE_MAX};
use super::session::{Next, Session, Unit};

use super::syntax::settings::is_local_set;
use super::syntax::statement::Kind;
use super::syntax::volatility::calls;
use super::{Database, Failure, Step, StepError};

pub(crate) use victims::session_of;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// One step at a time; a write outside a transaction is two steps.
    Scheduled,
    /// All sessions at once.
    Stress,
    /// One unit at a time. Sessions stop at the end of a unit and never retry.
    Serial,
}

pub(crate) struct Run<'h, 'a> {
    pub harness: &'h mut Harness<'a>,
    pub sessions: Vec<Session<'a>>,
    pub steps: Vec<Step>,
    pub choices: Vec<usize>,
    /// The units that count for serial orders, as they ended.
    pub units: Vec<Unit>,
    /// Errors that belong to no step: a `\retry` with no attempt left.
    pub errors: Vec<StepError>,
    /// The steps whose error the script tested for.
    pub caught: Vec<usize>,
    pub waits: Waits,
    /// Whether two sessions ever waited at once.
    pub had_several_waiters: bool,
    /// In the last step, a waiter was served before one that had come earlier.
    pub was_overtaken: bool,
    pub defaults: defaults::Defaults,
    mode: Mode,
    waits_changed: Instant,
    deadlock: victims::Deadlock,
    /// The size of the transcript.
    bytes: usize,
}

impl<'h, 'a> Run<'h, 'a> {
    pub(crate) async fn begin(harness: &'h mut Harness<'a>, mode: Mode) -> Result<Self, Failure> {
        harness.begin_run().await?;
        let script = harness.script;
        let mut run = Self {
            harness,
            sessions: (0..script.sessions.len())
                .map(|index| Session::new(index, script.program(index)))
                .collect(),
            steps: Vec::new(),
            choices: Vec::new(),
            units: Vec::new(),
            errors: Vec::new(),
            caught: Vec::new(),
            waits: Waits::new(),
            had_several_waiters: false,
            was_overtaken: false,
            defaults: defaults::Defaults::default(),
            mode,
            waits_changed: Instant::now(),
            deadlock: victims::Deadlock::default(),
            bytes: 0,
        };
        for session in (0..run.sessions.len()).filter(|_| mode != Mode::Serial) {
            run.advance(session)?;
        }
        Ok(run)
    }

    /// Starts the run again, after its statements have ended.
    async fn restart(&mut self) -> Result<(), Failure> {
        let Run {
            harness: _,
            mode: _,
            was_overtaken: _,
            defaults: _,
            sessions,
            steps,
            choices,
            units,
            errors,
            caught,
            waits,
            had_several_waiters,
            waits_changed,
            deadlock,
            bytes,
        } = Run::begin(self.harness, self.mode).await?;
        (self.sessions, self.steps, self.choices, self.units) = (sessions, steps, choices, units);
        (self.errors, self.caught, self.waits, self.had_several_waiters) =
            (errors, caught, waits, had_several_waiters);
        (self.waits_changed, self.deadlock, self.bytes) = (waits_changed, deadlock, bytes);
        Ok(())
    }

    /// The sessions that can take a step.
    pub(crate) fn movable(&self) -> Vec<usize> {
        self.sessions.iter().filter(|session| session.can_move()).map(|session| session.index).collect()
    }

    /// For each session that has not ended: the line of the statement that it runs next, or waits in.
    pub(crate) fn next_lines(&self) -> Vec<Option<usize>> {
        self.sessions
            .iter()
            .map(|session| (!session.has_ended()).then(|| self.place(session.index).line))
            .collect()
    }

    /// Where each session is. Values are left out, since clocks and random values differ between runs.
    pub(crate) fn fingerprint(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        for session in &self.sessions {
            (session.counter, session.attempt, session.running, std::mem::discriminant(&session.next))
                .hash(&mut hasher);
        }
        hasher.finish()
    }

    /// What a session's next step may touch; none if that is not known.
    pub(crate) fn footprint(&self, index: usize) -> Option<Footprint> {
        let (session, conflicts) = (&self.sessions[index], &self.harness.conflicts);
        let program = self.harness.script.sessions[index].program;
        let steps = conflicts.steps.get(program)?;
        // Any step may fail and so release what the transaction holds.
        Some(match session.next {
            Next::Statement(statement) if matches!(statement.kind, Kind::Read | Kind::Write) => {
                // It may take the snapshot that the transaction's later statements read.
                let snapshot = session.opened.map(|_| conflicts.programs[program].as_reads());
                session.held | steps[session.counter] | snapshot.unwrap_or_default()
            }
            Next::Statement(_) => (session.held | steps[session.counter]).committed(),
            _ => session.held.committed(),
        })
    }

    /// Whether a session's next step is a setting that no other session can notice, so that its moment is no choice.
    pub(crate) fn is_local(&self, index: usize) -> bool {
        matches!(self.sessions[index].next, Next::Statement(statement) if is_local_set(&statement.tokens))
    }

    /// Whether a session's next step is certain to wait for SQLite's write lock, or at a guard. It would do nothing until
    /// the lock is free, which is the same as starting then.
    pub(crate) fn would_only_wait(&self, index: usize) -> bool {
        let Next::Statement(statement) = self.sessions[index].next else { return false };
        if self.would_wait_at_guard(index) {
            return true;
        }
        let is_immediate =
            statement.kind == Kind::Begin && (statement.has("immediate") || statement.has("exclusive"));
        self.harness.conflicts.opaque.is_none()
            && self.harness.scheduler.scratch.write_lock_holder().is_some()
            && self.sessions[index].opened.is_none()
            && (statement.kind == Kind::Write || is_immediate)
    }

    async fn take_step(&mut self, session: usize) -> Result<(), Failure> {
        self.start(session)?;
        self.settle().await?;
        self.note_write_lock_waits();
        // Only the server's own lock timeout can end such a wait.
        while self.mode == Mode::Scheduled && self.movable().is_empty() && !self.waits.is_empty() {
            self.await_answer().await?;
            self.settle().await?;
        }
        Ok(())
    }

    /// Runs all sessions to their ends without waiting for one another. `round` varies who starts first.
    pub(crate) async fn race(&mut self, round: u64) -> Result<(), Failure> {
        while self.sessions.iter().any(|session| !session.has_ended()) {
            let mut movable = self.movable();
            let first = round as usize % movable.len().max(1);
            movable.rotate_left(first);
            movable.into_iter().try_for_each(|session| self.start(session))?;
            self.await_answer().await?;
            self.take_answers().await?;
        }
        Ok(())
    }

    /// Runs one unit alone. Tells whether that is possible: a session may hold a lock between its transactions.
    pub(crate) async fn unit(&mut self, unit: Unit) -> Result<bool, Failure> {
        let index = unit.session;
        self.sessions[index].jump(unit.start)?;
        self.advance(index)?;
        while self.sessions[index].can_move()
            && unit.transactions.is_none_or(|most| self.sessions[index].tally.ended < most)
        {
            self.step(index).await?;
        }
        if self.waits.is_empty() {
            if self.sessions[index].counter >= self.sessions[index].program.operations.len() {
                self.release(index).await?;
            }
            return Ok(true);
        }
        self.harness.scheduler.scratch.cancel(index).await?;
        self.await_answer().await?;
        self.harness.scheduler.answers.clear();
        Ok(false)
    }

    /// Releases the locks of a session that has run its last unit.
    pub(crate) async fn release(&mut self, index: usize) -> Result<(), Failure> {
        if self.in_transaction(index) {
            self.harness.scheduler.roll_back(index).await?;
        }
        self.reset(index).await.map(drop)
    }

    /// Ends a serial run: rolls back what is open, and resets the connections.
    pub(crate) async fn end_serial(&mut self) -> Result<(), Failure> {
        for index in 0..self.sessions.len() {
            self.release(index).await?;
        }
        Ok(())
    }

    fn in_transaction(&self, session: usize) -> bool {
        self.harness.scheduler.connection(session).is_some_and(|connection| connection.in_transaction())
    }

    fn start(&mut self, index: usize) -> Result<(), Failure> {
        let (footprint, script) = (self.footprint(index).unwrap_or_default(), self.harness.script);
        let autocommits =
            self.harness.scheduler.connection(index).is_some_and(|connection| connection.autocommits());
        let session = &mut self.sessions[index];
        let (mut job, place) = match session.next {
            Next::Statement(statement) => {
                let sql = statement.render(script.database, |name| session.variable(name))?;
                let has_table_locks = script.database == Database::Mysql && session.has_table_locks;
                let begins = self.mode == Mode::Scheduled
                    && autocommits
                    && !has_table_locks
                    && self.harness.model.is_divided(statement);
                let rolls_back = begins || !statement.catches;
                (Job { sql, hints: Hints::of(statement, Keep::Result), begins, rolls_back }, statement.place)
            }
            Next::Commit(statement) => (Job::ending(Kind::Commit), statement.place),
            Next::Rollback(place) => (Job::ending(Kind::Rollback), place),
            Next::Nothing => return Err(Failure::Choice("The session has ended.".into())),
        };
        self.bytes += job.sql.len();
        self.steps.push(Step {
            session: script.sessions[index].name.clone(),
            sql: job.sql.clone(),
            line: place.line,
            attempt: session.attempt,
            implicit: !matches!(session.next, Next::Statement(_)),
            ..Step::default()
        });
        (session.running, session.has_started, session.held) =
            (Some(self.steps.len() - 1), true, footprint.uncommitted());
        (session.is_wrapped, session.is_chained) = (job.begins, false);
        if let Next::Statement(statement) = session.next
            && script.database == Database::Mysql
            && calls(&statement.tokens, &["row_count"])
        {
            job.sql = row_count::fill_in(&job.sql, session.affected_rows);
        }
        if let Next::Statement(statement) = session.next {
            if self.harness.delays_locks && self.harness.model.has_late_lock(statement) {
                job.sql = late_locks::waiting(&job.sql);
            }
            if let Some(doubt) =
                external_tables::doubt(script, &self.harness.catalog, statement, !autocommits)
            {
                self.harness.model.doubt(doubt);
            }
            self.harness.count_start(statement);
        }
        self.harness.scheduler.start(index, job)
    }

    async fn settle(&mut self) -> Result<(), Failure> {
        loop {
            let settled = self.harness.scheduler.settle().await?;
            let has_answers = self.harness.scheduler.answers.len() > 1
                || settled.as_ref().is_ok_and(|waits| *waits != self.waits);
            if has_answers {
                self.waits_changed = Instant::now();
            }
            if self.take_answers().await? && self.harness.scheduler.running().next().is_some() {
                continue;
            }
            let timeout = SqlError::timeout(self.harness.options.statement_timeout);
            self.waits = settled.map_err(|session| self.place(session).error(timeout.message))?;
            break;
        }
        self.had_several_waiters |= self.waits.len() > 1;
        for (waiter, blockers) in &self.waits {
            let names = blockers.iter().map(|blocker| self.harness.script.sessions[*blocker].name.clone());
            if let Some(step) = self.sessions[*waiter].running {
                self.steps[step].waits_for.get_or_insert_with(|| names.collect());
            }
        }
        Ok(())
    }

    /// Waits for any statement to end, within the statement timeout.
    async fn await_answer(&mut self) -> Result<(), Failure> {
        let (mut paused, timeout) = (Duration::ZERO, self.harness.options.statement_timeout);
        while !self.harness.scheduler.wait(PAUSE_MAX).await? {
            paused += PAUSE_MAX;
            if paused > timeout {
                let session = self.harness.scheduler.running().next().unwrap_or_default();
                let cause = if self.waits.is_empty() {
                    ""
                } else {
                    ": it waits for a lock that no session will release"
                };
                return Err(self
                    .place(session)
                    .error(format!("{}{cause}", SqlError::timeout(timeout)))
                    .into());
            }
        }
        Ok(())
    }

    fn place(&self, session: usize) -> Place {
        match self.sessions[session].next {
            Next::Statement(statement) | Next::Commit(statement) => statement.place,
            Next::Rollback(place) => place,
            Next::Nothing => Place::START,
        }
    }

    /// Tells whether a connection was reset, which may have released locks.
    async fn take_answers(&mut self) -> Result<bool, Failure> {
        let mut has_reset = false;
        while let Some((session, answer)) = self.harness.scheduler.answers.pop_front() {
            self.note_deadlock(session, answer.error.as_ref().map_or("", |error| &error.code));
            self.finish(session, &answer)?;
            if self.in_transaction(session) && self.sessions[session].opened.is_none() {
                // The error was ours and not the server's, so nothing has rolled back yet.
                self.harness.scheduler.roll_back(session).await?;
                has_reset = true;
            }
            if self.sessions[session].has_ended() && self.mode != Mode::Serial {
                has_reset |= self.reset(session).await?;
            }
        }
        Ok(has_reset)
    }

    /// Does what disconnecting would, if the session may have left settings, temporary tables or locks behind.
    async fn reset(&mut self, index: usize) -> Result<bool, Failure> {
        let is_needed = self.harness.keeps_state;
        if is_needed {
            self.harness.scheduler.reset(index).await?;
        }
        Ok(is_needed)
    }
}
