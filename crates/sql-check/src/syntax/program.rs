//! Compiles a session's statements and backslash commands into a list of operations with jumps.

use super::expression::Condition;
use super::mistakes;
use super::statement::{self, Kind, Outputs, Statement, Use, unset};
use super::tokens::Token;
use super::volatility::calls;
use crate::failure::{Place, clip};
use crate::limits::{BRANCHES_MAX, EXPRESSION_TOKENS_MAX, PREFIX_BYTES_MAX, STEPS_MAX};
use crate::{Database, ScriptError};

pub(crate) const CLIENT_ID: &str = "client_id";
pub(crate) const ROW_COUNT: &str = "row_count";
pub(crate) const ERROR: &str = "error";
pub(crate) const SQLSTATE: &str = "sqlstate";
pub(crate) const ERROR_CODE: &str = "error_code";
/// The variables that tell whether the last statement failed.
const OUTCOME: [&str; 3] = [ERROR, SQLSTATE, ERROR_CODE];

/// A `\set`.
#[derive(Debug, Clone)]
pub(crate) struct Assignment {
    pub name: String,
    pub value: Condition,
    pub uses: Vec<Use>,
}

impl Assignment {
    /// `tokens` follow the word `set`.
    pub(crate) fn parse(text: &str, place: Place, tokens: &[Token]) -> Result<Self, ScriptError> {
        let form = || place.error("write \\set NAME VALUE");
        let (name, value) = tokens.split_first().filter(|(name, _)| name.is_name()).ok_or_else(form)?;
        let source =
            expression(text, place, value).map_err(|error| if value.is_empty() { form() } else { error })?;
        if [CLIENT_ID, ROW_COUNT].contains(&name.text.as_str()) {
            return Err(name.place.error(format!(":{} cannot be set", name.text)));
        }
        Ok(Self { name: name.text.clone(), value: Condition::parse_value(&source)?, uses: source.uses })
    }
}

fn expression(text: &str, place: Place, tokens: &[Token]) -> Result<Statement, ScriptError> {
    if tokens.len() > EXPRESSION_TOKENS_MAX {
        return Err(
            place.error(format!("the condition has more than the limit of {EXPRESSION_TOKENS_MAX} tokens"))
        );
    }
    Statement::new(text, tokens).ok_or_else(|| place.error("the condition is missing"))
}

/// The tokens of the backslash command that `tokens` start with, without the backslash.
pub(crate) fn command(tokens: &[Token]) -> &[Token] {
    let line = tokens[1..].iter().take_while(|token| token.place.line == tokens[0].place.line);
    &tokens[1..=line.take_while(|token| !token.is("\\") && !token.is(";")).count()]
}

#[derive(Debug)]
pub(crate) enum Operation {
    Statement(Statement),
    /// Goes on at `otherwise` unless the condition is true.
    If {
        condition: Condition,
        otherwise: usize,
    },
    Jump(usize),
    Retry(Place),
    Set {
        assignment: Assignment,
        /// It has the same value in every run of its session.
        is_constant: bool,
    },
}

#[derive(Debug, Default)]
pub(crate) struct Program {
    pub operations: Vec<Operation>,
    /// For each operation: whether it depends on an earlier one, through a branch or a variable.
    pub is_tied: Vec<bool>,
    pub retries: u32,
    pub uses_client_id: bool,
}

impl Program {
    pub(crate) fn statements(&self) -> impl Iterator<Item = &Statement> {
        self.operations.iter().filter_map(|operation| match operation {
            Operation::Statement(statement) => Some(statement),
            _ => None,
        })
    }

    /// A program without branches and variables.
    pub(crate) fn of(statements: Vec<Statement>) -> Result<Self, ScriptError> {
        let mut compiler = Compiler::default();
        for statement in statements {
            compiler.statement(Statement { uses: Vec::new(), ..statement })?;
        }
        Ok(compiler.program)
    }

