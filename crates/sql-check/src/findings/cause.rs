//! Names the cause of a violation in one sentence, or claims none.
//!
//! A stale read is established by an experiment: the same interleaving runs again with the read put off until the other
//! session has committed. It is the cause if it then returns something else, its session does something else, and
//! the violation is gone; and if the violation stays when only the steps after the read are put off.

use super::activity::target;
use super::errors::{DEADLOCKS, SERIALIZATION_FAILURES};
use super::observed::{Finished, Uncaught, statement_of};
use crate::failure::Place;
use crate::harness::Harness;
use crate::run::{Mode, Run};
use crate::syntax::statement::{Kind, Statement};
use crate::syntax::tokens::tokenize;
use crate::text::row;
use crate::{Cause, CauseKind, Failure, Step};

/// Experiments for one interleaving.
const EXPERIMENTS_MAX: usize = 8;
/// Columns of a stale row that the sentence names.
const COLUMNS_MAX: usize = 3;

/// A step that ran before another session's write was committed. All are indexes of steps.
#[derive(Debug, Clone, Copy)]
pub(super) struct Suspect {
    read: usize,
    write: usize,
    commit: usize,
    /// Whether the read names the table of the write.
    is_direct: bool,
}

fn is_abort(uncaught: &&Uncaught) -> bool {
    [DEADLOCKS, SERIALIZATION_FAILURES].concat().contains(&uncaught.error.code.as_str())
}

/// A deadlock or a serialization failure that ended a session. It is the cause if [`without_abort`] has no violation.
pub(super) fn abort(harness: &Harness<'_>, run: &Finished) -> Option<Cause> {
    let uncaught = run.uncaught.iter().find(is_abort).filter(|_| !run.choices.is_empty())?;
    let (index, code) = (uncaught.step?, uncaught.error.code.as_str());
    if DEADLOCKS.contains(&code) {
        return deadlock_at(harness, run, index);
    }
    let (step, name) = (&run.steps[index], &run.steps[index].session);
    let write = statement_of(harness.script, step).filter(|statement| statement.kind == Kind::Write);
    let ending = if step.attempt > 1 { "had no attempt left" } else { "did not retry" };
    let sentence = format!(
        "{name}'s {} was refused with a serialization failure ({code}), and {name} {ending}.",
        write.map_or("transaction", noun)
    );
    Some(Cause::new(sentence, vec![index]).with_kind(CauseKind::SerializationFailure))
}

/// The deadlock whose victim was this step.
pub(crate) fn deadlock_at(harness: &Harness<'_>, run: &Finished, index: usize) -> Option<Cause> {
    let (victim, moment) = (&run.steps[index], run.steps[index].resumed_after.unwrap_or(index));
    let was_waiting = |other: &usize| {
        *other != index && (*other == moment || run.steps[*other].resumed_after >= Some(moment))
    };
    let waiters: Vec<usize> = (0..=moment).filter(was_waiting).collect();
    let code = &victim.error.as_ref()?.code;
    let server = harness.scheduler.scratch.version();
    let server = server.split(' ').next().unwrap_or_default();
    // Of several waiters, some may only stand behind the cycle.
    Some(match waiters[..] {
        [other] => {
            let cycle = [other.min(index), other.max(index)].map(|step| run.steps[step].session.as_str());
            Cause::deadlock(&cycle, server, &victim.session, code, vec![other, index])
        }
        _ => Cause::deadlock(&[], server, &victim.session, code, vec![index]),
    })
}

/// Runs the interleaving again with the aborted sessions put off until the others have ended.
pub(crate) async fn without_abort(harness: &mut Harness<'_>, run: &Finished) -> Result<Finished, Failure> {
    let victims = run.uncaught.iter().filter(is_abort);
    let victims: Vec<usize> = victims.map(|uncaught| uncaught.session).collect();
    let mut again = Run::begin(harness, Mode::Scheduled).await?;
    for session in
        (0..run.choices.len()).map(|index| run.mover(index)).filter(|session| !victims.contains(session))
    {
        if again.sessions[session].can_move() {
            again.step(session).await?;
        }
    }
    while let Some(session) = again.movable().into_iter().min_by_key(|session| victims.contains(session)) {
        again.step(session).await?;
    }
    Ok(Finished::of(again))
}

