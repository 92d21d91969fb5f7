//! Decides how each statement runs as steps, and where that falls short of what a real client would see.
//!
//! "Holds" needs every statement to be of a kind that is known to run faithfully. Each exception is a *doubt*, and a search
//! with a doubt ends as "broken" or "undecided".

pub(crate) mod chance;
pub(crate) mod external_tables;
pub(crate) mod late_locks;

mod code;
mod comparison;
mod deadlines;
mod kinds;
mod lock_timeouts;
mod routines;
mod ties;

use std::collections::HashSet;

use super::database::Connection;
use super::database::catalog::Catalog;
use super::failure::{Place, clip};
use super::syntax::Parts;
use super::syntax::assumptions::Assumption;
use super::syntax::program::{Operation, Program};
use super::syntax::statement::{Kind, Statement};
use super::syntax::tokens::Token;
use super::syntax::volatility::calls;
use super::{Database, Failure, Format, ScriptError};
use code::Code;
use routines::{Reach, Routines, quoted_body};

/// Doubts in one report.
const DOUBTS_MAX: usize = 10;
const TRY_LOCKS: [&str; 5] = [
    "pg_try_advisory_lock",
    "pg_try_advisory_xact_lock",
    "pg_try_advisory_lock_shared",
    "pg_try_advisory_xact_lock_shared",
    "is_free_lock",
];

#[derive(Debug, Default)]
pub(crate) struct Model {
    /// The statements that take two steps outside a transaction: the statement, and its commit.
    divided: HashSet<Place>,
    /// The statements that are no plain writes, but may change rows.
    hidden_writes: HashSet<Place>,
    /// The statements that read from a snapshot which is older than their try for a lock.
    late_locks: HashSet<Place>,
    /// The names in the sessions' DDL.
    altered: HashSet<String>,
    /// By program and operation: whether serial orders keep it with the one before, although no variable ties them.
    ties: Vec<Vec<bool>>,
    doubts: Vec<ScriptError>,
    /// Another session could come between the parts of one step.
    pub hides_steps: bool,
    /// A statement that only takes a lock fixes no snapshot and waits without a limit, and the lock is not released early.
    pub guards_are_pure: bool,
    /// A routine or a trigger draws random numbers.
    pub has_random_code: bool,
}

impl Model {
    /// `connection` is in the database as the setup left it.
    pub(crate) async fn new(
        script: &Parts,
        catalog: &Catalog,
        connection: &mut Connection,
    ) -> Result<Self, Failure> {
        external_tables::check_names(script, catalog)?;
        let tables = catalog.relations.iter().map(|relation| relation.word.clone()).collect();
        let (routines, mut model) =
            (Routines::read(connection, script.database, tables).await?, Self::default());
        model.has_random_code = routines.draws_random_numbers();
        // Only a session that does not wait can notice a lock that another holds for one statement.
        let sees_locks = script.statements().any(|statement| {
            statement.has("nowait")
                || statement.has_pair("skip", "locked")
                || calls(&statement.tokens, &TRY_LOCKS)
        });
        for program in &script.programs {
            for statement in program.statements() {
                model.add(script, &routines, program, statement, sees_locks);
            }
        }
        let first = script.statements().next().map_or(Place::START, |first| first.place);
        if script.sessions.len() == 1 {
            model.doubt(first.error("the script has only one connection, so nothing can race; add x2 to its @session, or a second @session"));
        }
        if let Some(name) = &routines.event {
            model.doubt(first.error(format!(
                "the event {} runs by itself, and is not interleaved; make it a session",
                clip(name)
            )));
        }
        let changes_role = script
            .statements()
            .find(|one| one.starts_with(&["set"]) && (one.has("role") || one.has("authorization")));
        if let (Some(statement), Some(skipped)) = (changes_role, script.skipped_privilege) {
            let line = skipped.line;
            model.doubt(statement.place.error(format!(
                "this role's privileges are not set up, because line {line} is skipped; leave the role out"
            )));
        }
        let forgotten = comparison::forgotten_at_sign(script).filter(|_| script.invariants.is_empty());
        forgotten.into_iter().for_each(|doubt| model.doubt(doubt));
        model.follow_values(script, catalog, &routines);
        if script.database == Database::Postgres {
            model.find_late_locks(script, catalog, &routines);
            let is_plain = |one: &Statement| {
                one.kind != Kind::Setting && (one.kind != Kind::Other || one.starts_with(&["lock"]))
            };
            model.guards_are_pure = catalog.reads_committed
                && catalog.functions.is_empty()
                && script.statements().all(is_plain)
                && !script.mentions(&[
                    "repeatable",
                    "serializable",
                    "timeout",
                    "set_config",
                    "pg_locks",
                    "pg_stat",
                    "pg_blocking",
                ]);
        }
        Ok(model)
    }

