//! Builds the script that runs a handler on one starting state, and maps its lines back.

use std::hash::{DefaultHasher, Hash, Hasher};

use check_report::exercise::{self, CRASH, State, TitledSql};
use sql_check::{Database, Failure, Format, Script, ScriptError, Step, Table};
use text::one_line;

use super::file::{Block, Request, StartingState};
use super::{Exercise, Handler, Rules};

/// The table with a row for each request, for the invariants.
pub(crate) const REQUEST_TABLE: &str = "request";
/// Followed by a table's name, it names a copy of that table's first rows.
pub(crate) const SNAPSHOT_PREFIX: &str = "initial_";
/// The variables that every session has.
const BUILT_IN_VARIABLES: [&str; 5] = ["client_id", "row_count", "error", "sqlstate", "error_code"];

/// The random numbers of one attempt, each with its placeholder. All its states share them.
#[derive(Default)]
pub(super) struct Draws(Vec<(String, String)>);

impl Draws {
    fn fill(&self, text: &str) -> String {
        self.0.iter().fold(text.to_owned(), |text, (placeholder, number)| text.replace(placeholder, number))
    }
}

/// Where a line of a script comes from.
#[derive(Clone, Copy)]
enum Origin {
    Handler(usize),
    File(usize),
}

/// A script's text, with the origin of each line.
pub(super) struct Composed {
    database: Database,
    text: String,
    origins: Vec<Origin>,
    /// The line of the file at which the handler starts, if it is the exercise's own.
    handler_line: Option<usize>,
    /// The number of lines before the first invariant.
    invariants_start: usize,
}

impl Request {
    pub(super) fn sessions(&self) -> impl Iterator<Item = String> {
        let name =
            |copy| if self.copies == 1 { self.session.clone() } else { format!("{}-{copy}", self.session) };
        (1..=self.copies).map(name)
    }
}

impl StartingState {
    pub(super) fn shown(&self, draws: &Draws) -> State {
        let mut requests = Vec::new();
        for request in &self.requests {
            let inputs: Vec<String> =
                request.inputs.iter().map(|(name, value)| format!(":{name} = {value}")).collect();
            let inputs = draws.fill(&inputs.join(", "));
            requests.extend(
                request.sessions().map(|name| exercise::Request { session: name, inputs: inputs.clone() }),
            );
        }
        let other = |block: &Block| TitledSql { title: block.title.clone(), sql: draws.fill(&block.sql) };
        State {
            name: self.rows.title.clone(),
            rows: draws.fill(&self.rows.sql),
            requests,
            others: self.others.iter().map(other).collect(),
        }
    }

    /// The statement that creates [`REQUEST_TABLE`].
    fn request_table(&self) -> String {
        let mut rows = Vec::new();
        for request in &self.requests {
            let inputs: Vec<String> =
                request.inputs.iter().map(|(name, value)| format!(", {value} as \"{name}\"")).collect();
            let row =
                |name: String| format!("select '{}' as session{}", name.replace('\'', "''"), inputs.concat());
            rows.extend(request.sessions().map(row));
        }
        format!("create table {REQUEST_TABLE} as {};", rows.join(" union all "))
    }
}

impl Exercise {
    /// Draws a different number from 100 to 999 for each name of `@random`.
    ///
    /// The numbers follow from the handler, so that it always gets the same grade, and writing them into it changes them.
    /// They rise in the order of their names, so that no grade depends on which of two is the larger.
    pub(super) fn draw(&self, handler: &str) -> Draws {
        let (mut pool, mut hasher) = (Vec::from_iter(100..1_000_usize), DefaultHasher::new());
        handler.hash(&mut hasher);
        let draw = |name: &String| {
            name.hash(&mut hasher);
            pool.swap_remove((hasher.finish() % pool.len() as u64) as usize)
        };
        let mut numbers: Vec<usize> = self.random.iter().map(draw).collect();
        numbers.sort_unstable();
        let named = self.random.iter().zip(numbers);
        Draws(named.map(|(name, number)| (format!("{{{name}}}"), number.to_string())).collect())
    }

    /// Removes the tables that only the invariants read.
    pub(super) fn hide_grading_tables(&self, tables: &mut Vec<Table>) {
        tables.retain(|Table { name, .. }| {
            name != REQUEST_TABLE && name != CRASH && !self.snapshots.contains(name)
        });
    }

    /// The sessions come first, so that they do not know the constants of the setup.
    pub(super) fn compose(
        &self,
        state: &StartingState,
        handler: &Handler,
        rules: Rules,
        draws: &Draws,
    ) -> Composed {
        let lines = handler.lines(rules);
        let mut script = Composed {
            database: self.about.database,
            text: String::new(),
            origins: Vec::new(),
            handler_line: handler.file_line,
            invariants_start: 0,
        };
        for request in &state.requests {
            self.compose_request(&mut script, request, &lines, draws);
        }
        for other in &state.others {
            script.line(other.line, &format!("-- @session {}", other.title));
            script.lines(other.sql_line, &draws.fill(&other.sql));
        }
        script.line(self.setup.line, "-- @setup");
        script.lines(self.setup.sql_line, &self.setup.sql);
        // An exercise has the same rules on both databases, and PostgreSQL always enforces foreign keys.
        if self.about.database == Database::Sqlite {
            script.line(self.setup.line, "pragma foreign_keys = on;");
        }
        script.lines(state.rows.sql_line, &draws.fill(&state.rows.sql));
        let first_request = state.requests.first().map_or(state.rows.line, |request| request.line);
        script.line(first_request, &draws.fill(&state.request_table()));
        for snapshot in &self.snapshots {
            let user =
                self.invariants.iter().find(|invariant| invariant.sql.to_lowercase().contains(snapshot));
            let table = snapshot.strip_prefix(SNAPSHOT_PREFIX).unwrap_or_default();
            let line = user.map_or(self.setup.line, |invariant| invariant.line);
            script.line(line, &format!("create table {snapshot} as select * from \"{table}\";"));
        }
        script.invariants_start = script.origins.len();
        for invariant in &self.invariants {
            script.line(invariant.line, &format!("-- @invariant {}", invariant.title));
            script.lines(invariant.sql_line, &invariant.sql);
        }
        script
    }

