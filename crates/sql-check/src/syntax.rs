//! A parsed script: its setup, the program of each session, and its invariants.

pub(crate) mod assumptions;
pub(crate) mod budget;
pub(crate) mod dump;
pub(crate) mod dumped_database;
mod expression;
pub(crate) mod pg_dump;
pub(crate) mod program;
pub(crate) mod settings;
pub(crate) mod statement;
pub(crate) mod tokens;
pub(crate) mod volatility;

mod directives;
mod includes;
mod mistakes;
mod numbers;
mod sections;
pub(crate) mod spec;
mod spec_script;

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::failure::Place;
use super::limits::{FILE_BYTES_MAX, SCRIPT_BYTES_MAX};
use super::{Database, Journal, ScriptError};
use assumptions::Assumption;
use program::Program;
use statement::Statement;

/// The size of the included files, where each counts as often as it is included.
const SPLICED_BYTES_MAX: usize = 2 * FILE_BYTES_MAX;

/// The advice for an invariant that returns a number.
pub(crate) const COMPARE_NUMBER: &str = "compare it, as in `count(*) = 0`";

/// Where a script's text comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Text,
    File,
    /// A journal. Its script has already run, so nothing in it is refused as a likely mistake.
    Stored,
}

impl Source {
    fn included_bytes_max(self) -> usize {
        if self == Self::Text { SCRIPT_BYTES_MAX } else { SPLICED_BYTES_MAX }
    }
}

/// The two kinds of file that can be checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// SQL with `-- @session` sections.
    Sql,
    /// A spec of PostgreSQL's `isolationtester`.
    Spec,
}

impl Format {
    /// Tells the formats apart by the first word: a spec starts with `setup`, `teardown` or `session`.
    pub fn of(text: &str) -> Self {
        let mut lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
        let first = lines.find(|line| !line.is_empty() && !line.starts_with('#')).unwrap_or_default();
        let word = first.split(|letter: char| !letter.is_alphanumeric()).next().unwrap_or_default();
        if ["setup", "teardown", "session"].contains(&word) { Self::Spec } else { Self::Sql }
    }
}

/// A script that has been parsed for one database. Cloning it is cheap.
#[derive(Debug, Clone)]
pub struct Script(pub(super) Arc<Parts>);

#[derive(Debug)]
pub(crate) struct Parts {
    pub text: String,
    pub format: Format,
    pub database: Database,
    /// The script runs on SQLite only because nothing names a database.
    pub has_default_database: bool,
    pub setup: Vec<Statement>,
    /// Only a spec has one. It drops what lives outside the scratch database, such as roles.
    pub teardown: Option<Statement>,
    pub programs: Vec<Program>,
    pub sessions: Vec<Session>,
    pub invariants: Vec<Invariant>,
    /// It has `-- @fail-on-error`.
    pub fails_on_error: bool,
    /// Those of `-- @assume`.
    pub assumptions: BTreeSet<Assumption>,
    pub external_tables: Vec<ExternalTable>,
    /// The first GRANT, REVOKE or OWNER TO that the setup skips.
    pub skipped_privilege: Option<Place>,
    /// Whether the script comes from a journal, and so runs as it did when that was written.
    pub is_stored: bool,
    /// Its journal says that the sessions began with foreign keys on, whatever the setup has left.
    pub starts_with_foreign_keys: bool,
    /// The included files, which are part of `text`.
    files: Vec<includes::File>,
}

impl Default for Parts {
    fn default() -> Self {
        Self::new(Format::Sql, Database::default())
    }
}

/// A table that stands for another system, such as a broker.
#[derive(Debug)]
pub(crate) struct ExternalTable {
    pub name: String,
    /// The place of its `-- @external-table`.
    pub place: Place,
}

/// One connection.
#[derive(Debug)]
pub(crate) struct Session {
    pub name: String,
    /// An index into [`Parts::programs`]. Copies share it.
    pub program: usize,
}

#[derive(Debug)]
pub(crate) struct Invariant {
    pub name: String,
    pub query: Statement,
}

impl Script {
    /// Parses a script or a spec, whichever the text is. `database` overrides `@database`.
    ///
    /// # Errors
    /// The first fault, with its place. The SQL itself is checked by the database when it runs.
    pub fn parse(text: &str, database: Option<Database>) -> Result<Self, ScriptError> {
        Self::parse_as(text, Format::of(text), database)
    }

    /// Parses a text of a known format.
    ///
    /// # Errors
    /// As [`Self::parse`].
    pub fn parse_as(text: &str, format: Format, database: Option<Database>) -> Result<Self, ScriptError> {
        Self::parse_normalized(normalize(text, SCRIPT_BYTES_MAX)?, format, database, Source::Text)
    }