    /// `constants` are the `\set`s of the setup.
    pub(crate) fn compile(
        text: &str,
        mut tokens: &[Token],
        retries: u32,
        database: Database,
        constants: &[Assignment],
    ) -> Result<Self, ScriptError> {
        let mut compiler = Compiler::default();
        constants.iter().try_for_each(|constant| compiler.assign(constant.clone()))?;
        while !tokens.is_empty() {
            let (sql, rest) = tokens.split_at(statement::length(tokens));
            let mut pending = Statement::new(text, sql);
            pending.iter().try_for_each(|statement| mistakes::check(statement, database))?;
            let rest = match rest {
                [end, backslash, name, ..] if end.is(";") && backslash.is("\\") && name.is("gset") => {
                    &rest[1..]
                }
                _ => rest,
            };
            tokens = rest;
            if let Some(backslash) = rest.first().filter(|token| token.is("\\")) {
                let command = command(rest);
                compiler.command(text, backslash.place, command, &mut pending)?;
                tokens = &rest[command.len() + 1..];
            } else if !rest.is_empty() {
                tokens = &rest[1..];
            }
            if let Some(statement) = pending {
                compiler.statement(statement)?;
            }
        }
        match compiler.open.last() {
            Some(open) => Err(open.place.error("this \\if has no \\endif")),
            None => {
                compiler.mark_caught();
                Ok(Self { retries, ..compiler.program })
            }
        }
    }
}

/// Whether a statement is one of the usual ways to fail on purpose.
fn raises(statement: &Statement) -> bool {
    statement.starts_with(&["do"]) || statement.starts_with(&["signal"]) || statement.has_pair("/", "0")
}

/// An `\if` whose `\endif` has not come yet.
struct OpenIf {
    place: Place,
    /// The test that skips the current branch; none after `\else`.
    test: Option<usize>,
    /// The jumps at the ends of the earlier branches.
    exits: Vec<usize>,
}

#[derive(Default)]
struct Compiler {
    program: Program,
    open: Vec<OpenIf>,
    /// The statements and `\set`s so far.
    sources: Vec<Source>,
    statements: usize,
    /// A branch may have ended the attempt, so what follows, up to the next write or commit, depends on its condition.
    is_guarded: bool,
    /// The operations that test for an error.
    error_tests: Vec<usize>,
    /// State that the database keeps for the session, by name, with the operation that first used it: user variables,
    /// temporary tables, cursors and settings.
    state: Vec<(String, usize)>,
}

/// An operation that may set variables.
struct Source {
    index: usize,
    /// It runs in every case.
    is_certain: bool,
    outputs: Outputs,
}

impl Compiler {
    fn push(&mut self, operation: Operation) -> usize {
        self.program.operations.push(operation);
        self.program.is_tied.push(!self.open.is_empty() || self.is_guarded);
        self.program.operations.len() - 1
    }

    fn statement(&mut self, mut statement: Statement) -> Result<(), ScriptError> {
        if self.statements == STEPS_MAX {
            return Err(statement
                .place
                .error(format!("the session has more than the limit of {STEPS_MAX} steps")));
        }
        let is_known =
            |used: &Use| used.name == CLIENT_ID || self.is_about_last(used) || self.source(used).is_some();
        statement.uses.retain(|used| !used.may_be_slice || is_known(used));
        let (uses, outputs, earlier) =
            (statement.uses.clone(), Outputs::of(&statement), self.state_source(&statement));
        let is_guarded = match statement.kind {
            _ if !self.open.is_empty() => self.is_guarded || raises(&statement),
            Kind::Write | Kind::Commit | Kind::Rollback => false,
            _ => self.is_guarded,
        };
        let index = self.push(Operation::Statement(statement));
        self.is_guarded = is_guarded;
        self.tie(&uses)?;
        if let Some(earlier) = earlier {
            self.program.is_tied[earlier + 1..].fill(true);
        }
        self.sources.push(Source { index, is_certain: self.open.is_empty(), outputs });
        self.statements += 1;
        Ok(())
    }

    fn assign(&mut self, assignment: Assignment) -> Result<(), ScriptError> {
        let is_constant = self.open.is_empty()
            && assignment.uses.iter().all(|used| {
                !self.is_about_last(used) && self.source(used).is_none_or(|index| self.is_constant(index))
            });
        let (uses, outputs) = (assignment.uses.clone(), Outputs::single(&assignment.name));
        let index = self.push(Operation::Set { assignment, is_constant });
        self.tie(&uses)?;
        self.sources.push(Source { index, is_certain: self.open.is_empty(), outputs });
        Ok(())
    }

