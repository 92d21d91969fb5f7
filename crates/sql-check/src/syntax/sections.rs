//! Parses the `-- @` sections of a script.

use std::collections::HashMap;

use super::assumptions;
use super::budget::Budget;
use super::directives::{self, split};
use super::dump::{self, Adapted};
use super::dumped_database::DumpedDatabase;
use super::includes;
use super::numbers::returns_number;
use super::program::{self, Assignment, Program};
use super::statement::{self, Kind, Statement};
use super::tokens::{Class, Token, check_pasted, tokenize_script, with_plain_spaces};
use super::{COMPARE_NUMBER, ExternalTable, Format, Invariant, Parts, Session, Source};
use crate::failure::{Place, clip};
use crate::limits::{BRANCHES_MAX, RETRIES_MAX, SESSIONS_MAX};
use crate::value::Value;
use crate::{Database, ScriptError};

const SESSION_FORM: &str = "write -- @session NAME [xN] [retry N]";

pub(super) fn parse(text: String, chosen: Option<Database>, source: Source) -> Result<Parts, ScriptError> {
    let named = chosen.or_else(|| declared(&text));
    let database = named.unwrap_or_default();
    let files = includes::files(&text);
    let is_boundary = |line: &str| line.starts_with("-- @file ") || directives::of(line).is_some();
    let prepared = dump::prepare(&text, database, is_boundary);
    if source != Source::Stored {
        check_pasted(&prepared, Place::START, database).map_err(|error| includes::locate(&files, error))?;
    }
    let prepared = with_plain_spaces(&prepared, Place::START, database)
        .map_err(|error| includes::locate(&files, error))?;
    let parts = Parts {
        has_default_database: named.is_none(),
        is_stored: source == Source::Stored,
        ..Parts::new(Format::Sql, database)
    };
    let mut parser = Parser { text: &prepared, parts, ..Parser::default() };
    let tokens = tokenize_script(&prepared, database)
        .and_then(|tokens| includes::splice(&prepared, tokens, &files, source.included_bytes_max()));
    tokens
        .and_then(|tokens| parser.take_assumptions(tokens))
        .map(|tokens| parser.take_external_tables(tokens))
        .and_then(|tokens| parser.sections(&tokens))
        .map_err(|error| includes::locate(&files, error))?;
    Ok(Parts { text, files, ..parser.parts })
}

#[derive(Default)]
struct Parser<'a> {
    text: &'a str,
    parts: Parts,
    /// The `\set`s outside the sessions so far, and their values.
    constants: Vec<Assignment>,
    values: HashMap<String, Value>,
    budget: Budget,
    dumped: DumpedDatabase,
}

