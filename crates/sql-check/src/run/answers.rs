//! What a statement's answer does to its session: the transcript, errors, retries and the next step.

use super::{Mode, Run};
use crate::database::{Answer, Cause, SqlError};
use crate::harness::fault;
use crate::limits::TABLES_BYTES_MAX;
use crate::session::Next;
use crate::syntax::program::Operation;
use crate::syntax::statement::{Kind, Statement};
use crate::{Database, Failure, Format, StepError};

impl<'a> Run<'_, 'a> {
    /// Records an answer, and moves the session to its next step.
    pub(super) fn finish(&mut self, index: usize, answer: &Answer) -> Result<(), Failure> {
        let last = self.steps.len() - 1;
        let Some(number) = self.sessions[index].running.take() else { return Ok(()) };
        self.check(index, number, answer)?;
        self.note_defaults_in(index, answer);
        if let Next::Statement(statement) = self.sessions[index].next {
            self.harness.count_answer(statement, answer);
        }
        let (session, step) = (&mut self.sessions[index], &mut self.steps[number]);
        (step.finished, step.resumed_after) = (true, step.waits_for.as_ref().map(|_| last));
        (step.columns, step.rows) = (answer.columns.clone(), answer.text_rows());
        step.error = answer
            .error
            .as_ref()
            .map(|error| StepError { code: error.code.clone(), message: error.message.clone() });
        match (session.next, &answer.error) {
            (Next::Statement(statement) | Next::Commit(statement), Some(error))
                if statement.catches && !session.ends_after_commit =>
            {
                self.caught.push(number);
                self.catch(index, error)
            }
            (_, Some(error)) => {
                session.end_transaction(false);
                self.abort(index, error.cause == Cause::Conflict)
            }
            (Next::Statement(statement), None) => self.succeed(index, number, statement, answer),
            (Next::Commit(_), None) => {
                session.end_transaction(true);
                if session.ends_after_commit { self.abort(index, false) } else { self.go_on(index) }
            }
            (_, None) => {
                session.end_transaction(false);
                self.advance(index)
            }
        }
    }

    /// Takes in the result of one of the script's statements.
    fn succeed(
        &mut self,
        index: usize,
        number: usize,
        statement: &'a Statement,
        answer: &Answer,
    ) -> Result<(), Failure> {
        let in_transaction = self.in_transaction(index);
        let (session, step) = (&mut self.sessions[index], &mut self.steps[number]);
        step.row_count = (matches!(statement.kind, Kind::Read | Kind::Write) || !step.columns.is_empty())
            .then_some(answer.row_count);
        let commits = !statement.ends_with_rollback() && !session.is_aborted;
        // On MySQL, BEGIN commits the open transaction.
        let begins_anew = statement.kind == Kind::Begin
            && session.opened.is_some()
            && self.harness.script.database == Database::Mysql;
        step.error = session.store(statement, answer).err();
        if self.harness.model.hides_write(statement) {
            session.count_as_write();
        }
        if session.is_wrapped {
            // The server has not failed, so the write commits as it would in autocommit mode.
            (session.opened, session.next) = (Some(statement.place), Next::Commit(statement));
            session.ends_after_commit = step.error.is_some();
            return Ok(());
        }
        if step.error.is_some() {
            session.end_transaction(!in_transaction);
            return self.abort(index, false);
        }
        if in_transaction && (statement.chains() || begins_anew) {
            // Serial orders need both transactions: the first one begins the second.
            session.count_as_write();
            session.end_transaction(commits);
            (session.opened, session.is_chained) = (Some(statement.place), true);
            self.go_on(index)?;
            self.sessions[index].count_as_write();
            return Ok(());
        }
        if in_transaction {
            session.opened.get_or_insert(statement.place);
        } else {
            session.end_transaction(commits);
        }
        self.go_on(index)
    }

    /// Goes on after an error that the next line tests for. The transaction is as the server left it.
    fn catch(&mut self, index: usize, error: &SqlError) -> Result<(), Failure> {
        let (database, place) = (self.harness.script.database, self.place(index));
        // MySQL rolls back the whole transaction after a deadlock, and does not say so.
        let stays_open =
            self.in_transaction(index) && !(database == Database::Mysql && error.cause == Cause::Conflict);
        let session = &mut self.sessions[index];
        session.catch(error);
        if stays_open {
            session.opened.get_or_insert(place);
            session.is_aborted = database == Database::Postgres;
        } else {
            session.end_transaction(false);
        }
        self.go_on(index)
    }

    /// Moves a session past its current statement.
    fn go_on(&mut self, index: usize) -> Result<(), Failure> {
        self.sessions[index].counter += 1;
        self.advance(index)
    }

    /// Fails if the answer shows a fault of the script.
    fn check(&mut self, index: usize, step: usize, answer: &Answer) -> Result<(), Failure> {
        let names: usize = answer.columns.iter().map(String::len).sum();
        self.bytes += answer.bytes + names + answer.error.as_ref().map_or(0, |error| error.message.len());
        if self.bytes > TABLES_BYTES_MAX {
            let limit = TABLES_BYTES_MAX >> 20;
            return Err(self
                .place(index)
                .error(format!(
                    "the statements and results of one run are larger than the limit of {limit} MiB"
                ))
                .into());
        }
        let (Some(error), Next::Statement(statement) | Next::Commit(statement)) =
            (&answer.error, self.sessions[index].next)
        else {
            return Ok(());
        };
        // In the first run the sessions go one after the other. Later a name may be missing because of a race with DDL.
        let may_be_race = || {
            self.harness.script.format == Format::Spec && self.harness.changes_schema()
                || self.harness.runs > 1 && self.harness.model.is_about_altered_name(&error.message)
        };
        if error.cause == Cause::Script || error.cause == Cause::Name && !may_be_race() {
            return Err(fault(statement, &self.steps[step].sql, "", error).into());
        }
        Ok(())
    }

    /// Ends the session's attempt, and starts the next if it may retry.
    fn abort(&mut self, index: usize, wants_retry: bool) -> Result<(), Failure> {
        let session = &mut self.sessions[index];
        self.units.extend(session.end_unit(true, false));
        session.next = Next::Nothing;
        if wants_retry && self.mode != Mode::Serial && session.attempt <= session.program.retries {
            session.attempt += 1;
            session.ends_after_commit = false;
            session.jump(0)?;
            return self.advance(index);
        }
        Ok(())
    }

    /// Follows branches up to the session's next step.
    pub(super) fn advance(&mut self, index: usize) -> Result<(), Failure> {
        let (session, program) = (&mut self.sessions[index], self.harness.script.sessions[index].program);
        loop {
            let is_tied = self.harness.model.is_tied(program, session.counter);
            if session.is_at_boundary() && !is_tied && session.counter != session.tally.start {
                self.units.extend(session.end_unit(false, self.harness.conflicts.queries_have_effects()));
                if self.mode == Mode::Serial {
                    session.next = Next::Nothing;
                    return Ok(());
                }
            }
            if !session.branch()? {
                break;
            }
        }
        session.next = match (session.program.operations.get(session.counter), session.opened) {
            (Some(Operation::Statement(statement)), _) => Next::Statement(statement),
            (Some(Operation::Retry(place)), Some(_)) => Next::Rollback(*place),
            (Some(Operation::Retry(_)), None) => {
                if session.attempt > session.program.retries {
                    self.errors.push(StepError {
                        code: "retry".into(),
                        message: "\\retry found no attempt left".into(),
                    });
                }
                return self.abort(index, true);
            }
            (_, Some(place)) if self.harness.script.format == Format::Spec => Next::Rollback(place),
            (_, Some(place)) => {
                let name = &self.harness.script.sessions[index].name;
                return Err(place
                    .error(format!(
                        "session {name} ends with this transaction still open; add COMMIT or ROLLBACK"
                    ))
                    .into());
            }
            (_, None) => Next::Nothing,
        };
        Ok(())
    }
}