    fn is_constant(&self, index: usize) -> bool {
        matches!(self.program.operations[index], Operation::Set { is_constant: true, .. })
    }

    /// Whether a variable describes the last statement. A column of the same name takes precedence over `:ERROR`.
    fn is_about_last(&self, used: &Use) -> bool {
        used.name == ROW_COUNT
            || OUTCOME.contains(&used.name.as_str())
                && !self.sources.iter().any(|source| source.outputs.names(&used.name))
    }

    /// The earliest statement that may be the last one to have run.
    fn last_statement(&self) -> Option<usize> {
        let mut earliest = None;
        for source in self.sources.iter().rev() {
            if matches!(self.program.operations[source.index], Operation::Statement(_)) {
                earliest = Some(source.index);
                if source.is_certain {
                    break;
                }
            }
        }
        earliest
    }

    /// The earliest operation whose value this variable may still have.
    fn source(&self, used: &Use) -> Option<usize> {
        if self.is_about_last(used) {
            return self.last_statement();
        }
        let mut earliest = None;
        for Source { index, is_certain, outputs } in self.sources.iter().rev() {
            // A constant that a query may have replaced ties nothing more.
            if self.is_constant(*index) && outputs.may_set(&used.name) {
                return earliest.or(Some(*index));
            }
            if outputs.may_set(&used.name) {
                earliest = Some(*index);
                if *is_certain && outputs.has_alias(&used.name) {
                    break;
                }
            }
        }
        earliest
    }

    /// The earliest operation that may have left what the next statement reads from its connection.
    fn state_source(&mut self, statement: &Statement) -> Option<usize> {
        const SETTINGS: &str = "current_setting";
        let (tokens, next) = (&statement.tokens, self.program.operations.len());
        let variables: Vec<String> = statement.user_variables().collect();
        let is_named = |name: &String| {
            variables.contains(name) || tokens.iter().any(|token| token.is_name() && token.text == *name)
        };
        let earlier = self.state.iter().find(|(name, _)| is_named(name)).map(|(_, index)| *index);
        let last = self.last_statement().filter(|_| calls(tokens, &["row_count", "found_rows", "changes"]));
        // Only what comes from a table can be stale.
        let has_result =
            statement.uses.iter().any(|used| self.source(used).is_some_and(|index| !self.is_constant(index)));
        let may_read =
            statement.has("select") || statement.kind == Kind::Write || statement.starts_with(&["call"]);
        if may_read || has_result || earlier.is_some() {
            let cursor =
                tokens.get(1).filter(|_| statement.starts_with(&["declare"])).map(|name| name.text.as_str());
            let sets = calls(tokens, &["set_config"]) || statement.starts_with(&["set"]);
            let setting = (sets && (statement.has("from") || has_result)).then_some(SETTINGS);
            let names = [cursor, setting].into_iter().flatten().map(str::to_owned).chain(variables);
            self.state.extend(names.map(|name| (name, next)));
        }
        self.state.extend(statement.temporary_table().map(|name| (name.to_owned(), next)));
        earlier.into_iter().chain(last).min()
    }

    /// Checks the variables of the last operation, and ties it to the statements that set them.
    fn tie(&mut self, uses: &[Use]) -> Result<(), ScriptError> {
        let mut seen = std::collections::HashSet::new();
        for used in uses.iter().filter(|used| seen.insert(&used.name)) {
            if used.name != ROW_COUNT && self.is_about_last(used) {
                self.error_tests.push(self.program.operations.len() - 1);
            }
            match self.source(used) {
                _ if used.name == CLIENT_ID => self.program.uses_client_id = true,
                Some(index) if self.is_constant(index) => {}
                Some(index) => self.program.is_tied[index + 1..].fill(true),
                None if self.is_about_last(used) => {}
                None => return Err(unset(&used.name, used.place)),
            }
        }
        Ok(())
    }