impl Parser<'_> {
    /// The tokens without `@assume`, which may stand anywhere and starts no section.
    fn take_assumptions(&mut self, mut tokens: Vec<Token>) -> Result<Vec<Token>, ScriptError> {
        let is_assume = |token: &mut Token| {
            token.class == Class::Directive && split(&token.text).0.eq_ignore_ascii_case("assume")
        };
        for directive in tokens.extract_if(.., is_assume) {
            self.parts.assumptions.extend(assumptions::parse(directive.place, split(&directive.text).1)?);
        }
        Ok(tokens)
    }

    /// The tokens without `@external-table`, which may stand anywhere and starts no section.
    fn take_external_tables(&mut self, mut tokens: Vec<Token>) -> Vec<Token> {
        let is_declaration = |token: &mut Token| {
            token.class == Class::Directive
                && split(&token.text).0.eq_ignore_ascii_case(directives::EXTERNAL_TABLE)
        };
        for directive in tokens.extract_if(.., is_declaration) {
            let name = split(&directive.text).1.to_lowercase();
            self.parts.external_tables.push(ExternalTable { name, place: directive.place });
        }
        tokens
    }

    fn sections(&mut self, tokens: &[Token]) -> Result<(), ScriptError> {
        let mut has_database = false;
        for section in tokens.chunk_by(|_, next| next.class != Class::Directive) {
            let (head, body) = (&section[0], &section[1..]);
            if head.class != Class::Directive {
                self.no_statements(section)?;
                continue;
            }
            let (name, argument) = split(&head.text);
            match name.to_lowercase().as_str() {
                "database" => {
                    argument.parse::<Database>().map_err(|cause| head.place.error(cause))?;
                    if std::mem::replace(&mut has_database, true) {
                        return Err(head.place.error("the script has a second @database"));
                    }
                    self.no_statements(body)?;
                }
                "fail-on-error" => {
                    self.parts.fails_on_error = true;
                    self.no_statements(body)?;
                }
                "setup" => self.setup(body)?,
                "session" => {
                    let (name, copies, retries) = session_head(head.place, argument)?;
                    let program =
                        Program::compile(self.text, body, retries, self.parts.database, &self.constants)?;
                    self.parts.add(name, copies, program, head.place)?;
                }
                "invariant" => {
                    let invariant = invariant(head.place, argument, self.statements(body)?)?;
                    if !self.parts.is_stored && returns_number(&invariant.query, self.parts.database) {
                        return Err(invariant.query.place.error(format!(
                            "the invariant {:?} must return one boolean, but it returns a number; {COMPARE_NUMBER}",
                            clip(&invariant.name)
                        )));
                    }
                    self.parts.invariants.push(invariant);
                }
                _ => {
                    let known = "@database, @setup, @session, @invariant, @assume, @external-table and @fail-on-error";
                    return Err(head
                        .place
                        .error(format!("unknown directive @{}; there are {known}", clip(name))));
                }
            }
        }
        if self.parts.sessions.is_empty() {
            return Err(Place::START.error(format!("the script has no session; {SESSION_FORM}")));
        }
        let invariants = self.parts.invariants.iter().map(|invariant| &invariant.query);
        let mut statements = self.parts.setup.iter().chain(self.parts.statements()).chain(invariants);
        statements.try_for_each(|statement| self.dumped.confine(statement))
    }

    fn no_statements(&mut self, tokens: &[Token]) -> Result<(), ScriptError> {
        if let Some(first) = tokens.first().filter(|first| !first.is_any(&["\\", ";"])) {
            return Err(outside(first));
        }
        self.statements(tokens)?.first().map_or(Ok(()), |first| Err(outside(&first.tokens[0])))
    }

    fn setup(&mut self, tokens: &[Token]) -> Result<(), ScriptError> {
        for statement in self.statements(tokens)? {
            if self.parts.database == Database::Mysql && self.dumped.skips(&statement)? {
                continue;
            }
            let place = statement.place;
            match dump::adapt(statement, self.parts.database)? {
                Adapted::Kept(statement) => self.parts.setup.push(statement),
                Adapted::AboutRoles => {
                    self.parts.skipped_privilege = self.parts.skipped_privilege.or(Some(place))
                }
                Adapted::Skipped => {}
            }
        }
        Ok(())
    }

    /// The statements of a section whose only backslash command is `\set`, with the constants filled in.
    fn statements(&mut self, mut tokens: &[Token]) -> Result<Vec<Statement>, ScriptError> {
        let mut statements = Vec::new();
        while !tokens.is_empty() {
            let (sql, rest) = tokens.split_at(statement::length(tokens));
            if let Some(mut statement) = Statement::new(self.text, sql) {
                let (known, unknown) =
                    statement.uses.drain(..).partition(|used| self.values.contains_key(&used.name));
                statement.uses = known;
                if !statement.uses.is_empty() {
                    let written = statement.sql.len();
                    statement.sql =
                        statement.render(self.parts.database, |name| self.values.get(name).cloned())?;
                    self.budget.spend(statement.sql.len().saturating_sub(written), statement.place)?;
                }
                statements.push(Statement { uses: unknown, ..statement });
            }
            tokens = rest.get(1..).unwrap_or_default();
            if let Some(backslash) = rest.first().filter(|token| token.is("\\")) {
                let command = program::command(rest);
                self.command(backslash.place, command)?;
                tokens = &tokens[command.len()..];
            }
        }
        Ok(statements)
    }

    fn command(&mut self, place: Place, command: &[Token]) -> Result<(), ScriptError> {
        let name = command.first().map_or(String::new(), |name| clip(&name.text));
        match name.as_str() {
            "set" if self.constants.len() < BRANCHES_MAX => {}
            "set" => {
                return Err(
                    place.error(format!("the script has more than the limit of {BRANCHES_MAX} constants"))
                );
            }
            "c" | "connect" => {
                return Err(place.error(
                    "a script runs in a scratch database and cannot connect to another; remove this line",
                ));
            }
            _ => {
                return Err(place.error(format!(
                    "\\{name} cannot be used here: outside sessions there are only \\set and \\i"
                )));
            }
        }
        // A switch of psql, such as `\set QUIET`.
        if command.len() == 2 {
            return Ok(());
        }
        let assignment = Assignment::parse(self.text, place, &command[1..])?;
        let value = assignment.value.value(&|name| self.values.get(name).cloned(), &mut self.budget)?;
        self.values.insert(assignment.name.clone(), value);
        self.constants.push(assignment);
        Ok(())
    }
}