/// The likeliest first: those that name the written table, then the earliest commit and the latest read before it.
pub(super) fn suspects(harness: &Harness<'_>, run: &Finished) -> Vec<Suspect> {
    let statements: Vec<Option<&Statement>> =
        run.steps.iter().map(|step| statement_of(harness.script, step)).collect();
    let mut suspects: Vec<Suspect> = Vec::new();
    for (write, commit) in committed_writes(harness, run, &statements) {
        let table = statements[write].and_then(|statement| target(harness, statement));
        for read in (0..commit).filter(|read| run.mover(*read) != run.mover(write)) {
            let step = &run.steps[read];
            let Some(statement) = statements[read].filter(|_| step.error.is_none()) else { continue };
            let may_be_stale = match statement.kind {
                Kind::Read => !step.columns.is_empty() || step.row_count.is_some(),
                Kind::Write => statement.has("select") || step.row_count == Some(0),
                _ => false,
            };
            let is_direct =
                table.is_some_and(|table| statement.tokens.iter().any(|token| token.text == table.word));
            // A statement that waits keeps the snapshot of its start, so it counts however late it finished.
            if may_be_stale {
                suspects.push(Suspect { read, write, commit, is_direct });
            }
        }
    }
    suspects.sort_by_key(|one| (!one.is_direct, one.commit, std::cmp::Reverse(one.read)));
    let mut seen = std::collections::HashSet::new();
    suspects.retain(|one| seen.insert((one.read, one.commit)));
    suspects.truncate(EXPERIMENTS_MAX);
    suspects
}

/// Each step that may have changed rows, with the step that committed it.
pub(super) fn committed_writes(
    harness: &Harness<'_>,
    run: &Finished,
    statements: &[Option<&Statement>],
) -> Vec<(usize, usize)> {
    let mut pending = vec![Vec::new(); harness.script.sessions.len()];
    let mut committed = Vec::new();
    for (index, step) in run.steps.iter().enumerate() {
        let session = run.mover(index);
        let kind = statements[index].map(|statement| statement.kind);
        if step.error.is_some() || kind == Some(Kind::Rollback) || step.implicit && step.sql != "commit" {
            pending[session].clear();
        } else if step.implicit || kind == Some(Kind::Commit) {
            committed.extend(pending[session].drain(..).map(|write| (write, index)));
        } else if statements[index].is_some_and(|one| may_write(harness, one)) && step.row_count != Some(0) {
            pending[session].push(index);
        }
    }
    committed
}

impl Suspect {
    /// Runs the interleaving again with the writer's steps up to its commit directly before the read, or directly after it.
    /// Returns the new run, and the read's index in it unless the steps cannot go in that order.
    pub(super) async fn reorder(
        self,
        harness: &mut Harness<'_>,
        run: &Finished,
        reads_first: bool,
    ) -> Result<(Finished, Option<usize>), Failure> {
        let writer = run.mover(self.write);
        let is_moved = |index: &usize| *index <= self.commit && run.mover(*index) == writer;
        let (moved, rest): (Vec<usize>, Vec<usize>) = (self.read + 1..run.choices.len()).partition(is_moved);
        let mut fixed: Vec<usize> = (0..self.read).chain(moved).collect();
        let read = if reads_first { self.read } else { fixed.len() };
        fixed.insert(read, self.read);
        let mut again = Run::begin(harness, Mode::Scheduled).await?;
        let mut is_possible = true;
        for &index in &fixed {
            is_possible &= again.sessions[run.mover(index)].can_move();
            if is_possible {
                again.step(run.mover(index)).await?;
            }
        }
        for session in rest.into_iter().map(|index| run.mover(index)) {
            if again.sessions[session].can_move() {
                again.step(session).await?;
            }
        }
        while let Some(&session) = again.movable().first() {
            again.step(session).await?;
        }
        let is_same = |(before, now): (&usize, &Step)| {
            let step = &run.steps[*before];
            if *before == self.write {
                return (&step.sql, step.row_count) == (&now.sql, now.row_count);
            }
            *before == self.read
                || (step.line, step.implicit, step.error.is_some())
                    == (now.line, now.implicit, now.error.is_some())
        };
        let is_faithful = is_possible && fixed.iter().zip(&again.steps).all(is_same);
        Ok((Finished::of(again), is_faithful.then_some(read)))
    }