    /// Marks the statements whose next line, past the end of a branch, is a command that tests for an error.
    fn mark_caught(&mut self) {
        let operations = &mut self.program.operations;
        for index in 0..operations.len() {
            let mut next = index + 1;
            while let Some(Operation::Jump(target)) = operations.get(next) {
                next = *target;
            }
            let is_command = !matches!(operations.get(next), Some(Operation::Statement(_)));
            if let Operation::Statement(statement) = &mut operations[index] {
                statement.catches = is_command && self.error_tests.contains(&next);
            }
        }
    }

    /// Handles a backslash command. `pending` is the statement before it, if that has no semicolon.
    fn command(
        &mut self,
        text: &str,
        place: Place,
        tokens: &[Token],
        pending: &mut Option<Statement>,
    ) -> Result<(), ScriptError> {
        let (name, arguments) = tokens.split_first().map_or(("", tokens), |(name, rest)| (&name.text, rest));
        if name == "gset" {
            let statement = pending.as_mut().ok_or_else(|| place.error("\\gset must follow a query"))?;
            if arguments.len() > 1 || arguments.iter().any(|prefix| !prefix.is_name()) {
                return Err(place.error("only a prefix may follow \\gset on its line"));
            }
            if arguments.iter().any(|prefix| prefix.text.len() > PREFIX_BYTES_MAX) {
                return Err(
                    place.error(format!("the prefix is longer than the limit of {PREFIX_BYTES_MAX} bytes"))
                );
            }
            statement.gset = Some(arguments.first().map(|prefix| prefix.text.clone()).unwrap_or_default());
            return Ok(());
        }
        if let Some(statement) = pending.take() {
            self.statement(statement)?;
        }
        if self.program.operations.len() - self.statements >= BRANCHES_MAX {
            return Err(
                place.error(format!("the session has more than the limit of {BRANCHES_MAX} branches"))
            );
        }
        match name {
            "if" => {
                let test = Some(self.test(text, place, arguments)?);
                self.open.push(OpenIf { place, test, exits: Vec::new() });
            }
            "else" | "endif" | "retry" if !arguments.is_empty() => {
                return Err(arguments[0].place.error(format!("nothing may follow \\{name} on its line")));
            }
            "elif" | "else" | "endif" => self.branch(text, place, name, arguments)?,
            "g" if arguments.is_empty() => {}
            "set" => self.assign(Assignment::parse(text, place, arguments)?)?,
            "retry" => {
                self.push(Operation::Retry(place));
                self.is_guarded = true;
            }
            _ => {
                let known = "\\gset, \\set, \\if, \\elif, \\else, \\endif and \\retry";
                return Err(place.error(format!("unknown command \\{}; sessions know {known}", clip(name))));
            }
        }
        Ok(())
    }

    fn test(&mut self, text: &str, place: Place, tokens: &[Token]) -> Result<usize, ScriptError> {
        let source = expression(text, place, tokens)?;
        let condition = Condition::parse(&source)?;
        let index = self.push(Operation::If { condition, otherwise: 0 });
        self.tie(&source.uses)?;
        Ok(index)
    }

    /// Ends the current branch at `\elif`, `\else` or `\endif`.
    fn branch(
        &mut self,
        text: &str,
        place: Place,
        name: &str,
        arguments: &[Token],
    ) -> Result<(), ScriptError> {
        let mut open = self.open.pop().ok_or_else(|| place.error(format!("this \\{name} has no \\if")))?;
        let start = self.program.operations.len();
        if name != "endif" {
            if open.test.is_none() {
                return Err(place.error(format!("\\{name} cannot follow \\else")));
            }
            open.exits.push(self.push(Operation::Jump(0)));
        }
        let here = self.program.operations.len();
        let exits = if name == "endif" { open.exits.as_slice() } else { &[] };
        for &index in open.test.iter().chain(exits) {
            if let Operation::If { otherwise: target, .. } | Operation::Jump(target) =
                &mut self.program.operations[index]
            {
                *target = here;
            }
        }
        if name != "endif" {
            open.test = if name == "elif" { Some(self.test(text, place, arguments)?) } else { None };
            self.program.is_tied[start..].fill(true);
            self.open.push(open);
        }
        Ok(())
    }
}