fn outside(token: &Token) -> ScriptError {
    token.place.error("this SQL is outside a section; put -- @setup or -- @session NAME before it")
}

/// The database is needed before tokenizing, because quotes and comments differ between them.
fn declared(text: &str) -> Option<Database> {
    text.lines()
        .filter_map(directives::of)
        .map(split)
        .find(|(name, _)| name.eq_ignore_ascii_case("database"))?
        .1
        .parse()
        .ok()
}

/// The name, copies and retries of a session.
fn session_head(place: Place, argument: &str) -> Result<(&str, usize, u32), ScriptError> {
    let mut words = argument.split_whitespace();
    let is_count =
        |word: &str| word.strip_prefix(['x', 'X']).is_some_and(|count| count.parse::<usize>().is_ok());
    let name = words
        .next()
        .filter(|name| !is_count(name))
        .ok_or_else(|| place.error(format!("the session has no name; {SESSION_FORM}")))?;
    let (mut copies, mut retries) = (1_usize, 0_u32);
    while let Some(word) = words.next() {
        let unexpected = || place.error(format!("{:?} is not understood; {SESSION_FORM}", clip(word)));
        if word.eq_ignore_ascii_case("retry") {
            retries = words.next().and_then(|count| count.parse().ok()).ok_or_else(unexpected)?;
        } else {
            let count = word.strip_prefix(['x', 'X']).and_then(|count| count.parse().ok());
            copies = count.filter(|count| *count > 0).ok_or_else(unexpected)?;
        }
    }
    if retries > RETRIES_MAX {
        return Err(place.error(format!("retry {retries} is more than the limit of {RETRIES_MAX} retries")));
    }
    Ok((name, copies, retries))
}

impl Parts {
    pub(super) fn add(
        &mut self,
        name: &str,
        copies: usize,
        program: Program,
        place: Place,
    ) -> Result<(), ScriptError> {
        if copies > SESSIONS_MAX - self.sessions.len() {
            return Err(place.error(format!("the script has more than the limit of {SESSIONS_MAX} sessions")));
        }
        if program.statements().next().is_none() {
            return Err(place.error(format!("session {} has no statement", clip(name))));
        }
        for copy in 1..=copies {
            let name = if copies == 1 { clip(name) } else { format!("{}-{copy}", clip(name)) };
            if self.sessions.iter().any(|session| session.name == name) {
                return Err(place.error(format!("there is already a session named {name}")));
            }
            self.sessions.push(Session { name, program: self.programs.len() });
        }
        self.programs.push(program);
        Ok(())
    }
}

fn invariant(place: Place, name: &str, queries: Vec<Statement>) -> Result<Invariant, ScriptError> {
    if name.is_empty() {
        return Err(place.error("the invariant has no name; write -- @invariant NAME"));
    }
    let mut queries = queries.into_iter();
    let query = queries.next().ok_or_else(|| place.error("the invariant has no query"))?;
    if let Some(second) = queries.next() {
        return Err(second.place.error("an invariant is one query; give this one an @invariant of its own"));
    }
    if matches!(query.kind, Kind::Write | Kind::Begin | Kind::Commit | Kind::Rollback | Kind::Setting) {
        return Err(query.place.error("an invariant must be a query that returns a boolean"));
    }
    if let Some(used) = query.uses.iter().find(|used| !used.may_be_slice) {
        return Err(used.place.error(format!(
            "unknown variable :{}; invariants know only the \\set of the setup",
            clip(&used.name)
        )));
    }
    Ok(Invariant { name: name.to_owned(), query })
}
