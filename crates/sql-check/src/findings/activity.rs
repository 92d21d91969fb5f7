//! Notices a search that tested nothing: a session that never gets through, or writes that never change a row.

use std::collections::{BTreeMap, HashMap, HashSet};

use text::{clip, one_line};

use super::observed::{Finished, Uncaught, statement_of};
use crate::database::catalog::Relation;
use crate::failure::Place;
use crate::harness::Harness;
use crate::search::point::{Action, Shape, equality};
use crate::syntax::program::Program;
use crate::syntax::statement::{Kind, Statement};
use crate::{Database, ScriptError};

/// What the sessions have achieved in all runs so far.
#[derive(Default)]
pub(super) struct Activity {
    /// The programs of which a copy has run through. Pruning may always give the same copy the losing part.
    succeeded: HashSet<usize>,
    /// By program: its first uncaught error.
    failed: BTreeMap<usize, Uncaught>,
    /// By the line and column of each statement that ran without an error: whether it has returned or written a row.
    has_had_rows: HashMap<(usize, usize), bool>,
    has_committed_change: bool,
    /// Whether an update may match no row in any run, as long as another write changes one.
    pub allows_unmatched_updates: bool,
}

impl Activity {
    pub(super) fn add(&mut self, harness: &Harness<'_>, run: &Finished) {
        self.has_committed_change |= !run.writers.is_empty();
        for (index, session) in harness.script.sessions.iter().enumerate() {
            if let Some(uncaught) = run.uncaught.iter().find(|uncaught| uncaught.session == index) {
                self.failed.entry(session.program).or_insert_with(|| uncaught.clone());
            } else {
                self.succeeded.insert(session.program);
            }
        }
        for step in run.steps.iter().filter(|step| step.error.is_none()) {
            if let Some(Statement { place, .. }) = statement_of(harness.script, step) {
                *self.has_had_rows.entry((place.line, place.column)).or_default() |= step.row_count > Some(0);
            }
        }
    }

    /// None if it never ran without an error.
    fn has_had_rows(&self, statement: &Statement) -> Option<bool> {
        self.has_had_rows.get(&(statement.place.line, statement.place.column)).copied()
    }

    /// An error of each program that has never run through.
    fn failures(&self) -> impl Iterator<Item = &Uncaught> {
        self.failed
            .iter()
            .filter(|(program, _)| !self.succeeded.contains(program))
            .map(|(_, uncaught)| uncaught)
    }

    pub(crate) fn failing_sessions(&self, harness: &Harness<'_>) -> Vec<String> {
        self.failures().map(|uncaught| harness.script.sessions[uncaught.session].name.clone()).collect()
    }

    /// Why the runs prove nothing.
    pub(super) fn doubts(&self, harness: &Harness<'_>) -> Vec<ScriptError> {
        let doubts: Vec<ScriptError> =
            self.failures().map(|uncaught| always_fails(harness, uncaught)).collect();
        if doubts.is_empty() {
            self.idle_writes(harness).or_else(|| self.undone_writes(harness)).into_iter().collect()
        } else {
            doubts
        }
    }

    /// If one session only watches, the script may be about what a rollback shows to it.
    fn undone_writes(&self, harness: &Harness<'_>) -> Option<ScriptError> {
        let is_effective = |statement: &&Statement| {
            statement.kind == Kind::Write && self.has_had_rows(statement) == Some(true)
        };
        let writes: Option<Vec<_>> =
            harness.script.programs.iter().map(|program| program.statements().find(is_effective)).collect();
        let first = *writes.filter(|_| !self.has_committed_change)?.first()?;
        Some(first.place.error("every write was rolled back in every run, so nothing was tested; check the errors and the branches"))
    }