    /// The sentence, given that `again` has no violation. None if its step `fresh` has made no difference.
    pub(super) fn describe(
        self,
        harness: &Harness<'_>,
        run: &Finished,
        again: &Finished,
        fresh: usize,
    ) -> Option<Cause> {
        let later = |steps: &[Step]| -> Vec<String> {
            steps[1..]
                .iter()
                .filter(|step| step.session == steps[0].session)
                .map(|step| step.sql.clone())
                .collect()
        };
        let after_fresh_read = later(&again.steps[fresh..]);
        let acts_otherwise = later(&run.steps[self.read..]) != after_fresh_read;
        let fresh = &again.steps[fresh];
        let (stale, write) = (&run.steps[self.read], &run.steps[self.write]);
        let (statement, written) =
            (statement_of(harness.script, stale)?, statement_of(harness.script, write)?);
        let writes = self.writes(harness, run);
        let change = if self.is_direct && writes.len() == 1 { noun(written) } else { "transaction" };
        let (reader, change) = (&stale.session, format!("{}'s {change}", write.session));
        let differs = (&stale.rows, stale.row_count) != (&fresh.rows, fresh.row_count);
        let has_waited = stale.resumed_after >= Some(self.commit);
        let mut steps = [writes, vec![self.read, self.commit]].concat();
        if statement.kind == Kind::Write {
            let subject = format!("{reader}'s {}", noun(statement));
            let cause = if has_waited {
                Cause::stale_snapshot(&subject, &change, steps)
            } else if self.overlaps(run) {
                Cause::unseen_write(&subject, &change, steps).with_kind(CauseKind::CheckThenAct)
            } else if stale.row_count == Some(0) {
                self.too_early(run, &format!("its {} matched no row", noun(statement)), steps)
            } else {
                self.too_early(run, &format!("its {} missed {change}", noun(statement)), steps)
            };
            return (differs || self.is_direct && statement.has("select")).then_some(cause);
        }
        let seen = match (&stale.rows[..], &fresh.rows[..]) {
            _ if !differs || fresh.error.is_some() => return None,
            ([], _) => "an empty result".to_owned(),
            ([old], new) => {
                let has_changed = |index: &usize| new.len() != 1 || new[0].get(*index) != old.get(*index);
                let changed = (0..old.len().min(stale.columns.len())).filter(has_changed).take(COLUMNS_MAX);
                let (columns, cells): (Vec<_>, Vec<_>) =
                    changed.map(|index| (stale.columns[index].clone(), old[index].clone())).unzip();
                format!("`{}`", row(&columns, &cells))
            }
            (rows, _) => format!("a result of {} rows", rows.len()),
        };
        let is_action = |index: &usize| {
            run.mover(*index) == run.mover(self.read)
                && statement_of(harness.script, &run.steps[*index]).is_some_and(|one| may_write(harness, one))
        };
        let actions: Vec<usize> = (self.read + 1..run.steps.len()).filter(is_action).collect();
        // A write that also follows the fresh read does not depend on the stale one.
        let dependent = actions.iter().filter(|action| !after_fresh_read.contains(&run.steps[**action].sql));
        steps.extend(dependent.min_by_key(|action| is_bystander(harness, &run.steps[**action])));
        acts_otherwise.then(|| match has_waited {
            true => Cause::stale_snapshot(&format!("{reader}'s read of {seen}"), &change, steps),
            false if !self.overlaps(run) => self.too_early(run, &format!("it acted on {seen}"), steps),
            false => {
                let mut cause = Cause::stale_read(reader, &seen, &change, steps);
                cause.kind = self.kind(harness, run, &actions);
                cause
            }
        })
    }

    /// Whether the writer began before the reader had ended. Otherwise the two did not race.
    fn overlaps(self, run: &Finished) -> bool {
        let writer_begins = (0..self.write).find(|step| run.mover(*step) == run.mover(self.write));
        let is_reader_running = |step: usize| {
            let ends = run.steps[step].resumed_after.unwrap_or(step);
            run.mover(step) == run.mover(self.read) && ends >= writer_begins.unwrap_or(self.write)
        };
        (0..run.steps.len()).any(is_reader_running)
    }

    /// The cause if only the order of the two sessions is wrong. `effect` says what happened to the reader.
    fn too_early(self, run: &Finished, effect: &str, steps: Vec<usize>) -> Cause {
        let reader = &run.steps[self.read].session;
        let writer = &run.steps[self.write].session;
        Cause::new(
            format!("{reader} came too early: {effect}, and it had ended before {writer} began."),
            steps,
        )
        .with_kind(CauseKind::WrongOrder)
    }