    /// Parses a script of up to [`FILE_BYTES_MAX`], with the files that it includes by `\i`. `read` gets a path relative
    /// to the script's folder, and returns the file's text or why there is none.
    ///
    /// # Errors
    /// As [`Self::parse`].
    pub fn parse_file(
        text: &str,
        database: Option<Database>,
        read: impl FnMut(&str) -> Result<String, String>,
    ) -> Result<Self, ScriptError> {
        let (format, mut text) = (Format::of(text), normalize(text, FILE_BYTES_MAX)?);
        if format == Format::Sql {
            text = includes::append(text, FILE_BYTES_MAX, read)?;
        }
        Self::parse_normalized(text, format, database, Source::File)
    }

    /// Parses what [`Self::text`] returned. It reads no file.
    ///
    /// # Errors
    /// As [`Self::parse`].
    pub fn parse_stored(text: &str, format: Format, database: Option<Database>) -> Result<Self, ScriptError> {
        // Each included file adds a line.
        Self::parse_normalized(normalize(text, 2 * FILE_BYTES_MAX)?, format, database, Source::Stored)
    }

    fn parse_normalized(
        text: String,
        format: Format,
        database: Option<Database>,
        source: Source,
    ) -> Result<Self, ScriptError> {
        let parts = match format {
            Format::Sql => sections::parse(text, database, source)?,
            Format::Spec => spec_script::parse(text, database.unwrap_or(Database::Postgres), source)?,
        };
        Ok(Self(Arc::new(parts)))
    }

    /// Parses the script of a journal, which says whether the sessions began with SQLite's foreign keys off.
    pub(crate) fn of_journal(journal: &Journal) -> Result<Self, ScriptError> {
        let mut script = Self::parse_stored(&journal.script, journal.format, Some(journal.database))?;
        if let Some(parts) = Arc::get_mut(&mut script.0) {
            parts.starts_with_foreign_keys = !journal.foreign_keys_off;
        }
        Ok(script)
    }

    /// The database that it runs on.
    pub fn database(&self) -> Database {
        self.0.database
    }

    /// The format of its text.
    pub fn format(&self) -> Format {
        self.0.format
    }

    /// Its text, with LF line ends, followed by the files that it includes.
    pub fn text(&self) -> &str {
        &self.0.text
    }

    /// The names of its connections, in the order of `:client_id`. Copies are `NAME-1`, `NAME-2` and so on.
    pub fn sessions(&self) -> Vec<String> {
        self.0.sessions.iter().map(|session| session.name.clone()).collect()
    }

    /// The names of its invariants.
    pub fn invariants(&self) -> Vec<String> {
        self.0.invariants.iter().map(|invariant| invariant.name.clone()).collect()
    }

    /// Whether the invariant with this name reads the table in which a simulated crash notes what is committed.
    pub fn is_about_crash(&self, invariant: &str) -> bool {
        self.0.is_about_crash(invariant)
    }
}

impl Parts {
    pub(crate) fn is_about_crash(&self, name: &str) -> bool {
        let mut named = self.invariants.iter().filter(|invariant| invariant.name == name);
        named.any(|invariant| invariant.query.has(check_report::exercise::CRASH))
    }

    fn new(format: Format, database: Database) -> Self {
        Self {
            text: String::new(),
            format,
            database,
            has_default_database: false,
            setup: Vec::new(),
            teardown: None,
            programs: Vec::new(),
            sessions: Vec::new(),
            invariants: Vec::new(),
            fails_on_error: false,
            assumptions: BTreeSet::new(),
            external_tables: Vec::new(),
            skipped_privilege: None,
            is_stored: false,
            starts_with_foreign_keys: false,
            files: Vec::new(),
        }
    }

    /// Moves an error in an included file to the line that includes it, and names the file and its line.
    pub(crate) fn locate(&self, error: ScriptError) -> ScriptError {
        includes::locate(&self.files, error)
    }

    pub(crate) fn program(&self, session: usize) -> &Program {
        &self.programs[self.sessions[session].program]
    }

    /// The statements of all sessions.
    pub(crate) fn statements(&self) -> impl Iterator<Item = &Statement> {
        self.programs.iter().flat_map(Program::statements)
    }

    /// Whether the text contains one of these lower-case pieces anywhere, also in strings and function bodies.
    pub(crate) fn mentions(&self, pieces: &[&str]) -> bool {
        self.setup.iter().chain(self.statements()).any(|statement| {
            let sql = statement.sql.to_lowercase();
            pieces.iter().any(|piece| sql.contains(piece))
        })
    }
}

/// Checks the size, and removes a byte order mark and carriage returns.
pub(crate) fn normalize(text: &str, bytes_max: usize) -> Result<String, ScriptError> {
    if text.len() > bytes_max {
        let limit = if bytes_max < FILE_BYTES_MAX {
            format!("{} KiB", bytes_max >> 10)
        } else {
            format!("{} MiB", bytes_max >> 20)
        };
        let place = Place::START.after(&text[..text.floor_char_boundary(bytes_max)]);
        return Err(place.error(format!("the script is larger than the limit of {limit}")));
    }
    let text = text::normalize(text);
    match text.find('\0') {
        Some(at) => Err(Place::START.after(&text[..at]).error("the script contains a NUL character")),
        None => Ok(text),
    }
}