    fn compose_request(
        &self,
        script: &mut Composed,
        request: &Request,
        handler: &[(usize, String)],
        draws: &Draws,
    ) {
        let Request { line, session, copies, inputs } = request;
        let set_inputs = |script: &mut Composed| {
            for (name, value) in inputs {
                script.line(*line, &format!("\\set {name} {}", draws.fill(value)));
            }
        };
        script.line(*line, &format!("-- @session {session} x{copies} retry {}", self.about.retries));
        for name in variables(&self.after.sql) {
            script.line(self.after.line, &format!("\\set {name} null"));
        }
        set_inputs(script);
        let mut last = 1;
        for (number, text) in handler {
            script.push(Origin::Handler(*number), text);
            last = *number;
        }
        script.push(Origin::Handler(last), ";");
        if !self.after.sql.is_empty() {
            // The handler may have overwritten them.
            set_inputs(script);
            script.lines(self.after.sql_line, &self.after.sql);
        }
    }
}

/// The variables in fixed SQL. They start as NULL, so that a handler which sets none gets a counterexample.
fn variables(sql: &str) -> Vec<String> {
    let (sql, mut names) = (sql.replace("::", " ").to_lowercase(), Vec::new());
    for rest in sql.split(':').skip(1) {
        let name = rest
            .split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_')
            .next()
            .unwrap_or_default();
        if name.starts_with(|first: char| !first.is_ascii_digit()) && !BUILT_IN_VARIABLES.contains(&name) {
            names.push(name.to_owned());
        }
    }
    names
}

impl Composed {
    fn push(&mut self, origin: Origin, text: &str) {
        self.text.extend([text, "\n"]);
        self.origins.push(origin);
    }

    fn line(&mut self, line: usize, text: &str) {
        self.push(Origin::File(line), text);
    }

    /// Adds statements of the file, and ends the last one.
    fn lines(&mut self, first: usize, sql: &str) {
        let mut last = first;
        for (line, text) in (first..).zip(sql.lines()) {
            self.line(line, text);
            last = line;
        }
        self.line(last, ";");
    }

    /// The script. An error has its line in the handler, or in the file if the handler is the exercise's own.
    pub(super) fn parse(&self) -> Result<Script, ScriptError> {
        self.parse_text(&self.text)
    }

    /// The same script with one invariant that always holds.
    pub(crate) fn parse_without_invariants(&self) -> Result<Script, ScriptError> {
        let kept: String = self.text.split_inclusive('\n').take(self.invariants_start).collect();
        self.parse_text(&format!("{kept}-- @invariant none\nselect 1 = 1;"))
    }

    fn parse_text(&self, text: &str) -> Result<Script, ScriptError> {
        Script::parse_as(text, Format::Sql, Some(self.database)).map_err(|error| self.locate(error))
    }

    pub(crate) fn is_in_invariant(&self, error: &ScriptError) -> bool {
        error.line > self.invariants_start
    }

    fn origin(&self, line: usize) -> Origin {
        self.origins.get(line.saturating_sub(1)).copied().unwrap_or(Origin::File(1))
    }

    /// The line in the handler, or 0 for fixed SQL.
    pub(crate) fn handler_line(&self, line: usize) -> usize {
        match self.origin(line) {
            Origin::Handler(line) => line,
            Origin::File(_) => 0,
        }
    }

    pub(crate) fn relocate_steps(&self, steps: &mut [Step]) {
        for step in steps {
            step.line = self.handler_line(step.line);
        }
    }

    /// Moves an error to the text that its reader can edit.
    fn locate(&self, error: ScriptError) -> ScriptError {
        match (self.origin(error.line), self.handler_line) {
            (Origin::Handler(line), None) => ScriptError { line, ..error },
            (Origin::Handler(line), Some(first)) => ScriptError { line: first + line - 1, ..error },
            (Origin::File(line), Some(_)) => ScriptError { line, ..error },
            // An error of the whole script, such as a limit.
            (Origin::File(_), None) if error.line == 1 => error,
            (Origin::File(_), None) => {
                let last = (1..=self.origins.len()).map(|line| self.handler_line(line)).max().unwrap_or(1);
                let message =
                    format!("the exercise's own SQL failed after yours: {}", one_line(&error.message));
                ScriptError { line: last, column: 1, message }
            }
        }
    }

    pub(crate) fn locate_failure(&self, failure: Failure) -> Failure {
        match failure {
            Failure::Script(error) => Failure::Script(self.locate(error)),
            other => other,
        }
    }
}