    /// The writes that the read may have missed: those of the transaction to the same table. The experiment moves them
    /// together, so it does not tell them apart.
    fn writes(self, harness: &Harness<'_>, run: &Finished) -> Vec<usize> {
        let statements: Vec<Option<&Statement>> =
            run.steps.iter().map(|step| statement_of(harness.script, step)).collect();
        let is_missed = |(write, commit): &(usize, usize)| {
            *commit == self.commit && table_of(harness, run, *write) == table_of(harness, run, self.write)
        };
        committed_writes(harness, run, &statements)
            .into_iter()
            .filter(is_missed)
            .map(|(write, _)| write)
            .collect()
    }

    /// The anomaly of a stale read, after which its session wrote in the steps `actions`.
    fn kind(self, harness: &Harness<'_>, run: &Finished, actions: &[usize]) -> Option<CauseKind> {
        let verb = |step: usize| statement_of(harness.script, &run.steps[step]).map(noun);
        let table = table_of(harness, run, self.write).filter(|_| self.is_direct);
        let repeats_write = |action: &&usize| {
            table.is_some() && table_of(harness, run, **action) == table && verb(**action) == verb(self.write)
        };
        let reads_again = |step: usize| {
            run.mover(step) == run.mover(self.read)
                && statement_of(harness.script, &run.steps[step]).is_some_and(|one| one.kind == Kind::Read)
        };
        let Some(&action) = actions.iter().find(repeats_write) else {
            // With a second read after the commit it may be a read skew as well.
            let is_plain_check = !(self.commit..*actions.first()?).any(reads_again);
            return is_plain_check.then_some(CauseKind::CheckThenAct);
        };
        let found_nothing = run.steps[self.read].rows.is_empty();
        let has_failed = run.steps[action].error.is_some();
        Some(match verb(action) {
            // A write that matched no row has replaced nothing, and has inserted nothing.
            _ if run.steps[action].row_count == Some(0) => CauseKind::CheckThenAct,
            Some("update") if overwrites(harness, &run.steps[action], &run.steps[self.write]) => {
                CauseKind::LostUpdate
            }
            Some("insert") if found_nothing && !has_failed => CauseKind::DuplicateInsert,
            _ => CauseKind::CheckThenAct,
        })
    }
}

/// Whether a write has succeeded on a table that no invariant names, such as a log.
fn is_bystander(harness: &Harness<'_>, write: &Step) -> bool {
    let table = statement_of(harness.script, write).and_then(|statement| target(harness, statement));
    let mut tokens = harness.script.invariants.iter().flat_map(|invariant| invariant.query.tokens.iter());
    write.error.is_none() && table.is_some_and(|table| !tokens.any(|token| token.text == table.word))
}

fn table_of(harness: &Harness<'_>, run: &Finished, step: usize) -> Option<String> {
    Some(target(harness, statement_of(harness.script, &run.steps[step])?)?.name.clone())
}

/// Whether an update has the condition of an earlier one, and sets a column of it to a value from the session's variables.
fn overwrites(harness: &Harness<'_>, update: &Step, earlier: &Step) -> bool {
    let parts = |sql: &str| {
        let tokens = tokenize(sql, Place::START, harness.script.database).ok()?;
        let set = tokens.iter().position(|token| token.is("set"))?;
        let mut assignments: Vec<String> = tokens[set + 1..].iter().map(|token| token.text.clone()).collect();
        let length = tokens[set + 1..].iter().take_while(|token| !token.is("where")).count();
        let condition = assignments.split_off(length);
        Some((assignments, condition))
    };
    let as_written = statement_of(harness.script, update).and_then(|statement| parts(&statement.sql));
    let (Some((assignments, condition)), Some(earlier), Some(as_written)) =
        (parts(&update.sql), parts(&earlier.sql), as_written)
    else {
        return false;
    };
    // In `n = n + 1` the column appears twice, and the update builds on the earlier one.
    let is_replaced = |pair: &[String]| {
        pair[1] == "="
            && earlier.0.contains(&pair[0])
            && assignments.iter().filter(|word| **word == pair[0]).count() == 1
    };
    let uses_variable = assignments != as_written.0;
    condition == earlier.1 && uses_variable && assignments.windows(2).any(is_replaced)
}

fn may_write(harness: &Harness<'_>, statement: &Statement) -> bool {
    statement.kind == Kind::Write || harness.model.hides_write(statement)
}

fn noun(statement: &Statement) -> &'static str {
    ["insert", "update", "delete", "merge"]
        .into_iter()
        .find(|verb| statement.starts_with(&[verb]))
        .unwrap_or("write")
}