    fn idle_writes(&self, harness: &Harness<'_>) -> Option<ScriptError> {
        const ADVICE: &str = "check that the setup inserts the rows that the sessions look for";
        let script = harness.script;
        let ran = |statement: &&Statement| self.has_had_rows(statement).is_some();
        if script.statements().filter(ran).any(|statement| hides_writes(harness, statement)) {
            return None;
        }
        let writes: Vec<&Statement> = script.statements().filter(|one| one.kind == Kind::Write).collect();
        let (effective, idle): (Vec<&Statement>, Vec<&Statement>) =
            writes.into_iter().partition(|write| self.has_had_rows(write) == Some(true));
        if effective.is_empty() {
            let first = idle.iter().copied().find(ran).or(idle.first().copied())?;
            let what = if ran(&first) { "changed a row" } else { "was reached" };
            return Some(
                first.place.error(format!("no write {what} in any run, so nothing was tested; {ADVICE}")),
            );
        }
        if self.allows_unmatched_updates {
            return None;
        }
        // A guard that is never true may be what the script tests, but a key that never matches is a mistake.
        let is_lookup = |write: &&Statement| {
            Shape::of(&write.tokens).is_some_and(|shape| {
                shape.action == Action::Update && shape.conditions.iter().all(|one| equality(one).is_some())
            })
        };
        idle.into_iter().filter(ran).filter(is_lookup).find_map(|update| {
            let table = target(harness, update)?;
            let is_changed = effective
                .iter()
                .any(|write| target(harness, write).is_some_and(|other| other.sql == table.sql));
            let name = clip(&table.name);
            (!is_changed && !self.cascades(harness, update, table)).then(|| {
                update.place.error(format!(
                    "this update matched no row in any run, so no race on {name} was tested; {ADVICE}"
                ))
            })
        })
    }

    /// Whether an update passes on to child rows what its session has done to their parent, or to the parent's other
    /// children. A parent need not have children in every table.
    fn cascades(&self, harness: &Harness<'_>, update: &Statement, table: &Relation) -> bool {
        let conditions = Shape::of(&update.tokens).map(|shape| shape.conditions).unwrap_or_default();
        let columns: Vec<String> =
            conditions.into_iter().filter_map(equality).map(|(column, _)| column).collect();
        let mut parents = table.parents.iter().filter(|(column, _)| columns.contains(column));
        let mut programs = harness.script.programs.iter();
        let program = programs.find(|program| program.statements().any(|one| one.place == update.place));
        let changes_old_rows = |write: &&Statement| {
            (write.starts_with(&["update"]) || write.starts_with(&["delete"]))
                && self.has_had_rows(write) == Some(true)
        };
        let writes = program.into_iter().flat_map(Program::statements).filter(changes_old_rows);
        let changed: Vec<&Relation> = writes.filter_map(|write| target(harness, write)).collect();
        parents.any(|(_, parent)| {
            changed
                .iter()
                .any(|other| other.word == *parent || other.parents.iter().any(|(_, its)| its == parent))
        })
    }

    /// The lines of the updates that ran and never matched a row.
    pub(crate) fn idle_updates(&self, harness: &Harness<'_>) -> Vec<usize> {
        let updates = harness
            .script
            .statements()
            .filter(|one| one.starts_with(&["update"]) && !hides_writes(harness, one));
        updates
            .filter(|update| self.has_had_rows(update) == Some(false))
            .map(|update| update.place.line)
            .collect()
    }
}

fn always_fails(harness: &Harness<'_>, Uncaught { session, line, error, .. }: &Uncaught) -> ScriptError {
    Place { line: *line, column: 1 }.error(format!(
        "session {} ends with an error in every run, so it was not tested: {} ({}); correct the statement or the \
         setup, or catch the error with \\if :ERROR",
        harness.script.sessions[*session].name,
        one_line(&error.message),
        error.code,
    ))
}

/// The table that a write names first, which is the one that it changes.
pub(super) fn target<'a>(harness: &'a Harness<'_>, write: &Statement) -> Option<&'a Relation> {
    let changes =
        |index: &usize| write.tokens[*index].is_any(&["insert", "update", "delete", "merge", "replace"]);
    let mut names =
        write.tokens[(0..write.tokens.len()).find(changes)?..].iter().filter(|token| token.is_name());
    names.find_map(|name| harness.catalog.relations.iter().find(|relation| relation.word == name.text))
}

/// Whether a statement may change rows that its row count does not show.
fn hides_writes(harness: &Harness<'_>, statement: &Statement) -> bool {
    match statement.kind {
        // A trigger may send a new row elsewhere, and a view's trigger does all the work.
        Kind::Write => {
            statement.starts_with(&["with"])
                || target(harness, statement).is_none_or(|table| {
                    let is_plain = table.is_plain || harness.script.database == Database::Sqlite;
                    !table.has_rows || !is_plain && statement.starts_with(&["insert"])
                })
                || statement
                    .tokens
                    .iter()
                    .any(|token| token.is_name() && harness.catalog.functions.contains(&token.text))
        }
        Kind::Read => harness.model.hides_write(statement),
        Kind::Other => {
            !statement.tokens[0].is_any(&["set", "reset", "show", "lock", "unlock", "pragma"])
                || statement.has(";")
        }
        _ => false,
    }
}