    /// Follows times and the values of rows from one statement to the next.
    fn follow_values(&mut self, script: &Parts, catalog: &Catalog, routines: &Routines) {
        let code: Vec<Vec<Code<'_>>> =
            script.programs.iter().map(|program| code_of(program, routines, script.database)).collect();
        let programs = || script.programs.iter().zip(&code);
        if script.invariants.is_empty() && script.format == Format::Sql {
            self.ties = programs().map(|(program, code)| ties::of(program, code, routines)).collect();
        }
        let waits =
            programs().filter_map(|(program, code)| lock_timeouts::doubt(program, code, script.database));
        for doubt in deadlines::doubt(script, &code, catalog, routines).into_iter().chain(waits) {
            self.doubt_unless(script, Assumption::NoTimeouts, doubt);
        }
    }

    /// Only the session's own text can be made to wait, so a try that stands elsewhere is a doubt.
    fn find_late_locks(&mut self, script: &Parts, catalog: &Catalog, routines: &Routines) {
        let keeps_snapshot = !catalog.reads_committed || script.mentions(&["repeatable"]);
        for code in script.programs.iter().flat_map(|program| code_of(program, routines, script.database)) {
            let place = code.statement.place;
            match late_locks::find(&code, routines, keeps_snapshot) {
                Some(late_locks::Found::InStatement) => drop(self.late_locks.insert(place)),
                Some(late_locks::Found::InCode) => {
                    self.hides_steps = true;
                    let doubt = place.error(
                        "this reads from a snapshot that is older than its try for a lock, so it can miss what the \
                         last holder committed; try the lock in an earlier statement",
                    );
                    self.doubt_unless(script, Assumption::AtomicStatements, doubt);
                }
                None => {}
            }
        }
    }

    pub(crate) fn has_late_locks(&self) -> bool {
        !self.late_locks.is_empty()
    }

    /// Whether another session can commit between this statement's snapshot and its try for a lock.
    pub(crate) fn has_late_lock(&self, statement: &Statement) -> bool {
        self.late_locks.contains(&statement.place)
    }

    /// Records a doubt that the script may take on itself, and says how.
    pub(crate) fn doubt_unless(&mut self, script: &Parts, assumption: Assumption, mut doubt: ScriptError) {
        if !script.assumptions.contains(&assumption) {
            doubt.message += &assumption.offer();
            self.doubt(doubt);
        }
    }

    fn add(
        &mut self,
        script: &Parts,
        routines: &Routines,
        program: &Program,
        statement: &Statement,
        sees_locks: bool,
    ) {
        let (place, database) = (statement.place, script.database);
        let Some(executed) = &executed(program, statement, database) else {
            return self
                .doubt(place.error("the prepared statement is not known before it runs; write its SQL out"));
        };
        if statement.starts_with(&["prepare"]) {
            return;
        }
        let is_block = database == Database::Postgres && executed.starts_with(&["do"]);
        let body = quoted_body(&executed.tokens, database).filter(|_| is_block);
        let reach = match &body {
            Some(body) => routines.reach(body, Some("this DO block")),
            None => routines.reach(&executed.tokens, None),
        };
        let is_procedure = is_block || executed.starts_with(&["call"]);
        if let Some(cause) = hidden_steps(&reach, is_procedure) {
            self.hides_steps = true;
            self.doubt_unless(script, Assumption::AtomicRoutines, place.error(cause));
        }
        let cause = kinds::objection(executed, database).or(match &reach.unknown {
            _ if is_block && body.is_none() => {
                Some("this DO block cannot be read; put its statements into the session".into())
            }
            Some(name) => Some(format!(
                "the effects of {} are not modelled; leave it out, or replace it by a table",
                clip(name)
            )),
            None => None,
        });
        cause
            .map(|cause| place.error(cause))
            .or_else(|| chance::random_choice(statement))
            .or_else(|| {
                comparison::blind_spot(program, statement, executed, &reach)
                    .filter(|_| script.invariants.is_empty())
            })
            .into_iter()
            .for_each(|doubt| self.doubt(doubt));

        let is_ddl = kinds::is_shared_ddl(executed);
        if is_ddl {
            self.altered.extend(object_names(&executed.tokens));
        }
        let explains_write =
            executed.starts_with(&["explain"]) && executed.has("analyze") && !executed.has("select");
        // In autocommit mode, each statement of a MySQL procedure commits by itself.
        let commits_often =
            reach.ends_transactions || is_procedure && database == Database::Mysql && reach.several.is_some();
        let runs_code = (reach.calls_routine || is_block) && !commits_often;
        if reach.calls_routine || is_block || executed.kind == Kind::Write && statement.kind != Kind::Write {
            self.hidden_writes.insert(place);
        }
        // A block of a spec is one step, and MySQL commits before and after DDL.
        let is_transactional_ddl = is_ddl
            && database == Database::Postgres
            && script.format == Format::Sql
            && !executed.has("concurrently");
        let takes_lock = executed.has("for")
            || calls(&executed.tokens, &["pg_advisory_xact_lock", "pg_try_advisory_xact_lock"]);
        let locks_visibly =
            sees_locks && executed.kind == Kind::Read && takes_lock && script.format == Format::Sql;
        let may_write =
            executed.kind == Kind::Write || explains_write || runs_code && (!is_ddl || is_transactional_ddl);
        if (may_write || is_transactional_ddl || locks_visibly) && !executed.has(";") {
            self.divided.insert(place);
        }
    }

    /// Whether a statement outside a transaction takes two steps, itself and its commit.
    pub(crate) fn is_divided(&self, statement: &Statement) -> bool {
        self.divided.contains(&statement.place)
    }

    /// Whether an operation lies between a read of a table and the session's later write of what was read.
    pub(crate) fn is_tied(&self, program: usize, operation: usize) -> bool {
        self.ties.get(program).and_then(|ties| ties.get(operation)) == Some(&true)
    }

    /// Whether a statement may change rows although its kind does not say so.
    pub(crate) fn hides_write(&self, statement: &Statement) -> bool {
        self.hidden_writes.contains(&statement.place)
    }

    /// Whether an error about an unknown name mentions something that a session creates, changes or drops.
    pub(crate) fn is_about_altered_name(&self, message: &str) -> bool {
        let message = message.to_lowercase();
        message
            .split(|letter: char| !letter.is_alphanumeric() && letter != '_')
            .any(|word| self.altered.contains(word))
    }

    /// Records why a search that finds nothing proves nothing.
    pub(crate) fn doubt(&mut self, doubt: ScriptError) {
        if self.doubts.len() < DOUBTS_MAX && !self.doubts.contains(&doubt) {
            self.doubts.push(doubt);
        }
    }

    pub(crate) fn doubts(&self) -> &[ScriptError] {
        &self.doubts
    }
}

/// Why a statement is more than one step for a real client, and what to do instead.
fn hidden_steps(reach: &Reach, is_procedure: bool) -> Option<String> {
    if let Some(name) = &reach.several {
        Some(format!(
            "{} runs several statements, but they are one step here; put them into the session",
            clip(name)
        ))
    } else if let Some(name) = &reach.deferred {
        Some(format!(
            "the deferred trigger {} runs during the commit, and the two are one step here; put its statements \
             before the session's COMMIT",
            clip(name)
        ))
    } else if is_procedure && reach.ends_transactions {
        Some("the procedure may be several transactions, but it is one step here; put its statements into the session".into())
    } else {
        None
    }
}

/// The code of each statement of a program.
fn code_of<'a>(program: &'a Program, routines: &'a Routines, database: Database) -> Vec<Code<'a>> {
    let code = |(operation, one): (usize, &'a Operation)| {
        let Operation::Statement(statement) = one else { return None };
        let executed = executed(program, statement, database).unwrap_or_else(|| statement.clone());
        let is_block = database == Database::Postgres && executed.starts_with(&["do"]);
        let body = is_block.then(|| quoted_body(&executed.tokens, database)).flatten();
        let own = body.unwrap_or(executed.tokens);
        Some(Code { operation, statement, reached: routines.code(&own), own })
    };
    program.operations.iter().enumerate().filter_map(code).collect()
}

/// The statement itself, or for an EXECUTE the one that its session prepared. None if that is not known.
fn executed(program: &Program, statement: &Statement, database: Database) -> Option<Statement> {
    if !statement.starts_with(&["execute"]) || statement.has(";") {
        return Some(statement.clone());
    }
    let name = &statement.tokens.get(1)?.text;
    let mut prepared = program.statements().filter(|other| {
        other.starts_with(&["prepare"]) && other.tokens.get(1).is_some_and(|token| token.text == *name)
    });
    let (prepared, None) = (prepared.next()?, prepared.next()) else { return None };
    let tokens = match database {
        Database::Mysql => quoted_body(&prepared.tokens, database)?,
        _ => prepared.tokens[prepared.tokens.iter().position(|token| token.is("as"))? + 1..].to_vec(),
    };
    Some(statement.with_tokens(tokens)).filter(|statement| !statement.tokens.is_empty())
}

/// The tables, columns and other objects that DDL names.
fn object_names(tokens: &[Token]) -> impl Iterator<Item = String> {
    const BEFORE_NAME: [&str; 21] = [
        "table",
        "view",
        "index",
        "column",
        "sequence",
        "function",
        "procedure",
        "schema",
        "type",
        "trigger",
        "constraint",
        "exists",
        "only",
        "to",
        "on",
        "add",
        "drop",
        "rename",
        "partition",
        ".",
        ",",
    ];
    let names = tokens.windows(2).filter(|pair| {
        pair[0].is_any(&BEFORE_NAME)
            && pair[1].is_name()
            && !pair[1].is_any(&BEFORE_NAME)
            && !pair[1].is("if")
    });
    names.map(|pair| pair[1].text.clone())
}
